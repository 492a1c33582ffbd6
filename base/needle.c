// SPDX-License-Identifier: Apache-2.0
// The algorithm of Knuth, Morris and Pratt, on code points in lower case.
#include "base/needle.h"

#include "base/assert.h"
#include "base/utf8.h"

enum { NO_CHARACTER = 0x110000 };

// Every `step`th code point from `first` to `last` is a capital. `lower` is the lower case of
// `first`; the other capitals have the same offset to theirs. The rows are sorted.
static const struct capitals {
    uint16_t first, last, step, lower;
} capitals[] = {
    {0x00c0, 0x00d6, 1, 0x00e0}, // Latin
    {0x00d8, 0x00de, 1, 0x00f8},
    {0x0100, 0x012e, 2, 0x0101},
    {0x0132, 0x0136, 2, 0x0133},
    {0x0139, 0x0147, 2, 0x013a},
    {0x014a, 0x0176, 2, 0x014b},
    {0x0178, 0x0178, 1, 0x00ff},
    {0x0179, 0x017d, 2, 0x017a},
    {0x01a0, 0x01a4, 2, 0x01a1},
    {0x01af, 0x01af, 1, 0x01b0},
    {0x01cd, 0x01db, 2, 0x01ce},
    {0x01de, 0x01ee, 2, 0x01df},
    {0x01f8, 0x021e, 2, 0x01f9},
    {0x0386, 0x0386, 1, 0x03ac}, // Greek
    {0x0388, 0x038a, 1, 0x03ad},
    {0x038c, 0x038c, 1, 0x03cc},
    {0x038e, 0x038f, 1, 0x03cd},
    {0x0391, 0x03a1, 1, 0x03b1},
    {0x03a3, 0x03ab, 1, 0x03c3},
    {0x03c2, 0x03c2, 1, 0x03c3}, // the final sigma has the same capital as the other one
    {0x0400, 0x040f, 1, 0x0450}, // Cyrillic
    {0x0410, 0x042f, 1, 0x0430},
    {0x0460, 0x0480, 2, 0x0461},
    {0x048a, 0x04be, 2, 0x048b},
    {0x04c0, 0x04c0, 1, 0x04cf},
    {0x04c1, 0x04cd, 2, 0x04c2},
    {0x04d0, 0x052e, 2, 0x04d1},
    {0x0531, 0x0556, 1, 0x0561}, // Armenian
    {0x1e00, 0x1e94, 2, 0x1e01}, // more Latin
    {0x1e9e, 0x1e9e, 1, 0x00df},
    {0x1ea0, 0x1efe, 2, 0x1ea1},
};

static uint32_t to_lower(uint32_t code_point)
{
    size_t low = 0, high = sizeof capitals / sizeof capitals[0];

    while (low < high) {
        size_t middle = (low + high) / 2;
        const struct capitals *row = &capitals[middle];
        uint32_t offset = code_point - row->first;
        if (code_point < row->first)
            high = middle;
        else if (code_point > row->last)
            low = middle + 1;
        else
            return row->step == 1 || offset % 2 == 0 ? row->lower + offset : code_point;
    }
    return code_point;
}

// Reads a character and returns it in lower case. Skips an invalid byte and returns NO_CHARACTER.
static inline uint32_t read_character(const uint8_t **at, const uint8_t *end)
{
    const uint8_t *next = *at;
    uint32_t byte = *(*at)++, code_point;

    if (byte < 0x80)
        return byte - 'A' < 26 ? byte + ('a' - 'A') : byte;
    if (!utf8_next(&next, end, &code_point))
        return NO_CHARACTER;
    *at = next;
    return to_lower(code_point);
}

// Returns how many characters of the needle match after `character` is read.
static size_t advance(const struct needle *needle, size_t matched, uint32_t character)
{
    while (character != needle->characters[matched]) {
        if (matched == 0)
            return 0;
        matched = needle->fallback[matched - 1];
    }
    return matched + 1;
}

void needle_init(struct needle *needle, const void *text, size_t length)
{
    const uint8_t *at = text, *end = at + length;

    ASSERT(length > 0 && length <= NEEDLE_MAX_BYTES && utf8_valid(text, length));
    for (needle->count = 0; at < end; needle->count++)
        needle->characters[needle->count] = read_character(&at, end);
    needle->fallback[0] = 0;
    for (size_t i = 1; i < needle->count; i++)
        needle->fallback[i] =
            (uint16_t)advance(needle, needle->fallback[i - 1], needle->characters[i]);
}

bool needle_find(const struct needle *needle, const void *bytes, size_t length,
                 struct needle_match *match)
{
    const uint8_t *at = bytes, *end = length > 0 ? at + length : at;
    size_t matched = 0;

    while (at != end && matched < needle->count)
        matched = advance(needle, matched, read_character(&at, end));
    if (matched < needle->count)
        return false;
    match->end = (size_t)(at - (const uint8_t *)bytes);
    match->start = utf8_back(bytes, match->end, needle->count);
    return true;
}
