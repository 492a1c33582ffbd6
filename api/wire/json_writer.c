// SPDX-License-Identifier: Apache-2.0
// Runs of bytes that need no escaping are copied whole. From a byte that needs an escape, a short
// group is handled byte by byte.
#include "api/wire/json_writer.h"

#include <string.h>

#include "api/wire/decimal.h"
#include "base/utf8.h"

enum { GROUP_BYTES = 64, ESCAPE_BYTES = 6 };

static const char hex_digits[] = "0123456789abcdef";

// Like buffer_reserve, but without a call while there is room. A reply makes about a hundred.
static inline uint8_t *reserve(struct json_writer *json, size_t extra)
{
    struct buffer *into = json->into;

    return into->capacity - into->length > extra ? into->data + into->length
                                                 : buffer_reserve(into, extra);
}

static inline void put_byte(struct json_writer *json, char byte)
{
    *reserve(json, 1) = (uint8_t)byte;
    json->into->length++;
}

static inline void separate(struct json_writer *json)
{
    if (json->comma)
        put_byte(json, ',');
    json->comma = true;
}

void json_open(struct json_writer *json, char bracket)
{
    separate(json);
    put_byte(json, bracket);
    json->comma = false;
}

void json_close(struct json_writer *json, char bracket)
{
    put_byte(json, bracket);
    json->comma = true;
}

void json_key(struct json_writer *json, const char *name)
{
    size_t length = strlen(name);

    separate(json);
    uint8_t *at = reserve(json, length + 3);
    at[0] = '"';
    memcpy(at + 1, name, length);
    memcpy(at + 1 + length, "\":", 2);
    json->into->length += length + 3;
    json->comma = false;
}

static bool is_plain(uint8_t byte)
{
    return byte >= 0x20 && byte < 0x80 && byte != '"' && byte != '\\';
}

// Returns whether none of the eight bytes needs an escape or is outside ASCII. Such a byte sets its
// high bit in `special`. A subtraction borrows only from a byte that is itself special, so there
// are no false positives.
static bool are_plain(const uint8_t *at)
{
    const uint64_t ones = 0x0101010101010101u;
    uint64_t word;

    memcpy(&word, at, sizeof word);
    uint64_t quote = word ^ ones * '"';
    uint64_t backslash = word ^ ones * '\\';
    uint64_t special = word | ((word - ones * 0x20) & ~word) | ((quote - ones) & ~quote) |
                       ((backslash - ones) & ~backslash);
    return (special & ones * 0x80) == 0;
}

static const uint8_t *skip_plain(const uint8_t *at, const uint8_t *end)
{
    while (end - at >= 8 && are_plain(at))
        at += 8;
    while (at < end && is_plain(*at))
        at++;
    return at;
}

