// SPDX-License-Identifier: Apache-2.0
// The history of changes: which changes each operation records, what they contain, and how long
// they are kept.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "storage/state/state_internal.h"
#include "storage/view/changes.h"
#include "storage/view/history.h"

enum { KEPT = 64, TEXT_BYTES = 4096 };

// ---- Reading -----------------------------------------------------------------------------------

// The changes that view_changes() visited, also as text: the zxid, then "+/a" (created), "=/a"
// (changed) or "-/a" (deleted). A full stop follows the last change of a zxid.
struct seen {
    char text[TEXT_BYTES];
    struct change changes[KEPT]; // their pointers do not stay valid
    uint64_t count;
    uint64_t limit; // stop after this many; 0: no limit
};

static bool see(void *context, const struct change *change)
{
    struct seen *seen = context;
    size_t at = strlen(seen->text);

    assert_true(change->kind == CHANGE_DELETED || change->stat.mzxid == change->zxid);
    assert_int_equal(change->parent.pzxid, change->kind == CHANGE_CHANGED ? 0 : change->zxid);
    if (at + change->path_length + 32 < TEXT_BYTES)
        snprintf(seen->text + at, TEXT_BYTES - at, "%llu%c%.*s%s ",
                 (unsigned long long)change->zxid, "?+=-"[change->kind], (int)change->path_length,
                 change->path, change->last ? "." : "");
    if (seen->count < KEPT)
        seen->changes[seen->count] = *change;
    return ++seen->count != seen->limit;
}

static struct seen *seen_after(struct fixture *fixture, uint64_t after, uint64_t limit)
{
    struct seen *seen = memory_zalloc(sizeof *seen);
    struct view *view;

    seen->limit = limit;
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, after, see, seen), ERROR_OK);
    view_close(view);
    return seen;
}

static void check_seen(struct fixture *fixture, uint64_t after, uint64_t limit,
                       const char *expected)
{
    struct seen *seen = seen_after(fixture, after, limit);

    assert_string_equal(seen->text, expected);
    free(seen);
}

static uint64_t start_of(struct fixture *fixture)
{
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    uint64_t start = view_history_start(view);
    view_close(view);
    return start;
}

// ---- Changes of each operation -----------------------------------------------------------------

// One test case: a command, and the changes that the history must show for it. The watches that
// fire (on the znode, its ancestors and the parent's children) follow from a change and its
// parent's stat, which see() checks.
struct cell {
    struct op ops[4];
    enum error error;
    const char *expected;
};

// Builds the state that each case starts from, with zxids in parentheses: session 1, /p (2), /p/c
// (3), the session's /p/e (4), the container /k (5) that had a child, and the TTL znode /t (8).
// Both /k and /t have expired.
static void make_ground(struct fixture *fixture)
{
    act_as(fixture, open_session(fixture));
    run(fixture, op_create("/p", ""));
    run(fixture, op_create("/p/c", "c"));
    run(fixture, op_kind(op_create("/p/e", ""), ZNODE_EPHEMERAL));
    run(fixture, op_kind(op_create("/k", ""), ZNODE_CONTAINER));
    run(fixture, op_create("/k/x", ""));
    run(fixture, op_delete("/k/x", -1));
    run(fixture, op_ttl("/t", 1));
    assert_int_equal(position_of(fixture).zxid, 8);
    fixture->log_time_us += 1000000;
}

static void check_cells(const struct cell *cells, size_t cell_count)
{
    for (size_t i = 0; i < cell_count; i++) {
        struct fixture *fixture;
        uint32_t count = 0;
        fixture_setup((void **)&fixture);
        make_ground(fixture);
        while (count < 4 && cells[i].ops[count].type != 0)
            count++;
        enum error error =
            count == 1 ? run(fixture, cells[i].ops[0]) : run_multi(fixture, cells[i].ops, count);
        assert_int_equal(error, cells[i].error);
        check_seen(fixture, 8, 0, cells[i].expected);
        fixture_teardown((void **)&fixture);
    }
}

