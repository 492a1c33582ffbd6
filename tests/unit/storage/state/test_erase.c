// SPDX-License-Identifier: Apache-2.0
// Erasing old values and changes from the histories.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <string.h>

#include "storage/view/changes.h"
#include "storage/view/timeline.h"

enum { TEXT_BYTES = 4096, LONG_BYTES = 9000 };

static int setup(void **context)
{
    int failed = fixture_setup(context);

    ((struct fixture *)*context)->format = FORMAT_19;
    return failed;
}

static struct op op_erase(enum erase_kind kind, const char *path, uint32_t limit)
{
    struct op op = op_make(OP_HISTORY_ERASE, path);

    op.kind = (uint8_t)kind;
    op.limit = limit;
    return op;
}

// Runs one erase step. Returns true if there is more to erase.
static bool step(struct fixture *fixture, enum erase_kind kind, const char *path, uint32_t limit)
{
    assert_int_equal(run(fixture, op_erase(kind, path, limit)), ERROR_OK);
    return (fixture->last.ops[0].flags & RESULT_MORE) != 0;
}

static enum error search_row(void *text, uint8_t table, const void *key, size_t key_length,
                             const void *value, size_t value_length)
{
    (void)table;
    bool found = memmem(key, key_length, text, strlen(text)) != NULL ||
                 memmem(value, value_length, text, strlen(text)) != NULL;
    return found ? ERROR_NODE_EXISTS : ERROR_OK;
}

// Returns true if any row contains `text`. Also loads the state as a checkpoint, which checks the
// digest and the counts.
static bool is_stored(struct fixture *fixture, char *text)
{
    void *loaded = fixture_load(fixture);
    struct view *view;

    fixture_teardown(&loaded);
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    enum error error = view_rows(view, search_row, text);
    view_close(view);
    assert_true(error == ERROR_OK || error == ERROR_NODE_EXISTS);
    return error != ERROR_OK;
}

// Appends "zxid+/path:value " for each change. An omitted value shows as "?", a lost one as "!".
static bool append(void *context, const struct change *change)
{
    const char *mark = change->data_lost ? "!" : change->data_left_out ? "?" : "";
    const char *data = change->data != NULL ? (const char *)change->data : "";
    char *text = context, kind = "?+=-"[change->kind];
    size_t at = strlen(text);

    snprintf(text + at, TEXT_BYTES - at, "%u%c%.*s:%s%.*s ", (unsigned)change->zxid, kind,
             (int)change->path_length, change->path, mark, (int)change->data_length, data);
    return true;
}

static void check_changes(struct fixture *fixture, const char *expected)
{
    char text[TEXT_BYTES] = "";
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, 0, append, text), ERROR_OK);
    view_close(view);
    assert_string_equal(text, expected);
}

static void check_then(struct fixture *fixture, const char *path, uint64_t zxid, enum error error,
                       const char *value)
{
    struct znode node;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_get_at(view, path, strlen(path), zxid, &node), error);
    if (error == ERROR_OK) {
        assert_int_equal(node.stat.data_length, strlen(value));
        assert_memory_equal(node.data, value, strlen(value));
    }
    view_close(view);
}

static void erasing_values_keeps_the_changes(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_18;
    RUN_MULTI(fixture, op_create("/a", "secret"), op_create("/ab", "1"),
              op_create("/a/b", "secret"), op_create("/a/c", ""));
    run(fixture, op_set("/a", "new", -1));
    run(fixture, op_delete("/a/b", -1));
    assert_true(is_stored(fixture, "secret"));
    fixture->format = FORMAT_19;
    assert_false(step(fixture, ERASE_VALUES, "/a", 100));
    run(fixture, op_set("/a", "later", -1));
    check_changes(fixture, "1+/a:? 1+/ab:1 1+/a/b:? 1+/a/c: 2=/a:? 3-/a/b: 5=/a:later ");
    assert_false(is_stored(fixture, "secret"));
    assert_int_equal(position_of(fixture).history_start, 0);
}

