// SPDX-License-Identifier: Apache-2.0
// One snapshot of ZooKeeper: sessions, access lists and znodes, parents first.
//
// ZooKeeper writes it while the tree changes. So it holds everything up to the zxid in its name, and
// some later changes. The znodes that were created later are skipped, because the log has them whole.
#pragma once

#include "server/adopt/draft.h"

struct snapshot {
    uint64_t zxid;               // from its name; set by the caller
    uint64_t newest;             // raised to the last change that it is known to hold
    struct stated_digest digest; // at `zxid`
};

// Loads it into an empty draft. Errors: CORRUPT, IO with a sentence; those of the state without one.
enum error snapshot_load(const char *path, struct draft *draft, struct snapshot *snapshot,
                         struct failure *failure);
