// SPDX-License-Identifier: Apache-2.0
// The plan of an undo: what happens to each znode of the trail (history_trail.h).
//
// A plan passes over the steps twice. It deletes leaves first, then restores parents first, so
// every prefix of it is valid. A *turn* is a position in this order. A *part* is a range of turns
// whose operations fit into one multi.
#pragma once

#include "api/long_read.h"
#include "api/resources/history/history_trail.h"
#include "storage/view/history_room.h"

// What the plan does to the znode of one step. The operations run in the order of the fields.
struct action {
    uint32_t deleted_children;
    bool deletes, creates, sets_list, sets; // `sets_list` comes only with `sets`
    bool changes_list;                      // of an existing znode, in either way
    bool needed;                            // the plan creates a child
    // With ?until:
    bool orphan : 1;      // the parent is missing, and stays so
    bool held : 1;        // a child stays
    bool held_unseen : 1; // a child was created after ?seen
    bool newer : 1;       // the znode stays, although it has a change to undo
    // Set once the checks have passed an operation that gives the znode its list:
    bool has_list;
    uint8_t permissions; // that the list gives to the user
    uint16_t list_bytes;
};

struct part {
    size_t begin, end; // turns; `end` is the first one with operations that the part lacks
    uint32_t steps;    // those with operations
    uint32_t op_count;
    uint64_t work;       // what execution counts against --max-transaction-nodes
    uint64_t body_bytes; // ?ops: an upper bound for the size in a client's JSON
    uint64_t list_bytes; // of its access lists
    // The operations, encoded for a command. With ?ops they are JSON, each followed by a comma.
    struct buffer ops;
};

struct plan {
    struct long_read_memo memo;
    struct buffer asked; // identifies the request and its user
    struct request *request;
    struct view *view;
    struct trail trail;
    struct action *actions;             // one for each step
    uint32_t created, changed, deleted; // operations of the whole plan
    uint32_t spared;       // leases that it leaves alone, although they differ from the moment
    uint32_t newer;        // actions with that flag
    uint64_t digest;       // of all operations
    uint64_t oldest_write; // the lowest zxid that wrote an old value; UINT64_MAX: none is needed
    bool needs_kept;       // the watch history lacks a value or a kind that the plan needs
    struct part part;      // for this request
};

// The position of a page of ?ops.
struct plan_cursor {
    uint64_t digest; // of the plan
    uint64_t steps;  // those with operations on earlier pages; 0: this is the first page
};

// The operations of one step. Their pointers are valid until the next read from the view.
struct step_ops {
    struct op op[2];
    uint32_t count;
    uint32_t old_bytes; // of the value that they replace or delete
    size_t old_list_bytes;
};

// What a new plan knows after the parts that it has checked. Zero it first, and free `tallies`.
struct checks {
    struct buffer tallies; // of the quotas that the operations touch
    struct history_need need;
    const char *path;   // of the part's previous change
    size_t path_length; // 0: there is none
};

static inline bool znode_is_held(const struct znode *node)
{
    return node->kind == ZNODE_EPHEMERAL || node->lock_entry;
}

static inline struct action *plan_action(const struct plan *plan, const struct trail_step *step)
{
    return &plan->actions[step - plan->trail.steps];
}

static inline bool action_writes(const struct action *action)
{
    return action->deletes || action->creates || action->sets;
}

static inline bool plan_has_more(const struct plan *plan)
{
    return plan->part.end < 2 * plan->trail.count;
}

// Returns whether the step's znode has changed after ?seen.
static inline bool step_is_newer(const struct plan *plan, const struct trail_step *step)
{
    const struct query *query = &plan->request->query;

    return query_has(query, QUERY_SEEN) && step->latest > (uint64_t)query->value[QUERY_SEEN];
}

// Returns how many bytes of a step's path an error shows.
static inline int step_shown(const struct trail_step *step)
{
    return step->path_length < 300 ? step->path_length : 300;
}

// ---- history_plan.c -----------------------------------------------------------------------------

// Makes a plan and the part for this request. If `may_continue` is set, it may take over the plan
// of an earlier request instead. Call this as the `work` of a long read, and free or leave
// (*made)->memo even if it fails.
enum error plan_make(struct plan **made, struct request *request, struct view *view,
                     const struct plan_cursor *cursor, bool may_continue, struct problem *problem);

// ---- history_step.c -----------------------------------------------------------------------------

// Sets the action of a step. Requires that the actions of its descendants are set.
enum error step_decide(struct plan *plan, const struct trail_step *step, struct problem *problem);
// Reads what the step's action needs, and builds its operations.
enum error step_build(const struct plan *plan, const struct trail_step *step, struct step_ops *ops);

// ---- history_leases.c ---------------------------------------------------------------------------

enum verdict {
    VERDICT_UNDO,  // like any other znode
    VERDICT_SKIP,  // leave it alone, whatever a dry run has shown
    VERDICT_SPARE, // leave the lease alone, living or gone
    VERDICT_CLEAR, // the lease stays gone; delete the znode that has taken its place
};
// `now` is NULL if the znode does not exist. It may be `denied`.
enum verdict leases_judge(const struct plan *plan, const struct trail_step *step,
                          const struct znode *now);

// ---- history_until.c ----------------------------------------------------------------------------

// Sets `orphan` in all actions. Call it before any step is decided.
void until_mark_orphans(struct plan *plan);
// Returns whether the step's znode stays as it is because of ?until. `found`: it exists.
bool until_keeps(struct plan *plan, const struct trail_step *step, bool found);

// ---- history_checks.c ---------------------------------------------------------------------------

// Call these for the steps and parts of a plan in order. They fail as execution would.
enum error checks_take_step(struct checks *checks, const struct plan *plan,
                            const struct trail_step *step, const struct step_ops *ops,
                            struct problem *problem);
enum error checks_end_part(struct checks *checks, struct problem *problem);

// ---- history_source.c ---------------------------------------------------------------------------

// Adds the changes of a step to checks->need. Call it after checks_take_step.
void source_count(struct checks *checks, const struct plan *plan, const struct step_ops *ops);
// Checks that one history can still give the plan after `need` is added. Errors: TOO_MANY_NODES,
// OVERLOADED, CORRUPT.
enum error source_check(const struct plan *plan, const struct history_need *need,
                        struct problem *problem);

// ---- history_plan_reply.c -----------------------------------------------------------------------

// Appends an operation of POST /v1/multi and a comma to the part.
// Errors: NO_AUTH, INVALID_ACL, BODY_TOO_LARGE (the client cannot get it, or cannot send it).
enum error plan_write_op(const struct request *request, const struct op *op, struct part *part,
                         struct problem *problem);
// Reads ?cursor, if it is given. Errors: BAD_QUERY.
enum error plan_read_cursor(const struct request *request, struct plan_cursor *cursor,
                            struct problem *problem);
// Replies with the plan's part as the page at `cursor`.
void plan_reply_page(const struct plan *plan, const struct plan_cursor *cursor);
// Replies with the paths of the whole plan.
void plan_reply_paths(const struct plan *plan);
// Returns whether ?last means a run of deletions, and the plan also undoes changes that were made
// elsewhere during it.
bool plan_exceeds_run(const struct plan *plan);
// Appends the members `newer` and `newer_count` to an object that has others, if any znode stays.
void plan_write_newer(const struct plan *plan, struct buffer *into);
// Replies with the counts of a part that was executed, and what plan_write_newer wrote for it.
void plan_reply_done(struct request *request, struct result *result, const struct buffer *newer);
