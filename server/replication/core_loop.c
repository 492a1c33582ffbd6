// SPDX-License-Identifier: Apache-2.0
// An event wakes the loop only if it cannot wait for the next iteration.
//
// This file avoids uv_async: its receiver spins until the sender has returned from the system call
// that woke it, which the sender cannot do while both share a processor.
#include "server/replication/core_loop.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"

enum { APPLIED_BURST = 64 }; // this many executed slots always wake the loop

struct core_loop {
    int wake_fd;
    atomic_bool serving;
    atomic_uint_fast64_t fresh_us;
    pthread_mutex_t lock;   // protects all that follows
    pthread_cond_t changed; // signals that the node serves, or that a voter change was answered
    struct inbox inbox;
    struct core_loop_status status;
    bool signalled; // the thread that set this writes to wake_fd; taking the inbox clears it
    bool waits_for_applied; // the replica is blocked until more slots are executed
    size_t submitted;       // submissions in the inbox
    size_t awaited;         // fewer submissions do not wake the loop: see replica_awaited
    bool asking; // the leader's answer to reads is pending; new reads must wait for it anyway
    paxos_slot applied; // highest executed slot that the loop has read from the inbox
    bool changing;      // a voter change is not answered yet
    bool change_taken;  // the answer to the voter change
};

// Returns whether the caller must write to `wake_fd`. Requires the lock.
static bool claim_wake(struct core_loop *loop)
{
    bool first = !loop->signalled;

    loop->signalled = true;
    return first;
}

static void unlock_and_wake(struct core_loop *loop, bool urgent)
{
    bool wakes = urgent && claim_wake(loop);

    pthread_mutex_unlock(&loop->lock);
    if (wakes)
        eventfd_write(loop->wake_fd, 1);
}

struct core_loop *core_loop_new(const struct replica *replica)
{
    struct core_loop *loop = memory_zalloc(sizeof *loop);

    pthread_mutex_init(&loop->lock, NULL);
    pthread_cond_init(&loop->changed, NULL);
    loop->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(loop->wake_fd >= 0);
    core_loop_publish(loop, replica, 0);
    return loop;
}

void core_loop_free(struct core_loop *loop)
{
    struct fifo_link *link;

    while ((link = fifo_pop(&loop->inbox.bulk_frames)) != NULL)
        free(CONTAINER_OF(link, struct bulk_frame, link));
    read_waits_complete(&loop->inbox.reads, ERROR_DRAINING);
    close(loop->wake_fd);
    pthread_cond_destroy(&loop->changed);
    pthread_mutex_destroy(&loop->lock);
    free(loop);
}

// ---- Events -------------------------------------------------------------------------------------

void core_loop_submit(struct core_loop *loop, struct submission *submission)
{
    struct fifo one = {0};

    fifo_push(&one, &submission->link);
    core_loop_submit_all(loop, &one);
}

void core_loop_submit_all(struct core_loop *loop, struct fifo *submissions)
{
    size_t count = 0;

    for (const struct fifo_link *link = submissions->head; link != NULL; link = link->next)
        count++;
    pthread_mutex_lock(&loop->lock);
    fifo_append(&loop->inbox.submissions, submissions);
    loop->submitted += count;
    unlock_and_wake(loop, loop->submitted >= loop->awaited);
}

void core_loop_read(struct core_loop *loop, struct read_wait *read)
{
    pthread_mutex_lock(&loop->lock);
    fifo_push(&loop->inbox.reads, &read->link);
    unlock_and_wake(loop, !loop->asking);
}

void core_loop_wake_sessions(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.sessions_due = true;
    unlock_and_wake(loop, true);
}

void core_loop_persisted(struct core_loop *loop, uint64_t persist_sequence)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.persisted = persist_sequence;
    unlock_and_wake(loop, true);
}

void core_loop_applied(struct core_loop *loop, paxos_slot slot)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.applied = slot;
    bool urgent = loop->waits_for_applied || slot - loop->applied >= APPLIED_BURST;
    unlock_and_wake(loop, urgent);
}

void core_loop_install(struct core_loop *loop, const struct paxos_install *install)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.install = *install;
    loop->inbox.has_install = true;
    unlock_and_wake(loop, true);
}

void core_loop_members_changed(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.members_changed = true;
    unlock_and_wake(loop, true);
}

