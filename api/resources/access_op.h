// SPDX-License-Identifier: Apache-2.0
// What the resources of users and tokens share, from the body to the reply.
#pragma once

#include "api/resources/body.h"

// The limits of a body_form that has grants.
enum { ACCESS_VALUES_MAX = 4 * GRANTS_MAX };
#define ACCESS_TOO_MANY "there can be 64 grants"
_Static_assert(GRANTS_MAX == 64, "as the sentence says");

// Refuses an Idempotency-Key: its outcome would be kept without the secret, which nobody but the first caller has seen.
enum error access_refuse_key(const struct request *request, struct problem *problem);
// Takes the text of a token that the member "token" gives, or makes one, which the reply is to tell: then request->secret has it.
// `hash` gets its SHA-256. Errors: BAD_JSON.
enum error access_take_token(struct request *request, struct json_object *object,
                             uint8_t hash[TOKEN_HASH_BYTES], bool *chosen, struct problem *problem);
// The name of whom a request about tokens is for: `name` if it is given, else whoever asks. Errors: BAD_ARGUMENTS, NO_AUTH,
// UNAUTHENTICATED.
enum error access_whose(const struct request *request, const char **name, size_t *length,
                        struct problem *problem);
// Takes the outcome, or makes the reply a problem and returns false.
bool access_open_result(struct request *request, struct op_result *outcome);
// Makes the reply to the deletion of a user or token.
void access_finish_delete(struct request *request);
