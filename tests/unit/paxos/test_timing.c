// SPDX-License-Identifier: Apache-2.0
// Elections between nodes that are far apart, or whose replies are late at times.
#include <string.h>

#include "tests/lib/paxos_cluster.h"
#include "tests/unit/cmocka_test.h"

enum { FAR_MS = 150, EVERY_NODE = UINT16_MAX, THE_LEADER = 0 };

static struct paxos_status status_of(const struct cluster *cluster, uint16_t node)
{
    struct paxos_status status;

    paxos_status(cluster->nodes[node - 1].paxos, &status);
    return status;
}

static uint64_t round_of_ballot(const struct cluster *cluster)
{
    return status_of(cluster, cluster_leader(cluster)).ballot.round;
}

static void move_away(struct cluster *cluster, uint16_t node)
{
    for (uint16_t other = 1; other <= cluster->count; other++)
        cluster->delay_ms[node][other] = cluster->delay_ms[other][node] = FAR_MS;
}

// Returns a cluster with a leader, whose nodes are all far from each other.
static struct cluster *far_cluster(size_t count, size_t voters)
{
    struct cluster *cluster = cluster_new_of(count, voters);

    for (uint16_t node = 1; node <= count; node++) {
        move_away(cluster, node);
        cluster->nodes[node - 1].flush_ms = 50;
    }
    assert_int_not_equal(cluster_elect(cluster), 0);
    cluster_run_ms(cluster, 2000);
    return cluster;
}

static struct cluster *near_cluster(void)
{
    struct cluster *cluster = cluster_new(3);

    cluster_elect(cluster);
    cluster_run_ms(cluster, 1000);
    return cluster;
}

static void stall_link(struct cluster *cluster, uint16_t from, uint16_t to, unsigned ms)
{
    cluster->stalled_us[from][to] = cluster->now_us + ms * (uint64_t)1000;
}

static void stall(struct cluster *cluster, uint16_t node, unsigned ms)
{
    for (uint16_t other = 1; other <= cluster->count; other++) {
        stall_link(cluster, node, other, ms);
        stall_link(cluster, other, node, ms);
    }
}

// Stalls the links of a node twice a second, for a time that grows slowly to 460 ms. Only the
// growth keeps the first stalls from ending a leadership.
static void stutter(struct cluster *cluster, uint16_t which, unsigned seconds)
{
    for (unsigned i = 0; i < 2 * seconds; i++) {
        uint16_t leader = cluster_leader(cluster);
        for (uint16_t node = 1; node <= cluster->count; node++) {
            if (which == EVERY_NODE || node == (which == THE_LEADER ? leader : which))
                stall(cluster, node, i < 8 ? 120 : i < 16 ? 200 : 460);
        }
        cluster_run_ms(cluster, 500);
    }
}

// Returns after how many milliseconds a node other than `leader` serves.
static unsigned await_successor(struct cluster *cluster, uint16_t leader)
{
    unsigned ms = 0;

    for (; cluster_leader(cluster) == 0 || cluster_leader(cluster) == leader; ms++) {
        assert_true(ms < 10000);
        cluster_run_ms(cluster, 1);
    }
    return ms;
}

static void transfer(struct cluster *cluster, uint16_t leader, uint16_t successor)
{
    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_TRANSFER, .node = successor});
}

static void far_nodes_keep_their_leader_and_replace_a_dead_one(void **state)
{
    (void)state;
    for (size_t count = 3; count <= CLUSTER_MAX; count += 2) {
        struct cluster *cluster = far_cluster(count, count);
        uint16_t leader = cluster_leader(cluster);
        uint64_t round = round_of_ballot(cluster);
        cluster_run_ms(cluster, 10000);
        assert_int_equal(round_of_ballot(cluster), round);
        cluster_kill(cluster, leader);
        assert_in_range(await_successor(cluster, leader), 4 * FAR_MS, 8 * FAR_MS);
        cluster_free(cluster);
    }
}

static void far_leader_stays_when_the_voters_change(void **state)
{
    struct cluster *cluster = far_cluster(5, 3);
    uint16_t leader = cluster_leader(cluster);
    uint64_t round = round_of_ballot(cluster);

    (void)state;
    assert_true(cluster_change(cluster, leader,
                               (struct paxos_members){.count = 5, .node = {1, 2, 3, 4, 5}}));
    cluster_run_ms(cluster, 5000);
    assert_int_equal(status_of(cluster, leader).members.epoch, 2);
    assert_int_equal(cluster_leader(cluster), leader);
    assert_int_equal(round_of_ballot(cluster), round + 1);
    cluster_free(cluster);
}

