// SPDX-License-Identifier: Apache-2.0
// Scenarios of the protocol with several voters.
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "tests/lib/paxos_cluster.h"
#include "tests/unit/cmocka_test.h"

static void clusters_of_every_size_elect_a_leader_and_decide(void **state)
{
    (void)state;
    for (size_t count = 1; count <= CLUSTER_MAX; count++) {
        struct cluster *cluster = cluster_new(count);
        uint16_t leader = cluster_elect(cluster);
        assert_int_not_equal(leader, 0);
        paxos_slot slot = cluster_propose(cluster, leader, "value");
        assert_int_not_equal(slot, 0);
        cluster_run_ms(cluster, 300);
        assert_true(cluster_executed(cluster, slot));
        cluster_free(cluster);
    }
}

static void healthy_leader_is_not_disturbed(void **state)
{
    struct cluster *cluster = cluster_new(5);
    struct paxos_status before, after;
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    paxos_status(cluster->nodes[leader - 1].paxos, &before);
    cluster_run_ms(cluster, 5000);
    assert_int_equal(cluster_leader(cluster), leader);
    paxos_status(cluster->nodes[leader - 1].paxos, &after);
    assert_int_equal(ballot_compare(before.ballot, after.ballot), 0);
    cluster_free(cluster);
}

static void nothing_is_decided_without_a_durable_quorum(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    for (uint16_t i = 1; i <= 3; i++)
        cluster->nodes[i - 1].slow_disk = i != leader;
    paxos_slot slot = cluster_propose(cluster, leader, "value");
    cluster_settle(cluster);
    assert_true(cluster->nodes[leader - 1].applied < slot);
    uint16_t follower = leader == 1 ? 2 : 1;
    cluster_flush(cluster, follower);
    cluster_settle(cluster);
    assert_int_equal(cluster->nodes[leader - 1].applied, slot);
    cluster_free(cluster);
}

static void leader_counts_its_own_vote_only_after_its_flush(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster->nodes[leader - 1].slow_disk = true;
    uint16_t cut = leader == 1 ? 2 : 1;
    cluster_cut(cluster, leader, cut, true);
    paxos_slot slot = cluster_propose(cluster, leader, "value");
    cluster_settle(cluster);
    struct paxos_status status;
    paxos_status(cluster->nodes[leader - 1].paxos, &status);
    assert_true(status.decided < slot);
    cluster_flush(cluster, leader);
    cluster_settle(cluster);
    paxos_status(cluster->nodes[leader - 1].paxos, &status);
    assert_int_equal(status.decided, slot);
    cluster_free(cluster);
}

static void decided_entries_survive_the_leader(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    paxos_slot slot = 0;

    (void)state;
    for (int i = 0; i < 20; i++)
        slot = cluster_propose(cluster, leader, "value");
    cluster_settle(cluster);
    cluster_kill(cluster, leader);
    cluster_run_ms(cluster, 500);
    uint16_t next = cluster_leader(cluster);
    assert_int_not_equal(next, 0);
    assert_int_not_equal(next, leader);
    assert_true(cluster_executed(cluster, slot));
    paxos_slot more = cluster_propose(cluster, next, "more");
    assert_true(more > slot);
    cluster_restart(cluster, leader);
    cluster_run_ms(cluster, 1000);
    assert_true(cluster_executed(cluster, more));
    cluster_free(cluster);
}

static void new_leader_is_elected_within_milliseconds_of_a_connection_reset(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 350);
    cluster_kill(cluster, leader);
    unsigned waited = 0;
    while (cluster_leader(cluster) == 0 && waited < 1000) {
        cluster_run_ms(cluster, 1);
        waited++;
    }
    assert_true(waited <= 40);
    cluster_free(cluster);
}

