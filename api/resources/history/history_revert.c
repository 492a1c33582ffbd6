// SPDX-License-Identifier: Apache-2.0
// Undo: restores everything at and below a znode to an earlier state. A request writes one part of
// a plan (history_plan.h) as one multi. That succeeds only if none of the znodes that it writes has
// changed since it was read.
#include <inttypes.h>

#include "api/handlers.h"
#include "api/reply.h"
#include "api/resources/history/history_plan.h"
#include "api/resources/revision.h"
#include "api/result.h"
#include "api/submit.h"
#include "base/text.h"
#include "storage/view/unfinished.h"

// What the request keeps between its steps.
struct undo {
    struct plan_cursor cursor;
    struct buffer command; // encoded; empty if request->result has the stored result of a retry
    struct buffer newer;   // from plan_write_newer
    bool submitted;
};

// Replies with the error, and names the operation that failed.
static void refuse(struct request *request, const struct result *result)
{
    struct problem problem = {.error = result->error};
    struct command command = submit_last_command(request);
    struct op op;

    for (uint32_t i = 0; i <= result->failed_op && i < command.op_count; i++)
        command_next_op(&command, &op);
    if (result->failed_op < command.op_count)
        result_explain(&problem, result->error, &op, NULL, true);
    result_name_quota(request, &problem);
    reply_problem(request, &problem);
}

static void finish(struct request *request)
{
    const struct undo *undo = request->kept;
    struct result result;

    if (!result_open(request, &result))
        return;
    if (result.error == ERROR_OK && request->submission.command != NULL)
        submit_check_kept(request, result.op_count);
    if (result.error == ERROR_OK)
        plan_reply_done(request, &result, &undo->newer);
    else if (result.error != ERROR_PRECONDITION_FAILED && result.error != ERROR_NODE_EXISTS &&
             result.error != ERROR_NOT_EMPTY && result.error != ERROR_BAD_VERSION)
        refuse(request, &result);
    else
        revision_again(request);
}

static void submit(struct request *request)
{
    struct undo *undo = request->kept;

    undo->submitted = true;
    if (undo->command.length == 0)
        finish(request);
    else
        revision_submit(request, &undo->command, finish);
}

// As for a recursive delete, the user needs write access to the whole subtree. Otherwise the plan
// would reveal znodes that the user may not access.
static enum error check_grants(const struct request *request, struct problem *problem)
{
    if (principal_lowest(&request->auth.principal, request_path(request), request->path_length,
                         NULL) >= LEVEL_WRITE)
        return ERROR_OK;
    return problem_set(problem, ERROR_NO_AUTH,
                       "an undo needs write permission for everything at and below %.300s",
                       request_path(request));
}

// Only a client that has seen the plan may undo more than the last change.
static enum error check_extent(const struct plan *plan, struct problem *problem)
{
    const struct query *query = &plan->request->query;
    const struct buffer *top = &plan->trail.run_top;

    if (query->value[QUERY_DRY] || query_has(query, QUERY_SEEN) || !plan_exceeds_run(plan))
        return ERROR_OK;
    return problem_set(problem, ERROR_PRECONDITION_FAILED,
                       "other znodes changed while a subtree was being deleted, and this would "
                       "undo those changes too; send the request to that subtree, %.*s",
                       (int)(top->length < 300 ? top->length : 300), (const char *)top->data);
}

struct range {
    const struct request *request;
    uint64_t at, until;
    struct problem *problem;
};

static bool is_inside(uint64_t zxid, const struct unfinished *mark)
{
    return mark->czxid <= zxid && zxid < mark->mzxid;
}

// An undo below the top of a change picks a part on purpose.
static bool keeps_whole(void *context, const struct unfinished *mark)
{
    const struct range *range = context;

    if (mark->path_length < range->request->path_length ||
        (!is_inside(range->at, mark) && !is_inside(range->until, mark)))
        return true;
    problem_set(range->problem, ERROR_PRECONDITION_FAILED,
                "zxids %" PRIu64 " to %" PRIu64
                " are one change, and this would leave a part of it. "
                "To undo all of it, run `curlew undo --to %" PRIu64 " %s`",
                mark->czxid, mark->mzxid, mark->czxid - 1,
                text_shell_word(request_path(range->request), range->request->path_length).text);
    return false;
}

// No mark would keep programs from getting the half of a finished change.
static enum error check_whole(const struct plan *plan, struct view *view, struct problem *problem)
{
    const struct request *request = plan->request;
    struct range range = {request, plan->trail.at, (uint64_t)request->query.value[QUERY_UNTIL],
                          problem};

