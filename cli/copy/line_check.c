// SPDX-License-Identifier: Apache-2.0
// See the header. A member that is null counts as absent, because jq writes missing members so.
#include "cli/copy/line_check.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/utf8.h"
#include "cli/text/notify.h"
#include "storage/command/command.h"

#define OF_REPLIES "zxid line excerpt " // what `put --json` and `find --json` add to a znode

enum kind { TEXT, FLAG, NUMBER, LIST, OBJECT };

// A new member of exports must not resemble one of these, or earlier releases refuse its line.
static const struct member {
    const char *name;
    enum kind kind;
    const char *expected;
    int64_t most;
} members[] = {
    {"path", TEXT, "a string like \"/app/name\"", 0},
    {"data", TEXT, "a string: put the value in quotes", 0},
    {"encoding", TEXT, "\"utf8\" or \"base64\"", 0},
    {"acl", LIST, "an array like [\"sasl:web:r\"]", 0},
    {"ttl_ms", NUMBER, "a whole number of milliseconds, up to 1099511627775", TTL_MAX_MS},
    {"next_sequence", NUMBER, "a whole number from 0 to 2147483647", INT32_MAX},
    {"container", FLAG, "true or false, without quotes", 0},
    {"ephemeral", FLAG, "true or false, without quotes", 0},
    {"denied", FLAG, "true or false, without quotes", 0},
    {"data_omitted", FLAG, "true or false, without quotes", 0},
    {"stat", OBJECT, "an object, as in an export", 0},
};
enum { MEMBERS = sizeof members / sizeof members[0] };

// ---- Names --------------------------------------------------------------------------------------

// Returns whether the word is in a list of words that each end with a space. Ignores case.
static bool is_among(const char *word, const char *list)
{
    size_t length = strlen(word);

    for (; *list != '\0'; list = strchr(list, ' ') + 1) {
        if (strncasecmp(list, word, length) == 0 && list[length] == ' ')
            return true;
    }
    return false;
}

// Returns whether the names differ only in case, and in one added, missing, wrong or swapped
// letter.
static bool is_typo(const char *name, const char *known)
{
    while (*name != '\0' && tolower((unsigned char)*name) == *known)
        name++, known++;
    const char *name_on = name + (*name != '\0'), *known_on = known + (*known != '\0');
    return strcasecmp(name_on, known) == 0 || strcasecmp(name, known_on) == 0 ||
           strcasecmp(name_on, known_on) == 0 ||
           (*name != '\0' && *known != '\0' && name[0] == known[1] && name[1] == known[0] &&
            strcasecmp(name + 2, known + 2) == 0);
}

static const char *synonyms_of(const char *known)
{
    if (is_among(known, "data value "))
        return "data value val content contents text body base64 b64 data_base64 value_base64 ";
    if (strcmp(known, "encoding") == 0)
        return "base64 b64 data_base64 enc ";
    return strcmp(known, "ttl_ms") == 0 ? "ttl ttl_sec ttl_seconds " : "";
}

// Returns whether the value is null, false, 0, "", [] or {}.
static bool is_empty(struct json_object *value)
{
    return json_object_is_type(value, json_type_object)
               ? json_object_object_length(value) == 0
               : json_length(value) == 0 && !json_object_get_boolean(value);
}

// Nothing is lost if an empty member is ignored, except 0 as a znode's value. "date" is no typo.
const char *line_find_misnamed(struct json_object *object, const char *known)
{
    json_object_object_foreach(object, name, value)
    {
        bool is_value = json_object_is_type(value, json_type_int) && is_among(known, "data value ");
        if ((is_value || !is_empty(value)) && !is_among(name, "date ") &&
            (is_typo(name, known) || is_among(name, synonyms_of(known))))
            return name;
    }
    return NULL;
}

// ---- Types --------------------------------------------------------------------------------------

static bool is_string(struct json_object *value)
{
    return json_object_is_type(value, json_type_string);
}

// Digits in quotes have only one meaning. json-c would also read "10m" as 10.
static bool is_number(struct json_object *value, int64_t most)
{
    int64_t number = json_object_get_int64(value);
    double exact = json_object_get_double(value);
    const char *text = is_string(value) ? json_object_get_string(value) : "";

    if (is_string(value) ? text[strspn(text, "0123456789")] != '\0'
                         : !json_object_is_type(value, json_type_int) &&
                               !json_object_is_type(value, json_type_double))
        return false;
    return exact >= 0 && number <= most && !(exact > (double)number);
}

