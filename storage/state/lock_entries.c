// SPDX-License-Identifier: Apache-2.0
// Entering a lock queue, and finding an entry by its token. The first row under the token in
// TABLE_EPHEMERAL leads to the znode, whose czxid must equal the token. An entry without a session
// has such a row too.
#include "storage/state/lock_entries.h"

#include <string.h>

#include "storage/state/access.h"
#include "storage/state/acl_rows.h"
#include "storage/state/lock_queue.h"
#include "storage/state/operations/operations.h"

enum { TAKEN_MAX = 64 }; // names to try, because clients can create the next ones by hand

// ---- Finding -----------------------------------------------------------------------------------

enum error lock_entry_find(struct transaction *transaction, uint64_t token, struct spot *spot,
                           struct owned_row *row)
{
    enum error error = owned_first(transaction, token, row);

    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_LOCK_LOST : error;
    const char *name = (const char *)memrchr(row->path, '/', row->length) + 1;
    size_t length = row->length - (size_t)(name - row->path);
    error = tree_child(transaction, row->parent, name, length, spot);
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_CORRUPT : error;
    bool is_entry = (spot->node.flags & NODE_LOCK_ENTRY) != 0 && spot->node.czxid == token;
    return is_entry ? ERROR_OK : ERROR_LOCK_LOST;
}

// ---- Entering ----------------------------------------------------------------------------------

struct new_entry {
    struct tree *tree;
    const struct op *op;
    const struct stamp *stamp;
    struct spot queue; // the queue's znode, or its deepest existing ancestor
    size_t reached;    // the length of that znode's path
    struct lock_entry_name entry;
    char name[LOCK_ENTRY_NAME_MAX];
    size_t name_length;
};

static enum error check_path(const struct op *op, uint32_t format)
{
    enum error error = path_validate(op->path, op->path_length, format, NULL);

    if (error != ERROR_OK)
        return error;
    if (op->path_length == 1 || op->path_length + 1 + LOCK_ENTRY_NAME_MAX > ZNODE_PATH_MAX)
        return ERROR_BAD_PATH;
    return path_is_reserved(op->path, op->path_length) ? ERROR_NO_AUTH : ERROR_OK;
}

// Chooses the next number in the queue whose name is free.
static enum error choose_name(struct new_entry *new_entry)
{
    struct spot taken;
    enum error error = ERROR_OK;

    for (unsigned i = 0; i < TAKEN_MAX && error == ERROR_OK; i++) {
        new_entry->entry.number = (uint64_t)new_entry->queue.node.creates;
        if (lock_queue_is_past_counter(new_entry->tree, &new_entry->queue.node))
            error = lock_queue_next_number(new_entry->tree->transaction, new_entry->queue.node.id,
                                           &new_entry->entry.number);
        if (error != ERROR_OK)
            return error;
        new_entry->name_length = lock_entry_name_write(new_entry->name, &new_entry->entry);
        error = tree_child(new_entry->tree->transaction, new_entry->queue.node.id, new_entry->name,
                           new_entry->name_length, &taken);
        if (error == ERROR_OK && new_entry->queue.node.creates < LOCK_ENTRY_NUMBER_MAX)
            new_entry->queue.node.creates++;
    }
    return error == ERROR_OK ? ERROR_NODE_EXISTS : error == ERROR_NO_NODE ? ERROR_OK : error;
}

// For an existing queue: chooses the name, checks that the entry may join, and applies `at_once`.
static enum error check_existing_queue(struct new_entry *new_entry)
{
    struct transaction *transaction = new_entry->tree->transaction;
    const struct lock_entry_name *entry = &new_entry->entry;
    uint64_t queue = new_entry->queue.node.id;
    struct lock_entry_ahead ahead;

    enum error error = choose_name(new_entry);
    if (error == ERROR_OK)
        error = lock_queue_admit(transaction, queue, entry);
    if (error == ERROR_OK)
        error = lock_queue_find_ahead(transaction, queue, entry,
                                      entry->sort == LOCK_ENTRY_SLOT ? entry->slots : 1, &ahead);
    if (error != ERROR_OK)
        return error;
    return lock_entry_holds(entry, &ahead) || !new_entry->op->lock_entry.at_once ? ERROR_OK
                                                                                 : ERROR_LOCK_HELD;
}

