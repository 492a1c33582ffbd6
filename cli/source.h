// SPDX-License-Identifier: Apache-2.0
// Bytes that the command line names: a text, `@FILE`, or `-` and `@-` for standard input.
#pragma once

#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"

// NULL is no bytes. False: a sentence has said why they cannot be read.
bool source_read(const char *source, struct buffer *into);
// Returns whether all of it was written, perhaps nothing.
bool source_copy(const struct buffer *from, FILE *to);
// Reads standard input to its end, however much it is: of many values.
bool source_read_lines(struct buffer *into);
// Reads a whole file.
bool source_read_file(const char *name, struct buffer *into);
