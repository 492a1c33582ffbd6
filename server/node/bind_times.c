// SPDX-License-Identifier: Apache-2.0
// The times are in two tables. When the newer one is full, the older one is forgotten and reused.
#include "server/node/bind_times.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/map.h"
#include "base/memory.h"
#include "base/numbers.h"

struct reported_slot {
    paxos_slot slot;
    uint64_t heard_ns;
};

struct time_table {
    struct map sessions; // id -> element of `times_ns`
    uint64_t times_ns[BIND_TIMES_KEPT];
    uint64_t newest_ns;
};

struct bind_times {
    struct reported_slot reports[BIND_TIMES_REPORTS]; // a ring, with rising slots
    uint64_t first, end;                              // its positions in use
    paxos_slot highest;                               // the highest slot that the ring has had

    pthread_mutex_t lock; // protects the fields below
    struct time_table tables[2];
    struct time_table *newer, *older;
    uint64_t forgotten_ns; // the time of all sessions that are in neither table
};

struct bind_times *bind_times_new(void)
{
    struct bind_times *times = memory_zalloc(sizeof *times);

    pthread_mutex_init(&times->lock, NULL);
    times->newer = &times->tables[0];
    times->older = &times->tables[1];
    return times;
}

void bind_times_free(struct bind_times *times)
{
    if (times == NULL)
        return;
    map_deinit(&times->newer->sessions);
    map_deinit(&times->older->sessions);
    pthread_mutex_destroy(&times->lock);
    free(times);
}

// ---- When slots were decided --------------------------------------------------------------------

void bind_times_reported(struct bind_times *times, paxos_slot slot, uint64_t now_ns)
{
    if (slot <= times->highest || times->end - times->first == BIND_TIMES_REPORTS)
        return;
    times->highest = slot;
    times->reports[times->end++ % BIND_TIMES_REPORTS] =
        (struct reported_slot){.slot = slot, .heard_ns = now_ns};
}

uint64_t bind_times_decided_ns(struct bind_times *times, paxos_slot slot, uint64_t now_ns)
{
    for (; times->first < times->end; times->first++) {
        const struct reported_slot *report = &times->reports[times->first % BIND_TIMES_REPORTS];
        if (report->slot >= slot)
            return report->heard_ns;
    }
    return now_ns;
}

// ---- When sessions were bound -------------------------------------------------------------------

static void forget_older(struct bind_times *times)
{
    struct time_table *emptied = times->older;

    times->forgotten_ns = larger(times->forgotten_ns, emptied->newest_ns);
    map_deinit(&emptied->sessions);
    emptied->sessions = (struct map){0};
    times->older = times->newer;
    times->newer = emptied;
}

void bind_times_note(struct bind_times *times, uint64_t session, uint64_t decided_ns)
{
    pthread_mutex_lock(&times->lock);
    if (times->newer->sessions.count == BIND_TIMES_KEPT)
        forget_older(times);
    struct time_table *table = times->newer;
    uint64_t *time_ns = map_get(&table->sessions, session);
    if (time_ns == NULL) {
        time_ns = &table->times_ns[table->sessions.count];
        map_put(&table->sessions, session, time_ns);
    }
    *time_ns = decided_ns;
    table->newest_ns = larger(table->newest_ns, decided_ns);
    pthread_mutex_unlock(&times->lock);
}

void bind_times_note_all(struct bind_times *times, uint64_t decided_ns)
{
    pthread_mutex_lock(&times->lock);
    forget_older(times);
    forget_older(times);
    times->forgotten_ns = larger(times->forgotten_ns, decided_ns);
    pthread_mutex_unlock(&times->lock);
}

uint64_t bind_times_get(struct bind_times *times, uint64_t session)
{
    pthread_mutex_lock(&times->lock);
    const uint64_t *found = map_get(&times->newer->sessions, session);
    if (found == NULL)
        found = map_get(&times->older->sessions, session);
    uint64_t time_ns = found != NULL ? *found : times->forgotten_ns;
    pthread_mutex_unlock(&times->lock);
    return time_ns;
}
