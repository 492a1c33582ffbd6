// SPDX-License-Identifier: Apache-2.0
// Tracks the batches in flight: those that this node has forwarded to the leader and not yet
// executed. Decides how much more may be sent, and when the batches count as lost.
//
// Silent loss is rare, because a closed connection is reported. So the timeout is longer while the
// log advances: the leader is then working through its queue, and resending would only fill the
// links.
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "paxos/types.h"

enum { IN_FLIGHT_MAX = 16 };

// A zeroed struct has nothing in flight.
struct in_flight {
    struct {
        uint64_t end; // first sequence after the batch
        size_t bytes;
    } batches[IN_FLIGHT_MAX]; // oldest first
    size_t first, count;
    size_t bytes;
    paxos_slot decided;  // as of the last in_flight_update
    uint64_t decided_ns; // when `decided` last changed, or the wait began
    uint64_t ours_ns;    // when one of our batches was last executed, or the wait began
    unsigned repeats;    // resends since one of our batches was last executed
};

// Returns whether the leader has room for another batch. It would drop the excess.
bool in_flight_has_room(const struct in_flight *in_flight);
// Records that a batch with the sequences up to, but not including, `end` was sent. Requires
// in_flight_has_room.
void in_flight_add(struct in_flight *in_flight, uint64_t end, size_t bytes, uint64_t now_ns);
// Records progress: this node's sequences below `oldest` are executed, and the log is decided up to
// `decided`.
void in_flight_update(struct in_flight *in_flight, uint64_t oldest, paxos_slot decided,
                      uint64_t now_ns);
// Returns whether the batches in flight are probably lost. `heartbeat_ns` is the heartbeat
// interval, and `wait_ns` the extra wait for a round trip.
bool in_flight_is_lost(const struct in_flight *in_flight, uint64_t heartbeat_ns, uint64_t wait_ns,
                       uint64_t now_ns);
// Forgets the batches in flight, which the caller will resend, and lengthens the timeout.
void in_flight_repeat(struct in_flight *in_flight);
