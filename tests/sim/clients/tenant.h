// SPDX-License-Identifier: Apache-2.0
// Tenants are clients that share a few subtrees with access lists, quotas, kept histories and
// expiring znodes. Many of their commands are refused.
#pragma once

#include "tests/sim/clients/workload.h"

enum {
    TENANT_TOPS = 2,
    TENANT_NAMES = 3, // children per znode, two levels deep
    TENANT_SUBTREE = 1 + TENANT_NAMES + TENANT_NAMES * TENANT_NAMES,
    TENANT_ZNODES = TENANT_TOPS * TENANT_SUBTREE,
    TENANT_OPS_MAX = 4, // per command
    TENANT_PATH_BYTES = 1100,
};

// Writes the path of the tenants' znode with the given index in path order.
void tenant_path(size_t index, char path[TENANT_PATH_BYTES]);

// Returns whether the client's next request is a tenant's. If so, stores the command in
// `operation`. `client` selects the identity.
bool tenant_begin(struct world *world, uint32_t client, struct operation *operation);
