// SPDX-License-Identifier: Apache-2.0
// A first scan refuses the invalid texts that json-c would accept. Then json-c builds the tree.
// Duplicate names are found by counting: the text then has more members than the tree.
//
// JSON_TOKENER_STRICT is not used, because it differs between versions: with it, json-c 0.18
// refuses all text that is not ASCII.
#include "api/wire/json_reader.h"

#include <inttypes.h>
#include <json.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/utf8.h"

struct json_document {
    struct json_object *root; // owned; NULL stands for JSON null
};

struct scan {
    const char *start;
    const char *at;
    const char *end;
    const struct json_limits *limits;
    size_t members; // names seen
    size_t containers;
    size_t scalars;
    uint32_t depth;
    bool after_comma;         // the last token is a comma
    bool last_string_has_nul; // the string just scanned has a \u0000
    const char *wrong;
    char too_deep[80]; // `wrong` may point to it
};

bool json_is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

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

static bool is_digit(const struct scan *scan)
{
    return scan->at < scan->end && *scan->at >= '0' && *scan->at <= '9';
}

static size_t skip_digits(struct scan *scan)
{
    const char *start = scan->at;

    while (is_digit(scan))
        scan->at++;
    return (size_t)(scan->at - start);
}

static bool skip_char(struct scan *scan, const char *set)
{
    if (scan->at == scan->end || *scan->at == '\0' || strchr(set, *scan->at) == NULL)
        return false;
    scan->at++;
    return true;
}

// json-c silently clamps an integer that does not fit.
static bool fits_in_64_bits(const char *digits, size_t count, bool negative)
{
    uint64_t most = negative ? (uint64_t)1 << 63 : UINT64_MAX, sum = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t digit = (uint64_t)(digits[i] - '0');
        if (sum > (most - digit) / 10)
            return false;
        sum = 10 * sum + digit;
    }
    return true;
}

static void scan_number(struct scan *scan)
{
    bool negative = skip_char(scan, "-");
    bool zero = scan->at < scan->end && *scan->at == '0';
    const char *first = scan->at;
    size_t digits = skip_digits(scan);
    bool whole = scan->at == scan->end || strchr(".eE", *scan->at) == NULL || *scan->at == '\0';

    if (scan->limits->exact && whole && !fits_in_64_bits(first, digits, negative))
        scan->wrong = "a whole number has more than 64 bits";
    if (digits == 0 || (zero && digits > 1))
        scan->wrong = "a number is malformed";
    if (skip_char(scan, ".") && skip_digits(scan) == 0)
        scan->wrong = "a number has no digits after its decimal point";
    if (skip_char(scan, "eE")) {
        skip_char(scan, "+-");
        if (skip_digits(scan) == 0)
            scan->wrong = "a number has no digits in its exponent";
    }
}

// Reads the four digits after \u.
static bool scan_hex(struct scan *scan, uint32_t *unit)
{
    *unit = 0;
    for (int i = 0; i < 4; i++) {
        if (scan->at == scan->end)
            return false;
        char c = *scan->at++;
        uint32_t digit = c >= '0' && c <= '9'   ? (uint32_t)(c - '0')
                         : c >= 'a' && c <= 'f' ? (uint32_t)(c - 'a' + 10)
                         : c >= 'A' && c <= 'F' ? (uint32_t)(c - 'A' + 10)
                                                : UINT32_MAX;
        if (digit == UINT32_MAX)
            return false;
        *unit = *unit << 4 | digit;
    }
    return true;
}

static void scan_unicode_escape(struct scan *scan)
{
    uint32_t unit, second;

    if (!scan_hex(scan, &unit)) {
        scan->wrong = "\\u is not followed by four hexadecimal digits";
        return;
    }
    scan->last_string_has_nul |= unit == 0;
    if (unit < 0xd800 || unit > 0xdfff)
        return;
    bool pair = unit < 0xdc00 && skip_char(scan, "\\") && skip_char(scan, "u") &&
                scan_hex(scan, &second) && second >= 0xdc00 && second <= 0xdfff;
    if (!pair)
        scan->wrong = "a string has half of a surrogate pair";
}

static void scan_string(struct scan *scan)
{
    scan->last_string_has_nul = false;
    for (scan->at++; scan->at < scan->end && scan->wrong == NULL;) {
        unsigned char c = (unsigned char)*scan->at++;
        if (c == '"')
            return;
        if (c < 0x20)
            scan->wrong = "a string has a control character; it must be escaped";
        if (c != '\\')
            continue;
        if (skip_char(scan, "u"))
            scan_unicode_escape(scan);
        else if (!skip_char(scan, "\"\\/bfnrt"))
            scan->wrong = "a string has an invalid escape sequence";
    }
    if (scan->wrong == NULL)
        scan->wrong = "a string has no closing quote";
}

