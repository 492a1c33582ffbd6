// SPDX-License-Identifier: Apache-2.0
#include "server/takeover/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"

enum { BYTES_MAX = 1 << 20 };

// Returns NULL, or the reason for the failure.
static const char *fill(int fd, char *text, size_t *length)
{
    struct stat status;
    ssize_t got = 0;

    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))
        return "it is not a regular file";
    while (*length < BYTES_MAX && (got = read(fd, text + *length, BYTES_MAX - *length)) > 0)
        *length += (size_t)got;
    return got < 0 ? strerror(errno) : *length == BYTES_MAX ? strerror(EFBIG) : NULL;
}

enum error text_file_read(const char *path, char **text, size_t *length, struct failure *failure)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    size_t used = 0;

    *text = NULL;
    if (fd < 0)
        return failure_set(failure, errno == ENOENT ? ERROR_MISSING : ERROR_IO,
                           "cannot read %s: %s", path, strerror(errno));
    char *bytes = memory_alloc(BYTES_MAX);
    const char *reason = fill(fd, bytes, &used);
    close(fd);
    if (reason != NULL) {
        free(bytes);
        return failure_set(failure, ERROR_IO, "cannot read %s: %s", path, reason);
    }
    bytes[used] = '\0';
    *text = memory_realloc(bytes, used + 1);
    if (length != NULL)
        *length = used;
    return ERROR_OK;
}
