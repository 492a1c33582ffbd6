// SPDX-License-Identifier: Apache-2.0
// One function per type of operation. The order of the checks is part of the rules: a create
// reports a missing parent first, then a forbidden one, then an illegal name.
#include "storage/state/operations/operations.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "storage/state/access_rows.h"
#include "storage/state/acl_rows.h"
#include "storage/state/lock_queue.h"
#include "storage/state/member_rows.h"
#include "storage/state/operations/deletion.h"
#include "storage/state/operations/erase.h"
#include "storage/state/past.h"
#include "storage/state/quota_rows.h"
#include "storage/state/sessions.h"
#include "storage/state/unfinished_rows.h"

// ---- Finding the znode -------------------------------------------------------------------------

static enum error find(struct step *step, struct spot *spot, size_t *reached)
{
    return tree_walk(step->tree->transaction, step->op->path, step->op->path_length, spot, reached);
}

// Returns the error for a missing znode. If-Match fails only if the parent exists.
static enum error absent(const struct step *step, size_t reached)
{
    size_t parent_length = path_parent_length(step->op->path, step->op->path_length);

    return op_has_match(step->op) && reached == parent_length ? ERROR_PRECONDITION_FAILED
                                                              : ERROR_NO_NODE;
}

static struct content content_of(const struct step *step)
{
    const struct op *op = step->op;
    bool adds = (op->flags & OP_ADDS) != 0;

    return (struct content){
        .data = adds ? (const uint8_t *)step->sum : op->data,
        .length = adds ? strlen(step->sum) : op->data_length,
        .acl = op->acl,
        .null = (op->flags & OP_NULL_DATA) != 0,
        .kind = op->kind,
        .owner = op->kind == ZNODE_EPHEMERAL ? step->stamp->actor : 0,
        .ttl_ms = op->ttl_ms,
        .creates = op->next_sequence,
    };
}

// ---- Create ------------------------------------------------------------------------------------

// Sets and validates the result's path. For a sequential create, it appends `number`.
static enum error make_final_path(struct step *step, int64_t number)
{
    const struct op *op = step->op;
    struct op_result *result = step->result;
    struct buffer *path = &step->tree->path;

    result->path = op->path;
    result->path_length = op->path_length;
    if ((op->flags & OP_SEQUENTIAL) != 0) {
        buffer_clear(path);
        buffer_append(path, op->path, op->path_length);
        buffer_printf(path, "%010" PRId64, number);
        result->path = (const char *)path->data;
        result->path_length = path->length;
    }
    return path_validate(result->path, result->path_length, step->tree->position->format, NULL);
}

// Checks for a new znode: first conditions that need an existing one, then the parent's kind.
static enum error check_new(const struct step *step, const struct node *ancestor)
{
    const struct op *op = step->op;

    if (op->type == OP_PUT && (op->flags & OP_HAS_VERSION) != 0)
        return ERROR_NO_NODE;
    if (op_has_match(op))
        return ERROR_PRECONDITION_FAILED;
    if (ancestor->kind == ZNODE_EPHEMERAL || (ancestor->flags & NODE_LOCK_ENTRY) != 0)
        return ERROR_NO_CHILDREN_FOR_EPHEMERALS;
    return ERROR_OK;
}

// Creates the znode at result->path, and its missing ancestors.
static enum error insert(struct step *step, struct spot *parent, size_t reached,
                         size_t parent_length)
{
    struct content content = content_of(step);
    const struct op_result *result = step->result;
    struct spot child;

    enum error error = tree_make_ancestors(step->tree, parent, step->op->path, reached,
                                           parent_length, step->stamp);
    if (error != ERROR_OK)
        return error;
    error = tree_insert(step->tree, parent, result->path, result->path_length, &content,
                        step->stamp, &child);
    if (error == ERROR_OK && child.node.kind == ZNODE_EPHEMERAL)
        error = session_own(step->tree->transaction, parent, &child.node, result->path,
                            result->path_length, step->stamp->principal);
    if (error == ERROR_OK)
        step_set_stat(step, &child.node);
    return error;
}

