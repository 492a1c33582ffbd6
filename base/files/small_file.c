// SPDX-License-Identifier: Apache-2.0
// Does not use stdio: its buffer would keep the secret, and exit() may wait for a stream's lock.
#include "base/files/small_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

enum {
    BYTES_MAX = 16 << 20,
    SLACK_BYTES = 4096, // for a file that grows, or reports no size
};

// Unlike that of strerror, the text outlives the next call.
static const char *describe(struct small_file *file, int cause)
{
    const char *text = strerrordesc_np(cause);

    file->cause = cause;
    if (cause == EACCES)
        return "Permission denied; let this user read the file and enter its directories";
    if (cause == EISDIR)
        return SMALL_FILE_DIRECTORY;
    return text != NULL ? text : "Unknown error";
}

// realloc could leave the secret in freed memory.
static void grow(struct small_file *file, size_t room)
{
    struct small_file old = *file;

    file->bytes = memory_zalloc(room);
    if (old.length > 0)
        memcpy(file->bytes, old.bytes, old.length);
    small_file_deinit(&old);
}

static const char *read_bytes(struct small_file *file, int fd, bool must_be_regular)
{
    size_t room = 0;

    if (fd < 0 || fstat(fd, &file->status) != 0)
        return describe(file, errno);
    if (must_be_regular && !S_ISREG(file->status.st_mode) && !S_ISDIR(file->status.st_mode))
        return "it is not a regular file";
    while (file->length <= BYTES_MAX && file->status.st_size <= BYTES_MAX) {
        if (file->length == room)
            grow(file, room = 2 * room + (size_t)file->status.st_size + SLACK_BYTES);
        ssize_t got = read(fd, file->bytes + file->length, room - file->length);
        if (got == 0)
            return NULL;
        if (got < 0 && errno != EINTR)
            return describe(file, errno);
        file->length += got > 0 ? (size_t)got : 0;
    }
    return "it is larger than 16 MiB";
}

static struct small_file take(const char *path, int fd, bool must_be_regular)
{
    struct small_file file = {.path = path};

    file.problem = read_bytes(&file, fd, must_be_regular);
    if (fd >= 0)
        close(fd);
    if (file.problem != NULL)
        small_file_deinit(&file);
    return file;
}

// O_NONBLOCK keeps open() from waiting for a writer if the path is a pipe.
struct small_file small_file_read(const char *path)
{
    return take(path, open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK), true);
}

struct small_file small_file_take(const char *path, int fd)
{
    return take(path, fd, false);
}

enum error small_file_error(const struct small_file *file, struct failure *failure)
{
    if (file->problem == NULL)
        return ERROR_OK;
    return failure_set(failure, file->cause == ENOENT ? ERROR_MISSING : ERROR_IO,
                       "cannot read %s: %s", file->path, file->problem);
}

bool small_file_is_stale(const struct small_file *file)
{
    const struct stat *then = &file->status;
    struct stat now;

    return file->problem != NULL || stat(file->path, &now) != 0 || now.st_dev != then->st_dev ||
           now.st_ino != then->st_ino || now.st_size != then->st_size ||
           now.st_mode != then->st_mode || now.st_mtim.tv_sec != then->st_mtim.tv_sec ||
           now.st_mtim.tv_nsec != then->st_mtim.tv_nsec;
}

const char *small_file_secret_problem(const struct small_file *file)
{
    if (file->problem == NULL && (file->status.st_mode & (S_IROTH | S_IWOTH)))
        return "every user of this machine can read or change it: chmod o-rw";
    return file->problem;
}

void small_file_deinit(struct small_file *file)
{
    if (file->bytes != NULL)
        explicit_bzero(file->bytes, file->length);
    free(file->bytes);
    file->bytes = NULL;
    file->length = 0;
}
