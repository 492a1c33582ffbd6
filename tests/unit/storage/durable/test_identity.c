// SPDX-License-Identifier: Apache-2.0
// The identity file: it is formatted once, counts every boot, and survives crashes and one damaged
// copy.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/log.h"
#include "storage/durable/identity.h"
#include "tests/lib/disk_fake.h"

enum { COPY_BYTES = 4096 };

struct context {
    struct disk *disk;
    struct identity formatted;
    struct failure failure;
};

static int setup(void **state)
{
    struct context *context = test_calloc(1, sizeof *context);

    context->disk = disk_fake_new();
    assert_int_equal(identity_format(context->disk, 7, &context->formatted, &context->failure),
                     ERROR_OK);
    *state = context;
    return 0;
}

static int teardown(void **state)
{
    struct context *context = *state;

    disk_fake_free(context->disk);
    test_free(context);
    return 0;
}

static uint64_t boot(struct context *context)
{
    struct identity identity;
    enum error error = identity_boot(context->disk, 0, &identity, &context->failure);

    if (error != ERROR_OK)
        fail_msg("%s", context->failure.text);
    assert_memory_equal(identity.cluster, context->formatted.cluster, sizeof identity.cluster);
    assert_memory_equal(identity.incarnation, context->formatted.incarnation,
                        sizeof identity.incarnation);
    assert_int_equal(identity.node, 7);
    return identity.boot_count;
}

static void assert_boot_fails(struct context *context, uint16_t node, enum error expected,
                              const char *sentence)
{
    struct identity identity;

    assert_int_equal(identity_boot(context->disk, node, &identity, &context->failure), expected);
    if (strstr(context->failure.text, sentence) == NULL)
        fail_msg("\"%s\" does not contain \"%s\"", context->failure.text, sentence);
}

// Removes "identity.copy", so that a test sees only the contents of the first file.
static void drop_second_file(struct context *context)
{
    assert_int_equal(context->disk->operations->remove(context->disk, "identity.copy"), ERROR_OK);
}

static void every_boot_is_counted(void **state)
{
    struct context *context = *state;

    assert_int_equal(context->formatted.boot_count, 0);
    for (uint64_t i = 1; i <= 5; i++)
        assert_int_equal(boot(context), i);
}

static void journal_note_persists_and_does_not_count_as_a_boot(void **state)
{
    struct context *context = *state;
    struct identity identity;

    assert_int_equal(identity_boot(context->disk, 0, &identity, &context->failure), ERROR_OK);
    assert_false(identity.journal_made);
    assert_int_equal(identity_note_journal(context->disk, &identity, &context->failure), ERROR_OK);
    assert_true(identity.journal_made);
    assert_int_equal(identity_boot(context->disk, 0, &identity, &context->failure), ERROR_OK);
    assert_true(identity.journal_made);
    assert_int_equal(identity.boot_count, 2);
}

static void each_formatted_directory_gets_its_own_incarnation(void **state)
{
    struct context *context = *state;
    struct disk *other = disk_fake_new();
    struct identity identity;

    assert_int_equal(identity_format(other, 7, &identity, &context->failure), ERROR_OK);
    assert_memory_not_equal(identity.incarnation, context->formatted.incarnation,
                            sizeof identity.incarnation);
    disk_fake_free(other);
}

// ---- Members -----------------------------------------------------------------------------------

[[gnu::nonstring]] static const uint8_t cluster_id[16] = "a cluster of two";

static struct identity booted(struct context *context)
{
    struct identity identity;

    assert_int_equal(identity_boot(context->disk, 7, &identity, &context->failure), ERROR_OK);
    return identity;
}

// Creates a cluster of nodes 7 and 9.
static struct identity bootstrapped(struct context *context)
{
    struct identity identity = booted(context);
    struct cluster_member members[2] = {{.node = 7}, {.node = 9, .incarnation = "another disk"}};

    memcpy(members[0].incarnation, identity.incarnation, sizeof identity.incarnation);
    assert_int_equal(
        identity_bootstrap(context->disk, &identity, cluster_id, members, 2, &context->failure),
        ERROR_OK);
    return identity;
}

static void members_are_known_after_the_cluster_is_created(void **state)
{
    struct context *context = *state;

    assert_int_equal(booted(context).member_count, 0);
    bootstrapped(context);
    struct identity identity = booted(context);
    assert_memory_equal(identity.cluster, cluster_id, sizeof cluster_id);
    assert_int_equal(identity.member_count, 2);
    assert_string_equal((const char *)identity_member(&identity, 9)->incarnation, "another disk");
    assert_null(identity_member(&identity, 8));
}

