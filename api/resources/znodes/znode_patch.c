// SPDX-License-Identifier: Apache-2.0
// PATCH of a znode. The state machine adds a number itself. JSON is merged here, and written only
// if the value is still the one that was read. Otherwise it is read and merged again.
//
// Of several merges that read the same value, only one can succeed. So a node writes one merge for
// a znode at a time. The others keep only their request while they wait, and then start again. A
// merge that is refused or replayed does not wait.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/znodes/json_merge.h"
#include "api/resources/znodes/znode_write.h"
#include "api/resources/revision.h"
#include "api/result.h"
#include "api/submit.h"
#include "api/wire/json_reader.h"
#include "base/clock.h"

// A merge waits for its turn until 1/RESERVED_PART of its time is left. In lasting overload, each
// would otherwise be submitted just before its deadline, and its outcome would be unknown.
enum { RESERVED_PART = 10 };

struct patch {
    struct request *request;
    struct op op; // as the request states it
    struct path_turn turn;
    struct hub_wait timer; // while it waits for its turn
    uint64_t waiting_ns;   // when it began to wait
    bool bulk;             // the command would have been bulk at that time
};

// ---- Numbers ------------------------------------------------------------------------------------

// Some generated clients always send a body: the JSON `null` if their caller has given none.
static bool has_body(const struct request *request)
{
    const char *text = (const char *)request->body.data;
    size_t start = 0, end = request->body.length;

    while (start < end && json_is_space(text[start]))
        start++;
    while (start < end && json_is_space(text[end - 1]))
        end--;
    bool is_null = end - start == strlen("null") && memcmp(text + start, "null", end - start) == 0;
    return request->body.length > 0 && !is_null;
}

static void add(struct request *request, struct op *op)
{
    struct problem problem = {0};
    char number[24];

    if (has_body(request)) {
        problem_set(&problem, ERROR_BAD_REQUEST, "a PATCH with \"add\" takes no body");
        reply_problem(request, &problem);
        return;
    }
    op->data_length =
        (size_t)snprintf(number, sizeof number, "%" PRId64, request->query.value[QUERY_ADD]);
    op->data = (const uint8_t *)number;
    op->flags |= OP_ADDS;
    submit_op(request, op, znode_written);
}

// ---- Taking turns -------------------------------------------------------------------------------

static bool take_turn(struct request *request)
{
    struct patch *patch = request->kept;

    return path_queues_enter(&request->service->merges, &patch->turn, request_path(request),
                             request->path_length);
}

static void leave_turn(void *kept)
{
    struct patch *patch = kept;

    path_queues_leave(&patch->request->service->merges, &patch->turn);
}

// Ends each step of a merge. The end of the request would be too late, because a client may be slow
// to read the reply.
static void leave_turn_if_done(struct request *request)
{
    if (request->reply.status != STATUS_NONE || request->reply.hang_up)
        leave_turn(request->kept);
}

static void became_first(struct path_turn *turn)
{
    struct patch *patch = CONTAINER_OF(turn, struct patch, turn);

    hub_end(patch->request->service->frontend->hub, &patch->timer);
}

static void resume(struct hub_wait *timer, unsigned reasons)
{
    struct request *request = CONTAINER_OF(timer, struct patch, timer)->request;

    (void)reasons;
    request->carrier->unpark(request);
}

static bool is_abandoned(struct request *request)
{
    const struct patch *patch = request->kept;

    return patch->bulk &&
           clock_monotonic_ns() - patch->waiting_ns > SUBMISSION_ABANDONED_MS * NS_PER_MS &&
           request->carrier->inspect(request).closed;
}

// The request has passed its read barrier before it waited, so it needs no other.
static void finish_waiting(struct request *request)
{
    struct problem problem = {0};

    if (!take_turn(request)) {
        problem_set(&problem, ERROR_OVERLOADED,
                    "earlier merges of this znode took nearly all the time until the deadline; try "
                    "again later, or allow more time with Prefer: wait");
        reply_problem(request, &problem);
    } else if (is_abandoned(request)) {
        request->reply.hang_up = true;
    } else {
        read_again(request, request->answer);
    }
    leave_turn_if_done(request);
}

static void await_turn(struct request *request, size_t command_bytes)
{
    struct service *service = request->service;
    struct patch *patch = request->kept;
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t left_ns = request->deadline_ns > now_ns ? request->deadline_ns - now_ns : 0;

    patch->waiting_ns = now_ns;
    patch->bulk = command_bytes > SUBMISSION_SMALL_BYTES;
    patch->timer.deadline_ns = request->deadline_ns - left_ns / RESERVED_PART;
    request->finish = finish_waiting;
    if (!request->carrier->park(request))
        reply_problem(request, &(struct problem){.error = ERROR_DRAINING});
    else if (!hub_add_timer(service->frontend->hub, &patch->timer))
        request->carrier->unpark(request);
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
    struct json_put_text patch = {request->body.data, request->body.length}, value = {0};
    struct znode found, *node = &found;

    enum error error = view_get(view, op->path, op->path_length, true, node);
    if (error != ERROR_OK && error != ERROR_NO_NODE)
        return error;
    if (error == ERROR_OK)
        value = (struct json_put_text){node->data, node->stat.data_length};
    else
        node = NULL;
    if (!conditions_hold(op, node))
        return refuse_conditions(op, node, problem);
    error = json_merge(value, patch, limits->body_bytes, merged, problem);
    if (error != ERROR_OK)
        return error;
    bind_to(op, node);
    op->data = merged->data;
    op->data_length = merged->length;
    return ERROR_OK;
}

static void finish_merge(struct request *request);

// Each attempt starts from the operation as the request states it.
static void merge(struct request *request, struct view *view)
{
    struct op op = ((const struct patch *)request->kept)->op;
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
        if (take_turn(request))
            revision_submit(request, &encoded, finish_merge);
        else
            await_turn(request, encoded.length);
        buffer_deinit(&encoded);
    }
    buffer_deinit(&merged);
    leave_turn_if_done(request);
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
    leave_turn_if_done(request);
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
    struct patch *patch = request_keep(request, sizeof *patch, leave_turn);
    struct op *op = &patch->op;
    struct problem problem = {0};

    patch->request = request;
    patch->turn.wake = became_first;
    patch->timer.wake = resume;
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
