// SPDX-License-Identifier: Apache-2.0
// The history of changes, for watchers. It is stored as rows of the state, so its extent depends
// only on the zxid: it is the same on every node, after every restart and in every checkpoint.
// Constants of the format limit its size; the oldest changes are dropped first.
//
// The history has all changes of each zxid, in the order in which they happened. A create or delete
// also records the parent's new stat. The kinds of change are the same for every cause: sequential
// and ephemeral znodes, closed sessions, expiry. A zxid that changed no znode, for example one that
// opened a session, has no changes.
#pragma once

#include "storage/command/path.h"
#include "storage/state/state.h"

enum {
    HISTORY_ZXIDS_MAX = 100000,   // zxids in the history
    HISTORY_BYTES_MAX = 32 << 20, // all rows together; a zxid that needs more is not stored
    HISTORY_DATA_MAX = 64 << 10,  // longer data is left out, and the change is marked
    HISTORY_CHANGE_BYTES_MAX = ZNODE_PATH_MAX + HISTORY_DATA_MAX + 2 * ACL_BYTES_MAX + 512,
    PASTS_MAX = 8,            // chosen histories, which never overlap
    PAST_CHANGES_MAX = 10000, // in one chosen history; the oldest are dropped first
    PAST_BYTES_MAX = 32 << 20,
    PAST_DEFAULT_FACTOR =
        10, // the default history keeps this many times more changes, within the same byte limit
};

enum change_kind {
    CHANGE_CREATED = 1,
    CHANGE_CHANGED = 2, // the data was set
    CHANGE_DELETED = 3,
};

// One change. The pointers are valid only during the call.
struct change {
    uint64_t zxid;
    uint64_t time_ms;   // by the log's wall clock
    const char *user;   // the requester's user name, not NUL-terminated
    size_t user_length; // 0: the requester had no name
    uint8_t kind;       // enum change_kind
    const char *path;   // of the znode, not NUL-terminated
    size_t path_length;
    struct stat_fields stat;   // after the change; for DELETED, just before it
    struct stat_fields parent; // CREATED, DELETED: the parent's stat after the change
    // The view's reader may not read the znode (`hidden`) or its parent (`parent_hidden`), by the
    // access list at the time of the change or by the current one. The stat and data of a hidden
    // znode are cleared. These two flags are not stored.
    bool hidden;
    bool parent_hidden;
    struct acl acl;        // the znode's access list at the time of the change
    struct acl parent_acl; // CREATED, DELETED: the parent's list at that time
    bool null_data;
    // The data was longer than HISTORY_DATA_MAX, or was erased; only the znode may still have it.
    bool data_left_out;
    bool data_lost; // left out, and the stat cannot show whether the znode still has this value
    const uint8_t *data; // CREATED, CHANGED: the data written; NULL if it has no bytes
    size_t data_length;  // 0 if the data was left out; stat.data_length has the real length
    bool last;           // the last change of its zxid
};

// Visits the changes with a zxid above `after`, in order, until `visit` returns false. Some may be
// missing if `after` is below view_history_start. The visitor may use the view, but not to read or
// search a history: those functions share its cursor or buffer. Errors: CORRUPT.
typedef bool (*change_visit)(void *context, const struct change *change);
enum error view_changes(struct view *view, uint64_t after, change_visit visit, void *context);
// Sets *last to the highest zxid up to `zxid` that has changes in the history, or to 0. Errors:
// CORRUPT.
enum error view_last_change(struct view *view, uint64_t zxid, uint64_t *last);
// Raises *after, so that the changes after it and up to zxid `last` are stored in about `bytes`.
// The oldest zxid of that range can have any size. Errors: CORRUPT.
enum error view_changes_back(struct view *view, uint64_t last, size_t bytes, uint64_t *after);
// Returns the zxid after which the history is complete.
uint64_t view_history_start(struct view *view);
// Sets *position to the zxid after which the stored changes since `time_ms` (ms since 1970) begin.
// *complete is false if some of them may have been dropped. If the wall clock was set back, the
// result is one of the positions at which it passed that time. Errors: CORRUPT.
enum error view_history_since(struct view *view, uint64_t time_ms, uint64_t *position,
                              bool *complete);

// ---- Kept histories ----------------------------------------------------------------------------
// A *chosen history* (OP_HISTORY_KEEP) stores what each change in one subtree replaced, regardless
// of age. Frequent changes elsewhere cannot push out its changes. Ephemerals and lock entries are
// not recorded. Since format 19, the *default history* does the same for the whole tree, in
// addition to the chosen ones.

// What a change replaced. The pointers are valid during the visit, or until the next call with the
// same view.
struct past_change {
    uint64_t zxid;
    uint32_t index; // among the changes of its zxid in this history
    uint64_t time_ms;
    const char *user; // not NUL-terminated
    size_t user_length;
    uint8_t kind; // enum change_kind
    const char *path;
    size_t path_length;
    bool hidden;         // as in struct change; `before` then has only `kind` and `denied`
    bool erased;         // `before` has no data, although its stat has a length
    struct znode before; // CHANGED, DELETED; without its name
};

struct kept_history {
    uint64_t id;
    uint64_t from;      // the history is complete after this zxid
    uint64_t bytes;     // the size of its changes
    size_t path_length; // of the subtree's root, which is a prefix of the path
};

// Finds the chosen history that covers the path. Errors: MISSING, CORRUPT.
enum error view_past_of(struct view *view, const char *path, size_t length,
                        struct kept_history *history);
// Visits all chosen histories. `top` has history->path_length bytes. Errors: CORRUPT.
typedef void (*recorded_visit)(void *context, const struct kept_history *history, const char *top);
enum error view_recorded_pasts(struct view *view, recorded_visit visit, void *context);
// Finds the default history. Errors: MISSING (it has not recorded its first change), CORRUPT.
enum error view_default_past(struct view *view, struct kept_history *history);
// Visits the changes of a history after a zxid, in order and without values, until `visit` returns
// false. Errors: CORRUPT.
typedef bool (*past_visit)(void *context, const struct past_change *change);
enum error view_past_changes(struct view *view, uint64_t history, uint64_t after, past_visit visit,
                             void *context);
// Reads the change that precedes this zxid and index, without its value. Errors: MISSING (it is not
// after the zxid `after`), CORRUPT.
enum error view_past_before(struct view *view, uint64_t history, uint64_t after, uint64_t zxid,
                            uint32_t index, struct past_change *change);
// Like view_history_since, for a kept history.
enum error view_past_since(struct view *view, const struct kept_history *history, uint64_t time_ms,
                           uint64_t *position, bool *complete);
// Reads one change of a history, with its value. Errors: CORRUPT.
enum error view_past_change(struct view *view, uint64_t history, uint64_t zxid, uint32_t index,
                            struct past_change *change);
// Reads a znode and its value as they were just after `zxid`. Errors: NO_NODE, NO_AUTH,
// HISTORY_GONE (not recorded, too long ago, or erased), CORRUPT.
enum error view_get_at(struct view *view, const char *path, size_t length, uint64_t zxid,
                       struct znode *node);
