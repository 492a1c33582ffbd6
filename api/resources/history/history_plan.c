// SPDX-License-Identifier: Apache-2.0
// Makes the plan of an undo, and divides it into parts. A new plan builds all its parts once, so
// that a refusal comes before any part is written.
//
// Each part is one request. It leaves its plan as a memo (long_read.h), so that the next one
// continues there instead of checking all steps again. The request that finds nothing left to do
// always makes a new plan.
#include "api/resources/history/history_plan.h"

#include <stdlib.h>

#include "api/resources/history/history_lists.h"
#include "base/memory.h"
#include "storage/command/path.h"
#include "storage/view/lists.h"

enum {
    FRAME_BYTES = 16, // of {"ops":[]}
    // The parser of a multi limits the entries of access lists. This is safe for the shortest ones.
    LIST_BYTES_PER_OP = 256,
};

// ---- Turns --------------------------------------------------------------------------------------

static size_t turn_of(const struct plan *plan, const struct trail_step *step)
{
    const struct action *action = plan_action(plan, step);
    size_t count = plan->trail.count, index = (size_t)(step - plan->trail.steps);

    return action->deletes && !action->creates ? count - 1 - index : count + index;
}

// Returns NULL if the turn has no operations.
static const struct trail_step *step_in_turn(const struct plan *plan, size_t turn)
{
    const size_t count = plan->trail.count;
    const struct trail_step *step =
        &plan->trail.steps[turn < count ? count - 1 - turn : turn - count];

    return action_writes(plan_action(plan, step)) && turn_of(plan, step) == turn ? step : NULL;
}

// Returns the turn that follows this many steps with operations.
static size_t turn_after(const struct plan *plan, uint64_t steps)
{
    size_t turn = 0;

    for (; steps > 0 && turn < 2 * plan->trail.count; turn++)
        steps -= step_in_turn(plan, turn) != NULL;
    return turn;
}

// ---- Parts --------------------------------------------------------------------------------------

static uint32_t work_of(const struct op *op, uint32_t old_bytes)
{
    const char *name = op->path + op->path_length;

    while (name[-1] != '/')
        name--;
    size_t name_bytes = (size_t)(op->path + op->path_length - name);
    uint32_t stems = name_bytes > 0 ? (uint32_t)((name_bytes - 1) / ZNODE_NAME_MAX) : 0;
    if (op->type == OP_SET || op->type == OP_SET_ACL)
        return node_work(op->type == OP_SET ? old_bytes : 0);
    return node_work(op->type == OP_CREATE ? op->data_length : old_bytes) + stems;
}

static enum error add_ops(struct plan *plan, const struct step_ops *ops, struct problem *problem)
{
    struct part *part = &plan->part;
    enum error error = ERROR_OK;

    for (uint32_t i = 0; i < ops->count && error == ERROR_OK; i++) {
        if (plan->request->query.value[QUERY_OPS])
            error = plan_write_op(plan->request, &ops->op[i], part, problem);
        else
            command_encode_op(&part->ops, &ops->op[i]);
        part->work += work_of(&ops->op[i], ops->old_bytes);
        part->list_bytes += ops->op[i].acl.length;
    }
    part->op_count += ops->count;
    part->steps++;
    return error;
}

// Returns whether the node would execute the part.
static bool fits(const struct plan *plan)
{
    const struct api_limits *limits = &plan->request->service->limits;
    const struct part *part = &plan->part;

    if (part->op_count > 1 && part->work > limits->transaction_nodes)
        return false;
    if (plan->request->query.value[QUERY_OPS])
        return part->op_count <= limits->multi_ops &&
               part->ops.length + FRAME_BYTES <= request_multi_body_max(plan->request);
    return part->op_count <= COMMAND_OPS_MAX && part->ops.length <= COMMAND_BYTES_MAX / 8 * 7;
}

// Returns whether the part is larger than it should be. A single step may exceed these limits.
static bool is_long(const struct plan *plan)
{
    const struct api_limits *limits = &plan->request->service->limits;
    const struct query *query = &plan->request->query;
    const struct part *part = &plan->part;

    if (query_has(query, QUERY_LIMIT) && part->op_count > query->value[QUERY_LIMIT])
        return true;
    return query->value[QUERY_OPS] &&
           (part->body_bytes + FRAME_BYTES > request_multi_body_max(plan->request) ||
            part->ops.length > limits->page_bytes ||
            part->list_bytes > (uint64_t)LIST_BYTES_PER_OP * limits->multi_ops);
}

static enum error explain_step(const struct plan *plan, const struct trail_step *step,
                               struct problem *problem)
{
    return problem_set(problem, ERROR_TOO_MANY_NODES,
                       "restoring %.*s does not fit into one transaction; raise "
                       "--max-transaction-nodes, --max-multi-ops or --max-body-bytes",
                       step_shown(step), trail_path(&plan->trail, step));
}

