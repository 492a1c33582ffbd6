// SPDX-License-Identifier: Apache-2.0
// Measures how fast this node is: how long its journal takes to flush, its apply thread to execute,
// and its core loop to get to the next tick. The core compares these times with those of other
// nodes (paxos/health.c), and operators can read them. The caller supplies all events and times, in
// nanoseconds of one clock.
#pragma once

#include "paxos/types.h"

enum { FITNESS_KEPT = 8 }; // the longest of this many recent flushes or executions counts

// Numbered jobs that are issued and completed in order.
struct fitness_part {
    uint64_t issued;   // number of the newest job
    uint64_t done;     // all jobs up to this number are complete
    uint64_t since_ns; // when the oldest incomplete job began
    uint64_t took_ns[FITNESS_KEPT];
    size_t took_count; // total number of measurements
};

struct fitness {
    struct fitness_part flush;   // by persist sequence
    struct fitness_part execute; // by slot
    uint64_t ticked_ns;          // time of the last fitness_tick
    uint64_t gap_ns;             // time between the last two calls of it
};

void fitness_issue(struct fitness_part *part, uint64_t number, uint64_t now_ns);
// Sets the duration to assume until the first job is complete; 0: unknown.
void fitness_expect(struct fitness_part *part, uint64_t duration_ns);
// Records that all jobs up to `number` are complete.
void fitness_done(struct fitness_part *part, uint64_t number, uint64_t now_ns);

// Records a tick of the loop. Call it a few times a second.
void fitness_tick(struct fitness *fitness, uint64_t now_ns);
// Returns the delays of flushing and executing. A stalled loop counts towards both.
struct paxos_health fitness_health(const struct fitness *fitness, uint64_t now_ns);
