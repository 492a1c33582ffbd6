// SPDX-License-Identifier: Apache-2.0
// Long names: the limit in each format, byte order compared with a sorted array, and the extra rows
// (stems, see names.h) that such names need.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "storage/state/session.h"
#include "storage/state/state_internal.h"
#include "storage/view/view.h"

// Erases the histories, and returns the size of the remaining rows.
static uint64_t bytes_without_past(struct fixture *fixture)
{
    struct op erase = op_make(OP_HISTORY_ERASE, "/");

    erase.kind = ERASE_CHANGES;
    erase.limit = UINT32_MAX;
    run(fixture, op_set("/", "", -1)); // creates the row of the default history
    assert_int_equal(run(fixture, erase), ERROR_OK);
    return bytes_of(fixture);
}

static const char *text(const char *head, size_t count, const char *tail)
{
    static char texts[4][2 * ZNODE_LONG_NAME_MAX]; // the last four results stay valid
    static unsigned next;
    char *into = texts[next++ % 4];
    size_t start = (size_t)snprintf(into, sizeof texts[0], "%s", head);

    memset(into + start, 'n', count);
    snprintf(into + start + count, sizeof texts[0] - start - count, "%s", tail);
    return into;
}

static struct fixture *switched(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_create("/d", "")), ERROR_OK);
    fixture->format = FORMAT_19;
    return fixture;
}

static void drop(struct fixture *fixture)
{
    void *context = fixture;

    fixture_teardown(&context);
}

// ---- Limits ------------------------------------------------------------------------------------

static void format_18_refuses_more_than_500_bytes(void **context)
{
    struct fixture *fixture = *context;
    const char *path = text("/", 501, "");

    assert_int_equal(run(fixture, op_create(path, "")), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_put(path, "")), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_set(path, "", -1)), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_check(path, -1)), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_make(OP_HISTORY_KEEP, path)), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_make(OP_QUOTA_DELETE, path)), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_delete(path, -1)), ERROR_NO_NODE);
    assert_int_equal(run(fixture, op_create(text("/", 501, "/a"), "")), ERROR_NO_NODE);
    assert_int_equal(run(fixture, op_sequential(text("/", 491, ""))), ERROR_BAD_PATH);
}

static void format_19_refuses_more_than_8192_bytes(void **context)
{
    struct fixture *fixture = switched(context);

    assert_int_equal(run(fixture, op_create(text("/", 8192, ""), "")), ERROR_OK);
    assert_int_equal(run(fixture, op_create(text("/", 8192, ""), "")), ERROR_NODE_EXISTS);
    assert_int_equal(run(fixture, op_create(text("/", 8193, ""), "")), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, op_delete(text("/", 8193, ""), -1)), ERROR_NO_NODE);
    assert_false(exists(fixture, text("/", 16000, "")));
    assert_int_equal(run(fixture, op_sequential(text("/d/", 8182, ""))), ERROR_OK);
    assert_true(exists(fixture, text("/d/", 8182, "0000000000")));
    assert_int_equal(run(fixture, op_sequential(text("/d/", 8183, ""))), ERROR_BAD_PATH);
}

// The decoder checks grants and does not know the format, so their limit never changes.
static void grant_cannot_have_a_long_name(void **context)
{
    struct grant grant = {.path = text("/", 501, ""), .path_length = 502, .level = LEVEL_READ};
    struct buffer list = {0};
    const char *reason;

    (void)context;
    assert_int_equal(grants_write(&list, &grant, 1, &reason), ERROR_BAD_ARGUMENTS);
    assert_non_null(strstr(reason, "use the path of its parent"));
    buffer_u8(&list, LEVEL_READ);
    buffer_u16(&list, 502);
    buffer_append(&list, grant.path, 502);
    assert_false(grants_plausible((struct grants){list.data, list.length}));
    buffer_deinit(&list);
}

// ---- Order -------------------------------------------------------------------------------------

static const size_t lengths[] = {1, 498, 499, 500, 501, 999, 1000, 1001, 7999, 8000, 8191};
static const char *const tails[] = {"", "!", "z"};
enum { TAILS = 3, NAMES = TAILS * sizeof lengths / sizeof *lengths };

struct model {
    char *paths[NAMES]; // sorted
    bool exists[NAMES];
    size_t at;   // index of the next path that a listing may show
    size_t skip; // leading bytes of the path that the listing omits
};

