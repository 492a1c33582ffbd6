// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "storage/state/operations/deletion.h"

#include <string.h>

#include "storage/command/principal.h"
#include "storage/state/acl_rows.h"
#include "storage/state/due.h"
#include "storage/state/past.h"
#include "storage/state/sessions.h"
#include "storage/state/unfinished_rows.h"

// Finds the znode and its parent, and runs the checks that DELETE and DELETE_TREE share.
static enum error find_for_delete(struct step *step, struct spot *parent, struct spot *spot)
{
    struct transaction *transaction = step->tree->transaction;
    const struct op *op = step->op;
    size_t name_length;

    if (!op_has_slash_and_no_nul(op) || path_is_special(op->path, op->path_length))
        return ERROR_BAD_ARGUMENTS;
    size_t parent_length = path_parent_length(op->path, op->path_length);
    enum error error = tree_find(transaction, op->path, parent_length, parent);
    if (error != ERROR_OK)
        return error;
    if (path_is_reserved(op->path, parent_length))
        return ERROR_NO_AUTH;
    error = step_may(step, &parent->node, parent_length, PERMISSION_DELETE);
    if (error != ERROR_OK)
        return error;
    const char *name = path_last_name(op->path, op->path_length, &name_length);
    error = tree_child(transaction, parent->node.id, name, name_length, spot);
    if (error == ERROR_NO_NODE && op_has_match(op))
        return ERROR_PRECONDITION_FAILED;
    return error != ERROR_OK ? error : step_check_node(step, &spot->node);
}

// Also removes an ephemeral from its session, and a TTL lock entry from the index of tokens.
static enum error remove_node(struct step *step, struct spot *parent, const struct spot *spot,
                              const char *path, size_t length)
{
    enum error error = ERROR_OK;

    if (spot->node.kind == ZNODE_EPHEMERAL)
        error = session_disown(step->tree->transaction, &spot->node, path, length);
    else if ((spot->node.flags & NODE_LOCK_ENTRY) != 0)
        error = owned_remove(step->tree->transaction, spot->node.czxid, spot->node.id);
    return error != ERROR_OK ? error
                             : tree_remove(step->tree, parent, spot, path, length, step->stamp);
}

enum error deletion_of_znode(struct step *step)
{
    struct spot parent, spot;

    enum error error = find_for_delete(step, &parent, &spot);
    if (error != ERROR_OK)
        return error;
    if (spot.node.num_children > 0)
        return ERROR_NOT_EMPTY;
    return remove_node(step, &parent, &spot, step->op->path, step->op->path_length);
}

// ---- Deleting a subtree ------------------------------------------------------------------------

// Checks that the requester may delete the children of a znode in the subtree. `admin` overrides
// the access list only if it covers the whole subtree.
static enum error may_empty(const struct step *step, const struct node *node)
{
    const struct op *op = step->op;
    struct acl acl;

    if (node->num_children == 0 || node->acl == ACL_ALL ||
        principal_lowest(step->stamp->principal, op->path, op->path_length, NULL) == LEVEL_ADMIN)
        return ERROR_OK;
    enum error error = acl_read(step->tree->transaction, node->acl, &acl);
    bool may = (acl_given(acl, step->stamp->principal) & PERMISSION_DELETE) != 0;
    return error != ERROR_OK || may ? error : principal_refusal(step->stamp->principal);
}

// Sums the work of a subtree until it exceeds `limit`, and checks the permission to delete it. The
// queue holds the ids whose children are still to be counted, so depth costs no stack.
static enum error count_work(const struct step *step, const struct node *top, uint64_t limit,
                             uint64_t *work)
{
    struct tree *tree = step->tree;
    struct buffer queue = {0};
    enum error error = may_empty(step, top);
    struct children child;
    struct spot spot;

    *work = node_work(top->data_length) + path_stems(step->op->path, step->op->path_length);
    if (top->num_children > 0)
        buffer_u64(&queue, top->id);
    for (size_t at = 0; at < queue.length && *work <= limit && error == ERROR_OK; at += 8) {
        error = children_after(&child, tree->transaction, bytes_get_u64(queue.data + at), NULL, 0);
        while (error == ERROR_OK && *work <= limit) {
            error = node_decode(child.row.key, child.row.value, &spot);
            *work += node_work(spot.node.data_length) + name_stems(child.length);
            if (error == ERROR_OK)
                error = may_empty(step, &spot.node);
            if (error == ERROR_OK && spot.node.num_children > 0)
                buffer_u64(&queue, spot.node.id);
            if (error == ERROR_OK)
                error = children_next(&child);
        }
        if (error == ERROR_MISSING)
            error = ERROR_OK;
    }
    buffer_deinit(&queue);
    return error;
}

