// SPDX-License-Identifier: Apache-2.0
// Executes decided entries. Skips duplicates (by origin and by idempotency key), runs each command
// atomically at one zxid, and builds its result.
#include <string.h>

#include "base/assert.h"
#include "storage/state/access_rows.h"
#include "storage/state/acl_rows.h"
#include "storage/state/operations/erase.h"
#include "storage/state/keys.h"
#include "storage/state/state_internal.h"
#include "storage/state/lock_queue.h"
#include "storage/state/member_rows.h"
#include "storage/state/operations/operations.h"
#include "storage/state/origins.h"
#include "storage/state/past.h"
#include "storage/state/quota_rows.h"
#include "storage/state/sessions.h"

enum {
    REAPED_PER_ENTRY = 16,
    // More than one, so that expired keys go faster than new ones come.
    REAPED_PER_KEYED_COMMAND = 2,
};

// ---- One command -------------------------------------------------------------------------------

// Whether the operation uses up a zxid. Changes of members do not, because clients do not watch
// them.
static bool has_changed(const struct op_result *done)
{
    if (op_subject(done->type) == ON_MEMBER)
        return false;
    if (done->type == OP_DELETE_TREE)
        return done->deleted > 0;
    return done->type != OP_CHECK && (done->flags & RESULT_NO_EFFECT) == 0;
}

static bool is_too_much(const struct state *state, const struct command *command)
{
    return command->work_max != 0 && state->tree.work > command->work_max;
}

// Executes the ops in order until one fails; their results go to state->results.
static enum error run_ops(struct state *state, struct command command, const struct stamp *stamp,
                          struct result *result, struct op_result *failed)
{
    struct op_result op_result;
    struct op op;
    bool changed = false;

    buffer_clear(&state->results);
    for (uint32_t i = 0; i < command.op_count; i++) {
        command_next_op(&command, &op);
        state->tree.quotas.op = i;
        enum error error = operation_execute(&state->tree, &op, stamp, &op_result);
        if (operation_error_is_fatal(error))
            return error;
        if (error == ERROR_OK && command.op_count > 1 && is_too_much(state, &command)) {
            error = ERROR_TOO_MANY_NODES;
            op_result = (struct op_result){.type = op.type, .error = ERROR_TOO_MANY_NODES};
        }
        if (error != ERROR_OK) {
            result->error = (uint8_t)error;
            result->failed_op = i;
            *failed = op_result;
            return ERROR_OK;
        }
        changed |= has_changed(&op_result);
        state->members_changed |= op_subject(op.type) == ON_MEMBER;
        result_encode_op(&state->results, &op_result);
    }
    if (changed)
        result->zxid = stamp->zxid;
    return ERROR_OK;
}

// Like run_ops. With format 19, quotas are checked only at the end of a multi. A single operation
// either grows or shrinks a subtree, so checking it before it writes gives the same answer.
static enum error run_within_quotas(struct state *state, const struct command *command,
                                    const struct stamp *stamp, struct result *result,
                                    struct op_result *failed)
{
    state->tree.quotas.deferred = state->position.format >= FORMAT_19 && command->op_count > 1;
    enum error error = run_ops(state, *command, stamp, result, failed);
    uint32_t exceeding = quota_judge(&state->tree);

    if (error == ERROR_OK && result->error == ERROR_OK && exceeding != UINT32_MAX) {
        result->error = ERROR_QUOTA_EXCEEDED;
        result->failed_op = exceeding;
        result->zxid = state->position.zxid;
        *failed = (struct op_result){.error = ERROR_QUOTA_EXCEEDED};
    }
    return error;
}

// Reads the stat for a failed precondition again, after the rollback. In a multi, the failing op
// may have seen changes of earlier ops that were rolled back.
static enum error refresh_stat(struct state *state, const struct op *op, struct op_result *failed)
{
    struct spot spot;

    if ((failed->flags & RESULT_HAS_STAT) == 0)
        return ERROR_OK;
    enum error error = tree_find(&state->writer, op->path, op->path_length, &spot);
    if (error == ERROR_OK)
        error = acl_check(&state->writer, spot.node.acl, &state->principal, op->path,
                          op->path_length, PERMISSION_READ);
    if (error == ERROR_OK)
        failed->stat = node_stat(&spot.node);
    else
        failed->flags = (uint8_t)(failed->flags & ~RESULT_HAS_STAT);
    return operation_error_is_fatal(error) ? error : ERROR_OK;
}

