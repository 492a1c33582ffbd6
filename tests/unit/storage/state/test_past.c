// SPDX-License-Identifier: Apache-2.0
// Kept histories: the value before each change, and how long it is kept.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/state/gaps.h"
#include "storage/view/timeline.h"
#include "storage/view/view_internal.h"

enum { TEXT_BYTES = 4096 };

static enum error keep(struct fixture *fixture, const char *path)
{
    return run(fixture, op_make(OP_HISTORY_KEEP, path));
}

// Returns a history with id 0 if there is none of this kind.
static struct history_info find_history(struct fixture *fixture, const char *path,
                                        enum history_kind kind)
{
    struct timeline timeline;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(timeline_open(&timeline, view, path, strlen(path), TIMELINE_ORDER(kind)),
                     ERROR_OK);
    timeline_deinit(&timeline);
    view_close(view);
    return timeline.histories[0];
}

static struct history_info history_of(struct fixture *fixture, const char *path)
{
    return find_history(fixture, path, HISTORY_CHOSEN);
}

// Appends "zxid+/path " for each change, as in test_history.c.
static bool append(void *context, const struct history_change *change)
{
    char *text = context;
    size_t at = strlen(text);

    snprintf(text + at, TEXT_BYTES - at, "%llu%c%.*s ", (unsigned long long)change->zxid,
             "?+=-"[change->kind], (int)change->path_length, change->path);
    return true;
}

static void check_changes(struct fixture *fixture, const char *path, uint64_t after,
                          const char *expected)
{
    struct history_info history = history_of(fixture, path);
    char text[TEXT_BYTES] = "";
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(history_read(view, history.id, after, append, text), ERROR_OK);
    view_close(view);
    assert_string_equal(text, expected);
}

// Checks the value of `path` at `zxid`. NULL means that the znode did not exist.
static void check_then(struct fixture *fixture, const char *path, uint64_t zxid,
                       const char *expected)
{
    struct znode node;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    enum error error = view_get_at(view, path, strlen(path), zxid, &node);
    assert_int_equal(error, expected != NULL ? ERROR_OK : ERROR_NO_NODE);
    if (expected != NULL) {
        assert_int_equal(node.stat.data_length, strlen(expected));
        assert_memory_equal(node.data, expected, strlen(expected));
    }
    view_close(view);
}

static bool take_index(void *context, const struct history_change *change)
{
    *(uint32_t *)context = change->index;
    return true;
}

// Otherwise nodes would store different rows in a kept history.
static void rolled_back_command_does_not_advance_the_change_index(void **state)
{
    struct fixture *fixture = *state;
    uint32_t index = UINT32_MAX;
    struct view *view;

    run(fixture, op_create("/c", ""));
    keep(fixture, "/c");
    assert_int_equal(RUN_MULTI(fixture, op_set("/c", "1", -1), op_check("/c", 99)),
                     ERROR_BAD_VERSION);
    run(fixture, op_set("/c", "2", -1));
    struct history_info history = history_of(fixture, "/c");
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(history_read(view, history.id, 0, take_index, &index), ERROR_OK);
    view_close(view);
    assert_int_equal(index, 0); // as on a node that loaded a checkpoint between the commands
}

static enum error error_then(struct fixture *fixture, const char *path, uint64_t zxid)
{
    struct znode node;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    enum error error = view_get_at(view, path, strlen(path), zxid, &node);
    view_close(view);
    return error;
}

static void changes_of_the_subtree_are_kept(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/c", "0"));
    assert_int_equal(keep(fixture, "/c"), ERROR_OK); // zxid 2
    run(fixture, op_set("/c", "1", -1));
    RUN_MULTI(fixture, op_create("/c/a", "a"), op_set("/c/a", "b", -1), op_create("/other", ""));
    run(fixture, op_create("/cc", ""));
    run(fixture, op_tree("/c", 10, 0));
    check_changes(fixture, "/c", 0, "3=/c 4+/c/a 4=/c/a 6-/c/a 6-/c ");
    check_changes(fixture, "/c/x", 4, "6-/c/a 6-/c ");
    assert_int_equal(history_of(fixture, "/c/a").from, 2);
    assert_int_equal(history_of(fixture, "/cc").id, 0);
    check_then(fixture, "/c", 2, "0");
    check_then(fixture, "/c", 5, "1");
    check_then(fixture, "/c", 6, NULL);
    check_then(fixture, "/c/a", 3, NULL);
    check_then(fixture, "/c/a", 4, "b");
    assert_int_equal(error_then(fixture, "/c", 1), ERROR_HISTORY_GONE);
    assert_int_equal(error_then(fixture, "/cc", 5), ERROR_HISTORY_GONE);
}

