// SPDX-License-Identifier: Apache-2.0
// Step-by-step tests of one core, mostly as the only voter, and of its recovery from the records
// that it wrote.
#include "tests/unit/paxos/one_core.h"

#include "paxos/net/peers.h"

static struct paxos *new_core(void)
{
    struct paxos_config config = {.node = 1,
                                  .initial_members = {.epoch = 1, .count = 1, .node = {1}}};

    return paxos_new(&config);
}

static int setup(void **state)
{
    *state = fixture_new(new_core());
    return 0;
}

// Steps the core until it leads and its first entry is executed.
static void lead(struct fixture *fixture)
{
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    persisted(fixture, fixture->output->persist_sequence);
    persisted(fixture, fixture->output->persist_sequence);
    applied(fixture, fixture->output->apply_to);
}

static void start_promises_before_anything_else(void **state)
{
    struct fixture *fixture = *state;

    step(fixture, (struct paxos_input){.type = PAXOS_START});
    assert_int_equal(fixture->output->record_count, 1);
    assert_int_equal(fixture->output->records[0].type, RECORD_PROMISE);
    assert_int_equal(fixture->output->records[0].ballot.round, 1);
    assert_int_equal(fixture->output->apply_from, 0);
}

static void leader_writes_sync_and_first_entry_as_one_unit(void **state)
{
    struct fixture *fixture = *state;

    step(fixture, (struct paxos_input){.type = PAXOS_START});
    persisted(fixture, 1);
    assert_int_equal(fixture->output->record_count, 2);
    assert_int_equal(fixture->output->records[0].type, RECORD_SYNC);
    assert_int_equal(fixture->output->records[1].entry.type, ENTRY_LEADER_START);
    assert_int_equal(fixture->output->apply_from, 0);
}

static void nothing_is_executed_before_it_is_durable(void **state)
{
    struct fixture *fixture = *state;

    lead(fixture);
    assert_int_equal(propose(fixture, "a"), 2);
    uint64_t first = fixture->output->persist_sequence;
    assert_int_equal(propose(fixture, "b"), 3);
    uint64_t second = fixture->output->persist_sequence;
    assert_int_equal(fixture->output->apply_from, 0);

    persisted(fixture, first);
    assert_int_equal(fixture->output->apply_from, 2);
    assert_int_equal(fixture->output->apply_to, 2);
    persisted(fixture, second);
    assert_int_equal(fixture->output->apply_from, 3);
    assert_int_equal(fixture->output->apply_to, 3);
}

static void one_completion_covers_all_earlier_records(void **state)
{
    struct fixture *fixture = *state;

    lead(fixture);
    propose(fixture, "a");
    propose(fixture, "b");
    persisted(fixture, fixture->output->persist_sequence);
    assert_int_equal(fixture->output->apply_from, 2);
    assert_int_equal(fixture->output->apply_to, 3);
}

static void proposals_are_refused_before_leading(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(propose(fixture, "a"), 0);
    assert_true(fixture->output->refused);
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    propose(fixture, "a");
    assert_true(fixture->output->refused);
}

static void full_window_refuses_until_something_is_executed(void **state)
{
    struct fixture *fixture = *state;
    paxos_slot last = 0;

    lead(fixture);
    while (paxos_room(fixture->paxos) > 0) {
        last = propose(fixture, "x");
        persisted(fixture, fixture->output->persist_sequence);
    }
    assert_int_equal(last, 1 + PAXOS_WINDOW);
    assert_int_equal(propose(fixture, "y"), 0);
    assert_true(fixture->output->refused);
    applied(fixture, last);
    assert_int_equal(propose(fixture, "y"), last + 1);
}

static void large_values_wait_for_each_other(void **state)
{
    struct fixture *fixture = *state;

    lead(fixture);
    struct blob *value = blob_new(PAXOS_VALUE_MAX);
    memset(value->data, 7, value->length);
    int accepted = 0;
    while (paxos_room(fixture->paxos) >= PAXOS_VALUE_MAX) {
        step(fixture, (struct paxos_input){.type = PAXOS_PROPOSE, .value = value});
        accepted++;
    }
    blob_unref(value);
    assert_int_equal(accepted, PAXOS_WINDOW_BYTES_MAX / PAXOS_VALUE_MAX);
}

