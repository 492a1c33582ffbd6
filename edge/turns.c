// SPDX-License-Identifier: Apache-2.0
// The list only grows, so it can be read without a lock.
#include "edge/turns.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"

void turns_deinit(struct turns *turns)
{
    struct turn *turn = atomic_load(&turns->first);

    while (turn != NULL) {
        struct turn *next = turn->next;
        free(turn);
        turn = next;
    }
}

struct turn *turns_join(struct turns *turns)
{
    struct turn *turn = memory_zalloc(sizeof *turn);

    turn->next = atomic_load(&turns->first);
    while (!atomic_compare_exchange_weak(&turns->first, &turn->next, turn))
        continue;
    return turn;
}

uint64_t turns_longest_ns(const struct turns *turns)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t first_ns = now_ns;

    for (const struct turn *turn = atomic_load(&turns->first); turn != NULL; turn = turn->next) {
        uint64_t began_ns = atomic_load_explicit(&turn->began_ns, memory_order_relaxed);
        if (began_ns != 0 && began_ns < first_ns)
            first_ns = began_ns;
    }
    return now_ns - first_ns;
}

void turn_begin(struct turn *turn)
{
    atomic_store_explicit(&turn->began_ns, clock_monotonic_ns(), memory_order_relaxed);
}

void turn_end(struct turn *turn)
{
    atomic_store_explicit(&turn->began_ns, 0, memory_order_relaxed);
}

uint64_t turn_ns(const struct turn *turn)
{
    return clock_monotonic_ns() - atomic_load_explicit(&turn->began_ns, memory_order_relaxed);
}
