// SPDX-License-Identifier: Apache-2.0
// A PUT that adds to a number.
#include "storage/view/view.h"
#include "tests/unit/storage/fixture.h"

#include <string.h>

static struct op op_add(const char *path, const char *number)
{
    return op_flagged(op_put(path, number), OP_ADDS);
}

static void check_value(struct fixture *fixture, const char *path, const char *expected)
{
    struct znode node;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_get(view, path, strlen(path), true, &node), ERROR_OK);
    assert_int_equal(node.stat.data_length, strlen(expected));
    assert_memory_equal(node.data, expected, strlen(expected));
    view_close(view);
}

static void put_adds_to_a_number(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_add("/n", "-5")), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].flags,
                     RESULT_CREATED | RESULT_HAS_STAT | RESULT_HAS_NUMBER);
    assert_int_equal(fixture->last.ops[0].number, -5);
    assert_int_equal(run(fixture, op_add("/n", "47")), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].number, 42);
    check_value(fixture, "/n", "42");
    assert_int_equal(stat_of(fixture, "/n").version, 1);
    run(fixture, op_put("/n", ""));
    assert_int_equal(run(fixture, op_add("/n", "7")), ERROR_OK);
    check_value(fixture, "/n", "7");
}

static void adding_to_a_non_number_fails_and_changes_nothing(void **context)
{
    static const char *const values[] = {
        "x", "-", "1 ", "+1", "1.0", "9007199254740992", "--1", "0x1", "00000000000000001"};
    struct fixture *fixture = *context;

    run(fixture, op_create("/n", ""));
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        run(fixture, op_put("/n", values[i]));
        uint64_t zxid = position_of(fixture).zxid;
        assert_int_equal(run(fixture, op_add("/n", "1")), ERROR_WRONG_VALUE);
        assert_int_equal(position_of(fixture).zxid, zxid);
        check_value(fixture, "/n", values[i]);
    }
}

static void since_format_20_a_counter_keeps_the_padding_around_its_number(void **context)
{
    static const char *const values[][2] = {
        {"41\n", "42\n"},
        {" \t99\r\n", " \t100\r\n"},
        {"\xef\xbb\xbf-1\r\n",
         "\xef\xbb\xbf"
         "0\r\n"},
        {"\n", "1\n"},
        {"                -9007199254740991                ",
         "                -9007199254740990                "},
    };
    struct fixture *fixture = *context;

    for (fixture->format = FORMAT_18; fixture->format <= FORMAT_20; fixture->format++) {
        bool adds = fixture->format == FORMAT_20;
        for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
            run(fixture, op_put("/n", values[i][0]));
            assert_int_equal(run(fixture, op_add("/n", "1")), adds ? ERROR_OK : ERROR_WRONG_VALUE);
            check_value(fixture, "/n", values[i][adds]);
        }
    }
}

static void format_20_allows_no_other_padding(void **context)
{
    static const char *const values[] = {
        "1\n2\n", "- 1", "1\v", " \xef\xbb\xbf", "\xef\xbb", "1                                 "};
    struct fixture *fixture = *context;
    char large[5000] = "1"; // not stored inline

    fixture->format = FORMAT_20;
    memset(large + 1, ' ', sizeof large - 2);
    run(fixture, op_put("/n", large));
    assert_int_equal(run(fixture, op_add("/n", "1")), ERROR_WRONG_VALUE);
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        run(fixture, op_put("/n", values[i]));
        assert_int_equal(run(fixture, op_add("/n", "1")), ERROR_WRONG_VALUE);
    }
}

static void sums_stay_within_the_safe_integers_of_json(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/n", "9007199254740990"));
    assert_int_equal(run(fixture, op_add("/n", "2")), ERROR_WRONG_VALUE);
    assert_int_equal(run(fixture, op_add("/n", "1")), ERROR_OK);
    assert_int_equal(run(fixture, op_add("/n", "-9007199254740991")), ERROR_OK);
    check_value(fixture, "/n", "0");
    assert_int_equal(run(fixture, op_add("/n", "-9007199254740991")), ERROR_OK);
    assert_int_equal(run(fixture, op_add("/n", "-1")), ERROR_WRONG_VALUE);
}

static void an_addition_obeys_conditions_and_keys(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_add("/n", "1");

    run(fixture, op_create("/n", "x"));
    assert_int_equal(run(fixture, op_matching(op, 99)), ERROR_PRECONDITION_FAILED);
    run(fixture, op_put("/n", "1"));
    fixture->keyed = (struct command){.key = (const uint8_t *)"k",
                                      .key_length = 1,
                                      .key_retention_us = 1000000,
                                      .key_capacity = 9};
    assert_int_equal(run(fixture, op), ERROR_OK);
    assert_int_equal(run(fixture, op), ERROR_OK);
    assert_true(fixture->last.result.replayed);
    assert_int_equal(fixture->last.ops[0].number, 2);
    fixture->keyed = (struct command){0};
    check_value(fixture, "/n", "2");
}

// A command with `tries` does not store its failure under the key. So a request can read the
// current value again and retry under the same key.
static void failed_precondition_is_not_stored_if_the_command_retries(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/n", "1"));
    fixture->keyed = (struct command){.tries = true,
                                      .key = (const uint8_t *)"k",
                                      .key_length = 1,
                                      .key_retention_us = 1000000,
                                      .key_capacity = 9};
    assert_int_equal(run(fixture, op_matching(op_put("/n", "2"), 99)), ERROR_PRECONDITION_FAILED);
    assert_int_equal(run(fixture, op_matching(op_put("/n", "2"), 1)), ERROR_OK);
    assert_false(fixture->last.result.replayed);
    assert_int_equal(run(fixture, op_matching(op_put("/n", "2"), 1)), ERROR_OK);
    assert_true(fixture->last.result.replayed);
    fixture->keyed = (struct command){0};
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(put_adds_to_a_number),
        TEST(adding_to_a_non_number_fails_and_changes_nothing),
        TEST(since_format_20_a_counter_keeps_the_padding_around_its_number),
        TEST(format_20_allows_no_other_padding),
        TEST(sums_stay_within_the_safe_integers_of_json),
        TEST(an_addition_obeys_conditions_and_keys),
        TEST(failed_precondition_is_not_stored_if_the_command_retries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
