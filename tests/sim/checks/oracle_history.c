// SPDX-License-Identifier: Apache-2.0
// At the end of a run, executes the decided log again on an empty state, one slot at a time, and
// compares the results with the replies that clients received.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"
#include "storage/state/members.h"
#include "storage/view/changes.h"
#include "tests/sim/clients/lock_client.h"
#include "tests/sim/clients/session_client.h"
#include "tests/sim/checks/model.h"
#include "tests/sim/epochs.h"
#include "tests/sim/checks/oracle_internal.h"
#include "tests/sim/clients/workload.h"

// How often the log executed one operation.
struct effect {
    unsigned executed; // executions, without replays of a stored outcome
    unsigned matched;  // executions with the result that the client received
    uint64_t zxid;
};

struct listed {
    const uint8_t *data; // borrowed from the entry
    size_t length;
    uint64_t hash;
};

struct replay {
    struct world *world;
    const struct history *history;
    struct state *state;
    struct effect *effects; // by operation
    size_t *by_hash;        // open addressing: operation + 1, 0 = free
    size_t by_hash_size;
    const struct entry *entry; // the entry being executed
    struct listed *commands;   // its commands
    size_t command_count;
    size_t command_capacity;
    size_t at; // index of the command whose result comes next
    struct model *model;
    uint64_t *starts; // start of the history, by zxid
    size_t start_capacity;
    uint64_t zxid; // zxid of the last change
    size_t *reads; // indexes of the successful reads, sorted by slot
    size_t read_count;
    size_t next_read;
};

// ---- Index of the operations -------------------------------------------------------------------

static void index_operations(struct replay *replay)
{
    replay->by_hash_size = replay->history->count * 2 + 1;
    replay->by_hash = memory_zalloc(replay->by_hash_size * sizeof *replay->by_hash);
    for (size_t i = 0; i < replay->history->count; i++) {
        const struct operation *operation = &replay->history->operations[i];
        if (operation->read)
            continue;
        size_t at = operation->command_hash % replay->by_hash_size;
        while (replay->by_hash[at] != 0)
            at = (at + 1) % replay->by_hash_size;
        replay->by_hash[at] = i + 1;
    }
}

static size_t find_operation(const struct replay *replay, uint64_t hash)
{
    size_t at = hash % replay->by_hash_size;

    while (replay->by_hash[at] != 0) {
        size_t found = replay->by_hash[at] - 1;
        if (replay->history->operations[found].command_hash == hash)
            return found;
        at = (at + 1) % replay->by_hash_size;
    }
    // Every decided command was sent unchanged by a client, or proposed by a node.
    if (oracle_was_proposed(replay->world, hash))
        return replay->history->count;
    world_fail(replay->world, SIM_CORRECTNESS, "validity",
               "a command was decided that no client or node sent");
}

static const struct history *sort_history;

static int by_slot(const void *a, const void *b)
{
    const struct operation *first = &sort_history->operations[*(const size_t *)a];
    const struct operation *second = &sort_history->operations[*(const size_t *)b];

    return (first->slot > second->slot) - (first->slot < second->slot);
}

static void sort_reads(struct replay *replay)
{
    replay->reads = memory_alloc((replay->history->count + 1) * sizeof *replay->reads);
    for (size_t i = 0; i < replay->history->count; i++) {
        const struct operation *operation = &replay->history->operations[i];
        if (operation->read && operation->status == OPERATION_OK)
            replay->reads[replay->read_count++] = i;
    }
    sort_history = replay->history;
    qsort(replay->reads, replay->read_count, sizeof *replay->reads, by_slot);
}

// ---- One slot ----------------------------------------------------------------------------------

static void add_command(struct replay *replay, const uint8_t *data, size_t length)
{
    if (replay->command_count == replay->command_capacity) {
        replay->command_capacity = replay->command_capacity * 2 + 64;
        replay->commands =
            memory_realloc(replay->commands, replay->command_capacity * sizeof *replay->commands);
    }
    replay->commands[replay->command_count++] =
        (struct listed){.data = data, .length = length, .hash = hash64(data, length, 0)};
}

