// SPDX-License-Identifier: Apache-2.0
// The time that counts against clients: for sessions that are silent, and for the grace of a stream
// that has ended. A client that speaks in time must lose nothing because a node was busy.
//
// - The core loop may come round late. No look counts for more than a step.
// - A thread that hears clients (edge/turns.h) can be busy with one turn for longer than a step, on
//   this node or on another one. The words of its clients then lie unread. That time is spared: it
//   does not count.
//
// Not all of it is spared, else a dead client would keep its locks for as long as others keep a
// node busy. A client waits for about eight turns at most between two words that are heard: the
// turn that is under way when it speaks, the turn that reads it, the same two for the answer, which
// it may want to see before it speaks again, and as many in the thread for TLS. A busy HTTP worker
// leaves some requests for later turns, so twice as much is spared: sixteen times the longest turn
// since the client was heard. All other time is its own silence. Other nodes report only whether
// they are busy, so up to four times as much is spared for their turns (busy_word_turn_ns).
//
// A turn of a minute is none: that thread hangs, and what the dead hold must become free all the
// same.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HEARD_TURNS = 16,      // that a client may wait for
    HEARD_LONG_TURNS = 32, // that are remembered; a longer one stands for those behind it
};

// A turn of this length was seen last when this much time had been spared.
struct long_turn {
    uint64_t spared_ns;
    uint64_t length_ns;
};

// A zeroed one is ready.
struct heard_time {
    uint64_t looked_ns;             // clock_monotonic_ns
    atomic_uint_fast64_t passed_ns; // so far
    atomic_uint_fast64_t spared_ns; // of that, while a thread was busy
    size_t turn_count;
    struct long_turn turns[HEARD_LONG_TURNS]; // each is longer than the next, which was seen later
};

// Whether a turn that has lasted for so long keeps clients from being heard.
bool heard_time_is_busy(uint64_t turn_ns);
// Looks at the clock, a few times a second. turn_ns: how long the longest turn has lasted that
// keeps clients from being heard, on any node; 0: there is none. Thread: one.
void heard_time_look(struct heard_time *time, uint64_t now_ns, uint64_t turn_ns);
// Nanoseconds that have passed so far, and how many of them were spared. Thread: any.
uint64_t heard_time_passed_ns(const struct heard_time *time);
uint64_t heard_time_spared_ns(const struct heard_time *time);
// How much of the time does not count against a client that was heard last when
// heard_time_spared_ns was `heard`. Thread: that of heard_time_look.
uint64_t heard_time_spared_since(const struct heard_time *time, uint64_t heard);

// What a node tells the others of its turns: yes or no, a few times a second. It says no once when
// all turns have ended that were under way at its first yes. So a turn lies within two rows of yes,
// and the others know how long it can be.
struct busy_word {
    uint64_t since_ns; // of the first yes; 0: none
};
// turn_ns: how long the longest turn has lasted.
bool busy_word_say(struct busy_word *word, uint64_t now_ns, uint64_t turn_ns);
// How long a turn can be on a node that has said yes for so long.
uint64_t busy_word_turn_ns(uint64_t yes_ns);
