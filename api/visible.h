// SPDX-License-Identifier: Apache-2.0
// What somebody may see of a subtree whose top he may read. Where a grant says `none` he sees that znode's name and nothing
// below it, whatever grants there are further down: those he asks for by themselves. So a list and the changes behind it
// always speak of the same znodes. An access list hides one znode and nothing below it.
#pragma once

#include "storage/state/access.h"

// Whether a grant below the top, which covers the path, hides it from him.
bool visible_is_hidden(const struct principal *principal, size_t top_length, const char *path,
                       size_t length);

// As znode_visit, and told of what is hidden: of that only the path may be shown.
typedef bool (*visible_visit)(void *context, const struct znode *node, bool denied);
// As view_tree (state.h). What is hidden costs nothing, however large it is.
struct visible_tree {
    const struct principal *principal;
    const char *top;
    size_t top_length;
    uint32_t depth;
    bool with_data;
    visible_visit visit;
    void *context;
};
// Lists what follows the path in `after`, or everything if that is empty. The visitor may change it.
enum error visible_list(const struct visible_tree *tree, struct view *view,
                        const struct buffer *after, bool *more);

// The zxid since which the client has the grants that it has now. Grants of earlier times are not
// stored. For a token with fewer grants than its user, it is not before the token was made.
uint64_t visible_grants_since(const struct principal *principal, struct view *view);
// The oldest zxid at which the client may see the tree: before that it may have been shut out.
// 0 for a client that may take a backup, because a backup has the past, too.
uint64_t visible_past_start(const struct principal *principal, struct view *view);
