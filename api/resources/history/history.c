// SPDX-License-Identifier: Apache-2.0
// GET /v1/history/{path}: the changes at and below a znode, newest first. Histories are stored
// oldest first, so a page cannot be written in the order in which it is read.
#include <inttypes.h>
#include <stdio.h>

#include "api/access/visible.h"
#include "api/long_read.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/history/history.h"
#include "api/resources/list_page.h"
#include "api/watching/event.h"
#include "base/clock.h"
#include "storage/command/path.h"
#include "storage/view/changes.h"

enum {
    ITEMS_DEFAULT = 100,
    WINDOW_ZXIDS = 128,
    WINDOW_BYTES = 64 << 10, // of stored changes; a window has at least one whole zxid
    SCANNED_MAX = 50000,     // a page of the watch history ends after scanning this many changes
    ITEM_BYTES = 100,        // approximate size of an item, without its path
    CURSOR_MAX = 40,
};

// The position of a change: its zxid, and its index among the changes of that zxid.
struct history_position {
    uint64_t zxid;
    uint32_t index;
};

struct history_page {
    struct request *request;
    struct list_page list;
    struct history_position before; // list only changes before this position,
    uint64_t first;                 // after this zxid,
    uint64_t since_ms;              // and not older than this time
    uint32_t scanned;
    bool complete; // the history covers the whole requested range
};

static bool is_before(const struct history_position *position, uint64_t zxid, uint32_t index)
{
    return zxid < position->zxid || (zxid == position->zxid && index < position->index);
}

bool history_is_shown(const struct request *request, const struct history_change *change)
{
    return path_is_within(change->path, change->path_length, request_path(request),
                          request->path_length) &&
           visible_change(&request->auth.principal, request->path_length, change->path,
                          change->path_length, change->hidden_length);
}

bool history_admits(struct denied *denied, const struct request *request, struct view *view,
                    const struct history_change *change)
{
    const struct principal *principal = &request->auth.principal;

    if (history_is_shown(request, change))
        return true;
    if (!path_is_within(change->path, change->path_length, request_path(request),
                        request->path_length))
        return false;
    if (!change->hidden)
        denied_note(denied, principal, view, request->path_length, change->path,
                    change->path_length);
    if (!denied->withheld)
        denied->withheld = visible_hiding_length(principal, view, request->path_length,
                                                 change->path, change->path_length) == 0;
    return false;
}

static bool is_full(const struct history_page *page)
{
    const struct request *request = page->request;

    return page->list.more || page->list.count == page->list.most || page->scanned >= SCANNED_MAX ||
           (page->list.count > 0 &&
            request->reply.body.length >= request->service->limits.page_bytes);
}

void history_open_item(struct json_writer *json, const struct history_change *change)
{
    json_open(json, '{');
    json_member_number(json, "zxid", change->zxid);
    event_origin(json, change->time_ms, change->user, change->user_length);
    json_member_string(json, "event", event_name(change->kind));
    json_member_text(json, "path", change->path, change->path_length);
    json_member_integer(json, "version", change->version);
}

// ---- The watch history --------------------------------------------------------------------------

// A page is assembled from windows of zxids. Each window is read twice, oldest first: once to count
// its changes, and once to write those that fit.
struct window {
    struct history_page *page;
    struct view *view;
    uint32_t scanned;
    uint32_t matches;
    uint32_t skipped;               // second pass: the oldest matches, which do not fit
    struct buffer lengths;          // first pass: the path length of each match, as u32
    struct buffer *items;           // the JSON items; NULL in the first pass
    struct buffer offsets;          // where each item starts, as u64
    struct history_position oldest; // the oldest change written
};

static void write_change(struct window *window, const struct history_change *change)
{
    struct json_writer json = {.into = window->items};

    buffer_u64(&window->offsets, window->items->length);
    history_open_item(&json, change);
    if (history_is_ephemeral(window->view, change))
        json_member_boolean(&json, "ephemeral", true);
    json_close(&json, '}');
}

