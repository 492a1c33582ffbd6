// SPDX-License-Identifier: Apache-2.0
// Recognises the files that people mistake for a backup.
#pragma once

#include <stddef.h>

enum { FILE_KIND_BYTES = 512 }; // enough of a file's beginning to recognise it

// Returns what the file is and what to do, as the end of a sentence that begins with "it is".
// Returns NULL for a backup and for an unknown kind.
const char *file_kind(const char *head, size_t length);
