// SPDX-License-Identifier: Apache-2.0
// Stems of long names, and the walk through them. Every stem's id is greater than the id in its
// key.
#include "storage/state/names.h"

#include <string.h>

#include "base/assert.h"

_Static_assert((int)STEM_KEY_BYTES <= (int)TABLE_KEY_MAX, "a piece fits into a key");

// ---- Stems -------------------------------------------------------------------------------------

uint32_t path_stems(const char *path, size_t length)
{
    if (length <= NAME_PIECE_BYTES)
        return 0;
    const char *name = (const char *)memrchr(path, '/', length) + 1;
    return name_stems(length - (size_t)(name - path));
}

static struct bytes piece_key(uint8_t key[STEM_KEY_BYTES], uint64_t id, const char *piece,
                              size_t length)
{
    ASSERT(length <= NAME_PIECE_BYTES);
    bytes_put_u64_be(key, id);
    if (length > 0)
        memcpy(key + 8, piece, length);
    return (struct bytes){.data = key, .length = 8 + length};
}

// Builds the smallest key that is greater than the piece's own. For a whole piece, this is its
// stem's key.
static struct bytes key_after(uint8_t key[STEM_KEY_BYTES], uint64_t id, const char *piece,
                              size_t length)
{
    struct bytes after = piece_key(key, id, piece, length);

    key[after.length++] = 0;
    return after;
}

static struct bytes stem_key(uint8_t key[STEM_KEY_BYTES], uint64_t id, const char *name,
                             unsigned depth)
{
    return key_after(key, id, name + (size_t)depth * NAME_PIECE_BYTES, NAME_PIECE_BYTES);
}

enum error stem_decode(struct bytes key, struct bytes value, uint64_t *id)
{
    if (value.length != 8 || ((const uint8_t *)key.data)[NODE_KEY_MAX] != 0)
        return ERROR_CORRUPT;
    *id = bytes_get_u64_be(value.data);
    return *id > bytes_get_u64_be(key.data) ? ERROR_OK : ERROR_CORRUPT;
}

// Follows a name's stems from ids[0], the parent, as far as they exist. *depth counts them.
static enum error follow(struct transaction *transaction, const char *name, size_t length,
                         uint64_t ids[1 + NAME_STEMS_MAX], unsigned *depth)
{
    uint8_t bytes[STEM_KEY_BYTES];
    struct bytes value;

    for (*depth = 0; *depth < name_stems(length); ++*depth) {
        if (*depth == NAME_STEMS_MAX)
            return ERROR_MISSING;
        struct bytes key = stem_key(bytes, ids[*depth], name, *depth);
        enum error error = table_get(transaction, TABLE_NODE, key, &value);
        if (error == ERROR_OK)
            error = stem_decode(key, value, &ids[*depth + 1]);
        if (error != ERROR_OK)
            return error;
    }
    return ERROR_OK;
}

enum error stems_find(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t length, uint64_t *id)
{
    uint64_t ids[1 + NAME_STEMS_MAX];
    unsigned depth;

    ids[0] = parent;
    enum error error = follow(transaction, name, length, ids, &depth);
    *id = ids[depth];
    return error;
}

enum error stems_make(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t length, uint64_t *next_id, uint64_t *id)
{
    uint8_t key[STEM_KEY_BYTES], value[8];
    uint64_t ids[1 + NAME_STEMS_MAX];
    unsigned depth;

    ASSERT(length <= ZNODE_LONG_NAME_MAX);
    ids[0] = parent;
    enum error error = follow(transaction, name, length, ids, &depth);
    if (error == ERROR_MISSING)
        error = ERROR_OK;
    for (; error == ERROR_OK && depth < name_stems(length); depth++) {
        ids[depth + 1] = (*next_id)++;
        bytes_put_u64_be(value, ids[depth + 1]);
        error = table_put(transaction, TABLE_NODE, stem_key(key, ids[depth], name, depth),
                          (struct bytes){value, sizeof value});
    }
    *id = ids[depth];
    return error;
}

// Finds the first row whose key begins with the id. If there is none, it may find a later row.
static enum error seek_id(struct transaction *transaction, uint64_t id, struct row *row)
{
    uint8_t key[STEM_KEY_BYTES];

    return table_seek(transaction, TABLE_NODE, piece_key(key, id, NULL, 0), row);
}

enum error stems_drop(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t length)
{
    uint8_t key[STEM_KEY_BYTES];
    uint64_t ids[1 + NAME_STEMS_MAX];
    unsigned depth;
    struct row row;

