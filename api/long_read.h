// SPDX-License-Identifier: Apache-2.0
// Keeps long reads from holding up short ones. A read whose work depends on the data first runs on
// the request's worker. If that takes more than a moment, the attempt is discarded, and the read
// runs again on the thread for long reads. That thread serves one read at a time, and clients take
// turns. A read that waits has no view and no memory.
#pragma once

#include "api/request.h"

struct long_reads;

// Starts the thread. `frontend` is borrowed.
struct long_reads *long_reads_start(struct frontend *frontend);
// Stops the thread and frees everything. Requires that no request is parked.
void long_reads_stop(struct long_reads *reads);
// Returns how many reads wait for the thread. Thread: any.
size_t long_reads_waiting(struct long_reads *reads);
// Makes the thread call `chore` about once a second, until it returns false. All callers must pass
// the same one. Thread: any.
void long_reads_repeat(struct long_reads *reads, bool (*chore)(void *context), void *context);

// Calls `work` as the last step of an `answer` (read.h), with its view. `work` may be called a
// second time, on another thread and with a newer view, so it must not park the request or depend
// on what an earlier call has changed. The view's functions fail with OVERLOADED if the read has to
// stop; the reply of that call is discarded.
//
// If `work` sets no reply, `then` runs next on the worker. Otherwise `then` may be NULL.
void long_read(struct request *request, struct view *view, read_answer work, request_step then);
// Like long_read, for a `work` that always replies, and keeps its result for the other reads with
// this `topic`, which is not 0. When one of them has had its turn, all that waited with it are its
// *guests*: they look for the result in the same view. Guests that find none keep their places.
void long_read_together(struct request *request, struct view *view, read_answer work,
                        uint64_t topic);

// ---- For `work` ---------------------------------------------------------------------------------

// Call this if no result is kept. If it returns false, return: `work` will be called again.
bool long_read_may_begin(const struct request *request);
// Returns the most that a long read takes from the memory budget.
uint64_t long_read_share(const struct request *request);
// Reports that the read now uses `bytes` of memory in total. Errors: OVERLOADED (it has to stop).
enum error long_read_hold(const struct request *request, uint64_t bytes);

// Results that a later read may use, to avoid repeating the work. The node keeps only one memo, and
// drops it after a few seconds, or when it needs the memory.
struct long_read_memo {
    void (*free)(struct long_read_memo *memo);
};
// Gives up a memo, together with the memory that the read holds. It is freed immediately if the
// read was short.
void long_read_leave(const struct request *request, struct long_read_memo *memo);
// Takes over the memo of an earlier read, which can be any client's. Returns NULL if there is none.
struct long_read_memo *long_read_take(const struct request *request);
