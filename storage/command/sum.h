// SPDX-License-Identifier: Apache-2.0
// Counters: values that are decimal numbers, for OP_ADDS.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SUM_PADDING_MAX = 32,                    // bytes around a number, since format 20
    SUM_TEXT_MAX = 24 + 2 * SUM_PADDING_MAX, // room for a number, `before`, `after` and NUL
};
#define SUM_MAX ((INT64_C(1) << 53) - 1) // JSON parsers represent integers exactly up to this

// Parses an integer from -SUM_MAX to SUM_MAX: digits with an optional minus sign. Empty text is
// 0. Returns false for anything else.
bool sum_parse(const void *text, size_t length, int64_t *number);

// The parts of a counter's value. The padding consists of a byte order mark at the start, and of
// spaces, tabs and line ends. An addition keeps it.
struct sum_counter {
    int64_t number;
    char before[SUM_PADDING_MAX + 1]; // the padding, with NUL
    char after[SUM_PADDING_MAX + 1];
};

// Parses a value by the rules of `format`. Formats before 20 allow no padding. A value that is only
// padding is 0. Returns false if the value is not a counter, or is NULL.
bool sum_parse_counter(const uint8_t *value, size_t length, uint32_t format,
                       struct sum_counter *counter);
// Writes the counter's value with another number.
void sum_write(const struct sum_counter *counter, int64_t number, char text[SUM_TEXT_MAX]);
// Adds two numbers that were parsed. Returns false if the sum is out of range.
bool sum_add(int64_t a, int64_t b, int64_t *sum);
