// SPDX-License-Identifier: Apache-2.0
// Quotas: what they refuse, and that counting stays correct while a large subtree changes.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/view/quota.h"

enum { WIDE = 150, DEEP = 160 }; // counting takes more than two steps

static enum error limit(struct fixture *fixture, const char *path, uint64_t nodes, uint64_t bytes)
{
    struct op op = op_make(OP_QUOTA_PUT, path);

    op.quota = (struct quota_op){.max_nodes = nodes, .max_bytes = bytes};
    return run(fixture, op);
}

static struct quota quota_of(struct fixture *fixture, const char *path)
{
    struct quota quota = {0};
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_quota(view, path, strlen(path), &quota), ERROR_OK);
    view_close(view);
    return quota;
}

static bool add(void *context, const struct znode *node)
{
    struct quota *sum = context;

    sum->nodes++;
    sum->bytes += node->stat.data_length;
    return true;
}

// Checks that the quota's counts match the subtree.
static void check_count(struct fixture *fixture, const char *path)
{
    struct quota quota = quota_of(fixture, path), sum = {0};
    struct view *view;
    bool more;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    enum error error =
        view_tree(view, path, strlen(path), NULL, 0, UINT32_MAX, false, add, &sum, &more);
    assert_true(error == ERROR_OK || error == ERROR_NO_NODE);
    view_close(view);
    assert_false(quota.counting);
    assert_int_equal(quota.nodes, sum.nodes);
    assert_int_equal(quota.bytes, sum.bytes);
}

static void write_that_exceeds_a_quota_is_refused(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/q", "12345"));
    run(fixture, op_create("/q-beside", ""));
    assert_int_equal(limit(fixture, "/q", 3, 10), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/q/a", "123456")), ERROR_QUOTA_EXCEEDED);
    assert_int_equal(run(fixture, op_create("/q/a", "12345")), ERROR_OK);
    assert_int_equal(run(fixture, op_set("/q/a", "123456", -1)), ERROR_QUOTA_EXCEEDED);
    assert_int_equal(run(fixture, op_set("/q/a", "1234", -1)), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/q/b", "")), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/q/b/c", "")), ERROR_QUOTA_EXCEEDED);
    assert_int_equal(run(fixture, op_create("/q-beside/c", "1234567890")), ERROR_OK);
    assert_int_equal(limit(fixture, "/q", 1, 1), ERROR_OK); // above its quota, it must not grow
    assert_int_equal(run(fixture, op_set("/q/a", "123", -1)), ERROR_OK);
    assert_int_equal(run(fixture, op_set("/q/a", "abc", -1)), ERROR_OK);
    assert_int_equal(run(fixture, op_set("/q/a", "abcd", -1)), ERROR_QUOTA_EXCEEDED);
    assert_int_equal(run(fixture, op_delete("/q/a", -1)), ERROR_OK);
    check_count(fixture, "/q");
    assert_int_equal(run(fixture, op_make(OP_QUOTA_DELETE, "/q")), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/q/a", "123456")), ERROR_OK);
}

static void refused_command_leaves_no_trace(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/q", ""));
    limit(fixture, "/q", 3, UINT64_MAX);
    uint64_t bytes = bytes_of(fixture), nodes = position_of(fixture).node_count;
    assert_int_equal(run(fixture, op_flagged(op_create("/q/a/b/c", ""), OP_PARENTS)),
                     ERROR_QUOTA_EXCEEDED);
    assert_int_equal(
        RUN_MULTI(fixture, op_create("/q/a", ""), op_create("/q/b", ""), op_create("/q/c", "")),
        ERROR_QUOTA_EXCEEDED);
    assert_int_equal(bytes_of(fixture), bytes);
    assert_int_equal(position_of(fixture).node_count, nodes);
    assert_false(exists(fixture, "/q/a"));
    assert_int_equal(RUN_MULTI(fixture, op_create("/q/a", ""), op_delete("/q/a", -1),
                               op_create("/q/b", ""), op_create("/q/c", "")),
                     ERROR_OK);
    check_count(fixture, "/q");
}

// Checks that the multi is refused at operation `number` and leaves no trace.
#define ASSERT_REFUSED_AT(fixture, number, ...)                                                    \
    assert_refused_at(fixture, number, (const struct op[]){__VA_ARGS__},                           \
                      sizeof((const struct op[]){__VA_ARGS__}) / sizeof(struct op))

