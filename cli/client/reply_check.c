// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client/reply_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { LINE_BYTES = 512 };
#define ROUTE       "curlew-route:"
#define API         "/v1/"
#define DATA_LENGTH "datalength="

static bool begins(const char *line, const char *start)
{
    return strncasecmp(line, start, strlen(start)) == 0;
}

void reply_check_header(struct reply_check *check, const char *line, size_t length)
{
    char text[LINE_BYTES];

    snprintf(text, sizeof text, "%.*s", (int)(length < LINE_BYTES ? length : LINE_BYTES), line);
    if (begins(text, "HTTP/"))
        *check = (struct reply_check){0};
    check->head_ended |= text[0] == '\r' || text[0] == '\n';
    // A node that has no room for a connection answers /livez without X-Zxid.
    check->own |= begins(text, "x-zxid:") || begins(text, "x-node:");
    check->proxied |= begins(text, "server:") || begins(text, "via:");
    if (begins(text, "content-type:")) {
        check->typed = true;
        check->json = strstr(text, "/json") != NULL || strstr(text, "+json") != NULL;
        check->lines = strstr(text, "ndjson") != NULL;
    }
    if (begins(text, ROUTE)) {
        const char *value = text + strlen(ROUTE) + strspn(text + strlen(ROUTE), " ");
        snprintf(check->route, sizeof check->route, "%.*s", (int)strcspn(value, "\r\n"), value);
    }
    const char *size = begins(text, "curlew-stat:") ? strstr(text, DATA_LENGTH) : NULL;
    if (size != NULL)
        check->announced = strtoull(size + strlen(DATA_LENGTH), NULL, 10);
}

bool reply_check_is_own(const struct reply_check *check, const char *method, const char *target)
{
    char asked[REPLY_ROUTE_MAX];

    if (check->route[0] == '\0' || strncmp(target, API, strlen(API)) != 0)
        return check->own;
    snprintf(asked, sizeof asked, "%s %.*s", method,
             (int)(strlen(API) + strcspn(target + strlen(API), "/?#")), target);
    return strcmp(check->route, asked) == 0 || strcmp(check->route, method) == 0;
}

static void take_json(struct reply_check *check, char byte)
{
    if (check->escaped)
        check->escaped = false;
    else if (byte == '"')
        check->in_string = !check->in_string;
    else if (check->in_string)
        check->escaped = byte == '\\';
    else if (byte == '{' || byte == '[')
        check->depth++;
    else if (byte == '}' || byte == ']')
        check->depth--;
}

void reply_check_body(struct reply_check *check, const char *data, size_t length)
{
    check->received += length;
    if (length > 0)
        check->line_open = data[length - 1] != '\n';
    for (size_t i = 0; i < length && check->json; i++)
        take_json(check, data[i]);
}

bool reply_check_is_whole(const struct reply_check *check, bool has_body)
{
    if (!check->head_ended || !has_body)
        return check->head_ended;
    if (check->json)
        return check->received > 0 && check->depth == 0 && !check->in_string;
    return check->lines ? !check->line_open : check->received >= check->announced;
}

bool reply_check_is_refusal(long status)
{
    static const long refusals[] = {301, 308, 400, 401, 403, 407, 408,
                                    411, 413, 414, 415, 421, 429, 431};

    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (status == refusals[i])
            return true;
    }
    return false;
}
