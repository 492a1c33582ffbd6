// SPDX-License-Identifier: Apache-2.0
// Tests of which turn is the first of its queue, and which one is woken.
#include "tests/unit/api/check.h"

#include "api/path_queues.h"

static struct path_turn *woken;

static void wake(struct path_turn *turn)
{
    assert_null(woken);
    woken = turn;
}

static void leave(struct path_queues *turns, struct path_turn *turn, const struct path_turn *next)
{
    woken = NULL;
    path_queues_leave(turns, turn);
    assert_ptr_equal(woken, next);
}

static void only_the_next_turn_of_the_same_path_is_woken(void **state)
{
    struct path_turn a = {.wake = wake}, b = a, c = a, d = a, other = a;
    struct path_queues turns;

    (void)state;
    path_queues_init(&turns);
    assert_true(path_queues_enter(&turns, &a, "/x", 2));
    assert_true(path_queues_enter(&turns, &other, "/y", 2));
    assert_false(path_queues_enter(&turns, &b, "/x", 2));
    assert_false(path_queues_enter(&turns, &c, "/x", 2));
    assert_false(path_queues_enter(&turns, &d, "/x", 2));
    assert_true(path_queues_enter(&turns, &a, "/x", 2));
    leave(&turns, &other, NULL);
    leave(&turns, &b, NULL);
    leave(&turns, &a, &c);
    leave(&turns, &a, NULL);
    assert_true(path_queues_enter(&turns, &c, "/x", 2));
    leave(&turns, &c, &d);
    leave(&turns, &d, NULL);
    path_queues_deinit(&turns);
}

static void a_lower_order_comes_first(void **state)
{
    struct path_turn one = {.order = 1, .wake = wake}, two = {.order = 2, .wake = wake};
    struct path_turn three = {.order = 3, .wake = wake};
    struct path_queues turns;

    (void)state;
    path_queues_init(&turns);
    assert_true(path_queues_enter(&turns, &three, "/x", 2));
    assert_true(path_queues_enter(&turns, &one, "/x", 2));
    assert_false(path_queues_enter(&turns, &three, "/x", 2));
    assert_false(path_queues_enter(&turns, &two, "/x", 2));
    leave(&turns, &one, &two);
    leave(&turns, &two, &three);
    leave(&turns, &three, NULL);
    path_queues_deinit(&turns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_next_turn_of_the_same_path_is_woken),
        cmocka_unit_test(a_lower_order_comes_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
