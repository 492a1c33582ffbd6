// SPDX-License-Identifier: Apache-2.0
// A page of a list that has the order of its items' names: how much fits, and where the next one begins.
#pragma once

#include "api/reply.h"

struct list_page {
    struct request *request;
    struct json_writer json; // inside the array of items
    struct buffer after;     // the name before the page; empty: it is the first
    struct buffer last;      // the name that was taken last
    uint32_t count;
    uint32_t most;
    bool more;
};

// Checks ?limit and ?cursor, and calls `answer` as read_then does.
void list_page_read(struct request *request, read_answer answer);
// Begins the reply, an object with an array of this name. The page belongs to the request.
struct list_page *list_page_open(struct request *request, const char *name);
// Whether the next item still belongs to the page. If not, the visit ends.
bool list_page_takes(struct list_page *page, const char *name, size_t length);
// Ends the reply, with "next" if there is more. After an error the reply is a problem.
void list_page_close(struct list_page *page, enum error error);

// For a list whose reply has another form. Reads ?limit and ?cursor; call list_page_deinit in any
// case. Errors: BAD_QUERY.
enum error list_page_parse(const struct request *request, struct list_page *page,
                           struct problem *problem);
void list_page_deinit(void *page);
// Writes the member "next", if there is more.
void list_page_write_next(const struct list_page *page, struct json_writer *json);
