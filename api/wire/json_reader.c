// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "api/wire/json_reader.h"

#include <json.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/utf8.h"

struct json_document {
    struct json_object *root; // owned; NULL stands for JSON null
};

struct json_string_value json_trim(const void *text, size_t length)
{
    const char *start = (const char *)text + utf8_mark_length(text, length);
    const char *end = (const char *)text + length;

    while (end > start && json_is_space(end[-1]))
        end--;
    while (start < end && json_is_space(*start))
        start++;
    return (struct json_string_value){start, (size_t)(end - start)};
}

enum error json_parse(const void *text, size_t length, const struct json_limits *limits,
                      struct json_document **document, struct problem *problem)
{
    struct json_object *root;
    struct failure failure;
    size_t mark = utf8_mark_length(text, length);

    *document = NULL;
    if (length == mark)
        return problem_set(problem, ERROR_BAD_JSON, "the body is empty; it must be JSON");
    if (json_parse_strictly((const char *)text + mark, length - mark, limits, &root, &failure) !=
        ERROR_OK)
        return problem_set(problem, ERROR_BAD_JSON, "%s", failure.text);
    *document = memory_zalloc(sizeof **document);
    (*document)->root = root;
    return ERROR_OK;
}

void json_free(struct json_document *document)
{
    if (document == NULL)
        return;
    json_object_put(document->root);
    free(document);
}

struct json_object *json_root(struct json_document *document)
{
    return document->root;
}

static bool is_listed(const char *name, const char *const *allowed)
{
    for (; *allowed != NULL; allowed++) {
        if (strcmp(*allowed, name) == 0)
            return true;
    }
    return false;
}

static enum error refuse_member(const char *name, const char *const *allowed, const char *where,
                                struct problem *problem)
{
    struct buffer list = {0};

    for (size_t i = 0; allowed[i] != NULL; i++) {
        buffer_text(&list, i == 0 ? "; the valid ones are: " : ", ");
        buffer_text(&list, allowed[i]);
    }
    buffer_u8(&list, 0);
    problem_set(problem, ERROR_BAD_JSON, "%s has the unknown member \"%.64s\"%s", where, name,
                (const char *)list.data);
    buffer_deinit(&list);
    return ERROR_BAD_JSON;
}

enum error json_check_object(struct json_object *value, const char *const *allowed,
                             const char *where, struct problem *problem)
{
    if (!json_object_is_type(value, json_type_object))
        return problem_set(problem, ERROR_BAD_JSON, "%s must be an object", where);
    json_object_object_foreach(value, name, member)
    {
        (void)member;
        if (!is_listed(name, allowed))
            return refuse_member(name, allowed, where, problem);
    }
    return ERROR_OK;
}

static enum error wrong_type(const char *name, const char *where, const char *wanted,
                             struct problem *problem)
{
    return problem_set(problem, ERROR_BAD_JSON, "\"%s\" of %s must be %s", name, where, wanted);
}

enum error json_get_array(struct json_object *object, const char *name, const char *where,
                          struct json_object **array, struct problem *problem)
{
    if (!json_object_object_get_ex(object, name, array) ||
        !json_object_is_type(*array, json_type_array))
        return wrong_type(name, where, "an array", problem);
    return ERROR_OK;
}

struct json_object *json_array_at(struct json_object *array, size_t index)
{
    return json_object_array_get_idx(array, index);
}

bool json_string_is(const struct json_string_value *value, const char *text)
{
    return value->length == strlen(text) && memcmp(value->text, text, value->length) == 0;
}

enum error json_get_string(struct json_object *object, const char *name, bool nullable,
                           const char *where, struct json_string_value *value,
                           enum json_presence *presence, struct problem *problem)
{
    struct json_object *member;

    *presence = JSON_ABSENT;
    if (!json_object_object_get_ex(object, name, &member))
        return ERROR_OK;
    *presence = JSON_NULL;
    if (member == NULL && nullable)
        return ERROR_OK;
    if (!json_object_is_type(member, json_type_string))
        return wrong_type(name, where, nullable ? "a string or null" : "a string", problem);
    *presence = JSON_VALUE;
    value->text = json_object_get_string(member);
    value->length = (size_t)json_object_get_string_len(member);
    return ERROR_OK;
}

enum error json_get_pairs(struct json_object *object, const char *name, const char *where,
                          struct json_pair *pairs, size_t most, size_t *count,
                          enum json_presence *presence, struct problem *problem)
{
    struct json_object *member;

