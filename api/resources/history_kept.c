// SPDX-License-Identifier: Apache-2.0
// Histories that are kept: which ones, and what they tell. The places of all changes that match are collected first, since
// they stand from old to new; values are read for those alone that the page has room for.
#include <inttypes.h>

#include "api/reply.h"
#include "api/resources/handlers.h"
#include "api/resources/history.h"
#include "api/result.h"
#include "api/submit.h"
#include "api/visible.h"
#include "storage/state/path.h"

enum { PLACE_BYTES = 12 };

struct collection {
    const struct history_page *page;
    struct buffer places;
    bool reaches_back; // there is a change from before the time that was asked for
};

static bool collect(void *context, const struct past_change *change)
{
    struct collection *collection = context;
    const struct history_page *page = collection->page;
    const struct request *request = page->request;

    if (change->zxid > page->before.zxid ||
        (change->zxid == page->before.zxid && change->index >= page->before.index))
        return false;
    collection->reaches_back |= change->time_ms < page->since_ms;
    if (change->hidden || change->time_ms < page->since_ms ||
        !path_is_within(change->path, change->path_length, request_path(request),
                        request->path_length) ||
        visible_is_hidden(&request->asker.principal, request->path_length, change->path,
                          change->path_length))
        return true;
    buffer_u64(&collection->places, change->zxid);
    buffer_u32(&collection->places, change->index);
    return true;
}

// Versions wrap and leave out -1.
static int32_t version_behind(const struct past_change *change)
{
    int32_t version = change->before.stat.version;

    if (change->kind == CHANGE_DELETED)
        return version;
    if (change->kind == CHANGE_CREATED)
        return 0;
    return version == INT32_MAX ? INT32_MIN : version == -2 ? 0 : version + 1;
}

static void write_change(struct history_page *page, const struct past_change *change)
{
    struct json_writer json = {.into = &page->request->reply.body, .comma = page->count++ > 0};
    const struct history_item item = {.zxid = change->zxid,
                                      .time_ms = change->time_ms,
                                      .user = change->user,
                                      .user_length = change->user_length,
                                      .kind = change->kind,
                                      .path = change->path,
                                      .path_length = change->path_length,
                                      .version = version_behind(change)};

    history_open_item(&json, &item);
    if (change->erased) {
        json_key(&json, "data_omitted");
        json_boolean(&json, true);
    } else if (change->kind != CHANGE_CREATED) {
        reply_write_data(&json, &change->before, ENCODING_AUTO);
    }
    json_close(&json, '}');
}

static bool is_full(const struct history_page *page)
{
    const struct request *request = page->request;

    return page->count == page->most ||
           (page->count > 0 && request->reply.body.length >= request->service->limits.page_bytes);
}

enum error history_list_kept(struct history_page *page, struct view *view,
                             const struct kept_history *history)
{
    struct collection collection = {.page = page};
    struct past_change change;

    enum error error = view_past_changes(view, history->id, page->first, collect, &collection);
    size_t at = collection.places.length;
    while (error == ERROR_OK && at > 0 && !is_full(page)) {
        const uint8_t *place = collection.places.data + (at -= PLACE_BYTES);
        page->before =
            (struct history_place){.zxid = bytes_get_u64(place), .index = bytes_get_u32(place + 8)};
        error = view_past_change(view, history->id, page->before.zxid, page->before.index, &change);
        if (error == ERROR_OK)
            write_change(page, &change);
    }
    page->more = at > 0;
    page->complete |= collection.reaches_back;
    buffer_deinit(&collection.places);
    return error;
}

enum error history_check_at(const struct request *request, struct view *view, uint64_t at,
                            struct problem *problem)
{
    uint64_t start = visible_past_start(&request->asker.principal, view);

    if (at >= start)
        return ERROR_OK;
    return problem_set(problem, ERROR_HISTORY_GONE,
                       "your grants were set at zxid %" PRIu64 "; older values need admin on /",
                       start);
}

enum error history_explain_gone(const char *path, size_t length, struct problem *problem)
{
    return problem_set(
        problem, ERROR_HISTORY_GONE,
        "the old value of %.*s is not kept, or was erased; PUT /v1/history/PATH keeps "
        "the old values of a subtree longer",
        (int)(length < 300 ? length : 300), path);
}

// ---- Which ones are kept -------------------------------------------------------------------------

static bool take_result(struct request *request, struct op_result *outcome)
{
    struct problem problem = {0};

    if (!result_open_single(request, &problem.error, outcome))
        return false;
    if (problem.error == ERROR_OK)
        return true;
    if (problem.error == ERROR_BAD_ARGUMENTS)
        problem_set(&problem, ERROR_BAD_ARGUMENTS,
                    "%d histories can be kept, none inside another, and none of /zookeeper",
                    PASTS_MAX);
    if (problem.error == ERROR_HISTORY_GONE)
        problem_set(&problem, ERROR_HISTORY_GONE, "no history of %.300s is kept",
                    request_path(request));
    reply_problem(request, &problem);
    return false;
}

static void finish_keep(struct request *request)
{
    struct kept_history history = {0};
    struct problem problem = {0};
    struct op_result outcome;
    struct live_view view;

    if (!take_result(request, &outcome))
        return;
    problem.error = live_acquire(request->service->live, &view);
    if (problem.error == ERROR_OK) {
        problem.error =
            view_past_of(view.view, request_path(request), request->path_length, &history);
        live_release(request->service->live, &view);
    }
    if (problem.error != ERROR_OK && problem.error != ERROR_MISSING) {
        reply_problem(request, &problem);
        return;
    }
    bool made = (outcome.flags & RESULT_NO_EFFECT) == 0;
    struct json_writer json = reply_json(request, made ? 201 : 200);
    json_open(&json, '{');
    json_key(&json, "path");
    json_text(&json, request_path(request), request->path_length);
    json_key(&json, "from");
    json_number(&json, made ? request->reply.zxid : history.from);
    json_close(&json, '}');
    json_end(&json);
}

static void finish_forget(struct request *request)
{
    struct op_result outcome;

    if (take_result(request, &outcome))
        request->reply.status = 204;
}

static void submit(struct request *request, enum op_type type, void (*finish)(struct request *))
{
    const struct op op = {.type = (uint8_t)type,
                          .path = request_path(request),
                          .path_length = request->path_length,
                          .version = -1};
    struct problem problem = {0};

    if (!request->trailing_slash) {
        submit_op(request, &op, type == OP_HISTORY_FORGET, finish);
        return;
    }
    problem_set(&problem, ERROR_BAD_PATH, "the path ends with a slash");
    reply_problem(request, &problem);
}

void history_put(struct request *request)
{
    submit(request, OP_HISTORY_KEEP, finish_keep);
}

void history_delete(struct request *request)
{
    submit(request, OP_HISTORY_FORGET, finish_forget);
}
