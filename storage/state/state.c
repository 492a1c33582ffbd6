// SPDX-License-Identifier: Apache-2.0
// Opening, transactions and loading of the state. Execution is in execute.c.
#include "storage/state/state.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/state/access_rows.h"
#include "storage/state/acl_rows.h"
#include "storage/state/former_lists.h"
#include "storage/state/keys.h"
#include "storage/state/member_rows.h"
#include "storage/state/past.h"
#include "storage/state/quota_rows.h"
#include "storage/state/unfinished_rows.h"
#include "storage/state/position.h"
#include "storage/state/sessions.h"
#include "storage/state/state_internal.h"

enum {
    LOAD_COMMIT_BYTES = 4 << 20, // per transaction of a load; pages can move only between two
    UNDO_BYTES = 2 << 20,
    // A transaction is large with this many changed rows, each of which may copy a page, or with
    // this many bytes of entries.
    LARGE_ROWS = 2048,
    LARGE_BYTES = 2 << 20,
};

// ---- Open and close ----------------------------------------------------------------------------

static struct state *state_new(struct tables *tables)
{
    struct state *state = memory_zalloc(sizeof *state);

    state->tables = tables;
    state->writer.undo_most = UNDO_BYTES;
    state->tree.transaction = &state->writer;
    state->tree.position = &state->position;
    ASSERT(pthread_mutex_init(&state->lock, NULL) == 0);
    return state;
}

static enum error make_initial(struct state *state)
{
    state->position = (struct state_position){.format = FORMAT_FIRST};
    enum error error = state_begin(state);
    if (error != ERROR_OK)
        return error;
    error = tables_clear(&state->writer);
    if (error == ERROR_OK)
        error = tree_make_initial(&state->tree);
    if (error != ERROR_OK) {
        state_abort(state);
        return error;
    }
    state->position.digest = state->writer.digest;
    state->position.data_bytes = state->writer.bytes;
    return state_commit(state);
}

enum error state_open(const char *directory, uint64_t map_bytes, struct state **state,
                      struct failure *failure)
{
    struct tables *tables;

    _Static_assert((int)STATE_TABLES == (int)TABLE_COUNT, "the tables of the header");
    enum error error = tables_open(directory, map_bytes, &tables, failure);
    if (error != ERROR_OK)
        return error;
    struct state *opened = state_new(tables);
    error = make_initial(opened);
    if (error != ERROR_OK) {
        state_close(opened);
        return failure_set(failure, error, "cannot write the database in %s: %s", directory,
                           error_entry(error)->title);
    }
    *state = opened;
    return ERROR_OK;
}

enum error state_reset(struct state *state)
{
    if (state->writer.handle != NULL)
        state_abort(state);
    return make_initial(state);
}

void state_close(struct state *state)
{
    if (state == NULL)
        return;
    if (state->writer.handle != NULL)
        transaction_abort(&state->writer);
    if (state->free_idle != NULL)
        state->free_idle(state);
    tables_close(state->tables);
    tree_deinit(&state->tree);
    redo_deinit(&state->redo);
    buffer_deinit(&state->writer.undo);
    buffer_deinit(&state->writer.changed_ids);
    buffer_deinit(&state->results);
    buffer_deinit(&state->row);
    buffer_deinit(&state->sessions);
    buffer_deinit(&state->bound);
    principal_deinit(&state->principal);
    pthread_mutex_destroy(&state->lock);
    free(state);
}

void state_limit(struct state *state, uint64_t bytes)
{
    tables_limit(state->tables, bytes);
}

enum error state_room(struct state *state, uint64_t enough, struct state_room *room)
{
    return tables_room(state->tables, enough, room);
}

bool state_release_free_pages(struct state *state)
{
    return tables_release_free_pages(state->tables);
}

bool state_lacks_space_at(const struct state *state, const void *address)
{
    return tables_lacks_space_at(state->tables, address);
}

void state_fit_memory(struct state *state, const struct state_memory *memory)
{
    tables_fit_memory(state->tables, memory);
}