// The stack holds the keys of the znodes on the way down, each followed by its length, so that the
// way back up needs neither recursion nor searching.
static void push_key(struct buffer *stack, const struct spot *spot)
{
    buffer_u64(stack, spot->parent);
    buffer_append(stack, spot->key, spot->key_length);
    buffer_u16(stack, (uint16_t)spot->key_length);
}

static enum error pop_spot(struct tree *tree, struct buffer *stack, struct spot *spot)
{
    struct bytes value;

    spot->key_length = bytes_get_u16(stack->data + stack->length - 2);
    stack->length -= 8 + spot->key_length + 2;
    spot->parent = bytes_get_u64(stack->data + stack->length);
    memcpy(spot->key, stack->data + stack->length + 8, spot->key_length);
    struct bytes key = {.data = spot->key, .length = spot->key_length};
    enum error error = table_get(tree->transaction, TABLE_NODE, key, &value);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_CORRUPT : error;
    return node_decode(key, value, spot);
}

// Removes znodes at and below *spot, leaves first, until their work reaches `limit`. Sets
// RESULT_MORE if znodes are left. *parent is the parent of *spot.
static enum error remove_leaves(struct step *step, struct spot *parent, struct spot *spot,
                                uint64_t limit)
{
    struct buffer above = {0}; // ancestors of *parent, up to the parent of the subtree
    struct buffer *path = &step->tree->path;
    enum error error = ERROR_OK;
    uint64_t end = step->tree->work + limit;
    uint32_t depth = 0;
    bool more = true;

    buffer_clear(path);
    buffer_append(path, step->op->path, step->op->path_length);
    while (more && step->tree->work < end && error == ERROR_OK) {
        if (spot->node.num_children > 0) {
            error = may_empty(step, &spot->node);
            if (error != ERROR_OK)
                break;
            push_key(&above, parent);
            *parent = *spot;
            depth++;
            error = tree_first_child(step->tree->transaction, parent->node.id, spot, path);
            if (error == ERROR_NO_NODE)
                error = ERROR_CORRUPT;
            continue;
        }
        error = remove_node(step, parent, spot, (const char *)path->data, path->length);
        if (error != ERROR_OK)
            break;
        step->result->deleted++;
        more = depth-- > 0;
        if (!more)
            break;
        path->length = path_parent_length((const char *)path->data, path->length);
        *spot = *parent;
        error = pop_spot(step->tree, &above, parent);
    }
    buffer_deinit(&above);
    if (more)
        step->result->flags |= RESULT_MORE;
    bool refused = error == ERROR_NO_AUTH || error == ERROR_UNAUTHENTICATED;
    return refused && step->result->deleted > 0 ? ERROR_OK
                                                : error; // the next command reports the refusal
}

enum error deletion_of_subtree(struct step *step)
{
    uint64_t limit = step->op->limit, work = 0;
    struct spot parent, spot;

    enum error error = find_for_delete(step, &parent, &spot);
    if (error == ERROR_OK)
        error = (step->op->flags & OP_PARTIAL) != 0 ? past_foresee(step->tree, step->op, &spot.node)
                                                    : count_work(step, &spot.node, limit, &work);
    if (error != ERROR_OK)
        return error;
    error = work > limit ? ERROR_TOO_MANY_NODES : remove_leaves(step, &parent, &spot, limit);
    bool is_part = step->result->deleted > 0 && (step->result->flags & RESULT_MORE) != 0;
    if (error == ERROR_OK && is_part && step->tree->position->format >= FORMAT_21)
        error = unfinished_set(step->tree->transaction, step->op, step->stamp->zxid);
    return error;
}

// ---- Reaping -----------------------------------------------------------------------------------

// Whether the znode is unchanged since the leader saw it, and has expired at this log time.
static bool still_due(const struct step *step, const struct node *node)
{
    return node->kind == step->op->kind && op_mzxid_matches(step->op, node->mzxid) &&
           due_has_expired(node, step->stamp->log_time_us, step->tree->position->format);
}

enum error deletion_of_expired(struct step *step)
{
    struct transaction *transaction = step->tree->transaction;
    const struct op *op = step->op;
    struct spot parent, spot;

    enum error error = tree_find(transaction, op->path, op->path_length, &spot);
    if (error == ERROR_NO_NODE || (error == ERROR_OK && !still_due(step, &spot.node))) {
        step->result->flags |= RESULT_NO_EFFECT;
        return ERROR_OK;
    }
    if (error == ERROR_OK)
        error = tree_find(transaction, op->path, path_parent_length(op->path, op->path_length),
                          &parent);
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_CORRUPT : error;
    step->result->deleted = 1;
    return remove_node(step, &parent, &spot, op->path, op->path_length);
}
