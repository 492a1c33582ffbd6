// SPDX-License-Identifier: Apache-2.0
// Helpers for typed input: amounts with a unit, and misspelt names.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A list of units ends with a NULL name. An empty name allows a number without a unit.
struct text_unit {
    const char *name;
    uint64_t factor;
};

extern const struct text_unit text_milliseconds[]; // ms, s, m and h

// Parses decimal digits followed by one of `units`, such as "5m", and stores number times factor in
// *amount. Returns false for any other text, or if the product overflows.
bool text_amount(const char *text, const struct text_unit *units, uint64_t *amount);
// Returns the Levenshtein distance between the first 64 bytes of two names.
size_t text_distance(const char *a, const char *b);
