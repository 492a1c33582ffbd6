// SPDX-License-Identifier: Apache-2.0
// The order in which submissions leave the backlog, and how much bulk it lets into the cluster.

#include <stdlib.h>

#include "base/memory.h"
#include "server/replication/bulk/backlog.h"
#include "storage/command/command.h"
#include "storage/command/format.h"
#include "tests/unit/cmocka_test.h"

enum { PEER = 2, SMALL = 100, LARGE = 1000000, MADE_MAX = 40000, SENT_MAX = 4096, TICK_MS = 50 };

#define MS UINT64_C(1000000)

// This node executes each command immediately, in a slot of its own. The other voter is slower.
struct fixture {
    struct backlog backlog;
    struct paxos_status status;
    struct bulk_report report;
    uint64_t flush_ns; // of the peer
    uint64_t now_ns;
    uint64_t sequence;
    struct submission *made;
    size_t made_count;
    struct blob *small, *medium, *large;
    uint64_t arrives_ns[SENT_MAX]; // by slot: when the peer has executed it
    uint64_t link_free_ns;
};

static void update(struct fixture *fixture)
{
    backlog_update(&fixture->backlog, &fixture->status, fixture->sequence, fixture->now_ns);
}

static void report(struct fixture *fixture)
{
    bulk_window_hear(&fixture->backlog.window, &fixture->report, fixture->flush_ns,
                     fixture->status.applied, fixture->now_ns);
}

static int setup(void **state)
{
    struct fixture *fixture = memory_zalloc(sizeof *fixture);

    fixture->status.members = (struct paxos_members){.count = 2, .node = {1, PEER}};
    fixture->report = (struct bulk_report){.node = PEER};
    fixture->now_ns = 100000 * MS;
    fixture->made = memory_zalloc(MADE_MAX * sizeof *fixture->made);
    fixture->small = blob_new(SMALL);
    fixture->medium = blob_new(4000);
    fixture->large = blob_new(LARGE);
    report(fixture);
    report(fixture);
    *state = fixture;
    return 0;
}

static bool is_any(const struct submission *submission, uint64_t now_ns)
{
    (void)now_ns;
    return submission != NULL;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    backlog_take_if(&fixture->backlog, is_any);
    assert_int_equal(fixture->backlog.bulk.bytes + fixture->backlog.small.bytes, 0);
    backlog_deinit(&fixture->backlog);
    blob_unref(fixture->small);
    blob_unref(fixture->medium);
    blob_unref(fixture->large);
    free(fixture->made);
    free(fixture);
    return 0;
}

// Returns NULL if the backlog refuses it.
static struct submission *add(struct fixture *fixture, struct submission submission)
{
    assert_true(fixture->made_count < MADE_MAX);
    struct submission *made = &fixture->made[fixture->made_count++];

    *made = submission;
    made->bulk = made->heavy || made->command != fixture->small;
    made->received_ns = fixture->now_ns;
    made->deadline_ns = made->deadline_ns != 0 ? made->deadline_ns : UINT64_MAX;
    return backlog_add(&fixture->backlog, made) ? made : NULL;
}

static void add_large(struct fixture *fixture, size_t count, uint64_t client)
{
    for (size_t i = 0; i < count; i++)
        add(fixture, (struct submission){.command = fixture->large, .client = client});
}

static struct submission *take(struct fixture *fixture)
{
    update(fixture);
    struct submission *taken = backlog_take(&fixture->backlog, fixture->sequence, fixture->now_ns);

    if (taken != NULL)
        fixture->status.applied = fixture->status.decided = ++fixture->sequence;
    update(fixture);
    return taken;
}

// Takes a submission that the peer executes immediately too.
static struct submission *pass(struct fixture *fixture)
{
    struct submission *taken = take(fixture);

    fixture->report.executed = fixture->status.applied;
    report(fixture);
    return taken;
}

// Lets one tick pass on a link with this rate and delay. Returns how much work the link then holds.
static uint64_t tick(struct fixture *fixture, uint64_t bytes_per_ms, uint64_t delay_ms)
{
    const struct submission *taken;

    fixture->now_ns += TICK_MS * MS;
    while (fixture->report.executed < fixture->sequence &&
           fixture->arrives_ns[fixture->report.executed + 1] <= fixture->now_ns)
        fixture->report.executed++;
    report(fixture);
    if (fixture->link_free_ns < fixture->now_ns)
        fixture->link_free_ns = fixture->now_ns;
    while ((taken = take(fixture)) != NULL) {
        assert_true(fixture->sequence < SENT_MAX);
        fixture->link_free_ns += taken->command->length * MS / bytes_per_ms;
        fixture->arrives_ns[fixture->sequence] = fixture->link_free_ns + delay_ms * MS;
    }
    return (fixture->link_free_ns - fixture->now_ns) / MS;
}

