// SPDX-License-Identifier: Apache-2.0
// The leader of a cluster, mostly its only voter, while spares (members that do not vote) are added
// and removed.
#include "tests/unit/paxos/one_core.h"

// Creates a core that leads and has executed its first entry.
static int setup(void **state)
{
    struct paxos_config config = {.node = 1,
                                  .initial_members = {.epoch = 1, .count = 1, .node = {1}}};

    config.heartbeat_us = config.retransmit_us = 100000;
    struct fixture *fixture = fixture_new(paxos_new(&config));
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    persisted(fixture, fixture->output->persist_sequence);
    persisted(fixture, fixture->output->persist_sequence);
    applied(fixture, fixture->output->apply_to);
    *state = fixture;
    return 0;
}

static void spares(struct fixture *fixture, const struct paxos_spares *spares)
{
    step(fixture, (struct paxos_input){.type = PAXOS_SPARES, .spares = spares});
}

static void hear(struct fixture *fixture, const struct paxos_message *message)
{
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = message});
}

static void a_spare_can_be_added_to_a_single_node(void **state)
{
    struct fixture *fixture = *state;
    const struct paxos_message behind = {
        .type = MESSAGE_PREPARE_REQUEST, .epoch = 1, .from = 8, .to = 1};
    const struct paxos_message promise = {
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 8, .to = 1, .ballot = {1, 1}};

    hear(fixture, &behind);
    assert_int_equal(fixture->output->message_count, 0);
    spares(fixture, &(struct paxos_spares){.count = 2, .node = {1, 8}});
    assert_true(sends(fixture, MESSAGE_HEARTBEAT, 8));
    assert_false(sends(fixture, MESSAGE_HEARTBEAT, 1));
    hear(fixture, &behind);
    assert_true(sends(fixture, MESSAGE_PREPARE, 8));
    // The driver has to send the entries that were executed while the node was alone.
    hear(fixture, &promise);
    assert_int_equal(fixture->output->lagging_count, 1);
    assert_int_equal(fixture->output->lagging[0].node, 8);
    assert_int_equal(fixture->output->lagging[0].from, 1);
    assert_int_equal(propose(fixture, "a"), 2);
}

static void a_spare_that_is_listed_again_keeps_its_state(void **state)
{
    struct fixture *fixture = *state;
    const struct paxos_message promise = {
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 8, .to = 1, .ballot = {1, 1}};

    spares(fixture, &(struct paxos_spares){.count = 1, .node = {8}});
    hear(fixture, &promise);
    assert_int_equal(paxos_unacknowledged_bytes(fixture->paxos, 8), UINT64_MAX);
    spares(fixture, &(struct paxos_spares){.count = 2, .node = {4, 8}});
    // The spare's promise still counts, so it is still reported as lagging.
    fixture->now_us += 1000000;
    step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    assert_int_equal(fixture->output->lagging_count, 1);
    assert_int_equal(fixture->output->lagging[0].node, 8);
}

static void messages_of_a_removed_spare_are_ignored(void **state)
{
    struct fixture *fixture = *state;
    const struct paxos_message heartbeat = {
        .type = MESSAGE_HEARTBEAT, .epoch = 1, .from = 8, .to = 1, .round = 1};

    spares(fixture, &(struct paxos_spares){.count = 1, .node = {8}});
    hear(fixture, &heartbeat);
    assert_true(sends(fixture, MESSAGE_HEARTBEAT_REPLY, 8));
    spares(fixture, &(struct paxos_spares){0});
    hear(fixture, &heartbeat);
    assert_int_equal(fixture->output->message_count, 0);
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_UP, .node = 8});
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_DOWN, .node = 8});
    assert_int_equal(paxos_unacknowledged_bytes(fixture->paxos, 8), 0);
    assert_int_equal(propose(fixture, "a"), 2);
}

// Replaces the fixture's core with one that leads three voters.
static void lead_three(struct fixture *fixture)
{
    struct paxos_config config = {.node = 1,
                                  .initial_members = {.epoch = 1, .count = 3, .node = {1, 2, 3}}};
    const struct paxos_message transfer = {
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    const struct paxos_message promise = {
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    struct paxos_status status;

    config.heartbeat_us = config.retransmit_us = 100000;
    paxos_free(fixture->paxos);
    fixture->paxos = paxos_new(&config);
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    hear(fixture, &transfer);
    persisted(fixture, fixture->output->persist_sequence);
    hear(fixture, &promise);
    paxos_status(fixture->paxos, &status);
    assert_int_equal(status.role, PAXOS_LEADER);
}

static void a_spare_may_be_removed_while_only_it_waits_for_a_read(void **state)
{
    struct fixture *fixture = *state;
    const struct paxos_message question = {
        .type = MESSAGE_READ_REQUEST, .epoch = 1, .from = 8, .to = 1, .round = 5};
    const struct paxos_message ack = {.type = MESSAGE_READ_ACK,
                                      .epoch = 1,
                                      .from = 2,
                                      .to = 1,
                                      .ballot = {1, 1},
                                      .promised = {1, 1},
                                      .round = 1};

    lead_three(fixture);
    spares(fixture, &(struct paxos_spares){.count = 1, .node = {8}});
    hear(fixture, &question);
    assert_true(sends(fixture, MESSAGE_READ_CHECK, 2));
    spares(fixture, &(struct paxos_spares){0});
    hear(fixture, &ack);
    assert_int_equal(fixture->output->message_count, 0);
    step(fixture, (struct paxos_input){.type = PAXOS_READ});
    assert_true(sends(fixture, MESSAGE_READ_CHECK, 2));
}

// Only a faulty peer hands the leadership to a spare.
static void a_spare_ignores_a_request_to_lead(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_config config = {.node = 8,
                                  .initial_members = {.epoch = 1, .count = 3, .node = {1, 2, 3}}};
    const struct paxos_message transfer = {
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = 1, .to = 8, .ballot = {1, 1}};
    struct paxos_status status;

    config.heartbeat_us = config.retransmit_us = 100000;
    paxos_free(fixture->paxos);
    fixture->paxos = paxos_new(&config);
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    hear(fixture, &transfer);
    paxos_status(fixture->paxos, &status);
    assert_int_equal(status.role, PAXOS_FOLLOWER);
    assert_int_equal(status.ballot.round, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_spare_can_be_added_to_a_single_node),
        TEST(a_spare_that_is_listed_again_keeps_its_state),
        TEST(messages_of_a_removed_spare_are_ignored),
        TEST(a_spare_may_be_removed_while_only_it_waits_for_a_read),
        TEST(a_spare_ignores_a_request_to_lead),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
