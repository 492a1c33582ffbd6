// SPDX-License-Identifier: Apache-2.0
// Paging for lists that are sorted by name: how many items fit into a page, and where the next page
// begins.
#pragma once

#include "api/access/denied.h"
#include "api/reply.h"

struct list_page {
    struct request *request;
    struct json_writer json; // positioned inside the array of items
    struct buffer after;     // the page starts after this name; empty: the first page
    struct buffer last;      // the name of the last item added
    struct denied denied;
    uint32_t count;
    uint32_t most;
    bool more;
};

// Checks ?limit and ?cursor, and calls `answer` as read_then does.
void list_page_read(struct request *request, read_answer answer);
// Starts the reply: an object with an array called `name`. The request owns the returned page.
struct list_page *list_page_open(struct request *request, const char *name);
// Counts the next item, or returns false if the page is full. The caller must then stop.
bool list_page_takes(struct list_page *page, const char *name, size_t length);
// Finishes the reply, with the members of list_page_write_next. If `error` is set, replies with a
// problem instead.
void list_page_close(struct list_page *page, enum error error);

// Reads ?limit and ?cursor, for a list whose reply has a different form. Call list_page_deinit even
// if it fails.
// Errors: BAD_QUERY.
enum error list_page_parse(const struct request *request, struct list_page *page,
                           struct problem *problem);
void list_page_deinit(void *page);
// Writes the member "denied", and "next" if there are more items.
void list_page_write_next(const struct list_page *page, struct json_writer *json);
