// SPDX-License-Identifier: Apache-2.0
// The driver with fake ports. A seed decides when records become durable and entries are executed.
// Every submission is answered exactly once, with its own result.
#include "server/replication/replica.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/memory.h"
#include "server/replication/core_loop.h"
#include "server/replication/forward.h"
#include "tests/unit/server/replication/replica_fixture.h"

enum { SUBMISSIONS = 3000 };

static void run_with_seed(struct fixture *fixture, uint64_t seed)
{
    struct test_submission *tests = memory_zalloc(SUBMISSIONS * sizeof *tests);
    size_t submitted = 0;

    fixture->seed = seed;
    replica_start(fixture->replica, fixture->now);
    while (submitted < SUBMISSIONS || replica_outstanding(fixture->replica) > 0) {
        for (size_t burst = draw(fixture, 20); burst > 0 && submitted < SUBMISSIONS; burst--) {
            init_submission(&tests[submitted], submitted, 1 + draw(fixture, 5000));
            replica_submit(fixture->replica, &tests[submitted++].submission);
        }
        turn(fixture);
    }
    for (size_t i = 0; i < SUBMISSIONS; i++) {
        assert_int_equal(tests[i].answers, 1);
        assert_int_equal(tests[i].error, ERROR_OK);
        blob_unref(tests[i].submission.command);
    }
    free(tests);
}

static void every_submission_is_answered_once_under_any_delay(void **state)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        if (seed > 1) {
            teardown(state);
            setup(state);
        }
        run_with_seed(*state, seed);
    }
}

static void unproposed_command_times_out_as_not_applied(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission test;

    init_submission(&test, 1, 10);
    test.submission.deadline_ns = 500;
    replica_submit(fixture->replica, &test.submission);
    replica_run(fixture->replica, fixture->now);
    fixture->now.monotonic_ns = 499;
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(test.answers, 0);
    fixture->now.monotonic_ns = 500;
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(test.error, ERROR_NO_LEADER);
    assert_int_equal(test.answers, 1);
    blob_unref(test.submission.command);
}

static void proposed_command_times_out_as_unknown_and_is_answered_once(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission test;

    become_leader(fixture);
    init_submission(&test, 1, 10);
    test.submission.deadline_ns = 500;
    replica_submit(fixture->replica, &test.submission);
    replica_run(fixture->replica, fixture->now);
    fixture->now.monotonic_ns = 1000;
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(test.error, ERROR_OUTCOME_UNKNOWN);
    while (fixture->executed < 2) {
        finish_some_persists(fixture);
        finish_some_applies(fixture);
    }
    assert_int_equal(test.answers, 1);
    blob_unref(test.submission.command);
}

// A node that has left the cluster knows that its later commands have no effect.
static void removed_node_answers_that_nothing_was_applied(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission sent, waiting, late;

    become_leader(fixture);
    submit_and_run(fixture, &sent, 10);
    init_submission(&waiting, 1, 10);
    replica_submit(fixture->replica, &waiting.submission);
    assert_int_equal(sent.answers + waiting.answers, 0);
    replica_retire(fixture->replica);
    submit_and_run(fixture, &late, 10);
    replica_tick(fixture->replica, fixture->now);
    struct test_submission *const all[] = {&sent, &waiting, &late};
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(all[i]->answers, 1);
        assert_int_equal(all[i]->error, ERROR_NO_LEADER);
        blob_unref(all[i]->submission.command);
    }
}

static void await_answer(struct fixture *fixture, struct test_submission *test)
{
    for (int i = 0; i < 1000 && test->answers == 0; i++) {
        finish_some_persists(fixture);
        finish_some_applies(fixture);
        fixture->now.monotonic_ns += 1000000;
        replica_tick(fixture->replica, fixture->now);
    }
    assert_int_equal(test->answers, 1);
    assert_int_equal(test->error, ERROR_OK);
    blob_unref(test->submission.command);
}

