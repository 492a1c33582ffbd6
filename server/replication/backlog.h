// SPDX-License-Identifier: Apache-2.0
// This node's submissions that have no sequence yet. Their order is still open, and they can still
// be refused as not applied. Small ones leave first, in the order of arrival. Bulk leaves in a fair
// order (bulk_queue.h), and only as fast as the cluster executes it (bulk_window.h).
#pragma once

#include "server/replication/bulk_queue.h"
#include "server/replication/bulk_window.h"

// A zeroed struct is empty.
struct backlog {
    struct fifo small;
    size_t small_count, small_bytes;
    struct bulk_queue bulk;
    struct fifo dropped; // abandoned bulk, for the next backlog_take_late
    struct bulk_window window;
    // The rate of bulk, measured second by second for as long as bulk has to wait.
    unsigned seconds;
    uint64_t second_ns, second_passed; // the start of this second, and window.passed at that time
    uint64_t bytes_per_ms;
};

// Requires that the backlog is empty.
void backlog_deinit(struct backlog *backlog);
// Returns false if the backlog is full. A submission with a `connection` is always taken.
bool backlog_add(struct backlog *backlog, struct submission *submission);
// Lets the window make room: see bulk_window_update. Call it before the next two functions.
void backlog_update(struct backlog *backlog, const struct paxos_status *status, uint64_t oldest,
                    uint64_t now_ns);

struct backlog_size {
    size_t count, bytes;
};
// Returns the size of the small submissions, plus that of all bulk if some may leave.
struct backlog_size backlog_ready(const struct backlog *backlog);
// Removes the submission that gets this sequence. Returns NULL if none may leave.
struct submission *backlog_take(struct backlog *backlog, uint64_t sequence, uint64_t now_ns);

// Removes the submissions whose deadline has passed, and bulk whose client has given it up. If
// there is a leader, it also removes bulk that would not be executed by its deadline. Call it a few
// times a second.
struct fifo backlog_take_late(struct backlog *backlog, bool has_leader, uint64_t now_ns);
// Removes the submissions for which `test` is true, and those that were dropped.
struct fifo backlog_take_if(struct backlog *backlog, submission_test test);