static int by_bytes(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void pass_absent(struct model *model)
{
    while (model->at < NAMES && !model->exists[model->at])
        model->at++;
}

static bool compare_name(void *context, const struct znode *node)
{
    struct model *model = context;

    pass_absent(model);
    assert_true(model->at < NAMES);
    const char *expected = model->paths[model->at++] + model->skip;
    assert_int_equal(node->name_length, strlen(expected));
    assert_memory_equal(node->name, expected, node->name_length);
    return true;
}

// Lists the children and the tree, starting after each of the names, whether it exists or not.
static void compare_listings(struct fixture *fixture, struct model *model)
{
    struct znode parent;
    struct view *view;
    bool more;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    for (size_t i = 0; i < 2 * NAMES; i++) {
        bool tree = i % 2 == 1;
        model->skip = tree ? 0 : strlen("/d/");
        model->at = i / 2 + 1;
        const char *after = model->paths[i / 2] + model->skip;
        enum error error = tree ? view_tree(view, "/d", 2, after, strlen(after), UINT32_MAX, false,
                                            compare_name, model, &more)
                                : view_children(view, "/d", 2, after, strlen(after), false,
                                                compare_name, model, &parent, &more);
        assert_int_equal(error, ERROR_OK);
        pass_absent(model);
        assert_int_equal(model->at, NAMES);
    }
    view_close(view);
}

static void compare_backwards(struct fixture *fixture, const struct model *model)
{
    struct transaction transaction;
    struct children child;
    struct spot spot;

    assert_int_equal(transaction_read(fixture->state->tables, &transaction), ERROR_OK);
    assert_int_equal(tree_find(&transaction, "/d", 2, &spot), ERROR_OK);
    enum error error = children_before(&child, &transaction, spot.node.id, "z", 1);
    for (size_t i = NAMES; i-- > 0;) {
        if (!model->exists[i])
            continue;
        assert_int_equal(error, ERROR_OK);
        assert_int_equal(child.length, strlen(model->paths[i] + 3));
        assert_memory_equal(child.name, model->paths[i] + 3, child.length);
        error = children_previous(&child);
    }
    assert_int_equal(error, ERROR_MISSING);
    transaction_end_read(&transaction);
}

static void names_with_a_common_prefix_stay_distinct_and_in_order(void **context)
{
    struct fixture *fixture = switched(context);
    uint64_t bytes = bytes_without_past(fixture);
    struct model model = {0};
    unsigned seed = 1;

    for (size_t i = 0; i < NAMES; i++)
        model.paths[i] = strdup(text("/d/", lengths[i / TAILS], tails[i % TAILS]));
    qsort(model.paths, NAMES, sizeof *model.paths, by_bytes);
    for (unsigned round = 0; round < 400; round++) {
        size_t i = (size_t)rand_r(&seed) % NAMES;
        struct op op =
            model.exists[i] ? op_delete(model.paths[i], -1) : op_create(model.paths[i], "v");
        uint64_t before = bytes_without_past(fixture);
        assert_int_equal(RUN_MULTI(fixture, op, op_check("/none", -1)), ERROR_NO_NODE);
        assert_int_equal(bytes_without_past(fixture), before);
        assert_int_equal(run(fixture, op), ERROR_OK);
        model.exists[i] = !model.exists[i];
        for (size_t j = 0; j < NAMES; j++)
            assert_int_equal(exists(fixture, model.paths[j]), model.exists[j]);
        compare_listings(fixture, &model);
        compare_backwards(fixture, &model);
    }
    struct fixture *loaded = fixture_load(fixture);
    compare_listings(loaded, &model);
    drop(loaded);
    assert_int_equal(run(fixture, op_tree("/d", 1000, 0)), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/d", "")), ERROR_OK);
    assert_int_equal(bytes_without_past(fixture), bytes); // no stem is left
    for (size_t i = 0; i < NAMES; i++)
        free(model.paths[i]);
}

// ---- Other rules -------------------------------------------------------------------------------

static void closing_a_session_deletes_long_names_below_long_names(void **context)
{
    struct fixture *fixture = switched(context);
    char *parent = strdup(text("/d/", 1200, "/"));
    struct op op = op_kind(op_create(text(parent, 700, ""), "v"), ZNODE_EPHEMERAL);
    uint64_t session = open_session(fixture);

    act_as(fixture, session);
    assert_int_equal(run(fixture, op_flagged(op, OP_PARENTS)), ERROR_OK);
    assert_int_equal(run(fixture, op_kind(op_sequential(parent), ZNODE_EPHEMERAL)), ERROR_OK);
    assert_int_equal(run(fixture, op_on_session(OP_SESSION_CLOSE, session)), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].deleted, 2);
    assert_int_equal(stat_of(fixture, text("/d/", 1200, "")).num_children, 0);
    free(parent);
}

static void each_500_bytes_of_a_name_count_as_a_znode(void **context)
{
    struct fixture *fixture = switched(context);
    struct op three = op_kind(op_create(text("/d/", 1001, ""), ""), ZNODE_EPHEMERAL);
    struct op two = op_kind(op_create(text("/d/", 1000, ""), ""), ZNODE_EPHEMERAL);

    act_as(fixture, open_session(fixture));
    fixture->keyed.work_max = 4;
    assert_int_equal(run(fixture, three), ERROR_OK);
    assert_int_equal(run(fixture, two), ERROR_TOO_MANY_NODES);
    assert_int_equal(run(fixture, op_tree("/d", 3, 0)), ERROR_TOO_MANY_NODES);
    assert_int_equal(RUN_MULTI(fixture, op_delete(three.path, -1), op_create(two.path, "")),
                     ERROR_TOO_MANY_NODES);
    assert_int_equal(run(fixture, op_delete(three.path, -1)), ERROR_OK);
    assert_int_equal(run(fixture, two), ERROR_OK);
    assert_int_equal(run(fixture, op_tree("/d", 3, 0)), ERROR_OK);
}

static void a_quota_counts_znodes_and_no_stems(void **context)
{
    struct fixture *fixture = switched(context);
    struct op put = op_make(OP_QUOTA_PUT, "/d");

    assert_int_equal(run(fixture, op_create(text("/d/", 2000, "a"), "")), ERROR_OK);
    assert_int_equal(run(fixture, op_create(text("/d/", 2000, "a/b"), "")), ERROR_OK);
    put.quota.max_nodes = 4;
    put.quota.max_bytes = UINT64_MAX;
    assert_int_equal(run(fixture, put), ERROR_OK);
    assert_int_equal(run(fixture, op_create(text("/d/", 2000, "c"), "")), ERROR_OK);
    uint64_t bytes = bytes_without_past(fixture);
    assert_int_equal(run(fixture, op_create(text("/d/", 4000, ""), "")), ERROR_QUOTA_EXCEEDED);
    assert_int_equal(bytes_without_past(fixture), bytes);
}

static void long_names_wait_in_the_queue_of_a_lock(void **context)
{
    static const uint8_t proof[SESSION_PROOF_BYTES] = "secret";
    static const char *const ends[][2] = {{"/", "-lock-0000000000"}, {"/__WRIT__0000000000", ""}};
    struct fixture *fixture = switched(context);
    char *lock = strdup(text("/d/", 600, ""));
    struct op enter = op_kind(op_make(OP_ENTER, lock), ZNODE_EPHEMERAL);

    enter.session = (struct session_op){.timeout_ms = 60000, .proof = proof};
    enter.lock_entry.sort = LOCK_ENTRY_WRITER;
    enter.lock_entry.at_once = true;
    for (size_t i = 0; i < 2; i++) {
        char *other = memory_format("%s%s", lock, text(ends[i][0], 8000, ends[i][1]));
        assert_int_equal(run(fixture, op_flagged(op_create(other, ""), OP_PARENTS)), ERROR_OK);
        assert_int_equal(run(fixture, enter), ERROR_LOCK_HELD);
        assert_int_equal(run(fixture, op_delete(other, -1)), ERROR_OK);
        free(other);
    }
    assert_int_equal(run(fixture, enter), ERROR_OK);
    assert_int_equal(run(fixture, enter), ERROR_LOCK_HELD);
    free(lock);
}

// ---- Loading -----------------------------------------------------------------------------------

static enum error load_row(void *context, uint8_t table, const void *key, size_t key_length,
                           const void *value, size_t value_length)
{
    return state_load_row(context, table, key, key_length, value, value_length);
}

static void a_checkpoint_of_format_18_has_no_stems(void **context)
{
    struct fixture *fixture = switched(context);
    struct view *view;

    assert_int_equal(run(fixture, op_create(text("/d/", 501, ""), "")), ERROR_OK);
    struct fixture *other = fixture_load(fixture);
    struct state_position position = position_of(fixture);
    position.format = FORMAT_18;
    assert_int_equal(state_load_begin(other->state), ERROR_OK);
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_rows(view, load_row, other->state), ERROR_OK);
    view_close(view);
    assert_int_equal(state_load_end(other->state, &position), ERROR_CORRUPT);
    drop(other);
}

