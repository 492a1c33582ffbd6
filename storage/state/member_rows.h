// SPDX-License-Identifier: Apache-2.0
// The rows of members and the operations on them. Private to storage/.
//
// TABLE_MEMBER: 0 -> assigned numbers; 1, node (2 bytes, big-endian) -> member; 2, address ->
// invitation; 3, departures (4, big-endian) -> freed number.
#pragma once

#include "storage/state/members.h"
#include "storage/state/tree.h"

// Errors: CORRUPT.
enum error member_rows_read(struct transaction *transaction, const struct state_position *position,
                            struct members *members);
// Executes an operation on members; like operation_execute.
enum error member_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                          struct op_result *result);
// Sets *left to whether the node with this number has left, so that its commands have no effect.
enum error member_has_left(struct transaction *transaction, uint16_t node, bool *left);
// Validates a row from a checkpoint.
bool member_row_plausible(struct bytes key, struct bytes value);
