// SPDX-License-Identifier: Apache-2.0
// When the driver proposes or forwards the next batch.
#include "server/replication/round.h"

#include <stdlib.h>
#include <sys/eventfd.h>

#include "base/memory.h"
#include "server/replication/core_loop.h"
#include "tests/unit/server/replication/replica_fixture.h"

static void commands_that_arrive_during_a_round_share_the_next(void **state)
{
    enum { COUNT = 4 };
    struct fixture *fixture = *state;
    struct test_submission tests[COUNT];

    become_leader(fixture);
    assert_true(replica_round_end_ns(fixture->replica) == UINT64_MAX);
    for (size_t i = 0; i < COUNT; i++)
        submit_and_run(fixture, &tests[i], 10);
    assert_int_equal(proposed(fixture), 1);
    assert_true(replica_round_end_ns(fixture->replica) == fixture->now.monotonic_ns + ROUND_NS);
    finish_some_persists(fixture);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 1);
    finish_some_persists(fixture);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 0);
    assert_true(replica_round_end_ns(fixture->replica) == UINT64_MAX);
    settle(fixture, tests, COUNT);
}

static void round_that_takes_long_is_not_waited_for(void **state)
{
    enum { COUNT = 2 };
    struct fixture *fixture = *state;
    struct test_submission tests[COUNT];

    become_leader(fixture);
    for (size_t i = 0; i < COUNT; i++)
        submit_and_run(fixture, &tests[i], 10);
    fixture->now.monotonic_ns += ROUND_NS - 1;
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 1);
    fixture->now.monotonic_ns++;
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 2);
    settle(fixture, tests, COUNT);
}

static void full_batch_waits_for_no_round(void **state)
{
    enum { COUNT = 2, LONG = 300000 };
    struct fixture *fixture = *state;
    struct test_submission tests[COUNT];

    become_leader(fixture);
    for (size_t i = 0; i < COUNT; i++)
        submit_and_run(fixture, &tests[i], LONG);
    assert_int_equal(proposed(fixture), 2);
    settle(fixture, tests, COUNT);
}

// ---- Gathering ----------------------------------------------------------------------------------

enum { USUAL = 32, GOAL = 28, GATHER_NS = ROUND_GATHER_TIMEOUTS * ROUND_NS };

static void forget(struct submission *submission, enum error error, struct blob *result)
{
    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    free(submission);
}

// Returns a submission that frees itself when it is answered.
static struct submission *fleeting_submission(void)
{
    struct submission *submission = memory_alloc(sizeof *submission);

    *submission = (struct submission){
        .command = blob_copy("command", 7), .deadline_ns = UINT64_MAX, .complete = forget};
    return submission;
}

// Lets `took_ns` pass, then decides and executes the batch of the current round.
static void decide(struct fixture *fixture, uint64_t took_ns)
{
    fixture->now.monotonic_ns += took_ns;
    while (fixture->persist_first < fixture->persist_count)
        finish_some_persists(fixture);
    while (fixture->apply_first < fixture->apply_count)
        finish_some_applies(fixture);
    replica_run(fixture->replica, fixture->now);
}

// Submits `count` commands. Half of them are forwarded by another node.
static void offer(struct fixture *fixture, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (i % 2 == 0)
            replica_submit(fixture->replica, fleeting_submission());
        else
            receive_forwarded(fixture, fixture->sent_by_other++, 10);
    }
    replica_run(fixture->replica, fixture->now);
}

// After a pause, runs one round of `count` commands that takes `took_ns`.
static void run_round(struct fixture *fixture, size_t count, uint64_t took_ns)
{
    fixture->now.monotonic_ns += UINT64_C(10) * ROUND_NS;
    replica_run(fixture->replica, fixture->now);
    offer(fixture, count);
    assert_int_equal(proposed(fixture), 1);
    decide(fixture, took_ns);
}

static void begin_gathering(struct fixture *fixture)
{
    become_leader(fixture);
    run_round(fixture, USUAL, 1);
}

// Returns how much longer the leader would hold back the next batch at most, or 0 if it does not.
static uint64_t gathers_ns(const struct fixture *fixture)
{
    uint64_t end_ns = replica_round_end_ns(fixture->replica);

    assert_true((end_ns == UINT64_MAX) == (replica_awaited(fixture->replica) == 0));
    return end_ns == UINT64_MAX ? 0 : end_ns - fixture->now.monotonic_ns;
}

static void leader_gathers_most_of_the_last_round(void **state)
{
    struct fixture *fixture = *state;

    begin_gathering(fixture);
    offer(fixture, GOAL - 2);
    assert_int_equal(proposed(fixture), 0);
    assert_int_equal(replica_awaited(fixture->replica), 2);
    offer(fixture, 2);
    assert_int_equal(proposed(fixture), 1);
}

static void gathering_times_out(void **state)
{
    struct fixture *fixture = *state;

    begin_gathering(fixture);
    offer(fixture, 1);
    decide(fixture, GATHER_NS - 1);
    assert_int_equal(proposed(fixture), 0);
    decide(fixture, 1);
    assert_int_equal(proposed(fixture), 1);
}

static void goal_has_bounds(void **state)
{
    static const struct {
        size_t last, goal;
    } cases[] = {{7, 0}, {8, 7}, {64, 56}, {400, ROUND_GOAL_MAX}};
    struct fixture *fixture = *state;

    become_leader(fixture);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        run_round(fixture, cases[i].last, 1);
        assert_int_equal(replica_awaited(fixture->replica), cases[i].goal);
    }
}

