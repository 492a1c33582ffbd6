// SPDX-License-Identifier: Apache-2.0
// Pacing of writes, on a model: the leader's link carries new writes to one follower, and missing
// entries to a lagging one.

#include "paxos/types.h"
#include "server/replication/bulk/pace.h"
#include "tests/unit/cmocka_test.h"

enum { LINK_PER_MS = 12000, LOOK_MS = 50, MISSING = 150000000 };

struct model {
    struct pace pace;
    struct pace_sample sample;
    uint64_t own_per_ms; // capacity of the lagging member's own link
    uint64_t missing;
    uint64_t written;
    uint64_t before; // unsent bytes that were written before the limit began
    uint64_t now_ns;
};

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// Advances the model by LOOK_MS. The clients write as much as they may. Both connections share the
// link evenly, and each takes what the other leaves unused.
static void go_on(struct model *model)
{
    bool limited = model->pace.bytes_per_ms != 0;
    uint64_t limit = limited && model->before == 0 ? model->pace.bytes_per_ms : LINK_PER_MS;
    uint64_t given = least(LINK_PER_MS / 2, model->own_per_ms);
    uint64_t written = least(LINK_PER_MS - given, limit);

    given = least(LINK_PER_MS - written, model->own_per_ms);
    if (limited)
        model->before -= least(written * LOOK_MS, model->before);
    model->missing += written * LOOK_MS;
    model->missing -= least(given * LOOK_MS, model->missing);
    model->now_ns += LOOK_MS * UINT64_C(1000000);
    model->written += written * LOOK_MS;
    model->sample.carried += (written + given) * LOOK_MS;
    model->sample.given += given * LOOK_MS;
    model->sample.owed = model->missing > 100000000 ? UINT64_MAX : model->missing;
    model->sample.waiting = model->missing > 0;
    pace_update(&model->pace, &model->sample, model->now_ns);
}

static struct model begin(uint64_t own_per_ms)
{
    return (struct model){
        .sample = {.node = 2, .members = 2}, .own_per_ms = own_per_ms, .missing = MISSING};
}

static void lagging_member_catches_up_and_then_the_limit_ends(void **state)
{
    struct model model = begin(LINK_PER_MS);
    uint64_t seconds = 60;

    (void)state;
    while (model.missing > 10000000) {
        go_on(&model);
        assert_true(model.now_ns < seconds * 1000000000);
    }
    assert_true(model.written > MISSING / 3); // the clients can still write
    model.missing = 0;
    for (int i = 0; i < 40; i++) {
        model.missing = 0;
        go_on(&model);
    }
    assert_int_equal(model.pace.bytes_per_ms, 0);
}

// Six other members each have a whole window queued, on a link that needs seconds to send that.
static void limit_is_kept_until_earlier_writes_have_been_sent(void **state)
{
    struct model model = begin(LINK_PER_MS);

    (void)state;
    model.before = UINT64_C(6) * PAXOS_WINDOW_BYTES_MAX;
    while (model.pace.bytes_per_ms == 0 || model.before > 0) {
        go_on(&model);
        assert_true(model.now_ns < UINT64_C(12000000000));
    }
}

static void member_with_a_slow_link_of_its_own_rarely_limits_writes(void **state)
{
    enum { MINUTES = 10 };
    struct model model = begin(LINK_PER_MS / 50);
    unsigned limited = 0, samples = 0;

    (void)state;
    while (model.now_ns < MINUTES * UINT64_C(60000000000)) {
        go_on(&model);
        limited += model.pace.bytes_per_ms != 0;
        samples++;
    }
    assert_true(limited > 0);
    assert_true(limited * 10 < samples);
}

static void limit_leaves_the_clients_a_share(void **state)
{
    struct model model = begin(LINK_PER_MS / 50);

    (void)state;
    while (model.pace.bytes_per_ms == 0)
        go_on(&model);
    assert_true(model.pace.bytes_per_ms > LINK_PER_MS / 5);
}

