// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/variables.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/text/notify.h"

enum { ENTRY_MAX = 128 << 10 }; // Linux's limit for NAME=VALUE with its NUL
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

struct gathering {
    struct json_object *variables;
    struct json_object *origins; // the znode of each name in this subtree
    const struct variable_rules *rules;
    size_t top_length; // of the top's path, with the slash after it
    bool has_text;     // a value is not empty, unlike that of a former parent
    bool failed;
};

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

// ---- Names and values ---------------------------------------------------------------------------

// Returns why no variable may have this name, or NULL. Programs read the reserved names only in
// capitals.
static const char *check_name(const char *name)
{
    for (const char *at = name; *at != '\0'; at++) {
        if (!isascii(*at) || (!isalnum(*at) && *at != '_'))
            return "a name can have only the letters A to Z, digits and _";
    }
    if (isdigit(name[0]))
        return "a name cannot begin with a digit";
    if (strcmp(name, "PATH") == 0 || begins(name, "LD_") || begins(name, "CURLEW_"))
        return "PATH and names that begin with LD_ or CURLEW_ are reserved";
    return NULL;
}

bool variables_check_rules(const struct variable_rules *rules)
{
    if (rules->prefix != NULL && rules->prefix[0] == '\0')
        return complain(false, "--prefix is empty: is a variable not set?");
    for (size_t i = 0; i < rules->kept.count; i++) {
        const char *name = rules->kept.at[i], *mistake = check_name(name);
        if (name[0] == '\0')
            return complain(false, "--keep is empty: is a variable not set?");
        if (mistake != NULL)
            return complain(false, "--keep takes the name of one setting's variable, not %s: %s",
                            brief(name).text, mistake);
    }
    return true;
}

static char *name_of(const struct gathering *gathering, const char *path)
{
    const struct variable_rules *rules = gathering->rules;
    const char *prefix = rules->prefix != NULL ? rules->prefix : "";
    char *name = memory_format("%s%s", prefix, path + gathering->top_length);

    for (char *at = name + strlen(prefix); *at != '\0'; at++) {
        if (strchr("/-.", *at) != NULL)
            *at = '_';
        else if (*at >= 'a' && *at <= 'z' && !rules->keep_case)
            *at = (char)(*at - 'a' + 'A');
    }
    return name;
}

// Returns a copy of the text. If it has one line, the copy lacks what editors add to a file.
static char *setting_of(const char *text)
{
    const char *line = begins(text, BYTE_ORDER_MARK) ? text + strlen(BYTE_ORDER_MARK) : text;
    const char *end = line + strcspn(line, "\r\n");

    if (end[strspn(end, "\r\n \t")] != '\0')
        return memory_format("%s", text);
    return memory_format("%.*s", (int)(end - line), line);
}

static const char *check_value(const char *name, struct json_object *value, const char *setting)
{
    if (strlen(json_object_get_string(value)) != (size_t)json_object_get_string_len(value))
        return "its value has a NUL byte";
    if (strlen(name) + strlen(setting) + 2 > ENTRY_MAX)
        return "a variable can have at most 128 KiB";
    return NULL;
}

// ---- A subtree ----------------------------------------------------------------------------------

static void add_value(struct gathering *gathering, const char *path, struct json_object *value)
{
    char *name = name_of(gathering, path), *setting = setting_of(json_object_get_string(value));
    const char *rival = json_text(gathering->origins, name);
    const char *mistake = check_name(name);

    if (mistake == NULL)
        mistake = check_value(name, value, setting);
    if (mistake != NULL)
        notify("%s cannot be the variable %s: %s", brief(path).text, brief(name).text, mistake);
    else if (rival[0] != '\0')
        notify("%s and %s would both be the variable %s; rename one", brief(rival).text,
               brief(path).text, brief(name).text);
    gathering->has_text |= setting[0] != '\0';
    gathering->failed |= mistake != NULL || rival[0] != '\0';
    json_add_text(gathering->origins, name, path);
    json_add_text(gathering->variables, name, setting);
    free(setting);
    free(name);
}

// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth to 32
static void gather(struct gathering *gathering, const char *path, struct json_object *object)
{
    json_object_object_foreach(object, name, member)
    {
        char *below = memory_format("%s%s%s", path, name[0] != '\0' ? "/" : "", name);
        if (json_object_is_type(member, json_type_object))
            gather(gathering, below, member);
        else if (json_object_is_type(member, json_type_string) &&
                 strlen(below) >= gathering->top_length) // not the top's own value
            add_value(gathering, below, member);
        free(below);
    }
}

bool variables_add(struct json_object *variables, const struct variable_rules *rules,
                   const char *path, struct json_object *subtree)
{
    const char *top = strcmp(path, "/") == 0 ? "" : path;
    struct gathering gathering = {.variables = variables,
                                  .origins = json_object_new_object(),
                                  .rules = rules,
                                  .top_length = strlen(top) + 1};

    if (json_object_is_type(subtree, json_type_object))
        gather(&gathering, top, subtree);
    if (!gathering.has_text)
        notify(
            "%s has no values below it; store each setting in a znode of its own, such as %s/port",
            brief(path).text, brief(top).text);
    json_object_put(gathering.origins);
    return gathering.has_text && !gathering.failed;
}

// ---- The environment ----------------------------------------------------------------------------

// With --override, a misspelled --keep would let the znode replace the value that was to stay.
static bool keep(struct json_object *variables, const char *name, bool override)
{
    const char *set = getenv(name);
    bool is_setting = json_member(variables, name) != NULL;

    if (set != NULL && is_setting)
        json_add_text(variables, name, set);
    if (set == NULL && !is_setting && override)
        return complain(false,
                        "--keep %s names neither a setting nor a variable that is set; correct the "
                        "name, or leave it out",
                        brief(name).text);
    return true;
}

// The messages have no values, because those may be secrets.
static bool agree_with_environment(struct json_object *variables)
{
    bool agree = true;

    json_object_object_foreach(variables, name, value)
    {
        const char *set = getenv(name);
        if (set != NULL && strcmp(set, json_object_get_string(value)) != 0)
            agree = complain(false, "%s is already set, %s", brief(name).text,
                             set[0] == '\0' ? "but empty" : "to another value than its znode has");
    }
    if (!agree)
        notify(
            "add `--keep NAME` to keep the value of a variable, or --override to let the "
            "znodes win");
    return agree;
}

bool variables_reconcile(struct json_object *variables, const struct variable_rules *rules)
{
    bool good = true;

    for (size_t i = 0; i < rules->kept.count; i++)
        good &= keep(variables, rules->kept.at[i], rules->override);
    return good && (rules->override || agree_with_environment(variables));
}

char **variables_environment(struct json_object *variables)
{
    size_t most = (size_t)json_object_object_length(variables), count = 0;

    for (char **entry = environ; *entry != NULL; entry++)
        most++;
    char **environment = (char **)memory_zalloc((most + 1) * sizeof *environment);
    for (char **entry = environ; *entry != NULL; entry++) {
        char *name = memory_format("%.*s", (int)strcspn(*entry, "="), *entry);
        if (json_member(variables, name) == NULL)
            environment[count++] = *entry;
        free(name);
    }
    json_object_object_foreach(variables, name, value)
    {
        environment[count++] = memory_format("%s=%s", name, json_object_get_string(value));
    }
    return environment;
}
