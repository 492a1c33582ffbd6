// SPDX-License-Identifier: Apache-2.0
// Limits how much the leader proposes while a lagging member needs the same links to catch up.
// Connections share a link roughly evenly, and a quorum decides without the slowest member. Without
// a limit, the member's backlog would grow as fast as it is sent, and it would never catch up.
//
// The clients' write rate is cut until the member gains ground, but never below a quarter of what
// it was. If the bottleneck is the member's own link or disk, the limit does not help and is soon
// lifted.
//
// Only useful bytes count as sent. A frame that is dropped here does not count, and a repeated
// piece of catch-up counts once. A piece is sent only when the member has acknowledged the last
// one, so the count is at most one piece ahead. Acknowledgements are too rare to give a rate.
#pragma once

#include <stdbool.h>
#include <stdint.h>

// Zero it before use.
struct pace {
    uint64_t bytes_per_ms; // limit on proposals; 0: none
    // The current measuring window: its start, the member that it measures, and the totals at its
    // start.
    uint64_t began_ns;
    uint16_t node;
    unsigned members;
    uint64_t carried, given;
    unsigned samples, waiting;
    // The current limit: its start, the member's total at that time, and the rates before it.
    uint64_t limited_ns, limited_given;
    uint64_t free_written_per_ms, free_given_per_ms;
    uint64_t paused_until_ns;
};

// The leader's measurement of the member that is furthest behind, taken several times a second.
struct pace_sample {
    unsigned members; // members that were heard from recently
    uint64_t carried; // total bytes sent to all of them
    uint16_t node;    // the one furthest behind; 0: none lacks anything
    uint64_t owed;    // bytes that it lacks, or UINT64_MAX: see paxos_unacknowledged_bytes
    uint64_t given;   // total bytes sent to it
    bool waiting;     // more bytes for it are queued
};

// The connections to another member that carry values.
struct pace_link {
    uint16_t node;
    uint64_t owed;   // from paxos_unacknowledged_bytes
    uint64_t handed; // total bytes that the connections have taken, without repeated catch-up
    uint64_t queued; // bytes not sent yet; a repeat cancels its first copy until it is sent
};

// Adds a member to the sample, which keeps the one that is furthest behind. Call it for each member
// that was heard from recently.
void pace_add_link(struct pace_sample *sample, const struct pace_link *link);
void pace_update(struct pace *pace, const struct pace_sample *sample, uint64_t now_ns);
