// SPDX-License-Identifier: Apache-2.0
// Tests of JSON Merge Patch: the examples of RFC 7396, how a value's layout is kept, and random
// merges against a plain model.
#include "tests/unit/api/check.h"

#include <json.h>

#include "api/resources/znodes/json_merge.h"

enum { MOST = 1 << 20, SEEDS = 1000 };

#define MARK "\xef\xbb\xbf"

static enum error try_merge(const char *value, const char *patch, struct buffer *merged,
                            struct problem *problem)
{
    *problem = (struct problem){0};
    return json_merge((struct json_put_text){value, strlen(value)},
                      (struct json_put_text){patch, strlen(patch)}, MOST, merged, problem);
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
        {"{\"v\":[1,2]}", "{\"v\":{\"a\":\"b\",\"c\":null}}", "{\"v\":{\"a\":\"b\"}}"},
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

// Returns the text with double quotes in place of single ones, which are easier to read here.
static const char *quoted(struct buffer *into, const char *text)
{
    buffer_clear(into);
    for (; *text != '\0'; text++)
        buffer_u8(into, *text == '\'' ? '"' : (uint8_t)*text);
    buffer_u8(into, '\0');
    return (const char *)into->data;
}

static void assert_cases(const char *const cases[][3], size_t count)
{
    struct buffer texts[3] = {0};

    for (size_t i = 0; i < count; i++)
        assert_merged(quoted(&texts[0], cases[i][0]), quoted(&texts[1], cases[i][1]),
                      quoted(&texts[2], cases[i][2]));
    for (size_t i = 0; i < 3; i++)
        buffer_deinit(&texts[i]);
}

static void bytes_that_do_not_change_stay(void **state)
{
    static const char *const cases[][3] = {
        {"{'a':[1,2]}\n", "{'b':1}", "{'a':[1,2],'b':1}\n"},
        {MARK " {'a' :\t1 , 'b':2 }\r\n\r\n", "{'a':3}", MARK " {'a' :\t3 , 'b':2 }\r\n\r\n"},
        {"{'s':'\\u00e4\\/}\\'\\\\','n':-0,'a':1}", "{'a':2}",
         "{'s':'\\u00e4\\/}\\'\\\\','n':-0,'a':2}"},
        {"{'n':123456789012345678901234567890}", "{'a':1}",
         "{'n':123456789012345678901234567890,'a':1}"},
        {"{'\\u00e4':1,'\\ud83d\\ude00':2}", "{'\xc3\xa4':3,'\xf0\x9f\x98\x80':null}",
         "{'\\u00e4':3}"},
        {"{'a/b':1}", MARK "{'a\\/b':'\\u00e4'}\n", "{'a/b':'\xc3\xa4'}"},
        {"{'//':1,'a':1,'//':2}", "{'a':2}", "{'//':1,'a':2,'//':2}"},
        {"{'a':[ 1,\n2 ],'b':{ }}", "{'a':[1,2],'b':{'c':null}}", "{'a':[ 1,\n2 ],'b':{ }}"},
        {"\n", "{'a': 1}", "{'a':1}\n"},
        {MARK, "{}", MARK "{}"},
        {"null\n", "{'a':1}", "{'a':1}\n"},
    };

    (void)state;
    assert_cases(cases, COUNT_OF(cases));
}

static void new_text_follows_its_neighbours(void **state)
{
    static const char *const cases[][3] = {
        {"{ 'a': 1 }", "{'b':[1,{'c':null}]}", "{ 'a': 1, 'b': [1, {'c': null}] }"},
        {"{'a':1, 'b':2}", "{'c':3}", "{'a':1, 'b':2, 'c':3}"},
        {"{\n 'a'   :    1\n}", "{'b':2}", "{\n 'a'   :    1,\n 'b' : 2\n}"},
        {"{\n}\n", "{'a':1}", "{\n  'a':1\n}\n"},
        {"{\n\t'a': [1, 2]\n}", "{'a':[3,4]}", "{\n\t'a': [3, 4]\n}"},
        {"{\n\t'a': {'b': 1}\n}", "{'a':{'c':[2]}}", "{\n\t'a': {'b': 1, 'c': [2]}\n}"},
        {"{\r\n\t'a': {}\r\n}", "{'a':{'b':1}}", "{\r\n\t'a': {\r\n\t\t'b': 1\r\n\t}\r\n}"},
        {"{\n 'a':1,\n\n 'b':2,\n 'c':3\n}", "{'b':null}", "{\n 'a':1,\n\n 'c':3\n}"},
        {"{\n 'a':1,\n 'b':2,\n\n 'c':3\n}", "{'b':null}", "{\n 'a':1,\n\n 'c':3\n}"},
        {"{\n 'a':1,\n\n 'b':2\n}", "{'a':null,'c':3}", "{\n 'b':2,\n 'c':3\n}"},
        {"{\n 'a':1\n}\n", "{'a':null}", "{}\n"},
    };

    (void)state;
    assert_cases(cases, COUNT_OF(cases));
}

static void assert_refused(const char *value, const char *patch, enum error error,
                           const char *detail)
{
    struct buffer merged = {0};
    struct problem problem;

    assert_int_equal(try_merge(value, patch, &merged, &problem), error);
    assert_contains(problem.detail, detail);
    assert_int_equal(merged.length, 0);
    assert_true(merged.capacity <= 2 * MOST);
    buffer_deinit(&merged);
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
    assert_refused("{\"a\":1,\"\\u0061\":2}", "{\"a\":3}", ERROR_WRONG_VALUE, "named \"a\"");
    assert_refused("41\n", "{\"add\":1}", ERROR_WRONG_VALUE, "?add=");
    assert_refused("{}", "{\"a\":18446744073709551616}", ERROR_BAD_JSON, "64 bits");
    assert_refused("{}", "{\"a\":-9223372036854775809}", ERROR_BAD_JSON, "64 bits");
}

// Returns `levels` nested objects around `core`.
static const char *nested(struct buffer *into, unsigned levels, const char *core)
{
    buffer_clear(into);
    for (unsigned i = 0; i < levels; i++)
        buffer_text(into, "{\"a\":");
    buffer_text(into, core);
    for (unsigned i = 0; i < levels; i++)
        buffer_u8(into, '}');
    buffer_u8(into, '\0');
    return (const char *)into->data;
}

static void value_and_patch_have_up_to_64_levels(void **state)
{
    struct buffer value = {0}, patch = {0};

    (void)state;
    nested(&patch, 64, "2");
    assert_merged(nested(&value, 64, "1"), (const char *)patch.data, (const char *)patch.data);
    assert_refused(nested(&value, 64, "[]"), "{}", ERROR_WRONG_VALUE, "the limit is 64 levels");
    assert_refused("{}", nested(&patch, 65, "1"), ERROR_BAD_JSON, "the limit is 64 levels");
    buffer_deinit(&value);
    buffer_deinit(&patch);
}

// The indentation of the new members would take 10 GB.
static void a_result_above_the_limit_is_not_built(void **state)
{
    struct buffer value = {0}, patch = {0};

    (void)state;
    buffer_printf(&value, "{\n%*s\"a\":1}", 500000, "");
    for (int i = 0; i < 20000; i++)
        buffer_printf(&patch, "%c\"%d\":0", i == 0 ? '{' : ',', i);
    buffer_printf(&patch, "}");
    assert_refused((const char *)value.data, (const char *)patch.data, ERROR_BODY_TOO_LARGE,
                   "the limit is 1048576");
    buffer_deinit(&value);
    buffer_deinit(&patch);
}

// ---- Random merges ------------------------------------------------------------------------------

static unsigned draw(uint64_t *random, size_t count)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((*random >> 33) % count);
}

