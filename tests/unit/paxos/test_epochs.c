// SPDX-License-Identifier: Apache-2.0
// Scenarios in which the set of voters changes at some slot.
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "tests/lib/paxos_cluster.h"
#include "tests/unit/cmocka_test.h"

enum { PATIENCE_MS = 3000 };

static struct paxos_members set_of(uint32_t nodes)
{
    struct paxos_members members = {0};

    for (uint16_t i = 1; i <= CLUSTER_MAX; i++) {
        if ((nodes >> i & 1) != 0)
            members.node[members.count++] = i;
    }
    return members;
}

enum { N1 = 1 << 1, N2 = 1 << 2, N3 = 1 << 3, N4 = 1 << 4, N5 = 1 << 5 };

static struct paxos_status status_of(const struct cluster *cluster, uint16_t node)
{
    struct paxos_status status;

    paxos_status(cluster->nodes[node - 1].paxos, &status);
    return status;
}

// Runs until a leader serves in `epoch`, asserts that it is a voter of that epoch, and returns it.
static uint16_t await_leader(struct cluster *cluster, uint64_t epoch)
{
    for (int i = 0; i < PATIENCE_MS; i++) {
        uint16_t leader = cluster_leader(cluster);
        if (leader != 0) {
            struct paxos_status status = status_of(cluster, leader);
            if (status.members.epoch == epoch) {
                assert_true(paxos_members_contain(&status.members, leader));
                return leader;
            }
        }
        cluster_run_ms(cluster, 1);
    }
    fail_msg("no node leads in epoch %d", (int)epoch);
    return 0;
}

static void await_executed(struct cluster *cluster, paxos_slot slot)
{
    for (int i = 0; i < PATIENCE_MS && !cluster_executed(cluster, slot); i++)
        cluster_run_ms(cluster, 1);
    assert_true(cluster_executed(cluster, slot));
}

static void any_set_of_voters_may_follow_any_other(void **state)
{
    static const uint32_t sets[] = {N1 | N2 | N3,           N3 | N4 | N5, N1,      N2,
                                    N1 | N2 | N3 | N4 | N5, N4 | N5,      N1 | N3, N1 | N3};
    struct cluster *cluster = cluster_new_of(5, 1);
    uint16_t leader = cluster_elect(cluster);
    uint64_t epoch = 1;

    (void)state;
    for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++) {
        await_executed(cluster, cluster_propose(cluster, leader, "before"));
        assert_true(cluster_change(cluster, leader, set_of(sets[i])));
        leader = await_leader(cluster, ++epoch);
    }
    await_executed(cluster, cluster_propose(cluster, leader, "after"));
    cluster_free(cluster);
}

static void leader_that_stays_a_voter_continues_immediately(void **state)
{
    struct cluster *cluster = cluster_new_of(5, 3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    await_executed(cluster, cluster_propose(cluster, leader, "before"));
    assert_true(cluster_change(cluster, leader, set_of(N1 | N2 | N3 | N4 | N5)));
    cluster_run_ms(cluster, 2);
    assert_int_equal(await_leader(cluster, 2), leader);
    assert_int_equal(cluster_leader(cluster), leader);
    cluster_free(cluster);
}

static void voter_change_is_refused_until_all_slots_are_executed(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    struct cluster_node *node = &cluster->nodes[leader - 1];

    (void)state;
    assert_false(cluster_change(cluster, leader == 1 ? 2 : 1, set_of(N1)));
    node->slow_apply = true;
    cluster_propose(cluster, leader, "value");
    assert_false(cluster_change(cluster, leader, set_of(N1))); // undecided
    cluster_run_ms(cluster, 1);
    assert_false(cluster_change(cluster, leader, set_of(N1))); // not executed
    node->slow_apply = false;
    cluster_run_ms(cluster, 1);
    assert_false(cluster_change(cluster, leader, set_of(0)));
    assert_true(cluster_change(cluster, leader, set_of(N1)));
    await_leader(cluster, 2);
    cluster_free(cluster);
}

static void nothing_is_proposed_after_the_last_entry_of_an_epoch(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 10);
    for (uint16_t i = 1; i <= 3; i++)
        cluster->nodes[i - 1].slow_disk = true;
    assert_true(cluster_change(cluster, leader, set_of(N1 | N2)));
    cluster_settle(cluster);
    assert_int_equal(paxos_room(cluster->nodes[leader - 1].paxos), 0);
    assert_int_equal(cluster_propose(cluster, leader, "behind"), 0);
    assert_false(cluster_change(cluster, leader, set_of(N1)));
    assert_int_equal(status_of(cluster, leader).members.epoch, 1);
    cluster_free(cluster);
}