// A voter change that was computed from an older state is refused. Proposals then pause, so that
// the next attempt can succeed.
static void refused_voter_change_pauses_proposals_until_its_retry(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_change change = {.members = {.count = 1, .node = {NODE}}};
    struct test_submission test;

    fixture->now.monotonic_ns = ROUND_NS; // a real clock never shows 0
    become_leader(fixture);
    assert_false(replica_change_members(fixture->replica, &change, fixture->now));
    submit_and_run(fixture, &test, 10);
    assert_int_equal(proposed(fixture), 0);
    change.slot = fixture->executed;
    assert_true(replica_change_members(fixture->replica, &change, fixture->now));
    assert_int_equal(proposed(fixture), 1);
    struct paxos_status status;
    finish_some_persists(fixture);
    status = *replica_status(fixture->replica);
    assert_int_equal(status.members.epoch, 2);
    await_answer(fixture, &test);
}

// The voter change is not retried within 50 ms.
static void proposals_resume_if_the_voter_change_is_not_retried(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_change change = {.members = {.count = 1, .node = {NODE}}};
    struct test_submission test;

    become_leader(fixture);
    assert_false(replica_change_members(fixture->replica, &change, fixture->now));
    submit_and_run(fixture, &test, 10);
    fixture->now.monotonic_ns += 49000000;
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 0);
    fixture->now.monotonic_ns += 1000000;
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), 1);
    await_answer(fixture, &test);
}

static void submit_bulk_and_run(struct fixture *fixture, struct test_submission *test)
{
    init_submission(test, 1, 900000);
    test->submission.bulk = true;
    replica_submit(fixture->replica, &test->submission);
    replica_run(fixture->replica, fixture->now);
}

// Uses up what may be proposed ahead of a slow pace, and leaves bulk waiting in `test`.
static void exceed_the_pace(struct fixture *fixture, struct test_submission *test)
{
    struct test_submission first[2];

    become_leader(fixture);
    replica_set_pace(fixture->replica, 250, fixture->now.monotonic_ns);
    for (size_t i = 0; i < 2; i++) {
        submit_bulk_and_run(fixture, &first[i]);
        await_answer(fixture, &first[i]);
    }
    replica_set_pace(fixture->replica, 250, fixture->now.monotonic_ns);
    assert_int_equal(replica_gate(fixture->replica), BULK_CLOSED);
    submit_bulk_and_run(fixture, test);
    assert_int_equal(replica_waiting_bulk(fixture->replica).count, 1);
}

static void flood_delayed_by_a_slow_pace_leaves_sooner_at_a_faster_one(void **state)
{
    enum { COUNT = 11, LONG = 900000, SLOW_PER_MS = 250, FAST_PER_MS = 4000 };
    struct fixture *fixture = *state;
    struct test_submission tests[COUNT];

    become_leader(fixture);
    replica_set_pace(fixture->replica, SLOW_PER_MS, fixture->now.monotonic_ns);
    for (size_t i = 0; i < COUNT - 1; i++) {
        submit_and_run(fixture, &tests[i], LONG);
        await_answer(fixture, &tests[i]);
    }
    paxos_slot last = replica_status(fixture->replica)->last;
    submit_and_run(fixture, &tests[COUNT - 1], LONG);
    assert_int_equal(replica_status(fixture->replica)->last, last);
    replica_set_pace(fixture->replica, FAST_PER_MS, fixture->now.monotonic_ns);
    fixture->now.monotonic_ns += UINT64_C(2) * LONG / FAST_PER_MS * 1000000;
    await_answer(fixture, &tests[COUNT - 1]);
}

static void bulk_delayed_by_a_slow_pace_leaves_sooner_at_a_faster_one(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission test;

    exceed_the_pace(fixture, &test);
    replica_set_pace(fixture->replica, 4000, fixture->now.monotonic_ns);
    fixture->now.monotonic_ns += UINT64_C(450) * 1000000;
    replica_set_pace(fixture->replica, 4000, fixture->now.monotonic_ns);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(replica_waiting_bulk(fixture->replica).count, 0);
    await_answer(fixture, &test);
}

static void pace_delays_no_small_command_and_bulk_times_out_as_overloaded(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission bulk, small;

    exceed_the_pace(fixture, &bulk);
    receive_forwarded(fixture, 0, 10);
    submit_and_run(fixture, &small, 10);
    await_answer(fixture, &small);
    assert_int_equal(fixture->of_others, 1);
    bulk.submission.deadline_ns = fixture->now.monotonic_ns;
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(bulk.error, ERROR_OVERLOADED);
    blob_unref(bulk.submission.command);
}

