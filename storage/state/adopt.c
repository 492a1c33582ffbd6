// SPDX-License-Identifier: Apache-2.0
// The ephemerals of each session are counted only at the end, because they can arrive before the
// session or outlive it.
#include "storage/state/adopt.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/state/access_rows.h"
#include "storage/state/acl_rows.h"
#include "storage/state/due.h"
#include "storage/state/position.h"
#include "storage/state/sessions.h"
#include "storage/state/state_internal.h"

struct adoption {
    struct state *state;
    struct tree *tree;
    struct transaction *transaction;
    // The parent of the last znode. Siblings arrive together, so its row is written once.
    struct spot parent;
    struct buffer parent_path; // empty: there is none
    bool parent_changed;
    struct buffer scratch;
};

static const struct principal root = {.requester.kind = REQUESTER_ROOT};

// ---- The transaction ---------------------------------------------------------------------------

static enum error leave_parent(struct adoption *adoption)
{
    bool changed = adoption->parent_changed;

    buffer_clear(&adoption->parent_path);
    adoption->parent_changed = false;
    return changed ? tree_put_fields(adoption->tree, &adoption->parent) : ERROR_OK;
}

static enum error find(struct adoption *adoption, const char *path, size_t length,
                       struct spot *spot)
{
    enum error error = leave_parent(adoption);

    return error != ERROR_OK ? error : tree_find(adoption->transaction, path, length, spot);
}

static enum error enter_parent(struct adoption *adoption, const char *path, size_t length)
{
    struct buffer *known = &adoption->parent_path;

    if (known->length == length && memcmp(known->data, path, length) == 0)
        return ERROR_OK;
    enum error error = find(adoption, path, length, &adoption->parent);
    if (error == ERROR_OK)
        buffer_append(known, path, length);
    return error;
}

// Like `find`, but caches the parent. After NO_NODE, *parent_found is false if the parent is
// missing too.
static enum error find_child(struct adoption *adoption, const char *path, size_t length,
                             struct spot *spot, bool *parent_found)
{
    const char *name = (const char *)memrchr(path, '/', length) + 1;

    *parent_found = false;
    if (length == 1)
        return find(adoption, path, length, spot);
    enum error error = enter_parent(adoption, path, path_parent_length(path, length));
    *parent_found = error == ERROR_OK;
    return error != ERROR_OK ? error
                             : tree_child(adoption->transaction, adoption->parent.node.id, name,
                                          length - (size_t)(name - path), spot);
}

enum error adoption_begin(struct state *state, struct adoption **adoption)
{
    enum error error = state_begin(state);

    if (error != ERROR_OK)
        return error;
    *adoption = memory_alloc(sizeof **adoption);
    **adoption =
        (struct adoption){.state = state, .tree = &state->tree, .transaction = &state->writer};
    return ERROR_OK;
}

enum error adoption_end(struct adoption *adoption, enum error error)
{
    struct state *state = adoption->state;

    if (error == ERROR_OK)
        error = leave_parent(adoption);
    buffer_deinit(&adoption->parent_path);
    buffer_deinit(&adoption->scratch);
    free(adoption);
    if (error != ERROR_OK) {
        state_abort(state);
        return error;
    }
    state->position.digest = state->writer.digest;
    state->position.data_bytes = state->writer.bytes;
    return state_commit(state);
}

// ---- Znodes ------------------------------------------------------------------------------------

enum error adoption_get(struct adoption *adoption, const char *path, size_t length,
                        struct adopted_fields *fields, struct buffer *value)
{
    const uint8_t *data;
    struct spot spot;
    bool parent_found;

    enum error error = find_child(adoption, path, length, &spot, &parent_found);
    if (error != ERROR_OK)
        return error;
    const struct node *node = &spot.node;
    *fields = (struct adopted_fields){.czxid = node->czxid,
                                      .mzxid = node->mzxid,
                                      .pzxid = node->pzxid,
                                      .ctime = node->ctime,
                                      .mtime = node->mtime,
                                      .version = node->version,
                                      .creates = node->creates,
                                      .aversion = node->aversion,
                                      .kind = node->kind,
                                      .owner = node->owner,
                                      .ttl_ms = node->ttl_ms};
    if (value == NULL)
        return ERROR_OK;
    buffer_clear(value);
    error = tree_data(adoption->transaction, &spot, &adoption->scratch, &data);
    if (error == ERROR_OK)
        buffer_append(value, data, node->data_length);
    return error;
}

// Assigns a new znode its key and id, and counts it in its parent. The caller writes its row.
static enum error add_child(struct adoption *adoption, const char *path, size_t length,
                            const struct adopted_fields *fields, struct spot *spot)
{
    struct spot *parent = &adoption->parent;

    if (parent->node.kind == ZNODE_EPHEMERAL)
        return ERROR_NO_CHILDREN_FOR_EPHEMERALS;
    enum error error = tree_assign_key(adoption->tree, parent, path, length, spot);
    spot->node = (struct node){.id = adoption->tree->position->next_id++,
                               .acl = ACL_ALL,
                               .kind = fields->kind,
                               .owner = fields->owner,
                               .ttl_ms = fields->ttl_ms};
    if (error == ERROR_OK && fields->kind == ZNODE_EPHEMERAL)
        error = owned_add(adoption->transaction, fields->owner, parent, &spot->node, path, length);
    if (error == ERROR_OK)
        error = due_remove(adoption->transaction, &parent->node);
    parent->node.num_children++;
    adoption->parent_changed = true;
    adoption->tree->position->node_count++;
    return error;
}