void state_follow_memory(struct state *state, state_memory_source *source, void *context)
{
    state->memory_source = source;
    state->memory_context = context;
}

bool state_release_memory(struct state *state, uint64_t *position)
{
    return tables_release_memory(state->tables, position);
}

void state_hide_file(struct state *state)
{
    tables_hide_file(state->tables);
}

void state_bootstrap(struct state *state, const struct paxos_members *members)
{
    ASSERT(state->position.applied == 0);
    state->position.members = *members;
}

// ---- Writing -----------------------------------------------------------------------------------

size_t state_changed_sessions(const struct state *state)
{
    return state->sessions.length / sizeof(uint64_t);
}

uint64_t state_changed_session(const struct state *state, size_t index)
{
    return bytes_get_u64(state->sessions.data + index * sizeof(uint64_t));
}

size_t state_bound_sessions(const struct state *state)
{
    return state->bound.length / sizeof(uint64_t);
}

uint64_t state_bound_session(const struct state *state, size_t index)
{
    return bytes_get_u64(state->bound.data + index * sizeof(uint64_t));
}

size_t state_changed_ids(const struct state *state)
{
    return state->writer.changed_ids.length / sizeof(uint64_t);
}

uint64_t state_changed_id(const struct state *state, size_t index)
{
    return bytes_get_u64(state->writer.changed_ids.data + index * sizeof(uint64_t));
}

bool state_changed_members(const struct state *state)
{
    return state->members_changed;
}

static enum error begin_writing(struct state *state)
{
    const struct state_memory *memory =
        state->memory_source != NULL ? state->memory_source(state->memory_context) : NULL;

    if (memory != NULL)
        tables_fit_memory(state->tables, memory);
    return transaction_begin(state->tables, &state->writer);
}

enum error state_begin(struct state *state)
{
    state->committed = state->position;
    buffer_clear(&state->sessions);
    buffer_clear(&state->writer.changed_ids);
    state->members_changed = false;
    state->auth_zxid = UINT64_MAX; // the cached requester may have been rolled back
    past_forget(&state->tree.past);
    state->writer.changed_rows = 0;
    state->writer.digest = state->position.digest;
    state->writer.bytes = state->position.data_bytes;
    return begin_writing(state);
}

static enum error write_position(struct state *state)
{
    buffer_clear(&state->row);
    position_write(&state->row, &state->position);
    return table_put(&state->writer, TABLE_META, META_POSITION,
                     (struct bytes){state->row.data, state->row.length});
}

static enum error commit(struct state *state)
{
    enum error error = write_position(state);

    if (error == ERROR_OK)
        return transaction_commit(&state->writer);
    state_abort(state);
    return error;
}

bool state_wants_commit(const struct state *state)
{
    return state->writer.changed_rows >= LARGE_ROWS || state->redo.entry_bytes >= LARGE_BYTES;
}

// LMDB reuses the pages that a transaction has freed only in the next but one. So two large ones in
// a row would need twice the room. An empty transaction between them lets the second reuse the
// pages of the first.
enum error state_commit(struct state *state)
{
    enum error error = commit(state);

    redo_clear(&state->redo);
    if (error != ERROR_OK || state->writer.changed_rows < LARGE_ROWS)
        return error;
    error = transaction_begin(state->tables, &state->writer);
    return error != ERROR_OK ? error : commit(state);
}

static void take_back(struct state *state)
{
    transaction_abort(&state->writer);
    tree_forget(&state->tree);
    state->position = state->committed;
}

void state_abort(struct state *state)
{
    take_back(state);
    redo_clear(&state->redo);
}

// Takes the transaction back, and executes all its entries except the last one again.
static enum error redo_earlier(struct state *state)
{
    take_back(state);
    enum error error = state_begin(state);

    for (size_t i = 0; i + 1 < redo_entry_count(&state->redo) && error == ERROR_OK; i++)
        error = execute_entry(state, redo_entry(&state->redo, i), &(struct delivery){0});
    return error;
}

