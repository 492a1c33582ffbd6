// SPDX-License-Identifier: Apache-2.0
// Counts the work for paths with thousands of levels.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/state/history.h"
#include "storage/state/state_internal.h"
#include "storage/view/lock_entries.h"

enum { NAME_ROOM = 16 };

static size_t lookups;

// The linker redirects calls of table_get to the wrapper.
enum error __real_table_get(struct transaction *transaction, enum table table, struct bytes key,
                            struct bytes *value);
enum error __wrap_table_get(struct transaction *transaction, enum table table, struct bytes key,
                            struct bytes *value);
enum error __wrap_table_get(struct transaction *transaction, enum table table, struct bytes key,
                            struct bytes *value)
{
    lookups++;
    return __real_table_get(transaction, table, key, value);
}

// Returns "/a/a/...", with room for one more name. The caller frees it.
static char *deep_path(size_t levels)
{
    char *path = memory_zalloc(2 * levels + NAME_ROOM);

    for (size_t i = 0; i < 2 * levels; i++)
        path[i] = "/a"[i % 2];
    return path;
}

static void siblings_are_read_without_a_walk_from_the_root(void **context)
{
    enum { LEVELS = 500, SIBLINGS = 20, END = 2 * LEVELS };
    struct fixture *fixture = *context;
    char *path = deep_path(LEVELS);
    struct znode node;
    struct view *view;

    for (int i = 0; i < SIBLINGS; i++) {
        snprintf(path + END, NAME_ROOM, "/%c", 'A' + i);
        assert_int_equal(run(fixture, op_flagged(op_create(path, path + END), OP_PARENTS)),
                         ERROR_OK);
    }
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    lookups = 0;
    for (int i = 0; i < SIBLINGS; i++) {
        snprintf(path + END, NAME_ROOM, "/%c", 'A' + i);
        assert_int_equal(view_get(view, path, strlen(path), true, &node), ERROR_OK);
        assert_memory_equal(node.data, path + END, 2);
    }
    assert_in_range(lookups, LEVELS, 2 * LEVELS);
    path[LEVELS + 1] = 'b';
    assert_int_equal(view_get(view, path, strlen(path), true, &node), ERROR_NO_NODE);
    path[LEVELS + 1] = 'a';
    assert_int_equal(view_get(view, path, strlen(path), true, &node), ERROR_OK);
    view_close(view);
    free(path);
}

// Each waiting stream does this at every heartbeat.
static void an_entry_finds_its_queue_without_a_walk_from_the_root(void **context)
{
    struct fixture *fixture = *context;
    char *path = deep_path(500);
    struct op enter = op_kind(op_make(OP_ENTER, path), ZNODE_TTL);
    struct lock_entry_ahead ahead;
    struct view *view;

    enter.ttl_ms = 1000;
    for (int i = 0; i < 2; i++)
        assert_int_equal(run(fixture, enter), ERROR_OK);
    uint64_t token = position_of(fixture).zxid;
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    lookups = 0;
    assert_int_equal(view_lock_entry_ahead(view, token, 1, &ahead), ERROR_OK);
    assert_int_equal(ahead.count, 1);
    assert_in_range(lookups, 1, 10);
    view_close(view);
    free(path);
}

// The paths of these parents have 100 MB. The digest is that of a state that records every parent
// and then drops most of them, as the nodes of earlier releases do.
static void parents_that_a_history_cannot_keep_are_not_written(void **context)
{
    struct fixture *fixture = *context;
    char *path = deep_path(10000);

    assert_int_equal(run(fixture, op_make(OP_HISTORY_KEEP, "/a/a/a")), ERROR_OK);
    assert_int_equal(run(fixture, op_flagged(op_create("/a/a/a/old", ""), OP_PARENTS)), ERROR_OK);
    assert_int_equal(run(fixture, op_delete("/a/a/a/old", -1)), ERROR_OK);
    assert_int_equal(run(fixture, op_flagged(op_create(path, "leaf"), OP_PARENTS)), ERROR_OK);
    uint64_t rows = fixture->state->writer.changed_rows;
    assert_int_equal(run(fixture, op_set("/a/a/a", "later", -1)), ERROR_OK);
    assert_int_equal(position_of(fixture).digest.low, UINT64_C(0x546768f7da41e15d));
    assert_in_range(rows, 10000, 50000); // with all parents, there are 125,000
    free(path);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(siblings_are_read_without_a_walk_from_the_root),
        TEST(an_entry_finds_its_queue_without_a_walk_from_the_root),
        TEST(parents_that_a_history_cannot_keep_are_not_written),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
