// SPDX-License-Identifier: Apache-2.0
// A session's record: proof, u32 timeout, u32 grace, u16 node, u64 boot, u64 counter, u64
// generation, u64 created, u32 ephemerals, u32 their work, u64 owner, u64 user, u8 length of the
// name, u8 length of the address, name, address.
#include "storage/state/session.h"

#include <string.h>

#include "base/assert.h"
#include "storage/state/access_rows.h"
#include "storage/state/sessions.h"

// ---- Rows --------------------------------------------------------------------------------------

struct bytes session_key(uint8_t key[SESSION_KEY_BYTES], uint64_t id)
{
    bytes_put_u64_be(key, id);
    return (struct bytes){.data = key, .length = SESSION_KEY_BYTES};
}

struct bytes ephemeral_key(uint8_t key[EPHEMERAL_KEY_BYTES], uint64_t session, uint64_t node)
{
    bytes_put_u64_be(key, session);
    bytes_put_u64_be(key + 8, node);
    return (struct bytes){.data = key, .length = EPHEMERAL_KEY_BYTES};
}

static void read_text(struct reader *reader, size_t length, size_t most, char *text)
{
    const uint8_t *bytes = reader_bytes(reader, length);

    if (length > most)
        reader_fail(reader);
    if (reader->failed)
        return;
    memcpy(text, bytes, length);
    text[length] = '\0';
}

enum error session_decode(struct bytes key, struct bytes value, struct session_info *info)
{
    struct reader reader;

    if (key.length != SESSION_KEY_BYTES || value.length < SESSION_RECORD_BYTES)
        return ERROR_CORRUPT;
    reader_init(&reader, value.data, value.length);
    info->id = bytes_get_u64_be(key.data);
    memcpy(info->proof, reader_bytes(&reader, SESSION_PROOF_BYTES), SESSION_PROOF_BYTES);
    info->timeout_ms = reader_u32(&reader);
    info->grace_ms = reader_u32(&reader);
    info->binding.node = reader_u16(&reader);
    info->binding.boot = reader_u64(&reader);
    info->binding.counter = reader_u64(&reader);
    info->generation = reader_u64(&reader);
    info->created_ms = reader_u64(&reader);
    info->ephemeral_count = reader_u32(&reader);
    info->work = reader_u32(&reader);
    info->owner = reader_u64(&reader);
    info->user = reader_u64(&reader);
    size_t name_length = reader_u8(&reader), address_length = reader_u8(&reader);
    read_text(&reader, name_length, SESSION_NAME_MAX, info->name);
    read_text(&reader, address_length, SESSION_ADDRESS_MAX, info->address);
    return reader_done(&reader) ? ERROR_OK : ERROR_CORRUPT;
}

enum error session_read(struct transaction *transaction, uint64_t id, struct session_info *info)
{
    uint8_t bytes[SESSION_KEY_BYTES];
    struct bytes key = session_key(bytes, id), value;

    enum error error = table_get(transaction, TABLE_SESSION, key, &value);
    if (error != ERROR_OK)
        return error == ERROR_MISSING ? ERROR_SESSION_EXPIRED : error;
    return session_decode(key, value, info);
}

static enum error session_write(struct transaction *transaction, const struct session_info *info)
{
    size_t name_length = strlen(info->name), address_length = strlen(info->address);
    uint8_t key[SESSION_KEY_BYTES], at[SESSION_RECORD_MAX];

    transaction_changes_id(transaction, info->id);
    memcpy(at, info->proof, SESSION_PROOF_BYTES);
    bytes_put_u32(at + 32, info->timeout_ms);
    bytes_put_u32(at + 36, info->grace_ms);
    bytes_put_u16(at + 40, info->binding.node);
    bytes_put_u64(at + 42, info->binding.boot);
    bytes_put_u64(at + 50, info->binding.counter);
    bytes_put_u64(at + 58, info->generation);
    bytes_put_u64(at + 66, info->created_ms);
    bytes_put_u32(at + 74, info->ephemeral_count);
    bytes_put_u32(at + 78, info->work);
    bytes_put_u64(at + 82, info->owner);
    bytes_put_u64(at + 90, info->user);
    at[98] = (uint8_t)name_length;
    at[99] = (uint8_t)address_length;
    memcpy(at + SESSION_RECORD_BYTES, info->name, name_length);
    memcpy(at + SESSION_RECORD_BYTES + name_length, info->address, address_length);
    return table_put(transaction, TABLE_SESSION, session_key(key, info->id),
                     (struct bytes){at, SESSION_RECORD_BYTES + name_length + address_length});
}