static void scan_literal(struct scan *scan)
{
    static const char *const literals[] = {"true", "false", "null"};

    for (size_t i = 0; i < 3; i++) {
        size_t length = strlen(literals[i]);
        if ((size_t)(scan->end - scan->at) >= length &&
            memcmp(scan->at, literals[i], length) == 0) {
            scan->at += length;
            return;
        }
    }
    scan->wrong = "unexpected character";
}

static void scan_structure(struct scan *scan, char c)
{
    scan->at++;
    if (c == '{' || c == '[') {
        scan->depth++;
        if (scan->depth > scan->limits->depth) {
            snprintf(scan->too_deep, sizeof scan->too_deep,
                     "objects and arrays are nested too deeply; the limit is %" PRIu32 " levels",
                     scan->limits->depth);
            scan->wrong = scan->too_deep;
        }
        if (++scan->containers > scan->limits->containers)
            scan->wrong = scan->limits->too_many;
    } else if ((c == '}' || c == ']') && scan->depth > 0) {
        scan->depth--;
        if (scan->after_comma)
            scan->wrong = "an object or array ends with a comma";
    } else if (c == ':') {
        scan->members++;
        if (scan->last_string_has_nul)
            scan->wrong = "a member's name has a NUL";
    }
}

static void scan_token(struct scan *scan)
{
    char c = *scan->at;

    if (c != '\0' && strchr("{}[]:,", c) != NULL) {
        scan_structure(scan, c);
        scan->after_comma = c == ',';
        return;
    }
    if (json_is_space(c)) {
        scan->at++;
        return;
    }
    scan->after_comma = false;
    if (++scan->scalars > scan->limits->scalars)
        scan->wrong = scan->limits->too_many;
    else if (c == '"')
        scan_string(scan);
    else if (c == '-' || is_digit(scan))
        scan_number(scan);
    else
        scan_literal(scan);
}

static size_t count_members(struct json_object *value)
{
    size_t count = 0;

    if (json_object_is_type(value, json_type_array)) {
        for (size_t i = 0; i < json_object_array_length(value); i++)
            count += count_members(json_object_array_get_idx(value, i));
    } else if (json_object_is_type(value, json_type_object)) {
        json_object_object_foreach(value, name, member)
        {
            (void)name;
            count += 1 + count_members(member);
        }
    }
    return count;
}

struct place {
    const char *unit;
    size_t number;
};

static struct place place_of(const struct scan *scan, size_t offset)
{
    size_t line = 1;

    if (!scan->limits->lines)
        return (struct place){"byte", offset};
    for (size_t i = 0; i < offset && scan->start + i < scan->end; i++)
        line += scan->start[i] == '\n';
    return (struct place){"line", line};
}

static enum error build(const struct scan *scan, struct json_object **root, struct problem *problem)
{
    struct json_tokener *tokener = json_tokener_new_ex((int)scan->limits->depth + 2);
    size_t length = (size_t)(scan->end - scan->start);
    char *text = memory_alloc(length + 1);

    // Pass the NUL to json-c too, or it cannot tell that a number at the end is complete.
    memcpy(text, scan->start, length);
    text[length] = '\0';
    *root = json_tokener_parse_ex(tokener, text, (int)length + 1);
    enum json_tokener_error wrong = json_tokener_get_error(tokener);
    size_t offset = json_tokener_get_parse_end(tokener);
    json_tokener_free(tokener);
    free(text);
    if (wrong == json_tokener_continue)
        return problem_set(problem, ERROR_BAD_JSON, "the JSON text ends too early");
    if (wrong == json_tokener_success && offset >= length)
        return ERROR_OK;
    struct place place = place_of(scan, offset);
    return problem_set(problem, ERROR_BAD_JSON, "the JSON text is malformed at %s %zu", place.unit,
                       place.number);
}

enum error json_parse(const void *text, size_t length, const struct json_limits *limits,
                      struct json_document **document, struct problem *problem)
{
    struct json_object *root = NULL;
    size_t mark = utf8_mark_length(text, length);

    *document = NULL;
    if (length == mark)
        return problem_set(problem, ERROR_BAD_JSON, "the body is empty; it must be JSON");
    text = (const char *)text + mark;
    length -= mark;
    struct scan scan = {
        .start = text, .at = text, .end = (const char *)text + length, .limits = limits};
    if (length >= INT_MAX || !utf8_valid(text, length))
        return problem_set(problem, ERROR_BAD_JSON, "the JSON text is not UTF-8");
    while (scan.at < scan.end && scan.wrong == NULL)
        scan_token(&scan);
    if (scan.wrong != NULL) {
        struct place place = place_of(&scan, (size_t)(scan.at - scan.start));
        return problem_set(problem, ERROR_BAD_JSON, "at %s %zu of the JSON text: %s", place.unit,
                           place.number, scan.wrong);
    }
    enum error error = build(&scan, &root, problem);
    if (error == ERROR_OK && !scan.limits->duplicates && count_members(root) != scan.members)
        error = problem_set(problem, ERROR_BAD_JSON, "an object has two members of the same name");
    if (error != ERROR_OK) {
        json_object_put(root);
        return error;
    }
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
