// SPDX-License-Identifier: Apache-2.0
// A first scan refuses the invalid texts that json-c would accept. Then json-c builds the tree.
// Duplicate names are found by counting: the text then has more members than the tree.
//
// JSON_TOKENER_STRICT is not used, because it differs between versions: with it, json-c 0.18
// refuses all text that is not ASCII.
#include "base/json/strict.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json/tokens.h"
#include "base/memory.h"
#include "base/utf8.h"

struct scan {
    const char *start;
    const char *at;
    const char *end;
    const struct json_limits *limits;
    size_t members; // names seen
    size_t containers;
    size_t scalars;
    uint32_t depth;
    bool after_comma;         // the last token is a comma
    bool last_string_has_nul; // the string just scanned has a \u0000
    bool has_misread_pair;    // see json_decode_pairs
    const char *wrong;
    char too_deep[80]; // `wrong` may point to it
};

static bool is_digit(const struct scan *scan)
{
    return scan->at < scan->end && *scan->at >= '0' && *scan->at <= '9';
}

static size_t skip_digits(struct scan *scan)
{
    const char *start = scan->at;

    while (is_digit(scan))
        scan->at++;
    return (size_t)(scan->at - start);
}

static bool skip_char(struct scan *scan, const char *set)
{
    if (scan->at == scan->end || *scan->at == '\0' || strchr(set, *scan->at) == NULL)
        return false;
    scan->at++;
    return true;
}

// json-c silently clamps an integer that does not fit.
static bool fits_in_64_bits(const char *digits, size_t count, bool negative)
{
    uint64_t most = negative ? (uint64_t)1 << 63 : UINT64_MAX, sum = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t digit = (uint64_t)(digits[i] - '0');
        if (sum > (most - digit) / 10)
            return false;
        sum = 10 * sum + digit;
    }
    return true;
}

static void scan_number(struct scan *scan)
{
    bool negative = skip_char(scan, "-");
    bool zero = scan->at < scan->end && *scan->at == '0';
    const char *first = scan->at;
    size_t digits = skip_digits(scan);
    bool whole = scan->at == scan->end || strchr(".eE", *scan->at) == NULL || *scan->at == '\0';

    if (scan->limits->exact && whole && !fits_in_64_bits(first, digits, negative))
        scan->wrong = "a whole number has more than 64 bits";
    if (digits == 0 || (zero && digits > 1))
        scan->wrong = "a number is malformed";
    if (skip_char(scan, ".") && skip_digits(scan) == 0)
        scan->wrong = "a number has no digits after its decimal point";
    if (skip_char(scan, "eE")) {
        skip_char(scan, "+-");
        if (skip_digits(scan) == 0)
            scan->wrong = "a number has no digits in its exponent";
    }
}

// Reads the four digits after \u.
static bool scan_hex(struct scan *scan, uint32_t *unit)
{
    *unit = 0;
    for (int i = 0; i < 4; i++) {
        if (scan->at == scan->end)
            return false;
        char c = *scan->at++;
        uint32_t digit = c >= '0' && c <= '9'   ? (uint32_t)(c - '0')
                         : c >= 'a' && c <= 'f' ? (uint32_t)(c - 'a' + 10)
                         : c >= 'A' && c <= 'F' ? (uint32_t)(c - 'A' + 10)
                                                : UINT32_MAX;
        if (digit == UINT32_MAX)
            return false;
        *unit = *unit << 4 | digit;
    }
    return true;
}

static void scan_unicode_escape(struct scan *scan)
{
    uint32_t unit, second;

    if (!scan_hex(scan, &unit)) {
        scan->wrong = "\\u is not followed by four hexadecimal digits";
        return;
    }
    scan->last_string_has_nul |= unit == 0;
    if (unit < 0xd800 || unit > 0xdfff)
        return;
    bool pair = unit < 0xdc00 && skip_char(scan, "\\") && skip_char(scan, "u") &&
                scan_hex(scan, &second) && second >= 0xdc00 && second <= 0xdfff;
    if (!pair)
        scan->wrong = "a string has half of a surrogate pair";
    scan->has_misread_pair |= (unit & 0x3e) == 0x36;
}

