// SPDX-License-Identifier: Apache-2.0
// The numbers of a node beside those of its api: consensus, journal, state, peers, the process. Their
// names and meanings are a contract with dashboards and alert rules (docs/monitoring).
#pragma once

#include "base/bytes.h"
#include "base/metrics.h"
#include "edge/figures.h"
#include "edge/status.h"

struct node;

// What the threads of the node add to.
struct node_metrics {
    struct histogram flush;                       // of the journal, a group each
    struct histogram apply;                       // transactions of the apply thread
    struct histogram round_trip[PAXOS_NODES_MAX]; // by the place of the peer
    struct counter elections;                     // leaders seen, this node included
    struct counter expirations;                   // sessions that this node, leading, let expire
    // See struct figures.
    struct summary entry_bytes, flush_us, checkpoint_us, election_us;
    struct counter leaderless, installed;
    atomic_uint_fast64_t leader_changed_ns;         // when a leader was last found or lost
    bool has_leader;                                // the core loop's
    atomic_uint_fast64_t open_files, open_files_ns; // the last count, and its time
};

// Appends everything that there is. What cannot be read is left out. staleness_ms: of a local read;
// UINT64_MAX: unknown. Thread: any.
void node_metrics_write(struct node *node, const struct node_status *now, uint64_t staleness_ms,
                        struct buffer *text);
// The node has begun to look for a leader, has found one, or has lost it. Thread: the core loop's, once it runs.
void node_metrics_note_leader(struct node_metrics *metrics, bool known);
// Fills in the figures of consensus, disk and process. Thread: any.
void node_metrics_figures(struct node_metrics *metrics, struct figures *figures);
