// SPDX-License-Identifier: Apache-2.0
// curlew log: what has changed lately, newest first, deletions included. It also erases the history.
#include <inttypes.h>
#include <stdio.h>

#include "cli/json.h"
#include "cli/pages.h"
#include "cli/target.h"
#include "cli/words/changes.h"
#include "cli/words/words.h"

enum { DAY_MS = 86400000 };

static void print_change(void *context, struct json_object *change)
{
    changes_print(context, change);
}

static enum status list(struct call *call, const char *path, int64_t since_ms)
{
    struct buffer target = {0};
    bool complete = false;

    target_path(&target, "/v1/history", path);
    if (since_ms % 1000 == 0 && since_ms > 0) // a time has nine digits at most
        buffer_printf(&target, "?since=%" PRId64 "s", since_ms / 1000);
    else
        buffer_printf(&target, "?since=%" PRId64 "ms", since_ms > 0 ? since_ms : 1);
    const struct pages pages = {.target = target_text(&target),
                                .member = "changes",
                                .item = print_change,
                                .context = call,
                                .complete = &complete};
    enum status status = pages_read(call, &pages);
    if (status == STATUS_DONE && !complete)
        fputs("curlew: older changes are not known any more\n", stderr);
    buffer_deinit(&target);
    return status;
}

static void tell_erased(const struct call *call, const struct reply *reply)
{
    struct json_object *answer = json_read(reply->body.data, reply->body.length);

    if (call->common.json)
        json_print(answer);
    else
        printf("Records erased from the history: %" PRId64
               ". Current values, the nodes' disks and "
               "earlier backups keep their copies, so change the secret too.\n",
               json_number(answer, "erased"));
    json_object_put(answer);
}

// Without a path, it erases all changes.
static enum status erase(struct call *call, const char *path)
{
    struct buffer target = {0};
    struct reply reply = {0};

    if (!call_permits(call, true, "erase %s%s",
                      path != NULL ? "the old values at and below " : "the whole history",
                      path != NULL ? path : ""))
        return call_declined(call);
    if (path != NULL)
        target_path(&target, "/v1/old-values", path);
    else
        buffer_text(&target, "/v1/old-changes");
    const struct request request = {.method = "DELETE", .target = target_text(&target)};
    enum status status = call_send(call, &request, &reply);
    if (status == STATUS_DONE)
        tell_erased(call, &reply);
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}

enum status word_log(struct call *call)
{
    int64_t since_ms = -1;
    bool values = false, all = false;
    const struct argument rows[] = {
        {0, "since", ARGUMENT_DURATION, &since_ms, "TIME", "how far to look back; default: 1d"},
        {0, "erase", ARGUMENT_FLAG, &values, NULL, "erase the old values at and below PATH"},
        {0, "erase-all", ARGUMENT_FLAG, &all, NULL, "erase the whole history, including names"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    const char *path = call->operands.count > 0 ? call->operands.at[0] : NULL;
    if (!values && !all)
        return list(call, path != NULL ? path : "/", since_ms < 0 ? DAY_MS : since_ms);
    if (since_ms < 0 && (all ? !values && path == NULL : path != NULL && path[0] != '\0'))
        return erase(call, path);
    notify("give --erase PATH or --erase-all, without --since");
    return STATUS_USAGE;
}