static void failed_commands_and_ephemerals_are_not_kept(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/c", "0"));
    keep(fixture, "/c");
    assert_int_equal(RUN_MULTI(fixture, op_set("/c", "1", -1), op_check("/c", 99)),
                     ERROR_BAD_VERSION);
    uint64_t session = open_session(fixture);
    act_as(fixture, session);
    run(fixture, op_kind(op_create("/c/e", ""), ZNODE_EPHEMERAL));
    act_as(fixture, 0);
    assert_int_equal(error_then(fixture, "/c/e", 3), ERROR_NO_NODE);
    run(fixture, op_on_session(OP_SESSION_CLOSE, session));
    check_changes(fixture, "/c", 0, "");
    run(fixture, op_set("/c", "2", -1));
    check_changes(fixture, "/c", 0, "6=/c ");
}

static void kept_histories_are_limited_and_cannot_overlap(void **context)
{
    struct fixture *fixture = *context;
    char path[16];

    assert_int_equal(keep(fixture, "/a/b"), ERROR_OK);
    assert_int_equal(keep(fixture, "/a/b"), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].flags, RESULT_NO_EFFECT);
    assert_int_equal(position_of(fixture).zxid, 1);
    assert_int_equal(keep(fixture, "/a"), ERROR_BAD_ARGUMENTS);
    assert_int_equal(keep(fixture, "/a/b/c"), ERROR_BAD_ARGUMENTS);
    assert_int_equal(keep(fixture, "/zookeeper"), ERROR_BAD_ARGUMENTS);
    for (int i = 1; i < PASTS_MAX; i++) {
        snprintf(path, sizeof path, "/%d", i);
        assert_int_equal(keep(fixture, path), ERROR_OK);
    }
    assert_int_equal(keep(fixture, "/more"), ERROR_BAD_ARGUMENTS);
    assert_int_equal(run(fixture, op_make(OP_HISTORY_FORGET, "/more")), ERROR_HISTORY_GONE);
    assert_int_equal(run(fixture, op_make(OP_HISTORY_FORGET, "/a/b")), ERROR_OK);
    assert_int_equal(keep(fixture, "/more"), ERROR_OK);
}

static void forgetting_leaves_nothing(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/c", "0"));
    uint64_t before = bytes_of(fixture);
    keep(fixture, "/c");
    for (int i = 0; i < 20; i++)
        run(fixture, op_set("/c", i % 2 == 0 ? "1" : "0", -1));
    assert_true(bytes_of(fixture) > before);
    assert_int_equal(run(fixture, op_make(OP_HISTORY_FORGET, "/c")), ERROR_OK);
    assert_int_equal(bytes_of(fixture), before);
}

static void oldest_changes_are_dropped_first(void **context)
{
    struct fixture *fixture = *context;
    const struct op ops[] = {op_set("/c", "x", -1), op_set("/c", "y", -1)};

    run(fixture, op_create("/c", "0"));
    keep(fixture, "/c");
    for (uint32_t i = 0; i < PAST_CHANGES_MAX / 2 + 5; i++)
        run_entry(fixture, ops, 2);
    assert_int_equal(history_of(fixture, "/c").from, 2 + 10);
    assert_int_equal(error_then(fixture, "/c", 11), ERROR_HISTORY_GONE);
    check_then(fixture, "/c", 12, "y");
    check_then(fixture, "/c", 13, "x");
}

