// SPDX-License-Identifier: Apache-2.0
// Reads and changes the state of an entry, and lets its threads wait.
#include "cli/jobs/lock_entry_parts.h"

#include <time.h>

#include "base/clock.h"
#include "cli/client/target.h"

enum lock_entry_state lock_entry_state(const struct lock_entry *entry)
{
    return (enum lock_entry_state)atomic_load(&entry->state);
}

uint64_t lock_entry_token(const struct lock_entry *entry)
{
    return atomic_load(&entry->token);
}

// Reads the clock last. Otherwise a concurrent proof could be later than the time that was read.
uint64_t lock_entry_proof_age_ns(const struct lock_entry *entry)
{
    uint64_t proven_ns = atomic_load(entry->proven_ns);

    return clock_monotonic_ns() - proven_ns;
}

int lock_entry_socket(const struct lock_entry *entry)
{
    return entry->spec->keep_ms != 0 ? -1 : exchange_socket(entry->stream->exchange);
}

struct client *lock_entry_client(struct lock_entry *entry)
{
    entry->own.at = atomic_load(&entry->node); // the first node may hang by now
    return &entry->own;
}

enum status lock_entry_failure(const struct lock_entry *entry)
{
    return entry->failure;
}

bool lock_entry_may_be_kept(const struct lock_entry *entry)
{
    return atomic_load(&entry->asked);
}

bool lock_entry_waits_again(const struct lock_entry *entry)
{
    return atomic_load(&entry->waits_again);
}

void entry_change_state(struct lock_entry *entry, enum lock_entry_state state)
{
    atomic_store(&entry->state, state);
    pthread_kill(entry->owner, LOCK_ENTRY_SIGNAL);
}

void entry_end(struct lock_entry *entry, enum lock_entry_state before)
{
    enum lock_entry_state now = lock_entry_state(entry);

    if (now == LOCK_ENTRY_WAITS || now == LOCK_ENTRY_HELD)
        entry_change_state(entry, now == LOCK_ENTRY_HELD ? LOCK_ENTRY_LOST : before);
}

bool entry_is_over(const struct lock_entry *entry)
{
    enum lock_entry_state state = lock_entry_state(entry);

    return atomic_load(&entry->leaving) ||
           (!entry->spec->member && state != LOCK_ENTRY_WAITS && state != LOCK_ENTRY_HELD);
}

void entry_name_target(const struct lock_entry *entry, struct buffer *target)
{
    target_path(target, entry->spec->member ? "/v1/groups" : "/v1/locks", entry->spec->path);
}

enum error entry_error_of(const struct reply *reply)
{
    return error_by_slug(problem_slug(reply).text);
}

void entry_wait(struct lock_entry *entry, uint64_t ns)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    ns = (ns < CHECK_INTERVAL_S * 1000 * MS_NS ? ns : CHECK_INTERVAL_S * 1000 * MS_NS) +
         (uint64_t)until.tv_nsec;
    until.tv_sec += (time_t)(ns / 1000000000u);
    until.tv_nsec = (long)(ns % 1000000000u);
    sem_clockwait(&entry->left, CLOCK_MONOTONIC, &until);
}

void entry_pause(struct lock_entry *entry, int64_t ms)
{
    uint64_t now = clock_monotonic_ns(), until_ns = now + (uint64_t)ms * MS_NS;

    for (; now < until_ns && !entry_is_over(entry); now = clock_monotonic_ns())
        entry_wait(entry, until_ns - now);
}
