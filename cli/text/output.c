// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/text/output.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>

#include "base/clock.h"
#include "base/utf8.h"

static int write_error; // errno of the first failed write; libcurl changes errno before it returns

struct output output_detect(void)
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

// ---- Untrusted text -----------------------------------------------------------------------------

// Matches C0, DEL, and C1 (0xC2 0x80 to 0xC2 0x9F in UTF-8).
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

void output_coloured(const struct output *output, const char *colour, const char *text,
                     size_t length)
{
    bool coloured = output->colours && colour[0] != '\0';

    if (coloured)
        printf("\033[%sm", colour);
    output_text(text, length);
    fputs(coloured ? "\033[0m" : "", stdout);
}

bool output_is_plain(const char *text, size_t length)
{
    const unsigned char *at = (const unsigned char *)text, *end = at + length;

    while (at < end && !is_control(at, end))
        at++;
    return at == end;
}

// ---- Widths -------------------------------------------------------------------------------------

// Moves *at past one character, and returns its width in columns: 2 for most Chinese characters, 0
// for a combining accent. Without the locale C.UTF-8, each character counts as 1.
static int pass_character(const char **at, const char *end)
{
    static locale_t unicode;
    const uint8_t *next = (const uint8_t *)*at;
    uint32_t code;

    if (*next < 0x80 || !utf8_next(&next, (const uint8_t *)end, &code)) {
        (*at)++;
        return 1;
    }
    *at = (const char *)next;
    if (unicode == NULL)
        unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    locale_t before = uselocale(unicode);
    int width = wcwidth((wchar_t)code);
    uselocale(before);
    return width < 0 ? 1 : width;
}

// Returns how many bytes fit into *room columns, and subtracts their width from *room.
static size_t fit(const char *text, size_t length, int *room)
{
    const char *at = text, *end = text + length;

    for (const char *next = at; at < end; at = next) {
        int width = pass_character(&next, end);
        if (width > *room)
            break;
        *room -= width;
    }
    return (size_t)(at - text);
}

int output_width(const char *text, size_t length)
{
    int room = INT_MAX;

    fit(text, length, &room);
    return INT_MAX - room;
}

static unsigned width_of(const char *text)
{
    return (unsigned)output_width(text, strlen(text));
}

int output_columns(void)
{
    struct winsize size;

    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

int output_cut(const char *text, size_t length, bool more, int room)
{
    int left = room;

    more = more || fit(text, length, &left) < length;
    left = more ? room - (int)strlen("...") : room;
    output_text(text, fit(text, length, &left));
    fputs(more ? "..." : "", stdout);
    return room - left;
}

// ---- Tables -------------------------------------------------------------------------------------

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

static void add_cell(struct buffer *cells, const char *colour, const char *text)
{
    buffer_append(cells, colour, strlen(colour) + 1);
    buffer_append(cells, text, strlen(text) + 1);
}

void table_coloured(struct table *table, const char *colour, const char *text)
{
    unsigned *width = &table->widths[table->count++ % table->columns];

    if (text == NULL || text[0] == '\0')
        text = "-"; // so that every line has all columns
    if (width_of(text) > *width)
        *width = width_of(text);
    add_cell(&table->cells, colour, text);
}

void table_text(struct table *table, const char *text)
{
    table_coloured(table, "", text);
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

void output_duration(int64_t ms, char into[CELL_MAX])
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
    output_duration(ms, text);
    table_text(table, text);
}

void table_moment(struct table *table, int64_t since_1970_ms)
{
    time_t seconds = (time_t)(since_1970_ms / 1000);
    char text[CELL_MAX + 8];
    struct tm parts;

    int64_t age = (int64_t)clock_wall_ms() - since_1970_ms;
    if (since_1970_ms == 0) { // no time, as for znodes that have always existed
        table_text(table, "");
        return;
    }
    if (table->output->terminal && age < 1000) {
        snprintf(text, sizeof text, "now"); // or in the future, if clocks differ
    } else if (table->output->terminal) {
        output_duration(age, text);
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
    output_duration(left, duration);
    snprintf(text, sizeof text, "in %s", duration);
    table_text(table, text);
}

static void print_row(struct table *table, const char **cell)
{
    for (unsigned column = 0; column < table->columns; column++) {
        bool last = column + 1 == table->columns;
        const char *colour = *cell;
        *cell += strlen(colour) + 1;
        output_coloured(table->output, colour, *cell, strlen(*cell));
        if (!last && table->output->terminal)
            printf("%*s", (int)(table->widths[column] - width_of(*cell) + 2), "");
        else if (!last)
            putchar('\t');
        *cell += strlen(*cell) + 1;
    }
    putchar('\n');
}

static void print_headings(struct table *table)
{
    struct buffer cells = {0};

    for (unsigned i = 0; i < table->columns; i++)
        add_cell(&cells, COLOUR_DIM, table->headings[i]);
    const char *cell = (const char *)cells.data;
    print_row(table, &cell);
    buffer_deinit(&cells);
    table->headed = true;
}

void table_flush(struct table *table)
{
    const char *cell = (const char *)table->cells.data;

    if (table->output->terminal && !table->headed && table->count > 0)
        print_headings(table);
    for (unsigned row = 0; row < table->count / table->columns; row++)
        print_row(table, &cell);
    table->count = 0;
    buffer_clear(&table->cells);
}

bool output_may_replace(const char *name)
{
    struct stat there;

    if (stat(name, &there) != 0 || S_ISREG(there.st_mode))
        return true;
    fprintf(stderr, "curlew: cannot replace %s: it is not a regular file\n", name);
    return false;
}
