// SPDX-License-Identifier: Apache-2.0
// Opens a backup that the command line names: a file, or "-" for standard input. A pipe is
// copied to an unlinked temporary file, because a checkpoint is read more than once.
#pragma once

#include "storage/durable/checkpoint.h"

struct backup_source {
    struct disk *disk;
    char path[4096];    // path to open on `disk`
    const char *called; // name for messages
    int spooled;        // descriptor of the temporary file; -1: none
};

bool backup_is_directory(const char *name);
// Opens the backup `name`. Errors: USAGE (including a directory), MISSING, IO, DISK_FULL, or
// CORRUPT for another kind of file, with a message.
// Ownership: call backup_source_close, even after an error.
enum error backup_source_open(const char *name, struct backup_source *source,
                              struct failure *failure);
void backup_source_close(struct backup_source *source);
