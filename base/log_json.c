// SPDX-License-Identifier: Apache-2.0
// A line must be valid JSON whatever its values contain, so a value that is not UTF-8 is treated as
// Latin-1.
#include "base/log_json.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"

// Like snprintf, it also counts what does not fit, so a caller checks only once.
struct output {
    char *text;
    size_t size;
    size_t length;
};

static void put(struct output *output, const char *bytes, size_t length)
{
    if (output->length + length <= output->size)
        memcpy(output->text + output->length, bytes, length);
    output->length += length;
}

static void put_string(struct output *output, const char *text, size_t length)
{
    bool is_utf8 = utf8_valid(text, length);
    char escape[sizeof "\\u00ff"];

    put(output, "\"", 1);
    for (size_t i = 0; i < length; i++) {
        unsigned char byte = (unsigned char)text[i];
        if (byte == '"' || byte == '\\')
            put(output, "\\", 1);
        if (byte < 0x20 || byte == 0x7f || (byte >= 0x80 && !is_utf8))
            put(output, escape, (size_t)snprintf(escape, sizeof escape, "\\u%04x", byte));
        else
            put(output, &text[i], 1);
    }
    put(output, "\"", 1);
}

size_t log_json_string(char *into, size_t size, const char *text, size_t length)
{
    struct output output = {.text = into, .size = size};

    put_string(&output, text, length);
    return output.length <= size ? output.length : 0;
}

// Converts a value from log_quote. `at` points after the opening quote. Returns the value's end.
static const char *put_quoted(struct output *output, const char *at)
{
    char plain[1024];
    size_t length = 0;
    unsigned code;

    while (*at != '\0' && *at != '"' && length < sizeof plain) {
        if (*at == '\\' && strnlen(at, 4) == 4 && sscanf(at, "\\x%2x", &code) == 1) {
            plain[length++] = (char)code;
            at += 4;
            continue;
        }
        if (*at == '\\' && at[1] != '\0')
            at++;
        plain[length++] = *at++;
    }
    put_string(output, plain, length);
    return *at != '\0' ? at + 1 : at;
}

// Converts an unquoted value and returns its end. Digits with a leading zero become a string,
// because JSON has no such numbers.
static const char *put_bare(struct output *output, const char *at)
{
    size_t length = strcspn(at, " ");
    size_t whole = strspn(at, "0123456789");
    size_t decimals = at[whole] == '.' ? strspn(at + whole + 1, "0123456789") : 0;
    size_t number = decimals > 0 ? whole + 1 + decimals : whole;

    if (whole > 0 && number == length && (at[0] != '0' || whole == 1))
        put(output, at, length);
    else
        put_string(output, at, length);
    return at + length;
}

size_t log_json_pairs(char *into, size_t size, const char *pairs)
{
    struct output output = {.text = into, .size = size};
    const char *equals;

    while ((equals = strchr(pairs, '=')) != NULL) {
        const char *key = pairs + strspn(pairs, " ");
        size_t before = output.length;
        put(&output, ",", 1);
        put_string(&output, key, (size_t)(equals - key));
        put(&output, ":", 1);
        pairs = equals[1] == '"' ? put_quoted(&output, equals + 2) : put_bare(&output, equals + 1);
        if (output.length > size)
            return before;
    }
    return output.length;
}
