// SPDX-License-Identifier: Apache-2.0
// GET /v1/locks: all that are held, in the order of their tokens. A page is also cut by what was looked at, since
// sessions, members and those who wait lie between. A line is looked at once, as long as it is remembered.
#include <string.h>

#include "api/access.h"
#include "api/reply.h"
#include "api/read.h"
#include "api/resources/cursor.h"
#include "api/resources/handlers.h"
#include "api/resources/line.h"
#include "base/hash.h"

enum { ITEMS_DEFAULT = 1000, LOOKED_MAX = 10000, LINES_REMEMBERED = 64 };

struct known_line {
    struct hash128 path;
    struct line_count count;
    bool is_long;   // it has more places than are looked at
    bool is_hidden; // by its access list
};

struct page {
    struct request *request;
    struct view *view;
    struct json_writer *json;
    uint32_t count;
    uint32_t most;
    uint32_t looked; // places of lines
    struct known_line lines[LINES_REMEMBERED];
    uint64_t last; // looked at; at first: before the page
    bool more;
    enum error error;
};

static enum error read_query(struct page *page, struct problem *problem)
{
    const struct query *query = &page->request->query;
    uint32_t most = page->request->service->limits.list_items;
    struct buffer last = {0};

    page->most = most < ITEMS_DEFAULT ? most : ITEMS_DEFAULT;
    if (query_has(query, QUERY_LIMIT))
        page->most = (uint32_t)query->value[QUERY_LIMIT];
    if (page->most > most)
        return problem_set(problem, ERROR_BAD_QUERY, "\"limit\" is %u; it can be at most %u",
                           page->most, most);
    if (!query_has(query, QUERY_CURSOR))
        return ERROR_OK;
    bool right = cursor_decode(&last, (const char *)query->text.data, query->text.length - 1) &&
                 session_id_parse((const char *)last.data, last.length, &page->last);
    buffer_deinit(&last);
    return right ? ERROR_OK
                 : problem_set(problem, ERROR_BAD_QUERY,
                               "\"cursor\" is not the \"next\" of a page of this list");
}

static enum error look_at_line(struct page *page, const char *path, size_t length,
                               const struct known_line **found)
{
    struct hash128 hash = hash128(path, length, 0);
    struct known_line *line = &page->lines[hash.low % LINES_REMEMBERED];

    *found = line;
    if (hash128_equal(line->path, hash))
        return ERROR_OK;
    enum error error = line_count(page->view, path, length, &line->count);
    line->path = hash;
    line->is_long = error == ERROR_TOO_MANY_NODES;
    line->is_hidden = error == ERROR_NO_AUTH;
    page->looked += line->count.places;
    if (!line->is_long)
        return line->is_hidden ? ERROR_OK : error;
    line->count.waiting = LINE_PLACES_MAX;
    return ERROR_OK;
}

static bool is_held(struct page *page, const struct place_info *place, const struct place_name *own,
                    const struct known_line *line)
{
    struct place_ahead ahead;

    if (line->is_hidden)
        return false;
    if (!line->is_long && own->number != PLACE_NUMBER_MAX) // two entries may have that one
        return own->number <= line->count.last;
    page->error = view_place_ahead(page->view, place->path, place->path_length,
                                   own->sort == PLACE_SLOT ? own->slots : 1, &ahead);
    return page->error == ERROR_OK && place_holds(own, &ahead);
}

static void write_one(struct json_writer *json, const struct place_info *place, uint32_t waiting)
{
    json_open(json, '{');
    json_key(json, "path");
    json_text(json, place->path, path_parent_length(place->path, place->path_length));
    json_key(json, "token");
    json_number(json, place->node.stat.czxid);
    json_key(json, "value");
    json_text(json, place->node.data, place->node.stat.data_length);
    json_key(json, "ctime");
    json_number(json, place->node.stat.ctime);
    json_key(json, "waiting");
    json_number(json, waiting);
    json_close(json, '}');
}

static bool write_held(void *context, const struct place_info *place)
{
    struct page *page = context;
    size_t length = path_parent_length(place->path, place->path_length);
    const struct known_line *line;
    struct place_name own;

    if (!place_name_read(place->path + length + 1, place->path_length - length - 1, &own) ||
        own.sort == PLACE_MEMBER)
        return true;
    if (place->node.denied || access_level(page->request, place->path, length) < LEVEL_READ ||
        access_level(page->request, place->path, place->path_length) < LEVEL_READ)
        return true;
    if (page->looked >= LINE_PLACES_MAX)
        return false;
    page->error = look_at_line(page, place->path, length, &line);
    if (page->error != ERROR_OK || !is_held(page, place, &own, line))
        return page->error == ERROR_OK;
    if (page->count == page->most ||
        page->request->reply.body.length >= page->request->service->limits.page_bytes)
        return false;
    page->count++;
    write_one(page->json, place, line->count.waiting);
    return true;
}

static void write_next(const struct page *page)
{
    char text[SESSION_ID_MAX];
    struct buffer next = {0};

    if (!page->more)
        return;
    session_id_write(text, page->last);
    cursor_encode(&next, text, strlen(text));
    json_key(page->json, "next");
    json_text(page->json, next.data, next.length);
    buffer_deinit(&next);
}

static enum error list(struct page *page)
{
    struct json_writer json = reply_json(page->request, 200);

    page->json = &json;
    json_open(&json, '{');
    json_key(&json, "locks");
    json_open(&json, '[');
    enum error error =
        view_places(page->view, &page->last, LOOKED_MAX, write_held, page, &page->more);
    json_close(&json, ']');
    write_next(page);
    json_close(&json, '}');
    json_end(&json);
    return page->error != ERROR_OK ? page->error : error;
}

void locks_get(struct request *request)
{
    struct page page = {.request = request};
    struct problem problem = {0};
    struct live_view view;

    if (read_query(&page, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    if (!read_begin(request, &view))
        return;
    page.view = view.view;
    problem.error = list(&page);
    read_end(request, &view);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}
