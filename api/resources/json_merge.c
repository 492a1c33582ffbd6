// SPDX-License-Identifier: Apache-2.0
// A merge preserves the order of the value's members, and the exact text of its numbers.
#include "api/resources/json_merge.h"

#include <json.h>
#include <string.h>

#include "api/json_reader.h"

enum { CONTAINERS_MAX = 20000, SCALARS_MAX = 200000 };

// Returns a new reference. The parser's depth limit bounds the recursion.
static struct json_object *merge(struct json_object *value, struct json_object *patch)
{
    if (!json_object_is_type(patch, json_type_object))
        return json_object_get(patch);
    struct json_object *merged = json_object_is_type(value, json_type_object)
                                     ? json_object_get(value)
                                     : json_object_new_object();
    json_object_object_foreach(patch, name, member)
    {
        if (member == NULL)
            json_object_object_del(merged, name);
        else
            json_object_object_add(merged, name,
                                   merge(json_object_object_get(merged, name), member));
    }
    return merged;
}

static void write_merged(struct json_object *merged, struct json_text value, struct buffer *into)
{
    bool lines = value.length > 0 && memchr(value.data, '\n', value.length) != NULL;
    int flags = JSON_C_TO_STRING_NOSLASHESCAPE |
                (lines ? JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_SPACED : 0);
    size_t length;
    const char *text = json_object_to_json_string_length(merged, flags, &length);

    buffer_append(into, text, length);
    if (lines)
        buffer_u8(into, '\n');
}

static enum error parse_value(struct json_text value, const struct json_limits *limits,
                              struct json_document **document, struct problem *problem)
{
    struct problem wrong = {0};

    *document = NULL;
    if (value.length == 0 ||
        json_parse(value.data, value.length, limits, document, &wrong) == ERROR_OK)
        return ERROR_OK;
    return problem_set(problem, ERROR_WRONG_VALUE,
                       "the znode's value cannot be parsed as JSON for the merge: %s",
                       wrong.detail);
}

enum error json_merge(struct json_text value, struct json_text patch, uint32_t depth,
                      struct buffer *into, struct problem *problem)
{
    const struct json_limits limits = {.depth = depth,
                                       .containers = CONTAINERS_MAX,
                                       .scalars = SCALARS_MAX,
                                       .too_many = "the JSON is too large to merge",
                                       .exact = true};
    struct json_document *old = NULL, *changes = NULL;

    enum error error = json_parse(patch.data, patch.length, &limits, &changes, problem);
    if (error == ERROR_OK && !json_object_is_type(json_root(changes), json_type_object))
        error =
            problem_set(problem, ERROR_BAD_JSON,
                        "the body must be a JSON object with the members to change; PUT replaces "
                        "the whole value, and ?add= adds to a number");
    if (error == ERROR_OK)
        error = parse_value(value, &limits, &old, problem);
    if (error == ERROR_OK) {
        struct json_object *merged = merge(old != NULL ? json_root(old) : NULL, json_root(changes));
        write_merged(merged, value, into);
        json_object_put(merged);
    }
    json_free(old);
    json_free(changes);
    return error;
}
