// SPDX-License-Identifier: Apache-2.0
// The inbox and the status of the core loop, on one node of three. The test acts as the loop's
// thread.
#include "server/replication/core_loop.h"

#include <sys/eventfd.h>

#include "tests/unit/cmocka_test.h"

enum { NODE = 2 };

static struct replica *replica;
static struct core_loop *loop;
static enum error answer;

static int set_up(void **state)
{
    static const struct identity identity = {.node = NODE, .boot_count = 4};
    static const struct paxos_config config = {
        .node = NODE, .initial_members = {.epoch = 1, .count = 3, .node = {1, 2, 3}}};
    static const struct replica_settings settings = {.heartbeat_us = 1000000, .seed = 1};
    static const struct replica_ports ports = {0};

    (void)state;
    replica = replica_new(paxos_new(&config), &identity, &settings, &ports);
    loop = core_loop_new(replica);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    replica_free(replica);
    if (loop != NULL)
        core_loop_free(loop);
    return 0;
}

static eventfd_t wakes(void)
{
    eventfd_t count;

    return eventfd_read(core_loop_wake_fd(loop), &count) == 0 ? count : 0;
}

static void status_shows_the_voters_before_the_first_iteration(void **state)
{
    struct core_loop_status status;

    (void)state;
    core_loop_status(loop, &status);
    assert_int_equal(status.paxos.members.epoch, 1);
    assert_int_equal(status.paxos.members.count, 3);
}

static void events_wake_once_and_are_taken_once(void **state)
{
    (void)state;
    core_loop_persisted(loop, 3);
    core_loop_persisted(loop, 4);
    core_loop_members_changed(loop);
    core_loop_stop(loop);
    assert_int_equal(wakes(), 1);
    struct inbox inbox = core_loop_take(loop);
    assert_int_equal(inbox.persisted, 4);
    assert_true(inbox.members_changed);
    inbox = core_loop_take(loop);
    assert_int_equal(inbox.persisted, 0);
    assert_false(inbox.members_changed);
    assert_true(inbox.stopping);
    assert_false(inbox.sessions_due);
    core_loop_wake_sessions(loop);
    assert_int_equal(wakes(), 1);
    assert_true(core_loop_take(loop).sessions_due);
}

static void executed_slots_wake_only_in_a_burst(void **state)
{
    (void)state;
    core_loop_applied(loop, 63);
    assert_int_equal(wakes(), 0);
    core_loop_applied(loop, 64);
    assert_int_equal(wakes(), 1);
    assert_int_equal(core_loop_take(loop).applied, 64);
    assert_int_equal(core_loop_take(loop).applied, 0);
    core_loop_applied(loop, 65);
    assert_int_equal(wakes(), 0);
}

static void note(struct read_wait *wait, enum error error)
{
    (void)wait;
    answer = error;
}

static void a_read_left_in_the_inbox_is_answered_at_shutdown(void **state)
{
    struct read_wait wait = {.barrier = true, .complete = note};

    (void)state;
    core_loop_read(loop, &wait);
    core_loop_free(loop);
    loop = NULL;
    assert_int_equal(answer, ERROR_DRAINING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(status_shows_the_voters_before_the_first_iteration, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(events_wake_once_and_are_taken_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(executed_slots_wake_only_in_a_burst, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_read_left_in_the_inbox_is_answered_at_shutdown, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
