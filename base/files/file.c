// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "base/files/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/memory.h"

bool file_write(int fd, const void *bytes, size_t length)
{
    for (size_t at = 0; at < length;) {
        ssize_t more = write(fd, (const char *)bytes + at, length - at);
        if (more < 0 && errno != EINTR)
            return false;
        at += more > 0 ? (size_t)more : 0;
    }
    return true;
}

bool file_flush_name(const char *path)
{
    char *copy = memory_string(path);
    int directory = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    free(copy);
    if (directory < 0)
        return errno == EACCES;
    bool flushed = fsync(directory) == 0 || errno == EINVAL;
    close(directory);
    return flushed;
}

bool file_commit(int fd, const char *draft, const char *path)
{
    return fsync(fd) == 0 && rename(draft, path) == 0 && file_flush_name(path);
}

bool file_replace(const char *path, const void *bytes, size_t length, const struct stat *like)
{
    char *draft = memory_format("%s.XXXXXX", path);
    int fd = mkostemp(draft, O_CLOEXEC);
    bool replaced = fd >= 0 && file_write(fd, bytes, length) &&
                    fchown(fd, like->st_uid, like->st_gid) == 0 &&
                    fchmod(fd, like->st_mode & 0777) == 0 && file_commit(fd, draft, path);
    int cause = errno;

    if (fd >= 0 && !replaced)
        unlink(draft);
    if (fd >= 0)
        close(fd);
    free(draft);
    errno = cause;
    return replaced;
}
