// SPDX-License-Identifier: Apache-2.0
// A line is put together in one buffer and handed to log_queue.h as a whole, so lines of different threads do
// not mix.
#include "base/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_json.h"
#include "base/log_queue.h"
#include "base/timestamp.h"

static const char *const level_names[] = {"debug", "info", "warning", "error"};
static atomic_int lowest_level = LOG_INFO;
static atomic_int chosen_format = LOG_LOGFMT;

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

bool log_parse_format(const char *text, enum log_format *format)
{
    bool json = strcmp(text, "json") == 0;

    *format = json ? LOG_JSON : LOG_LOGFMT;
    return json || strcmp(text, "logfmt") == 0;
}

void log_set_format(enum log_format format)
{
    atomic_store(&chosen_format, (int)format);
}

static size_t at_most(int length, size_t size)
{
    return length < 0 || (size_t)length < size ? (size_t)length : size - 1;
}

static size_t put_logfmt(char *line, size_t size, enum log_level level, const char *message,
                         const char *pairs)
{
    char time[TIMESTAMP_MAX];

    timestamp_write(time);
    int length = snprintf(line, size, "ts=%s level=%s msg=\"%s\"%s%s", time, level_names[level],
                          message, pairs[0] != '\0' ? " " : "", pairs);
    return at_most(length, size);
}

static size_t put_json(char *line, size_t size, enum log_level level, const char *message,
                       const char *pairs)
{
    char time[TIMESTAMP_MAX];

    timestamp_write(time);
    int head =
        snprintf(line, size, "{\"ts\":\"%s\",\"level\":\"%s\",\"msg\":", time, level_names[level]);
    size_t length = at_most(head, size);
    length += log_json_string(line + length, size - length, message, strlen(message));
    length += log_json_pairs(line + length, size - length - 1, pairs);
    line[length++] = '}';
    return length;
}

static size_t put_line(char line[LOG_LINE_MAX], enum log_level level, const char *message,
                       const char *pairs)
{
    bool json = atomic_load_explicit(&chosen_format, memory_order_relaxed) == LOG_JSON;
    size_t length = json ? put_json(line, LOG_LINE_MAX - 1, level, message, pairs)
                         : put_logfmt(line, LOG_LINE_MAX - 1, level, message, pairs);

    line[length++] = '\n';
    return length;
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
    log_queue_put(line, put_line(line, level, message, text));
}

static size_t tell_lost(char into[LOG_LINE_MAX], uint64_t lost)
{
    char pairs[48];

    snprintf(pairs, sizeof pairs, "lines=%" PRIu64, lost);
    return put_line(into, LOG_WARNING, "log lines were lost because the log was not read", pairs);
}

void log_start(void)
{
    log_queue_start(tell_lost);
}

bool log_pace_allows(struct log_pace *pace, unsigned most, uint64_t *left_out)
{
    uint64_t now_s = clock_monotonic_ns() / 1000000000u;
    uint64_t last_s = atomic_load(&pace->second);

    *left_out = 0;
    if (now_s != last_s && atomic_compare_exchange_strong(&pace->second, &last_s, now_s)) {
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
