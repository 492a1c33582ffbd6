// SPDX-License-Identifier: Apache-2.0
// What goes to standard output. A terminal gets aligned columns, headings, colours and relative times; a pipe gets the same
// lines separated by tabs, with bare numbers and ISO times.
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
    char last; // byte that output_write has written
};

struct output output_look(void);
// Bytes as they are. Fits request.sink, with the output as context. A reader that has gone ends the process, as it does for
// any filter.
bool output_write(void *output, const void *data, size_t length);
// On a terminal: ends a last line that has no end, so that the prompt stands on a line of its own.
void output_end_line(struct output *output);
// Whether all output so far is written. output_finish reports the reason of a failure.
bool output_flush(void);
// Whether all of it has arrived; otherwise a sentence has said so.
bool output_finish(void);
// Text of others: what could speak to a terminal is shown as `?`.
void output_text(const char *text, size_t length);
// The same in a colour, if the output has colours and `colour` is not "".
void output_coloured(const struct output *output, const char *colour, const char *text,
                     size_t length);
// Whether output_text would print it as it is.
bool output_is_plain(const char *text, size_t length);

// The columns that output_text needs for the text.
int output_width(const char *text, size_t length);
// The columns of the terminal at this moment. 0: standard output is no terminal, or has no size.
int output_columns(void);
// Prints as much of the text as fits into `room` columns. "..." ends a text that is cut, or of
// which there is `more`. Returns the columns that it has used.
int output_cut(const char *text, size_t length, bool more, int room);

// A table is printed page by page, so that what is long begins at once and needs no memory.
struct table {
    const struct output *output;
    const char *const *headings; // NULL ends them
    unsigned columns;
    unsigned widths[COLUMNS_MAX];
    struct buffer cells; // for each its colour and its text, both ended by a NUL
    unsigned count;      // of cells
    bool headed;
};

void table_init(struct table *table, const struct output *output, const char *const *headings);
// Cells come row by row.
void table_text(struct table *table, const char *text);
void table_coloured(struct table *table, const char *colour, const char *text);
void table_number(struct table *table, int64_t number);
// "278 bytes" or 278; "4 min ago" or 2026-12-23T16:43:01Z; "12 min" or 720000, which are milliseconds.
void table_bytes(struct table *table, int64_t bytes);
void table_moment(struct table *table, int64_t since_1970_ms);
void table_until(struct table *table, int64_t since_1970_ms); // "in 15 min"
void table_duration(struct table *table, int64_t ms);
// Prints what has come since the last time.
void table_flush(struct table *table);
void table_deinit(struct table *table);

// Whether a file of this name can be replaced: nothing is there, or a file. Otherwise says so: root could replace /dev/null.
bool output_may_replace(const char *name);
