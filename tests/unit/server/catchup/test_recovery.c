// SPDX-License-Identifier: Apache-2.0
// Recovery from a data directory. What a healthy node wrote is accepted. The damage in these tests
// is either skipped without loss or refused.
#include "server/catchup/recovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/memory.h"
#include "storage/command/command.h"
#include "storage/durable/identity.h"
#include "storage/view/view.h"
#include "tests/lib/disk_fake.h"
#include "tests/lib/scratch.h"
#include "tests/unit/cmocka_test.h"

enum { MAP_BYTES = 16 << 20, GROUP_SLOTS = 500, GROUPS = 6 };

struct fixture {
    struct disk *disk;
    struct identity identity;
    char directory[SCRATCH_PATH_MAX];
    struct state *state;
    struct recovery_result recovered;
    struct failure failure;
    struct paxos_output output;
    struct paxos_record group[GROUP_SLOTS];
    uint64_t now_us;
};

static enum error start_node(struct fixture *fixture)
{
    struct failure *failure = &fixture->failure;

    assert_int_equal(identity_boot(fixture->disk, 0, &fixture->identity, failure), ERROR_OK);
    struct recovery_settings settings = {
        .config = {.initial_members = {.epoch = 1, .count = 1, .node = {fixture->identity.node}}}};
    assert_int_equal(state_open(fixture->directory, MAP_BYTES, &fixture->state, failure), ERROR_OK);
    return recovery_run(fixture->disk, &fixture->identity, &settings, fixture->state,
                        &fixture->recovered, failure);
}

static void stop_node(struct fixture *fixture)
{
    journal_close(fixture->recovered.journal);
    paxos_free(fixture->recovered.paxos);
    state_close(fixture->state);
    fixture->recovered = (struct recovery_result){0};
    fixture->state = NULL;
}

static int setup(void **context)
{
    struct fixture *fixture = memory_zalloc(sizeof *fixture);

    log_set_level(LOG_ERROR);
    scratch_make(fixture->directory);
    fixture->disk = disk_fake_new();
    assert_int_equal(identity_format(fixture->disk, 1, &fixture->identity, &fixture->failure),
                     ERROR_OK);
    *context = fixture;
    return 0;
}

static int teardown(void **context)
{
    struct fixture *fixture = *context;

    stop_node(fixture);
    rmdir(fixture->directory);
    disk_fake_free(fixture->disk);
    free(fixture);
    return 0;
}

static void step(struct fixture *fixture, struct paxos_input input)
{
    input.now_us = ++fixture->now_us;
    paxos_step(fixture->recovered.paxos, &input, &fixture->output);
}

// Writes the output's records to the journal, and returns their persist sequence.
static uint64_t persist(struct fixture *fixture)
{
    const struct paxos_output *output = &fixture->output;

    assert_int_equal(journal_append(fixture->recovered.journal, output->records,
                                    output->record_count, &output->scalars),
                     ERROR_OK);
    return output->persist_sequence;
}

static void persisted(struct fixture *fixture, uint64_t sequence)
{
    step(fixture, (struct paxos_input){.type = PAXOS_PERSISTED, .persist_sequence = sequence});
    paxos_slot to = fixture->output.apply_to;
    if (to > 0)
        step(fixture, (struct paxos_input){.type = PAXOS_APPLIED, .slot = to});
}

static void lead(struct fixture *fixture)
{
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    uint64_t promise = persist(fixture);
    step(fixture, (struct paxos_input){.type = PAXOS_PERSISTED, .persist_sequence = promise});
    persisted(fixture, persist(fixture));
}

// Proposes one group of empty batches while the previous flush is still in progress. The caller
// reports that flush as durable afterwards.
static uint64_t propose_group(struct fixture *fixture, struct paxos_scalars *scalars)
{
    struct buffer bytes = {0};

    batch_begin(&bytes, FORMAT_FIRST);
    struct blob *value = blob_copy(bytes.data, bytes.length);
    for (size_t i = 0; i < GROUP_SLOTS; i++) {
        step(fixture, (struct paxos_input){.type = PAXOS_PROPOSE, .value = value});
        assert_false(fixture->output.refused);
        if (i == 0)
            *scalars = fixture->output.scalars;
        scalars->decided = fixture->output.scalars.decided;
        fixture->group[i] = fixture->output.records[0];
        blob_ref(fixture->group[i].entry.value);
    }
    blob_unref(value);
    buffer_deinit(&bytes);
    return fixture->output.persist_sequence;
}

static void flush_group(struct fixture *fixture, const struct paxos_scalars *scalars)
{
    assert_int_equal(
        journal_append(fixture->recovered.journal, fixture->group, GROUP_SLOTS, scalars), ERROR_OK);
    for (size_t i = 0; i < GROUP_SLOTS; i++)
        blob_unref(fixture->group[i].entry.value);
}

