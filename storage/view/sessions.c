// SPDX-License-Identifier: Apache-2.0
// Reads sessions, their ephemerals, and the znodes that have expired.
#include "storage/view/sessions.h"

#include <string.h>

#include "storage/state/due.h"
#include "storage/state/sessions.h"
#include "storage/view/view_internal.h"

enum error view_session(struct view *view, uint64_t id, struct session_info *info)
{
    return session_read(&view->transaction, id, info);
}

enum error view_sessions(struct view *view, uint64_t after, session_visit visit, void *context)
{
    uint8_t key[SESSION_KEY_BYTES];
    struct session_info info;
    struct row row;

    if (after == UINT64_MAX)
        return ERROR_OK;
    enum error error =
        table_seek(&view->transaction, TABLE_SESSION, session_key(key, after + 1), &row);
    while (error == ERROR_OK) {
        error = session_decode(row.key, row.value, &info);
        if (error != ERROR_OK || !visit(context, &info))
            return error;
        error = table_next(&view->transaction, TABLE_SESSION, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_session_nodes(struct view *view, uint64_t id, uint64_t after, owned_visit visit,
                              void *context)
{
    uint8_t key[EPHEMERAL_KEY_BYTES];
    struct row row;

    if (after == UINT64_MAX)
        return ERROR_OK;
    enum error error =
        table_seek(&view->transaction, TABLE_EPHEMERAL, ephemeral_key(key, id, after + 1), &row);
    while (error == ERROR_OK && memcmp(row.key.data, key, 8) == 0 &&
           visit(context, bytes_get_u64_be((const uint8_t *)row.key.data + 8),
                 (const char *)row.value.data + ANCESTORS_BYTES,
                 row.value.length - ANCESTORS_BYTES))
        error = table_next(&view->transaction, TABLE_EPHEMERAL, &row);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static enum error visit_row(struct view *view, const struct row *row, due_visit visit,
                            void *context, bool *going)
{
    const uint8_t *key = row->key.data;
    struct due_item item = {
        .deadline_us = bytes_get_u64_be(key + 1),
        .kind = key[0] == DUE_TTL ? ZNODE_TTL : ZNODE_CONTAINER,
        .path = row->value.data,
        .path_length = row->value.length,
    };
    struct spot spot;

    enum error error = tree_find(&view->transaction, item.path, item.path_length, &spot);
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_CORRUPT : error;
    item.mzxid = spot.node.mzxid;
    item.id = spot.node.id;
    item.claimed = due_is_claimed(&spot.node);
    *going = visit(context, &item);
    return ERROR_OK;
}

// Visits the expired znodes of one kind, beginning at a bookmark. Clears *going if `visit` does.
static enum error visit_kind(struct view *view, uint8_t kind, struct due_bookmark from,
                             uint64_t log_time_us, due_visit visit, void *context, bool *going)
{
    uint8_t first[DUE_ID_KEY_BYTES], end[DUE_ID_KEY_BYTES];
    struct row row;

    enum error error = table_seek(&view->transaction, TABLE_DUE,
                                  node_due_key(first, kind, from.deadline_us, from.id), &row);
    node_due_key(end, kind, log_time_us, 0);
    while (error == ERROR_OK && *going && memcmp(row.key.data, end, DUE_PREFIX_BYTES) <= 0) {
        error = visit_row(view, &row, visit, context, going);
        if (error == ERROR_OK && *going)
            error = table_next(&view->transaction, TABLE_DUE, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error view_due(struct view *view, uint64_t log_time_us, due_visit visit, void *context)
{
    const struct due_bookmark start = {0};
    bool going = true;

    enum error error =
        visit_kind(view, ZNODE_CONTAINER, start, log_time_us, visit, context, &going);
    return error != ERROR_OK
               ? error
               : visit_kind(view, ZNODE_TTL, start, log_time_us, visit, context, &going);
}

struct claim_filter {
    struct due_bookmark *bookmark;
    due_visit visit;
    void *context;
    bool going;      // the last result of `visit`
    bool visited;    // the bookmark must stay before that container, because its OP_REAP may fail
    unsigned passed; // claimed containers
};

static bool pass_claimed(void *context, const struct due_item *item)
{
    struct claim_filter *filter = context;

    if (!item->claimed) {
        filter->visited = true;
        filter->going = filter->visit(filter->context, item);
        return filter->going;
    }
    if (!filter->visited) {
        filter->bookmark->deadline_us = item->deadline_us;
        filter->bookmark->id = item->id + 1;
    }
    return ++filter->passed < DUE_CLAIMED_MAX;
}

enum error view_reapable(struct view *view, uint64_t log_time_us, struct due_bookmark *bookmark,
                         due_visit visit, void *context)
{
    const struct due_bookmark start = {0};
    struct claim_filter filter = {
        .bookmark = bookmark, .visit = visit, .context = context, .going = true};
    bool going = true;

    if (bookmark->restart_us != 0 && bookmark->restart_us <= log_time_us)
        *bookmark = start;
    enum error error =
        visit_kind(view, ZNODE_CONTAINER, *bookmark, log_time_us, pass_claimed, &filter, &going);
    if (bookmark->restart_us == 0 && filter.passed < DUE_CLAIMED_MAX)
        bookmark->restart_us = log_time_us + DUE_RESTART_US;
    return error != ERROR_OK
               ? error
               : visit_kind(view, ZNODE_TTL, start, log_time_us, visit, context, &filter.going);
}
