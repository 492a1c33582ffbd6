// SPDX-License-Identifier: Apache-2.0
// The bookkeeping for each change of a row: the transaction's digest, size and undo log. It does
// not depend on LMDB. Private to the implementations of tables.h, which also declares
// transaction_mark, transaction_release and transaction_rollback.
#pragma once

#include "storage/db/tables.h"

// Call this before a row is put or removed. `before` is its value, or NULL if the row does not
// exist.
void undo_row_changes(struct transaction *transaction, enum table table, struct bytes key,
                      const struct bytes *before);
// Call this after a row was put.
void undo_row_added(struct transaction *transaction, enum table table, struct bytes key,
                    struct bytes value);

// Appends one change to `undo`.
void undo_remember(struct buffer *undo, enum table table, struct bytes key,
                   const struct bytes *before);
// Undoes all changes in `undo`, newest first. Errors: those of table_put, and CORRUPT if a row to
// be removed is missing.
enum error undo_all(struct transaction *transaction, struct buffer *undo);