// Two groups are in flight at any time, so the decided marks lag by two groups. More slots than the
// window holds then lie between one mark and the end of the next group.
static void accepts_groups_whose_marks_lag_by_more_than_a_window(void **context)
{
    struct fixture *fixture = *context;
    struct paxos_scalars scalars;
    struct paxos_status status;
    uint64_t before = 0;

    assert_int_equal(start_node(fixture), ERROR_OK);
    lead(fixture);
    for (unsigned i = 0; i < GROUPS; i++) {
        uint64_t sequence = propose_group(fixture, &scalars);
        if (before > 0)
            persisted(fixture, before);
        flush_group(fixture, &scalars);
        before = sequence;
    }
    persisted(fixture, before);
    paxos_status(fixture->recovered.paxos, &status);
    stop_node(fixture);
    if (start_node(fixture) != ERROR_OK)
        fail_msg("%s", fixture->failure.text);
    paxos_slot last = status.last;
    paxos_status(fixture->recovered.paxos, &status);
    assert_int_equal(status.last, last);
    assert_true(last - status.applied <= PAXOS_WINDOW);
    lead(fixture);
}

static struct paxos_members members_of_state(struct fixture *fixture)
{
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    struct paxos_members members = view_position(view)->members;
    view_close(view);
    return members;
}

// The first record of an epoch shows that the previous epoch is over.
static void current_voters_are_known_after_a_restart(void **context)
{
    struct fixture *fixture = *context;
    struct paxos_change change = {.members = {.count = 3, .node = {1, 8, 9}}};
    struct paxos_status status;

    assert_int_equal(start_node(fixture), ERROR_OK);
    lead(fixture);
    paxos_status(fixture->recovered.paxos, &status);
    assert_int_equal(status.members.count, 1);
    change.slot = status.last;
    step(fixture, (struct paxos_input){.type = PAXOS_CHANGE, .change = &change});
    assert_false(fixture->output.refused);
    persisted(fixture, persist(fixture));
    while (fixture->output.record_count == 0) {
        fixture->now_us += 1000;
        step(fixture, (struct paxos_input){.type = PAXOS_TICK});
    }
    persist(fixture);
    stop_node(fixture);
    if (start_node(fixture) != ERROR_OK)
        fail_msg("%s", fixture->failure.text);
    paxos_status(fixture->recovered.paxos, &status);
    assert_int_equal(status.members.epoch, 2);
    assert_int_equal(status.members.count, 3);
    assert_int_equal(status.members.node[2], 9);
    struct paxos_members members = members_of_state(fixture);
    assert_int_equal(members.epoch, 2);
    assert_memory_equal(members.node, status.members.node, sizeof members.node);
}

static void log_in_an_unknown_format_is_refused_with_the_reason(void **context)
{
    struct fixture *fixture = *context;
    struct buffer bytes = {0};

    assert_int_equal(start_node(fixture), ERROR_OK);
    lead(fixture);
    buffer_u32(&bytes, FORMAT_NEWEST + 1);
    struct blob *value = blob_copy(bytes.data, bytes.length);
    step(fixture, (struct paxos_input){.type = PAXOS_PROPOSE, .value = value});
    persist(fixture);
    blob_unref(value);
    buffer_deinit(&bytes);
    stop_node(fixture);
    assert_int_equal(start_node(fixture), ERROR_FOREIGN);
    assert_non_null(strstr(fixture->failure.text, "has format version"));
}

// Executes the first slot, and writes a checkpoint of the result as if another node had sent it.
static struct paxos_install receive_checkpoint(struct fixture *fixture)
{
    struct entry entry = {.slot = 1, .epoch = 1, .origin = {1, 2}, .type = ENTRY_LEADER_START};
    struct identity giver = fixture->identity;
    struct checkpoint_info info;
    struct view *view;

    entry.value = blob_new(0);
    entry.hash = entry_hash(&entry);
    assert_int_equal(state_begin(fixture->state), ERROR_OK);
    assert_int_equal(state_execute(fixture->state, &entry, NULL, NULL), ERROR_OK);
    assert_int_equal(state_commit(fixture->state), ERROR_OK);
    blob_unref(entry.value);
    giver.incarnation[0] ^= 1;
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(checkpoint_write(fixture->disk, &giver, view, NULL, NULL, &info), ERROR_OK);
    view_close(view);
    return (struct paxos_install){.position = {.slot = info.position.applied,
                                               .hash = info.position.hash,
                                               .members = info.position.members},
                                  .ballot = entry.origin};
}

static void damage_after_a_received_checkpoint_is_reported(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(start_node(fixture), ERROR_OK);
    struct paxos_install install = receive_checkpoint(fixture);
    step(fixture, (struct paxos_input){.type = PAXOS_INSTALL, .install = &install});
    assert_false(fixture->output.refused);
    uint64_t installed = persist(fixture);
    step(fixture, (struct paxos_input){.type = PAXOS_PERSISTED, .persist_sequence = installed});
    step(fixture, (struct paxos_input){.type = PAXOS_START});
    persist(fixture);
    stop_node(fixture);
    disk_fake_flip(fixture->disk, "journal/0000000000000001", 2 * JOURNAL_ALIGNMENT + 100, 0);
    assert_int_equal(start_node(fixture), ERROR_CORRUPT);
    if (strstr(fixture->failure.text, "the checksum of a sector") == NULL)
        fail_msg("%s", fixture->failure.text);
}

