// SPDX-License-Identifier: Apache-2.0
// Tests of the pure parts of watching: tree order and filters, event ids, event text, and
// deadlines.
#include "tests/unit/api/check.h"

#include <stdlib.h>

#include "api/wire/accept.h"
#include "edge/hub/deadlines.h"
#include "api/watching/event.h"
#include "api/watching/filter.h"
#include "storage/command/path.h"

// ---- Tree order and filters --------------------------------------------------------------------

static void filter_order_is_that_of_a_listing(void **state)
{
    static const char *const listed[] = {"/",     "/a",   "/a/b",     "/a/b/c", "/a/c",
                                         "/a b",  "/a!x", "/a-",      "/a.b",   "/a0",
                                         "/aa/z", "/b",   "/\xc3\xa4"};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(listed); i++) {
        for (size_t j = 0; j < COUNT_OF(listed); j++) {
            int order = path_order(listed[i], strlen(listed[i]), listed[j], strlen(listed[j]));
            assert_int_equal((order > 0) - (order < 0), (i > j) - (i < j));
        }
    }
}

static long find(const struct filter *filter, const char *path)
{
    return filter_find(filter, path, strlen(path));
}

static void filter_of_single_znodes_matches_only_those(void **state)
{
    struct filter filter;

    (void)state;
    filter_init(&filter, "/b\0/a\0/a/b\0/a", 4, false);
    assert_int_equal(filter.count, 3);
    assert_int_equal(find(&filter, "/a"), 0);
    assert_int_equal(find(&filter, "/a/b"), 1);
    assert_int_equal(find(&filter, "/b"), 2);
    assert_int_equal(find(&filter, "/"), FILTER_NONE);
    assert_int_equal(find(&filter, "/a/c"), FILTER_NONE);
    assert_int_equal(find(&filter, "/bb"), FILTER_NONE);
    filter_deinit(&filter);
}

static void filter_of_trees_drops_covered_paths(void **state)
{
    struct filter filter;

    (void)state;
    filter_init(&filter, "/a/b/c\0/a-\0/a\0/a/z\0/c/d", 5, true);
    assert_int_equal(filter.count, 3);
    assert_int_equal(find(&filter, "/a"), 0);
    assert_int_equal(find(&filter, "/a/zz/y"), 0);
    assert_int_equal(find(&filter, "/a-"), 1);
    assert_int_equal(find(&filter, "/a-/x"), 1);
    assert_int_equal(find(&filter, "/a-x"), FILTER_NONE);
    assert_int_equal(find(&filter, "/ab"), FILTER_NONE);
    assert_int_equal(find(&filter, "/c"), FILTER_NONE);
    assert_int_equal(find(&filter, "/c/d/e"), 2);
    filter_deinit(&filter);
}

static void filter_of_the_root_covers_everything(void **state)
{
    struct filter filter;

    (void)state;
    filter_init(&filter, "/x\0/", 2, true);
    assert_int_equal(filter.count, 1);
    assert_int_equal(find(&filter, "/"), 0);
    assert_int_equal(find(&filter, "/any/where"), 0);
    filter_deinit(&filter);
}

// ---- Ids ---------------------------------------------------------------------------------------

static void event_id_is_read_as_it_was_written(void **state)
{
    static const uint8_t cluster[16] = {0x0f, 0x1c, 0x2a, 0xf5, 0xff};
    static const uint64_t zxids[] = {0, 1, 12345678, (UINT64_C(1) << 53) - 1};
    char text[EVENT_ID_MAX];
    struct event_id id;

    (void)state;
    assert_int_equal(event_id_tag(cluster), 0x0f1c2af5);
    for (size_t i = 0; i < COUNT_OF(zxids); i++) {
        event_id_write(text, 0x0f1c2af5, zxids[i]);
        assert_true(event_id_parse(text, &id));
        assert_true(id.has_tag && id.tag == 0x0f1c2af5 && id.zxid == zxids[i]);
    }
    assert_true(event_id_parse("12345678", &id));
    assert_true(!id.has_tag && id.zxid == 12345678);
}

static void event_id_refuses_anything_else(void **state)
{
    static const char *const wrong[] = {"",
                                        ".",
                                        "0f1c2af5",
                                        "0f1c2af5.",
                                        "0f1c2af.1",
                                        "0f1c2af50.1",
                                        "0F1C2AF5.1",
                                        "0f1c2af5.x",
                                        "0f1c2af5.1 ",
                                        "-1",
                                        "1.5",
                                        "9007199254740992",
                                        "0f1c2af5.99999999999999999"};
    struct event_id id;

    (void)state;
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(event_id_parse(wrong[i], &id));
}

// ---- Events as text ----------------------------------------------------------------------------

