// SPDX-License-Identifier: Apache-2.0
// The node's metrics other than those of the HTTP API: consensus, journal, state, peers and
// process. Dashboards and alert rules depend on their names and meanings (docs/monitoring).
#pragma once

#include "base/bytes.h"
#include "base/metrics.h"
#include "edge/figures.h"
#include "edge/status.h"

struct node;

// The values that the node's threads update.
struct node_metrics {
    struct histogram flush;                       // one sample per journal group
    struct histogram apply;                       // transactions of the apply thread
    struct histogram round_trip[PAXOS_NODES_MAX]; // indexed by the peer's `index`
    struct counter elections;                     // ballots in which it has known a leader
    struct counter expirations;                   // sessions that this node expired as leader
    // See struct figures.
    struct summary entry_bytes, flush_us, checkpoint_us, election_us;
    struct counter leaderless, installed;
    atomic_uint_fast64_t leader_changed_ns;         // when a leader was last found or lost
    bool has_leader;                                // used only by the core loop
    atomic_uint_fast64_t open_files, open_files_ns; // cached count, and when it was taken
};

// Appends all metrics, except those that cannot be read. `staleness_ms`: the staleness of a local
// read, or UINT64_MAX if unknown. Thread: any.
void node_metrics_write(struct node *node, const struct node_status *now, uint64_t staleness_ms,
                        struct buffer *text);
// Records that the node has found a leader (`known`), or that it has lost one or has just started.
// Thread: the core loop's, once it runs.
void node_metrics_note_leader(struct node_metrics *metrics, bool known);
// Fills in the figures for consensus, disk and process. Thread: any.
void node_metrics_figures(struct node_metrics *metrics, struct figures *figures);
