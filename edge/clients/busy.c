// SPDX-License-Identifier: Apache-2.0
// The list only grows, so it can be read without a lock.
#include "edge/clients/busy.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"

void busy_timers_deinit(struct busy_timers *timers)
{
    struct busy_timer *timer = atomic_load(&timers->first);

    while (timer != NULL) {
        struct busy_timer *next = timer->next;
        free(timer);
        timer = next;
    }
}

struct busy_timer *busy_timers_join(struct busy_timers *timers)
{
    struct busy_timer *timer = memory_zalloc(sizeof *timer);

    timer->next = atomic_load(&timers->first);
    while (!atomic_compare_exchange_weak(&timers->first, &timer->next, timer))
        continue;
    return timer;
}

uint64_t busy_timers_longest_ns(const struct busy_timers *timers)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t first_ns = now_ns;

    for (const struct busy_timer *timer = atomic_load(&timers->first); timer != NULL;
         timer = timer->next) {
        uint64_t began_ns = atomic_load_explicit(&timer->began_ns, memory_order_relaxed);
        if (began_ns != 0 && began_ns < first_ns)
            first_ns = began_ns;
    }
    return now_ns - first_ns;
}

void busy_timer_begin(struct busy_timer *timer)
{
    atomic_store_explicit(&timer->began_ns, clock_monotonic_ns(), memory_order_relaxed);
}

void busy_timer_end(struct busy_timer *timer)
{
    atomic_store_explicit(&timer->began_ns, 0, memory_order_relaxed);
}

uint64_t busy_timer_ns(const struct busy_timer *timer)
{
    return clock_monotonic_ns() - atomic_load_explicit(&timer->began_ns, memory_order_relaxed);
}
