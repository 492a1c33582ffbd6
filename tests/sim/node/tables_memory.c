// SPDX-License-Identifier: Apache-2.0
// Replaces storage/db/tables.c with sorted arrays in memory, so that restarting a simulated node
// needs no files. There is one thread and no snapshot isolation, so a reader must not stay open
// across a write. Digest and undo come from storage/db/undo.c, as with LMDB.
#include "storage/db/tables.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/state/state.h"
#include "storage/db/undo.h"

// A row owns one block, with the key followed by the value.
struct stored {
    uint8_t *block;
    size_t key_length;
    size_t value_length;
};

struct sorted {
    struct stored *rows;
    size_t count;
    size_t capacity;
};

struct tables {
    struct sorted sorted[TABLE_COUNT];
};

// The fields of a transaction that struct transaction does not have.
struct MDB_txn {
    size_t at[TABLE_COUNT]; // cursor position in each table
    bool undo_all;          // record all changes, for transaction_abort
    struct buffer undo;     // same format as transaction.undo
    struct hash128 digest;  // at the start of the transaction
    uint64_t bytes;
};

// ---- Rows --------------------------------------------------------------------------------------

static struct bytes key_of(const struct stored *stored)
{
    return (struct bytes){.data = stored->block, .length = stored->key_length};
}

static struct bytes value_of(const struct stored *stored)
{
    return (struct bytes){.data = stored->block + stored->key_length,
                          .length = stored->value_length};
}

static int compare(struct bytes a, struct bytes b)
{
    size_t common = a.length < b.length ? a.length : b.length;
    int order = common > 0 ? memcmp(a.data, b.data, common) : 0;

    if (order != 0)
        return order;
    return (a.length > b.length) - (a.length < b.length);
}