static void log_time_follows_the_clock_and_always_increases(void **state)
{
    struct fixture *fixture = *state;

    lead(fixture);
    uint64_t before = paxos_entry(fixture->paxos, propose(fixture, "a"))->log_time_us;
    fixture->now_us += 5000;
    const struct entry *later = paxos_entry(fixture->paxos, propose(fixture, "b"));
    assert_int_equal(later->log_time_us - before, 5001);
    struct paxos_input same = {.type = PAXOS_PROPOSE,
                               .now_us = fixture->now_us,
                               .value = paxos_entry(fixture->paxos, 2)->value};
    paxos_step(fixture->paxos, &same, fixture->output);
    assert_int_equal(paxos_entry(fixture->paxos, 4)->log_time_us, later->log_time_us + 1);
}

// If the last entry's wall time is at most a minute ahead of the clock, the next entry repeats it.
// If it is further ahead, the clock was wrong, and later entries must not inherit that time.
static void wall_time_of_entries_is_at_most_a_minute_ahead_of_the_clock(void **state)
{
    const uint64_t clock[] = {1700000000000, 1699999940000, 2000000000000, 1700000000001};
    struct fixture *fixture = *state;

    lead(fixture);
    struct paxos_input input = {
        .type = PAXOS_PROPOSE, .now_us = fixture->now_us + 1, .value = blob_new(0)};
    for (unsigned i = 0; i < 4; i++) {
        input.wall_ms = clock[i];
        paxos_step(fixture->paxos, &input, fixture->output);
        assert_int_equal(paxos_entry(fixture->paxos, 2 + i)->wall_ms, clock[i == 1 ? 0 : i]);
    }
    blob_unref(input.value);
}

// ---- Recovery --------------------------------------------------------

static struct paxos *recover(struct fixture *fixture, size_t count, paxos_slot decided,
                             enum error *error)
{
    struct paxos *paxos = new_core();
    struct paxos_scalars scalars = {0};
    struct paxos_position position = {0};
    struct failure failure;
    paxos_slot from, to;

    *error = paxos_recover_start(paxos, &scalars, &position, &failure);
    for (size_t i = 0; i < count && *error == ERROR_OK; i++)
        *error = paxos_recover_record(paxos, &fixture->written[i], &failure);
    if (*error == ERROR_OK)
        *error = paxos_recover_group(paxos, decided, &from, &to, &failure);
    if (*error == ERROR_OK && from > 0)
        paxos_recover_applied(paxos, to);
    if (*error == ERROR_OK)
        *error = paxos_recover_end(paxos, &failure);
    return paxos;
}

static void recovery_executes_only_what_was_known_decided(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_status status;
    enum error error;

    lead(fixture);
    propose(fixture, "a");
    propose(fixture, "b");
    struct paxos *paxos = recover(fixture, fixture->written_count, 1, &error);
    assert_int_equal(error, ERROR_OK);
    paxos_status(paxos, &status);
    assert_int_equal(status.applied, 1);
    assert_int_equal(status.last, 3);
    assert_false(status.serving);
    paxos_free(paxos);
}

static void recovered_node_leads_in_a_higher_ballot_and_finishes_the_tail(void **state)
{
    struct fixture *fixture = *state;
    enum error error;

    lead(fixture);
    propose(fixture, "a");
    struct paxos *paxos = recover(fixture, fixture->written_count, 1, &error);
    assert_int_equal(error, ERROR_OK);
    paxos_free(fixture->paxos);
    fixture->paxos = paxos;
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    assert_int_equal(fixture->output->records[0].ballot.round, 2);
    persisted(fixture, 1);
    assert_int_equal(fixture->output->records[0].slot, 2);
    persisted(fixture, 2);
    assert_int_equal(fixture->output->apply_from, 2);
    assert_int_equal(fixture->output->apply_to, 3);
}