// The followers hold the entry, but the leader dies before it hears their votes. The next leader
// has no choice but to complete the change.
static void next_leader_completes_an_interrupted_voter_change(void **state)
{
    struct cluster *cluster = cluster_new(5);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 10);
    for (uint16_t i = 1; i <= 5; i++)
        cluster->nodes[i - 1].slow_disk = true;
    assert_true(
        cluster_change(cluster, leader, set_of((N1 | N2 | N3 | N4 | N5) & ~(1u << leader))));
    cluster_settle(cluster);
    cluster_kill(cluster, leader);
    for (uint16_t i = 1; i <= 5; i++)
        cluster->nodes[i - 1].slow_disk = false;
    for (uint16_t i = 1; i <= 5; i++)
        cluster_flush(cluster, i);
    uint16_t next = await_leader(cluster, 2);
    assert_int_not_equal(next, leader);
    cluster_restart(cluster, leader); // it starts in epoch 1, and is sent what it missed
    await_executed(cluster, cluster_propose(cluster, next, "after"));
    assert_int_equal(status_of(cluster, leader).members.epoch, 2);
    cluster_free(cluster);
}

// Only the leader knows that the epoch is over. It cannot send the missing entries, because only
// its heartbeats arrive.
static void end_epoch_in_silence(struct cluster *cluster, uint16_t leader, unsigned flush_ms)
{
    cluster_run_ms(cluster, 10);
    for (uint16_t i = 1; i <= 3; i++)
        cluster->nodes[i - 1].slow_disk = true;
    assert_true(cluster_change(cluster, leader, set_of(N1 | N2 | N3)));
    cluster_settle(cluster);
    cluster->mute = leader;
    for (uint16_t i = 1; i <= 3; i++) {
        cluster->nodes[i - 1].slow_disk = false;
        cluster->nodes[i - 1].flush_ms = flush_ms;
        cluster_flush(cluster, i);
    }
    cluster_settle(cluster);
    assert_int_equal(status_of(cluster, leader).members.epoch, 2);
    assert_int_equal(status_of(cluster, leader % 3 + 1).members.epoch, 1);
}

static void followers_reach_the_new_epoch_although_the_leader_is_mute(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    end_epoch_in_silence(cluster, leader, 150); // a campaign lasts longer than a heartbeat
    assert_int_not_equal(await_leader(cluster, 2), leader);
    cluster_free(cluster);
}

// The old epoch elects a leader, which waits for a vote and then loses its quorum. No node of that
// epoch is left to replace it.
static void install_at_a_late_leader(unsigned waiting_ms)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster), late = leader % 3 + 1, other = late % 3 + 1;

    end_epoch_in_silence(cluster, leader, 10);
    cluster_cut(cluster, late, other, true);
    cluster_run_ms(cluster, PATIENCE_MS); // they give up waiting for the missing entries
    cluster_cut(cluster, late, other, false);
    for (int i = 0; i < PATIENCE_MS && status_of(cluster, late).role != PAXOS_LEADER; i++) {
        cluster_run_ms(cluster, 1);
        late = other;
        other = (uint16_t)(6 - leader - late);
    }
    assert_int_equal(status_of(cluster, late).role, PAXOS_LEADER);
    cluster->nodes[other - 1].slow_disk = true;
    cluster_run_ms(cluster, waiting_ms);
    cluster_cut(cluster, late, other, true);
    cluster_run_ms(cluster, PATIENCE_MS);
    assert_int_equal(status_of(cluster, late).members.epoch, 1);
    cluster_install(cluster, late, leader);
    cluster_run_ms(cluster, 100);
    assert_int_equal(status_of(cluster, late).members.epoch, 2);
    cluster_free(cluster);
}

static void stuck_leader_of_an_ended_epoch_takes_a_checkpoint(void **state)
{
    (void)state;
    for (unsigned waiting_ms = 0; waiting_ms < PATIENCE_MS; waiting_ms += 100)
        install_at_a_late_leader(waiting_ms);
}