    *presence = JSON_ABSENT;
    *count = 0;
    if (!json_object_object_get_ex(object, name, &member))
        return ERROR_OK;
    if (!json_object_is_type(member, json_type_object))
        return wrong_type(name, where, "an object", problem);
    *presence = JSON_VALUE;
    json_object_object_foreach(member, key, value)
    {
        if (!json_object_is_type(value, json_type_string))
            return problem_set(problem, ERROR_BAD_JSON,
                               "\"%.200s\" in \"%s\" of %s must be a string", key, name, where);
        if (*count == most)
            return problem_set(problem, ERROR_BAD_JSON, "\"%s\" of %s has more than %zu members",
                               name, where, most);
        pairs[(*count)++] = (struct json_pair){.name = key,
                                               .text = json_object_get_string(value),
                                               .length = (size_t)json_object_get_string_len(value)};
    }
    return ERROR_OK;
}

enum error json_get_texts(struct json_object *object, const char *name, const char *where,
                          struct json_string_value *texts, size_t most, size_t *count,
                          enum json_presence *presence, struct problem *problem)
{
    struct json_object *array;

    *presence = JSON_ABSENT;
    *count = 0;
    if (!json_object_object_get_ex(object, name, &array))
        return ERROR_OK;
    if (!json_object_is_type(array, json_type_array))
        return wrong_type(name, where, "an array", problem);
    *presence = JSON_VALUE;
    if (json_object_array_length(array) > most)
        return problem_set(problem, ERROR_BAD_JSON, "\"%s\" of %s has more than %zu members", name,
                           where, most);
    for (; *count < json_object_array_length(array); ++*count) {
        struct json_object *text = json_object_array_get_idx(array, *count);
        if (!json_object_is_type(text, json_type_string))
            return problem_set(problem, ERROR_BAD_JSON, "\"%s\" of %s must contain only strings",
                               name, where);
        texts[*count] = (struct json_string_value){json_object_get_string(text),
                                                   (size_t)json_object_get_string_len(text)};
    }
    return ERROR_OK;
}

enum error json_get_numbers(struct json_object *object, const char *name, const char *where,
                            int64_t *numbers, size_t most, size_t *count, struct problem *problem)
{
    struct json_object *array;

    *count = 0;
    if (!json_object_object_get_ex(object, name, &array))
        return ERROR_OK;
    if (!json_object_is_type(array, json_type_array))
        return wrong_type(name, where, "an array of whole numbers", problem);
    if (json_length(array) > most)
        return problem_set(problem, ERROR_BAD_JSON, "\"%s\" of %s has more than %zu numbers", name,
                           where, most);
    for (; *count < json_length(array); (*count)++) {
        struct json_object *number = json_array_at(array, *count);
        if (!json_object_is_type(number, json_type_int))
            return wrong_type(name, where, "an array of whole numbers", problem);
        numbers[*count] = json_object_get_int64(number);
    }
    return ERROR_OK;
}

enum error json_get_int32(struct json_object *object, const char *name, const char *where,
                          int32_t *value, struct problem *problem)
{
    struct json_object *member;

    if (!json_object_object_get_ex(object, name, &member))
        return ERROR_OK;
    if (!json_object_is_type(member, json_type_int))
        return wrong_type(name, where, "a whole number", problem);
    int64_t wide = json_object_get_int64(member);
    if (wide < INT32_MIN || wide > INT32_MAX)
        return wrong_type(name, where, "from -2147483648 to 2147483647", problem);
    *value = (int32_t)wide;
    return ERROR_OK;
}

enum error json_get_int64(struct json_object *object, const char *name, const char *where,
                          int64_t *value, enum json_presence *presence, struct problem *problem)
{
    struct json_object *member;

    *presence = JSON_ABSENT;
    if (!json_object_object_get_ex(object, name, &member))
        return ERROR_OK;
    if (!json_object_is_type(member, json_type_int))
        return wrong_type(name, where, "a whole number", problem);
    *presence = JSON_VALUE;
    *value = json_object_get_int64(member);
    return ERROR_OK;
}

enum error json_get_bool(struct json_object *object, const char *name, const char *where,
                         bool *value, struct problem *problem)
{
    struct json_object *member;

    if (!json_object_object_get_ex(object, name, &member))
        return ERROR_OK;
    if (!json_object_is_type(member, json_type_boolean))
        return wrong_type(name, where, "true or false", problem);
    *value = json_object_get_boolean(member);
    return ERROR_OK;
}

void json_each_plain(struct json_object *object, json_member_visit visit, void *context)
{
    if (!json_object_is_type(object, json_type_object))
        return;
    json_object_object_foreach(object, name, member)
    {
        enum json_type type = json_object_get_type(member);
        const char *text = json_object_get_string(member);
        if (type == json_type_string)
            visit(context, name, text, (size_t)json_object_get_string_len(member));
        else if (type == json_type_int || type == json_type_double)
            visit(context, name, text, strlen(text));
    }
}
