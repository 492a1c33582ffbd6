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
// order of their deadlines. The leader proposes OP_REAP for each; execution checks again. The
// visitor may use the view, except for view_due and view_expired_tokens.
struct due_item {
    uint64_t deadline_us; // log time
    uint8_t kind;         // enum znode_kind: CONTAINER, TTL
    const char *path;     // borrowed for the call
    size_t path_length;
    uint64_t mzxid; // the znode's, for OP_REAP
};
typedef bool (*due_visit)(void *context, const struct due_item *item);
enum error view_due(struct view *view, uint64_t log_time_us, due_visit visit, void *context);