static bool visit(void *context, const struct history_change *change)
{
    struct window *window = context;

    if (!is_before(&window->page->before, change->zxid, change->index))
        return false;
    window->scanned++;
    if (!history_admits(&window->page->list.denied, window->page->request, window->view, change))
        return true;
    if (window->items == NULL)
        buffer_u32(&window->lengths, (uint32_t)change->path_length);
    if (window->matches++ < window->skipped || window->items == NULL)
        return true;
    if (window->offsets.length == 0)
        window->oldest = (struct history_position){.zxid = change->zxid, .index = change->index};
    write_change(window, change);
    return true;
}

// Appends the window's items to the reply in reverse order.
static void append_newest_first(struct history_page *page, const struct window *window)
{
    struct buffer *body = &page->request->reply.body;
    size_t end = window->items->length;

    for (size_t at = window->offsets.length; at > 0; at -= 8) {
        size_t start = bytes_get_u64(window->offsets.data + at - 8);
        if (page->list.count++ > 0)
            buffer_u8(body, ',');
        buffer_append(body, window->items->data + start, end - start);
        end = start;
    }
}

// Returns how many of the newest matches fit into the page. The first one is accepted at any size,
// because a path can be as long as a page.
static uint32_t count_fitting(const struct history_page *page, const struct window *window)
{
    size_t most_bytes = page->request->service->limits.page_bytes;
    size_t bytes = page->request->reply.body.length;
    uint32_t room = page->list.most - page->list.count, count = 0;

    while (count < room && count < window->matches && (count == 0 || bytes < most_bytes)) {
        count++;
        size_t at = sizeof(uint32_t) * (window->matches - count);
        bytes += ITEM_BYTES + bytes_get_u32(window->lengths.data + at);
    }
    return count;
}

// Adds the changes after zxid `start` to the page, and moves page->before back past them.
static enum error take_window(struct history_page *page, struct view *view, uint64_t start)
{
    struct window window = {.page = page, .view = view};
    struct buffer items = {0};

    enum error error = history_read(view, WATCHED_ID, start, visit, &window);
    page->scanned += window.scanned;
    uint32_t skipped = window.matches - count_fitting(page, &window);
    buffer_deinit(&window.lengths);
    if (error == ERROR_OK && window.matches > 0) {
        page->list.more = skipped > 0;
        window = (struct window){.page = page, .view = view, .items = &items, .skipped = skipped};
        error = history_read(view, WATCHED_ID, start, visit, &window);
        append_newest_first(page, &window);
    }
    page->before = page->list.more ? window.oldest : (struct history_position){.zxid = start + 1};
    buffer_deinit(&window.offsets);
    buffer_deinit(&items);
    return error;
}

// Returns the newest zxid that may still have changes to scan.
static uint64_t last_zxid(const struct history_page *page)
{
    return page->before.index > 0 ? page->before.zxid : page->before.zxid - 1;
}

// Millions of consecutive zxids can have no change (those of sessions, for example), so each window
// ends at a zxid that has one.
static enum error take_windows(struct history_page *page, struct view *view)
{
    enum error error = ERROR_OK;

    while (error == ERROR_OK && last_zxid(page) > page->first && !is_full(page)) {
        uint64_t last = 0;
        error = view_last_change(view, last_zxid(page), &last);
        uint64_t start = last > page->first + WINDOW_ZXIDS ? last - WINDOW_ZXIDS : page->first;
        if (error == ERROR_OK)
            error = view_changes_back(view, last, WINDOW_BYTES, &start);
        if (error == ERROR_OK && last > page->first)
            error = take_window(page, view, start);
        else
            page->before = (struct history_position){.zxid = page->first + 1};
    }
    page->list.more = last_zxid(page) > page->first;
    return error;
}

// ---- Kept histories -----------------------------------------------------------------------------

