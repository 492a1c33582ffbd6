// SPDX-License-Identifier: Apache-2.0
// Reads the API's paginated lists, and warns of what a reply leaves out.
#pragma once

#include "cli/client/call.h"
#include "cli/text/json.h"

struct pages {
    const char *target; // the request for the first page; may have a query
    const char *member; // the JSON member that has the items
    void (*item)(void *context, struct json_object *item);
    void *context;
    // Called after a page's items; may be NULL.
    void (*page)(void *context, struct json_object *page);
    int64_t most;      // request no further page after this many items; 0: no limit
    int later_limit;   // ?limit of all pages but the first, if the node allows it; 0: its default
    bool warns_itself; // `page` reports the member `denied`
    // Called for a failed request; it returns true to suppress the error message. May be NULL.
    bool (*explains)(void *context, const struct reply *reply);
};

enum status pages_read(struct call *call, const struct pages *pages);
// pages_print prints a list as a table, page by page. With --json it prints the items unchanged.
typedef void (*pages_row)(struct table *table, struct json_object *item);
enum status pages_print(struct call *call, const char *target, const char *member,
                        const char *const *headings, pages_row add_row);
// Prints a string item on its own line. Usable as pages.item.
void pages_print_text(void *context, struct json_object *text);

// Warns that a znode and its subtree are left out, once per path and run.
void pages_warn_denied(const char *path);
// Calls pages_warn_denied for each path in the member `denied` of a list or a bookmark. pages_read
// does this for each page, unless `warns_itself` is set.
void pages_report_denied(struct json_object *reply);