// ---- Order --------------------------------------------------------------------------------------

static void small_submission_passes_a_full_window(void **state)
{
    struct fixture *fixture = *state;

    add_large(fixture, 3, 0);
    assert_non_null(take(fixture));
    assert_null(take(fixture));
    assert_int_equal(backlog_ready(&fixture->backlog).count, 0);
    struct submission *small = add(fixture, (struct submission){.command = fixture->small});
    assert_ptr_equal(take(fixture), small);
}

static void connection_keeps_its_order(void **state)
{
    struct fixture *fixture = *state;
    struct blob *commands[] = {fixture->small, fixture->large, fixture->small, fixture->medium};
    struct submission *last[3] = {0}, *taken;
    size_t count = 0;

    for (size_t i = 0; i < 60; i++)
        add(fixture, (struct submission){.command = commands[i % 4], .connection = 1 + i % 3});
    for (; (taken = pass(fixture)) != NULL; count++) {
        assert_true(last[taken->connection - 1] == NULL || last[taken->connection - 1] < taken);
        last[taken->connection - 1] = taken;
    }
    assert_int_equal(count, 60);
}

static void short_bulk_overtakes_long_bulk(void **state)
{
    struct fixture *fixture = *state;

    add_large(fixture, 64, 0);
    pass(fixture);
    struct submission *medium = add(fixture, (struct submission){.command = fixture->medium});
    assert_ptr_equal(pass(fixture), medium);
}

static void client_with_one_connection_gets_as_much_as_one_with_many(void **state)
{
    struct fixture *fixture = *state;
    size_t passed[2] = {0};

    add_large(fixture, 64, 0);
    add_large(fixture, 1, 1);
    for (size_t i = 0; i < 200; i++) {
        uint64_t client = pass(fixture)->client;
        passed[client]++;
        add_large(fixture, 1, client);
    }
    assert_in_range(passed[1], 90, 110);
}

static void long_bulk_waits_for_one_round_of_short_bulk(void **state)
{
    enum { WRITERS = 64 };
    struct fixture *fixture = *state;
    size_t passed = 0;

    for (size_t i = 0; i < WRITERS; i++)
        add(fixture, (struct submission){.command = fixture->medium});
    add_large(fixture, 1, 0);
    while (pass(fixture)->command != fixture->large) {
        add(fixture, (struct submission){.command = fixture->medium});
        assert_true(passed++ < 2 * WRITERS + LARGE / 4000);
    }
}

// ---- The window ---------------------------------------------------------------------------------

static void narrow_link_is_busy_but_holds_little(void **state)
{
    enum { RATE = 6000, TICKS = 400 };
    struct fixture *fixture = *state;

    add_large(fixture, 128, 0);
    for (size_t i = 0; i < TICKS; i++)
        assert_true(tick(fixture, RATE, 100) < 700);
    assert_true(fixture->sequence * LARGE > (uint64_t)TICKS * TICK_MS * RATE * 9 / 10);
}

static void expect_full_rate_after_a_while(struct fixture *fixture, uint64_t delay_ms)
{
    enum { RATE = 20000, TICKS = 400 };
    uint64_t before = 0;

    for (size_t i = 0; i < 2 * TICKS; i++) {
        before = i == TICKS ? fixture->sequence : before;
        add_large(fixture, 64 - fixture->backlog.bulk.count, 0);
        tick(fixture, RATE, delay_ms);
    }
    assert_true((fixture->sequence - before) * LARGE > (uint64_t)TICKS * TICK_MS * RATE * 9 / 10);
}

static void window_grows_with_the_distance(void **state)
{
    struct fixture *fixture = *state;

    fixture->report.round_trip_ns = 200 * MS;
    expect_full_rate_after_a_while(fixture, 500);
}

// Queues in the network lengthen the round trip. A window that grew with them would fill them more.
static void window_does_not_grow_with_a_congested_round_trip(void **state)
{
    struct fixture *fixture = *state;

    fixture->report.round_trip_ns = MS;
    add_large(fixture, 128, 0);
    for (size_t i = 0; i < 200; i++) {
        uint64_t queued_ms = tick(fixture, 6000, 1);
        assert_true(queued_ms < 700);
        fixture->report.round_trip_ns = (1 + queued_ms) * MS;
    }
}

static void window_grows_with_slow_flushes(void **state)
{
    struct fixture *fixture = *state;

    fixture->flush_ns = 250 * MS;
    expect_full_rate_after_a_while(fixture, 500);
}

