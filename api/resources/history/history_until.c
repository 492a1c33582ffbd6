// SPDX-License-Identifier: Apache-2.0
// An undo with ?until keeps all later changes. A znode with such a change stays as it is. So does
// one whose parent was deleted later, and one that would have to go together with a later child.
//
// With ?seen, only the changes that the dry run knew have this effect. Others refuse the undo.
#include "api/resources/history/history_plan.h"

static bool exists(const struct plan *plan, const struct trail_step *step)
{
    struct znode now;

    return view_get(plan->view, trail_path(&plan->trail, step), step->path_length, false, &now) !=
           ERROR_NO_NODE;
}

// An empty container that the service has deleted comes back for its children.
static bool stays_away(const struct plan *plan, const struct trail_step *step)
{
    return (plan_action(plan, step)->orphan || (step->overtaken && !step->ran_out)) &&
           !exists(plan, step);
}

void until_mark_orphans(struct plan *plan)
{
    if (!query_has(&plan->request->query, QUERY_UNTIL))
        return;
    for (size_t i = 0; i < plan->trail.count; i++) {
        const struct trail_step *parent = trail_parent(&plan->trail, &plan->trail.steps[i]);
        plan->actions[i].orphan = parent != NULL && stays_away(plan, parent);
    }
}

// A znode that is already as it was, for example through an earlier part, is not worth reporting.
static bool differs(const struct plan *plan, const struct trail_step *step, bool found)
{
    struct znode then, now;

    if (step->kind == CHANGE_CREATED || !found)
        return found == (step->kind == CHANGE_CREATED);
    return trail_before(&plan->trail, step, &then) != ERROR_OK ||
           view_get(plan->view, trail_path(&plan->trail, step), step->path_length, true, &now) !=
               ERROR_OK ||
           !trail_same_value(&now, &then);
}

static void hold_parent(struct plan *plan, const struct trail_step *step, bool found)
{
    const struct trail_step *parent = trail_parent(&plan->trail, step);

    if (parent == NULL)
        return;
    struct action *action = plan_action(plan, parent);
    if (step->overtaken || plan_action(plan, step)->held)
        action->held |= found || step_is_newer(plan, step);
    else
        action->held_unseen |= found && !trail_expires(&plan->trail, step);
}

bool until_keeps(struct plan *plan, const struct trail_step *step, bool found)
{
    const struct query *query = &plan->request->query;
    struct action *action = plan_action(plan, step);
    const bool later = step->zxid > (uint64_t)query->value[QUERY_UNTIL];

    if (!query_has(query, QUERY_UNTIL) || (action->needed && !found))
        return false;
    if (!later && !step->overtaken && !action->orphan &&
        !(action->held && step->kind == CHANGE_CREATED))
        return false;
    action->newer = !later && !step->hidden && differs(plan, step, found) &&
                    (query->value[QUERY_LEASES] || !trail_expires(&plan->trail, step));
    plan->newer += action->newer;
    hold_parent(plan, step, found);
    return true;
}
