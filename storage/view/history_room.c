// SPDX-License-Identifier: Apache-2.0
// The sizes follow the records of storage/state/past.c and storage/state/history.c.
#include "storage/view/history_room.h"

#include "storage/state/changes.h"
#include "storage/state/past.h"
#include "storage/view/view_internal.h"

enum {
    LENGTH_BYTES = 4,
    KEPT_HEAD_BYTES = 28 + STAT_BYTES, // of a change, up to the user name
    WATCHED_HEAD_BYTES = 13,           // of a transaction, up to the user name
    WATCHED_CHANGE_BYTES = 6 + STAT_BYTES,
};

static size_t list_size(size_t bytes)
{
    return bytes > 0 ? LENGTH_BYTES + bytes : 0;
}

void history_need_add(struct history_need *need, const struct planned_change *change)
{
    need->changes++;
    need->kept_bytes += KEPT_HEAD_BYTES + change->user_length + LENGTH_BYTES + change->path_length +
                        list_size(change->list_bytes) + change->old_bytes;
    if (change->first) {
        need->transactions++;
        need->watched_bytes += WATCHED_HEAD_BYTES + change->user_length;
    }
    need->watched_bytes += WATCHED_CHANGE_BYTES + change->path_length - change->shared_length +
                           list_size(change->list_bytes);
    if (change->kind != CHANGE_CHANGED)
        need->watched_bytes += STAT_BYTES + list_size(change->parent_list_bytes);
    if (change->kind != CHANGE_DELETED)
        need->watched_bytes +=
            LENGTH_BYTES + (change->new_bytes <= HISTORY_DATA_MAX ? change->new_bytes : 0);
}

// Adds the records after the zxid `after`, as the history counts them against its limits. The key
// of each row ends with the number of its part.
static enum error measure(struct view *view, uint64_t id, uint64_t after, uint64_t *records,
                          uint64_t *bytes)
{
    const bool watched = id == WATCHED_ID;
    const enum table table = watched ? TABLE_HISTORY : TABLE_PAST;
    uint8_t key[PAST_KEY_BYTES];
    struct row row;

    enum error error = table_seek(
        &view->transaction, table,
        watched ? history_key(key, after + 1, 0) : past_key(key, id, after + 1, 0, 0), &row);
    while (error == ERROR_OK && (watched || past_row_is_of(&row, id))) {
        *records += bytes_get_u32((const uint8_t *)row.key.data + row.key.length - 4) == 0;
        *bytes += row.value.length + (watched ? HISTORY_KEY_BYTES : 0);
        error = view_step(view, 0);
        if (error == ERROR_OK)
            error = table_next(&view->transaction, table, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error history_has_room(struct view *view, const struct history_info *history, uint64_t after,
                            const struct history_need *need, bool *room)
{
    uint64_t records = need->changes, bytes = need->kept_bytes;
    uint64_t most_records = PAST_CHANGES_MAX, most_bytes = PAST_BYTES_MAX;

    *room = false;
    if (after < history->from)
        return ERROR_OK;
    if (history->kind == HISTORY_DEFAULT)
        most_records *= PAST_DEFAULT_FACTOR;
    if (history->kind == HISTORY_WATCHED) {
        uint64_t rows = need->watched_bytes / HISTORY_PART_BYTES + need->transactions;
        records = need->transactions;
        bytes = need->watched_bytes + rows * HISTORY_KEY_BYTES;
        most_records = HISTORY_ZXIDS_MAX;
        most_bytes = HISTORY_BYTES_MAX;
    }
    enum error error = measure(view, history->id, after, &records, &bytes);
    *room = error == ERROR_OK && records <= most_records && bytes <= most_bytes;
    return error;
}
