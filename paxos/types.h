// SPDX-License-Identifier: Apache-2.0
// The consensus types that the journal and the state machine share with the core.
//
// The log is contiguous: one sequence of slots without holes. An acceptor's vote is the pair
// (log_ballot, last): the ballot whose leader's full adopted log it holds, and its last slot.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/blob.h"
#include "base/hash.h"
#include "base/host_port.h"

// Position in the log. The first entry has slot 1; 0 means "nothing".
typedef uint64_t paxos_slot;

// A ballot names its owner, so there is no separate vote for a leader. Ballots continue across
// epochs: none is used twice.
struct ballot {
    uint64_t round; // 0 = no ballot
    uint16_t node;  // owner
};

// Returns <0, 0 or >0. Compares by round, then by node.
int ballot_compare(struct ballot a, struct ballot b);

enum {
    PAXOS_VOTERS_MAX = 7,
    PAXOS_LEARNERS_MAX = 5,
    PAXOS_NODES_MAX = PAXOS_VOTERS_MAX + PAXOS_LEARNERS_MAX,
    PAXOS_RUNS_KEPT = 16,             // how many of its own run ids a node remembers
    PAXOS_WINDOW = 1024,              // maximum number of slots above the applied one
    PAXOS_VALUE_MAX = 4 << 20,        // maximum size of one entry's value
    PAXOS_WINDOW_BYTES_MAX = 8 << 20, // bytes of unexecuted values before proposals wait
    PAXOS_BYTES_PER_US = 1            // assumed minimum speed of a link, for resend timeouts
};

enum { PEER_PORT_DEFAULT = 2190 }; // default port for connections between nodes

// The random ids of a node's runs. The id of the run with boot_count b is at b % PAXOS_RUNS_KEPT. A
// node that starts from an older copy of a disk cannot know the ids of the runs after that copy.
struct node_runs {
    uint64_t of[PAXOS_RUNS_KEPT];
};

// A node of the cluster, and its newest run that this node has seen.
struct cluster_member {
    uint16_t node;
    uint8_t incarnation[16];
    struct host_port address; // the address that it announced; port 0: unknown
    uint64_t boot;            // highest boot_count seen; 0: none yet
    uint64_t run;             // the random id of that run
};

// The identity that another node stated in its hello.
struct node_met {
    uint16_t node;
    uint8_t incarnation[16];
    uint64_t boot;
    struct node_runs runs;
};

// The identity of a data directory. Its incarnation never changes. Cluster, node and initial
// members are fixed once it belongs to a cluster. An empty directory is a different acceptor, and
// gets a new incarnation.
struct identity {
    uint8_t cluster[16];         // random, chosen when the cluster is created; zero before
    uint8_t incarnation[16];     // random, chosen when the directory is initialised
    uint16_t node;               // 1..65535; 0: the cluster assigns a number when the node joins
    uint64_t boot_count;         // incremented durably at each start, before anything is sent
    struct node_runs runs;       // this node's runs, including the current one
    bool journal_made;           // a journal was created, so a missing one means data loss
    paxos_slot log_end;          // the log has reached this slot, so a shorter one means data loss
    size_t initial_member_count; // 0: it belongs to no cluster yet
    uint16_t initial_members[PAXOS_VOTERS_MAX]; // voters of the first epoch, in ascending order
    size_t member_count;                        // 0: it belongs to no cluster yet
    // In ascending order of node. A copy of the state's member rows, once those exist.
    struct cluster_member members[PAXOS_NODES_MAX];
};

// How long an operation takes on a node, in microseconds.
struct paxos_delay {
    uint64_t usual_us;   // the longest of the last few; 0: none has completed yet
    uint64_t waiting_us; // age of the current operation; 0: none is running
};

// How fast a node does the work that consensus gives it.
struct paxos_health {
    struct paxos_delay flush;   // journal flushes
    struct paxos_delay execute; // execution of decided entries
};

