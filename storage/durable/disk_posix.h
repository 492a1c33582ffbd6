// SPDX-License-Identifier: Apache-2.0
// The real file system below one data directory.
#pragma once

#include "base/failure.h"
#include "storage/durable/disk.h"

// Creates the directory (mode 0700) if it is absent, opens it, and locks it against other
// processes. The lock is an flock on the directory and on its file "lock". It is retried for
// 250 ms, because the kernel may release a killed owner's lock late. Errors, described in
// `failure`: LOCKED, FOREIGN (the directory holds only unrelated files; nothing was changed), IO.
// Ownership: disk_posix_close.
enum error disk_posix_open(const char *directory, struct disk **disk, struct failure *failure);
// The check of disk_posix_open that refuses a directory with only unrelated files, such as /etc.
// Changes nothing. Errors: FOREIGN, IO, with a message.
enum error disk_posix_refuse_other_files(const char *directory, struct failure *failure);
// Releases the lock; NULL is allowed. All files must be closed.
void disk_posix_close(struct disk *disk);

// Returns a disk whose names are ordinary paths, for reading a backup. It locks nothing. Ownership:
// disk_posix_close.
struct disk *disk_posix_anywhere(void);
