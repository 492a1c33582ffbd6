// SPDX-License-Identifier: Apache-2.0
// Tests of JSON Merge Patch: the examples of RFC 7396, and how a value's formatting is preserved.
#include "tests/unit/api/check.h"

#include "api/resources/json_merge.h"

enum { DEPTH = 8 };

static enum error try_merge(const char *value, const char *patch, struct buffer *merged,
                            struct problem *problem)
{
    *problem = (struct problem){0};
    return json_merge((struct json_text){value, strlen(value)},
                      (struct json_text){patch, strlen(patch)}, DEPTH, merged, problem);
}

static void assert_merged(const char *value, const char *patch, const char *expected)
{
    struct buffer merged = {0};
    struct problem problem;

    assert_int_equal(try_merge(value, patch, &merged, &problem), ERROR_OK);
    buffer_u8(&merged, '\0');
    assert_string_equal((const char *)merged.data, expected);
    buffer_deinit(&merged);
}

static void merges_as_the_rfc_says(void **state)
{
    static const char *const cases[][3] = {
        {"{\"a\":\"b\"}", "{\"a\":\"c\"}", "{\"a\":\"c\"}"},
        {"{\"a\":\"b\"}", "{\"b\":\"c\"}", "{\"a\":\"b\",\"b\":\"c\"}"},
        {"{\"a\":\"b\"}", "{\"a\":null}", "{}"},
        {"{\"a\":\"b\",\"b\":\"c\"}", "{\"a\":null}", "{\"b\":\"c\"}"},
        {"{\"a\":[\"b\"]}", "{\"a\":\"c\"}", "{\"a\":\"c\"}"},
        {"{\"a\":\"c\"}", "{\"a\":[\"b\"]}", "{\"a\":[\"b\"]}"},
        {"{\"a\":{\"b\":\"c\"}}", "{\"a\":{\"b\":\"d\",\"c\":null}}", "{\"a\":{\"b\":\"d\"}}"},
        {"{\"a\":[{\"b\":\"c\"}]}", "{\"a\":[1]}", "{\"a\":[1]}"},
        {"{\"e\":null}", "{\"a\":1}", "{\"e\":null,\"a\":1}"},
        {"[1,2]", "{\"a\":\"b\",\"c\":null}", "{\"a\":\"b\"}"},
        {"{}", "{\"a\":{\"bb\":{\"ccc\":null}}}", "{\"a\":{\"bb\":{}}}"},
        {"", "{\"a\":{\"b\":null,\"c\":1}}", "{\"a\":{\"c\":1}}"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_merged(cases[i][0], cases[i][1], cases[i][2]);
}

static void unchanged_members_keep_their_order_and_formatting(void **state)
{
    (void)state;
    assert_merged("{\"z\":1.50,\"a\":1e3,\"u\":\"a/b \xc3\xa4\",\"big\":9007199254740993}",
                  "{\"n\":1}",
                  "{\"z\":1.50,\"a\":1e3,\"u\":\"a/b \xc3\xa4\",\"big\":9007199254740993,\"n\":1}");
    assert_merged("{}", "{\"a\":18446744073709551615,\"b\":-9223372036854775808}",
                  "{\"a\":18446744073709551615,\"b\":-9223372036854775808}");
    assert_merged("{\n  \"a\": 1\n}\n", "{\"b\":2}", "{\n  \"a\": 1,\n  \"b\": 2\n}\n");
}

static void assert_refused(const char *value, const char *patch, enum error error,
                           const char *detail)
{
    struct buffer merged = {0};
    struct problem problem;

    assert_int_equal(try_merge(value, patch, &merged, &problem), error);
    assert_contains(problem.detail, detail);
    assert_int_equal(merged.length, 0);
}

static void errors_distinguish_a_bad_patch_from_a_bad_value(void **state)
{
    (void)state;
    assert_refused("{}", "", ERROR_BAD_JSON, "empty");
    assert_refused("{}", "[1]", ERROR_BAD_JSON, "object");
    assert_refused("{}", "5", ERROR_BAD_JSON, "object");
    assert_refused("{}", "null", ERROR_BAD_JSON, "object");
    assert_refused("{}", "{\"a\":1,\"a\":2}", ERROR_BAD_JSON, "same name");
    assert_refused("blue", "{}", ERROR_WRONG_VALUE, "cannot be parsed as JSON");
    assert_refused("\xff", "{}", ERROR_WRONG_VALUE, "UTF-8");
    assert_refused("{\"a\":123456789012345678901234567890}", "{}", ERROR_WRONG_VALUE, "64 bits");
    assert_refused("{}", "{\"a\":18446744073709551616}", ERROR_BAD_JSON, "64 bits");
    assert_refused("{}", "{\"a\":-9223372036854775809}", ERROR_BAD_JSON, "64 bits");
    assert_refused("[[[[[[[[[1]]]]]]]]]", "{}", ERROR_WRONG_VALUE, "deep");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(merges_as_the_rfc_says),
        cmocka_unit_test(unchanged_members_keep_their_order_and_formatting),
        cmocka_unit_test(errors_distinguish_a_bad_patch_from_a_bad_value),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
