// SPDX-License-Identifier: Apache-2.0
// The file of `curlew watch --into`, for the time of one update.
//
// The empty file `.NAME.curlew` beside it is the mark: the command has not yet succeeded for the
// file's text. An agent also locks the mark during an update, so agents of one file take turns.
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "base/bytes.h"

struct kept_file {
    const char *name;    // as the user gave it; borrowed
    char path[PATH_MAX]; // where its links lead
    int mark;            // open and locked; -1: no mark can be made
    bool was_marked;     // an earlier update has left the mark
    bool has_old;        // the file exists and could be read
    struct buffer old;   // its text before the update
};

enum kept_file_state {
    KEPT_FILE_OPEN,
    KEPT_FILE_BUSY,   // another agent is updating it
    KEPT_FILE_FAILED, // the reason is on standard error
};

// Makes and locks the mark, and reads the file. Call kept_file_close only after KEPT_FILE_OPEN.
enum kept_file_state kept_file_open(struct kept_file *file, const char *name);
// Puts the mark and then the text on the disk. The file keeps its owner, mode and extended
// attributes. It is replaced atomically if that is possible, and otherwise written in place.
// False: the reason is on standard error.
bool kept_file_write(const struct kept_file *file, const struct buffer *text);
// Removes the mark, unless the command is still `owed`.
void kept_file_close(struct kept_file *file, bool owed);