static void undecided_tail_of_a_lost_leader_is_replaced(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, leader, i, i != leader);
    cluster_propose(cluster, leader, "lost");
    cluster_propose(cluster, leader, "lost as well");
    cluster_run_ms(cluster, 2000);
    uint16_t next = leader == 1 ? 2 : 1;
    while (!(cluster_leader(cluster) != leader && cluster_leader(cluster) != 0))
        cluster_run_ms(cluster, 10);
    next = cluster_leader(cluster);
    paxos_slot slot = cluster_propose(cluster, next, "kept");
    cluster_settle(cluster);
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, leader, i, false);
    cluster_run_ms(cluster, 2000);
    assert_true(cluster_executed(cluster, slot));
    cluster_free(cluster);
}

// OmniPaxos' quorum-loss case: only one node, `hub`, is still connected to all others.
static void node_with_a_quorum_takes_over_when_the_leader_has_lost_it(void **state)
{
    struct cluster *cluster = cluster_new(5);
    uint16_t leader = cluster_elect(cluster);
    uint16_t hub = leader == 3 ? 4 : 3;

    (void)state;
    for (uint16_t a = 1; a <= 5; a++) {
        for (uint16_t b = 1; b < a; b++)
            cluster_cut(cluster, a, b, a != hub && b != hub);
    }
    cluster_run_ms(cluster, 3000);
    assert_int_equal(cluster_leader(cluster), hub);
    paxos_slot slot = cluster_propose(cluster, hub, "value");
    cluster_run_ms(cluster, 500);
    assert_true(cluster_executed(cluster, slot));
    cluster_free(cluster);
}

// The chained case: two nodes cannot reach each other, and the third reaches both.
static void one_broken_link_changes_the_leader_at_most_once(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t other = leader == 1 ? 2 : 1;
    unsigned changes = 0;

    (void)state;
    cluster_cut(cluster, leader, other, true);
    for (int i = 0; i < 100; i++) {
        uint16_t before = cluster_leader(cluster);
        cluster_run_ms(cluster, 50);
        changes += cluster_leader(cluster) != before;
    }
    assert_true(changes <= 1);
    assert_int_not_equal(cluster_leader(cluster), 0);
    cluster_free(cluster);
}

static void follower_that_was_away_catches_up(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t away = leader == 1 ? 2 : 1;
    paxos_slot slot = 0;

    (void)state;
    cluster_kill(cluster, away);
    for (int i = 0; i < 600; i++) {
        slot = cluster_propose(cluster, leader, "value");
        cluster_settle(cluster);
    }
    cluster_restart(cluster, away);
    cluster_run_ms(cluster, 2000);
    assert_true(cluster_executed(cluster, slot));
    cluster_free(cluster);
}

// Makes a follower miss more entries than the others keep in memory, and returns it. Sets `last` to
// the last slot proposed.
static uint16_t leave_one_behind(struct cluster *cluster, uint16_t leader, paxos_slot *last)
{
    uint16_t away = leader == 1 ? 2 : 1;

    cluster_kill(cluster, away);
    for (int i = 0; i < 2 * PAXOS_WINDOW; i++) {
        *last = cluster_propose(cluster, leader, "value");
        cluster_settle(cluster);
    }
    cluster_restart(cluster, away);
    cluster_run_ms(cluster, 300);
    assert_true(cluster->nodes[away - 1].applied < *last);
    return away;
}

static void follower_far_behind_resumes_from_a_checkpoint(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    paxos_slot last = 0;

    (void)state;
    uint16_t away = leave_one_behind(cluster, leader, &last);
    cluster_install(cluster, away, leader);
    assert_false(cluster->nodes[away - 1].output.refused);
    cluster_run_ms(cluster, 300);
    assert_true(cluster_executed(cluster, last));
    last = cluster_propose(cluster, leader, "after");
    cluster_run_ms(cluster, 300);
    assert_true(cluster_executed(cluster, last));
    cluster_kill(cluster, away);
    cluster_restart(cluster, away);
    cluster_run_ms(cluster, 300);
    assert_true(cluster_executed(cluster, last));
    cluster_install(cluster, away, leader);
    assert_true(cluster->nodes[away - 1].output.refused);
    cluster_free(cluster);
}

