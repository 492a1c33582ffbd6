// SPDX-License-Identifier: Apache-2.0
// The apply thread, the only writer of the database. It executes decided entries in runs, one write
// transaction per run, and then notifies the other parts. A run has a time limit: a long queue
// takes several transactions, so the first replies do not wait for the last entry.
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "server/host/fatal.h"
#include "server/host/no_space.h"
#include "server/node/node_parts.h"

enum { RUN_NS = 5000000 };

struct job {
    struct fifo_link link;
    paxos_slot install;    // slot of the checkpoint to load; 0: execute `entry`
    struct entry entry;    // holds a reference to its value
    uint64_t committed_ns; // when the entry was queued for this thread
    uint64_t decided_ns;   // when this node first knew that the slot was decided
};

// A result that is held back until its transaction commits.
struct outcome_item {
    struct origin origin;
    struct blob *result; // holds a reference
    uint64_t committed_ns;
};

struct applier {
    pthread_t thread;
    struct mailbox jobs;
    struct outcome_item *outcomes; // results of the open transaction
    size_t outcome_count;
    size_t outcome_capacity;
    uint64_t committed_ns; // of the entry that is being executed
};

void node_apply_entry(void *context, const struct entry *entry)
{
    struct node *node = context;
    struct job *job = memory_alloc(sizeof *job);

    summary_observe(&node->metrics.entry_bytes, entry->value->length);
    node->room.decided += entry->value->length;
    job->install = 0;
    job->entry = *entry;
    job->committed_ns = clock_monotonic_ns();
    job->decided_ns = bind_times_decided_ns(node->bind_times, entry->slot, job->committed_ns);
    blob_ref(entry->value);
    mailbox_push(&node->applier->jobs, &job->link);
}

void node_apply_checkpoint(void *context, paxos_slot slot)
{
    struct node *node = context;
    struct job *job = memory_zalloc(sizeof *job);

    job->install = slot;
    job->decided_ns = bind_times_decided_ns(node->bind_times, slot, clock_monotonic_ns());
    mailbox_push(&node->applier->jobs, &job->link);
}

// ---- Notifying the other parts ------------------------------------------------------------------

static void keep_outcome(void *context, const struct origin *origin, struct blob *result)
{
    struct node *node = context;
    struct applier *applier = node->applier;

    if (result == NULL || origin->node != node->identity.node)
        return;
    if (applier->outcome_count == applier->outcome_capacity) {
        applier->outcome_capacity = applier->outcome_capacity * 2 + 64;
        applier->outcomes = memory_realloc(applier->outcomes,
                                           applier->outcome_capacity * sizeof *applier->outcomes);
    }
    applier->outcomes[applier->outcome_count++] = (struct outcome_item){
        .origin = *origin, .result = blob_ref(result), .committed_ns = applier->committed_ns};
}

static void deliver_results(struct node *node)
{
    struct applier *applier = node->applier;

    for (size_t i = 0; i < applier->outcome_count; i++) {
        struct outcome_item *item = &applier->outcomes[i];
        replica_result(node->replica, &item->origin, item->result, item->committed_ns);
        blob_unref(item->result);
    }
    applier->outcome_count = 0;
}

static void note_format(struct node *node, uint32_t format)
{
    uint32_t before = replica_format(node->replica);

    if (format == before)
        return;
    replica_note_format(node->replica, format);
    if (atomic_load(&node->zxid) != 0) // otherwise the node or the cluster is new
        log_write(LOG_INFO, "the cluster has switched its format", "before=%u now=%u", before,
                  format);
}

static void require_sessions(enum error error)
{
    if (error != ERROR_OK)
        fatal_exit("the sessions could not be read", error);
}

static void notify_session(struct node *node, uint64_t session)
{
    hub_session_changed(node->frontend->hub, session);
    zookeeper_session_changed(node->zookeeper, session);
}

static void note_sessions(struct node *node, const struct state *state)
{
    require_sessions(session_expiry_changed(node->session_expiry, node->live, state));
    for (size_t i = 0; i < state_changed_sessions(state); i++)
        notify_session(node, state_changed_session(state, i));
}

static void note_members(struct node *node)
{
    struct members members;

    registration_read(node->registration, node->live);
    registration_members(node->registration, &members);
    atomic_store(&node->left,
                 members_is_former(&members, node->identity.node, node->identity.incarnation,
                                   node->identity.boot_count));
    core_loop_members_changed(node->loop);
}

// Call this once everything up to `position` is executed and visible, and its results are
// delivered.
static void note_applied(struct node *node, const struct state_position *position)
{
    waiters_advance(&node->waiters, position->zxid);
    hub_changed(node->frontend->hub, position->zxid);
    zookeeper_applied(node->zookeeper, position->zxid);
    core_loop_applied(node->loop, position->applied);
    if (atomic_load(&node->left)) {
        replica_retire(node->replica);
        session_expiry_retire(node->session_expiry);
    }
}

// ---- Installing checkpoints from other nodes ----------------------------------------------------

// Returns the first sequence number of this run of the node that the database has not executed.
static uint64_t next_own_sequence(struct node *node)
{
    struct live_view live;
    uint64_t next = 0;

    if (live_acquire(node->live, &live) != ERROR_OK ||
        view_origin(live.view, node->identity.node, node->identity.boot_count, &next) != ERROR_OK)
        fatal_exit("the database could not be read after installing a checkpoint", ERROR_IO);
    live_release(node->live, &live);
    return next;
}