static bool has_kind(struct json_object *value, const struct member *member)
{
    switch (member->kind) {
    case TEXT:
        return is_string(value);
    case NUMBER:
        return is_number(value, member->most);
    case FLAG: // json-c reads every other string as true, even "false"
        return is_string(value)
                   ? is_empty(value) || strcasecmp(json_object_get_string(value), "true") == 0
                   : json_object_is_type(value, json_type_boolean) || is_number(value, 1);
    case LIST:
        for (size_t i = 0; i < json_length(value); i++) {
            if (!is_string(json_object_array_get_idx(value, i)))
                return false;
        }
        return json_object_is_type(value, json_type_array);
    default:
        return json_object_is_type(value, json_type_object);
    }
}

// ---- Lines --------------------------------------------------------------------------------------

static const char *check_known(struct json_object *line, const struct member *member,
                               struct json_place *place)
{
    struct json_object *value;

    if (json_object_object_get_ex(line, member->name, &value))
        return value == NULL || has_kind(value, member)
                   ? NULL
                   : json_fault(place, "has an invalid %s. Expected %s", member->name,
                                member->expected);
    // Only an export writes `stat`, so a similar name such as "state" is not a misspelling of it.
    const char *name = member->kind != OBJECT ? line_find_misnamed(line, member->name) : NULL;
    if (name == NULL)
        return NULL;
    if (is_among(name, synonyms_of("encoding")))
        return json_fault(place,
                          "has the unknown member \"%s\". Put the value into \"data\", and add "
                          "\"encoding\":\"base64\" if it is base64",
                          name);
    return json_fault(place, "is not a znode: it has the unknown member \"%s\". Write \"%s\"%s",
                      brief(name).text, member->name,
                      member->most == TTL_MAX_MS ? ", in milliseconds" : "");
}

// A line of an export with "op":"create" is an operation of a multi, and means the same here.
static const char *check_meaning(struct json_object *line)
{
    const char *encoding = json_text(line, "encoding");

    if (!is_empty(json_member(line, "op")) &&
        !is_among(json_text(line, "op"), "create set put update set_acl "))
        return "has an \"op\", but an import only creates and sets znodes. Send operations with "
               "`curlew api POST /v1/multi`";
    if (json_flag(line, "sequential"))
        return "has \"sequential\", but an import uses each path as it is. Remove that member";
    if (encoding[0] != '\0' && strcmp(encoding, "base64") != 0 &&
        !is_among(encoding, "utf8 utf-8 ascii text plain string json "))
        return "has an invalid encoding. Expected \"utf8\" or \"base64\"";
    if (json_flag(line, "container") && json_number(line, "ttl_ms") > 0)
        return "has both \"container\" and \"ttl_ms\". Remove one of them";
    return NULL;
}

static bool is_unknown(const char *name, struct json_object *value)
{
    size_t i = 0;

    while (i < MEMBERS && strcmp(members[i].name, name) != 0)
        i++;
    return i == MEMBERS && value != NULL && !is_among(name, OF_REPLIES);
}

// Settings in one object, as `get --object` prints them, may have a "path" too.
static const char *check_is_znode(struct json_object *line, struct json_place *place)
{
    json_object_object_foreach(line, name, value)
    {
        if (is_unknown(name, value) && !json_object_object_get_ex(line, "data", NULL))
            return json_fault(
                place,
                "is not a znode: it has the unknown member \"%s\", and no \"data\". "
                "Write each znode as {\"path\":\"/app/port\",\"data\":\"9090\"}. " LINE_OR_OBJECT,
                brief(name).text);
    }
    return NULL;
}

static void warn(struct json_object *line, struct json_place *place)
{
    const char *data = json_text(line, "data");

    json_object_object_foreach(line, name, value)
    {
        if (is_unknown(name, value))
            json_warn(place, "has the unknown member \"%s\", which is ignored", brief(name).text);
    }
    if (!is_among(json_text(line, "encoding"), "utf8 base64 ") && !utf8_valid(data, strlen(data)))
        json_warn(place,
                  "has a value that is not UTF-8, and is imported byte for byte. If it is text, "
                  "convert the input with iconv");
}

const char *line_check(struct json_object *line, bool has_values, struct json_place *place)
{
    const char *wrong = NULL;

    for (size_t i = 0; i < MEMBERS && wrong == NULL; i++)
        wrong = check_known(line, &members[i], place);
    wrong = wrong != NULL ? wrong : check_meaning(line);
    if (wrong == NULL && has_values)
        wrong = check_is_znode(line, place);
    if (wrong == NULL)
        warn(line, place);
    return wrong;
}
