// SPDX-License-Identifier: Apache-2.0
// The data that the oracles collect during a run.
#pragma once

#include "base/map.h"
#include "tests/sim/checks/oracle.h"

struct decided_slot {
    struct entry entry;   // holds a reference to its value
    struct ballot ballot; // lowest ballot in which a leader decided it; round 0: none yet
    bool executed;
    uint64_t decided_ns;   // when the first node knew that it was decided
    bool quiet;            // the cluster was quiet then
    struct hash128 digest; // digest of the state after this slot
    uint64_t position;     // hash of that state's position
    uint64_t zxid;         // zxid of that state
    uint64_t results;      // hash of the results of its commands
};

// Which run of a node led in a ballot.
struct leader {
    uint64_t epoch;
    struct ballot ballot;
    uint32_t run;
};

// A promise's claim.
struct claim {
    struct ballot log_ballot;
    paxos_slot last;
    struct hash128 hash; // hash of the log at `last`
};

// The promises that a candidate has received.
struct campaign {
    struct ballot ballot;
    uint32_t from; // bit set of the senders' indexes
    struct claim claims[NODES_MAX];
};

// The entries that a leader has sent to another node.
struct sent {
    struct ballot ballot;
    paxos_slot last;
    size_t repeated_bytes;
};

// The entries that a catch-up thread has sent to another node.
struct pieces {
    paxos_slot last;
    size_t new_bytes, repeated_bytes;
};

struct oracle {
    struct sent sent[NODES_MAX][NODES_MAX];     // [from][to]
    struct pieces pieces[NODES_MAX][NODES_MAX]; // as above
    struct campaign campaigns[NODES_MAX];
    struct decided_slot *slots; // slot 1 first
    size_t count;
    size_t capacity;
    struct leader *leaders;
    size_t leader_count;
    size_t leader_capacity;
    uint64_t yielded_ns; // when a distant leader last yielded; 0: never
    struct map proposed; // hashes of the commands proposed outside the workload
};

// Returns the disk contents that count towards a quorum. If the disk was replaced, these are the
// old disk's.
static inline const struct shadow *oracle_disk(const struct node *node)
{
    return node->disk_replaced ? &node->lost : &node->shadow;
}

// Returns whether the cluster must be stable: in mode quiet, after it has had time to elect a
// leader for the current voters.
bool oracle_is_quiet(const struct world *world);
