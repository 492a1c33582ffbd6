// SPDX-License-Identifier: Apache-2.0
// A timer wheel: each session is in the bucket of the step in which it may expire, so an advance
// checks only those sessions. A touch only records the new step. The session moves when its old
// bucket is checked.
#include "server/sessions/session_clock.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/map.h"
#include "base/memory.h"

enum { BUCKETS = 4096 }; // one revolution of the wheel takes 204 s

enum {
    CLASSES =
        64, // of sessions, by the whole seconds of their timeout; the last has all longer ones
    // A node that is cut off disconnects ZooKeeper's clients after this part of their timeout.
    BEARABLE_PART = 3,
};

// A doubly linked ring: a bucket's head, or a session's link. Any session can be unlinked directly.
struct ring {
    struct ring *next;
    struct ring *previous;
};

struct timed_session {
    struct ring ring;
    uint64_t id;
    uint64_t generation;
    uint64_t due;   // step in which it expires, without spared time
    uint64_t heard; // heard_time_spared_ns at the last touch
    uint64_t steps; // its timeout in steps
    uint32_t timeout_ms;
    uint8_t proof[SESSION_PROOF_BYTES];
    char labels[]; // its address and its name, each with a NUL
};

struct session_clock {
    const struct heard_time *heard;
    pthread_mutex_t lock; // protects all that follows
    struct map sessions;
    struct ring buckets[BUCKETS];
    struct ring passed; // sessions from past buckets that are not checked yet
    uint64_t step;      // the current step
    uint64_t part_ns;   // time that has passed of the current step
    struct restart {
        uint64_t step;
        uint64_t heard;  // heard_time_spared_ns at that time
    } restarts[CLASSES]; // when each class last got its full timeout
};

static void empty(struct ring *bucket)
{
    bucket->next = bucket->previous = bucket;
}

struct session_clock *session_clock_new(const struct heard_time *heard)
{
    struct session_clock *clock = memory_zalloc(sizeof *clock);

    clock->heard = heard;
    for (size_t i = 0; i < BUCKETS; i++)
        empty(&clock->buckets[i]);
    empty(&clock->passed);
    pthread_mutex_init(&clock->lock, NULL);
    return clock;
}

static void push(struct ring *bucket, struct ring *ring)
{
    ring->next = bucket;
    ring->previous = bucket->previous;
    ring->previous->next = ring;
    bucket->previous = ring;
}

static void move_all(struct ring *from, struct ring *to)
{
    if (from->next == from)
        return;
    from->next->previous = to->previous;
    to->previous->next = from->next;
    from->previous->next = to;
    to->previous = from->previous;
    empty(from);
}

static void take_out(struct timed_session *session)
{
    session->ring.previous->next = session->ring.next;
    session->ring.next->previous = session->ring.previous;
}

// The bucket must not be empty.
static struct timed_session *first_of(const struct ring *bucket)
{
    return CONTAINER_OF(bucket->next, struct timed_session, ring);
}

static void free_bucket(struct ring *bucket)
{
    while (bucket->next != bucket) {
        struct timed_session *session = first_of(bucket);
        take_out(session);
        free(session);
    }
}

static void clear(struct session_clock *clock)
{
    for (size_t i = 0; i < BUCKETS; i++)
        free_bucket(&clock->buckets[i]);
    free_bucket(&clock->passed);
    map_deinit(&clock->sessions);
}

void session_clock_free(struct session_clock *clock)
{
    if (clock == NULL)
        return;
    clear(clock);
    pthread_mutex_destroy(&clock->lock);
    free(clock);
}

void session_clock_clear(struct session_clock *clock)
{
    pthread_mutex_lock(&clock->lock);
    clear(clock);
    pthread_mutex_unlock(&clock->lock);
}

// Adds one step to the timeout, because part of the current step has already passed.
static void give_time(const struct session_clock *clock, struct timed_session *session)
{
    session->due = clock->step + session->steps + 1;
    session->heard = heard_time_spared_ns(clock->heard);
}

static uint64_t end_step(const struct session_clock *clock, const struct timed_session *session)
{
    uint64_t spared_ns = heard_time_spared_since(clock->heard, session->heard);

    return session->due + (spared_ns + SESSION_STEP_NS - 1) / SESSION_STEP_NS;
}

static void put_in_bucket(struct session_clock *clock, struct timed_session *session, uint64_t step)
{
    ASSERT(step > clock->step); // otherwise the session would live a whole revolution longer
    push(&clock->buckets[step % BUCKETS], &session->ring);
}

static struct timed_session *add(struct session_clock *clock, const struct session_info *info)
{
    size_t address_size = strlen(info->address) + 1, name_size = strlen(info->name) + 1;
    struct timed_session *session = memory_zalloc(sizeof *session + address_size + name_size);

    session->id = info->id;
    memcpy(session->labels, info->address, address_size);
    memcpy(session->labels + address_size, info->name, name_size);
    map_put(&clock->sessions, info->id, session);
    return session;
}

