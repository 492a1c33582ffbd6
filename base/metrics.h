// SPDX-License-Identifier: Apache-2.0
// Counters, summaries and histograms of durations, which many threads update and one reads
// occasionally. Updates are relaxed atomics: each number is read whole, but two numbers may be
// slightly out of step.
#pragma once

#include <stdatomic.h>
#include <stdint.h>

struct counter {
    atomic_uint_fast64_t value;
};

// Thread: any, for both.
static inline void counter_add(struct counter *counter, uint64_t amount)
{
    atomic_fetch_add_explicit(&counter->value, amount, memory_order_relaxed);
}

static inline uint64_t counter_read(const struct counter *counter)
{
    return atomic_load_explicit(&counter->value, memory_order_relaxed);
}

// Count, sum, maximum, minimum and last of values below UINT64_MAX. A zeroed summary is empty.
struct summary {
    atomic_uint_fast64_t count, sum, most, last;
    atomic_uint_fast64_t least_inverted; // ~least, so that it only rises from zero
};

// All 0 if nothing was observed.
struct summary_reading {
    uint64_t count, sum, least, most, last;
};

// Thread: any, for both.
void summary_observe(struct summary *summary, uint64_t value);
struct summary_reading summary_read(const struct summary *summary);

// 16 buckets with upper bounds from 0.1 ms to 10 s, each about twice the last, and an unbounded
// one.
enum { HISTOGRAM_BOUNDS = 16, HISTOGRAM_BUCKETS = HISTOGRAM_BOUNDS + 1 };

struct histogram {
    atomic_uint_fast64_t buckets[HISTOGRAM_BUCKETS]; // not cumulative
    atomic_uint_fast64_t sum_ns;
};

// Returns the upper bound of a bucket, in nanoseconds.
uint64_t histogram_bound_ns(unsigned bucket);
// Thread: any.
void histogram_observe(struct histogram *histogram, uint64_t duration_ns);