static uint8_t *escape(uint8_t *into, uint8_t byte)
{
    static const char letters[' '] = {
        ['\b'] = 'b', ['\f'] = 'f', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'};
    uint8_t letter = byte < ' ' ? (uint8_t)letters[byte] : byte;

    into[0] = '\\';
    into[1] = letter;
    if (letter != '\0')
        return into + 2;
    memcpy(into, "\\u00", 4);
    into[4] = (uint8_t)hex_digits[byte >> 4];
    into[5] = (uint8_t)hex_digits[byte & 15];
    return into + 6;
}

// Writes up to GROUP_BYTES of ASCII byte by byte, because a byte that needs an escape is often
// followed by more, as in binary integers and UTF-16. Returns a pointer to the remaining text.
static const uint8_t *put_escaped(struct json_writer *json, const uint8_t *at, const uint8_t *end)
{
    const uint8_t *stop = end - at > GROUP_BYTES ? at + GROUP_BYTES : end;
    uint8_t *into = reserve(json, GROUP_BYTES * ESCAPE_BYTES);

    for (; at < stop && *at < 0x80; at++) {
        if (is_plain(*at))
            *into++ = *at;
        else
            into = escape(into, *at);
    }
    json->into->length = (size_t)(into - json->into->data);
    return at;
}

static bool is_escaped(const struct json_writer *json, uint32_t code_point)
{
    bool line_end = code_point == 0x85 || code_point == 0x2028 || code_point == 0x2029;

    return json->escapes == JSON_ESCAPE_ALL || (json->escapes == JSON_ESCAPE_LINE_ENDS && line_end);
}

static void put_utf16_unit(struct json_writer *json, uint32_t unit)
{
    uint8_t *at = reserve(json, ESCAPE_BYTES);

    at[0] = '\\';
    at[1] = 'u';
    for (int i = 0; i < 4; i++)
        at[2 + i] = (uint8_t)hex_digits[unit >> (12 - 4 * i) & 15];
    json->into->length += ESCAPE_BYTES;
}

// Writes the non-ASCII sequence at `at`, or U+FFFD if it is invalid. Returns a pointer to the
// remaining text.
static const uint8_t *put_sequence(struct json_writer *json, const uint8_t *at, const uint8_t *end)
{
    const uint8_t *next = at;
    uint32_t code_point;

    if (!utf8_next(&next, end, &code_point)) {
        buffer_text(json->into, json->escapes == JSON_ESCAPE_ALL ? "\\ufffd" : "\xef\xbf\xbd");
        return at + 1;
    }
    if (!is_escaped(json, code_point)) {
        buffer_append(json->into, at, (size_t)(next - at));
    } else if (code_point <= 0xffff) {
        put_utf16_unit(json, code_point);
    } else {
        put_utf16_unit(json, 0xd800 + ((code_point - 0x10000) >> 10));
        put_utf16_unit(json, 0xdc00 + (code_point & 0x3ff));
    }
    return next;
}

void json_put_text(struct json_writer *json, const void *text, size_t length)
{
    const uint8_t *at = text;
    const uint8_t *end = length > 0 ? at + length : at;

    separate(json);
    reserve(json, length + 2);
    put_byte(json, '"');
    while (at < end) {
        const uint8_t *run = at;
        at = skip_plain(at, end);
        buffer_append(json->into, run, (size_t)(at - run));
        if (at < end)
            at = *at < 0x80 ? put_escaped(json, at, end) : put_sequence(json, at, end);
    }
    put_byte(json, '"');
}

void json_key_text(struct json_writer *json, const void *text, size_t length)
{
    json_put_text(json, text, length);
    put_byte(json, ':');
    json->comma = false;
}

void json_put_string(struct json_writer *json, const char *text)
{
    json_put_text(json, text, strlen(text));
}

void json_put_number(struct json_writer *json, uint64_t number)
{
    separate(json);
    char *at = (char *)reserve(json, DECIMAL_MAX);
    json->into->length += (size_t)(decimal_put(at, number) - at);
}

void json_put_thousandths(struct json_writer *json, uint64_t thousandths)
{
    unsigned rest = (unsigned)(thousandths % 1000);
    int digits = rest == 0 ? 0 : rest % 100 == 0 ? 1 : rest % 10 == 0 ? 2 : 3;

    json_put_number(json, thousandths / 1000);
    for (int unused = digits; unused < 3; unused++)
        rest /= 10;
    if (digits > 0)
        buffer_printf(json->into, ".%0*u", digits, rest);
}

void json_put_integer(struct json_writer *json, int64_t number)
{
    separate(json);
    char *at = (char *)reserve(json, DECIMAL_MAX + 1);
    json->into->length += (size_t)(decimal_put_signed(at, number) - at);
}

void json_put_literal(struct json_writer *json, const char *text)
{
    separate(json);
    buffer_text(json->into, text);
}

void json_put_boolean(struct json_writer *json, bool value)
{
    json_put_literal(json, value ? "true" : "false");
}

void json_put_null(struct json_writer *json)
{
    separate(json);
    buffer_append(json->into, "null", 4);
}

void json_end(struct json_writer *json)
{
    put_byte(json, '\n');
}

void json_member_text(struct json_writer *json, const char *key, const void *text, size_t length)
{
    json_key(json, key);
    json_put_text(json, text, length);
}

void json_member_string(struct json_writer *json, const char *key, const char *text)
{
    json_key(json, key);
    json_put_string(json, text);
}

void json_member_number(struct json_writer *json, const char *key, uint64_t number)
{
    json_key(json, key);
    json_put_number(json, number);
}

void json_member_integer(struct json_writer *json, const char *key, int64_t number)
{
    json_key(json, key);
    json_put_integer(json, number);
}

void json_member_boolean(struct json_writer *json, const char *key, bool value)
{
    json_key(json, key);
    json_put_boolean(json, value);
}

void json_known_string(struct json_writer *json, const char *key, const char *text)
{
    json_key(json, key);
    if (text[0] != '\0')
        json_put_string(json, text);
    else
        json_put_null(json);
}

void json_known_number(struct json_writer *json, const char *key, uint64_t value, bool known)
{
    json_key(json, key);
    if (known)
        json_put_number(json, value);
    else
        json_put_null(json);
}
