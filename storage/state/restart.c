// SPDX-License-Identifier: Apache-2.0
// One transaction removes everything. It empties a table by removing its first row repeatedly.
#include "storage/state/restart.h"

#include <string.h>

#include "base/assert.h"
#include "storage/state/access_rows.h"
#include "storage/state/operations/operations.h"
#include "storage/state/sessions.h"
#include "storage/state/state_internal.h"

enum { ZXIDS_PER_SECOND_LOG2 = 20, ZXIDS_APART_LOG2 = 32 };

uint64_t restart_zxid(uint64_t zxid, uint64_t wall_ms)
{
    uint64_t by_clock = (wall_ms << ZXIDS_PER_SECOND_LOG2) / 1000;

    return by_clock > zxid ? by_clock : zxid + (1ull << ZXIDS_APART_LOG2);
}

// Returns MISSING if no session is left.
static enum error end_first_session(struct state *state, const struct stamp *stamp)
{
    struct op_result result = {0};
    struct row row;
    enum error error = table_first(&state->writer, TABLE_SESSION, &row);

    if (error != ERROR_OK)
        return error;
    struct op op = {.type = OP_SESSION_CLOSE, .session.id = bytes_get_u64_be(row.key.data)};
    error = session_execute(&state->tree, &op, stamp, &result);
    if (error == ERROR_OK)
        error = tree_settle(&state->tree);
    tree_forget(&state->tree);
    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

// Deletes the first lock entry without a session; call it after all sessions have ended. Returns
// MISSING if none is left.
static enum error end_first_entry(struct state *state, const struct stamp *stamp)
{
    struct buffer path = {0};
    struct op_result result;
    struct owned_row owned;
    struct row row;

    enum error error = table_first(&state->writer, TABLE_EPHEMERAL, &row);
    if (error == ERROR_OK)
        error = owned_first(&state->writer, bytes_get_u64_be(row.key.data), &owned);
    if (error != ERROR_OK)
        return error;
    buffer_append(&path, owned.path, owned.length);
    struct op op = {.type = OP_DELETE,
                    .path = (const char *)path.data,
                    .path_length = path.length,
                    .version = -1};
    error = operation_execute(&state->tree, &op, stamp, &result);
    if (error == ERROR_OK)
        error = tree_settle(&state->tree);
    tree_forget(&state->tree);
    buffer_deinit(&path);
    return error == ERROR_OK || operation_error_is_fatal(error) ? error : ERROR_CORRUPT;
}

static enum error end_sessions(struct state *state, uint64_t *ended)
{
    static const struct principal root = {.requester.kind = REQUESTER_ROOT};
    struct stamp stamp = {.principal = &root,
                          .zxid = state->position.zxid,
                          .time_ms = state->position.wall_ms,
                          .log_time_us = state->position.log_time_us};
    enum error error;

    for (*ended = 0; (error = end_first_session(state, &stamp)) == ERROR_OK; (*ended)++)
        continue;
    while (error == ERROR_MISSING && (error = end_first_entry(state, &stamp)) == ERROR_OK)
        error = ERROR_MISSING;
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static enum error empty_table(struct transaction *transaction, enum table table)
{
    uint8_t key[TABLE_KEY_MAX];
    struct row row;
    enum error error;

    while ((error = table_first(transaction, table, &row)) == ERROR_OK) {
        memcpy(key, row.key.data, row.key.length);
        error = table_remove(transaction, table, (struct bytes){key, row.key.length});
        if (error != ERROR_OK)
            return error;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// Updates the position's digest and size after a change that did not come from the log.
static void note_rows(struct state *state)
{
    state->position.digest = state->writer.digest;
    state->position.data_bytes = state->writer.bytes;
}

static enum error reset_for_new_cluster(struct state *state, uint64_t *sessions)
{
    struct state_position *position = &state->position;
    enum error error = end_sessions(state, sessions);

    if (error == ERROR_OK)
        error = empty_table(&state->writer, TABLE_HISTORY);
    if (error == ERROR_OK)
        error = empty_table(&state->writer, TABLE_ORIGIN);
    if (error == ERROR_OK)
        error = empty_table(&state->writer, TABLE_MEMBER);
    position->history_start = position->bootstrapped = position->zxid;
    position->history_zxids = position->history_bytes = 0;
    position->access_zxid = position->zxid;
    note_rows(state);
    return error;
}

enum error state_drop_tokens(struct state *state)
{
    enum error error = state_begin(state);

    if (error != ERROR_OK)
        return error;
    error = tokens_remove_all(&state->writer);
    note_rows(state);
    if (error == ERROR_OK)
        return state_commit(state);
    state_abort(state);
    return error;
}

enum error state_restart(struct state *state, uint64_t zxid, const struct paxos_members *members,
                         uint64_t *sessions)
{
    ASSERT(zxid > state->position.zxid);
    enum error error = state_begin(state);
    if (error != ERROR_OK)
        return error;
    state->position.zxid = zxid;
    state->position.members = *members;
    error = reset_for_new_cluster(state, sessions);
    if (error == ERROR_OK)
        return state_commit(state);
    state_abort(state);
    return error;
}
