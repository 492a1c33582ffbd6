// SPDX-License-Identifier: Apache-2.0
// The time that counts against a session. Even on nodes that are constantly busy, the sessions of
// clients that send in time must stay alive, and all others must expire.
#include "server/sessions/heard_time.h"

#include <string.h>

#include "server/sessions/session_clock.h"
#include "tests/unit/cmocka_test.h"

enum { THREADS = 3, TIMEOUT_MS = 1000, IDLE_MS = TIMEOUT_MS / 3, STEP_MS = 50 };
static const uint64_t begin_ns = 1000000000000;
static const uint64_t second_ns = 1000000000;
static const uint64_t ms = 1000000;

static uint64_t pass(struct heard_time *time, uint64_t *now_ns, uint64_t duration_ns)
{
    uint64_t before_ns = heard_time_passed_ns(time);

    for (uint64_t until_ns = *now_ns + duration_ns; *now_ns < until_ns; *now_ns += second_ns / 100)
        heard_time_advance(time, *now_ns + second_ns / 100, 0);
    return heard_time_passed_ns(time) - before_ns;
}

static void time_counts_while_clients_are_heard(void **state)
{
    struct heard_time time = {0};
    uint64_t now_ns = begin_ns;

    (void)state;
    heard_time_advance(&time, now_ns, 0);
    assert_int_equal(heard_time_passed_ns(&time), 0);
    assert_int_equal(pass(&time, &now_ns, second_ns), second_ns);
    assert_int_equal(heard_time_spared_ns(&time), 0);
}

static void a_late_clock_check_counts_as_one_step(void **state)
{
    struct heard_time time = {0};

    (void)state;
    heard_time_advance(&time, begin_ns, 0);
    heard_time_advance(&time, begin_ns + 3600 * second_ns, 0);
    assert_int_equal(heard_time_passed_ns(&time), SESSION_STEP_NS);
}

static void an_iteration_counts_as_busy_unless_it_is_short_or_hangs(void **state)
{
    (void)state;
    assert_false(heard_time_is_busy(0));
    assert_false(heard_time_is_busy(SESSION_STEP_NS));
    assert_true(heard_time_is_busy(SESSION_STEP_NS + 1));
    assert_true(heard_time_is_busy(30 * second_ns));
    assert_false(heard_time_is_busy(60 * second_ns));
}

// Simulates `count` consecutive iterations of `length_ns` each. The clock is checked, and time
// advances, in steps of SESSION_STEP_NS.
static void run_iterations(struct heard_time *time, uint64_t *now_ns, uint64_t length_ns,
                           uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        for (uint64_t age_ns = SESSION_STEP_NS; age_ns <= length_ns; age_ns += SESSION_STEP_NS) {
            *now_ns += SESSION_STEP_NS;
            heard_time_advance(time, *now_ns, heard_time_is_busy(age_ns) ? age_ns : 0);
        }
    }
}

static void spared_time_depends_on_the_longest_iteration_since_last_heard(void **state)
{
    struct heard_time time = {0};
    uint64_t now_ns = begin_ns, long_ns = 10 * second_ns, short_ns = second_ns / 5;

    (void)state;
    heard_time_advance(&time, now_ns, 0);
    uint64_t first = heard_time_spared_ns(&time);
    run_iterations(&time, &now_ns, long_ns, 1);
    assert_int_equal(heard_time_spared_since(&time, first), long_ns - SESSION_STEP_NS);
    uint64_t second = heard_time_spared_ns(&time);
    assert_int_equal(heard_time_spared_since(&time, second), 0);
    run_iterations(&time, &now_ns, short_ns, 2000);
    assert_int_equal(heard_time_spared_since(&time, second),
                     HEARD_ITERATIONS * (short_ns + SESSION_STEP_NS));
    assert_int_equal(heard_time_spared_since(&time, first),
                     HEARD_ITERATIONS * (long_ns + SESSION_STEP_NS));
}

// If there are more long iterations than fit into the list, each is covered by an entry that is at
// least as long.
static void no_long_iteration_is_forgotten(void **state)
{
    struct heard_time time = {0};
    uint64_t heard[3 * HEARD_LONG_ITERATIONS], now_ns = begin_ns;
    int count = 3 * HEARD_LONG_ITERATIONS;

    (void)state;
    heard_time_advance(&time, now_ns, 0);
    for (int i = 0; i < count; i++) {
        heard[i] = heard_time_spared_ns(&time);
        run_iterations(&time, &now_ns, (uint64_t)(2 + count - i) * SESSION_STEP_NS, 1);
    }
    run_iterations(&time, &now_ns, 2 * SESSION_STEP_NS, 100000);
    for (int i = 0; i < count; i++)
        assert_true(heard_time_spared_since(&time, heard[i]) >=
                    HEARD_ITERATIONS * (uint64_t)(2 + count - i) * SESSION_STEP_NS);
}

