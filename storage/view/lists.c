// SPDX-License-Identifier: Apache-2.0
// The view remembers what it has found for each prefix of the last path. The changes of one command
// are close together, and a path can be 30,000 levels deep.
#include "storage/view/lists.h"

#include <string.h>

#include "storage/state/acl_rows.h"
#include "storage/state/former_lists.h"
#include "storage/view/view_internal.h"

// A prefix of the last path.
struct prefix {
    size_t length;
    uint64_t id; // of its znode; 0: there is none
    struct hash128 hash;
    // The newest list that hides the prefix, among the current one and among the former ones.
    // `until` is 0 if there is none.
    struct denial {
        uint64_t czxid, until;
    } now, former;
    size_t denied_count; // the number of prefixes up to the last one with a denial
};

// ---- The prefixes of a path --------------------------------------------------------------------

static size_t prefix_count(const struct view *view)
{
    return view->prefixes.length / sizeof(struct prefix);
}

// `count` is 1 for the root.
static const struct prefix *prefix_at(const struct view *view, size_t count)
{
    return (const struct prefix *)(const void *)view->prefixes.data + count - 1;
}

static enum error find_denials(struct view *view, const char *path, const struct spot *spot,
                               struct prefix *prefix)
{
    struct former_list list;
    struct acl acl = {0};
    struct reader rest;

    enum error error = spot != NULL ? acl_read(&view->transaction, spot->node.acl, &acl) : ERROR_OK;
    if (error == ERROR_OK)
        error = former_lists_open(&view->transaction, prefix->hash, &rest);
    if (error != ERROR_OK)
        return error;
    if (spot != NULL && !view_permits(view, acl, path, prefix->length, PERMISSION_READ))
        prefix->now = (struct denial){spot->node.czxid, UINT64_MAX};
    while (prefix->former.until == 0 && former_lists_next(&rest, &list)) {
        bool permits = list.czxid != UINT64_MAX
                           ? view_permits(view, list.acl, path, prefix->length, PERMISSION_READ)
                           : view_bypasses_lists(view, path, prefix->length);
        if (!permits)
            prefix->former = (struct denial){list.czxid, list.until};
    }
    return ERROR_OK;
}

// Adds the next longer prefix of the path.
static enum error push_prefix(struct view *view, const char *path, size_t length)
{
    size_t count = prefix_count(view);
    struct prefix prefix = {.length = 1};
    enum error error = ERROR_NO_NODE;
    struct spot spot;

    if (count == 0) {
        error = tree_find(&view->transaction, "/", 1, &spot);
    } else {
        const struct prefix *parent = prefix_at(view, count);
        size_t start = count == 1 ? 1 : parent->length + 1;
        const char *slash = memchr(path + start, '/', length - start);
        prefix.length = slash != NULL ? (size_t)(slash - path) : length;
        prefix.hash = former_hash(parent->hash, path + start, prefix.length - start);
        prefix.denied_count = parent->denied_count;
        if (parent->id != 0)
            error = tree_child(&view->transaction, parent->id, path + start, prefix.length - start,
                               &spot);
    }
    prefix.id = error == ERROR_OK ? spot.node.id : 0;
    if (error == ERROR_OK || error == ERROR_NO_NODE)
        error = find_denials(view, path, error == ERROR_OK ? &spot : NULL, &prefix);
    if (error != ERROR_OK)
        return error;
    if (prefix.now.until != 0 || prefix.former.until != 0)
        prefix.denied_count = count + 1;
    buffer_append(&view->prefixes, &prefix, sizeof prefix);
    return ERROR_OK;
}

// Makes the view's prefixes those of this path, which must begin with '/'.
static enum error follow(struct view *view, const char *path, size_t length)
{
    struct buffer *last = &view->prefix_path;
    size_t count = prefix_count(view);
    enum error error = ERROR_OK;