static void recovery_refuses_a_gap(void **state)
{
    struct fixture *fixture = *state;
    enum error error;

    lead(fixture);
    propose(fixture, "a");
    propose(fixture, "b");
    struct paxos_record kept = fixture->written[3];
    fixture->written[3] = fixture->written[4];
    fixture->written[4] = kept;
    paxos_free(recover(fixture, fixture->written_count, 0, &error));
    assert_int_equal(error, ERROR_CORRUPT);
}

static void recovery_refuses_a_decision_beyond_the_log(void **state)
{
    struct fixture *fixture = *state;
    enum error error;

    lead(fixture);
    paxos_free(recover(fixture, fixture->written_count, 2, &error));
    assert_int_equal(error, ERROR_CORRUPT);
}

static void recovery_refuses_a_checkpoint_of_another_history(void **state)
{
    struct fixture *fixture = *state;
    struct paxos *paxos = new_core();
    struct paxos_scalars scalars = {.epoch = 1};
    struct paxos_position position = {.slot = 1, .hash = {.low = 1, .high = 2}};
    struct failure failure = {0};

    lead(fixture);
    assert_int_equal(paxos_recover_start(paxos, &scalars, &position, &failure), ERROR_OK);
    for (size_t i = 0; i < fixture->written_count; i++)
        assert_int_equal(paxos_recover_record(paxos, &fixture->written[i], &failure), ERROR_OK);
    assert_int_equal(paxos_recover_end(paxos, &failure), ERROR_CORRUPT);
    assert_non_null(strstr(failure.text, "slot 1"));
    paxos_free(paxos);
}

static void recovery_refuses_a_journal_that_starts_after_the_checkpoint(void **state)
{
    struct paxos *paxos = new_core();
    struct paxos_scalars scalars = {.epoch = 1, .last = 10};
    struct paxos_position position = {.slot = 9};
    struct failure failure = {0};

    (void)state;
    assert_int_equal(paxos_recover_start(paxos, &scalars, &position, &failure), ERROR_CORRUPT);
    paxos_free(paxos);
}

static void recovery_resumes_from_a_checkpoint(void **state)
{
    struct fixture *fixture = *state;
    struct paxos *paxos = new_core();
    struct paxos_scalars scalars = {0};
    struct paxos_status status;
    struct failure failure = {0};
    paxos_slot from, to;

    lead(fixture);
    propose(fixture, "a");
    propose(fixture, "b");
    struct paxos_position position = {.slot = 2, .hash = paxos_entry(fixture->paxos, 2)->hash};
    assert_int_equal(paxos_recover_start(paxos, &scalars, &position, &failure), ERROR_OK);
    for (size_t i = 0; i < fixture->written_count; i++)
        assert_int_equal(paxos_recover_record(paxos, &fixture->written[i], &failure), ERROR_OK);
    assert_int_equal(paxos_recover_group(paxos, 3, &from, &to, &failure), ERROR_OK);
    assert_int_equal(from, 3);
    assert_int_equal(to, 3);
    paxos_recover_applied(paxos, 3);
    assert_int_equal(paxos_recover_end(paxos, &failure), ERROR_OK);
    paxos_status(paxos, &status);
    assert_int_equal(status.applied, 3);
    paxos_free(paxos);
}

static void later_sync_replaces_an_undecided_tail(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_status status;
    enum error error;

    lead(fixture);
    struct hash128 kept = fixture->written[2].entry.hash;
    propose(fixture, "a");
    propose(fixture, "b");
    struct paxos_record sync = {
        .type = RECORD_SYNC, .epoch = 1, .ballot = {9, 1}, .slot = 1, .hash = kept};
    keep(fixture, &sync, 1);
    struct paxos *paxos = recover(fixture, fixture->written_count, 1, &error);
    assert_int_equal(error, ERROR_OK);
    paxos_status(paxos, &status);
    assert_int_equal(status.last, 1);
    assert_int_equal(status.ballot.round, 9);
    paxos_free(paxos);
}

