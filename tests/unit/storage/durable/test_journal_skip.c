// SPDX-License-Identifier: Apache-2.0
// A start that skips the segments which a checkpoint covers: what it replays, what readers and
// trimming make of those segments, and that their damage is found.
#include "base/log.h"
#include "storage/durable/journal_read.h"
#include "tests/unit/storage/durable/opened_journal.h"

// Each group takes two blocks. So a segment has seven entries, and the first has a promise too.
enum { VALUE_BYTES = 5000, PER_SEGMENT = 7, SLOTS = 5 * PER_SEGMENT - 2 };

static paxos_slot checkpoint_slot;

static bool is_covered(void *context, paxos_slot slot)
{
    (void)context;
    return slot <= checkpoint_slot;
}

// Returns the slot after which the replay has begun.
static paxos_slot open_skipping(struct fixture *fixture, paxos_slot checkpoint)
{
    fixture_close(fixture);
    history_deinit(&fixture->recovered);
    struct journal_handler handler = history_handler(&fixture->recovered);
    handler.is_covered = is_covered;
    handler.skips_covered = true;
    checkpoint_slot = checkpoint;
    fixture->identity.boot_count++;
    assert_int_equal(journal_open_sized(fixture->disk, &fixture->identity, &handler,
                                        fixture->segment_bytes, &fixture->journal,
                                        &fixture->failure),
                     ERROR_OK);
    return fixture->recovered.start.last;
}

static unsigned count_damaged(struct fixture *fixture)
{
    unsigned count = 0;

    for (enum error error; (error = journal_check_skipped(fixture->journal)) != ERROR_MISSING;)
        count += error == ERROR_CORRUPT;
    return count;
}

static void read_from(struct fixture *fixture, paxos_slot from)
{
    struct journal_reader *reader;
    struct entry entry;
    size_t count;

    assert_int_equal(journal_reader_open(fixture->journal, from, &reader), ERROR_OK);
    for (paxos_slot slot = from; slot <= fixture->scalars.last; slot++) {
        assert_int_equal(
            journal_reader_next(reader, fixture->scalars.last, &entry, 1, SIZE_MAX, &count),
            ERROR_OK);
        assert_int_equal(count, 1);
        assert_true(hash128_equal(entry.hash, fixture->hashes[slot]));
        blob_unref(entry.value);
    }
    journal_reader_close(reader);
}

static void append_undecided(struct fixture *fixture, paxos_slot last)
{
    while (fixture->scalars.last < last) {
        fixture_entry(fixture, VALUE_BYTES);
        assert_int_equal(fixture_flush(fixture), ERROR_OK);
    }
}

static void replay_begins_with_the_segment_of_the_checkpoint(void **state)
{
    struct fixture *fixture = *state;

    fixture_fill(fixture, SLOTS, VALUE_BYTES);
    for (paxos_slot checkpoint = 0; checkpoint <= SLOTS; checkpoint++) {
        assert_int_equal(open_skipping(fixture, checkpoint),
                         checkpoint / PER_SEGMENT * PER_SEGMENT);
        assert_true(history_is_part(&fixture->written,
                                    fixture->written.count - fixture->recovered.count,
                                    &fixture->recovered));
        assert_int_equal(count_damaged(fixture), 0);
    }
    append_undecided(fixture, SLOTS + 1);
    open_well(fixture);
    assert_int_equal(fixture->recovered.count, fixture->written.count);
}

// The third segment replaces entries of the first two, which its head does not show.
static void readers_get_the_final_entries_of_skipped_segments(void **state)
{
    struct fixture *fixture = *state;

    fixture_fill(fixture, 0, 0);
    append_undecided(fixture, 2 * PER_SEGMENT + 1);
    fixture_sync(fixture, 9, 3, 0);
    assert_int_equal(fixture_flush(fixture), ERROR_OK);
    append_undecided(fixture, SLOTS);
    assert_true(open_skipping(fixture, SLOTS) > SLOTS - PER_SEGMENT - 1);
    for (paxos_slot from = 1; from <= SLOTS; from++)
        read_from(fixture, from);
}

static void trimming_keeps_what_the_older_checkpoint_needs(void **state)
{
    struct fixture *fixture = *state;

    fixture_fill(fixture, SLOTS, VALUE_BYTES);
    for (paxos_slot older = 0; older < SLOTS; older++) {
        open_skipping(fixture, SLOTS);
        assert_int_equal(journal_trim(fixture->journal, older), ERROR_OK);
        assert_int_equal(count_damaged(fixture), 0);
        read_from(fixture, older + 1);
        assert_int_equal(fixture_open(fixture), ERROR_OK);
        assert_int_equal(fixture->recovered.start.last, older / PER_SEGMENT * PER_SEGMENT);
    }
}

// The start finds damage to the first group, and the check all other damage.
static void damage_to_any_block_of_a_skipped_segment_is_found(void **state)
{
    static const uint8_t zeros[2 * JOURNAL_ALIGNMENT];
    struct fixture *original = *state, *fixture = test_malloc(sizeof *fixture);
    char name[JOURNAL_NAME_MAX];

    fixture_fill(original, SLOTS, VALUE_BYTES);
    journal_segment_name(name, 2, "");
    for (uint32_t at = JOURNAL_HEADER_BYTES; at < FIXTURE_SEGMENT_BYTES; at += JOURNAL_ALIGNMENT) {
        const bool is_used = at + sizeof zeros < FIXTURE_SEGMENT_BYTES;
        for (int kind = 0; kind < (is_used ? 3 : 2); kind++) {
            fixture_clone(fixture, original);
            if (kind == 0)
                disk_fake_flip(fixture->disk, name, at + 1000, 0);
            else if (kind == 1)
                disk_fake_spoil(fixture->disk, name, at);
            else
                disk_fake_poke(fixture->disk, name, at, zeros, sizeof zeros);
            open_skipping(fixture, SLOTS);
            assert_int_equal(journal_is_damaged(fixture->journal) + count_damaged(fixture), 1);
            fixture_deinit(fixture);
        }
    }
    test_free(fixture);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(replay_begins_with_the_segment_of_the_checkpoint),
        TEST(readers_get_the_final_entries_of_skipped_segments),
        TEST(trimming_keeps_what_the_older_checkpoint_needs),
        TEST(damage_to_any_block_of_a_skipped_segment_is_found),
    };

    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