// In this test the leader never sends the entries that the follower lacks. The third node, which
// the leader cannot reach, could send them.
static void leader_steps_down_if_its_only_follower_makes_no_progress(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    struct paxos_status status = {0};
    paxos_slot last = 0;

    (void)state;
    uint16_t away = leave_one_behind(cluster, leader, &last);
    uint16_t third = (uint16_t)(6 - leader - away);
    cluster_cut(cluster, leader, third, true);
    for (int i = 0; status.role != PAXOS_LEADER; i++) {
        assert_true(i < 60000);
        cluster_run_ms(cluster, 1);
        paxos_status(cluster->nodes[third - 1].paxos, &status);
    }
    cluster_free(cluster);
}

static void checkpoint_counts_only_once_its_record_is_durable(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    struct paxos_status status;
    paxos_slot last = 0;

    (void)state;
    uint16_t away = leave_one_behind(cluster, leader, &last);
    struct cluster_node *node = &cluster->nodes[away - 1];
    paxos_slot before = node->applied;
    node->slow_disk = true;
    cluster_install(cluster, away, leader);
    cluster_run_ms(cluster, 300);
    paxos_status(node->paxos, &status);
    assert_int_equal(status.applied, before);
    assert_int_equal(node->output.install, 0);
    struct paxos_position received = node->checkpoint;
    node->checkpoint = (struct paxos_position){0};
    cluster_kill(cluster, away);
    cluster_restart(cluster, away);
    cluster_run_ms(cluster, 300);
    paxos_status(node->paxos, &status);
    assert_true(status.applied < received.slot);
    cluster_free(cluster);
}

static void whole_cluster_restarts(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    paxos_slot slot = cluster_propose(cluster, leader, "value");

    (void)state;
    cluster_settle(cluster);
    for (uint16_t i = 1; i <= 3; i++)
        cluster_kill(cluster, i);
    for (uint16_t i = 1; i <= 3; i++)
        cluster_restart(cluster, i);
    cluster_run_ms(cluster, 1000);
    assert_int_not_equal(cluster_leader(cluster), 0);
    assert_true(cluster_executed(cluster, slot + 1));
    cluster_free(cluster);
}

static void reads_on_every_node_see_all_earlier_decisions(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    paxos_slot slot = cluster_propose(cluster, leader, "value");

    (void)state;
    cluster_run_ms(cluster, 200);
    for (uint16_t i = 1; i <= 3; i++) {
        cluster_step(cluster, i, (struct paxos_input){.type = PAXOS_READ});
        cluster_settle(cluster);
        assert_int_equal(cluster->nodes[i - 1].reads_answered, 1);
        assert_true(cluster->nodes[i - 1].read_slot >= slot);
    }
    cluster_free(cluster);
}

static void read_of_a_leader_without_a_quorum_is_not_answered(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 200);
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, leader, i, i != leader);
    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_READ});
    cluster_run_ms(cluster, 2000);
    assert_int_equal(cluster->nodes[leader - 1].reads_answered, 0);
    cluster_free(cluster);
}

static void repeated_read_requests_share_their_answer(void **state)
{
    enum { TIMES = 100 };
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 200);
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, leader, i, i != leader);
    for (int i = 0; i < TIMES; i++)
        cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_READ});
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, leader, i, false);
    cluster_run_ms(cluster, 200);
    assert_int_equal(cluster->nodes[leader - 1].reads_answered, 2);
    cluster_free(cluster);
}

static void leadership_is_handed_over_on_demand(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    cluster_run_ms(cluster, 200);
    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_TRANSFER});
    cluster_run_ms(cluster, 5);
    assert_int_not_equal(cluster_leader(cluster), leader);
    assert_int_not_equal(cluster_leader(cluster), 0);
    cluster_free(cluster);
}

