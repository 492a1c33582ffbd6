// SPDX-License-Identifier: Apache-2.0
// Reads the marks of unfinished changes.
#pragma once

#include "storage/state/unfinished.h"
#include "storage/view/view.h"

// Visits the marks above and at a path, and then those below it. Errors: CORRUPT.
enum error view_marks(struct view *view, enum mark_state state, const char *path, size_t length,
                      unfinished_visit visit, void *context);
// Finds the first of these marks that is open. Errors: MISSING, CORRUPT.
enum error view_first_unfinished(struct view *view, const char *path, size_t length,
                                 struct unfinished *mark);
// Finds the zxid at which a mark ended last, on any path. Gives 0 if none has.
enum error view_last_finish(struct view *view, uint64_t *zxid);
