// SPDX-License-Identifier: Apache-2.0
// Uses flock, not fcntl: an flock belongs to the open file, so a second lock in the same process is
// refused too.
#include "base/files/directory_lock.h"

#include <errno.h>
#include <sys/file.h>
#include <time.h>

enum {
    TRIES = 6,
    PAUSE_MS = 50,
};

enum error directory_lock_try(int descriptor)
{
    const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000L};

    for (int try = 1; flock(descriptor, LOCK_EX | LOCK_NB) != 0; try++) {
        if (errno != EWOULDBLOCK && errno != EINTR)
            return ERROR_IO;
        if (try == TRIES)
            return ERROR_LOCKED;
        nanosleep(&pause, NULL);
    }
    return ERROR_OK;
}
