// SPDX-License-Identifier: Apache-2.0
// Log lines for operators, in logfmt or as JSON objects, on standard error.
//
// debug: for whoever works on the code. info: start, stop, role and configuration changes.
// warning: the service goes on but somebody should look. error: something was refused or lost that
// an operator must repair. One event is logged once, where it is handled.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { LOG_LINE_MAX = 2048 }; // bytes, with the newline

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERROR };

// The lowest level that is written; info at first. Thread: main, before others start.
void log_set_level(enum log_level level);
// Parses "debug", "info", "warning" or "error".
bool log_parse_level(const char *text, enum log_level *level);

// Whether lines are JSON objects; logfmt at first. Thread: main, before others start.
void log_set_json(bool json);

// Starts the thread that writes, so that callers never wait for the reader of the log. Signals
// should be blocked. Thread: main, before others start.
void log_start(void);
// Waits until all lines are written, but not for long. Call it before the process ends.
void log_queue_drain(void);
// How many lines were lost because they were not read or could not be written. Thread: any.
uint64_t log_queue_lost(void);

// Writes one line: time, level, msg and the caller's key=value pairs. Values that may hold spaces
// or bytes from outside are written with %s of log_quote(). Thread: any; a line is never split.
void log_write(enum log_level level, const char *message, const char *pairs, ...)
    __attribute__((format(printf, 3, 4)));

// A line without pairs. Thread: any.
void log_event(enum log_level level, const char *message);

// For lines that come once for each of many requests. Whether one may be written: `most` in a second. When
// there is one again, *left_out has how many were not written before it. Thread: any.
struct log_pace {
    atomic_uint_fast64_t second;
    atomic_uint count; // in that second
    atomic_uint_fast64_t left_out;
};
bool log_pace_allows(struct log_pace *pace, unsigned most, uint64_t *left_out);

enum { LOG_QUOTED_MAX = 768 };
// Quotes and escapes text into `into` (LOG_QUOTED_MAX bytes), cutting what does not fit.
const char *log_quote(char into[LOG_QUOTED_MAX], const char *text);