static void each_operation_on_a_znode_notes_its_changes(void **context)
{
    const struct cell cells[] = {
        {{op_create("/p/n", "x")}, ERROR_OK, "9+/p/n. "},
        {{op_sequential("/p/n")}, ERROR_OK, "9+/p/n0000000002. "},
        {{op_kind(op_create("/p/n", ""), ZNODE_EPHEMERAL)}, ERROR_OK, "9+/p/n. "},
        {{op_kind(op_sequential("/p/n"), ZNODE_EPHEMERAL)}, ERROR_OK, "9+/p/n0000000002. "},
        {{op_kind(op_create("/p/n", ""), ZNODE_CONTAINER)}, ERROR_OK, "9+/p/n. "},
        {{op_ttl("/p/n", 5)}, ERROR_OK, "9+/p/n. "},
        {{op_flagged(op_create("/p/a/b/c", ""), OP_PARENTS)},
         ERROR_OK,
         "9+/p/a 9+/p/a/b 9+/p/a/b/c. "},
        {{op_put("/p/n", "x")}, ERROR_OK, "9+/p/n. "},
        {{op_flagged(op_put("/q/n", "x"), OP_PARENTS)}, ERROR_OK, "9+/q 9+/q/n. "},
        {{op_put("/p/c", "x")}, ERROR_OK, "9=/p/c. "},
        {{op_put("/p/e", "x")}, ERROR_OK, "9=/p/e. "},
        {{op_set("/p/c", "c", -1)}, ERROR_OK, "9=/p/c. "}, // identical data
        {{op_set("/t", "", -1)}, ERROR_OK, "9=/t. "},
        {{op_delete("/p/c", -1)}, ERROR_OK, "9-/p/c. "},
        {{op_delete("/p/e", -1)}, ERROR_OK, "9-/p/e. "},
        {{op_delete("/k", -1)}, ERROR_OK, "9-/k. "},
        {{op_tree("/p", 10, 0)}, ERROR_OK, "9-/p/c 9-/p/e 9-/p. "},
        {{op_tree("/p", 1, OP_PARTIAL)}, ERROR_OK, "9-/p/c. "},
        {{op_tree("/p", 0, OP_PARTIAL)}, ERROR_OK, ""},
        {{op_tree("/p", 1, 0)}, ERROR_TOO_MANY_NODES, ""},
        {{op_check("/p", -1)}, ERROR_OK, ""},
        {{op_create("/p/c", "")}, ERROR_NODE_EXISTS, ""},
        {{op_create("/p/e/x", "")}, ERROR_NO_CHILDREN_FOR_EPHEMERALS, ""},
        {{op_set("/p/c", "", 7)}, ERROR_BAD_VERSION, ""},
        {{op_delete("/p", -1)}, ERROR_NOT_EMPTY, ""},
        {{op_create("/p/n", ""), op_check("/p", -1), op_set("/p/n", "y", 0), op_delete("/p/n", 1)},
         ERROR_OK,
         "9+/p/n 9=/p/n 9-/p/n. "},
        {{op_check("/p", -1), op_check("/p/c", -1)}, ERROR_OK, ""},
        {{op_create("/p/n", ""), op_set("/p/n", "y", 7)}, ERROR_BAD_VERSION, ""},
    };

    (void)context;
    check_cells(cells, sizeof cells / sizeof *cells);
}

static void ends_of_sessions_and_reaps_are_deletes(void **context)
{
    const struct session_binding binding = {.node = 1, .boot = 1, .counter = 1};
    const struct cell cells[] = {
        {{op_open(1000)}, ERROR_OK, ""},
        {{op_bind(1, binding)}, ERROR_OK, ""},
        {{op_on_session(OP_SESSION_CLOSE, 1)}, ERROR_OK, "9-/p/e. "},
        {{op_on_session(OP_SESSION_CLOSE, 2)}, ERROR_SESSION_EXPIRED, ""},
        {{op_expire(1, 0)}, ERROR_OK, "9-/p/e. "},
        {{op_expire(1, 1)}, ERROR_OK, ""},
        {{op_unbind(1, binding)}, ERROR_OK, ""},
        {{op_reap("/k", ZNODE_CONTAINER, 5)}, ERROR_OK, "9-/k. "},
        {{op_reap("/k", ZNODE_CONTAINER, 4)}, ERROR_OK, ""},
        {{op_reap("/t", ZNODE_TTL, 8)}, ERROR_OK, "9-/t. "},
        {{op_reap("/t", ZNODE_CONTAINER, 8)}, ERROR_OK, ""},
    };

    (void)context;
    check_cells(cells, sizeof cells / sizeof *cells);
}

