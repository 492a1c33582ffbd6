// SPDX-License-Identifier: Apache-2.0
// Reads a whole file of settings, or one of /proc.
#pragma once

#include <stddef.h>

#include "base/failure.h"

// Reads a regular file of less than 1 MiB, and appends a NUL. `length` may be NULL. Errors:
// MISSING, IO, with a message; *text is then NULL. Ownership: free.
enum error text_file_read(const char *path, char **text, size_t *length, struct failure *failure);
