// SPDX-License-Identifier: Apache-2.0
// Entering a lock queue, and finding an entry by its token. The first row under the token in
// TABLE_EPHEMERAL leads to the znode, whose czxid must equal the token. An entry without a session
// has such a row too.
#include "storage/state/places.h"

#include <string.h>

#include "storage/state/access.h"
#include "storage/state/acl_rows.h"
#include "storage/state/line.h"
#include "storage/state/operations.h"
#include "storage/state/view_internal.h"

enum { TAKEN_MAX = 64 }; // names to try, because clients can create the next ones by hand

// ---- Finding -----------------------------------------------------------------------------------

enum error place_find(struct transaction *transaction, uint64_t token, struct spot *spot,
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
    bool is_place = (spot->node.flags & NODE_PLACE) != 0 && spot->node.czxid == token;
    return is_place ? ERROR_OK : ERROR_LOCK_LOST;
}

enum error view_place(struct view *view, uint64_t token, struct place_info *info)
{
    struct owned_row row;
    struct spot spot;

    enum error error = place_find(&view->transaction, token, &spot, &row);
    if (error == ERROR_OK)
        error = view_describe(view, &spot, row.path, row.length, true, &info->node);
    if (error != ERROR_OK)
        return error;
    info->path = row.path;
    info->path_length = row.length;
    return ERROR_OK;
}

// Finds the next owner above `after` in TABLE_EPHEMERAL.
static enum error next_owner(struct transaction *transaction, uint64_t after, uint64_t *owner)
{
    uint8_t key[8];
    struct row row;

    if (after == UINT64_MAX)
        return ERROR_MISSING;
    bytes_put_u64_be(key, after + 1);
    enum error error =
        table_seek(transaction, TABLE_EPHEMERAL, (struct bytes){key, sizeof key}, &row);
    if (error == ERROR_OK)
        *owner = bytes_get_u64_be(row.key.data);
    return error;
}