// One command can make more changes than the history keeps, and so evict its own.
static void rollback_restores_the_changes_that_a_command_evicted(void **context)
{
    enum { LEVELS = 6000 }; // their paths total 36 MB
    struct fixture *fixture = *context;
    char *path = memory_zalloc(2 * LEVELS + 3);

    run(fixture, op_create("/c", "0"));
    keep(fixture, "/c");
    run(fixture, op_set("/c", "1", -1));
    uint64_t bytes = bytes_of(fixture);
    memcpy(path, "/c", 2);
    for (size_t i = 1; i <= LEVELS; i++)
        memcpy(path + 2 * i, "/a", 2);
    struct op deep = op_create(path, "");
    deep.flags = OP_PARENTS;
    assert_int_equal(RUN_MULTI(fixture, deep, op_check("/c", 99)), ERROR_BAD_VERSION);
    assert_int_equal(bytes_of(fixture), bytes);
    check_changes(fixture, "/c", 0, "3=/c ");
    check_then(fixture, "/c", 2, "0");
    assert_int_equal(run(fixture, deep), ERROR_OK);
    assert_int_equal(history_of(fixture, "/c").from, fixture->last.result.zxid);
    free(path);
}

static void check_comes_back(struct fixture *fixture, const uint8_t *data, size_t length)
{
    struct op op = op_make(OP_PUT, "/c");
    struct znode node;
    struct view *view;

    op.data = data, op.data_length = length;
    run(fixture, op);
    uint64_t zxid = fixture->last.result.zxid;
    run(fixture, op_put("/c", ""));
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_get_at(view, "/c", 2, zxid, &node), ERROR_OK);
    assert_int_equal(node.stat.data_length, length);
    assert_memory_equal(node.data, data, length);
    view_close(view);
}

// A long record is split into parts, one per row. Tries every length around the size of one and two
// parts, and one far above it.
static void values_of_any_length_come_back(void **context)
{
    enum { LONG = 1000000 };
    struct fixture *fixture = *context;
    uint8_t *data = memory_alloc(LONG);

    for (size_t i = 0; i < LONG; i++)
        data[i] = (uint8_t)(i * 7 + i / 251);
    keep(fixture, "/c");
    for (size_t length = 1700; length <= 4100; length++)
        check_comes_back(fixture, data, length);
    check_comes_back(fixture, data, LONG);
    free(data);
}

// ---- The default history ------------------------------------------------------------------------

static bool count_change(void *context, const struct history_change *change)
{
    (void)change;
    ++*(uint32_t *)context;
    return true;
}

// Returns the default history, with id 0 if there is none. Stores its number of changes in `count`.
static struct history_info default_history(struct fixture *fixture, uint32_t *count)
{
    struct history_info history = find_history(fixture, "/", HISTORY_DEFAULT);
    struct view *view;

    *count = 0;
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    if (history.id != 0)
        assert_int_equal(history_read(view, history.id, history.from, count_change, count),
                         ERROR_OK);
    view_close(view);
    return history;
}

static void the_default_history_begins_with_format_19(void **context)
{
    struct fixture *fixture = *context;
    uint32_t count;

    run(fixture, op_create("/c", "old"));
    fixture->format = FORMAT_19;
    assert_int_equal(RUN_MULTI(fixture, op_set("/c", "refused", -1), op_check("/c", 99)),
                     ERROR_BAD_VERSION);
    assert_int_equal(default_history(fixture, &count).id, 0);
    run(fixture, op_set("/c", "new", -1));
    assert_int_equal(default_history(fixture, &count).from, 1);
    assert_int_equal(count, 1);
    check_then(fixture, "/c", 1, "old");
    assert_int_equal(error_then(fixture, "/c", 0), ERROR_HISTORY_GONE);
}

static void default_history_is_independent_of_the_kept_ones(void **context)
{
    struct fixture *fixture = *context;
    char path[] = "/0";

    fixture->format = FORMAT_19;
    run(fixture, op_create(path, "first"));
    run(fixture, op_set(path, "second", -1));
    for (; path[1] < '0' + PASTS_MAX; path[1]++)
        assert_int_equal(keep(fixture, path), ERROR_OK);
    assert_int_equal(keep(fixture, path), ERROR_BAD_ARGUMENTS);
    assert_int_equal(run(fixture, op_make(OP_HISTORY_FORGET, "/")), ERROR_HISTORY_GONE);
    run(fixture, op_set("/0", "third", -1));
    check_changes(fixture, "/0", 0, "11=/0 ");
    check_then(fixture, "/0", 1, "first");
    assert_int_equal(run(fixture, op_make(OP_HISTORY_FORGET, "/0")), ERROR_OK);
    check_then(fixture, "/0", 10, "second");
}

