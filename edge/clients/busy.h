// SPDX-License-Identifier: Apache-2.0
// Busy timers: how long each client-facing thread (workers, notifier, door) has been busy. A
// client's bytes wait until that thread's next iteration, so the session clock has to wait too.
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

// The busy timer of one thread. That thread writes it thousands of times a second, so the padding
// keeps it on its own cache line.
struct busy_timer {
    uint8_t before[56];
    atomic_uint_fast64_t began_ns; // clock_monotonic_ns; 0: the thread is idle
    struct busy_timer *next;       // never changes
    uint8_t behind[48];
};

// The list of all busy timers. A zeroed one is empty.
struct busy_timers {
    _Atomic(struct busy_timer *) first; // the list owns all its timers
};

void busy_timers_deinit(struct busy_timers *timers);
// Adds a timer for one more thread. It is valid until busy_timers_deinit. Thread: any.
struct busy_timer *busy_timers_join(struct busy_timers *timers);
// Returns the longest current busy time of any thread; 0: all are idle. Thread: any.
uint64_t busy_timers_longest_ns(const struct busy_timers *timers);

// Mark the calling thread as busy, and as idle again.
void busy_timer_begin(struct busy_timer *timer);
void busy_timer_end(struct busy_timer *timer);
// Returns the time since busy_timer_begin. Thread: the timer's own.
uint64_t busy_timer_ns(const struct busy_timer *timer);
