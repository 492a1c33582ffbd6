// SPDX-License-Identifier: Apache-2.0
// There are two generations of ids. When the newer one is full, the older one is forgotten.
#include "server/replication/recent_changes.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/map.h"
#include "base/memory.h"

struct generation {
    struct map ids;    // the values point into `slots`
    paxos_slot *slots; // room for `kept`; NULL while the generation is empty
    paxos_slot began;  // all changes after this slot are in this generation or a newer one
};

struct recent_changes {
    size_t kept;
    pthread_mutex_t lock; // protects the rest
    struct generation newer, older;
    struct changes_end end;
};

struct recent_changes *recent_changes_new(size_t kept)
{
    struct recent_changes *changes = memory_zalloc(sizeof *changes);

    changes->kept = kept;
    pthread_mutex_init(&changes->lock, NULL);
    return changes;
}

static void begin_generation(struct recent_changes *changes)
{
    map_deinit(&changes->older.ids);
    free(changes->older.slots);
    changes->older = changes->newer;
    changes->newer = (struct generation){.began = changes->end.slot};
}

static void forget_all(struct recent_changes *changes)
{
    begin_generation(changes);
    begin_generation(changes);
}

void recent_changes_free(struct recent_changes *changes)
{
    forget_all(changes);
    pthread_mutex_destroy(&changes->lock);
    free(changes);
}

static void remember(struct recent_changes *changes, uint64_t id, paxos_slot slot)
{
    struct generation *newer = &changes->newer;
    paxos_slot *known = map_get(&newer->ids, id);

    if (known == NULL) {
        if (newer->ids.count == changes->kept)
            begin_generation(changes);
        if (newer->slots == NULL)
            newer->slots = memory_alloc(changes->kept * sizeof *newer->slots);
        known = &newer->slots[newer->ids.count];
        map_put(&newer->ids, id, known);
    }
    *known = slot;
}

void recent_changes_restart(struct recent_changes *changes, const struct state_position *position)
{
    pthread_mutex_lock(&changes->lock);
    changes->end = (struct changes_end){.slot = position->applied, .zxid = position->zxid};
    forget_all(changes);
    pthread_mutex_unlock(&changes->lock);
}

void recent_changes_add(struct recent_changes *changes, const struct state *state)
{
    const struct state_position *position = state_writing_position(state);

    pthread_mutex_lock(&changes->lock);
    changes->end = (struct changes_end){.slot = position->applied, .zxid = position->zxid};
    for (size_t i = 0; i < state_changed_ids(state); i++)
        remember(changes, state_changed_id(state, i), position->applied);
    pthread_mutex_unlock(&changes->lock);
}

// Each answer is remembered too. So it stays the same for a holder that keeps renewing, however
// many other sessions change in the meantime.
struct changes_end recent_changes_find(struct recent_changes *changes, const uint64_t *ids,
                                       size_t count, paxos_slot *slots)
{
    pthread_mutex_lock(&changes->lock);
    for (size_t i = 0; i < count; i++) {
        const paxos_slot *known = map_get(&changes->newer.ids, ids[i]);
        if (known == NULL)
            known = map_get(&changes->older.ids, ids[i]);
        slots[i] = known != NULL ? *known : changes->older.began;
        remember(changes, ids[i], slots[i]);
    }
    struct changes_end end = changes->end;
    pthread_mutex_unlock(&changes->lock);
    return end;
}