static void the_default_history_has_a_bound_in_changes(void **context)
{
    enum { MOST = PAST_CHANGES_MAX * PAST_DEFAULT_FACTOR, AT_ONCE = 1000 };
    struct fixture *fixture = *context;
    struct op *ops = memory_zalloc(AT_ONCE * sizeof *ops);
    uint32_t count;

    fixture->format = FORMAT_19;
    run(fixture, op_create("/c", ""));
    for (size_t i = 0; i < AT_ONCE; i++)
        ops[i] = op_set("/c", "x", -1);
    for (size_t i = 0; i < MOST / AT_ONCE; i++)
        run_entry(fixture, ops, AT_ONCE);
    assert_int_equal(default_history(fixture, &count).from, 1);
    assert_int_equal(count, MOST);
    free(ops);
}

static void a_deletion_above_the_bound_in_bytes_leaves_a_gap(void **context)
{
    enum { LARGE = 1 << 20, ZNODES = (PAST_BYTES_MAX >> 20) + 8 };
    struct fixture *fixture = *context;
    char *value = memset(memory_zalloc(LARGE + 1), 'x', LARGE), path[16];
    uint32_t count;

    fixture->format = FORMAT_19;
    run(fixture, op_create("/c", ""));
    for (int i = 0; i < ZNODES; i++) {
        snprintf(path, sizeof path, "/c/%d", i);
        run(fixture, op_create(path, value));
    }
    assert_int_equal(run(fixture, op_tree("/c", 10000, 0)), ERROR_OK);
    uint64_t zxid = position_of(fixture).zxid;
    assert_int_equal(error_then(fixture, "/c/0", zxid - 1), ERROR_HISTORY_GONE);
    run(fixture, op_create("/c", "again"));
    assert_int_equal(default_history(fixture, &count).from, zxid);
    assert_int_equal(count, 1);
    check_then(fixture, "/c", zxid, NULL);
    free(value);
}

static uint64_t used_bytes(struct fixture *fixture)
{
    struct state_room room;

    assert_int_equal(state_room(fixture->state, 0, &room), ERROR_OK);
    return room.used_bytes;
}

// A nearly full database still serves deletes, so they must fit into its reserve of 64 MiB.
static void check_room_of_large_deletions(struct fixture *fixture, uint32_t format)
{
    enum { LARGE = 1 << 20, ZNODES = PAST_BYTES_MAX >> 20 };
    char *value = memset(memory_zalloc(LARGE + 1), 'x', LARGE), path[16];

    fixture->format = format;
    run(fixture, op_create("/a", ""));
    run(fixture, op_create("/b", ""));
    for (int i = 0; i < 2 * ZNODES; i++) {
        snprintf(path, sizeof path, "/%c/%d", "ab"[i % 2], i);
        assert_int_equal(run(fixture, op_create(path, value)), ERROR_OK);
    }
    uint64_t before = used_bytes(fixture);
    assert_int_equal(run(fixture, op_tree("/a", 10000, 0)), ERROR_OK);
    assert_int_equal(run(fixture, op_tree("/b", 10000, 0)), ERROR_OK);
    assert_in_range(used_bytes(fixture) - before, 0, 40 << 20);
    free(value);
}

static void large_deletions_in_a_row_need_room_for_one_history(void **context)
{
    check_room_of_large_deletions(*context, FORMAT_19);
}

static void gaps_in_a_row_need_room_for_one_history(void **context)
{
    check_room_of_large_deletions(*context, FORMAT_20);
}

// ---- Gaps ---------------------------------------------------------------------------------------

// Creates children of `path` whose values exceed the limit in bytes. Then executes a multi that
// deletes them, and ends with `last`.
static enum error overfill(struct fixture *fixture, const char *path, struct op last)
{
    enum { LARGE = 1 << 20, SETS = PAST_BYTES_MAX / LARGE + 1 };
    char *value = memset(memory_zalloc(LARGE + 1), 'x', LARGE);
    struct op ops[SETS + 1];
    char *paths[SETS];

    run(fixture, op_create(path, ""));
    for (int i = 0; i < SETS; i++) {
        paths[i] = memory_format("%s/%d", path, i);
        assert_int_equal(run(fixture, op_put(paths[i], value)), ERROR_OK);
        ops[i] = op_delete(paths[i], -1);
    }
    ops[SETS] = last;
    enum error error = run_multi(fixture, ops, SETS + 1);
    for (int i = 0; i < SETS; i++)
        free(paths[i]);
    free(value);
    return error;
}

