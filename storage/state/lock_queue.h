// SPDX-License-Identifier: Apache-2.0
// The children of a znode as a lock queue. Private to storage/.
#pragma once

#include "storage/state/lock_entries.h"
#include "storage/state/sessions.h"

// Finds the entries ahead of `entry`, which need not exist, in the queue with the znode id `queue`.
// See view_lock_entry_ahead.
enum error lock_queue_find_ahead(struct transaction *transaction, uint64_t queue,
                                 const struct lock_entry_name *entry, uint32_t most,
                                 struct lock_entry_ahead *ahead);
// Returns whether a new child of this znode gets its number from lock_queue_next_number instead of
// the counter.
static inline bool lock_queue_is_past_counter(const struct tree *tree, const struct node *queue)
{
    return queue->creates == LOCK_ENTRY_NUMBER_MAX && tree->position->format >= FORMAT_19;
}
// Sets *number to one more than the highest number of a child, but at least to
// LOCK_ENTRY_NUMBER_MAX. Errors: TOO_MANY_NODES (LOCK_ENTRY_FOREIGN_MAX, or ten digits are used
// up).
enum error lock_queue_next_number(struct transaction *transaction, uint64_t queue,
                                  uint64_t *number);
// A sequential name can begin like an entry's name, as "member-1-" does, and lock_queue_next_number
// misses the last ten digits of such names. If `name` is one, this raises *number above the numbers
// of all names with the same mark. Errors: as lock_queue_next_number.
enum error lock_queue_pass_marked(struct transaction *transaction, uint64_t queue, const char *name,
                                  size_t length, uint64_t *number);
// Checks that the entry may join the queue. Errors: LOCK_DIFFERS (a semaphore and a lock would be
// mixed, or the numbers of slots differ), TOO_MANY_NODES.
enum error lock_queue_admit(struct transaction *transaction, uint64_t queue,
                            const struct lock_entry_name *entry);

// Finds the entry with this token. Errors: LOCK_LOST, CORRUPT.
enum error lock_entry_find(struct transaction *transaction, uint64_t token, struct spot *spot,
                           struct owned_row *row);
// Executes OP_ENTER; like operation_execute.
enum error lock_entry_enter(struct tree *tree, const struct op *op, const struct stamp *stamp,
                            struct op_result *result);