static void list_commands(struct replay *replay, const struct entry *entry)
{
    struct batch_part part;
    struct reader parts;
    const uint8_t *command;
    size_t length;

    replay->entry = entry;
    replay->command_count = 0;
    replay->at = 0;
    if (entry->type != ENTRY_BATCH)
        return;
    if (batch_open(entry->value->data, entry->value->length, &parts) != ERROR_OK)
        world_fail(replay->world, SIM_CORRECTNESS, "validity",
                   "slot %" PRIu64 " is not a valid batch", entry->slot);
    model_enter(replay->model, entry);
    while (batch_next_part(&parts, &part) == ERROR_OK) {
        while (batch_next_command(&part, &command, &length) == ERROR_OK)
            add_command(replay, command, length);
    }
}

static bool same_answer(const struct operation *operation, const struct result *result)
{
    struct result replied;

    if (operation->status != OPERATION_OK)
        return false;
    ASSERT(result_decode(operation->result->data, operation->result->length, &replied) == ERROR_OK);
    return replied.zxid == result->zxid && replied.error == result->error &&
           replied.failed_op == result->failed_op && replied.op_count == result->op_count;
}

// A failed execution of a keyed command does not count, because a retry may execute it again.
static void note_effect(const struct replay *replay, size_t found, const struct result *result)
{
    if (found == replay->history->count)
        return; // no client waits for it
    struct effect *effect = &replay->effects[found];
    bool again = replay->history->operations[found].keyed && result->error != ERROR_OK;
    effect->executed += !result->replayed && !again;
    effect->matched += same_answer(&replay->history->operations[found], result);
}

static void on_result(void *context, const struct origin *origin, struct blob *blob)
{
    struct replay *replay = context;
    const struct listed *command = &replay->commands[replay->at++];
    size_t found = find_operation(replay, command->hash);
    struct result result;

    (void)origin;
    if (blob == NULL)
        return;
    ASSERT(result_decode(blob->data, blob->length, &result) == ERROR_OK);
    note_effect(replay, found, &result);
    if (result.replayed)
        return;
    if (result.error == ERROR_OK && result.zxid == replay->zxid + 1)
        replay->zxid++;
    if (result.zxid != replay->zxid)
        world_fail(replay->world, SIM_CORRECTNESS, "zxid", "zxid %" PRIu64 " follows %" PRIu64,
                   result.zxid, replay->zxid);
    model_execute(replay->model, replay->entry, command->data, command->length, &result);
}

static uint64_t content_of(struct view *view, const struct operation *operation)
{
    uint64_t value;

    return operation->asks == ASKS_RENEWAL ? session_client_hash(view, operation)
                                           : workload_read(view, operation->key, &value);
}

// Checks that the reads that were served at `slot` saw the same data as the replayed state has.
static void check_reads(struct replay *replay, paxos_slot slot)
{
    struct view *view;

    ASSERT(view_open(replay->state, &view) == ERROR_OK);
    while (replay->next_read < replay->read_count) {
        const struct operation *operation =
            &replay->history->operations[replay->reads[replay->next_read]];
        if (operation->slot > slot)
            break;
        replay->next_read++;
        if (operation->zxid != view_position(view)->zxid ||
            operation->content != content_of(view, operation))
            world_fail(replay->world, SIM_CORRECTNESS, "read-content",
                       "a read of /k%u, session %" PRIu64 ", at slot %" PRIu64
                       " saw data that differs from the state",
                       operation->key, operation->session, operation->slot);
    }
    view_close(view);
}

static void compare(const struct replay *replay, void (*how)(struct model *, struct view *))
{
    struct view *view;

    ASSERT(view_open(replay->state, &view) == ERROR_OK);
    view_read_all(view);
    how(replay->model, view);
    view_close(view);
}

static void note_start(struct replay *replay)
{
    struct view *view;
    size_t capacity = replay->start_capacity;

    ASSERT(view_open(replay->state, &view) == ERROR_OK);
    uint64_t zxid = view_position(view)->zxid;
    if (zxid >= capacity) {
        replay->start_capacity = (zxid + 1) * 2;
        replay->starts =
            memory_realloc(replay->starts, replay->start_capacity * sizeof *replay->starts);
        memset(replay->starts + capacity, 0xff,
               (replay->start_capacity - capacity) * sizeof *replay->starts);
    }
    replay->starts[zxid] = view_history_start(view);
    view_close(view);
}