static void scan_string(struct scan *scan)
{
    scan->last_string_has_nul = false;
    for (scan->at++; scan->at < scan->end && scan->wrong == NULL;) {
        unsigned char c = (unsigned char)*scan->at++;
        if (c == '"')
            return;
        if (c < 0x20) {
            scan->wrong = "a string has a control character; it must be escaped";
            scan->at -= c == '\n' && scan->limits->lines; // name the line that it ends
        }
        if (c != '\\')
            continue;
        if (skip_char(scan, "u"))
            scan_unicode_escape(scan);
        else if (!skip_char(scan, "\"\\/bfnrt"))
            scan->wrong = "a string has an invalid escape sequence";
    }
    if (scan->wrong == NULL)
        scan->wrong = "a string has no closing quote";
}

static void scan_literal(struct scan *scan)
{
    static const char *const literals[] = {"true", "false", "null"};

    for (size_t i = 0; i < 3; i++) {
        size_t length = strlen(literals[i]);
        if ((size_t)(scan->end - scan->at) >= length &&
            memcmp(scan->at, literals[i], length) == 0) {
            scan->at += length;
            return;
        }
    }
    scan->wrong = "unexpected character";
}

static void scan_structure(struct scan *scan, char c)
{
    scan->at++;
    if (c == '{' || c == '[') {
        scan->depth++;
        if (scan->depth > scan->limits->depth) {
            snprintf(scan->too_deep, sizeof scan->too_deep,
                     "objects and arrays are nested too deeply; the limit is %" PRIu32 " levels",
                     scan->limits->depth);
            scan->wrong = scan->too_deep;
        }
        if (++scan->containers > scan->limits->containers)
            scan->wrong = scan->limits->too_many;
    } else if ((c == '}' || c == ']') && scan->depth > 0) {
        scan->depth--;
        if (scan->after_comma)
            scan->wrong = "an object or array ends with a comma";
    } else if (c == ':') {
        scan->members++;
        if (scan->last_string_has_nul)
            scan->wrong = "a member's name has a NUL";
    }
}

static void scan_token(struct scan *scan)
{
    char c = *scan->at;

    if (json_is_space(c)) {
        scan->at++;
        return;
    }
    if (c == '#' ||
        (c == '/' && scan->at + 1 < scan->end && memchr("/*", scan->at[1], 2) != NULL)) {
        scan->wrong = "JSON has no comments; remove this one";
        return;
    }
    if (scan->depth == 0 && scan->containers > 0) {
        scan->wrong = JSON_MORE_TEXT;
        return;
    }
    if (json_is_punctuation(c)) {
        scan_structure(scan, c);
        scan->after_comma = c == ',';
        return;
    }
    scan->after_comma = false;
    if (++scan->scalars > scan->limits->scalars)
        scan->wrong = scan->limits->too_many;
    else if (c == '"')
        scan_string(scan);
    else if (c == '-' || is_digit(scan))
        scan_number(scan);
    else
        scan_literal(scan);
}

static size_t count_members(struct json_object *value)
{
    size_t count = 0;

    if (json_object_is_type(value, json_type_array)) {
        for (size_t i = 0; i < json_object_array_length(value); i++)
            count += count_members(json_object_array_get_idx(value, i));
    } else if (json_object_is_type(value, json_type_object)) {
        json_object_object_foreach(value, name, member)
        {
            (void)name;
            count += 1 + count_members(member);
        }
    }
    return count;
}

struct place {
    const char *unit;
    size_t number;
};

static struct place place_of(const struct scan *scan, size_t offset)
{
    size_t line = 1;

    if (!scan->limits->lines)
        return (struct place){"byte", offset};
    for (size_t i = 0; i < offset && scan->start + i < scan->end; i++)
        line += scan->start[i] == '\n';
    return (struct place){"line", line};
}

