// SPDX-License-Identifier: Apache-2.0
// Reads the kept histories.
#include "storage/view/past.h"

#include <string.h>

#include "storage/command/acl.h"
#include "storage/state/past.h"
#include "storage/view/view_internal.h"

static struct kept_history history_of(const struct past_line *line)
{
    return (struct kept_history){
        .id = line->id, .from = line->from, .bytes = line->bytes, .path_length = line->path.length};
}

// Describes the chosen history that covers `path`, or the default history if `path` is NULL.
static enum error describe(struct view *view, const char *path, size_t length,
                           struct kept_history *history)
{
    struct past_lines lines = {0};
    enum error error = past_read_lines(&view->transaction, &lines);
    const struct past_line *line = path != NULL ? past_find_line(&lines, path, length) : &lines.all;

    if (error == ERROR_OK && (line == NULL || line->id == 0))
        error = ERROR_MISSING;
    if (error == ERROR_OK)
        *history = history_of(line);
    past_deinit(&lines);
    return error;
}

enum error view_past_of(struct view *view, const char *path, size_t length,
                        struct kept_history *history)
{
    return describe(view, path, length, history);
}

enum error view_recorded_pasts(struct view *view, recorded_visit visit, void *context)
{
    struct past_lines lines = {0};
    enum error error = past_read_lines(&view->transaction, &lines);

    for (size_t i = 0; i < lines.count && error == ERROR_OK; i++) {
        const struct kept_history history = history_of(&lines.line[i]);
        visit(context, &history, (const char *)lines.line[i].path.data);
    }
    past_deinit(&lines);
    return error;
}

enum error view_default_past(struct view *view, struct kept_history *history)
{
    return describe(view, NULL, 0, history);
}

// Hides what the reader may not read, either by the access list at the time of the change or by the
// current one.
static enum error hide(struct view *view, struct past_change *change)
{
    const struct acl acl = change->before.acl;
    enum error error = view_hides(view, change->path, change->path_length, acl, &change->hidden);

    if (change->hidden)
        change->before = (struct znode){.denied = true, .kind = change->before.kind};
    change->before.administered =
        !change->hidden &&
        view_permits(view, acl, change->path, change->path_length, PERMISSION_ADMIN);
    return error;
}

static enum error decode(struct view *view, struct bytes key, struct bytes value, bool with_data,
                         struct past_change *change)
{
    enum error error = past_parse(key, value, with_data, change);

    if (error == ERROR_OK)
        error = view_step(view, value.length);
    return error != ERROR_OK ? error : hide(view, change);
}

