// SPDX-License-Identifier: Apache-2.0
// What has changed at and below a znode, newest first. The history is read from old to new, so a page is put together from
// windows of zxids, each looked at twice: to count, and to write what there is room for.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/read.h"
#include "api/reply.h"
#include "api/resources/cursor.h"
#include "api/resources/handlers.h"
#include "api/resources/history.h"
#include "api/visible.h"
#include "base/clock.h"
#include "storage/state/history.h"
#include "storage/state/path.h"

enum {
    ITEMS_DEFAULT = 100,
    WINDOW_ZXIDS = 128,
    LOOKED_MAX = 50000, // changes, behind which the page ends
    ITEM_BYTES = 100,   // about, without the path
    CURSOR_MAX = 40,
};

// Changes of one window, from old to new.
struct window {
    const struct history_page *page;
    uint64_t zxid; // of the change before
    uint32_t index;
    uint32_t looked;
    uint32_t matches;
    uint32_t skipped;            // of them, when they are written
    struct buffer lengths;       // u32 each: of their paths, when they are counted
    struct buffer *items;        // NULL: they are counted
    struct buffer offsets;       // of the items
    struct history_place oldest; // written
};

const char *history_event(uint8_t kind)
{
    static const char *const kinds[] = {
        [CHANGE_CREATED] = "created", [CHANGE_CHANGED] = "changed", [CHANGE_DELETED] = "deleted"};

    return kinds[kind];
}

void history_open_item(struct json_writer *json, const struct history_item *item)
{
    json_open(json, '{');
    json_key(json, "zxid");
    json_number(json, item->zxid);
    json_key(json, "time");
    json_number(json, item->time_ms);
    if (item->user_length > 0) {
        json_key(json, "user");
        json_text(json, item->user, item->user_length);
    }
    json_key(json, "event");
    json_string(json, history_event(item->kind));
    json_key(json, "path");
    json_text(json, item->path, item->path_length);
    json_key(json, "version");
    json_integer(json, item->version);
}

static void write_change(struct window *window, const struct change *change)
{
    struct json_writer json = {.into = window->items};
    const struct history_item item = {.zxid = change->zxid,
                                      .time_ms = change->time_ms,
                                      .user = change->user,
                                      .user_length = change->user_length,
                                      .kind = change->kind,
                                      .path = change->path,
                                      .path_length = change->path_length,
                                      .version = change->stat.version};

    buffer_u64(&window->offsets, window->items->length);
    history_open_item(&json, &item);
    json_close(&json, '}');
}

static bool visit(void *context, const struct change *change)
{
    struct window *window = context;
    const struct request *request = window->page->request;
    const struct history_place *before = &window->page->before;

    window->index = change->zxid == window->zxid ? window->index + 1 : 0;
    window->zxid = change->zxid;
    if (change->zxid > before->zxid ||
        (change->zxid == before->zxid && window->index >= before->index))
        return false;
    window->looked++;
    if (change->hidden ||
        !path_is_within(change->path, change->path_length, request_path(request),
                        request->path_length) ||
        visible_is_hidden(&request->asker.principal, request->path_length, change->path,
                          change->path_length))
        return true;
    if (window->items == NULL)
        buffer_u32(&window->lengths, (uint32_t)change->path_length);
    if (window->matches++ < window->skipped || window->items == NULL)
        return true;
    if (window->offsets.length == 0)
        window->oldest = (struct history_place){.zxid = change->zxid, .index = window->index};
    write_change(window, change);
    return true;
}

// Turns the items round.
static void append_newest_first(struct history_page *page, const struct window *window)
{
    struct buffer *body = &page->request->reply.body;
    size_t end = window->items->length;

    for (size_t at = window->offsets.length; at > 0; at -= 8) {
        size_t start = bytes_get_u64(window->offsets.data + at - 8);
        if (page->count++ > 0)
            buffer_u8(body, ',');
        buffer_append(body, window->items->data + start, end - start);
        end = start;
    }
}

