// SPDX-License-Identifier: Apache-2.0
// The one reader of all histories: the form of its changes, and the choice among the histories.
#include "tests/unit/storage/fixture.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "storage/command/acl.h"
#include "storage/command/principal.h"
#include "storage/view/timeline.h"

enum { TEXT_BYTES = 400 };

#define ALL_KINDS TIMELINE_ORDER(HISTORY_DEFAULT, HISTORY_CHOSEN, HISTORY_BELOW, HISTORY_WATCHED)

// An open timeline, and a text that describes what was read from it.
struct reading {
    struct timeline timeline;
    struct view *view;
    unsigned most; // stop after so many changes; 0: never
    char text[TEXT_BYTES];
};

static void begin(struct reading *reading, struct fixture *fixture, const char *path,
                  const enum history_kind *order)
{
    *reading = (struct reading){0};
    assert_int_equal(view_open(fixture->state, &reading->view), ERROR_OK);
    assert_int_equal(timeline_open(&reading->timeline, reading->view, path, strlen(path), order),
                     ERROR_OK);
}

static void end(struct reading *reading, const char *expected)
{
    timeline_deinit(&reading->timeline);
    view_close(reading->view);
    assert_string_equal(reading->text, expected);
}

#define SAY(reading, ...)                                                                          \
    snprintf(strchr((reading)->text, '\0'), TEXT_BYTES - strlen((reading)->text), __VA_ARGS__)

static char letter_of(const struct history_info *history)
{
    return history == NULL ? '-' : "?CBDW"[history->kind];
}

static void write_at(struct fixture *fixture, uint64_t time_ms, struct op op)
{
    fixture->wall_ms = time_ms;
    assert_int_equal(run(fixture, op), ERROR_OK);
}

// The history of watchers begins after zxid 0, that of /a after 3, that of /b/c after 5, and the
// default one after 7. The time of each change is 10,000 plus 10 times its zxid.
static int setup(void **context)
{
    int failed = fixture_setup(context);
    struct fixture *fixture = *context;
    const struct op ops[] = {op_create("/a", "1"),
                             op_create("/b", "2"),
                             op_make(OP_HISTORY_KEEP, "/a"),
                             op_set("/a", "4", -1),
                             op_make(OP_HISTORY_KEEP, "/b/c"),
                             op_create("/b/c", "6"),
                             op_set("/b", "7", -1),
                             op_set("/a", "8", -1),
                             op_delete("/b/c", -1)};

    for (unsigned zxid = 1; zxid <= sizeof ops / sizeof *ops; zxid++) {
        fixture->format = zxid < 8 ? FORMAT_18 : FORMAT_19;
        write_at(fixture, 10000 + 10 * zxid, ops[zxid - 1]);
        assert_int_equal(position_of(fixture).zxid, zxid);
    }
    return failed;
}

// ---- One history -------------------------------------------------------------------------------

// Writes "zxid.index", the kind, the path, "vVERSION", and the value, ? without one, or ! if
// hidden.
static bool describe(void *context, const struct history_change *found)
{
    struct reading *reading = context;
    struct history_change change = *found;

    assert_int_equal(history_load_value(reading->view, &change), ERROR_OK);
    SAY(reading, "%" PRIu64 ".%" PRIu32 "%c%.*s v%" PRId32, change.zxid, change.index,
        "?+=-"[change.kind], (int)(change.path_length), change.path, change.version);
    if (change.has_value)
        SAY(reading, " %.*s, ", (int)change.node.stat.data_length, (const char *)change.node.data);
    else
        SAY(reading, change.hidden ? " !, " : " ?, ");
    return true;
}

static void check_history(struct fixture *fixture, enum history_kind kind, uint64_t after,
                          const char *expected)
{
    struct reading reading;

    begin(&reading, fixture, "/a", TIMELINE_ORDER(kind));
    assert_int_equal(
        history_read(reading.view, reading.timeline.histories[0].id, after, describe, &reading),
        ERROR_OK);
    end(&reading, expected);
}

