// SPDX-License-Identifier: Apache-2.0
// The statistics that ZooKeeper's monitoring tools request. Counters start at 0 when the node
// starts.
#pragma once

#include <stdbool.h>

#include "base/metrics.h"

// Only clients of ZooKeeper's protocol are counted here.
struct client_figures {
    uint64_t connections, watches;
    uint64_t outstanding; // requests that wait for the cluster
    uint64_t syncs;       // those of them that wait for a read barrier
    uint64_t received, received_bytes, sent;
    uint64_t rejected; // connections above a limit
    uint64_t dropped;  // connections that ended without closing their session
    uint64_t resumed;  // requests to resume a session
    struct summary_reading latency_us;
    uint32_t timeout_least_ms, timeout_most_ms;
};

struct figures {
    bool has_state; // the next four members are valid
    uint64_t znodes, ephemerals, sessions, data_bytes;
    struct client_figures clients;
    uint64_t uptime_ms;
    uint64_t leader_ms; // since the current leader became known
    uint64_t open_files, open_files_max;
    uint64_t leaderless; // times that this node had no leader
    uint64_t installed;  // checkpoints installed from other nodes
    struct summary_reading entry_bytes, flush_us, checkpoint_us, election_us;
};
