// SPDX-License-Identifier: Apache-2.0
// Formatting for standard output. A terminal gets aligned columns, headings, colours and relative
// times. A pipe gets the same rows with tabs between the fields, plain numbers and ISO times.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum { COLUMNS_MAX = 8, CELL_MAX = 64 };

// Colours, as the parameters of a terminal's escape sequence.
#define COLOUR_ALARM "1;31"
#define COLOUR_DIM   "2"

struct output {
    bool terminal;
    bool colours;
    char last; // the last byte that output_write has written
};

struct output output_detect(void);
// Writes the bytes unchanged. Usable as request.sink, with the output as its context. If the reader
// has exited, SIGPIPE ends the process, as for any filter.
bool output_write(void *output, const void *data, size_t length);
// At a terminal, adds a missing final newline, so that the prompt starts on its own line.
void output_end_line(struct output *output);
// Flushes, and returns whether all output so far was written. output_finish reports a failure.
bool output_flush(void);
// Like output_flush, but reports a failure on standard error.
bool output_finish(void);
// Prints untrusted text. Control characters, which a terminal would interpret, become `?`.
void output_text(const char *text, size_t length);
// Like output_text, in a colour if the output has colours and `colour` is not "".
void output_coloured(const struct output *output, const char *colour, const char *text,
                     size_t length);
// Returns whether output_text would print the text unchanged.
bool output_is_plain(const char *text, size_t length);

// Returns the number of columns that output_text needs for the text.
int output_width(const char *text, size_t length);
// Returns the current width of the terminal, or 0 if standard output is not a terminal or has no
// size.
int output_columns(void);
// Prints as much of the text as fits into `room` columns. Ends it with "..." if it is truncated or
// `more` is set. Returns the number of columns used.
int output_cut(const char *text, size_t length, bool more, int room);

// Formats a duration such as "12 min" or "3 days".
void output_duration(int64_t ms, char into[CELL_MAX]);

// A table is printed page by page, so a long one starts immediately and needs little memory.
struct table {
    const struct output *output;
    const char *const *headings; // NULL-terminated
    unsigned columns;
    unsigned widths[COLUMNS_MAX];
    struct buffer cells; // for each cell its colour and its text, both NUL-terminated
    unsigned count;      // number of cells
    bool headed;
};

void table_init(struct table *table, const struct output *output, const char *const *headings);
// These add one cell each, row by row.
void table_text(struct table *table, const char *text);
void table_coloured(struct table *table, const char *colour, const char *text);
void table_number(struct table *table, int64_t number);
// These format a cell for a terminal or a pipe: "278 bytes" or 278; "4 min ago" or
// 2026-12-23T16:43:01Z; "12 min" or 720000 (milliseconds).
void table_bytes(struct table *table, int64_t bytes);
void table_moment(struct table *table, int64_t since_1970_ms);
void table_until(struct table *table, int64_t since_1970_ms); // "in 15 min"
void table_duration(struct table *table, int64_t ms);
// Prints the rows that were added since the last flush.
void table_flush(struct table *table);
void table_deinit(struct table *table);

// Returns true if `name` does not exist or is a regular file. Otherwise reports an error, because
// root could replace /dev/null.
bool output_may_replace(const char *name);
