// SPDX-License-Identifier: Apache-2.0
// A file is read to its end, whatever size it reports. It is replaced by renaming a new one.
#include "server/config/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/memory.h"

enum { BYTES_MAX = 1 << 20, READ_BYTES = 4096 };

// Returns NULL, or the reason for the failure.
static const char *fill(int fd, struct buffer *text)
{
    struct stat status;
    ssize_t got = 0;

    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))
        return "it is not a regular file";
    while (text->length < BYTES_MAX &&
           (got = read(fd, buffer_reserve(text, READ_BYTES), READ_BYTES)) > 0)
        text->length += (size_t)got;
    return got < 0 ? strerror(errno) : text->length >= BYTES_MAX ? strerror(EFBIG) : NULL;
}

enum error text_file_read(const char *path, char **text, size_t *length, struct failure *failure)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct buffer bytes = {0};

    *text = NULL;
    if (fd < 0)
        return failure_set(failure, errno == ENOENT ? ERROR_MISSING : ERROR_IO,
                           "cannot read %s: %s", path, strerror(errno));
    const char *reason = fill(fd, &bytes);
    close(fd);
    if (reason != NULL) {
        buffer_deinit(&bytes);
        return failure_set(failure, ERROR_IO, "cannot read %s: %s", path, reason);
    }
    if (length != NULL)
        *length = bytes.length;
    buffer_u8(&bytes, '\0');
    *text = (char *)bytes.data;
    return ERROR_OK;
}

static bool store(const char *path, const char *fresh, const void *text, size_t length,
                  const struct stat *like)
{
    int fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);

    if (fd < 0)
        return false;
    errno = ENOSPC; // a short write sets none
    bool stored =
        write(fd, text, length) == (ssize_t)length && fchown(fd, like->st_uid, like->st_gid) == 0 &&
        fchmod(fd, like->st_mode & 0777) == 0 && fsync(fd) == 0 && rename(fresh, path) == 0;
    int saved = errno;
    close(fd);
    unlink(fresh);
    errno = saved;
    return stored;
}

enum error text_file_replace_as(const char *path, const void *text, size_t length,
                                const struct stat *like, struct failure *failure)
{
    char *real = realpath(path, NULL), *copy = memory_string(real != NULL ? real : path);
    char *fresh = memory_format("%s.curlew-new", copy);
    const char *parent = dirname(copy);
    enum error error = ERROR_OK;

    if (mkdir(parent, 0755) == 0)
        chmod(parent, 0755);
    int directory = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0 || !store(real != NULL ? real : path, fresh, text, length, like) ||
        fsync(directory) != 0)
        error = failure_set(failure, ERROR_IO, "cannot write %s: %s", path, strerror(errno));
    if (directory >= 0)
        close(directory);
    free(fresh);
    free(copy);
    free(real);
    return error;
}

enum error text_file_replace(const char *path, const void *text, size_t length,
                             struct failure *failure)
{
    struct stat old = {.st_mode = 0644, .st_uid = (uid_t)-1, .st_gid = (gid_t)-1};

    stat(path, &old);
    return text_file_replace_as(path, text, length, &old, failure);
}
