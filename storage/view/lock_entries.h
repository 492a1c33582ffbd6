// SPDX-License-Identifier: Apache-2.0
// Reads the entries of locks and groups.
#pragma once

#include "storage/state/lock_entries.h"
#include "storage/view/view.h"

// An existing entry.
struct lock_entry_info {
    const char *path; // of its znode; borrowed until the view is closed
    size_t path_length;
    struct znode node; // with data, but without `name`; it may be `denied`
};

// Reads the entry with this token. Errors: LOCK_LOST (there is none), CORRUPT.
enum error view_lock_entry(struct view *view, uint64_t token, struct lock_entry_info *info);
// Visits the entries with a token above *after (0: all), in ascending order. Stops when `visit`
// returns false, or after looking at `most` sessions and entries. Sets *after to the start of the
// next page, and *more to whether there may be one. An entry that `visit` refuses belongs to the
// next page.
typedef bool (*lock_entry_visit)(void *context, const struct lock_entry_info *entry);
enum error view_lock_entries(struct view *view, uint64_t *after, uint32_t most,
                             lock_entry_visit visit, void *context, bool *more);

// An entry of a lock, with a token or from a ZooKeeper library.
struct queued_entry {
    struct lock_entry_info info; // without data
    struct lock_entry_name name;
    uint64_t queue;          // the id of the lock's znode
    uint32_t queue_children; // including those that are no entries
};
// A position among the ephemerals, which are sorted by their session or token, and then by id.
struct queued_position {
    uint64_t owner;
    uint64_t node; // UINT64_MAX: after all znodes of the owner
};
// Like view_lock_entries, but visits the entries of locks only, including the ephemerals that
// ZooKeeper's libraries put into a queue. Looks at up to `most` ephemerals, and at no other znodes
// than these and their parents.
typedef bool (*queued_visit)(void *context, const struct queued_entry *entry);
enum error view_queued_entries(struct view *view, struct queued_position *after, uint32_t most,
                               queued_visit visit, void *context, bool *more);

// Finds the entries ahead of the one with this token. Counts up to `most` of each sort; `most` must
// be at least the entry's number of slots. Errors: LOCK_LOST, TOO_MANY_NODES
// (LOCK_ENTRY_FOREIGN_MAX), CORRUPT.
enum error view_lock_entry_ahead(struct view *view, uint64_t token, uint32_t most,
                                 struct lock_entry_ahead *ahead);