static void assert_refused_at(struct fixture *fixture, uint32_t number, const struct op *ops,
                              uint32_t count)
{
    struct state_position before = position_of(fixture);

    assert_int_equal(run_multi(fixture, ops, count), ERROR_QUOTA_EXCEEDED);
    assert_int_equal(fixture->last.result.failed_op, number);
    assert_int_equal(fixture->last.result.zxid, before.zxid);
    for (uint32_t i = 0; i < count; i++) {
        enum error others = i < number ? ERROR_OK : ERROR_RUNTIME_INCONSISTENCY;
        assert_int_equal(fixture->last.ops[i].type, ops[i].type);
        assert_int_equal(fixture->last.ops[i].error, i == number ? ERROR_QUOTA_EXCEEDED : others);
    }
    struct state_position after = position_of(fixture);
    assert_int_equal(after.zxid, before.zxid);
    assert_int_equal(after.data_bytes, before.data_bytes);
    assert_int_equal(after.node_count, before.node_count);
}

// Creates a subtree of two znodes and five bytes, with a quota of `nodes` and `bytes`.
static void plant(struct fixture *fixture, uint64_t nodes, uint64_t bytes)
{
    RUN_MULTI(fixture, op_create("/q", ""), op_create("/q/a", "12345"));
    assert_int_equal(limit(fixture, "/q", nodes, bytes), ERROR_OK);
}

static void format_18_checks_each_operation_and_19_only_the_end_result(void **context)
{
    struct fixture *fixture = *context;
    const struct op replace[] = {op_create("/q/b", "12345"), op_delete("/q/a", -1)};
    const struct op move[] = {op_set("/q", "123", -1), op_set("/q/b", "12", -1)};

    plant(fixture, 2, 5);
    assert_refused_at(fixture, 0, replace, 2);
    assert_refused_at(fixture, 0, move, 2);
    fixture->format = FORMAT_19;
    assert_int_equal(run_multi(fixture, replace, 2), ERROR_OK);
    assert_int_equal(run_multi(fixture, move, 2), ERROR_OK);
    check_count(fixture, "/q");
    assert_int_equal(run(fixture, op_create("/q/c", "")), ERROR_QUOTA_EXCEEDED);
    ASSERT_REFUSED_AT(fixture, 0, op_create("/q/c", ""));
}

static void failed_op_is_the_one_that_starts_the_lasting_excess(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    plant(fixture, 3, 6);
    ASSERT_REFUSED_AT(fixture, 1, op_create("/q/b", ""), op_create("/q/c", ""),
                      op_create("/q/d", ""), op_delete("/q/b", -1), op_create("/other", ""));
    ASSERT_REFUSED_AT(fixture, 2, op_set("/q", "12", -1), op_set("/q", "", -1),
                      op_set("/q/a", "1234567", -1), op_check("/q", -1));
    // At the end the number of znodes fits again, but the bytes do not.
    ASSERT_REFUSED_AT(fixture, 1, op_flagged(op_create("/q/b/c", ""), OP_PARENTS),
                      op_set("/q", "12", -1), op_delete("/q/b/c", -1));
    // Another error takes precedence, and the next command does not inherit the excess.
    assert_int_equal(RUN_MULTI(fixture, op_set("/q", "12", -1), op_delete("/none", -1)),
                     ERROR_NO_NODE);
    assert_int_equal(RUN_MULTI(fixture, op_create("/x", ""), op_create("/y", "")), ERROR_OK);
    check_count(fixture, "/q");
}

static void multi_above_the_quota_succeeds_if_the_subtree_does_not_grow(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    plant(fixture, 1, 1);
    assert_int_equal(RUN_MULTI(fixture, op_create("/q/b", "12345"), op_delete("/q/a", -1)),
                     ERROR_OK);
    assert_int_equal(RUN_MULTI(fixture, op_delete("/q/b", -1), op_create("/q/a", "1234")),
                     ERROR_OK);
    ASSERT_REFUSED_AT(fixture, 1, op_delete("/q/a", -1), op_create("/q/b", "12345"));
    ASSERT_REFUSED_AT(fixture, 1, op_set("/q/a", "", -1), op_create("/q/b", ""));
    check_count(fixture, "/q");
}

static void space_freed_in_one_subtree_does_not_help_another(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    plant(fixture, 2, 5);
    RUN_MULTI(fixture, op_create("/r", ""), op_create("/r/a", ""));
    limit(fixture, "/r", 2, 5);
    ASSERT_REFUSED_AT(fixture, 1, op_delete("/q/a", -1), op_create("/r/b", ""));
    ASSERT_REFUSED_AT(fixture, 1, op_set("/q/a", "", -1), op_create("/r/b", ""),
                      op_create("/q/b", ""));
    assert_int_equal(RUN_MULTI(fixture, op_create("/q/b", ""), op_create("/r/b", ""),
                               op_delete("/q/a", -1), op_delete("/r/a", -1)),
                     ERROR_OK);
    check_count(fixture, "/q");
    check_count(fixture, "/r");
}