static struct json_object *random_value(uint64_t *random, unsigned depth);

// There are few names, so that a patch often meets a member.
static struct json_object *random_object(uint64_t *random, unsigned depth, unsigned least)
{
    static const char *const names[] = {"a", "b", "", "\"},:\\", "\xc3\xa4\n"};
    struct json_object *object = json_object_new_object();

    for (unsigned left = least + draw(random, 5); left > 0; left--) {
        const char *name = names[draw(random, COUNT_OF(names))];
        json_object_object_add(object, name, random_value(random, depth));
    }
    return object;
}

static struct json_object *random_value(uint64_t *random, unsigned depth)
{
    static const char *const scalars[] = {"null", "null", "true", "-7", "1.50", "\"] \\\\\""};
    unsigned kind = depth > 0 ? draw(random, 5) : 0;

    if (kind < 2)
        return json_tokener_parse(scalars[draw(random, COUNT_OF(scalars))]);
    if (kind < 4)
        return random_object(random, depth - 1, 0);
    struct json_object *array = json_object_new_array();
    for (unsigned left = draw(random, 3); left > 0; left--)
        json_object_array_add(array, random_value(random, depth - 1));
    return array;
}

// The algorithm of RFC 7396. Changes `value`, and returns a new reference.
static struct json_object *model(struct json_object *value, struct json_object *patch)
{
    if (!json_object_is_type(patch, json_type_object))
        return json_object_get(patch);
    struct json_object *merged = json_object_is_type(value, json_type_object)
                                     ? json_object_get(value)
                                     : json_object_new_object();
    json_object_object_foreach(patch, name, member)
    {
        if (member == NULL)
            json_object_object_del(merged, name);
        else
            json_object_object_add(merged, name,
                                   model(json_object_object_get(merged, name), member));
    }
    return merged;
}

static const char *plain(struct json_object *value)
{
    return json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN);
}

struct style {
    const char *line_end, *step, *colon, *comma;
    uint64_t *random; // if set, any white space surrounds each punctuation mark
};