    enum error error = view_marks(view, MARK_FINISHED, request_path(request), request->path_length,
                                  keeps_whole, &range);
    return error != ERROR_OK ? error : problem->error;
}

// Replies with the plan, or encodes its part after the head `command`.
static void use_plan(struct request *request, struct view *view, struct command *command)
{
    const struct query *query = &request->query;
    struct undo *undo = request->kept;
    struct problem problem = {0};
    bool continues = false;
    struct plan *plan;

    problem.error = plan_make(&plan, request, view, &undo->cursor, !undo->submitted, &problem);
    if (problem.error == ERROR_OK)
        problem.error = check_extent(plan, &problem);
    if (problem.error == ERROR_OK)
        problem.error = check_whole(plan, view, &problem);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
    } else if (query->value[QUERY_OPS]) {
        plan_reply_page(plan, &undo->cursor);
        continues = plan_has_more(plan);
    } else if (query->value[QUERY_DRY] || plan->part.steps == 0) {
        plan_reply_paths(plan);
    } else {
        command->op_count = plan->part.op_count;
        command_encode_begin(&undo->command, command);
        buffer_append(&undo->command, plan->part.ops.data, plan->part.ops.length);
        plan_write_newer(plan, &undo->newer);
        continues = plan_has_more(plan) && query_has(query, QUERY_AT);
    }
    buffer_deinit(&plan->part.ops);
    if (continues)
        long_read_leave(request, &plan->memo);
    else
        plan->memo.free(&plan->memo);
}

// Replies, or prepares `submit`. The user's grants are checked as they are in `view`.
static void prepare(struct request *request, struct view *view)
{
    struct undo *undo = request->kept;
    struct command command = {.multi = true, .tries = true};
    struct problem problem = {0};

    buffer_deinit(&undo->command);
    buffer_deinit(&undo->newer);
    request_forget_submission(request);
    problem.error = check_grants(request, &problem);
    if (problem.error == ERROR_OK)
        problem.error = revision_prepare(request, view, &command, &problem);
    if (problem.error == ERROR_MISSING)
        use_plan(request, view, &command);
    else if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

static void revert_subtree(struct request *request, struct view *view)
{
    long_read(request, view, prepare, submit);
}

static void undo_deinit(void *kept)
{
    struct undo *undo = kept;

    buffer_deinit(&undo->command);
    buffer_deinit(&undo->newer);
}

static enum error check_query(const struct request *request, struct problem *problem)
{
    const struct query *query = &request->query;

    if (query_has(query, QUERY_AT) + query_has(query, QUERY_TIME) + query->value[QUERY_LAST] != 1)
        return problem_set(
            problem, ERROR_BAD_QUERY,
            "give exactly one of \"at\" (a zxid), \"time\" and \"last\"; GET lists the changes");
    if (query_has(query, QUERY_UNTIL) &&
        (query->value[QUERY_LAST] || query->value[QUERY_UNTIL] < query->value[QUERY_AT]))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"until\" needs an \"at\" or a \"time\" that comes before it");
    if (query_has(query, QUERY_LIMIT) && query->value[QUERY_LAST] && !query->value[QUERY_DRY])
        return problem_set(
            problem, ERROR_BAD_QUERY,
            "\"last\" takes \"limit\" only with \"dry\"; use the \"at\" of that reply");
    if (query->value[QUERY_OPS] &&
        !(query->value[QUERY_DRY] && query_has(query, QUERY_AT) && query_has(query, QUERY_SEEN)))
        return problem_set(problem, ERROR_BAD_QUERY,
                           "\"ops\" needs \"dry\", \"at\" and \"seen\"; use the \"at\" and "
                           "\"zxid\" of a dry run");
    if (query_has(query, QUERY_CURSOR) && !query->value[QUERY_OPS])
        return problem_set(problem, ERROR_BAD_QUERY, "\"cursor\" needs \"ops\"");
    if (request->trailing_slash)
        return problem_set(problem, ERROR_BAD_PATH, "the path ends with a slash");
    return ERROR_OK;
}

void history_post(struct request *request)
{
    struct undo *undo = request_keep(request, sizeof *undo, undo_deinit);
    struct problem problem = {0};

    if (check_query(request, &problem) != ERROR_OK ||
        plan_read_cursor(request, &undo->cursor, &problem) != ERROR_OK ||
        revision_begin(request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        revision_read(request, revert_subtree);
}
