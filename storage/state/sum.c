// SPDX-License-Identifier: Apache-2.0
// Parses and adds the values of counters.
#include "storage/state/sum.h"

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

bool sum_add(int64_t a, int64_t b, int64_t *sum)
{
    *sum = a + b;
    return is_within(*sum);
}
