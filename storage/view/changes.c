// SPDX-License-Identifier: Apache-2.0
// Reads the history of changes for watchers.
#include "storage/view/changes.h"

#include "storage/state/changes.h"
#include "storage/view/view_internal.h"

// Applies the rule of lists.h.
static enum error hide(struct view *view, struct change *change)
{
    size_t length = change->path_length;
    struct hiding own, parent = {0};
    enum error error = ERROR_OK;

    if (change->kind != CHANGE_CHANGED) {
        size_t parent_length = path_parent_length(change->path, length);
        error = view_hide(view, change->path, parent_length, change->parent_acl, change->zxid,
                          change->stat.czxid, &parent);
        change->parent_hidden = parent.length == parent_length;
    }
    if (error == ERROR_OK)
        error = view_hide(view, change->path, length, change->acl, change->zxid, change->stat.czxid,
                          &own);
    if (error != ERROR_OK)
        return error;
    change->hidden = own.length == length;
    change->hidden_length = own.length > parent.length ? own.length : parent.length;
    change->hidden_then_length =
        own.then_length > parent.then_length ? own.then_length : parent.then_length;
    change->list_was_set = change->kind == CHANGE_DELETED && list_was_set(change->stat.aversion);
    if (change->hidden) {
        change->stat = (struct stat_fields){0};
        change->data = NULL;
        change->data_length = 0;
        change->null_data = change->data_left_out = change->data_lost = false;
    }
    if (change->parent_hidden)
        change->parent = (struct stat_fields){0};
    return ERROR_OK;
}

// Sets *going to false if the visitor stops.
static enum error visit_changes(struct view *view, struct history_record *record,
                                change_visit visit, void *context, bool *going)
{
    struct change change;
    enum error error = ERROR_OK;

    buffer_clear(&view->change_path);
    while (*going &&
           (error = history_record_next(record, &view->change_path, &change)) == ERROR_OK) {
        error = hide(view, &change);
        if (error == ERROR_OK)
            error = view_step(view, change.path_length + change.data_length);
        if (error != ERROR_OK)
            return error;
        *going = visit(context, &change);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_changes(struct view *view, uint64_t after, change_visit visit, void *context)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;
    bool going = true;

    if (after == UINT64_MAX)
        return ERROR_OK;
    enum error error =
        table_seek(&view->transaction, TABLE_HISTORY, history_key(key, after + 1, 0), &row);
    while (error == ERROR_OK && going) {
        struct history_record record;
        error = history_record_open(&record, &view->transaction, &view->changes, &row);
        if (error == ERROR_OK)
            error = visit_changes(view, &record, visit, context, &going);
        if (error == ERROR_OK && going)
            error = history_record_skip(&record, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_last_change(struct view *view, uint64_t zxid, uint64_t *last)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    enum error error =
        table_before(&view->transaction, TABLE_HISTORY, history_key(key, zxid + 1, 0), &row);
    *last = error == ERROR_OK ? bytes_get_u64_be(row.key.data) : 0;
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_changes_back(struct view *view, uint64_t last, size_t bytes, uint64_t *after)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    enum error error =
        table_before(&view->transaction, TABLE_HISTORY, history_key(key, last + 1, 0), &row);
    while (error == ERROR_OK && bytes_get_u64_be(row.key.data) > *after) {
        if (row.value.length >= bytes) {
            *after = bytes_get_u64_be(row.key.data) - 1;
            break;
        }
        bytes -= row.value.length;
        error = table_previous(&view->transaction, TABLE_HISTORY, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

uint64_t view_history_start(struct view *view)
{
    return view->position.history_start;
}
