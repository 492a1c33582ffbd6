// SPDX-License-Identifier: Apache-2.0
// Counters: values that are decimal numbers, for OP_ADDS. Private to storage/.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SUM_TEXT_MAX = 24 };              // bytes of a number, with NUL
#define SUM_MAX ((INT64_C(1) << 53) - 1) // JSON parsers represent integers exactly up to this

// Parses an integer from -SUM_MAX to SUM_MAX: digits with an optional minus sign. Empty text is
// 0. Returns false for anything else.
bool sum_parse(const void *text, size_t length, int64_t *number);
// Adds two such numbers. Returns false if the sum is out of range.
bool sum_add(int64_t a, int64_t b, int64_t *sum);