static void change_carries_stats_of_node_and_parent(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/p", ""));
    run(fixture, op_create("/p/c", "one"));
    struct stat_fields created = stat_of(fixture, "/p/c"), parent1 = stat_of(fixture, "/p");
    run(fixture, op_set("/p/c", "three", -1));
    struct stat_fields changed = stat_of(fixture, "/p/c");
    run(fixture, op_delete("/p/c", -1));
    struct stat_fields parent2 = stat_of(fixture, "/p");
    struct seen *seen = seen_after(fixture, 1, 0);
    assert_string_equal(seen->text, "2+/p/c. 3=/p/c. 4-/p/c. ");
    assert_true(same_stat(&seen->changes[0].stat, &created));
    assert_true(same_stat(&seen->changes[0].parent, &parent1));
    assert_int_equal(seen->changes[0].parent.pzxid, 2);
    assert_true(same_stat(&seen->changes[1].stat, &changed));
    assert_true(same_stat(&seen->changes[2].stat, &changed));
    assert_true(same_stat(&seen->changes[2].parent, &parent2));
    assert_int_equal(seen->changes[2].parent.cversion, 2);
    free(seen);
}

// In a multi, each change carries the stats from the moment of its own op.
static void multi_carries_the_stats_of_each_step(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/p", ""));
    RUN_MULTI(fixture, op_create("/p/a", ""), op_create("/p/b", ""), op_set("/p/a", "x", 0),
              op_delete("/p/a", 1));
    struct seen *seen = seen_after(fixture, 1, 0);
    assert_string_equal(seen->text, "2+/p/a 2+/p/b 2=/p/a 2-/p/a. ");
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(seen->changes[i].zxid, 2);
    assert_int_equal(seen->changes[0].parent.num_children, 1);
    assert_int_equal(seen->changes[1].parent.num_children, 2);
    assert_int_equal(seen->changes[2].stat.version, 1);
    assert_int_equal(seen->changes[3].parent.cversion, 3);
    assert_int_equal(seen->changes[3].parent.num_children, 1);
    free(seen);
}

// ---- Time --------------------------------------------------------------------------------------

static bool check_user(void *context, const struct change *change)
{
    const char *expected = context;

    assert_int_equal(change->user_length, strlen(expected));
    assert_memory_equal(change->user, expected, change->user_length);
    return true;
}

static void changes_record_their_user(void **context)
{
    struct fixture *fixture = *context;
    struct view *view;

    fixture->requester.kind = REQUESTER_ROOT;
    run(fixture, op_put("/a", ""));
    fixture->requester.kind = REQUESTER_OPEN;
    run(fixture, op_put("/a", ""));
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, 1, check_user, (void *)""), ERROR_OK);
    view_close(view);
    struct seen *seen = seen_after(fixture, 0, 1);
    assert_int_equal(seen->changes[0].user_length, strlen("root"));
    free(seen);
}

struct point {
    uint64_t position;
    bool complete;
};

static struct point since(struct fixture *fixture, uint64_t time_ms)
{
    struct point point;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    const struct history_info watched = history_watched(view);
    assert_int_equal(history_since(view, &watched, time_ms, &point.position, &point.complete),
                     ERROR_OK);
    view_close(view);
    return point;
}

// Writes zxids 1 to 100 at 10 ms, 20 ms, and so on. Every third one opens a session and has no
// changes.
static void changes_are_found_by_their_time(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(since(fixture, 0).position, 0);
    for (uint64_t zxid = 1; zxid <= 100; zxid++) {
        fixture->wall_ms = 10 * zxid;
        run(fixture, zxid % 3 == 0 ? op_open(1000) : op_put("/a", ""));
    }
    struct seen *seen = seen_after(fixture, 0, 0);
    assert_int_equal(seen->changes[0].time_ms, 10);
    assert_int_equal(seen->changes[2].time_ms, 40);
    free(seen);
    for (uint64_t time_ms = 0, last = 0; time_ms <= 1010; time_ms++) {
        uint64_t before = time_ms / 10; // the zxid of 1 ms earlier, if any
        if (time_ms % 10 == 1 && before % 3 != 0)
            last = before;
        struct point point = since(fixture, time_ms);
        assert_int_equal(point.position, last);
        assert_true(point.complete);
    }
}