static void write_kept(struct history_page *page, const struct history_change *change)
{
    struct json_writer json = {.into = &page->request->reply.body, .comma = page->list.count++ > 0};

    history_open_item(&json, change);
    if (change->has_value)
        reply_write_data(&json, &change->node, ENCODING_AUTO);
    else if (change->kind != CHANGE_CREATED)
        json_member_boolean(&json, "data_omitted", true);
    json_close(&json, '}');
}

// Steps back from page->before, and stops at the first change that is too old or does not fit.
static enum error take_kept(struct history_page *page, struct view *view, uint64_t history)
{
    struct history_change change = {
        .history = history, .zxid = page->before.zxid, .index = page->before.index};
    enum error error;

    while ((error = history_previous(view, page->first, &change)) == ERROR_OK &&
           change.time_ms >= page->since_ms) {
        if (!history_admits(&page->list.denied, page->request, view, &change))
            continue;
        page->list.more = is_full(page);
        if (page->list.more)
            return ERROR_OK;
        error = history_load_value(view, &change);
        if (error != ERROR_OK)
            return error;
        write_kept(page, &change);
        page->before = (struct history_position){.zxid = change.zxid, .index = change.index};
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

enum error history_check_at(const struct request *request, struct view *view, uint64_t at,
                            struct problem *problem)
{
    uint64_t start = visible_past_start(&request->auth.principal, view);

    if (at >= start)
        return ERROR_OK;
    return problem_set(
        problem, ERROR_HISTORY_GONE,
        "your grants were set at zxid %" PRIu64 "; reading older values needs admin on /", start);
}

enum error history_explain_gone(const char *path, size_t length, struct problem *problem)
{
    return problem_set(problem, ERROR_HISTORY_GONE,
                       "the old value of %.*s is not kept, or was erased; a change of more than 32 "
                       "MiB is never kept, but "
                       "PUT /v1/history/PATH keeps smaller ones longer",
                       (int)(length < 300 ? length : 300), path);
}

// ---- The request --------------------------------------------------------------------------------

static bool read_cursor(struct buffer *text, struct history_position *before)
{
    int end = 0;

    buffer_u8(text, '\0');
    return text->length <= CURSOR_MAX &&
           sscanf((const char *)text->data, "%" SCNu64 ".%" SCNu32 "%n", &before->zxid,
                  &before->index, &end) == 2 &&
           (size_t)end == text->length - 1 && before->zxid > 0;
}

enum error history_parse(const struct request *request, struct list_page *list,
                         struct problem *problem)
{
    const struct query *query = &request->query;

    if (request->trailing_slash)
        return problem_set(problem, ERROR_BAD_PATH, "the path ends with a slash");
    if (query->since.has_tag && query->since.tag != service_cluster_tag(request->service))
        return problem_set(problem, ERROR_FUTURE_POSITION,
                           "\"since\" is a position of another cluster");
    if (list_page_parse(request, list, problem) != ERROR_OK)
        return problem->error;
    if (!query_has(query, QUERY_LIMIT) && list->most > ITEMS_DEFAULT)
        list->most = ITEMS_DEFAULT;
    return ERROR_OK;
}

static enum error page_of(struct history_page *page, struct problem *problem)
{
    const struct query *query = &page->request->query;

    if (query_has(query, QUERY_TIME))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"time\" needs \"summary\"; a page ends at the zxid in \"at\"");
    if (query_has(query, QUERY_CONTAINS))
        return problem_set(problem, ERROR_BAD_QUERY, "\"contains\" needs \"summary\"");
    if (history_parse(page->request, &page->list, problem) != ERROR_OK)
        return problem->error;
    if (query_has(query, QUERY_CURSOR) && !read_cursor(&page->list.after, &page->before))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"cursor\" is not the \"next\" of a page of this list");
    return ERROR_OK;
}

static void page_deinit(void *kept)
{
    struct history_page *page = kept;

    list_page_deinit(&page->list);
}

