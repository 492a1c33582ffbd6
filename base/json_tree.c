// SPDX-License-Identifier: Apache-2.0
// json_object_get_string is called only for strings, because it caches the text of other values.
#include "base/json_tree.h"

#include <string.h>

struct json_object *json_member(struct json_object *object, const char *name)
{
    struct json_object *member = NULL;

    json_object_object_get_ex(object, name, &member);
    return member;
}

const char *json_text(struct json_object *object, const char *name)
{
    struct json_object *member = json_member(object, name);

    return json_object_is_type(member, json_type_string) ? json_object_get_string(member) : "";
}

int64_t json_number(struct json_object *object, const char *name)
{
    return json_object_get_int64(json_member(object, name));
}

bool json_flag(struct json_object *object, const char *name)
{
    return json_object_get_boolean(json_member(object, name)) != 0;
}

bool json_is_null(struct json_object *object, const char *name)
{
    return json_member(object, name) == NULL;
}

size_t json_length(struct json_object *array)
{
    return json_object_is_type(array, json_type_array) ? json_object_array_length(array) : 0;
}

bool json_has_nul(struct json_object *object, const char *name)
{
    return strlen(json_text(object, name)) !=
           (size_t)json_object_get_string_len(json_member(object, name));
}

const char *json_plain(struct json_object *value)
{
    if (!json_object_is_type(value, json_type_string))
        return "";
    const char *text = json_object_get_string(value);
    return strlen(text) == (size_t)json_object_get_string_len(value) ? text : "";
}

const char *json_plain_member(struct json_object *object, const char *name)
{
    return json_plain(json_member(object, name));
}

bool json_real(struct json_object *object, const char *name, double *number)
{
    struct json_object *value = json_member(object, name);

    if (!json_object_is_type(value, json_type_int) && !json_object_is_type(value, json_type_double))
        return false;
    *number = json_object_get_double(value);
    return true;
}
