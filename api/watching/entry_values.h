// SPDX-License-Identifier: Apache-2.0
// Finds out whether a label of a lock, or an address of a group, has changed. The stat cannot show
// this, because a renewal may set the same value again.
#pragma once

#include "api/request.h"

// What a poll remembers from one check to the next. Zero it.
struct entry_values {
    bool known;
    uint64_t digest;
};

// Compares the values of the entries below the request's path with those at the zxid `since`. If
// the history does not have the old value of an entry that was set later, that entry differs.
// Requires that no child was created or deleted after `since`. Errors: CORRUPT.
enum error entry_values_differ(struct entry_values *values, const struct request *request,
                               struct view *view, uint64_t since, bool *differs);