enum error state_execute(struct state *state, const struct entry *entry, state_result receive,
                         void *context)
{
    struct delivery delivery = {.receive = receive, .context = context};
    enum error error;

    redo_keep_entry(&state->redo, entry);
    while ((error = execute_entry(state, entry, &delivery)) == MUST_REDO) {
        error = redo_earlier(state);
        if (error != ERROR_OK)
            break;
        delivery.reached = 0;
    }
    return error;
}

void state_limit_undo(struct state *state, size_t bytes)
{
    state->writer.undo_most = bytes;
}

bool state_is_at(const struct state *state, const struct state_position *position)
{
    struct buffer own = {0}, other = {0};

    position_write(&own, &state->position);
    position_write(&other, position);
    bool same = position->applied > 0 && buffer_equal(&own, &other);
    buffer_deinit(&own);
    buffer_deinit(&other);
    return same;
}

const struct state_position *state_writing_position(const struct state *state)
{
    return &state->position;
}

// ---- Loading -----------------------------------------------------------------------------------

enum error state_load_begin(struct state *state)
{
    enum error error = state_begin(state);

    if (error != ERROR_OK)
        return error;
    state->position.node_count = 0;
    state->position.key_count = 0;
    state->loaded_bytes = 0;
    state->loaded_id = 0;
    state->loaded_stems = state->loaded_set_lists = false;
    state->loaded_history = (struct history_load){0};
    state->loaded_ephemerals = state->loaded_owned = state->loaded_counted = 0;
    state->loaded_entries = state->loaded_listed = state->loaded_list_users = 0;
    state->position.session_count = state->position.user_count = 0;
    state->position.quota_count = 0;
    state->position.history_zxids = 0;
    state->position.history_bytes = 0;
    error = tables_clear(&state->writer);
    if (error != ERROR_OK)
        state_abort(state);
    return error;
}

static enum error check_node(struct state *state, struct bytes key, struct bytes value)
{
    struct spot spot;
    enum error error = node_decode(key, value, &spot);

    if (error != ERROR_OK)
        return error;
    bool first = state->position.node_count == 0;
    bool root = bytes_get_u64_be(key.data) == 0;
    if (first != root || root != (spot.node.id == NODE_ROOT_ID) || root != (key.length == 8))
        return ERROR_CORRUPT;
    if (spot.node.id > state->loaded_id)
        state->loaded_id = spot.node.id;
    if (spot.node.blob > state->loaded_id)
        state->loaded_id = spot.node.blob;
    state->position.node_count++;
    state->loaded_ephemerals += spot.node.kind == ZNODE_EPHEMERAL;
    state->loaded_set_lists |= list_was_set(spot.node.aversion);
    state->loaded_listed += spot.node.acl > ACL_READ;
    state->loaded_entries +=
        spot.node.kind != ZNODE_EPHEMERAL && (spot.node.flags & NODE_LOCK_ENTRY) != 0;
    return ERROR_OK;
}

static enum error check_stem(struct state *state, struct bytes key, struct bytes value)
{
    uint64_t id;

    if (stem_decode(key, value, &id) != ERROR_OK || bytes_get_u64_be(key.data) < NODE_ROOT_ID)
        return ERROR_CORRUPT;
    if (id > state->loaded_id)
        state->loaded_id = id;
    state->loaded_stems = true;
    return ERROR_OK;
}

static enum error check_outcome(struct state *state, struct bytes key, struct bytes value)
{
    struct kept_outcome outcome;
    struct result result;

    if (key.length != sizeof(struct hash128))
        return ERROR_CORRUPT;
    enum error error = kept_outcome_decode(value, &outcome);
    if (error == ERROR_OK)
        error = result_decode(outcome.result.data, outcome.result.length, &result);
    state->position.key_count++;
    return error;
}

static enum error check_session(struct state *state, struct bytes key, struct bytes value)
{
    struct session_info info;
    enum error error = session_decode(key, value, &info);

