// SPDX-License-Identifier: Apache-2.0
// Writes the service's files of settings. A symbolic link to such a file stays.
#pragma once

#include <stddef.h>
#include <sys/stat.h>

#include "base/failure.h"

// Replaces or creates the file, atomically and durably. It keeps its owner and mode; a new one, and
// its directory if that is missing, can be read by all. Errors: IO, with a message.
enum error text_file_replace(const char *path, const void *text, size_t length,
                             struct failure *failure);
// The same, but the file gets the owner, group and mode of `like`.
enum error text_file_replace_as(const char *path, const void *text, size_t length,
                                const struct stat *like, struct failure *failure);