// Reads \u and a half of a surrogate pair. `first` is the lowest value of that half.
static bool scan_half(struct scan *scan, uint32_t first, uint32_t *unit)
{
    return skip_char(scan, "\\") && skip_char(scan, "u") && scan_hex(scan, unit) &&
           (*unit & 0xfc00) == first;
}

size_t json_decode_pairs(const char *text, size_t text_length, char *into)
{
    struct scan scan = {.end = text + text_length};
    size_t length = 0;
    uint32_t high, low;

    for (const char *at = text; at < scan.end;) {
        scan.at = at;
        if (!scan_half(&scan, 0xd800, &high) || !scan_half(&scan, 0xdc00, &low)) {
            if (*at == '\\' && at + 1 < scan.end)
                into[length++] = *at++;
            into[length++] = *at++;
            continue;
        }
        at = scan.at;
        uint32_t code_point = 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff));
        for (int shift = 18; shift >= 0; shift -= 6)
            into[length++] = (char)((shift == 18 ? 0xf0 : 0x80) | (code_point >> shift & 0x3f));
    }
    return length;
}

static enum error build(const struct scan *scan, struct json_object **root, struct failure *failure)
{
    struct json_tokener *tokener = json_tokener_new_ex((int)scan->limits->depth + 2);
    size_t length = (size_t)(scan->end - scan->start);
    char *text = memory_alloc(length + 1);

    if (scan->has_misread_pair)
        length = json_decode_pairs(scan->start, length, text);
    else
        memcpy(text, scan->start, length);
    // Pass the NUL to json-c too, or it cannot tell that a number at the end is complete.
    text[length] = '\0';
    *root = json_tokener_parse_ex(tokener, text, (int)length + 1);
    enum json_tokener_error wrong = json_tokener_get_error(tokener);
    size_t offset = json_tokener_get_parse_end(tokener);
    json_tokener_free(tokener);
    free(text);
    if (wrong == json_tokener_continue)
        return failure_set(failure, ERROR_BAD_JSON, "the JSON text ends too early");
    if (wrong == json_tokener_success && offset >= length)
        return ERROR_OK;
    struct place place = place_of(scan, offset);
    return failure_set(failure, ERROR_BAD_JSON, "the JSON text is malformed at %s %zu", place.unit,
                       place.number);
}

// Returns the offset of the first byte that is not UTF-8.
static size_t find_invalid(const struct scan *scan)
{
    const uint8_t *at = (const uint8_t *)scan->start, *end = (const uint8_t *)scan->end;

    while (at < end && utf8_next(&at, end, &(uint32_t){0}))
        continue;
    return (size_t)((const char *)at - scan->start);
}

enum error json_parse_strictly(const char *text, size_t length, const struct json_limits *limits,
                               struct json_object **root, struct failure *failure)
{
    struct scan scan = {.start = text, .at = text, .end = text + length, .limits = limits};

    *root = NULL;
    if (length >= INT_MAX || !utf8_valid(text, length)) {
        struct place place = place_of(&scan, find_invalid(&scan));
        return failure_set(failure, ERROR_BAD_JSON, "the JSON text is not UTF-8 at %s %zu",
                           place.unit, place.number);
    }
    while (scan.at < scan.end && scan.wrong == NULL)
        scan_token(&scan);
    if (scan.wrong == NULL && scan.depth > 0)
        scan.wrong = "an object or array is not closed";
    if (scan.wrong != NULL) {
        struct place place = place_of(&scan, (size_t)(scan.at - scan.start));
        return failure_set(failure, ERROR_BAD_JSON, "at %s %zu of the JSON text: %s", place.unit,
                           place.number, scan.wrong);
    }
    enum error error = build(&scan, root, failure);
    if (error == ERROR_OK && !limits->duplicates && count_members(*root) != scan.members)
        error = failure_set(failure, ERROR_BAD_JSON, "an object has two members of the same name");
    if (error != ERROR_OK) {
        json_object_put(*root);
        *root = NULL;
    }
    return error;
}
