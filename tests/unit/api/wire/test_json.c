// SPDX-License-Identifier: Apache-2.0
// Tests of the JSON writer, and of what the strict reader accepts and refuses.
#include "tests/unit/api/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "api/wire/json_reader.h"
#include "api/wire/json_writer.h"

static const struct json_limits limits = {
    .depth = 4, .containers = 10, .scalars = 40, .too_many = "that is too much"};

static void assert_written(const char *text, size_t length, const char *expected)
{
    struct buffer buffer = {0};
    struct json_writer json = {.into = &buffer};

    json_put_text(&json, text, length);
    assert_int_equal(buffer.length, strlen(expected));
    assert_memory_equal(buffer.data, expected, buffer.length);
    buffer_deinit(&buffer);
}

static void writer_escapes_special_characters(void **state)
{
    (void)state;
    assert_written("", 0, "\"\"");
    assert_written(NULL, 0, "\"\"");
    assert_written("a/b", 3, "\"a/b\"");
    assert_written("\"\\\b\f\n\r\t", 7, "\"\\\"\\\\\\b\\f\\n\\r\\t\"");
    assert_written("\0\x01\x1f\x7f", 4, "\"\\u0000\\u0001\\u001f\x7f\"");
    assert_written("\xc3\xa9\xf0\x9f\x98\x80", 6, "\"\xc3\xa9\xf0\x9f\x98\x80\"");
}

// Every offset matters, because the writer scans eight bytes at a time where it can.
static void writer_handles_every_ascii_byte_at_every_offset(void **state)
{
    char text[17], escaped[8], expected[64];

    (void)state;
    for (unsigned byte = 1; byte < 0x80; byte++) {
        snprintf(escaped, sizeof escaped, byte < 0x20 ? "\\u%04x" : "%c", byte);
        const char *special = strchr("\bb\ff\nn\rr\tt\"\"\\\\", (int)byte);
        if (special != NULL && (byte < 0x20 || byte == '"' || byte == '\\'))
            snprintf(escaped, sizeof escaped, "\\%c", special[1]);
        for (int place = 0; place < 16; place++) {
            memset(text, 'z', 16);
            text[16] = '\0';
            text[place] = (char)byte;
            snprintf(expected, sizeof expected, "\"%.*s%s%s\"", place, text, escaped,
                     text + place + 1);
            assert_written(text, 16, expected);
        }
    }
}

static uint64_t processor_ns(uint8_t byte)
{
    enum { LENGTH = 1 << 20, ROUNDS = 5 };
    uint8_t *text = malloc(LENGTH);
    uint64_t least = UINT64_MAX;

    memset(text, byte, LENGTH);
    for (int i = 0; i < ROUNDS; i++) {
        struct buffer buffer = {0};
        struct json_writer json = {.into = &buffer};
        struct timespec begin, end;
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &begin);
        json_put_text(&json, text, LENGTH);
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &end);
        buffer_deinit(&buffer);
        uint64_t ns = (uint64_t)(end.tv_sec - begin.tv_sec) * 1000000000u + (uint64_t)end.tv_nsec -
                      (uint64_t)begin.tv_nsec;
        least = ns < least ? ns : least;
    }
    free(text);
    return least;
}

// Binary integers and UTF-16 contain many control characters. Each one takes six bytes of output
// and is written separately.
static void control_characters_are_not_much_slower_than_text(void **state)
{
    (void)state;
    uint64_t text_ns = processor_ns('x'), zeros_ns = processor_ns('\0');
    print_message("1 MiB of letters: %d us, of zeros: %d us\n", (int)(text_ns / 1000),
                  (int)(zeros_ns / 1000));
    assert_true(zeros_ns < 200 * text_ns);
}

static void writer_replaces_invalid_utf8(void **state)
{
    (void)state;
    assert_written(
        "a\xff"
        "b",
        3,
        "\"a\xef\xbf\xbd"
        "b\"");
    assert_written("\xc3", 1, "\"\xef\xbf\xbd\"");
}

