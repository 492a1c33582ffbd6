// SPDX-License-Identifier: Apache-2.0
// Reads the operator's certificates, keys and secrets, and reads them again when they change.
//
// Any call on a file can block for ever, for example on a dead NFS mount. So each file has a thread
// of its own, which does nothing else. The loader's thread passes their copies to the users of the
// files, within a second of a change, and logs a warning if a file does not answer. Its users keep
// the last copy until it does. Such a file, and one that its user refuses, count in reloads.h.
#pragma once

#include "base/failure.h"
#include "base/files/small_file.h"

enum { LOADER_PATHS = 4 };

struct loader;

// Files that are used together.
struct loader_use {
    const char *paths[LOADER_PATHS]; // NULL: none
    // Checks the files, which are in the order of `paths` and borrowed for the call, and puts them
    // into use. It must not block or call the loader. Thread: the caller's, then the loader's.
    enum error (*take)(void *context, const struct small_file files[LOADER_PATHS],
                       struct failure *failure);
    void *context;
    // The error to log if `take` has refused changed files for a second. Shorter refusals are
    // normal while the files are replaced one by one. NULL: the files are read only once.
    const char *refusal;
};

// Starts no thread until there is a file.
struct loader *loader_new(void);
// Waits for the files, and returns the result of `take`. After a success, `take` is called again
// for each change until loader_stop. If `loader` is NULL, the calling thread reads the files, once.
enum error loader_add(struct loader *loader, const struct loader_use *use, struct failure *failure);
// Sets a function that the loader's thread calls several times a second, even while files hang.
// The rules of `take` apply.
void loader_set_tick(struct loader *loader, void (*tick)(void *context), void *context);
// Frees the loader without waiting for any file. No callback runs afterwards. NULL is allowed.
void loader_stop(struct loader *loader);
