// SPDX-License-Identifier: Apache-2.0
// The task queue of the catch-up thread: which tasks it accepts, and which it drops.
#include "server/catchup/catchup_tasks.h"

#include <stdlib.h>

#include "server/replication/forward.h"
#include "tests/unit/cmocka_test.h"

enum { FAR_TOO_MANY = 10000 };

static int setup(void **state)
{
    const struct transfer_settings settings = {0};
    const struct transfer_ports ports = {0};

    *state = catchup_tasks_new(&settings, &ports);
    return 0;
}

static int teardown(void **state)
{
    catchup_tasks_free(*state);
    return 0;
}

static bool lagging(struct catchup_tasks *tasks, uint16_t node, paxos_slot from)
{
    const struct catchup_task task = {
        .kind = CATCHUP_LAGGING, .node = node, .bulk = {.connection = 1}, .from = from};

    return catchup_tasks_add(tasks, &task, NULL);
}

static void lagging_peer_is_queued_only_once(void **state)
{
    struct catchup_tasks *tasks = *state;

    assert_true(lagging(tasks, 2, 10));
    assert_true(lagging(tasks, 3, 20));
    assert_false(lagging(tasks, 2, 11));
    struct catchup_task *task = catchup_tasks_next(tasks);
    assert_int_equal(task->node, 2);
    assert_int_equal(task->from, 11); // the newer request counts
    free(task);
    assert_true(lagging(tasks, 2, 12)); // its earlier task has left the queue
    assert_false(lagging(tasks, 3, 21));
}

static void nothing_is_prepared_for_a_peer_without_a_connection(void **state)
{
    const struct catchup_task task = {.kind = CATCHUP_LAGGING, .node = 2, .from = 10};

    assert_false(catchup_tasks_add(*state, &task, NULL));
}

static void ticks_do_not_crowd_out_other_tasks(void **state)
{
    struct catchup_tasks *tasks = *state;
    static const uint8_t frame[] = {1, 2, 3};

    for (int i = 0; i < FAR_TOO_MANY; i++)
        catchup_tasks_add(tasks, &(struct catchup_task){.kind = CATCHUP_TICK}, NULL);
    assert_true(catchup_tasks_add(
        tasks, &(struct catchup_task){.kind = CATCHUP_RECEIVE, .length = sizeof frame}, frame));
    struct catchup_task *task = catchup_tasks_next(tasks);
    assert_int_equal(task->kind, CATCHUP_TICK);
    free(task);
    task = catchup_tasks_next(tasks);
    assert_int_equal(task->kind, CATCHUP_RECEIVE);
    assert_memory_equal(task->data, frame, sizeof frame);
    free(task);
    assert_null(catchup_tasks_next(tasks));
    assert_true(catchup_tasks_add(tasks, &(struct catchup_task){.kind = CATCHUP_TICK}, NULL));
}

static void offers_do_not_hold_up_requested_ranges(void **state)
{
    struct catchup_tasks *tasks = *state;
    static const uint8_t offer[] = {FRAME_OFFER}, range[] = {FRAME_RANGE};
    const struct catchup_task task = {.kind = CATCHUP_RECEIVE, .length = 1};

    assert_true(catchup_tasks_add(tasks, &task, offer));
    assert_true(catchup_tasks_add(tasks, &task, range));
    assert_false(catchup_tasks_add(tasks, &task, offer));
    assert_true(catchup_tasks_add(tasks, &task, range));
    free(catchup_tasks_next(tasks));
    assert_true(catchup_tasks_add(tasks, &task, offer));
    assert_false(catchup_tasks_add(tasks, &task, offer));
}

static void queue_is_bounded(void **state)
{
    struct catchup_tasks *tasks = *state;
    const struct catchup_task task = {.kind = CATCHUP_RECEIVE, .length = 1};
    int taken = 0;

    while (catchup_tasks_add(tasks, &task, ""))
        assert_true(++taken < FAR_TOO_MANY);
    assert_true(taken > 0);
    free(catchup_tasks_next(tasks));
    assert_true(catchup_tasks_add(tasks, &task, ""));
    assert_false(catchup_tasks_add(tasks, &task, ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(lagging_peer_is_queued_only_once, setup, teardown),
        cmocka_unit_test_setup_teardown(nothing_is_prepared_for_a_peer_without_a_connection, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(ticks_do_not_crowd_out_other_tasks, setup, teardown),
        cmocka_unit_test_setup_teardown(offers_do_not_hold_up_requested_ranges, setup, teardown),
        cmocka_unit_test_setup_teardown(queue_is_bounded, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
