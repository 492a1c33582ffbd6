// SPDX-License-Identifier: Apache-2.0
// The rows of unfinished.h. Private to storage/.
//
// TABLE_ACCESS:
// - 'm', the path with a final slash -> an open mark: u64 czxid, u64 mzxid, path, name. The key of
//   a long path has its beginning and its hash.
// - 'e', the same -> a finished mark.
// - 'm' -> u64: the zxid at which a mark ended last.
#pragma once

#include "storage/command/command.h"
#include "storage/db/tables.h"
#include "storage/state/unfinished.h"

// Reads the open mark at exactly this path. Errors: MISSING, CORRUPT.
enum error unfinished_get(struct transaction *transaction, const char *path, size_t length,
                          struct unfinished *mark);
// Visits the marks above and at a path, and then those below it. Errors: CORRUPT.
enum error unfinished_search(struct transaction *transaction, enum mark_state state,
                             const char *path, size_t length, unfinished_visit visit,
                             void *context);
// Gives 0 if no mark has ended yet.
enum error unfinished_last_end(struct transaction *transaction, uint64_t *zxid);

// Sets a mark at the op's path, with its data as the name. An earlier mark there keeps its czxid.
enum error unfinished_set(struct transaction *transaction, const struct op *op, uint64_t zxid);
// Finishes the open mark at this path, if there is one.
enum error unfinished_finish(struct transaction *transaction, const char *path, size_t length,
                             uint64_t zxid);
// Removes both marks of a znode that is deleted.
enum error unfinished_forget(struct transaction *transaction, const char *path, size_t length,
                             uint64_t zxid);

// These recognise and validate a row from a checkpoint.
bool unfinished_row_is(struct bytes key);
bool unfinished_row_plausible(struct bytes key, struct bytes value);
