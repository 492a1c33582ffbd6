// SPDX-License-Identifier: Apache-2.0
// The operation HISTORY_ERASE, for a secret that was stored by mistake. Private to storage/.
//
// ERASE_VALUES keeps the changes, so no watcher misses an event. ERASE_CHANGES drops them as if the
// histories were full, so a watcher that has not read them is reset. The znodes do not change.
//
// One command is one step: it searches the histories from their start, and stops with RESULT_MORE
// after about `limit` rows. The state stores no progress. The sender repeats the command instead.
#pragma once

#include "storage/state/tree.h"

// Executes one step; like operation_execute.
enum error erase_execute(struct tree *tree, const struct op *op, struct op_result *result);
// Returns whether an encoded result is from a step that must be repeated.
bool erase_is_unfinished(const struct blob *encoded);