// How many of the matches there is room for, the newest first. One is always taken: paths can be as long as a page.
static uint32_t count_fitting(const struct history_page *page, const struct window *window)
{
    size_t most_bytes = page->request->service->limits.page_bytes;
    size_t bytes = page->request->reply.body.length;
    uint32_t room = page->most - page->count, count = 0;

    while (count < room && count < window->matches && (count == 0 || bytes < most_bytes)) {
        count++;
        size_t at = sizeof(uint32_t) * (window->matches - count);
        bytes += ITEM_BYTES + bytes_get_u32(window->lengths.data + at);
    }
    return count;
}

// What lies behind `start`. Then the page goes on before that.
static enum error take_window(struct history_page *page, struct view *view, uint64_t start)
{
    struct window window = {.page = page};
    struct buffer items = {0};

    enum error error = view_changes(view, start, visit, &window);
    page->looked += window.looked;
    uint32_t skipped = window.matches - count_fitting(page, &window);
    buffer_deinit(&window.lengths);
    if (error == ERROR_OK && window.matches > 0) {
        page->more = skipped > 0;
        window = (struct window){.page = page, .items = &items, .skipped = skipped};
        error = view_changes(view, start, visit, &window);
        append_newest_first(page, &window);
    }
    page->before = page->more ? window.oldest : (struct history_place){.zxid = start + 1};
    buffer_deinit(&window.offsets);
    buffer_deinit(&items);
    return error;
}

static bool is_full(const struct history_page *page)
{
    const struct request *request = page->request;

    return page->more || page->count == page->most || page->looked >= LOOKED_MAX ||
           request->reply.body.length >= request->service->limits.page_bytes;
}

// The last zxid of which something is still to be looked at.
static uint64_t last_zxid(const struct history_page *page)
{
    return page->before.index > 0 ? page->before.zxid : page->before.zxid - 1;
}

// Zxids can be without changes, as those of sessions, by the million: each window ends with a change.
static enum error take_windows(struct history_page *page, struct view *view)
{
    enum error error = ERROR_OK;

    while (error == ERROR_OK && last_zxid(page) > page->first && !is_full(page)) {
        uint64_t last = 0;
        error = view_last_change(view, last_zxid(page), &last);
        uint64_t start = last > page->first + WINDOW_ZXIDS ? last - WINDOW_ZXIDS : page->first;
        if (error == ERROR_OK && last > page->first)
            error = take_window(page, view, start);
        else
            page->before = (struct history_place){.zxid = page->first + 1};
    }
    page->more = last_zxid(page) > page->first;
    return error;
}

// ---- The request ---------------------------------------------------------------------------------

static bool read_cursor(const struct query *query, struct history_place *before)
{
    struct buffer text = {0};
    int end = 0;

    bool right = cursor_decode(&text, (const char *)query->text.data, query->text.length - 1) &&
                 text.length < CURSOR_MAX;
    buffer_u8(&text, '\0');
    right = right &&
            sscanf((const char *)text.data, "%" SCNu64 ".%" SCNu32 "%n", &before->zxid,
                   &before->index, &end) == 2 &&
            (size_t)end == text.length - 1 && before->zxid > 0;
    buffer_deinit(&text);
    return right;
}

static enum error page_of(struct history_page *page, struct problem *problem)
{
    const struct request *request = page->request;
    const struct query *query = &request->query;
    uint32_t most = request->service->limits.list_items;

    page->most = most < ITEMS_DEFAULT ? most : ITEMS_DEFAULT;
    if (request->trailing_slash)
        return problem_set(problem, ERROR_BAD_PATH, "the path ends with a slash");
    if (query->since.has_tag && query->since.tag != request->service->cluster_tag)
        return problem_set(problem, ERROR_FUTURE_POSITION,
                           "\"since\" is a position of another cluster");
    if (query_has(query, QUERY_LIMIT))
        page->most = (uint32_t)query->value[QUERY_LIMIT];
    if (page->most > most)
        return problem_set(problem, ERROR_BAD_QUERY, "\"limit\" is %u; it can be at most %u",
                           page->most, most);
    if (query_has(query, QUERY_CURSOR) && !read_cursor(query, &page->before))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"cursor\" is not the \"next\" of a page of this list");
    return ERROR_OK;
}

