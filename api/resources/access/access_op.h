// SPDX-License-Identifier: Apache-2.0
// Helpers that the handlers for users and tokens share, from parsing the body to the reply.
#pragma once

#include "api/resources/body.h"

// The body_form limits for a body that contains grants.
enum { ACCESS_VALUES_MAX = 4 * GRANTS_MAX };
#define ACCESS_TOO_MANY "a body can have at most 64 grants"
_Static_assert(GRANTS_MAX == 64, "ACCESS_TOO_MANY names this limit");

// Refuses a request with an Idempotency-Key. The stored outcome would not contain the secret, so a
// retry could not return it.
enum error access_refuse_key(const struct request *request, struct problem *problem);
// Takes the token from the member "token", or generates one and puts it into request->secret for
// the reply. Writes the token's SHA-256 to `hash`.
// Errors: BAD_JSON.
enum error access_take_token(struct request *request, struct json_object *object,
                             uint8_t hash[TOKEN_HASH_BYTES], bool *chosen, struct problem *problem);
// Finds the user that a request about tokens refers to: `*name` if it is set, otherwise the
// authenticated user.
// Errors: BAD_ARGUMENTS, NO_AUTH, UNAUTHENTICATED.
enum error access_token_owner(const struct request *request, const char **name, size_t *length,
                              struct problem *problem);
// Reads the command's result into `outcome`. On an error, replies with a problem and returns false.
bool access_open_result(struct request *request, struct op_result *outcome);
// Replies to the deletion of a user or token.
void access_finish_delete(struct request *request);
