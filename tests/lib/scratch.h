// SPDX-License-Identifier: Apache-2.0
// Temporary directories for the files of one test: in /dev/shm if it has enough space, otherwise in
// /tmp. $TMPDIR overrides both, unless its path is too long for the buffers of the tests.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/assert.h"

enum { SCRATCH_PATH_MAX = 64 };
#define SCRATCH_ROOM (UINT64_C(1) << 30) // enough for several concurrent tests

// Returns whether `directory` is writable and has so many bytes free. A write to a mapped file
// kills the process if the tmpfs is full, and Docker gives a container only 64 MB.
static inline bool scratch_fits(const char *directory, uint64_t bytes)
{
    struct statvfs room;

    return access(directory, W_OK | X_OK) == 0 && statvfs(directory, &room) == 0 &&
           (uint64_t)room.f_bavail * room.f_frsize >= bytes;
}

// Creates an empty directory and stores its name in `path`. The caller must remove it.
static inline void scratch_make(char path[static SCRATCH_PATH_MAX])
{
    static const char name[] = "/curlew-test-XXXXXX";
    const char *top = getenv("TMPDIR");

    if (top == NULL || top[0] == '\0' || strlen(top) + sizeof name > SCRATCH_PATH_MAX)
        top = scratch_fits("/dev/shm", SCRATCH_ROOM) ? "/dev/shm" : "/tmp";
    int length = snprintf(path, SCRATCH_PATH_MAX, "%s%s", top, name);
    ASSERT(length > 0 && length < SCRATCH_PATH_MAX);
    ASSERT(mkdtemp(path) != NULL);
}
