// SPDX-License-Identifier: Apache-2.0
// An undo in parts reads its old values from a history, and each part adds to that history. This
// file refuses an undo whose parts would push out what a later part needs.
#include <string.h>

#include "api/resources/history/history_plan.h"
#include "storage/command/path.h"

// Returns the length of the parent's list after the operations so far, as far as the user sees it.
static size_t parent_list_bytes(const struct plan *plan, const struct op *op)
{
    size_t length = path_parent_length(op->path, op->path_length);
    const struct trail_step *parent = trail_find(&plan->trail, op->path, length);
    struct znode now;

    if (parent != NULL && plan_action(plan, parent)->has_list)
        return plan_action(plan, parent)->list_bytes;
    return view_get(plan->view, op->path, length, false, &now) == ERROR_OK ? now.acl.length : 0;
}

static size_t shared_length(const struct checks *checks, const struct op *op)
{
    size_t shared = 0;

    while (shared < checks->path_length && shared < op->path_length &&
           checks->path[shared] == op->path[shared])
        shared++;
    return shared;
}

void source_count(struct checks *checks, const struct plan *plan, const struct step_ops *ops)
{
    size_t list_bytes = ops->old_list_bytes;

    for (uint32_t i = 0; i < ops->count; i++) {
        const struct op *op = &ops->op[i];
        if (op->type == OP_CREATE || op->type == OP_SET_ACL)
            list_bytes = op->acl.length;
        if (op->type == OP_SET_ACL)
            continue;
        const struct planned_change change = {
            .kind = op->type == OP_SET      ? CHANGE_CHANGED
                    : op->type == OP_CREATE ? CHANGE_CREATED
                                            : CHANGE_DELETED,
            .first = checks->path_length == 0,
            .user_length = strlen(plan->request->auth.principal.name),
            .path_length = op->path_length,
            .shared_length = shared_length(checks, op),
            .list_bytes = list_bytes,
            .parent_list_bytes = op->type != OP_SET ? parent_list_bytes(plan, op) : 0,
            .old_bytes = op->type != OP_CREATE ? ops->old_bytes : 0,
            .new_bytes = op->data_length};
        history_need_add(&checks->need, &change);
        checks->path = op->path;
        checks->path_length = op->path_length;
    }
}

// The watch history has an old value only in the change that wrote it.
static enum error stays_usable(const struct plan *plan, const struct history_info *history,
                               const struct history_need *need, bool *usable)
{
    uint64_t after = plan->trail.at;

    *usable = false;
    if (history->id == WATCHED_ID && (plan->needs_kept || plan->oldest_write == 0))
        return ERROR_OK;
    if (history->id == WATCHED_ID && plan->oldest_write <= after)
        after = plan->oldest_write - 1;
    return history_has_room(plan->view, history, after, need, usable);
}

enum error source_check(const struct plan *plan, const struct history_need *need,
                        struct problem *problem)
{
    struct timeline timeline;
    bool usable = false;

    enum error error = trail_open_timeline(&plan->trail, &timeline);
    for (size_t i = 0; i < timeline.count && error == ERROR_OK && !usable; i++)
        error = stays_usable(plan, &timeline.histories[i], need, &usable);
    timeline_deinit(&timeline);
    if (error != ERROR_OK || usable)
        return error;
    return problem_set(problem, ERROR_TOO_MANY_NODES,
                       "the parts of this undo would push its own old values out of the history; "
                       "use the `curlew undo` of this node's release, or read all operations first "
                       "with \"dry\" and \"ops\", and send them to POST /v1/multi");
}
