// SPDX-License-Identifier: Apache-2.0
// Tests of busy timers: threads can register at any time, and the longest current busy time is
// reported.
#include "tests/unit/api/check.h"

#include <pthread.h>

#include "base/clock.h"
#include "edge/turns.h"

enum { THREADS = 4, JOINED_BY_EACH = 1000 };

static void timer_that_began_first_gives_the_longest_busy_time(void **state)
{
    struct turns turns = {.first = NULL};

    (void)state;
    struct turn *first = turns_join(&turns);
    struct turn *second = turns_join(&turns);
    assert_int_equal(turns_longest_ns(&turns), 0);
    uint64_t before_ns = clock_monotonic_ns();
    turn_begin(second);
    atomic_store(&first->began_ns, 1);
    assert_true(turns_longest_ns(&turns) >= before_ns - 1);
    turn_end(first);
    assert_true(turns_longest_ns(&turns) <= clock_monotonic_ns() - before_ns);
    turn_end(second);
    assert_int_equal(turns_longest_ns(&turns), 0);
    turns_deinit(&turns);
}

static void *join(void *turns)
{
    for (int i = 0; i < JOINED_BY_EACH; i++)
        atomic_store(&turns_join(turns)->began_ns, 1);
    return NULL;
}

static void no_timer_is_lost_when_threads_join_concurrently(void **state)
{
    struct turns turns = {.first = NULL};
    pthread_t threads[THREADS];
    size_t count = 0;

    (void)state;
    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, join, &turns), 0);
    for (size_t i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    for (const struct turn *turn = atomic_load(&turns.first); turn != NULL; turn = turn->next)
        count += atomic_load(&turn->began_ns) == 1;
    assert_int_equal(count, THREADS * JOINED_BY_EACH);
    turns_deinit(&turns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(timer_that_began_first_gives_the_longest_busy_time),
        cmocka_unit_test(no_timer_is_lost_when_threads_join_concurrently),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
