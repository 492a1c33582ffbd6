// SPDX-License-Identifier: Apache-2.0
// curlew upgrade: shows where an upgrade stands, or switches the cluster to a later format.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/call.h"
#include "cli/json.h"
#include "cli/words/words.h"

enum { DIGITS_MAX = 5 };

// Appends the number at *text and moves past it. Returns false if there is none.
static bool take_number(struct buffer *body, const char **text)
{
    size_t digits = strspn(*text, "0123456789");

    buffer_printf(body, "%lu", strtoul(*text, NULL, 10));
    *text += digits;
    return digits >= 1 && digits <= DIGITS_MAX;
}

// `without` is a list such as "n3,4", or NULL.
static bool write_body(struct buffer *body, const char *format, const char *without)
{
    buffer_text(body, "{\"format\":");
    bool valid = take_number(body, &format) && *format == '\0';

    buffer_text(body, ",\"without\":[");
    while (valid && without != NULL) {
        without += *without == 'n';
        valid = take_number(body, &without) && (*without == ',' || *without == '\0');
        without = *without == ',' ? without + 1 : NULL;
        buffer_text(body, without != NULL ? "," : "");
    }
    buffer_text(body, "]}");
    return valid;
}

void upgrade_tell(struct json_object *upgrade)
{
    const char *detail = json_text(upgrade, "detail");

    fputs("Upgrade: ", stdout);
    output_text(detail, strlen(detail));
    puts(".");
}

static enum status send(struct call *call, const struct buffer *body)
{
    const struct request request = {.method = body->length > 0 ? "PUT" : "GET",
                                    .target = "/v1/cluster/format",
                                    .body = body->data,
                                    .length = body->length};
    struct reply reply = {0};

    enum status status = call_send(call, &request, &reply);
    struct json_object *upgrade = json_read(reply.body.data, reply.body.length);
    if (status == STATUS_DONE && call->common.json)
        json_print(upgrade);
    else if (status == STATUS_DONE)
        upgrade_tell(upgrade);
    json_object_put(upgrade);
    reply_deinit(&reply);
    return status;
}

enum status word_upgrade(struct call *call)
{
    const char *without = NULL;
    const struct argument rows[] = {
        {0, "without", ARGUMENT_TEXT, &without, "NODES",
         "do not wait for these nodes, which are down: n3,n4"},
        {0},
    };
    struct buffer body = {0};
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    const char *format = call->operands.at[0];
    if (format != NULL ? !write_body(&body, format, without) : without != NULL) {
        fputs(
            "curlew: usage: curlew upgrade [FORMAT [--without n3,n4]]; FORMAT is a number, such "
            "as 19\n",
            stderr);
        status = STATUS_USAGE;
    } else if (format != NULL &&
               !call_permits(call, true, "switch to format %s, with no way back", format)) {
        status = call_declined(call);
    } else {
        status = send(call, &body);
    }
    buffer_deinit(&body);
    return status;
}
