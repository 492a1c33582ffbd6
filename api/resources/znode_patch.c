// SPDX-License-Identifier: Apache-2.0
// PATCH of a znode. The state machine adds a number itself. JSON is merged here, and written only
// if the value is still the one that was read. Otherwise it is read and merged again.
#include <inttypes.h>
#include <stdio.h>

#include "api/precondition.h"
#include "api/reply.h"
#include "api/resources/handlers.h"
#include "api/resources/json_merge.h"
#include "api/resources/znode_write.h"
#include "api/resources/revision.h"
#include "api/result.h"
#include "api/submit.h"

// ---- Numbers ------------------------------------------------------------------------------------

static void add(struct request *request, struct op *op)
{
    struct problem problem = {0};
    char number[24];

    if (request->body.length > 0) {
        problem_set(&problem, ERROR_BAD_REQUEST, "a PATCH with \"add\" takes no body");
        reply_problem(request, &problem);
        return;
    }
    op->data_length =
        (size_t)snprintf(number, sizeof number, "%" PRId64, request->query.value[QUERY_ADD]);
    op->data = (const uint8_t *)number;
    op->flags |= OP_ADDS;
    submit_op(request, op, false, znode_written);
}

// ---- JSON ---------------------------------------------------------------------------------------

// Evaluates the request's preconditions here, because the write replaces them with its own. `node`
// is NULL if the znode does not exist.
static bool conditions_hold(const struct op *op, const struct znode *node)
{
    if (node == NULL)
        return op->match_count == 0 && (op->flags & OP_MUST_EXIST) == 0;
    for (unsigned i = 0; i < op->match_count; i++) {
        if (op->match[i] == node->stat.mzxid)
            return true;
    }
    return op->match_count == 0 && (op->flags & OP_MUST_NOT_EXIST) == 0;
}

static enum error refuse_conditions(const struct op *op, const struct znode *node,
                                    struct problem *problem)
{
    struct op_result current = {.flags = RESULT_HAS_STAT};

    if (node != NULL)
        current.stat = node->stat;
    result_explain(problem, ERROR_PRECONDITION_FAILED, op, node != NULL ? &current : NULL, false);
    return problem->error;
}

static void bind_to(struct op *op, const struct znode *node)
{
    op->flags = (uint16_t)(op->flags & ~(OP_MUST_EXIST | OP_MUST_NOT_EXIST));
    op->match_count = node != NULL;
    if (node != NULL)
        op->match[0] = node->stat.mzxid;
    else
        op->flags |= OP_MUST_NOT_EXIST;
}

// Applies the patch to the current value, and sets up `op` to write the result. Its data points
// into `merged`.
static enum error prepare(const struct request *request, struct view *view, struct op *op,
                          struct buffer *merged, struct problem *problem)
{
    const struct api_limits *limits = &request->service->limits;
    struct json_text patch = {request->body.data, request->body.length}, value = {0};
    struct znode found, *node = &found;

    enum error error = view_get(view, op->path, op->path_length, true, node);
    if (error != ERROR_OK && error != ERROR_NO_NODE)
        return error;
    if (error == ERROR_OK)
        value = (struct json_text){node->data, node->stat.data_length};
    else
        node = NULL;
    if (!conditions_hold(op, node))
        return refuse_conditions(op, node, problem);
    error = json_merge(value, patch, limits->json_depth, merged, problem);
    if (error != ERROR_OK)
        return error;
    if (merged->length > limits->body_bytes)
        return problem_set(problem, ERROR_BODY_TOO_LARGE,
                           "the merged value has %zu bytes, the limit is %u (--max-body-bytes)",
                           merged->length, limits->body_bytes);
    bind_to(op, node);
    op->data = merged->data;
    op->data_length = merged->length;
    return ERROR_OK;
}

static void finish_merge(struct request *request);

// Each attempt starts from the operation as the request states it.
static void merge(struct request *request, struct view *view)
{
    struct op op = *(const struct op *)request->kept;
    struct problem problem = {0};
    struct command command = {.tries = true};
    struct buffer merged = {0}, encoded = {0};

    problem.error = revision_prepare(request, view, &command, &problem);
    bool known = problem.error == ERROR_OK;
    if (problem.error == ERROR_MISSING)
        problem.error = prepare(request, view, &op, &merged, &problem);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
    } else if (known) {
        znode_written(request);
    } else {
        command.op_count = 1;
        command_encode_begin(&encoded, &command);
        command_encode_op(&encoded, &op);
        revision_submit(request, &encoded, finish_merge);
        buffer_deinit(&encoded);
    }
    buffer_deinit(&merged);
}

// Returns whether another write came between this request's read and its write. NO_NODE counts if
// the znode existed at the read: it was deleted together with its parent.
static bool was_overtaken(const struct request *request)
{
    struct result result;

    if (request->outcome != ERROR_OK ||
        result_decode(request->result->data, request->result->length, &result) != ERROR_OK)
        return false;
    return result.error == ERROR_PRECONDITION_FAILED ||
           (result.error == ERROR_NO_NODE && submit_last_op(request).match_count > 0);
}

static void finish_merge(struct request *request)
{
    if (was_overtaken(request))
        revision_again(request);
    else
        znode_written(request);
}

// ---- The request --------------------------------------------------------------------------------

static enum error check(struct request *request, struct op *op, struct problem *problem)
{
    const struct query *query = &request->query;

    enum error error = znode_refuse_slash(request, problem);
    if (error == ERROR_OK)
        error = precondition_parse(&request->headers, op, problem);
    if (error == ERROR_OK && query->value[QUERY_RAW] && !query_has(query, QUERY_ADD))
        error = problem_set(problem, ERROR_BAD_QUERY,
                            "\"raw\" needs \"add\": it returns the resulting number");
    return error != ERROR_OK ? error : revision_begin(request, problem);
}

void znode_patch(struct request *request)
{
    struct op *op = request_keep(request, sizeof *op, NULL);
    struct problem problem = {0};

    *op = znode_op(request, OP_PUT);
    if (check(request, op, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    znode_take_query(&request->query, op);
    if (query_has(&request->query, QUERY_ADD))
        add(request, op);
    else
        revision_read(request, merge);
}
