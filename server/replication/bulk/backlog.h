// SPDX-License-Identifier: Apache-2.0
// This node's submissions that have no sequence yet. Their order is still open, and they can still
// be refused as not applied. Small ones leave first, in the order of arrival. Bulk leaves in a fair
// order (bulk_queue.h), and only as fast as the cluster executes it (bulk_window.h). A ticket waits
// in the same order, and its command then comes before the rest of the bulk (bulk_tickets.h).
#pragma once

#include "server/replication/bulk/bulk_queue.h"
#include "server/replication/bulk/bulk_tickets.h"
#include "server/replication/bulk/bulk_window.h"

struct backlog_size {
    size_t count, bytes;
};

// Submissions in the order of their arrival.
struct backlog_line {
    struct fifo submissions;
    size_t count, bytes;
};

// A zeroed struct is empty.
struct backlog {
    struct backlog_line small;
    struct bulk_queue bulk;
    struct backlog_line ticketed; // bulk that has had its turn as a ticket
    struct backlog_line missed;   // bulk that was passed over, until it is refused
    struct bulk_tickets tickets;
    struct bulk_window window;
    uint64_t checked_ns, stalled_ns; // the last call of backlog_take_late, and the last late one
};

// Requires that the backlog is empty.
void backlog_deinit(struct backlog *backlog);
// Returns false if the backlog is full. A submission with a `connection` is always taken, unless it
// is abandoned.
bool backlog_add(struct backlog *backlog, struct submission *submission);
// Lets the window make room: see bulk_window_update. Call it before the next three functions.
void backlog_update(struct backlog *backlog, const struct paxos_status *status, uint64_t oldest,
                    uint64_t now_ns);

// Returns the size of the small submissions, plus that of all bulk if a command of it may leave.
struct backlog_size backlog_ready(const struct backlog *backlog);
// Removes the submission that gets this sequence. Returns NULL if none may leave.
struct submission *backlog_take(struct backlog *backlog, uint64_t sequence, uint64_t now_ns);
// Removes the tickets whose turn has come.
struct fifo backlog_take_tickets(struct backlog *backlog, uint64_t now_ns);
// Returns the size of the bulk that may still leave, with the tickets.
struct backlog_size backlog_waiting_bulk(const struct backlog *backlog);

// Removes the submissions whose deadline has passed, and bulk whose client has given it up. It
// removes only a few tickets at a time, until they are overdue. Call it every 50 ms.
struct fifo backlog_take_late(struct backlog *backlog, uint64_t now_ns);
// Removes the submissions for which `test` is true. It gets no time.
struct fifo backlog_take_if(struct backlog *backlog, submission_test test);
