// SPDX-License-Identifier: Apache-2.0
// Strict UTF-8 (RFC 3629): no overlong forms, no surrogates, nothing above U+10FFFF.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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
