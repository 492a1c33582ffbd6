// SPDX-License-Identifier: Apache-2.0
// Searches bytes for a text, ignoring the case of common Latin, Greek, Cyrillic and Armenian
// letters. The time is linear in the number of bytes for any text, and the result does not depend
// on the locale.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NEEDLE_MAX_BYTES = 500 };

struct needle {
    size_t count;                          // number of characters
    uint32_t characters[NEEDLE_MAX_BYTES]; // code points, in lower case
    // fallback[i] is the number of characters that still match after i + 1 have matched and the
    // next one differs.
    uint16_t fallback[NEEDLE_MAX_BYTES];
};

struct needle_match {
    size_t start; // offset of the first byte
    size_t end;   // offset after the last byte
};

// Requires valid UTF-8 of 1 to NEEDLE_MAX_BYTES bytes.
void needle_init(struct needle *needle, const void *text, size_t length);
// Finds the first match. Bytes that are not UTF-8 match nothing.
bool needle_find(const struct needle *needle, const void *bytes, size_t length,
                 struct needle_match *match);