// Otherwise the leader waits for ever for another voter to take over, and proposes nothing.
static void only_voter_keeps_the_leadership_despite_spares(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_config config = {.node = 1,
                                  .initial_members = {.epoch = 1, .count = 1, .node = {1}},
                                  .spares = {.count = 1, .node = {2}},
                                  .heartbeat_us = 100000,
                                  .retransmit_us = 100000};

    paxos_free(fixture->paxos);
    fixture->paxos = paxos_new(&config);
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    while (fixture->output->record_count == 0) {
        fixture->now_us = fixture->output->deadline_us;
        step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    }
    persisted(fixture, 1);
    persisted(fixture, 2);
    applied(fixture, 1);
    step(fixture, (struct paxos_input){.type = PAXOS_TRANSFER});
    assert_int_equal(propose(fixture, "a"), 2);
}

// Delivers `entry` as slot 1, in a message from the leader of `ballot`.
static void receive(struct fixture *fixture, enum paxos_message_type type, struct ballot ballot,
                    const struct entry *entry)
{
    struct paxos_message message = {.type = (uint8_t)type,
                                    .epoch = 1,
                                    .from = ballot.node,
                                    .to = 1,
                                    .ballot = ballot,
                                    .entry_count = 1,
                                    .entries = entry};

    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
}

// Replaces the fixture's core with a new one that is one of three voters.
static void join_three(struct fixture *fixture)
{
    struct paxos_config config = {.node = 1,
                                  .initial_members = {.epoch = 1, .count = 3, .node = {1, 2, 3}},
                                  .heartbeat_us = 100000,
                                  .retransmit_us = 100000};

    paxos_free(fixture->paxos);
    fixture->paxos = paxos_new(&config);
    step(fixture, (struct paxos_input){.type = PAXOS_START});
}

// Otherwise a stale candidate can get this node's promise after a crash, and stop the cluster.
static void learned_entry_is_executed_only_after_its_ballot_is_promised(void **state)
{
    struct fixture *fixture = *state;
    struct blob *value = blob_new(0);
    struct entry entry = {
        .slot = 1, .epoch = 1, .origin = {5, 2}, .type = ENTRY_LEADER_START, .value = value};

    entry.hash = entry_hash(&entry);
    join_three(fixture);
    receive(fixture, MESSAGE_ACCEPT_SYNC, (struct ballot){5, 2}, &entry);
    persisted(fixture, 1);
    receive(fixture, MESSAGE_LEARN, (struct ballot){7, 3}, &entry);
    assert_int_equal(fixture->output->record_count, 1);
    assert_int_equal(fixture->output->records[0].type, RECORD_PROMISE);
    assert_int_equal(fixture->output->records[0].ballot.round, 7);
    assert_int_equal(fixture->output->apply_to, 0);
    persisted(fixture, 2);
    assert_int_equal(fixture->output->apply_to, 1);
    blob_unref(value);
}

// Makes the core learn from the leader of ballot 7.3 that slot 1 is decided. Returns the heartbeat
// round that began before that.
static uint64_t learn_one(struct fixture *fixture)
{
    struct blob *value = blob_new(0);
    struct entry entry = {
        .slot = 1, .epoch = 1, .origin = {5, 2}, .type = ENTRY_LEADER_START, .value = value};

    entry.hash = entry_hash(&entry);
    join_three(fixture);
    uint64_t round = fixture->output->messages[0].round;
    receive(fixture, MESSAGE_LEARN, (struct ballot){7, 3}, &entry);
    persisted(fixture, 1);
    blob_unref(value);
    return round;
}

static enum paxos_fault fault_after(struct fixture *fixture, struct paxos_message message)
{
    message.epoch = message.to = 1;
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    return fixture->output->fault;
}

// The log of ballot 7.3 may still be on its way to node 2. But a log of the later ballot 8.2 must
// contain slot 1 from the start.
static void node_stops_if_a_later_log_lacks_a_decided_slot(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message claim = {
        .type = MESSAGE_PREPARE_REQUEST, .from = 2, .promised = {8, 2}, .log_ballot = {7, 3}};

    learn_one(fixture);
    assert_int_equal(fault_after(fixture, claim), PAXOS_NO_FAULT);
    claim.log_ballot = (struct ballot){8, 2};
    claim.last = 1;
    assert_int_equal(fault_after(fixture, claim), PAXOS_NO_FAULT);
    claim.last = 0;
    assert_int_equal(fault_after(fixture, claim), PAXOS_OTHERS_FORGOT);
}

