// SPDX-License-Identifier: Apache-2.0
// The rows of members and the operations on them. Private to storage/.
//
// TABLE_MEMBER: 0 -> numbers given; 1, node (2 bytes, big-endian) -> member; 2, address -> invitation.
#pragma once

#include "storage/state/members.h"
#include "storage/state/tree.h"

// Executes an operation on members; like operation_execute.
enum error member_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                          struct op_result *result);
// Whether a node of this number has left, so that its commands have no effect.
enum error member_has_left(struct transaction *transaction, uint16_t node, bool *left);
// From now on, commands of the node with a lower start number have no effect. In execute.c.
enum error origin_begin(struct transaction *transaction, uint16_t node, uint64_t boot);
// A row that is loaded.
bool member_row_plausible(struct bytes key, struct bytes value);