// A voter that is needed for the new quorum has missed the change. Any node that knows more sends
// it the missing entries, even if that node does not lead.
static void voter_that_missed_the_change_catches_up_and_votes(void **state)
{
    struct cluster *cluster = cluster_new_of(4, 3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t away = leader == 1 ? 2 : 1;
    uint16_t other = (uint16_t)(6 - leader - away);

    (void)state;
    cluster_run_ms(cluster, 100);
    for (uint16_t i = 1; i <= 4; i++)
        cluster_cut(cluster, away, i, true);
    assert_true(cluster_change(cluster, leader, set_of(1u << away | 1u << other | N4)));
    await_leader(cluster, 2);
    cluster_kill(cluster, other);
    for (uint16_t i = 1; i <= 4; i++)
        cluster_cut(cluster, away, i, false);
    uint16_t next = await_leader(cluster, 2);
    cluster_run_ms(cluster, 1000);
    next = await_leader(cluster, 2);
    await_executed(cluster, cluster_propose(cluster, next, "after"));
    cluster_free(cluster);
}

static void removed_voter_does_not_disturb_the_cluster(void **state)
{
    struct cluster *cluster = cluster_new(5);
    uint16_t leader = cluster_elect(cluster);
    uint16_t out = leader == 1 ? 2 : 1;
    const struct paxos_spares none = {0};

    (void)state;
    cluster_run_ms(cluster, 100);
    for (uint16_t i = 1; i <= 5; i++)
        cluster_cut(cluster, out, i, true);
    assert_true(cluster_change(cluster, leader, set_of((N1 | N2 | N3 | N4 | N5) & ~(1u << out))));
    leader = await_leader(cluster, 2);
    struct ballot ballot = status_of(cluster, leader).ballot;
    for (uint16_t i = 1; i <= 5; i++) {
        cluster_cut(cluster, out, i, false);
        if (i != out)
            cluster_step(cluster, i, (struct paxos_input){.type = PAXOS_SPARES, .spares = &none});
    }
    cluster_run_ms(cluster, 3000);
    assert_int_equal(cluster_leader(cluster), leader);
    assert_int_equal(ballot_compare(status_of(cluster, leader).ballot, ballot), 0);
    assert_int_equal(status_of(cluster, out).members.epoch, 2); // it has learned of the change
    assert_int_equal(status_of(cluster, out).role, PAXOS_FOLLOWER);
    cluster_free(cluster);
}

// Returns a cluster whose three voters have decided `values` entries and begun a new epoch while
// node 4 was cut off. Node 4 is a voter of that epoch, and can be reached again.
static struct cluster *leave_one_behind(unsigned values, size_t length)
{
    struct cluster *cluster = cluster_new_of(4, 3);
    uint16_t leader = cluster_elect(cluster);
    char *value = memory_zalloc(length + 1);

    memset(value, 'v', length);
    await_executed(cluster, cluster_propose(cluster, leader, "before"));
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, 4, i, true);
    for (unsigned i = 0; i < values; i++) {
        assert_int_not_equal(cluster_propose(cluster, leader, value), 0);
        cluster_settle(cluster);
    }
    free(value);
    assert_true(cluster_change(cluster, leader, set_of(N1 | N2 | N3 | N4)));
    await_leader(cluster, 2);
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, 4, i, false);
    return cluster;
}

static void missing_entries_are_not_sent_twice_over_a_slow_link(void **state)
{
    enum { VALUES = 20, LENGTH = 250000 };
    struct cluster *cluster = leave_one_behind(VALUES, LENGTH);

    (void)state;
    cluster->rate = 10; // the transfer takes half a second
    for (int i = 0; i < 60 && status_of(cluster, 4).members.epoch != 2; i++)
        cluster_run_ms(cluster, 100);
    assert_int_equal(status_of(cluster, 4).members.epoch, 2);
    assert_in_range(cluster->taught_bytes, VALUES * LENGTH, VALUES * LENGTH * 11 / 10);
    cluster_free(cluster);
}

static void missing_entries_are_not_resent_to_a_node_without_room(void **state)
{
    struct cluster *cluster = cluster_new_of(4, 3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 100);
    cluster->nodes[3].slow_apply = true;
    cluster->rate = 100;
    for (int i = 0; i < PAXOS_WINDOW + 50; i++) {
        assert_int_not_equal(cluster_propose(cluster, leader, "value"), 0);
        cluster_run_ms(cluster, 1);
    }
    assert_true(cluster_change(cluster, leader, set_of(N1 | N2 | N3 | N4)));
    await_leader(cluster, 2);
    cluster_run_ms(cluster, 1000);
    assert_in_range(cluster->taught_bytes, 1, 100000);
    cluster->nodes[3].slow_apply = false;
    cluster_run_ms(cluster, 1000);
    assert_int_equal(status_of(cluster, 4).members.epoch, 2);
    cluster_free(cluster);
}