// A reply proves nothing if its heartbeat was sent before slot 1 was known to be decided.
static void follower_stops_if_its_leader_lacks_a_decided_slot(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message reply = {
        .type = MESSAGE_HEARTBEAT_REPLY, .from = 3, .ballot = {7, 3}, .log_ballot = {7, 3}};

    reply.round = learn_one(fixture);
    assert_int_equal(fault_after(fixture, reply), PAXOS_NO_FAULT);
    fixture->now_us += 1000000;
    step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    assert_int_equal(fixture->output->messages[0].type, MESSAGE_HEARTBEAT);
    reply.round = fixture->output->messages[0].round;
    assert_int_equal(fault_after(fixture, reply), PAXOS_OTHERS_FORGOT);
}

static void node_that_is_sent_entries_after_a_gap_reports_its_position(void **state)
{
    struct fixture *fixture = *state;
    struct blob *value = blob_new(0);
    const struct entry entry = {.slot = 4, .epoch = 1, .type = ENTRY_BATCH, .value = value};
    const struct paxos_message message = {.type = MESSAGE_LEARN,
                                          .epoch = 1,
                                          .from = 2,
                                          .to = 1,
                                          .ballot = {5, 2},
                                          .slot = 3,
                                          .entry_count = 1,
                                          .entries = &entry};

    join_three(fixture);
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    assert_int_equal(fixture->output->record_count, 0);
    assert_int_equal(fixture->output->message_count, 1);
    assert_int_equal(fixture->output->messages[0].type, MESSAGE_PREPARE_REQUEST);
    assert_int_equal(fixture->output->messages[0].to, 2);
    blob_unref(value);
}

// Makes the core one of three voters, and a candidate: the leader of ballot 5.2 asks it to take
// over.
static void campaign(struct fixture *fixture)
{
    struct paxos_message message = {
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = 2, .to = 1, .ballot = {5, 2}};

    join_three(fixture);
    step(fixture, (struct paxos_input){.type = PAXOS_MESSAGE, .message = &message});
    persisted(fixture, 1);
}

// A disk has lost data: one promise says that slot 3 is decided, but no log in the quorum contains
// it.
static void candidate_stops_when_a_decided_slot_is_missing(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message;
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    campaign(fixture);
    message = (struct paxos_message){
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}, .decided = 3};
    step(fixture, input);
    assert_int_equal(fixture->output->fault, PAXOS_DECIDED_MISSING);
}

// A leader that is shutting down hands over and promises with the best log, but exits before it
// sends its entries.
static void candidate_continues_if_the_node_with_the_best_log_is_gone(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message;
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    campaign(fixture);
    message = (struct paxos_message){.type = MESSAGE_PROMISE,
                                     .epoch = 1,
                                     .from = 2,
                                     .to = 1,
                                     .ballot = {1, 1},
                                     .log_ballot = {5, 2},
                                     .last = 3};
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_FETCH, 2));
    message = (struct paxos_message){
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 3, .to = 1, .ballot = {1, 1}};
    step(fixture, input);
    assert_int_equal(fixture->output->message_count, 0);
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_DOWN, .node = 3});
    assert_int_equal(fixture->output->record_count, 0);
    step(fixture, (struct paxos_input){.type = PAXOS_PEER_DOWN, .node = 2});
    assert_int_equal(fixture->output->records[0].type, RECORD_SYNC);
    assert_true(sends(fixture, MESSAGE_PREPARE, 2));
}

// The best log has a higher ballot than the candidate's, but no entry that the candidate lacks.
static void candidate_adopts_a_log_without_entries(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message;
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    campaign(fixture);
    message = (struct paxos_message){.type = MESSAGE_PROMISE,
                                     .epoch = 1,
                                     .from = 2,
                                     .to = 1,
                                     .ballot = {1, 1},
                                     .log_ballot = {5, 2}};
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_FETCH, 2));
    message = (struct paxos_message){
        .type = MESSAGE_ENTRIES, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    step(fixture, input);
    assert_int_equal(fixture->output->records[0].type, RECORD_SYNC);
    assert_int_equal(fixture->output->records[0].count, 0);
}

