// SPDX-License-Identifier: Apache-2.0
// Parses JSON strictly, and reads its members. Errors are problems that name the member.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/wire/problem.h"
#include "base/json/strict.h"
#include "base/json/tokens.h"

struct json_document;

// Parses a whole text. Every error is BAD_JSON with a detail.
enum error json_parse(const void *text, size_t length, const struct json_limits *limits,
                      struct json_document **document, struct problem *problem);
void json_free(struct json_document *document); // NULL is allowed
struct json_object *json_root(struct json_document *document);

// Fails unless `value` is an object whose members are all in `allowed` (NULL-terminated). Here and
// below, `where` names the object in error details: "ops[3]" or "the body".
enum error json_check_object(struct json_object *value, const char *const *allowed,
                             const char *where, struct problem *problem);
// Gets an array member, which is borrowed. Fails if it is missing or not an array.
enum error json_get_array(struct json_object *object, const char *name, const char *where,
                          struct json_object **array, struct problem *problem);
struct json_object *json_array_at(struct json_object *array, size_t index);

enum json_presence { JSON_ABSENT, JSON_NULL, JSON_VALUE };
// Getters for optional members. *presence reports whether the member is absent, null or a value. If
// it is absent, the output is unchanged. A member of another type is an error, and so is null
// unless `nullable` is set.
struct json_string_value {
    const char *text; // may hold NUL
    size_t length;
};
// Returns the text without a byte order mark, and without white space at both ends. `text` must not
// be NULL.
struct json_string_value json_trim(const void *text, size_t length);
bool json_string_is(const struct json_string_value *value, const char *text);
enum error json_get_string(struct json_object *object, const char *name, bool nullable,
                           const char *where, struct json_string_value *value,
                           enum json_presence *presence, struct problem *problem);
// json_get_pairs reads an optional member that is an object of at most `most` strings, such as
// {"/a":"read"}.
struct json_pair {
    const char *name;
    const char *text;
    size_t length; // of `text`
};
enum error json_get_pairs(struct json_object *object, const char *name, const char *where,
                          struct json_pair *pairs, size_t most, size_t *count,
                          enum json_presence *presence, struct problem *problem);
// Reads an optional member that is an array of at most `most` strings.
enum error json_get_texts(struct json_object *object, const char *name, const char *where,
                          struct json_string_value *texts, size_t most, size_t *count,
                          enum json_presence *presence, struct problem *problem);
// Reads an optional member that is an array of at most `most` integers.
enum error json_get_numbers(struct json_object *object, const char *name, const char *where,
                            int64_t *numbers, size_t most, size_t *count, struct problem *problem);
enum error json_get_int32(struct json_object *object, const char *name, const char *where,
                          int32_t *value, struct problem *problem);
enum error json_get_int64(struct json_object *object, const char *name, const char *where,
                          int64_t *value, enum json_presence *presence, struct problem *problem);
// json_each_plain visits the string and number members of an object, as text. It skips all others.
typedef void (*json_member_visit)(void *context, const char *name, const char *text, size_t length);
void json_each_plain(struct json_object *object, json_member_visit visit, void *context);
enum error json_get_bool(struct json_object *object, const char *name, const char *where,
                         bool *value, struct problem *problem);
