// SPDX-License-Identifier: Apache-2.0
// A copy of a whole file of at most 16 MiB. It may hold a secret, such as a key or a token.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

#include "base/failure.h"

#define SMALL_FILE_DIRECTORY                                                                       \
    "it is a directory, not a regular file; name the file itself, and check the source of a "      \
    "bind mount, because Docker creates a directory if that is missing"

struct small_file {
    const char *path;    // borrowed
    const char *problem; // why it could not be read, for a message that names the file; or NULL
    int cause;           // errno, if a system call has failed
    char *bytes;         // followed by a NUL; NULL if there is a problem
    size_t length;
    struct stat status; // from before the read, so that a change during the read is noticed
};

// Reads a regular file. Blocks for as long as its file system does.
struct small_file small_file_read(const char *path);
// Reads `fd` to its end, and closes it. It may be a pipe. For -1, the problem is the current errno.
struct small_file small_file_take(const char *path, int fd);
// Turns `problem` into an error. Errors: MISSING, IO, with a message.
[[nodiscard]] enum error small_file_error(const struct small_file *file, struct failure *failure);
// Returns whether the file must be read again: it has changed, or could not be read. May block too.
bool small_file_is_stale(const struct small_file *file);
// Returns `problem`, or else a reason if all users can read or write the file, or else NULL.
const char *small_file_secret_problem(const struct small_file *file);
// Overwrites and frees the bytes.
void small_file_deinit(struct small_file *file);