static void two_values_with_one_version_are_marked(void **context)
{
    struct fixture *fixture = *context;

    RUN_MULTI(fixture, op_create("/a", "1"), op_delete("/a", -1), op_create("/a", "2"));
    step(fixture, ERASE_VALUES, "/a", 100);
    check_changes(fixture, "1+/a:! 1-/a: 1+/a:! ");
}

enum { MANY = 48, MANY_BYTES = 50000 };

// The values of /keep are all there, and those of /gone are lost.
static bool check_long(void *context, const struct change *change)
{
    unsigned *seen = context, number = (*seen)++;

    assert_int_equal(change->last, number == MANY);
    if (change->kind == CHANGE_DELETED)
        return true;
    assert_int_equal(change->data_lost, number % 3 == 0);
    assert_int_equal(change->data_length, number % 3 == 0 ? 0 : MANY_BYTES + number);
    for (size_t i = 0; i < change->data_length; i += 999)
        assert_int_equal(change->data[i], 'a' + i % 23);
    return true;
}

// Its record is written, read and rewritten in several pieces.
static void long_transaction_loses_only_these_values(void **context)
{
    static uint8_t value[MANY_BYTES + MANY];
    struct fixture *fixture = *context;
    struct op ops[MANY + 1];
    struct view *view;
    unsigned seen = 0;

    for (size_t i = 0; i < sizeof value; i++)
        value[i] = (uint8_t)('a' + i % 23);
    for (size_t i = 0; i < MANY; i++) {
        ops[i] = op_make(OP_PUT, i % 3 == 0 ? "/gone" : "/keep");
        ops[i].data = value, ops[i].data_length = MANY_BYTES + i;
    }
    ops[MANY] = op_delete("/gone", -1);
    assert_int_equal(run_multi(fixture, ops, MANY + 1), ERROR_OK);
    assert_false(step(fixture, ERASE_VALUES, "/gone", 100000));
    assert_true(is_stored(fixture, "abc"));
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, 0, check_long, &seen), ERROR_OK);
    view_close(view);
    assert_int_equal(seen, MANY + 1);
}

static void kept_histories_lose_only_these_values(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_make(OP_HISTORY_KEEP, "/c"));
    RUN_MULTI(fixture, op_create("/c", "top"), op_create("/c/a", "secret"), op_create("/c/b", "b"));
    RUN_MULTI(fixture, op_set("/c/a", "new", -1), op_set("/c/b", "B", -1)); // zxid 3
    step(fixture, ERASE_VALUES, "/c/a", 100);
    run(fixture, op_set("/c/a", "later", -1));
    assert_false(is_stored(fixture, "secret"));
    check_then(fixture, "/c/a", 1, ERROR_NO_NODE, NULL);
    check_then(fixture, "/c/a", 2, ERROR_HISTORY_GONE, NULL);
    check_then(fixture, "/c/a", 3, ERROR_OK, "new");
    check_then(fixture, "/c/b", 2, ERROR_OK, "b");
    step(fixture, ERASE_VALUES, "/", 100);
    check_then(fixture, "/c/b", 2, ERROR_HISTORY_GONE, NULL);
    assert_int_equal(run(fixture, op_make(OP_HISTORY_FORGET, "/c")), ERROR_OK);
}

// Creates two kept histories, with values and one path that are too long for a single row.
static void fill(struct fixture *fixture)
{
    static char value[LONG_BYTES + 1], deep[2500] = "/k/secret";

    for (size_t at = 0; at < LONG_BYTES; at += 6)
        memcpy(value + at, "secret", 6);
    for (size_t at = strlen("/k/secret"); at < sizeof deep - 1; at++)
        deep[at] = at % 200 == 100 ? '/' : 'x';
    run(fixture, op_make(OP_HISTORY_KEEP, "/k"));
    run(fixture, op_make(OP_HISTORY_KEEP, "/l"));
    for (size_t i = 0; i < 5; i++)
        assert_int_equal(RUN_MULTI(fixture, op_flagged(op_put(deep, value + i * 1990), OP_PARENTS),
                                   op_put("/l", value + i)),
                         ERROR_OK);
    assert_int_equal(run(fixture, op_tree("/k", 100, 0)), ERROR_OK);
    run(fixture, op_put("/l", "new"));
}