// Sessions can use millions of zxids without a change. A page of the history has to skip them in
// one step, or it would block its HTTP worker.
static void last_change_is_found_across_zxids_without_changes(void **context)
{
    static const uint64_t expected[] = {0, 1, 1, 1, 4, 4, 4};
    struct fixture *fixture = *context;
    struct view *view;
    uint64_t last;

    for (uint64_t zxid = 1; zxid <= 5; zxid++)
        run(fixture, zxid % 3 == 1 ? op_put("/a", "") : op_open(1000));
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    for (uint64_t zxid = 0; zxid < sizeof expected / sizeof *expected; zxid++) {
        assert_int_equal(view_last_change(view, zxid, &last), ERROR_OK);
        assert_int_equal(last, expected[zxid]);
    }
    view_close(view);
}

static void time_before_the_start_of_the_history_is_reported_incomplete(void **context)
{
    struct fixture *fixture = *context;

    for (uint64_t zxid = 1; zxid <= 20; zxid++) {
        fixture->wall_ms = 10 * zxid;
        run(fixture, op_put("/a", ""));
    }
    assert_int_equal(state_begin(fixture->state), ERROR_OK);
    fixture->state->position.history_start = 10; // as if the oldest had been dropped
    assert_int_equal(state_commit(fixture->state), ERROR_OK);
    assert_int_equal(since(fixture, 50).position, 10);
    assert_false(since(fixture, 50).complete);
    assert_false(since(fixture, 110).complete);
    assert_int_equal(since(fixture, 111).position, 11);
    assert_true(since(fixture, 111).complete);
}

// ---- Data --------------------------------------------------------------------------------------

struct expected_data {
    const uint8_t *data;
    size_t length;
    bool null, left_out, seen;
};

static bool check_data(void *context, const struct change *change)
{
    struct expected_data *expected = context;

    expected->seen = true;
    assert_int_equal(change->null_data, expected->null);
    assert_int_equal(change->data_left_out, expected->left_out);
    assert_int_equal(change->data_length, expected->length);
    if (expected->length == 0)
        assert_null(change->data);
    else
        assert_memory_equal(change->data, expected->data, expected->length);
    return true;
}

static void check_last(struct fixture *fixture, struct expected_data expected)
{
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, view_position(view)->zxid - 1, check_data, &expected),
                     ERROR_OK);
    assert_true(expected.seen);
    view_close(view);
}

static void data_is_kept_up_to_its_bound(void **context)
{
    static const size_t lengths[] = {1, 1900, 1980, 3900, HISTORY_DATA_MAX};
    struct fixture *fixture = *context;
    uint8_t *data = memory_zalloc(HISTORY_DATA_MAX + 1);
    struct op op = op_make(OP_PUT, "/a");

    for (size_t i = 0; i <= HISTORY_DATA_MAX; i++)
        data[i] = (uint8_t)(i * 7 + i / 251);
    op.data = data;
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        op.data_length = lengths[i];
        run(fixture, op);
        check_last(fixture, (struct expected_data){.data = data, .length = lengths[i]});
    }
    op.data_length = HISTORY_DATA_MAX + 1;
    run(fixture, op);
    check_last(fixture, (struct expected_data){.left_out = true});
    run(fixture, op_put("/a", ""));
    check_last(fixture, (struct expected_data){0});
    run(fixture, op_flagged(op_make(OP_PUT, "/a"), OP_NULL_DATA));
    check_last(fixture, (struct expected_data){.null = true});
    run(fixture, op_delete("/a", -1));
    check_last(fixture, (struct expected_data){0});
    free(data);
}

// ---- Large and numerous changes ----------------------------------------------------------------

