// SPDX-License-Identifier: Apache-2.0
// Quotas: limits on the number of znodes in a subtree, and on the bytes of their values. A quota
// cannot be on "/", in /zookeeper, or inside another quota.
#pragma once

#include "storage/state/state.h"

enum {
    QUOTA_PATH_MAX = 500, // bytes; the path is part of an LMDB key
    QUOTAS_MAX = 1000,
    QUOTA_STEP_NODES = 10000, // znodes that one command counts
};

struct quota {
    char path[QUOTA_PATH_MAX];
    size_t path_length;
    uint64_t max_nodes; // UINT64_MAX: no limit
    uint64_t max_bytes; // of all values; UINT64_MAX: no limit
    uint64_t nodes;     // current usage, including the znode at `path`
    uint64_t bytes;
    bool counting; // the first count is not finished, so the limits are not enforced yet
};