bool ephemeral_row_plausible(struct bytes key, struct bytes value)
{
    return key.length == EPHEMERAL_KEY_BYTES && value.length >= ANCESTORS_BYTES + 2 &&
           value.length <= ANCESTORS_BYTES + ZNODE_PATH_MAX &&
           ((const char *)value.data)[ANCESTORS_BYTES] == '/';
}

bool session_belongs(const struct session_info *info, const struct principal *principal)
{
    return info->owner == 0 || principal->requester.kind == REQUESTER_ROOT ||
           info->owner == principal_owner(principal);
}

enum error session_check(struct transaction *transaction, const struct command *command,
                         const struct principal *principal)
{
    struct session_info info;

    enum error error = session_read(transaction, command->actor, &info);
    if (error != ERROR_OK)
        return error;
    if (memcmp(info.proof, command->proof, SESSION_PROOF_BYTES) != 0 ||
        !session_belongs(&info, principal))
        return ERROR_SESSION_DENIED;
    return command->tenure == 0 || command->tenure == info.generation + 1 ? ERROR_OK
                                                                          : ERROR_SESSION_EXPIRED;
}

// ---- What a session owns -----------------------------------------------------------------------

enum error session_admit(struct transaction *transaction, uint64_t id, uint32_t work, uint32_t most)
{
    struct session_info info;

    if (most == 0)
        return ERROR_OK;
    enum error error = session_read(transaction, id, &info);
    if (error != ERROR_OK)
        return error;
    return (uint64_t)info.work + work > most ? ERROR_TOO_MANY_NODES : ERROR_OK;
}

// Adds to the session's counters. Also records `user` in the session, unless it is 0.
static enum error count(struct transaction *transaction, uint64_t id, uint32_t nodes, uint32_t work,
                        uint64_t user)
{
    struct session_info info;

    enum error error = session_read(transaction, id, &info);
    if (error != ERROR_OK)
        return error == ERROR_SESSION_EXPIRED ? ERROR_CORRUPT : error;
    info.ephemeral_count += nodes;
    info.work += work;
    info.user = user != 0 ? user : info.user;
    return session_write(transaction, &info);
}

enum error session_count(struct transaction *transaction, uint64_t id, uint32_t nodes,
                         uint32_t work)
{
    return count(transaction, id, nodes, work, 0);
}

// Znodes never move, so the ids of the ancestors stay valid as long as the znode exists.
enum error owned_add(struct transaction *transaction, uint64_t owner, const struct spot *parent,
                     const struct node *node, const char *path, size_t length)
{
    uint8_t key[EPHEMERAL_KEY_BYTES];
    struct buffer row = {0};

    buffer_u64(&row, parent->parent);
    buffer_u64(&row, parent->node.id);
    buffer_append(&row, path, length);
    enum error error = table_put(transaction, TABLE_EPHEMERAL, ephemeral_key(key, owner, node->id),
                                 (struct bytes){row.data, row.length});
    buffer_deinit(&row);
    return error;
}

enum error owned_remove(struct transaction *transaction, uint64_t owner, uint64_t node)
{
    uint8_t key[EPHEMERAL_KEY_BYTES];

    enum error error = table_remove(transaction, TABLE_EPHEMERAL, ephemeral_key(key, owner, node));
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

enum error session_own(struct transaction *transaction, const struct spot *parent,
                       const struct node *node, const char *path, size_t length,
                       const struct principal *principal)
{
    enum error error = owned_add(transaction, node->owner, parent, node, path, length);
    uint32_t work = node_work(node->data_length) + path_stems(path, length);

    return error != ERROR_OK ? error
                             : count(transaction, node->owner, 1, work, principal->requester.user);
}

enum error session_disown(struct transaction *transaction, const struct node *node,
                          const char *path, size_t length)
{
    enum error error = owned_remove(transaction, node->owner, node->id);
    uint32_t work = node_work(node->data_length) + path_stems(path, length);

    return error != ERROR_OK ? error : session_count(transaction, node->owner, UINT32_MAX, -work);
}

enum error owned_after(struct transaction *transaction, uint64_t owner, uint64_t node,
                       struct owned_row *row)
{
    uint8_t key[EPHEMERAL_KEY_BYTES];
    struct row found;