// A long change is split into parts, one per row. Tries every data length around the size of one
// and two parts: the split must not affect the data.
static void changes_survive_any_split_into_parts(void **context)
{
    struct fixture *fixture = *context;
    char data[4200];
    struct op op = op_make(OP_PUT, "/a");

    memset(data, 'x', sizeof data);
    op.data = (const uint8_t *)data;
    run(fixture, op_put("/a", ""));
    for (op.data_length = 1800; op.data_length < 4200; op.data_length++) {
        run(fixture, op);
        check_last(fixture, (struct expected_data){.data = op.data, .length = op.data_length});
    }
}

static bool check_chain(void *context, const struct change *change)
{
    size_t *length = context;

    assert_int_equal(change->kind, CHANGE_DELETED);
    assert_int_equal(change->path_length, *length);
    *length -= 2;
    for (size_t i = 0; i < change->path_length; i++)
        assert_int_equal(change->path[i], i % 2 == 0 ? '/' : 'd');
    return true;
}

// The full paths would take 400 MB. The history stores only how each differs from the previous one.
static void deep_tree_takes_little_space_in_the_history(void **context)
{
    enum { LEVELS = 20000 };
    struct fixture *fixture = *context;
    char *path = memory_alloc(2 * LEVELS + 1);
    size_t length = 2 * LEVELS;
    struct view *view;

    for (size_t i = 0; i < 2 * LEVELS; i++)
        path[i] = i % 2 == 0 ? '/' : 'd';
    path[length] = 0;
    assert_int_equal(run(fixture, op_flagged(op_create(path, ""), OP_PARENTS)), ERROR_OK);
    assert_int_equal(run(fixture, op_tree("/d", LEVELS, 0)), ERROR_OK);
    assert_true(position_of(fixture).history_bytes < LEVELS * 400);
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, 1, check_chain, &length), ERROR_OK);
    assert_int_equal(length, 0);
    view_close(view);
    free(path);
}

static bool look_around(void *context, const struct change *change)
{
    struct view *view = context;
    struct znode node;

    assert_int_equal(view_get(view, "/big", 4, true, &node), ERROR_OK);
    assert_int_equal(node.stat.data_length, 60000);
    assert_int_equal(change->path_length, 4);
    assert_memory_equal(change->path, "/big", 4);
    return true;
}

static void callback_may_read_from_the_same_view(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_make(OP_PUT, "/big");
    struct view *view;

    op.data_length = 60000;
    op.data = memory_zalloc(op.data_length);
    for (unsigned i = 0; i < 3; i++)
        run(fixture, op);
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, 0, look_around, view), ERROR_OK);
    view_close(view);
    free((void *)(uintptr_t)op.data);
}

static void changes_start_after_a_zxid_and_stop_on_request(void **context)
{
    struct fixture *fixture = *context;

    check_seen(fixture, 0, 0, "");
    run(fixture, op_create("/a", ""));
    RUN_MULTI(fixture, op_create("/b", ""), op_create("/c", ""));
    run(fixture, op_set("/a", "x", -1));
    check_seen(fixture, 0, 0, "1+/a. 2+/b 2+/c. 3=/a. ");
    check_seen(fixture, 1, 0, "2+/b 2+/c. 3=/a. ");
    check_seen(fixture, 1, 1, "2+/b ");
    check_seen(fixture, 1, 2, "2+/b 2+/c. ");
    check_seen(fixture, 3, 0, "");
    check_seen(fixture, UINT64_MAX, 0, "");
    assert_int_equal(start_of(fixture), 0);
}

// ---- Bounds ------------------------------------------------------------------------------------

static void check_kept_from(struct fixture *fixture, uint64_t start, uint64_t zxids)
{
    struct seen *seen = seen_after(fixture, 0, 0);
    struct state_position position = position_of(fixture);

    assert_int_equal(start_of(fixture), start);
    assert_int_equal(position.history_zxids, zxids);
    assert_int_equal(seen->count, zxids);
    assert_int_equal(seen->changes[0].zxid, start + 1);
    assert_true(position.history_bytes <= HISTORY_BYTES_MAX);
    free(seen);
}

