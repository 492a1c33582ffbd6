// SPDX-License-Identifier: Apache-2.0
// Lists of the API, of which a reply has one page.
#pragma once

#include "cli/call.h"
#include "cli/json.h"

struct pages {
    const char *target; // of the first page, with a query
    const char *member; // the array in it
    void (*item)(void *context, struct json_object *item);
    void (*page_end)(void *context); // NULL: nothing to do
    void *context;
    void (*page)(void *context, struct json_object *page); // after its items; may be NULL
    int64_t most; // items after which no further page is asked for; 0: all
};

enum status pages_read(struct call *call, const struct pages *pages);