// A leader that proposes more than its window has room for aborts, and so does the next leader.
static void forwarded_commands_wait_for_room_in_the_window(void **state)
{
    enum { MIB = 1 << 20, OWN = PAXOS_WINDOW_BYTES_MAX / MIB * 3 / 4, FORWARDED = 8 };
    struct fixture *fixture = *state;
    struct test_submission tests[OWN];

    become_leader(fixture);
    for (size_t i = 0; i < OWN; i++)
        submit_and_run(fixture, &tests[i], MIB);
    for (uint64_t i = 0; i < FORWARDED; i++)
        receive_forwarded(fixture, i, MIB - 1000);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(proposed(fixture), OWN + 1);
    while (fixture->of_others < FORWARDED)
        turn(fixture);
    settle(fixture, tests, OWN);
}

// Executes everything, and returns how many commands of the other node there were.
static unsigned executed_of_others(struct fixture *fixture)
{
    fixture->of_others = 0;
    do
        turn(fixture);
    while (fixture->persist_first < fixture->persist_count ||
           fixture->apply_first < fixture->apply_count);
    return fixture->of_others;
}

static void command_that_is_forwarded_twice_is_proposed_once(void **state)
{
    struct fixture *fixture = *state;

    become_leader(fixture);
    for (uint64_t sequence = 5; sequence < 8; sequence++)
        receive_forwarded(fixture, sequence, 1000);
    receive_forwarded(fixture, 5, 1000);
    assert_int_equal(executed_of_others(fixture), 3);
    for (uint64_t sequence = 6; sequence < 9; sequence++)
        receive_forwarded(fixture, sequence, 1000);
    assert_int_equal(executed_of_others(fixture), 1);
}

// Members can change during a ballot: the leader must not abort when more nodes have forwarded
// writes than a cluster has members.
static void more_nodes_forward_in_a_ballot_than_are_members_at_a_time(void **state)
{
    enum { NODES = 3 * PAXOS_NODES_MAX };
    struct fixture *fixture = *state;

    become_leader(fixture);
    for (uint16_t i = 0; i < NODES; i++)
        receive_forwarded_of(fixture, (uint16_t)(OTHER + i), 0, 10);
    assert_int_equal(executed_of_others(fixture), NODES);
}

// A real state skips commands that come after a gap, so they must not count as duplicates.
static void command_that_was_forwarded_after_a_gap_is_proposed_again(void **state)
{
    struct fixture *fixture = *state;

    become_leader(fixture);
    receive_forwarded(fixture, 5, 1000);
    assert_int_equal(executed_of_others(fixture), 1);
    receive_forwarded(fixture, 4, 1000);
    receive_forwarded(fixture, 5, 1000);
    assert_int_equal(executed_of_others(fixture), 2);
    receive_forwarded(fixture, 7, 1000);
    receive_forwarded(fixture, 6, 1000);
    receive_forwarded(fixture, 7, 1000);
    assert_int_equal(executed_of_others(fixture), 3);
}

static void count_questions(void *context, uint16_t to, const void *data, size_t length)
{
    struct fixture *fixture = context;
    const uint8_t *frame = data;
    struct paxos_message message;

    assert_int_equal(*frame, FRAME_PAXOS);
    assert_int_equal(paxos_message_decode(frame + 1, length - 1, &message), ERROR_OK);
    if (to == OTHER && message.type == MESSAGE_READ_REQUEST && fixture->questions++ == 0)
        fixture->first_question = message.round;
    paxos_message_release(&message);
}

static void count_forwarded(void *context, uint16_t to, const void *data, size_t length)
{
    struct fixture *fixture = context;

    assert_true(length > 0);
    fixture->forwarded += to == OTHER && *(const uint8_t *)data == FRAME_FORWARD;
}

static const struct entry *only_entry(const void *context, paxos_slot slot)
{
    assert_int_equal(slot, 1);
    return context;
}

