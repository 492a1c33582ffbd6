// SPDX-License-Identifier: Apache-2.0
// Formats the head with snprintf, and the body with problem_write.
#include "api/http/canned.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/http/exchange.h"
#include "api/http/first_line.h"
#include "base/assert.h"

static const char *reason_phrase(int status)
{
    switch (status) {
    case 403:
        return "Forbidden";
    case 408:
        return "Request Timeout";
    case 429:
        return "Too Many Requests";
    default:
        return "Service Unavailable";
    }
}

size_t canned_reply(struct service *service, enum error error, const char *detail,
                    char into[CANNED_MAX])
{
    struct request request = {.service = service};
    struct problem problem = {0};
    struct node_status status = {0};
    struct buffer body = {0};
    struct json_writer json = {.into = &body};
    int code = error_entry(error)->status;

    service->backend.status(service->backend.context, &status);
    request_number(&request);
    problem_set(&problem, error, "%.200s", detail);
    json_open(&json, '{');
    problem_write(&json, &problem, status.zxid, request.id);
    // No newline: a script that waits for a lock would take a line for its token.
    json_close(&json, '}');
    int length = snprintf(
        into, CANNED_MAX,
        "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Type: "
        "application/problem+json\r\nContent-Length: %zu\r\n%sX-Zxid: %" PRIu64
        "\r\nX-Node: %u\r\nX-Request-Id: %s\r\n\r\n%.*s",
        code, reason_phrase(code), body.length, code < 429 ? "" : "Retry-After: 1\r\n", status.zxid,
        atomic_load(&service->node), request.id, (int)body.length, (const char *)body.data);
    buffer_deinit(&body);
    ASSERT(length > 0 && length < CANNED_MAX);
    return (size_t)length;
}

static size_t alive(const struct service *service, char into[CANNED_MAX])
{
    static const char body[] = "{\"status\":\"ok\"}\n";
    int length =
        snprintf(into, CANNED_MAX,
                 "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\n"
                 "Content-Length: %zu\r\nX-Node: %u\r\n\r\n%s",
                 sizeof body - 1, atomic_load(&service->node), body);

    ASSERT(length > 0 && length < CANNED_MAX);
    return (size_t)length;
}

// Writes SETTINGS of HTTP/2, and a GOAWAY that accepts no stream and names the reason.
static size_t goaway(enum error error, char into[CANNED_MAX])
{
    enum { HEAD = 9, SETTINGS = 4, GOAWAY = 7, FIELDS = 8 };
    enum { ENHANCE_YOUR_CALM = 11, INADEQUATE_SECURITY = 12 };
    uint8_t code = error == ERROR_TLS_REQUIRED ? INADEQUATE_SECURITY : ENHANCE_YOUR_CALM;
    const char *detail = exchange_detail(error);
    size_t length = FIELDS + strlen(detail);
    const uint8_t frames[2 * HEAD + FIELDS] = {[3] = SETTINGS,
                                               [HEAD + 2] = (uint8_t)length,
                                               [HEAD + 3] = GOAWAY,
                                               [2 * HEAD + FIELDS - 1] = code};

    ASSERT(length <= UINT8_MAX);
    memcpy(into, frames, sizeof frames);
    memcpy(into + sizeof frames, detail, length - FIELDS);
    return 2 * HEAD + length;
}

// Above a limit, a watch gets no reply, because an EventSource reconnects after a closed
// connection, but not after an error status.
size_t canned_refusal(struct service *service, int first_line, enum error error,
                      char into[CANNED_MAX])
{
    bool at_limit = error != ERROR_TLS_REQUIRED;

    if ((at_limit && first_line == FIRST_LINE_WATCHES) || first_line == FIRST_TLS)
        return 0;
    if (first_line == FIRST_LINE_PREFACE)
        return goaway(error, into);
    return at_limit && first_line == FIRST_LINE_PROBES
               ? alive(service, into)
               : canned_reply(service, error, exchange_detail(error), into);
}
