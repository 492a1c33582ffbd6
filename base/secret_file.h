// SPDX-License-Identifier: Apache-2.0
// Reads small files that hold secrets, without leaving a copy in memory. Refuses a file that all
// users can read or write.
#pragma once

#include <stddef.h>

// Reads up to `size` bytes. Returns NULL on success, otherwise the reason, for use in a message
// that names the file.
const char *secret_file_read(const char *path, char *into, size_t size, size_t *length);
