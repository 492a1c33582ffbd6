// SPDX-License-Identifier: Apache-2.0
// Strict UTF-8 (RFC 3629): no overlong forms, no surrogates, nothing above U+10FFFF.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define UTF8_MARK "\xef\xbb\xbf" // the byte order mark
// The refusal of a text for which utf8_is_wide holds. It follows "it", or the name of a file.
#define UTF8_WIDE "is UTF-16; save it as UTF-8, or convert it with `iconv -f UTF-16 -t UTF-8`"

// Returns the length of the byte order mark at the start of the text, or 0 if there is none.
size_t utf8_mark_length(const void *text, size_t length);
// Returns whether the text is UTF-16 or UTF-32, with or without a byte order mark.
bool utf8_is_wide(const char *text, size_t length);
bool utf8_valid(const void *text, size_t length);
// Decodes the code point at *at and advances *at past it. Returns false, with *at unchanged, if the
// bytes are not valid UTF-8. Requires *at < end.
bool utf8_next(const uint8_t **at, const uint8_t *end, uint32_t *code_point);
// Returns whether `byte` is a continuation byte.
static inline bool utf8_continues(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}
// Returns the offset that is `count` characters before `offset`, or 0 if there are fewer.
size_t utf8_back(const void *text, size_t offset, size_t count);
