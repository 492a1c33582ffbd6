// SPDX-License-Identifier: Apache-2.0
// Session renewals on their way to the leader. A renewal is `fresh` until it is sent in a numbered
// frame, and then `asked`. An unanswered one is resent under a new number. A late answer counts
// too, because the round trip may be longer than the time between two frames.
//
// Thread: always the same one.
#pragma once

#include "edge/submission.h"
#include "server/replication/replica.h"

struct renewal {
    struct fifo_link link;
    struct read_wait *wait; // the caller's wait
    struct ballot ballot;   // of the leader that has recorded the renewal
    uint64_t first, last;   // numbers of its frames; 0: not sent yet
    uint64_t asked_ns;
    struct read_wait read; // the read barrier that follows the leader's answer
    void *expiry;
};

// A zeroed struct renewals is empty.
struct renewals {
    struct fifo fresh;
    struct fifo asked;
    uint64_t number; // of the last frame sent
};

// Moves up to `most` renewals from `fresh` to `asked`, and returns their count. Stores their
// session ids in `ids`, and the number for their frame in *number.
uint32_t renewals_ask(struct renewals *renewals, uint64_t *ids, uint32_t most, uint64_t now_ns,
                      uint64_t *number);
// Moves the renewals that the leader of `ballot` has recorded to `noted`. `ids` is a subset of
// those in frame `number`.
void renewals_noted(struct renewals *renewals, uint64_t number, struct ballot ballot,
                    const uint64_t *ids, uint32_t count, struct fifo *noted);
// Moves the renewals that were sent before `asked_before_ns` back to `fresh`.
void renewals_rewind(struct renewals *renewals, uint64_t asked_before_ns);
// Moves the renewals whose deadline has passed to `expired`.
void renewals_expire(struct renewals *renewals, uint64_t now_ns, struct fifo *expired);
