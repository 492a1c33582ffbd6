// SPDX-License-Identifier: Apache-2.0
// Reads sessions, their ephemerals, and the znodes that have expired.
#pragma once

#include "storage/state/session.h"
#include "storage/view/view.h"

// Reads a session. Errors: SESSION_EXPIRED (no session has this id), CORRUPT.
enum error view_session(struct view *view, uint64_t id, struct session_info *info);
// Visits the sessions with an id above `after`, in ascending order, until `visit` returns false.
typedef bool (*session_visit)(void *context, const struct session_info *info);
enum error view_sessions(struct view *view, uint64_t after, session_visit visit, void *context);
// Visits a session's ephemerals with a znode id above `after` (0: all), in the order of their
// creation, until `visit` returns false. Znode ids grow and are never reused. An unknown session
// has no ephemerals.
typedef bool (*owned_visit)(void *context, uint64_t node, const char *path, size_t length);
enum error view_session_nodes(struct view *view, uint64_t id, uint64_t after, owned_visit visit,
                              void *context);

// view_due visits the znodes that have expired at a log time, until `visit` returns false. These
// are containers that have lost their last child, and then TTL znodes without children, each in the
// order of their deadlines. The visitor may use the view, except for view_due, view_reapable and
// view_expired_tokens.
struct due_item {
    uint64_t deadline_us; // log time
    uint8_t kind;         // enum znode_kind: CONTAINER, TTL
    const char *path;     // borrowed for the call
    size_t path_length;
    uint64_t mzxid; // the znode's, for OP_REAP
    uint64_t id;    // the znode's; it orders equal deadlines
    bool claimed;   // see storage/command/container.h
};
typedef bool (*due_visit)(void *context, const struct due_item *item);
enum error view_due(struct view *view, uint64_t log_time_us, due_visit visit, void *context);

// view_reapable is view_due without the claimed containers. The leader proposes OP_REAP for each
// znode that it visits; execution checks again.
//
// Claimed containers keep their expired deadlines, so the list begins at a bookmark that is moved
// past them. One call passes at most DUE_CLAIMED_MAX of them, and then goes on with the TTL znodes.
// A set with a sequence number can put a deadline before the bookmark. So the bookmark returns to
// the start DUE_RESTART_US after the first call that stays below that limit.
enum { DUE_CLAIMED_MAX = 4096, DUE_RESTART_US = 60000000 };
struct due_bookmark { // zero at first
    uint64_t deadline_us;
    uint64_t id;
    uint64_t restart_us; // log time; 0: not set
};
enum error view_reapable(struct view *view, uint64_t log_time_us, struct due_bookmark *bookmark,
                         due_visit visit, void *context);