static void histories_differ_only_in_the_side_of_the_value(void **context)
{
    struct fixture *fixture = *context;

    RUN_MULTI(fixture, op_create("/a/x", "p"), op_set("/a/x", "q", -1), op_delete("/a/x", -1));
    check_history(fixture, HISTORY_WATCHED, 9, "10.0+/a/x v0 p, 10.1=/a/x v1 q, 10.2-/a/x v1 ?, ");
    check_history(fixture, HISTORY_CHOSEN, 9, "10.0+/a/x v0 ?, 10.1=/a/x v1 p, 10.2-/a/x v1 q, ");
    check_history(fixture, HISTORY_DEFAULT, 9, "10.0+/a/x v0 ?, 10.1=/a/x v1 p, 10.2-/a/x v1 q, ");
}

static void check_replaced(struct fixture *fixture, uint64_t zxid, enum error expected)
{
    struct reading reading;
    struct znode node;

    begin(&reading, fixture, "/a", TIMELINE_ORDER(HISTORY_CHOSEN));
    assert_int_equal(
        history_replaced(reading.view, reading.timeline.histories[0].id, zxid, 0, &node), expected);
    end(&reading, "");
}

static void no_history_has_an_erased_value(void **context)
{
    struct fixture *fixture = *context;
    struct op erase = op_make(OP_HISTORY_ERASE, "/a");

    check_replaced(fixture, 8, ERROR_OK);
    erase.kind = ERASE_VALUES;
    erase.limit = 100;
    assert_int_equal(run(fixture, erase), ERROR_OK);
    check_history(fixture, HISTORY_WATCHED, 6, "7.0=/b v1 7, 8.0=/a v2 ?, 9.0-/b/c v0 ?, ");
    check_history(fixture, HISTORY_DEFAULT, 6, "8.0=/a v2 ?, 9.0-/b/c v0 6, ");
    check_history(fixture, HISTORY_CHOSEN, 6, "8.0=/a v2 ?, ");
    check_replaced(fixture, 8, ERROR_HISTORY_GONE);
}

static void no_history_shows_a_value_that_an_access_list_hides(void **context)
{
    struct fixture *fixture = *context;
    struct op protect = op_make(OP_SET_ACL, "/a");
    struct buffer list = {0};
    struct acl_words words;
    const char *reason;

    assert_true(acl_read_words("sasl:web:r", 10, &words));
    assert_int_equal(acl_add(&list, &words, &(struct principal){0}, &reason), ERROR_OK);
    assert_int_equal(acl_take(&list, &protect.acl, &reason), ERROR_OK);
    assert_int_equal(run(fixture, protect), ERROR_OK);
    buffer_deinit(&list);
    check_history(fixture, HISTORY_WATCHED, 7, "8.0=/a v0 !, 9.0-/b/c v0 ?, ");
    check_history(fixture, HISTORY_DEFAULT, 7, "8.0=/a v1 !, 9.0-/b/c v0 6, ");
    check_replaced(fixture, 8, ERROR_NO_AUTH);
}

static void steps_back_through_changes_of_several_rows(void **context)
{
    struct fixture *fixture = *context;
    char large[5000] = {0};
    struct reading reading;

    memset(large, 'x', sizeof large - 1);
    RUN_MULTI(fixture, op_set("/a", large, -1), op_set("/a", large, -1), op_set("/a", "", -1));
    begin(&reading, fixture, "/a", TIMELINE_ORDER(HISTORY_CHOSEN));
    struct history_change change = {.history = reading.timeline.histories[0].id, .zxid = 11};
    while (history_previous(reading.view, 4, &change) == ERROR_OK) {
        assert_int_equal(history_load_value(reading.view, &change), ERROR_OK);
        SAY(&reading, "%" PRIu64 ".%" PRIu32 "%c ", change.zxid, change.index,
            change.node.data[change.node.stat.data_length - 1]);
    }
    end(&reading, "10.2x 10.1x 10.08 8.04 ");
}

static bool note_ephemeral(void *context, const struct history_change *change)
{
    struct reading *reading = context;

    SAY(reading, "%c", history_is_ephemeral(reading->view, change) ? 'e' : 'p');
    return true;
}

static void only_watchers_see_ephemerals(void **context)
{
    struct fixture *fixture = *context;
    struct reading reading;

    act_as(fixture, open_session(fixture));
    RUN_MULTI(fixture, op_kind(op_create("/a/e", ""), ZNODE_EPHEMERAL), op_create("/a/p", ""));
    begin(&reading, fixture, "/a", TIMELINE_ORDER(HISTORY_WATCHED, HISTORY_CHOSEN));
    assert_int_equal(timeline_read(&reading.timeline, 9, UINT32_MAX, note_ephemeral, &reading),
                     ERROR_OK);
    end(&reading, "epp");
}

