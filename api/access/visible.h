// SPDX-License-Identifier: Apache-2.0
// The one rule for what a user may see in a subtree, its *top*. Where a grant is `none`, or an
// access list lacks `r`, the user sees that znode's name and nothing below it. This holds even if
// the user may read znodes further down: it must request those separately. So a listing and the
// changes that follow it always cover the same znodes. For the past, see storage/view/lists.h.
// A reply says what the rule hides from it: see denied.h.
#pragma once

#include "storage/state/access.h"
#include "storage/view/view.h"

// Returns whether a change at `path` may be shown below the top, whose path has `top_length` bytes.
// `hidden_length` is that of the change.
bool visible_change(const struct principal *principal, size_t top_length, const char *path,
                    size_t length, size_t hidden_length);
// Returns whether a listing of the top can show the name of `path`, and no grant hides the znode.
bool visible_name(const struct principal *principal, struct view *view, size_t top_length,
                  const char *path, size_t length);
// Returns the length of the topmost path from the top down to `path` that the user may not read,
// or 0.
size_t visible_hiding_length(const struct principal *principal, struct view *view,
                             size_t top_length, const char *path, size_t length);
// A list such as that of all locks has no top. For each item, the top is then the path of the grant
// that lets the user read it. Returns its length, or 0 if there is no such grant.
size_t visible_top_length(const struct principal *principal, const char *path, size_t length);

// Like znode_visit. If `denied` is set, the znode is hidden and only its path may be shown.
typedef bool (*visible_visit)(void *context, const struct znode *node, bool denied);
// The arguments of a listing, as for view_tree (view.h). A hidden subtree is skipped at no cost,
// however large it is.
struct visible_tree {
    const struct principal *principal;
    const char *top;
    size_t top_length;
    uint32_t depth;
    bool with_data;
    visible_visit visit;
    void *context;
};
// Lists the znodes after the path in `after`, or all if it is empty. The visitor may change
// `after`.
enum error visible_list(const struct visible_tree *tree, struct view *view,
                        const struct buffer *after, bool *more);

// Returns a zxid since which the client's grants have not changed: that of the last change of its
// user. Earlier grants are not stored. For a token with fewer grants than its user, the result is
// not before the token's creation. Returns 0 for root, and for a client of an open node that has no
// user.
uint64_t visible_grants_since(const struct principal *principal, struct view *view);
// Returns the oldest zxid at which the client may see the tree, because it may have had no access
// before. Returns 0 for a client that may take a backup, because a backup contains the history too.
uint64_t visible_past_start(const struct principal *principal, struct view *view);
