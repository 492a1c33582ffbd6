// SPDX-License-Identifier: Apache-2.0
// A strict JSON parser (RFC 8259) on top of json-c. By itself, json-c accepts single quotes, NaN,
// "1.", duplicate names, overlong UTF-8, lone surrogates, numbers out of range and numbers as
// strings.
#pragma once

#include <stddef.h>

#include "base/failure.h"
#include "base/json_tree.h"

#define JSON_MORE_TEXT "more text follows its end; remove that" // the end of a failure's text

// A parsed value takes up to 700 times the memory of its text, so a text with too many values is
// refused before the tree is built.
struct json_limits {
    uint32_t depth;       // of nested objects and arrays
    uint32_t containers;  // objects and arrays
    uint32_t scalars;     // all other values, and member names
    const char *too_many; // the error text if `containers` or `scalars` is exceeded
    bool exact;           // refuse integers beyond 64 bits, which would change when written back
    bool duplicates;      // allow members of the same name; the tree has the last one
    bool lines;           // errors name a line instead of a byte, as suits a file
};

// Parses a whole text without a byte order mark. The caller releases *root, in which NULL stands
// for JSON's null. Every error is BAD_JSON.
enum error json_parse_strictly(const char *text, size_t length, const struct json_limits *limits,
                               struct json_object **root, struct failure *failure);
// json-c 0.16 reads an escaped character as U+FFFD if its low 16 bits look like a surrogate, as
// with U+2D800. Copies the text with each surrogate pair as UTF-8, and returns the new length,
// which is not larger.
size_t json_decode_pairs(const char *text, size_t length, char *into);