// Looks up the znode at result->path. Returns NO_NODE if the name is free.
static enum error find_final(const struct step *step, const struct spot *parent, struct spot *spot)
{
    const struct op_result *result = step->result;
    size_t name_length;

    if (result->path_length == 1) {
        *spot = *parent;
        return ERROR_OK;
    }
    const char *name = path_last_name(result->path, result->path_length, &name_length);
    return tree_child(step->tree->transaction, parent->node.id, name, name_length, spot);
}

// Builds the final path with this number, and sets *taken if that znode exists.
static enum error try_number(struct step *step, const struct spot *parent, int64_t number,
                             bool *taken)
{
    struct spot existing;

    enum error error = make_final_path(step, number);
    if (error == ERROR_OK)
        error = find_final(step, parent, &existing);
    *taken = error == ERROR_OK;
    return error == ERROR_NO_NODE ? ERROR_OK : error;
}

// Any parent may be the queue of a lock: see lock_entries.h. The search counts as work, which
// bounds a multi.
static enum error pass_highest(struct step *step, const struct spot *parent)
{
    enum { CHILDREN_PER_WORK = 100 };
    uint64_t number;
    size_t length;

    step->tree->work += parent->node.num_children / CHILDREN_PER_WORK;
    const char *name = path_last_name(step->result->path, step->result->path_length, &length);
    enum error error = lock_queue_next_number(step->tree->transaction, parent->node.id, &number);
    if (error == ERROR_OK)
        error =
            lock_queue_pass_marked(step->tree->transaction, parent->node.id, name, length, &number);
    return error != ERROR_OK ? error : make_final_path(step, (int64_t)number);
}

// Clients may have created the next names by hand, so move the parent's counter to a free number.
// After 64 taken names the step doubles, and a binary search then finds a free number that follows
// a taken one. This bounds the work, however many names are taken.
static enum error skip_taken(struct step *step, struct spot *parent)
{
    enum { SINGLE_STEPS = 64 };
    int64_t below = parent->node.creates, number = below, width = 1;
    bool taken;

    enum error error = try_number(step, parent, number, &taken);
    for (unsigned i = 0; error == ERROR_OK && taken && number < INT32_MAX; i++) {
        below = number;
        width = i < SINGLE_STEPS ? 1 : 2 * width;
        number = number + width < INT32_MAX ? number + width : INT32_MAX;
        error = try_number(step, parent, number, &taken);
    }
    bool found = !taken;
    while (error == ERROR_OK && found && number - below > 1) {
        int64_t middle = below + (number - below) / 2;
        error = try_number(step, parent, middle, &taken);
        if (taken)
            below = middle;
        else
            number = middle;
    }
    parent->node.creates = (int32_t)number;
    if (error == ERROR_OK && lock_queue_is_past_counter(step->tree, &parent->node))
        return pass_highest(step, parent);
    return error != ERROR_OK ? error : make_final_path(step, number);
}

// Fails if the final name exists. A failed precondition takes priority over NODE_EXISTS.
static enum error check_free(struct step *step, const struct spot *parent)
{
    struct spot existing;
    enum error error = find_final(step, parent, &existing);

    if (error == ERROR_NO_NODE)
        return ERROR_OK;
    if (error == ERROR_OK)
        error = step_check_match(step, &existing.node);
    return error != ERROR_OK ? error : ERROR_NODE_EXISTS; // "/" as well
}

// ZooKeeper's first checks of a create: incompatible kinds, the session, the time to live.
static enum error check_kind(const struct step *step)
{
    const struct op *op = step->op;

    switch (op->kind) {
    case ZNODE_EPHEMERAL:
        return step->stamp->actor != 0 ? ERROR_OK : ERROR_SESSION_REQUIRED;
    case ZNODE_CONTAINER:
        return (op->flags & OP_SEQUENTIAL) == 0 && op->ttl_ms <= TTL_MAX_MS ? ERROR_OK
                                                                            : ERROR_BAD_ARGUMENTS;
    case ZNODE_TTL:
        return op->ttl_ms >= 1 && op->ttl_ms <= TTL_MAX_MS ? ERROR_OK : ERROR_BAD_ARGUMENTS;
    default:
        return ERROR_OK;
    }
}

