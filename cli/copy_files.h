// SPDX-License-Identifier: Apache-2.0
// Copies as directories. A leaf is a file. A parent is a directory, with its value in FILE_VALUE.
// Two files at the top have JSON lines: FILE_LISTS has the access lists. FILE_RECORD marks an
// export: it has what no file can hold, and its last line says whether the export was finished.
// An export may lie anywhere in a directory that is read.
#pragma once

#include "cli/copy.h"

#define FILE_VALUE  ".value"
#define FILE_LISTS  ".acl"
#define FILE_RECORD ".curlew"

// `all`: no file is left out for its name.
enum status copy_read_directory(const char *directory, bool all, struct copy *copy);

// The files of a directory that a copy does not have. Names that are left out do not count.
struct surplus {
    const struct copy *copy;
    const char *directory;
    bool whole;   // count what is in directories, too
    bool removes; // requires `whole`
    size_t count;
    size_t shared; // files that the copy has
    bool exported; // the directory has FILE_RECORD
};
bool copy_find_surplus(struct surplus *surplus);
bool copy_write_directory(const struct copy *copy, const char *directory, bool deletes);

// ---- Names (copy_names.c) ------------------------------------------------------------------------

// Whether a file belongs to git, an editor or the system.
bool name_is_left_out(const char *name);
// Whether it is one of the three above.
bool name_is_own(const char *name);
// The relative file name of an item's path: "" or "/a/b". Free it.
char *name_encode(const char *path);
// Whether every file system can have that name.
bool name_fits(const char *path);

struct entry {
    const char *name;
    char *file; // with the name of its directory
    char *path; // of its item
};
// Visits the entries of the directory of an item, until `visit` fails. Outside an export, every
// %XX in a name is decoded.
enum status name_each(const char *directory, const char *path, bool exported,
                      enum status (*visit)(void *context, const struct entry *entry),
                      void *context);
