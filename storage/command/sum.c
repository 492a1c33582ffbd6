// SPDX-License-Identifier: Apache-2.0
// Parses and adds the values of counters.
#include "storage/command/sum.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "storage/command/format.h"

enum { DIGITS_MAX = 16 }; // as in SUM_MAX; this many digits cannot overflow

static bool is_within(int64_t number)
{
    return number >= -SUM_MAX && number <= SUM_MAX;
}

bool sum_parse(const void *text, size_t length, int64_t *number)
{
    const char *at = text, *end = at + length;
    bool negative = length > 0 && *at == '-';
    int64_t sum = 0;

    *number = 0;
    if (length == 0)
        return true;
    at += negative;
    if (at == end || end - at > DIGITS_MAX)
        return false;
    for (; at < end; at++) {
        if (*at < '0' || *at > '9')
            return false;
        sum = 10 * sum + (*at - '0');
    }
    *number = negative ? -sum : sum;
    return is_within(sum);
}

static bool is_space(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

bool sum_parse_counter(const uint8_t *value, size_t length, uint32_t format,
                       struct sum_counter *counter)
{
    size_t start = 0, end = length;

    if (value == NULL)
        return false;
    if (format >= FORMAT_20) {
        start = utf8_mark_length(value, length);
        while (end > start && is_space(value[end - 1]))
            end--;
        while (start < end && is_space(value[start]))
            start++;
    }
    *counter = (struct sum_counter){0};
    if (start + (length - end) > SUM_PADDING_MAX)
        return false;
    memcpy(counter->before, value, start);
    memcpy(counter->after, value + end, length - end);
    return sum_parse(value + start, end - start, &counter->number);
}

void sum_write(const struct sum_counter *counter, int64_t number, char text[SUM_TEXT_MAX])
{
    snprintf(text, SUM_TEXT_MAX, "%s%" PRId64 "%s", counter->before, number, counter->after);
}

bool sum_add(int64_t a, int64_t b, int64_t *sum)
{
    *sum = a + b;
    return is_within(*sum);
}
