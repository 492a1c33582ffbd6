// SPDX-License-Identifier: Apache-2.0
// Finds and reads the facts that an export keeps beside its files: FILE_RECORD and FILE_LISTS.
#pragma once

#include "cli/copy/copy.h"

// The two files of one directory. The strings are owned. A zeroed struct has no files.
struct facts {
    char *directory;
    char *part;   // the file or folder that is read, relative to `directory`: "" or "/a/b"
    char *record; // NULL: none
    char *lists;  // NULL: none
};

// Returns whether the directory is mixed (see copy_files.h). Then `written`, which must be empty,
// has an item for each znode that an export wrote. The caller releases it in both cases.
bool facts_read_mixed(const char *directory, struct copy *written);
// Returns the facts in a directory.
struct facts facts_in(const char *directory);
// Returns the facts of the nearest export above a file or directory. With `warns`, it names the
// files that it finds on the way but must not use.
struct facts facts_above(const char *name, bool warns);
// Applies the facts to the item at `path` and its descendants, which must have been read. Lines of
// FILE_LISTS without a file become strays of the copy.
enum status facts_apply(const struct facts *facts, struct copy *copy, const char *path);
void facts_deinit(struct facts *facts);
