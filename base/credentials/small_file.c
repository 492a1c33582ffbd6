// SPDX-License-Identifier: Apache-2.0
// Does not use stdio: its buffer would keep the secret, and exit() may wait for a stream's lock.
#include "base/credentials/small_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

enum {
    BYTES_MAX = 16 << 20,
    SLACK_BYTES = 16 << 10, // for file systems that report no size
};

// Unlike that of strerror, the text outlives the next call.
static const char *last_error(void)
{
    const char *text = strerrordesc_np(errno);

    if (errno == EACCES)
        return "Permission denied; let this user read the file and enter its directories";
    return text != NULL ? text : "Unknown error";
}

static const char *check(const struct stat *status)
{
    if (S_ISDIR(status->st_mode))
        return SMALL_FILE_DIRECTORY;
    if (!S_ISREG(status->st_mode))
        return "it is not a regular file";
    return status->st_size > BYTES_MAX ? "it is larger than 16 MiB" : NULL;
}

static const char *read_bytes(int fd, struct small_file *file)
{
    if (fstat(fd, &file->status) != 0)
        return last_error();
    const char *problem = check(&file->status);
    if (problem != NULL)
        return problem;
    size_t room = (size_t)file->status.st_size + SLACK_BYTES;
    file->bytes = memory_zalloc(room);
    while (file->length < room) {
        ssize_t got = read(fd, file->bytes + file->length, room - file->length);
        if (got == 0)
            return NULL;
        if (got < 0 && errno != EINTR)
            return last_error();
        file->length += got > 0 ? (size_t)got : 0;
    }
    return "it grew while it was read";
}

struct small_file small_file_read(const char *path)
{
    struct small_file file = {.path = path};

    // O_NONBLOCK keeps open() from waiting for a writer if the path is a pipe.
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    file.problem = fd < 0 ? last_error() : read_bytes(fd, &file);
    if (fd >= 0)
        close(fd);
    if (file.problem != NULL)
        small_file_deinit(&file);
    return file;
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
