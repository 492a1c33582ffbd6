// SPDX-License-Identifier: Apache-2.0
// The check refuses rules that would let in every holder of an issuer's JWTs.
#include "api/jwt/rules.h"

#include <inttypes.h>
#include <json.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "api/jwt/customers.h"

enum { DIGITS_MAX = 24 };

// The text that a * has matched. It borrows from the claims, or from `digits`.
struct match {
    const char *text;
    size_t length;
    char digits[DIGITS_MAX];
};

// Issuers disagree on the types of claims, so true equals "true", and 7 equals "7". Returns "" for
// other types.
static const char *claim_text(struct json_object *value, char digits[DIGITS_MAX])
{
    if (json_object_is_type(value, json_type_boolean))
        return json_object_get_boolean(value) ? "true" : "false";
    if (!json_object_is_type(value, json_type_int))
        return json_plain(value);
    if (json_object_get_int64(value) < 0)
        snprintf(digits, DIGITS_MAX, "%" PRId64, json_object_get_int64(value));
    else
        snprintf(digits, DIGITS_MAX, "%" PRIu64, json_object_get_uint64(value));
    return digits;
}

// Writes the rule's user, with the match in place of its *. Returns whether a JWT may be that user.
static bool write_user(const char *pattern, const struct match *match, char user[USER_NAME_MAX + 1])
{
    const char *star = strchr(pattern, '*');
    int length = star == NULL
                     ? snprintf(user, USER_NAME_MAX + 1, "%s", pattern)
                     : snprintf(user, USER_NAME_MAX + 1, "%.*s%.*s%s", (int)(star - pattern),
                                pattern, (int)match->length, match->text, star + 1);

    return length <= USER_NAME_MAX && user_name_valid(user, (size_t)length) &&
           strcmp(user, USER_ROOT) != 0 && strcmp(user, USER_ANONYMOUS) != 0;
}

// ---- Checking -----------------------------------------------------------------------------------

struct check {
    struct json_object *top; // the rule's claims
    const char *name;        // of the claim that was checked last
    unsigned stars;
    bool narrows; // a claim has fixed text that tells holders apart
};

static bool narrows(const char *pattern, const char *name, bool at_top)
{
    if (at_top && (strcmp(name, "iss") == 0 || strcmp(name, "aud") == 0))
        return false;
    return strcmp(pattern, "*") != 0 && strcmp(pattern, "true") != 0 &&
           strcmp(pattern, "false") != 0;
}

static bool has_members(struct json_object *value)
{
    return json_object_is_type(value, json_type_object) && json_object_object_length(value) > 0;
}

// Returns what is wrong with the claim `check->name`, or NULL.
static const char *check_claims(struct json_object *claims, struct check *check)
{
    json_object_object_foreach(claims, name, value)
    {
        char digits[DIGITS_MAX];
        const char *pattern = claim_text(value, digits), *star = strchr(pattern, '*');

        check->name = name;
        if (has_members(value)) {
            const char *wrong = check_claims(value, check);
            if (wrong != NULL)
                return wrong;
            continue;
        }
        if (json_object_is_type(value, json_type_array))
            return "is a list; write one rule for each item";
        if (pattern[0] == '\0')
            return "must be true, false, a whole number, or a text or object that is not empty";
        if (star != strrchr(pattern, '*'))
            return "has more than one *";
        check->stars += star != NULL;
        check->narrows |= narrows(pattern, name, claims == check->top);
    }
    return NULL;
}

static const char *check_user(const char *pattern, unsigned stars)
{
    const char *star = strchr(pattern, '*');
    char user[USER_NAME_MAX + 1];

    if (star == pattern)
        return "needs a prefix before the * of \"user\", as in \"shop.*\"";
    if (!write_user(pattern, &(struct match){.text = "0", .length = 1}, user))
        return "needs a \"user\" other than root and anonymous, with up to 64 small letters, "
               "digits "
               "and ._-";
    if (star != NULL && stars != 1)
        return "has a * in \"user\", so exactly one claim must have a *";
    return NULL;
}

enum error rule_check(struct json_object *rule, const char *issuer, const char *where,
                      struct problem *problem)
{
    static const char *const members[] = {"user", "claims", NULL};
    struct check check = {.top = json_member(rule, "claims")};

