// SPDX-License-Identifier: Apache-2.0
// Step-by-step tests of how a leader replicates its log: what it sends, and what it does not
// resend.
#include "tests/unit/paxos/one_core.h"

// Delivers node 2's vote for all entries up to `slot`, and asserts that this decides them.
static void follower_accepts(struct fixture *fixture, paxos_slot slot)
{
    struct paxos_message message = {.type = MESSAGE_ACCEPTED,
                                    .epoch = 1,
                                    .from = 2,
                                    .to = 1,
                                    .ballot = {1, 1},
                                    .last = slot,
                                    .hash = paxos_entry(fixture->paxos, slot)->hash};

    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    assert_int_equal(fixture->output->apply_to, slot);
}

// Makes the core the leader of `voter_count` voters. It knows that node 2 holds slot 4, the newest.
static void lead_others(struct fixture *fixture, size_t voter_count)
{
    struct paxos_config config = {
        .node = 1,
        .initial_members = {.epoch = 1, .count = (uint8_t)voter_count, .node = {1, 2, 3}},
        .retain = 1,
        .heartbeat_us = 100000,
        .retransmit_us = 100000};
    struct paxos_message message = {
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    fixture->paxos = paxos_new(&config);
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    step(fixture, input);
    persisted(fixture, 1);
    message = (struct paxos_message){
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    step(fixture, input);
    persisted(fixture, fixture->output->persist_sequence);
    follower_accepts(fixture, 1);
    applied(fixture, 1);
    for (paxos_slot slot = 2; slot <= 4; slot++) {
        propose(fixture, "a");
        persisted(fixture, fixture->output->persist_sequence);
        follower_accepts(fixture, slot);
        applied(fixture, slot);
    }
}

// Otherwise the leader considers the follower far behind, and keeps offering it a checkpoint that
// it does not need.
static void nack_older_than_a_vote_does_not_reset_the_follower(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message = {
        .type = MESSAGE_NACK, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};

    lead_others(fixture, 2);
    propose(fixture, "b");
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    assert_int_equal(fixture->output->lagging_count, 0);
    assert_int_equal(fixture->output->message_count, 1);
    assert_int_equal(fixture->output->messages[0].type, MESSAGE_ACCEPT_SYNC);
    assert_int_equal(fixture->output->messages[0].slot, 4);
}

// The follower sent these messages before the log of the ballot reached it. They arrive late,
// because they were queued after its own large values.
static void entries_in_flight_are_not_resent(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message = {.type = MESSAGE_PREPARE_REQUEST,
                                    .epoch = 1,
                                    .from = 2,
                                    .to = 1,
                                    .ballot = {1, 1},
                                    .promised = {1, 1}};
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    lead_others(fixture, 2);
    propose(fixture, "b");
    step(fixture, input);
    assert_int_equal(fixture->output->message_count, 0);
    message.type = MESSAGE_PROMISE;
    step(fixture, input);
    assert_int_equal(fixture->output->message_count, 0);
}

static void entries_in_the_send_queue_are_not_resent(void **state)
{
    enum { PATIENCE_US = 1000000 };
    struct fixture *fixture = *state;

    lead_others(fixture, 2);
    propose(fixture, "b");
    fixture->now_us += PATIENCE_US;
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_BUSY, .node = 2});
    step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    assert_false(sends(fixture, MESSAGE_ACCEPT, 2));
    fixture->now_us += PATIENCE_US;
    step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    assert_true(sends(fixture, MESSAGE_ACCEPT, 2));
}

// Lets node 3, whose flushes take `flush_us`, promise, and asserts that the leader sends it the
// log.
static void synchronise_node_3(struct fixture *fixture, uint64_t flush_us)
{
    struct paxos_message message = {.type = MESSAGE_HEALTH,
                                    .epoch = 1,
                                    .from = 3,
                                    .to = 1,
                                    .health = {.flush = {.usual_us = flush_us}}};
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    lead_others(fixture, 3);
    step(fixture, input);
    message = (struct paxos_message){
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 3, .to = 1, .ballot = {1, 1}, .decided = 4};
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_ACCEPT_SYNC, 3));
}

static bool repeats_after(struct fixture *fixture, uint64_t passed_us)
{
    fixture->now_us += passed_us;
    step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    return sends(fixture, MESSAGE_ACCEPT_SYNC, 3);
}

// The follower must flush the entries before it answers, and another flush may already be in
// progress.
static void follower_with_a_slow_disk_is_given_time_to_answer(void **state)
{
    synchronise_node_3(*state, 500000);
    assert_false(repeats_after(*state, 1000000));
    assert_true(repeats_after(*state, 110000));
}

static void lost_log_is_resent_soon(void **state)
{
    synchronise_node_3(*state, 1000);
    assert_true(repeats_after(*state, 110000));
}

// This holds even for a follower with a slow disk: the messages were lost with the connection.
static void log_is_resent_immediately_on_a_new_connection(void **state)
{
    struct fixture *fixture = *state;

    synchronise_node_3(fixture, 500000);
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_UP, .node = 3});
    assert_true(sends(fixture, MESSAGE_ACCEPT_SYNC, 3));
}

