// SPDX-License-Identifier: Apache-2.0
// Simulates the apply thread (server/node/node_apply.c). It executes several entries in one
// transaction, and delivers the results after the commit.
#include <stdlib.h>

#include "base/assert.h"
#include "base/memory.h"
#include "tests/sim/node/node_sessions.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/notifier.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/releases.h"
#include "tests/sim/voter_changes.h"

struct job {
    struct fifo_link link;
    paxos_slot install; // slot of the checkpoint to load; 0: execute `entry`
    struct entry entry;
};

struct result_of {
    struct origin origin;
    struct blob *result;
};

// The results of one transaction, delivered after its commit.
struct outcomes {
    struct result_of *all;
    size_t count;
    size_t capacity;
    uint64_t hash;  // hash of the results of the current entry
    size_t skipped; // number of skipped commands, such as duplicates
};

static void run_later(struct node *node, uint64_t delay_ns)
{
    world_schedule(
        node->world, delay_ns,
        (struct event){
            .kind = EVENT_APPLY, .node = node->index, .run = node->run, .a = ++node->apply.number});
}

static void schedule(struct node *node)
{
    if (node->apply.scheduled || fifo_empty(&node->apply.jobs))
        return;
    node->apply.scheduled = true;
    run_later(node, world_work_ns(node->world, node->world->swarm.apply_ns));
}

void apply_unstick(struct node *node)
{
    node->apply_stuck_until_ns = 0;
    if (node->apply.scheduled)
        run_later(node, 0);
}

void apply_entry(struct node *node, const struct entry *entry)
{
    struct job *job = memory_zalloc(sizeof *job);

    oracle_executing(node, entry);
    job->entry = *entry;
    blob_ref(entry->value);
    fifo_push(&node->apply.jobs, &job->link);
    schedule(node);
}

void apply_install(struct node *node, paxos_slot slot)
{
    struct job *job = memory_zalloc(sizeof *job);

    job->install = slot;
    fifo_push(&node->apply.jobs, &job->link);
    schedule(node);
}

static struct job *first_job(const struct node *node)
{
    return CONTAINER_OF(node->apply.jobs.head, struct job, link);
}

static void keep_outcome(void *context, const struct origin *origin, struct blob *result)
{
    struct outcomes *outcomes = context;

    if (result == NULL) {
        outcomes->skipped++;
        return;
    }
    if (outcomes->count == outcomes->capacity) {
        outcomes->capacity = outcomes->capacity * 2 + 16;
        outcomes->all = memory_realloc(outcomes->all, outcomes->capacity * sizeof *outcomes->all);
    }
    outcomes->hash = hash64(result->data, result->length, outcomes->hash);
    outcomes->all[outcomes->count++] =
        (struct result_of){.origin = *origin, .result = blob_ref(result)};
}

// Returns whether the node's release supports the next job. The format of a checkpoint is known
// only after it is loaded.
static bool knows_next(const struct node *node)
{
    const struct entry *entry = &first_job(node)->entry;

    return entry->type != ENTRY_BATCH || releases_knows(node, batch_format(entry->value->data));
}

static void end_outdated(struct node *node)
{
    world_count(node->world, COUNT_OUTDATED);
    node_fatal(node, ERROR_FOREIGN);
}

static paxos_slot execute_one(struct node *node, struct outcomes *outcomes)
{
    struct job *job = CONTAINER_OF(fifo_pop(&node->apply.jobs), struct job, link);
    paxos_slot slot = job->entry.slot;
    uint32_t format = state_writing_position(node->state)->format;

    outcomes->hash = 0;
    enum error error = state_execute(node->state, &job->entry, keep_outcome, outcomes);
    if (error != ERROR_OK)
        world_fail(node->world, SIM_CORRECTNESS, "executes", "node %u cannot execute slot %lu: %s",
                   node->id, slot, error_entry(error)->title);
    recent_changes_add(replica_changes(node->replica), node->state);
    releases_executed(node, format, state_writing_position(node->state)->format);
    oracle_executed(node, slot, state_writing_position(node->state), outcomes->hash);
    if (outcomes->skipped > 0)
        oracle_skipped(node, slot);
    blob_unref(job->entry.value);
    free(job);
    return slot;
}

