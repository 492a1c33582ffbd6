// SPDX-License-Identifier: Apache-2.0
// One reader for all kinds of history (storage/state/history.h). Each yields the same type of
// change. timeline.h finds the histories of a subtree.
#pragma once

#include "storage/state/history.h"
#include "storage/view/view.h"

enum history_kind {
    HISTORY_CHOSEN = 1, // the chosen history that covers the subtree
    HISTORY_BELOW,      // the chosen histories of its descendants
    HISTORY_DEFAULT,
    HISTORY_WATCHED, // the history of watchers; the other three are *kept* histories
};

enum { WATCHED_ID = 0 };

struct history_info {
    uint64_t id;    // WATCHED_ID, or that of a kept history
    uint64_t from;  // the history has all changes of the timeline's subtree after this zxid
    uint64_t bytes; // the size of its changes
    enum history_kind kind;
    struct buffer top; // of a kept history: the root of its subtree
    // Private to timeline.c. A gap in the subtree raises `from` above `start`. Between the two, the
    // history has only the changes outside its gaps (storage/state/gaps.h).
    uint64_t start;
    struct buffer gaps;
};

// One change. The pointers are valid during the visit, or until the next call with the same view.
struct history_change {
    uint64_t history; // its id
    uint64_t zxid;
    uint32_t index; // among the changes of its zxid in this history
    uint64_t time_ms;
    const char *user; // not NUL-terminated
    size_t user_length;
    uint8_t kind; // enum change_kind
    const char *path;
    size_t path_length;
    int32_t version;      // after the change; for DELETED, just before it
    bool hidden;          // as in struct change
    size_t hidden_length; // the same
    // A kept history stores the znode before the change, or the new one for CREATED. The history of
    // watchers stores it after the change, or the old one for DELETED. That history does not know
    // the kind of a znode, and calls each one persistent.
    struct znode node;
    // The history has the value of `node`, and the reader may see it. A kept history sets node.data
    // only in history_load_value.
    bool has_value;
};
// Returns false to stop. It may use the view, but must not search or visit a history.
typedef bool (*history_visit)(void *context, const struct history_change *change);

struct history_info history_watched(const struct view *view);
// Visits the changes of the whole history after the zxid `after`, in order. Some may be missing if
// `after` is below its `from`, and clients must not see those that a gap covers: use timeline_read
// for that range. Errors: CORRUPT.
enum error history_read(struct view *view, uint64_t id, uint64_t after, history_visit visit,
                        void *context);
// Replaces a change of a kept history with the previous one. Only `history`, `zxid` and `index`
// must be set. Errors: MISSING (the previous one is not after the zxid `after`), CORRUPT.
enum error history_previous(struct view *view, uint64_t after, struct history_change *change);
// Sets node.data, if the change has a value. Its other pointers may change too. Errors: CORRUPT.
enum error history_load_value(struct view *view, struct history_change *change);
// Reads the znode that a change of a kept history replaced, with its value. Errors: NO_AUTH,
// HISTORY_GONE (the value was erased), CORRUPT.
enum error history_replaced(struct view *view, uint64_t id, uint64_t zxid, uint32_t index,
                            struct znode *node);
// Sets *position to the zxid after which the stored changes since `time_ms` (ms since 1970) begin.
// *complete is false if some of them may have been dropped. If the wall clock was set back, the
// result is one of the positions at which it passed that time. Errors: CORRUPT.
enum error history_since(struct view *view, const struct history_info *history, uint64_t time_ms,
                         uint64_t *position, bool *complete);

// Returns whether the znode is named like a lock entry or a group member.
bool history_names_entry(const struct history_change *change);
// Returns whether the znode is ephemeral, a lock entry or a group member. Only the history of
// watchers has their changes.
bool history_is_ephemeral(struct view *view, const struct history_change *change);
// Returns the length of the deepest path that has both the change and `path` at or below it.
size_t history_common_length(const struct history_change *change, const char *path, size_t length);
int32_t history_next_version(int32_t version);