    ids[0] = parent;
    enum error error = follow(transaction, name, length, ids, &depth);
    while (error == ERROR_OK && depth > 0) {
        error = seek_id(transaction, ids[depth], &row);
        if (error == ERROR_OK && bytes_get_u64_be(row.key.data) == ids[depth])
            return ERROR_OK;
        if (error != ERROR_OK && error != ERROR_MISSING)
            return error;
        depth--;
        error = table_remove(transaction, TABLE_NODE, stem_key(key, ids[depth], name, depth));
    }
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

// ---- Children ----------------------------------------------------------------------------------

// Moves to the first or last row below the stem in children->row.
static enum error enter_stem(struct children *children, bool backwards)
{
    struct row *row = &children->row;
    uint8_t key[STEM_KEY_BYTES];
    uint64_t id;

    if (children->depth == NAME_STEMS_MAX || stem_decode(row->key, row->value, &id) != ERROR_OK)
        return ERROR_CORRUPT;
    memcpy(children->text + (size_t)children->depth * NAME_PIECE_BYTES,
           (const char *)row->key.data + 8, NAME_PIECE_BYTES);
    children->ids[++children->depth] = id;
    if (!backwards)
        return seek_id(children->transaction, id, row);
    return table_before(children->transaction, TABLE_NODE, piece_key(key, id + 1, NULL, 0), row);
}

// Moves to the row after or before the stem that was entered last.
static enum error leave_stem(struct children *children, bool backwards)
{
    uint8_t bytes[STEM_KEY_BYTES];
    unsigned depth = --children->depth;
    struct bytes key = stem_key(bytes, children->ids[depth], children->text, depth);

    if (backwards)
        return table_before(children->transaction, TABLE_NODE, key, &children->row);
    bytes[NODE_KEY_MAX] = 1;
    return table_seek(children->transaction, TABLE_NODE, key, &children->row);
}

static enum error take_name(struct children *children)
{
    size_t start = (size_t)children->depth * NAME_PIECE_BYTES;
    size_t length = children->row.key.length - 8;

    children->name = (const char *)children->row.key.data + 8;
    children->length = start + length;
    if (start == 0)
        return ERROR_OK;
    if (children->length > ZNODE_LONG_NAME_MAX)
        return ERROR_CORRUPT;
    memcpy(children->text + start, children->name, length);
    children->name = children->text;
    return ERROR_OK;
}

// Continues a cursor move, which returned `error`, in the same direction until the row is a child.
static enum error settle(struct children *children, enum error error, bool backwards)
{
    const struct bytes *key = &children->row.key;

    while (error == ERROR_OK || error == ERROR_MISSING) {
        bool inside =
            error == ERROR_OK && bytes_get_u64_be(key->data) == children->ids[children->depth];
        if (inside && key->length != STEM_KEY_BYTES)
            return take_name(children);
        if (!inside && children->depth == 0)
            return ERROR_MISSING;
        error = inside ? enter_stem(children, backwards) : leave_stem(children, backwards);
    }
    return error;
}

enum error children_after(struct children *children, struct transaction *transaction,
                          uint64_t parent, const char *after, size_t length)
{
    uint8_t bytes[STEM_KEY_BYTES];

    children->transaction = transaction;
    children->ids[0] = parent;
    enum error error = follow(transaction, after, length, children->ids, &children->depth);
    if (error != ERROR_OK && error != ERROR_MISSING)
        return error;
    size_t start = (size_t)children->depth * NAME_PIECE_BYTES;
    if (start > 0) {
        memcpy(children->text, after, start);
        after += start;
        length -= start;
    }
    // If more than a piece is left, it has no stem. So no name lies between the piece and the rest.
    struct bytes key = key_after(bytes, children->ids[children->depth], after,
                                 length < NAME_PIECE_BYTES ? length : NAME_PIECE_BYTES);
    return settle(children, table_seek(transaction, TABLE_NODE, key, &children->row), false);
}

enum error children_before(struct children *children, struct transaction *transaction,
                           uint64_t parent, const char *before, size_t length)
{
    uint8_t bytes[STEM_KEY_BYTES];
    struct bytes key = piece_key(bytes, parent, before, length);

    children->transaction = transaction;
    children->ids[0] = parent;
    children->depth = 0;
    return settle(children, table_before(transaction, TABLE_NODE, key, &children->row), true);
}

enum error children_next(struct children *children)
{
    return settle(children, table_next(children->transaction, TABLE_NODE, &children->row), false);
}

enum error children_previous(struct children *children)
{
    return settle(children, table_previous(children->transaction, TABLE_NODE, &children->row),
                  true);
}
