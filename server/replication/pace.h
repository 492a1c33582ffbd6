// SPDX-License-Identifier: Apache-2.0
// How much the leader proposes while a member that is behind needs the same links. Connections share a link more
// or less evenly, and a quorum decides without the slowest: so what a member lacks would grow as fast as it is
// sent, and it would never be level.
//
// The clients' share is cut until the member gains. Whose own link or disk is the narrow place gains nothing by
// that, and nobody is slowed down for him for long.
// The share is never cut to less than a quarter.
#pragma once

#include <stdbool.h>
#include <stdint.h>

// All zero at first.
struct pace {
    uint64_t bytes_per_ms; // of proposals; 0: as much as there is room for
    // The window under way: when it began, for which member, and the totals then.
    uint64_t began_ns;
    uint16_t node;
    unsigned members;
    uint64_t carried, given;
    unsigned looks, waiting;
    // The limit: since when, the totals before and then.
    uint64_t limited_ns, limited_given;
    uint64_t free_written_per_ms, free_given_per_ms;
    uint64_t paused_until_ns;
};

// What the leader sees, several times a second, of the member that is furthest behind.
struct pace_sample {
    unsigned members; // that were heard of lately
    uint64_t carried; // bytes that left for them, in total
    uint16_t node;    // 0: none lacks anything
    uint64_t owed;    // bytes that it lacks; UINT64_MAX: it is taught, see paxos_owed_bytes
    uint64_t given;   // bytes that left for it, in total
    bool waiting;     // more for it waits for its link
};

// The connections to another member that carry values.
struct pace_link {
    uint16_t node;
    uint64_t owed;   // as paxos_owed_bytes
    uint64_t handed; // bytes that they were given, in total
    uint64_t queued; // of these, what has not left yet
};

// To be called for each member that was heard of lately: the sample gets the one that is furthest behind.
void pace_see(struct pace_sample *sample, const struct pace_link *link);
void pace_look(struct pace *pace, const struct pace_sample *sample, uint64_t now_ns);
