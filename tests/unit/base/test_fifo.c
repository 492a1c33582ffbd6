// SPDX-License-Identifier: Apache-2.0
// Appending one queue to another keeps the order, even if either is empty.
#include "base/fifo.h"

#include "tests/unit/cmocka_test.h"

static void test_append_keeps_the_order_and_empties_the_other(void **state)
{
    struct fifo_link links[4] = {0};
    struct fifo all = {0}, more = {0};

    (void)state;
    fifo_append(&all, &more); // both are empty
    assert_true(fifo_empty(&all));
    fifo_push(&more, &links[0]);
    fifo_append(&all, &more); // `all` is empty
    assert_true(fifo_empty(&more));
    fifo_push(&more, &links[1]);
    fifo_push(&more, &links[2]);
    fifo_append(&all, &more);
    fifo_append(&all, &more); // `more` is empty
    fifo_push(&all, &links[3]);
    for (int i = 0; i < 4; i++)
        assert_ptr_equal(fifo_pop(&all), &links[i]);
    assert_null(fifo_pop(&all));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_append_keeps_the_order_and_empties_the_other),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
