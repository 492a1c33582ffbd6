// SPDX-License-Identifier: Apache-2.0
// The view applies access lists, and this file adds the grants. A listing skips a subtree that a
// grant hides by resuming after an impossible name that sorts after all names in that subtree.
#include "api/access/visible.h"

#include <string.h>

#include "storage/command/path.h"
#include "storage/view/access.h"
#include "storage/view/lists.h"

#define AFTER_ALL_NAMES "/\xff" // not UTF-8

// Finds the topmost grant that hides `path`. Returns false if there is none.
static bool find_hiding(const struct principal *principal, size_t top_length, const char *path,
                        size_t length, struct grant *hiding)
{
    struct grants rest = {principal->grants.data, principal->grants.length};
    struct grant grant;

    *hiding = (struct grant){.path_length = SIZE_MAX};
    while (principal->requester.kind == REQUESTER_USER && grants_next(&rest, &grant)) {
        if (grant.level == LEVEL_NONE && grant.path_length > top_length &&
            grant.path_length < hiding->path_length &&
            path_is_within(path, length, grant.path, grant.path_length) &&
            principal_level(principal, grant.path, grant.path_length, NULL) == LEVEL_NONE)
            *hiding = grant;
    }
    return hiding->path != NULL;
}

bool visible_change(const struct principal *principal, size_t top_length, const char *path,
                    size_t length, size_t hidden_length)
{
    struct grant hiding;

    return hidden_length < top_length && !find_hiding(principal, top_length, path, length, &hiding);
}

bool visible_name(const struct principal *principal, struct view *view, size_t top_length,
                  const char *path, size_t length)
{
    size_t hidden_length = 0;

    if (length > top_length && view_hidden_length(view, path, path_parent_length(path, length),
                                                  &hidden_length) != ERROR_OK)
        return false;
    return visible_change(principal, top_length, path, length, hidden_length);
}

size_t visible_hiding_length(const struct principal *principal, struct view *view,
                             size_t top_length, const char *path, size_t length)
{
    struct grant hiding;
    size_t topmost = 0, hidden_length;

    if (find_hiding(principal, top_length, path, length, &hiding))
        length = topmost = hiding.path_length;
    while (topmost != top_length &&
           view_hidden_length(view, path, length, &hidden_length) == ERROR_OK &&
           hidden_length >= top_length) {
        topmost = hidden_length;
        length = topmost > 1 ? path_parent_length(path, topmost) : 1;
    }
    return topmost;
}

size_t visible_top_length(const struct principal *principal, const char *path, size_t length)
{
    struct grant grant;

    if (principal_level(principal, path, length, &grant) < LEVEL_READ)
        return 0;
    return grant.path != NULL ? grant.path_length : 1;
}

struct listing {
    const struct visible_tree *tree;
    struct buffer next; // where to resume after a hidden subtree; empty if the visitor stopped
};

static void jump(struct buffer *next, const char *path, size_t length)
{
    buffer_clear(next);
    buffer_append(next, path, length);
    buffer_text(next, AFTER_ALL_NAMES);
}

static bool visit(void *context, const struct znode *node)
{
    struct listing *listing = context;
    const struct visible_tree *tree = listing->tree;
    struct grant hiding;

    bool hidden =
        find_hiding(tree->principal, tree->top_length, node->name, node->name_length, &hiding);
    if (!tree->visit(tree->context, node, hidden || node->denied))
        return false;
    if (hidden)
        jump(&listing->next, node->name, node->name_length);
    return !hidden;
}

enum error visible_list(const struct visible_tree *tree, struct view *view,
                        const struct buffer *after, bool *more)
{
    struct listing listing = {.tree = tree};
    struct buffer start = {0};
    struct grant hiding;
    enum error error;

    if (find_hiding(tree->principal, tree->top_length, (const char *)after->data, after->length,
                    &hiding))
        jump(&start, hiding.path, hiding.path_length);
    else
        buffer_append(&start, after->data, after->length);
    do {
        buffer_clear(&listing.next);
        error = view_tree(view, tree->top, tree->top_length,
                          start.length > 0 ? (const char *)start.data : NULL, start.length,
                          tree->depth, tree->with_data, visit, &listing, more);
        struct buffer before = start;
        start = listing.next;
        listing.next = before;
    } while (error == ERROR_OK && *more && start.length > 0);
    buffer_deinit(&start);
    buffer_deinit(&listing.next);
    return error;
}

// ---- Access to the history ----------------------------------------------------------------------

static bool has_all_grants(const struct principal *principal, const struct user *user)
{
    const struct buffer *grants = &principal->grants;

    return user->grants.length == grants->length &&
           (grants->length == 0 || memcmp(user->grants.data, grants->data, grants->length) == 0);
}

uint64_t visible_grants_since(const struct principal *principal, struct view *view)
{
    struct user user;

    if (principal->requester.kind != REQUESTER_USER)
        return 0;
    if (view_user(view, principal->name, strlen(principal->name), &user) != ERROR_OK)
        return view_position(view)->zxid;
    bool narrowed_later =
        principal->requester.token > user.mzxid && !has_all_grants(principal, &user);
    return narrowed_later ? principal->requester.token : user.mzxid;
}

uint64_t visible_past_start(const struct principal *principal, struct view *view)
{
    return principal_operates(principal) ? 0 : visible_grants_since(principal, view);
}
