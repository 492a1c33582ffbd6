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