static void hand_out(struct node *node, struct outcomes *outcomes)
{
    for (size_t i = 0; i < outcomes->count; i++) {
        replica_result(node->replica, &outcomes->all[i].origin, outcomes->all[i].result, 0);
        blob_unref(outcomes->all[i].result);
    }
    free(outcomes->all);
}

static void executed(struct node *node, paxos_slot slot)
{
    world_schedule(
        node->world, choose_delay(choices_of(node->world), 20 * MICROSECOND_NS),
        (struct event){.kind = EVENT_APPLIED, .node = node->index, .run = node->run, .a = slot});
    schedule(node);
}

// Loads the checkpoint into a new state. Returns NULL if that fails on a damaged disk; any other
// failure fails the run.
static struct state *load(struct node *node, paxos_slot slot, struct checkpoint_info *info)
{
    struct failure failure = {0};
    struct state *state;

    ASSERT(state_open("", 0, &state, &failure) == ERROR_OK);
    enum error error = checkpoint_load(node->disk, &node->identity, slot, state, info, &failure);
    if (error == ERROR_OK)
        return state;
    state_close(state);
    if (!node->damaged)
        world_fail(node->world, SIM_CORRECTNESS, "installs", "node %u: %s", node->id, failure.text);
    return NULL;
}

static void install(struct node *node)
{
    struct job *job = first_job(node);
    paxos_slot slot = job->install;
    struct checkpoint_info info;
    struct view *view;
    uint64_t next;

    fifo_pop(&node->apply.jobs);
    free(job);
    struct state *state = load(node, slot, &info);
    if (state == NULL) {
        node_fatal(node, ERROR_CORRUPT);
        return;
    }
    if (!releases_knows(node, info.position.format)) {
        state_close(state);
        end_outdated(node);
        return;
    }
    live_replace(node->live, state);
    node->state = state;
    recent_changes_restart(replica_changes(node->replica), &info.position);
    node_sessions_installed(node);
    notifier_changed(node);
    ASSERT(view_open(state, &view) == ERROR_OK);
    oracle_position(node, view_position(view));
    replica_note_format(node->replica, view_position(view)->format);
    ASSERT(view_origin(view, node->id, node->identity.boot_count, &next) == ERROR_OK);
    view_close(view);
    replica_installed(node->replica, next);
    voter_changes_executed(node);
    enum error error = bulk_installed(node, &info);
    if (error != ERROR_OK)
        node_fatal(node, error);
    else
        executed(node, slot);
}

void apply_on_run(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];
    struct outcomes outcomes = {0};
    paxos_slot slot = 0;

    if (event->a != node->apply.number)
        return;
    if (node->apply_stuck_until_ns > world->now_ns) {
        run_later(node, node->apply_stuck_until_ns - world->now_ns);
        return;
    }
    node->apply.scheduled = false;
    if (first_job(node)->install != 0) {
        install(node);
        return;
    }
    if (!knows_next(node)) {
        end_outdated(node);
        return;
    }
    uint32_t most = 1 + choose(choices_of(world), 8);
    ASSERT(state_begin(node->state) == ERROR_OK);
    for (uint32_t i = 0; i < most && !fifo_empty(&node->apply.jobs) &&
                         first_job(node)->install == 0 && knows_next(node);
         i++)
        slot = execute_one(node, &outcomes);
    uint32_t format = state_writing_position(node->state)->format;
    ASSERT(state_commit(node->state) == ERROR_OK);
    replica_note_format(node->replica, format);
    node_sessions_changed(node);
    hand_out(node, &outcomes);
    voter_changes_executed(node);
    notifier_changed(node);
    executed(node, slot);
}

void apply_on_applied(struct world *world, struct event *event)
{
    struct node *node = &world->nodes[event->node];

    if (event->a <= node->apply.reached)
        return;
    node->apply.reached = event->a;
    replica_applied(node->replica, event->a, node_time(node));
    node_stepped(node);
    node_wake(node);
}

void apply_abandon(struct node *node)
{
    struct fifo_link *link;

    while ((link = fifo_pop(&node->apply.jobs)) != NULL) {
        struct job *job = CONTAINER_OF(link, struct job, link);
        blob_unref(job->entry.value); // NULL for a checkpoint
        free(job);
    }
    node->apply.scheduled = false;
    node->apply.reached = 0;
}
