// SPDX-License-Identifier: Apache-2.0
// Each history has all changes after some zxid. A change is taken from the first history that has
// it, in this order: default, recorded, watch history. So the changes of a znode have no gaps.
#include "api/resources/history/history_fold.h"

#include <stdlib.h>
#include <string.h>

#include "api/access/visible.h"
#include "api/long_read.h"
#include "api/resources/history/history.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/random.h"
#include "storage/command/path.h"
#include "storage/view/access.h"

enum {
    ZNODE_EXTRA_BYTES = 64, // for the allocator and the map
    SORT_BYTES = 16,        // what qsort needs for each change
    SPAN_DIVISOR = 8,
};

enum life { LIFE_UNKNOWN, LIFE_LASTING, LIFE_EXPIRING };

struct scan {
    struct fold *fold;
    enum error error;
};

static enum life life_of(const struct znode *node)
{
    return node->kind == ZNODE_PERSISTENT ? LIFE_LASTING : LIFE_EXPIRING;
}

// ---- Collecting changes -------------------------------------------------------------------------

struct fold_znode *fold_find(const struct fold *fold, const char *path, size_t length)
{
    uint64_t hash = hash64(path, length, fold->seed);

    for (struct map_link *link = map_chain(&fold->znodes, hash); link != NULL; link = link->next) {
        struct fold_znode *znode = (struct fold_znode *)link;
        if (znode->path_length == length && memcmp(znode->path, path, length) == 0)
            return znode;
    }
    return NULL;
}

// Returns the znode of a change. Before the period, returns NULL unless it has a later change.
static struct fold_znode *znode_of(struct fold *fold, uint64_t zxid, const char *path,
                                   size_t length)
{
    struct fold_znode *znode = fold_find(fold, path, length);

    if (znode != NULL || zxid <= fold->floor)
        return znode;
    znode = memory_zalloc(sizeof *znode + length);
    znode->path_length = (uint32_t)length;
    znode->first = (uint32_t)fold->count;
    fold->znode_bytes += sizeof *znode + length + ZNODE_EXTRA_BYTES;
    memcpy(znode->path, path, length);
    map_link(&fold->znodes, hash64(path, length, fold->seed), &znode->link);
    return znode;
}

// Adds the cost of a change to the totals. Returns false if a limit is exceeded.
static bool has_room(struct scan *scan, const char *path, size_t length)
{
    struct fold *fold = scan->fold;
    uint64_t memory =
        fold->storage.length + fold->count * SORT_BYTES + fold->bytes.length + fold->znode_bytes;

    fold->path_bytes += length;
    for (size_t i = 0; i < length; i++)
        fold->path_bytes += path[i] == '/' ? FOLD_LEVEL_BYTES : 0;
    if (fold->count == FOLD_CHANGES_MAX || fold->path_bytes > FOLD_PATH_BYTES_MAX ||
        memory > long_read_share(fold->request))
        scan->error = ERROR_TOO_MANY_NODES;
    else
        scan->error = long_read_hold(fold->request, memory);
    return scan->error == ERROR_OK;
}

static void add_change(struct fold *fold, struct fold_change *change, const char *user,
                       size_t user_length)
{
    change->order = (uint32_t)fold->count++;
    fold->znode_bytes += change->kind == CHANGE_DELETED ? FOLD_DELETION_BYTES : 0;
    change->user = (uint32_t)fold->bytes.length;
    buffer_u8(&fold->bytes, (uint8_t)user_length);
    buffer_append(&fold->bytes, user, user_length);
    buffer_append(&fold->storage, change, sizeof *change);
    fold->changes = (struct fold_change *)(void *)fold->storage.data;
}

// Marks the changes that created the missing ancestors of a lock entry or container. They directly
// precede its own creation, in the same zxid.
static void mark_ancestors(struct fold *fold, uint64_t zxid, const char *path, size_t length,
                           bool is_entry)
{
    size_t parent_length = path_parent_length(path, length);

    for (size_t i = fold->count; i > 0; i--) {
        struct fold_change *change = &fold->changes[i - 1];
        const struct fold_znode *above = change->znode;
        if (change->zxid != zxid || change->kind != CHANGE_CREATED || change->for_lock ||
            !path_is_within(path, parent_length, above->path, above->path_length))
            return;
        change->for_lock = true;
        change->is_lock = is_entry && above->path_length == parent_length;
    }
}

