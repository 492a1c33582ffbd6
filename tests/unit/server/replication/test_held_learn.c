// SPDX-License-Identifier: Apache-2.0
// A follower that executes slowly holds a LEARN back, instead of dropping its entries.
#include "server/replication/forward.h"
#include "tests/unit/server/replication/replica_fixture.h"

enum { PIECE = PAXOS_WINDOW - 24, PIECES = 2 };

static struct entry entries[1 + PIECES * PIECE]; // indexed by slot

static const struct entry *entry_of(const void *context, paxos_slot slot)
{
    (void)context;
    return &entries[slot];
}

static void ignore(void *context, uint16_t to, const void *data, size_t length)
{
    (void)context;
    (void)to;
    (void)data;
    (void)length;
}

static int follow(void **state)
{
    const struct paxos_config config = {
        .node = NODE, .initial_members = {.epoch = 1, .count = 2, .node = {NODE, OTHER}}};
    struct blob *empty = blob_new(0);

    setup(state);
    struct fixture *fixture = *state;
    const struct replica_ports ports = {
        .context = fixture, .persist = persist, .apply = apply, .send = ignore};
    replica_free(fixture->replica);
    fixture->replica = replica_new(paxos_new(&config), &(struct identity){.node = NODE},
                                   &(struct replica_settings){0}, &ports);
    for (paxos_slot slot = 1; slot <= PIECES * PIECE; slot++) {
        entries[slot] = (struct entry){.slot = slot,
                                       .epoch = 1,
                                       .origin = {slot, OTHER},
                                       .type = ENTRY_LEADER_START,
                                       .prev_hash = entries[slot - 1].hash,
                                       .value = empty};
        entries[slot].hash = entry_hash(&entries[slot]);
    }
    return 0;
}

static int end(void **state)
{
    blob_unref(entries[1].value);
    return teardown(state);
}

// Delivers `count` entries after slot `after`. Returns the end of the log.
static paxos_slot learn(struct fixture *fixture, paxos_slot after, uint32_t count)
{
    const struct paxos_message message = {.type = MESSAGE_LEARN,
                                          .epoch = 1,
                                          .from = OTHER,
                                          .to = NODE,
                                          .ballot = {PIECES * PIECE, OTHER},
                                          .slot = after,
                                          .hash = entries[after].hash,
                                          .entry_count = count};
    struct buffer frame = {0};

    buffer_u8(&frame, FRAME_PAXOS);
    paxos_message_encode(&frame, &message, entry_of, NULL);
    replica_receive(fixture->replica, OTHER, frame.data, frame.length, fixture->now);
    buffer_deinit(&frame);
    return replica_status(fixture->replica)->last;
}

static void entries_without_room_are_taken_later(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(learn(fixture, 0, PIECE), PIECE);
    assert_int_equal(learn(fixture, PIECE, PIECE), PIECE);
    finish_some_persists(fixture);
    while (fixture->executed < PIECE)
        finish_some_applies(fixture);
    assert_int_equal(replica_status(fixture->replica)->last, 2 * PIECE);
}

// The sender would conclude that the piece was lost.
static void probe_does_not_overtake_the_held_piece(void **state)
{
    struct fixture *fixture = *state;

    learn(fixture, 0, PIECE);
    learn(fixture, PIECE, PIECE);
    assert_int_equal(learn(fixture, PIECE, 1), PIECE);
}

static void entries_with_room_do_not_wait(void **state)
{
    struct fixture *fixture = *state;

    learn(fixture, 0, PIECE);
    assert_int_equal(learn(fixture, PIECE, PAXOS_WINDOW - PIECE), PAXOS_WINDOW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(entries_without_room_are_taken_later, follow, end),
        cmocka_unit_test_setup_teardown(probe_does_not_overtake_the_held_piece, follow, end),
        cmocka_unit_test_setup_teardown(entries_with_room_do_not_wait, follow, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
