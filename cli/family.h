// SPDX-License-Identifier: Apache-2.0
// All that a command has started: its process group, and who has left that, as what timeout(1) or a shell with job control starts does.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"

struct family {
    pid_t group;          // of the command; the caller sets it
    pid_t head;           // whose descendants count
    bool whole;           // false: nobody counts but the group
    struct buffer spared; // pids that do not count, nor what is below them
    // Variables that the command was given: who has both counts, wherever he stands. NULL: nobody does for that.
    const char *marks[2];
};

// Before the command starts: children that this process has by then are spared. If it is `whole`, this process is given all orphans from now on.
void family_init(struct family *family, bool whole);
void family_deinit(struct family *family);
void family_spare(struct family *family, pid_t pid);
// Whether there is anybody in the group, zombies included.
bool family_has_group(const struct family *family);
// Returns whether there is anybody, also such as may not be signalled. 0 is no signal, and only asks.
bool family_signal(const struct family *family, int number);