static void voter_that_executes_nothing_is_not_waited_for_until_it_is_back(void **state)
{
    struct fixture *fixture = *state;
    uint64_t began_ns = fixture->now_ns;

    add_large(fixture, 100, 0);
    take(fixture);
    while (take(fixture) == NULL) {
        fixture->now_ns += TICK_MS * MS;
        report(fixture);
        assert_true(fixture->now_ns < began_ns + 2000 * MS);
    }
    for (size_t i = 0; i < 10; i++)
        assert_non_null(take(fixture));
    fixture->now_ns += 900 * MS;
    for (size_t i = 0; i < 3; i++)
        pass(fixture);
    while (take(fixture) != NULL)
        continue;
    assert_true(fixture->backlog.bulk.count > 0);
}

static void slow_voter_returns_after_a_pause(void **state)
{
    enum { RATE = 2500, PAUSE_MS = 5000 };
    struct fixture *fixture = *state;
    uint64_t queued_ms = 0;

    for (size_t i = 0; i < 800; i++) {
        if (i == 100) {
            fixture->link_free_ns += PAUSE_MS * MS;
            for (uint64_t slot = fixture->report.executed + 1; slot <= fixture->sequence; slot++)
                fixture->arrives_ns[slot] += PAUSE_MS * MS;
        }
        add_large(fixture, 4 - fixture->backlog.bulk.count, 0);
        queued_ms = tick(fixture, RATE, 1);
        assert_true(queued_ms < PAUSE_MS + 1500);
    }
    assert_true(queued_ms < 1000);
}

static void voter_without_a_connection_is_not_waited_for(void **state)
{
    struct fixture *fixture = *state;

    add_large(fixture, 2, 0);
    take(fixture);
    assert_null(take(fixture));
    bulk_window_forget(&fixture->backlog.window, PEER);
    assert_non_null(take(fixture));
}

static void few_heavy_commands_are_in_flight(void **state)
{
    struct fixture *fixture = *state;

    for (size_t i = 0; i < 60; i++)
        add(fixture, (struct submission){.command = fixture->small, .heavy = true});
    update(fixture);
    for (uint64_t sequence = 0; sequence < BULK_HEAVY; sequence++)
        assert_non_null(backlog_take(&fixture->backlog, sequence, fixture->now_ns));
    assert_null(backlog_take(&fixture->backlog, BULK_HEAVY, fixture->now_ns));
    backlog_update(&fixture->backlog, &fixture->status, 1, fixture->now_ns);
    assert_non_null(backlog_take(&fixture->backlog, BULK_HEAVY, fixture->now_ns));
    assert_null(backlog_take(&fixture->backlog, BULK_HEAVY + 1, fixture->now_ns));
}

static void bulk_waits_while_the_leader_has_closed_its_gate(void **state)
{
    struct fixture *fixture = *state;

    fixture->report.gate = BULK_CLOSED;
    report(fixture);
    add_large(fixture, 3, 0);
    assert_non_null(pass(fixture));
    fixture->status.leader = PEER;
    assert_null(pass(fixture));
    fixture->report.gate = BULK_PACED;
    report(fixture);
    assert_non_null(pass(fixture));
}

// ---- Tickets ------------------------------------------------------------------------------------

static size_t count_of(struct fifo submissions)
{
    size_t count = 0;

    while (fifo_pop(&submissions) != NULL)
        count++;
    return count;
}

static void add_tickets(struct fixture *fixture, size_t count, uint64_t client,
                        uint64_t deadline_ns)
{
    for (size_t i = 0; i < count; i++)
        add(fixture,
            (struct submission){.announced = LARGE, .client = client, .deadline_ns = deadline_ns});
}

// Adds the commands of the tickets that are granted, and returns their number.
static size_t redeem(struct fixture *fixture)
{
    struct fifo granted = backlog_take_tickets(&fixture->backlog, fixture->now_ns);
    struct fifo_link *link;
    size_t count = 0;

    for (; (link = fifo_pop(&granted)) != NULL; count++) {
        struct submission command = *CONTAINER_OF(link, struct submission, link);
        command.command = fixture->large;
        add(fixture, command);
    }
    return count;
}

static void tickets_are_granted_for_about_one_window(void **state)
{
    struct fixture *fixture = *state;

    add_tickets(fixture, 1000, 0, 0);
    assert_null(take(fixture));
    assert_int_equal(redeem(fixture), 1);
    assert_int_equal(redeem(fixture), 0);
    assert_non_null(take(fixture));
    assert_int_equal(redeem(fixture), 1);
    fixture->now_ns += 500 * MS;
    assert_null(take(fixture));
    assert_int_equal(redeem(fixture), 0);
    assert_int_equal(backlog_waiting_bulk(&fixture->backlog).count, 999);
}

