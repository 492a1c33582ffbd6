// SPDX-License-Identifier: Apache-2.0
// The way back: everything at and below a znode becomes what it was. What is to be done follows from the first change of
// each znode behind that moment, and is written as one multi, on condition that every znode is still as it was looked at.
#include <stdlib.h>
#include <string.h>

#include "api/read.h"
#include "api/reply.h"
#include "api/resources/handlers.h"
#include "api/resources/history.h"
#include "api/resources/revision.h"
#include "api/result.h"
#include "api/submit.h"
#include "storage/state/access.h"
#include "storage/state/path.h"

// The first change of a znode behind the moment, and what follows from it.
struct step {
    size_t path; // in the plan's paths
    size_t path_length;
    uint64_t zxid;
    uint32_t index;
    uint32_t deleted_children; // by this plan
    bool existed;
    bool changes; // the plan has an operation for it
};

struct plan {
    struct request *request;
    struct view *view;
    struct kept_history history;
    struct buffer paths;
    struct buffer steps;     // struct step each
    uint32_t counts[OP_PUT]; // of operations, by enum op_type; at 0: of all
};

static struct step *steps_of(const struct plan *plan)
{
    return (struct step *)(void *)plan->steps.data;
}

static size_t count_of(const struct plan *plan)
{
    return plan->steps.length / sizeof(struct step);
}

static const char *path_of(const struct plan *plan, const struct step *step)
{
    return (const char *)plan->paths.data + step->path;
}

// ---- What was --------------------------------------------------------------------------------------

static bool note(void *context, const struct past_change *change)
{
    struct plan *plan = context;
    const struct request *request = plan->request;
    const struct step step = {.path = plan->paths.length,
                              .path_length = change->path_length,
                              .zxid = change->zxid,
                              .index = change->index,
                              .existed = change->kind != CHANGE_CREATED};

    if (!path_is_within(change->path, change->path_length, request_path(request),
                        request->path_length))
        return true;
    buffer_append(&plan->paths, change->path, change->path_length);
    buffer_append(&plan->steps, &step, sizeof step);
    return true;
}

static int compare(const void *a, const void *b, void *context)
{
    const struct step *first = a, *second = b;
    int order = path_order(path_of(context, first), first->path_length, path_of(context, second),
                           second->path_length);

    if (order != 0)
        return order;
    if (first->zxid != second->zxid)
        return first->zxid < second->zxid ? -1 : 1;
    return (first->index > second->index) - (first->index < second->index);
}

// Leaves the first change of each znode, parents first.
static void keep_first(struct plan *plan)
{
    struct step *steps = steps_of(plan);
    size_t count = count_of(plan), kept = 0;

    if (count > 0)
        qsort_r(steps, count, sizeof *steps, compare, plan);
    for (size_t i = 0; i < count; i++) {
        const struct step *before = kept > 0 ? &steps[kept - 1] : NULL;
        bool again =
            before != NULL && before->path_length == steps[i].path_length &&
            memcmp(path_of(plan, before), path_of(plan, &steps[i]), before->path_length) == 0;
        if (!again)
            steps[kept++] = steps[i];
    }
    plan->steps.length = kept * sizeof *steps;
}

// ---- What is to be done ----------------------------------------------------------------------------

static bool is_same(const struct znode *now, const struct znode *then)
{
    return now->null_data == then->null_data && now->stat.data_length == then->stat.data_length &&
           (now->stat.data_length == 0 ||
            memcmp(now->data, then->data, now->stat.data_length) == 0);
}

static struct op op_of(const struct plan *plan, const struct step *step, enum op_type type)
{
    return (struct op){.type = (uint8_t)type,
                       .path = path_of(plan, step),
                       .path_length = step->path_length,
                       .version = -1};
}

static void take_value(struct op *op, const struct znode *then)
{
    op->data = then->stat.data_length > 0 ? then->data : NULL;
    op->data_length = then->stat.data_length;
    op->flags = (uint16_t)(OP_NUMBERED | (then->null_data ? OP_NULL_DATA : 0));
    op->next_sequence = then->next_sequence;
}

static void bind_to(struct op *op, const struct znode *now)
{
    op->match_count = 1;
    op->match[0] = now->stat.mzxid;
}

static void add_op(struct plan *plan, struct step *step, const struct op *op, struct buffer *into)
{
    command_encode_op(into, op);
    step->changes = true;
    plan->counts[op->type]++;
    plan->counts[0]++;
}

static void add_delete(struct plan *plan, struct step *step, const struct znode *now,
                       struct buffer *into)
{
    struct op op = op_of(plan, step, OP_DELETE);

    bind_to(&op, now);
    add_op(plan, step, &op, into);
}

// NULL if the parent has not changed.
static struct step *parent_of(const struct plan *plan, const struct step *step)
{
    const char *path = path_of(plan, step);
    size_t length = path_parent_length(path, step->path_length), low = 0, high = count_of(plan);