static void writer_places_commas(void **state)
{
    static const char expected[] =
        "{\"a\":1,\"b\":[true,null,-5,\"x\"],\"c\":{},\"d\":18446744073709551615,"
        "\"e\":[0.007,12.5,3,1.02]}\n";
    struct buffer buffer = {0};
    struct json_writer json = {.into = &buffer};

    (void)state;
    json_open(&json, '{');
    json_key(&json, "a");
    json_put_number(&json, 1);
    json_key(&json, "b");
    json_open(&json, '[');
    json_put_boolean(&json, true);
    json_put_null(&json);
    json_put_integer(&json, -5);
    json_put_string(&json, "x");
    json_close(&json, ']');
    json_key(&json, "c");
    json_open(&json, '{');
    json_close(&json, '}');
    json_key(&json, "d");
    json_put_number(&json, UINT64_MAX);
    json_key(&json, "e");
    json_open(&json, '[');
    json_put_thousandths(&json, 7);
    json_put_thousandths(&json, 12500);
    json_put_thousandths(&json, 3000);
    json_put_thousandths(&json, 1020);
    json_close(&json, ']');
    json_close(&json, '}');
    json_end(&json);
    assert_int_equal(buffer.length, strlen(expected));
    assert_memory_equal(buffer.data, expected, buffer.length);
    buffer_deinit(&buffer);
}

static void writer_writes_whole_members(void **state)
{
    const char *expected =
        "\"t\":\"a\",\"s\":\"\",\"n\":1,\"i\":-1,\"b\":false,\"k\":\"x\",\"u\":null";
    struct buffer buffer = {0};
    struct json_writer json = {.into = &buffer};

    (void)state;
    json_member_text(&json, "t", "ab", 1);
    json_member_string(&json, "s", "");
    json_member_number(&json, "n", 1);
    json_member_integer(&json, "i", -1);
    json_member_boolean(&json, "b", false);
    json_known_string(&json, "k", "x");
    json_known_string(&json, "u", "");
    assert_int_equal(buffer.length, strlen(expected));
    assert_memory_equal(buffer.data, expected, buffer.length);
    buffer_deinit(&buffer);
}

static enum error parse(const char *text, size_t length)
{
    struct json_document *document;
    struct problem problem = {0};

    enum error error = json_parse(text, length, &limits, &document, &problem);
    json_free(document);
    return error;
}

static void reader_accepts_valid_json(void **state)
{
    static const char *const good[] = {"{}",
                                       "[]",
                                       "[1,-0,2.5,1e9,-1.25E-3]",
                                       "{\"a\":{\"b\":[{}]}}",
                                       "\"\\ud83d\\ude00\\u0000\"",
                                       " \t\r\n{ \"a\" : null } ",
                                       "{\"gr\xc3\xbcn\":\"\xe2\x82\xac \xf0\x9f\x98\x80\"}",
                                       "[[],{},\",\"]",
                                       "true",
                                       "7",
                                       "\"\"",
                                       "{\"a\":1,\"b\":{\"a\":2}}",
                                       "[\":\",\"{\",\"'NaN\"]"};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(good); i++) {
        if (parse(good[i], strlen(good[i])) != ERROR_OK)
            fail_msg("refused: %s", good[i]);
    }
}

static void reader_refuses_invalid_json(void **state)
{
    static const char *const bad[] = {"",
                                      " ",
                                      "{",
                                      "[1,]",
                                      "{\"a\":1,}",
                                      "[[1] , \n]",
                                      "1 2",
                                      "1-2",
                                      "truefalse",
                                      "{},",
                                      "{a:1}",
                                      "{'a':1}",
                                      "['a']",
                                      "[NaN]",
                                      "[Infinity]",
                                      "[-Infinity]",
                                      "[1.]",
                                      "[.5]",
                                      "[01]",
                                      "[+1]",
                                      "[1e]",
                                      "[0x1]",
                                      "[tru]",
                                      "[TRUE]",
                                      "[nulll]",
                                      "[1]x",
                                      "[1][2]",
                                      "// c\n[1]",
                                      "[1 2]",
                                      "[\"\t\"]",
                                      "[\"\\x\"]",
                                      "[\"\\u12\"]",
                                      "[\"a]",
                                      "[\"\\ud800\"]",
                                      "[\"\\udc00\"]",
                                      "[\"\\ud800\\u0041\"]",
                                      "{\"a\\u0000b\":1}",
                                      "{\"a\":1,\"a\":2}",
                                      "{\"a\":1,\"\\u0061\":2}",
                                      "[{\"x\":{\"b\":1,\"b\":1}}]",
                                      "]",
                                      "{]",
                                      "[\"\xc0\xaf\"]",
                                      "[\"\xed\xa0\x80\"]",
                                      "[\"\xff\"]",
                                      "{\"a\"}",
                                      "{\"a\":}",
                                      ",",
                                      ":"};

    (void)state;
    assert_int_equal(parse(NULL, 0), ERROR_BAD_JSON); // a request without a body
    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        if (parse(bad[i], strlen(bad[i])) != ERROR_BAD_JSON)
            fail_msg("accepted: %s", bad[i]);
    }
    assert_int_equal(parse("[1]\0", 4), ERROR_BAD_JSON);
    assert_int_equal(parse("[\"a\0b\"]", 7), ERROR_BAD_JSON);
}