static void tickets_wait_for_memory(void **state)
{
    struct fixture *fixture = *state;

    add_tickets(fixture, 10, 0, 0);
    update(fixture);
    fixture->backlog.window.recent = 100 * (uint64_t)LARGE;
    fixture->backlog.tickets.most = 3 * (uint64_t)LARGE;
    assert_int_equal(redeem(fixture), 3);
    assert_int_equal(redeem(fixture), 0);
    assert_non_null(pass(fixture));
    update(fixture);
    assert_int_equal(redeem(fixture), 1);
}

static void tickets_share_the_queue_with_commands(void **state)
{
    struct fixture *fixture = *state;
    size_t passed[3] = {0};

    add_tickets(fixture, 300, 0, 0);
    add_tickets(fixture, 300, 1, 0);
    for (size_t i = 0; i < 300; i++)
        add(fixture, (struct submission){.command = fixture->large, .client = 2, .connection = 1});
    for (size_t i = 0; i < 300; i++) {
        redeem(fixture);
        passed[pass(fixture)->client]++;
    }
    for (size_t client = 0; client < 3; client++)
        assert_in_range(passed[client], 90, 110);
}

static void senders_that_stall_soon_hold_up_no_other_ticket(void **state)
{
    struct fixture *fixture = *state;
    size_t granted = 0;

    add_tickets(fixture, 1000, 0, 0);
    for (size_t step = 0; step < 10; step++, fixture->now_ns += 100 * MS)
        granted += count_of(backlog_take_tickets(&fixture->backlog, fixture->now_ns));
    assert_int_equal(granted, 1000);
}

// Its own stalls may be why no body arrives.
static void node_that_is_short_of_time_grants_one_window_in_a_step(void **state)
{
    struct fixture *fixture = *state;

    add_tickets(fixture, 1000, 0, 0);
    for (size_t step = 0; step < 10; step++, fixture->now_ns += 100 * MS) {
        backlog_take_late(&fixture->backlog, fixture->now_ns);
        assert_int_equal(count_of(backlog_take_tickets(&fixture->backlog, fixture->now_ns)), 1);
    }
}

// ---- Refusals -----------------------------------------------------------------------------------

static size_t refuse(struct fixture *fixture)
{
    return count_of(backlog_take_late(&fixture->backlog, fixture->now_ns));
}

// The link carries 50 of the 100 commands by their deadline.
static void bulk_that_would_be_late_is_not_sent(void **state)
{
    enum { RATE = 5000, COUNT = 100 };
    struct fixture *fixture = *state;
    uint64_t deadline_ns = fixture->now_ns + 10000 * MS;

    for (size_t i = 0; i < COUNT; i++)
        add(fixture, (struct submission){.command = fixture->large, .deadline_ns = deadline_ns});
    while (fixture->now_ns < deadline_ns) {
        assert_int_equal(refuse(fixture), 0);
        tick(fixture, RATE, 10);
    }
    assert_in_range(fixture->sequence, 44, 50);
    assert_int_equal(fixture->sequence + refuse(fixture), COUNT);
    assert_true(fixture->arrives_ns[fixture->sequence] < deadline_ns + 100 * MS);
}

static void bulk_that_has_waited_through_a_stall_is_sent(void **state)
{
    struct fixture *fixture = *state;
    uint64_t deadline_ns = fixture->now_ns + 10000 * MS;

    for (size_t i = 0; i < 10; i++)
        add(fixture, (struct submission){.command = fixture->large, .deadline_ns = deadline_ns});
    update(fixture);
    backlog_take(&fixture->backlog, 0, fixture->now_ns);
    fixture->now_ns += 5000 * MS;
    fixture->report.executed = fixture->status.applied = fixture->status.decided =
        ++fixture->sequence;
    while (fixture->now_ns < deadline_ns) {
        tick(fixture, 100000, 1);
        assert_int_equal(refuse(fixture), 0);
    }
    assert_int_equal(fixture->sequence, 10);
}

static void without_a_leader_bulk_waits_until_its_deadline(void **state)
{
    struct fixture *fixture = *state;
    uint64_t deadline_ns = fixture->now_ns + 10000 * MS;

    for (size_t i = 0; i < 100; i++)
        add(fixture, (struct submission){.command = fixture->large, .deadline_ns = deadline_ns});
    for (; fixture->now_ns < deadline_ns; fixture->now_ns += TICK_MS * MS)
        assert_int_equal(refuse(fixture), 0);
    assert_int_equal(refuse(fixture), 100);
}

