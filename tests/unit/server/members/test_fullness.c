// SPDX-License-Identifier: Apache-2.0
// Which writes node 1 accepts, by the room of the other members. Node 4 is a spare.
#include "server/members/fullness.h"

#include "tests/unit/cmocka_test.h"

#define NOW_NS UINT64_C(100000000000)

static const struct paxos_members voters = {.count = 3, .node = {1, 2, 3}};
static struct own_room own;
static struct core_loop_peer peers[3];

static int setup(void **state)
{
    (void)state;
    own = (struct own_room){.node = 1, .spare_bytes = 9000};
    for (uint16_t i = 0; i < 3; i++)
        peers[i] = (struct core_loop_peer){.node = (uint16_t)(i + 2),
                                           .heard_ns = NOW_NS,
                                           .report = {.has_room = true, .spare_bytes = 9000}};
    return 0;
}

static struct fullness judge(void)
{
    return fullness_judge(&own, &voters, peers, 3, NOW_NS);
}

static void bulk_shares_the_room_of_the_tightest_voter(void **state)
{
    (void)state;
    peers[2].report.spare_bytes = 0;
    peers[1].report.spare_bytes = 3000;
    assert_int_equal(judge().room.bulk_bytes, 1001);
    peers[1].report.spare_bytes = 1;
    assert_int_equal(judge().room.bulk_bytes, 1);
    peers[1].report.spare_bytes = 0;
    assert_int_equal(judge().room.bulk_bytes, 0);
    assert_int_equal(judge().room.refuses, REFUSES_NOTHING);
}

static void an_old_or_stalled_voter_holds_no_bulk_back(void **state)
{
    (void)state;
    peers[0].report = (struct report){0};
    peers[1].report = (struct report){.has_room = true, .reason = "the node is behind"};
    assert_int_equal(judge().room.bulk_bytes, 3001);
}

static void a_full_voter_stops_bulk_and_a_needed_one_all_growth(void **state)
{
    (void)state;
    peers[2].report.disk_full = true;
    assert_int_equal(judge().room.refuses, REFUSES_NOTHING);
    peers[0].report.disk_full = true;
    assert_int_equal(judge().room.refuses, REFUSES_BULK);
    assert_int_equal(judge().full_node, 2);
    peers[1].heard_ns = NOW_NS / 2;
    assert_int_equal(judge().room.refuses, REFUSES_GROWTH);
    peers[0].report.waits_for_space = true;
    assert_int_equal(judge().room.refuses, REFUSES_NOTHING);
}

static void a_full_map_or_this_node_stops_all_growth(void **state)
{
    (void)state;
    peers[1].report.disk_full = peers[1].report.map_full = true;
    assert_int_equal(judge().room.refuses, REFUSES_GROWTH);
    assert_int_equal(judge().full_node, 3);
    setup(state);
    own.full = true;
    assert_int_equal(judge().room.refuses, REFUSES_GROWTH);
    assert_int_equal(judge().full_node, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(bulk_shares_the_room_of_the_tightest_voter, setup),
        cmocka_unit_test_setup(an_old_or_stalled_voter_holds_no_bulk_back, setup),
        cmocka_unit_test_setup(a_full_voter_stops_bulk_and_a_needed_one_all_growth, setup),
        cmocka_unit_test_setup(a_full_map_or_this_node_stops_all_growth, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
