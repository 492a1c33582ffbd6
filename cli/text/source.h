// SPDX-License-Identifier: Apache-2.0
// Reads a value that the command line names: a literal text, `@FILE`, or `-` or `@-` for standard
// input.
#pragma once

#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"

// Appends the value, or nothing if `source` is NULL. Returns false after reporting an error.
bool source_read(const char *source, struct buffer *into);
// Writes the buffer, which may be empty, to the file. Returns whether it wrote everything.
bool source_copy(const struct buffer *from, FILE *to);
// Reads a whole file of at most 64 MiB. Returns false after reporting an error.
bool source_read_file(const char *name, struct buffer *into);
