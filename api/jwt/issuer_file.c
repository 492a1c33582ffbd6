// SPDX-License-Identifier: Apache-2.0
// An empty list of issuers or rules is valid, because removing the last one must take effect.
#include "api/jwt/issuer_file.h"

#include <json.h>
#include <stdio.h>
#include <string.h>

#include "api/jwt/rules.h"

enum { WHERE_MAX = 160 };

static enum error read_texts(struct json_object *entry, const char *where, struct issuer *issuer,
                             struct problem *problem)
{
    const struct {
        const char *name;
        const char **text;
        bool required;
    } rows[] = {
        {"issuer", &issuer->place.issuer, true},
        {"audience", &issuer->audience, true},
        {"keys", &issuer->place.keys, false},
        {"authority", &issuer->place.authority, false},
        {"token_file", &issuer->place.token_file, false},
        {"label", &issuer->label, false},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        *rows[i].text = json_plain_member(entry, rows[i].name);
        if ((*rows[i].text)[0] == '\0' &&
            (rows[i].required || json_object_object_get_ex(entry, rows[i].name, NULL)))
            return problem_set(problem, ERROR_BAD_JSON, "%s needs a text in \"%s\"", where,
                               rows[i].name);
    }
    return ERROR_OK;
}

static enum error check_rules(const struct issuer *issuer, const char *where,
                              struct problem *problem)
{
    struct json_object *rules = issuer->rules;
    char rule[WHERE_MAX + 32];

    for (size_t i = 0; i < json_length(rules); i++) {
        snprintf(rule, sizeof rule, "rule %zu of %s", i + 1, where);
        if (rule_check(json_array_at(rules, i), issuer->place.issuer, rule, problem) != ERROR_OK)
            return problem->error;
    }
    return ERROR_OK;
}

static enum error check_is_new(const struct issuer_file *file, const struct issuer *issuer,
                               const char *where, struct problem *problem)
{
    for (size_t i = 0; i < file->count; i++) {
        if (strcmp(file->issuers[i].place.issuer, issuer->place.issuer) == 0 &&
            strcmp(file->issuers[i].audience, issuer->audience) == 0)
            return problem_set(problem, ERROR_BAD_JSON,
                               "%s has the issuer and audience of entry %zu; join their rules",
                               where, i + 1);
    }
    return ERROR_OK;
}

static enum error add_entry(struct issuer_file *file, struct json_object *entry,
                            struct problem *problem)
{
    static const char *const members[] = {"issuer",     "audience", "keys",  "authority",
                                          "token_file", "label",    "rules", NULL};
    const char *name = json_plain_member(entry, "issuer");
    struct issuer issuer = {0};
    char where[WHERE_MAX];

    // An @ can follow a password.
    if (name[0] != '\0' && strchr(name, '@') == NULL)
        snprintf(where, sizeof where, "entry %zu (%.120s)", file->count + 1, name);
    else
        snprintf(where, sizeof where, "entry %zu", file->count + 1);
    if (json_check_object(entry, members, where, problem) != ERROR_OK ||
        read_texts(entry, where, &issuer, problem) != ERROR_OK ||
        json_get_array(entry, "rules", where, &issuer.rules, problem) != ERROR_OK ||
        check_rules(&issuer, where, problem) != ERROR_OK ||
        check_is_new(file, &issuer, where, problem) != ERROR_OK)
        return problem->error;
    const char *wrong = fetch_check_place(&issuer.place);
    if (wrong != NULL)
        return problem_set(problem, ERROR_BAD_JSON, "%s %s", where, wrong);
    file->issuers[file->count++] = issuer;
    return ERROR_OK;
}

// Each rule may be safe by itself, while one holder can still become the user of another.
static enum error check_users(const struct issuer_file *file, struct problem *problem)
{
    struct buffer list = {0};
    enum error error = ERROR_OK;

    for (size_t i = 0; i < file->count; i++) {
        for (size_t k = 0; k < json_length(file->issuers[i].rules); k++) {
            const char *user = json_plain_member(json_array_at(file->issuers[i].rules, k), "user");
            if (strchr(user, '*') != NULL)
                buffer_append(&list, (const void *)&user, sizeof user);
        }
    }
    const char *const *users = (const char *const *)(const void *)list.data;
    for (size_t i = 0; i < list.length / sizeof *users; i++) {
        for (size_t k = 0; k < i && error == ERROR_OK; k++) {
            if (rule_users_overlap(users[k], users[i]))
                error = problem_set(problem, ERROR_BAD_JSON,
                                    "the rules for \"%s\" and \"%s\" can give two holders the same "
                                    "user; choose prefixes of which none begins another",
                                    users[k], users[i]);
        }
    }
    buffer_deinit(&list);
    return error;
}

static enum error add_entries(struct issuer_file *file, struct problem *problem)
{
    struct json_object *list = json_root(file->document);

    if (!json_object_is_type(list, json_type_array))
        return problem_set(problem, ERROR_BAD_JSON,
                           "it must be a list of issuers, as in [{\"issuer\": ...}]");
    if (json_length(list) > ISSUERS_MAX)
        return problem_set(problem, ERROR_BAD_JSON, "it has more than %d entries", ISSUERS_MAX);
    for (size_t i = 0; i < json_length(list); i++) {
        if (add_entry(file, json_array_at(list, i), problem) != ERROR_OK)
            return problem->error;
    }
    return check_users(file, problem);
}

enum error issuer_file_parse(const char *text, size_t length, struct issuer_file *file,
                             struct problem *problem)
{
    struct json_limits limits = jwt_json_limits;

    *file = (struct issuer_file){0};
    limits.exact = limits.lines = true;
    if (json_trim(text, length).length == 0)
        return problem_set(problem, ERROR_BAD_JSON, "it is empty; write [] for no issuers");
    enum error error = json_parse(text, length, &limits, &file->document, problem);
    if (error == ERROR_OK)
        error = add_entries(file, problem);
    if (error != ERROR_OK)
        issuer_file_deinit(file);
    return error;
}

void issuer_file_deinit(struct issuer_file *file)
{
    json_free(file->document);
    *file = (struct issuer_file){0};
}

static bool has_audience(struct json_object *audience, const char *name)
{
    for (size_t i = 0; i < json_length(audience); i++) {
        if (strcmp(json_plain(json_array_at(audience, i)), name) == 0)
            return true;
    }
    return strcmp(json_plain(audience), name) == 0;
}

const struct issuer *issuer_file_find(const struct issuer_file *file, struct json_object *claims,
                                      struct problem *problem)
{
    struct json_object *audience = json_member(claims, "aud");
    const char *name = json_plain_member(claims, "iss");
    bool is_listed = false;

    for (const struct issuer *issuer = file->issuers; issuer < file->issuers + file->count;
         issuer++) {
        if (strcmp(issuer->place.issuer, name) != 0)
            continue;
        if (has_audience(audience, issuer->audience))
            return issuer;
        is_listed = true;
    }
    if (is_listed)
        name = json_plain(json_length(audience) > 0 ? json_array_at(audience, 0) : audience);
    problem_set(problem, ERROR_UNAUTHENTICATED,
                "the %s of this JWT, \"%.200s\", is not in --jwt-issuers",
                is_listed ? "audience" : "issuer", name);
    return NULL;
}
