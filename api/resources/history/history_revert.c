// SPDX-License-Identifier: Apache-2.0
// Undo: restores everything at and below a znode to an earlier state. The plan is derived from the
// trail (history_trail.h), and written as one multi. That succeeds only if none of the znodes that
// it writes has changed since it was read.
//
// An undo in parts is one request for each part. Each leaves its plan as a memo (long_read.h), so
// that the next one continues there instead of checking all steps again. The request that finds
// nothing left to do always makes a new plan.
#include <stdlib.h>
#include <string.h>

#include "api/long_read.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/history/history.h"
#include "api/resources/history/history_trail.h"
#include "api/resources/revision.h"
#include "api/result.h"
#include "api/submit.h"
#include "api/watching/event.h"
#include "base/memory.h"
#include "storage/state/access.h"
#include "storage/command/path.h"

// What the plan does to the znode of one step.
struct action {
    uint32_t deleted_children;
    uint8_t kind; // enum change_kind; 0: nothing
};

struct plan {
    struct long_read_memo memo;
    struct buffer asked; // identifies the request and its user
    struct request *request;
    struct view *view;
    struct trail trail;
    struct action *actions; // one for each step
    struct buffer ops;
    uint32_t counts[OP_PUT]; // operations by enum op_type; [0] is the total
    uint64_t work; // what execution will count against --max-transaction-nodes, or a little more
    // The range of `ops`, as turns (step_in_turn). `end` is 0 if no operation was left out.
    size_t begin, end;
};

// What the request keeps between its steps.
struct undo {
    struct buffer command; // encoded; empty if request->result has the stored result of a retry
    bool submitted;
};

static struct action *action_of(const struct plan *plan, const struct trail_step *step)
{
    return &plan->actions[step - plan->trail.steps];
}

// ---- The plan -----------------------------------------------------------------------------------