static void quotas_cannot_be_nested(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_flagged(op_create("/a/b/c", ""), OP_PARENTS));
    run(fixture, op_create("/a/b-c", ""));
    assert_int_equal(limit(fixture, "/", 5, 5), ERROR_BAD_ARGUMENTS);
    assert_int_equal(limit(fixture, "/zookeeper/quota", 5, 5), ERROR_BAD_ARGUMENTS);
    assert_int_equal(limit(fixture, "/none", 5, 5), ERROR_NO_NODE);
    assert_int_equal(limit(fixture, "/a/b", 5, 5), ERROR_OK);
    assert_int_equal(limit(fixture, "/a", 5, 5), ERROR_BAD_ARGUMENTS);
    assert_int_equal(limit(fixture, "/a/b/c", 5, 5), ERROR_BAD_ARGUMENTS);
    assert_int_equal(limit(fixture, "/a/b-c", 5, 5), ERROR_OK);
    assert_int_equal(position_of(fixture).quota_count, 2);
    assert_int_equal(quota_of(fixture, "/a/b/c").path_length, strlen("/a/b"));
    assert_int_equal(run(fixture, op_make(OP_QUOTA_DELETE, "/a/b/c")), ERROR_NOT_FOUND);
    assert_int_equal(run(fixture, op_tree("/a/b", 10, 0)), ERROR_OK);
    check_count(fixture, "/a/b"); // the quota stays, in case the znode is created again
    run(fixture, op_create("/a/b", "x"));
    check_count(fixture, "/a/b");
}

static void fill(struct fixture *fixture)
{
    struct op ops[DEEP];
    char paths[DEEP][24];

    run(fixture, op_create("/q", "top"));
    for (unsigned i = 0; i < WIDE; i++) {
        snprintf(paths[0], sizeof paths[0], "/q/%03u", i);
        run(fixture, op_create(paths[0], "x"));
        for (unsigned j = 0; j < DEEP; j++) {
            snprintf(paths[j], sizeof paths[j], "/q/%03u/%03u", i, j);
            ops[j] = op_create(paths[j], "yy");
        }
        run_entry(fixture, ops, DEEP);
    }
}

// Makes a random change anywhere in the subtree, before or after the position of the count.
static void change_something(struct fixture *fixture)
{
    char path[40];

    snprintf(path, sizeof path, "/q/%03d/%03d", rand() % WIDE, rand() % DEEP);
    switch (rand() % 5) {
    case 0:
        run(fixture, op_delete(path, -1));
        break;
    case 1:
        run(fixture, op_tree((path[6] = '\0', path), 1000, 0)); // deletes its parent
        break;
    case 2:
        strcat(path, "/new");
        run(fixture, op_flagged(op_create(path, "zzz"), OP_PARENTS));
        break;
    default:
        run(fixture, op_flagged(op_put(path, "changed"), OP_PARENTS));
    }
}

static void a_large_subtree_is_counted_while_it_changes(void **context)
{
    struct fixture *fixture = *context;
    unsigned steps = 0;

    srand(7);
    fill(fixture);
    assert_int_equal(limit(fixture, "/q", 1, 1), ERROR_OK);
    assert_true(quota_of(fixture, "/q").counting);
    fixture->format = FORMAT_19; // no multi is refused before the count is complete
    assert_int_equal(RUN_MULTI(fixture, op_create("/q/000/x", ""), op_create("/q/x", "")),
                     ERROR_OK);
    for (; quota_of(fixture, "/q").counting; steps++) {
        for (unsigned i = 0; i < 50; i++)
            change_something(fixture);
        assert_int_equal(run(fixture, op_make(OP_QUOTA_COUNT, "/q")), ERROR_OK);
    }
    assert_true(steps >= 2);
    check_count(fixture, "/q");
    assert_int_equal(run(fixture, op_create("/q/new", "")), ERROR_QUOTA_EXCEEDED);
    run(fixture, op_make(OP_QUOTA_COUNT, "/q"));
    assert_int_equal(fixture->last.ops[0].flags, RESULT_NO_EFFECT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(write_that_exceeds_a_quota_is_refused, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(refused_command_leaves_no_trace, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(format_18_checks_each_operation_and_19_only_the_end_result,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(failed_op_is_the_one_that_starts_the_lasting_excess,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(multi_above_the_quota_succeeds_if_the_subtree_does_not_grow,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(space_freed_in_one_subtree_does_not_help_another,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(quotas_cannot_be_nested, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_large_subtree_is_counted_while_it_changes, fixture_setup,
                                        fixture_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