// ---- Threads that are always busy ----

struct threads {
    uint64_t length_ms; // of each iteration
    bool elsewhere;     // on another node, which reports only "busy" or not
    struct busy_flag flag;
    uint64_t yes_ms; // since when it reports "busy"; 0: it does not
};

// Returns when the current iteration of `thread` began. The threads' iterations are staggered.
static uint64_t turn_ms(const struct threads *threads, uint64_t thread, uint64_t now_ms)
{
    uint64_t shift_ms = thread * threads->length_ms / THREADS;

    return (now_ms + shift_ms) / threads->length_ms * threads->length_ms - shift_ms;
}

static uint64_t longest_iteration_ns(struct threads *threads, uint64_t now_ms)
{
    uint64_t first_ms = now_ms;

    for (uint64_t i = 0; i < THREADS; i++) {
        uint64_t began_ms = turn_ms(threads, i, now_ms);
        first_ms = began_ms < first_ms ? began_ms : first_ms;
    }
    uint64_t iteration_ns = (now_ms - first_ms) * ms;
    if (!threads->elsewhere)
        return heard_time_is_busy(iteration_ns) ? iteration_ns : 0;
    if (!busy_flag_update(&threads->flag, now_ms * ms, iteration_ns))
        threads->yes_ms = 0;
    else if (threads->yes_ms == 0)
        threads->yes_ms = now_ms;
    return threads->yes_ms != 0 ? busy_flag_iteration_ns((now_ms - threads->yes_ms) * ms) : 0;
}

// Returns when a request that arrives at `now_ms` is read at the latest: at the end of the next
// iteration. Sending a reply takes as long.
static uint64_t carried_ms(const struct threads *threads, uint64_t now_ms)
{
    return turn_ms(threads, 0, now_ms) + 2 * threads->length_ms;
}

static void note_end(void *context, const struct session_info *session)
{
    uint64_t *ended = context;

    ended[session->id]++;
}

// Session 1 belongs to a client that waits for each reply before it sends again, and session 2 to a
// dead client. Returns how long session 2 lasted.
static uint64_t keep_busy(struct threads *threads, uint64_t duration_ms)
{
    struct heard_time time = {0};
    struct session_clock *clock = session_clock_new(&time);
    uint64_t now_ms = 1000 * threads->length_ms, start_ms = now_ms, died_ms = 0, ended[3] = {0};
    uint64_t heard_ms = carried_ms(threads, now_ms);

    for (uint64_t id = 1; id <= 2; id++)
        session_clock_set(clock, &(struct session_info){.id = id, .timeout_ms = TIMEOUT_MS});
    for (; now_ms < start_ms + duration_ms; now_ms++) {
        if (now_ms == heard_ms) {
            session_clock_touch(clock, 1);
            heard_ms = carried_ms(threads, carried_ms(threads, now_ms) + IDLE_MS);
        }
        if (now_ms % STEP_MS != 0)
            continue;
        heard_time_advance(&time, now_ms * ms, longest_iteration_ns(threads, now_ms));
        session_clock_advance(clock, SESSION_STEP_NS, note_end, ended);
        if (ended[2] > 0 && died_ms == 0)
            died_ms = now_ms - start_ms;
    }
    session_clock_free(clock);
    assert_int_equal(ended[1], 0);
    assert_int_not_equal(ended[2], 0);
    return died_ms;
}

static void busy_nodes_keep_live_sessions_and_expire_dead_ones(void **state)
{
    static const uint64_t lengths_ms[] = {20, 60, 90, 100, 130, 300, 1000, 2500, 12000};

    (void)state;
    for (size_t i = 0; i < 2 * sizeof lengths_ms / sizeof lengths_ms[0]; i++) {
        struct threads threads = {.length_ms = lengths_ms[i / 2], .elsewhere = i % 2 == 1};
        uint64_t iterations = threads.elsewhere ? 4 * HEARD_ITERATIONS : HEARD_ITERATIONS;
        uint64_t most_ms = TIMEOUT_MS + 2 * STEP_MS + iterations * (threads.length_ms + STEP_MS);
        assert_in_range(keep_busy(&threads, 80 * threads.length_ms + 60000), TIMEOUT_MS, most_ms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(time_counts_while_clients_are_heard),
        cmocka_unit_test(a_late_clock_check_counts_as_one_step),
        cmocka_unit_test(an_iteration_counts_as_busy_unless_it_is_short_or_hangs),
        cmocka_unit_test(spared_time_depends_on_the_longest_iteration_since_last_heard),
        cmocka_unit_test(no_long_iteration_is_forgotten),
        cmocka_unit_test(busy_nodes_keep_live_sessions_and_expire_dead_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