// The deposed leader learns a decision of a newer ballot. Its own ballot may have had another entry
// in that slot. A follower of the old ballot must not conclude that this other entry is decided.
static void deposed_leader_that_learned_more_does_not_claim_to_lead(void **state)
{
    struct fixture *fixture = *state;
    struct paxos_message message = {
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};
    struct blob *value = blob_new(0);
    struct entry entry = {
        .slot = 1, .epoch = 1, .origin = {2, 2}, .type = ENTRY_LEADER_START, .value = value};
    struct paxos_status status;

    entry.hash = entry_hash(&entry);
    join_three(fixture);
    step(fixture, input);
    persisted(fixture, 1);
    message = (struct paxos_message){
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 2, .to = 1, .ballot = {1, 1}};
    step(fixture, input);
    paxos_status(fixture->paxos, &status);
    assert_int_equal(status.role, PAXOS_LEADER);
    message = (struct paxos_message){
        .type = MESSAGE_PREPARE_REQUEST, .epoch = 1, .from = 2, .to = 1, .promised = {2, 2}};
    step(fixture, input);
    receive(fixture, MESSAGE_LEARN, (struct ballot){2, 2}, &entry);
    do {
        fixture->now_us = fixture->output->deadline_us;
        step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    } while (fixture->output->message_count == 0 ||
             fixture->output->messages[0].type != MESSAGE_HEARTBEAT);
    assert_int_equal(fixture->output->messages[0].decided, 1);
    assert_int_not_equal(
        ballot_compare(fixture->output->messages[0].ballot, fixture->output->messages[0].leader),
        0);
    blob_unref(value);
}

// ---- Large values -------------------------------------------------------------------------------

enum { LARGE_ENTRIES = 100, LARGE_BYTES = 256 << 10 };

// Fills `log` with the entries of ballot 5.2.
static void make_large_log(struct entry log[LARGE_ENTRIES + 1])
{
    struct blob *value = blob_new(LARGE_BYTES);

    memset(value->data, 'x', value->length);
    log[0] = (struct entry){0};
    for (paxos_slot slot = 1; slot <= LARGE_ENTRIES; slot++) {
        log[slot] = (struct entry){.slot = slot,
                                   .epoch = 1,
                                   .origin = {5, 2},
                                   .type = ENTRY_BATCH,
                                   .log_time_us = slot,
                                   .prev_hash = log[slot - 1].hash,
                                   .value = value};
        log[slot].hash = entry_hash(&log[slot]);
    }
}

// Node 1 of three takes the log up to `last` from node 2, one entry at a time, and then campaigns.
static void follow_and_campaign(struct fixture *fixture, const struct entry *log, paxos_slot last,
                                bool decides)
{
    struct paxos_message message;
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    join_three(fixture);
    for (paxos_slot slot = 1; slot <= last; slot++) {
        message = (struct paxos_message){.type = slot == 1 ? MESSAGE_ACCEPT_SYNC : MESSAGE_ACCEPT,
                                         .epoch = 1,
                                         .from = 2,
                                         .to = 1,
                                         .ballot = {5, 2},
                                         .slot = slot - 1,
                                         .hash = log[slot - 1].hash,
                                         .decided = decides ? slot - 1 : 0,
                                         .entry_count = 1,
                                         .entries = &log[slot]};
        step(fixture, input);
        persisted(fixture, fixture->output->persist_sequence);
    }
    message = (struct paxos_message){
        .type = MESSAGE_TRANSFER, .epoch = 1, .from = 2, .to = 1, .ballot = {5, 2}};
    step(fixture, input);
    persisted(fixture, fixture->output->persist_sequence);
}

static const struct entry *entry_of(const void *paxos, paxos_slot slot)
{
    return paxos_entry(paxos, slot);
}

static void assert_frames_fit(const struct fixture *fixture)
{
    struct buffer frame = {0};

    assert_true(fixture->output->message_count > 0);
    for (size_t i = 0; i < fixture->output->message_count; i++) {
        buffer_clear(&frame);
        paxos_message_encode(&frame, &fixture->output->messages[i], entry_of, fixture->paxos);
        assert_true(frame.length < PEER_FRAME_MAX);
    }
    buffer_deinit(&frame);
}