// Once the initial members are registered, every voter must be a member.
static void check_voters(const struct replay *replay)
{
    struct members members;
    struct view *view;

    ASSERT(view_open(replay->state, &view) == ERROR_OK);
    ASSERT(view_members(view, &members) == ERROR_OK);
    struct paxos_members voters = view_position(view)->members;
    view_close(view);
    for (size_t i = 0; i < voters.count && members.count > 0; i++) {
        if (members_find(&members, voters.node[i]) == NULL)
            world_fail(replay->world, SIM_CORRECTNESS, "voters",
                       "node %u votes in epoch %" PRIu64 " but is not a member", voters.node[i],
                       voters.epoch);
    }
}

static void execute_slot(struct replay *replay, paxos_slot slot)
{
    const struct entry *entry = oracle_entry(replay->world, slot);
    bool known;

    list_commands(replay, entry);
    ASSERT(state_begin(replay->state) == ERROR_OK);
    if (state_execute(replay->state, entry, on_result, replay) != ERROR_OK)
        world_fail(replay->world, SIM_CORRECTNESS, "executes", "slot %" PRIu64 " does not execute",
                   slot);
    struct hash128 digest = state_writing_position(replay->state)->digest;
    ASSERT(state_commit(replay->state) == ERROR_OK);
    struct hash128 expected = oracle_digest(replay->world, slot, &known);
    if (known && !hash128_equal(digest, expected))
        world_fail(replay->world, SIM_CORRECTNESS, "digest",
                   "executing the log again gives a different state at slot %" PRIu64, slot);
    compare(replay, model_compare);
    if (entry->type == ENTRY_MEMBERS)
        check_voters(replay);
    note_start(replay);
    check_reads(replay, slot);
}

// ---- Operations --------------------------------------------------------------------------------

static void operation_fails(const struct replay *replay, size_t index, const char *oracle)
{
    const struct operation *operation = &replay->history->operations[index];

    world_fail(replay->world, SIM_CORRECTNESS, oracle,
               "write %zu (%s, zxid %" PRIu64
               ", %u attempts with unknown outcome) was executed %u times, %u times with the "
               "result of its reply",
               index, error_entry(operation->error)->slug, operation->zxid,
               operation->unknown_attempts, replay->effects[index].executed,
               replay->effects[index].matched);
}

static void check_operation(const struct replay *replay, size_t index)
{
    const struct operation *operation = &replay->history->operations[index];
    const struct effect *effect = &replay->effects[index];

    switch (operation->status) {
    case OPERATION_OK:
        if (effect->matched == 0 || (effect->executed != 1 && operation->result != NULL &&
                                     (!operation->keyed || operation->changed)))
            operation_fails(replay, index, "acknowledged");
        break;
    case OPERATION_REFUSED:
        if (effect->executed != 0)
            operation_fails(replay, index, "refused");
        break;
    case OPERATION_UNKNOWN:
    case OPERATION_PENDING:
        if (effect->executed > 1 && (!operation->keyed || operation->changed))
            operation_fails(replay, index, "unknown-once");
        break;
    }
}

void oracle_check_history(struct world *world)
{
    struct replay replay = {.world = world, .history = workload_history(world)};
    struct failure failure;

    replay.effects = memory_zalloc((replay.history->count + 1) * sizeof *replay.effects);
    replay.model = model_new(world);
    index_operations(&replay);
    sort_reads(&replay);
    const struct paxos_members initial_members = epochs_initial_members(world);
    ASSERT(state_open("", 0, &replay.state, &failure) == ERROR_OK);
    state_bootstrap(replay.state, &initial_members);
    check_reads(&replay, 0);
    note_start(&replay);
    for (paxos_slot slot = 1; slot <= oracle_last(world); slot++)
        execute_slot(&replay, slot);
    compare(&replay, model_compare_all);
    note_start(&replay);
    oracle_check_watchers(world, replay.model, replay.starts, replay.zxid);
    lock_clients_check(world);
    for (size_t i = 0; i < replay.history->count; i++) {
        if (!replay.history->operations[i].read)
            check_operation(&replay, i);
    }
    state_close(replay.state);
    model_free(replay.model);
    free(replay.starts);
    free(replay.effects);
    free(replay.by_hash);
    free(replay.commands);
    free(replay.reads);
}
