// SPDX-License-Identifier: Apache-2.0
// Deadlines in log time: the rows of TABLE_DUE. A key is the kind (1 byte), the deadline (8,
// big-endian) and the id of the item that expires. So each kind forms its own list, sorted by
// deadline. Private to storage/.
#pragma once

#include "storage/state/tree.h"

enum due_kind {
    DUE_KEY = 1,       // 16 bytes of hash -> nothing (keys.c)
    DUE_CONTAINER = 2, // znode id (8, big-endian) -> path
    DUE_TTL = 3,       // as DUE_CONTAINER
    DUE_TOKEN = 4,     // token (8, big-endian) -> user (access_rows.h)
};
enum { DUE_PREFIX_BYTES = 9, DUE_ID_KEY_BYTES = DUE_PREFIX_BYTES + 8 };

// `kind` is the enum znode_kind of a container or TTL znode.
struct bytes node_due_key(uint8_t key[DUE_ID_KEY_BYTES], uint8_t kind, uint64_t deadline_us,
                          uint64_t id);

// Returns whether a znode has a row in the table: it is a container or TTL znode without children.
// A container must also have had a child, so that its creator has time to use it.
bool due_is_waiting(const struct node *node);
// Returns whether a user has claimed the container of a lock or group (container.h). It keeps its
// row in the table.
bool due_is_claimed(const struct node *node);
// Returns whether OP_REAP may delete a znode. Before format 20 it also deletes a claimed container.
bool due_has_expired(const struct node *node, uint64_t log_time_us, uint32_t format);
// These add or remove the znode's row, keyed by node->due_us. They do nothing unless due_is_waiting
// is true.
enum error due_add(struct transaction *transaction, const struct node *node, const char *path,
                   size_t length);
enum error due_remove(struct transaction *transaction, const struct node *node);
bool due_row_plausible(struct bytes key, struct bytes value);
