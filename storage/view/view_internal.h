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
    bool lists_known; // `has_lists` is valid: whether there are any lists, or former ones
    bool has_lists;
    bool met_list;             // view_has_met_list
    struct buffer data;        // the data of a znode that is stored in chunks
    struct buffer path;        // the current path of a listing
    struct buffer levels;      // a tree listing's stack of ancestors
    struct buffer changes;     // history records that span several rows, joined
    struct buffer change_path; // the path of the change being visited
    struct buffer near_path;   // the path that was looked up last
    struct buffer near_steps;  // the ancestors of `near_path`: u64 id, u32 length of the path
    struct buffer prefix_path; // the path whose lists were examined last
    struct buffer prefixes;    // what lists.c has found for each of its prefixes
};

// Counts the reading of one row and `bytes` of data or path. Errors: OVERLOADED (see view_meter).
enum error view_step(struct view *view, size_t bytes);
// Fills in everything but the name. The data is borrowed from the row or the view's buffer.
enum error view_describe(struct view *view, const struct spot *spot, const char *path,
                         size_t length, bool with_data, struct znode *node);
// Returns whether this access list, or `admin`, gives the view's reader at least one of these
// permissions.
bool view_permits(struct view *view, struct acl acl, const char *path, size_t length,
                  uint32_t permissions);
// Returns whether the view's reader has `admin` at the path.
bool view_bypasses_lists(const struct view *view, const char *path, size_t length);

// As `hidden_length` and `hidden_then_length` in struct change.
struct hiding {
    size_t length;
    size_t then_length;
};
// Applies the rule of lists.h to a change at `zxid`. The znode was created at `czxid`, and had the
// list `then`. Errors: CORRUPT.
enum error view_hide(struct view *view, const char *path, size_t length, struct acl then,
                     uint64_t zxid, uint64_t czxid, struct hiding *hiding);
