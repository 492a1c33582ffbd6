// SPDX-License-Identifier: Apache-2.0
// Reads the values of parsed JSON. Every function accepts NULL and values of any type, and returns
// "", 0 or NULL for what is missing or unusable. None writes to a value, so threads can share one.
#pragma once

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

// Returns NULL if the member is absent or null.
struct json_object *json_member(struct json_object *object, const char *name);
const char *json_text(struct json_object *object, const char *name);
int64_t json_number(struct json_object *object, const char *name);
bool json_flag(struct json_object *object, const char *name);
bool json_is_null(struct json_object *object, const char *name);
// Returns the number of items of an array.
size_t json_length(struct json_object *array);
// Returns whether the member contains a NUL, at which the result of json_text would end.
bool json_has_nul(struct json_object *object, const char *name);
// These two return "" for a string with a NUL, so that it cannot pass for its beginning.
const char *json_plain(struct json_object *value);
const char *json_plain_member(struct json_object *object, const char *name);
// Returns false, and leaves *number unchanged, if the member is no number.
bool json_real(struct json_object *object, const char *name, double *number);
