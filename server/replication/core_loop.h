// SPDX-License-Identifier: Apache-2.0
// The interface between the core loop and other threads: an inbox for their events, and the status
// that the loop publishes. The loop itself is in server/node/node_loop.c, because it calls most
// parts of a node.
#pragma once

#include "paxos/net/peers.h"
#include "server/replication/report.h"
#include "server/replication/replica.h"

struct core_loop;

// Publishes the status of `replica`, because other threads may ask before the first iteration.
struct core_loop *core_loop_new(const struct replica *replica);
// Completes the reads that are still in the inbox with DRAINING.
void core_loop_free(struct core_loop *loop);

// ---- Events. Thread: any -----------------------------------------------------------------------

void core_loop_submit(struct core_loop *loop, struct submission *submission);
// Submits everything in `submissions`, and leaves that queue empty.
void core_loop_submit_all(struct core_loop *loop, struct fifo *submissions);
void core_loop_read(struct core_loop *loop, struct read_wait *read);
// Wakes the loop because session expiry or the departures have work for it.
void core_loop_wake_sessions(struct core_loop *loop);
void core_loop_persisted(struct core_loop *loop, uint64_t persist_sequence);
void core_loop_applied(struct core_loop *loop, paxos_slot slot);
void core_loop_install(struct core_loop *loop, const struct paxos_install *install);
// Notifies the loop that the members known to member registration may have changed.
void core_loop_members_changed(struct core_loop *loop);
// Has the loop call replica_change_members, and waits for its result. Must not be called after
// core_loop_stop.
bool core_loop_change_members(struct core_loop *loop, const struct paxos_change *change);
// Sends a frame to a peer on the bulk channel. The bytes are copied. `again`: see transfer_ports.
void core_loop_send_bulk(struct core_loop *loop, uint16_t to, const void *data, size_t length,
                         bool again);
// Starts the shutdown: see replica_drain. Requests that still wait after DRAIN_MS get an error.
void core_loop_drain(struct core_loop *loop);
// Ends the loop once no submission is outstanding. The caller must not submit any more.
void core_loop_stop(struct core_loop *loop);

// ---- Status. Thread: any ------------------------------------------------------------------------

// The loop's knowledge of this node and its peers. It publishes its own status after each
// iteration, and that of the peers at each tick.
struct core_loop_peer {
    uint16_t node;
    size_t index; // index below PAXOS_NODES_MAX; fixed while the peer is a member
    struct peer_state connection;
    struct report report;
    struct comparison comparison;
    uint64_t heard_ns;      // when `report` arrived; 0: never
    uint64_t busy_ns;       // since when all its reports have said "busy"; 0: not busy
    uint64_t round_trip_us; // the latest measurement; 0: none
    uint64_t given_bytes;   // `handed` of its struct pace_link
    // For how many ticks its link to the peer with each `index` has been missing. The element at
    // its own index is for the link to this node. See server/members/links.h.
    uint8_t unlinked_ticks[PAXOS_NODES_MAX];
    bool awaited; // this node has just started, and waits for its link to the peer
};
struct core_loop_status {
    struct paxos_status paxos;
    struct fitness fitness;
    struct backlog_size waiting_bulk;
    size_t peer_count;
    struct core_loop_peer peers[PAXOS_NODES_MAX];
};
void core_loop_status(struct core_loop *loop, struct core_loop_status *status);
// Returns whether this node leads and serves. Costs one atomic load.
bool core_loop_serving(struct core_loop *loop);
// Returns how stale a local read that begins now can be, or UINT64_MAX if that is unknown. Costs
// one atomic load.
uint64_t core_loop_age_us(struct core_loop *loop);
// Waits until core_loop_serving is true. Only for a cluster of one, which needs no other node to
// get there.
void core_loop_wait_serving(struct core_loop *loop);

// ---- For the loop's own thread ------------------------------------------------------------------

// A frame for the bulk channel.
struct bulk_frame {
    struct fifo_link link;
    uint16_t to;
    bool again;
    size_t length;
    uint8_t data[];
};

// The events that other threads have posted since the last iteration.
struct inbox {
    struct fifo submissions;
    struct fifo reads;
    struct fifo bulk_frames; // the caller of core_loop_take frees them
    uint64_t persisted;      // highest sequence; 0: nothing new
    paxos_slot applied;      // highest slot; 0: nothing new
    struct paxos_install install;
    bool has_install;
    bool members_changed;
    bool sessions_due;
    const struct paxos_change *change; // needs core_loop_answer_change; NULL: none
    bool drain;
    bool stopping; // once set, also set in all later inboxes
};

// Returns an eventfd that is written to when the inbox has events that cannot wait.
int core_loop_wake_fd(const struct core_loop *loop);
struct inbox core_loop_take(struct core_loop *loop);
void core_loop_answer_change(struct core_loop *loop, bool taken);
// Publishes the status at the end of an iteration. `fresh_us` comes from struct freshness.
void core_loop_publish(struct core_loop *loop, const struct replica *replica, uint64_t fresh_us);
void core_loop_publish_peers(struct core_loop *loop, const struct core_loop_peer *peers,
                             size_t count);