// Returns how many of 200 tickets are refused before they are overdue.
static size_t refuse_in_time(struct fixture *fixture, uint64_t tick_ms)
{
    uint64_t deadline_ns = fixture->now_ns + 2000 * MS;
    size_t refused = 0;

    add_tickets(fixture, 200, 0, deadline_ns);
    for (; fixture->now_ns <= deadline_ns + SUBMISSION_OVERDUE_MS * MS;
         fixture->now_ns += tick_ms * MS)
        refused += refuse(fixture);
    assert_int_equal(refused + refuse(fixture), 200);
    return refused;
}

static void node_that_is_short_of_time_refuses_few_tickets(void **state)
{
    assert_int_equal(refuse_in_time(*state, TICK_MS), 200);
    assert_in_range(refuse_in_time(*state, 100), 10, 20);
}

static void abandoned_bulk_is_dropped_only_if_it_has_waited(void **state)
{
    static const atomic_bool has_left = true;
    struct fixture *fixture = *state;
    struct submission left = {.command = fixture->large, .abandoned = &has_left};

    add(fixture, left);
    add(fixture, left);
    assert_non_null(pass(fixture));
    fixture->now_ns += 300 * MS;
    assert_null(pass(fixture));
    assert_int_equal(refuse(fixture), 1);
    left.announced = LARGE;
    add(fixture, left);
    fixture->now_ns += 300 * MS;
    assert_null(pass(fixture));
    assert_int_equal(refuse(fixture), 1);
}

// A later write must not be executed without an earlier one.
static void all_writes_of_a_lost_connection_are_dropped(void **state)
{
    static atomic_bool has_left;
    struct fixture *fixture = *state;
    struct submission write = {.command = fixture->large, .connection = 1, .abandoned = &has_left};

    add(fixture, write);
    write.command = fixture->small;
    add(fixture, write);
    has_left = true;
    assert_null(pass(fixture));
    assert_null(add(fixture, write));
    assert_int_equal(refuse(fixture), 2);
}

static void full_backlog_refuses_only_long_bulk(void **state)
{
    struct fixture *fixture = *state;

    for (size_t i = 0; i < 200; i++)
        add(fixture, (struct submission){.command = fixture->large, .connection = 1});
    while (add(fixture, (struct submission){.command = fixture->large}) != NULL)
        continue;
    assert_in_range(fixture->backlog.bulk.refusable_count, 128, 136);
    assert_non_null(add(fixture, (struct submission){.command = fixture->small}));
    assert_non_null(add(fixture, (struct submission){.command = fixture->large, .connection = 1}));
    assert_non_null(add(fixture, (struct submission){.announced = LARGE}));
    assert_non_null(add(fixture, (struct submission){.command = fixture->medium}));
    while (add(fixture, (struct submission){.command = fixture->medium}) != NULL)
        continue;
    assert_non_null(add(fixture, (struct submission){.command = fixture->small}));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(small_submission_passes_a_full_window),
        TEST(connection_keeps_its_order),
        TEST(short_bulk_overtakes_long_bulk),
        TEST(client_with_one_connection_gets_as_much_as_one_with_many),
        TEST(long_bulk_waits_for_one_round_of_short_bulk),
        TEST(narrow_link_is_busy_but_holds_little),
        TEST(window_grows_with_the_distance),
        TEST(window_does_not_grow_with_a_congested_round_trip),
        TEST(window_grows_with_slow_flushes),
        TEST(voter_that_executes_nothing_is_not_waited_for_until_it_is_back),
        TEST(slow_voter_returns_after_a_pause),
        TEST(voter_without_a_connection_is_not_waited_for),
        TEST(few_heavy_commands_are_in_flight),
        TEST(bulk_waits_while_the_leader_has_closed_its_gate),
        TEST(tickets_are_granted_for_about_one_window),
        TEST(tickets_wait_for_memory),
        TEST(tickets_share_the_queue_with_commands),
        TEST(senders_that_stall_soon_hold_up_no_other_ticket),
        TEST(node_that_is_short_of_time_grants_one_window_in_a_step),
        TEST(bulk_that_would_be_late_is_not_sent),
        TEST(bulk_that_has_waited_through_a_stall_is_sent),
        TEST(node_that_is_short_of_time_refuses_few_tickets),
        TEST(all_writes_of_a_lost_connection_are_dropped),
        TEST(without_a_leader_bulk_waits_until_its_deadline),
        TEST(abandoned_bulk_is_dropped_only_if_it_has_waited),
        TEST(full_backlog_refuses_only_long_bulk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
