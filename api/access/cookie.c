// SPDX-License-Identifier: Apache-2.0
// The cookie's name contains the cluster's tag, because browsers share cookies between the ports of
// a host, and one host may run two clusters.
#include "api/access/cookie.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { NAME_MAX_BYTES = 32, LIFE_S = 12 * 3600 };

static bool is_secure(const struct request *request)
{
    return request->client != NULL && request->client->encrypted;
}

static void write_name(const struct request *request, char name[NAME_MAX_BYTES])
{
    snprintf(name, NAME_MAX_BYTES, "%scurlew_%08" PRIx32, is_secure(request) ? "__Host-" : "",
             service_cluster_tag(request->service));
}

// Returns the value of the cookie `name` in a list such as "a=b; c=d", or NULL if it is absent.
static const char *find(const char *cookies, const char *name, size_t *length)
{
    size_t name_length = strlen(name);

    while (*cookies != '\0') {
        cookies += strspn(cookies, "; ");
        size_t whole = strcspn(cookies, ";");
        if (whole > name_length && strncmp(cookies, name, name_length) == 0 &&
            cookies[name_length] == '=') {
            *length = whole - name_length - 1;
            return cookies + name_length + 1;
        }
        cookies += whole;
    }
    return NULL;
}

bool cookie_counts(const struct request *request)
{
    return !headers_of_another_site(&request->headers) &&
           guard_origin(&request->service->rules, &request->headers) != ORIGIN_TOKEN;
}

enum error cookie_read(struct request *request, struct problem *problem)
{
    const struct headers *headers = &request->headers;
    const char *cookies = headers->value[HEADER_COOKIE];
    bool changes = request->method != METHOD_GET && request->method != METHOD_HEAD;
    char name[NAME_MAX_BYTES];
    size_t length = 0;

    buffer_clear(&request->cookie);
    if (cookies == NULL || !atomic_load(&request->service->open))
        return ERROR_OK;
    write_name(request, name);
    const char *token = find(cookies, name, &length);
    if (token == NULL || length == 0 || !cookie_counts(request))
        return ERROR_OK;
    // If there is an Origin, guard_request has checked that it is this node's or an allowed one.
    if (changes && headers->value[HEADER_ORIGIN] == NULL)
        return problem_set(problem, ERROR_CROSS_ORIGIN,
                           "a change that is authenticated by a cookie needs an Origin header, as "
                           "browsers send it");
    buffer_text(&request->cookie, "Bearer ");
    buffer_append(&request->cookie, token, length);
    buffer_u8(&request->cookie, '\0');
    return ERROR_OK;
}

void cookie_write(struct request *request, const char *token, size_t length)
{
    struct buffer *into = &request->reply.set_cookie;
    char name[NAME_MAX_BYTES];

    write_name(request, name);
    buffer_clear(into);
    buffer_printf(into, "%s=", name);
    buffer_append(into, token, length);
    buffer_printf(into, "; Path=/; Max-Age=%d; HttpOnly; SameSite=Strict%s",
                  length > 0 ? (int)LIFE_S : 0, is_secure(request) ? "; Secure" : "");
    buffer_u8(into, '\0');
}
