// SPDX-License-Identifier: Apache-2.0
// POST /v1/multi: several writes as one command, or several reads from one view.
#include "api/access/access.h"
#include "api/handlers.h"
#include "api/resources/znodes/multi_parse.h"
#include "api/resources/znodes/multi_read.h"
#include "api/long_read.h"
#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/result.h"
#include "api/submit.h"

enum { RESULT_BYTES = 256 }; // approximate size of one result in the reply

static void write_result_head(struct json_writer *json, const struct op *op,
                              const struct op_result *outcome)
{
    bool named = (outcome->flags & RESULT_HAS_PATH) != 0;

    json_open(json, '{');
    json_member_string(json, "op", multi_write_name(op->type));
    json_member_text(json, "path", named ? outcome->path : op->path,
                     named ? outcome->path_length : op->path_length);
}

// If the multi failed, each result has an error code. Otherwise it has the znode's new stat, if the
// operation produces one.
static void write_results(struct json_writer *json, struct command command, struct result *result)
{
    struct op_result outcome;
    struct op op;

    json_key(json, "results");
    json_open(json, '[');
    for (uint32_t i = 0; i < result->op_count && i < command.op_count; i++) {
        result_next_op(result, &outcome);
        command_next_op(&command, &op);
        write_result_head(json, &op, &outcome);
        if (result->error != ERROR_OK) {
            json_member_string(json, "code", error_entry(outcome.error)->code);
        } else if ((op_entry(op.type)->takes_data || op.type == OP_SET_ACL) &&
                   (outcome.flags & RESULT_HAS_STAT) != 0) {
            reply_write_stat(json, &outcome.stat);
        }
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void reply_results(struct request *request, struct result *result)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_number(&json, "zxid", result->zxid);
    write_results(&json, submit_last_command(request), result);
    json_close(&json, '}');
    json_end(&json);
}

// Finds the failed operation and describes it. `result` is passed by value, because the caller
// reads its operations again.
static void explain_failure(struct result result, struct command command, struct problem *problem)
{
    struct op_result outcome;
    struct op op;

    problem->error = result.error;
    for (uint32_t i = 0; i < result.op_count && i < command.op_count; i++) {
        result_next_op(&result, &outcome);
        command_next_op(&command, &op);
        if (i == result.failed_op)
            result_explain(problem, result.error, &op, &outcome, true);
    }
}

static void reply_failure(struct request *request, struct result *result)
{
    struct command command = submit_last_command(request);
    struct problem problem = {0};

    explain_failure(*result, command, &problem);
    result_add_owner(request, &problem);
    result_name_quota(request, &problem);
    result_name_parent(request, problem.path, problem.path_length, &problem);
    access_explain(request, &problem);
    struct json_writer json = reply_problem_open(request, &problem);
    if (result->failed_op < result->op_count) {
        json_member_number(&json, "failed_op", result->failed_op);
        write_results(&json, command, result);
    }
    json_close(&json, '}');
    json_end(&json);
}

static void finish_multi(struct request *request)
{
    struct result result;

    if (!result_open(request, &result))
        return;
    if (result.error != ERROR_OK) {
        reply_failure(request, &result);
        return;
    }
    submit_check_kept(request, result.op_count);
    reply_results(request, &result);
}

// Refuses the multi for lack of rights without submitting it. The reply has the same form as for a
// failure during execution.
static void refuse_op(struct request *request, const struct multi *multi, size_t refused)
{
    const struct op *denied = &multi->ops[refused].op;
    enum level needed = multi->reads || denied->type == OP_CHECK ? LEVEL_READ : LEVEL_WRITE;
    struct problem problem = {0};

    access_refuse(request, denied->path, denied->path_length, needed, &problem);
    struct json_writer json = reply_problem_open(request, &problem);
    json_member_number(&json, "failed_op", refused);
    json_key(&json, "results");
    json_open(&json, '[');
    for (size_t i = 0; i < multi->count; i++) {
        const struct op *op = &multi->ops[i].op;
        enum error error = i < refused ? ERROR_OK : ERROR_RUNTIME_INCONSISTENCY;
        json_open(&json, '{');
        json_member_string(&json, "op", multi_op_name(multi->ops[i].type));
        json_member_text(&json, "path", op->path, op->path_length);
        json_member_string(&json, "code", error_entry(i == refused ? problem.error : error)->code);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
    json_end(&json);
}

static bool may(const struct request *request, const struct multi *multi, const struct op *op)
{
    if (multi->reads)
        return access_level(request, op->path, op->path_length) >= LEVEL_READ;
    return principal_permits(&request->auth.principal, op) == ERROR_OK;
}

static void run(struct request *request);

// Checks the rights for each operation. Returns false if one is refused. Then either the reply
// names it, or the request is parked to check again after a barrier.
static bool is_permitted(struct request *request, const struct multi *multi)
{
    for (size_t i = 0; i < multi->count; i++) {
        if (may(request, multi, &multi->ops[i].op))
            continue;
        if (!read_ask_rights(request, run))
            refuse_op(request, multi, i);
        return false;
    }
    return true;
}

static enum error check_owner(const struct request *request, const struct multi *multi,
                              struct problem *problem)
{
    for (size_t i = 0; i < multi->count && request->session.id == 0; i++) {
        if (multi->ops[i].op.kind == ZNODE_EPHEMERAL)
            return problem_set(
                problem, ERROR_SESSION_REQUIRED,
                "ops[%zu] is ephemeral and needs a session; send the header Curlew-Session", i);
    }
    return ERROR_OK;
}

static void submit_writes(struct request *request, const struct multi *multi)
{
    struct buffer *encoded = &request->reply.body;
    struct command command = {.multi = true, .op_count = (uint32_t)multi->count};
    struct problem problem = {0};

    if (check_owner(request, multi, &problem) != ERROR_OK ||
        submit_prepare(request, &command, &problem) != ERROR_OK ||
        request_expect_reply(request, multi->count * RESULT_BYTES, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    command_encode_begin(encoded, &command);
    for (size_t i = 0; i < multi->count; i++) {
        command_encode_op(encoded, &multi->ops[i].op);
    }
    submit_command(request, encoded, finish_multi);
}

// Parses the body, unless it is already parsed. On an error, replies with a problem and returns
// false.
static bool parse(struct request *request, struct multi *multi)
{
    const struct api_limits *limits = &request->service->limits;
    const struct multi_limits bounds = {.json_depth = limits->json_depth,
                                        .ops = limits->multi_ops,
                                        .value_bytes = limits->body_bytes,
                                        .container_retention_ms = limits->container_retention_ms,
                                        .principal = &request->auth.principal};
    struct problem problem = {0};

    if (multi->count > 0)
        return true;
    if (precondition_refuse(&request->headers, &problem) == ERROR_OK &&
        multi_parse(request->body.data, request->body.length, &bounds, multi, &problem) == ERROR_OK)
        return true;
    reply_problem(request, &problem);
    return false;
}

// Checks the user's rights again, because they may be different in this view. Sets no reply if an
// operation is refused.
static void try_reads(struct request *request, struct view *view)
{
    struct multi *multi = request->kept;
    bool permitted = parse(request, multi);

    for (size_t i = 0; permitted && i < multi->count; i++)
        permitted = may(request, multi, &multi->ops[i].op);
    if (permitted)
        multi_read(request, view, multi);
    multi_free(multi);
}

static void reply_reads(struct request *request, struct view *view)
{
    long_read(request, view, try_reads, run);
}

// A parsed body takes many times the memory that the budget counts for its text. So it is freed
// while the request waits, and parsed again afterwards.
static void run(struct request *request)
{
    struct multi *multi = request->kept;

    if (parse(request, multi) && is_permitted(request, multi)) {
        if (multi->reads)
            read_then(request, reply_reads);
        else
            submit_writes(request, multi);
    }
    multi_free(multi);
}

void multi_post(struct request *request)
{
    request_keep(request, sizeof(struct multi), NULL);
    run(request);
}