// Creates `top` and so many levels below it that their paths exceed the limit in bytes. Returns the
// zxid.
static uint64_t create_deep(struct fixture *fixture, const char *top)
{
    struct buffer path = {0};

    buffer_text(&path, top);
    for (int i = 0; i < 1500; i++)
        buffer_printf(&path, "/%039d", i);
    buffer_u8(&path, 0);
    assert_int_equal(run(fixture, op_flagged(op_create((char *)path.data, ""), OP_PARENTS)),
                     ERROR_OK);
    buffer_deinit(&path);
    return position_of(fixture).zxid;
}

static uint64_t default_from(struct fixture *fixture, const char *path)
{
    return find_history(fixture, path, HISTORY_DEFAULT).from;
}

// Begins format 20 with a change at zxid 2, which large commands must not push out.
static struct fixture *with_old_change(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_20;
    run(fixture, op_create("/cfg", "old"));
    run(fixture, op_set("/cfg", "new", -1));
    return fixture;
}

static void a_gap_affects_only_its_own_subtree(void **context)
{
    struct fixture *fixture = with_old_change(context);

    run(fixture, op_create("/app", ""));
    keep(fixture, "/app");
    run(fixture, op_create("/app/bigger", "kept"));
    run(fixture, op_delete("/app/bigger", -1));
    assert_int_equal(overfill(fixture, "/app/big", op_check("/cfg", -1)), ERROR_OK);
    uint64_t zxid = position_of(fixture).zxid;
    check_changes(fixture, "/app", zxid - 1, "");
    struct fixture *loaded = fixture_load(fixture);
    check_then(loaded, "/cfg", 1, "old");
    check_then(loaded, "/app/bigger", 5, "kept");
    assert_int_equal(history_of(loaded, "/app/bigger").from, 4);
    assert_in_range(history_of(loaded, "/app").bytes, 1, 10000);
    assert_int_equal(history_of(loaded, "/app").from, zxid);
    assert_int_equal(default_from(loaded, "/"), zxid);
    assert_int_equal(error_then(loaded, "/app/big/0", zxid - 1), ERROR_HISTORY_GONE);
    run(loaded, op_create("/app/big/0", "again"));
    check_then(loaded, "/app/big/0", zxid, NULL);
    fixture_teardown((void **)&loaded);
}

static void a_gap_includes_the_changes_after_the_limit(void **context)
{
    struct fixture *fixture = with_old_change(context);

    run(fixture, op_create("/app", ""));
    assert_int_equal(overfill(fixture, "/app/big", op_create("/app/bi", "")), ERROR_OK);
    assert_int_equal(default_from(fixture, "/app/other"), position_of(fixture).zxid);
    assert_int_equal(default_from(fixture, "/apple"), 0);
}

static void a_failed_command_leaves_no_gap(void **context)
{
    struct fixture *fixture = with_old_change(context);

    assert_int_equal(overfill(fixture, "/big", op_check("/cfg", 99)), ERROR_BAD_VERSION);
    assert_int_equal(RUN_MULTI(fixture, op_set("/big", "", -1), op_check("/cfg", 99)),
                     ERROR_BAD_VERSION);
    run(fixture, op_set("/cfg", "newer", -1));
    assert_int_equal(default_from(fixture, "/"), 0);
    assert_int_equal(RUN_MULTI(fixture, op_set("/big", "", -1), op_check("/cfg", 99)),
                     ERROR_BAD_VERSION);
    create_deep(fixture, "/deep");
    assert_int_equal(default_from(fixture, "/big"), 0);
}

static void too_many_changes_leave_a_gap_only_in_the_chosen_history(void **context)
{
    struct fixture *fixture = with_old_change(context);
    struct op *ops = memory_zalloc(PAST_CHANGES_MAX * sizeof *ops);

    keep(fixture, "/cfg");
    for (size_t i = 0; i < PAST_CHANGES_MAX; i++)
        ops[i] = op_sequential("/cfg/q/");
    run(fixture, op_create("/cfg/q", ""));
    assert_int_equal(run_multi(fixture, ops, PAST_CHANGES_MAX), ERROR_OK);
    assert_int_equal(history_of(fixture, "/cfg").from, 4); // it fits, and pushes out the rest
    run(fixture, op_create("/cfg/other", ""));
    assert_int_equal(run(fixture, op_tree("/cfg/q", 2 * PAST_CHANGES_MAX, 0)), ERROR_OK);
    assert_int_equal(history_of(fixture, "/cfg/q").from, 7);
    assert_int_equal(history_of(fixture, "/cfg/other").from, 5);
    assert_int_equal(default_from(fixture, "/"), 0);
    free(ops);
}