static enum error create(struct step *step)
{
    const struct op *op = step->op;
    struct spot parent;
    size_t reached;

    enum error error = check_kind(step);
    if (error != ERROR_OK)
        return error;
    if (!op_has_slash_and_no_nul(op))
        return ERROR_BAD_PATH;
    size_t parent_length = path_parent_length(op->path, op->path_length);
    error = tree_walk(step->tree->transaction, op->path, parent_length, &parent, &reached);
    bool missing = error == ERROR_NO_NODE && (op->flags & OP_PARENTS) != 0;
    if (error != ERROR_OK && !missing)
        return error;
    if (path_is_reserved(op->path, parent_length))
        return ERROR_NO_AUTH;
    error = reached > 0 ? step_may(step, &parent.node, reached, PERMISSION_CREATE) : ERROR_OK;
    if (error == ERROR_OK && (op->flags & OP_SEQUENTIAL) != 0 && !missing)
        error = skip_taken(step, &parent);
    else if (error == ERROR_OK)
        error = make_final_path(step, 0);
    if (error == ERROR_OK)
        error = principal_permits_path(step->stamp->principal, step->result->path, reached,
                                       step->result->path_length);
    if (error == ERROR_OK && !missing)
        error = check_free(step, &parent);
    if (error == ERROR_OK)
        error = check_new(step, &parent.node);
    if (error != ERROR_OK)
        return error;
    if (op->kind == ZNODE_EPHEMERAL)
        error = session_admit(step->tree->transaction, step->stamp->actor,
                              node_work(op->data_length) +
                                  path_stems(step->result->path, step->result->path_length),
                              step->stamp->work_max);
    if (error != ERROR_OK)
        return error;
    step->result->flags |= RESULT_HAS_PATH;
    return insert(step, &parent, reached, parent_length);
}

// ---- Set and put -------------------------------------------------------------------------------

// Adjusts the work that the ephemeral's session owns to the size of the new value.
static enum error set_owned(const struct step *step, const struct node *node)
{
    struct transaction *transaction = step->tree->transaction;
    uint32_t before = node_work(node->data_length), after = node_work(step->op->data_length);
    enum error error = ERROR_OK;

    if (after > before)
        error = session_admit(transaction, node->owner, after - before, step->stamp->work_max);
    if (error == ERROR_OK && after != before)
        error = session_count(transaction, node->owner, 0, after - before);
    return error;
}

// Computes the sum for OP_ADDS. `spot` is NULL for a new znode. A counter is always stored inline.
static enum error add_up(struct step *step, const struct spot *spot)
{
    const struct op *op = step->op;
    struct sum_counter old = {0};
    int64_t added, *sum = &step->result->number;

    if ((op->flags & OP_ADDS) == 0)
        return ERROR_OK;
    if (spot != NULL && !sum_parse_counter(spot->inline_data, spot->node.data_length,
                                           step->tree->position->format, &old))
        return ERROR_WRONG_VALUE;
    if (!sum_parse(op->data, op->data_length, &added) || !sum_add(old.number, added, sum))
        return ERROR_WRONG_VALUE;
    sum_write(&old, *sum, step->sum);
    step->result->flags |= RESULT_HAS_NUMBER;
    return ERROR_OK;
}

static enum error set_existing(struct step *step, struct spot *spot)
{
    size_t length = step->op->path_length;

    if (path_is_reserved(step->op->path, length))
        return ERROR_NO_AUTH;
    enum error error = step_may(step, &spot->node, length, PERMISSION_WRITE);
    if (error == ERROR_OK && (step->op->flags & OP_ADDS) != 0)
        error = step_may(step, &spot->node, length, PERMISSION_READ);
    if (error == ERROR_OK)
        error = step_check_node(step, &spot->node);
    if (error == ERROR_OK)
        error = add_up(step, spot);
    if (error == ERROR_OK && spot->node.kind == ZNODE_EPHEMERAL)
        error = set_owned(step, &spot->node);
    if (error != ERROR_OK)
        return error;
    struct content content = content_of(step);
    error =
        tree_set(step->tree, spot, step->op->path, step->op->path_length, &content, step->stamp);
    if (error == ERROR_OK)
        step_set_stat(step, &spot->node);
    return error;
}