// Sends a burst as soon as the previous one is decided, as a client would. Returns whether the
// burst had to wait.
static bool burst_waits(struct fixture *fixture, size_t count)
{
    offer(fixture, count);
    bool waits = proposed(fixture) == 0;

    if (waits)
        decide(fixture, GATHER_NS);
    decide(fixture, 1);
    return waits;
}

static void uneven_bursts_seldom_wait_and_even_ones_are_gathered_again(void **state)
{
    struct fixture *fixture = *state;
    unsigned waits = 0;

    become_leader(fixture);
    for (int i = 0; i < 2000; i++)
        waits += burst_waits(fixture, i % 2 == 0 ? 20 : 10);
    assert_in_range(waits, 1, 16);
    for (int i = 0; i <= ROUND_PAUSE_MAX + 1; i++)
        burst_waits(fixture, 10);
    assert_int_equal(gathers_ns(fixture), GATHER_NS);
}

static void leader_of_distant_nodes_never_gathers(void **state)
{
    struct fixture *fixture = *state;

    become_leader(fixture);
    for (int i = 0; i < 3; i++) {
        run_round(fixture, USUAL, ROUND_NS);
        assert_int_equal(gathers_ns(fixture), 0);
    }
}

static void near_nodes_become_distant_after_many_slow_rounds(void **state)
{
    struct fixture *fixture = *state;

    begin_gathering(fixture);
    for (int i = 1; i <= ROUND_NEAR_ROUNDS; i++) {
        run_round(fixture, USUAL, ROUND_NS);
        assert_int_equal(gathers_ns(fixture), i < ROUND_NEAR_ROUNDS ? GATHER_NS : 0);
    }
}

static void only_a_large_round_of_near_nodes_gets_more_time(void **state)
{
    struct fixture *fixture = *state;

    become_leader(fixture);
    run_round(fixture, 1, 1);
    offer(fixture, ROUND_LARGE - 1);
    assert_int_equal(gathers_ns(fixture), ROUND_NS);
    decide(fixture, 1);
    offer(fixture, ROUND_LARGE);
    assert_int_equal(gathers_ns(fixture), ROUND_BUSY_TIMEOUTS * ROUND_NS);
}

static void busy_leader_switches_the_format_and_repeats_no_empty_batch(void **state)
{
    struct fixture *fixture = *state;

    begin_gathering(fixture);
    offer(fixture, 1);
    replica_switch_format(fixture->replica, FORMAT_19, fixture->now);
    assert_int_equal(proposed(fixture), 1);
    replica_switch_format(fixture->replica, FORMAT_19, fixture->now);
    assert_int_equal(proposed(fixture), 1);
}

static void loop_wakes_when_the_last_awaited_command_comes(void **state)
{
    struct fixture *fixture = *state;
    eventfd_t wakes;

    begin_gathering(fixture);
    struct core_loop *loop = core_loop_new(fixture->replica);
    for (int i = 1; i <= GOAL; i++) {
        core_loop_submit(loop, fleeting_submission());
        assert_int_equal(eventfd_read(core_loop_wake_fd(loop), &wakes) == 0, i == GOAL);
    }
    struct inbox inbox = core_loop_take(loop);
    for (struct fifo_link *link; (link = fifo_pop(&inbox.submissions)) != NULL;)
        replica_submit(fixture->replica, CONTAINER_OF(link, struct submission, link));
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 1);
    core_loop_free(loop);
}

// ---- Followers ----------------------------------------------------------------------------------

static void follower_holds_back_only_what_exceeds_its_share(void **state)
{
    struct round round = {.timeout_ns = ROUND_NS};
    struct paxos_status status = {.role = PAXOS_FOLLOWER, .leader = OTHER, .last = 1};

    (void)state;
    round_begin(&round, &status, 10, 0);
    assert_true(round_awaits(&round, &status, 0, 0) == SIZE_MAX);
    status.last++;
    assert_int_equal(round_awaits(&round, &status, 0, 0), 0);
    round_begin(&round, &status, 2, 0);
    assert_int_equal(round_awaits(&round, &status, 0, 0), 7);
    round_begin(&round, &status, 7, 0);
    assert_true(round_awaits(&round, &status, 0, ROUND_NS - 1) == SIZE_MAX);
    assert_int_equal(round_awaits(&round, &status, 0, ROUND_NS), 0);
    assert_true(round_end_ns(&round) == UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(commands_that_arrive_during_a_round_share_the_next),
        TEST(round_that_takes_long_is_not_waited_for),
        TEST(full_batch_waits_for_no_round),
        TEST(leader_gathers_most_of_the_last_round),
        TEST(gathering_times_out),
        TEST(goal_has_bounds),
        TEST(uneven_bursts_seldom_wait_and_even_ones_are_gathered_again),
        TEST(leader_of_distant_nodes_never_gathers),
        TEST(near_nodes_become_distant_after_many_slow_rounds),
        TEST(only_a_large_round_of_near_nodes_gets_more_time),
        TEST(busy_leader_switches_the_format_and_repeats_no_empty_batch),
        TEST(loop_wakes_when_the_last_awaited_command_comes),
        TEST(follower_holds_back_only_what_exceeds_its_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
