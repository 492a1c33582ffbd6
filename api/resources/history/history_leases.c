// SPDX-License-Identifier: Apache-2.0
// Decides which leases (znodes with a TTL) and containers an undo leaves alone. Their clients rely
// on them, so an undo touches only those that changed together with a persistent znode. The rules
// use only the trail, because ?last and the ?at of its dry run must give the same plan.
#include "api/resources/history/history_plan.h"
#include "storage/command/path.h"

static bool is_top(const struct plan *plan, const struct trail_step *step)
{
    return step->path_length == plan->request->path_length;
}

// The watch history does not know the kind of an earlier znode.
static bool was_persistent(const struct plan *plan, const struct trail_step *step)
{
    return plan->trail.history != WATCHED_ID && step->kind != CHANGE_CREATED && !step->expires;
}

static bool may_change_living(const struct plan *plan, const struct trail_step *step,
                              const struct znode *now)
{
    const struct trail *trail = &plan->trail;

    if (is_top(plan, step))
        return step->kind == CHANGE_CREATED || now->stat.czxid <= trail->at ||
               (trail->history != WATCHED_ID && !step->lease);
    return step->zxid == step->latest &&
           (was_persistent(plan, step) || (step->zxid == trail->at + 1 && step->with_persistent));
}

static bool may_revive(const struct plan *plan, const struct trail_step *step)
{
    return !step->ran_out && (is_top(plan, step) || (step->only && step->with_persistent));
}

static bool has_step_below(const struct trail *trail, const struct trail_step *step)
{
    const struct trail_step *next = step + 1;

    return next < trail->steps + trail->count &&
           path_is_within(trail_path(trail, next), next->path_length, trail_path(trail, step),
                          step->path_length);
}

// Returns whether the step's znode is an empty container that only locks or ephemerals have used.
// The service deletes those by itself, and the next lock creates them again.
static bool is_for_locks(const struct plan *plan, const struct trail_step *step,
                         const struct znode *now)
{
    if (now == NULL)
        return step->kind == CHANGE_DELETED && step->ran_out && !step->with_persistent;
    return step->kind == CHANGE_CREATED && now->kind == ZNODE_CONTAINER &&
           now->stat.data_length == 0 && now->stat.cversion != 0 &&
           !has_step_below(&plan->trail, step);
}

// Returns whether the step is about a lease or a container, and no persistent znode has taken its
// place since ?seen.
static bool comes_and_goes(const struct plan *plan, const struct trail_step *step,
                           const struct znode *now)
{
    uint64_t seen = (uint64_t)plan->request->query.value[QUERY_SEEN];

    if (now == NULL || now->kind == ZNODE_PERSISTENT)
        return now == NULL && step->expires;
    return step->expires || step->kind == CHANGE_CREATED || now->stat.czxid <= step->zxid ||
           (now->kind == ZNODE_TTL && now->stat.czxid <= seen);
}

// Returns whether the user may not see the step, and it touches no persistent znode.
static bool is_hidden_lease(const struct plan *plan, const struct trail_step *step,
                            const struct znode *now)
{
    if (!step->hidden || was_persistent(plan, step))
        return false;
    return now != NULL ? now->kind != ZNODE_PERSISTENT : step->expires;
}

enum verdict leases_judge(const struct plan *plan, const struct trail_step *step,
                          const struct znode *now)
{
    const bool living = now != NULL && now->kind == ZNODE_TTL && !now->lock_entry;
    const bool was_lease = step->lease && step->kind != CHANGE_CREATED;
    const bool needed = plan_action(plan, step)->needed, top = is_top(plan, step);

    if (needed && now == NULL)
        return VERDICT_UNDO;
    if (!top && (step_is_newer(plan, step) ? comes_and_goes(plan, step, now)
                                           : is_hidden_lease(plan, step, now)))
        return VERDICT_SKIP;
    if (plan->request->query.value[QUERY_LEASES] || (top && step->hidden))
        return VERDICT_UNDO;
    if (living)
        return may_change_living(plan, step, now) ? VERDICT_UNDO : VERDICT_SPARE;
    if (was_lease && !needed && !may_revive(plan, step))
        return now != NULL ? VERDICT_CLEAR : VERDICT_SPARE;
    return !top && !was_lease && is_for_locks(plan, step, now) ? VERDICT_SKIP : VERDICT_UNDO;
}
