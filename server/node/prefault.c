// SPDX-License-Identifier: Apache-2.0
// The size of the database is known only at each commit, so the thread stays more than one
// transaction ahead.
//
// Huge pages would be faster still. But the kernel writes a whole one to the disk when one byte
// changes.
#include "server/node/prefault.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/condition.h"
#include "base/memory.h"
#include "server/host/memory_limit.h"

enum {
    SMALL_BYTES = 16 << 20,       // a smaller database is not prefaulted
    TRANSACTION_BYTES = 64 << 20, // rough size of one transaction's new pages
    AHEAD_BYTES = 2 * TRANSACTION_BYTES,
    PLENTY_BYTES = 4 * AHEAD_BYTES, // minimum free disk and memory for prefaulting
    STEP_BYTES = 1 << 20,
    PAUSE_NS = 2000000,
};

struct prefault {
    struct state *state;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t stopped;
    bool stops;
    uint64_t prepared; // bytes from the start of the file
};

// Waits for `delay_ns`. Returns false if the thread must stop.
static bool pause_for(struct prefault *prefault, uint64_t delay_ns)
{
    struct timespec until = condition_after(delay_ns);

    pthread_mutex_lock(&prefault->lock);
    if (!prefault->stops && delay_ns > 0)
        pthread_cond_timedwait(&prefault->stopped, &prefault->lock, &until);
    bool goes_on = !prefault->stops;
    pthread_mutex_unlock(&prefault->lock);
    return goes_on;
}

static bool has_plenty(const struct state_room *room)
{
    return room->free_bytes >= PLENTY_BYTES &&
           memory_left("", room->in_memory ? room->used_bytes : 0) >= PLENTY_BYTES;
}

static void *run(void *argument)
{
    struct prefault *prefault = argument;
    struct state_room room;
    bool is_ahead = true;

    pthread_setname_np(pthread_self(), "prefault");
    while (pause_for(prefault, is_ahead ? PAUSE_NS : 0) &&
           state_room(prefault->state, 0, &room) == ERROR_OK) {
        is_ahead =
            room.used_bytes < SMALL_BYTES || prefault->prepared >= room.used_bytes + AHEAD_BYTES;
        if (is_ahead)
            continue;
        // Skip the pages that the open transaction is filling.
        uint64_t least = room.used_bytes + TRANSACTION_BYTES;
        uint64_t from = prefault->prepared > least ? prefault->prepared : least;
        from -= from % STEP_BYTES;
        if (!has_plenty(&room))
            break;
        prefault->prepared = from + STEP_BYTES;
        if (!state_prefault(prefault->state, from, STEP_BYTES))
            break;
    }
    return NULL;
}

struct prefault *prefault_start(struct state *state)
{
    struct prefault *prefault = memory_zalloc(sizeof *prefault);

    prefault->state = state;
    pthread_mutex_init(&prefault->lock, NULL);
    condition_init(&prefault->stopped);
    int failed = pthread_create(&prefault->thread, NULL, run, prefault);
    ASSERT(failed == 0);
    return prefault;
}

void prefault_stop(struct prefault *prefault)
{
    pthread_mutex_lock(&prefault->lock);
    prefault->stops = true;
    pthread_mutex_unlock(&prefault->lock);
    pthread_cond_signal(&prefault->stopped);
    pthread_join(prefault->thread, NULL);
    state_release_unused(prefault->state, prefault->prepared);
    pthread_cond_destroy(&prefault->stopped);
    pthread_mutex_destroy(&prefault->lock);
    free(prefault);
}
