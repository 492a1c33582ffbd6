// SPDX-License-Identifier: Apache-2.0
// Containers and TTL znodes: when they expire (in log time), and how OP_REAP deletes them.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <string.h>

#include "storage/command/container.h"
#include "storage/state/history.h"
#include "storage/view/sessions.h"

enum { TEXT_BYTES = 1024 };

static struct op op_container(const char *path)
{
    return op_kind(op_create(path, ""), ZNODE_CONTAINER);
}

// Executes an op at a log time.
static enum error run_at(struct fixture *fixture, uint64_t log_time_us, struct op op)
{
    fixture->log_time_us = log_time_us;
    return run(fixture, op);
}

static bool append_item(void *context, const struct due_item *item)
{
    char *text = context;
    size_t at = strlen(text);

    snprintf(text + at, TEXT_BYTES - at, "%llu:%c%.*s@%llu ", (unsigned long long)item->deadline_us,
             "?eCT"[item->kind], (int)item->path_length, item->path,
             (unsigned long long)item->mzxid);
    return true;
}

static bool append_first(void *context, const struct due_item *item)
{
    append_item(context, item);
    return false;
}

static void check_visited(struct fixture *fixture, uint64_t log_time_us, due_visit visit,
                          const char *expected)
{
    char text[TEXT_BYTES] = "";
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_due(view, log_time_us, visit, text), ERROR_OK);
    view_close(view);
    assert_string_equal(text, expected);
}

static void check_due(struct fixture *fixture, uint64_t log_time_us, const char *expected)
{
    check_visited(fixture, log_time_us, append_item, expected);
}

static bool reaped(struct fixture *fixture)
{
    bool effect = (fixture->last.ops[0].flags & RESULT_NO_EFFECT) == 0;

    assert_int_equal(fixture->last.result.error, ERROR_OK);
    assert_int_equal(fixture->last.ops[0].deleted, effect);
    assert_int_equal(fixture->last.result.zxid, position_of(fixture).zxid);
    return effect;
}

// ---- Creation ----------------------------------------------------------------------------------

// A container cannot be sequential, and a TTL must be from 1 to TTL_MAX_MS.
static void invalid_containers_and_ttls_are_refused(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_flagged(op_container("/c"), OP_SEQUENTIAL)),
                     ERROR_BAD_ARGUMENTS);
    assert_int_equal(run(fixture, op_ttl("/t", 0)), ERROR_BAD_ARGUMENTS);
    assert_int_equal(run(fixture, op_ttl("/t", TTL_MAX_MS + 1)), ERROR_BAD_ARGUMENTS);
    // The TTL is checked before the path.
    assert_int_equal(run(fixture, op_ttl("/no/t", 0)), ERROR_BAD_ARGUMENTS);
    assert_int_equal(run(fixture, op_ttl("/t", 1)), ERROR_OK);
    assert_int_equal(run(fixture, op_ttl("/u", TTL_MAX_MS)), ERROR_OK);
    assert_int_equal(run(fixture, op_flagged(op_ttl("/t", 1), OP_SEQUENTIAL)), ERROR_OK);
    assert_true(exists(fixture, "/t0000000002"));
    assert_int_equal(stat_of(fixture, "/t").owner, 0);
    assert_int_equal(run(fixture, op_container("/c")), ERROR_OK);
    assert_int_equal(stat_of(fixture, "/c").owner, 0);
}

// Containers and TTL znodes may have children. Data of any length is kept intact next to the extra
// fields of these kinds.
static void nodes_of_every_kind_keep_their_data(void **context)
{
    static const size_t lengths[] = {0, 1, 1700, 1880, 1890, 1895, 1900, 1910, 5000};
    struct fixture *fixture = *context;
    char data[5001];

    memset(data, 'x', sizeof data);
    for (unsigned i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        for (uint8_t kind = ZNODE_CONTAINER; kind <= ZNODE_TTL; kind++) {
            struct op op = op_kind(op_create("/n", ""), kind);
            struct view *view;
            struct znode node;
            op.data = (const uint8_t *)data;
            op.data_length = lengths[i];
            op.ttl_ms = 1000;
            assert_int_equal(run(fixture, op), ERROR_OK);
            assert_int_equal(run(fixture, op_create("/n/c", "")), ERROR_OK);
            assert_int_equal(run(fixture, op_delete("/n/c", -1)), ERROR_OK);
            assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
            assert_int_equal(view_get(view, "/n", 2, true, &node), ERROR_OK);
            assert_int_equal(node.kind, kind);
            assert_int_equal(node.stat.data_length, lengths[i]);
            if (lengths[i] > 0)
                assert_memory_equal(node.data, data, lengths[i]);
            view_close(view);
            assert_int_equal(run(fixture, op_delete("/n", -1)), ERROR_OK);
            check_due(fixture, UINT64_MAX, "");
        }
    }
}

