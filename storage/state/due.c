// SPDX-License-Identifier: Apache-2.0
// The deadlines of containers and TTL znodes. Changes of the tree update them, and the leader reads
// them.
#include "storage/state/due.h"

#include "storage/command/container.h"

struct bytes node_due_key(uint8_t key[DUE_ID_KEY_BYTES], uint8_t kind, uint64_t deadline_us,
                          uint64_t id)
{
    key[0] = kind == ZNODE_TTL ? DUE_TTL : DUE_CONTAINER;
    bytes_put_u64_be(key + 1, deadline_us);
    bytes_put_u64_be(key + DUE_PREFIX_BYTES, id);
    return (struct bytes){.data = key, .length = DUE_ID_KEY_BYTES};
}

bool due_is_waiting(const struct node *node)
{
    return node->num_children == 0 &&
           (node->kind == ZNODE_TTL || (node->kind == ZNODE_CONTAINER && node->creates > 0));
}

bool due_is_claimed(const struct node *node)
{
    return container_is_claimed(node->kind, node->ttl_ms, node->version, node->aversion);
}

// The leader proposes nothing for a claimed container. But an access list can arrive between its
// check and its proposal, and does not change the mzxid that the proposal names.
bool due_has_expired(const struct node *node, uint64_t log_time_us, uint32_t format)
{
    if (format >= FORMAT_20 && due_is_claimed(node))
        return false;
    return due_is_waiting(node) && node->due_us <= log_time_us;
}

enum error due_add(struct transaction *transaction, const struct node *node, const char *path,
                   size_t length)
{
    uint8_t key[DUE_ID_KEY_BYTES];

    if (!due_is_waiting(node))
        return ERROR_OK;
    return table_put(transaction, TABLE_DUE, node_due_key(key, node->kind, node->due_us, node->id),
                     (struct bytes){path, length});
}

enum error due_remove(struct transaction *transaction, const struct node *node)
{
    uint8_t key[DUE_ID_KEY_BYTES];

    if (!due_is_waiting(node))
        return ERROR_OK;
    enum error error =
        table_remove(transaction, TABLE_DUE, node_due_key(key, node->kind, node->due_us, node->id));
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

bool due_row_plausible(struct bytes key, struct bytes value)
{
    if (key.length != DUE_ID_KEY_BYTES || value.length < 2 || value.length > ZNODE_PATH_MAX)
        return false;
    uint8_t kind = *(const uint8_t *)key.data;
    return (kind == DUE_CONTAINER || kind == DUE_TTL) && *(const char *)value.data == '/';
}
