// SPDX-License-Identifier: Apache-2.0
// Whoever waits for a leader is told when it leads, or when his time is over, and only one is wanted at a time.
#include "server/members/handover.h"
#include "server/members/wishes.h"

#include "tests/unit/cmocka_test.h"

static enum error answers[3];
static struct read_wait waits[3];

static void note(struct read_wait *wait, enum error error)
{
    answers[wait - waits] = error;
}

static void add(struct wishes *wishes, size_t at, uint16_t leader, uint64_t deadline_ns)
{
    answers[at] = ERROR_COUNT;
    waits[at] = (struct read_wait){.leader = leader, .deadline_ns = deadline_ns, .complete = note};
    wishes_add(wishes, &waits[at]);
}

static void wishes_come_true_one_after_the_other(void **state)
{
    struct wishes wishes;

    (void)state;
    wishes_init(&wishes);
    assert_int_equal(wishes_heir(&wishes), 0);
    add(&wishes, 0, 2, 100);
    add(&wishes, 1, 3, 100);
    add(&wishes, 2, 2, 100);
    wishes_look(&wishes, 1, FORMAT_FIRST, 50);
    assert_int_equal(answers[0], ERROR_COUNT);
    assert_int_equal(wishes_heir(&wishes), 2);
    wishes_look(&wishes, 2, FORMAT_FIRST, 60);
    assert_int_equal(answers[0], ERROR_OK);
    assert_int_equal(answers[1], ERROR_COUNT);
    assert_int_equal(answers[2], ERROR_OK);
    assert_int_equal(wishes_heir(&wishes), 3);
    wishes_look(&wishes, 3, FORMAT_FIRST, 100); // at the last moment
    assert_int_equal(answers[1], ERROR_OK);
    assert_int_equal(wishes_heir(&wishes), 0);
    wishes_deinit(&wishes);
}

static void who_waits_too_long_is_told_so(void **state)
{
    struct wishes wishes;

    (void)state;
    wishes_init(&wishes);
    add(&wishes, 0, 2, 100);
    add(&wishes, 1, 3, 200);
    wishes_look(&wishes, 0, FORMAT_FIRST, 100);
    assert_int_equal(answers[0], ERROR_BEHIND);
    assert_int_equal(answers[1], ERROR_COUNT);
    wishes_deinit(&wishes);
    assert_int_equal(answers[1], ERROR_DRAINING);
}

// Node 1 leads ballot 7; a client of node 2 wants node 3.
static void the_leader_hears_of_wishes_in_its_ballot(void **state)
{
    struct report own = {.role = PAXOS_LEADER, .ballot = {7, 1}};
    struct core_loop_peer peers[] = {
        {.node = 2, .heard_ns = 1, .report = {.ballot = {7, 1}, .heir = 3}},
        {.node = 3, .heard_ns = 1, .report = {.ballot = {7, 1}}}};

    (void)state;
    assert_int_equal(handover_find(&own, peers, 2, 2), 3);
    assert_int_equal(handover_find(&own, peers, 2, 2000000000), 0); // both are silent
    peers[0].report.ballot.round = 6;
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
    own.heir = 3;
    assert_int_equal(handover_find(&own, peers, 2, 2), 3);
    peers[1].report.reason[0] = 'x'; // could not serve
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
    own.heir = 1;
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
    own = (struct report){.role = PAXOS_FOLLOWER, .ballot = {7, 1}, .heir = 2};
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wishes_come_true_one_after_the_other),
        cmocka_unit_test(who_waits_too_long_is_told_so),
        cmocka_unit_test(the_leader_hears_of_wishes_in_its_ballot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
