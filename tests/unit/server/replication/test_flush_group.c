// SPDX-License-Identifier: Apache-2.0
// Which records are written to the journal in one flush.
#include "server/replication/flush_group.h"

#include <stdlib.h>

#include "base/memory.h"
#include "tests/unit/cmocka_test.h"

enum { VALUE_BYTES = 100, STEPS = 3, MANY = 1000 };

// Queues STEPS steps. Each has a PROMISE and an APPEND, and knows that the slot before its own is
// decided.
static struct fifo queue_steps(void)
{
    struct paxos_output *output = memory_zalloc(sizeof *output);
    struct fifo jobs = {0};

    output->record_count = 2;
    output->records[0].type = RECORD_PROMISE;
    output->records[1].type = RECORD_APPEND;
    for (uint64_t step = 1; step <= STEPS; step++) {
        output->records[1].entry = (struct entry){.slot = step, .value = blob_new(VALUE_BYTES)};
        output->persist_sequence = step;
        output->scalars = (struct paxos_scalars){.decided = step - 1, .promised = {step, 1}};
        fifo_push(&jobs, &flush_job_new(output)->link);
        blob_unref(output->records[1].entry.value);
    }
    free(output);
    return jobs;
}

static void all_queued_steps_share_one_flush(void **state)
{
    struct fifo jobs = queue_steps();
    struct flush_group group = {0};

    (void)state;
    flush_group_take(&group, &jobs, MANY, MANY);
    assert_true(fifo_empty(&jobs));
    assert_int_equal(group.count, 2 * STEPS);
    assert_int_equal(group.records[2 * STEPS - 1].entry.slot, STEPS);
    assert_int_equal(group.persist_sequence, STEPS);
    assert_int_equal(group.scalars.promised.round, 1); // from before the first record
    assert_int_equal(group.scalars.decided, STEPS - 1);
    flush_group_deinit(&group);
}

static void group_ends_before_the_step_that_would_exceed_a_limit(void **state)
{
    static const size_t limits[][2] = {{5, MANY}, {MANY, 2 * VALUE_BYTES + 1}};

    (void)state;
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        struct fifo jobs = queue_steps();
        struct flush_group group = {0};
        flush_group_take(&group, &jobs, limits[i][0], limits[i][1]);
        assert_int_equal(group.persist_sequence, 2);
        flush_group_clear(&group);
        flush_group_take(&group, &jobs, limits[i][0], limits[i][1]);
        assert_int_equal(group.persist_sequence, 3);
        assert_int_equal(group.scalars.promised.round, 3);
        flush_group_deinit(&group);
    }
}

static void step_is_never_split(void **state)
{
    struct fifo jobs = queue_steps();
    struct flush_group group = {0};

    (void)state;
    flush_group_take(&group, &jobs, 1, 1);
    assert_int_equal(group.count, 2);
    flush_group_deinit(&group);
    flush_jobs_free(&jobs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_queued_steps_share_one_flush),
        cmocka_unit_test(group_ends_before_the_step_that_would_exceed_a_limit),
        cmocka_unit_test(step_is_never_split),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
