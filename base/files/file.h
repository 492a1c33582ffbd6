// SPDX-License-Identifier: Apache-2.0
// Replaces files atomically and durably: a *draft* is written beside the file, and then renamed.
// A function that returns false leaves the reason in errno.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

// Writes all bytes at the current offset.
[[nodiscard]] bool file_write(int fd, const void *bytes, size_t length);
// Makes the name of a new file durable. Succeeds if its directory may not be read, or the file
// system cannot flush one.
[[nodiscard]] bool file_flush_name(const char *path);
// Flushes the draft, which is open as `fd`, and renames it to `path` durably. If only the last
// flush fails, the file has its new name.
[[nodiscard]] bool file_commit(int fd, const char *draft, const char *path);
// Replaces or creates the file, with the owner, group and mode of `like`. It replaces a symbolic
// link too, instead of following it.
[[nodiscard]] bool file_replace(const char *path, const void *bytes, size_t length,
                                const struct stat *like);
