// SPDX-License-Identifier: Apache-2.0
// Tests of busy timers: threads can register at any time, and the longest current busy time is
// reported.
#include "tests/unit/api/check.h"

#include <pthread.h>

#include "base/clock.h"
#include "edge/clients/busy.h"

enum { THREADS = 4, JOINED_BY_EACH = 1000 };

static void timer_that_began_first_gives_the_longest_busy_time(void **state)
{
    struct busy_timers timers = {.first = NULL};

    (void)state;
    struct busy_timer *first = busy_timers_join(&timers);
    struct busy_timer *second = busy_timers_join(&timers);
    assert_int_equal(busy_timers_longest_ns(&timers), 0);
    uint64_t before_ns = clock_monotonic_ns();
    busy_timer_begin(second);
    atomic_store(&first->began_ns, 1);
    assert_true(busy_timers_longest_ns(&timers) >= before_ns - 1);
    busy_timer_end(first);
    assert_true(busy_timers_longest_ns(&timers) <= clock_monotonic_ns() - before_ns);
    busy_timer_end(second);
    assert_int_equal(busy_timers_longest_ns(&timers), 0);
    busy_timers_deinit(&timers);
}

static void *join(void *timers)
{
    for (int i = 0; i < JOINED_BY_EACH; i++)
        atomic_store(&busy_timers_join(timers)->began_ns, 1);
    return NULL;
}

static void no_timer_is_lost_when_threads_join_concurrently(void **state)
{
    struct busy_timers timers = {.first = NULL};
    pthread_t threads[THREADS];
    size_t count = 0;

    (void)state;
    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, join, &timers), 0);
    for (size_t i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    for (const struct busy_timer *timer = atomic_load(&timers.first); timer != NULL;
         timer = timer->next)
        count += atomic_load(&timer->began_ns) == 1;
    assert_int_equal(count, THREADS * JOINED_BY_EACH);
    busy_timers_deinit(&timers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(timer_that_began_first_gives_the_longest_busy_time),
        cmocka_unit_test(no_timer_is_lost_when_threads_join_concurrently),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
