// SPDX-License-Identifier: Apache-2.0
// Writes JSON directly into a buffer. Replies use it because building a tree first costs several
// times as much.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

// The characters beyond ASCII that are written as \u escapes.
enum json_escapes {
    JSON_ESCAPE_NONE,
    JSON_ESCAPE_LINE_ENDS, // U+0085, U+2028 and U+2029, at which some libraries split lines
    JSON_ESCAPE_ALL,
};

// A zeroed writer with `into` set is ready for use. The writer inserts the commas. The caller must
// balance the brackets and write a key before each member.
struct json_writer {
    struct buffer *into; // borrowed
    bool comma;          // the next item needs a comma before it
    enum json_escapes escapes;
};

void json_open(struct json_writer *json, char bracket);  // '{' or '['
void json_close(struct json_writer *json, char bracket); // '}' or ']'
// Writes a member's name, which must need no escapes.
void json_key(struct json_writer *json, const char *name);
// Writes a member's name that may be any text.
void json_key_text(struct json_writer *json, const void *text, size_t length);
// Writes a string; bytes that are not UTF-8 become U+FFFD.
void json_put_text(struct json_writer *json, const void *text, size_t length);
void json_put_string(struct json_writer *json, const char *text);
void json_put_number(struct json_writer *json, uint64_t number);
void json_put_integer(struct json_writer *json, int64_t number);
// Writes thousandths as a decimal number: 1250 as 1.25.
void json_put_thousandths(struct json_writer *json, uint64_t thousandths);
// Writes text that is JSON already.
void json_put_literal(struct json_writer *json, const char *text);
void json_put_boolean(struct json_writer *json, bool value);
void json_put_null(struct json_writer *json);
// Ends the document with a newline, so that a terminal stays readable.
void json_end(struct json_writer *json);

// These write a whole member: json_key, then the value.
void json_member_text(struct json_writer *json, const char *key, const void *text, size_t length);
void json_member_string(struct json_writer *json, const char *key, const char *text);
void json_member_number(struct json_writer *json, const char *key, uint64_t number);
void json_member_integer(struct json_writer *json, const char *key, int64_t number);
void json_member_boolean(struct json_writer *json, const char *key, bool value);
// Writes a string member, or null if `text` is empty.
void json_known_string(struct json_writer *json, const char *key, const char *text);
// Writes a number member, or null if `known` is false.
void json_known_number(struct json_writer *json, const char *key, uint64_t value, bool known);
