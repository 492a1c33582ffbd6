// SPDX-License-Identifier: Apache-2.0
// Busy timers: how long each client-facing thread (workers, notifier, door) has been busy. A
// client's bytes wait until that thread's next iteration, so the session clock has to wait too.
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

// The busy timer of one thread. That thread writes it thousands of times a second, so the padding
// keeps it on its own cache line.
struct turn {
    uint8_t before[56];
    atomic_uint_fast64_t began_ns; // clock_monotonic_ns; 0: the thread is idle
    struct turn *next;             // never changes
    uint8_t behind[48];
};

// The list of all busy timers. A zeroed one is empty.
struct turns {
    _Atomic(struct turn *) first; // the list owns all its timers
};

void turns_deinit(struct turns *turns);
// Adds a timer for one more thread. It is valid until turns_deinit. Thread: any.
struct turn *turns_join(struct turns *turns);
// Returns the longest current busy time of any thread; 0: all are idle. Thread: any.
uint64_t turns_longest_ns(const struct turns *turns);

// Mark the calling thread as busy, and as idle again.
void turn_begin(struct turn *turn);
void turn_end(struct turn *turn);
// Returns the time since turn_begin. Thread: the timer's own.
uint64_t turn_ns(const struct turn *turn);
