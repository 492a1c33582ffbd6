// SPDX-License-Identifier: Apache-2.0
// A page ends at its limit on items or on bytes, whichever comes first.
#include "api/resources/list_page.h"

#include "api/read.h"
#include "api/resources/cursor.h"

enum { ITEMS_DEFAULT = 1000 };

enum error list_page_parse(const struct request *request, struct list_page *page,
                           struct problem *problem)
{
    const struct query *query = &request->query;
    uint32_t most = request->service->limits.list_items;

    page->most = most < ITEMS_DEFAULT ? most : ITEMS_DEFAULT;
    if (query_has(query, QUERY_LIMIT))
        page->most = (uint32_t)query->value[QUERY_LIMIT];
    if (page->most > most)
        return problem_set(problem, ERROR_BAD_QUERY, "\"limit\" is %u; it can be at most %u",
                           page->most, most);
    if (query_has(query, QUERY_CURSOR) &&
        !cursor_decode(&page->after, (const char *)query->text.data, query->text.length - 1))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"cursor\" is not the \"next\" of a page of this list");
    return ERROR_OK;
}

void list_page_deinit(void *kept)
{
    struct list_page *page = kept;

    buffer_deinit(&page->after);
    buffer_deinit(&page->last);
    denied_deinit(&page->denied);
}

void list_page_read(struct request *request, read_answer answer)
{
    struct list_page *page = request_keep(request, sizeof *page, list_page_deinit);
    struct problem problem = {0};

    if (list_page_parse(request, page, &problem) == ERROR_OK)
        read_then(request, answer);
    else
        reply_problem(request, &problem);
}

struct list_page *list_page_open(struct request *request, const char *name)
{
    struct list_page *page = request->kept;

    page->request = request;
    page->json = reply_json(request, 200);
    json_open(&page->json, '{');
    json_key(&page->json, name);
    json_open(&page->json, '[');
    return page;
}

bool list_page_takes(struct list_page *page, const char *name, size_t length)
{
    const struct request *request = page->request;

    page->more = page->count == page->most ||
                 request->reply.body.length >= request->service->limits.page_bytes;
    if (page->more)
        return false;
    buffer_clear(&page->last);
    buffer_append(&page->last, name, length);
    page->count++;
    return true;
}

void list_page_write_next(const struct list_page *page, struct json_writer *json)
{
    struct buffer next = {0};

    denied_write(&page->denied, json);
    if (!page->more)
        return;
    cursor_encode(&next, page->last.data, page->last.length);
    json_member_text(json, "next", next.data, next.length);
    buffer_deinit(&next);
}

void list_page_close(struct list_page *page, enum error error)
{
    struct problem problem = {.error = error};

    json_close(&page->json, ']');
    list_page_write_next(page, &page->json);
    json_close(&page->json, '}');
    json_end(&page->json);
    if (error != ERROR_OK)
        reply_problem(page->request, &problem);
}