// ---- Containers --------------------------------------------------------------------------------

// A container that never had a child does not expire. One without a `ttl_ms` expires when its last
// child is deleted.
static void container_is_due_without_its_last_child(void **context)
{
    struct fixture *fixture = *context;

    run_at(fixture, 1000, op_container("/c"));
    check_due(fixture, UINT64_MAX, "");
    run_at(fixture, 2000, op_create("/c/a", ""));
    run_at(fixture, 3000, op_create("/c/b", ""));
    run_at(fixture, 4000, op_delete("/c/a", -1));
    check_due(fixture, UINT64_MAX, "");
    run_at(fixture, 5000, op_delete("/c/b", -1));
    check_due(fixture, 4999, "");
    check_due(fixture, 5000, "5000:C/c@1 ");
    run_at(fixture, 6000, op_set("/c", "x", -1)); // a set does not change the deadline
    check_due(fixture, 5000, "5000:C/c@6 ");
    run_at(fixture, 7000, op_create("/c/a", ""));
    check_due(fixture, UINT64_MAX, "");
    run_at(fixture, 8000, op_delete("/c/a", -1));
    check_due(fixture, UINT64_MAX, "8000:C/c@6 ");
    run_at(fixture, 9000, op_delete("/c", -1));
    check_due(fixture, UINT64_MAX, "");
}

// A client that returns within the container's `ttl_ms` still finds it.
static void empty_container_is_kept_for_its_ttl(void **context)
{
    struct fixture *fixture = *context;
    struct op container = op_container("/c");

    container.ttl_ms = 60000;
    run_at(fixture, 1000, container);
    run_at(fixture, 2000, op_create("/c/a", ""));
    run_at(fixture, 3000, op_delete("/c/a", -1));
    check_due(fixture, UINT64_MAX, "60003000:C/c@1 ");
    run_at(fixture, 60002999, op_reap("/c", ZNODE_CONTAINER, 1));
    assert_false(reaped(fixture));
    run_at(fixture, 60003000, op_reap("/c", ZNODE_CONTAINER, 1));
    assert_true(reaped(fixture));
}

// A container that is created with a sequence number counts as having had children, so it expires
// after its `ttl_ms` unless it gets a child.
static void container_with_a_sequence_number_expires_unless_it_gets_a_child(void **context)
{
    struct fixture *fixture = *context;
    struct op container = op_flagged(op_container("/c"), OP_NUMBERED);

    container.ttl_ms = 60000, container.next_sequence = 5;
    run_at(fixture, 1000, container);
    check_due(fixture, UINT64_MAX, "60001000:C/c@1 ");
    run_at(fixture, 2000, op_create("/c/a", ""));
    check_due(fixture, UINT64_MAX, "");
}

// A reap updates the parent as a delete does.
static void container_is_reaped_with_a_zxid_of_its_own(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_flagged(op_container("/d/c"), OP_PARENTS));
    run_at(fixture, 2000, op_create("/d/c/a", ""));
    run_at(fixture, 3000, op_delete("/d/c/a", -1));
    run_at(fixture, 3000, op_reap("/d/c", ZNODE_CONTAINER, 1));
    assert_true(reaped(fixture));
    assert_false(exists(fixture, "/d/c"));
    assert_int_equal(stat_of(fixture, "/d").pzxid, 4);
    assert_int_equal(stat_of(fixture, "/d").cversion, 2);
    check_due(fixture, UINT64_MAX, "");
}