static struct fold_value describe(const struct fold *fold, const uint8_t *data, size_t length,
                                  bool null)
{
    return (struct fold_value){.hash = length > 0 ? hash64(data, length, fold->seed) : 0,
                               .length = (uint32_t)length,
                               .known = true,
                               .null = null};
}

// Adds a change, unless it is before the period and its znode has no later one.
static void add_taken(struct fold *fold, const struct history_change *change, bool with_value)
{
    const struct znode *node = &change->node;
    bool watched = change->history == WATCHED_ID;
    struct fold_change taken = {.znode =
                                    znode_of(fold, change->zxid, change->path, change->path_length),
                                .zxid = change->zxid,
                                .time_ms = change->time_ms,
                                .version = change->version,
                                .kind = change->kind,
                                .life = (uint8_t)(watched ? LIFE_UNKNOWN : life_of(node)),
                                .index = change->index,
                                .czxid = node->stat.czxid,
                                .history = change->history};

    if (taken.znode == NULL)
        return;
    fold->lacks_before |= watched && change->kind != CHANGE_CREATED;
    if (with_value) {
        taken.value = describe(fold, node->data, node->stat.data_length, node->null_data);
        taken.value.data = (uint32_t)fold->bytes.length;
    }
    if (with_value && watched && taken.value.length <= FOLD_VALUE_MAX)
        buffer_append(&fold->bytes, node->data, taken.value.length);
    add_change(fold, &taken, change->user, change->user_length);
}

static bool take(void *context, const struct history_change *found)
{
    struct scan *scan = context;
    struct fold *fold = scan->fold;
    struct history_change change = *found;
    bool created = change.kind == CHANGE_CREATED;

    if (!history_admits(&fold->denied, fold->request, fold->view, &change))
        return true;
    if (!has_room(scan, change.path, change.path_length))
        return false;
    if (history_is_ephemeral(fold->view, &change)) {
        if (created && history_names_entry(&change))
            mark_ancestors(fold, change.zxid, change.path, change.path_length, true);
        return true;
    }
    if (timeline_repeats(&fold->timeline, &change))
        return true;
    bool with_value = change.has_value && life_of(&change.node) == LIFE_LASTING;
    if (with_value && (scan->error = history_load_value(fold->view, &change)) != ERROR_OK)
        return false;
    if (created && change.node.kind == ZNODE_CONTAINER)
        mark_ancestors(fold, change.zxid, change.path, change.path_length, false);
    add_taken(fold, &change, with_value);
    return true;
}

// Removes all but the first `count` changes.
static void drop_changes(struct fold *fold, size_t count)
{
    while (fold->count > count) {
        const struct fold_change *change = &fold->changes[--fold->count];
        struct fold_znode *znode = change->znode;
        fold->znode_bytes -= change->kind == CHANGE_DELETED ? FOLD_DELETION_BYTES : 0;
        if (znode->first != change->order)
            continue;
        map_unlink(&fold->znodes, hash64(znode->path, znode->path_length, fold->seed),
                   &znode->link);
        fold->znode_bytes -= sizeof *znode + znode->path_length + ZNODE_EXTRA_BYTES;
        free(znode);
    }
    fold->storage.length = count * sizeof *fold->changes;
}

// Adds the changes of all histories in a range of zxids, or none of them. Errors: TOO_MANY_NODES
// (a limit), OVERLOADED, CORRUPT.
static enum error take_whole(struct fold *fold, uint64_t after, uint64_t until)
{
    size_t count = fold->count, bytes = fold->bytes.length, path_bytes = fold->path_bytes;
    struct scan scan = {.fold = fold};

    enum error error = timeline_read(&fold->timeline, after, until, take, &scan);
    if (error == ERROR_OK)
        error = scan.error;
    fold->most = fold->count;
    if (error != ERROR_OK) {
        drop_changes(fold, count);
        fold->bytes.length = bytes;
        fold->path_bytes = path_bytes;
    }
    return error;
}