// Returns the index of the first row whose key is >= `key`.
static size_t position(const struct sorted *sorted, struct bytes key)
{
    size_t low = 0, high = sorted->count;

    while (low < high) {
        size_t middle = (low + high) / 2;
        if (compare(key_of(&sorted->rows[middle]), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool found(const struct sorted *sorted, size_t at, struct bytes key)
{
    return at < sorted->count && compare(key_of(&sorted->rows[at]), key) == 0;
}

static struct stored stored_new(struct bytes key, struct bytes value)
{
    struct stored stored = {.key_length = key.length, .value_length = value.length};

    stored.block = memory_alloc(key.length + value.length + 1);
    memcpy(stored.block, key.data, key.length);
    if (value.length > 0)
        memcpy(stored.block + key.length, value.data, value.length);
    return stored;
}

static void insert(struct sorted *sorted, size_t at, struct bytes key, struct bytes value)
{
    if (sorted->count == sorted->capacity) {
        sorted->capacity = sorted->capacity * 2 + 64;
        sorted->rows = memory_realloc(sorted->rows, sorted->capacity * sizeof *sorted->rows);
    }
    struct stored *rows = sorted->rows;
    memmove(&rows[at + 1], &rows[at], (sorted->count - at) * sizeof *rows);
    rows[at] = stored_new(key, value);
    sorted->count++;
}

static void take_out(struct sorted *sorted, size_t at)
{
    free(sorted->rows[at].block);
    sorted->count--;
    memmove(&sorted->rows[at], &sorted->rows[at + 1], (sorted->count - at) * sizeof *sorted->rows);
}

static void clear(struct sorted *sorted)
{
    for (size_t i = 0; i < sorted->count; i++)
        free(sorted->rows[i].block);
    sorted->count = 0;
}

// ---- Opening and closing -----------------------------------------------------------------------

enum error tables_open(const char *directory, uint64_t map_bytes, struct tables **tables,
                       struct failure *failure)
{
    (void)directory;
    (void)map_bytes;
    (void)failure;
    *tables = memory_zalloc(sizeof **tables);
    return ERROR_OK;
}

void tables_close(struct tables *tables)
{
    if (tables == NULL)
        return;
    for (unsigned i = 0; i < TABLE_COUNT; i++) {
        clear(&tables->sorted[i]);
        free(tables->sorted[i].rows);
    }
    free(tables);
}

enum error tables_room(struct tables *tables, uint64_t enough, struct state_room *room)
{
    (void)tables;
    (void)enough;
    *room = (struct state_room){.free_bytes = UINT64_MAX, .total_bytes = UINT64_MAX};
    return ERROR_OK;
}

// There is no file.
void tables_limit(struct tables *tables, uint64_t bytes)
{
    (void)tables;
    (void)bytes;
}

bool tables_release_free_pages(struct tables *tables)
{
    (void)tables;
    return false;
}

bool tables_lacks_space_at(const struct tables *tables, const void *address)
{
    (void)tables;
    (void)address;
    return false;
}

void tables_fit_memory(struct tables *tables, const struct state_memory *memory)
{
    (void)tables;
    (void)memory;
}

bool tables_release_memory(struct tables *tables, uint64_t *position)
{
    (void)tables;
    *position = 0;
    return false;
}

void tables_hide_file(struct tables *tables)
{
    (void)tables;
}

// ---- Transactions ------------------------------------------------------------------------------

enum error transaction_read(struct tables *tables, struct transaction *transaction)
{
    *transaction = (struct transaction){.tables = tables};
    transaction->handle = memory_zalloc(sizeof *transaction->handle);
    return ERROR_OK;
}

void transaction_reset(struct transaction *transaction)
{
    (void)transaction;
}

enum error transaction_renew(struct transaction *transaction)
{
    (void)transaction;
    return ERROR_OK;
}

void transaction_end_read(struct transaction *transaction)
{
    free(transaction->handle);
    transaction->handle = NULL;
}

enum error transaction_begin(struct tables *tables, struct transaction *transaction)
{
    ASSERT(transaction->handle == NULL);
    transaction->tables = tables;
    transaction->writing = true;
    transaction->undoing = false;
    transaction->handle = memory_zalloc(sizeof *transaction->handle);
    transaction->handle->undo_all = true;
    transaction->handle->digest = transaction->digest;
    transaction->handle->bytes = transaction->bytes;
    return ERROR_OK;
}

static void end(struct transaction *transaction)
{
    buffer_deinit(&transaction->handle->undo);
    free(transaction->handle);
    transaction->handle = NULL;
}

enum error transaction_commit(struct transaction *transaction)
{
    ASSERT(!transaction->undoing);
    end(transaction);
    return ERROR_OK;
}

// ---- Reading -----------------------------------------------------------------------------------

static struct sorted *sorted_of(const struct transaction *transaction, enum table table)
{
    return &transaction->tables->sorted[table];
}

enum error table_get(struct transaction *transaction, enum table table, struct bytes key,
                     struct bytes *value)
{
    struct sorted *sorted = sorted_of(transaction, table);

    if (key.length == 0 || key.length > TABLE_KEY_MAX)
        return ERROR_MISSING;
    size_t at = position(sorted, key);
    transaction->handle->at[table] = at;
    if (!found(sorted, at, key))
        return ERROR_MISSING;
    *value = value_of(&sorted->rows[at]);
    return ERROR_OK;
}

static enum error stand_on(struct transaction *transaction, enum table table, size_t at,
                           struct row *row)
{
    struct sorted *sorted = sorted_of(transaction, table);

    transaction->handle->at[table] = at;
    if (at >= sorted->count)
        return ERROR_MISSING;
    *row = (struct row){.key = key_of(&sorted->rows[at]), .value = value_of(&sorted->rows[at])};
    return ERROR_OK;
}

enum error table_seek(struct transaction *transaction, enum table table, struct bytes key,
                      struct row *row)
{
    ASSERT(key.length >= 1 && key.length <= TABLE_KEY_MAX);
    return stand_on(transaction, table, position(sorted_of(transaction, table), key), row);
}

enum error table_first(struct transaction *transaction, enum table table, struct row *row)
{
    return stand_on(transaction, table, 0, row);
}

enum error table_next(struct transaction *transaction, enum table table, struct row *row)
{
    return stand_on(transaction, table, transaction->handle->at[table] + 1, row);
}

enum error table_previous(struct transaction *transaction, enum table table, struct row *row)
{
    size_t at = transaction->handle->at[table];

    return at == 0 ? ERROR_MISSING : stand_on(transaction, table, at - 1, row);
}

enum error table_before(struct transaction *transaction, enum table table, struct bytes key,
                        struct row *row)
{
    size_t at = position(sorted_of(transaction, table), key);

    return at == 0 ? ERROR_MISSING : stand_on(transaction, table, at - 1, row);
}

void table_read_ahead(struct transaction *transaction, enum table table, struct bytes key)
{
    (void)transaction;
    (void)table;
    (void)key;
}

enum error table_count(struct transaction *transaction, enum table table, uint64_t *count)
{
    *count = sorted_of(transaction, table)->count;
    return ERROR_OK;
}

enum error table_bytes(struct transaction *transaction, enum table table, uint64_t *bytes)
{
    const struct sorted *sorted = sorted_of(transaction, table);

    *bytes = 0;
    for (size_t i = 0; i < sorted->count; i++)
        *bytes += sorted->rows[i].key_length + sorted->rows[i].value_length;
    return ERROR_OK;
}

// ---- Changes -----------------------------------------------------------------------------------

static void changes(struct transaction *transaction, enum table table, struct bytes key,
                    const struct bytes *before)
{
    undo_row_changes(transaction, table, key, before);
    if (transaction->handle->undo_all)
        undo_remember(&transaction->handle->undo, table, key, before);
}

enum error table_put(struct transaction *transaction, enum table table, struct bytes key,
                     struct bytes value)
{
    struct sorted *sorted = sorted_of(transaction, table);
    size_t at = position(sorted, key);

    ASSERT(key.length >= 1 && key.length <= TABLE_KEY_MAX);
    if (found(sorted, at, key)) {
        struct bytes before = value_of(&sorted->rows[at]);
        changes(transaction, table, key, &before);
        struct stored replacement = stored_new(key, value);
        free(sorted->rows[at].block);
        sorted->rows[at] = replacement;
    } else {
        changes(transaction, table, key, NULL);
        insert(sorted, at, key, value);
    }
    undo_row_added(transaction, table, key_of(&sorted->rows[at]), value_of(&sorted->rows[at]));
    transaction->handle->at[table] = at;
    return ERROR_OK;
}

enum error table_remove(struct transaction *transaction, enum table table, struct bytes key)
{
    struct sorted *sorted = sorted_of(transaction, table);
    size_t at = position(sorted, key);

    if (!found(sorted, at, key))
        return ERROR_MISSING;
    struct bytes before = value_of(&sorted->rows[at]);
    changes(transaction, table, key, &before);
    take_out(sorted, at);
    transaction->handle->at[table] = at;
    return ERROR_OK;
}

enum error table_append(struct transaction *transaction, enum table table, struct bytes key,
                        struct bytes value)
{
    struct sorted *sorted = sorted_of(transaction, table);

    if (key.length == 0 || key.length > TABLE_KEY_MAX)
        return ERROR_CORRUPT;
    if (sorted->count > 0 && compare(key_of(&sorted->rows[sorted->count - 1]), key) >= 0)
        return ERROR_CORRUPT;
    return table_put(transaction, table, key, value);
}

enum error tables_clear(struct transaction *transaction)
{
    for (unsigned i = 0; i < TABLE_COUNT; i++) {
        struct sorted *sorted = &transaction->tables->sorted[i];
        while (sorted->count > 0) {
            enum error error =
                table_remove(transaction, (enum table)i, key_of(&sorted->rows[sorted->count - 1]));
            ASSERT(error == ERROR_OK);
        }
    }
    transaction->digest = (struct hash128){0};
    transaction->bytes = 0;
    return ERROR_OK;
}

void transaction_abort(struct transaction *transaction)
{
    struct MDB_txn *handle = transaction->handle;

    transaction->undoing = false;
    handle->undo_all = false;
    enum error error = undo_all(transaction, &handle->undo);
    ASSERT(error == ERROR_OK);
    transaction->digest = handle->digest;
    transaction->bytes = handle->bytes;
    end(transaction);
}
