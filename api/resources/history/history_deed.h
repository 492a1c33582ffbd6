// SPDX-License-Identifier: Apache-2.0
// A *deed* is what a user sees as one change: one transaction, or one *run* of deletions. The
// summary and the undo both use this rule.
//
// Clients delete a subtree in many transactions. A run ends with a transaction that only deletes a
// subtree, including its top. An earlier transaction belongs to the run if it has the same user,
// only deletes below that top, and is at most RUN_GAP_MS older than the next one. The run begins
// after the last other change below the top. Changes elsewhere and those of expiring znodes do not
// count.
#pragma once

#include "storage/view/history.h"

enum { RUN_GAP_MS = 5000 };

// Zero it first.
struct deed {
    uint64_t first, last; // zxids
    uint64_t time_ms;     // of `first`
    const char *path;     // the common ancestor of its changes
    const char *user;
    uint32_t path_length, user_length;
    uint32_t created, changed, deleted;
    bool deletes_path;
};

static inline uint32_t deed_size(const struct deed *deed)
{
    return deed->created + deed->changed + deed->deleted;
}

// Returns whether a transaction at this time is recent enough to join the run.
static inline bool deed_is_close(const struct deed *run, uint64_t time_ms)
{
    return time_ms + RUN_GAP_MS >= run->time_ms;
}

// Adds a change of the same transaction. The deed borrows the path and user of its first change.
void deed_add(struct deed *deed, const struct history_change *change);
// Returns whether the transaction can be the end of a run.
bool deed_ends_run(const struct deed *deed);
// Adds an earlier transaction to the run. Returns false if it does not belong there.
bool deed_extend(struct deed *run, const struct deed *earlier);