static void install(struct node *node, struct job *job)
{
    struct failure failure = {0};
    struct checkpoint_info info;
    struct state *state = NULL;
    enum error error = installer_load(&node->installer, job->install, &state, &info, &failure);

    if (error != ERROR_OK)
        fatal_exit_with_reason("a checkpoint received from a peer could not be loaded", error,
                               failure.text);
    bind_times_note_all(node->bind_times, job->decided_ns);
    free(job);
    live_replace(node->live, state);
    recent_changes_restart(replica_changes(node->replica), &info.position);
    digests_note(&node->digests, &info.position);
    note_format(node, info.position.format);
    note_members(node);
    require_sessions(session_expiry_load(node->session_expiry, node->live));
    notify_session(node, 0);
    zookeeper_access_changed(node->zookeeper, info.position.access_zxid);
    // A node that has left the cluster has no row of sequence numbers, so any of its commands may
    // have been executed.
    replica_installed(node->replica,
                      atomic_load(&node->left) ? UINT64_MAX : next_own_sequence(node));
    maintenance_installed(node->maintenance, &info);
    counter_add(&node->metrics.installed, 1);
    log_write(LOG_INFO, "a checkpoint of another node was installed",
              "slot=%" PRIu64 " zxid=%" PRIu64, info.position.applied, info.position.zxid);
    atomic_store(&node->zxid, info.position.zxid);
    note_applied(node, &info.position);
}

// ---- Executing entries --------------------------------------------------------------------------

static void require(enum error error)
{
    if (error != ERROR_OK)
        fatal_exit("the database could not be updated", error);
}

static struct job *job_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct job, link);
}

// Executes entries from the front of the queue in one transaction. Results are delivered after the
// commit and the update of `zxid`, so a client that has its reply can read its write and finds its
// zxid in the node's status.
static void execute_run(struct node *node, struct fifo *jobs)
{
    maintenance_await_pages(node->maintenance);
    struct state *state = live_state(node->live);
    uint64_t began_ns = clock_monotonic_ns();
    uint64_t until_ns = began_ns + RUN_NS;
    paxos_slot slot = 0;
    uint64_t bytes = 0;

    no_space_guard(state);
    require(state_begin(state));
    do {
        struct job *job = job_of(fifo_pop(jobs));
        ASSERT(slot == 0 || job->entry.slot == slot + 1);
        node->applier->committed_ns = job->committed_ns;
        require(state_execute(state, &job->entry, keep_outcome, node));
        recent_changes_add(replica_changes(node->replica), state);
        digests_note(&node->digests, state_writing_position(state));
        for (size_t i = 0; i < state_bound_sessions(state); i++)
            bind_times_note(node->bind_times, state_bound_session(state, i), job->decided_ns);
        slot = job->entry.slot;
        bytes += job->entry.value->length;
        blob_unref(job->entry.value);
        free(job);
    } while (!fifo_empty(jobs) && job_of(jobs->head)->install == 0 && !state_wants_commit(state) &&
             clock_monotonic_ns() < until_ns);
    struct state_position position = *state_writing_position(state);
    require(state_commit(state));
    no_space_guard(NULL);
    atomic_fetch_add(&node->room.executed, bytes);
    histogram_observe(&node->metrics.apply, clock_monotonic_ns() - began_ns);
    note_format(node, position.format);
    atomic_store(&node->zxid, position.zxid);
    if (state_changed_sessions(state) > 0)
        note_sessions(node, state);
    if (state_changed_members(state))
        note_members(node);
    zookeeper_access_changed(node->zookeeper, position.access_zxid);
    deliver_results(node);
    note_applied(node, &position);
}

// ---- The apply thread ---------------------------------------------------------------------------

static void *run(void *argument)
{
    struct node *node = argument;
    struct fifo jobs;

    pthread_setname_np(pthread_self(), "apply");
    while (mailbox_wait(&node->applier->jobs, &jobs)) {
        while (!fifo_empty(&jobs)) {
            if (job_of(jobs.head)->install != 0)
                install(node, job_of(fifo_pop(&jobs)));
            else
                execute_run(node, &jobs);
        }
    }
    return NULL;
}

static void note_recovered(struct node *node)
{
    struct live_view live;

    if (live_acquire(node->live, &live) != ERROR_OK)
        fatal_exit("the database could not be read after recovery", ERROR_IO);
    struct state_position position = *view_position(live.view);
    live_release(node->live, &live);
    atomic_store(&node->zxid, position.zxid);
    waiters_advance(&node->waiters, position.zxid);
    digests_note(&node->digests, &position);
    recent_changes_restart(replica_changes(node->replica), &position);
    replica_note_format(node->replica, position.format);
    note_members(node);
    require_sessions(session_expiry_load(node->session_expiry, node->live));
}

void node_apply_start(struct node *node)
{
    note_recovered(node);
    node->applier = memory_zalloc(sizeof *node->applier);
    mailbox_init(&node->applier->jobs);
    int failed = pthread_create(&node->applier->thread, NULL, run, node);
    ASSERT(failed == 0);
}

void node_apply_stop(struct node *node)
{
    struct applier *applier = node->applier;

    if (applier == NULL)
        return;
    mailbox_close(&applier->jobs);
    pthread_join(applier->thread, NULL);
    mailbox_deinit(&applier->jobs);
    free(applier->outcomes);
    free(applier);
}
