// SPDX-License-Identifier: Apache-2.0
// Lists a subtree in path order, without recursion, because paths can be 30,000 levels deep.
//
// The listing's position is a stack of the znodes whose children are being listed, and the path of
// the last znode visited. In that path, the name after the top znode's path is the child after
// which the listing continues.
#include <string.h>

#include "storage/state/acl_rows.h"
#include "storage/view/view_internal.h"

enum { LEVEL_BYTES = 12 };

struct ancestor {
    uint64_t id;
    uint32_t path_length;
};

struct listing {
    struct view *view;
    uint32_t depth;
    bool with_data;
    znode_visit visit;
    void *context;
    bool stopped;
};

// ---- The position ------------------------------------------------------------------------------

static void push_level(struct view *view, uint64_t id)
{
    buffer_u64(&view->levels, id);
    buffer_u32(&view->levels, (uint32_t)view->path.length);
}

static struct ancestor top_level(const struct view *view)
{
    const uint8_t *at = view->levels.data + view->levels.length - LEVEL_BYTES;

    return (struct ancestor){.id = bytes_get_u64(at), .path_length = bytes_get_u32(at + 8)};
}

static size_t level_count(const struct view *view)
{
    return view->levels.length / LEVEL_BYTES;
}

// Returns the offset of a child's name in the path.
static size_t name_offset(const struct ancestor *level)
{
    return level->path_length == 1 ? 1 : (size_t)level->path_length + 1;
}

static void set_child_path(struct view *view, const struct ancestor *level, const char *name,
                           size_t length)
{
    view->path.length = level->path_length;
    if (level->path_length > 1)
        buffer_u8(&view->path, '/');
    buffer_append(&view->path, name, length);
}

// Descends into the znode at the view's path, unless its list hides the names of its children.
static enum error descend(struct view *view, const struct spot *spot, bool *down)
{
    struct acl acl;
    enum error error = acl_read(&view->transaction, spot->node.acl, &acl);

    *down = error == ERROR_OK && view_permits(view, acl, (const char *)view->path.data,
                                              view->path.length, PERMISSION_READ);
    if (*down)
        push_level(view, spot->node.id);
    return error;
}

static enum error visit_node(struct listing *listing, const struct spot *spot)
{
    struct view *view = listing->view;
    struct znode node;

    enum error error = view_describe(view, spot, (const char *)view->path.data, view->path.length,
                                     listing->with_data, &node);
    if (error != ERROR_OK)
        return error;
    node.name = (const char *)view->path.data;
    node.name_length = view->path.length;
    listing->stopped = !listing->visit(listing->context, &node);
    return ERROR_OK;
}

// ---- The walk ----------------------------------------------------------------------------------

// Visits the child, and descends if it has children to list.
static enum error take_child(struct listing *listing, const struct ancestor *level,
                             const struct children *child, bool *down)
{
    struct view *view = listing->view;
    struct spot spot;

    enum error error = node_decode(child->row.key, child->row.value, &spot);
    if (error != ERROR_OK)
        return error;
    set_child_path(view, level, child->name, child->length);
    if (view->path.length > ZNODE_PATH_MAX)
        return ERROR_CORRUPT;
    *down = level_count(view) < listing->depth && spot.node.num_children > 0;
    error = visit_node(listing, &spot);
    return error == ERROR_OK && *down ? descend(view, &spot, down) : error;
}

static enum error walk(struct listing *listing)
{
    struct view *view = listing->view;
    bool beside = false; // the cursor is at the last znode visited
    struct children child;

    while (view->levels.length > 0 && !listing->stopped) {
        struct ancestor level = top_level(view);
        size_t offset = name_offset(&level);
        size_t length = view->path.length > offset ? view->path.length - offset : 0;
        const char *after = (const char *)view->path.data + offset;
        bool down;
        enum error error =
            beside ? children_next(&child)
                   : children_after(&child, &view->transaction, level.id, after, length);
        if (error == ERROR_MISSING) {
            view->path.length = level.path_length;
            view->levels.length -= LEVEL_BYTES;
            beside = false;
            continue;
        }
        if (error == ERROR_OK)
            error = take_child(listing, &level, &child, &down);
        if (error != ERROR_OK)
            return error;
        beside = !down;
    }
    return ERROR_OK;
}

// ---- The start ---------------------------------------------------------------------------------

// Descends from the top along `after`, as far as that path still exists and `depth` allows.
static enum error resume(struct listing *listing, const char *after, size_t length)
{
    struct view *view = listing->view;
    struct ancestor level = top_level(view);
    size_t start = name_offset(&level);
    struct spot spot;

    for (bool down = true; down && start < length;) {
        const char *slash = memchr(after + start, '/', length - start);
        size_t end = slash != NULL ? (size_t)(slash - after) : length;
        level = top_level(view);
        set_child_path(view, &level, after + start, end - start);
        enum error error =
            tree_child(&view->transaction, level.id, after + start, end - start, &spot);
        if (error == ERROR_NO_NODE)
            return ERROR_OK;
        if (error != ERROR_OK || level_count(view) == listing->depth)
            return error;
        error = descend(view, &spot, &down);
        if (error != ERROR_OK)
            return error;
        start = end + 1;
    }
    return ERROR_OK;
}

static enum error start(struct listing *listing, const struct spot *top, const char *after,
                        size_t after_length)
{
    struct view *view = listing->view;
    size_t length = view->path.length;
    const char *path = (const char *)view->path.data;
    bool resumes = after != NULL && path_is_within(after, after_length, path, length), down = false;

    if (!resumes && after != NULL && path_order(after, after_length, path, length) > 0)
        return ERROR_OK;
    enum error error = resumes ? ERROR_OK : visit_node(listing, top);
    if (error == ERROR_OK && listing->depth > 0)
        error = descend(view, top, &down);
    return resumes && down ? resume(listing, after, after_length) : error;
}

enum error view_tree(struct view *view, const char *path, size_t length, const char *after,
                     size_t after_length, uint32_t depth, bool with_data, znode_visit visit,
                     void *context, bool *more)
{
    struct listing listing = {
        .view = view, .depth = depth, .with_data = with_data, .visit = visit, .context = context};
    struct spot top;

    *more = false;
    enum error error = tree_find(&view->transaction, path, length, &top);
    if (error != ERROR_OK)
        return error;
    buffer_clear(&view->levels);
    buffer_clear(&view->path);
    buffer_append(&view->path, path, length);
    error = start(&listing, &top, after, after_length);
    if (error == ERROR_OK)
        error = walk(&listing);
    *more = listing.stopped;
    return error;
}
