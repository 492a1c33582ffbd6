// SPDX-License-Identifier: Apache-2.0
// Parses the API's replies, and builds its requests. base/json_tree.h has the getters.
#pragma once

#include "base/bytes.h"
#include "base/json_tree.h"

// Parses the text; returns NULL if it is not JSON. Release the result with json_object_put.
struct json_object *json_read(const void *text, size_t length);
// Appends the value that the members `data` and `encoding` contain. Returns false if they are
// invalid.
bool json_value(struct json_object *object, struct buffer *into);
// Adds the value as the members `data` and `encoding`.
void json_add_value(struct json_object *object, const struct buffer *value);
// Decodes base64 and appends the bytes. Returns false if the text is invalid.
bool json_decode(const char *text, struct buffer *into);
void json_add_text(struct json_object *object, const char *name, const char *text);
void json_add_number(struct json_object *object, const char *name, int64_t number);
void json_add_flag(struct json_object *object, const char *name);
// Appends the object and `end`, and releases the object.
void json_append(struct buffer *into, struct json_object *object, const char *end);
// Prints the object on one line, in the API's compact form.
void json_print(struct json_object *object);
