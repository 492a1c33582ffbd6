// SPDX-License-Identifier: Apache-2.0
// The lead byte gives the length of a sequence. Comparing with the smallest code point of that
// length rejects overlong forms.
#include "base/utf8.h"

#include <string.h>

static const uint32_t smallest[] = {0, 0x80, 0x800, 0x10000}; // by number of continuation bytes

bool utf8_next(const uint8_t **at, const uint8_t *end, uint32_t *code_point)
{
    const uint8_t *next = *at;
    uint8_t lead = *next++;

    if (lead < 0x80) {
        *at = next;
        *code_point = lead;
        return true;
    }
    int more = lead >= 0xf0 ? 3 : lead >= 0xe0 ? 2 : 1;
    if (lead < 0xc2 || lead > 0xf4 || end - next < more)
        return false;
    uint32_t bits = lead & (0x3fu >> more);
    for (int i = 0; i < more; i++, next++) {
        if ((*next & 0xc0) != 0x80)
            return false;
        bits = bits << 6 | (*next & 0x3fu);
    }
    if (bits < smallest[more] || bits > 0x10ffff || (bits >= 0xd800 && bits <= 0xdfff))
        return false;
    *at = next;
    *code_point = bits;
    return true;
}

bool utf8_valid(const void *text, size_t length)
{
    const uint8_t *at = text;
    const uint8_t *end = length > 0 ? at + length : at;
    uint32_t code_point;

    while (at != end) {
        uint64_t eight;
        if (end - at >= 8 && (memcpy(&eight, at, 8), (eight & 0x8080808080808080u) == 0)) {
            at += 8;
            continue;
        }
        if (!utf8_next(&at, end, &code_point))
            return false;
    }
    return true;
}

size_t utf8_back(const void *text, size_t offset, size_t count)
{
    const uint8_t *bytes = text;

    while (offset > 0 && count > 0)
        count -= !utf8_continues(bytes[--offset]);
    return offset;
}

size_t utf8_mark_length(const void *text, size_t length)
{
    const size_t mark = strlen(UTF8_MARK);

    return length >= mark && memcmp(text, UTF8_MARK, mark) == 0 ? mark : 0;
}

bool utf8_is_wide(const char *text, size_t length)
{
    if (length >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
        return true;
    return length >= 4 && (text[0] == '\0') != (text[1] == '\0') &&
           (text[0] == '\0') == (text[2] == '\0') && (text[1] == '\0') == (text[3] == '\0');
}
