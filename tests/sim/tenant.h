// SPDX-License-Identifier: Apache-2.0
// A client as a tenant: shares a few subtrees with others, where znodes have access lists, quotas, kept histories and an end of
// their own, and is refused much of what it asks for.
#pragma once

#include "tests/sim/workload.h"

enum {
    TENANT_TOPS = 2,
    TENANT_NAMES = 3, // of the children of each znode, two levels deep
    TENANT_SUBTREE = 1 + TENANT_NAMES + TENANT_NAMES * TENANT_NAMES,
    TENANT_ZNODES = TENANT_TOPS * TENANT_SUBTREE,
    TENANT_OPS_MAX = 4, // of one command
    TENANT_PATH_BYTES = 1100,
};

// The path of a znode that tenants may make, by its place in the order of paths.
void tenant_path(size_t place, char path[TENANT_PATH_BYTES]);

// Whether the next request is one of a tenant; then the operation has its command. The client's number says who it is.
bool tenant_begin(struct world *world, uint32_t client, struct operation *operation);
