// SPDX-License-Identifier: Apache-2.0
// The rows of users and tokens, and the operations on them. Private to storage/.
//
// Numbers are big-endian. TABLE_ACCESS:
//   'u', user id (8 bytes)          -> user
//   'n', name                       -> user id (8)
//   's', certificate subject        -> user id (8)
//   'g', user id (8)                -> logins; format 20, only if the user has some
//   'i', login                      -> user id (8)
//   't', user id (8), token id (8)  -> token
//   'h', hash                       -> user id (8), token id (8)
// TABLE_DUE:
//   DUE_TOKEN, deadline (8), token id (8) -> user id (8)
#pragma once

#include "storage/state/access.h"
#include "storage/state/due.h"
#include "storage/state/tree.h"

struct bytes token_due_key(uint8_t key[DUE_ID_KEY_BYTES], uint64_t deadline_us, uint64_t token);

// These read one user or token. The results point into the tables: see struct transaction. Errors:
// NOT_FOUND, CORRUPT.
enum error user_read(struct transaction *transaction, uint64_t id, struct user *user);
enum error user_find(struct transaction *transaction, const char *name, size_t length,
                     struct user *user);
enum error user_find_subject(struct transaction *transaction, const char *subject, size_t length,
                             struct user *user);
enum error user_find_login(struct transaction *transaction, struct login login, struct user *user);
enum error token_read(struct transaction *transaction, uint64_t user, uint64_t id,
                      struct token *token);
enum error token_find(struct transaction *transaction, const uint8_t *hash, struct token *token);
// Reads the first user whose name sorts after `after`.
enum error user_next(struct transaction *transaction, const char *after, size_t length,
                     struct user *user);
// Reads a user's logins, which can be none. Errors: CORRUPT.
enum error logins_read(struct transaction *transaction, uint64_t user, struct logins *logins);
// Reads the user's first token with an id above `after`.
enum error token_next(struct transaction *transaction, uint64_t user, uint64_t after,
                      struct token *token);

// These update all rows of one user or one token. The user functions do not touch tokens or logins,
// and the token functions do not touch the user. user_write removes the row of the user's former
// subject.
enum error user_write(struct transaction *transaction, const struct user *user);
enum error user_remove(struct transaction *transaction, const struct user *user);
enum error token_add(struct transaction *transaction, const struct token *token);
enum error token_remove(struct transaction *transaction, const struct token *token);
// Replaces a user's logins. Requires that `logins` does not point into the tables, and that no
// other user has one of them.
enum error logins_write(struct transaction *transaction, uint64_t user, struct logins logins);
// Removes the tokens of all users, and updates their token counts.
enum error tokens_remove_all(struct transaction *transaction);

// These validate a row from a checkpoint. *user is set to whether it is a user's record.
bool access_row_plausible(struct bytes key, struct bytes value, bool *user);
bool access_due_plausible(struct bytes key, struct bytes value);

// Like view_principal, but in any transaction.
enum error principal_read(struct transaction *transaction, const struct requester *requester,
                          struct principal *principal);

// Executes an operation on users or tokens; like operation_execute.
enum error access_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                          struct op_result *result);