// Writes the op results as ZooKeeper does: OK before the failing op, then its error, then
// RUNTIME_INCONSISTENCY.
static enum error write_failure(struct state *state, struct command command, uint32_t failed_op,
                                struct op_result *failed)
{
    struct op op;

    buffer_clear(&state->results);
    for (uint32_t i = 0; i < command.op_count; i++) {
        command_next_op(&command, &op);
        struct op_result op_result = {.type = op.type};
        if (i > failed_op)
            op_result.error = ERROR_RUNTIME_INCONSISTENCY;
        if (i == failed_op) {
            enum error error = refresh_stat(state, &op, failed);
            if (error != ERROR_OK)
                return error;
            op_result = *failed;
            op_result.type = op.type;
            op_result.flags &= RESULT_HAS_STAT;
        }
        result_encode_op(&state->results, &op_result);
    }
    return ERROR_OK;
}

static struct blob *encode_result(struct state *state, const struct result *result)
{
    struct buffer *header = &state->row;
    const struct buffer *ops = &state->results;

    buffer_clear(header);
    result_encode_begin(header, result);
    struct blob *blob = blob_new(header->length + ops->length);
    memcpy(blob->data, header->data, header->length);
    if (ops->length > 0)
        memcpy(blob->data + header->length, ops->data, ops->length);
    return blob;
}

// Records which session was opened, bound or closed. Such an op is never part of a multi.
static void note_session(struct state *state, struct command command, const struct result *result)
{
    struct op op;

    command_next_op(&command, &op);
    if (op.type == OP_SESSION_OPEN || (op.type == OP_ENTER && op.kind == ZNODE_EPHEMERAL))
        buffer_u64(&state->sessions, result->zxid);
    else if (op_subject(op.type) == ON_SESSION)
        buffer_u64(&state->sessions, op.session.id);
    if (op.type == OP_ENTER && op.kind == ZNODE_EPHEMERAL)
        buffer_u64(&state->bound, result->zxid);
    else if (op.type == OP_SESSION_BIND && op.session.binding.counter != 0)
        buffer_u64(&state->bound, op.session.id);
}

static enum error repeat_failure(struct state *state, const struct command *command,
                                 const struct failed_run *known, struct result *result)
{
    struct op_result failed = known->result;

    result->error = known->error;
    result->failed_op = known->op;
    return write_failure(state, *command, known->op, &failed);
}

// A failed command needs a rollback only if it has several ops (see operations.h), or if a quota
// can refuse it.
static enum error run(struct state *state, const struct command *command, struct result *result,
                      const struct entry *entry)
{
    struct stamp stamp = {
        .zxid = state->position.zxid + 1,
        .time_ms = entry->wall_ms,
        .log_time_us = entry->log_time_us,
        .actor = command->proof != NULL ? command->actor : 0,
        .work_max = command->work_max,
        .ballot = entry->origin,
        .principal = &state->principal,
    };
    struct state_position before = state->position;
    bool undoable = command->op_count > 1 || state->position.quota_count > 0;
    const struct failed_run *known = redo_next_run(&state->redo);
    struct op_result failed;

    if (known != NULL)
        return repeat_failure(state, command, known, result);
    state->tree.work = 0;
    state->tree.changes.zxid = stamp.zxid;
    state->tree.changes.user = state->principal.name;
    if (undoable)
        transaction_mark(&state->writer);
    enum error error = run_within_quotas(state, command, &stamp, result, &failed);
    if (error != ERROR_OK)
        return error;
    if (result->error == ERROR_OK) {
        if (undoable)
            transaction_release(&state->writer);
        state->position.zxid = result->zxid;
        if (result->zxid == stamp.zxid)
            note_session(state, *command, result);
        error = tree_settle(&state->tree);
        if (error == ERROR_OK)
            error = past_settle(&state->tree);
        return error != ERROR_OK ? error
                                 : history_keep(&state->writer, &state->position,
                                                &state->tree.changes, result->zxid, stamp.time_ms);
    }
    if (undoable && state->writer.undo_lost) {
        redo_note_failure(
            &state->redo,
            (struct failed_run){.error = result->error, .op = result->failed_op, .result = failed});
        return MUST_REDO;
    }
    tree_forget(&state->tree);
    state->position = before;
    error = undoable ? transaction_rollback(&state->writer) : ERROR_OK;
    return error != ERROR_OK ? error : write_failure(state, *command, result->failed_op, &failed);
}

