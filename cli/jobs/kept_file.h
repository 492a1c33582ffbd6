// SPDX-License-Identifier: Apache-2.0
// The file of `curlew watch --into`, opened for one update. The watching process (the agent) writes
// the new text to the file, and then runs the user's command.
//
// An empty file `.NAME.curlew` beside it, the mark, records that the command has not yet succeeded
// for the file's text. An agent also locks the mark during an update, so agents that share a file
// update it one at a time.
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "base/bytes.h"

struct kept_file {
    const char *name;    // as the user gave it; borrowed
    char path[PATH_MAX]; // `name`, with symbolic links resolved
    int mark;            // open and locked; -1: the mark cannot be created or opened
    bool was_marked;     // an earlier update has left the mark
    bool has_old;        // the file exists and could be read
    struct buffer old;   // its text before the update
};

enum kept_file_state {
    KEPT_FILE_OPEN,
    KEPT_FILE_BUSY,   // another agent is updating it
    KEPT_FILE_FAILED, // the reason is on standard error
};

// Creates and locks the mark, and reads the file. Call kept_file_close only after KEPT_FILE_OPEN.
enum kept_file_state kept_file_open(struct kept_file *file, const char *name);
// Flushes the mark, then writes and flushes the text. The file keeps its owner, mode and extended
// attributes, as far as permissions allow. It is replaced atomically if possible, and otherwise
// written in place. Returns false after reporting an error.
bool kept_file_write(const struct kept_file *file, const struct buffer *text);
// Unlocks the mark. Also removes it, unless the command still has to run (`owed`).
void kept_file_close(struct kept_file *file, bool owed);