// ---- One unreadable block ----------------------------------------------------------------------

enum { SMALL_GROUPS = 5 };

// Writes SMALL_GROUPS groups of one entry each.
static void write_entries(struct fixture *fixture)
{
    struct buffer bytes = {0};

    batch_begin(&bytes, FORMAT_FIRST);
    struct blob *value = blob_copy(bytes.data, bytes.length);
    for (size_t i = 0; i < SMALL_GROUPS; i++) {
        step(fixture, (struct paxos_input){.type = PAXOS_PROPOSE, .value = value});
        persisted(fixture, persist(fixture));
    }
    blob_unref(value);
    buffer_deinit(&bytes);
}

static void keep_checkpoint(struct fixture *fixture)
{
    struct checkpoint_info info;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(checkpoint_write(fixture->disk, &fixture->identity, view, NULL, NULL, &info),
                     ERROR_OK);
    view_close(view);
}

// Writes two checkpoints, with groups before, between and after them. Returns the last slot of the
// log.
static paxos_slot live_for_long(struct fixture *fixture)
{
    struct paxos_status status;

    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(start_node(fixture), ERROR_OK);
        lead(fixture);
        write_entries(fixture);
        stop_node(fixture);
        assert_int_equal(start_node(fixture), ERROR_OK);
        keep_checkpoint(fixture);
        lead(fixture);
        write_entries(fixture);
        paxos_status(fixture->recovered.paxos, &status);
        stop_node(fixture);
    }
    return status.last;
}

// Starts on a copy of the disk in which file `name` is unreadable at `offset`. Returns whether the
// node starts. If so, asserts that it has all slots up to `last`.
static bool starts_without(struct fixture *fixture, const char *name, uint64_t offset,
                           paxos_slot last)
{
    struct disk *whole = fixture->disk;
    struct paxos_status status;

    fixture->disk = disk_fake_clone(whole);
    disk_fake_spoil(fixture->disk, name, offset);
    enum error error = start_node(fixture);
    if (error == ERROR_OK) {
        paxos_status(fixture->recovered.paxos, &status);
        assert_int_equal(status.last, last);
    } else {
        assert_int_equal(error, ERROR_CORRUPT);
        assert_non_null(strstr(fixture->failure.text, name));
    }
    stop_node(fixture);
    disk_fake_free(fixture->disk);
    fixture->disk = whole;
    return error == ERROR_OK;
}

struct names {
    char name[4][64];
    size_t count;
};

static void note_checkpoint(void *context, const char *name)
{
    struct names *names = context;

    assert_true(names->count < 4);
    snprintf(names->name[names->count++], sizeof names->name[0], "checkpoint/%s", name);
}

static void unreadable_block_in_a_redundant_file_loses_nothing(void **context)
{
    static const char *const identities[] = {"identity", "identity.copy"};
    struct fixture *fixture = *context;
    struct names checkpoints = {0};

    paxos_slot last = live_for_long(fixture);
    for (size_t i = 0; i < 2; i++)
        for (uint64_t at = 0; at < 8192; at += 4096)
            assert_true(starts_without(fixture, identities[i], at, last));
    assert_int_equal(
        fixture->disk->operations->list(fixture->disk, "checkpoint", note_checkpoint, &checkpoints),
        ERROR_OK);
    assert_int_equal(checkpoints.count, 2);
    for (size_t i = 0; i < checkpoints.count; i++)
        assert_true(starts_without(fixture, checkpoints.name[i], 0, last));
}

// Only blocks that the newest checkpoint does not cover are needed: the groups after it, and the
// block where the next group would start.
static void unreadable_journal_is_refused_only_after_the_newest_checkpoint(void **context)
{
    const char name[] = "journal/0000000000000001";
    struct fixture *fixture = *context;
    struct buffer content = {0};
    unsigned refused = 0, at = 0;

    paxos_slot last = live_for_long(fixture);
    disk_fake_read(fixture->disk, name, &content);
    uint64_t end = JOURNAL_ALIGNMENT; // after the header
    while (content.data[end] != 0 || content.data[end + 1] != 0)
        end += JOURNAL_ALIGNMENT;
    buffer_deinit(&content);
    for (uint64_t offset = 0; offset <= end + JOURNAL_ALIGNMENT; offset += JOURNAL_ALIGNMENT) {
        bool starts = starts_without(fixture, name, offset, last);
        if (!starts && refused++ == 0)
            at = (unsigned)(offset / JOURNAL_ALIGNMENT);
        // Every block from the first needed one to the end is needed.
        assert_int_equal(starts, refused == 0 || offset > end);
    }
    assert_true(refused > 0 && refused <= SMALL_GROUPS + 4);
    assert_int_equal(at + refused - 1, end / JOURNAL_ALIGNMENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(accepts_groups_whose_marks_lag_by_more_than_a_window, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(current_voters_are_known_after_a_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(log_in_an_unknown_format_is_refused_with_the_reason, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(damage_after_a_received_checkpoint_is_reported, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(unreadable_block_in_a_redundant_file_loses_nothing, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            unreadable_journal_is_refused_only_after_the_newest_checkpoint, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
