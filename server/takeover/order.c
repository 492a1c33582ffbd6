// SPDX-License-Identifier: Apache-2.0
// The order is text: a line "leave-out" or "keep-all", and then the path of zoo.cfg. The status is
// one struct order_status, which a single write replaces. A lock on it shows that the node runs.
#include "server/takeover/order.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"

#define ORDER  "take-over"
#define STATUS "take-over.status"
#define FRESH  "take-over.new"

static const char *const modes[] = {"keep-all\n", "leave-out\n"};

static int open_in(const char *data_dir, const char *name, int flags)
{
    char *path = memory_format("%s/%s", data_dir, name);
    int fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0644), saved = errno;

    free(path);
    errno = saved;
    return fd;
}

static enum error refuse(const char *data_dir, const char *name, int number,
                         struct failure *failure)
{
    return failure_set(failure, number == ENOSPC ? ERROR_DISK_FULL : ERROR_IO,
                       "cannot use %s/%s: %s", data_dir, name, strerror(number));
}

static void remove_in(const char *data_dir, const char *name)
{
    char *path = memory_format("%s/%s", data_dir, name);

    unlink(path);
    free(path);
}

// Root writes the order and the service's user reads it, so the mode must not depend on the umask.
static bool store(int directory, int fd, const struct order *order)
{
    return fd >= 0 && fchmod(fd, 0644) == 0 &&
           dprintf(fd, "%s%s\n", modes[order->leave_out], order->zoo_cfg) > 0 && fsync(fd) == 0 &&
           renameat(directory, FRESH, directory, ORDER) == 0 && fsync(directory) == 0;
}

enum error order_write(const char *data_dir, const struct order *order, struct failure *failure)
{
    if (mkdir(data_dir, 0700) != 0 && errno != EEXIST)
        return refuse(data_dir, ORDER, errno, failure);
    int directory = open_in(data_dir, ".", O_RDONLY | O_DIRECTORY);
    if (directory < 0)
        return refuse(data_dir, ORDER, errno, failure);
    int fd = open_in(data_dir, FRESH, O_WRONLY | O_CREAT | O_TRUNC);
    enum error error =
        store(directory, fd, order) ? ERROR_OK : refuse(data_dir, ORDER, errno, failure);
    if (fd >= 0)
        close(fd);
    close(directory);
    remove_in(data_dir, FRESH);
    return error;
}

enum error order_read(const char *data_dir, struct order *order, struct failure *failure)
{
    char text[sizeof order->zoo_cfg + 16];
    int fd = open_in(data_dir, ORDER, O_RDONLY);

    // Opening the directory reports all other problems with it, and explains them better.
    if (fd < 0)
        return ERROR_MISSING;
    ssize_t length = read(fd, text, sizeof text - 1);
    int saved = errno;
    close(fd);
    if (length < 0)
        return refuse(data_dir, ORDER, saved, failure);
    text[length] = '\0';
    order->leave_out = strncmp(text, modes[true], strlen(modes[true])) == 0;
    const char *mode = modes[order->leave_out], *path = text + strlen(mode);
    if (strncmp(text, mode, strlen(mode)) != 0 || path[0] != '/' || text[length - 1] != '\n')
        return failure_set(failure, ERROR_CORRUPT,
                           "%s/" ORDER " is damaged: run curlewd take-over again", data_dir);
    snprintf(order->zoo_cfg, sizeof order->zoo_cfg, "%.*s", (int)(text + length - 1 - path), path);
    return ERROR_OK;
}

void order_remove(const char *data_dir)
{
    remove_in(data_dir, ORDER);
    remove_in(data_dir, STATUS);
}

bool order_is_fenced(const char *data_dir)
{
    char *path = memory_format("%s/" ORDER_FENCE, data_dir);
    bool fenced = access(path, F_OK) == 0;

    free(path);
    return fenced;
}

enum error order_status_open(const char *data_dir, int *fd, struct failure *failure)
{
    struct flock lock = {.l_type = F_WRLCK};

    *fd = open_in(data_dir, STATUS, O_RDWR | O_CREAT);
    if (*fd < 0)
        return refuse(data_dir, STATUS, errno, failure);
    if (fcntl(*fd, F_OFD_SETLK, &lock) == 0 && ftruncate(*fd, 0) == 0)
        return ERROR_OK;
    int saved = errno;
    close(*fd);
    *fd = -1;
    if (saved != EAGAIN && saved != EACCES)
        return refuse(data_dir, STATUS, saved, failure);
    return failure_set(failure, ERROR_LOCKED,
                       "the data directory \"%s\" is in use by another curlewd", data_dir);
}

void order_status_write(int fd, const struct order_status *status)
{
    // On a full disk the old status stays. The log has the new one.
    ssize_t ignored = pwrite(fd, status, sizeof *status, 0);

    (void)ignored;
}

bool order_status_read(const char *data_dir, struct order_status *status)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd = open_in(data_dir, STATUS, O_RDONLY);

    if (fd < 0)
        return false;
    bool runs = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK &&
                read(fd, status, sizeof *status) == sizeof *status;
    close(fd);
    status->text[sizeof status->text - 1] = '\0';
    return runs;
}