    for (; count > 1; count--) {
        size_t end = prefix_at(view, count)->length;
        if ((end == length || (end < length && path[end] == '/')) &&
            memcmp(last->data, path, end) == 0)
            break;
    }
    view->prefixes.length = count * sizeof(struct prefix);
    last->length = count > 0 ? prefix_at(view, count)->length : 0;
    buffer_append(last, path + last->length, length - last->length);
    while (error == ERROR_OK && (count == 0 || prefix_at(view, count)->length < length)) {
        error = push_prefix(view, path, length);
        count++;
    }
    return error;
}

// ---- Hiding ------------------------------------------------------------------------------------

enum error view_may_hide(struct view *view, bool *any)
{
    enum error error = ERROR_OK;

    *any = false;
    if (view->reader != NULL && view->reader->requester.kind == REQUESTER_ROOT)
        return ERROR_OK;
    if (!view->lists_known)
        error = acl_any(&view->transaction, &view->has_lists);
    if (error == ERROR_OK && !view->lists_known && !view->has_lists)
        error = former_lists_any(&view->transaction, &view->has_lists);
    view->lists_known = error == ERROR_OK;
    *any = view->has_lists;
    return error;
}

// The znode that was changed at `zxid` was created at `czxid`. The list belongs to it or to one of
// its ancestors if it was there before, and ended later. Zxids do not show the order within one
// transaction, so a list that began or ended in the same one counts only where the order makes no
// difference.
static void apply(struct denial denial, size_t length, uint64_t zxid, uint64_t czxid,
                  struct hiding *hiding)
{
    if (denial.until == 0 || denial.until < zxid)
        return;
    if (length > hiding->length)
        hiding->length = length;
    if (length > hiding->then_length && denial.czxid <= czxid &&
        (czxid < zxid || denial.until > zxid))
        hiding->then_length = length;
}

enum error view_hide(struct view *view, const char *path, size_t length, struct acl then,
                     uint64_t zxid, uint64_t czxid, struct hiding *hiding)
{
    bool any;

    *hiding = (struct hiding){0};
    if (length == 0 || path[0] != '/')
        return ERROR_CORRUPT;
    if (!view_permits(view, then, path, length, PERMISSION_READ)) {
        *hiding = (struct hiding){length, length};
        return ERROR_OK;
    }
    enum error error = view_may_hide(view, &any);
    if (error == ERROR_OK && any)
        error = follow(view, path, length);
    if (error != ERROR_OK || !any)
        return error;
    size_t count = prefix_at(view, prefix_count(view))->denied_count;
    while (count > 0 && hiding->then_length == 0) {
        const struct prefix *prefix = prefix_at(view, count);
        apply(prefix->now, prefix->length, zxid, czxid, hiding);
        apply(prefix->former, prefix->length, zxid, czxid, hiding);
        count = count > 1 ? prefix_at(view, count - 1)->denied_count : 0;
    }
    return ERROR_OK;
}

enum error view_hidden_length(struct view *view, const char *path, size_t length,
                              size_t *hidden_length)
{
    uint64_t next = view->position.zxid + 1;
    struct hiding hiding;

    enum error error = view_hide(view, path, length, (struct acl){0}, next, next, &hiding);
    *hidden_length = hiding.length;
    return error;
}

// ---- Changes of lists --------------------------------------------------------------------------

enum error view_list_changes(struct view *view, uint64_t after, list_change_visit visit,
                             void *context)
{
    struct list_entry entry = {.zxid = after + 1};
    enum error error;

    if (after >= view->position.zxid)
        return ERROR_OK;
    for (; (error = list_log_seek(&view->transaction, &entry)) == ERROR_OK; entry.number++) {
        const char *path = entry.path;
        size_t length = entry.path_length;
        const struct list_change change = {
            .zxid = entry.zxid,
            .path = path,
            .path_length = length,
            .before = entry.before,
            .after = entry.after,
            .flips = view_permits(view, entry.before, path, length, PERMISSION_READ) !=
                     view_permits(view, entry.after, path, length, PERMISSION_READ)};
        error = view_step(view, length);
        if (error != ERROR_OK || !visit(context, &change))
            return error;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

uint64_t view_lists_from(struct view *view)
{
    uint64_t from;

    return list_log_from(&view->transaction, &from) == ERROR_OK ? from : view->position.zxid;
}