// Builds the part that begins at this turn. A new plan passes its `checks`, and so gets its digest.
static enum error fill_part(struct plan *plan, size_t begin, struct checks *checks,
                            struct problem *problem)
{
    struct part *part = &plan->part;
    struct step_ops ops;

    *part = (struct part){.begin = begin, .end = begin, .ops = part->ops};
    buffer_clear(&part->ops);
    for (; plan_has_more(plan); part->end++) {
        const struct trail_step *step = step_in_turn(plan, part->end);
        if (step == NULL)
            continue;
        struct part before = *part;
        enum error error = step_build(plan, step, &ops);
        if (error == ERROR_OK)
            error = add_ops(plan, &ops, problem);
        if (error != ERROR_OK)
            return error;
        size_t start = before.ops.length;
        if (before.steps > 0 && (!fits(plan) || is_long(plan))) {
            before.ops = part->ops;
            *part = before;
            part->ops.length = start;
            break;
        }
        if (!fits(plan))
            return explain_step(plan, step, problem);
        if (checks == NULL)
            continue;
        plan->digest = hash64(part->ops.data + start, part->ops.length - start, plan->digest);
        error = checks_take_step(checks, plan, step, &ops, problem);
        if (error != ERROR_OK)
            return error;
    }
    return ERROR_OK;
}

// ---- A new plan ---------------------------------------------------------------------------------

static enum error decide(struct plan *plan, struct problem *problem)
{
    enum error error = ERROR_OK;

    plan->actions = memory_zalloc((plan->trail.count + 1) * sizeof *plan->actions);
    until_mark_orphans(plan);
    for (size_t i = plan->trail.count; i > 0 && error == ERROR_OK; i--) {
        error = step_decide(plan, &plan->trail.steps[i - 1], problem);
        plan->created += plan->actions[i - 1].creates;
        plan->changed += plan->actions[i - 1].sets;
        plan->deleted += plan->actions[i - 1].deletes;
    }
    return error;
}

// Builds and checks each part in turn, and ends with the last one. That part may push out the old
// values, because no other needs them.
static enum error try_parts(struct plan *plan, struct problem *problem)
{
    const struct query *query = &plan->request->query;
    const bool in_parts = query_has(query, QUERY_LIMIT) || query->value[QUERY_OPS];
    struct checks checks = {0};
    struct history_need need;
    enum error error;

    do {
        need = checks.need;
        error = fill_part(plan, plan->part.end, &checks, problem);
        if (error == ERROR_OK && plan_has_more(plan) && !in_parts)
            error = problem_set(problem, ERROR_TOO_MANY_NODES,
                                "there is more to undo than fits into one transaction: add "
                                "limit=1000, and repeat the request until it changes nothing");
        if (error == ERROR_OK)
            error = checks_end_part(&checks, problem);
    } while (error == ERROR_OK && plan_has_more(plan));
    buffer_deinit(&checks.tallies);
    return error == ERROR_OK && need.changes > 0 ? source_check(plan, &need, problem) : error;
}

static enum error read_trail(struct plan *plan, struct problem *problem)
{
    struct trail *trail = &plan->trail;

    enum error error = trail_read(trail, plan->request, plan->view, problem);
    if (error == ERROR_OK)
        error = lists_mark(trail);
    if (plan->request->query.value[QUERY_LAST] && (error == ERROR_OK || error == ERROR_MISSING)) {
        enum error refusal =
            lists_check_last(trail, error == ERROR_OK ? trail->last : trail->from, problem);
        error = refusal != ERROR_OK ? refusal : error;
    }
    return trail_explain(trail, error, problem);
}

static enum error begin_plan(struct plan *plan, const struct plan_cursor *cursor,
                             struct problem *problem)
{
    enum error error = read_trail(plan, problem);

    if (error == ERROR_OK)
        error = decide(plan, problem);
    if (error == ERROR_OK)
        error = try_parts(plan, problem);
    if (error != ERROR_OK)
        return error;
    if (cursor->steps > 0 && cursor->digest != plan->digest)
        return problem_set(problem, ERROR_PRECONDITION_FAILED,
                           "the plan has changed since its first page; begin with a new dry run");
    size_t begin = turn_after(plan, cursor->steps);
    return begin == plan->part.begin ? ERROR_OK : fill_part(plan, begin, NULL, problem);
}

// ---- Continuing a plan --------------------------------------------------------------------------

// Returns whether the previous part has written the step's znode. A page of ?ops writes nothing.
static bool was_written(const struct plan *plan, const struct trail_step *step)
{
    return step != NULL && action_writes(plan_action(plan, step)) &&
           !plan->request->query.value[QUERY_OPS] && turn_of(plan, step) >= plan->part.begin &&
           turn_of(plan, step) < plan->part.end;
}

