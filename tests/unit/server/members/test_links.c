// SPDX-License-Identifier: Apache-2.0
// Which links between members count as missing, and how many voters may then fail.
#include "server/members/links.h"

#include "tests/unit/cmocka_test.h"

static const uint64_t SECOND_NS = 1000000000, TICK_NS = 50000000;

// The view of node 1. Node n is peers[n - 2].
struct fixture {
    struct core_loop_peer peers[PAXOS_NODES_MAX];
    struct links links;
    struct paxos_members voters;
};

static struct core_loop_peer *peer(struct fixture *fixture, unsigned node)
{
    return &fixture->peers[node - 2];
}

// All nodes vote, and have all their links.
static void init(struct fixture *fixture, uint16_t size)
{
    *fixture = (struct fixture){.links = {1, fixture->peers, size - 1u, 100 * SECOND_NS}};
    for (uint16_t node = 1; node <= size; node++)
        fixture->voters.node[fixture->voters.count++] = node;
    for (uint16_t node = 2; node <= size; node++) {
        *peer(fixture, node) = (struct core_loop_peer){.node = node,
                                                       .index = (size_t)(size - node),
                                                       .connection.connected = true,
                                                       .heard_ns = fixture->links.now_ns};
        struct report_links *links = &peer(fixture, node)->report.links;
        for (uint16_t to = 1; to <= size; to++)
            links->to[links->count++] = (struct report_link){to, to != node};
    }
}

static void say(struct fixture *fixture, unsigned from, unsigned to, bool up)
{
    peer(fixture, from)->report.links.to[to - 1].up = up;
}

// Runs the ticks of that time. Peers that are heard keep reporting.
static void pass(struct fixture *fixture, unsigned seconds)
{
    struct links *links = &fixture->links;

    for (unsigned tick = 0; tick < seconds * SECOND_NS / TICK_NS; tick++) {
        for (size_t i = 0; i < links->count; i++) {
            if (links_is_heard(&fixture->peers[i], links->now_ns))
                fixture->peers[i].heard_ns = links->now_ns;
        }
        links->now_ns += TICK_NS;
        links_update(1, fixture->peers, links->count, true, links->now_ns);
    }
}

static size_t tolerated(const struct fixture *fixture)
{
    return links_tolerated(&fixture->links, &fixture->voters, (fixture->links.count + 1) / 2 + 1);
}

static void with_all_links_a_minority_may_fail(void **state)
{
    struct fixture fixture;

    (void)state;
    for (uint16_t size = 1; size <= PAXOS_VOTERS_MAX; size++) {
        init(&fixture, size);
        assert_int_equal(tolerated(&fixture), (size - 1) / 2);
        fixture.voters.count--;
        assert_int_equal(tolerated(&fixture), size < 3 ? 0 : (size - 3) / 2);
    }
}

static void one_node_that_reaches_a_quorum_is_enough(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture, 5);
    say(&fixture, 2, 3, false);
    say(&fixture, 4, 5, false);
    assert_int_equal(tolerated(&fixture), 2);
    say(&fixture, 2, 4, false); // without 1 and 5, node 2 is cut off
    assert_int_equal(tolerated(&fixture), 1);
    say(&fixture, 2, 5, false);
    say(&fixture, 3, 4, false);
    say(&fixture, 3, 5, false); // only node 1 has links
    assert_int_equal(tolerated(&fixture), 0);
}

static void one_end_is_enough_and_only_the_warning_waits(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture, 3);
    say(&fixture, 3, 2, false);
    assert_int_equal(tolerated(&fixture), 0);
    pass(&fixture, 2);
    assert_false(links_stays_missing(&fixture.links, 2, 3));
    pass(&fixture, 1);
    assert_true(links_stays_missing(&fixture.links, 2, 3));
    assert_false(links_stays_missing(&fixture.links, 1, 2));
    say(&fixture, 3, 2, true);
    pass(&fixture, 1);
    assert_false(links_stays_missing(&fixture.links, 2, 3));
}

static void the_time_for_which_a_node_was_down_does_not_count(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture, 3);
    peer(&fixture, 3)->heard_ns -= SECOND_NS;
    say(&fixture, 2, 3, false);
    pass(&fixture, 60);
    assert_false(links_stays_missing(&fixture.links, 1, 3) || peer(&fixture, 3)->awaited);
    peer(&fixture, 3)->heard_ns = fixture.links.now_ns;
    pass(&fixture, 2);
    assert_false(links_stays_missing(&fixture.links, 2, 3));
    fixture.links.now_ns += 60 * SECOND_NS; // nor the time for which this node is suspended
    assert_false(links_stays_missing(&fixture.links, 2, 3));
}

