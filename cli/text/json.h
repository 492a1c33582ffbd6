// SPDX-License-Identifier: Apache-2.0
// JSON helpers for the API's replies. The getters return "", 0 or NULL for a member that is missing
// or has an unusable type, because a newer service may omit it.
#pragma once

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

// Parses the text; returns NULL if it is not JSON. Release the result with json_object_put.
struct json_object *json_read(const void *text, size_t length);
// All of these accept NULL for the object.
struct json_object *json_member(struct json_object *object, const char *name);
const char *json_text(struct json_object *object, const char *name);
int64_t json_number(struct json_object *object, const char *name);
bool json_flag(struct json_object *object, const char *name);
bool json_is_null(struct json_object *object, const char *name);
// Returns the number of items, or 0 if it is not an array.
size_t json_length(struct json_object *array);
// Appends the value that the members `data` and `encoding` contain. Returns false if they are
// invalid.
bool json_value(struct json_object *object, struct buffer *into);
// Adds the value as the members `data` and `encoding`.
void json_add_value(struct json_object *object, const struct buffer *value);
// Decodes base64 and appends the bytes. Returns false if the text is invalid.
bool json_decode(const char *text, struct buffer *into);
// Returns whether the member contains a NUL, at which the result of json_text would end.
bool json_has_nul(struct json_object *object, const char *name);
void json_add_text(struct json_object *object, const char *name, const char *text);
void json_add_number(struct json_object *object, const char *name, int64_t number);
void json_add_flag(struct json_object *object, const char *name);
// Appends the object and `end`, and releases the object.
void json_append(struct buffer *into, struct json_object *object, const char *end);
// Prints the object on one line, in the API's compact form.
void json_print(struct json_object *object);
