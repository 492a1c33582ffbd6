// SPDX-License-Identifier: Apache-2.0
// Reads the entries of locks and groups.
#include "storage/view/lock_entries.h"

#include <string.h>

#include "storage/state/lock_queue.h"
#include "storage/view/view_internal.h"

enum error view_lock_entry(struct view *view, uint64_t token, struct lock_entry_info *info)
{
    struct owned_row row;
    struct spot spot;

    enum error error = lock_entry_find(&view->transaction, token, &spot, &row);
    if (error == ERROR_OK)
        error = view_describe(view, &spot, row.path, row.length, true, &info->node);
    if (error != ERROR_OK)
        return error;
    info->path = row.path;
    info->path_length = row.length;
    return ERROR_OK;
}

// Finds the next owner above `after` in TABLE_EPHEMERAL.
static enum error next_owner(struct transaction *transaction, uint64_t after, uint64_t *owner)
{
    uint8_t key[8];
    struct row row;

    if (after == UINT64_MAX)
        return ERROR_MISSING;
    bytes_put_u64_be(key, after + 1);
    enum error error =
        table_seek(transaction, TABLE_EPHEMERAL, (struct bytes){key, sizeof key}, &row);
    if (error == ERROR_OK)
        *owner = bytes_get_u64_be(row.key.data);
    return error;
}