static void receive_message(struct fixture *fixture, const struct paxos_message *message)
{
    struct entry first = {.slot = 1, .epoch = 1, .origin = {5, OTHER}, .type = ENTRY_LEADER_START};
    struct buffer frame = {0};

    first.value = blob_new(0);
    first.hash = entry_hash(&first);
    buffer_u8(&frame, FRAME_PAXOS);
    paxos_message_encode(&frame, message, only_entry, &first);
    blob_unref(first.value);
    replica_receive(fixture->replica, OTHER, frame.data, frame.length, fixture->now);
    buffer_deinit(&frame);
}

// Replaces the fixture's replica with one that follows node OTHER.
static void follow_from_format(struct fixture *fixture, uint32_t least_format)
{
    struct paxos_config config = {
        .node = NODE,
        .initial_members = {.epoch = 1, .count = 2, .node = {NODE, OTHER}},
        .heartbeat_us = 100000};
    struct identity identity = {.node = NODE, .boot_count = 4};
    struct replica_settings settings = {
        .seed = 1, .heartbeat_us = 100000, .least_format = least_format};
    struct replica_ports ports = {.context = fixture,
                                  .persist = persist,
                                  .apply = apply,
                                  .send = count_forwarded,
                                  .send_heartbeat = count_questions};
    struct paxos_message sync = {.type = MESSAGE_ACCEPT_SYNC,
                                 .epoch = 1,
                                 .from = OTHER,
                                 .to = NODE,
                                 .ballot = {5, OTHER},
                                 .entry_count = 1,
                                 .decided = 1};

    replica_free(fixture->replica);
    fixture->replica = replica_new(paxos_new(&config), &identity, &settings, &ports);
    replica_start(fixture->replica, fixture->now);
    receive_message(fixture, &sync);
    while (fixture->executed < 1) {
        finish_some_persists(fixture);
        finish_some_applies(fixture);
    }
}

static void follow(struct fixture *fixture)
{
    follow_from_format(fixture, FORMAT_FIRST);
}

static void nothing_is_forwarded_until_the_state_has_a_served_format(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission expired, patient;
    struct origin origin = {.node = NODE, .boot = 4};

    follow_from_format(fixture, FORMAT_20);
    submit_and_run(fixture, &expired, 10);
    submit_and_run(fixture, &patient, 10);
    expired.submission.deadline_ns = fixture->now.monotonic_ns;
    replica_note_format(fixture->replica, FORMAT_19);
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(expired.error, ERROR_BEHIND);
    blob_unref(expired.submission.command);
    assert_int_equal(fixture->forwarded, 0);
    replica_note_format(fixture->replica, FORMAT_20);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(fixture->forwarded, 1);
    replica_result(fixture->replica, &origin, patient.submission.command, 0);
    settle(fixture, &patient, 1);
}

static void no_more_is_forwarded_than_the_leader_has_room_for(void **state)
{
    enum { MIB = 1 << 20, COUNT = 12 };
    struct fixture *fixture = *state;
    struct test_submission tests[COUNT];
    struct origin origin = {.node = NODE, .boot = 4};

    follow(fixture);
    for (size_t i = 0; i < COUNT; i++)
        submit_and_run(fixture, &tests[i], MIB);
    assert_int_equal(fixture->forwarded, 4);
    for (; origin.sequence < COUNT; origin.sequence++) {
        struct blob *result = blob_copy(tests[origin.sequence].submission.command->data, MIB);
        replica_result(fixture->replica, &origin, result, 0);
        blob_unref(result);
        replica_run(fixture->replica, fixture->now);
    }
    assert_int_equal(fixture->forwarded, COUNT);
    settle(fixture, tests, COUNT);
}

static void commands_are_resent_if_the_leader_connects_while_it_is_doubted(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message heartbeat = {.type = MESSAGE_HEARTBEAT,
                                      .epoch = 1,
                                      .from = OTHER,
                                      .to = NODE,
                                      .ballot = {5, OTHER},
                                      .leader = {5, OTHER},
                                      .accepts_leader = true};
    struct test_submission lost;

    follow(fixture);
    submit_and_run(fixture, &lost, 10);
    assert_int_equal(fixture->forwarded, 1);
    replica_peer_down(fixture->replica, OTHER, fixture->now);
    assert_int_equal(replica_status(fixture->replica)->leader, 0);
    replica_peer_up(fixture->replica, OTHER, fixture->now);
    receive_message(fixture, &heartbeat);
    assert_int_equal(replica_status(fixture->replica)->leader, OTHER);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(fixture->forwarded, 2);
    struct origin origin = {.node = NODE, .boot = 4};
    replica_result(fixture->replica, &origin, lost.submission.command, 0);
    settle(fixture, &lost, 1);
}