    enum error error =
        table_seek(transaction, TABLE_EPHEMERAL, ephemeral_key(key, owner, node + 1), &found);
    if (error != ERROR_OK)
        return error;
    const uint8_t *value = found.value.data;
    *row = (struct owned_row){.owner = bytes_get_u64_be(found.key.data),
                              .grandparent = bytes_get_u64(value),
                              .parent = bytes_get_u64(value + 8),
                              .node = bytes_get_u64_be((const uint8_t *)found.key.data + 8),
                              .path = (const char *)value + ANCESTORS_BYTES,
                              .length = found.value.length - ANCESTORS_BYTES};
    return ERROR_OK;
}

enum error owned_first(struct transaction *transaction, uint64_t owner, struct owned_row *row)
{
    enum error error = owned_after(transaction, owner, 0, row);

    return error == ERROR_OK && row->owner != owner ? ERROR_MISSING : error;
}

// Removes the row of the session's first ephemeral, and copies its path to *path. Returns MISSING
// if there is none.
static enum error take_ephemeral(struct transaction *transaction, uint64_t session,
                                 struct owned_row *owned, struct buffer *path)
{
    enum error error = owned_first(transaction, session, owned);

    if (error != ERROR_OK)
        return error;
    buffer_clear(path);
    buffer_append(path, owned->path, owned->length);
    return owned_remove(transaction, session, owned->node);
}

static enum error remove_ephemeral(struct tree *tree, const struct owned_row *owned,
                                   const struct stamp *stamp)
{
    const char *path = (const char *)tree->path.data;
    size_t length = tree->path.length;
    const char *name = (const char *)memrchr(path, '/', length) + 1;
    struct spot parent, spot;

    enum error error =
        tree_child(tree->transaction, owned->parent, name, length - (size_t)(name - path), &spot);
    if (error == ERROR_OK)
        error = tree_parent(tree->transaction, owned->grandparent, path, length, &parent);
    if (error == ERROR_OK && (spot.node.id != owned->node || parent.node.id != owned->parent))
        error = ERROR_CORRUPT;
    if (error != ERROR_OK)
        return error == ERROR_NO_NODE ? ERROR_CORRUPT : error;
    return tree_remove(tree, &parent, &spot, path, length, stamp);
}

// Removes the session and all its ephemerals, at one zxid.
static enum error close_session(struct tree *tree, uint64_t id, const struct stamp *stamp,
                                struct op_result *result)
{
    uint8_t key[SESSION_KEY_BYTES];
    enum error error;
    struct owned_row owned;

    transaction_changes_id(tree->transaction, id);
    while ((error = take_ephemeral(tree->transaction, id, &owned, &tree->path)) == ERROR_OK) {
        error = remove_ephemeral(tree, &owned, stamp);
        if (error != ERROR_OK)
            return error;
        result->deleted++;
    }
    if (error == ERROR_MISSING)
        error = table_remove(tree->transaction, TABLE_SESSION, session_key(key, id));
    if (error != ERROR_OK || tree->position->session_count == 0)
        return error == ERROR_OK || error == ERROR_MISSING ? ERROR_CORRUPT : error;
    tree->position->session_count--;
    return ERROR_OK;
}

// ---- Operations --------------------------------------------------------------------------------

enum error session_open(struct tree *tree, const struct session_op *op, const struct stamp *stamp)
{
    struct session_info info = {
        .id = stamp->zxid,
        .timeout_ms = op->timeout_ms,
        .grace_ms = op->grace_ms,
        .binding = op->binding,
        .created_ms = stamp->time_ms,
        .owner = principal_owner(stamp->principal),
    };

