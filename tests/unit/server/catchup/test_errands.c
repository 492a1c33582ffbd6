// SPDX-License-Identifier: Apache-2.0
// The task queue of the catch-up thread: which tasks it accepts, and which it drops.
#include "server/catchup/errands.h"

#include <stdlib.h>

#include "server/replication/forward.h"
#include "tests/unit/cmocka_test.h"

enum { FAR_TOO_MANY = 10000 };

static int setup(void **state)
{
    const struct transfer_settings settings = {0};
    const struct transfer_ports ports = {0};

    *state = errands_new(&settings, &ports);
    return 0;
}

static int teardown(void **state)
{
    errands_free(*state);
    return 0;
}

static bool lagging(struct errands *errands, uint16_t node, paxos_slot from)
{
    return errands_add(errands,
                       &(struct errand){.kind = ERRAND_LAGGING, .node = node, .from = from}, NULL);
}

static void lagging_peer_is_queued_only_once(void **state)
{
    struct errands *errands = *state;

    assert_true(lagging(errands, 2, 10));
    assert_true(lagging(errands, 3, 20));
    assert_false(lagging(errands, 2, 11));
    struct errand *errand = errands_next(errands);
    assert_int_equal(errand->node, 2);
    assert_int_equal(errand->from, 10);
    free(errand);
    assert_true(lagging(errands, 2, 12)); // its earlier task has left the queue
    assert_false(lagging(errands, 3, 21));
}

static void ticks_do_not_crowd_out_other_tasks(void **state)
{
    struct errands *errands = *state;
    static const uint8_t frame[] = {1, 2, 3};

    for (int i = 0; i < FAR_TOO_MANY; i++)
        errands_add(errands, &(struct errand){.kind = ERRAND_TICK}, NULL);
    assert_true(errands_add(
        errands, &(struct errand){.kind = ERRAND_RECEIVE, .length = sizeof frame}, frame));
    struct errand *errand = errands_next(errands);
    assert_int_equal(errand->kind, ERRAND_TICK);
    free(errand);
    errand = errands_next(errands);
    assert_int_equal(errand->kind, ERRAND_RECEIVE);
    assert_memory_equal(errand->data, frame, sizeof frame);
    free(errand);
    assert_null(errands_next(errands));
    assert_true(errands_add(errands, &(struct errand){.kind = ERRAND_TICK}, NULL));
}

static void offers_do_not_hold_up_requested_ranges(void **state)
{
    struct errands *errands = *state;
    static const uint8_t offer[] = {FRAME_OFFER}, range[] = {FRAME_RANGE};
    const struct errand errand = {.kind = ERRAND_RECEIVE, .length = 1};

    assert_true(errands_add(errands, &errand, offer));
    assert_true(errands_add(errands, &errand, range));
    assert_false(errands_add(errands, &errand, offer));
    assert_true(errands_add(errands, &errand, range));
    free(errands_next(errands));
    assert_true(errands_add(errands, &errand, offer));
    assert_false(errands_add(errands, &errand, offer));
}

static void queue_is_bounded(void **state)
{
    struct errands *errands = *state;
    const struct errand errand = {.kind = ERRAND_RECEIVE, .length = 1};
    int taken = 0;

    while (errands_add(errands, &errand, ""))
        assert_true(++taken < FAR_TOO_MANY);
    assert_true(taken > 0);
    free(errands_next(errands));
    assert_true(errands_add(errands, &errand, ""));
    assert_false(errands_add(errands, &errand, ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(lagging_peer_is_queued_only_once, setup, teardown),
        cmocka_unit_test_setup_teardown(ticks_do_not_crowd_out_other_tasks, setup, teardown),
        cmocka_unit_test_setup_teardown(offers_do_not_hold_up_requested_ranges, setup, teardown),
        cmocka_unit_test_setup_teardown(queue_is_bounded, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
