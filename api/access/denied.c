// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "api/access/denied.h"

#include <string.h>

#include "storage/command/path.h"
#include "storage/view/lists.h"

enum { PATHS_MAX = 100, BYTES_MAX = 4 << 10, SEARCHED_MAX = 10000 };

// ---- The paths ----------------------------------------------------------------------------------

void denied_deinit(struct denied *denied)
{
    buffer_deinit(&denied->paths);
    *denied = (struct denied){0};
}

static bool is_full(const struct denied *denied)
{
    return denied->count == PATHS_MAX || denied->paths.length >= BYTES_MAX;
}

// Returns the entry that is `path` or above it, or NULL.
static char *find_above(const struct denied *denied, const char *path, size_t length)
{
    char *at = (char *)denied->paths.data;

    for (uint32_t i = 0; i < denied->count; i++, at += strlen(at) + 1) {
        if (path_is_within(path, length, at, strlen(at)))
            return at;
    }
    return NULL;
}

void denied_add(struct denied *denied, const char *path, size_t length)
{
    if (is_full(denied) || find_above(denied, path, length) != NULL)
        return;
    buffer_append(&denied->paths, path, length);
    buffer_u8(&denied->paths, '\0');
    denied->count++;
}

void denied_remove(struct denied *denied, const char *path, size_t length)
{
    char *at = find_above(denied, path, length);

    if (at == NULL || strlen(at) != length)
        return;
    denied->paths.length -= length + 1;
    denied->count--;
    memmove(at, at + length + 1, denied->paths.length - (size_t)(at - (char *)denied->paths.data));
}

void denied_write(const struct denied *denied, struct json_writer *json)
{
    const char *at = (const char *)denied->paths.data;

    if (denied->withheld)
        json_member_boolean(json, "withheld", true);
    if (denied->count == 0)
        return;
    json_key(json, "denied");
    json_open(json, '[');
    for (uint32_t i = 0; i < denied->count; i++, at += strlen(at) + 1)
        json_put_text(json, at, strlen(at));
    json_close(json, ']');
}

// ---- Items that are dropped ---------------------------------------------------------------------

void denied_note(struct denied *denied, const struct principal *principal, struct view *view,
                 size_t top_length, const char *path, size_t length)
{
    if (is_full(denied) || find_above(denied, path, length) != NULL)
        return;
    size_t hiding = visible_hiding_length(principal, view, top_length, path, length);
    if (hiding > 0)
        denied_add(denied, path, hiding);
}

bool denied_admits(struct denied *denied, const struct principal *principal, struct view *view,
                   const char *path, size_t length)
{
    size_t top_length = visible_top_length(principal, path, length);

    if (top_length == 0)
        return false;
    if (visible_name(principal, view, top_length, path, length))
        return true;
    denied_note(denied, principal, view, top_length, path, length);
    return false;
}

// ---- Searching ----------------------------------------------------------------------------------

static bool visit(void *context, const struct znode *node, bool is_denied)
{
    struct denied *denied = context;

    if (is_denied)
        denied_add(denied, node->name, node->name_length);
    return ++denied->searched < SEARCHED_MAX && !is_full(denied);
}

enum error denied_search(struct denied *denied, const struct principal *principal,
                         struct view *view, const char *top, size_t top_length, bool recursive)
{
    const struct visible_tree tree = {.principal = principal,
                                      .top = top,
                                      .top_length = top_length,
                                      .depth = recursive ? UINT32_MAX : 0,
                                      .visit = visit,
                                      .context = denied};
    struct grants rest = {principal->grants.data, principal->grants.length};
    struct grant grant;
    struct znode node;
    bool any, more;

    while (recursive && grants_next(&rest, &grant)) {
        if (grant.level == LEVEL_NONE &&
            path_is_within(grant.path, grant.path_length, top, top_length) &&
            view_get(view, grant.path, grant.path_length, false, &node) != ERROR_NO_NODE)
            denied_note(denied, principal, view, top_length, grant.path, grant.path_length);
    }
    enum error error = view_may_hide(view, &any);
    if (error == ERROR_OK && any &&
        principal_lowest(principal, top, top_length, NULL) != LEVEL_ADMIN)
        error = visible_list(&tree, view, &(struct buffer){0}, &more);
    return error == ERROR_NO_NODE ? ERROR_OK : error;
}

// Errors: as denied_search; NO_AUTH (the top is denied).
static enum error search_top(struct denied *denied, const struct principal *principal,
                             struct view *view, const char *top, size_t length)
{
    enum error error = denied_search(denied, principal, view, top, length, true);

    return error == ERROR_OK && visible_hiding_length(principal, view, length, top, length) > 0
               ? ERROR_NO_AUTH
               : error;
}

enum error denied_search_anywhere(struct denied *denied, const struct principal *principal,
                                  struct view *view)
{
    struct grants rest = {principal->grants.data, principal->grants.length};
    bool refused = false, readable = false;
    struct grant grant;

    if (principal->requester.kind == REQUESTER_OPEN)
        return search_top(denied, principal, view, "/", 1);
    while (grants_next(&rest, &grant)) {
        if (grant.level == LEVEL_NONE)
            continue;
        enum error error = search_top(denied, principal, view, grant.path, grant.path_length);
        if (error != ERROR_OK && error != ERROR_NO_AUTH)
            return error;
        refused |= error == ERROR_NO_AUTH;
        readable |= error == ERROR_OK;
    }
    return refused && !readable ? ERROR_NO_AUTH : ERROR_OK;
}