// Histories can only be read oldest first, so this steps back in growing ranges, and drops the
// range that exceeds a limit. If that range had most of the changes, it tries smaller ones. Sets
// `*after` to the zxid after which it has read everything.
static enum error take_all(struct fold *fold, uint64_t newest, uint64_t *after)
{
    uint64_t span_max = UINT64_MAX;

    for (*after = newest; *after > (fold->lacks_before ? 0 : fold->floor);) {
        uint64_t span = 1 + (newest - *after) / 4, lowest = *after > fold->floor ? fold->floor : 0;
        span = span < span_max ? span : span_max;
        span = span < *after - lowest ? span : *after - lowest;
        enum error error = take_whole(fold, *after - span, *after);
        if (error == ERROR_OK)
            *after -= span;
        else if (error != ERROR_TOO_MANY_NODES)
            return error;
        else if (span == 1 || *after <= fold->floor || fold->count >= fold->most / 2)
            break;
        else
            span_max = 1 + span / SPAN_DIVISOR;
    }
    return ERROR_OK;
}

// ---- The changes of one znode -------------------------------------------------------------------

static int compare_newest_first(const void *a, const void *b)
{
    const struct fold_change *first = a, *second = b;

    if (first->zxid != second->zxid)
        return first->zxid > second->zxid ? -1 : 1;
    return (first->order < second->order) - (first->order > second->order);
}

static bool is_next(const struct fold_change *older, const struct fold_change *newer)
{
    return newer->kind != CHANGE_CREATED && newer->czxid == older->czxid &&
           newer->version == (newer->kind == CHANGE_DELETED ? older->version
                                                            : history_next_version(older->version));
}

static enum error find_life(struct fold *fold, struct fold_change *latest)
{
    struct znode now;

    enum error error =
        view_get(fold->view, latest->znode->path, latest->znode->path_length, false, &now);
    if (error == ERROR_OK && now.stat.czxid == latest->czxid)
        latest->life = (uint8_t)life_of(&now);
    return error == ERROR_CORRUPT ? error : ERROR_OK;
}

// Links the changes of each znode, and finds out whether the znode expires. The watch history does
// not record that, but a later change in a kept history, or the tree, may show it. Otherwise only
// the znode of a lock can be recognised, by how it was created.
static enum error link_changes(struct fold *fold)
{
    enum error error = ERROR_OK;

    for (size_t i = 0; i < fold->count && error == ERROR_OK; i++) {
        struct fold_change *change = &fold->changes[i], *newer = change->znode->oldest;
        change->znode->oldest = change;
        if (change->kind == CHANGE_DELETED)
            continue;
        change->is_latest = newer == NULL;
        if (change->is_latest && change->life == LIFE_UNKNOWN)
            error = find_life(fold, change);
        if (newer != NULL && is_next(change, newer)) {
            change->newer = newer;
            newer->older = change;
            if (change->life == LIFE_UNKNOWN)
                change->life = newer->life;
        }
    }
    for (size_t i = fold->count; i > 0; i--) {
        struct fold_change *change = &fold->changes[i - 1];
        if (change->life == LIFE_UNKNOWN && change->older != NULL)
            change->life = change->older->life;
        else if (change->life == LIFE_UNKNOWN && change->is_lock && change->value.known &&
                 change->value.length == 0)
            change->life = LIFE_EXPIRING;
    }
    return error;
}

// ---- How far back the list goes -----------------------------------------------------------------

static bool note_time(void *context, const struct history_change *change)
{
    uint64_t *from_time_ms = context;

    if (change->time_ms < *from_time_ms)
        *from_time_ms = change->time_ms + 1;
    return false;
}

// Returns an upper bound for the time of `zxid`. It is exact if that zxid set the user's grants.
static uint64_t latest_time(const struct fold *fold, uint64_t zxid)
{
    const struct principal *principal = &fold->request->auth.principal;
    struct user user;

    if (principal->requester.kind == REQUESTER_USER &&
        view_user(fold->view, principal->name, strlen(principal->name), &user) == ERROR_OK &&
        user.mzxid == zxid)
        return user.mtime;
    return view_position(fold->view)->wall_ms;
}

