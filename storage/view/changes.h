// SPDX-License-Identifier: Apache-2.0
// Reads the history of changes for watchers.
#pragma once

#include "storage/state/history.h"
#include "storage/view/view.h"

// Visits the changes with a zxid above `after`, in order, until `visit` returns false. Some may be
// missing if `after` is below view_history_start. The visitor may use the view, but not to read or
// search a history: those functions share its cursor or buffer. Errors: CORRUPT.
typedef bool (*change_visit)(void *context, const struct change *change);
enum error view_changes(struct view *view, uint64_t after, change_visit visit, void *context);
// Sets *last to the highest zxid up to `zxid` that has changes in the history, or to 0. Errors:
// CORRUPT.
enum error view_last_change(struct view *view, uint64_t zxid, uint64_t *last);
// Raises *after, so that the changes after it and up to zxid `last` are stored in about `bytes`.
// The oldest zxid of that range can have any size. Errors: CORRUPT.
enum error view_changes_back(struct view *view, uint64_t last, size_t bytes, uint64_t *after);
// Returns the zxid after which the history is complete.
uint64_t view_history_start(struct view *view);