    if (error != ERROR_OK)
        return error;
    state->position.session_count++;
    state->loaded_counted += info.ephemeral_count;
    return info.id != 0 ? ERROR_OK : ERROR_CORRUPT;
}

static enum error check_change(struct state *state, struct bytes key, struct bytes value)
{
    uint64_t zxid = state->loaded_history.zxid;
    enum error error = history_check_row(&state->loaded_history, key, value);

    state->position.history_zxids += zxid != state->loaded_history.zxid;
    state->position.history_bytes += key.length + value.length;
    return error;
}

static bool lengths_are(struct bytes key, size_t key_length, struct bytes value, size_t at_least,
                        size_t at_most)
{
    return key.length == key_length && value.length >= at_least && value.length <= at_most;
}

static enum error check_row(struct state *state, enum table table, struct bytes key,
                            struct bytes value)
{
    bool plausible = false, is_user;

    switch (table) {
    case TABLE_NODE:
        return key.length == STEM_KEY_BYTES ? check_stem(state, key, value)
                                            : check_node(state, key, value);
    case TABLE_IDEMPOTENCY:
        return check_outcome(state, key, value);
    case TABLE_HISTORY:
        return check_change(state, key, value);
    case TABLE_BLOB:
        plausible = lengths_are(key, 12, value, 1, BLOB_CHUNK_BYTES);
        break;
    case TABLE_ACL:
        plausible = acl_row_plausible(key, value, &state->loaded_list_users);
        break;
    case TABLE_ORIGIN:
        plausible = lengths_are(key, 2, value, 16, 16);
        break;
    case TABLE_DUE:
        plausible = keys_due_plausible(key, value) || due_row_plausible(key, value) ||
                    access_due_plausible(key, value);
        break;
    case TABLE_SESSION:
        return check_session(state, key, value);
    case TABLE_EPHEMERAL:
        plausible = ephemeral_row_plausible(key, value);
        state->loaded_owned++;
        break;
    case TABLE_MEMBER:
        plausible = member_row_plausible(key, value);
        break;
    case TABLE_ACCESS:
        if (list_log_row_is(key))
            return list_log_row_plausible(key, value) ? ERROR_OK : ERROR_CORRUPT;
        if (unfinished_row_is(key))
            return unfinished_row_plausible(key, value) ? ERROR_OK : ERROR_CORRUPT;
        if (quota_row_is(key)) {
            plausible = quota_row_plausible(key, value);
            state->position.quota_count++;
            break;
        }
        plausible = access_row_plausible(key, value, &is_user);
        state->position.user_count += is_user;
        break;
    case TABLE_PAST:
        plausible = past_row_plausible(key, value);
        break;
    case TABLE_META: // holds the position, which state_load_end writes
    case TABLE_COUNT:
        break;
    }
    return plausible ? ERROR_OK : ERROR_CORRUPT;
}

enum error state_load_row(struct state *state, uint8_t table, const void *key, size_t key_length,
                          const void *value, size_t value_length)
{
    struct bytes k = {.data = key, .length = key_length};
    struct bytes v = {.data = value, .length = value_length};
    enum error error = ERROR_OK;

    if (state->loaded_bytes > LOAD_COMMIT_BYTES) {
        error = transaction_commit(&state->writer);
        if (error == ERROR_OK)
            error = begin_writing(state);
        state->loaded_bytes = 0;
    }
    if (error == ERROR_OK)
        error = table < TABLE_COUNT ? check_row(state, table, k, v) : ERROR_CORRUPT;
    state->loaded_bytes += key_length + value_length;
    return error != ERROR_OK ? error : table_append(&state->writer, table, k, v);
}

static enum error derive_from_change(struct state *state, const struct change *change, bool kept)
{
    state->loaded_set_lists |= list_was_set(change->stat.aversion);
    return acl_plausible(change->acl) ? former_lists_note(&state->tree, change, kept)
                                      : ERROR_CORRUPT;
}

// Reads from a copy of each first row, because notes invalidate pointers into the tables.
static enum error derive_from_watched(struct state *state)
{
    struct buffer window = {0}, path = {0};
    struct history_record record = {0};
    uint8_t key[HISTORY_KEY_BYTES];
    struct change change;
    struct row row;

