// SPDX-License-Identifier: Apache-2.0
// /v1/login: stores a token in a browser's cookie, or clears it, so that a page sends it only once.
#include "api/access.h"
#include "api/cookie.h"
#include "api/reply.h"
#include "api/resources/handlers.h"

void login_post(struct request *request)
{
    struct problem problem = {0};
    struct buffer token = {0};

    if (request->auth.anonymous) {
        problem_set(&problem, ERROR_UNAUTHENTICATED,
                    "send the token to store as Authorization: Bearer TOKEN");
        reply_problem(request, &problem);
        return;
    }
    auth_token(&request->auth, &token);
    cookie_write(request, (const char *)token.data, token.length);
    buffer_deinit(&token);
    request->reply.status = 204;
    request->reply.no_store = true;
}

void login_delete(struct request *request)
{
    cookie_write(request, "", 0);
    request->reply.status = 204;
    request->reply.no_store = true;
}
