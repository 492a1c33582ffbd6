// SPDX-License-Identifier: Apache-2.0
// A reply never contains a token that the client chose, and contains a generated token only once.
#include "api/resources/access/access_op.h"

#include <string.h>

#include "api/access/access.h"
#include "api/result.h"
#include "api/submit.h"
#include "edge/access/token.h"

_Static_assert(TOKEN_MADE_MAX <= sizeof((struct request *)NULL)->secret,
               "a generated token fits into request.secret");

enum error access_refuse_key(const struct request *request, struct problem *problem)
{
    if (request->headers.value[HEADER_IDEMPOTENCY_KEY] == NULL)
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_HEADER,
                       "a request that returns a secret takes no Idempotency-Key; to make it safe "
                       "to repeat, send your own \"token\"");
}

enum error access_take_token(struct request *request, struct json_object *object,
                             uint8_t hash[TOKEN_HASH_BYTES], bool *chosen, struct problem *problem)
{
    struct json_string_value text = {0};
    enum json_presence presence;

    enum error error =
        json_get_string(object, "token", false, "the body", &text, &presence, problem);
    if (error != ERROR_OK)
        return error;
    *chosen = presence == JSON_VALUE;
    if (*chosen && !token_text_valid(text.text, text.length))
        return problem_set(
            problem, ERROR_BAD_JSON,
            "a \"token\" of your own must have %d to %d characters, letters, digits and -._~+/=, "
            "at least %d of them different; omit it to get a generated one",
            TOKEN_TEXT_MIN, TOKEN_TEXT_MAX, TOKEN_TEXT_VARIETY);
    if (!*chosen) {
        token_make(request->secret);
        text.text = request->secret;
        text.length = strlen(request->secret);
    }
    token_hash(text.text, text.length, hash);
    return ERROR_OK;
}

enum error access_token_owner(const struct request *request, const char **name, size_t *length,
                              struct problem *problem)
{
    const struct principal *principal = &request->auth.principal;
    bool is_self = *name == NULL || (strlen(principal->name) == *length &&
                                     memcmp(principal->name, *name, *length) == 0);

    if (request->auth.anonymous || (!is_self && !access_is_admin(request)))
        return access_refuse(request, "/", 1, LEVEL_ADMIN, problem);
    if (auth_has_jwt(&request->auth) && !access_is_admin(request)) {
        access_refuse(request, "/", 1, LEVEL_ADMIN, problem);
        return problem_set(
            problem, ERROR_NO_AUTH,
            "a JWT needs admin on / to manage tokens, because they would outlive it");
    }
    if (*name != NULL)
        return ERROR_OK;
    if (principal->requester.kind == REQUESTER_ROOT)
        return problem_set(problem, ERROR_BAD_ARGUMENTS,
                           "name a user (\"user\", or `curlew token USER`): root's own tokens are "
                           "files on the nodes");
    *name = principal->name;
    *length = strlen(principal->name);
    return ERROR_OK;
}

static void explain(struct request *request, struct problem *problem)
{
    const struct access_op access = submit_last_op(request).access;
    int length = (int)access.user_length;
    enum error error = problem->error;

    if (error == ERROR_NOT_FOUND)
        problem_set(problem, error, "user %.*s does not exist, or has no such token", length,
                    access.user);
    else if (error == ERROR_PRECONDITION_FAILED)
        problem_set(problem, error, "user %.*s does not match If-Match or If-None-Match", length,
                    access.user);
    else if (error == ERROR_CREDENTIAL_TAKEN && access.logins.length > 0)
        problem_set(problem, error,
                    "another user has one of these logins, or this token or certificate; "
                    "`curlew user --json` or GET /v1/users shows which");
    else if (error == ERROR_NO_AUTH && request->auth.principal.dependent)
        problem_set(problem, error,
                    "this token was created with another token, so it cannot create tokens and can "
                    "delete only itself");
    else if (error == ERROR_NO_AUTH)
        access_refuse(request, "/", 1, LEVEL_ADMIN, problem);
}

bool access_open_result(struct request *request, struct op_result *outcome)
{
    return result_take(request, outcome, explain);
}

void access_finish_delete(struct request *request)
{
    struct op_result outcome;

    if (access_open_result(request, &outcome))
        request->reply.status = 204;
}
