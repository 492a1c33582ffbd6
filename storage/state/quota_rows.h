// SPDX-License-Identifier: Apache-2.0
// How quotas are kept. Private to storage/.
//
// TABLE_ACCESS: 'q', path -> record. In the key each '/' is a 0, which no name has, so that all below a path stands directly behind
// it: since none is inside another, the last quota that is not behind a path is the one that covers it, if any does.
#pragma once

#include "storage/state/quota.h"
#include "storage/state/tree.h"

// To be called before a change of a znode that there is, or will be: how many more there are at the path, and bytes. Errors:
// QUOTA_EXCEEDED, unless tree->quotas.deferred is set.
enum error quota_note(struct tree *tree, const char *path, size_t length, int nodes, int64_t bytes);
// Ends the deferral, and judges the changes that were noted during it. A subtree may end at its
// limit or at its usage before the command, whichever is more; znodes and bytes count separately.
// Returns the first operation from which a subtree stayed above that, or UINT32_MAX if all fit.
uint32_t quota_judge(struct tree *tree);
// Operations PUT, DELETE and COUNT; like operation_execute.
enum error quota_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                         struct op_result *result);
// Rows that are loaded.
bool quota_row_is(struct bytes key);
bool quota_row_plausible(struct bytes key, struct bytes value);
