// SPDX-License-Identifier: Apache-2.0
// States are compared at the same slot, whichever node is ahead.
#include "server/replication/digests.h"

#include "tests/unit/cmocka_test.h"

static struct digests own, peer;

static int setup(void **state)
{
    (void)state;
    digests_init(&own);
    digests_init(&peer);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    digests_deinit(&own);
    digests_deinit(&peer);
    return 0;
}

static void execute(struct digests *digests, paxos_slot slot, uint64_t rows)
{
    digests_note(digests, &(struct state_position){.applied = slot, .digest.low = rows});
}

static enum likeness hear(struct comparison *comparison)
{
    digests_compare(&own, digests_newest(&peer), comparison);
    return comparison->likeness;
}

static void a_peer_that_is_behind_is_compared_while_its_slot_is_kept(void **state)
{
    struct comparison recent = {0}, old = {0};

    (void)state;
    execute(&peer, 1, 1);
    for (paxos_slot slot = 1; slot <= DIGESTS_KEPT; slot++)
        execute(&own, slot, slot);
    assert_int_equal(hear(&recent), LIKENESS_SAME);
    execute(&own, DIGESTS_KEPT + 1, 0);
    assert_int_equal(hear(&old), LIKENESS_UNKNOWN);
}

static void a_peer_that_is_always_ahead_is_compared_too(void **state)
{
    struct comparison comparison = {0};

    (void)state;
    for (paxos_slot slot = 1; slot <= 30; slot++) {
        execute(&own, slot, slot);
        execute(&peer, slot + 3, slot + 3 < 20 ? slot + 3 : 0);
        if (hear(&comparison) == LIKENESS_DIFFERENT)
            assert_true(slot >= 20);
        if (slot == 10)
            assert_int_equal(comparison.likeness, LIKENESS_SAME);
    }
    assert_int_equal(comparison.likeness, LIKENESS_DIFFERENT);
    assert_in_range(comparison.different_slot, 20, 23);
}

static void a_difference_ends_with_a_repair_or_a_digest_without_a_slot(void **state)
{
    struct comparison comparison = {0};

    (void)state;
    execute(&own, 5, 1);
    execute(&peer, 5, 2);
    assert_int_equal(hear(&comparison), LIKENESS_DIFFERENT);
    execute(&peer, 5, 1);
    assert_int_equal(hear(&comparison), LIKENESS_SAME);
    digests_compare(&own, (struct slot_digest){0}, &comparison);
    assert_int_equal(comparison.likeness, LIKENESS_UNKNOWN);
}

// Nodes of all releases must compute the same number.
static void the_digest_formula_does_not_change(void **state)
{
    const struct state_position position = {
        .applied = 9, .digest = {1, 2}, .zxid = 3, .next_id = 4, .format = FORMAT_18};

    (void)state;
    digests_note(&own, &position);
    assert_int_equal(digests_newest(&own).digest, UINT64_C(0xabbef76683e18f1e));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_peer_that_is_behind_is_compared_while_its_slot_is_kept),
        TEST(a_peer_that_is_always_ahead_is_compared_too),
        TEST(a_difference_ends_with_a_repair_or_a_digest_without_a_slot),
        TEST(the_digest_formula_does_not_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