    if (stamp->principal->requester.kind != REQUESTER_ANONYMOUS &&
        !principal_writes(stamp->principal))
        return principal_refusal(stamp->principal);

    if (op->timeout_ms < SESSION_TIMEOUT_MIN_MS || op->timeout_ms > SESSION_TIMEOUT_MAX_MS)
        return ERROR_BAD_ARGUMENTS;
    if (tree->position->session_count >= SESSIONS_MAX)
        return ERROR_SESSIONS_FULL;
    memcpy(info.proof, op->proof, SESSION_PROOF_BYTES);
    if (op->name_length > 0)
        memcpy(info.name, op->name, op->name_length);
    if (op->address_length > 0)
        memcpy(info.address, op->address, op->address_length);
    tree->position->session_count++;
    return session_write(tree->transaction, &info);
}

// ZooKeeper clients take over their session before they authenticate. So check that the session's
// user still exists: a deleted user could otherwise keep its locks by reconnecting.
static enum error bind_session(struct tree *tree, const struct session_op *op,
                               struct session_info *info)
{
    struct user user;

    enum error error = info->user != 0 ? user_read(tree->transaction, info->user, &user) : ERROR_OK;
    if (error != ERROR_OK)
        return error == ERROR_NOT_FOUND ? ERROR_SESSION_DENIED : error;
    info->binding = op->binding;
    info->grace_ms = op->grace_ms;
    info->generation++;
    return session_write(tree->transaction, info);
}

static enum error extend_session(struct tree *tree, const struct session_op *op,
                                 struct session_info *info)
{
    if (op->timeout_ms < SESSION_TIMEOUT_MIN_MS || op->timeout_ms > SESSION_TIMEOUT_MAX_MS)
        return ERROR_BAD_ARGUMENTS;
    info->timeout_ms = op->timeout_ms;
    info->generation++; // cancels an expiry proposed under the old timeout
    return session_write(tree->transaction, info);
}

// Only the session itself or an operator may close it.
static enum error check_closer(const struct session_op *op, const struct stamp *stamp)
{
    return stamp->actor == op->id || principal_operates(stamp->principal)
               ? ERROR_OK
               : principal_refusal(stamp->principal);
}

static bool same_binding(const struct session_binding *a, const struct session_binding *b)
{
    return a->node == b->node && a->boot == b->boot && a->counter == b->counter;
}

// Whether the session still has the generation or binding that a conditional operation names. An
// expiry must also have been proposed by the leader that it names.
static bool still_applies(const struct op *op, const struct session_info *info,
                          const struct stamp *stamp)
{
    if (op->type == OP_SESSION_EXPIRE)
        return op->session.generation == info->generation &&
               ballot_compare(op->session.leader, stamp->ballot) == 0;
    if (op->type == OP_SESSION_UNBIND_CLOSE || op->type == OP_SESSION_EXTEND)
        return info->binding.node != 0 && same_binding(&op->session.binding, &info->binding);
    return true;
}

enum error session_execute(struct tree *tree, const struct op *op, const struct stamp *stamp,
                           struct op_result *result)
{
    struct session_info info;

    if (op->type == OP_SESSION_OPEN)
        return session_open(tree, &op->session, stamp);
    enum error error = session_read(tree->transaction, op->session.id, &info);
    bool conditional = op->type == OP_SESSION_EXPIRE || op->type == OP_SESSION_UNBIND_CLOSE ||
                       op->type == OP_SESSION_EXTEND;
    if ((error == ERROR_SESSION_EXPIRED && conditional) ||
        (error == ERROR_OK && !still_applies(op, &info, stamp))) {
        result->flags |= RESULT_NO_EFFECT;
        return ERROR_OK;
    }
    if (error != ERROR_OK)
        return error;
    if (op->type == OP_SESSION_BIND)
        return bind_session(tree, &op->session, &info);
    if (op->type == OP_SESSION_EXTEND)
        return extend_session(tree, &op->session, &info);
    if (op->type == OP_SESSION_CLOSE)
        error = check_closer(&op->session, stamp);
    if (error != ERROR_OK)
        return error;
    return close_session(tree, op->session.id, stamp, result);
}