    enum error error = table_first(&state->writer, TABLE_HISTORY, &row);
    while (error == ERROR_OK) {
        buffer_clear(&state->row);
        buffer_append(&state->row, row.value.data, row.value.length);
        row.value.data = state->row.data;
        buffer_clear(&path);
        error = history_record_open(&record, &state->writer, &window, &row);
        while (error == ERROR_OK &&
               (error = history_record_next(&record, &path, &change)) == ERROR_OK)
            error = derive_from_change(state, &change, false);
        if (error == ERROR_MISSING && record.zxid < state->position.zxid)
            error = table_seek(&state->writer, TABLE_HISTORY, history_key(key, record.zxid + 1, 0),
                               &row);
    }
    buffer_deinit(&window);
    buffer_deinit(&path);
    return error == ERROR_MISSING ? ERROR_OK : error;
}

static enum error derive_from_kept(struct state *state, uint64_t id)
{
    struct past_change stored = {.zxid = 1};
    uint8_t key[PAST_KEY_BYTES];
    struct bytes value;
    struct row row;

    enum error error = table_seek(&state->writer, TABLE_PAST, past_key(key, id, 1, 0, 0), &row);
    while (error == ERROR_OK && past_row_is_of(&row, id)) {
        error = past_gather(&state->writer, &state->row, row, false, &value);
        if (error == ERROR_OK)
            error = past_parse(row.key, value, false, &stored);
        if (error != ERROR_OK || stored.index == UINT32_MAX)
            return error != ERROR_OK ? error : ERROR_CORRUPT;
        const struct change change = {.zxid = stored.zxid,
                                      .kind = stored.kind,
                                      .path = stored.path,
                                      .path_length = stored.path_length,
                                      .stat = stored.before.stat,
                                      .acl = stored.before.acl};
        error = derive_from_change(state, &change, true);
        if (error == ERROR_OK)
            error = table_seek(&state->writer, TABLE_PAST,
                               past_key(key, id, stored.zxid, stored.index + 1, 0), &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// Derives the rows of former_lists.h, which no checkpoint has.
static enum error derive_former_lists(struct state *state)
{
    struct past_lines *lines = &state->tree.past;

    enum error error = past_read_lines(&state->writer, lines);
    if (error == ERROR_OK && lines->all.id != 0)
        error = derive_from_kept(state, lines->all.id);
    for (size_t i = 0; i < lines->count && error == ERROR_OK; i++)
        error = derive_from_kept(state, lines->line[i].id);
    if (error == ERROR_OK)
        error = derive_from_watched(state);
    return error != ERROR_OK ? error : list_log_load(&state->tree, state->loaded_set_lists);
}

static bool same_counts(const struct state_position *a, const struct state_position *b)
{
    return a->node_count == b->node_count && a->key_count == b->key_count &&
           a->session_count == b->session_count && a->user_count == b->user_count &&
           a->quota_count == b->quota_count && a->history_zxids == b->history_zxids &&
           a->history_bytes == b->history_bytes;
}

enum error state_load_end(struct state *state, const struct state_position *position)
{
    const struct transaction *writer = &state->writer;

    if (!hash128_equal(writer->digest, position->digest) || writer->bytes != position->data_bytes ||
        !same_counts(&state->position, position) || position->node_count == 0 ||
        !format_is_known(position->format) || position->next_id <= state->loaded_id ||
        (state->loaded_stems && position->format < FORMAT_19) ||
        state->loaded_history.missing > 0 || state->loaded_history.zxid > position->zxid ||
        state->loaded_ephemerals + state->loaded_entries != state->loaded_owned ||
        state->loaded_ephemerals != state->loaded_counted ||
        state->loaded_listed != state->loaded_list_users)
        return ERROR_CORRUPT;
    state->position = *position;
    enum error error = derive_former_lists(state);
    return error != ERROR_OK ? error : state_commit(state);
}
