// SPDX-License-Identifier: Apache-2.0
// Tests of which turn is the first of its queue, and which one is woken.
#include "tests/unit/api/check.h"

#include "api/turns.h"

static struct turn *woken;

static void wake(struct turn *turn)
{
    assert_null(woken);
    woken = turn;
}

static void leave(struct turns *turns, struct turn *turn, const struct turn *next)
{
    woken = NULL;
    turn_leave(turns, turn);
    assert_ptr_equal(woken, next);
}

static void only_the_next_turn_of_the_same_path_is_woken(void **state)
{
    struct turn a = {.wake = wake}, b = a, c = a, d = a, other = a;
    struct turns turns;

    (void)state;
    turns_init(&turns);
    assert_true(turn_take(&turns, &a, "/x", 2));
    assert_true(turn_take(&turns, &other, "/y", 2));
    assert_false(turn_take(&turns, &b, "/x", 2));
    assert_false(turn_take(&turns, &c, "/x", 2));
    assert_false(turn_take(&turns, &d, "/x", 2));
    assert_true(turn_take(&turns, &a, "/x", 2));
    leave(&turns, &other, NULL);
    leave(&turns, &b, NULL);
    leave(&turns, &a, &c);
    leave(&turns, &a, NULL);
    assert_true(turn_take(&turns, &c, "/x", 2));
    leave(&turns, &c, &d);
    leave(&turns, &d, NULL);
    turns_deinit(&turns);
}

static void a_lower_order_comes_first(void **state)
{
    struct turn one = {.order = 1, .wake = wake}, two = {.order = 2, .wake = wake};
    struct turn three = {.order = 3, .wake = wake};
    struct turns turns;

    (void)state;
    turns_init(&turns);
    assert_true(turn_take(&turns, &three, "/x", 2));
    assert_true(turn_take(&turns, &one, "/x", 2));
    assert_false(turn_take(&turns, &three, "/x", 2));
    assert_false(turn_take(&turns, &two, "/x", 2));
    leave(&turns, &one, &two);
    leave(&turns, &two, &three);
    leave(&turns, &three, NULL);
    turns_deinit(&turns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_next_turn_of_the_same_path_is_woken),
        cmocka_unit_test(a_lower_order_comes_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
