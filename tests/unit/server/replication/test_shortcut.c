// SPDX-License-Identifier: Apache-2.0
// The frames that shorten a renewal's barrier. The simulator tests them with real changes.
#include "server/replication/shortcut.h"

#include <stdlib.h>

#include "base/hash_bytes.h"
#include "base/memory.h"
#include "edge/submission.h"
#include "server/replication/forward.h"
#include "tests/unit/cmocka_test.h"

enum { SESSION = 7, USER = 8, BARRIER = 100, ZXID = 500 };

// Passes an answer with these numbers to the renewal, and returns that.
static struct read_wait answered(struct read_wait read, const uint64_t *numbers, size_t count)
{
    struct buffer frame = {0};
    struct fifo reads = {0};

    buffer_u8(&frame, FRAME_LAST_CHANGED);
    for (size_t i = 0; i < count; i++)
        buffer_u64(&frame, numbers[i]);
    buffer_seal(&frame);
    fifo_push(&reads, &read.link);
    shortcut_take(&reads, frame.data, frame.length);
    buffer_deinit(&frame);
    return read;
}

static const struct read_wait waiting = {.ids = {SESSION, 0, USER}, .slot = BARRIER};

#define ANSWERED_AGAIN(read, ...)                                                                  \
    answered(read, (const uint64_t[]){__VA_ARGS__},                                                \
             sizeof((const uint64_t[]){__VA_ARGS__}) / sizeof(uint64_t))
#define ANSWERED(...) ANSWERED_AGAIN(waiting, __VA_ARGS__)

static void voter_that_knows_more_shortens_the_wait_further(void **state)
{
    struct read_wait read = ANSWERED(BARRIER + 1, ZXID + 1, SESSION, 90, USER, 90);

    (void)state;
    assert_int_equal(ANSWERED_AGAIN(read, 89, ZXID - 9, SESSION, 10, USER, 20).slot, 90);
    read = ANSWERED_AGAIN(read, BARRIER, ZXID, SESSION, 10, USER, 20);
    assert_int_equal(read.slot, 20);
    assert_int_equal(read.zxid, ZXID + 1);
}

static void renewal_waits_for_the_last_change_of_all_that_it_reads(void **state)
{
    (void)state;
    assert_int_equal(ANSWERED(BARRIER, ZXID, SESSION, 10, USER, 20).slot, 20);
    assert_int_equal(ANSWERED(BARRIER, ZXID, SESSION, 30, USER, 20).slot, 30);
    assert_int_equal(ANSWERED(BARRIER, ZXID, SESSION, 30, USER, 20).zxid, ZXID);
}

static void change_after_the_barrier_does_not_lengthen_it(void **state)
{
    struct read_wait read = ANSWERED(BARRIER + 9, ZXID, SESSION, BARRIER + 5, USER, 20);

    (void)state;
    assert_int_equal(read.answers, 1);
    assert_int_equal(read.slot, BARRIER);
    assert_int_equal(read.zxid, 0);
}

static void short_or_malformed_answer_changes_nothing(void **state)
{
    const struct read_wait reads[] = {
        ANSWERED(BARRIER - 1, ZXID, SESSION, 10, USER, 20), ANSWERED(BARRIER, ZXID, SESSION, 10),
        ANSWERED(BARRIER, ZXID, SESSION, 10, USER),
        ANSWERED(BARRIER, ZXID, SESSION, 10, USER, 20, 0, 1), ANSWERED(BARRIER)};

    (void)state;
    for (size_t i = 0; i < sizeof reads / sizeof reads[0]; i++) {
        assert_int_equal(reads[i].answers, 0);
        assert_int_equal(reads[i].slot, BARRIER);
    }
}

static void malformed_question_gets_no_answer(void **state)
{
    static const size_t counts[] = {0, 2, 5000}; // the second id is 0
    struct recent_changes *changes = recent_changes_new(4);
    struct buffer question = {0}, answer = {0};

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        buffer_clear(&question);
        buffer_u8(&question, FRAME_WHEN_CHANGED);
        for (size_t id = 0; id < counts[i]; id++)
            buffer_u64(&question, counts[i] == 2 ? 1 - id : 1 + id);
        buffer_seal(&question);
        assert_false(shortcut_answer(changes, question.data, question.length, &answer));
    }
    buffer_deinit(&question);
    recent_changes_free(changes);
}

// The voter has recovered slot 40, so it knows nothing about earlier changes.
static void many_renewals_are_answered_in_several_rounds(void **state)
{
    enum { COUNT = 5000 };
    struct read_wait *all = memory_zalloc(COUNT * sizeof *all);
    struct recent_changes *changes = recent_changes_new(64);
    struct buffer question = {0}, answer = {0};
    struct fifo reads = {0};
    size_t rounds = 0;

    (void)state;
    recent_changes_restart(changes, &(struct state_position){.applied = 40});
    for (size_t i = 0; i < COUNT; i++) {
        all[i] = (struct read_wait){.ids = {i, 1, 2, 3}, .slot = 40};
        fifo_push(&reads, &all[i].link);
    }
    for (; shortcut_ask(&reads, &question); rounds++) {
        assert_true(rounds < 100);
        assert_true(shortcut_answer(changes, question.data, question.length, &answer));
        shortcut_take(&reads, answer.data, answer.length);
    }
    for (size_t i = 0; i < COUNT; i++) {
        assert_int_equal(all[i].answers > 0, i != 0); // the first is an ordinary read
        assert_int_equal(all[i].slot, 40);
    }
    buffer_deinit(&question);
    buffer_deinit(&answer);
    recent_changes_free(changes);
    free(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renewal_waits_for_the_last_change_of_all_that_it_reads),
        cmocka_unit_test(voter_that_knows_more_shortens_the_wait_further),
        cmocka_unit_test(change_after_the_barrier_does_not_lengthen_it),
        cmocka_unit_test(short_or_malformed_answer_changes_nothing),
        cmocka_unit_test(malformed_question_gets_no_answer),
        cmocka_unit_test(many_renewals_are_answered_in_several_rounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
