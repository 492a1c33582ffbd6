// SPDX-License-Identifier: Apache-2.0
// /v1/login: stores a token in a browser's cookie, or clears it, so that a page sends it only once.
#include "api/access/access.h"
#include "api/access/cookie.h"
#include "api/reply.h"
#include "api/handlers.h"

enum { COOKIE_TOKEN_MAX = 4000 }; // browsers silently drop a cookie of more than 4,096 bytes

static void refuse_page(struct request *request)
{
    struct problem problem = {0};

    problem_set(&problem, ERROR_CROSS_ORIGIN,
                "a page of another site, or of an origin in --cors-token-origin, cannot use the "
                "login cookie; send the header Authorization: Bearer TOKEN with each request, "
                "with fetch or /curlew.js");
    reply_problem(request, &problem);
}

void login_post(struct request *request)
{
    struct problem problem = {0};
    struct buffer token = {0};

    if (!cookie_counts(request)) {
        refuse_page(request);
        return;
    }
    if (request->auth.anonymous) {
        problem_set(&problem, ERROR_UNAUTHENTICATED,
                    "send the token to store as Authorization: Bearer TOKEN");
        reply_problem(request, &problem);
        return;
    }
    auth_token(&request->auth, &token);
    if (token.length > COOKIE_TOKEN_MAX) {
        problem_set(&problem, ERROR_UNAUTHENTICATED,
                    "this JWT has %zu bytes, but a browser's cookie can take only %d; request one "
                    "with fewer roles or groups",
                    token.length, COOKIE_TOKEN_MAX);
        reply_problem(request, &problem);
    } else {
        cookie_write(request, (const char *)token.data, token.length);
        request->reply.status = 204;
        request->reply.no_store = true;
    }
    buffer_deinit(&token);
}

void login_delete(struct request *request)
{
    if (guard_origin(&request->service->rules, &request->headers) == ORIGIN_TOKEN) {
        refuse_page(request); // it would end the login of the console
        return;
    }
    cookie_write(request, "", 0);
    request->reply.status = 204;
    request->reply.no_store = true;
}
