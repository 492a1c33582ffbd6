// SPDX-License-Identifier: Apache-2.0
// PUT and DELETE /v1/history/{path}: start and stop recording the history of a subtree.
#include "api/reply.h"
#include "api/handlers.h"
#include "api/result.h"
#include "api/submit.h"
#include "storage/view/timeline.h"

static void explain(struct request *request, struct problem *problem)
{
    if (problem->error == ERROR_BAD_ARGUMENTS)
        problem_set(problem, ERROR_BAD_ARGUMENTS,
                    "at most %d histories can be kept; they cannot be nested, and /zookeeper "
                    "cannot have one",
                    PASTS_MAX);
    if (problem->error == ERROR_HISTORY_GONE)
        problem_set(problem, ERROR_HISTORY_GONE, "no history of %.300s is kept",
                    request_path(request));
}

static void finish_keep(struct request *request)
{
    struct timeline timeline = {0};
    struct problem problem = {0};
    struct op_result outcome;
    struct live_view view;

    if (!result_take(request, &outcome, explain))
        return;
    problem.error = live_acquire(service_live(request->service), &view);
    if (problem.error == ERROR_OK) {
        problem.error = timeline_open(&timeline, view.view, request_path(request),
                                      request->path_length, TIMELINE_ORDER(HISTORY_CHOSEN));
        live_release(service_live(request->service), &view);
    }
    uint64_t from = timeline.count > 0 ? timeline_from(&timeline) : 0;
    timeline_deinit(&timeline);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    bool made = (outcome.flags & RESULT_NO_EFFECT) == 0;
    struct json_writer json = reply_json(request, made ? 201 : 200);
    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    json_member_number(&json, "from", made ? request->reply.zxid : from);
    json_close(&json, '}');
    json_end(&json);
}

static void finish_forget(struct request *request)
{
    struct op_result outcome;

    if (result_take(request, &outcome, explain))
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
        submit_op(request, &op, finish);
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
