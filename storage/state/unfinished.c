// SPDX-License-Identifier: Apache-2.0
// See unfinished_rows.h.
#include <string.h>

#include "storage/command/path.h"
#include "storage/state/unfinished_rows.h"

enum {
    ROW_MARK = 'm',
    STEM_MAX = TABLE_KEY_MAX - 16, // bytes of a key before the hash
};

static const struct bytes last_end_key = {.data = &(const char){ROW_MARK}, .length = 1};

// Builds the beginning that the keys of all marks at and below the path share.
static struct bytes stem_of(uint8_t key[TABLE_KEY_MAX], const char *path, size_t length)
{
    size_t used = 1 + (length < STEM_MAX ? length : STEM_MAX - 1);

    key[0] = ROW_MARK;
    memcpy(key + 1, path, used - 1);
    if (length > 1 && used < STEM_MAX)
        key[used++] = '/';
    return (struct bytes){.data = key, .length = used};
}

static struct bytes key_of(uint8_t key[TABLE_KEY_MAX], const char *path, size_t length)
{
    struct bytes stem = stem_of(key, path, length);

    if (stem.length < STEM_MAX)
        return stem;
    struct hash128 hash = hash128(path, length, 0);
    bytes_put_u64(key + STEM_MAX, hash.low);
    bytes_put_u64(key + STEM_MAX + 8, hash.high);
    return (struct bytes){.data = key, .length = TABLE_KEY_MAX};
}

static bool begins(struct bytes key, struct bytes stem)
{
    return key.length >= stem.length && memcmp(key.data, stem.data, stem.length) == 0;
}

static enum error decode(struct bytes value, struct unfinished *mark)
{
    struct reader reader;

    reader_init(&reader, value.data, value.length);
    mark->czxid = reader_u64(&reader);
    mark->mzxid = reader_u64(&reader);
    mark->path = (const char *)reader_string(&reader, ZNODE_PATH_MAX, &mark->path_length);
    mark->name = (const char *)reader_string(&reader, CHANGE_NAME_MAX, &mark->name_length);
    return reader_done(&reader) ? ERROR_OK : ERROR_CORRUPT;
}

// ---- Reading ------------------------------------------------------------------------------------

enum error unfinished_get(struct transaction *transaction, const char *path, size_t length,
                          struct unfinished *mark)
{
    uint8_t key[TABLE_KEY_MAX];
    struct bytes value;
    enum error error = table_get(transaction, TABLE_ACCESS, key_of(key, path, length), &value);

    return error != ERROR_OK ? error : decode(value, mark);
}

static enum error search_within(struct transaction *transaction, const char *path, size_t length,
                                unfinished_visit visit, void *context)
{
    uint8_t key[TABLE_KEY_MAX];
    const struct bytes stem = stem_of(key, path, length);
    struct unfinished mark;
    struct row row;

    enum error error = table_seek(transaction, TABLE_ACCESS, stem, &row);
    while (error == ERROR_OK && begins(row.key, stem)) {
        error = decode(row.value, &mark);
        if (error != ERROR_OK ||
            (path_is_within(mark.path, mark.path_length, path, length) && !visit(context, &mark)))
            return error;
        error = table_seek(transaction, TABLE_ACCESS, row.key, &row); // `visit` may move the cursor
        if (error == ERROR_OK)
            error = table_next(transaction, TABLE_ACCESS, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error unfinished_search(struct transaction *transaction, const char *path, size_t length,
                             unfinished_visit visit, void *context)
{
    struct unfinished mark;

    for (size_t above = length; above > 1;) {
        above = path_parent_length(path, above);
        enum error error = unfinished_get(transaction, path, above, &mark);
        if (error != ERROR_MISSING && (error != ERROR_OK || !visit(context, &mark)))
            return error;
    }
    return search_within(transaction, path, length, visit, context);
}

enum error unfinished_last_end(struct transaction *transaction, uint64_t *zxid)
{
    struct bytes value;
    enum error error = table_get(transaction, TABLE_ACCESS, last_end_key, &value);

    *zxid = error == ERROR_OK ? bytes_get_u64(value.data) : 0;
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// ---- Writing ------------------------------------------------------------------------------------

enum error unfinished_set(struct transaction *transaction, const struct op *op, uint64_t zxid)
{
    struct unfinished before = {.czxid = zxid};
    uint8_t key[TABLE_KEY_MAX];
    struct buffer value = {0};

    enum error error = unfinished_get(transaction, op->path, op->path_length, &before);
    if (error != ERROR_OK && error != ERROR_MISSING)
        return error;
    buffer_u64(&value, before.czxid);
    buffer_u64(&value, zxid);
    buffer_string(&value, op->path, op->path_length);
    buffer_string(&value, op->data, op->data_length);
    error = table_put(transaction, TABLE_ACCESS, key_of(key, op->path, op->path_length),
                      (struct bytes){.data = value.data, .length = value.length});
    buffer_deinit(&value);
    return error;
}

enum error unfinished_end(struct transaction *transaction, const char *path, size_t length,
                          uint64_t zxid)
{
    uint8_t key[TABLE_KEY_MAX], value[8];
    enum error error = table_remove(transaction, TABLE_ACCESS, key_of(key, path, length));

    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_OK : error;
    bytes_put_u64(value, zxid);
    return table_put(transaction, TABLE_ACCESS, last_end_key,
                     (struct bytes){.data = value, .length = sizeof value});
}

// ---- Checkpoints --------------------------------------------------------------------------------

bool unfinished_row_is(struct bytes key)
{
    return begins(key, last_end_key);
}

bool unfinished_row_plausible(struct bytes key, struct bytes value)
{
    uint8_t bytes[TABLE_KEY_MAX];
    struct unfinished mark;

    if (key.length == last_end_key.length)
        return value.length == 8;
    if (decode(value, &mark) != ERROR_OK ||
        path_validate(mark.path, mark.path_length, FORMAT_21, NULL) != ERROR_OK)
        return false;
    struct bytes expected = key_of(bytes, mark.path, mark.path_length);
    return key.length == expected.length && begins(key, expected);
}