// After the loss of a disk, the new node is admitted under another number than --peers gives it.
static void joining_node_keeps_the_number_it_was_given(void **state)
{
    struct context *context = *state;
    struct identity identity = booted(context);
    struct cluster_member members[2] = {{.node = 9}, {.node = 12}};

    identity.node = 12;
    memcpy(members[1].incarnation, identity.incarnation, sizeof identity.incarnation);
    assert_int_equal(identity_join(context->disk, &identity, cluster_id, &members[0].node, 1,
                                   members, 2, &context->failure),
                     ERROR_OK);
    assert_int_equal(booted(context).node, 12); // although booted() passes 7
    disk_fake_flip(context->disk, "identity", 100, 0);
    assert_int_equal(booted(context).node, 12);
}

static void initial_members_are_stored_in_both_copies(void **state)
{
    struct context *context = *state;

    bootstrapped(context);
    disk_fake_flip(context->disk, "identity", 100, 0);
    assert_int_equal(booted(context).member_count, 2);
    disk_fake_flip(context->disk, "identity", COPY_BYTES + 100, 0);
    assert_int_equal(booted(context).member_count, 2);
}

// Meets node 9 at `boot_count`. Its runs from `branch` on belong to the history numbered `line`,
// and earlier runs to history 1.
static enum error meet(struct context *context, struct identity *identity, uint64_t boot_count,
                       uint64_t line, uint64_t branch)
{
    struct node_met met = {.node = 9, .incarnation = "another disk", .boot = boot_count};

    for (uint64_t i = boot_count < 15 ? 0 : boot_count - 15; i <= boot_count; i++)
        met.runs.of[i % PAXOS_RUNS_KEPT] = i < branch ? 1000 + i : 1000 * line + i;
    return identity_meet(context->disk, identity, &met, &context->failure);
}

static void rolled_back_member_is_refused_however_often_it_starts(void **state)
{
    struct context *context = *state;
    struct identity identity = bootstrapped(context);

    assert_int_equal(meet(context, &identity, 3, 1, 0), ERROR_OK);
    assert_int_equal(meet(context, &identity, 3, 1, 0), ERROR_OK);
    identity = booted(context);
    // A copy of the directory, made after boot 1, is started again and again.
    for (uint64_t boot_count = 2; boot_count < 3 + PAXOS_RUNS_KEPT; boot_count++) {
        assert_int_equal(meet(context, &identity, boot_count, 2, 2), ERROR_FOREIGN);
        assert_non_null(strstr(context->failure.text, "older copy"));
    }
    assert_int_equal(meet(context, &identity, 4, 1, 0), ERROR_OK);
}

// An earlier run is not an older copy of the directory, even if it is seen after a later run.
static void earlier_run_of_the_same_directory_is_recognized(void **state)
{
    struct node_met newest = {.node = 9, .boot = 20}, met = {.node = 9, .boot = 18};

    (void)state;
    newest.runs.of[18 % PAXOS_RUNS_KEPT] = met.runs.of[18 % PAXOS_RUNS_KEPT] = 7;
    assert_true(identity_ran_before(&met, &newest));
    assert_false(identity_ran_before(&newest, &met));
    assert_false(identity_ran_before(&newest, &newest));
    met.runs.of[18 % PAXOS_RUNS_KEPT] = 8; // a copy made after run 17, started again
    assert_false(identity_ran_before(&met, &newest));
    met = newest;
    met.boot = 20 - PAXOS_RUNS_KEPT; // too old: its run is no longer recorded
    assert_false(identity_ran_before(&met, &newest));
    met = (struct node_met){.node = 9, .incarnation = "another disk", .boot = 19};
    assert_false(identity_ran_before(&met, &newest));
}

static void member_that_was_away_for_many_runs_is_accepted(void **state)
{
    struct context *context = *state;
    struct identity identity = bootstrapped(context);

    assert_int_equal(meet(context, &identity, 3, 1, 0), ERROR_OK);
    assert_int_equal(meet(context, &identity, 3 + PAXOS_RUNS_KEPT, 1, 0), ERROR_OK);
}

