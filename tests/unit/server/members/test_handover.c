// SPDX-License-Identifier: Apache-2.0
// A request for a certain leader is answered when that node leads, or at its deadline. Only one
// handover is requested at a time.
#include "server/members/handover.h"
#include "server/replication/waiters.h"

#include "tests/unit/cmocka_test.h"

static enum error answers[3];
static struct read_wait waits[3];

static void note(struct read_wait *wait, enum error error)
{
    answers[wait - waits] = error;
}

static void add(struct waiters *waiters, size_t at, uint16_t leader, uint64_t deadline_ns)
{
    answers[at] = ERROR_COUNT;
    waits[at] = (struct read_wait){.leader = leader, .deadline_ns = deadline_ns, .complete = note};
    waiters_add(waiters, &waits[at]);
}

static void handover_requests_are_served_one_after_the_other(void **state)
{
    struct waiters waiters;

    (void)state;
    waiters_init(&waiters);
    assert_int_equal(waiters_requests(&waiters).heir, 0);
    add(&waiters, 0, 2, 100);
    add(&waiters, 1, 3, 100);
    add(&waiters, 2, 2, 100);
    waiters_check(&waiters, 1, FORMAT_FIRST, 50);
    assert_int_equal(answers[0], ERROR_COUNT);
    assert_int_equal(waiters_requests(&waiters).heir, 2);
    waiters_check(&waiters, 2, FORMAT_FIRST, 60);
    assert_int_equal(answers[0], ERROR_OK);
    assert_int_equal(answers[1], ERROR_COUNT);
    assert_int_equal(answers[2], ERROR_OK);
    assert_int_equal(waiters_requests(&waiters).heir, 3);
    waiters_check(&waiters, 3, FORMAT_FIRST, 100); // exactly at the deadline
    assert_int_equal(answers[1], ERROR_OK);
    assert_int_equal(waiters_requests(&waiters).heir, 0);
    waiters_deinit(&waiters);
}

static void wait_fails_at_its_deadline_or_at_shutdown(void **state)
{
    struct waiters waiters;

    (void)state;
    waiters_init(&waiters);
    add(&waiters, 0, 2, 100);
    add(&waiters, 1, 3, 200);
    waiters_check(&waiters, 0, FORMAT_FIRST, 100);
    assert_int_equal(answers[0], ERROR_BEHIND);
    assert_int_equal(answers[1], ERROR_COUNT);
    waiters_deinit(&waiters);
    assert_int_equal(answers[1], ERROR_DRAINING);
}

static void each_kind_of_wait_ends_by_its_own_event(void **state)
{
    struct waiters waiters;

    (void)state;
    waiters_init(&waiters);
    waits[0] = (struct read_wait){.min_zxid = 5, .deadline_ns = 100, .complete = note};
    waits[1] = (struct read_wait){.wish = {.format = 7}, .deadline_ns = 100, .complete = note};
    answers[0] = answers[1] = ERROR_COUNT;
    waiters_add(&waiters, &waits[0]);
    waiters_add(&waiters, &waits[1]);
    add(&waiters, 2, 3, 100);
    assert_int_equal(waiters_requests(&waiters).heir, 3);
    assert_int_equal(waiters_requests(&waiters).format.format, 7);
    waiters_advance(&waiters, 4);
    waiters_check(&waiters, 1, 6, 50);
    assert_int_equal(answers[0], ERROR_COUNT);
    waiters_advance(&waiters, 5);
    assert_int_equal(answers[0], ERROR_OK);
    assert_int_equal(answers[1], ERROR_COUNT);
    waiters_check(&waiters, 1, 7, 50);
    assert_int_equal(answers[1], ERROR_OK);
    assert_int_equal(answers[2], ERROR_COUNT);
    assert_int_equal(waiters_requests(&waiters).format.format, 0);
    answers[0] = ERROR_COUNT;
    waiters_add(&waiters, &waits[0]);
    assert_int_equal(answers[0], ERROR_OK);
    waiters_deinit(&waiters);
}

// Node 1 leads ballot 7, and a client of node 2 wants node 3 to lead.
static void leader_follows_only_handover_requests_of_its_own_ballot(void **state)
{
    struct report own = {.role = PAXOS_LEADER, .ballot = {7, 1}};
    struct core_loop_peer peers[] = {
        {.node = 2, .heard_ns = 1, .report = {.ballot = {7, 1}, .heir = 3}},
        {.node = 3, .heard_ns = 1, .report = {.ballot = {7, 1}}}};

    (void)state;
    assert_int_equal(handover_find(&own, peers, 2, 2), 3);
    assert_int_equal(handover_find(&own, peers, 2, 2000000000), 0); // both peers are silent
    peers[0].report.ballot.round = 6;
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
    own.heir = 3;
    assert_int_equal(handover_find(&own, peers, 2, 2), 3);
    peers[1].report.reason[0] = 'x'; // node 3 is not ready
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
    own.heir = 1;
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
    own = (struct report){.role = PAXOS_FOLLOWER, .ballot = {7, 1}, .heir = 2};
    assert_int_equal(handover_find(&own, peers, 2, 2), 0);
}

static void stopping_leader_chooses_the_nearest_ready_voter(void **state)
{
    struct paxos_members voters = {.count = 3, .node = {1, 2, 3}};
    struct core_loop_peer peers[] = {{.node = 2, .heard_ns = 1, .round_trip_us = 30},
                                     {.node = 3, .heard_ns = 1, .round_trip_us = 20},
                                     {.node = 8, .heard_ns = 1, .round_trip_us = 10}};

    (void)state;
    assert_int_equal(handover_nearest(&voters, peers, 3, 2), 3);
    assert_int_equal(handover_nearest(&voters, peers, 3, 2000000000), 0); // all are silent
    peers[1].report.reason[0] = 'x';
    assert_int_equal(handover_nearest(&voters, peers, 3, 2), 2);
    peers[0].report.reason[0] = 'x';
    assert_int_equal(handover_nearest(&voters, peers, 3, 2), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(handover_requests_are_served_one_after_the_other),
        cmocka_unit_test(wait_fails_at_its_deadline_or_at_shutdown),
        cmocka_unit_test(each_kind_of_wait_ends_by_its_own_event),
        cmocka_unit_test(leader_follows_only_handover_requests_of_its_own_ballot),
        cmocka_unit_test(stopping_leader_chooses_the_nearest_ready_voter),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