// Whether the outcome of a command is stored under its Idempotency-Key. This follows the HTTP
// status, which never changes. The exceptions are temporary conflicts (a member has just become a
// voter, or other clients have the lock): a retry must see the current state.
static bool is_kept(enum error error)
{
    int status = error_entry(error)->status;

    if (error == ERROR_QUORUM_AT_RISK || error == ERROR_LOCK_HELD || error == ERROR_LOCK_DIFFERS)
        return false;
    return (status >= 200 && status < 300) || status == 404 || status == 409 || status == 412;
}

// Builds the result of a command that fails before its first op.
static struct blob *refuse(struct state *state, struct result *result, enum error error)
{
    result->error = (uint8_t)error;
    result->op_count = 0;
    buffer_clear(&state->results);
    return encode_result(state, result);
}

// Checks the idempotency key. Returns ERROR_OK if *blob already has the result, or MISSING if the
// command must be executed.
static enum error admit(struct state *state, const struct command *command,
                        const struct entry *entry, struct result *result, struct blob **blob)
{
    if (command->key == NULL)
        return ERROR_MISSING;
    enum error error = keys_reap(state, entry->log_time_us, REAPED_PER_KEYED_COMMAND);
    if (error == ERROR_OK)
        error = keys_admit(state, command, entry->log_time_us, blob);
    if (error != ERROR_KEY_REUSED && error != ERROR_KEYS_FULL)
        return error;
    *blob = refuse(state, result, error);
    return ERROR_OK;
}

// Looks up the requester. Skips the lookup if the previous command had the same one, and no user or
// token has changed since. Errors: UNAUTHENTICATED.
static enum error identify(struct state *state, const struct requester *requester)
{
    const struct requester *last = &state->principal.requester;
    bool same = requester->kind == last->kind && requester->user == last->user &&
                requester->token == last->token && requester->credential == last->credential &&
                state->auth_zxid == state->position.access_zxid;

    state->principal.requester = *requester; // its address, digests and proven names can differ
    if (same)
        return ERROR_OK;
    enum error error = principal_read(&state->writer, requester, &state->principal);
    state->auth_zxid = error == ERROR_OK ? state->position.access_zxid : UINT64_MAX;
    return error;
}

static enum error check_actor(struct state *state, const struct command *command)
{
    return command->proof == NULL ? ERROR_OK
                                  : session_check(&state->writer, command, &state->principal);
}

static enum error check_fence(struct state *state, const struct command *command)
{
    enum error error = ERROR_OK;
    struct owned_row row;
    struct spot spot;

    for (unsigned i = 0; i < command->fence_count && error == ERROR_OK; i++)
        error = lock_entry_find(&state->writer, command->fence[i], &spot, &row);
    return error;
}

static enum error execute_command(struct state *state, const struct entry *entry,
                                  const uint8_t *data, size_t length, struct blob **blob)
{
    struct command command;

    // No node submits a command that is too new (replica_submit).
    if (command_decode(data, length, &command) != ERROR_OK ||
        command.format > state->position.format)
        return ERROR_CORRUPT;
    struct result result = {.multi = command.multi,
                            .zxid = state->position.zxid,
                            .failed_op = UINT32_MAX,
                            .op_count = command.op_count};
    enum error identified = identify(state, &command.requester);
    if (identified == ERROR_UNAUTHENTICATED)
        *blob = refuse(state, &result, identified);
    if (identified != ERROR_OK)
        return identified == ERROR_UNAUTHENTICATED ? ERROR_OK : identified;
    enum error actor = check_actor(state, &command);
    if (operation_error_is_fatal(actor))
        return actor;
    // A request can be repeated after its session has ended, and still gets the stored outcome.
    enum error error = actor == ERROR_SESSION_DENIED ? ERROR_MISSING
                                                     : admit(state, &command, entry, &result, blob);
    if (error != ERROR_MISSING)
        return error;
    if (actor == ERROR_OK)
        actor = check_fence(state, &command);
    if (operation_error_is_fatal(actor))
        return actor;
    if (actor != ERROR_OK) {
        *blob = refuse(state, &result, actor);
        return ERROR_OK;
    }
    error = run(state, &command, &result, entry);
    if (error != ERROR_OK)
        return error;
    *blob = encode_result(state, &result);
    bool kept = is_kept(result.error) && (result.error == ERROR_OK || !command.tries);
    if (command.key != NULL && kept && !erase_is_unfinished(*blob)) {
        error = keys_keep(state, &command, entry->log_time_us, *blob);
        if (error != ERROR_OK)
            blob_unref(*blob);
    }
    return error;
}

