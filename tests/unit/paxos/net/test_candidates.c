// SPDX-License-Identifier: Apache-2.0
// The order in which the addresses of a node are dialled.
#include "paxos/net/candidates.h"
#include "tests/unit/cmocka_test.h"

static union ip_address ip(const char *text)
{
    struct lookup_result result;

    assert_true(lookup_literal(text, &result));
    return result.addresses[0];
}

static bool name(struct candidates *candidates, const char *first, const char *second)
{
    const struct lookup_result result = {.count = 2, .addresses = {ip(first), ip(second)}};

    return candidates_set_named(candidates, &result);
}

static void source(struct candidates *candidates, const char *text)
{
    const union ip_address address = ip(text);

    candidates_set_source(candidates, &address);
}

// Checks the first address of an attempt at `now_ms`, and lets it miss.
static void expect_miss(struct candidates *candidates, uint64_t now_ms, const char *text)
{
    const union ip_address address = ip(text);
    struct candidate *next = candidates_next(candidates, false, now_ms);

    assert_non_null(next);
    assert_true(address_is_same(&next->address, &address));
    next->is_news = false;
    next->misses++;
    next->missed_ms = now_ms;
}

static void addresses_take_turns_after_misses(void **state)
{
    struct candidates candidates = {0};

    (void)state;
    source(&candidates, "10.0.0.9");
    for (uint64_t now_ms = 1000; now_ms < 3000; now_ms += 1000) {
        assert_int_equal(name(&candidates, "10.0.0.1", "fd00::2"), now_ms == 1000);
        expect_miss(&candidates, now_ms, "10.0.0.1");
        expect_miss(&candidates, now_ms + 1, "fd00::2");
        expect_miss(&candidates, now_ms + 2, "10.0.0.9");
    }
}

static void a_wrong_source_rests_until_the_node_connects_again(void **state)
{
    struct candidates candidates = {0};

    (void)state;
    source(&candidates, "10.0.0.9");
    expect_miss(&candidates, 1000, "10.0.0.9");
    assert_null(candidates_next(&candidates, false, 1249));
    expect_miss(&candidates, 1250, "10.0.0.9");
    assert_null(candidates_next(&candidates, false, 1749));
    source(&candidates, "10.0.0.9");
    expect_miss(&candidates, 1251, "10.0.0.9");
}

static void only_the_source_outlasts_a_lookup(void **state)
{
    struct candidates candidates = {0};

    (void)state;
    name(&candidates, "10.0.0.1", "10.0.0.2");
    source(&candidates, "::ffff:10.0.0.2");
    assert_int_equal(candidates.count, 2);
    name(&candidates, "10.0.0.3", "10.0.0.3");
    assert_int_equal(candidates.count, 2);
    assert_false(candidates_next(&candidates, true, 1)->is_named);
    source(&candidates, "10.0.0.3");
    assert_int_equal(candidates.count, 1);
}

static void a_slow_node_gets_more_time_and_a_new_source_cuts_it_short(void **state)
{
    const union ip_address named = ip("10.0.0.1");
    struct candidates candidates = {0};

    (void)state;
    name(&candidates, "10.0.0.1", "10.0.0.1");
    expect_miss(&candidates, 1, "10.0.0.1");
    source(&candidates, "10.0.0.9");
    assert_int_equal(candidates_patience_ms(&candidates, &named), 500);
    expect_miss(&candidates, 2, "10.0.0.9");
    assert_int_equal(candidates_patience_ms(&candidates, &named), 4000);
    expect_miss(&candidates, 3, "10.0.0.1");
    assert_int_equal(candidates_patience_ms(&candidates, &named), 8000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_take_turns_after_misses),
        cmocka_unit_test(a_wrong_source_rests_until_the_node_connects_again),
        cmocka_unit_test(only_the_source_outlasts_a_lookup),
        cmocka_unit_test(a_slow_node_gets_more_time_and_a_new_source_cuts_it_short),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