// The node executes slowly, so it holds more entries than fit into a frame when node 3 needs all of
// them.
static void messages_that_cannot_be_split_never_exceed_a_frame(void **state)
{
    struct fixture *fixture = *state;
    struct entry log[LARGE_ENTRIES + 1];
    struct paxos_message message = {
        .type = MESSAGE_PROMISE, .epoch = 1, .from = 3, .to = 1, .ballot = {6, 1}};
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    make_large_log(log);
    follow_and_campaign(fixture, log, LARGE_ENTRIES, true);
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_LEARN, 3));
    assert_frames_fit(fixture);
    message.type = MESSAGE_PREPARE;
    message.ballot = (struct ballot){7, 3};
    step(fixture, input);
    persisted(fixture, fixture->output->persist_sequence);
    message.type = MESSAGE_FETCH;
    message.slot = 1;
    message.last = LARGE_ENTRIES;
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_NACK, 3));
    blob_unref(log[1].value);
}

static void candidate_withdraws_if_its_log_is_too_large_to_send(void **state)
{
    enum { OWN = 30, ALL = 60 };
    struct fixture *fixture = *state;
    struct entry log[LARGE_ENTRIES + 1];
    struct paxos_message message;
    struct paxos_input input = {.type = PAXOS_MESSAGE, .message = &message};

    make_large_log(log);
    follow_and_campaign(fixture, log, OWN, false);
    message = (struct paxos_message){.type = MESSAGE_PROMISE,
                                     .epoch = 1,
                                     .from = 3,
                                     .to = 1,
                                     .ballot = {6, 1},
                                     .log_ballot = {5, 2},
                                     .last = ALL,
                                     .hash = log[ALL].hash};
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_FETCH, 3));
    message = (struct paxos_message){.type = MESSAGE_ENTRIES,
                                     .epoch = 1,
                                     .from = 3,
                                     .to = 1,
                                     .ballot = {6, 1},
                                     .slot = OWN,
                                     .hash = log[OWN].hash,
                                     .entry_count = ALL - OWN,
                                     .entries = &log[OWN + 1]};
    step(fixture, input);
    assert_true(sends(fixture, MESSAGE_TRANSFER, 3));
    blob_unref(log[1].value);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(start_promises_before_anything_else),
        TEST(leader_writes_sync_and_first_entry_as_one_unit),
        TEST(nothing_is_executed_before_it_is_durable),
        TEST(one_completion_covers_all_earlier_records),
        TEST(proposals_are_refused_before_leading),
        TEST(full_window_refuses_until_something_is_executed),
        TEST(large_values_wait_for_each_other),
        TEST(log_time_follows_the_clock_and_always_increases),
        TEST(wall_time_of_entries_is_at_most_a_minute_ahead_of_the_clock),
        TEST(recovery_executes_only_what_was_known_decided),
        TEST(recovered_node_leads_in_a_higher_ballot_and_finishes_the_tail),
        TEST(recovery_refuses_a_gap),
        TEST(recovery_refuses_a_decision_beyond_the_log),
        TEST(recovery_refuses_a_checkpoint_of_another_history),
        TEST(recovery_refuses_a_journal_that_starts_after_the_checkpoint),
        TEST(recovery_resumes_from_a_checkpoint),
        TEST(later_sync_replaces_an_undecided_tail),
        TEST(only_voter_keeps_the_leadership_despite_spares),
        TEST(node_that_is_sent_entries_after_a_gap_reports_its_position),
        TEST(node_stops_if_a_later_log_lacks_a_decided_slot),
        TEST(follower_stops_if_its_leader_lacks_a_decided_slot),
        TEST(learned_entry_is_executed_only_after_its_ballot_is_promised),
        TEST(deposed_leader_that_learned_more_does_not_claim_to_lead),
        TEST(candidate_stops_when_a_decided_slot_is_missing),
        TEST(candidate_continues_if_the_node_with_the_best_log_is_gone),
        TEST(candidate_adopts_a_log_without_entries),
        TEST(messages_that_cannot_be_split_never_exceed_a_frame),
        TEST(candidate_withdraws_if_its_log_is_too_large_to_send),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
