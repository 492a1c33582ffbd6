// SPDX-License-Identifier: Apache-2.0
// The rules of the operations: first the preconditions, with errors in ZooKeeper's order, then the
// change. An operation checks its preconditions before it changes anything, so a failed one leaves
// no trace. The exception is QUOTA_EXCEEDED, after which the caller must roll back. Private to
// storage/.
#pragma once

#include "storage/state/tree.h"

// Executes one op at the stamp's zxid. The result's path is borrowed from the op or the tree's
// scratch buffer. Returns the error for the client, and also stores it in result->error. IO,
// DISK_FULL and CORRUPT are not for the client: they are fatal for this replica.
enum error operation_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                             struct op_result *result);
// Returns whether an error of operation_execute is fatal for this replica.
bool operation_error_is_fatal(enum error error);