static void a_history_has_a_limited_number_of_gaps(void **context)
{
    struct fixture *fixture = with_old_change(context);
    char path[] = "/0";

    for (; path[1] < '0' + GAPS_MAX; path[1]++)
        create_deep(fixture, path);
    assert_int_equal(run(fixture, op_tree("/1", 10000, 0)), ERROR_OK); // replaces the gap of /1
    assert_int_equal(default_from(fixture, "/cfg"), 0);
    create_deep(fixture, path);
    assert_int_equal(default_from(fixture, "/cfg"), 3);
    assert_int_equal(default_from(fixture, "/2"), 5);
    struct op erase = op_make(OP_HISTORY_ERASE, "/");
    erase.kind = ERASE_CHANGES;
    run(fixture, erase); // drops only the change at zxid 1
    assert_int_equal(default_from(fixture, "/cfg"), 3);
}

static uint64_t past_rows(struct fixture *fixture)
{
    struct view *view;
    uint64_t count;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(table_count(&view->transaction, TABLE_PAST, &count), ERROR_OK);
    view_close(view);
    return count;
}

static void forgetting_and_erasing_remove_the_gaps(void **context)
{
    struct fixture *fixture = with_old_change(context);
    struct op erase = op_make(OP_HISTORY_ERASE, "/");

    keep(fixture, "/deep");
    uint64_t zxid = create_deep(fixture, "/deep");
    assert_int_equal(past_rows(fixture), 6); // two records, two lists of gaps, two changes
    run(fixture, op_make(OP_HISTORY_FORGET, "/deep"));
    assert_int_equal(past_rows(fixture), 4);
    erase.kind = ERASE_CHANGES;
    erase.limit = 1000;
    assert_int_equal(run(fixture, erase), ERROR_OK);
    assert_int_equal(past_rows(fixture), 1);
    assert_int_equal(default_from(fixture, "/deep"), zxid);
}

static void a_list_of_gaps_is_bounded_and_validated(void **context)
{
    char path[2 * GAP_PATH_MAX];
    struct buffer gaps = {0};

    (void)context;
    memcpy(memset(path, 'x', sizeof path), "/a/", 3);
    gaps_add(&gaps, 5, path, sizeof path);
    assert_int_equal(gaps_covering(&gaps, "/a", 2), 5);
    assert_true(gaps_plausible(gaps.data, gaps.length));
    for (size_t length = 0; length < gaps.length; length++)
        assert_false(gaps_plausible(gaps.data, length));
    gaps_add(&gaps, 5, "/b", 2);
    assert_false(gaps_plausible(gaps.data, gaps.length));
    buffer_deinit(&gaps);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(changes_of_the_subtree_are_kept),
        TEST(failed_commands_and_ephemerals_are_not_kept),
        TEST(rolled_back_command_does_not_advance_the_change_index),
        TEST(kept_histories_are_limited_and_cannot_overlap),
        TEST(forgetting_leaves_nothing),
        TEST(oldest_changes_are_dropped_first),
        TEST(rollback_restores_the_changes_that_a_command_evicted),
        TEST(values_of_any_length_come_back),
        TEST(the_default_history_begins_with_format_19),
        TEST(default_history_is_independent_of_the_kept_ones),
        TEST(the_default_history_has_a_bound_in_changes),
        TEST(a_deletion_above_the_bound_in_bytes_leaves_a_gap),
        TEST(large_deletions_in_a_row_need_room_for_one_history),
        TEST(gaps_in_a_row_need_room_for_one_history),
        TEST(a_gap_affects_only_its_own_subtree),
        TEST(a_gap_includes_the_changes_after_the_limit),
        TEST(a_failed_command_leaves_no_gap),
        TEST(too_many_changes_leave_a_gap_only_in_the_chosen_history),
        TEST(a_history_has_a_limited_number_of_gaps),
        TEST(forgetting_and_erasing_remove_the_gaps),
        TEST(a_list_of_gaps_is_bounded_and_validated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
