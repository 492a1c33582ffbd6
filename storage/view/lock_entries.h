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
// Finds the entries ahead of the one with this token. Counts up to `most` of each sort; `most` must
// be at least the entry's number of slots. Errors: LOCK_LOST, TOO_MANY_NODES
// (LOCK_ENTRY_FOREIGN_MAX), CORRUPT.
enum error view_lock_entry_ahead(struct view *view, uint64_t token, uint32_t most,
                                 struct lock_entry_ahead *ahead);
