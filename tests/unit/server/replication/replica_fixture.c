// SPDX-License-Identifier: Apache-2.0
// The driver of a single node, with fake ports: see the header.
#include "tests/unit/server/replication/replica_fixture.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "server/replication/forward.h"

uint64_t draw(struct fixture *fixture, uint64_t below)
{
    fixture->seed = fixture->seed * 6364136223846793005u + 1442695040888963407u;
    return (fixture->seed >> 33) % below;
}

void persist(void *context, const struct paxos_output *output)
{
    struct fixture *fixture = context;

    assert_true(fixture->persist_count - fixture->persist_first < QUEUE);
    fixture->persists[fixture->persist_count++ % QUEUE] = output->persist_sequence;
}

void apply(void *context, const struct entry *entry)
{
    struct fixture *fixture = context;

    assert_true(fixture->apply_count - fixture->apply_first < QUEUE);
    struct entry *kept = &fixture->applies[fixture->apply_count++ % QUEUE];
    *kept = *entry;
    blob_ref(kept->value);
}

void complete(struct submission *submission, enum error error, struct blob *result)
{
    struct test_submission *test = (struct test_submission *)submission;

    test->answers++;
    test->error = error;
    assert_true((error == ERROR_OK) == (result != NULL));
    if (result != NULL)
        assert_memory_equal(result->data, submission->command->data, submission->command->length);
    blob_unref(result);
}

// Executes a batch: the result of a command is the command itself.
static void execute(struct fixture *fixture, const struct entry *entry)
{
    struct reader parts;
    struct batch_part part;
    const uint8_t *command;
    size_t length;

    assert_int_equal(entry->slot, fixture->executed + 1);
    fixture->executed = entry->slot;
    if (entry->type != ENTRY_BATCH)
        return;
    assert_int_equal(batch_open(entry->value->data, entry->value->length, &parts), ERROR_OK);
    while (batch_next_part(&parts, &part) == ERROR_OK) {
        if (part.origin.node != NODE) {
            fixture->of_others += part.count;
            continue;
        }
        for (uint32_t i = 0; i < part.count; i++, part.origin.sequence++) {
            assert_int_equal(batch_next_command(&part, &command, &length), ERROR_OK);
            assert_int_equal(part.origin.sequence, fixture->next_sequence++);
            struct blob *result = blob_copy(command, length);
            replica_result(fixture->replica, &part.origin, result, 0);
            blob_unref(result);
        }
    }
}

void finish_some_persists(struct fixture *fixture)
{
    size_t queued = fixture->persist_count - fixture->persist_first;

    if (queued == 0)
        return;
    fixture->persist_first += 1 + draw(fixture, queued);
    replica_persisted(fixture->replica, fixture->persists[(fixture->persist_first - 1) % QUEUE],
                      fixture->now);
}

void finish_some_applies(struct fixture *fixture)
{
    size_t queued = fixture->apply_count - fixture->apply_first;

    if (queued == 0)
        return;
    for (size_t run = 1 + draw(fixture, queued); run > 0; run--) {
        struct entry *entry = &fixture->applies[fixture->apply_first++ % QUEUE];
        execute(fixture, entry);
        blob_unref(entry->value);
    }
    replica_applied(fixture->replica, fixture->executed, fixture->now);
}

void turn(struct fixture *fixture)
{
    fixture->now.monotonic_ns += 1000 * draw(fixture, 1000);
    if (draw(fixture, 3) == 0)
        finish_some_persists(fixture);
    if (draw(fixture, 5) == 0)
        finish_some_applies(fixture);
    replica_run(fixture->replica, fixture->now);
}

int setup(void **state)
{
    struct fixture *fixture = memory_zalloc(sizeof *fixture);
    struct paxos_config config = {.node = NODE,
                                  .initial_members = {.epoch = 1, .count = 1, .node = {NODE}},
                                  .heartbeat_us = 100000};
    struct identity identity = {.node = NODE, .boot_count = 4};
    struct replica_settings settings = {.seed = 1, .round_us = ROUND_NS / 1000};
    struct replica_ports ports = {.context = fixture, .persist = persist, .apply = apply};

    fixture->replica = replica_new(paxos_new(&config), &identity, &settings, &ports);
    *state = fixture;
    return 0;
}

int teardown(void **state)
{
    struct fixture *fixture = *state;

    while (fixture->apply_first < fixture->apply_count)
        blob_unref(fixture->applies[fixture->apply_first++ % QUEUE].value);
    replica_free(fixture->replica);
    free(fixture);
    return 0;
}

void init_submission(struct test_submission *test, size_t number, size_t length)
{
    *test = (struct test_submission){.submission = {.command = blob_new(length),
                                                    .deadline_ns = UINT64_MAX,
                                                    .complete = complete}};
    memset(test->submission.command->data, (int)number, length);
}

void become_leader(struct fixture *fixture)
{
    replica_start(fixture->replica, fixture->now);
    while (fixture->executed < 1) {
        finish_some_persists(fixture);
        finish_some_applies(fixture);
    }
}

void submit_and_run(struct fixture *fixture, struct test_submission *test, size_t length)
{
    init_submission(test, 1, length);
    replica_submit(fixture->replica, &test->submission);
    replica_run(fixture->replica, fixture->now);
}

size_t proposed(const struct fixture *fixture)
{
    return fixture->persist_count - fixture->persist_first;
}

void settle(struct fixture *fixture, struct test_submission *tests, size_t count)
{
    while (replica_outstanding(fixture->replica) > 0)
        turn(fixture);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(tests[i].error, ERROR_OK);
        blob_unref(tests[i].submission.command);
    }
}

void receive_forwarded_of(struct fixture *fixture, uint16_t node, uint64_t sequence, size_t length)
{
    struct origin origin = {.node = node, .boot = 1, .sequence = sequence};
    struct command header = {.op_count = 1, .requester.kind = REQUESTER_OPEN};
    struct buffer frame = {0}, command = {0};
    struct paxos_status status;
    struct blob *data = blob_new(length);

    memset(data->data, 'x', length);
    struct op op = {
        .type = OP_PUT, .path = "/x", .path_length = 2, .data = data->data, .data_length = length};
    command_encode_begin(&command, &header);
    command_encode_op(&command, &op);
    status = *replica_status(fixture->replica);
    forward_begin(&frame, status.ballot);
    batch_begin(&frame, FORMAT_FIRST);
    batch_begin_part(&frame, &origin, 1);
    batch_add_command(&frame, command.data, command.length);
    forward_end(&frame);
    replica_receive(fixture->replica, node, frame.data, frame.length, fixture->now);
    blob_unref(data);
    buffer_deinit(&command);
    buffer_deinit(&frame);
}

void receive_forwarded(struct fixture *fixture, uint64_t sequence, size_t length)
{
    receive_forwarded_of(fixture, OTHER, sequence, length);
}
