// SPDX-License-Identifier: Apache-2.0
// The rows of quotas. Private to storage/.
//
// TABLE_ACCESS: 'q', path -> record. In the key, each '/' becomes a zero byte, which no name
// contains. So the descendants of a path sort directly after it. Quotas do not nest, so only the
// last quota at or before a path can cover it.
#pragma once

#include "storage/state/quota.h"
#include "storage/state/tree.h"

// Builds the key for a path. A path that is too long for a key is truncated.
struct bytes quota_key(uint8_t key[TABLE_KEY_MAX], const char *path, size_t length);
// `mark` receives the last path that was counted, and may be NULL. Errors: CORRUPT.
enum error quota_decode(const struct row *row, struct quota *quota, struct buffer *mark);
// Reads the quota that covers a path. Errors: MISSING, CORRUPT.
enum error quota_find(struct transaction *transaction, const char *path, size_t length,
                      struct quota *quota, struct buffer *mark);

// Adds `nodes` and `bytes`, which may be negative, to the usage of the quota that covers the path.
// Call it before the znode changes. Errors: QUOTA_EXCEEDED, unless tree->quotas.deferred is set.
enum error quota_note(struct tree *tree, const char *path, size_t length, int nodes, int64_t bytes);
// Ends the deferral, and checks the changes made during it. A subtree may end at its limit or at
// its usage before the command, whichever is more; znodes and bytes count separately. Returns the
// first operation from which a subtree stayed above that, or UINT32_MAX if all fit.
uint32_t quota_judge(struct tree *tree);
// Executes QUOTA_PUT, QUOTA_DELETE or QUOTA_COUNT; like operation_execute.
enum error quota_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                         struct op_result *result);
// These recognise and validate a quota's row from a checkpoint.
bool quota_row_is(struct bytes key);
bool quota_row_plausible(struct bytes key, struct bytes value);
