// SPDX-License-Identifier: Apache-2.0
// Each rule is one function, which either passes or sets a problem.
#include "api/wire/guard.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { HOST_MAX_BYTES = 255 };

static enum error check_body_framing(const struct headers *headers, struct problem *problem)
{
    const char *coding = headers->value[HEADER_TRANSFER_ENCODING];
    const char *length = headers->value[HEADER_CONTENT_LENGTH];

    if (headers->count[HEADER_CONTENT_LENGTH] > 1)
        return problem_set(problem, ERROR_BAD_REQUEST, "Content-Length is given more than once");
    if (length != NULL && (length[0] == '\0' || strspn(length, "0123456789") != strlen(length)))
        return problem_set(problem, ERROR_BAD_REQUEST, "Content-Length is not a number");
    if (coding == NULL)
        return ERROR_OK;
    if (length != NULL)
        return problem_set(problem, ERROR_BAD_REQUEST,
                           "both Content-Length and Transfer-Encoding are given");
    if (headers->count[HEADER_TRANSFER_ENCODING] > 1 || strcasecmp(coding, "chunked") != 0)
        return problem_set(problem, ERROR_BAD_REQUEST,
                           "Transfer-Encoding is not exactly \"chunked\"");
    return ERROR_OK;
}

enum error guard_framing(const struct guard_rules *rules, const struct headers *headers,
                         const char *http_version, struct problem *problem)
{
    if (headers->bytes > rules->header_bytes)
        return problem_set(problem, ERROR_HEADERS_TOO_LARGE,
                           "the request's headers have %zu bytes, the limit is %zu", headers->bytes,
                           rules->header_bytes);
    if (headers->memory > rules->header_memory)
        return problem_set(problem, ERROR_HEADERS_TOO_LARGE,
                           "the request's headers and cookies take %zu bytes of memory, the limit "
                           "is %zu; each cookie counts twice",
                           headers->memory, rules->header_memory);
    if (headers->folded)
        return problem_set(
            problem, ERROR_BAD_REQUEST,
            "a header continues on the next line, which HTTP does not allow; write it on one line");
    if (headers->bad_name)
        return problem_set(problem, ERROR_BAD_REQUEST, "a header name has invalid characters");
    if (headers->bad_value != NULL)
        return problem_set(problem, ERROR_BAD_REQUEST,
                           "the value of %.100s has a control character, such as a line ending "
                           "that was copied with it",
                           headers->bad_value);
    if (headers->count[HEADER_HOST] > 1)
        return problem_set(problem, ERROR_BAD_REQUEST, "Host is given more than once");
    if (headers->count[HEADER_HOST] == 0 && strcmp(http_version, "HTTP/1.0") != 0)
        return problem_set(problem, ERROR_BAD_REQUEST, "the Host header is missing");
    return check_body_framing(headers, problem);
}

static bool is_path(const struct target *target, const char *path)
{
    return target->path_length == strlen(path) &&
           memcmp(target->path, path, target->path_length) == 0;
}

enum error guard_transport(const struct client_address *client, const struct target *target,
                           struct problem *problem)
{
    if (client->encrypted || client_address_is_local(client) || is_path(target, "/livez") ||
        is_path(target, "/readyz"))
        return ERROR_OK;
    return problem_set(problem, ERROR_TLS_REQUIRED,
                       "use https:// instead of http://, on the same port; this request, including "
                       "any token, was sent unencrypted and could be read on the network");
}

// Returns whether the header may be repeated. Most of these are lists (RFC 9110 section 5.3). The
// lines of Prefer and of Cookie are joined. Of the others, only the first line is used.
static bool is_list(enum header_name name)
{
    return name == HEADER_ACCEPT || name == HEADER_ACCEPT_ENCODING || name == HEADER_PREFER ||
           name == HEADER_CONTENT_TYPE || name == HEADER_COOKIE || name == HEADER_REQUEST_HEADERS ||
           name == HEADER_PRAGMA || (name >= HEADER_FORWARDED && name <= HEADER_REAL_IP);
}

static enum error check_single(const struct headers *headers, struct problem *problem)
{
    for (unsigned i = 0; i < HEADER_COUNT; i++) {
        if (headers->count[i] > 1 && !is_list((enum header_name)i))
            return problem_set(problem, ERROR_BAD_HEADER, "%s is given more than once",
                               header_name(i));
    }
    return ERROR_OK;
}

// Copies the host without port and brackets. Returns false when it is malformed.
static bool host_of(const char *authority, size_t length, char host[HOST_MAX_BYTES + 1])
{
    const char *end = authority + length;
    const char *start = authority;
    const char *stop;
    const char *port;

    if (length > 0 && authority[0] == '[') {
        stop = memchr(authority, ']', length);
        if (stop == NULL)
            return false;
        start = authority + 1;
        port = stop + 1;
    } else {
        const char *colon = memchr(authority, ':', length);
        stop = port = colon != NULL ? colon : end;
    }
    if (port < end && (*port != ':' || strspn(port + 1, "0123456789") < (size_t)(end - port - 1)))
        return false;
    size_t host_length = (size_t)(stop - start);
    if (host_length == 0 || host_length > HOST_MAX_BYTES)
        return false;
    memcpy(host, start, host_length);
    host[host_length] = '\0';
    return true;
}

