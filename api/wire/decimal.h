// SPDX-License-Identifier: Apache-2.0
// Formats integers on hot paths, where printf would be too slow.
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum { DECIMAL_MAX = 20 }; // digits of UINT64_MAX

static inline size_t decimal_length(uint64_t number)
{
    size_t length = 1;

    for (uint64_t next = 10; length < DECIMAL_MAX && number >= next; next *= 10)
        length++;
    return length;
}

// Writes the digits without a NUL and returns a pointer past them. Needs DECIMAL_MAX bytes. Each
// division waits for the one before, so it takes two digits.
static inline char *decimal_put(char *at, uint64_t number)
{
    char *end = at + decimal_length(number), *digit = end;

    for (; number >= 10; number /= 100) {
        unsigned pair = (unsigned)(number % 100);
        *--digit = (char)('0' + pair % 10);
        *--digit = (char)('0' + pair / 10);
    }
    if (digit > at)
        *at = (char)('0' + number);
    return end;
}

// Like decimal_put, for a signed number. Needs one more byte.
static inline char *decimal_put_signed(char *at, int64_t number)
{
    if (number >= 0)
        return decimal_put(at, (uint64_t)number);
    *at++ = '-';
    return decimal_put(at, 0 - (uint64_t)number);
}
