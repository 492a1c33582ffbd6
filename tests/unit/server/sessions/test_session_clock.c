// SPDX-License-Identifier: Apache-2.0
// A session expires after it has been silent for its timeout, and never earlier, even if the
// process is suspended.
#include "server/sessions/session_clock.h"

#include <malloc.h>
#include <string.h>

#include "tests/unit/cmocka_test.h"

enum { MS = 1000000, IDS = 16 };

static struct heard_time heard;

struct ended {
    unsigned count[IDS];
    uint64_t generation[IDS];
};

static void note(void *context, const struct session_info *session)
{
    struct ended *ended = context;

    ended->count[session->id]++;
    ended->generation[session->id] = session->generation;
}

static void pass(struct session_clock *clock, unsigned ms, struct ended *ended)
{
    for (unsigned i = 0; i < ms; i += 10)
        session_clock_advance(clock, 10 * MS, note, ended);
}

static void add(struct session_clock *clock, uint64_t id, uint32_t timeout_ms, uint64_t generation)
{
    struct session_info info = {.id = id, .timeout_ms = timeout_ms, .generation = generation};

    memset(info.proof, (int)id, sizeof info.proof);
    session_clock_set(clock, &info);
}

static int setup(void **state)
{
    heard = (struct heard_time){0};
    *state = session_clock_new(&heard);
    return 0;
}

static int teardown(void **state)
{
    session_clock_free(*state);
    return 0;
}

static void silent_session_ends_soon_after_its_timeout(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 500, 7);
    add(*state, 2, 300000, 1);
    pass(*state, 500, &ended);
    assert_int_equal(ended.count[1], 0);
    pass(*state, 110, &ended);
    assert_int_equal(ended.count[1], 1);
    assert_int_equal(ended.generation[1], 7);
    assert_int_equal(ended.count[2], 0);
    pass(*state, 299400, &ended);
    assert_int_equal(ended.count[2], 0);
    pass(*state, 200, &ended);
    assert_int_equal(ended.count[2], 1);
}

static void touched_session_stays_alive(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 500, 0);
    for (int i = 0; i < 50; i++) {
        pass(*state, 490, &ended);
        assert_true(session_clock_touch(*state, 1));
    }
    assert_int_equal(ended.count[1], 0);
    pass(*state, 610, &ended);
    assert_int_equal(ended.count[1], 1);
    assert_false(session_clock_touch(*state, 2));
}

static void suspended_process_ends_no_session_early(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 500, 0);
    pass(*state, 400, &ended);
    session_clock_advance(*state, 3600000ull * MS, note, &ended);
    session_clock_advance(*state, 0, note, &ended);
    assert_int_equal(ended.count[1], 0);
    assert_true(session_clock_touch(*state, 1));
    pass(*state, 500, &ended);
    assert_int_equal(ended.count[1], 0);
}

static void stall_restarts_only_timeouts_below_three_times_its_length(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 4000, 0);
    add(*state, 2, 5000, 0);
    pass(*state, 3000, &ended);
    assert_int_equal(session_clock_resume(*state, 1500), 5);
    assert_int_equal(session_clock_resume(*state, 1000), 3);
    pass(*state, 2000, &ended);
    assert_int_equal(ended.count[2], 0);
    pass(*state, 110, &ended);
    assert_int_equal(ended.count[2], 1);
    pass(*state, 1890, &ended);
    assert_int_equal(ended.count[1], 0);
    pass(*state, 110, &ended);
    assert_int_equal(ended.count[1], 1);
}

static void new_leader_gives_every_session_its_full_timeout(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 500, 0);
    add(*state, 2, 1000, 0);
    pass(*state, 490, &ended);
    session_clock_resume(*state, UINT64_MAX);
    pass(*state, 500, &ended);
    assert_int_equal(ended.count[1], 0);
    assert_int_equal(ended.count[2], 0);
    pass(*state, 110, &ended);
    assert_int_equal(ended.count[1], 1);
    assert_int_equal(ended.count[2], 0);
}

static void expired_session_is_reported_again_until_it_is_removed(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 500, 0);
    pass(*state, 2000, &ended);
    assert_true(ended.count[1] >= 2);
    session_clock_remove(*state, 1);
    unsigned before = ended.count[1];
    pass(*state, 2000, &ended);
    assert_int_equal(ended.count[1], before);
    assert_int_equal(session_clock_count(*state), 0);
}