static void handover_waits_for_the_vote_of_a_far_successor(void **state)
{
    struct cluster *cluster = far_cluster(3, 3);
    uint16_t leader = cluster_leader(cluster), successor = leader % 3 + 1;

    (void)state;
    cluster_propose(cluster, leader, "in flight");
    transfer(cluster, leader, successor);
    await_successor(cluster, leader);
    assert_int_equal(cluster_leader(cluster), successor);
    cluster_free(cluster);
}

static void remote_leader_yields_unless_it_was_asked_to_lead(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t remote = cluster_leader(cluster);

    (void)state;
    move_away(cluster, remote);
    await_successor(cluster, remote);
    cluster_run_ms(cluster, 60000);
    uint16_t near = cluster_leader(cluster);
    assert_int_not_equal(near, remote);
    transfer(cluster, near, remote);
    cluster_run_ms(cluster, 60000);
    assert_int_equal(cluster_leader(cluster), remote);
    cluster_free(cluster);
}

static void leader_yields_from_a_round_trip_of_one_heartbeat_on(void **state)
{
    (void)state;
    for (unsigned ms = 40; ms <= 60; ms += 20) {
        struct cluster *cluster = near_cluster();
        uint16_t leader = cluster_leader(cluster);
        for (uint16_t a = 1; a <= 3; a++) {
            for (uint16_t b = 1; b <= 3; b++)
                cluster->delay_ms[a][b] = a == leader || b == leader ? ms : 6;
        }
        cluster_run_ms(cluster, 30000);
        assert_int_equal(cluster_leader(cluster) == leader, ms == 40);
        cluster_free(cluster);
    }
}

static void leader_that_stops_passes_over_a_remote_voter(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), remote = leader == 1 ? 2 : 1;

    (void)state;
    move_away(cluster, remote);
    cluster_run_ms(cluster, 5000);
    transfer(cluster, leader, 0);
    await_successor(cluster, leader);
    assert_int_equal(cluster_leader(cluster), 6 - leader - remote);
    cluster_free(cluster);
}

// Proposes as often as the leader allows, up to once a millisecond. Returns how often that was.
static unsigned propose_for(struct cluster *cluster, uint16_t leader, unsigned ms)
{
    unsigned proposed = 0;

    for (; ms > 0; ms--) {
        proposed += cluster_propose(cluster, leader, "value") != 0;
        cluster_run_ms(cluster, 1);
    }
    return proposed;
}

static void leader_proposes_less_often_while_a_remote_voter_catches_up(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), remote = leader % 3 + 1;

    (void)state;
    move_away(cluster, remote);
    cluster_run_ms(cluster, 20000);
    assert_int_equal(propose_for(cluster, leader, 500), 500);
    cluster_kill(cluster, remote);
    assert_int_equal(propose_for(cluster, leader, 1500), 1500);
    cluster_restart(cluster, remote);
    cluster_run_ms(cluster, 2000); // this cluster has no journal to send the missing entries from
    assert_in_range(propose_for(cluster, leader, 8 * 2 * FAR_MS), PAXOS_WINDOW / 2, PAXOS_WINDOW);
    cluster_free(cluster);
}

static void equally_late_nodes_hold_no_election(void **state)
{
    struct cluster *cluster = near_cluster();
    uint64_t round = round_of_ballot(cluster);

    (void)state;
    stutter(cluster, EVERY_NODE, 60);
    assert_int_equal(round_of_ballot(cluster), round);
    cluster_free(cluster);
}

// As with lost packets: a quorum soon answers, and the followers hear the leader all the time.
static void leader_whose_links_stall_in_turn_is_replaced_soon(void **state)
{
    (void)state;
    for (uint64_t random = 1; random <= 20; random++) {
        struct cluster *cluster = near_cluster();
        uint16_t leader = cluster_leader(cluster), follower = leader % 3 + 1;
        uint64_t round = round_of_ballot(cluster);
        cluster->random = random;
        for (int i = 0; i < 4; i++) {
            stall_link(cluster, i % 2 == 0 ? follower : follower % 3 + 1, leader, 750);
            cluster_run_ms(cluster, 400);
        }
        assert_int_not_equal(cluster_leader(cluster), leader);
        assert_int_equal(round_of_ballot(cluster), round + 1);
        cluster_free(cluster);
    }
}