static void an_end_learns_from_others_that_the_other_end_runs(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture, 3);
    peer(&fixture, 3)->heard_ns -= SECOND_NS;
    pass(&fixture, 3);
    assert_true(links_stays_missing(&fixture.links, 1, 3));
    assert_true(peer(&fixture, 3)->awaited && !peer(&fixture, 2)->awaited);
    struct report_links own = links_own(fixture.peers, 2, fixture.links.now_ns);
    assert_true(own.count == 2 && own.to[0].up && own.to[1].node == 3 && !own.to[1].up);
}

static void a_member_that_is_not_known_yet_gets_no_warning(void **state)
{
    struct fixture fixture;

    (void)state;
    init(&fixture, 3);
    peer(&fixture, 2)->report.links.count--;
    assert_int_equal(tolerated(&fixture), 0);
    say(&fixture, 3, 2, false);
    pass(&fixture, 60);
    assert_false(links_stays_missing(&fixture.links, 2, 3));
}

enum { ANNOUNCED_US = 1000 };

// All peers have answered the wish of node 1 to stop.
static void init_stop(struct fixture *fixture, uint16_t size)
{
    init(fixture, size);
    for (uint16_t node = 2; node <= size; node++)
        peer(fixture, node)->report.echo_us = ANNOUNCED_US + 1;
}

static bool is_needed(const struct fixture *fixture)
{
    return links_need_self(&fixture->links, &fixture->voters, ANNOUNCED_US);
}

static void a_node_stays_while_another_voter_is_of_no_use(void **state)
{
    struct fixture healthy, fixture;

    (void)state;
    init_stop(&healthy, 3);
    assert_false(is_needed(&healthy));
    init_stop(&fixture, 3);
    peer(&fixture, 2)->heard_ns = 0;
    assert_true(is_needed(&fixture));
    peer(&fixture, 3)->heard_ns -= 5 * SECOND_NS; // a stall of the last peer does not end the wait
    assert_true(is_needed(&fixture));
    init_stop(&fixture, 3);
    peer(&fixture, 2)->report.reason[0] = '!';
    assert_true(is_needed(&fixture));
    init_stop(&fixture, 3);
    peer(&fixture, 2)->report.draining = true;
    assert_true(is_needed(&fixture));
    init_stop(&fixture, 3);
    say(&fixture, 2, 3, false);
    assert_true(is_needed(&fixture));
}

static void of_two_nodes_that_want_to_stop_the_lower_one_stays(void **state)
{
    struct fixture fixture;

    (void)state;
    init_stop(&fixture, 3);
    peer(&fixture, 2)->report.echo_us = ANNOUNCED_US - 1; // its own wish may be on its way
    assert_true(is_needed(&fixture));
    init_stop(&fixture, 3);
    peer(&fixture, 2)->report.wants_to_stop = true;
    assert_true(is_needed(&fixture));
    fixture.links.self = fixture.voters.node[0] = 4;
    for (unsigned node = 2; node <= 3; node++)
        peer(&fixture, node)->report.links.to[0].node = 4;
    assert_false(is_needed(&fixture));
}

static void a_node_does_not_stay_in_vain(void **state)
{
    struct fixture fixture;

    (void)state;
    init_stop(&fixture, 3);
    peer(&fixture, 2)->heard_ns = 0;
    peer(&fixture, 3)->report.wants_to_stop = true; // all running nodes stop
    assert_false(is_needed(&fixture));
    init_stop(&fixture, 5);
    peer(&fixture, 2)->heard_ns = peer(&fixture, 3)->heard_ns = 0;
    assert_true(is_needed(&fixture));
    peer(&fixture, 4)->heard_ns -= 11 * SECOND_NS; // the quorum is lost
    assert_false(is_needed(&fixture));
    init_stop(&fixture, 4);
    fixture.voters = (struct paxos_members){.count = 3, .node = {2, 3, 4}}; // it is a spare
    peer(&fixture, 2)->heard_ns = 0;
    assert_false(is_needed(&fixture));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(with_all_links_a_minority_may_fail),
        cmocka_unit_test(one_node_that_reaches_a_quorum_is_enough),
        cmocka_unit_test(one_end_is_enough_and_only_the_warning_waits),
        cmocka_unit_test(the_time_for_which_a_node_was_down_does_not_count),
        cmocka_unit_test(an_end_learns_from_others_that_the_other_end_runs),
        cmocka_unit_test(a_member_that_is_not_known_yet_gets_no_warning),
        cmocka_unit_test(a_node_stays_while_another_voter_is_of_no_use),
        cmocka_unit_test(of_two_nodes_that_want_to_stop_the_lower_one_stays),
        cmocka_unit_test(a_node_does_not_stay_in_vain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
