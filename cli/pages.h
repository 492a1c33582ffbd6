// SPDX-License-Identifier: Apache-2.0
// Lists of the API, of which a reply has one page.
#pragma once

#include "cli/call.h"
#include "cli/json.h"

struct pages {
    const char *target; // of the first page, with a query
    const char *member; // the array in it
    void (*item)(void *context, struct json_object *item);
    void *context;
    void (*page)(void *context, struct json_object *page); // after its items; may be NULL
    int64_t most; // items after which no further page is asked for; 0: all
    // Sees a reply that is not a good one. True: no message is printed for it. May be NULL.
    bool (*explains)(void *context, const struct reply *reply);
};

enum status pages_read(struct call *call, const struct pages *pages);
// Prints a list as a table, page by page. With --json it prints the items as they are.
typedef void (*pages_row)(struct table *table, struct json_object *item);
enum status pages_print(struct call *call, const char *target, const char *member,
                        const char *const *headings, pages_row add_row);
// Prints an item that is a string on a line of its own. Fits pages.item.
void pages_print_text(void *context, struct json_object *text);