static void runs_are_remembered_and_differ(void **state)
{
    struct context *context = *state;
    struct identity first = booted(context), second = booted(context);

    assert_int_equal(second.boot_count, first.boot_count + 1);
    assert_int_equal(second.runs.of[first.boot_count % PAXOS_RUNS_KEPT],
                     first.runs.of[first.boot_count % PAXOS_RUNS_KEPT]);
    assert_int_not_equal(second.runs.of[second.boot_count % PAXOS_RUNS_KEPT],
                         first.runs.of[first.boot_count % PAXOS_RUNS_KEPT]);
}

static void unknown_peer_and_member_with_a_new_disk_are_refused(void **state)
{
    struct context *context = *state;
    struct identity identity = bootstrapped(context);
    struct node_met met = {.node = 8, .boot = 1};

    assert_int_equal(identity_meet(context->disk, &identity, &met, &context->failure),
                     ERROR_FOREIGN);
    assert_non_null(strstr(context->failure.text, "not another member"));
    met = (struct node_met){.node = 9, .incarnation = "a blank disk", .boot = 1};
    assert_int_equal(identity_meet(context->disk, &identity, &met, &context->failure),
                     ERROR_FOREIGN);
    assert_non_null(strstr(context->failure.text, "another data directory"));
}

static void empty_directory_has_no_identity_and_second_format_is_refused(void **state)
{
    struct context *context = *state;
    struct identity identity;

    assert_int_equal(identity_format(context->disk, 7, &identity, &context->failure),
                     ERROR_FOREIGN);
    disk_fake_free(context->disk);
    context->disk = disk_fake_new();
    assert_boot_fails(context, 7, ERROR_MISSING, "is empty");
}

static void journal_without_identity_is_corrupt_not_empty(void **state)
{
    struct context *context = *state;
    struct disk *disk = context->disk;
    struct disk_file *file;
    struct identity identity;

    assert_int_equal(disk->operations->remove(disk, "identity"), ERROR_OK);
    drop_second_file(context);
    assert_int_equal(disk->operations->make_directory(disk, "journal"), ERROR_OK);
    assert_int_equal(disk->operations->open(disk, "journal/0000000000000001", DISK_CREATE, &file),
                     ERROR_OK);
    disk->operations->close(file);
    assert_boot_fails(context, 7, ERROR_CORRUPT, "\"identity.copy\" are missing");
    assert_int_equal(identity_format(disk, 7, &identity, &context->failure), ERROR_CORRUPT);
}

static void other_node_number_is_foreign(void **state)
{
    assert_boot_fails(*state, 8, ERROR_FOREIGN, "belongs to node 7");
}

// No boot_count is returned twice, however much of a boot's write survives the crash.
static void boot_count_is_never_used_twice_over_crashes(void **state)
{
    struct context *context = *state;
    uint64_t last = 0;

    for (uint64_t seed = 0; seed < 64; seed++) {
        struct identity identity;
        disk_fake_fail(context->disk, 1 + seed % 5, ERROR_IO, true);
        if (identity_boot(context->disk, 0, &identity, &context->failure) == ERROR_OK) {
            assert_true(identity.boot_count > last);
            last = identity.boot_count;
        }
        disk_fake_crash_random(context->disk, seed);
        uint64_t count = boot(context);
        assert_true(count > last);
        last = count;
    }
}

static void format_leaves_nothing_or_everything_at_every_crash(void **state)
{
    struct context *context = *state;

    for (uint64_t seed = 0; seed < 64; seed++) {
        struct disk *disk = disk_fake_new();
        struct identity identity;
        disk_fake_fail(disk, 1 + seed % 6, ERROR_IO, true);
        identity_format(disk, 7, &identity, &context->failure);
        disk_fake_crash_random(disk, seed);
        enum error error = identity_boot(disk, 0, &identity, &context->failure);
        if (error == ERROR_MISSING)
            error = identity_format(disk, 7, &identity, &context->failure);
        assert_int_equal(error, ERROR_OK);
        disk_fake_free(disk);
    }
}

// The damaged copy may have been the newer one, so its boot_count must not be used again.
static void one_damaged_copy_skips_a_boot_and_is_repaired(void **state)
{
    struct context *context = *state;

    for (unsigned copy = 0; copy < 2; copy++) {
        uint64_t before = boot(context);
        disk_fake_flip(context->disk, "identity", copy * COPY_BYTES + 33, 5);
        uint64_t after = boot(context);
        assert_true(after > before);
        assert_true(after <= before + 2);
        assert_int_equal(boot(context), after + 1);
    }
}