enum error view_lock_entries(struct view *view, uint64_t *after, uint32_t most,
                             lock_entry_visit visit, void *context, bool *more)
{
    struct lock_entry_info info;
    uint64_t owner;
    enum error error;

    *more = false;
    for (uint32_t i = 0; (error = next_owner(&view->transaction, *after, &owner)) == ERROR_OK;
         i++) {
        *more = i == most;
        if (*more)
            return ERROR_OK;
        error = view_lock_entry(view, owner, &info);
        *more = error == ERROR_OK && !visit(context, &info);
        if (*more || (error != ERROR_OK && error != ERROR_LOCK_LOST))
            return error;
        *after = owner;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// The names of other ephemerals can end in ten digits too: Dubbo's end in a time, and some UUIDs
// have no letter there. Such a number is not from the parent's counter, so it blocks no entry.
static bool has_issued(int32_t counter, uint64_t number)
{
    return number < (uint64_t)counter || counter == LOCK_ENTRY_NUMBER_MAX;
}

// The parents that were read last, by id. Thousands of registrations share a few parents.
enum { PARENTS_REMEMBERED = 2039 }; // a prime, because the ids often have even distances
struct known_parent {
    uint64_t id; // 0: none
    int32_t counter;
    uint32_t children;
};

static enum error read_parent(struct view *view, struct bytes row, struct known_parent *parents,
                              const struct known_parent **found)
{
    const uint8_t *value = row.data;
    uint64_t id = bytes_get_u64(value + 8);
    struct known_parent *parent = &parents[id % PARENTS_REMEMBERED];
    struct spot spot;

    *found = parent;
    if (parent->id == id)
        return ERROR_OK;
    enum error error =
        tree_parent(&view->transaction, bytes_get_u64(value), (const char *)value + ANCESTORS_BYTES,
                    row.length - ANCESTORS_BYTES, &spot);
    if (error == ERROR_OK)
        *parent = (struct known_parent){id, spot.node.creates, spot.node.num_children};
    return error;
}

// Reads the ephemeral in a row of TABLE_EPHEMERAL. Most are ruled out by the row alone.
// Errors: LOCK_LOST (it is not the entry of a lock), CORRUPT.
static enum error read_queued(struct view *view, struct bytes row, struct known_parent *parents,
                              struct queued_entry *entry)
{
    const char *path = (const char *)row.data + ANCESTORS_BYTES;
    size_t length = row.length - ANCESTORS_BYTES;
    const struct known_parent *queue;
    struct spot spot;

    if (path[length - 1] < '0' || path[length - 1] > '9')
        return ERROR_LOCK_LOST;
    const char *name = (const char *)memrchr(path, '/', length) + 1;
    size_t name_length = length - (size_t)(name - path);
    if (name == path + 1 || !lock_entry_name_read(name, name_length, &entry->name) ||
        entry->name.sort == LOCK_ENTRY_MEMBER)
        return ERROR_LOCK_LOST;
    enum error error = read_parent(view, row, parents, &queue);
    if (error == ERROR_OK && !has_issued(queue->counter, entry->name.number))
        return ERROR_LOCK_LOST;
    if (error == ERROR_OK)
        error = tree_child(&view->transaction, queue->id, name, name_length, &spot);
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_CORRUPT : error;
    entry->info.path = path;
    entry->info.path_length = length;
    entry->queue = queue->id;
    entry->queue_children = queue->children;
    return view_describe(view, &spot, path, length, false, &entry->info.node);
}

static enum error seek_after(struct transaction *transaction, struct queued_position after,
                             struct row *row)
{
    uint8_t key[EPHEMERAL_KEY_BYTES];

    if (++after.node == 0 && ++after.owner == 0)
        return ERROR_MISSING;
    return table_seek(transaction, TABLE_EPHEMERAL, ephemeral_key(key, after.owner, after.node),
                      row);
}

enum error view_queued_entries(struct view *view, struct queued_position *after, uint32_t most,
                               queued_visit visit, void *context, bool *more)
{
    struct known_parent parents[PARENTS_REMEMBERED] = {0};
    struct queued_entry entry;
    struct row row;

    *more = false;
    enum error error = seek_after(&view->transaction, *after, &row);
    for (uint32_t i = 0; error == ERROR_OK; i++) {
        const uint8_t *key = row.key.data;
        const struct queued_position at = {bytes_get_u64_be(key), bytes_get_u64_be(key + 8)};
        if (at.owner != after->owner)
            after->node = UINT64_MAX;
        *more = i == most;
        if (*more)
            return ERROR_OK;
        error = read_queued(view, row.value, parents, &entry);
        *more = error == ERROR_OK && !visit(context, &entry);
        if (*more || (error != ERROR_OK && error != ERROR_LOCK_LOST))
            return error;
        *after = at;
        // The visitor may have moved the table's cursor.
        error = error == ERROR_OK ? seek_after(&view->transaction, at, &row)
                                  : table_next(&view->transaction, TABLE_EPHEMERAL, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// With format 18, a reader and a writer can both get the last number. The older entry is ahead.
static enum error find_twin(struct transaction *transaction, const struct spot *spot,
                            struct lock_entry_name twin, struct lock_entry_ahead *ahead)
{
    char name[LOCK_ENTRY_NAME_MAX];
    struct spot other;

    if (twin.number != LOCK_ENTRY_NUMBER_MAX ||
        (twin.sort != LOCK_ENTRY_READER && twin.sort != LOCK_ENTRY_WRITER))
        return ERROR_OK;
    twin.sort = twin.sort == LOCK_ENTRY_READER ? LOCK_ENTRY_WRITER : LOCK_ENTRY_READER;
    size_t length = lock_entry_name_write(name, &twin);
    enum error error = tree_child(transaction, spot->parent, name, length, &other);
    if (error != ERROR_OK || other.node.czxid > spot->node.czxid)
        return error == ERROR_NO_NODE ? ERROR_OK : error;
    ahead->count++;
    ahead->number = twin.number;
    ahead->name_length = length;
    memcpy(ahead->name, name, length);
    return ERROR_OK;
}

enum error view_lock_entry_ahead(struct view *view, uint64_t token, uint32_t most,
                                 struct lock_entry_ahead *ahead)
{
    struct lock_entry_name entry;
    struct owned_row row;
    struct spot spot;

    enum error error = lock_entry_find(&view->transaction, token, &spot, &row);
    if (error != ERROR_OK)
        return error;
    const char *name = (const char *)memrchr(row.path, '/', row.length) + 1;
    if (!lock_entry_name_read(name, row.length - (size_t)(name - row.path), &entry))
        return ERROR_CORRUPT;
    error = lock_queue_find_ahead(&view->transaction, spot.parent, &entry, most, ahead);
    return error != ERROR_OK ? error : find_twin(&view->transaction, &spot, entry, ahead);
}
