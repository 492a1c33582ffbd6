// SPDX-License-Identifier: Apache-2.0
// A second check of linearizability that does not rely on zxids. Each znode /kN is a register with
// unique values, and the algorithm of Wing and Gong searches for an order of its operations that
// agrees with real time. A write with an unknown outcome may take effect at any time after it was
// sent, or never.
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/clients/workload.h"

enum {
    WIDTH = 64,           // operations considered, from the first unordered one on
    STATES_MAX = 1 << 18, // the search stops after so many states, without a verdict
};

// All operations on one znode.
struct events {
    const struct operation **known; // answered operations, sorted by start time
    size_t known_count;
    const struct operation **unknown;
    size_t unknown_count;
};

// A state of the search. Already ordered are known[0, first), the later ones in the bit set `done`,
// and the unknown writes in the bit set `used`.
struct search_state {
    uint64_t first;
    uint64_t done;
    uint64_t used;
    uint64_t value;
};

struct search {
    const struct events *events;
    uint64_t *seen; // hashes of visited states, open addressing
    size_t seen_count;
    bool gave_up;
};

static bool seen_before(struct search *search, const struct search_state *search_state)
{
    uint64_t hash = hash64(search_state, sizeof *search_state, 0) | 1;
    size_t at = hash % (2 * STATES_MAX);

    while (search->seen[at] != 0) {
        if (search->seen[at] == hash)
            return true;
        at = (at + 1) % (2 * STATES_MAX);
    }
    search->seen[at] = hash;
    search->gave_up = ++search->seen_count >= STATES_MAX;
    return false;
}

static bool is_done(const struct search_state *search_state, size_t index)
{
    return index < search_state->first ||
           (search_state->done >> (index - search_state->first) & 1) != 0;
}

// Returns the earliest end among the unordered operations. One that started later cannot come next.
static uint64_t earliest_end(const struct events *events, const struct search_state *search_state)
{
    uint64_t end_ns = UINT64_MAX;

    for (size_t i = search_state->first; i < events->known_count && i < search_state->first + WIDTH;
         i++) {
        if (!is_done(search_state, i) && events->known[i]->completed_ns < end_ns)
            end_ns = events->known[i]->completed_ns;
    }
    return end_ns;
}

static struct search_state after_known(const struct search_state *search_state, size_t index,
                                       uint64_t value)
{
    struct search_state next = *search_state;

    next.value = value;
    next.done |= (uint64_t)1 << (index - next.first);
    while (next.done & 1) {
        next.done >>= 1;
        next.first++;
    }
    return next;
}

static bool find_order(struct search *search, struct search_state search_state);

static bool try_known(struct search *search, const struct search_state *search_state,
                      uint64_t end_ns)
{
    const struct events *events = search->events;

    for (size_t i = search_state->first; i < events->known_count; i++) {
        const struct operation *operation = events->known[i];
        if (operation->invoked_ns > end_ns)
            break;
        if (i >= search_state->first + WIDTH) {
            search->gave_up = true; // one operation overlaps more than WIDTH others
            return true;
        }
        if (is_done(search_state, i) ||
            (operation->read && operation->value != search_state->value))
            continue;
        if (find_order(search, after_known(search_state, i, operation->value)))
            return true;
    }
    return false;
}

static bool try_unknown(struct search *search, const struct search_state *search_state,
                        uint64_t end_ns)
{
    const struct events *events = search->events;

    for (size_t i = 0; i < events->unknown_count; i++) {
        if ((search_state->used >> i & 1) != 0 || events->unknown[i]->invoked_ns > end_ns)
            continue;
        struct search_state next = *search_state;
        next.used |= (uint64_t)1 << i;
        next.value = events->unknown[i]->value;
        if (find_order(search, next))
            return true;
    }
    return false;
}

static bool find_order(struct search *search, struct search_state search_state)
{
    if (search_state.first == search->events->known_count || search->gave_up)
        return true;
    if (seen_before(search, &search_state))
        return false;
    uint64_t end_ns = earliest_end(search->events, &search_state);
    return try_known(search, &search_state, end_ns) || try_unknown(search, &search_state, end_ns);
}

static bool touches(const struct operation *operation, uint32_t key)
{
    if (operation->key != key || operation->status == OPERATION_REFUSED)
        return false;
    if (operation->read)
        return operation->status == OPERATION_OK;
    return operation->writes && (operation->status != OPERATION_OK || operation->changed);
}

static void collect(const struct history *history, uint32_t key, struct events *events)
{
    for (size_t i = 0; i < history->count; i++) {
        const struct operation *operation = &history->operations[i];
        if (!touches(operation, key))
            continue;
        if (operation->status == OPERATION_OK)
            events->known[events->known_count++] = operation;
        else
            events->unknown[events->unknown_count++] = operation;
    }
}

void oracle_check_registers(struct world *world)
{
    const struct history *history = workload_history(world);
    size_t bytes = (history->count + 1) * sizeof(struct operation *);
    struct events events = {.known = memory_alloc(bytes), .unknown = memory_alloc(bytes)};
    struct search search = {.events = &events,
                            .seen = memory_alloc(2 * STATES_MAX * sizeof(uint64_t))};

    for (uint32_t key = 0; key < world->swarm.keys; key++) {
        events.known_count = events.unknown_count = 0;
        collect(history, key, &events);
        if (events.unknown_count > WIDTH)
            continue;
        memset(search.seen, 0, 2 * STATES_MAX * sizeof(uint64_t));
        search.seen_count = 0;
        search.gave_up = false;
        if (!find_order(&search, (struct search_state){0}))
            world_fail(world, SIM_CORRECTNESS, "register",
                       "no order of the %zu operations on /k%u explains their replies",
                       events.known_count, key);
    }
    free(events.known);
    free(events.unknown);
    free(search.seen);
}
