// SPDX-License-Identifier: Apache-2.0
// The time of a binding may be too late, but never too early.
#include "server/node/bind_times.h"

#include "tests/unit/cmocka_test.h"

static int setup(void **state)
{
    *state = bind_times_new();
    return 0;
}

static int teardown(void **state)
{
    bind_times_free(*state);
    return 0;
}

static void slot_counts_from_the_first_report_that_covers_it(void **state)
{
    struct bind_times *times = *state;

    bind_times_reported(times, 5, 100);
    bind_times_reported(times, 3, 110); // from a peer that lags
    bind_times_reported(times, 5, 120);
    bind_times_reported(times, 8, 130);
    assert_int_equal(bind_times_decided_ns(times, 3, 900), 100);
    assert_int_equal(bind_times_decided_ns(times, 5, 900), 100);
    assert_int_equal(bind_times_decided_ns(times, 6, 900), 130);
    assert_int_equal(bind_times_decided_ns(times, 9, 900), 900);
}

static void reports_beyond_the_limit_are_ignored(void **state)
{
    struct bind_times *times = *state;

    for (paxos_slot slot = 1; slot <= BIND_TIMES_REPORTS + 1; slot++)
        bind_times_reported(times, slot, slot);
    for (paxos_slot slot = 1; slot <= BIND_TIMES_REPORTS; slot++)
        assert_int_equal(bind_times_decided_ns(times, slot, 9000), slot);
    assert_int_equal(bind_times_decided_ns(times, BIND_TIMES_REPORTS + 1, 9000), 9000);
    bind_times_reported(times, 5000, 9100);
    assert_int_equal(bind_times_decided_ns(times, 5000, 9200), 9100);
}

static void each_session_has_the_time_of_its_newest_binding(void **state)
{
    struct bind_times *times = *state;

    bind_times_note(times, 7, 100);
    bind_times_note(times, 8, 200);
    bind_times_note(times, 7, 300);
    assert_int_equal(bind_times_get(times, 7), 300);
    assert_int_equal(bind_times_get(times, 8), 200);
    assert_int_equal(bind_times_get(times, 9), 0);
}

static void forgotten_binding_is_never_too_early(void **state)
{
    struct bind_times *times = *state;
    const uint64_t count = 3 * BIND_TIMES_KEPT + 1;

    for (uint64_t id = 1; id <= count; id++)
        bind_times_note(times, id, id);
    for (uint64_t id = 1; id <= count - BIND_TIMES_KEPT; id++)
        assert_in_range(bind_times_get(times, id), id, count - BIND_TIMES_KEPT);
    for (uint64_t id = count - BIND_TIMES_KEPT; id <= count; id++)
        assert_int_equal(bind_times_get(times, id), id);
}

static void checkpoint_counts_as_a_binding_of_all_sessions(void **state)
{
    struct bind_times *times = *state;

    bind_times_note(times, 7, 100);
    bind_times_note_all(times, 200);
    bind_times_note(times, 8, 300);
    assert_int_equal(bind_times_get(times, 7), 200);
    assert_int_equal(bind_times_get(times, 8), 300);
    assert_int_equal(bind_times_get(times, 9), 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slot_counts_from_the_first_report_that_covers_it),
        TEST(reports_beyond_the_limit_are_ignored),
        TEST(each_session_has_the_time_of_its_newest_binding),
        TEST(forgotten_binding_is_never_too_early),
        TEST(checkpoint_counts_as_a_binding_of_all_sessions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