// Only the member's heartbeats get through, so it gains nothing from a limit on writes.
static void member_that_receives_nothing_rarely_limits_writes(void **state)
{
    enum { MINUTES = 10 };
    struct model model = begin(0);
    unsigned limited = 0, samples = 0;

    (void)state;
    while (model.now_ns < MINUTES * UINT64_C(60000000000)) {
        go_on(&model);
        limited += model.pace.bytes_per_ms != 0;
        samples++;
    }
    assert_true(limited * 10 < samples);
}

// The clients' earlier write rate, zero here, must not determine their limit.
static void clients_that_were_idle_are_not_stopped(void **state)
{
    struct model model = begin(0);

    (void)state;
    model.sample.owed = MISSING;
    model.sample.waiting = true;
    for (int i = 0; i < 100; i++) {
        model.now_ns += LOOK_MS * UINT64_C(1000000);
        pace_update(&model.pace, &model.sample, model.now_ns);
        assert_true(model.pace.bytes_per_ms == 0 || model.pace.bytes_per_ms >= 250);
    }
}

// The total of a third member falls, because a piece for it is queued again.
static void repeated_piece_is_not_taken_for_a_high_write_rate(void **state)
{
    struct pace pace = {0};
    struct pace_sample sample = {
        .members = 2, .carried = MISSING, .node = 2, .owed = MISSING, .waiting = true};

    (void)state;
    pace_update(&pace, &sample, 0);
    sample.given += 3000000;
    sample.carried += 3000000 - 1000000;
    pace_update(&pace, &sample, 1000000000);
    assert_in_range(pace.bytes_per_ms, 1, 1000);
}

static void member_that_is_furthest_behind_counts(void **state)
{
    const struct pace_link near = {.node = 2, .owed = 10, .handed = 70, .queued = 20};
    const struct pace_link far = {.node = 3, .owed = 30, .handed = 50, .queued = 0};
    struct pace_sample sample = {0};

    (void)state;
    pace_add_link(&sample, &near);
    assert_int_equal(sample.given, 50);
    assert_true(sample.waiting);
    pace_add_link(&sample, &far);
    pace_add_link(&sample, &near);
    assert_int_equal(sample.node, 3);
    assert_int_equal(sample.given, 50);
    assert_false(sample.waiting);
}

// The member is five seconds behind, and the core holds none of the entries that are queued for it.
static void short_backlog_on_a_slow_link_limits_writes(void **state)
{
    enum { PER_MS = 2000, BACKLOG = 5000 * PER_MS };
    struct pace pace = {0};

    (void)state;
    for (uint64_t ms = LOOK_MS; ms < 3000; ms += LOOK_MS) {
        struct pace_sample sample = {0};
        pace_add_link(&sample, &(struct pace_link){.node = 2, .handed = ms * PER_MS});
        pace_add_link(&sample, &(struct pace_link){
                                   .node = 3, .handed = BACKLOG + ms * PER_MS, .queued = BACKLOG});
        pace_update(&pace, &sample, ms * 1000000);
    }
    assert_in_range(pace.bytes_per_ms, PER_MS / 2, PER_MS * 9 / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_backlog_on_a_slow_link_limits_writes),
        cmocka_unit_test(member_that_is_furthest_behind_counts),
        cmocka_unit_test(member_that_receives_nothing_rarely_limits_writes),
        cmocka_unit_test(repeated_piece_is_not_taken_for_a_high_write_rate),
        cmocka_unit_test(clients_that_were_idle_are_not_stopped),
        cmocka_unit_test(lagging_member_catches_up_and_then_the_limit_ends),
        cmocka_unit_test(limit_is_kept_until_earlier_writes_have_been_sent),
        cmocka_unit_test(member_with_a_slow_link_of_its_own_rarely_limits_writes),
        cmocka_unit_test(limit_leaves_the_clients_a_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
