// SPDX-License-Identifier: Apache-2.0
// Log lines for operators, in logfmt or as JSON objects, on standard error. Each event is logged
// once, where it is handled.
//
//   debug     for developers
//   info      start, stop, changes of role and configuration
//   warning   the service continues, but an operator should investigate
//   error     something was refused or lost, and an operator must repair it
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { LOG_LINE_MAX = 2048 }; // bytes, with the newline

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERROR };

// Sets the lowest level that is written; the default is info. Thread: main, before others start.
void log_set_level(enum log_level level);
// Parses "debug", "info", "warning" or "error".
bool log_parse_level(const char *text, enum log_level *level);

// Selects JSON instead of the default, logfmt. Thread: main, before others start.
void log_set_json(bool json);

// Starts the writer thread, so that callers never wait for the reader of the log. Call it with
// signals blocked. Thread: main, before others start.
void log_start(void);
// Waits up to 500 ms until all lines are written. Call it before the process ends.
void log_queue_drain(void);
// Returns how many lines were lost because the log was not read or not writable. Thread: any.
uint64_t log_queue_lost(void);

// Writes one line: time, level, msg and the caller's key=value pairs. Pass a value through
// log_quote() if it may contain spaces or external input. Thread: any; a line is never split.
void log_write(enum log_level level, const char *message, const char *pairs, ...)
    __attribute__((format(printf, 3, 4)));

// Writes a line without pairs. Thread: any.
void log_event(enum log_level level, const char *message);

// Rate limit for lines that every request may cause. log_pace_allows returns true up to `most`
// times per period. On its first call in a new period, *left_out is the number of lines suppressed
// since the last report, otherwise 0. Thread: any.
struct log_pace {
    unsigned period_s; // 0: one second
    atomic_uint_fast64_t period;
    atomic_uint count; // calls in that period
    atomic_uint_fast64_t left_out;
};
bool log_pace_allows(struct log_pace *pace, unsigned most, uint64_t *left_out);

enum { LOG_QUOTED_MAX = 768 };
// Quotes and escapes `text` into `into` (LOG_QUOTED_MAX bytes), truncating it if necessary.
const char *log_quote(char into[LOG_QUOTED_MAX], const char *text);