static void nodes_that_are_all_late_at_times_bear_a_stall_of_the_leader(void **state)
{
    struct cluster *cluster = near_cluster();
    uint64_t round = round_of_ballot(cluster);

    (void)state;
    stutter(cluster, EVERY_NODE, 20);
    cluster_run_ms(cluster, 2000);
    stall(cluster, cluster_leader(cluster), 1000);
    cluster_run_ms(cluster, 2000);
    assert_int_equal(round_of_ballot(cluster), round);
    cluster_free(cluster);
}

static void follower_with_a_bad_link_keeps_the_leader(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), follower = leader % 3 + 1;
    uint64_t round = round_of_ballot(cluster);

    (void)state;
    for (int i = 0; i < 20; i++) {
        stall_link(cluster, follower, leader, 750);
        cluster_run_ms(cluster, 800);
        assert_true(status_of(cluster, follower).leader_lags);
        assert_int_equal(status_of(cluster, follower).leader, leader);
    }
    assert_int_equal(round_of_ballot(cluster), round);
    cluster_free(cluster);
}

// On a full link, the candidate's heartbeats arrive long before its PREPARE.
static void leader_awaits_the_result_of_a_campaign(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), candidate = leader % 3 + 1;

    (void)state;
    cluster->mute = candidate;
    transfer(cluster, leader, candidate);
    cluster_run_ms(cluster, 700);
    assert_int_equal(status_of(cluster, leader).ballot.node, leader);
    assert_int_equal(status_of(cluster, candidate).role, PAXOS_CANDIDATE);
    cluster->mute = 0;
    cluster_run_ms(cluster, 200);
    assert_int_equal(cluster_leader(cluster), candidate);
    cluster_free(cluster);
}

// Its last reply still counts, and says that it has no leader.
static void late_candidate_gets_no_rival(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), first = leader == 1 ? 2 : 1;
    uint64_t round = round_of_ballot(cluster);

    (void)state;
    stutter(cluster, EVERY_NODE, 20);
    cluster_kill(cluster, leader);
    await_successor(cluster, leader);
    assert_int_equal(cluster_leader(cluster), first);
    stall(cluster, first, 600);
    cluster_run_ms(cluster, 2000);
    assert_int_equal(round_of_ballot(cluster), round + 1);
    cluster_free(cluster);
}

static void candidate_that_lacks_much_forfeits_soon_although_replies_were_late(void **state)
{
    static char value[1000000];
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), ahead = leader % 3 + 1, behind = ahead % 3 + 1;
    struct paxos_message campaign = {.type = MESSAGE_TRANSFER,
                                     .epoch = 1,
                                     .from = ahead,
                                     .to = behind,
                                     .ballot = status_of(cluster, leader).ballot};

    (void)state;
    stutter(cluster, EVERY_NODE, 20);
    cluster_cut(cluster, leader, behind, true);
    memset(value, 'v', sizeof value - 1);
    for (int i = 0; i < 5; i++)
        assert_int_not_equal(cluster_propose(cluster, leader, value), 0);
    cluster_run_ms(cluster, 10);
    cluster_cut(cluster, leader, ahead, true);
    cluster->rate = 2;
    cluster_step(cluster, behind,
                 (struct paxos_input){.type = PAXOS_MESSAGE, .message = &campaign});
    cluster_run_ms(cluster, 600);
    assert_int_equal(status_of(cluster, behind).role, PAXOS_FOLLOWER);
    cluster_free(cluster);
}

static void leader_with_bad_links_is_replaced(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    stutter(cluster, leader, 12);
    assert_int_not_equal(cluster_leader(cluster), leader);
    uint64_t round = round_of_ballot(cluster);
    stutter(cluster, leader, 30);
    assert_int_equal(round_of_ballot(cluster), round);
    cluster_free(cluster);
}

static void far_leader_with_bad_links_is_replaced(void **state)
{
    struct cluster *cluster = far_cluster(3, 3);
    uint16_t leader = cluster_leader(cluster);

    (void)state;
    stutter(cluster, leader, 15);
    assert_int_not_equal(cluster_leader(cluster), leader);
    uint64_t round = round_of_ballot(cluster);
    stutter(cluster, leader, 30);
    assert_int_equal(round_of_ballot(cluster), round);
    cluster_free(cluster);
}

// The load that makes a leader late moves on with the leadership.
static void leadership_does_not_swing_back(void **state)
{
    struct cluster *cluster = near_cluster();

    (void)state;
    stutter(cluster, THE_LEADER, 300);
    assert_in_range(round_of_ballot(cluster), 2, cluster->count);
    cluster_free(cluster);
}

