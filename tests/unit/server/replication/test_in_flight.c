// SPDX-License-Identifier: Apache-2.0
// When a follower considers the batches that it has forwarded lost.
#include "server/replication/in_flight.h"

#include "tests/unit/cmocka_test.h"

#define HEARTBEAT_NS 100000000ull
#define SECOND_NS    1000000000ull

// Checks every 10 ms, and returns the time at which the batches count as lost. The decided slot
// advances every `heartbeats` heartbeats (0: never).
static uint64_t lost_after_ns(struct in_flight *in_flight, uint64_t heartbeats, uint64_t wait_ns)
{
    uint64_t now_ns = 0;
    paxos_slot decided = in_flight->decided;

    while (!in_flight_is_lost(in_flight, HEARTBEAT_NS, wait_ns, now_ns)) {
        assert_true(now_ns < 1000 * SECOND_NS);
        now_ns += HEARTBEAT_NS / 10;
        if (heartbeats != 0 && now_ns % (heartbeats * HEARTBEAT_NS) == 0)
            decided++;
        in_flight_update(in_flight, 0, decided, now_ns);
    }
    return now_ns;
}

static void batches_are_lost_sooner_if_the_log_does_not_advance(void **state)
{
    struct in_flight silent = {0}, moving = {0};

    (void)state;
    in_flight_add(&silent, 1, 100, 0);
    in_flight_add(&moving, 1, 100, 0);
    uint64_t silent_ns = lost_after_ns(&silent, 0, 0);
    assert_true(silent_ns < SECOND_NS);
    assert_true(lost_after_ns(&moving, 3, 0) >= 5 * silent_ns);
}

static void timeout_grows_with_the_bytes_in_flight_and_with_each_retry(void **state)
{
    struct in_flight few = {0}, many = {0};

    (void)state;
    in_flight_add(&few, 1, 100, 0);
    in_flight_add(&many, 1, 3000000, 0);
    uint64_t first_ns = lost_after_ns(&few, 0, 0);
    assert_true(lost_after_ns(&many, 0, 0) > first_ns + 2 * SECOND_NS);
    in_flight_repeat(&few);
    assert_true(!in_flight_is_lost(&few, HEARTBEAT_NS, 0, UINT64_MAX));
    in_flight_add(&few, 1, 100, 0);
    assert_true(lost_after_ns(&few, 0, 0) >= 2 * first_ns - HEARTBEAT_NS);
}

static void extra_wait_adds_the_same_time_to_every_timeout(void **state)
{
    (void)state;
    for (unsigned repeats = 0; repeats <= 5; repeats++) {
        for (uint64_t heartbeats = 0; heartbeats <= 3; heartbeats += 3) {
            struct in_flight near = {.repeats = repeats}, throttled = near;
            in_flight_add(&near, 1, 100, 0);
            in_flight_add(&throttled, 1, 100, 0);
            assert_int_equal(lost_after_ns(&throttled, heartbeats, SECOND_NS),
                             lost_after_ns(&near, heartbeats, 0) + 5 * SECOND_NS);
        }
    }
}

static void executed_batches_make_room_and_end_the_wait(void **state)
{
    struct in_flight in_flight = {0};
    uint64_t end = 0;

    (void)state;
    while (in_flight_has_room(&in_flight))
        in_flight_add(&in_flight, ++end, 1000000, 0);
    in_flight_update(&in_flight, end - 1, 7, SECOND_NS);
    assert_true(in_flight_has_room(&in_flight));
    assert_int_equal(in_flight.count, 1);
    assert_true(!in_flight_is_lost(&in_flight, HEARTBEAT_NS, 0, SECOND_NS + HEARTBEAT_NS));
    in_flight_update(&in_flight, end, 8, 2 * SECOND_NS);
    assert_true(!in_flight_is_lost(&in_flight, HEARTBEAT_NS, 0, UINT64_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batches_are_lost_sooner_if_the_log_does_not_advance),
        cmocka_unit_test(timeout_grows_with_the_bytes_in_flight_and_with_each_retry),
        cmocka_unit_test(extra_wait_adds_the_same_time_to_every_timeout),
        cmocka_unit_test(executed_batches_make_room_and_end_the_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
