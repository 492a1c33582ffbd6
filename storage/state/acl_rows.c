// SPDX-License-Identifier: Apache-2.0
// A list is found by its hash and then compared, because a client can construct two lists with the
// same hash. The second of them is not shared.
#include "storage/state/acl_rows.h"

#include <string.h>

#include "storage/state/access.h"

enum { ID_BYTES = 4, COUNT_BYTES = 8, HASH_BYTES = 16 };

static struct bytes id_key(uint8_t key[ID_BYTES], uint32_t id)
{
    bytes_put_u32(key, __builtin_bswap32(id)); // big-endian
    return (struct bytes){key, ID_BYTES};
}

static struct bytes hash_key(uint8_t key[HASH_BYTES], struct acl acl)
{
    struct hash128 hash = hash128(acl.data, acl.length, 0);

    bytes_put_u64(key, hash.low);
    bytes_put_u64(key + 8, hash.high);
    return (struct bytes){key, HASH_BYTES};
}

static enum error read_row(struct transaction *transaction, uint32_t id, uint64_t *znodes,
                           struct acl *acl)
{
    uint8_t key[ID_BYTES];
    struct bytes value;

    enum error error = table_get(transaction, TABLE_ACL, id_key(key, id), &value);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_CORRUPT : error;
    if (value.length <= COUNT_BYTES)
        return ERROR_CORRUPT;
    *znodes = bytes_get_u64(value.data);
    *acl = (struct acl){(const uint8_t *)value.data + COUNT_BYTES, value.length - COUNT_BYTES};
    return ERROR_OK;
}

static enum error write_row(struct tree *tree, uint32_t id, uint64_t znodes, struct acl acl)
{
    struct buffer *row = &tree->row;
    uint8_t key[ID_BYTES];

    buffer_clear(row);
    buffer_u64(row, znodes);
    buffer_append(row, acl.data, acl.length);
    return table_put(tree->transaction, TABLE_ACL, id_key(key, id),
                     (struct bytes){row->data, row->length});
}

enum error acl_read(struct transaction *transaction, uint32_t id, struct acl *acl)
{
    uint64_t znodes;

    *acl = (struct acl){0};
    return id == ACL_ALL ? ERROR_OK : read_row(transaction, id, &znodes, acl);
}

enum error acl_check(struct transaction *transaction, uint32_t id,
                     const struct principal *principal, const char *path, size_t length,
                     uint32_t permissions)
{
    struct acl acl;
    enum error error = acl_read(transaction, id, &acl);

    if (error != ERROR_OK || acl_permits(acl, principal, path, length, permissions))
        return error;
    return principal_refusal(principal);
}

// Looks up the id for a hash. Returns MISSING if there is none.
static enum error find_hash(struct transaction *transaction, struct bytes key, uint32_t *id)
{
    struct bytes value;
    enum error error = table_get(transaction, TABLE_ACL, key, &value);

    if (error == ERROR_OK && value.length != ID_BYTES)
        return ERROR_CORRUPT;
    if (error == ERROR_OK)
        *id = bytes_get_u32(value.data);
    return error;
}

// Takes the low 32 bits of `next_id`. They repeat after 2^32 ids, so this skips ids that are in
// use.
static enum error choose_id(struct tree *tree, uint32_t *id)
{
    uint8_t key[ID_BYTES];
    struct bytes value;
    enum error error;

    do {
        *id = (uint32_t)tree->position->next_id++;
        error = table_get(tree->transaction, TABLE_ACL, id_key(key, *id), &value);
    } while (error == ERROR_OK || *id <= ACL_READ);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static enum error add(struct tree *tree, struct acl acl, bool shared, struct bytes hash,
                      uint32_t *id)
{
    uint8_t value[ID_BYTES];
    enum error error = choose_id(tree, id);

    if (error == ERROR_OK)
        error = write_row(tree, *id, 1, acl);
    if (error != ERROR_OK || !shared)
        return error;
    bytes_put_u32(value, *id);
    return table_put(tree->transaction, TABLE_ACL, hash, (struct bytes){value, sizeof value});
}

enum error acl_hold(struct tree *tree, struct acl acl, uint32_t *id)
{
    uint8_t key[HASH_BYTES];
    struct acl found = {0};
    uint64_t znodes = 0;

    *id = ACL_ALL;
    if (acl.length == 0)
        return ERROR_OK;
    struct bytes hash = hash_key(key, acl);
    enum error error = find_hash(tree->transaction, hash, id);
    bool known = error == ERROR_OK;
    if (known)
        error = read_row(tree->transaction, *id, &znodes, &found);
    if (error != ERROR_OK && error != ERROR_MISSING)
        return error;
    if (known && found.length == acl.length && memcmp(found.data, acl.data, acl.length) == 0)
        return write_row(tree, *id, znodes + 1, found);
    return add(tree, acl, !known, hash, id);
}

static enum error remove_row(struct tree *tree, uint32_t id, struct acl acl)
{
    uint8_t key[ID_BYTES], hash[HASH_BYTES];
    struct bytes by_hash = hash_key(hash, acl);
    uint32_t found = id;

    enum error error = find_hash(tree->transaction, by_hash, &found);
    if (error == ERROR_OK && found == id)
        error = table_remove(tree->transaction, TABLE_ACL, by_hash);
    if (error == ERROR_OK || error == ERROR_MISSING)
        error = table_remove(tree->transaction, TABLE_ACL, id_key(key, id));
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

enum error acl_release(struct tree *tree, uint32_t id)
{
    uint64_t znodes;
    struct acl acl;

    if (id <= ACL_READ)
        return ERROR_OK;
    enum error error = read_row(tree->transaction, id, &znodes, &acl);
    if (error != ERROR_OK)
        return error;
    return znodes > 1 ? write_row(tree, id, znodes - 1, acl) : remove_row(tree, id, acl);
}

enum error acl_make_initial(struct tree *tree)
{
    const struct acl_words readers = {PERMISSION_READ, "world", 5, "anyone", 6};
    struct buffer list = {0};
    const char *reason;

    acl_add(&list, &readers, NULL, &reason);
    enum error error = write_row(tree, ACL_READ, 0, (struct acl){list.data, list.length});
    buffer_deinit(&list);
    return error;
}

enum error acl_any(struct transaction *transaction, bool *any)
{
    uint64_t rows = 0;
    enum error error = table_count(transaction, TABLE_ACL, &rows);

    *any = rows > 1;
    return error;
}

bool acl_row_plausible(struct bytes key, struct bytes value, uint64_t *znodes)
{
    if (key.length == HASH_BYTES)
        return value.length == ID_BYTES;
    if (key.length != ID_BYTES || value.length <= COUNT_BYTES)
        return false;
    *znodes += bytes_get_u64(value.data);
    return acl_plausible(
        (struct acl){(const uint8_t *)value.data + COUNT_BYTES, value.length - COUNT_BYTES});
}