static void propose_large(struct fixture *fixture)
{
    struct blob *value = blob_new(1 << 20);

    memset(value->data, 0, value->length);
    step(fixture, (struct paxos_input){.type = PAXOS_PROPOSE, .value = value});
    assert_false(fixture->output->refused);
    blob_unref(value);
}

// The follower would answer with a NACK, and the leader would resend entries that are already in
// flight.
static void lagging_follower_is_not_sent_newer_decisions(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message;
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    lead_others(fixture, 3);
    for (int i = 0; i < 3; i++)
        propose_large(fixture);
    persisted(fixture, fixture->output->persist_sequence);
    message = (struct paxos_message){.type = MESSAGE_PROMISE,
                                     .epoch = 1,
                                     .from = 3,
                                     .to = 1,
                                     .ballot = {1, 1},
                                     .log_ballot = {1, 1},
                                     .last = 4,
                                     .decided = 4};
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_ACCEPT_SYNC, 3));
    message.type = MESSAGE_ACCEPTED;
    message.hash = paxos_entry(fixture->paxos, 5)->prev_hash;
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_ACCEPT, 3));
    follower_accepts(fixture, 7);
    assert_true(sends(fixture, MESSAGE_DECIDE, 2));
    assert_false(sends(fixture, MESSAGE_DECIDE, 3));
}

// Lets a heartbeat round pass in which node 2 follows this node. Returns whether this node then
// reports that it is a working leader.
static bool works_after_a_round(struct fixture *fixture)
{
    fixture->now_us += 125000;
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_BUSY, .node = 2});
    step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    const struct paxos_message *heartbeat = &fixture->output->messages[0];
    bool works = heartbeat->accepts_leader;
    assert_int_equal(heartbeat->type, MESSAGE_HEARTBEAT);
    struct paxos_message reply = {.type = MESSAGE_HEARTBEAT_REPLY,
                                  .epoch = 1,
                                  .from = 2,
                                  .to = 1,
                                  .round = heartbeat->round,
                                  .leader = {1, 1}};
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &reply});
    return works;
}

// The vote for a small entry is late, because the links are full. The large entries after it count.
static void leader_is_not_stuck_while_large_values_are_on_their_way(void **state)
{
    enum { VALUES = 6, VALUE_US = (1 << 20) / PAXOS_BYTES_PER_US, SPARE_US = 2000000 };
    struct fixture *fixture = *state;

    lead_others(fixture, 2);
    works_after_a_round(fixture);
    uint64_t began_us = fixture->now_us;
    propose(fixture, "b");
    for (int i = 0; i < VALUES; i++)
        propose_large(fixture);
    while (fixture->now_us < began_us + VALUES * VALUE_US)
        assert_true(works_after_a_round(fixture));
    while (works_after_a_round(fixture))
        assert_true(fixture->now_us < began_us + VALUES * VALUE_US + SPARE_US);
}

static void timeout_of_a_silent_follower_does_not_grow_for_ever(void **state)
{
    struct fixture *fixture = *state;

    synchronise_node_3(fixture, 1000);
    for (paxos_slot slot = 5; slot < 35; slot++) {
        propose_large(fixture);
        assert_true(sends(fixture, MESSAGE_ACCEPT, 3));
        persisted(fixture, fixture->output->persist_sequence);
        follower_accepts(fixture, slot);
        applied(fixture, slot);
    }
    repeats_after(fixture, 8000000);
    assert_int_equal(fixture->output->lagging_count, 0);
    repeats_after(fixture, 2000000);
    assert_int_equal(fixture->output->lagging_count, 1);
}

// The entry is one that this leader holds too, so only the ballot shows that it is deposed.
static void leader_steps_down_if_it_learns_from_a_higher_ballot(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_status status;

    lead_others(fixture, 3);
    const struct entry entry = *paxos_entry(fixture->paxos, propose(fixture, "b"));
    const struct paxos_message message = {.type = MESSAGE_LEARN,
                                          .epoch = 1,
                                          .from = 3,
                                          .to = 1,
                                          .ballot = {2, 3},
                                          .slot = entry.slot - 1,
                                          .hash = entry.prev_hash,
                                          .entry_count = 1,
                                          .entries = &entry};
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    paxos_status(fixture->paxos, &status);
    assert_int_equal(status.role, PAXOS_FOLLOWER);
    assert_int_equal(status.decided, entry.slot);
}

static int setup(void **state)
{
    *state = fixture_new(NULL);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(nack_older_than_a_vote_does_not_reset_the_follower),
        TEST(entries_in_flight_are_not_resent),
        TEST(entries_in_the_send_queue_are_not_resent),
        TEST(follower_with_a_slow_disk_is_given_time_to_answer),
        TEST(lost_log_is_resent_soon),
        TEST(log_is_resent_immediately_on_a_new_connection),
        TEST(lagging_follower_is_not_sent_newer_decisions),
        TEST(leader_is_not_stuck_while_large_values_are_on_their_way),
        TEST(leader_steps_down_if_it_learns_from_a_higher_ballot),
        TEST(timeout_of_a_silent_follower_does_not_grow_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
