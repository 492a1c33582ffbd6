// SPDX-License-Identifier: Apache-2.0
// The marks of unfinished changes.
#include "tests/unit/storage/fixture.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/view/unfinished.h"

static int setup(void **context)
{
    int failed = fixture_setup(context);

    ((struct fixture *)*context)->format = FORMAT_21;
    return failed;
}

static void make(struct fixture *fixture, const char *path)
{
    assert_int_equal(run(fixture, op_flagged(op_put(path, ""), OP_PARENTS)), ERROR_OK);
}

static struct op op_mark(const char *path, const char *name)
{
    struct op op = op_put(path, name);

    op.type = OP_MARK_UNFINISHED;
    return op;
}

static bool add_name(void *names, const struct unfinished *mark)
{
    buffer_printf(names, "[%.*s]", (int)mark->name_length, mark->name);
    return true;
}

static void expect_in(struct fixture *fixture, enum mark_state state, const char *path,
                      const char *expected)
{
    struct buffer names = {0};
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_marks(view, state, path, strlen(path), add_name, &names), ERROR_OK);
    view_close(view);
    buffer_u8(&names, 0);
    assert_string_equal((const char *)names.data, expected);
    buffer_deinit(&names);
}

static void expect_marks(struct fixture *fixture, const char *path, const char *expected)
{
    expect_in(fixture, MARK_OPEN, path, expected);
}

static void a_mark_is_found_at_above_and_below_its_path(void **context)
{
    struct fixture *fixture = *context;

    make(fixture, "/a/b/c");
    make(fixture, "/a/b-");
    assert_int_equal(run(fixture, op_mark("/a/b", "b")), ERROR_OK);
    expect_marks(fixture, "/", "[b]");
    expect_marks(fixture, "/a/b", "[b]");
    expect_marks(fixture, "/a/b/absent/deeper", "[b]");
    expect_marks(fixture, "/a/b-", "");
    expect_marks(fixture, "/a/bc", "");
    assert_int_equal(run(fixture, op_mark("/", "root")), ERROR_OK);
    assert_int_equal(run(fixture, op_mark("/a/b/c", "c")), ERROR_OK);
    expect_marks(fixture, "/a/b", "[root][b][c]");
    expect_marks(fixture, "/a/b-", "[root]");
}

// The lengths lie around the one from which a key has a hash.
static void long_paths_have_their_own_marks_also_in_a_checkpoint(void **context)
{
    struct fixture *fixture = *context;

    for (int length = 485; length < 500; length++) {
        char *top = memory_format("/%0*d", length, 0), *one = memory_format("%s/1", top);
        char *two = memory_format("%s/2", top);
        make(fixture, one);
        make(fixture, two);
        assert_int_equal(RUN_MULTI(fixture, op_mark(one, "1"), op_mark(two, "2")), ERROR_OK);
        assert_int_equal(run(fixture, op_make(OP_MARK_FINISHED, two)), ERROR_OK);
        void *loaded = fixture_load(fixture);
        expect_marks(loaded, top, "[1]");
        expect_marks(loaded, one, "[1]");
        expect_marks(loaded, two, "");
        expect_in(loaded, MARK_FINISHED, top, "[2]");
        fixture_teardown(&loaded);
        assert_int_equal(run(fixture, op_delete(two, -1)), ERROR_OK);
        expect_in(fixture, MARK_FINISHED, top, "");
        free(top);
        free(one);
        free(two);
    }
}

static void a_writer_notices_that_another_has_taken_its_mark(void **context)
{
    struct fixture *fixture = *context;
    const struct op first = op_flagged(op_mark("/a", "one"), OP_MUST_NOT_EXIST);

    assert_int_equal(RUN_MULTI(fixture, op_put("/a", "1"), first), ERROR_OK);
    uint64_t began = position_of(fixture).zxid;
    assert_int_equal(run(fixture, first), ERROR_PRECONDITION_FAILED);
    assert_int_equal(run(fixture, op_matching(op_mark("/a", "two"), began)), ERROR_OK);
    const struct op end = op_make(OP_MARK_FINISHED, "/a");
    assert_int_equal(run(fixture, op_matching(end, began)), ERROR_PRECONDITION_FAILED);
    expect_marks(fixture, "/a", "[two]");
    assert_int_equal(run(fixture, op_matching(end, began + 1)), ERROR_OK);
    assert_int_equal(
        RUN_MULTI(fixture, op_put("/a", "2"), op_matching(op_mark("/a", "one"), began)),
        ERROR_PRECONDITION_FAILED);
    expect_marks(fixture, "/a", "");
    assert_int_equal(stat_of(fixture, "/a").mzxid, began);
}

static void a_delete_in_parts_has_a_mark_from_format_21_on(void **context)
{
    struct fixture *fixture = *context;
    const struct op part = op_tree("/a", 1, OP_PARTIAL);

    fixture->format = FORMAT_20;
    make(fixture, "/a/b/c");
    assert_int_equal(run(fixture, part), ERROR_OK);
    expect_marks(fixture, "/a", "");
    fixture->format = FORMAT_21;
    assert_int_equal(run(fixture, part), ERROR_OK);
    expect_marks(fixture, "/a", "[]");
    assert_int_equal(run(fixture, part), ERROR_OK);
    expect_marks(fixture, "/", "");
    assert_int_equal(run(fixture, op_mark("/a", "absent")), ERROR_OK);
    expect_marks(fixture, "/", "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_mark_is_found_at_above_and_below_its_path),
        TEST(long_paths_have_their_own_marks_also_in_a_checkpoint),
        TEST(a_writer_notices_that_another_has_taken_its_mark),
        TEST(a_delete_in_parts_has_a_mark_from_format_21_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
