// SPDX-License-Identifier: Apache-2.0
// The descendants of a command: its process group, and processes that have left the group, such as
// those started by timeout(1) or a shell with job control.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"

struct descendants {
    pid_t group;          // the command's process group; the caller sets it
    pid_t head;           // the process whose descendants are tracked
    bool whole;           // false: track only the process group
    struct buffer spared; // pids that are excluded, with their descendants
    // Two of the command's environment variables. A process that has both counts as a descendant,
    // whatever its parent is. NULL: do not search by environment.
    const char *marks[2];
};

// Call this before the command starts. Existing children of this process are excluded. With
// `whole`, this process becomes a subreaper and inherits all orphaned descendants.
void descendants_init(struct descendants *descendants, bool whole);
void descendants_deinit(struct descendants *descendants);
void descendants_spare(struct descendants *descendants, pid_t pid);
// Returns whether the process group has any process, including zombies.
bool descendants_has_group(const struct descendants *descendants);
// Signals all descendants. Returns whether there are any, including those that it may not signal.
// Signal 0 only checks.
bool descendants_signal(const struct descendants *descendants, int number);