// Sets fold->from_time_ms. The time of the last missing change is not stored, but it is no later
// than that of the next known change.
static enum error find_from_time(struct fold *fold, uint64_t read_after)
{
    const struct timeline *timeline = &fold->timeline;
    uint64_t from = timeline_from(timeline), *time_ms = &fold->from_time_ms;
    enum error error = ERROR_OK;

    from = from > read_after ? from : read_after;
    from = from > fold->allowed ? from : fold->allowed;
    *time_ms = from > 0 ? latest_time(fold, from) + 1 : 0;
    for (size_t i = 0; i < timeline->count && from > 0 && error == ERROR_OK; i++)
        error = history_read(fold->view, timeline->histories[i].id, from, note_time, time_ms);
    return error;
}

static enum error read_back_from(struct fold *fold, const struct request *request,
                                 struct view *view, uint64_t start_ms, uint64_t newest,
                                 uint64_t *after)
{
    *fold = (struct fold){.request = request,
                          .view = view,
                          .seed = random_u64(),
                          .allowed = visible_past_start(&request->auth.principal, view)};
    enum error error = timeline_open(
        &fold->timeline, view, request_path(request), request->path_length,
        TIMELINE_ORDER(HISTORY_DEFAULT, HISTORY_CHOSEN, HISTORY_BELOW, HISTORY_WATCHED));
    if (error == ERROR_OK)
        error = denied_search(&fold->denied, &request->auth.principal, view, request_path(request),
                              request->path_length, true);
    if (error == ERROR_OK)
        error = timeline_since(&fold->timeline, start_ms, &fold->floor);
    if (error == ERROR_OK)
        error = take_all(fold, newest, after);
    if (*after <= fold->floor)
        *after = 0; // nothing of the period is left out
    return error;
}

// Finds the zxid at which ?time and ?at end the period.
static enum error find_end(const struct fold *fold, uint64_t newest, uint64_t *end)
{
    const struct query *query = &fold->request->query;
    enum error error = ERROR_OK;

    *end = 0;
    if (query_has(query, QUERY_TIME))
        error = timeline_since(&fold->timeline, (uint64_t)query->value[QUERY_TIME] + 1, end);
    *end = *end > 0 ? *end : newest;
    if (query_has(query, QUERY_AT) && (uint64_t)query->value[QUERY_AT] < *end)
        *end = (uint64_t)query->value[QUERY_AT];
    return error;
}

// Also reads the changes after the period, because they hold the values that earlier changes wrote.
// If that reaches a limit, it starts again from the end of the period.
enum error fold_read(struct fold *fold, const struct request *request, struct view *view,
                     uint64_t start_ms)
{
    uint64_t newest = view_position(view)->zxid, read_after = 0, end = newest;

    enum error error = read_back_from(fold, request, view, start_ms, newest, &read_after);
    if (error == ERROR_OK && read_after > 0)
        error = find_end(fold, newest, &end);
    if (error == ERROR_OK && end < newest) {
        fold_deinit(fold);
        error = read_back_from(fold, request, view, start_ms, end, &read_after);
    }
    if (error != ERROR_OK)
        return error;
    // A transaction that alone exceeds a limit is skipped.
    if (read_after > fold->allowed)
        fold->unread = read_after < end ? read_after : end - 1;
    if (fold->count > 0)
        qsort(fold->changes, fold->count, sizeof *fold->changes, compare_newest_first);
    error = link_changes(fold);
    return error != ERROR_OK ? error : find_from_time(fold, read_after);
}

void fold_deinit(struct fold *fold)
{
    uint64_t hash;
    void *chain;

    for (size_t at = 0; map_next(&fold->znodes, &at, &hash, &chain);) {
        for (struct map_link *link = chain, *next; link != NULL; link = next) {
            next = link->next;
            free(link);
        }
    }
    timeline_deinit(&fold->timeline);
    denied_deinit(&fold->denied);
    map_deinit(&fold->znodes);
    buffer_deinit(&fold->storage);
    buffer_deinit(&fold->bytes);
}

