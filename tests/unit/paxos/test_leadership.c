// SPDX-License-Identifier: Apache-2.0
// Which node leads while disks, execution or connections are slow or hang. The leader must be able
// to make progress, and stays as long as no other node is clearly better.
#include "tests/lib/paxos_cluster.h"
#include "tests/unit/cmocka_test.h"

static struct ballot ballot_of(const struct cluster *cluster, uint16_t node)
{
    struct paxos_status status;

    paxos_status(cluster->nodes[node - 1].paxos, &status);
    return status.ballot;
}

// Waits until there is a leader other than `former` (0: any leader). Returns the milliseconds that
// it took.
static unsigned wait_for_leader(struct cluster *cluster, uint16_t former, unsigned most_ms)
{
    unsigned waited = 0;

    while (cluster_leader(cluster) == 0 || cluster_leader(cluster) == former) {
        assert_true(waited < most_ms);
        cluster_run_ms(cluster, 1);
        waited++;
    }
    return waited;
}

static void leader_whose_disk_hangs_steps_down(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster->nodes[leader - 1].slow_disk = true;
    cluster_propose(cluster, leader, "value");
    wait_for_leader(cluster, leader, 1500);
    cluster_free(cluster);
}

static void leader_that_does_not_execute_steps_down_and_catches_up_later(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster->nodes[leader - 1].slow_apply = true;
    cluster_propose(cluster, leader, "value");
    wait_for_leader(cluster, leader, 1500);
    paxos_slot slot = cluster_propose(cluster, cluster_leader(cluster), "value");
    cluster_run_ms(cluster, 2000);
    assert_false(cluster_executed(cluster, slot));
    cluster->nodes[leader - 1].slow_apply = false;
    cluster_run_ms(cluster, 100);
    assert_true(cluster_executed(cluster, slot));
    cluster_free(cluster);
}

// All nodes have the same entries to execute, so none would be faster.
static void leader_that_executes_as_slowly_as_all_others_stays(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    for (size_t i = 0; i < 3; i++)
        cluster->nodes[i].slow_apply = true;
    cluster_propose(cluster, leader, "value");
    cluster_run_ms(cluster, 5000);
    for (size_t i = 0; i < 3; i++)
        cluster->nodes[i].slow_apply = false;
    cluster_run_ms(cluster, 500);
    assert_int_equal(cluster_leader(cluster), leader);
    cluster_free(cluster);
}

// Covers disks that are slow from the start, and disks that become slow after the election.
static void leader_stays_if_all_disks_are_slow(void **state)
{
    enum { FLUSH_MS = 3000 };

    (void)state;
    for (int early = 0; early <= 1; early++) {
        struct cluster *cluster = cluster_new(3);
        if (!early)
            cluster_elect(cluster);
        for (size_t i = 0; i < 3; i++)
            cluster->nodes[i].flush_ms = FLUSH_MS;
        if (early)
            cluster_elect(cluster);
        wait_for_leader(cluster, 0, 10 * FLUSH_MS);
        cluster_propose(cluster, cluster_leader(cluster), "value");
        cluster_run_ms(cluster, 5 * FLUSH_MS);
        uint16_t leader = cluster_leader(cluster);
        assert_int_not_equal(leader, 0);
        struct ballot ballot = ballot_of(cluster, leader);
        for (int i = 0; i < 20; i++) {
            paxos_slot slot = cluster_propose(cluster, leader, "value");
            assert_int_not_equal(slot, 0);
            cluster_run_ms(cluster, 2 * FLUSH_MS + 200);
            assert_true(cluster_executed(cluster, slot));
        }
        assert_int_equal(ballot_compare(ballot_of(cluster, leader), ballot), 0);
        cluster_free(cluster);
    }
}

static void leader_with_a_slow_disk_yields_to_a_faster_node(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster->nodes[leader - 1].flush_ms = 3000;
    cluster_propose(cluster, leader, "value");
    wait_for_leader(cluster, leader, 1500);
    uint16_t next = cluster_leader(cluster);
    cluster_run_ms(cluster, 10000);
    assert_int_equal(cluster_leader(cluster), next);
    cluster_free(cluster);
}

// The returning node has a fast, idle disk, but lacks more entries than the leader keeps in memory.
static void slow_leader_does_not_yield_to_a_node_that_is_far_behind(void **state)
{
    enum { FLUSH_MS = 3000 };
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t away = leader % 3 + 1;

    (void)state;
    cluster_kill(cluster, away);
    for (int i = 0; i < 2 * PAXOS_WINDOW; i++) {
        cluster_propose(cluster, leader, "value");
        cluster_settle(cluster);
    }
    for (uint16_t i = 1; i <= 3; i++)
        cluster->nodes[i - 1].flush_ms = i == away ? 1 : FLUSH_MS;
    for (int i = 0; i < 10; i++) { // until all nodes know the flush time
        cluster_propose(cluster, leader, "value");
        cluster_run_ms(cluster, FLUSH_MS);
        leader = cluster_leader(cluster);
    }
    assert_int_not_equal(leader, 0);
    cluster_restart(cluster, away);
    for (int i = 0; i < 20; i++) {
        cluster_propose(cluster, leader, "value");
        cluster_run_ms(cluster, FLUSH_MS / 2);
        assert_int_equal(cluster_leader(cluster), leader);
    }
    cluster_free(cluster);
}