static void full_disk_accepts_only_commands_that_free_space(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission waits, grows, shrinks;

    become_leader(fixture);
    init_submission(&waits, 1, 10);
    replica_submit(fixture->replica, &waits.submission);
    assert_int_equal(waits.answers, 0);
    replica_set_room(fixture->replica, true, 0);
    assert_int_equal(waits.error, ERROR_DISK_FULL);
    init_submission(&grows, 1, 10);
    init_submission(&shrinks, 2, 10);
    blob_unref(shrinks.submission.command);
    shrinks.submission.command =
        submission_encode(&(struct op){.type = OP_DELETE, .path = "/a", .path_length = 2});
    replica_submit(fixture->replica, &grows.submission);
    replica_submit(fixture->replica, &shrinks.submission);
    assert_int_equal(grows.error, ERROR_DISK_FULL);
    assert_int_equal(shrinks.answers, 0);
    while (replica_outstanding(fixture->replica) > 0)
        turn(fixture);
    assert_int_equal(shrinks.error, ERROR_OK);
    blob_unref(waits.submission.command);
    blob_unref(grows.submission.command);
    blob_unref(shrinks.submission.command);
}

static void bulk_waits_for_room_and_is_refused_in_a_full_cluster(void **state)
{
    struct fixture *fixture = *state;
    struct test_submission bulk, small;

    become_leader(fixture);
    replica_set_room(fixture->replica, false, 0);
    init_submission(&bulk, 1, 10);
    init_submission(&small, 2, 10);
    bulk.submission.bulk = true;
    replica_submit(fixture->replica, &bulk.submission);
    replica_submit(fixture->replica, &small.submission);
    while (small.answers == 0)
        turn(fixture);
    assert_int_equal(replica_waiting_bulk(fixture->replica).count, 1);
    replica_set_room(fixture->replica, true, 0);
    assert_int_equal(bulk.error, ERROR_DISK_FULL);
    assert_int_equal(small.error, ERROR_OK);
    blob_unref(bulk.submission.command);
    blob_unref(small.submission.command);
}

struct test_read {
    struct read_wait read;
    unsigned answers;
    enum error error;
};

static void complete_read(struct read_wait *read, enum error error)
{
    struct test_read *test = (struct test_read *)read;

    test->answers++;
    test->error = error;
}

static void reads_of_one_iteration_share_a_barrier(void **state)
{
    enum { BURST = 3 };
    struct fixture *fixture = *state;
    struct test_read tests[BURST] = {0};

    become_leader(fixture);
    for (size_t i = 0; i < BURST; i++) {
        tests[i].read.complete = complete_read;
        tests[i].read.deadline_ns = UINT64_MAX;
        replica_read(fixture->replica, &tests[i].read);
    }
    for (size_t i = 0; i < BURST; i++)
        assert_int_equal(tests[i].answers, 0);
    replica_run(fixture->replica, fixture->now);
    for (size_t i = 0; i < BURST; i++) {
        assert_int_equal(tests[i].answers, 1);
        assert_int_equal(tests[i].error, ERROR_OK);
    }
}

static void late_reply_to_a_repeated_read_request_counts(void **state)
{
    struct fixture *fixture = *state;
    struct test_read early = {.read = {.complete = complete_read, .deadline_ns = UINT64_MAX}};
    struct test_read late = early;
    struct paxos_message reply = {
        .type = MESSAGE_READ_REPLY, .epoch = 1, .from = OTHER, .to = NODE, .slot = 1};

    follow(fixture);
    replica_read(fixture->replica, &early.read);
    replica_run(fixture->replica, fixture->now);
    replica_read(fixture->replica, &late.read);
    replica_peer_up(fixture->replica, OTHER, fixture->now);
    assert_int_equal(fixture->questions, 2);
    reply.round = fixture->first_question;
    receive_message(fixture, &reply);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(early.answers, 1);
    assert_int_equal(early.error, ERROR_OK);
    assert_int_equal(late.answers, 0);
    reply.round++;
    receive_message(fixture, &reply);
    replica_run(fixture->replica, fixture->now);
    assert_int_equal(late.answers, 1);
}