// A reap that no longer applies has no effect and no zxid.
static void reap_checks_everything_again(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_put("/p", ""));
    run_at(fixture, 2000, op_container("/c"));
    const struct op never[] = {
        op_reap("/c", ZNODE_CONTAINER, 2), // never had a child
        op_reap("/p", ZNODE_CONTAINER, 1),
        op_reap("/", ZNODE_CONTAINER, 0),
        op_reap("/nope", ZNODE_CONTAINER, 2),
        op_reap("/nope/c", ZNODE_TTL, 2),
        op_reap("", ZNODE_TTL, 2),
        op_reap("c", ZNODE_TTL, 2),
        op_reap("/c/", ZNODE_CONTAINER, 2),
    };
    for (unsigned i = 0; i < sizeof never / sizeof *never; i++) {
        run(fixture, never[i]);
        assert_false(reaped(fixture));
    }
    run_at(fixture, 3000, op_create("/c/a", ""));
    run(fixture, op_reap("/c", ZNODE_CONTAINER, 2)); // has a child
    assert_false(reaped(fixture));
    run_at(fixture, 4000, op_delete("/c/a", -1));
    run(fixture, op_reap("/c", ZNODE_CONTAINER, 1)); // another znode with that path
    assert_false(reaped(fixture));
    run(fixture, op_reap("/c", ZNODE_TTL, 2));
    assert_false(reaped(fixture));
    run_at(fixture, 3999, op_reap("/c", ZNODE_CONTAINER, 2));
    assert_false(reaped(fixture));
    assert_int_equal(position_of(fixture).zxid, 4);
    run_at(fixture, 4000, op_reap("/c", ZNODE_CONTAINER, 2));
    assert_true(reaped(fixture));
    assert_int_equal(position_of(fixture).zxid, 5);
}

static void container_of_ephemerals_is_due_when_their_session_ends(void **context)
{
    struct fixture *fixture = *context;
    uint64_t id = open_session(fixture);

    run(fixture, op_container("/c"));
    act_as(fixture, id);
    run(fixture, op_kind(op_create("/c/a", ""), ZNODE_EPHEMERAL));
    run(fixture, op_kind(op_create("/c/b", ""), ZNODE_EPHEMERAL));
    run_at(fixture, 5000, op_on_session(OP_SESSION_CLOSE, id));
    check_due(fixture, UINT64_MAX, "5000:C/c@2 ");
}

// ---- Claimed containers ------------------------------------------------------------------------

// Takes a lock and releases it at the log time 1000. Its container expires at 2000.
static void use_lock(struct fixture *fixture, const char *path)
{
    struct op enter = op_kind(op_make(OP_ENTER, path), ZNODE_TTL);
    char entry[TEXT_BYTES];

    enter.ttl_ms = 1000;
    enter.lock_entry.sort = LOCK_ENTRY_WRITER;
    enter.lock_entry.at_once = true;
    enter.lock_entry.retention_ms = container_queue_retention(0);
    assert_int_equal(run_at(fixture, 1000, enter), ERROR_OK);
    const struct op_result *result = &fixture->last.ops[0];
    snprintf(entry, sizeof entry, "%.*s", (int)result->path_length, result->path);
    assert_int_equal(run_at(fixture, 1000, op_delete(entry, -1)), ERROR_OK);
}

static void add_claimed(struct fixture *fixture, unsigned count)
{
    char path[TEXT_BYTES];

    for (unsigned i = 0; i < count; i++) {
        snprintf(path, sizeof path, "/claimed-%u", i);
        use_lock(fixture, path);
        assert_int_equal(run_at(fixture, 1000, op_set(path, "value", -1)), ERROR_OK);
    }
}

static bool append_path(void *context, const struct due_item *item)
{
    char *text = context;
    size_t at = strlen(text);

    snprintf(text + at, TEXT_BYTES - at, "%.*s ", (int)item->path_length, item->path);
    return true;
}

static void check_reapable(struct fixture *fixture, uint64_t log_time_us,
                           struct due_bookmark *bookmark, const char *expected)
{
    char text[TEXT_BYTES] = "";
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_reapable(view, log_time_us, bookmark, append_path, text), ERROR_OK);
    view_close(view);
    assert_string_equal(text, expected);
}

// The leader has proposed the reap before the access list arrived.
static void reap_spares_a_claimed_container_since_format_20(void **context)
{
    struct fixture *fixture = *context;
    const char *const paths[] = {"/18", "/19", "/20"};

    for (unsigned i = 0; i < 3; i++)
        use_lock(fixture, paths[i]);
    fixture->log_time_us = 2000;
    for (unsigned i = 0; i < 3; i++) {
        const struct op reap = op_reap(paths[i], ZNODE_CONTAINER, stat_of(fixture, paths[i]).mzxid);
        fixture->format = FORMAT_18 + i;
        assert_int_equal(run(fixture, op_make(OP_SET_ACL, paths[i])), ERROR_OK);
        run(fixture, reap);
        assert_int_equal(reaped(fixture), fixture->format < FORMAT_20);
    }
}

