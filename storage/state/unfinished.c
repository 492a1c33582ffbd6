// SPDX-License-Identifier: Apache-2.0
// See unfinished_rows.h.
#include <string.h>

#include "storage/command/path.h"
#include "storage/state/unfinished_rows.h"

enum { STEM_MAX = TABLE_KEY_MAX - 16 }; // bytes of a key before the hash

static const uint8_t letters[] = {[MARK_OPEN] = 'm', [MARK_FINISHED] = 'e'};
static const struct bytes last_end_key = {.data = &letters[MARK_OPEN], .length = 1};

// Builds the beginning that the keys of all marks at and below the path share.
static struct bytes stem_of(uint8_t key[TABLE_KEY_MAX], enum mark_state state, const char *path,
                            size_t length)
{
    size_t used = 1 + (length < STEM_MAX ? length : STEM_MAX - 1);

    key[0] = letters[state];
    memcpy(key + 1, path, used - 1);
    if (length > 1 && used < STEM_MAX)
        key[used++] = '/';
    return (struct bytes){.data = key, .length = used};
}

static struct bytes key_of(uint8_t key[TABLE_KEY_MAX], enum mark_state state, const char *path,
                           size_t length)
{
    struct bytes stem = stem_of(key, state, path, length);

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

static enum error get(struct transaction *transaction, enum mark_state state, const char *path,
                      size_t length, struct unfinished *mark)
{
    uint8_t key[TABLE_KEY_MAX];
    struct bytes value;
    enum error error =
        table_get(transaction, TABLE_ACCESS, key_of(key, state, path, length), &value);

    return error != ERROR_OK ? error : decode(value, mark);
}

enum error unfinished_get(struct transaction *transaction, const char *path, size_t length,
                          struct unfinished *mark)
{
    return get(transaction, MARK_OPEN, path, length, mark);
}

static enum error search_within(struct transaction *transaction, enum mark_state state,
                                const char *path, size_t length, unfinished_visit visit,
                                void *context)
{
    uint8_t key[TABLE_KEY_MAX];
    const struct bytes stem = stem_of(key, state, path, length);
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

enum error unfinished_search(struct transaction *transaction, enum mark_state state,
                             const char *path, size_t length, unfinished_visit visit, void *context)
{
    struct unfinished mark;

    for (size_t above = length; above > 1;) {
        above = path_parent_length(path, above);
        enum error error = get(transaction, state, path, above, &mark);
        if (error != ERROR_MISSING && (error != ERROR_OK || !visit(context, &mark)))
            return error;
    }
    return search_within(transaction, state, path, length, visit, context);
}

enum error unfinished_last_end(struct transaction *transaction, uint64_t *zxid)
{
    struct bytes value;
    enum error error = table_get(transaction, TABLE_ACCESS, last_end_key, &value);

    *zxid = error == ERROR_OK ? bytes_get_u64(value.data) : 0;
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// ---- Writing ------------------------------------------------------------------------------------

// The mark may point into the tables, because the row is built before the write.
static enum error put(struct transaction *transaction, enum mark_state state,
                      const struct unfinished *mark)
{
    uint8_t key[TABLE_KEY_MAX];
    struct buffer value = {0};

    buffer_u64(&value, mark->czxid);
    buffer_u64(&value, mark->mzxid);
    buffer_string(&value, mark->path, mark->path_length);
    buffer_string(&value, mark->name, mark->name_length);
    enum error error =
        table_put(transaction, TABLE_ACCESS, key_of(key, state, mark->path, mark->path_length),
                  (struct bytes){.data = value.data, .length = value.length});
    buffer_deinit(&value);
    return error;
}

enum error unfinished_set(struct transaction *transaction, const struct op *op, uint64_t zxid)
{
    struct unfinished before = {.czxid = zxid};

    enum error error = unfinished_get(transaction, op->path, op->path_length, &before);
    if (error != ERROR_OK && error != ERROR_MISSING)
        return error;
    return put(transaction, MARK_OPEN,
               &(struct unfinished){.path = op->path,
                                    .path_length = op->path_length,
                                    .czxid = before.czxid,
                                    .mzxid = zxid,
                                    .name = (const char *)op->data,
                                    .name_length = op->data_length});
}

static enum error end_open(struct transaction *transaction, const char *path, size_t length,
                           uint64_t zxid)
{
    uint8_t key[TABLE_KEY_MAX], value[8];
    enum error error =
        table_remove(transaction, TABLE_ACCESS, key_of(key, MARK_OPEN, path, length));

    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_OK : error;
    bytes_put_u64(value, zxid);
    return table_put(transaction, TABLE_ACCESS, last_end_key,
                     (struct bytes){.data = value, .length = sizeof value});
}

enum error unfinished_finish(struct transaction *transaction, const char *path, size_t length,
                             uint64_t zxid)
{
    struct unfinished mark;

    enum error error = unfinished_get(transaction, path, length, &mark);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_OK : error;
    error = put(transaction, MARK_FINISHED, &mark);
    return error != ERROR_OK ? error : end_open(transaction, path, length, zxid);
}

enum error unfinished_forget(struct transaction *transaction, const char *path, size_t length,
                             uint64_t zxid)
{
    uint8_t key[TABLE_KEY_MAX];
    enum error error =
        table_remove(transaction, TABLE_ACCESS, key_of(key, MARK_FINISHED, path, length));

    return error != ERROR_OK && error != ERROR_MISSING ? error
                                                       : end_open(transaction, path, length, zxid);
}

// ---- Checkpoints --------------------------------------------------------------------------------

bool unfinished_row_is(struct bytes key)
{
    return key.length > 0 && memchr(letters, *(const uint8_t *)key.data, sizeof letters) != NULL;
}

bool unfinished_row_plausible(struct bytes key, struct bytes value)
{
    uint8_t bytes[TABLE_KEY_MAX];
    struct unfinished mark;

    enum mark_state state = begins(key, last_end_key) ? MARK_OPEN : MARK_FINISHED;
    if (key.length == last_end_key.length)
        return state == MARK_OPEN && value.length == 8;
    if (decode(value, &mark) != ERROR_OK ||
        path_validate(mark.path, mark.path_length, FORMAT_21, NULL) != ERROR_OK)
        return false;
    struct bytes expected = key_of(bytes, state, mark.path, mark.path_length);
    return key.length == expected.length && begins(key, expected);
}
