// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/output.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"

static int write_error; // errno of the first failed write; libcurl changes errno before it returns

struct output output_look(void)
{
    const char *plain = getenv("NO_COLOR");
    bool terminal = isatty(STDOUT_FILENO) == 1;

    return (struct output){.terminal = terminal,
                           .colours = terminal && (plain == NULL || plain[0] == '\0')};
}

bool output_flush(void)
{
    if (fflush(stdout) == 0 && !ferror(stdout))
        return true;
    if (write_error == 0)
        write_error = errno;
    return false;
}

bool output_write(void *output, const void *data, size_t length)
{
    if (length > 0)
        ((struct output *)output)->last = ((const char *)data)[length - 1];
    bool whole = fwrite(data, 1, length, stdout) == length;
    return output_flush() && whole;
}

void output_end_line(struct output *output)
{
    if (output->terminal && output->last != '\0' && output->last != '\n')
        putchar('\n');
}

bool output_finish(void)
{
    if (output_flush())
        return true;
    fprintf(stderr, "curlew: the output cannot be written: %s\n", strerror(write_error));
    return false;
}

// ---- Text of others ------------------------------------------------------------------------------

// C0, DEL, and C1, which is 0xC2 0x80 to 0xC2 0x9F in UTF-8.
static bool is_control(const unsigned char *at, const unsigned char *end)
{
    return *at < 0x20 || *at == 0x7f || (*at == 0xc2 && at + 1 < end && at[1] < 0xa0);
}

void output_text(const char *text, size_t length)
{
    const unsigned char *at = (const unsigned char *)text, *end = at + length;

    while (at < end) {
        if (!is_control(at, end)) {
            putchar(*at++);
            continue;
        }
        putchar('?');
        at += *at == 0xc2 ? 2 : 1;
    }
}

bool output_is_plain(const char *text, size_t length)
{
    const unsigned char *at = (const unsigned char *)text, *end = at + length;

    while (at < end && !is_control(at, end))
        at++;
    return at == end;
}

// Characters, not bytes: those that continue one do not count.
static unsigned width_of(const char *text)
{
    unsigned width = 0;

    for (; *text != '\0'; text++)
        width += ((unsigned char)*text & 0xc0) != 0x80;
    return width;
}

// ---- Tables --------------------------------------------------------------------------------------

void table_init(struct table *table, const struct output *output, const char *const *headings)
{
    *table = (struct table){.output = output, .headings = headings};
    while (headings[table->columns] != NULL) {
        table->widths[table->columns] = width_of(headings[table->columns]);
        table->columns++;
    }
}

void table_deinit(struct table *table)
{
    buffer_deinit(&table->cells);
}

void table_text(struct table *table, const char *text)
{
    unsigned *width = &table->widths[table->count++ % table->columns];

    if (text == NULL || text[0] == '\0')
        text = "-"; // so that every line has all columns
    if (width_of(text) > *width)
        *width = width_of(text);
    buffer_append(&table->cells, text, strlen(text) + 1);
}

void table_number(struct table *table, int64_t number)
{
    char text[CELL_MAX];

    snprintf(text, sizeof text, "%" PRId64, number);
    table_text(table, text);
}

void table_bytes(struct table *table, int64_t bytes)
{
    static const char *const units[] = {"bytes", "KB", "MB", "GB", "TB"};
    char text[CELL_MAX];
    unsigned unit = 0;
    double size = (double)bytes;

    if (!table->output->terminal) {
        table_number(table, bytes);
        return;
    }
    for (; size >= 1000 && unit < 4; unit++)
        size /= 1000;
    snprintf(text, sizeof text, "%.*f %s", unit > 0 && size < 10 ? 1 : 0, size, units[unit]);
    table_text(table, text);
}

// "12 min"; "3 days".
static void duration_text(int64_t ms, char into[CELL_MAX])
{
    int64_t s = ms / 1000;

    if (s < 120)
        snprintf(into, CELL_MAX, "%" PRId64 " s", s);
    else if (s < 7200)
        snprintf(into, CELL_MAX, "%" PRId64 " min", s / 60);
    else if (s < 2 * 86400)
        snprintf(into, CELL_MAX, "%" PRId64 " h", s / 3600);
    else
        snprintf(into, CELL_MAX, "%" PRId64 " days", s / 86400);
}

void table_duration(struct table *table, int64_t ms)
{
    char text[CELL_MAX];

    if (!table->output->terminal) {
        table_number(table, ms);
        return;
    }
    duration_text(ms, text);
    table_text(table, text);
}

void table_moment(struct table *table, int64_t since_1970_ms)
{
    time_t seconds = (time_t)(since_1970_ms / 1000);
    char text[CELL_MAX + 8];
    struct tm parts;

    int64_t age = (int64_t)clock_wall_ms() - since_1970_ms;
    if (since_1970_ms == 0) { // what was there from the beginning
        table_text(table, "");
        return;
    }
    if (table->output->terminal && age < 1000) {
        snprintf(text, sizeof text, "now"); // or later, where clocks differ
    } else if (table->output->terminal) {
        duration_text(age, text);
        memcpy(text + strlen(text), " ago", sizeof " ago");
    } else {
        gmtime_r(&seconds, &parts);
        strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
    }
    table_text(table, text);
}

void table_until(struct table *table, int64_t since_1970_ms)
{
    int64_t left = since_1970_ms - (int64_t)clock_wall_ms();
    char duration[CELL_MAX], text[CELL_MAX + 8];

    if (!table->output->terminal || left <= 0) {
        table_moment(table, since_1970_ms);
        return;
    }
    duration_text(left, duration);
    snprintf(text, sizeof text, "in %s", duration);
    table_text(table, text);
}

static void print_row(struct table *table, const char **cell, const char *colour)
{
    fputs(table->output->colours ? colour : "", stdout);
    for (unsigned column = 0; column < table->columns; column++) {
        bool last = column + 1 == table->columns;
        output_text(*cell, strlen(*cell));
        if (!last && table->output->terminal)
            printf("%*s", (int)(table->widths[column] - width_of(*cell) + 2), "");
        else if (!last)
            putchar('\t');
        *cell += strlen(*cell) + 1;
    }
    puts(table->output->colours && colour[0] != '\0' ? "\033[0m" : "");
}

static void print_headings(struct table *table)
{
    struct buffer cells = {0};

    for (unsigned i = 0; i < table->columns; i++)
        buffer_append(&cells, table->headings[i], strlen(table->headings[i]) + 1);
    const char *cell = (const char *)cells.data;
    print_row(table, &cell, "\033[2m");
    buffer_deinit(&cells);
    table->headed = true;
}

void table_flush(struct table *table)
{
    const char *cell = (const char *)table->cells.data;

    if (table->output->terminal && !table->headed && table->count > 0)
        print_headings(table);
    for (unsigned row = 0; row < table->count / table->columns; row++)
        print_row(table, &cell, "");
    table->count = 0;
    buffer_clear(&table->cells);
}

bool output_may_replace(const char *name)
{
    struct stat there;

    if (stat(name, &there) != 0 || S_ISREG(there.st_mode))
        return true;
    fprintf(stderr, "curlew: %s is no file that could be replaced\n", name);
    return false;
}
