// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/pages.h"

#include <stdio.h>
#include <string.h>

#include "cli/target.h"

// Returns how many items there were.
static int64_t take_page(const struct pages *pages, struct json_object *page)
{
    struct json_object *items = json_member(page, pages->member);
    size_t count = json_length(items);

    for (size_t i = 0; i < count; i++)
        pages->item(pages->context, json_object_array_get_idx(items, i));
    if (pages->page_end != NULL)
        pages->page_end(pages->context);
    if (pages->page != NULL)
        pages->page(pages->context, page);
    return (int64_t)count;
}

static void set_cursor(struct buffer *target, const struct pages *pages, const char *next)
{
    buffer_clear(target);
    buffer_text(target, pages->target);
    if (next[0] != '\0') {
        buffer_text(target, strchr(pages->target, '?') != NULL ? "&cursor=" : "?cursor=");
        target_value(target, next);
    }
}

enum status pages_read(struct call *call, const struct pages *pages)
{
    struct buffer target = {0};
    struct reply reply = {0};
    enum status status = STATUS_DONE;
    int64_t count = 0;
    bool more = true;

    set_cursor(&target, pages, "");
    while (status == STATUS_DONE && more) {
        struct request request = {.method = "GET", .target = target_text(&target)};
        status = call_send(call, &request, &reply);
        if (status != STATUS_DONE)
            break;
        struct json_object *page = json_read(reply.body.data, reply.body.length);
        count += take_page(pages, page);
        const char *next = json_text(page, "next");
        more = next[0] != '\0' && (pages->most == 0 || count < pages->most);
        set_cursor(&target, pages, next);
        json_object_put(page);
    }
    reply_deinit(&reply);
    buffer_deinit(&target);
    return status;
}