// Peers refuse a node that does not remember the run that they saw last.
static void damaged_copy_loses_neither_the_last_run_nor_the_last_peer(void **state)
{
    struct context *context = *state;

    bootstrapped(context);
    for (uint64_t round = 0; round < 4; round++) {
        struct identity before = booted(context);
        size_t run = before.boot_count % PAXOS_RUNS_KEPT;
        if (round >= 2)
            assert_int_equal(meet(context, &before, round, 1, 0), ERROR_OK);
        for (unsigned copy = 0; copy < 2; copy++) {
            struct context damaged = {.disk = disk_fake_clone(context->disk)};
            disk_fake_flip(damaged.disk, "identity", copy * COPY_BYTES + 100, 0);
            disk_fake_set_free(damaged.disk, 0);
            for (unsigned start = 0; start < 2; start++) {
                struct identity after = booted(&damaged);
                assert_true(after.boot_count > before.boot_count);
                assert_int_equal(after.runs.of[run], before.runs.of[run]);
                assert_int_equal(identity_member(&after, 9)->boot,
                                 identity_member(&before, 9)->boot);
            }
            disk_fake_free(damaged.disk);
        }
    }
}

static void repair_of_a_damaged_copy_survives_every_crash(void **state)
{
    struct context *context = *state;

    for (uint64_t seed = 0; seed < 128; seed++) {
        struct identity before = booted(context), during;
        size_t run = before.boot_count % PAXOS_RUNS_KEPT;
        disk_fake_flip(context->disk, "identity", seed / 8 % 2 * COPY_BYTES + 100, 0);
        disk_fake_fail(context->disk, 1 + seed % 8, ERROR_IO, true);
        if (identity_boot(context->disk, 0, &during, &context->failure) != ERROR_OK)
            during = before;
        disk_fake_crash_random(context->disk, seed);
        struct identity after = booted(context);
        assert_true(after.boot_count > during.boot_count);
        assert_int_equal(after.runs.of[run], before.runs.of[run]);
    }
}

// The file is empty, truncated, zeroed or missing. No boot_count is used twice, and no peer that
// the node has met is forgotten.
static void lost_file_is_rebuilt_from_the_second_file(void **state)
{
    static const uint8_t zeros[2 * COPY_BYTES];
    struct context *context = *state;
    struct identity identity = bootstrapped(context);
    uint64_t boot_count = identity.boot_count;

    assert_int_equal(meet(context, &identity, 3, 1, 0), ERROR_OK);
    for (size_t length = 0; length <= 3 * COPY_BYTES; length += COPY_BYTES) {
        if (length <= 2 * COPY_BYTES)
            assert_int_equal(disk_replace(context->disk, "", "identity", zeros, length), ERROR_OK);
        else
            assert_int_equal(context->disk->operations->remove(context->disk, "identity"),
                             ERROR_OK);
        identity = booted(context);
        assert_int_equal(identity.boot_count, ++boot_count);
        assert_int_equal(identity_member(&identity, 9)->boot, 3);
    }
}

// A running node writes to the file when it meets a peer.
static void unreadable_file_is_rebuilt_while_the_node_runs(void **state)
{
    struct context *context = *state;
    struct identity identity = bootstrapped(context);

    disk_fake_spoil(context->disk, "identity", 0);
    assert_int_equal(meet(context, &identity, 3, 1, 0), ERROR_OK);
    disk_fake_spoil(context->disk, "identity.copy", COPY_BYTES);
    assert_int_equal(meet(context, &identity, 4, 1, 0), ERROR_OK);
    identity = booted(context);
    assert_int_equal(identity_member(&identity, 9)->boot, 4);
}

static void both_files_survive_every_crash(void **state)
{
    struct context *context = *state;
    uint64_t last = 0;

    for (uint64_t seed = 0; seed < 64; seed++) {
        struct identity identity;
        disk_fake_fail(context->disk, 1 + seed % 12, ERROR_IO, true);
        if (identity_boot(context->disk, 0, &identity, &context->failure) == ERROR_OK)
            last = identity.boot_count;
        disk_fake_crash_random(context->disk, seed);
        if (seed % 2 == 0)
            disk_replace(context->disk, "", "identity", "", 0);
        uint64_t count = boot(context);
        assert_true(count > last);
        last = count;
    }
}

