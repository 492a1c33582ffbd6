// SPDX-License-Identifier: Apache-2.0
// Recognises only /livez and long-running requests. The HTTP library parses and validates the line
// later.
#include "api/http/first_line.h"

#include <stdbool.h>
#include <string.h>

static bool begins(const char *bytes, size_t length, const char *with)
{
    return length >= strlen(with) && memcmp(bytes, with, strlen(with)) == 0;
}

// Returns whether the target has the query parameter `wait`.
static bool has_wait(const char *line, size_t length)
{
    const char *query = memchr(line, '?', length);
    const char *end = line + length;

    while (query != NULL && ++query < end) {
        if (begins(query, (size_t)(end - query), "wait="))
            return true;
        query = memchr(query, '&', (size_t)(end - query));
    }
    return false;
}

static bool is_stream_of_session(const char *line, size_t length)
{
    const char *path_end = memchr(line + 4, ' ', length - 4);
    size_t path_length = path_end != NULL ? (size_t)(path_end - line) : length;

    return begins(line, length, "GET /v1/sessions/") &&
           memmem(line, path_length, "/stream", 7) != NULL;
}

// Without ?ttl, a request that takes a lock or joins a group stays open as long as its entry lasts.
static bool is_lock_or_group(const char *bytes, size_t length)
{
    return begins(bytes, length, "POST /v1/locks/") || begins(bytes, length, "POST /v1/groups/");
}

int first_line_judge(const char *bytes, size_t length)
{
    static const char get[] = "GET /v1/";

    if (begins(bytes, length, "GET /livez "))
        return FIRST_LINE_PROBES;
    const char *end = memchr(bytes, '\n', length);
    size_t known = length < sizeof get - 1 ? length : sizeof get - 1;

    if (memcmp(bytes, get, known) != 0)
        return is_lock_or_group(bytes, length) ? FIRST_LINE_WAITS : FIRST_LINE_USUAL;
    if (end == NULL && length < FIRST_BYTES_MAX)
        return FIRST_PARTIAL;
    size_t line = end != NULL ? (size_t)(end - bytes) : length;
    if (begins(bytes, line, "GET /v1/watch"))
        return FIRST_LINE_WATCHES;
    bool waits = is_stream_of_session(bytes, line) || has_wait(bytes, line) ||
                 begins(bytes, line, "GET /v1/snapshot");
    return waits ? FIRST_LINE_WAITS : FIRST_LINE_USUAL;
}

// A client of HTTP/2 sends the preface first, also after it has chosen h2 in a TLS handshake.
int first_line_judge_both(const char *bytes, size_t length)
{
    static const char preface[] = "PRI * HTTP/2.0";

    if (begins(bytes, length, preface))
        return FIRST_LINE_PREFACE;
    if (length < strlen(preface) && memcmp(bytes, preface, length) == 0)
        return FIRST_PARTIAL;
    return first_line_judge(bytes, length);
}