    while (low < high) {
        size_t at = (low + high) / 2;
        struct step *middle = &steps_of(plan)[at];
        int order = path_order(path_of(plan, middle), middle->path_length, path, length);
        if (order == 0)
            return middle;
        if (order < 0)
            low = at + 1;
        else
            high = at;
    }
    return NULL;
}

static bool is_held(const struct znode *node)
{
    return node->kind == ZNODE_EPHEMERAL || node->place;
}

static bool keeps_children(const struct step *step, const struct znode *now)
{
    return now->stat.num_children > step->deleted_children;
}

static bool ends_alike(const struct znode *now, const struct znode *then)
{
    return now->kind == then->kind && (now->kind != ZNODE_TTL || now->ttl_ms == then->ttl_ms);
}

// Ephemeral znodes and locks stay, and so do the znodes above them.
static enum error encode_delete(struct plan *plan, struct step *step, struct buffer *into)
{
    struct znode now;

    enum error error = view_get(plan->view, path_of(plan, step), step->path_length, false, &now);
    if (error != ERROR_OK || is_held(&now) || keeps_children(step, &now))
        return error == ERROR_NO_NODE ? ERROR_OK : error;
    add_delete(plan, step, &now, into);
    struct step *parent = parent_of(plan, step);
    if (parent != NULL)
        parent->deleted_children++;
    return ERROR_OK;
}

// No operation changes how a znode ends, so a leaf that ends in another way is created again.
static enum error encode_return(struct plan *plan, struct step *step, struct buffer *into,
                                struct problem *problem)
{
    struct op op = op_of(plan, step, OP_CREATE);
    struct past_change change;
    struct znode now;

    enum error error =
        view_past_change(plan->view, plan->history.id, step->zxid, step->index, &change);
    if (error == ERROR_OK)
        error = view_get(plan->view, op.path, op.path_length, true, &now);
    if (error != ERROR_OK && error != ERROR_NO_NODE)
        return error;
    if (change.hidden)
        return ERROR_NO_AUTH;
    if (change.erased)
        return problem_set(problem, ERROR_HISTORY_GONE,
                           "the old value of %.*s was erased; choose a later zxid, or a subtree "
                           "without this znode",
                           (int)(op.path_length < 300 ? op.path_length : 300), op.path);
    bool exists = error == ERROR_OK;
    if (exists && is_held(&now))
        return problem_set(problem, ERROR_NODE_EXISTS,
                           "%.*s is an ephemeral znode or a lock now, so it cannot be set",
                           (int)(op.path_length < 300 ? op.path_length : 300), op.path);
    take_value(&op, &change.before);
    if (exists && (ends_alike(&now, &change.before) || keeps_children(step, &now))) {
        op.type = OP_SET;
        bind_to(&op, &now);
        if (!is_same(&now, &change.before))
            add_op(plan, step, &op, into);
        return ERROR_OK;
    }
    if (exists)
        add_delete(plan, step, &now, into);
    op.acl = exists && now.acl.length > 0 ? now.acl : change.before.acl;
    op.kind = change.before.kind;
    op.ttl_ms = change.before.ttl_ms;
    add_op(plan, step, &op, into);
    return ERROR_OK;
}

static enum error check_size(const struct plan *plan, const struct buffer *ops,
                             struct problem *problem)
{
    const struct api_limits *limits = &plan->request->service->limits;
    uint32_t most =
        limits->transaction_nodes < COMMAND_OPS_MAX ? limits->transaction_nodes : COMMAND_OPS_MAX;

    if (plan->counts[0] <= most && ops->length <= COMMAND_BYTES_MAX / 8 * 7)
        return ERROR_OK;
    return problem_set(
        problem, ERROR_TOO_MANY_NODES,
        "there is more to change than one transaction can: go back with parts of the "
        "subtree, one after the other");
}

// Leaves go first, and parents come first.
static enum error encode(struct plan *plan, struct buffer *ops, struct problem *problem)
{
    struct step *steps = steps_of(plan);
    enum error error = ERROR_OK;

    for (size_t i = count_of(plan); i > 0 && error == ERROR_OK; i--) {
        if (!steps[i - 1].existed)
            error = encode_delete(plan, &steps[i - 1], ops);
    }
    for (size_t i = 0; i < count_of(plan) && error == ERROR_OK; i++) {
        if (!steps[i].existed)
            continue;
        error = encode_return(plan, &steps[i], ops, problem);
        if (error == ERROR_OK)
            error = check_size(plan, ops, problem);
    }
    return error != ERROR_OK ? error : check_size(plan, ops, problem);
}

static enum error make_plan(struct plan *plan, struct buffer *ops, struct problem *problem)
{
    const struct request *request = plan->request;
    uint64_t at = (uint64_t)request->query.value[QUERY_AT];

    enum error error =
        view_past_of(plan->view, request_path(request), request->path_length, &plan->history);
    if (error == ERROR_MISSING || (error == ERROR_OK && at < plan->history.from)) {
        history_explain_gone(request, problem);
        return ERROR_HISTORY_GONE;
    }
    if (error == ERROR_OK)
        error = history_check_at(request, plan->view, problem);
    if (error == ERROR_OK)
        error = view_past_changes(plan->view, plan->history.id, at, note, plan);
    if (error != ERROR_OK)
        return error;
    keep_first(plan);
    return encode(plan, ops, problem);
}