static void expect_text(struct buffer *text, const char *expected)
{
    buffer_u8(text, '\0');
    assert_string_equal((const char *)text->data, expected);
    buffer_deinit(text);
    *text = (struct buffer){0};
}

static void event_has_an_id_only_when_closed_with_one(void **state)
{
    struct buffer text = {0};
    struct event_writer writer = {.tag = 0xabc, .into = &text};

    (void)state;
    event_open(&writer, "created", "/a\n", 3, 7);
    event_open(&writer, "deleted", "/b", 2, 7);
    event_close(&writer, true);
    event_close(&writer, true);
    expect_text(&text,
                "event: created\ndata: {\"event\":\"created\",\"path\":\"/a\\n\",\"zxid\":7}\n\n"
                "event: deleted\ndata: {\"event\":\"deleted\",\"path\":\"/b\",\"zxid\":7}\n"
                "id: 00000abc.7\n\n");
}

static void event_lines_are_objects(void **state)
{
    struct buffer text = {0};
    struct event_writer writer = {.tag = 0xabc, .lines = true, .into = &text};

    (void)state;
    event_retry(&writer, &(struct headers){.value[HEADER_PRAGMA] = "no-cache"}, 500);
    event_open(&writer, "bookmark", NULL, 0, 7);
    event_close(&writer, true);
    event_comment(&writer);
    event_open(&writer, "changed", "/b", 2, 8);
    event_data(&writer, (const uint8_t *)"\xff", 1, false);
    event_close(&writer, false);
    expect_text(&text,
                "{\"event\":\"bookmark\",\"zxid\":7,\"id\":\"00000abc.7\"}\n"
                "{\"event\":\"heartbeat\"}\n"
                "{\"event\":\"changed\",\"path\":\"/b\",\"zxid\":8,\"data\":\"/w==\","
                "\"encoding\":\"base64\"}\n");
}

static void problem_event_has_the_members_of_a_problem(void **state)
{
    struct buffer text = {0};
    struct event_writer writer = {.into = &text};

    (void)state;
    event_problem(&writer, ERROR_CORRUPT, &(struct problem){.detail = "why"}, 9, "r-1");
    buffer_u8(&text, '\0');
    assert_contains((const char *)text.data,
                    "event: problem\ndata: {\"event\":\"problem\",\"type\":"
                    "\"/problems/corrupt\"");
    assert_contains((const char *)text.data, "\"zxid\":9,\"request_id\":\"r-1\"}\n\n");
    buffer_deinit(&text);
}

static void accept_selects_lines_only_if_it_prefers_them(void **state)
{
    (void)state;
    assert_true(accept_prefers_lines("application/x-ndjson"));
    assert_true(accept_prefers_lines("text/event-stream;q=0.5, application/x-ndjson"));
    assert_false(accept_prefers_lines("text/event-stream, application/x-ndjson"));
    assert_false(accept_prefers_lines("*/*"));
    assert_false(accept_prefers_lines(NULL));
}

// ---- Deadlines ---------------------------------------------------------------------------------

enum { ITEMS = 500 };

static void deadlines_come_in_order_and_can_be_taken_out(void **state)
{
    struct deadline items[ITEMS] = {0};
    struct deadlines heap = {0};
    uint64_t random = 1, last = 0;
    size_t left = 0;

    (void)state;
    for (size_t i = 0; i < ITEMS; i++) {
        random = random * 6364136223846793005u + 1442695040888963407u;
        items[i].at_ns = random >> 56;
        deadlines_add(&heap, &items[i]);
    }
    for (size_t i = 0; i < ITEMS; i += 3) {
        deadlines_remove(&heap, &items[i]);
        deadlines_remove(&heap, &items[i]);
    }
    for (struct deadline *item; (item = deadlines_first(&heap)) != NULL; left++) {
        assert_true(item->at_ns >= last);
        assert_true((item - items) % 3 != 0);
        last = item->at_ns;
        deadlines_remove(&heap, item);
    }
    assert_int_equal(left, ITEMS - (ITEMS + 2) / 3);
    deadlines_deinit(&heap);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(filter_order_is_that_of_a_listing),
        cmocka_unit_test(filter_of_single_znodes_matches_only_those),
        cmocka_unit_test(filter_of_trees_drops_covered_paths),
        cmocka_unit_test(filter_of_the_root_covers_everything),
        cmocka_unit_test(event_id_is_read_as_it_was_written),
        cmocka_unit_test(event_id_refuses_anything_else),
        cmocka_unit_test(event_has_an_id_only_when_closed_with_one),
        cmocka_unit_test(event_lines_are_objects),
        cmocka_unit_test(problem_event_has_the_members_of_a_problem),
        cmocka_unit_test(accept_selects_lines_only_if_it_prefers_them),
        cmocka_unit_test(deadlines_come_in_order_and_can_be_taken_out),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
