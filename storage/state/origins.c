// SPDX-License-Identifier: Apache-2.0
// An origin's record: u64 boot, u64 next sequence number.
#include "storage/state/origins.h"

enum { ORIGIN_KEY_BYTES = 2, ORIGIN_BYTES = 16 };

static struct bytes origin_key(uint8_t key[ORIGIN_KEY_BYTES], uint16_t node)
{
    key[0] = (uint8_t)(node >> 8);
    key[1] = (uint8_t)node;
    return (struct bytes){.data = key, .length = ORIGIN_KEY_BYTES};
}

enum error origin_read(struct transaction *transaction, uint16_t node, struct progress *progress)
{
    uint8_t key[ORIGIN_KEY_BYTES];
    struct bytes value;

    *progress = (struct progress){0};
    enum error error = table_get(transaction, TABLE_ORIGIN, origin_key(key, node), &value);
    if (error == ERROR_MISSING)
        return ERROR_OK;
    if (error != ERROR_OK)
        return error;
    if (value.length != ORIGIN_BYTES)
        return ERROR_CORRUPT;
    progress->boot = bytes_get_u64(value.data);
    progress->next = bytes_get_u64((const uint8_t *)value.data + 8);
    return ERROR_OK;
}

void executed_note(struct executed *executed, uint8_t table, const uint8_t *key, size_t key_length,
                   const uint8_t *value, size_t value_length)
{
    if (table != TABLE_ORIGIN || key_length != ORIGIN_KEY_BYTES || value_length != ORIGIN_BYTES ||
        executed->count == sizeof executed->by / sizeof executed->by[0])
        return;
    executed->by[executed->count++] = (struct executed_by){.node = (uint16_t)(key[0] << 8 | key[1]),
                                                           .boot = bytes_get_u64(value),
                                                           .next = bytes_get_u64(value + 8)};
}

enum error origin_write(struct transaction *transaction, uint16_t node,
                        const struct progress *progress)
{
    uint8_t key[ORIGIN_KEY_BYTES], value[ORIGIN_BYTES];

    bytes_put_u64(value, progress->boot);
    bytes_put_u64(value + 8, progress->next);
    return table_put(transaction, TABLE_ORIGIN, origin_key(key, node),
                     (struct bytes){value, sizeof value});
}

enum error origin_begin(struct transaction *transaction, uint16_t node, uint64_t boot)
{
    return origin_write(transaction, node, &(struct progress){.boot = boot});
}