// Node 1 cannot reach 4 and 5, and the disk of node 2 hangs. Neither can win, but both still
// exchange heartbeats with other nodes.
static void candidate_that_cannot_win_does_not_block_other_campaigns(void **state)
{
    struct cluster *cluster = cluster_new(5);

    (void)state;
    cluster_elect(cluster);
    cluster_run_ms(cluster, 500);
    for (uint16_t i = 1; i <= 5; i++)
        cluster_kill(cluster, i);
    cluster_cut(cluster, 1, 4, true);
    cluster_cut(cluster, 1, 5, true);
    cluster->nodes[2 - 1].slow_disk = true;
    for (uint16_t i = 1; i <= 5; i++)
        cluster_restart(cluster, i);
    wait_for_leader(cluster, 0, 5000);
    cluster_free(cluster);
}

// Only the candidate's heartbeats arrive: its other connections are dead, and no node has noticed.
static void mute_candidate_does_not_block_other_campaigns(void **state)
{
    (void)state;
    for (uint16_t mute = 1; mute <= 3; mute++) {
        struct cluster *cluster = cluster_new(3);
        cluster->mute = mute;
        cluster_elect(cluster);
        wait_for_leader(cluster, 0, 5000);
        assert_int_not_equal(cluster_leader(cluster), mute);
        cluster_free(cluster);
    }
}

static void leader_that_cannot_confirm_reads_steps_down(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 500);
    cluster->mute = leader;
    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_READ});
    wait_for_leader(cluster, leader, 2000);
    cluster_free(cluster);
}

// A node with a hanging disk that follows the rival leader reports a promise to it, but never
// reports that leader's log.
static void hanging_disk_does_not_make_leaders_alternate(void **state)
{
    (void)state;
    for (uint64_t random = 1; random <= 30; random++) {
        struct cluster *cluster = cluster_new(5);
        cluster->random = random;
        cluster_elect(cluster);
        cluster->nodes[1 - 1].slow_disk = true;
        cluster_cut(cluster, 1, 3, true);
        cluster_cut(cluster, 5, 4, true);
        cluster_propose(cluster, cluster_leader(cluster), "value");
        cluster_run_ms(cluster, 5000);
        struct ballot ballot = ballot_of(cluster, 2);
        cluster_run_ms(cluster, 3000);
        assert_int_equal(ballot_compare(ballot_of(cluster, 2), ballot), 0);
        cluster_free(cluster);
    }
}

// After all nodes restart, nodes 1 and 3 can each form a quorum with node 2. The one that takes
// over later stays leader.
static void leaders_that_cannot_reach_each_other_do_not_alternate(void **state)
{
    (void)state;
    for (uint64_t random = 1; random <= 30; random++) {
        struct cluster *cluster = cluster_new(3);
        cluster->random = random;
        cluster_elect(cluster);
        cluster_run_ms(cluster, 500);
        cluster_cut(cluster, 1, 3, true);
        for (uint16_t i = 1; i <= 3; i++)
            cluster_kill(cluster, i);
        for (uint16_t i = 1; i <= 3; i++)
            cluster_restart(cluster, i);
        cluster_run_ms(cluster, 1500);
        struct ballot ballot = ballot_of(cluster, 2);
        cluster_run_ms(cluster, 1500);
        assert_int_not_equal(cluster_leader(cluster), 0);
        assert_int_equal(ballot_compare(ballot_of(cluster, 2), ballot), 0);
        cluster_free(cluster);
    }
}

static void idle_leader_steps_down_if_only_its_heartbeats_arrive(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 500);
    cluster->mute = leader;
    wait_for_leader(cluster, leader, 3000);
    cluster_free(cluster);
}

static void idle_leader_stays_although_some_followers_are_down_or_slow(void **state)
{
    struct cluster *cluster = cluster_new(5);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 500);
    cluster_kill(cluster, leader % 5 + 1);
    cluster->nodes[(leader + 1) % 5].slow_disk = true;
    cluster_run_ms(cluster, 10000);
    assert_int_equal(cluster_leader(cluster), leader);
    cluster_free(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leader_whose_disk_hangs_steps_down),
        cmocka_unit_test(leader_that_does_not_execute_steps_down_and_catches_up_later),
        cmocka_unit_test(leader_that_executes_as_slowly_as_all_others_stays),
        cmocka_unit_test(leader_stays_if_all_disks_are_slow),
        cmocka_unit_test(leader_with_a_slow_disk_yields_to_a_faster_node),
        cmocka_unit_test(slow_leader_does_not_yield_to_a_node_that_is_far_behind),
        cmocka_unit_test(candidate_that_cannot_win_does_not_block_other_campaigns),
        cmocka_unit_test(mute_candidate_does_not_block_other_campaigns),
        cmocka_unit_test(leader_that_cannot_confirm_reads_steps_down),
        cmocka_unit_test(leaders_that_cannot_reach_each_other_do_not_alternate),
        cmocka_unit_test(idle_leader_steps_down_if_only_its_heartbeats_arrive),
        cmocka_unit_test(idle_leader_stays_although_some_followers_are_down_or_slow),
        cmocka_unit_test(hanging_disk_does_not_make_leaders_alternate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