static void oldest_changes_are_dropped_above_the_zxid_limit(void **context)
{
    enum { AT_ONCE = 1000 };
    struct fixture *fixture = *context;
    struct op *ops = memory_zalloc(AT_ONCE * sizeof *ops);

    for (unsigned i = 0; i < AT_ONCE; i++)
        ops[i] = op_put("/a", "");
    for (unsigned i = 0; i < HISTORY_ZXIDS_MAX / AT_ONCE; i++)
        run_entry(fixture, ops, AT_ONCE);
    check_kept_from(fixture, 0, HISTORY_ZXIDS_MAX);
    run(fixture, ops[0]);
    check_kept_from(fixture, 1, HISTORY_ZXIDS_MAX);
    run_entry(fixture, ops, 7);
    check_kept_from(fixture, 8, HISTORY_ZXIDS_MAX);
    free(ops);
}

// The limit counts the bytes of the rows, and the history keeps as many changes as fit.
static void oldest_changes_are_dropped_above_the_byte_limit(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_make(OP_PUT, "/a");

    op.data_length = 60000;
    op.data = memory_zalloc(op.data_length);
    run(fixture, op_put("/a", ""));
    uint64_t before = position_of(fixture).history_bytes;
    run(fixture, op);
    uint64_t each = position_of(fixture).history_bytes - before;
    uint64_t fit = (HISTORY_BYTES_MAX - before) / each;
    for (uint64_t i = 1; i < fit; i++)
        run(fixture, op);
    check_kept_from(fixture, 0, fit + 1);
    assert_in_range(position_of(fixture).history_bytes, HISTORY_BYTES_MAX - each,
                    HISTORY_BYTES_MAX);
    run(fixture, op);
    uint64_t dropped = (fit + 1) * each + before - HISTORY_BYTES_MAX <= before ? 1 : 2;
    check_kept_from(fixture, dropped, fit + 2 - dropped);
    free((void *)(uintptr_t)op.data);
}

// Creates 300,000 znodes in one transaction, which is more than the history holds.
static void change_that_is_too_long_leaves_a_gap(void **context)
{
    enum { LEVELS = 30000, TREES = 10 };
    struct fixture *fixture = *context;
    char *paths[TREES];
    struct op ops[TREES];

    run(fixture, op_create("/a", ""));
    for (unsigned i = 0; i < TREES; i++) {
        paths[i] = memory_zalloc(2 * LEVELS + 3);
        for (size_t k = 0; k < 2 * LEVELS; k++)
            paths[i][k] = k % 2 == 0 ? '/' : 'd';
        paths[i][1] = (char)('0' + i);
        ops[i] = op_flagged(op_create(paths[i], ""), OP_PARENTS);
    }
    assert_int_equal(run_multi(fixture, ops, TREES), ERROR_OK);
    assert_int_equal(fixture->last.result.zxid, 2);
    check_seen(fixture, 0, 0, "");
    assert_int_equal(start_of(fixture), 2);
    assert_int_equal(position_of(fixture).history_zxids, 0);
    assert_int_equal(position_of(fixture).history_bytes, 0);
    run(fixture, op_set("/a", "x", -1));
    check_seen(fixture, 2, 0, "3=/a. ");
    assert_int_equal(start_of(fixture), 2);
    for (unsigned i = 0; i < TREES; i++)
        free(paths[i]);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(each_operation_on_a_znode_notes_its_changes),
        TEST(ends_of_sessions_and_reaps_are_deletes),
        TEST(change_carries_stats_of_node_and_parent),
        TEST(multi_carries_the_stats_of_each_step),
        TEST(changes_record_their_user),
        TEST(changes_are_found_by_their_time),
        TEST(last_change_is_found_across_zxids_without_changes),
        TEST(time_before_the_start_of_the_history_is_reported_incomplete),
        TEST(data_is_kept_up_to_its_bound),
        TEST(changes_survive_any_split_into_parts),
        TEST(deep_tree_takes_little_space_in_the_history),
        TEST(callback_may_read_from_the_same_view),
        TEST(changes_start_after_a_zxid_and_stop_on_request),
        TEST(oldest_changes_are_dropped_above_the_zxid_limit),
        TEST(oldest_changes_are_dropped_above_the_byte_limit),
        TEST(change_that_is_too_long_leaves_a_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