    if (json_check_object(rule, members, where, problem) != ERROR_OK)
        return problem->error;
    if (!has_members(check.top))
        return problem_set(problem, ERROR_BAD_JSON,
                           "%s needs \"claims\", an object with at least one member", where);
    const char *wrong = check_claims(check.top, &check);
    if (wrong != NULL)
        return problem_set(problem, ERROR_BAD_JSON, "the claim \"%.64s\" in %s %s", check.name,
                           where, wrong);
    wrong = check.narrows ? check_user(json_plain_member(rule, "user"), check.stars)
                          : "needs a claim with fixed text, besides iss, aud, true and false, "
                            "because others can get JWTs of this issuer too";
    if (wrong != NULL)
        return problem_set(problem, ERROR_BAD_JSON, "%s %s", where, wrong);
    wrong = customers_missing_claim(issuer, check.top,
                                    strchr(json_plain_member(rule, "user"), '*') != NULL);
    if (wrong != NULL)
        return problem_set(problem, ERROR_BAD_JSON,
                           "%s fits other customers of this issuer too; add the claim %s", where,
                           wrong);
    return ERROR_OK;
}

bool rule_users_overlap(const char *one, const char *other)
{
    const char *end = strchr(one, '*') + 1, *other_end = strchr(other, '*') + 1;
    size_t before = MIN((size_t)(end - one), (size_t)(other_end - other)) - 1;
    size_t after = MIN(strlen(end), strlen(other_end));

    return strcmp(one, other) != 0 && strncmp(one, other, before) == 0 &&
           strcmp(end + strlen(end) - after, other_end + strlen(other_end) - after) == 0;
}

// ---- Matching -----------------------------------------------------------------------------------

static bool matches_text(const char *pattern, struct json_object *claim, struct match *match)
{
    const char *star = strchr(pattern, '*');
    char digits[DIGITS_MAX];

    if (star == NULL)
        return strcmp(pattern, claim_text(claim, digits)) == 0;
    const char *text = claim_text(claim, match->digits);
    size_t before = (size_t)(star - pattern), after = strlen(star + 1), length = strlen(text);
    if (length <= before + after || memcmp(text, pattern, before) != 0 ||
        strcmp(text + length - after, star + 1) != 0)
        return false;
    match->text = text + before;
    match->length = length - before - after;
    return true;
}

static bool matches(struct json_object *wanted, struct json_object *claim, struct match *match)
{
    char digits[DIGITS_MAX];

    for (size_t i = 0; i < json_length(claim); i++) {
        if (matches(wanted, json_array_at(claim, i), match))
            return true;
    }
    if (!json_object_is_type(wanted, json_type_object))
        return matches_text(claim_text(wanted, digits), claim, match);
    json_object_object_foreach(wanted, name, inner)
    {
        if (!matches(inner, json_member(claim, name), match))
            return false;
    }
    return true;
}

// People can often choose their address, so an unverified one counts only for a rule that asks for
// that. An issuer that does not send email_verified is trusted.
static bool needs_verified_email(struct json_object *wanted)
{
    struct json_object *verified = json_member(wanted, "email_verified");
    char digits[DIGITS_MAX];

    return verified != NULL ? strcmp(claim_text(verified, digits), "true") == 0
                            : json_member(wanted, "email") != NULL;
}

static bool matches_once_verified(struct json_object *wanted, struct json_object *claims)
{
    struct match ignored;

    json_object_object_foreach(wanted, name, inner)
    {
        if (strcmp(name, "email_verified") != 0 &&
            !matches(inner, json_member(claims, name), &ignored))
            return false;
    }
    return true;
}

enum error rules_find_user(struct json_object *rules, struct json_object *claims,
                           const char *holder, char user[USER_NAME_MAX + 1],
                           struct problem *problem)
{
    char digits[DIGITS_MAX];
    bool unverified =
        strcmp(claim_text(json_member(claims, "email_verified"), digits), "false") == 0;
    bool would_match = false;

    for (size_t i = 0; i < json_length(rules); i++) {
        struct json_object *rule = json_array_at(rules, i), *wanted = json_member(rule, "claims");
        struct match match = {.text = ""};

        if (unverified && needs_verified_email(wanted)) {
            would_match |= matches_once_verified(wanted, claims);
            continue;
        }
        if (!matches(wanted, claims, &match))
            continue;
        if (write_user(json_plain_member(rule, "user"), &match, user))
            return ERROR_OK;
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "rule %zu in --jwt-issuers gives the JWT of \"%s\" the name \"%s\", "
                           "which no user of a JWT can have",
                           i + 1, holder, user);
    }
    if (would_match)
        return problem_set(problem, ERROR_UNAUTHENTICATED,
                           "the JWT of \"%s\" says that its email address is not verified; verify "
                           "it at the issuer, or ask its administrator to",
                           holder);
    return problem_set(problem, ERROR_UNAUTHENTICATED,
                       "no rule in --jwt-issuers matches the claims of the JWT of \"%s\"", holder);
}
