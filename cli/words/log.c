// SPDX-License-Identifier: Apache-2.0
// curlew log: what has changed lately, newest first, deletions included.
#include <inttypes.h>
#include <stdio.h>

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

enum status word_log(struct call *call)
{
    int64_t since_ms = DAY_MS;
    const struct argument rows[] = {
        {0, "since", ARGUMENT_DURATION, &since_ms, "TIME", "how far to look back; default: 1d"},
        {0},
    };
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    return list(call, call->operands.count > 0 ? call->operands.at[0] : "/", since_ms);
}