// ---- Entries -----------------------------------------------------------------------------------

static void deliver(struct delivery *delivery, const struct origin *origin, struct blob *result)
{
    if (delivery->reached++ < delivery->done || delivery->receive == NULL)
        return;
    delivery->done++;
    delivery->receive(delivery->context, origin, result);
}

// Skips the commands of a node that has left, even if it left with the previous command, and stores
// no progress for it.
static enum error execute_part(struct state *state, const struct entry *entry,
                               struct batch_part *part, struct delivery *delivery)
{
    struct origin origin = part->origin;
    struct progress progress;
    const uint8_t *data;
    size_t length;
    bool left;

    enum error error = origin_read(&state->writer, origin.node, &progress);
    if (error == ERROR_OK)
        error = member_has_left(&state->writer, origin.node, &left);
    if (error != ERROR_OK)
        return error;
    struct progress before = progress;
    if (origin.boot > progress.boot)
        progress = (struct progress){.boot = origin.boot};
    while ((error = batch_next_command(part, &data, &length)) == ERROR_OK) {
        struct blob *result = NULL;
        if (!left && origin.boot == progress.boot && origin.sequence == progress.next) {
            error = execute_command(state, entry, data, length, &result);
            if (error == ERROR_OK && state->members_changed)
                error = member_has_left(&state->writer, origin.node, &left);
            if (error != ERROR_OK)
                return error;
            progress.next++;
        }
        deliver(delivery, &origin, result);
        blob_unref(result);
        origin.sequence++;
    }
    if (error != ERROR_MISSING)
        return ERROR_CORRUPT;
    if (left || (progress.boot == before.boot && progress.next == before.next))
        return ERROR_OK;
    return origin_write(&state->writer, origin.node, &progress);
}

// ---- Entries -----------------------------------------------------------------------------------

static enum error execute_batch(struct state *state, const struct entry *entry,
                                struct delivery *delivery)
{
    struct batch_part part;
    struct reader parts;

    if (batch_open(entry->value->data, entry->value->length, &parts) != ERROR_OK)
        return ERROR_CORRUPT;
    // The format only rises. A leader that has not executed the switch yet still names the old one.
    if (batch_format(entry->value->data) > state->position.format) {
        state->position.format = batch_format(entry->value->data);
        state->members_changed = true; // struct members has the format
    }
    enum error error = keys_reap(state, entry->log_time_us, REAPED_PER_ENTRY);
    if (error != ERROR_OK)
        return error;
    while ((error = batch_next_part(&parts, &part)) == ERROR_OK) {
        error = execute_part(state, entry, &part, delivery);
        if (error != ERROR_OK)
            return error;
    }
    return error == ERROR_MISSING ? history_trim(&state->writer, &state->position) : ERROR_CORRUPT;
}

// Executes the last entry of an epoch. The voters that it names decide the next slot.
static enum error change_members(struct state *state, const struct entry *entry)
{
    struct paxos_members *members = &state->position.members;

    if (entry->epoch != members->epoch ||
        !paxos_members_read(entry->value->data, entry->value->length, members))
        return ERROR_CORRUPT;
    members->epoch++;
    state->members_changed = true;
    return ERROR_OK;
}

enum error execute_entry(struct state *state, const struct entry *entry, struct delivery *delivery)
{
    struct state_position *position = &state->position;
    enum error error = ERROR_OK;

    ASSERT(state->writer.handle != NULL);
    buffer_clear(&state->bound);
    if (entry->slot != position->applied + 1 || !hash128_equal(entry->prev_hash, position->hash))
        return ERROR_CORRUPT;
    buffer_clear(&state->writer.changed_ids);
    if (entry->type == ENTRY_BATCH)
        error = execute_batch(state, entry, delivery);
    else if (entry->type == ENTRY_MEMBERS)
        error = change_members(state, entry);
    else if (entry->type != ENTRY_LEADER_START)
        error = ERROR_CORRUPT;
    if (error != ERROR_OK)
        return error;
    position->applied = entry->slot;
    position->hash = entry->hash;
    position->ballot = entry->origin;
    position->log_time_us = entry->log_time_us;
    position->wall_ms = entry->wall_ms;
    position->digest = state->writer.digest;
    position->data_bytes = state->writer.bytes;
    return ERROR_OK;
}