static enum error make_queue(struct new_entry *new_entry)
{
    const struct op *op = new_entry->op;
    const struct content content = {.kind = ZNODE_CONTAINER, .ttl_ms = op->lock_entry.retention_ms};
    struct spot queue;

    enum error error =
        tree_make_ancestors(new_entry->tree, &new_entry->queue, op->path, new_entry->reached,
                            path_parent_length(op->path, op->path_length), new_entry->stamp);
    if (error != ERROR_OK)
        return error;
    error = tree_insert(new_entry->tree, &new_entry->queue, op->path, op->path_length, &content,
                        new_entry->stamp, &queue);
    new_entry->queue = queue;
    new_entry->reached = op->path_length;
    return error;
}

// Opens the entry's session with a short timeout. If the node fails before the client knows the
// token, the entry must not block the queue for long.
static enum error open_entry_session(const struct new_entry *new_entry)
{
    struct session_op session = new_entry->op->session;

    if (new_entry->op->kind != ZNODE_EPHEMERAL)
        return ERROR_OK;
    if (session.timeout_ms > LOCK_ENTRY_WAITING_MS)
        session.timeout_ms = LOCK_ENTRY_WAITING_MS;
    return session_open(new_entry->tree, &session, new_entry->stamp);
}

static enum error make_entry(struct new_entry *new_entry, struct op_result *result)
{
    const struct op *op = new_entry->op;
    struct buffer *path = &new_entry->tree->path;
    struct transaction *transaction = new_entry->tree->transaction;
    bool owned = op->kind == ZNODE_EPHEMERAL;
    const struct content content = {.data = op->data,
                                    .length = op->data_length,
                                    .kind = op->kind,
                                    .owner = owned ? new_entry->stamp->zxid : 0,
                                    .ttl_ms = op->ttl_ms,
                                    .lock_entry = true};
    struct spot entry;

    buffer_clear(path);
    buffer_append(path, op->path, op->path_length);
    buffer_u8(path, '/');
    buffer_append(path, new_entry->name, new_entry->name_length);
    result->path = (const char *)path->data;
    result->path_length = path->length;
    enum error error = tree_insert(new_entry->tree, &new_entry->queue, result->path,
                                   result->path_length, &content, new_entry->stamp, &entry);
    if (error != ERROR_OK)
        return error;
    result->flags |= RESULT_HAS_PATH | RESULT_HAS_STAT;
    result->stat = node_stat(&entry.node);
    return owned ? session_own(transaction, &new_entry->queue, &entry.node, result->path,
                               result->path_length, new_entry->stamp->principal)
                 : owned_add(transaction, entry.node.czxid, &new_entry->queue, &entry.node,
                             result->path, result->path_length);
}

enum error lock_entry_enter(struct tree *tree, const struct op *op, const struct stamp *stamp,
                            struct op_result *result)
{
    struct new_entry new_entry = {
        .tree = tree,
        .op = op,
        .stamp = stamp,
        .entry = {.sort = op->lock_entry.sort, .slots = op->lock_entry.slots}};

    enum error error = check_path(op, tree->position->format);
    if (error != ERROR_OK)
        return error;
    error = tree_walk(tree->transaction, op->path, op->path_length, &new_entry.queue,
                      &new_entry.reached);
    bool missing = error == ERROR_NO_NODE;
    if (error != ERROR_OK && !missing)
        return error;
    error = acl_check(tree->transaction, new_entry.queue.node.acl, stamp->principal, op->path,
                      new_entry.reached, PERMISSION_CREATE);
    if (error != ERROR_OK)
        return error;
    if (new_entry.queue.node.kind == ZNODE_EPHEMERAL ||
        (new_entry.queue.node.flags & NODE_LOCK_ENTRY) != 0)
        return ERROR_NO_CHILDREN_FOR_EPHEMERALS;
    if (missing) {
        new_entry.name_length = lock_entry_name_write(new_entry.name, &new_entry.entry);
        error =
            principal_permits_path(stamp->principal, op->path, new_entry.reached, op->path_length);
    } else {
        error = check_existing_queue(&new_entry);
    }
    if (error == ERROR_OK)
        error = open_entry_session(&new_entry);
    if (error == ERROR_OK && missing)
        error = make_queue(&new_entry);
    return error != ERROR_OK ? error : make_entry(&new_entry, result);
}
