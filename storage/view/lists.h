// SPDX-License-Identifier: Apache-2.0
// What access lists hide from a view's reader, at present and in the past, and when lists changed.
//
// A list without `r` hides the value of its znode, and the names of everything below it. A change
// is hidden by every list that its path, or a path above it, has had since the change.
#pragma once

#include "storage/view/view.h"

// Sets *any to whether a list can hide anything from the reader. Errors: CORRUPT.
enum error view_may_hide(struct view *view, bool *any);
// Sets *hidden_length to the length of the longest prefix of `path` that is a znode which the
// reader may not read, or to 0. Errors: CORRUPT.
enum error view_hidden_length(struct view *view, const char *path, size_t length,
                              size_t *hidden_length);

// One SET_ACL. The pointers are valid until the view is closed.
struct list_change {
    uint64_t zxid;
    const char *path; // not NUL-terminated
    size_t path_length;
    struct acl before, after;
    bool flips; // exactly one of the two lists lets the reader read the znode
};
// Visits the changes of lists with a zxid above `after`, in order, until `visit` returns false.
// Some may be missing if `after` is below view_lists_from. The visitor may use the view. It must
// check whether the reader may see the path. Errors: CORRUPT.
typedef bool (*list_change_visit)(void *context, const struct list_change *change);
enum error view_list_changes(struct view *view, uint64_t after, list_change_visit visit,
                             void *context);
// Returns the zxid after which this node knows all changes of lists. Before format 20, a node does
// not know those before the checkpoint that it has loaded.
uint64_t view_lists_from(struct view *view);
