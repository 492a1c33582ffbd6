// SPDX-License-Identifier: Apache-2.0
// The rules of an issuer, which give a user to the claims of a JWT. docs/jwt.md describes them.
#pragma once

#include "api/jwt/signed.h"
#include "storage/command/principal.h"

// Checks one rule of the operator's file. `where` names it in the detail. Errors: BAD_JSON.
enum error rule_check(struct json_object *rule, const char *issuer, const char *where,
                      struct problem *problem);
// Returns whether two different patterns of users, each with one *, can give the same user.
bool rule_users_overlap(const char *one, const char *other);
// Finds the user of the first rule that matches. The rules must have been checked. `holder` names
// the JWT in the detail. Errors: UNAUTHENTICATED.
enum error rules_find_user(struct json_object *rules, struct json_object *claims,
                           const char *holder, char user[USER_NAME_MAX + 1],
                           struct problem *problem);
