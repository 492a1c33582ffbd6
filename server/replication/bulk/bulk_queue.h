// SPDX-License-Identifier: Apache-2.0
// The bulk submissions that wait at this node, in a fair order. Clients get equal shares of the
// bytes. A client's connections take turns, and a short command overtakes long ones. The
// submissions of one `connection` keep their order.
#pragma once

#include "base/map.h"
#include "edge/hub/deadlines.h"
#include "edge/submission.h"

enum { BULK_SHARES = 1024 }; // clients whose numbers are equal modulo this have one share

// A zeroed struct is empty.
struct bulk_queue {
    struct deadlines lanes; // each connection that has submissions here, by its next turn
    struct map connections; // the lanes of those that have a `connection`
    uint32_t lanes_of[BULK_SHARES];
    uint64_t round_of[BULK_SHARES]; // the cost of the first command of each of these lanes
    size_t shares;                  // how many of them have a lane
    uint64_t served; // the bytes that a client would have got if it had always been waiting
    size_t count, bytes;
    size_t refusable_count, refusable_bytes; // of those without a `connection`; bytes in memory
};

// Requires that the queue is empty.
void bulk_queue_deinit(struct bulk_queue *queue);
// Returns whether earlier submissions of the same connection are in the queue.
bool bulk_queue_has_earlier(const struct bulk_queue *queue, const struct submission *submission);
void bulk_queue_add(struct bulk_queue *queue, struct submission *submission);
// Returns the submission whose turn it is, or NULL if the queue is empty.
struct submission *bulk_queue_first(const struct bulk_queue *queue);
// Removes that submission. Requires that there is one.
void bulk_queue_pop(struct bulk_queue *queue);
typedef bool (*submission_test)(const struct submission *submission, uint64_t now_ns);
// Moves the submissions for which `test` is true to `taken`. Unless `of_first` is NULL, it skips a
// connection if that is false for its first submission, because a connection can have thousands.
void bulk_queue_take_if(struct bulk_queue *queue, submission_test of_first, submission_test test,
                        uint64_t now_ns, struct fifo *taken);
