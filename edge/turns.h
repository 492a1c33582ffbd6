// SPDX-License-Identifier: Apache-2.0
// How long each client-facing thread (workers, notifier, door) has been busy. A client's bytes wait
// for the thread's next turn, so the clock of the sessions has to wait, too.
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

// Of one thread, which alone begins and ends it, thousands of times a second: apart from what others write.
struct turn {
    uint8_t before[56];
    atomic_uint_fast64_t began_ns; // clock_monotonic_ns; 0: the thread waits for something to do
    struct turn *next;             // never changes
    uint8_t behind[48];
};

// A zeroed one is empty.
struct turns {
    _Atomic(struct turn *) first; // owned, as all behind it
};

void turns_deinit(struct turns *turns);
// The turn of one more thread; borrowed until turns_deinit. Thread: any.
struct turn *turns_join(struct turns *turns);
// How long the longest of them has lasted; 0: all threads wait. Thread: any.
uint64_t turns_longest_ns(const struct turns *turns);

// The thread has something to do, and has done all of it.
void turn_begin(struct turn *turn);
void turn_end(struct turn *turn);
// How long it has lasted. Thread: its own.
uint64_t turn_ns(const struct turn *turn);
