// SPDX-License-Identifier: Apache-2.0
// What each change did, kept for watchers: rows of the state itself, so how far back one can look is a
// function of the zxid, the same on every node, after every restart and in every checkpoint. Bounded by
// constants of the format; the oldest changes go first.
//
// Kept is all that one zxid changed, in the order in which it happened (create: the node,
// then its parent's children; delete likewise). Sequential, ephemeral, closed sessions, reaps: whatever
// the cause, the same kinds. A zxid that changed no znode (a session was opened) has no changes.
#pragma once

#include "storage/state/state.h"

enum {
    HISTORY_ZXIDS_MAX = 100000,   // that are kept
    HISTORY_BYTES_MAX = 32 << 20, // of their rows; a zxid that alone takes more is not kept at all
    HISTORY_DATA_MAX = 64 << 10,  // data of one change that is kept; a longer one is marked
    PASTS_MAX = 8,                // kept histories; none is inside another
    PAST_CHANGES_MAX = 10000,     // of one; the oldest go first
    PAST_BYTES_MAX = 32 << 20,
    PAST_DEFAULT_FACTOR =
        10, // the default history has this many times the changes, in the same bytes
};

enum change_kind {
    CHANGE_CREATED = 1,
    CHANGE_CHANGED = 2, // its data
    CHANGE_DELETED = 3,
};

// Borrowed for the call.
struct change {
    uint64_t zxid;
    uint64_t time_ms;   // when, by the wall clock of the log
    const char *user;   // who asked for it, not NUL-terminated
    size_t user_length; // 0: nobody that has a name
    uint8_t kind;       // enum change_kind
    const char *path;   // of the znode, not NUL-terminated
    size_t path_length;
    struct stat_fields stat; // after the change; of the node as it was for DELETED
    struct stat_fields
        parent; // the parent's after it (pzxid and cversion have moved), CREATED, DELETED
    // Of whom the view reads for: he may not read the znode, or the names of the parent's children, by the lists of then or
    // by those of now. Then nothing but the path is told of it. Not noted.
    bool hidden;
    bool parent_hidden;
    struct acl acl;        // then; of a znode that was deleted the last one
    struct acl parent_acl; // likewise: CREATED, DELETED
    bool null_data;
    bool
        data_left_out; // longer than HISTORY_DATA_MAX, or erased: read the node, or give up the exact value
    bool data_lost;      // left out, and the stat cannot show whether the node still has this value
    const uint8_t *data; // that this change wrote; CREATED, CHANGED; NULL when it has no bytes
    size_t data_length;  // of `data`: 0 when it was left out (stat.data_length tells the length)
    bool last;           // of its zxid
};

// Changes with a zxid above `after`, in order, until visit returns false. Below view_history_start
// some are missing. The visitor may use the view, but for view_changes. Errors: CORRUPT.
typedef bool (*change_visit)(void *context, const struct change *change);
enum error view_changes(struct view *view, uint64_t after, change_visit visit, void *context);
// The last zxid up to that one which has changes; 0: none has that is kept. Errors: CORRUPT.
enum error view_last_change(struct view *view, uint64_t zxid, uint64_t *last);
// The lowest position from which nothing is missing: changes with a zxid above it are all there.
uint64_t view_history_start(struct view *view);
// The position behind which lie the changes since that time (ms since 1970), as far as they are kept; *complete
// tells whether all of them are. Wall clocks can be set back: then it is one of the positions where the time was
// passed. Errors: CORRUPT.
enum error view_history_since(struct view *view, uint64_t time_ms, uint64_t *position,
                              bool *complete);

// ---- Kept histories ----------------------------------------------------------------------------
// Of a subtree that was chosen (OP_HISTORY_KEEP) is also kept what was there before each change, however long ago: what
// changes seldom is not driven out by what changes often. Ephemerals and places are not kept.
// Since format 19, the *default history* does the same for the whole tree, beside the chosen ones.

// What a change replaced. Borrowed for the call, or until the next one with the same view.
struct past_change {
    uint64_t zxid;
    uint32_t index; // among those of its zxid in this history
    uint64_t time_ms;
    const char *user; // not NUL-terminated
    size_t user_length;
    uint8_t kind; // enum change_kind
    const char *path;
    size_t path_length;
    bool hidden;         // as in struct change; then `before` has only its list
    bool erased;         // `before` has no data, although its stat has a length
    struct znode before; // CHANGED, DELETED; without its name
};

struct kept_history {
    uint64_t id;
    uint64_t from;      // behind it all changes are kept
    size_t path_length; // of its top, which the path begins with
};

// The chosen history that the path belongs to. Errors: MISSING, CORRUPT.
enum error view_past_of(struct view *view, const char *path, size_t length,
                        struct kept_history *history);
// Visits all chosen histories. `top` has history->path_length bytes. Errors: CORRUPT.
typedef void (*recorded_visit)(void *context, const struct kept_history *history, const char *top);
enum error view_recorded_pasts(struct view *view, recorded_visit visit, void *context);
// Errors: MISSING (no znode has changed under format 19), CORRUPT.
enum error view_default_past(struct view *view, struct kept_history *history);
// The changes of a history behind a zxid, in order and without values, until visit returns false. Errors: CORRUPT.
typedef bool (*past_visit)(void *context, const struct past_change *change);
enum error view_past_changes(struct view *view, uint64_t history, uint64_t after, past_visit visit,
                             void *context);
// One of them, with the value. Errors: CORRUPT.
enum error view_past_change(struct view *view, uint64_t history, uint64_t zxid, uint32_t index,
                            struct past_change *change);
// A znode as it was behind that zxid, with its value. Errors: NO_NODE, HISTORY_GONE (not kept, not so far back, or erased), CORRUPT.
enum error view_get_at(struct view *view, const char *path, size_t length, uint64_t zxid,
                       struct znode *node);
