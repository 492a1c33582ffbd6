// SPDX-License-Identifier: Apache-2.0
// Definitions shared by the files that read from a view. Private to storage/.
#pragma once

#include "storage/state/state_internal.h"
#include "storage/view/view.h"

struct view {
    struct view *next; // in state->idle
    struct state *state;
    struct transaction transaction;
    struct state_position position;
    const struct principal *reader; // NULL: an unauthenticated client
    struct view_meter *meter;       // usually NULL
    bool lists_known;               // `has_lists` is valid: whether the state has any access lists
    bool has_lists;
    struct buffer data;        // the data of a znode that is stored in chunks
    struct buffer path;        // the current path of a listing
    struct buffer levels;      // a tree listing's stack of ancestors
    struct buffer changes;     // history records that span several rows, joined
    struct buffer change_path; // the path of the change being visited
    struct buffer near_path;   // the path that was looked up last
    struct buffer near_steps;  // the ancestors of `near_path`: u64 id, u32 length of the path
};

// Counts the reading of one row and `bytes` of data or path. Errors: OVERLOADED (see view_meter).
enum error view_step(struct view *view, size_t bytes);
// Fills in everything but the name. The data is borrowed from the row or the view's buffer.
enum error view_describe(struct view *view, const struct spot *spot, const char *path,
                         size_t length, bool with_data, struct znode *node);
// Returns whether this access list, or `admin`, gives the view's reader at least one of these
// permissions.
bool view_permits(const struct view *view, struct acl acl, const char *path, size_t length,
                  uint32_t permissions);
// Sets *hidden if the reader may not read the znode, either by its former access list `then` or, if
// it still exists, by its current one.
enum error view_hides(struct view *view, const char *path, size_t length, struct acl then,
                      bool *hidden);