bool core_loop_change_members(struct core_loop *loop, const struct paxos_change *change)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.change = change;
    loop->changing = true;
    if (claim_wake(loop))
        eventfd_write(loop->wake_fd, 1);
    while (loop->changing)
        pthread_cond_wait(&loop->changed, &loop->lock);
    bool taken = loop->change_taken;
    pthread_mutex_unlock(&loop->lock);
    return taken;
}

void core_loop_send_bulk(struct core_loop *loop, uint16_t to, const void *data, size_t length,
                         bool again)
{
    struct bulk_frame *bulk_frame = memory_alloc(sizeof *bulk_frame + length);

    bulk_frame->to = to;
    bulk_frame->again = again;
    bulk_frame->length = length;
    memcpy(bulk_frame->data, data, length);
    pthread_mutex_lock(&loop->lock);
    fifo_push(&loop->inbox.bulk_frames, &bulk_frame->link);
    unlock_and_wake(loop, true);
}

void core_loop_drain(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.drain = true;
    unlock_and_wake(loop, true);
}

void core_loop_stop(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    loop->inbox.stopping = true;
    unlock_and_wake(loop, true);
}

// ---- Status -------------------------------------------------------------------------------------

void core_loop_status(struct core_loop *loop, struct core_loop_status *status)
{
    pthread_mutex_lock(&loop->lock);
    *status = loop->status;
    pthread_mutex_unlock(&loop->lock);
}

bool core_loop_serving(struct core_loop *loop)
{
    return atomic_load_explicit(&loop->serving, memory_order_acquire);
}

uint64_t core_loop_age_us(struct core_loop *loop)
{
    uint64_t fresh_us = atomic_load_explicit(&loop->fresh_us, memory_order_relaxed);

    return freshness_age_us(fresh_us, clock_monotonic_ns() / 1000);
}

void core_loop_wait_serving(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    while (!loop->status.paxos.serving)
        pthread_cond_wait(&loop->changed, &loop->lock);
    pthread_mutex_unlock(&loop->lock);
}

// ---- For the loop's own thread ------------------------------------------------------------------

int core_loop_wake_fd(const struct core_loop *loop)
{
    return loop->wake_fd;
}

struct inbox core_loop_take(struct core_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    struct inbox inbox = loop->inbox;
    loop->inbox = (struct inbox){.stopping = inbox.stopping};
    loop->signalled = false;
    loop->submitted = 0;
    if (inbox.applied != 0)
        loop->applied = inbox.applied;
    pthread_mutex_unlock(&loop->lock);
    return inbox;
}

void core_loop_answer_change(struct core_loop *loop, bool taken)
{
    pthread_mutex_lock(&loop->lock);
    loop->change_taken = taken;
    loop->changing = false;
    pthread_cond_broadcast(&loop->changed);
    pthread_mutex_unlock(&loop->lock);
}

// Three kinds of events do not always wake the loop: executed slots, submissions and reads. Those
// that arrived during this iteration were judged by the state after the previous one. Returns
// whether any of them is urgent by the new state.
static bool has_urgent_events(const struct core_loop *loop)
{
    return (loop->waits_for_applied && loop->inbox.applied != 0) ||
           (loop->submitted > 0 && loop->submitted >= loop->awaited) ||
           (!loop->asking && !fifo_empty(&loop->inbox.reads));
}

void core_loop_publish(struct core_loop *loop, const struct replica *replica, uint64_t fresh_us)
{
    const struct paxos_status *status = replica_status(replica);

    atomic_store_explicit(&loop->fresh_us, fresh_us, memory_order_relaxed);
    pthread_mutex_lock(&loop->lock);
    if (status->serving && !loop->status.paxos.serving)
        pthread_cond_broadcast(&loop->changed);
    loop->status.paxos = *status;
    loop->status.fitness = *replica_fitness(replica);
    loop->status.waiting_bulk = replica_waiting_bulk(replica);
    loop->waits_for_applied =
        (status->role == PAXOS_LEADER && !status->serving) || replica_blocked(replica);
    loop->awaited = replica_awaited(replica);
    loop->asking = replica_is_asking(replica);
    atomic_store_explicit(&loop->serving, status->serving, memory_order_release);
    unlock_and_wake(loop, has_urgent_events(loop));
}

void core_loop_publish_peers(struct core_loop *loop, const struct core_loop_peer *peers,
                             size_t count)
{
    pthread_mutex_lock(&loop->lock);
    loop->status.peer_count = count;
    memcpy(loop->status.peers, peers, count * sizeof *peers);
    pthread_mutex_unlock(&loop->lock);
}