void session_clock_set(struct session_clock *clock, const struct session_info *info)
{
    uint64_t timeout_ns = (uint64_t)info->timeout_ms * NS_PER_MS;

    pthread_mutex_lock(&clock->lock);
    struct timed_session *session = map_get(&clock->sessions, info->id);
    bool fresh = session == NULL;
    if (fresh)
        session = add(clock, info);
    session->generation = info->generation;
    session->timeout_ms = info->timeout_ms;
    memcpy(session->proof, info->proof, sizeof session->proof);
    session->steps = (timeout_ns + SESSION_STEP_NS - 1) / SESSION_STEP_NS;
    give_time(clock, session);
    if (fresh)
        put_in_bucket(clock, session, session->due);
    pthread_mutex_unlock(&clock->lock);
}

// Unlinks the session immediately: on a follower the clock does not run, so the buckets are never
// checked.
void session_clock_remove(struct session_clock *clock, uint64_t id)
{
    pthread_mutex_lock(&clock->lock);
    struct timed_session *session = map_remove(&clock->sessions, id);
    if (session != NULL)
        take_out(session);
    pthread_mutex_unlock(&clock->lock);
    free(session);
}

bool session_clock_touch(struct session_clock *clock, uint64_t id)
{
    pthread_mutex_lock(&clock->lock);
    struct timed_session *session = id != 0 ? map_get(&clock->sessions, id) : NULL;
    if (session != NULL)
        give_time(clock, session);
    pthread_mutex_unlock(&clock->lock);
    return session != NULL;
}

// Proofs are hashes, so the duration of the comparison reveals nothing about the secret.
bool session_clock_proves(struct session_clock *clock, uint64_t id, const uint8_t *proof)
{
    pthread_mutex_lock(&clock->lock);
    const struct timed_session *session = id != 0 ? map_get(&clock->sessions, id) : NULL;
    bool right = session != NULL && memcmp(session->proof, proof, sizeof session->proof) == 0;
    pthread_mutex_unlock(&clock->lock);
    return right;
}

// There can be a million sessions, and the core loop must not stall. So each session gets its new
// time only when its bucket is checked.
uint32_t session_clock_resume(struct session_clock *clock, uint64_t stall_ms)
{
    uint32_t count = 0;

    pthread_mutex_lock(&clock->lock);
    while (count < CLASSES && count * 1000 / BEARABLE_PART < stall_ms)
        clock->restarts[count++] =
            (struct restart){clock->step, heard_time_spared_ns(clock->heard)};
    pthread_mutex_unlock(&clock->lock);
    return count < CLASSES ? count : UINT32_MAX;
}

static void give_full_time(const struct session_clock *clock, struct timed_session *session)
{
    uint32_t seconds = session->timeout_ms / 1000;
    const struct restart *restart = &clock->restarts[seconds < CLASSES ? seconds : CLASSES - 1];
    uint64_t least = restart->step + session->steps + 1;

    if (session->due > least)
        return;
    session->due = least;
    session->heard = restart->heard;
}

static void report(const struct timed_session *session, session_expired expired, void *context)
{
    struct session_info info = {
        .id = session->id, .generation = session->generation, .timeout_ms = session->timeout_ms};

    snprintf(info.address, sizeof info.address, "%s", session->labels);
    snprintf(info.name, sizeof info.name, "%s", session->labels + strlen(session->labels) + 1);
    expired(context, &info);
}

// Checks the sessions in the bucket of the current step. A session that is not due yet moves to the
// bucket of the step in which it is due. If that is whole revolutions away, it is the same bucket.
// An expired session is reported and gets another timeout, because the proposal to end it may fail.
//
// If the clock has never run, all sessions with the same timeout are in one bucket. A new leader
// may then need several steps to check them.
static void check_bucket(struct session_clock *clock, session_expired expired, void *context)
{
    struct ring *passed = &clock->passed;

    move_all(&clock->buckets[clock->step % BUCKETS], passed);
    for (int i = 0; i < SESSIONS_CHECKED_PER_STEP && passed->next != passed; i++) {
        struct timed_session *session = first_of(passed);
        take_out(session);
        give_full_time(clock, session);
        uint64_t end = end_step(clock, session);
        if (end <= clock->step) {
            give_time(clock, session);
            end = session->due;
            report(session, expired, context);
        }
        put_in_bucket(clock, session, end);
    }
}

void session_clock_advance(struct session_clock *clock, uint64_t elapsed_ns,
                           session_expired expired, void *context)
{
    pthread_mutex_lock(&clock->lock);
    clock->part_ns += elapsed_ns < SESSION_STEP_NS ? elapsed_ns : SESSION_STEP_NS;
    if (clock->part_ns >= SESSION_STEP_NS) {
        clock->part_ns -= SESSION_STEP_NS;
        clock->step++;
        check_bucket(clock, expired, context);
    }
    pthread_mutex_unlock(&clock->lock);
}

size_t session_clock_count(struct session_clock *clock)
{
    pthread_mutex_lock(&clock->lock);
    size_t count = clock->sessions.count;
    pthread_mutex_unlock(&clock->lock);
    return count;
}