static struct op op_of(const struct plan *plan, const struct trail_step *step, enum op_type type)
{
    return (struct op){.type = (uint8_t)type,
                       .path = trail_path(&plan->trail, step),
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

// `value_bytes` is the length of the value that `op` creates, or else of the one that it replaces.
static void add_op(struct plan *plan, const struct trail_step *step, const struct op *op,
                   size_t value_bytes)
{
    struct action *action = action_of(plan, step);
    size_t name_bytes = op->path_length - path_parent_length(op->path, op->path_length);

    plan->work += node_work(value_bytes) + name_bytes / ZNODE_NAME_MAX;
    command_encode_op(&plan->ops, op);
    action->kind = action->kind != 0 || op->type == OP_SET ? CHANGE_CHANGED
                   : op->type == OP_CREATE                 ? CHANGE_CREATED
                                                           : CHANGE_DELETED;
    plan->counts[op->type]++;
    plan->counts[0]++;
}

static void add_delete(struct plan *plan, const struct trail_step *step, const struct znode *now)
{
    struct op op = op_of(plan, step, OP_DELETE);

    bind_to(&op, now);
    add_op(plan, step, &op, now->stat.data_length);
}

// Returns the action for the parent of the step's znode, or NULL if the parent has not changed.
static struct action *parent_of(const struct plan *plan, const struct trail_step *step)
{
    const char *path = trail_path(&plan->trail, step);
    const struct trail_step *parent =
        trail_find(&plan->trail, path, path_parent_length(path, step->path_length));

    return parent != NULL ? action_of(plan, parent) : NULL;
}

static bool is_held(const struct znode *node)
{
    return node->kind == ZNODE_EPHEMERAL || node->lock_entry;
}

static bool keeps_children(const struct plan *plan, const struct trail_step *step,
                           const struct znode *now)
{
    return now->stat.num_children > action_of(plan, step)->deleted_children;
}

static bool same_lifetime(const struct znode *now, const struct znode *then)
{
    return now->kind == then->kind && (now->kind != ZNODE_TTL || now->ttl_ms == then->ttl_ms);
}

// Never deletes ephemeral znodes, lock entries or their ancestors.
static enum error encode_delete(struct plan *plan, const struct trail_step *step)
{
    struct znode now;

    enum error error =
        view_get(plan->view, trail_path(&plan->trail, step), step->path_length, false, &now);
    if (error != ERROR_OK || is_held(&now) || keeps_children(plan, step, &now))
        return error == ERROR_NO_NODE ? ERROR_OK : error;
    add_delete(plan, step, &now);
    struct action *parent = parent_of(plan, step);
    if (parent != NULL)
        parent->deleted_children++;
    return ERROR_OK;
}

// Restores a changed or deleted znode. No operation changes a znode's kind or TTL, so a leaf where
// these differ is deleted and created again.
static enum error encode_restore(struct plan *plan, const struct trail_step *step,
                                 struct problem *problem)
{
    struct op op = op_of(plan, step, OP_CREATE);
    struct znode then, now;

    enum error error = trail_before(&plan->trail, step, &then);
    if (error == ERROR_HISTORY_GONE)
        return history_explain_gone(op.path, op.path_length, problem);
    if (error == ERROR_OK)
        error = view_get(plan->view, op.path, op.path_length, true, &now);
    if (error != ERROR_OK && error != ERROR_NO_NODE)
        return error;
    bool exists = error == ERROR_OK;
    if (exists && is_held(&now))
        return problem_set(
            problem, ERROR_NODE_EXISTS,
            "%.*s has become an ephemeral znode or a lock entry, so it cannot be restored",
            (int)(op.path_length < 300 ? op.path_length : 300), op.path);
    take_value(&op, &then);
    if (exists && (plan->trail.history == WATCHED_ID || same_lifetime(&now, &then) ||
                   keeps_children(plan, step, &now))) {
        op.type = OP_SET;
        bind_to(&op, &now);
        if (!trail_same_value(&now, &then))
            add_op(plan, step, &op, now.stat.data_length);
        return ERROR_OK;
    }
    if (exists)
        add_delete(plan, step, &now);
    op.acl = exists && now.acl.length > 0 ? now.acl : then.acl;
    op.kind = then.kind;
    op.ttl_ms = then.ttl_ms;
    add_op(plan, step, &op, op.data_length);
    return ERROR_OK;
}

// With ?seen, a znode that has changed after that zxid is never touched. If it expires and is below
// the requested path, it is skipped, because leases and locks change all the time. Any other fails
// the request, unless it needs no operation, as when an earlier part of the undo has restored it.
static enum error encode_step(struct plan *plan, const struct trail_step *step,
                              struct problem *problem)
{
    const struct query *query = &plan->request->query;
    bool newer = query_has(query, QUERY_SEEN) && step->latest > (uint64_t)query->value[QUERY_SEEN];

    if (newer && step->path_length != plan->request->path_length &&
        trail_expires(&plan->trail, step))
        return ERROR_OK;
    enum error error = step->kind == CHANGE_CREATED ? encode_delete(plan, step)
                                                    : encode_restore(plan, step, problem);
    if (error != ERROR_OK || !newer || action_of(plan, step)->kind == 0)
        return error;
    return problem_set(problem, ERROR_PRECONDITION_FAILED, "%.*s has changed in the meantime",
                       (int)(step->path_length < 300 ? step->path_length : 300),
                       trail_path(&plan->trail, step));
}

static bool fits(const struct plan *plan)
{
    uint32_t most = plan->request->service->limits.transaction_nodes;

    return plan->counts[0] <= most && plan->counts[0] <= COMMAND_OPS_MAX &&
           plan->ops.length <= COMMAND_BYTES_MAX / 8 * 7;
}

// The plan passes over the steps twice. It deletes leaves first, then restores parents first, so
// every prefix of it is valid. Returns NULL if the step of this turn belongs to the other pass.
static const struct trail_step *step_in_turn(const struct plan *plan, size_t turn)
{
    const size_t count = plan->trail.count;
    const struct trail_step *step =
        &plan->trail.steps[turn < count ? count - 1 - turn : turn - count];

    return (step->kind == CHANGE_CREATED) == (turn < count) ? step : NULL;
}

static size_t turn_of(const struct plan *plan, const struct trail_step *step)
{
    size_t count = plan->trail.count, index = (size_t)(step - plan->trail.steps);

    return step->kind == CHANGE_CREATED ? count - 1 - index : count + index;
}

// With ?limit, a new plan still checks the steps that do not fit, so that a refusal comes before
// any part is written.
static enum error encode(struct plan *plan, struct problem *problem)
{
    const struct query *query = &plan->request->query;
    const bool in_parts = query_has(query, QUERY_LIMIT), dry = query->value[QUERY_DRY];
    bool full = false;

    for (size_t i = plan->begin; i < 2 * plan->trail.count && !(full && plan->begin > 0); i++) {
        const struct trail_step *step = step_in_turn(plan, i);
        if (step == NULL)
            continue;
        const struct plan before = *plan;
        enum error error = encode_step(plan, step, problem);
        if (error != ERROR_OK)
            return error;
        full |= in_parts && before.counts[0] > 0 &&
                (!fits(plan) || plan->counts[0] > query->value[QUERY_LIMIT] ||
                 plan->work > plan->request->service->limits.transaction_nodes);
        if (!full && !fits(plan))
            return problem_set(problem, ERROR_TOO_MANY_NODES,
                               "there is more to undo than fits into one transaction: add "
                               "limit=1000, and repeat the request until it changes nothing");
        if (full && plan->end == 0)
            plan->end = i;
        if (full)
            plan->ops.length = before.ops.length;
        if (full && !dry)
            memcpy(plan->counts, before.counts, sizeof plan->counts);
    }
    return ERROR_OK;
}

// ---- Making or continuing a plan ----------------------------------------------------------------

static void plan_free(struct long_read_memo *memo)
{
    struct plan *plan = CONTAINER_OF(memo, struct plan, memo);

    trail_deinit(&plan->trail);
    free(plan->actions);
    buffer_deinit(&plan->ops);
    buffer_deinit(&plan->asked);
    free(plan);
}

static struct plan *plan_new(struct request *request, struct view *view)
{
    const struct requester *user = &request->auth.principal.requester;
    struct plan *plan = memory_alloc(sizeof *plan);

    *plan = (struct plan){.memo.free = plan_free, .request = request, .view = view};
    buffer_u8(&plan->asked, user->kind);
    buffer_u64(&plan->asked, user->user);
    buffer_u64(&plan->asked, user->token);
    buffer_string(&plan->asked, user->address, user->address_length);
    buffer_append(&plan->asked, request->target.data, request->target.length);
    return plan;
}

// Returns whether the news are the operations of the previous part. Besides those, ?seen allows
// changes of znodes that the plan then skips (encode_step).
static bool take_news(struct plan *plan, const struct trail *news)
{
    const struct query *query = &plan->request->query;
    size_t own = 0;

    for (size_t i = 0; i < news->count; i++) {
        const struct trail_step *change = &news->steps[i];
        struct trail_step *step =
            trail_find(&plan->trail, trail_path(news, change), change->path_length);
        if (step != NULL)
            step->latest = change->zxid;
        if (step != NULL && action_of(plan, step)->kind != 0 && turn_of(plan, step) < plan->end)
            own++;
        else if (!query_has(query, QUERY_SEEN) ||
                 change->zxid <= (uint64_t)query->value[QUERY_SEEN] ||
                 change->path_length == plan->request->path_length || !trail_expires(news, change))
            return false;
    }
    return own == plan->counts[0];
}

// Makes the next part of an earlier request's plan. Returns false if a new plan must decide.
static bool continue_plan(struct plan *plan, struct request *request, struct view *view)
{
    struct problem problem = {0};
    struct trail news;

    plan->request = request;
    plan->view = view;
    bool current =
        trail_resume(&plan->trail, request, view, &news) == ERROR_OK && take_news(plan, &news);
    trail_deinit(&news);
    if (!current)
        return false;
    memset(plan->actions, 0, plan->trail.count * sizeof *plan->actions);
    memset(plan->counts, 0, sizeof plan->counts);
    plan->work = 0;
    plan->begin = plan->end;
    plan->end = 0;
    return encode(plan, &problem) == ERROR_OK && plan->counts[0] > 0;
}

// May replace the empty plan in `*made` by an earlier one.
static enum error make_plan(struct plan **made, struct problem *problem)
{
    struct plan *plan = *made;
    const struct undo *undo = plan->request->kept;
    struct long_read_memo *memo = long_read_take(plan->request);

    if (memo != NULL) {
        struct plan *earlier = CONTAINER_OF(memo, struct plan, memo);
        if (memo->free == plan_free && !undo->submitted &&
            buffer_equal(&earlier->asked, &plan->asked) &&
            continue_plan(earlier, plan->request, plan->view)) {
            plan_free(&plan->memo);
            *made = earlier;
            return ERROR_OK;
        }
        memo->free(memo);
    }
    enum error error = trail_read(&plan->trail, plan->request, plan->view, problem);
    if (error != ERROR_OK)
        return error;
    plan->actions = memory_zalloc((plan->trail.count + 1) * sizeof *plan->actions);
    return encode(plan, problem);
}

// ---- The reply ----------------------------------------------------------------------------------

static struct json_writer open_reply(struct request *request, const uint32_t *counts)
{
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_number(&json, "zxid", request->reply.zxid);
    json_member_number(&json, "created", counts[OP_CREATE]);
    json_member_number(&json, "changed", counts[OP_SET]);
    json_member_number(&json, "deleted", counts[OP_DELETE]);
    return json;
}

// `paths` and `events` are parallel lists, because the API defines `paths` as a list of strings.
static void write_list(const struct plan *plan, struct json_writer *json, bool paths)
{
    json_key(json, paths ? "paths" : "events");
    json_open(json, '[');
    for (size_t i = 0; i < plan->trail.count; i++) {
        const struct trail_step *step = &plan->trail.steps[i];
        if (plan->actions[i].kind != 0 && paths)
            json_text(json, trail_path(&plan->trail, step), step->path_length);
        else if (plan->actions[i].kind != 0)
            json_string(json, event_name(plan->actions[i].kind));
    }
    json_close(json, ']');
}

// Returns the time of the earliest change that the plan undoes.
static uint64_t first_time_ms(const struct plan *plan)
{
    uint64_t first = UINT64_MAX;

    for (size_t i = 0; i < plan->trail.count; i++) {
        if (plan->actions[i].kind != 0 && plan->trail.steps[i].time_ms < first)
            first = plan->trail.steps[i].time_ms;
    }
    return first;
}

static void reply_plan(const struct plan *plan)
{
    struct json_writer json = open_reply(plan->request, plan->counts);

    json_member_number(&json, "at", plan->trail.at);
    if (plan->counts[0] > 0) {
        json_member_number(&json, "since", first_time_ms(plan));
    }
    write_list(plan, &json, true);
    write_list(plan, &json, false);
    if (plan->trail.history == WATCHED_ID && plan->counts[OP_CREATE] > 0) {
        json_member_boolean(&json, "ttl_unknown", true);
    }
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
    struct result result;

    if (!result_open(request, &result))
        return;
    if (result.error == ERROR_OK)
        reply_done(request, &result);
    else if (result.error != ERROR_PRECONDITION_FAILED && result.error != ERROR_NODE_EXISTS &&
             result.error != ERROR_NOT_EMPTY)
        refuse(request, &result);
    else
        revision_again(request);
}

// ---- The request --------------------------------------------------------------------------------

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

// Replies, or prepares `submit`. The user's grants are checked as they are in `view`.
static void prepare(struct request *request, struct view *view)
{
    struct undo *undo = request->kept;
    struct command command = {.multi = true, .tries = true};
    struct plan *plan = plan_new(request, view);
    struct problem problem = {0};

    buffer_deinit(&undo->command);
    request_forget_submission(request);
    problem.error = check_grants(request, &problem);
    if (problem.error == ERROR_OK)
        problem.error = revision_prepare(request, view, &command, &problem);
    bool known = problem.error == ERROR_OK;
    if (problem.error == ERROR_MISSING)
        problem.error = make_plan(&plan, &problem);
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
    } else if (!known && (request->query.value[QUERY_DRY] || plan->counts[0] == 0)) {
        reply_plan(plan);
    } else if (!known) {
        command.op_count = plan->counts[0];
        command_encode_begin(&undo->command, &command);
        buffer_append(&undo->command, plan->ops.data, plan->ops.length);
    }
    buffer_deinit(&plan->ops);
    if (undo->command.length > 0 && plan->end > 0 && query_has(&request->query, QUERY_AT))
        long_read_leave(request, &plan->memo);
    else
        plan_free(&plan->memo);
}

static void revert_subtree(struct request *request, struct view *view)
{
    long_read(request, view, prepare, submit);
}

static void undo_deinit(void *kept)
{
    struct undo *undo = kept;

    buffer_deinit(&undo->command);
}

void history_post(struct request *request)
{
    const struct query *query = &request->query;
    struct problem problem = {0};

    request_keep(request, sizeof(struct undo), undo_deinit);
    if (query_has(query, QUERY_AT) + query_has(query, QUERY_TIME) + query->value[QUERY_LAST] != 1)
        problem_set(
            &problem, ERROR_BAD_QUERY,
            "give exactly one of \"at\" (a zxid), \"time\" and \"last\"; GET lists the changes");
    else if (query_has(query, QUERY_LIMIT) && query->value[QUERY_LAST] && !query->value[QUERY_DRY])
        problem_set(&problem, ERROR_BAD_QUERY,
                    "\"last\" takes \"limit\" only with \"dry\"; use the \"at\" of that reply");
    else if (request->trailing_slash)
        problem_set(&problem, ERROR_BAD_PATH, "the path ends with a slash");
    if (problem.error != ERROR_OK || revision_begin(request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        revision_read(request, revert_subtree);
}
