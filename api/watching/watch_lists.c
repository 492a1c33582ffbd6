// SPDX-License-Identifier: Apache-2.0
// Finds out whether a changed access list has made the copy of a stream's client wrong, and what
// the stream cannot show.
#include "api/access/visible.h"
#include "api/watching/watch.h"

#include <string.h>

#include "storage/view/lists.h"

enum { SEARCHED_MAX = 10000 }; // znodes; a larger subtree counts as changed

struct search {
    const struct watch *watch;
    struct view *view;
    uint32_t searched;
    bool found;
};

static bool visit_list_change(void *context, const struct list_change *change)
{
    struct search *search = context;
    const struct filter *filter = &search->watch->filter;
    long root = filter_find(filter, change->path, change->path_length);

    search->found = change->flips && root != FILTER_NONE &&
                    visible_name(&search->watch->request->auth.principal, search->view,
                                 filter->paths[root].length, change->path, change->path_length);
    return !search->found;
}

static bool visit_znode(void *context, const struct znode *node, bool denied)
{
    struct search *search = context;

    (void)denied;
    search->found = node->list_was_set || ++search->searched > SEARCHED_MAX;
    return !search->found;
}

// Without the log, any list that was ever set may have been set since the client's position.
static enum error search_znodes(struct search *search)
{
    const struct watch *watch = search->watch;
    const struct principal *principal = &watch->request->auth.principal;
    enum error error = ERROR_OK;
    bool more;

    for (size_t i = 0; i < watch->filter.count && !search->found && error == ERROR_OK; i++) {
        const struct filter_path *root = &watch->filter.paths[i];
        const struct visible_tree tree = {.principal = principal,
                                          .top = root->path,
                                          .top_length = root->length,
                                          .depth = watch->filter.recursive ? UINT32_MAX : 0,
                                          .visit = visit_znode,
                                          .context = search};
        if (principal_lowest(principal, root->path, root->length, NULL) != LEVEL_ADMIN)
            error = visible_list(&tree, search->view, &(struct buffer){0}, &more);
        if (error == ERROR_NO_NODE)
            error = ERROR_OK;
    }
    return error;
}

enum error watch_check_lists(struct watch *watch, struct view *view, bool *changed)
{
    struct search search = {.watch = watch, .view = view};
    uint64_t after = watch->position > watch->checked ? watch->position : watch->checked;
    uint64_t zxid = view_position(view)->zxid;

    enum error error = view_list_changes(view, after, visit_list_change, &search);
    if (error == ERROR_OK && after < view_lists_from(view)) {
        watch->unlogged = zxid;
        error = search_znodes(&search);
    }
    watch->checked = zxid;
    *changed = search.found;
    return error;
}

// The search is bounded, and may not reach a watched path that lies below another one.
static void note_inner_paths(struct watch *watch, struct view *view)
{
    const char *names = (const char *)watch->names.data;
    struct znode node;

    for (const char *path = names; path < names + watch->names.length; path += strlen(path) + 1) {
        size_t length = strlen(path);
        size_t top_length = watch->filter.paths[filter_find(&watch->filter, path, length)].length;
        if (top_length < length && view_get(view, path, length, false, &node) != ERROR_NO_NODE)
            denied_note(&watch->denied, &watch->request->auth.principal, view, top_length, path,
                        length);
    }
}

enum error watch_search_denied(struct watch *watch, struct view *view)
{
    const struct filter *filter = &watch->filter;
    enum error error = ERROR_OK;

    denied_deinit(&watch->denied);
    note_inner_paths(watch, view);
    for (size_t i = 0; i < filter->count && error == ERROR_OK; i++)
        error = denied_search(&watch->denied, &watch->request->auth.principal, view,
                              filter->paths[i].path, filter->paths[i].length, filter->recursive);
    return error;
}

bool watch_misses(const struct watch *watch, const struct change *change, size_t top_length)
{
    if (change->hidden_length < top_length || change->zxid <= watch->replayed)
        return false;
    return change->hidden_then_length < top_length ||
           (change->list_was_set && change->zxid <= watch->unlogged);
}