// How far back the page may go.
static enum error find_first(struct history_page *page, struct view *view,
                             const struct kept_history *kept)
{
    const struct query *query = &page->request->query;
    uint64_t start = kept->id != 0 ? kept->from : view_history_start(view);
    uint64_t allowed = visible_past_start(&page->request->asker.principal, view);
    uint64_t ago_ms = (uint64_t)query->value[QUERY_SINCE], position = 0;

    if (start < allowed)
        start = allowed;
    page->first = query->since.zxid > start ? query->since.zxid : start;
    page->complete = query->since.zxid >= start;
    if (ago_ms == 0)
        return ERROR_OK;
    page->since_ms = clock_wall_ms() - ago_ms;
    enum error error = view_history_since(view, page->since_ms, &position, &page->complete);
    if (kept->id == 0 && position > start)
        page->first = position;
    page->complete = page->complete && position >= start;
    return error;
}

static void write_next(struct json_writer *json, const struct history_place *before)
{
    struct buffer next = {0};
    char text[CURSOR_MAX];

    int length = snprintf(text, sizeof text, "%" PRIu64 ".%" PRIu32, before->zxid, before->index);
    cursor_encode(&next, text, (size_t)length);
    json_key(json, "next");
    json_text(json, next.data, next.length);
    buffer_deinit(&next);
}

// The first of three histories that has the changes just before `end`: the chosen one, that of the
// watchers (id 0), or the default one.
static enum error choose(const struct request *request, struct view *view, uint64_t end,
                         struct kept_history *kept)
{
    bool continues = query_has(&request->query, QUERY_AT);

    enum error error = view_past_of(view, request_path(request), request->path_length, kept);
    if (error == ERROR_OK && continues && end <= kept->from)
        *kept = (struct kept_history){0};
    if (error != ERROR_CORRUPT && kept->id == 0 && continues && end <= view_history_start(view))
        error = view_default_past(view, kept);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static enum error list(struct history_page *page, struct view *view)
{
    struct request *request = page->request;
    uint64_t end = view_position(view)->zxid, at = (uint64_t)request->query.value[QUERY_AT];
    struct kept_history kept = {0};

    if (query_has(&request->query, QUERY_AT) && at < end)
        end = at;
    enum error error = choose(request, view, end, &kept);
    if (error == ERROR_OK)
        error = find_first(page, view, &kept);
    const struct history_place newest = {.zxid = end + 1};
    if (!query_has(&request->query, QUERY_CURSOR) || page->before.zxid > newest.zxid)
        page->before = newest; // anybody can make a cursor of any zxid
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    json_key(&json, "path");
    json_text(&json, request_path(request), request->path_length);
    json_key(&json, "from");
    json_number(&json, page->first);
    json_key(&json, "kept");
    json_boolean(&json, kept.id != 0);
    json_key(&json, "changes");
    json_open(&json, '[');
    if (error == ERROR_OK)
        error = kept.id != 0 ? history_list_kept(page, view, &kept) : take_windows(page, view);
    json_close(&json, ']');
    json_key(&json, "complete");
    json_boolean(&json, page->complete);
    if (page->more)
        write_next(&json, &page->before);
    json_close(&json, '}');
    json_end(&json);
    return error;
}

static void answer(struct request *request, struct view *view)
{
    struct problem problem = {.error = list(request->kept, view)};

    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

void history_get(struct request *request)
{
    struct history_page *page = request_keep(request, sizeof *page, NULL);
    struct problem problem = {0};

    page->request = request;
    if (page_of(page, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        read_then(request, answer);
}
