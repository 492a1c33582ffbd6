// SPDX-License-Identifier: Apache-2.0
// curlew api: sends any request, with the same nodes, credentials and retries as the other
// subcommands.
#include <stdio.h>
#include <string.h>

#include "cli/text/source.h"
#include "cli/subcommands/subcommands.h"

#define SNAPSHOT "/v1/snapshot"

enum { SILENCE_MS = 12000 }; // for changes; a lock's stream sends a line about every 5 s

static enum status ask(struct call *call, struct request *request)
{
    struct reply reply = {0};

    if (request_changes(request) &&
        !call_permits(call, false, "send %s %s", request->method, request->target))
        return call_declined(call);
    enum status status = call_send(call, request, &reply);
    output_end_line(&call->output);
    reply_deinit(&reply);
    return status;
}

// Returns whether the reply may be slow to start: that of a long poll, or of a backup, which may
// need a new checkpoint. Other requests move to the next node if one is slow.
static bool begins_late(const char *target)
{
    return strstr(target, "wait=") != NULL || strncmp(target, SNAPSHOT, strlen(SNAPSHOT)) == 0;
}

enum status subcommand_api(struct call *call)
{
    struct buffer body = {0};
    enum status status;

    if (!call_begin(call, NULL, 1, 3, &status))
        return status;
    char **at = call->operands.at;
    struct request request = {.method = "GET", .sink = output_write, .context = &call->output};
    if (at[0][0] != '/')
        request.method = *at++;
    if (at[0] == NULL || at[0][0] != '/')
        return complain(STATUS_USAGE,
                        "the target must begin with a slash: curlew api GET /v1/cluster");
    request.target = at[0];
    request.silence_ms = request_changes(&request) ? SILENCE_MS : SILENCE_FOREVER;
    request.prompt = request_changes(&request) || !begins_late(request.target);
    status = source_read(at[1], &body) ? STATUS_DONE : STATUS_OUTPUT;
    if (at[1] != NULL || request_changes(&request)) {
        request.body = body.data != NULL ? (const void *)body.data : "";
        request.length = body.length;
    }
    if (status == STATUS_DONE)
        status = ask(call, &request);
    buffer_deinit(&body);
    return status;
}