enum error view_places(struct view *view, uint64_t *after, uint32_t most, place_visit visit,
                       void *context, bool *more)
{
    struct place_info info;
    uint64_t owner;
    enum error error;

    *more = false;
    for (uint32_t i = 0; (error = next_owner(&view->transaction, *after, &owner)) == ERROR_OK;
         i++) {
        *more = i == most;
        if (*more)
            return ERROR_OK;
        error = view_place(view, owner, &info);
        *more = error == ERROR_OK && !visit(context, &info);
        if (*more || (error != ERROR_OK && error != ERROR_LOCK_LOST))
            return error;
        *after = owner;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// With format 18, a reader and a writer can both get the last number. The older entry is ahead.
static enum error look_at_twin(struct transaction *transaction, const struct spot *spot,
                               struct place_name twin, struct place_ahead *ahead)
{
    char name[PLACE_NAME_MAX];
    struct spot other;

    if (twin.number != PLACE_NUMBER_MAX || (twin.sort != PLACE_READER && twin.sort != PLACE_WRITER))
        return ERROR_OK;
    twin.sort = twin.sort == PLACE_READER ? PLACE_WRITER : PLACE_READER;
    size_t length = place_name_write(name, &twin);
    enum error error = tree_child(transaction, spot->parent, name, length, &other);
    if (error != ERROR_OK || other.node.czxid > spot->node.czxid)
        return error == ERROR_NO_NODE ? ERROR_OK : error;
    ahead->count++;
    ahead->number = twin.number;
    ahead->name_length = length;
    memcpy(ahead->name, name, length);
    return ERROR_OK;
}

enum error view_place_ahead(struct view *view, const char *path, size_t length, uint32_t most,
                            struct place_ahead *ahead)
{
    struct place_name place;
    struct spot spot;

    enum error error = tree_find(&view->transaction, path, length, &spot);
    if (error != ERROR_OK)
        return error;
    const char *name = (const char *)memrchr(path, '/', length) + 1;
    if (!place_name_read(name, length - (size_t)(name - path), &place))
        return ERROR_CORRUPT;
    error = line_look(&view->transaction, spot.parent, &place, most, ahead);
    return error != ERROR_OK ? error : look_at_twin(&view->transaction, &spot, place, ahead);
}

// ---- Entering ----------------------------------------------------------------------------------

struct entrance {
    struct tree *tree;
    const struct op *op;
    const struct stamp *stamp;
    struct spot line; // the queue's znode, or its deepest existing ancestor
    size_t reached;   // the length of that znode's path
    struct place_name place;
    char name[PLACE_NAME_MAX];
    size_t name_length;
};

static enum error check_path(const struct op *op, uint32_t format)
{
    enum error error = path_validate(op->path, op->path_length, format, NULL);

    if (error != ERROR_OK)
        return error;
    if (op->path_length == 1 || op->path_length + 1 + PLACE_NAME_MAX > ZNODE_PATH_MAX)
        return ERROR_BAD_PATH;
    return path_is_reserved(op->path, op->path_length) ? ERROR_NO_AUTH : ERROR_OK;
}

// Chooses the next number in the queue whose name is free.
static enum error choose_name(struct entrance *entrance)
{
    struct spot taken;
    enum error error = ERROR_OK;

    for (unsigned i = 0; i < TAKEN_MAX && error == ERROR_OK; i++) {
        entrance->place.number = (uint64_t)entrance->line.node.creates;
        if (line_is_past_counter(entrance->tree, &entrance->line.node))
            error = line_next_number(entrance->tree->transaction, entrance->line.node.id,
                                     &entrance->place.number);
        if (error != ERROR_OK)
            return error;
        entrance->name_length = place_name_write(entrance->name, &entrance->place);
        error = tree_child(entrance->tree->transaction, entrance->line.node.id, entrance->name,
                           entrance->name_length, &taken);
        if (error == ERROR_OK && entrance->line.node.creates < PLACE_NUMBER_MAX)
            entrance->line.node.creates++;
    }
    return error == ERROR_OK ? ERROR_NODE_EXISTS : error == ERROR_NO_NODE ? ERROR_OK : error;
}

// For an existing queue: chooses the name, checks that the entry may join, and applies `at_once`.
static enum error check_existing_queue(struct entrance *entrance)
{
    struct transaction *transaction = entrance->tree->transaction;
    const struct place_name *place = &entrance->place;
    uint64_t line = entrance->line.node.id;
    struct place_ahead ahead;

    enum error error = choose_name(entrance);
    if (error == ERROR_OK)
        error = line_admit(transaction, line, place);
    if (error == ERROR_OK)
        error = line_look(transaction, line, place, place->sort == PLACE_SLOT ? place->slots : 1,
                          &ahead);
    if (error != ERROR_OK)
        return error;
    return place_holds(place, &ahead) || !entrance->op->place.at_once ? ERROR_OK : ERROR_LOCK_HELD;
}

static enum error make_line(struct entrance *entrance)
{
    const struct op *op = entrance->op;
    const struct content content = {.kind = ZNODE_CONTAINER, .ttl_ms = op->place.retention_ms};
    struct spot line;

    enum error error =
        tree_make_ancestors(entrance->tree, &entrance->line, op->path, entrance->reached,
                            path_parent_length(op->path, op->path_length), entrance->stamp);
    if (error != ERROR_OK)
        return error;
    error = tree_insert(entrance->tree, &entrance->line, op->path, op->path_length, &content,
                        entrance->stamp, &line);
    entrance->line = line;
    entrance->reached = op->path_length;
    return error;
}

// Opens the entry's session with a short timeout. If the node fails before the client knows the
// token, the entry must not block the queue for long.
static enum error open_place_session(const struct entrance *entrance)
{
    struct session_op session = entrance->op->session;

    if (entrance->op->kind != ZNODE_EPHEMERAL)
        return ERROR_OK;
    if (session.timeout_ms > PLACE_WAITING_MS)
        session.timeout_ms = PLACE_WAITING_MS;
    return session_open(entrance->tree, &session, entrance->stamp);
}

static enum error make_place(struct entrance *entrance, struct op_result *result)
{
    const struct op *op = entrance->op;
    struct buffer *path = &entrance->tree->path;
    struct transaction *transaction = entrance->tree->transaction;
    bool owned = op->kind == ZNODE_EPHEMERAL;
    const struct content content = {.data = op->data,
                                    .length = op->data_length,
                                    .kind = op->kind,
                                    .owner = owned ? entrance->stamp->zxid : 0,
                                    .ttl_ms = op->ttl_ms,
                                    .place = true};
    struct spot place;

    buffer_clear(path);
    buffer_append(path, op->path, op->path_length);
    buffer_u8(path, '/');
    buffer_append(path, entrance->name, entrance->name_length);
    result->path = (const char *)path->data;
    result->path_length = path->length;
    enum error error = tree_insert(entrance->tree, &entrance->line, result->path,
                                   result->path_length, &content, entrance->stamp, &place);
    if (error != ERROR_OK)
        return error;
    result->flags |= RESULT_HAS_PATH | RESULT_HAS_STAT;
    result->stat = node_stat(&place.node);
    return owned ? session_own(transaction, &entrance->line, &place.node, result->path,
                               result->path_length, entrance->stamp->asker)
                 : owned_add(transaction, place.node.czxid, &entrance->line, &place.node,
                             result->path, result->path_length);
}

enum error place_enter(struct tree *tree, const struct op *op, const struct stamp *stamp,
                       struct op_result *result)
{
    struct entrance entrance = {.tree = tree,
                                .op = op,
                                .stamp = stamp,
                                .place = {.sort = op->place.sort, .slots = op->place.slots}};

    enum error error = check_path(op, tree->position->format);
    if (error != ERROR_OK)
        return error;
    error =
        tree_walk(tree->transaction, op->path, op->path_length, &entrance.line, &entrance.reached);
    bool missing = error == ERROR_NO_NODE;
    if (error != ERROR_OK && !missing)
        return error;
    error = acl_check(tree->transaction, entrance.line.node.acl, stamp->asker, op->path,
                      entrance.reached, PERMISSION_CREATE);
    if (error != ERROR_OK)
        return error;
    if (entrance.line.node.kind == ZNODE_EPHEMERAL || (entrance.line.node.flags & NODE_PLACE) != 0)
        return ERROR_NO_CHILDREN_FOR_EPHEMERALS;
    if (missing) {
        entrance.name_length = place_name_write(entrance.name, &entrance.place);
        error = principal_permits_path(stamp->asker, op->path, entrance.reached, op->path_length);
    } else {
        error = check_existing_queue(&entrance);
    }
    if (error == ERROR_OK)
        error = open_place_session(&entrance);
    if (error == ERROR_OK && missing)
        error = make_line(&entrance);
    return error != ERROR_OK ? error : make_place(&entrance, result);
}
