// SPDX-License-Identifier: Apache-2.0
// The children of a znode as a line of places. Private to storage/.
#pragma once

#include "storage/state/places.h"
#include "storage/state/sessions.h"

// Who is in front of a place, which need not exist, in the line with that node id; as view_place_ahead.
enum error line_look(struct transaction *transaction, uint64_t line, const struct place_name *place,
                     uint32_t most, struct place_ahead *ahead);
// Whether a new child of this znode gets its number from line_next_number instead of the counter.
static inline bool line_is_past_counter(const struct tree *tree, const struct node *line)
{
    return line->creates == PLACE_NUMBER_MAX && tree->position->format >= FORMAT_19;
}
// One more than the highest number of a child, and at least PLACE_NUMBER_MAX.
// Errors: TOO_MANY_NODES (PLACE_FOREIGN_MAX, or ten digits are used up).
enum error line_next_number(struct transaction *transaction, uint64_t line, uint64_t *number);
// A sequential name can begin like an entry's, as "member-1-" does, and line_next_number overlooks the last ten digits of such
// names. For one of them, this raises *number above all its kin. Errors: as line_next_number.
enum error line_pass_marked(struct transaction *transaction, uint64_t line, const char *name,
                            size_t length, uint64_t *number);
// Whether a place may stand in the line. Errors: LOCK_DIFFERS (others count slots, or another number of them),
// TOO_MANY_NODES.
enum error line_admit(struct transaction *transaction, uint64_t line,
                      const struct place_name *place);

// The place with that token. Errors: LOCK_LOST, CORRUPT.
enum error place_find(struct transaction *transaction, uint64_t token, struct spot *spot,
                      struct owned_row *row);
// Executes OP_ENTER; like operation_execute.
enum error place_enter(struct tree *tree, const struct op *op, const struct stamp *stamp,
                       struct op_result *result);