static void reap_deletes_other_containers_in_format_20(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_20;
    use_lock(fixture, "/l");
    run(fixture, op_container("/c"));
    run(fixture, op_create("/c/a", ""));
    run(fixture, op_delete("/c/a", -1));
    run(fixture, op_set("/c", "value", -1));
    fixture->log_time_us = 2000;
    run(fixture, op_reap("/l", ZNODE_CONTAINER, stat_of(fixture, "/l").mzxid));
    assert_true(reaped(fixture));
    run(fixture, op_reap("/c", ZNODE_CONTAINER, stat_of(fixture, "/c").mzxid));
    assert_true(reaped(fixture));
}

// All of these have the same deadline.
static void claimed_containers_are_passed_once_and_hide_no_other_znode(void **context)
{
    struct fixture *fixture = *context;
    struct due_bookmark bookmark = {0};

    use_lock(fixture, "/first");
    add_claimed(fixture, DUE_CLAIMED_MAX + 1);
    use_lock(fixture, "/last");
    run_at(fixture, 1000, op_ttl("/t", 1));
    check_reapable(fixture, 2000, &bookmark, "/first /t ");
    check_reapable(fixture, 2000, &bookmark, "/first /t "); // its reap has failed
    run(fixture, op_delete("/first", -1));
    check_reapable(fixture, 2000, &bookmark, "/t ");
    // The bookmark does not return to the start before it has passed them all.
    for (unsigned i = 0; i < 3; i++)
        check_reapable(fixture, 2000 + DUE_RESTART_US, &bookmark, "/last /t ");
}

static void deadline_before_the_bookmark_is_found_later(void **context)
{
    struct fixture *fixture = *context;
    struct op numbered = op_flagged(op_set("/c", "", -1), OP_NUMBERED);
    struct due_bookmark bookmark = {0};

    run_at(fixture, 1000, op_container("/c"));
    add_claimed(fixture, 1);
    check_reapable(fixture, 2000, &bookmark, "");
    numbered.next_sequence = 5;
    run(fixture, numbered);
    check_reapable(fixture, 1999 + DUE_RESTART_US, &bookmark, "");
    check_reapable(fixture, 2000 + DUE_RESTART_US, &bookmark, "/c ");
}

// ---- TTL ---------------------------------------------------------------------------------------

// A set restarts the TTL, but creating or deleting a child does not.
static void ttl_counts_from_the_last_set(void **context)
{
    struct fixture *fixture = *context;

    run_at(fixture, 1000, op_ttl("/t", 100));
    check_due(fixture, 100999, "");
    check_due(fixture, 101000, "101000:T/t@1 ");
    run_at(fixture, 51000, op_set("/t", "x", -1));
    check_due(fixture, UINT64_MAX, "151000:T/t@2 ");
    run_at(fixture, 52000, op_create("/t/c", ""));
    check_due(fixture, UINT64_MAX, "");
    run_at(fixture, 200000, op_reap("/t", ZNODE_TTL, 2));
    assert_false(reaped(fixture));
    run_at(fixture, 1000000, op_delete("/t/c", -1)); // children do not restart the TTL
    check_due(fixture, UINT64_MAX, "151000:T/t@2 ");
    run_at(fixture, 150999, op_reap("/t", ZNODE_TTL, 2));
    assert_false(reaped(fixture));
    run_at(fixture, 151000, op_reap("/t", ZNODE_TTL, 1));
    assert_false(reaped(fixture));
    run_at(fixture, 151000, op_reap("/t", ZNODE_TTL, 2));
    assert_true(reaped(fixture));
    assert_false(exists(fixture, "/t"));
    check_due(fixture, UINT64_MAX, "");
}

static void set_while_there_are_children_counts(void **context)
{
    struct fixture *fixture = *context;

    run_at(fixture, 1000, op_ttl("/t", 100));
    run_at(fixture, 2000, op_create("/t/c", ""));
    run_at(fixture, 3000, op_put("/t", "x"));
    check_due(fixture, UINT64_MAX, "");
    run_at(fixture, 4000, op_tree("/t/c", 1, 0));
    check_due(fixture, UINT64_MAX, "103000:T/t@3 ");
}