// Validates the path and finds its znode.
static enum error find_existing(struct step *step, struct spot *spot)
{
    size_t reached;
    enum error error =
        path_validate(step->op->path, step->op->path_length, step->tree->position->format, NULL);

    if (error != ERROR_OK)
        return error;
    error = find(step, spot, &reached);
    return error == ERROR_NO_NODE ? absent(step, reached) : error;
}

static enum error set(struct step *step)
{
    struct spot spot;
    enum error error = find_existing(step, &spot);

    return error != ERROR_OK ? error : set_existing(step, &spot);
}

static enum error put(struct step *step)
{
    const struct op *op = step->op;
    size_t parent_length = path_parent_length(op->path, op->path_length);
    struct spot spot;
    size_t reached;

    enum error error = path_validate(op->path, op->path_length, step->tree->position->format, NULL);
    if (error != ERROR_OK)
        return error;
    error = find(step, &spot, &reached);
    if (error == ERROR_OK)
        return set_existing(step, &spot);
    if (error != ERROR_NO_NODE)
        return error;
    if (reached != parent_length && (op->flags & OP_PARENTS) == 0)
        return ERROR_NO_NODE;
    if (path_is_reserved(op->path, parent_length))
        return ERROR_NO_AUTH;
    error = step_may(step, &spot.node, reached, PERMISSION_CREATE);
    if (error == ERROR_OK)
        error = principal_permits_path(step->stamp->principal, op->path, reached, parent_length);
    if (error == ERROR_OK)
        error = check_new(step, &spot.node);
    if (error == ERROR_OK)
        error = add_up(step, NULL);
    if (error != ERROR_OK)
        return error;
    step->result->path = op->path;
    step->result->path_length = op->path_length;
    step->result->flags |= RESULT_CREATED;
    return insert(step, &spot, reached, parent_length);
}

// ---- Check -------------------------------------------------------------------------------------

static enum error check(struct step *step)
{
    struct spot spot;
    enum error error = find_existing(step, &spot);

    if (error == ERROR_OK)
        error = step_may(step, &spot.node, step->op->path_length, PERMISSION_READ);
    return error != ERROR_OK ? error : step_check_node(step, &spot.node);
}

// ---- Setting an access list --------------------------------------------------------------------

static enum error set_acl(struct step *step)
{
    const struct op *op = step->op;
    struct spot spot;
    enum error error = find_existing(step, &spot);

    if (error == ERROR_OK && path_is_reserved(op->path, op->path_length))
        error = ERROR_NO_AUTH;
    if (error == ERROR_OK)
        error = step_may(step, &spot.node, op->path_length, PERMISSION_ADMIN);
    if (error == ERROR_OK && op->version != -1 && op->version != spot.node.aversion)
        error = ERROR_BAD_VERSION;
    if (error == ERROR_OK)
        error = tree_set_acl(step->tree, &spot, op, step->stamp);
    if (error == ERROR_OK)
        step_set_stat(step, &spot.node);
    return error;
}

// ---- Marking a change ---------------------------------------------------------------------------

// An operator may always end a mark, whatever access list the change has left behind.
static enum error may_mark(const struct step *step, const struct node *node)
{
    if (path_is_reserved(step->op->path, step->op->path_length))
        return ERROR_NO_AUTH;
    if (principal_operates(step->stamp->principal))
        return ERROR_OK;
    return step_may(step, node, step->op->path_length,
                    PERMISSION_WRITE | PERMISSION_CREATE | PERMISSION_DELETE);
}

// With the condition, a writer notices that another one has taken over its mark.
static enum error check_mark(const struct step *step)
{
    const struct op *op = step->op;
    struct unfinished found = {0};