// A peer that reconnects must not stop a node whose disk is full.
static void peer_is_recorded_even_on_a_full_disk(void **state)
{
    struct context *context = *state;
    struct identity identity = bootstrapped(context);

    disk_fake_set_free(context->disk, 0);
    for (uint64_t start = 1; start <= 4; start++)
        assert_int_equal(meet(context, &identity, start, 1, 0), ERROR_OK);
    identity = booted(context);
    assert_int_equal(identity_member(&identity, 9)->boot, 4);
    disk_fake_set_free(context->disk, 1 << 20);
    assert_int_equal(context->disk->operations->remove(context->disk, "identity"), ERROR_OK);
    uint64_t boot_count = identity.boot_count;
    identity = booted(context);
    assert_int_equal(identity.boot_count, boot_count + 1);
    assert_int_equal(identity_member(&identity, 9)->boot, 4);
}

static void two_damaged_copies_are_refused(void **state)
{
    struct context *context = *state;

    drop_second_file(context);
    disk_fake_flip(context->disk, "identity", 20, 0);
    disk_fake_flip(context->disk, "identity", COPY_BYTES + 4095, 7);
    assert_boot_fails(context, 0, ERROR_CORRUPT, "neither of its two copies");
}

static void every_single_flip_is_noticed_or_harmless(void **state)
{
    struct context *context = *state;
    uint64_t before = boot(context);

    for (uint64_t at = 0; at < 2 * COPY_BYTES; at += 13) {
        struct context copy = *context;
        copy.disk = disk_fake_clone(context->disk);
        disk_fake_flip(copy.disk, "identity", at, at % 8);
        assert_true(boot(&copy) > before);
        disk_fake_free(copy.disk);
    }
}

static void poke_sealed(struct disk *disk, unsigned copy, uint64_t at, uint8_t value)
{
    struct buffer content = {0};

    disk_fake_read(disk, "identity", &content);
    uint8_t *block = content.data + copy * COPY_BYTES;
    block[at] = value;
    bytes_put_u64(block + 8, hash64(block + 16, COPY_BYTES - 16, 0));
    disk_fake_poke(disk, "identity", copy * COPY_BYTES, block, COPY_BYTES);
    buffer_deinit(&content);
}

static void newer_format_is_foreign(void **state)
{
    struct context *context = *state;

    poke_sealed(context->disk, 0, 16, 4);
    assert_boot_fails(context, 0, ERROR_FOREIGN, "format version 4");
}

static void contradicting_copies_are_refused(void **state)
{
    struct context *context = *state;

    drop_second_file(context);
    poke_sealed(context->disk, 0, 60, (uint8_t)~context->formatted.incarnation[4]);
    assert_boot_fails(context, 0, ERROR_CORRUPT, "contradict");
}

static void wrong_size_is_refused(void **state)
{
    struct context *context = *state;

    drop_second_file(context);
    assert_int_equal(disk_replace(context->disk, "", "identity", "short", 5), ERROR_OK);
    assert_boot_fails(context, 0, ERROR_CORRUPT, "has 5 bytes");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(every_boot_is_counted),
        TEST(journal_note_persists_and_does_not_count_as_a_boot),
        TEST(each_formatted_directory_gets_its_own_incarnation),
        TEST(members_are_known_after_the_cluster_is_created),
        TEST(joining_node_keeps_the_number_it_was_given),
        TEST(initial_members_are_stored_in_both_copies),
        TEST(rolled_back_member_is_refused_however_often_it_starts),
        TEST(earlier_run_of_the_same_directory_is_recognized),
        TEST(member_that_was_away_for_many_runs_is_accepted),
        TEST(runs_are_remembered_and_differ),
        TEST(unknown_peer_and_member_with_a_new_disk_are_refused),
        TEST(empty_directory_has_no_identity_and_second_format_is_refused),
        TEST(journal_without_identity_is_corrupt_not_empty),
        TEST(other_node_number_is_foreign),
        TEST(boot_count_is_never_used_twice_over_crashes),
        TEST(format_leaves_nothing_or_everything_at_every_crash),
        TEST(one_damaged_copy_skips_a_boot_and_is_repaired),
        TEST(damaged_copy_loses_neither_the_last_run_nor_the_last_peer),
        TEST(repair_of_a_damaged_copy_survives_every_crash),
        TEST(lost_file_is_rebuilt_from_the_second_file),
        TEST(unreadable_file_is_rebuilt_while_the_node_runs),
        TEST(both_files_survive_every_crash),
        TEST(peer_is_recorded_even_on_a_full_disk),
        TEST(two_damaged_copies_are_refused),
        TEST(every_single_flip_is_noticed_or_harmless),
        TEST(newer_format_is_foreign),
        TEST(contradicting_copies_are_refused),
        TEST(wrong_size_is_refused),
    };

    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
