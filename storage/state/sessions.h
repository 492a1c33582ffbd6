// SPDX-License-Identifier: Apache-2.0
// The rows of sessions and their ephemerals, and the operations on them. Private to storage/.
//
// TABLE_SESSION: id (8 bytes, big-endian) -> record. TABLE_EPHEMERAL: session (8, big-endian),
// znode id (8, big-endian) -> ids of the znode's grandparent and parent (8 each), path. Ids grow,
// so a session's rows are in the order of creation. A lock entry without a session has a row under
// its token.
#pragma once

#include "storage/state/session.h"
#include "storage/state/tree.h"

enum {
    SESSION_RECORD_BYTES = 100, // without name and address
    SESSION_RECORD_MAX = SESSION_RECORD_BYTES + SESSION_NAME_MAX + SESSION_ADDRESS_MAX,
};

enum { SESSION_KEY_BYTES = 8, EPHEMERAL_KEY_BYTES = 16, ANCESTORS_BYTES = 16 };

struct bytes session_key(uint8_t key[SESSION_KEY_BYTES], uint64_t id);
struct bytes ephemeral_key(uint8_t key[EPHEMERAL_KEY_BYTES], uint64_t session, uint64_t node);
// Errors: SESSION_EXPIRED (no session has this id), CORRUPT.
enum error session_read(struct transaction *transaction, uint64_t id, struct session_info *info);

// Checks that the command's session exists, that the proof matches, and that the requester may use
// the session. Also checks that no newer connection has taken it over (`tenure`). Errors:
// SESSION_EXPIRED, SESSION_DENIED.
enum error session_check(struct transaction *transaction, const struct command *command,
                         const struct principal *principal);
// Checks that the session may own `work` more, up to a total of `most` (0: no limit). The limit
// exists because one transaction deletes all its ephemerals. Errors: TOO_MANY_NODES.
enum error session_admit(struct transaction *transaction, uint64_t id, uint32_t work,
                         uint32_t most);
// Adds to the ephemeral count and the work of an existing session. Both wrap, so they can subtract
// too.
enum error session_count(struct transaction *transaction, uint64_t id, uint32_t nodes,
                         uint32_t work);
// These add and remove a row of TABLE_EPHEMERAL. `owner` is a session, or the token of a lock entry
// without one. Errors: CORRUPT (the row to remove is missing).
enum error owned_add(struct transaction *transaction, uint64_t owner, const struct spot *parent,
                     const struct node *node, const char *path, size_t length);
enum error owned_remove(struct transaction *transaction, uint64_t owner, uint64_t node);
// These add a new ephemeral to its session, and remove one that is deleted before the session ends.
enum error session_own(struct transaction *transaction, const struct spot *parent,
                       const struct node *node, const char *path, size_t length,
                       const struct principal *principal);
enum error session_disown(struct transaction *transaction, const struct node *node,
                          const char *path, size_t length);
// A row of TABLE_EPHEMERAL. owned_first reads an owner's first row, or returns MISSING if it has
// none.
struct owned_row {
    uint64_t owner;
    uint64_t grandparent; // znode id, as are the next two
    uint64_t parent;
    uint64_t node;
    const char *path; // points into the tables
    size_t length;
};
enum error owned_first(struct transaction *transaction, uint64_t owner, struct owned_row *row);
// Reads the row after the given one, even if it has another owner.
enum error owned_after(struct transaction *transaction, uint64_t owner, uint64_t node,
                       struct owned_row *row);
// Opens a session as OP_SESSION_OPEN does, with the binding in `op`. Errors: NO_AUTH,
// UNAUTHENTICATED, BAD_ARGUMENTS, SESSIONS_FULL; nothing has changed then.
enum error session_open(struct tree *tree, const struct session_op *op, const struct stamp *stamp);
// Executes an operation on a session; like operation_execute.
enum error session_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                           struct op_result *result);

// These decode and validate rows from a checkpoint. Errors: CORRUPT.
enum error session_decode(struct bytes key, struct bytes value, struct session_info *info);
bool ephemeral_row_plausible(struct bytes key, struct bytes value);