struct list_news {
    const struct plan *plan;
    size_t own;
    bool foreign; // a list at, below or above the top was set, but not by the previous part
};

static bool take_list(void *context, const struct list_change *change)
{
    struct list_news *news = context;
    const struct plan *plan = news->plan;
    const struct trail_step *step = trail_find(&plan->trail, change->path, change->path_length);
    const char *top = request_path(plan->request);
    size_t top_length = plan->request->path_length;

    if (was_written(plan, step) && plan_action(plan, step)->sets_list)
        news->own++;
    else
        news->foreign = path_is_within(change->path, change->path_length, top, top_length) ||
                        path_is_within(top, top_length, change->path, change->path_length);
    return !news->foreign;
}

// Returns whether the changes after the zxid `after` are the operations of the previous part.
// Besides those, ?seen allows changes of expiring znodes that the plan does not write.
static bool take_news(const struct plan *plan, const struct trail *news, uint64_t after)
{
    const struct query *query = &plan->request->query;
    struct list_news lists = {.plan = plan};
    size_t own = 0;

    if (view_lists_from(plan->view) > after ||
        view_list_changes(plan->view, after, take_list, &lists) != ERROR_OK || lists.foreign)
        return false;
    for (size_t i = 0; i < news->count; i++) {
        const struct trail_step *change = &news->steps[i];
        const struct trail_step *step =
            trail_find(&plan->trail, trail_path(news, change), change->path_length);
        if (was_written(plan, step))
            own++;
        else if ((step != NULL && action_writes(plan_action(plan, step))) ||
                 !query_has(query, QUERY_SEEN) ||
                 change->zxid <= (uint64_t)query->value[QUERY_SEEN] ||
                 change->path_length == plan->request->path_length || !trail_expires(news, change))
            return false;
    }
    return query->value[QUERY_OPS] || own + lists.own == plan->part.op_count;
}

// Makes the next part of an earlier request's plan. Returns false if a new plan must decide.
static bool continue_plan(struct plan *plan, struct request *request, struct view *view,
                          const struct plan_cursor *cursor)
{
    const bool paged = request->query.value[QUERY_OPS];
    const uint64_t after = plan->trail.zxid;
    struct problem problem = {0};
    struct trail news;

    if (paged && (cursor->steps == 0 || cursor->digest != plan->digest))
        return false;
    plan->request = request;
    plan->view = view;
    bool current = trail_resume(&plan->trail, request, view, &news) == ERROR_OK &&
                   take_news(plan, &news, after);
    trail_deinit(&news);
    size_t begin = paged ? turn_after(plan, cursor->steps) : plan->part.end;
    return current && fill_part(plan, begin, NULL, &problem) == ERROR_OK && plan->part.steps > 0;
}

static void plan_free(struct long_read_memo *memo)
{
    struct plan *plan = CONTAINER_OF(memo, struct plan, memo);

    trail_deinit(&plan->trail);
    free(plan->actions);
    buffer_deinit(&plan->part.ops);
    buffer_deinit(&plan->asked);
    free(plan);
}

static struct plan *plan_new(struct request *request, struct view *view)
{
    const struct requester *user = &request->auth.principal.requester;
    struct plan *plan = memory_alloc(sizeof *plan);

    *plan = (struct plan){
        .memo.free = plan_free, .request = request, .view = view, .oldest_write = UINT64_MAX};
    buffer_u8(&plan->asked, user->kind);
    buffer_u64(&plan->asked, user->user);
    buffer_u64(&plan->asked, user->token);
    buffer_string(&plan->asked, user->address, user->address_length);
    buffer_string(&plan->asked, request_path(request), request->path_length);
    buffer_u64(&plan->asked, request->query.given & ~QUERY_BIT(CURSOR));
    for (unsigned i = 0; i < QUERY_COUNT; i++)
        buffer_u64(&plan->asked, i != QUERY_CURSOR ? (uint64_t)request->query.value[i] : 0);
    return plan;
}

enum error plan_make(struct plan **made, struct request *request, struct view *view,
                     const struct plan_cursor *cursor, bool may_continue, struct problem *problem)
{
    struct long_read_memo *memo = long_read_take(request);
    struct plan *plan = *made = plan_new(request, view);

    if (memo != NULL) {
        struct plan *earlier = CONTAINER_OF(memo, struct plan, memo);
        if (memo->free == plan_free && may_continue &&
            buffer_equal(&earlier->asked, &plan->asked) &&
            continue_plan(earlier, request, view, cursor)) {
            plan_free(&plan->memo);
            *made = earlier;
            return ERROR_OK;
        }
        memo->free(memo);
    }
    return begin_plan(plan, cursor, problem);
}
