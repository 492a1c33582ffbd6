// SPDX-License-Identifier: Apache-2.0
// A few Paxos cores connected in memory, for scenario tests of the protocol. Messages from the
// cores are encoded, and wait in one queue until the test delivers or drops them. The test also
// controls the clock and decides when flushes finish.
#pragma once

#include "paxos/paxos.h"

enum { CLUSTER_MAX = 7, CLUSTER_QUEUE = 4096, CLUSTER_SLOTS_MAX = 4096, CLUSTER_EPOCHS_MAX = 32 };

struct cluster_node {
    struct paxos *paxos; // NULL while the node is down
    struct paxos_output output;
    uint64_t persist_issued;
    uint64_t persist_done;
    struct paxos_record *disk; // every record that the core emitted, in order
    uint64_t *disk_sequence;   // the persist sequence of each record
    paxos_slot *disk_decided;  // the decided slot when each record was written
    size_t disk_count;
    size_t disk_capacity;
    paxos_slot apply_issued;
    paxos_slot applied;
    uint64_t boot;
    struct paxos_position checkpoint; // the position from which a restart recovers
    bool slow_disk;                   // only cluster_flush sends PERSISTED
    unsigned flush_ms;                // duration of a flush unless `slow_disk` is set
    uint64_t flushing;                // last persist sequence of the current flush; 0: none
    uint64_t flush_began_us;
    uint64_t flush_took_us;  // duration of the last flush; 0: none yet
    uint64_t apply_began_us; // since when issued slots wait for execution
    bool slow_apply;         // APPLIED is withheld while this is set
    uint16_t lagging;        // last running node that the core reported as lagging; 0: none
    paxos_slot lagging_from;
    uint64_t reads_answered;
    paxos_slot read_slot;   // slot of the last answered read
    enum paxos_fault fault; // a node with a fault is idle until killed and restarted
};

struct cluster_packet {
    uint8_t *data;
    size_t length;
    uint16_t from;
    uint16_t to;
    uint64_t due_us;
};

struct cluster {
    size_t count;
    struct cluster_node nodes[CLUSTER_MAX]; // node n is nodes[n - 1]
    struct cluster_packet queue[CLUSTER_QUEUE];
    size_t queue_first;
    size_t queue_count;
    bool cut[CLUSTER_MAX + 1][CLUSTER_MAX + 1]; // [from][to]: messages are dropped
    uint16_t mute;         // of this node's messages, only heartbeats arrive; 0: no such node
    uint32_t rate;         // link speed in bytes per us, except for heartbeats; 0: no limit
    uint64_t taught_bytes; // total bytes of the LEARN messages sent
    uint64_t busy_us[CLUSTER_MAX + 1][CLUSTER_MAX + 1];  // [from][to]: when the link is idle again
    unsigned delay_ms[CLUSTER_MAX + 1][CLUSTER_MAX + 1]; // [from][to]: of every message
    uint64_t stalled_us[CLUSTER_MAX + 1][CLUSTER_MAX + 1]; // [from][to]: messages wait until then
    uint64_t now_us;
    uint64_t random;
    struct hash128 executed[CLUSTER_SLOTS_MAX]; // hash of the entry executed at each slot
    bool forgets;            // a disk was rolled back: histories may differ, and faults are allowed
    uint32_t window, retain; // see paxos_config
    struct paxos_members initial_members;
    paxos_slot ends[CLUSTER_EPOCHS_MAX];              // last slot of each epoch; 0: not ended
    struct paxos_members members[CLUSTER_EPOCHS_MAX]; // the voters after each epoch
};

// Creates `count` voters. Ownership: cluster_free, which asserts that no core has reported a fault,
// unless a disk was rolled back.
struct cluster *cluster_new(size_t count);
// Creates `count` nodes, of which only the first `voters` vote.
struct cluster *cluster_new_of(size_t count, size_t voters);
void cluster_free(struct cluster *cluster);
// Starts all nodes and runs until one serves as leader. Returns it, or 0 if none does within 2
// simulated seconds.
uint16_t cluster_elect(struct cluster *cluster);
void cluster_step(struct cluster *cluster, uint16_t node, struct paxos_input input);
// Delivers all messages that are due, and those that they cause. Also completes the flushes and
// executions that are due.
void cluster_settle(struct cluster *cluster);
// Advances the clock in steps of one millisecond, and settles after each. Every step reports the
// health of flushing and execution to the cores.
void cluster_run_ms(struct cluster *cluster, unsigned ms);
// Completes all pending flushes of a node, even with `slow_disk`.
void cluster_flush(struct cluster *cluster, uint16_t node);
// Proposes `value`. Returns its slot, or 0 if the core refused it.
paxos_slot cluster_propose(struct cluster *cluster, uint16_t node, const char *value);
// Installs on `node` a checkpoint of the state that node `from` has executed.
void cluster_install(struct cluster *cluster, uint16_t node, uint16_t from);
// Returns the newest entry for `slot` on the node's disk, or NULL if there is none.
const struct entry *cluster_written(const struct cluster *cluster, uint16_t node, paxos_slot slot);
// Gives up to `most` executed entries from the disk of `node` to its `lagging` peer, as the
// catch-up thread does. The message bypasses the queue and cut links.
void cluster_teach(struct cluster *cluster, uint16_t node, size_t most);
// Stops a node, which loses its unflushed records. Its peers see a connection reset.
void cluster_kill(struct cluster *cluster, uint16_t node);
// Restarts a killed node from its disk.
void cluster_restart(struct cluster *cluster, uint16_t node);
// cluster_durable returns the number of durable records of a node. cluster_put_back rolls a killed
// node's disk back to its first `records` records, as restoring an older copy would.
size_t cluster_durable(const struct cluster *cluster, uint16_t node);
void cluster_put_back(struct cluster *cluster, uint16_t node, size_t records);
// Returns a core recovered from the first `records` records of the node's disk. Ownership:
// paxos_free.
struct paxos *cluster_recover(struct cluster *cluster, uint16_t node, size_t records,
                              paxos_slot *executed);
// Asks the leader to end the epoch, with `members` as the next voters. Returns false if it refuses.
bool cluster_change(struct cluster *cluster, uint16_t leader, struct paxos_members members);
// Cuts or restores the link between two nodes, in both directions.
void cluster_cut(struct cluster *cluster, uint16_t a, uint16_t b, bool cut);
// Returns the serving leader with the highest ballot, or 0 if there is none.
uint16_t cluster_leader(const struct cluster *cluster);
// Returns whether all running nodes have executed up to `slot`.
bool cluster_executed(const struct cluster *cluster, paxos_slot slot);