static void new_line(struct buffer *into, const struct style *style, unsigned level)
{
    buffer_text(into, style->line_end);
    while (level-- > 0)
        buffer_text(into, style->step);
}

static void any_space(struct buffer *into, const struct style *style)
{
    while (style->random != NULL && draw(style->random, 2) == 0)
        buffer_u8(into, (uint8_t)" \t\r\n"[draw(style->random, 4)]);
}

// Returns the text of a value, as a formatter with this style saves it.
static char *styled(struct buffer *into, struct json_object *value, const struct style *style)
{
    bool in_string = false;
    unsigned level = 0;

    buffer_clear(into);
    for (const char *at = plain(value); *at != '\0'; at++) {
        in_string ^= *at == '"';
        if (in_string || strchr("{}[]:,", *at) == NULL) {
            if (*at == '\\')
                buffer_u8(into, (uint8_t)*at++);
            buffer_u8(into, (uint8_t)*at);
            continue;
        }
        any_space(into, style);
        if (strchr("}]", *at) != NULL && strchr("{[", at[-1]) == NULL)
            new_line(into, style, --level);
        buffer_text(into, *at == ':' ? style->colon : *at == ',' ? style->comma : (char[]){*at, 0});
        if (*at == ',' || (strchr("{[", *at) != NULL && strchr("}]", at[1]) == NULL))
            new_line(into, style, level += *at != ',');
        any_space(into, style);
    }
    buffer_printf(into, "%s", style->line_end);
    return (char *)into->data;
}

static void the_result_is_what_a_formatter_makes_of_the_model(void **state)
{
    static const struct style styles[] = {{"", "", ":", ",", NULL},
                                          {"", "", ": ", ", ", NULL},
                                          {"\n", "  ", ": ", ",", NULL},
                                          {"\n", "", ":", ",", NULL},
                                          {"\r\n", "\t", " : ", ",", NULL}};
    struct buffer before = {0}, changes = {0}, after = {0};

    (void)state;
    for (uint64_t seed = 0, random = 1; seed < SEEDS; seed++) {
        const struct style *style = &styles[seed % COUNT_OF(styles)];
        struct json_object *value = random_object(&random, 3, 1);
        struct json_object *patch = random_object(&random, 3, 0);
        styled(&before, value, style);
        styled(&changes, patch, &styles[draw(&random, COUNT_OF(styles))]);
        json_object_put(model(value, patch));
        assert_merged((char *)before.data, (char *)changes.data, styled(&after, value, style));
        json_object_put(value);
        json_object_put(patch);
    }
    buffer_deinit(&before);
    buffer_deinit(&changes);
    buffer_deinit(&after);
}

// If the text is accepted, the result must be the model's, and the same patch must leave it alone.
static bool merges_like_the_model(const char *text, struct json_object *patch)
{
    struct buffer merged = {0};
    struct problem problem;
    bool accepted = try_merge(text, plain(patch), &merged, &problem) == ERROR_OK;

    if (accepted) {
        buffer_u8(&merged, '\0');
        struct json_object *value = json_tokener_parse(text), *expected = model(value, patch);
        struct json_object *result = json_tokener_parse((char *)merged.data);
        assert_string_equal(plain(result), plain(expected));
        assert_merged(text, "{}", text);
        assert_merged((char *)merged.data, plain(patch), (char *)merged.data);
        json_object_put(result);
        json_object_put(expected);
        json_object_put(value);
    }
    buffer_deinit(&merged);
    return accepted;
}

static void any_layout_and_any_damage_give_the_model_or_an_error(void **state)
{
    static const char damage[] = "{}[]:,\"\\ -1a";
    uint64_t random = 2;
    const struct style wild = {"", "", ":", ",", &random};
    struct buffer text = {0};

    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct json_object *value = random_object(&random, 3, 0);
        struct json_object *patch = random_object(&random, 3, 0);
        assert_true(merges_like_the_model(styled(&text, value, &wild), patch));
        size_t at = draw(&random, text.length);
        text.data[at] = (uint8_t)damage[draw(&random, sizeof damage)]; // NUL cuts the text
        if (text.data[strspn((char *)text.data, " \t\r\n")] != '\0')
            merges_like_the_model((char *)text.data, patch);
        json_object_put(value);
        json_object_put(patch);
    }
    buffer_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(merges_as_the_rfc_says),
        cmocka_unit_test(unchanged_members_keep_their_order_and_formatting),
        cmocka_unit_test(bytes_that_do_not_change_stay),
        cmocka_unit_test(new_text_follows_its_neighbours),
        cmocka_unit_test(errors_distinguish_a_bad_patch_from_a_bad_value),
        cmocka_unit_test(value_and_patch_have_up_to_64_levels),
        cmocka_unit_test(a_result_above_the_limit_is_not_built),
        cmocka_unit_test(the_result_is_what_a_formatter_makes_of_the_model),
        cmocka_unit_test(any_layout_and_any_damage_give_the_model_or_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