// The queues of full links make whichever node leads seem far.
static void leadership_does_not_swing_back_on_full_links(void **state)
{
    struct cluster *cluster = near_cluster();

    (void)state;
    for (int i = 0; i < 120; i++) {
        uint16_t leader = cluster_leader(cluster);
        for (uint16_t a = 1; a <= 3; a++) {
            for (uint16_t b = 1; b <= 3; b++)
                cluster->delay_ms[a][b] = a == leader || b == leader ? 60 : 0;
        }
        cluster_run_ms(cluster, 1000);
    }
    assert_in_range(round_of_ballot(cluster), 2, cluster->count);
    cluster_free(cluster);
}

static void outages_do_not_delay_the_next_failover(void **state)
{
    struct cluster *cluster = near_cluster();

    (void)state;
    for (int i = 0; i < 20; i++) {
        uint16_t leader = cluster_leader(cluster);
        stall(cluster, leader, 500);
        assert_in_range(await_successor(cluster, leader), 200, 450);
        cluster_run_ms(cluster, 1000);
    }
    cluster_free(cluster);
}

static void replies_that_stay_very_late_lengthen_the_wait(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), follower = leader % 3 + 1;

    (void)state;
    cluster->delay_ms[follower][leader] = 400;
    cluster_run_ms(cluster, 1000);
    assert_true(status_of(cluster, follower).wait_us > 400000);
    cluster_free(cluster);
}

static void late_leader_that_falls_silent_is_replaced_in_bounded_time(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster);

    (void)state;
    stutter(cluster, EVERY_NODE, 20);
    stall(cluster, leader, 60000);
    assert_in_range(await_successor(cluster, leader), 1000, 1600);
    cluster_free(cluster);
}

static void node_without_a_leader_names_the_obstacle(void **state)
{
    struct cluster *cluster = near_cluster();
    uint16_t leader = cluster_leader(cluster), node = leader % 3 + 1, other = node % 3 + 1;

    (void)state;
    cluster_cut(cluster, leader, node, true);
    cluster_run_ms(cluster, 1000);
    assert_int_equal(status_of(cluster, node).obstacle.kind, PAXOS_OTHER_LEADER);
    assert_int_equal(status_of(cluster, node).obstacle.node, leader);
    cluster->nodes[other - 1].slow_disk = true;
    cluster_kill(cluster, leader);
    cluster_run_ms(cluster, 5000);
    assert_int_equal(status_of(cluster, node).obstacle.kind, PAXOS_FEW_PROMISES);
    assert_int_equal(status_of(cluster, node).obstacle.count, 1);
    stall(cluster, other, 2000);
    cluster_run_ms(cluster, 1000);
    assert_int_equal(status_of(cluster, node).obstacle.kind, PAXOS_FEW_REPLIES);
    cluster_free(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(far_nodes_keep_their_leader_and_replace_a_dead_one),
        cmocka_unit_test(far_leader_stays_when_the_voters_change),
        cmocka_unit_test(handover_waits_for_the_vote_of_a_far_successor),
        cmocka_unit_test(remote_leader_yields_unless_it_was_asked_to_lead),
        cmocka_unit_test(leader_yields_from_a_round_trip_of_one_heartbeat_on),
        cmocka_unit_test(leader_that_stops_passes_over_a_remote_voter),
        cmocka_unit_test(leader_proposes_less_often_while_a_remote_voter_catches_up),
        cmocka_unit_test(equally_late_nodes_hold_no_election),
        cmocka_unit_test(leader_whose_links_stall_in_turn_is_replaced_soon),
        cmocka_unit_test(nodes_that_are_all_late_at_times_bear_a_stall_of_the_leader),
        cmocka_unit_test(follower_with_a_bad_link_keeps_the_leader),
        cmocka_unit_test(leader_awaits_the_result_of_a_campaign),
        cmocka_unit_test(late_candidate_gets_no_rival),
        cmocka_unit_test(candidate_that_lacks_much_forfeits_soon_although_replies_were_late),
        cmocka_unit_test(leader_with_bad_links_is_replaced),
        cmocka_unit_test(far_leader_with_bad_links_is_replaced),
        cmocka_unit_test(leadership_does_not_swing_back),
        cmocka_unit_test(leadership_does_not_swing_back_on_full_links),
        cmocka_unit_test(outages_do_not_delay_the_next_failover),
        cmocka_unit_test(replies_that_stay_very_late_lengthen_the_wait),
        cmocka_unit_test(late_leader_that_falls_silent_is_replaced_in_bounded_time),
        cmocka_unit_test(node_without_a_leader_names_the_obstacle),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
