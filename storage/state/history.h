// SPDX-License-Identifier: Apache-2.0
// The history of changes, for watchers. It is stored as rows of the state, so its extent depends
// only on the zxid: it is the same on every node, after every restart and in every checkpoint.
// Constants of the format limit its size; the oldest changes are dropped first.
//
// The history has all changes of each zxid, in the order in which they happened. A create or delete
// also records the parent's new stat. The kinds of change are the same for every cause: sequential
// and ephemeral znodes, closed sessions, expiry. A zxid that changed no znode, for example one that
// opened a session, has no changes.
//
// A *chosen history* (OP_HISTORY_KEEP) stores what each change in one subtree replaced, regardless
// of age. Frequent changes elsewhere cannot push out its changes. Ephemerals and lock entries are
// not recorded. Since format 19, the *default history* does the same for the whole tree, in
// addition to the chosen ones.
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
    // What access lists hide from the view's reader (storage/view/lists.h). This is not stored. The
    // stat and data of a hidden znode are cleared.
    bool hidden;               // the znode itself
    bool parent_hidden;        // CREATED, DELETED: its parent
    size_t hidden_length;      // the longest prefix of the path that a list hides; 0: none
    size_t hidden_then_length; // the longest one that was already hidden at the time of the change
    bool list_was_set;         // DELETED: the znode's list was set after its creation
    struct acl acl;            // the znode's access list at the time of the change
    struct acl parent_acl;     // CREATED, DELETED: the parent's list at that time
    bool null_data;
    // The data was longer than HISTORY_DATA_MAX, or was erased; only the znode may still have it.
    bool data_left_out;
    bool data_lost; // left out, and the stat cannot show whether the znode still has this value
    const uint8_t *data; // CREATED, CHANGED: the data written; NULL if it has no bytes
    size_t data_length;  // 0 if the data was left out; stat.data_length has the real length
    bool last;           // the last change of its zxid
};