    enum error error = unfinished_get(step->tree->transaction, op->path, op->path_length, &found);
    if (error != ERROR_OK && error != ERROR_MISSING)
        return error;
    bool holds =
        (op->flags & OP_MUST_NOT_EXIST) != 0 ? found.mzxid == 0 : op_mzxid_matches(op, found.mzxid);
    return holds ? ERROR_OK : ERROR_PRECONDITION_FAILED;
}

static enum error mark(struct step *step)
{
    struct transaction *transaction = step->tree->transaction;
    const struct op *op = step->op;
    struct spot spot;

    enum error error = path_validate(op->path, op->path_length, step->tree->position->format, NULL);
    if (error == ERROR_OK)
        error = tree_find(transaction, op->path, op->path_length, &spot);
    if (error == ERROR_NO_NODE) { // the change may have deleted its top
        step->result->flags |= RESULT_NO_EFFECT;
        return ERROR_OK;
    }
    if (error == ERROR_OK)
        error = may_mark(step, &spot.node);
    if (error == ERROR_OK)
        error = check_mark(step);
    if (error != ERROR_OK)
        return error;
    return op->type == OP_MARK_FINISHED
               ? unfinished_finish(transaction, op->path, op->path_length, step->stamp->zxid)
               : unfinished_set(transaction, op, step->stamp->zxid);
}

// ---- Dispatch ----------------------------------------------------------------------------------

// Without a requester, only a node's operations run. So a handler that forgets it fails safely.
static enum error check_permission(const struct step *step)
{
    const struct principal *principal = step->stamp->principal;
    enum op_permission allowed = op_entry(step->op->type)->permission;

    if (allowed == BY_NODE)
        return ERROR_OK;
    if (principal->requester.kind == REQUESTER_NODE)
        return ERROR_UNAUTHENTICATED;
    if (allowed == BY_OPERATOR)
        return principal_operates(principal) ? ERROR_OK : principal_refusal(principal);
    return allowed == BY_GRANT ? principal_permits(principal, step->op) : ERROR_OK;
}

static enum error znode_execute(struct step *step)
{
    switch (step->op->type) {
    case OP_CHECK:
        return check(step);
    case OP_CREATE:
        return create(step);
    case OP_SET:
        return set(step);
    case OP_DELETE:
        return deletion_of_znode(step);
    case OP_PUT:
        return put(step);
    case OP_DELETE_TREE:
        return deletion_of_subtree(step);
    case OP_REAP:
        return deletion_of_expired(step);
    case OP_SET_ACL:
        return set_acl(step);
    case OP_MARK_UNFINISHED:
    case OP_MARK_FINISHED:
        return mark(step);
    default:
        return ERROR_CORRUPT;
    }
}

static enum error execute(struct step *step)
{
    enum error error = check_permission(step);

    if (error != ERROR_OK)
        return error;
    switch (op_subject(step->op->type)) {
    case ON_ZNODE:
        return znode_execute(step);
    case ON_HISTORY:
        return step->op->type == OP_HISTORY_ERASE
                   ? erase_execute(step->tree, step->op, step->result)
                   : past_execute(step->tree, step->op, step->stamp, step->result);
    case ON_QUOTA:
        return quota_execute(step->tree, step->op, step->stamp, step->result);
    case ON_SESSION:
        return session_execute(step->tree, step->op, step->stamp, step->result);
    case ON_LOCK_ENTRY:
        return lock_entry_enter(step->tree, step->op, step->stamp, step->result);
    case ON_MEMBER:
        return member_execute(step->tree, step->op, step->stamp, step->result);
    case ON_ACCESS:
        return access_execute(step->tree, step->op, step->stamp, step->result);
    case ON_NOTHING:
        break;
    }
    return ERROR_CORRUPT;
}

enum error operation_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                             struct op_result *result)
{
    struct step step = {.tree = tree, .op = op, .stamp = stamp, .result = result};

    *result = (struct op_result){.type = op->type};
    enum error error = execute(&step);
    result->error = (uint8_t)error;
    return error;
}
