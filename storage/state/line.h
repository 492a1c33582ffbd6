// SPDX-License-Identifier: Apache-2.0
// The children of a znode as a lock queue. Private to storage/.
#pragma once

#include "storage/state/places.h"
#include "storage/state/sessions.h"

// Finds the entries ahead of `place`, which need not exist, in the queue with the znode id `line`.
// See view_place_ahead.
enum error line_look(struct transaction *transaction, uint64_t line, const struct place_name *place,
                     uint32_t most, struct place_ahead *ahead);
// Returns whether a new child of this znode gets its number from line_next_number instead of the
// counter.
static inline bool line_is_past_counter(const struct tree *tree, const struct node *line)
{
    return line->creates == PLACE_NUMBER_MAX && tree->position->format >= FORMAT_19;
}
// Sets *number to one more than the highest number of a child, but at least to PLACE_NUMBER_MAX.
// Errors: TOO_MANY_NODES (PLACE_FOREIGN_MAX, or ten digits are used up).
enum error line_next_number(struct transaction *transaction, uint64_t line, uint64_t *number);
// A sequential name can begin like an entry's name, as "member-1-" does, and line_next_number
// misses the last ten digits of such names. If `name` is one, this raises *number above the numbers
// of all names with the same mark. Errors: as line_next_number.
enum error line_pass_marked(struct transaction *transaction, uint64_t line, const char *name,
                            size_t length, uint64_t *number);
// Checks that the entry may join the queue. Errors: LOCK_DIFFERS (a semaphore and a lock would be
// mixed, or the numbers of slots differ), TOO_MANY_NODES.
enum error line_admit(struct transaction *transaction, uint64_t line,
                      const struct place_name *place);

// Finds the entry with this token. Errors: LOCK_LOST, CORRUPT.
enum error place_find(struct transaction *transaction, uint64_t token, struct spot *spot,
                      struct owned_row *row);
// Executes OP_ENTER; like operation_execute.
enum error place_enter(struct tree *tree, const struct op *op, const struct stamp *stamp,
                       struct op_result *result);