// The clock of a follower never runs, so removal itself must free the session. Sessions come and go
// often, because every lock has one.
static void removed_session_takes_no_memory_where_no_time_passes(void **state)
{
    add(*state, 1, 500, 0);
    size_t before = mallinfo2().uordblks;
    for (int i = 0; i < 100000; i++) {
        add(*state, 2, 500, 0);
        session_clock_remove(*state, 2);
    }
    assert_true(mallinfo2().uordblks < before + (1 << 20));
    assert_int_equal(session_clock_count(*state), 1);
}

// The removed sessions are at the front, in the middle and at the end of one bucket.
static void removed_sessions_leave_the_others_where_they_are(void **state)
{
    struct ended ended = {0};

    for (uint64_t id = 1; id <= 5; id++)
        add(*state, id, 500, 0);
    session_clock_remove(*state, 3);
    session_clock_remove(*state, 1);
    session_clock_remove(*state, 5);
    add(*state, 6, 500, 0);
    pass(*state, 610, &ended);
    for (uint64_t id = 1; id <= 6; id++)
        assert_int_equal(ended.count[id], id % 2 == 0);
}

static void count_ended(void *context, const struct session_info *session)
{
    size_t *ended = context;

    (void)session;
    (*ended)++;
}

// All sessions are due at the same time, as on a node that begins to lead.
static void many_silent_sessions_end_in_several_steps(void **state)
{
    size_t ended = 0;

    for (uint64_t id = 1; id <= 2 * SESSIONS_CHECKED_PER_STEP + 1; id++)
        add(*state, id, 500, 0);
    session_clock_resume(*state, UINT64_MAX);
    for (int i = 0; i < 11; i++)
        session_clock_advance(*state, SESSION_STEP_NS, count_ended, &ended);
    assert_int_equal(ended, SESSIONS_CHECKED_PER_STEP);
    session_clock_remove(*state, 2 * SESSIONS_CHECKED_PER_STEP);
    session_clock_advance(*state, SESSION_STEP_NS, count_ended, &ended);
    session_clock_advance(*state, SESSION_STEP_NS, count_ended, &ended);
    assert_int_equal(ended, 2 * SESSIONS_CHECKED_PER_STEP);
}

static void rebound_session_gets_its_full_timeout(void **state)
{
    struct ended ended = {0};

    add(*state, 1, 500, 1);
    pass(*state, 490, &ended);
    add(*state, 1, 500, 2);
    pass(*state, 490, &ended);
    assert_int_equal(ended.count[1], 0);
    pass(*state, 120, &ended);
    assert_int_equal(ended.generation[1], 2);
    session_clock_clear(*state);
    assert_int_equal(session_clock_count(*state), 0);
    pass(*state, 2000, &ended);
    assert_int_equal(ended.count[1], 1);
}

static void only_its_own_secret_proves_a_session(void **state)
{
    uint8_t proof[SESSION_PROOF_BYTES];

    memset(proof, 1, sizeof proof);
    assert_false(session_clock_proves(*state, 1, proof));
    assert_false(session_clock_proves(*state, 0, proof));
    assert_false(session_clock_touch(*state, 0));
    add(*state, 1, 500, 0);
    add(*state, 2, 500, 0);
    assert_true(session_clock_proves(*state, 1, proof));
    assert_false(session_clock_proves(*state, 2, proof));
    proof[SESSION_PROOF_BYTES - 1] ^= 1;
    assert_false(session_clock_proves(*state, 1, proof));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(silent_session_ends_soon_after_its_timeout),
        TEST(touched_session_stays_alive),
        TEST(suspended_process_ends_no_session_early),
        TEST(new_leader_gives_every_session_its_full_timeout),
        TEST(stall_restarts_only_timeouts_below_three_times_its_length),
        TEST(expired_session_is_reported_again_until_it_is_removed),
        TEST(removed_session_takes_no_memory_where_no_time_passes),
        TEST(removed_sessions_leave_the_others_where_they_are),
        TEST(many_silent_sessions_end_in_several_steps),
        TEST(only_its_own_secret_proves_a_session),
        TEST(rebound_session_gets_its_full_timeout),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
