// SPDX-License-Identifier: Apache-2.0
// The available memory is in several files of the kernel, so it is not read at every call.
#include "server/room/footprint.h"

#include <malloc.h>

#include "base/clock.h"
#include "server/host/memory_limit.h"

enum {
    RUNNING_MS = 200,
    LOADING_MS = 20, // a load can take 1 MB in each millisecond, and so can the nodes beside it
    ALIVE_MS = 1000,
    REGROWTH_BYTES = 8 << 20,
    REGROWTH_PART = 4,
};

// Returns whether the interval has passed since `*last_ns`. If so, begins the next one.
static bool is_due(uint64_t *last_ns, uint64_t interval_ms)
{
    const uint64_t now_ns = clock_monotonic_ns();

    if (*last_ns != 0 && now_ns - *last_ns < interval_ms * 1000000)
        return false;
    *last_ns = now_ns;
    return true;
}

static void read_memory(struct footprint *footprint)
{
    footprint->memory.available_bytes =
        kills_forbid_memory(footprint->kills) ? 0 : memory_available("");
    footprint->memory.own_bytes = memory_own("");
}

static const struct state_memory *read_while_loading(void *context)
{
    struct footprint *footprint = context;

    if (!is_due(&footprint->read_ns, LOADING_MS))
        return NULL;
    read_memory(footprint);
    return &footprint->memory;
}

void footprint_follow_load(struct footprint *footprint, struct state *state)
{
    read_memory(footprint);
    state_fit_memory(state, &footprint->memory);
    state_follow_memory(state, read_while_loading, footprint);
}

void footprint_fit(struct footprint *footprint, struct live *live, bool stays_in_file)
{
    if (is_due(&footprint->read_ns, RUNNING_MS))
        read_memory(footprint);
    if (is_due(&footprint->alive_ns, ALIVE_MS))
        kills_note_alive(footprint->kills);
    live_fit_memory(live, stays_in_file ? &(struct state_memory){0} : &footprint->memory);
}

// Returns by how much the journal has grown in the last QUIET_S. The caller pauses while it writes
// a checkpoint, and all growth of such a pause counts as new.
static uint64_t recent_growth(struct footprint *footprint, uint64_t journal_bytes, uint64_t second)
{
    uint64_t *ring = footprint->journal_bytes;
    const uint64_t before = ring[footprint->second % QUIET_S];

    while (footprint->second < second)
        ring[++footprint->second % QUIET_S] = before;
    ring[second % QUIET_S] = journal_bytes;
    return journal_bytes - ring[(second + 1) % QUIET_S];
}

// LMDB uses the oldest free pages first, so even a few writes touch all of them again over time.
static bool has_regrown(const struct footprint *footprint)
{
    const uint64_t least = footprint->released_bytes;

    return least > 0 &&
           footprint->memory.own_bytes > least + least / REGROWTH_PART + REGROWTH_BYTES;
}

void footprint_give_back(struct footprint *footprint, struct live *live, uint64_t journal_bytes,
                         uint64_t now_ns)
{
    const uint64_t second = now_ns / 1000000000;

    if (footprint->second == 0) {
        footprint->second = second;
        footprint->release_second = second + QUIET_S;
    }
    footprint->memory.is_busy = recent_growth(footprint, journal_bytes, second) >= QUIET_BYTES;
    if (footprint->memory.is_busy) {
        footprint->is_releasing = false;
    } else if (footprint->is_releasing) {
        footprint->is_releasing = live_release_memory(live, &footprint->position);
        footprint->released_bytes = footprint->memory.own_bytes = memory_own("");
    } else if (second >= footprint->release_second || has_regrown(footprint)) {
        footprint->release_second = second + QUIET_S;
        footprint->is_releasing = true;
        footprint->position = 0;
        malloc_trim(0);
    }
}
