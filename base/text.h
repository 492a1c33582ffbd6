// SPDX-License-Identifier: Apache-2.0
// Helpers for typed input: amounts with a unit, durations, misspelt names, and shell words.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A list of units ends with a NULL name. An empty name allows a number without a unit.
struct text_unit {
    const char *name;
    uint64_t factor;
};

// Parses decimal digits followed by one of `units`, such as "5K", and stores number times factor in
// *amount. Returns false for any other text, or if the product overflows.
bool text_amount(const char *text, const struct text_unit *units, uint64_t *amount);
// Parses a duration: one or more numbers, each with a unit that is shorter than the one before, as
// in "500ms", "1.5h", "1m0s", "7d" or "1h 30min". Returns NULL and sets *ms, or else returns what
// the text must be, as the end of a sentence that begins with "it must be". After an overflow,
// *ms is INT64_MAX.
const char *text_duration(const char *text, int64_t *ms);
// Returns the Levenshtein distance between the first 64 bytes of two names.
size_t text_distance(const char *a, const char *b);

// A text as one word of a command that a message suggests: in quotes if a shell needs them. A text
// that does not fit ends in "...".
struct shell_word {
    char text[160];
};
struct shell_word text_shell_word(const char *text, size_t length);
