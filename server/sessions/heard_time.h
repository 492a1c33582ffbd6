// SPDX-License-Identifier: Apache-2.0
// Measures the time that counts against clients: towards the timeout of a silent session, and the
// grace period of a closed stream. A client that sends in time must lose nothing because a node was
// busy.
//
// - The core loop may be late. So each heard_time_advance counts for at most one step
//   (SESSION_STEP_NS).
// - A thread that reads from clients (edge/clients/busy.h), on any node, can be busy with one
//   iteration for longer than a step. Its clients' requests then stay unread. That time is
//   *spared*: it does not count.
//
// Spared time is limited, or else a dead client would keep its locks for as long as others keep a
// node busy. The limit is 16 times the longest iteration since the client was last heard from,
// because about 16 iterations can pass between reading two of its requests:
//
// - 2 for the reply to the first request, which the client may wait for;
// - 2 for the second request: the one in progress when it arrives, and the one that reads it;
// - 4 more with TLS, because with HTTP/1.1 both also pass through a tunnel;
// - 8 more as a margin, because a busy HTTP worker leaves some requests for later iterations.
//
// All other time counts as the client's own silence. Other nodes report only whether they are busy,
// so up to four times as much is spared for their iterations (busy_flag_iteration_ns).
//
// Once an iteration has lasted a minute, no more of it is spared: that thread hangs, and the locks
// of dead clients must still be freed.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HEARD_ITERATIONS = 16,      // iterations that a client may have to wait for
    HEARD_LONG_ITERATIONS = 32, // long iterations kept; if more occur, a longer one stands in
};

// An iteration of `length_ns`, last seen when the total spared time was `spared_ns`.
struct long_iteration {
    uint64_t spared_ns;
    uint64_t length_ns;
};

// Zero it before use.
struct heard_time {
    uint64_t advanced_ns;           // clock_monotonic_ns of the last heard_time_advance
    atomic_uint_fast64_t passed_ns; // total time that has passed
    atomic_uint_fast64_t spared_ns; // the part of it during which a thread was busy
    size_t iteration_count;
    struct long_iteration
        iterations[HEARD_LONG_ITERATIONS]; // oldest first; each is longer than the next
};

// Returns whether an iteration of this length counts as busy time: longer than a step, but shorter
// than a minute.
bool heard_time_is_busy(uint64_t iteration_ns);
// Advances the time. Call it a few times a second. `iteration_ns` is how long the longest busy
// iteration on any node has lasted so far, or 0 if no thread is busy. Thread: always the same one.
void heard_time_advance(struct heard_time *time, uint64_t now_ns, uint64_t iteration_ns);
// Return the nanoseconds that have passed so far, and how many of them were spared. Thread: any.
uint64_t heard_time_passed_ns(const struct heard_time *time);
uint64_t heard_time_spared_ns(const struct heard_time *time);
// Returns how much time does not count against a client. `heard` is the value of
// heard_time_spared_ns when the client was last heard from. Thread: that of heard_time_advance.
uint64_t heard_time_spared_since(const struct heard_time *time, uint64_t heard);

// The busy flag that a node reports to the others a few times a second. The node clears it for one
// report when all iterations have ended that were running when it was set. So an iteration spans at
// most two runs of "busy" reports, which gives the other nodes a bound on its length.
struct busy_flag {
    uint64_t since_ns; // when the flag was set; 0: it is clear
};
// Updates the flag and returns it. `iteration_ns` is how long the longest current iteration has
// lasted.
bool busy_flag_update(struct busy_flag *flag, uint64_t now_ns, uint64_t iteration_ns);
// Returns the longest possible iteration on a node that has reported "busy" for `yes_ns`.
uint64_t busy_flag_iteration_ns(uint64_t yes_ns);