static void spare_can_be_added_while_the_cluster_runs(void **state)
{
    struct cluster *cluster = cluster_new_of(2, 1);
    const struct paxos_spares none = {0}, both = {.count = 2, .node = {1, 2}};

    (void)state;
    cluster_step(cluster, 1, (struct paxos_input){.type = PAXOS_SPARES, .spares = &none});
    cluster_step(cluster, 1, (struct paxos_input){.type = PAXOS_START});
    cluster_run_ms(cluster, 1);
    assert_int_equal(cluster_leader(cluster), 1); // a single node waits for no other
    cluster_step(cluster, 2, (struct paxos_input){.type = PAXOS_START});
    cluster_run_ms(cluster, 500);
    assert_int_equal(cluster->nodes[1].applied, 0);
    cluster_step(cluster, 1, (struct paxos_input){.type = PAXOS_SPARES, .spares = &both});
    paxos_slot slot = cluster_propose(cluster, 1, "value");
    cluster_run_ms(cluster, 500);
    // The core does not keep entries that it executed while it was alone, so the driver has to send
    // them.
    assert_int_equal(cluster->nodes[0].lagging, 2);
    cluster_install(cluster, 2, 1);
    await_executed(cluster, slot);
    assert_int_equal(cluster_leader(cluster), 1);
    cluster_free(cluster);
}

static void checkpoint_leads_straight_into_a_later_epoch(void **state)
{
    struct cluster *cluster = cluster_new_of(4, 3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, 4, i, true);
    for (uint64_t epoch = 2; epoch <= 4; epoch++) {
        cluster_run_ms(cluster, 10);
        assert_true(cluster_change(cluster, leader, set_of(N1 | N2 | N3 | N4)));
        leader = await_leader(cluster, epoch);
    }
    cluster_run_ms(cluster, 10);
    cluster_install(cluster, 4, leader);
    cluster_settle(cluster);
    assert_int_equal(status_of(cluster, 4).members.epoch, 4);
    for (int starts = 0; starts < 2; starts++) {
        cluster_kill(cluster, 4);
        cluster_restart(cluster, 4);
        assert_int_equal(status_of(cluster, 4).members.epoch, 4);
        assert_int_equal(status_of(cluster, 4).members.count, 4);
    }
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, 4, i, false);
    await_executed(cluster, cluster_propose(cluster, leader, "after"));
    cluster_free(cluster);
}

// After a crash at any point of the journal, the node recovers the epoch that the remaining records
// describe, and the voters of that epoch.
static void every_prefix_of_the_journal_can_be_recovered(void **state)
{
    struct cluster *cluster = cluster_new_of(3, 1);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    for (uint64_t epoch = 2; epoch <= 6; epoch++) {
        await_executed(cluster, cluster_propose(cluster, leader, "value"));
        assert_true(cluster_change(cluster, leader, set_of(epoch % 2 == 0 ? N1 | N2 | N3 : N2)));
        leader = await_leader(cluster, epoch);
    }
    cluster_run_ms(cluster, 300);
    for (uint16_t id = 1; id <= 3; id++) {
        const struct cluster_node *node = &cluster->nodes[id - 1];
        uint64_t epoch = 1;
        for (size_t count = 0; count <= node->disk_count; count++) {
            paxos_slot executed;
            if (count > 0 && count < node->disk_count &&
                node->disk_sequence[count - 1] == node->disk_sequence[count])
                continue; // in the middle of a unit
            struct paxos *paxos = cluster_recover(cluster, id, count, &executed);
            struct paxos_status status;
            paxos_status(paxos, &status);
            assert_in_range(status.members.epoch, epoch, epoch + 1);
            epoch = status.members.epoch;
            assert_int_equal(status.members.count, epoch % 2 == 0 ? 3 : 1);
            paxos_free(paxos);
        }
        assert_int_equal(epoch, 6);
    }
    cluster_free(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_set_of_voters_may_follow_any_other),
        cmocka_unit_test(leader_that_stays_a_voter_continues_immediately),
        cmocka_unit_test(voter_change_is_refused_until_all_slots_are_executed),
        cmocka_unit_test(nothing_is_proposed_after_the_last_entry_of_an_epoch),
        cmocka_unit_test(next_leader_completes_an_interrupted_voter_change),
        cmocka_unit_test(followers_reach_the_new_epoch_although_the_leader_is_mute),
        cmocka_unit_test(stuck_leader_of_an_ended_epoch_takes_a_checkpoint),
        cmocka_unit_test(voter_that_missed_the_change_catches_up_and_votes),
        cmocka_unit_test(removed_voter_does_not_disturb_the_cluster),
        cmocka_unit_test(missing_entries_are_not_sent_twice_over_a_slow_link),
        cmocka_unit_test(missing_entries_are_not_resent_to_a_node_without_room),
        cmocka_unit_test(spare_can_be_added_while_the_cluster_runs),
        cmocka_unit_test(checkpoint_leads_straight_into_a_later_epoch),
        cmocka_unit_test(every_prefix_of_the_journal_can_be_recovered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