static void reader_limits_the_depth(void **state)
{
    (void)state;
    assert_int_equal(parse("[[[[1]]]]", 9), ERROR_OK);
    assert_int_equal(parse("[[[[[1]]]]]", 11), ERROR_BAD_JSON);
    assert_int_equal(parse("{\"a\":[{\"b\":[[1]]}]}", 19), ERROR_BAD_JSON);
}

static struct json_document *document_of(const char *text)
{
    struct json_document *document;
    struct problem problem = {0};

    assert_int_equal(json_parse(text, strlen(text), &limits, &document, &problem), ERROR_OK);
    return document;
}

static void reader_takes_numbers_only_of_the_exact_type_and_range(void **state)
{
    static const char *const bad[] = {"{\"n\":\"12\"}",
                                      "{\"n\":1.5}",
                                      "{\"n\":1.0}",
                                      "{\"n\":null}",
                                      "{\"n\":2147483648}",
                                      "{\"n\":true}",
                                      "{\"n\":99999999999999999999999}",
                                      "{\"n\":1e3}"};
    struct problem problem = {0};
    int32_t number = 7;

    (void)state;
    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        struct json_document *document = document_of(bad[i]);
        assert_int_equal(json_get_int32(json_root(document), "n", "x", &number, &problem),
                         ERROR_BAD_JSON);
        assert_contains(problem.detail, "\"n\" of x must be");
        json_free(document);
    }
    struct json_document *document = document_of("{\"n\":-2147483648}");
    assert_int_equal(json_get_int32(json_root(document), "m", "x", &number, &problem), ERROR_OK);
    assert_int_equal(number, 7);
    assert_int_equal(json_get_int32(json_root(document), "n", "x", &number, &problem), ERROR_OK);
    assert_int_equal(number, INT32_MIN);
    json_free(document);
}

static void reader_names_the_unknown_member(void **state)
{
    static const char *const allowed[] = {"a", NULL};
    struct json_document *document = document_of("{\"a\":1,\"b\":2}");
    struct problem problem = {0};

    (void)state;
    assert_int_equal(json_check_object(json_root(document), allowed, "it", &problem),
                     ERROR_BAD_JSON);
    assert_string_equal(problem.detail, "it has the unknown member \"b\"; the valid ones are: a");
    json_free(document);
}

static void reader_distinguishes_null_from_absent_and_keeps_nul(void **state)
{
    struct json_document *document = document_of("{\"n\":null,\"s\":\"a\\u0000b\",\"i\":1}");
    struct json_object *root = json_root(document);
    struct json_string_value value = {0};
    struct problem problem = {0};
    enum json_presence presence;

    (void)state;
    assert_int_equal(json_get_string(root, "x", true, "it", &value, &presence, &problem), ERROR_OK);
    assert_int_equal(presence, JSON_ABSENT);
    assert_int_equal(json_get_string(root, "n", true, "it", &value, &presence, &problem), ERROR_OK);
    assert_int_equal(presence, JSON_NULL);
    assert_int_equal(json_get_string(root, "n", false, "it", &value, &presence, &problem),
                     ERROR_BAD_JSON);
    assert_int_equal(json_get_string(root, "i", true, "it", &value, &presence, &problem),
                     ERROR_BAD_JSON);
    assert_int_equal(json_get_string(root, "s", true, "it", &value, &presence, &problem), ERROR_OK);
    assert_int_equal(value.length, 3);
    assert_memory_equal(value.text, "a\0b", 3);
    assert_false(json_string_is(&value, "a"));
    value.length = 1;
    assert_true(json_string_is(&value, "a"));
    json_free(document);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writer_escapes_special_characters),
        cmocka_unit_test(writer_handles_every_ascii_byte_at_every_offset),
        cmocka_unit_test(control_characters_are_not_much_slower_than_text),
        cmocka_unit_test(writer_replaces_invalid_utf8),
        cmocka_unit_test(writer_places_commas),
        cmocka_unit_test(writer_writes_whole_members),
        cmocka_unit_test(reader_accepts_valid_json),
        cmocka_unit_test(reader_refuses_invalid_json),
        cmocka_unit_test(reader_limits_the_depth),
        cmocka_unit_test(reader_takes_numbers_only_of_the_exact_type_and_range),
        cmocka_unit_test(reader_names_the_unknown_member),
        cmocka_unit_test(reader_distinguishes_null_from_absent_and_keeps_nul),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
