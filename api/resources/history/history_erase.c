// SPDX-License-Identifier: Apache-2.0
// DELETE /v1/old-values/{path} and /v1/old-changes: erases a secret from the histories. The handler
// repeats one bounded command until nothing is left or the deadline passes, so other writes run
// between the steps.
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/revision.h"
#include "api/result.h"
#include "api/submit.h"
#include "base/clock.h"

enum { STEP_ROWS = 10000 }; // the default of --max-transaction-nodes, so about as much work

static void reply_erased(struct request *request)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_number(&json, "erased", request->partly_done);
    json_close(&json, '}');
    json_end(&json);
}

static void submit_step(struct request *request);

static void finish_step(struct request *request)
{
    struct problem problem = {0};
    struct op_result outcome;

    if (!result_open_single(request, &problem.error, &outcome))
        return;
    bool more = problem.error == ERROR_OK && (outcome.flags & RESULT_MORE) != 0;
    request->partly_done += outcome.deleted;
    if (more && clock_monotonic_ns() < request->deadline_ns) {
        request_forget_submission(request);
        submit_step(request);
        return;
    }
    if (more)
        problem_set(&problem, ERROR_OUTCOME_UNKNOWN,
                    "the deadline passed before everything was erased; send the request again");
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else
        reply_erased(request);
}

// Only the route for values has a path.
static void submit_step(struct request *request)
{
    bool values = request->path_length > 0;
    const struct op op = {.type = OP_HISTORY_ERASE,
                          .kind = values ? ERASE_VALUES : ERASE_CHANGES,
                          .path = values ? request_path(request) : "/",
                          .path_length = values ? request->path_length : 1,
                          .version = -1,
                          .limit = STEP_ROWS};

    submit_op(request, &op, finish_step);
}

void old_delete(struct request *request)
{
    struct problem problem = {0};

    if (request->trailing_slash)
        problem_set(&problem, ERROR_BAD_PATH, "the path ends with a slash");
    if (problem.error != ERROR_OK || revision_begin(request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        submit_step(request);
}