static void a_malformed_stem_is_not_loaded(void **context)
{
    struct state *state = ((struct fixture *)*context)->state;
    uint8_t key[STEM_KEY_BYTES] = {[7] = 5}, id[8] = {[7] = 5};

    assert_int_equal(state_load_begin(state), ERROR_OK);
    assert_int_equal(load_row(state, TABLE_NODE, key, sizeof key, id, 8), ERROR_CORRUPT); // a loop
    id[7]++;
    assert_int_equal(load_row(state, TABLE_NODE, key, sizeof key, id, 7), ERROR_CORRUPT);
    assert_int_equal(load_row(state, TABLE_NODE, key, sizeof key, id, 8), ERROR_OK);
    key[NODE_KEY_MAX] = 1;
    assert_int_equal(load_row(state, TABLE_NODE, key, sizeof key, id, 8), ERROR_CORRUPT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(format_18_refuses_more_than_500_bytes),
        TEST(format_19_refuses_more_than_8192_bytes),
        TEST(grant_cannot_have_a_long_name),
        TEST(names_with_a_common_prefix_stay_distinct_and_in_order),
        TEST(closing_a_session_deletes_long_names_below_long_names),
        TEST(each_500_bytes_of_a_name_count_as_a_znode),
        TEST(a_quota_counts_znodes_and_no_stems),
        TEST(long_names_wait_in_the_queue_of_a_lock),
        TEST(a_checkpoint_of_format_18_has_no_stems),
        TEST(a_malformed_stem_is_not_loaded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