// Determines how far back the page may go, and whether that covers the requested range.
static enum error find_first(struct history_page *page, struct view *view,
                             const struct history_info *history)
{
    const struct query *query = &page->request->query;
    const struct history_info watched = history_watched(view);
    uint64_t allowed = visible_past_start(&page->request->auth.principal, view);
    uint64_t start = history->from > allowed ? history->from : allowed;
    uint64_t ago_ms = (uint64_t)query->value[QUERY_SINCE], position = 0;
    bool reaches_back = false;

    page->first = query->since.zxid > start ? query->since.zxid : start;
    page->complete = query->since.zxid >= start;
    if (ago_ms == 0)
        return ERROR_OK;
    page->since_ms = clock_wall_ms() - ago_ms;
    enum error error = history_since(view, &watched, page->since_ms, &position, &page->complete);
    if (history->id == WATCHED_ID && position > start)
        page->first = position;
    page->complete = page->complete && position >= start;
    if (error == ERROR_OK && history->id != WATCHED_ID)
        error = history_since(view, history, page->since_ms, &position, &reaches_back);
    page->complete |= reaches_back && position > page->first;
    return error;
}

// Chooses the history of the page, and finds where the page may end. With ?at, it is the first
// history that has the changes just before `end`, or else the last one.
static enum error choose(struct history_page *page, struct view *view, uint64_t end, uint64_t *id)
{
    const struct request *request = page->request;
    struct timeline timeline;

    enum error error =
        timeline_open(&timeline, view, request_path(request), request->path_length,
                      TIMELINE_ORDER(HISTORY_CHOSEN, HISTORY_WATCHED, HISTORY_DEFAULT));
    if (error == ERROR_OK) {
        const struct history_info *history = query_has(&request->query, QUERY_AT)
                                                 ? timeline_reaching(&timeline, end)
                                                 : &timeline.histories[0];
        if (history == NULL)
            history = &timeline.histories[timeline.count - 1];
        *id = history->id;
        error = find_first(page, view, history);
    }
    timeline_deinit(&timeline);
    return error;
}

static void write_page(struct history_page *page, struct view *view)
{
    struct request *request = page->request;
    uint64_t end = view_position(view)->zxid, at = (uint64_t)request->query.value[QUERY_AT];
    uint64_t history = WATCHED_ID;

    if (query_has(&request->query, QUERY_AT) && at < end)
        end = at;
    enum error error = choose(page, view, end, &history);
    if (error == ERROR_OK)
        error = denied_search(&page->list.denied, &request->auth.principal, view,
                              request_path(request), request->path_length, true);
    const struct history_position newest = {.zxid = end + 1};
    if (!query_has(&request->query, QUERY_CURSOR) || page->before.zxid > newest.zxid)
        page->before = newest; // a client can forge a cursor with any zxid
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    json_member_number(&json, "from", page->first);
    json_member_boolean(&json, "kept", history != WATCHED_ID);
    json_key(&json, "changes");
    json_open(&json, '[');
    if (error == ERROR_OK)
        error = history != WATCHED_ID ? take_kept(page, view, history) : take_windows(page, view);
    json_close(&json, ']');
    json_member_boolean(&json, "complete", page->complete);
    buffer_printf(&page->list.last, "%" PRIu64 ".%" PRIu32, page->before.zxid, page->before.index);
    list_page_write_next(&page->list, &json);
    json_close(&json, '}');
    json_end(&json);
    if (error != ERROR_OK)
        reply_problem(request, &(struct problem){.error = error});
}

static void work(struct request *request, struct view *view)
{
    struct history_page page = *(const struct history_page *)request->kept;

    write_page(&page, view);
    buffer_deinit(&page.list.last);
    denied_deinit(&page.list.denied);
}

static void answer(struct request *request, struct view *view)
{
    long_read(request, view, work, NULL);
}

void history_page_get(struct request *request)
{
    struct history_page *page = request_keep(request, sizeof *page, page_deinit);
    struct problem problem = {0};

    page->request = request;
    if (page_of(page, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        read_then(request, answer);
}