// ---- Values -------------------------------------------------------------------------------------

// Returns the change whose `value` is the znode's value before `change`, or NULL.
static const struct fold_change *holder_before(const struct fold_change *change)
{
    const struct fold_change *holder = change->history != WATCHED_ID ? change : change->older;

    bool fits = holder == change || (holder != NULL && holder->history == WATCHED_ID);
    return fits && holder->value.known ? holder : NULL;
}

// Returns the change whose `value` is the znode's value after `change`, or NULL.
static const struct fold_change *holder_after(const struct fold_change *change)
{
    const struct fold_change *newer = change->newer;

    if (change->history == WATCHED_ID && change->value.known)
        return change;
    return newer != NULL && newer->history != WATCHED_ID && newer->value.known ? newer : NULL;
}

static bool load_held(const struct fold *fold, const struct fold_change *holder, struct znode *node)
{
    const struct fold_value *value = &holder->value;

    if (value->length > FOLD_VALUE_MAX)
        return false;
    if (holder->history != WATCHED_ID)
        return history_replaced(fold->view, holder->history, holder->zxid, holder->index, node) ==
               ERROR_OK;
    *node = (struct znode){.stat.data_length = value->length,
                           .null_data = value->null,
                           .data = fold->bytes.data + value->data};
    return true;
}

// Reads the value that `change` wrote from the tree, if it is still there and has `least` to `most`
// bytes.
static bool load_latest(const struct fold *fold, const struct fold_change *change, uint32_t least,
                        uint32_t most, struct znode *node)
{
    const char *path = change->znode->path;
    size_t length = change->znode->path_length;

    return change->is_latest && view_get(fold->view, path, length, false, node) == ERROR_OK &&
           node->stat.mzxid == change->zxid && node->stat.version == change->version &&
           node->stat.data_length >= least && node->stat.data_length <= most &&
           view_get(fold->view, path, length, true, node) == ERROR_OK;
}

bool fold_before(const struct fold *fold, const struct fold_change *change, struct znode *value)
{
    const struct fold_change *holder = holder_before(change);

    return holder != NULL && load_held(fold, holder, value);
}

bool fold_after(const struct fold *fold, const struct fold_change *change, struct znode *value)
{
    const struct fold_change *holder = holder_after(change);

    return holder != NULL ? load_held(fold, holder, value)
                          : load_latest(fold, change, 0, FOLD_VALUE_MAX, value);
}

// Returns whether `change` is known to have written `value`.
static bool wrote(const struct fold *fold, const struct fold_change *change,
                  const struct fold_value *value)
{
    const struct fold_change *holder = holder_after(change);
    struct fold_value after = {0};
    struct znode now;

    if (holder != NULL)
        after = holder->value;
    else if (load_latest(fold, change, value->length, value->length, &now))
        after = describe(fold, now.data, now.stat.data_length, now.null_data);
    return after.known && after.length == value->length && after.hash == value->hash &&
           after.null == value->null;
}

bool fold_matters(const struct fold *fold, const struct fold_change *change)
{
    const struct fold_change *before = holder_before(change);

    if (change->zxid <= fold->allowed || change->life == LIFE_EXPIRING)
        return false;
    if (change->for_lock)
        return !wrote(fold, change, &(struct fold_value){0});
    return change->kind != CHANGE_CHANGED || before == NULL || !wrote(fold, change, &before->value);
}

struct history_change fold_plain(const struct fold *fold, const struct fold_change *change)
{
    return (struct history_change){.zxid = change->zxid,
                                   .time_ms = change->time_ms,
                                   .user = (const char *)fold->bytes.data + change->user + 1,
                                   .user_length = fold->bytes.data[change->user],
                                   .kind = change->kind,
                                   .path = change->znode->path,
                                   .path_length = change->znode->path_length,
                                   .version = change->version};
}

size_t fold_transaction_end(const struct fold *fold, size_t begin)
{
    size_t end = begin;

    while (end < fold->count && fold->changes[end].zxid == fold->changes[begin].zxid)
        end++;
    return end;
}