static void set_fields(struct node *node, const struct adopted_fields *fields)
{
    node->czxid = fields->czxid;
    node->mzxid = fields->mzxid;
    node->pzxid = fields->pzxid;
    node->ctime = fields->ctime;
    node->mtime = fields->mtime;
    node->version = fields->version;
    node->creates = fields->creates;
    node->aversion = fields->aversion;
    if (node->kind == ZNODE_TTL || node->kind == ZNODE_CONTAINER)
        node->due_us = (node->mtime + node->ttl_ms) * 1000;
}

enum error adoption_put(struct adoption *adoption, const char *path, size_t length,
                        const struct adopted_fields *fields, const struct adopted_value *value,
                        const struct acl *acl)
{
    struct tree *tree = adoption->tree;
    struct content content = {0};
    struct spot spot;
    bool parent_found;

    enum error error = find_child(adoption, path, length, &spot, &parent_found);
    bool added = error == ERROR_NO_NODE && parent_found;
    if (added)
        error = add_child(adoption, path, length, fields, &spot);
    else if (error == ERROR_OK)
        error = due_remove(adoption->transaction, &spot.node);
    if (error != ERROR_OK)
        return error;
    set_fields(&spot.node, fields);
    uint32_t old_acl = spot.node.acl;
    if (acl != NULL && (error = acl_hold(tree, *acl, &spot.node.acl)) == ERROR_OK)
        error = acl_release(tree, old_acl);
    if (value != NULL)
        content =
            (struct content){.data = value->data, .length = value->length, .null = value->null};
    if (error == ERROR_OK)
        error = value != NULL || added ? tree_put_content(tree, &spot, &content)
                                       : tree_put_fields(tree, &spot);
    if (error == ERROR_OK)
        error = due_add(adoption->transaction, &spot.node, path, length);
    return error != ERROR_OK ? error : tree_settle(tree);
}

static enum error remove_leaf(struct adoption *adoption, const struct spot *spot, const char *path,
                              size_t length, uint64_t zxid)
{
    struct spot parent;

    enum error error = find(adoption, path, path_parent_length(path, length), &parent);
    if (error == ERROR_OK && spot->node.kind == ZNODE_EPHEMERAL)
        error = owned_remove(adoption->transaction, spot->node.owner, spot->node.id);
    if (error != ERROR_OK)
        return error;
    struct stamp stamp = {.principal = &root,
                          .zxid = zxid > parent.node.pzxid ? zxid : parent.node.pzxid,
                          .log_time_us = parent.node.mtime * 1000};
    error = tree_remove(adoption->tree, &parent, spot, path, length, &stamp);
    if (error == ERROR_OK)
        error = tree_settle(adoption->tree);
    tree_forget(adoption->tree);
    return error;
}

enum error adoption_remove(struct adoption *adoption, const char *path, size_t length,
                           bool recursive, uint64_t zxid)
{
    struct buffer *below = &adoption->scratch;
    enum error error = ERROR_OK;
    struct spot spot;

    buffer_clear(below);
    buffer_append(below, path, length);
    for (bool done = false; !done && error == ERROR_OK;) {
        error = find(adoption, (const char *)below->data, below->length, &spot);
        while (error == ERROR_OK && spot.node.num_children > 0)
            error = recursive ? tree_first_child(adoption->transaction, spot.node.id, &spot, below)
                              : ERROR_NOT_EMPTY;
        if (error == ERROR_OK)
            error = remove_leaf(adoption, &spot, (const char *)below->data, below->length, zxid);
        done = below->length == length;
        below->length = path_parent_length((const char *)below->data, below->length);
    }
    return error;
}

// ---- Sessions ----------------------------------------------------------------------------------

static enum error find_session(struct adoption *adoption, uint64_t id)
{
    uint8_t key[8];
    struct bytes value;

    bytes_put_u64_be(key, id);
    return table_get(adoption->transaction, TABLE_SESSION, (struct bytes){key, sizeof key}, &value);
}

enum error adoption_open_session(struct adoption *adoption, uint64_t id, uint64_t time_ms,
                                 const struct session_op *session)
{
    static const struct principal anonymous = {.requester.kind = REQUESTER_ANONYMOUS};
    struct stamp stamp = {.principal = &anonymous, .zxid = id, .time_ms = time_ms};
    enum error error = id != 0 ? find_session(adoption, id) : ERROR_BAD_ARGUMENTS;

    return error == ERROR_MISSING ? session_open(adoption->tree, session, &stamp) : error;
}

