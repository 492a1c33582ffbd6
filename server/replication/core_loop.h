// SPDX-License-Identifier: Apache-2.0
// What other threads know of the core loop: the inbox through which they hand it events, and the
// status that it publishes. The thread itself calls most parts of a node, so it is above them, in
// server/node_loop.c.
#pragma once

#include "paxos/net/peers.h"
#include "server/members/report.h"
#include "server/replication/replica.h"

struct core_loop;

// The first status is that of the replica, because other threads may ask before the first turn.
struct core_loop *core_loop_new(const struct replica *replica);
// Completes the reads that are still in the inbox with DRAINING.
void core_loop_free(struct core_loop *loop);

// ---- Events. Thread: any -----------------------------------------------------------------------

void core_loop_submit(struct core_loop *loop, struct submission *submission);
// All in the queue, which is empty then.
void core_loop_submit_all(struct core_loop *loop, struct fifo *submissions);
void core_loop_read(struct core_loop *loop, struct read_wait *read);
// The session keeper or the departures have work.
void core_loop_wake_sessions(struct core_loop *loop);
void core_loop_persisted(struct core_loop *loop, uint64_t persist_sequence);
void core_loop_applied(struct core_loop *loop, paxos_slot slot);
void core_loop_install(struct core_loop *loop, const struct paxos_install *install);
// The registrar may know other members than before.
void core_loop_members_changed(struct core_loop *loop);
// Others are to vote: see replica_change_members, whose answer this waits for. Not after core_loop_stop.
bool core_loop_change_members(struct core_loop *loop, const struct paxos_change *change);
// Sends a frame to a peer on the bulk channel. The bytes are copied.
void core_loop_send_bulk(struct core_loop *loop, uint16_t to, const void *data, size_t length);
// The node is about to end; see replica_drain. What still waits after DRAIN_MS is answered.
void core_loop_drain(struct core_loop *loop);
// The loop ends once nothing is outstanding. Requires that no more submissions come.
void core_loop_stop(struct core_loop *loop);

// ---- Status. Thread: any -------------------------------------------------------------------------

// What the loop knows of the node and of its peers, as of the end of its last turn.
struct core_loop_peer {
    uint16_t node;
    size_t place; // below PAXOS_NODES_MAX, its own while it is a member
    struct peer_state connection;
    struct report report;
    struct comparison comparison;
    uint64_t heard_ns;      // when that came; 0: never
    uint64_t busy_ns;       // since when all its reports have said that it is busy; 0: it is not
    uint64_t round_trip_us; // the last that was measured; 0: none
    uint64_t given_bytes;   // handed to its control and bulk connections so far
};
struct core_loop_status {
    struct paxos_status paxos;
    struct fitness fitness;
    size_t peer_count;
    struct core_loop_peer peers[PAXOS_NODES_MAX];
};
void core_loop_status(struct core_loop *loop, struct core_loop_status *status);
// Whether this node leads and serves. Costs one atomic load.
bool core_loop_serving(struct core_loop *loop);
// How old a local read that begins now may be; UINT64_MAX: unknown. Costs one atomic load.
uint64_t core_loop_age_us(struct core_loop *loop);
// Waits until core_loop_serving. Only for a cluster of one, which needs nobody else for it.
void core_loop_wait_serving(struct core_loop *loop);

// ---- For the loop's own thread -------------------------------------------------------------------

// A frame for the bulk channel.
struct parcel {
    struct fifo_link link;
    uint16_t to;
    size_t length;
    uint8_t data[];
};

// What other threads have handed over since the last turn.
struct inbox {
    struct fifo submissions;
    struct fifo reads;
    struct fifo parcels; // the taker frees them
    uint64_t persisted;  // highest sequence; 0: nothing new
    paxos_slot applied;  // highest slot; 0: nothing new
    struct paxos_install install;
    bool has_install;
    bool members_changed;
    bool sessions_due;
    const struct paxos_change *change; // needs core_loop_answer_change; NULL: none
    bool drain;
    bool stopping; // in this inbox and all later ones
};

// An eventfd that is written to when the inbox needs a turn.
int core_loop_wake_fd(const struct core_loop *loop);
struct inbox core_loop_take(struct core_loop *loop);
void core_loop_answer_change(struct core_loop *loop, bool taken);
// Ends a turn. fresh_us: of struct freshness.
void core_loop_publish(struct core_loop *loop, const struct replica *replica, uint64_t fresh_us);
void core_loop_publish_peers(struct core_loop *loop, const struct core_loop_peer *peers,
                             size_t count);
