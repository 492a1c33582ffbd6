// SPDX-License-Identifier: Apache-2.0
// A record of the undo log: u8 table, u8 whether the row existed, key, [value], u32 length of all
// these fields. The length comes last so that records can be read backwards.
#include "storage/db/undo.h"

#include "base/assert.h"

// ---- Digest and size ---------------------------------------------------------------------------

void undo_row_added(struct transaction *transaction, enum table table, struct bytes key,
                    struct bytes value)
{
    if (table == TABLE_META)
        return;
    transaction->digest = hash128_add(transaction->digest, table_row_hash(table, key, value));
    transaction->bytes += key.length + value.length;
}

static void row_removed(struct transaction *transaction, enum table table, struct bytes key,
                        struct bytes value)
{
    if (table == TABLE_META)
        return;
    transaction->digest = hash128_subtract(transaction->digest, table_row_hash(table, key, value));
    transaction->bytes -= key.length + value.length;
}

void undo_row_changes(struct transaction *transaction, enum table table, struct bytes key,
                      const struct bytes *before)
{
    transaction->changed_rows++;
    if (transaction->undoing && !transaction->undo_lost) {
        undo_remember(&transaction->undo, table, key, before);
        transaction->undo_lost = transaction->undo.length > transaction->undo_most;
        if (transaction->undo_lost)
            buffer_deinit(&transaction->undo);
    }
    if (before != NULL)
        row_removed(transaction, table, key, *before);
}

// ---- Rolling back ------------------------------------------------------------------------------

void undo_remember(struct buffer *undo, enum table table, struct bytes key,
                   const struct bytes *before)
{
    size_t start = undo->length;

    buffer_u8(undo, (uint8_t)table);
    buffer_u8(undo, before != NULL);
    buffer_string(undo, key.data, key.length);
    if (before != NULL)
        buffer_string(undo, before->data, before->length);
    buffer_u32(undo, (uint32_t)(undo->length - start));
}

static enum error undo_last(struct transaction *transaction, struct buffer *undo)
{
    struct reader reader;
    struct bytes key, before;

    size_t length = bytes_get_u32(undo->data + undo->length - 4);
    undo->length -= length + 4;
    reader_init(&reader, undo->data + undo->length, length);
    enum table table = reader_u8(&reader);
    bool existed = reader_u8(&reader) != 0;
    key.data = reader_string(&reader, TABLE_KEY_MAX, &key.length);
    if (!existed)
        return table_remove(transaction, table, key);
    before.data = reader_string(&reader, UINT32_MAX, &before.length);
    return table_put(transaction, table, key, before);
}

enum error undo_all(struct transaction *transaction, struct buffer *undo)
{
    enum error error = ERROR_OK;

    while (undo->length > 0 && error == ERROR_OK)
        error = undo_last(transaction, undo);
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

void transaction_mark(struct transaction *transaction)
{
    ASSERT(!transaction->undoing);
    transaction->undoing = true;
    transaction->undo_lost = false;
    transaction->mark_digest = transaction->digest;
    transaction->mark_bytes = transaction->bytes;
    buffer_clear(&transaction->undo);
}

void transaction_release(struct transaction *transaction)
{
    ASSERT(transaction->undoing);
    transaction->undoing = false;
}

enum error transaction_rollback(struct transaction *transaction)
{
    ASSERT(!transaction->undo_lost);
    transaction_release(transaction);
    enum error error = undo_all(transaction, &transaction->undo);
    if (error != ERROR_OK)
        return error;
    ASSERT(hash128_equal(transaction->digest, transaction->mark_digest));
    ASSERT(transaction->bytes == transaction->mark_bytes);
    return ERROR_OK;
}
