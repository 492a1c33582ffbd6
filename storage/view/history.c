// SPDX-License-Identifier: Apache-2.0
// Reads the rows of kept histories, and gives the changes of changes.c the same form.
#include "storage/view/history.h"

#include <string.h>

#include "storage/command/acl.h"
#include "storage/command/container.h"
#include "storage/state/changes.h"
#include "storage/state/gaps.h"
#include "storage/state/lock_entries.h"
#include "storage/state/past.h"
#include "storage/view/changes.h"
#include "storage/view/view_internal.h"

// Versions wrap around and skip -1.
int32_t history_next_version(int32_t version)
{
    return version == INT32_MAX ? INT32_MIN : version == -2 ? 0 : version + 1;
}

size_t history_common_length(const struct history_change *change, const char *path, size_t length)
{
    return gaps_common_length(path, length, change->path, change->path_length);
}

// ---- The history of watchers -------------------------------------------------------------------

struct history_info history_watched(const struct view *view)
{
    return (struct history_info){.id = WATCHED_ID,
                                 .from = view->position.history_start,
                                 .bytes = view->position.history_bytes,
                                 .kind = HISTORY_WATCHED};
}

struct watched_scan {
    history_visit visit;
    void *context;
    uint64_t zxid; // of the previous change
    uint32_t index;
};

static bool visit_watched(void *context, const struct change *stored)
{
    struct watched_scan *scan = context;
    const struct stat_fields *stat = &stored->stat;

    scan->index = stored->zxid == scan->zxid ? scan->index + 1 : 0;
    scan->zxid = stored->zxid;
    const struct history_change change = {
        .history = WATCHED_ID,
        .zxid = stored->zxid,
        .index = scan->index,
        .time_ms = stored->time_ms,
        .user = stored->user,
        .user_length = stored->user_length,
        .kind = stored->kind,
        .path = stored->path,
        .path_length = stored->path_length,
        .version = stat->version,
        .hidden = stored->hidden,
        .hidden_length = stored->hidden_length,
        .node = {.stat = *stat,
                 .next_sequence = (int32_t)(((uint32_t)stat->cversion + stat->num_children) / 2),
                 .null_data = stored->null_data,
                 .denied = stored->hidden,
                 .acl = stored->acl,
                 .data = stored->data},
        .has_value = stored->kind != CHANGE_DELETED && !stored->hidden && !stored->data_left_out &&
                     stored->data_length == stat->data_length};
    return scan->visit(scan->context, &change);
}

bool history_names_entry(const struct history_change *change)
{
    const char *name = (const char *)memrchr(change->path, '/', change->path_length) + 1;
    size_t length = change->path_length - (size_t)(name - change->path);
    char ours[LOCK_ENTRY_NAME_MAX];
    struct lock_entry_name parsed;

    return lock_entry_name_read(name, length, &parsed) &&
           lock_entry_name_write(ours, &parsed) == length && memcmp(ours, name, length) == 0;
}

// An entry with a TTL has no owner. Once it is deleted, only its name identifies it as an entry.
bool history_is_ephemeral(struct view *view, const struct history_change *change)
{
    struct znode now;

    if (change->history != WATCHED_ID)
        return false;
    return change->node.stat.owner != 0 ||
           (history_names_entry(change) &&
            (view_get(view, change->path, change->path_length, false, &now) != ERROR_OK ||
             now.lock_entry));
}

// ---- Kept histories ----------------------------------------------------------------------------

// Applies the rule of lists.h.
static enum error hide(struct view *view, struct history_change *change)
{
    const struct acl acl = change->node.acl;
    struct hiding hiding;

    enum error error = view_hide(view, change->path, change->path_length, acl, change->zxid,
                                 change->node.stat.czxid, &hiding);
    change->hidden_length = hiding.length;
    change->hidden = hiding.length == change->path_length;
    if (change->hidden) {
        change->node = (struct znode){.denied = true, .kind = change->node.kind};
        change->has_value = false;
    } else {
        change->node.administered =
            view_permits(view, acl, change->path, change->path_length, PERMISSION_ADMIN);
    }
    return error;
}

static int32_t version_after(const struct history_change *change)
{
    int32_t version = change->node.stat.version;

    if (change->kind == CHANGE_DELETED)
        return version;
    return change->kind == CHANGE_CREATED ? 0 : history_next_version(version);
}

// Shows a claimed container as persistent (container.h), also in the change that claims it.
static void show_claim(struct history_change *change)
{
    struct znode *node = &change->node;

    if (container_is_claimed(node->kind, node->ttl_ms, node->stat.version, node->stat.aversion) ||
        (change->kind == CHANGE_CHANGED && container_is_queue(node->kind, node->ttl_ms))) {
        node->kind = ZNODE_PERSISTENT;
        node->ttl_ms = 0;
    }
}

// Reads the change whose first row is at the cursor.
static enum error read_kept(struct view *view, struct row row, bool with_data,
                            struct history_change *change)
{
    struct past_change stored;
    struct bytes value;