// The voters of an epoch. They decide its slots, up to the entry that names the voters of the next
// one.
struct paxos_members {
    uint64_t epoch;                  // starts at 1, without gaps
    uint8_t count;                   // 0: not known
    uint16_t node[PAXOS_VOTERS_MAX]; // in ascending order
};

bool paxos_members_contain(const struct paxos_members *members, uint16_t node);

enum entry_type {
    ENTRY_LEADER_START = 1, // first entry of a ballot; no commands
    ENTRY_BATCH = 2,        // client commands (storage/command/command.h)
    ENTRY_MEMBERS = 3,      // names the next voters, and ends the current epoch
};

// Encodes the value of an ENTRY_MEMBERS: u8 count, then a u16 for each node. The epoch is not
// stored: it follows from the entry's.
struct blob *paxos_members_value(const struct paxos_members *members);
// Decodes that value into `count` and `node`. Returns false if the length is wrong, or the list is
// empty, too long, not ascending or contains 0.
bool paxos_members_read(const void *value, size_t length, struct paxos_members *members);

// One decided or proposed value. (epoch, origin, slot) identifies it permanently.
struct entry {
    paxos_slot slot;
    uint64_t epoch;           // configuration number
    struct ballot origin;     // ballot in which it was first proposed; never changes
    uint8_t type;             // enum entry_type
    uint64_t log_time_us;     // leader's running time; strictly increasing along the log
    uint64_t wall_ms;         // leader's wall clock or up to a minute more; for display
    struct hash128 prev_hash; // hash of the previous entry
    struct hash128 hash;      // covers all fields above and the value
    struct blob *value;       // never NULL; empty for ENTRY_LEADER_START
};

// Returns the value for entry->hash, computed from the other fields.
struct hash128 entry_hash(const struct entry *entry);

enum record_type {
    RECORD_PROMISE = 1, // ballot: promised from now on
    RECORD_APPEND = 2,  // entry: appended in the current log_ballot
    // Uses ballot, slot, hash. Keeps the log up to `slot`, whose hash is given. The `count`
    // RECORD_APPEND that follow in the same flush group replace the rest. Then promised =
    // log_ballot = ballot.
    RECORD_SYNC = 3,
    // Uses ballot, slot, hash. The log restarts after `slot`, which a durable checkpoint holds.
    // log_ballot stays; promised = max(promised, ballot).
    RECORD_INSTALL = 4,
    // Uses ballot, slot, hash. The `count` RECORD_APPEND that follow in the same flush group are
    // decided, and replace the log after `slot`. log_ballot stays; promised = max(promised,
    // ballot).
    RECORD_LEARN = 5,
};

// One durable change of an acceptor. A flush group is written and recovered whole or not at all.
//
// The first record of an epoch marks the end of the previous one. The log then ends with that
// epoch's last entry, which is decided. log_ballot becomes 0, because no ballot of the new epoch
// has synchronised the log.
struct paxos_record {
    uint8_t type;         // enum record_type
    uint64_t epoch;       // configuration number
    struct ballot ballot; // PROMISE, SYNC, LEARN, INSTALL
    paxos_slot slot;      // SYNC, LEARN: last slot to keep; INSTALL: the checkpoint's slot
    struct hash128 hash;  // SYNC, LEARN, INSTALL: chain hash at slot
    uint32_t count;       // SYNC, LEARN: entries that follow
    struct entry entry;   // APPEND
};

// The scalars of an acceptor. They are repeated at the head of each journal segment, so that older
// segments can be dropped.
struct paxos_scalars {
    uint64_t epoch;
    struct ballot promised;   // highest ballot promised; never decreases
    struct ballot log_ballot; // <= promised
    paxos_slot last;          // last slot of the log
    bool sealed;              // the entry at `last` is an ENTRY_MEMBERS, and ends its epoch
    struct hash128 last_hash;
    paxos_slot decided; // the decided slot when this was written
};
