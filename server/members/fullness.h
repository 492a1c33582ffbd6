// SPDX-License-Identifier: Apache-2.0
// Every node stores every write. So a node decides which writes it accepts from the room of all
// voters, not only from its own.
#pragma once

#include "server/replication/core_loop.h"

// The room of this node.
struct own_room {
    uint16_t node;
    bool full;
    uint64_t spare_bytes; // as in struct report
};

struct fullness {
    struct replica_room room;
    uint16_t full_node; // the reason for a refusal; 0: nothing is refused
};

// A full node refuses all writes that do not shrink the data. So do the others if it is a voter
// that a quorum needs, or if it has reached --map-size. For another full voter they refuse only
// bulk: one disk that some other program has filled must not stop locks and sessions.
struct fullness fullness_judge(const struct own_room *own, const struct paxos_members *voters,
                               const struct core_loop_peer *peers, size_t count, uint64_t now_ns);