enum error view_past_changes(struct view *view, uint64_t history, uint64_t after, past_visit visit,
                             void *context)
{
    uint8_t key[PAST_KEY_BYTES];
    struct past_change change;
    struct bytes value;
    struct row row;

    enum error error =
        table_seek(&view->transaction, TABLE_PAST, past_key(key, history, after + 1, 0, 0), &row);
    while (error == ERROR_OK && past_row_is_of(&row, history)) {
        struct row first = row;
        error = past_gather(&view->transaction, &view->changes, row, false, &value);
        if (error == ERROR_OK)
            error = decode(view, first.key, value, false, &change);
        if (error != ERROR_OK || !visit(context, &change))
            return error;
        error = table_seek(&view->transaction, TABLE_PAST,
                           past_key(key, history, change.zxid, change.index + 1, 0), &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_past_before(struct view *view, uint64_t history, uint64_t after, uint64_t zxid,
                            uint32_t index, struct past_change *change)
{
    uint8_t key[PAST_KEY_BYTES];
    struct bytes first = past_key(key, history, zxid, index, 0), value;
    struct row row;

    enum error error = table_before(&view->transaction, TABLE_PAST, first, &row);
    if (error != ERROR_OK)
        return error;
    if (!past_row_is_of(&row, history) || row.key.length != PAST_KEY_BYTES ||
        past_row_zxid(&row) <= after)
        return ERROR_MISSING;
    memcpy(key, row.key.data, PAST_KEY_BYTES - sizeof(uint32_t)); // all but the part
    if (memcmp(key, row.key.data, PAST_KEY_BYTES) != 0)
        error = table_seek(&view->transaction, TABLE_PAST, first, &row);
    if (error == ERROR_OK)
        error = past_gather(&view->transaction, &view->changes, row, false, &value);
    return error != ERROR_OK ? error : decode(view, first, value, false, change);
}

enum error view_past_since(struct view *view, const struct kept_history *history, uint64_t time_ms,
                           uint64_t *position, bool *complete)
{
    uint64_t low = history->from + 1, high = view->position.zxid + 1;
    uint8_t key[PAST_KEY_BYTES];
    struct row row;

    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        enum error error = table_seek(&view->transaction, TABLE_PAST,
                                      past_key(key, history->id, middle, 0, 0), &row);
        bool found = error == ERROR_OK && past_row_is_of(&row, history->id);
        if (error != ERROR_OK && error != ERROR_MISSING)
            return error;
        uint64_t then_ms = UINT64_MAX;
        if (found && past_row_time(&row, &then_ms) != ERROR_OK)
            return ERROR_CORRUPT;
        if (then_ms < time_ms)
            low = past_row_zxid(&row) + 1;
        else
            high = middle;
    }
    *position = low - 1;
    *complete = history->from == 0 || *position > history->from;
    return ERROR_OK;
}

enum error view_past_change(struct view *view, uint64_t history, uint64_t zxid, uint32_t index,
                            struct past_change *change)
{
    uint8_t key[PAST_KEY_BYTES];
    struct bytes value;
    struct row row;

    enum error error =
        table_seek(&view->transaction, TABLE_PAST, past_key(key, history, zxid, index, 0), &row);
    if (error == ERROR_OK)
        error = past_gather(&view->transaction, &view->changes, row, true, &value);
    if (error == ERROR_OK)
        error = decode(view, (struct bytes){key, sizeof key}, value, true, change);
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

// ---- A znode as it was -------------------------------------------------------------------------

struct search {
    const char *path;
    size_t length;
    bool found;
    uint64_t zxid;
    uint32_t index;
    uint8_t kind;
};

static bool compare(void *context, const struct past_change *change)
{
    struct search *search = context;

    search->found = change->path_length == search->length &&
                    memcmp(change->path, search->path, search->length) == 0;
    search->zxid = change->zxid;
    search->index = change->index;
    search->kind = change->kind;
    return !search->found;
}

// Reads a znode without a recorded change after `zxid`. An ephemeral can still be newer, because
// ephemerals are not recorded.
static enum error get_unchanged(struct view *view, const char *path, size_t length, uint64_t zxid,
                                struct znode *node)
{
    enum error error = view_get(view, path, length, true, node);

    if (error != ERROR_OK || node->stat.mzxid <= zxid)
        return error;
    return node->stat.czxid > zxid ? ERROR_NO_NODE : ERROR_HISTORY_GONE;
}

// The first change after `zxid` has the old value. Without such a change, the current znode has it.
enum error view_get_at(struct view *view, const char *path, size_t length, uint64_t zxid,
                       struct znode *node)
{
    struct search search = {.path = path, .length = length};
    struct kept_history history;
    struct past_change change;

    enum error error = view_past_of(view, path, length, &history);
    if (error == ERROR_MISSING || (error == ERROR_OK && zxid < history.from))
        error = view_default_past(view, &history);
    if (error == ERROR_MISSING || (error == ERROR_OK && zxid < history.from))
        return ERROR_HISTORY_GONE;
    if (error == ERROR_OK)
        error = view_past_changes(view, history.id, zxid, compare, &search);
    if (error != ERROR_OK)
        return error;
    if (!search.found)
        return get_unchanged(view, path, length, zxid, node);
    if (search.kind == CHANGE_CREATED)
        return ERROR_NO_NODE;
    error = view_past_change(view, history.id, search.zxid, search.index, &change);
    *node = change.before;
    if (error == ERROR_OK && change.hidden)
        return ERROR_NO_AUTH;
    return error == ERROR_OK && change.erased ? ERROR_HISTORY_GONE : error;
}