static bool is_listed(const char *const *list, const char *text)
{
    for (; list != NULL && *list != NULL; list++) {
        if (strcasecmp(*list, text) == 0)
            return true;
    }
    return false;
}

enum origin_kind guard_origin(const struct guard_rules *rules, const struct headers *headers)
{
    const char *origin = headers->value[HEADER_ORIGIN];

    if (origin == NULL || headers->count[HEADER_ORIGIN] > 1)
        return ORIGIN_UNNAMED;
    if (is_listed(rules->token_origins, origin))
        return ORIGIN_TOKEN;
    return is_listed(rules->allowed_origins, origin) ? ORIGIN_ALLOWED : ORIGIN_UNNAMED;
}

bool guard_names_origins(const struct guard_rules *rules)
{
    return (rules->allowed_origins != NULL && rules->allowed_origins[0] != NULL) ||
           (rules->token_origins != NULL && rules->token_origins[0] != NULL);
}

// Returns the host and port that the request names, or NULL.
static const char *authority_of(const struct headers *headers, const struct target *target,
                                size_t *length)
{
    const char *host = headers->value[HEADER_HOST];

    if (target->authority != NULL) {
        *length = target->authority_length;
        return target->authority;
    }
    *length = host != NULL ? strlen(host) : 0;
    return host;
}

bool guard_is_foreign(const struct guard_rules *rules, const struct headers *headers,
                      const struct target *target)
{
    const char *origin = headers->value[HEADER_ORIGIN];
    size_t length;

    if (origin == NULL || guard_origin(rules, headers) != ORIGIN_UNNAMED)
        return false;
    const char *authority = authority_of(headers, target, &length);
    const char *scheme_end = strstr(origin, "://");
    return authority == NULL || scheme_end == NULL || strlen(scheme_end + 3) != length ||
           strncasecmp(scheme_end + 3, authority, length) != 0;
}

static bool is_address(const char *host)
{
    struct in6_addr address;

    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

static enum error check_host(const struct guard_rules *rules, const char *authority, size_t length,
                             struct problem *problem)
{
    char host[HOST_MAX_BYTES + 1];

    if (!host_of(authority, length, host))
        return problem_set(problem, ERROR_BAD_REQUEST, "the Host header is malformed");
    if (rules->any_host || strcasecmp(host, "localhost") == 0 || is_address(host) ||
        is_listed(rules->allowed_hosts, host))
        return ERROR_OK;
    return problem_set(problem, ERROR_MISDIRECTED,
                       "the server does not know the host \"%s\"; use an IP address or localhost, "
                       "or start it with "
                       "--allowed-host %s (CURLEW_ALLOWED_HOST)",
                       host, host);
}

static enum error refuse_origin(const char *origin, const char *authority, size_t length,
                                struct problem *problem)
{
    return problem_set(
        problem, ERROR_CROSS_ORIGIN,
        "the page's origin is \"%.200s\" but the host is \"%.*s\"; a proxy must "
        "pass Host on unchanged, with the port (nginx: proxy_set_header Host "
        "$http_host), and pages of other origins need --cors-origin or --cors-token-origin",
        origin, (int)(length > 200 ? 200 : length), authority);
}

enum error guard_request(const struct guard_rules *rules, const struct headers *headers,
                         const struct target *target, bool mutation, struct problem *problem)
{
    const char *origin = headers->value[HEADER_ORIGIN];
    const char *coding = headers->value[HEADER_CONTENT_ENCODING];
    size_t length;
    const char *authority = authority_of(headers, target, &length);

    enum error error = check_single(headers, problem);
    if (error != ERROR_OK)
        return error;
    if (authority != NULL)
        error = check_host(rules, authority, length, problem);
    if (error == ERROR_OK && mutation && guard_is_foreign(rules, headers, target))
        error = refuse_origin(origin, authority != NULL ? authority : "", length, problem);
    if (error == ERROR_OK && coding != NULL && strcasecmp(coding, "identity") != 0)
        error =
            problem_set(problem, ERROR_UNSUPPORTED_ENCODING,
                        "the body has the Content-Encoding \"%.100s\"; send it unencoded", coding);
    return error;
}

enum error guard_credential(const struct headers *headers, struct credential *credential,
                            struct problem *problem)
{
    const char *text = headers->value[HEADER_CURLEW_SESSION];

    credential->id = 0;
    if (text == NULL)
        return ERROR_OK;
    if (headers->count[HEADER_CURLEW_SESSION] == 1 && credential_parse(text, credential))
        return ERROR_OK;
    return problem_set(problem, ERROR_BAD_HEADER,
                       "Curlew-Session must be sent once, with the \"credential\" that POST "
                       "/v1/sessions returned");
}