// Expiry depends only on log time.
static void wall_clock_does_not_matter(void **context)
{
    struct fixture *fixture = *context;

    fixture->wall_ms = 1;
    run_at(fixture, 1000, op_ttl("/t", 100));
    fixture->wall_ms = 1000000;
    run_at(fixture, 100999, op_reap("/t", ZNODE_TTL, 1));
    assert_false(reaped(fixture));
    run_at(fixture, 101000, op_reap("/t", ZNODE_TTL, 1));
    assert_true(reaped(fixture));
}

static void due_items_come_in_order(void **context)
{
    struct fixture *fixture = *context;

    run_at(fixture, 1000, op_ttl("/t3", 3));
    run_at(fixture, 1000, op_ttl("/t1", 1));
    run_at(fixture, 1000, op_ttl("/t2", 2));
    run_at(fixture, 5000, op_container("/c"));
    run_at(fixture, 5000, op_create("/c/x", ""));
    run_at(fixture, 6000, op_delete("/c/x", -1));
    check_due(fixture, 3000, "2000:T/t1@2 3000:T/t2@3 ");
    check_due(fixture, 6000, "6000:C/c@4 2000:T/t1@2 3000:T/t2@3 4000:T/t3@1 ");
    check_visited(fixture, 6000, append_first, "6000:C/c@4 ");
    check_visited(fixture, 5000, append_first, "2000:T/t1@2 ");
}

static void failed_multi_leaves_deadlines_alone(void **context)
{
    struct fixture *fixture = *context;

    run_at(fixture, 1000, op_ttl("/t", 1));
    run_at(fixture, 1000, op_container("/c"));
    run_at(fixture, 1000, op_create("/c/x", ""));
    run_at(fixture, 2000, op_delete("/c/x", -1));
    struct state_position before = position_of(fixture);
    fixture->log_time_us = 3000;
    assert_int_equal(RUN_MULTI(fixture, op_set("/t", "x", -1), op_create("/c/x", ""),
                               op_create("/t/x", ""), op_ttl("/u", 7), op_check("/nope", -1)),
                     ERROR_NO_NODE);
    assert_int_equal(position_of(fixture).data_bytes, before.data_bytes);
    check_due(fixture, UINT64_MAX, "2000:C/c@2 2000:T/t@1 ");
}

// Deadlines of idempotency keys and of znodes share a table. Neither kind blocks the other.
static void keys_expire_independently_of_due_znodes(void **context)
{
    struct fixture *fixture = *context;

    run_at(fixture, 1000, op_ttl("/t", 1));
    fixture->keyed.key = (const uint8_t *)"key";
    fixture->keyed.key_length = 3;
    fixture->keyed.key_retention_us = 5000;
    fixture->keyed.key_capacity = 10;
    run_at(fixture, 2000, op_put("/p", ""));
    fixture->keyed = (struct command){0};
    check_due(fixture, UINT64_MAX, "2000:T/t@1 ");
    run_at(fixture, 6999, op_put("/p", ""));
    assert_int_equal(position_of(fixture).key_count, 1);
    run_at(fixture, 7000, op_put("/p", ""));
    assert_int_equal(position_of(fixture).key_count, 0);
    check_due(fixture, UINT64_MAX, "2000:T/t@1 ");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(invalid_containers_and_ttls_are_refused),
        TEST(nodes_of_every_kind_keep_their_data),
        TEST(container_is_due_without_its_last_child),
        TEST(empty_container_is_kept_for_its_ttl),
        TEST(container_with_a_sequence_number_expires_unless_it_gets_a_child),
        TEST(container_is_reaped_with_a_zxid_of_its_own),
        TEST(reap_checks_everything_again),
        TEST(container_of_ephemerals_is_due_when_their_session_ends),
        TEST(reap_spares_a_claimed_container_since_format_20),
        TEST(reap_deletes_other_containers_in_format_20),
        TEST(claimed_containers_are_passed_once_and_hide_no_other_znode),
        TEST(deadline_before_the_bookmark_is_found_later),
        TEST(ttl_counts_from_the_last_set),
        TEST(set_while_there_are_children_counts),
        TEST(wall_clock_does_not_matter),
        TEST(due_items_come_in_order),
        TEST(failed_multi_leaves_deadlines_alone),
        TEST(keys_expire_independently_of_due_znodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
