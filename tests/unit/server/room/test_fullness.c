// SPDX-License-Identifier: Apache-2.0
// Which writes a cluster of three voters accepts.
#include "server/room/fullness.h"

#include "tests/unit/cmocka_test.h"

enum { PLENTY = 90000000 };

static struct voter_room voters[3];

static int setup(void **state)
{
    (void)state;
    for (uint16_t i = 0; i < 3; i++)
        voters[i] = (struct voter_room){.node = (uint16_t)(i + 1), .command_bytes = PLENTY};
    return 0;
}

static struct fullness hearing(size_t count)
{
    return fullness_judge(voters, count, 3);
}

static void bulk_shares_the_room_of_the_best_quorum(void **state)
{
    (void)state;
    voters[0].command_bytes = 0;
    assert_int_equal(hearing(3).bulk_bytes, PLENTY / 3 + 1);
    assert_int_equal(hearing(2).bulk_bytes, 0);
    assert_int_equal(hearing(2).full_node, 0);
    voters[1].command_bytes = 1;
    assert_int_equal(hearing(3).bulk_bytes, 1);
}

static void a_full_voter_matters_only_if_the_quorum_needs_it(void **state)
{
    (void)state;
    voters[0].full = true;
    assert_int_equal(hearing(3).full_node, 0);
    assert_int_equal(hearing(3).bulk_bytes, PLENTY / 3 + 1);
    assert_int_equal(hearing(2).full_node, 1);
    assert_int_equal(hearing(1).full_node, 0);
    assert_int_equal(fullness_judge(voters, 1, 1).full_node, 1);
}

static void one_full_map_makes_the_cluster_full(void **state)
{
    (void)state;
    voters[2].full = voters[2].map_full = true;
    assert_int_equal(hearing(3).full_node, 3);
    assert_false(hearing(3).drops_old);
    voters[0].full = true;
    assert_int_equal(hearing(3).full_node, 3);
}

static void old_values_go_only_for_the_shortage_of_a_majority(void **state)
{
    (void)state;
    voters[0].full = true;
    assert_false(hearing(3).drops_old);
    assert_false(hearing(2).drops_old);
    voters[1].command_bytes = 1000;
    assert_false(hearing(3).drops_old);
    assert_true(hearing(2).drops_old);
    voters[1].full = true;
    assert_true(hearing(3).drops_old);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(bulk_shares_the_room_of_the_best_quorum, setup),
        cmocka_unit_test_setup(a_full_voter_matters_only_if_the_quorum_needs_it, setup),
        cmocka_unit_test_setup(one_full_map_makes_the_cluster_full, setup),
        cmocka_unit_test_setup(old_values_go_only_for_the_shortage_of_a_majority, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
