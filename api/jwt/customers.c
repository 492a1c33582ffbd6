// SPDX-License-Identifier: Apache-2.0
// A claim is listed if only its customer can get a JWT with that value. job_workflow_ref of GitHub
// and ci_config_ref_uri of GitLab are not, because anybody can run a public workflow.
#include "api/jwt/customers.h"

#include <json.h>
#include <string.h>

struct shared_issuer {
    const char *issuer;
    const char *advice;
    const char *const *claims; // NULL-terminated
};

static const char *const github[] = {"enterprise",          "enterprise_id", "repo",
                                     "repository",          "repository_id", "repository_owner",
                                     "repository_owner_id", "workflow_ref",  NULL};
static const char *const gitlab[] = {"namespace_id",
                                     "namespace_path",
                                     "project_id",
                                     "project_path",
                                     "job_namespace_id",
                                     "job_namespace_path",
                                     "job_project_id",
                                     "job_project_path",
                                     "source_namespace_id",
                                     "source_namespace_path",
                                     "source_project_id",
                                     "source_project_path",
                                     "email",
                                     "groups_direct",
                                     "nickname",
                                     "preferred_username",
                                     NULL};
static const char *const google[] = {"email", "hd", "project_id", "project_number", NULL};

static const struct shared_issuer shared[] = {
    {"https://token.actions.githubusercontent.com", "repository_id or repository_owner_id", github},
    {"https://gitlab.com", "project_id or namespace_id, or groups_direct for people", gitlab},
    {"https://accounts.google.com", "hd, or email with your whole domain", google},
    {"accounts.google.com", "hd, or email with your whole domain", google},
};

struct search {
    const char *const *listed;
    bool star_is_fixed; // only the users that exist can log in, so the operator has chosen its text
    bool takes_unverified;
};

static bool is_listed(const struct search *search, const char *name, size_t length)
{
    for (const char *const *listed = search->listed; *listed != NULL; listed++) {
        if (strlen(*listed) == length && strncmp(*listed, name, length) == 0)
            return true;
    }
    return false;
}

// Returns whether the customer's name, with which the pattern begins, ends before its *.
static bool fixes_first_name(const struct search *search, const char *pattern)
{
    return search->star_is_fixed || pattern[strcspn(pattern, "/:@*")] != '*';
}

// A subject is a person's number, or NAME:VALUE:NAME:VALUE with claims that each customer chooses.
static bool subject_names_customer(const struct search *search, const char *pattern)
{
    if (pattern[strspn(pattern, search->star_is_fixed ? "0123456789*" : "0123456789")] == '\0')
        return true;
    for (const char *name = pattern;;) {
        size_t length = strcspn(name, ":");
        if (name[length] == '\0')
            return false;
        const char *value = name + length + 1, *end = value + strcspn(value, ":*");
        if (is_listed(search, name, length) && fixes_first_name(search, value))
            return true;
        if (*end != ':')
            return false;
        name = end + 1;
    }
}

// Anybody can get an address in these domains of Google.
static bool is_own_domain(const char *domain)
{
    static const char *const public[] = {"@gmail.com", "@googlemail.com",
                                         "@appspot.gserviceaccount.com",
                                         "@developer.gserviceaccount.com"};

    for (size_t i = 0; i < sizeof public / sizeof public[0] && domain != NULL; i++) {
        if (strcmp(domain, public[i]) == 0)
            return false;
    }
    return domain != NULL;
}

static bool names_customer(const struct search *search, const char *name, const char *pattern)
{
    const char *star = strchr(pattern, '*');

    if (strcmp(name, "sub") == 0)
        return subject_names_customer(search, pattern);
    if (!is_listed(search, name, strlen(name)))
        return false;
    if (strcmp(name, "email") == 0)
        return !search->takes_unverified &&
               (star == NULL || search->star_is_fixed || is_own_domain(strchr(star, '@')));
    if (strcmp(name, "hd") == 0 && strncmp(pattern, "*.", 2) == 0)
        return strchr(pattern + 2, '.') != NULL; // all domains below one
    return fixes_first_name(search, pattern);
}

// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth
static bool any_names_customer(const struct search *search, struct json_object *claims)
{
    json_object_object_foreach(claims, name, value)
    {
        if (json_object_is_type(value, json_type_object)
                ? any_names_customer(search, value)
                : names_customer(search, name, json_object_get_string(value)))
            return true;
    }
    return false;
}

const char *customers_missing_claim(const char *issuer, struct json_object *claims,
                                    bool star_names_user)
{
    struct json_object *verified = json_member(claims, "email_verified");
    struct search search = {.star_is_fixed = star_names_user,
                            .takes_unverified =
                                verified != NULL &&
                                strcmp(json_object_get_string(verified), "true") != 0};

    for (size_t i = 0; i < sizeof shared / sizeof shared[0]; i++) {
        search.listed = shared[i].claims;
        if (strcmp(shared[i].issuer, issuer) == 0 && !any_names_customer(&search, claims))
            return shared[i].advice;
    }
    return NULL;
}
