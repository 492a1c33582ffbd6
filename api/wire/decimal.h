// SPDX-License-Identifier: Apache-2.0
// Formats integers on hot paths, where printf would be too slow.
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum { DECIMAL_MAX = 20 }; // digits of UINT64_MAX

// Writes the digits without a NUL and returns a pointer past them. Needs DECIMAL_MAX bytes.
// Each division waits for the one before, so it takes two digits.
static inline char *decimal_put(char *at, uint64_t number)
{
    char digits[DECIMAL_MAX];
    size_t first = DECIMAL_MAX;

    if (number < 10) {
        *at = (char)('0' + number);
        return at + 1;
    }
    for (; number > 0; number /= 100) {
        unsigned pair = (unsigned)(number % 100);
        digits[--first] = (char)('0' + pair % 10);
        digits[--first] = (char)('0' + pair / 10);
    }
    first += digits[first] == '0';
    memcpy(at, digits + first, DECIMAL_MAX - first);
    return at + (DECIMAL_MAX - first);
}

// Like decimal_put, for a signed number. Needs one more byte.
static inline char *decimal_put_signed(char *at, int64_t number)
{
    if (number >= 0)
        return decimal_put(at, (uint64_t)number);
    *at++ = '-';
    return decimal_put(at, 0 - (uint64_t)number);
}