    enum error error = past_gather(&view->transaction, &view->changes, row, with_data, &value);
    if (error == ERROR_OK)
        error = past_parse(row.key, value, with_data, &stored);
    if (error == ERROR_OK)
        error = view_step(view, value.length);
    if (error != ERROR_OK)
        return error;
    *change = (struct history_change){.history = bytes_get_u64_be(row.key.data),
                                      .zxid = stored.zxid,
                                      .index = stored.index,
                                      .time_ms = stored.time_ms,
                                      .user = stored.user,
                                      .user_length = stored.user_length,
                                      .kind = stored.kind,
                                      .path = stored.path,
                                      .path_length = stored.path_length,
                                      .node = stored.before,
                                      .has_value = stored.kind != CHANGE_CREATED && !stored.erased};
    show_claim(change);
    error = hide(view, change);
    change->version = version_after(change);
    return error;
}

// Finds the first change at or after this zxid and index. Errors: MISSING.
static enum error seek_kept(struct view *view, uint64_t id, uint64_t zxid, uint32_t index,
                            struct row *row)
{
    uint8_t key[PAST_KEY_BYTES];

    enum error error =
        table_seek(&view->transaction, TABLE_PAST, past_key(key, id, zxid, index, 0), row);
    return error == ERROR_OK && !past_row_is_of(row, id) ? ERROR_MISSING : error;
}

enum error history_previous(struct view *view, uint64_t after, struct history_change *change)
{
    uint8_t key[PAST_KEY_BYTES];
    struct bytes first = past_key(key, change->history, change->zxid, change->index, 0);
    struct row row;

    enum error error = table_before(&view->transaction, TABLE_PAST, first, &row);
    if (error != ERROR_OK)
        return error;
    if (!past_row_is_of(&row, change->history) || row.key.length != PAST_KEY_BYTES ||
        past_row_zxid(&row) <= after)
        return ERROR_MISSING;
    memcpy(key, row.key.data, PAST_KEY_BYTES - sizeof(uint32_t)); // all but the part
    if (memcmp(key, row.key.data, PAST_KEY_BYTES) != 0)
        error = table_seek(&view->transaction, TABLE_PAST, first, &row);
    return error != ERROR_OK ? error : read_kept(view, row, false, change);
}

static enum error load_kept(struct view *view, struct history_change *change)
{
    struct row row;

    enum error error = seek_kept(view, change->history, change->zxid, change->index, &row);
    if (error == ERROR_OK)
        error = read_kept(view, row, true, change);
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

enum error history_load_value(struct view *view, struct history_change *change)
{
    return change->history != WATCHED_ID && change->has_value ? load_kept(view, change) : ERROR_OK;
}

enum error history_replaced(struct view *view, uint64_t id, uint64_t zxid, uint32_t index,
                            struct znode *node)
{
    struct history_change change = {.history = id, .zxid = zxid, .index = index};

    enum error error = load_kept(view, &change);
    *node = change.node;
    if (error != ERROR_OK || change.has_value)
        return error;
    return change.hidden ? ERROR_NO_AUTH : ERROR_HISTORY_GONE;
}

// ---- Both --------------------------------------------------------------------------------------

enum error history_read(struct view *view, uint64_t id, uint64_t after, history_visit visit,
                        void *context)
{
    struct history_change change;
    struct row row;

    if (id == WATCHED_ID)
        return view_changes(view, after, visit_watched,
                            &(struct watched_scan){.visit = visit, .context = context});
    enum error error = seek_kept(view, id, after + 1, 0, &row);
    while (error == ERROR_OK) {
        error = read_kept(view, row, false, &change);
        if (error != ERROR_OK || !visit(context, &change))
            return error;
        error = seek_kept(view, id, change.zxid, change.index + 1, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// Raises *zxid to the first one that has changes, and reads its time. Errors: MISSING, CORRUPT.
static enum error find_time(struct view *view, uint64_t id, uint64_t *zxid, uint64_t *time_ms)
{
    uint8_t key[HISTORY_KEY_BYTES];
    struct row row;

    enum error error = id == WATCHED_ID ? table_seek(&view->transaction, TABLE_HISTORY,
                                                     history_key(key, *zxid, 0), &row)
                                        : seek_kept(view, id, *zxid, 0, &row);
    if (error != ERROR_OK)
        return error;
    *zxid = id == WATCHED_ID ? bytes_get_u64_be(row.key.data) : past_row_zxid(&row);
    return id == WATCHED_ID ? history_record_time(&row, time_ms) : past_row_time(&row, time_ms);
}

// A binary search. Zxids without changes have no row, so each step uses the first row at or after
// the middle.
enum error history_since(struct view *view, const struct history_info *history, uint64_t time_ms,
                         uint64_t *position, bool *complete)
{
    uint64_t low = history->from + 1, high = view->position.zxid + 1;

    while (low < high) {
        uint64_t middle = low + (high - low) / 2, found = middle, then_ms = 0;
        enum error error = find_time(view, history->id, &found, &then_ms);
        if (error != ERROR_OK && error != ERROR_MISSING)
            return error;
        if (error == ERROR_OK && then_ms < time_ms)
            low = found + 1;
        else
            high = middle;
    }
    *position = low - 1;
    *complete = history->from == 0 || *position > history->from;
    return ERROR_OK;
}
