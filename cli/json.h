// SPDX-License-Identifier: Apache-2.0
// Members of the API's replies. What is missing, or of another type, is "", 0 or NULL: a newer service may leave it out.
#pragma once

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

// NULL if the text is no JSON. Ended with json_object_put.
struct json_object *json_read(const void *text, size_t length);
// All of these accept NULL for the object.
struct json_object *json_member(struct json_object *object, const char *name);
const char *json_text(struct json_object *object, const char *name);
int64_t json_number(struct json_object *object, const char *name);
bool json_flag(struct json_object *object, const char *name);
bool json_is_null(struct json_object *object, const char *name);
// The number of items; 0 if it is no array.
size_t json_length(struct json_object *array);
// Appends the bytes of a value that is told as `data` and `encoding`. False: they say no value.
bool json_value(struct json_object *object, struct buffer *into);
// Adds bytes as `data` and `encoding`.
void json_add_value(struct json_object *object, const struct buffer *value);
// Appends the bytes of base64. False: it is none.
bool json_decode(const char *text, struct buffer *into);
// Whether json_text would cut the member short.
bool json_has_nul(struct json_object *object, const char *name);
void json_add_text(struct json_object *object, const char *name, const char *text);
void json_add_number(struct json_object *object, const char *name, int64_t number);
void json_add_flag(struct json_object *object, const char *name);
// Appends the object and `end`, and releases the object.
void json_append(struct buffer *into, struct json_object *object, const char *end);

// Visits the values of a text, however they are laid out. `visit` returns NULL, or what is wrong;
// `expected` is what is wrong with a line that is no JSON. False: a sentence has named the line.
typedef const char *(*json_visit)(void *context, struct json_object *value);
bool json_read_each(const struct buffer *text, const char *file, const char *expected,
                    json_visit visit, void *context);
bool json_read_file(const char *file, const char *expected, json_visit visit, void *context);
// As the API has written it, on a line of its own.
void json_print(struct json_object *object);