static void read_wakes_the_loop_only_when_a_request_can_be_sent(void **state)
{
    struct fixture *fixture = *state;
    struct test_read early = {.read = {.complete = complete_read, .deadline_ns = UINT64_MAX}};
    struct test_read late = early;
    struct paxos_message reply = {
        .type = MESSAGE_READ_REPLY, .epoch = 1, .from = OTHER, .to = NODE, .slot = 1};
    eventfd_t wakes;

    follow(fixture);
    replica_read(fixture->replica, &early.read);
    replica_run(fixture->replica, fixture->now);
    struct core_loop *loop = core_loop_new(fixture->replica);
    core_loop_read(loop, &late.read);
    assert_int_equal(eventfd_read(core_loop_wake_fd(loop), &wakes), -1);
    reply.round = fixture->first_question;
    receive_message(fixture, &reply);
    replica_run(fixture->replica, fixture->now);
    core_loop_publish(loop, fixture->replica, 0);
    assert_int_equal(eventfd_read(core_loop_wake_fd(loop), &wakes), 0);
    core_loop_free(loop);
}

static void removed_node_refuses_reads_at_the_next_tick(void **state)
{
    struct fixture *fixture = *state;
    struct test_read test = {.read = {.complete = complete_read, .deadline_ns = UINT64_MAX - 1}};

    follow(fixture);
    replica_read(fixture->replica, &test.read);
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(test.answers, 0);
    replica_retire(fixture->replica);
    replica_tick(fixture->replica, fixture->now);
    assert_int_equal(test.answers, 1);
    assert_int_equal(test.error, ERROR_NO_LEADER);
}

static void queue_is_bounded(void **state)
{
    enum { MANY = 20000 };
    struct fixture *fixture = *state;
    struct test_submission *tests = memory_zalloc(MANY * sizeof *tests);
    size_t overloaded = 0;

    for (size_t i = 0; i < MANY; i++) {
        init_submission(&tests[i], i, 1);
        tests[i].submission.deadline_ns = 1;
        replica_submit(fixture->replica, &tests[i].submission);
        overloaded += tests[i].error == ERROR_OVERLOADED;
    }
    assert_true(overloaded > 0);
    fixture->now.monotonic_ns = 1;
    replica_tick(fixture->replica, fixture->now);
    for (size_t i = 0; i < MANY; i++) {
        assert_int_equal(tests[i].answers, 1);
        blob_unref(tests[i].submission.command);
    }
    free(tests);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_submission_is_answered_once_under_any_delay),
        TEST(unproposed_command_times_out_as_not_applied),
        TEST(removed_node_answers_that_nothing_was_applied),
        TEST(refused_voter_change_pauses_proposals_until_its_retry),
        TEST(proposals_resume_if_the_voter_change_is_not_retried),
        TEST(proposed_command_times_out_as_unknown_and_is_answered_once),
        TEST(flood_delayed_by_a_slow_pace_leaves_sooner_at_a_faster_one),
        TEST(bulk_delayed_by_a_slow_pace_leaves_sooner_at_a_faster_one),
        TEST(pace_delays_no_small_command_and_bulk_times_out_as_overloaded),
        TEST(forwarded_commands_wait_for_room_in_the_window),
        TEST(command_that_is_forwarded_twice_is_proposed_once),
        TEST(command_that_was_forwarded_after_a_gap_is_proposed_again),
        TEST(more_nodes_forward_in_a_ballot_than_are_members_at_a_time),
        TEST(nothing_is_forwarded_until_the_state_has_a_served_format),
        TEST(no_more_is_forwarded_than_the_leader_has_room_for),
        TEST(commands_are_resent_if_the_leader_connects_while_it_is_doubted),
        TEST(full_disk_accepts_only_commands_that_free_space),
        TEST(bulk_waits_for_room_and_is_refused_in_a_full_cluster),
        TEST(reads_of_one_iteration_share_a_barrier),
        TEST(late_reply_to_a_repeated_read_request_counts),
        TEST(read_wakes_the_loop_only_when_a_request_can_be_sent),
        TEST(removed_node_refuses_reads_at_the_next_tick),
        TEST(queue_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
