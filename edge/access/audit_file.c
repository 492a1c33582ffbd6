// SPDX-License-Identifier: Apache-2.0
// To rotate the log, move the file away: the next lines start a new one. No signal is needed.
#include "edge/access/audit_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/timestamp.h"

enum { ROOM_BYTES = 1 << 20, MODE = 0640, LOST_MAX = 96 };

// Only the thread of the queue uses it.
struct audit_file {
    const char *path; // NULL: standard output. Owned
    int fd;
    struct log_pace troubles; // limits the warnings in the ordinary log
};

// O_NONBLOCK keeps open() from waiting for a reader if the path is a pipe.
static int open_path(const char *path)
{
    return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, MODE);
}

static void log_trouble(struct audit_file *file, int code)
{
    char quoted[LOG_QUOTED_MAX];
    uint64_t others;

    if (log_pace_allows(&file->troubles, 1, &others))
        log_write(LOG_WARNING, "the audit log cannot be written", "reason=%s others=%" PRIu64,
                  log_quote(quoted, strerror(code)), others);
}

// Reopens the path if the file was moved. If that fails, writing continues in the moved file.
static void follow(struct audit_file *file)
{
    struct stat here, there;

    if (file->path == NULL || (fstat(file->fd, &here) == 0 && stat(file->path, &there) == 0 &&
                               here.st_ino == there.st_ino && here.st_dev == there.st_dev))
        return;
    int fd = open_path(file->path);
    if (fd < 0) {
        log_trouble(file, errno);
        return;
    }
    close(file->fd);
    file->fd = fd;
}

// Returns the number of bytes written.
static size_t write_most(struct audit_file *file, const char *text, size_t length)
{
    struct pollfd output = {.fd = file->fd, .events = POLLOUT};
    size_t done = 0;

    while (done < length) {
        ssize_t written = write(file->fd, text + done, length - done);
        if (written < 0 && errno == EAGAIN) {
            poll(&output, 1, -1);
        } else if (written <= 0 && errno != EINTR) {
            log_trouble(file, errno);
            return done;
        }
        done += written > 0 ? (size_t)written : 0;
    }
    return done;
}

// Removes a partly written last line, so that the file ends with a whole line even on a full disk.
static void cut_torn(int fd, const char *text, size_t done)
{
    const char *newline = memrchr(text, '\n', done);
    size_t torn = done - (newline != NULL ? (size_t)(newline + 1 - text) : 0);
    struct stat file;

    if (torn > 0 && fstat(fd, &file) == 0 && S_ISREG(file.st_mode) && file.st_size >= (off_t)torn &&
        ftruncate(fd, file.st_size - (off_t)torn) != 0)
        return;
}

static uint64_t write_lines(void *context, const char *lines, size_t length)
{
    struct audit_file *file = context;
    uint64_t lost = 0;

    follow(file);
    size_t done = write_most(file, lines, length);
    if (done < length)
        cut_torn(file->fd, lines, done);
    for (; done < length; done++)
        lost += lines[done] == '\n';
    return lost;
}

static bool report_lost(void *context, uint64_t lost)
{
    char line[LOST_MAX], time[TIMESTAMP_MAX];

    timestamp_write(time);
    int length = snprintf(line, sizeof line, "{\"ts\":\"%s\",\"lost\":%" PRIu64 "}\n", time, lost);
    return write_lines(context, line, (size_t)length) == 0;
}

enum error audit_file_open(const char *path, struct line_queue **lines, struct failure *failure)
{
    bool output = strcmp(path, "-") == 0;
    int fd = output ? STDOUT_FILENO : open_path(path);

    if (fd < 0)
        return failure_set(failure, ERROR_IO, "--audit %s cannot be opened to append: %s", path,
                           strerror(errno));
    struct audit_file *file = memory_zalloc(sizeof *file);
    file->path = output ? NULL : memory_string(path);
    file->fd = fd;
    const struct line_sink sink = {
        .context = file, .write = write_lines, .report_lost = report_lost};
    *lines = line_queue_start("audit", ROOM_BYTES, &sink);
    ASSERT(*lines != NULL);
    return ERROR_OK;
}