static void name_heir(struct cluster *cluster, uint16_t leader, uint16_t heir)
{
    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_TRANSFER, .node = heir});
}

static void leadership_is_handed_to_the_named_successor(void **state)
{
    struct cluster *cluster = cluster_new(5);
    uint16_t leader = cluster_elect(cluster);

    (void)state;
    for (uint16_t i = 0; i < 10; i++) {
        uint16_t heir = (uint16_t)((leader + i % 4) % 5 + 1);
        cluster_run_ms(cluster, 200);
        assert_int_not_equal(cluster_propose(cluster, leader, "a"), 0);
        name_heir(cluster, leader, heir); // before it has accepted "a"
        cluster_run_ms(cluster, 5);
        assert_int_equal(cluster_leader(cluster), heir);
        leader = heir;
    }
    cluster_free(cluster);
}

// The named successor does not answer, and proposals cannot wait for it for ever.
static void handover_is_cancelled_if_the_successor_does_not_answer(void **state)
{
    struct cluster *cluster = cluster_new_of(4, 3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t heir = (uint16_t)(leader % 3 + 1);

    (void)state;
    cluster_run_ms(cluster, 200);
    name_heir(cluster, leader, 4); // node 4 is not a voter
    assert_int_not_equal(cluster_propose(cluster, leader, "a"), 0);
    cluster_settle(cluster);
    cluster_cut(cluster, leader, heir, true);
    assert_int_not_equal(cluster_propose(cluster, leader, "b"), 0);
    name_heir(cluster, leader, heir);
    assert_int_equal(cluster_propose(cluster, leader, "c"), 0);
    cluster_run_ms(cluster, 101);
    assert_int_equal(cluster_leader(cluster), leader);
    assert_int_not_equal(cluster_propose(cluster, leader, "c"), 0);
    cluster_free(cluster);
}

// Sends `node` heartbeat replies in which `claim.node` claims to lead ballot `claim`. There is one
// reply for each round, so that one matches the round that `node` is in.
static void claim_to_lead(struct cluster *cluster, uint16_t node, struct ballot claim)
{
    for (uint64_t round = 1; round < 100; round++) {
        struct paxos_message message = {.type = MESSAGE_HEARTBEAT_REPLY,
                                        .epoch = 1,
                                        .from = claim.node,
                                        .to = node,
                                        .ballot = claim,
                                        .leader = claim,
                                        .accepts_leader = true,
                                        .round = round};
        cluster_step(cluster, node,
                     (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    }
}

static void unconfirmed_claim_to_lead_is_forgotten(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t node = (uint16_t)(leader % 3 + 1), other = (uint16_t)(node % 3 + 1);
    struct paxos_status status;

    (void)state;
    cluster_run_ms(cluster, 500);
    claim_to_lead(cluster, node, (struct ballot){.round = 50, .node = other});
    cluster_run_ms(cluster, 1500);
    paxos_status(cluster->nodes[node - 1].paxos, &status);
    assert_int_equal(status.leader, leader);
    assert_int_equal(cluster_leader(cluster), leader);
    cluster_free(cluster);
}

// The leader keeps offering a checkpoint that the follower already has. The follower learns only
// from a heartbeat that more slots are decided.
static void follower_catches_up_even_if_its_reply_to_a_checkpoint_is_lost(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t away = leader == 1 ? 2 : 1;
    paxos_slot last = 0;

    (void)state;
    for (uint16_t i = 1; i <= 3; i++)
        if (i != away)
            cluster_cut(cluster, away, i, true);
    for (int i = 0; i < 2 * PAXOS_WINDOW; i++) {
        last = cluster_propose(cluster, leader, "value");
        cluster_settle(cluster);
    }
    for (uint16_t i = 1; i <= 3; i++)
        cluster_cut(cluster, away, i, false);
    cluster_run_ms(cluster, 300);
    assert_int_equal(cluster_leader(cluster), leader);
    assert_true(cluster->nodes[away - 1].applied < last);
    cluster->cut[away][leader] = true;
    paxos_slot more = 0;
    for (int i = 0; i < 5; i++)
        more = cluster_propose(cluster, leader, "value");
    cluster_install(cluster, away, leader);
    assert_false(cluster->nodes[away - 1].output.refused);
    cluster_settle(cluster);
    cluster->cut[away][leader] = false;
    cluster_run_ms(cluster, 20000);
    assert_true(cluster_executed(cluster, more));
    cluster_free(cluster);
}

// A flush takes longer than a round trip, so each request for a promise arrives while a flush is in
// progress.
static void follower_of_an_older_ballot_learns_as_fast_as_its_disk(void **state)
{
    enum { ENTRIES = 3500, AT_ONCE = 100, FLUSH_MS = 3 };
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t away = leader == 1 ? 2 : 1;
    paxos_slot last = 0;
    unsigned waited = 0;

    (void)state;
    cluster_kill(cluster, away);
    cluster_kill(cluster, leader);
    cluster_restart(cluster, leader);
    while (cluster_leader(cluster) == 0)
        cluster_run_ms(cluster, 1);
    leader = cluster_leader(cluster);
    for (int i = 0; i < ENTRIES; i++) {
        last = cluster_propose(cluster, leader, "value");
        cluster_settle(cluster);
    }
    cluster_restart(cluster, away);
    cluster->nodes[away - 1].slow_disk = true;
    while (cluster->nodes[away - 1].applied < last && waited < 60000) {
        cluster_run_ms(cluster, 1);
        if (cluster->nodes[leader - 1].lagging == away)
            cluster_teach(cluster, leader, AT_ONCE);
        if (++waited % FLUSH_MS == 0)
            cluster_flush(cluster, away);
    }
    assert_true(waited < 300);
    cluster_free(cluster);
}

// Proposes a value of `length` bytes.
static paxos_slot propose_large(struct cluster *cluster, uint16_t leader, size_t length)
{
    char *value = memory_alloc(length + 1);

    memset(value, 'x', length);
    value[length] = '\0';
    paxos_slot slot = cluster_propose(cluster, leader, value);
    free(value);
    return slot;
}

static paxos_slot decided(const struct cluster *cluster, uint16_t node)
{
    struct paxos_status status;

    paxos_status(cluster->nodes[node - 1].paxos, &status);
    return status.decided;
}

// The follower executes slowly, so its window fills up, and the quorum needs its vote.
static void follower_asks_for_dropped_entries_as_soon_as_it_has_room(void **state)
{
    enum { BYTES = 3000000 };
    struct cluster *cluster = cluster_new(2);
    uint16_t leader = cluster_elect(cluster);
    struct cluster_node *follower = &cluster->nodes[leader == 1 ? 1 : 0];
    paxos_slot last = 0;

    (void)state;
    follower->slow_apply = true;
    for (int i = 0; i < PAXOS_WINDOW - 1; i++) {
        last = cluster_propose(cluster, leader, "value");
        cluster_settle(cluster);
    }
    for (int i = 0; i < 3; i++) {
        paxos_slot slot = propose_large(cluster, leader, BYTES);
        if (slot != 0)
            last = slot;
        cluster_run_ms(cluster, 1);
    }
    assert_true(decided(cluster, leader) < last);
    follower->slow_apply = false;
    cluster_run_ms(cluster, 5);
    assert_int_equal(decided(cluster, leader), last);
    cluster_free(cluster);
}

// The first candidate lacks entries that another node has, and the link needs longer to transfer
// them than a candidate waits.
static void slow_link_does_not_keep_the_cluster_without_a_leader(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    uint16_t ahead = leader == 1 ? 2 : 1;
    uint16_t behind = (uint16_t)(6 - leader - ahead);
    struct paxos_status status;

    (void)state;
    cluster_run_ms(cluster, 500);
    cluster_cut(cluster, leader, behind, true);
    for (int i = 0; i < 2; i++) {
        assert_int_not_equal(propose_large(cluster, leader, 3500000), 0);
        cluster_settle(cluster);
    }
    cluster_cut(cluster, leader, ahead, true);
    cluster->rate = 10;
    paxos_status(cluster->nodes[behind - 1].paxos, &status);
    struct paxos_message campaign = {
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = ahead, .to = behind, .ballot = status.ballot};
    cluster_step(cluster, behind,
                 (struct paxos_input){.type = PAXOS_MESSAGE, .message = &campaign});
    for (int i = 0; cluster_leader(cluster) == leader || cluster_leader(cluster) == 0; i++) {
        assert_true(i < 5000);
        cluster_run_ms(cluster, 1);
    }
    cluster_free(cluster);
}

// Only a faulty peer asks a leader for entries in the leader's own ballot.
static void leader_survives_a_fetch_in_its_own_ballot(void **state)
{
    struct cluster *cluster = cluster_new(3);
    uint16_t leader = cluster_elect(cluster);
    struct paxos_status status;

    (void)state;
    paxos_status(cluster->nodes[leader - 1].paxos, &status);
    struct paxos_message fetch = {.type = MESSAGE_FETCH,
                                  .epoch = 1,
                                  .from = leader == 1 ? 2 : 1,
                                  .to = leader,
                                  .ballot = status.ballot,
                                  .slot = status.last + 100,
                                  .last = status.last + 200};
    cluster_step(cluster, leader, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &fetch});
    cluster_run_ms(cluster, 10);
    assert_int_equal(cluster_leader(cluster), leader);
    cluster_free(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clusters_of_every_size_elect_a_leader_and_decide),
        cmocka_unit_test(healthy_leader_is_not_disturbed),
        cmocka_unit_test(nothing_is_decided_without_a_durable_quorum),
        cmocka_unit_test(leader_counts_its_own_vote_only_after_its_flush),
        cmocka_unit_test(decided_entries_survive_the_leader),
        cmocka_unit_test(new_leader_is_elected_within_milliseconds_of_a_connection_reset),
        cmocka_unit_test(undecided_tail_of_a_lost_leader_is_replaced),
        cmocka_unit_test(node_with_a_quorum_takes_over_when_the_leader_has_lost_it),
        cmocka_unit_test(one_broken_link_changes_the_leader_at_most_once),
        cmocka_unit_test(follower_that_was_away_catches_up),
        cmocka_unit_test(follower_far_behind_resumes_from_a_checkpoint),
        cmocka_unit_test(leader_steps_down_if_its_only_follower_makes_no_progress),
        cmocka_unit_test(checkpoint_counts_only_once_its_record_is_durable),
        cmocka_unit_test(whole_cluster_restarts),
        cmocka_unit_test(reads_on_every_node_see_all_earlier_decisions),
        cmocka_unit_test(read_of_a_leader_without_a_quorum_is_not_answered),
        cmocka_unit_test(repeated_read_requests_share_their_answer),
        cmocka_unit_test(leadership_is_handed_over_on_demand),
        cmocka_unit_test(leadership_is_handed_to_the_named_successor),
        cmocka_unit_test(handover_is_cancelled_if_the_successor_does_not_answer),
        cmocka_unit_test(unconfirmed_claim_to_lead_is_forgotten),
        cmocka_unit_test(follower_catches_up_even_if_its_reply_to_a_checkpoint_is_lost),
        cmocka_unit_test(follower_of_an_older_ballot_learns_as_fast_as_its_disk),
        cmocka_unit_test(follower_asks_for_dropped_entries_as_soon_as_it_has_room),
        cmocka_unit_test(slow_link_does_not_keep_the_cluster_without_a_leader),
        cmocka_unit_test(leader_survives_a_fetch_in_its_own_ballot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
