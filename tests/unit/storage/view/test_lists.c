// SPDX-License-Identifier: Apache-2.0
// The former access lists: how long a node keeps them, and what a checkpoint has of them.
#include "storage/view/lists.h"

#include <stdio.h>
#include <string.h>

#include "storage/command/acl.h"
#include "storage/state/state_internal.h"
#include "storage/view/history.h"
#include "storage/view/timeline.h"
#include "tests/unit/storage/fixture.h"

static struct buffer list_bytes;
static struct acl private_list;

static int setup(void **context)
{
    const struct acl_words words = {PERMISSIONS_ALL, "sasl", 4, "web", 3};
    const char *reason;

    buffer_clear(&list_bytes);
    assert_int_equal(acl_add(&list_bytes, &words, NULL, &reason), ERROR_OK);
    assert_int_equal(acl_take(&list_bytes, &private_list, &reason), ERROR_OK);
    int failed = fixture_setup(context);
    struct fixture *fixture = *context;
    fixture->requester.kind = REQUESTER_ROOT;
    fixture->format = FORMAT_19;
    return failed;
}

static struct op op_list(const char *path, struct acl acl)
{
    struct op op = op_make(OP_SET_ACL, path);

    op.acl = acl;
    return op;
}

static void close_and_delete(struct fixture *fixture, const char *path)
{
    assert_int_equal(run(fixture, op_create(path, "secret")), ERROR_OK);
    assert_int_equal(run(fixture, op_list(path, private_list)), ERROR_OK);
    assert_int_equal(run(fixture, op_delete(path, -1)), ERROR_OK);
}

// Pushes all changes out of the default history and the history of watchers.
static void overflow(struct fixture *fixture)
{
    static char value[HISTORY_DATA_MAX];

    memset(value, 'x', sizeof value - 1);
    for (size_t bytes = 0; bytes <= HISTORY_BYTES_MAX + 2 * sizeof value; bytes += sizeof value - 1)
        assert_int_equal(run(fixture, op_put("/noise", value)), ERROR_OK);
}

static size_t count_paths(struct fixture *fixture)
{
    struct transaction reading;
    size_t count = 0;
    struct row row;

    assert_int_equal(transaction_read(fixture->state->tables, &reading), ERROR_OK);
    for (enum error error = table_first(&reading, TABLE_META, &row); error == ERROR_OK;
         error = table_next(&reading, TABLE_META, &row))
        count += *(const char *)row.key.data == 'f';
    transaction_end_read(&reading);
    return count;
}

struct log_summary {
    uint64_t from, first;
    size_t count;
};

static bool count_change(void *context, const struct list_change *change)
{
    struct log_summary *log = context;

    if (log->count++ == 0)
        log->first = change->zxid;
    return true;
}

static struct log_summary log_of(struct fixture *fixture)
{
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    struct log_summary log = {.from = view_lists_from(view)};
    assert_int_equal(view_list_changes(view, 0, count_change, &log), ERROR_OK);
    view_close(view);
    return log;
}

static struct log_summary log_after_load(struct fixture *fixture)
{
    void *loaded = fixture_load(fixture);
    struct log_summary log = log_of(loaded);

    fixture_teardown(&loaded);
    return log;
}

static enum error get_at(struct fixture *fixture, const char *path, uint64_t zxid)
{
    struct znode node;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    enum error error = view_get_at(view, path, strlen(path), zxid, &node);
    view_close(view);
    return error;
}

static void a_list_is_forgotten_with_the_last_change_that_it_hides(void **context)
{
    struct fixture *fixture = *context;
    char path[20];

    run(fixture, op_make(OP_HISTORY_KEEP, "/kept"));
    run(fixture, op_create("/kept", "secret"));
    uint64_t zxid = position_of(fixture).zxid;
    run(fixture, op_set("/kept", "other", -1));
    run(fixture, op_list("/kept", private_list));
    run(fixture, op_delete("/kept", -1));
    for (int i = 0; i < 50; i++) {
        snprintf(path, sizeof path, "/%d", i);
        close_and_delete(fixture, path);
    }
    assert_int_equal(count_paths(fixture), 51);
    overflow(fixture);
    for (int i = 0; i < 50; i++)
        close_and_delete(fixture, "/new");
    assert_int_equal(count_paths(fixture), 2);
    assert_int_equal(get_at(fixture, "/kept", zxid), ERROR_NO_AUTH);
    void *loaded = fixture_load(fixture);
    assert_int_equal(get_at(loaded, "/kept", zxid), ERROR_NO_AUTH);
    fixture_teardown(&loaded);
}

static void a_failed_multi_leaves_no_list(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/a", ""));
    assert_int_equal(RUN_MULTI(fixture, op_list("/a", private_list), op_delete("/a", -1),
                               op_delete("/none", -1)),
                     ERROR_NO_NODE);
    assert_int_equal(count_paths(fixture) + log_of(fixture).count, 0);
}

static void only_format_20_has_the_log_in_a_checkpoint(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/a", ""));
    assert_int_equal(log_after_load(fixture).from, 0);
    run(fixture, op_list("/a", private_list));
    uint64_t zxid = position_of(fixture).zxid;
    assert_int_equal(log_of(fixture).count, 1);
    struct log_summary log = log_after_load(fixture);
    assert_true(log.from == zxid && log.count == 0);
    fixture->format = FORMAT_20;
    RUN_MULTI(fixture, op_list("/a", (struct acl){0}), op_list("/a", private_list));
    log = log_after_load(fixture);
    assert_true(log.from == zxid && log.count == 2 && log_of(fixture).count == 3);
}

static void the_log_drops_its_oldest_entries_and_is_erased_with_all_changes(void **context)
{
    struct fixture *fixture = *context;
    struct op erase = op_make(OP_HISTORY_ERASE, "/");
    static char path[ZNODE_LONG_NAME_MAX];

    fixture->format = FORMAT_20;
    memset(path, 'n', sizeof path - 1);
    path[0] = '/';
    run(fixture, op_create(path, ""));
    for (int i = 0; i < 300; i++)
        assert_int_equal(run(fixture, op_list(path, private_list)), ERROR_OK);
    struct log_summary log = log_of(fixture), loaded = log_after_load(fixture);
    assert_in_range(log.count, 250, 256);
    assert_int_equal(log.from, log.first - 1);
    assert_memory_equal(&log, &loaded, sizeof log);
    erase.kind = ERASE_CHANGES;
    erase.limit = UINT32_MAX;
    uint64_t zxid = position_of(fixture).zxid;
    assert_int_equal(run(fixture, erase), ERROR_OK);
    log = log_of(fixture), loaded = log_after_load(fixture);
    assert_true(log.count == 0 && log.from == zxid);
    assert_memory_equal(&log, &loaded, sizeof log);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_list_is_forgotten_with_the_last_change_that_it_hides),
        TEST(a_failed_multi_leaves_no_list),
        TEST(only_format_20_has_the_log_in_a_checkpoint),
        TEST(the_log_drops_its_oldest_entries_and_is_erased_with_all_changes),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    buffer_deinit(&list_bytes);
    return failed;
}