static void small_steps_erase_the_same_as_one(void **context)
{
    struct fixture *fixture = *context;

    fill(fixture);
    for (enum erase_kind kind = ERASE_VALUES; kind <= ERASE_CHANGES; kind++) {
        char *text = kind == ERASE_VALUES ? "secretsecret" : "secret";
        struct fixture *other = fixture_load(fixture);
        unsigned steps = 1;
        assert_true(is_stored(fixture, text));
        while (step(fixture, kind, "/", 0))
            assert_true(++steps < 100);
        assert_true(steps >= 15);
        assert_false(is_stored(fixture, text));
        assert_false(step(other, kind, "/", UINT32_MAX));
        assert_int_equal(position_of(other).data_bytes, position_of(fixture).data_bytes);
        assert_int_equal(position_of(other).history_bytes, position_of(fixture).history_bytes);
        fixture_teardown(&(void *){other});
    }
}

static void only_the_last_step_is_stored_under_a_key(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_put("/a", "1"));
    run(fixture, op_put("/a", "2"));
    fixture->keyed = (struct command){.key = (const uint8_t *)"k",
                                      .key_length = 1,
                                      .key_retention_us = 1000000,
                                      .key_capacity = 9};
    for (int i = 0; i < 2; i++) // "1" is in the default history too
        assert_true(step(fixture, ERASE_VALUES, "/a", 0));
    assert_false(step(fixture, ERASE_VALUES, "/a", 0));
    assert_false(fixture->last.result.replayed);
    assert_false(step(fixture, ERASE_VALUES, "/a", 0));
    assert_true(fixture->last.result.replayed);
}

static void empty_histories_start_at_the_last_change(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_make(OP_HISTORY_KEEP, "/c"));
    run(fixture, op_create("/c", "1"));
    run(fixture, op_set("/c", "2", -1)); // zxid 3
    open_session(fixture);
    assert_false(step(fixture, ERASE_CHANGES, "/", 100));
    assert_int_equal(position_of(fixture).history_start, 3);
    assert_int_equal(position_of(fixture).history_bytes, 0);
    assert_int_equal(position_of(fixture).session_count, 1);
    run(fixture, op_set("/c", "3", -1));
    check_changes(fixture, "6=/c:3 ");
    check_then(fixture, "/c", 2, ERROR_HISTORY_GONE, NULL);
    check_then(fixture, "/c", 3, ERROR_OK, "2");
}

static void bad_commands_erase_nothing(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_erase(ERASE_VALUES, "/a", 100);
    struct command command;

    run(fixture, op_create("/a", "1"));
    assert_int_not_equal(run(fixture, op_erase(ERASE_VALUES, "/a/", 100)), ERROR_OK);
    assert_int_equal(run(fixture, op_erase(ERASE_CHANGES, "/a", 100)), ERROR_BAD_ARGUMENTS);
    fixture->requester.kind = REQUESTER_ANONYMOUS;
    assert_int_not_equal(run(fixture, op), ERROR_OK);
    check_changes(fixture, "1+/a:1 ");

    struct buffer *encoded = &fixture->command;
    assert_int_equal(command_decode(encoded->data, encoded->length, &command), ERROR_OK);
    assert_int_equal(command.format, FORMAT_19);
    encode(encoded, fixture, true, &op, 1);
    assert_int_equal(command_decode(encoded->data, encoded->length, &command), ERROR_BAD_ARGUMENTS);
    op.kind = ERASE_CHANGES + 1;
    encode(encoded, fixture, false, &op, 1);
    assert_int_equal(command_decode(encoded->data, encoded->length, &command), ERROR_BAD_ARGUMENTS);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(erasing_values_keeps_the_changes),
        TEST(two_values_with_one_version_are_marked),
        TEST(long_transaction_loses_only_these_values),
        TEST(kept_histories_lose_only_these_values),
        TEST(small_steps_erase_the_same_as_one),
        TEST(only_the_last_step_is_stored_under_a_key),
        TEST(empty_histories_start_at_the_last_change),
        TEST(bad_commands_erase_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
