// SPDX-License-Identifier: Apache-2.0
// Stores copies as directories. A leaf is a file. A parent is a directory, with its value in
// FILE_VALUE. Two files at the top contain JSON lines. FILE_LISTS has the access lists. FILE_RECORD
// marks an export: it has the data that plain files cannot represent, and its last line says
// whether the export was finished. A directory that is read may contain exports at any depth.
//
// A directory is mixed if it had unrelated files before its first export, and still has some. The
// last line of FILE_RECORD then says "mixed", and each znode that an export wrote has a line.
#pragma once

#include "cli/copy/copy.h"

#define FILE_VALUE  ".value"
#define FILE_LISTS  ".acl"
#define FILE_RECORD ".curlew"

// Reads a directory into `copy`. With `all`, it also reads the files that name_is_left_out matches.
// Of a file with more than `most` bytes, it notes only the size, as `unread`.
enum status copy_read_directory(const char *directory, bool all, size_t most, struct copy *copy);

// Counts or removes the files in a directory that are not in a copy. Ignores names that
// name_is_left_out matches.
struct surplus {
    const struct copy *copy;
    const char *directory;
    bool whole;   // also count the contents of surplus directories
    bool removes; // requires `whole`
    size_t count;
    size_t shared;              // files that are also in the copy
    bool exported;              // the directory has FILE_RECORD
    const struct copy *written; // the znodes that earlier exports wrote; NULL: unknown
    size_t foreign;             // surplus files that are not among those; links do not count
};
bool copy_find_surplus(struct surplus *surplus);
bool copy_write_directory(const struct copy *copy, const char *directory, bool deletes, bool mixed);

// ---- Names (copy_names.c) -----------------------------------------------------------------------

// Returns whether a file with this name belongs to git, an editor or the system.
bool name_is_left_out(const char *name);
// Returns whether the name is FILE_VALUE, FILE_LISTS or FILE_RECORD.
bool name_is_own(const char *name);
// Returns the relative file name for an item's path: "" or "/a/b". The caller frees it.
char *name_encode(const char *path);
// Returns whether the encoded path is within the length limits for file names and paths.
bool name_fits(const char *path);

struct entry {
    const char *name;
    char *file; // `name`, prefixed with its directory
    char *path; // the path of its item
};
// Calls `visit` for each entry of the directory, until it fails. `path` is that of the directory's
// item. Outside an export, every %XX in a name is decoded.
enum status name_each(const char *directory, const char *path, bool exported,
                      enum status (*visit)(void *context, const struct entry *entry),
                      void *context);