static void versions_wrap_and_skip_minus_one(void **context)
{
    (void)context;
    assert_int_equal(history_next_version(0), 1);
    assert_int_equal(history_next_version(INT32_MAX), INT32_MIN);
    assert_int_equal(history_next_version(-2), 0);
}

// ---- The histories of a subtree ----------------------------------------------------------------

static void check_list(struct fixture *fixture, const char *path, const enum history_kind *order,
                       const char *expected)
{
    struct reading reading;

    begin(&reading, fixture, path, order);
    for (size_t i = 0; i < reading.timeline.count; i++) {
        const struct history_info *history = &reading.timeline.histories[i];
        SAY(&reading, "%c%" PRIu64 " ", letter_of(history), history->from);
    }
    end(&reading, expected);
}

static void lists_the_histories_in_the_given_order(void **context)
{
    check_list(*context, "/", ALL_KINDS, "D7 B3 B5 W0 ");
    check_list(*context, "/a", ALL_KINDS, "D7 C3 W0 ");
    check_list(*context, "/a/missing", ALL_KINDS, "D7 C3 W0 ");
    check_list(*context, "/ab", ALL_KINDS, "D7 W0 ");
    check_list(*context, "/b", ALL_KINDS, "D7 B5 W0 ");
    check_list(*context, "/a", TIMELINE_ORDER(HISTORY_WATCHED, HISTORY_CHOSEN), "W0 C3 ");
    check_list(*context, "/b", TIMELINE_ORDER(HISTORY_CHOSEN), "");
}

static void has_room_for_all_histories(void **context)
{
    char path[] = "/k0";

    while (run(*context, op_make(OP_HISTORY_KEEP, path)) == ERROR_OK)
        path[2]++;
    check_list(*context, "/", ALL_KINDS, "D7 B3 B5 B10 B11 B12 B13 B14 B15 W0 ");
}

// Writes the history that reaches each zxid from 0 to 9, and then timeline_from.
static void check_reach(struct fixture *fixture, const char *path, const enum history_kind *order,
                        const char *expected)
{
    struct reading reading;

    begin(&reading, fixture, path, order);
    for (uint64_t zxid = 0; zxid <= 9; zxid++)
        SAY(&reading, "%c", letter_of(timeline_reaching(&reading.timeline, zxid)));
    SAY(&reading, " %" PRIu64, timeline_from(&reading.timeline));
    end(&reading, expected);
}

static void prefers_the_first_history_that_has_the_whole_subtree(void **context)
{
    check_reach(*context, "/a", ALL_KINDS, "-WWWCCCCDD 0");
    check_reach(*context, "/a", TIMELINE_ORDER(HISTORY_CHOSEN, HISTORY_DEFAULT), "----CCCCCC 3");
    check_reach(*context, "/b", TIMELINE_ORDER(HISTORY_BELOW, HISTORY_DEFAULT), "--------DD 7");
}

static uint64_t position_at(struct fixture *fixture, const enum history_kind *order,
                            uint64_t time_ms)
{
    struct reading reading;
    uint64_t position;

    begin(&reading, fixture, "/a", order);
    assert_int_equal(timeline_since(&reading.timeline, time_ms, &position), ERROR_OK);
    end(&reading, "");
    return position;
}

static void finds_a_time_only_in_histories_that_go_back_to_it(void **context)
{
    assert_int_equal(position_at(*context, ALL_KINDS, 10020), 1);
    assert_int_equal(position_at(*context, ALL_KINDS, 10021), 2);
    assert_int_equal(position_at(*context, ALL_KINDS, 10075), 7);
    assert_int_equal(position_at(*context, ALL_KINDS, 20000), 9);
    assert_int_equal(position_at(*context, TIMELINE_ORDER(HISTORY_CHOSEN), 10075), 4);
    assert_int_equal(position_at(*context, TIMELINE_ORDER(HISTORY_CHOSEN), 10040), 0);
    assert_int_equal(position_at(*context, TIMELINE_ORDER(HISTORY_DEFAULT), 10075), 0);
}

