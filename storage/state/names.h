// SPDX-License-Identifier: Apache-2.0
// The names of znodes as keys of TABLE_NODE, and children in the byte order of their names. Private
// to storage/.
//
// A key holds an id and at most NAME_PIECE_BYTES of a name. A longer name (format 19) is cut into
// pieces. Each piece but the last has a row of its own, a *stem*:
//
//     id, piece, one zero byte -> id of the stem (8 bytes, big-endian)
//
// The first piece is keyed by the parent's id, and each further piece by the id of the stem before
// it. The last piece keys the znode's row, just as a short name does. Names with the same beginning
// share their stems, and a stem is removed with its last name. So no two names have the same key,
// and a depth-first walk meets the names in byte order. A stem's key is longer than any znode's.
#pragma once

#include "storage/command/path.h"
#include "storage/db/tables.h"

enum {
    NAME_PIECE_BYTES = ZNODE_NAME_MAX,
    NAME_STEMS_MAX = (ZNODE_LONG_NAME_MAX - 1) / NAME_PIECE_BYTES,
    NODE_KEY_MAX = 8 + NAME_PIECE_BYTES,
    STEM_KEY_BYTES = NODE_KEY_MAX + 1,
};

// Returns how many stems lead to a name of that length. Each adds one to the node_work of creating
// or deleting the znode, so that a transaction's limit also bounds its rows and its history.
static inline uint32_t name_stems(size_t length)
{
    return length > NAME_PIECE_BYTES ? (uint32_t)((length - 1) / NAME_PIECE_BYTES) : 0;
}
// Returns name_stems for the last component of a path.
uint32_t path_stems(const char *path, size_t length);

// Finds the id with which the key of a name's znode begins: that of its last stem, or `parent` if
// the name is short. Errors: MISSING (the znode does not exist), CORRUPT.
enum error stems_find(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t length, uint64_t *id);
// Like stems_find, but adds the missing stems. They take their ids from *next_id.
enum error stems_make(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t length, uint64_t *next_id, uint64_t *id);
// Removes the stems that no other name needs. Requires that the znode's row was removed.
enum error stems_drop(struct transaction *transaction, uint64_t parent, const char *name,
                      size_t length);
// Reads the id from a row whose key has STEM_KEY_BYTES. Errors: CORRUPT.
enum error stem_decode(struct bytes key, struct bytes value, uint64_t *id);

// A position among the children of a znode. It uses the transaction's cursor of TABLE_NODE.
struct children {
    struct row row;   // of the child
    const char *name; // valid as long as the row, and until the next move
    size_t length;
    // Private:
    struct transaction *transaction;
    unsigned depth;                   // how many stems lead to the row
    uint64_t ids[1 + NAME_STEMS_MAX]; // of the parent and these stems
    char text[ZNODE_LONG_NAME_MAX];   // the pieces of these stems
};

// Errors of all moves: MISSING (there is no such child), CORRUPT.
// Moves to the first child whose name is greater than `after`, which may be empty or any bytes.
enum error children_after(struct children *children, struct transaction *transaction,
                          uint64_t parent, const char *after, size_t length);
// Moves to the last child whose name is less than `before`, which has at most NAME_PIECE_BYTES.
enum error children_before(struct children *children, struct transaction *transaction,
                           uint64_t parent, const char *before, size_t length);
enum error children_next(struct children *children);
enum error children_previous(struct children *children);