// ---- The reply -------------------------------------------------------------------------------------

static struct json_writer open_reply(struct request *request, const uint32_t *counts)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_key(&json, "zxid");
    json_number(&json, request->reply.zxid);
    json_key(&json, "created");
    json_number(&json, counts[OP_CREATE]);
    json_key(&json, "changed");
    json_number(&json, counts[OP_SET]);
    json_key(&json, "deleted");
    json_number(&json, counts[OP_DELETE]);
    return json;
}

static void reply_plan(const struct plan *plan)
{
    struct json_writer json = open_reply(plan->request, plan->counts);
    const struct step *steps = steps_of(plan);

    json_key(&json, "paths");
    json_open(&json, '[');
    for (size_t i = 0; i < count_of(plan); i++) {
        if (steps[i].changes)
            json_text(&json, path_of(plan, &steps[i]), steps[i].path_length);
    }
    json_close(&json, ']');
    json_close(&json, '}');
    json_end(&json);
}

static void reply_done(struct request *request, struct result *result)
{
    uint32_t counts[OP_PUT] = {0};
    struct op_result done;

    for (uint32_t i = 0; i < result->op_count; i++) {
        result_next_op(result, &done);
        counts[done.type < OP_PUT ? done.type : 0]++;
    }
    struct json_writer json = open_reply(request, counts);
    json_close(&json, '}');
    json_end(&json);
}

// What failed, with the names of the operation that did.
static void refuse(struct request *request, const struct result *result)
{
    const struct blob *blob = request->submission.command;
    struct problem problem = {.error = result->error};
    struct command command;
    struct op op;

    command_decode(blob->data, blob->length, &command);
    for (uint32_t i = 0; i <= result->failed_op && i < command.op_count; i++)
        command_next_op(&command, &op);
    if (result->failed_op < command.op_count)
        result_explain(&problem, result->error, &op, NULL, true);
    result_name_quota(request, &problem);
    reply_problem(request, &problem);
}

static void finish(struct request *request)
{
    struct result result;

    buffer_clear(&request->reply.body);
    if (!result_open(request, &result))
        return;
    if (result.error == ERROR_OK)
        reply_done(request, &result);
    else if (result.error != ERROR_PRECONDITION_FAILED && result.error != ERROR_NODE_EXISTS &&
             result.error != ERROR_NOT_EMPTY)
        refuse(request, &result);
    else if (revision_again(request))
        history_post(request);
}

// ---- The request -----------------------------------------------------------------------------------

static void submit(struct plan *plan, struct command *command, const struct buffer *ops)
{
    struct buffer encoded = {0};

    command->op_count = plan->counts[0];
    command_encode_begin(&encoded, command);
    buffer_append(&encoded, ops->data, ops->length);
    revision_submit(plan->request, &encoded, finish);
    buffer_deinit(&encoded);
}

// As for a recursive delete: nothing below may be closed to him, or the plan would tell of it.
static enum error check_grants(const struct request *request, struct problem *problem)
{
    if (principal_lowest(&request->asker.principal, request_path(request), request->path_length,
                         NULL) >= LEVEL_WRITE)
        return ERROR_OK;
    return problem_set(problem, ERROR_NO_AUTH,
                       "at or below %.300s there is something that you may not write",
                       request_path(request));
}

// His grants are those of the view.
static void go_back(struct request *request, struct live_view *view)
{
    struct command command = {.multi = true, .tries = true};
    struct plan plan = {.request = request, .view = view->view};
    struct problem problem = {0};
    struct buffer ops = {0};

    problem.error = check_grants(request, &problem);
    if (problem.error == ERROR_OK)
        problem.error = submit_prepare(request, &command, &problem);
    if (problem.error == ERROR_OK)
        problem.error = revision_outcome(request, view->view, &command);
    bool known = problem.error == ERROR_OK;
    if (problem.error == ERROR_MISSING)
        problem.error = make_plan(&plan, &ops, &problem);
    read_end(request, view);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    else if (known)
        finish(request);
    else if (request->query.value[QUERY_DRY] || plan.counts[0] == 0)
        reply_plan(&plan);
    else
        submit(&plan, &command, &ops);
    buffer_deinit(&plan.paths);
    buffer_deinit(&plan.steps);
    buffer_deinit(&ops);
}

void history_post(struct request *request)
{
    struct problem problem = {0};
    struct live_view view;

    if (!query_has(&request->query, QUERY_AT))
        problem_set(&problem, ERROR_BAD_QUERY,
                    "\"at\" must say to which zxid: GET tells when what changed");
    else if (request->trailing_slash)
        problem_set(&problem, ERROR_BAD_PATH, "the path ends with a slash");
    if (problem.error != ERROR_OK || revision_begin(request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else if (revision_look(request, &view))
        go_back(request, &view);
}
