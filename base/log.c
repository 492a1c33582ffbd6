// SPDX-License-Identifier: Apache-2.0
// A line is put together in one buffer and written with one call, so that it does not mix with
// lines of other threads or processes.
#include "base/log.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/line_queue.h"
#include "base/log_json.h"
#include "base/timestamp.h"

enum { QUEUE_BYTES = 256 << 10 };

static const char *const level_names[] = {"debug", "info", "warning", "error"};
static atomic_int lowest_level = LOG_INFO;
static atomic_bool as_json;
static _Atomic(struct line_queue *) queue; // NULL before log_start: callers write directly

void log_set_level(enum log_level level)
{
    atomic_store(&lowest_level, (int)level);
}

bool log_parse_level(const char *text, enum log_level *level)
{
    for (size_t i = 0; i < sizeof level_names / sizeof level_names[0]; i++) {
        if (strcmp(text, level_names[i]) == 0) {
            *level = (enum log_level)i;
            return true;
        }
    }
    return false;
}

void log_set_json(bool json)
{
    as_json = json;
}

// Formats a line and returns its length, including the newline. A line that is too long is
// truncated; in JSON, whole pairs are omitted.
static size_t put_line(char line[LOG_LINE_MAX], enum log_level level, const char *message,
                       const char *pairs)
{
    const size_t size = LOG_LINE_MAX - 1;
    char time[TIMESTAMP_MAX];
    size_t length;

    timestamp_write(time);
    if (as_json) {
        snprintf(line, size, "{\"ts\":\"%s\",\"level\":\"%s\",\"msg\":", time, level_names[level]);
        length = strlen(line);
        length += log_json_string(line + length, size - length - 1, message, strlen(message));
        length += log_json_pairs(line + length, size - length - 1, pairs);
        line[length++] = '}';
    } else {
        length = (size_t)snprintf(line, size, "ts=%s level=%s msg=\"%s\"%s%s", time,
                                  level_names[level], message, pairs[0] != '\0' ? " " : "", pairs);
        length = length < size ? length : size - 1;
    }
    line[length++] = '\n';
    return length;
}

static bool write_line(const char *line, size_t length)
{
    struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};

    while (length > 0) {
        ssize_t written = write(STDERR_FILENO, line, length);
        if (written < 0 && errno == EAGAIN)
            poll(&output, 1, -1);
        else if (written <= 0 && errno != EINTR)
            return false;
        if (written > 0) {
            line += written;
            length -= (size_t)written;
        }
    }
    return true;
}

void log_write(enum log_level level, const char *message, const char *pairs, ...)
{
    char text[LOG_LINE_MAX];
    char line[LOG_LINE_MAX];
    va_list arguments;

    if ((int)level < atomic_load_explicit(&lowest_level, memory_order_relaxed))
        return;
    va_start(arguments, pairs);
    vsnprintf(text, sizeof text, pairs, arguments);
    va_end(arguments);
    size_t length = put_line(line, level, message, text);
    if (queue != NULL)
        line_queue_put(queue, line, length);
    else
        write_line(line, length);
}

static uint64_t write_lines(void *context, const char *lines, size_t length)
{
    const char *end = lines + length;
    uint64_t failed = 0;

    (void)context;
    for (const char *at = lines; at < end;) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        size_t one = newline != NULL ? (size_t)(newline + 1 - at) : (size_t)(end - at);
        failed += !write_line(at, one);
        at += one;
    }
    return failed;
}

static bool report_lost(void *context, uint64_t lost)
{
    static const char message[] = "log lines were lost because the log was not read";
    char pairs[48], line[LOG_LINE_MAX];

    (void)context;
    snprintf(pairs, sizeof pairs, "lines=%" PRIu64, lost);
    return write_line(line, put_line(line, LOG_WARNING, message, pairs));
}

void log_start(void)
{
    const struct line_sink sink = {.write = write_lines, .report_lost = report_lost};

    queue = line_queue_start("log", QUEUE_BYTES, &sink);
    ASSERT(queue != NULL);
    assert_drain_first(queue);
}

void log_queue_drain(void)
{
    if (queue != NULL)
        line_queue_drain(queue);
}

uint64_t log_queue_lost(void)
{
    return queue != NULL ? line_queue_lost(queue) : 0;
}

bool log_pace_allows(struct log_pace *pace, unsigned most, uint64_t *left_out)
{
    uint64_t now = clock_monotonic_ns() / 1000000000u / (pace->period_s > 0 ? pace->period_s : 1);
    uint64_t last = atomic_load(&pace->period);

    *left_out = 0;
    if (now != last && atomic_compare_exchange_strong(&pace->period, &last, now)) {
        atomic_store(&pace->count, 1);
        *left_out = atomic_exchange(&pace->left_out, 0);
        return true;
    }
    if (atomic_fetch_add(&pace->count, 1) < most)
        return true;
    atomic_fetch_add(&pace->left_out, 1);
    return false;
}

void log_event(enum log_level level, const char *message)
{
    log_write(level, message, "%s", "");
}

const char *log_quote(char into[LOG_QUOTED_MAX], const char *text)
{
    size_t length = 0;

    into[length++] = '"';
    for (; *text != '\0' && length < LOG_QUOTED_MAX - 6; text++) {
        unsigned char c = (unsigned char)*text;
        if (c == '"' || c == '\\')
            into[length++] = '\\';
        if (c < 0x20 || c == 0x7f)
            length += (size_t)snprintf(into + length, 5, "\\x%02x", c);
        else
            into[length++] = (char)c;
    }
    into[length++] = '"';
    into[length] = '\0';
    return into;
}
