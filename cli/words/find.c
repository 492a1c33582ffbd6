// SPDX-License-Identifier: Apache-2.0
// curlew find: the paths below a znode whose last name matches, or that were set lately.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "cli/pages.h"
#include "cli/target.h"
#include "cli/words/words.h"

struct search {
    const struct call *call;
    int64_t after_ms; // since 1970
};

static void take(void *context, struct json_object *node)
{
    const struct search *search = context;
    const char *path = json_text(node, "path");

    if (json_number(json_member(node, "stat"), "mtime") < search->after_ms)
        return;
    if (search->call->common.json) {
        json_print(node);
        return;
    }
    output_text(path, strlen(path));
    putchar('\n');
}

enum status word_find(struct call *call)
{
    const char *name = NULL;
    int64_t newer_ms = -1;
    const struct argument rows[] = {
        {0, "name", ARGUMENT_TEXT, &name, "GLOB",
         "the name matches GLOB, with the wildcards * and ?"},
        {0, "newer", ARGUMENT_DURATION, &newer_ms, "TIME",
         "the value was set in the last TIME, such as 1d"},
        {0},
    };
    struct search search = {.call = call};
    struct buffer target = {0};
    enum status status;

    if (!call_begin(call, rows, 0, 1, &status))
        return status;
    if (newer_ms >= 0)
        search.after_ms = (int64_t)clock_wall_ms() - newer_ms;
    target_path(&target, "/v1/znodes", call->operands.count > 0 ? call->operands.at[0] : "/");
    buffer_text(&target, "?view=tree");
    if (name != NULL) {
        buffer_text(&target, "&match=");
        target_value(&target, name);
    }
    const struct pages pages = {
        .target = target_text(&target), .member = "nodes", .item = take, .context = &search};
    status = pages_read(call, &pages);
    buffer_deinit(&target);
    return status;
}
