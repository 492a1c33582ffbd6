// SPDX-License-Identifier: Apache-2.0
// What a protocol waits for: a command on its way through the replica, and a read on its way to being allowed. The
// protocol fills it and hands it to the port (backend.h), which completes it exactly once.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/blob.h"
#include "base/errors.h"
#include "base/fifo.h"
#include "edge/status.h"

struct submission {
    struct fifo_link link; // the backend's, while it holds the submission
    struct blob *command;  // encoded (storage/state/command.h); the submission's reference
    uint64_t deadline_ns;  // clock_monotonic_ns by which it must be answered
    bool shrinks;          // only deletes: admitted while the disk is nearly full
    // Never refused because there is much to do: whoever submitted later ones would see those pass. He bounds how many
    // there are.
    bool ordered;
    // clock_monotonic_ns when it got so far; 0: it did not, or that is not known here.
    uint64_t received_ns;  // the request was complete
    uint64_t proposed_ns;  // the backend's: it was proposed, or sent to the leader
    uint64_t committed_ns; // the backend's: it was decided and durable here
    // Called from any thread, once, after submit returned or before. error is OK with an encoded
    // result (one reference passes over), or why there is none (NO_LEADER, OUTCOME_UNKNOWN,
    // DISK_FULL, OVERLOADED, DRAINING, ...) with NULL.
    void (*complete)(struct submission *submission, enum error error, struct blob *result);
};

struct read_wait {
    struct fifo_link link; // the backend's, while it holds the wait
    bool barrier;          // linearizable: everything acknowledged before now must be visible
    uint64_t min_zxid;     // not before this position is visible; 0: none. Not with a barrier
    uint64_t renew; // a session of which the leader must have heard before the barrier begins;
                    // 0: none
    uint16_t
        leader; // not before this node leads, for which it is handed leadership; 0: whoever does
    struct format_wish wish; // not before this format is active, for which the leader is asked
    uint64_t deadline_ns;    // clock_monotonic_ns by which it must be completed
    uint64_t number; // the backend's: of the first question to the leader that covers the barrier
    paxos_slot slot; // the backend's: the answer of the leader
    // Called from any thread, once. OK, or NO_LEADER (barrier), BEHIND (min_zxid, leader, wish), DRAINING.
    void (*complete)(struct read_wait *wait, enum error error);
};

// A command of one operation that names no user, for the node's own maintenance. The caller owns
// the reference.
struct blob *submission_encode(const struct op *op);
// Completes all waits in the queue, which is empty afterwards.
void read_waits_complete(struct fifo *waits, enum error error);
