// SPDX-License-Identifier: Apache-2.0
// The rows of sessions and of what they own, and the operations on them. Private to storage/.
//
// TABLE_SESSION: id (8 bytes, big-endian) -> record. TABLE_EPHEMERAL: session (8, big-endian), node id
// (8, big-endian) -> ids of the node's grandparent and parent (8 each), path; ids grow, so a session's rows
// stand in the order of creation. A place without a session has a row under its token.
#pragma once

#include "storage/state/session.h"
#include "storage/state/tree.h"

enum {
    SESSION_RECORD_BYTES = 100, // without name and address
    SESSION_RECORD_MAX = SESSION_RECORD_BYTES + SESSION_NAME_MAX + SESSION_ADDRESS_MAX,
};

// Whether the command's actor exists, who asks may use it with this proof, and no later connection has taken it over than
// the command came by. Errors: SESSION_EXPIRED, SESSION_DENIED.
enum error session_check(struct transaction *transaction, const struct command *command,
                         const struct principal *asker);
// Whether the session may own so much more, `most` in all (0: any): it goes in one transaction. Errors:
// TOO_MANY_NODES.
enum error session_admit(struct transaction *transaction, uint64_t id, uint32_t work,
                         uint32_t most);
// Adds to what a session owns, which exists; both may wrap.
enum error session_count(struct transaction *transaction, uint64_t id, uint32_t nodes,
                         uint32_t work);
// Adds the row of what a session owns, or of a place that has none and is its own owner, and removes it. Errors:
// CORRUPT (there is no such row).
enum error owned_add(struct transaction *transaction, uint64_t owner, const struct spot *parent,
                     const struct node *node, const char *path, size_t length);
enum error owned_remove(struct transaction *transaction, uint64_t owner, uint64_t node);
// Counts a new ephemeral in its session, or forgets one that was deleted by itself.
enum error session_own(struct transaction *transaction, const struct spot *parent,
                       const struct node *node, const char *path, size_t length,
                       const struct principal *asker);
enum error session_disown(struct transaction *transaction, const struct node *node,
                          const char *path, size_t length);
// The first node that this one owns: its path in *row. MISSING when there is none.
struct owned_row {
    uint64_t owner;
    uint64_t grandparent; // ids
    uint64_t parent;
    uint64_t node;
    const char *path; // borrowed as rows are
    size_t length;
};
enum error owned_first(struct transaction *transaction, uint64_t owner, struct owned_row *row);
// The row after that of this node, whichever owner it has.
enum error owned_after(struct transaction *transaction, uint64_t owner, uint64_t node,
                       struct owned_row *row);
// Opens a session as OP_SESSION_OPEN does, with what `op` says of its binding. Errors: BAD_ARGUMENTS, SESSIONS_FULL;
// then nothing has changed.
enum error session_open(struct tree *tree, const struct session_op *op, const struct stamp *stamp);
// Executes an operation on a session; like operation_execute.
enum error session_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                           struct op_result *result);

// Rows that are loaded. Errors: CORRUPT.
enum error session_decode(struct bytes key, struct bytes value, struct session_info *info);
bool ephemeral_row_plausible(struct bytes key, struct bytes value);
