// SPDX-License-Identifier: Apache-2.0
// text_distance keeps only one row of the usual Levenshtein table.
#include "base/text.h"

#include <stdio.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/numbers.h"

enum { COMPARED_MAX = 64 };

bool text_amount(const char *text, const struct text_unit *units, uint64_t *amount)
{
    char *end;

    errno = 0;
    uint64_t number = strtoull(text, &end, 10);
    if (!isdigit((unsigned char)text[0]) || errno != 0)
        return false;
    for (; units->name != NULL; units++) {
        if (strcmp(units->name, end) == 0 && number <= UINT64_MAX / units->factor) {
            *amount = number * units->factor;
            return true;
        }
    }
    return false;
}

// ---- Durations ---------------------------------------------------------------------------------

static const char no_duration[] = "a time such as 500ms, 1.5s, 5m, 1h30m or 7d, with its unit";
static const char too_fine[] = "a whole number of milliseconds";
static const char too_long[] = "a shorter duration";

// Returns the milliseconds of the unit with this name, or 0. There are no months and years, because
// their length varies.
static int64_t unit_ms(const char *name, size_t length)
{
    static const struct {
        int64_t ms;
        const char *names[5];
    } units[] = {
        {1, {"ms", "msec"}},
        {1000, {"s", "sec", "second", "seconds"}},
        {60000, {"m", "min", "minute", "minutes"}},
        {3600000, {"h", "hr", "hour", "hours"}},
        {86400000, {"d", "day", "days"}},
        {604800000, {"w", "week", "weeks"}},
    };

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        for (const char *const *known = units[i].names; *known != NULL; known++) {
            if (strlen(*known) == length && memcmp(*known, name, length) == 0)
                return units[i].ms;
        }
    }
    return 0;
}

// Multiplies the digits after a decimal point by `unit`, beginning with the last one. Returns -1 if
// the product is not a whole number.
static int64_t fraction_ms(const char *digits, size_t count, int64_t unit)
{
    int64_t ms = 0;

    while (count > 0) {
        ms += (digits[--count] - '0') * unit;
        if (ms % 10 != 0)
            return -1;
        ms /= 10;
    }
    return ms;
}

// Adds the number and unit at *text to *sum, and moves past them. *unit is the previous unit.
static const char *add_part(const char **text, int64_t *unit, int64_t *sum)
{
    size_t whole = strspn(*text, "0123456789");
    bool point = (*text)[whole] == '.';
    const char *fraction = *text + whole + point;
    size_t decimals = strspn(fraction, "0123456789");
    const char *name = fraction + decimals + strspn(fraction + decimals, " ");
    size_t letters = strspn(name, "abcdefghijklmnopqrstuvwxyz");
    int64_t previous = *unit;

    *unit = unit_ms(name, letters);
    if ((point ? decimals : whole) == 0 || *unit == 0 || *unit >= previous)
        return no_duration;
    int64_t rest = fraction_ms(fraction, decimals, *unit), ms;
    if (rest < 0)
        return too_fine;
    errno = 0;
    int64_t number = whole > 0 ? strtoll(*text, NULL, 10) : 0;
    if (errno != 0 || __builtin_mul_overflow(number, *unit, &ms) ||
        __builtin_add_overflow(ms, rest, &ms) || __builtin_add_overflow(*sum, ms, sum))
        return too_long;
    *text = name + letters;
    return NULL;
}

const char *text_duration(const char *text, int64_t *ms)
{
    int64_t unit = INT64_MAX, sum = 0;
    const char *wanted = add_part(&text, &unit, &sum);

    while (wanted == NULL && *text != '\0') {
        text += strspn(text, " ");
        wanted = add_part(&text, &unit, &sum);
    }
    if (wanted == NULL || wanted == too_long)
        *ms = wanted == NULL ? sum : INT64_MAX;
    return wanted;
}

// ---- Misspelt names ----------------------------------------------------------------------------

size_t text_distance(const char *a, const char *b)
{
    size_t row[COMPARED_MAX + 1];
    size_t a_length = strnlen(a, COMPARED_MAX), b_length = strnlen(b, COMPARED_MAX);

    for (size_t j = 0; j <= b_length; j++)
        row[j] = j;
    for (size_t i = 1; i <= a_length; i++) {
        size_t diagonal = row[0];
        row[0] = i;
        for (size_t j = 1; j <= b_length; j++) {
            size_t replaced = diagonal + (a[i - 1] != b[j - 1]);
            diagonal = row[j];
            row[j] = smaller(replaced, smaller(row[j], row[j - 1]) + 1);
        }
    }
    return row[b_length];
}

struct shell_word text_shell_word(const char *text, size_t length)
{
    struct shell_word word = {0};
    bool quoted = false;
    size_t used = 0, at = 0;

    for (size_t i = 0; i < length; i++)
        quoted |= isascii(text[i]) && !isalnum(text[i]) && strchr("/-_.:,@=+%", text[i]) == NULL;
    if (quoted)
        word.text[used++] = '\'';
    for (; at < length && used + sizeof "'\\''...'" < sizeof word.text; at++) {
        if (text[at] == '\'') {
            memcpy(word.text + used, "'\\'", sizeof "'\\'");
            used += strlen("'\\'");
        }
        word.text[used++] = text[at];
    }
    snprintf(word.text + used, sizeof word.text - used, "%s%s", at < length ? "..." : "",
             quoted ? "'" : "");
    return word;
}