enum error adoption_close_session(struct adoption *adoption, uint64_t id)
{
    struct op op = {.type = OP_SESSION_CLOSE, .session.id = id};
    struct op_result result = {0};
    enum error error =
        session_execute(adoption->tree, &op, &(struct stamp){.principal = &root}, &result);

    return error == ERROR_SESSION_EXPIRED ? ERROR_OK : error;
}

enum error adoption_first_owned(struct adoption *adoption, uint64_t owner, struct buffer *path)
{
    struct owned_row owned;
    enum error error = owned_first(adoption->transaction, owner, &owned);

    buffer_clear(path);
    if (error == ERROR_OK)
        buffer_append(path, owned.path, owned.length);
    return error;
}

// ---- The first state of a cluster --------------------------------------------------------------

static enum error count_or_delete(struct adoption *adoption, uint64_t owner,
                                  const struct buffer *owned, struct adopted_start *start)
{
    const char *path = (const char *)owned->data;
    struct spot spot;

    enum error error = find_session(adoption, owner);
    if (error == ERROR_MISSING) {
        start->orphans++;
        return adoption_remove(adoption, path, owned->length, false, start->zxid);
    }
    if (error == ERROR_OK)
        error = find(adoption, path, owned->length, &spot);
    if (error != ERROR_OK)
        return error;
    return session_count(adoption->transaction, owner, 1,
                         node_work(spot.node.data_length) + path_stems(path, owned->length));
}

static enum error count_ephemerals(struct adoption *adoption, struct adopted_start *start)
{
    struct owned_row owned = {0};
    struct buffer path = {0};
    enum error error;

    while ((error = owned_after(adoption->transaction, owned.owner, owned.node, &owned)) ==
           ERROR_OK) {
        buffer_clear(&path);
        buffer_append(&path, owned.path, owned.length);
        error = count_or_delete(adoption, owned.owner, &path, start);
        if (error != ERROR_OK)
            break;
    }
    buffer_deinit(&path);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static enum error renew_reserved(struct adoption *adoption)
{
    static const char path[] = "/zookeeper";
    enum error error = adoption_remove(adoption, path, sizeof path - 1, true, 0);

    if (error == ERROR_OK || error == ERROR_NO_NODE)
        error = enter_parent(adoption, "/", 1);
    if (error != ERROR_OK)
        return error;
    adoption->parent.node.num_children++;
    adoption->parent_changed = true;
    return tree_make_reserved(adoption->tree);
}

static enum error add_user(struct adoption *adoption, const struct adopted_start *start,
                           struct access_op user, uint8_t level, uint64_t id)
{
    struct stamp stamp = {.principal = &root, .zxid = id, .time_ms = start->wall_ms};
    struct grant all = {.path = "/", .path_length = 1, .level = level};
    struct op op = {.type = OP_USER_PUT, .flags = OP_MUST_NOT_EXIST, .access = user};
    struct op_result result = {0};
    struct buffer grants = {0};
    const char *reason;

    grants_write(&grants, &all, 1, &reason);
    op.access.grants = grants.data;
    op.access.grants_length = grants.length;
    enum error error = access_execute(adoption->tree, &op, &stamp, &result);
    buffer_deinit(&grants);
    return error;
}

enum error adoption_complete(struct adoption *adoption, struct adopted_start *start)
{
    struct state_position *position = &adoption->state->position;
    const char *name = start->writer != NULL ? start->writer : USER_ANONYMOUS;
    const struct access_op writer = {.user = name, .user_length = strlen(name)};
    enum error error = renew_reserved(adoption);

    if (error == ERROR_OK)
        error = count_ephemerals(adoption, start);
    // The id of a user is the zxid that creates it, so each needs its own.
    if (error == ERROR_OK && start->admin.user != NULL)
        error = add_user(adoption, start, start->admin, LEVEL_ADMIN, start->zxid - 1);
    if (error == ERROR_OK)
        error = add_user(adoption, start, writer, LEVEL_WRITE, start->zxid);
    position->applied = 1; // a checkpoint needs a slot
    position->members = start->members;
    position->zxid = position->bootstrapped = position->history_start = start->zxid;
    position->wall_ms = start->wall_ms;
    position->log_time_us = start->wall_ms * 1000;
    position->format = start->format;
    return error;
}

// ---- Saving and resuming -----------------------------------------------------------------------

enum error state_save(struct state *state, const char *name)
{
    return tables_save(state->tables, name);
}

enum error state_resume(struct state *state, const char *name)
{
    struct transaction transaction;
    struct reader reader;
    struct bytes row;

    enum error error = tables_resume(state->tables, name);
    if (error == ERROR_OK)
        error = transaction_read(state->tables, &transaction);
    if (error != ERROR_OK)
        return error;
    error = table_get(&transaction, TABLE_META, META_POSITION, &row);
    if (error == ERROR_OK) {
        reader_init(&reader, row.data, row.length);
        position_read(&reader, &state->position);
    }
    transaction_end_read(&transaction);
    if (error == ERROR_OK && reader_done(&reader))
        return ERROR_OK;
    error = state_reset(state);
    return error == ERROR_OK ? ERROR_MISSING : error;
}