// Writes the letter of the history and the zxid, with a star if the change is a repeat.
static bool note_source(void *context, const struct history_change *change)
{
    struct reading *reading = context;
    const struct history_info *history = reading->timeline.histories;

    while (history->id != change->history)
        history++;
    SAY(reading, "%c%" PRIu64 "%s ", letter_of(history), change->zxid,
        timeline_repeats(&reading->timeline, change) ? "*" : "");
    return --reading->most != 0;
}

static void check_range(struct fixture *fixture, const enum history_kind *order, uint64_t after,
                        uint64_t until, const char *expected)
{
    struct reading reading;

    begin(&reading, fixture, "/", order);
    assert_int_equal(timeline_read(&reading.timeline, after, until, note_source, &reading),
                     ERROR_OK);
    end(&reading, expected);
}

static void reads_each_change_once_apart_from_the_marked_repeats(void **context)
{
    check_range(*context, ALL_KINDS, 0, 9, "D8 D9 B4 B6 W1 W2 W4* W6* W7 ");
    check_range(*context, ALL_KINDS, 4, 8, "D8 B6 W6* W7 ");
    check_range(*context, ALL_KINDS, 2, 3, "");
    check_range(*context, TIMELINE_ORDER(HISTORY_WATCHED, HISTORY_DEFAULT), 6, 9,
                "W7 W8 W9 D8* D9* ");
}

static void a_visitor_stops_all_histories(void **context)
{
    struct reading reading;

    begin(&reading, *context, "/", ALL_KINDS);
    reading.most = 3;
    assert_int_equal(timeline_read(&reading.timeline, 0, 9, note_source, &reading), ERROR_OK);
    end(&reading, "D8 D9 B4 ");
}

// ---- Gaps --------------------------------------------------------------------------------------

static bool note_first(void *context, const struct history_change *change)
{
    struct reading *reading = context;

    if (change->zxid >= 8 && change->path_length <= 4 &&
        !timeline_repeats(&reading->timeline, change))
        SAY(reading, "%" PRIu64 "%c%.*s ", change->zxid, change->history == WATCHED_ID ? 'W' : 'K',
            (int)change->path_length, change->path);
    return true;
}

static void check_around_gap(struct fixture *fixture, const enum history_kind *order,
                             const char *expected)
{
    struct reading reading;

    begin(&reading, fixture, "/", order);
    assert_int_equal(timeline_read(&reading.timeline, 0, UINT64_MAX, note_first, &reading),
                     ERROR_OK);
    end(&reading, expected);
}

static void a_kept_history_omits_the_older_changes_below_a_gap(void **context)
{
    struct fixture *fixture = *context;
    struct buffer deep = {0};

    fixture->format = FORMAT_20;
    buffer_text(&deep, "/b/c");
    for (int i = 0; i < 1500; i++)
        buffer_printf(&deep, "/%039d", i);
    buffer_u8(&deep, 0);
    write_at(fixture, 10100, op_flagged(op_create((char *)deep.data, ""), OP_PARENTS));
    write_at(fixture, 10110, op_set("/b/c", "11", -1));
    buffer_deinit(&deep);
    check_around_gap(fixture, TIMELINE_ORDER(HISTORY_DEFAULT), "8K/a 11K/b/c ");
    check_around_gap(fixture, TIMELINE_ORDER(HISTORY_BELOW), "8K/a 11K/b/c ");
    check_around_gap(fixture, ALL_KINDS, "8K/a 11K/b/c 9W/b/c 10W/b/c ");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(histories_differ_only_in_the_side_of_the_value),
        TEST(no_history_has_an_erased_value),
        TEST(no_history_shows_a_value_that_an_access_list_hides),
        TEST(steps_back_through_changes_of_several_rows),
        TEST(only_watchers_see_ephemerals),
        cmocka_unit_test(versions_wrap_and_skip_minus_one),
        TEST(lists_the_histories_in_the_given_order),
        TEST(has_room_for_all_histories),
        TEST(prefers_the_first_history_that_has_the_whole_subtree),
        TEST(finds_a_time_only_in_histories_that_go_back_to_it),
        TEST(reads_each_change_once_apart_from_the_marked_repeats),
        TEST(a_visitor_stops_all_histories),
        TEST(a_kept_history_omits_the_older_changes_below_a_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
