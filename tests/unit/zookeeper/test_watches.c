// SPDX-License-Identifier: Apache-2.0
// Tests of which watcher is notified of which change, and that it is notified only once.
#include "zookeeper/watches.h"

#include <stdio.h>
#include <string.h>

#include "tests/unit/cmocka_test.h"
#include "zookeeper/wire.h"

enum { WATCHERS = 3 };

struct table {
    struct zk_watches watches;
    struct zk_watcher watchers[WATCHERS];
    char told[500]; // "watcher:event:path " for each event
};

static void note(void *context, struct zk_watcher *watcher, const struct zk_notification *news)
{
    struct table *table = context;
    size_t used = strlen(table->told);

    assert_int_equal(news->zxid, 5);
    snprintf(table->told + used, sizeof table->told - used, "%d:%d:%.*s ", (int)watcher->id,
             news->event, (int)news->length, news->path);
}

static void watch(struct table *table, unsigned watcher, const char *path, unsigned kinds)
{
    zk_watches_add(&table->watches, &table->watchers[watcher], path, strlen(path), kinds);
}

static void change(struct table *table, enum change_kind kind, const char *path)
{
    struct change change = {
        .zxid = 5, .kind = (uint8_t)kind, .path = path, .path_length = strlen(path)};

    table->told[0] = '\0';
    zk_watches_match(&table->watches, &change, note, table);
}

static int start(void **state)
{
    static struct table table;

    table = (struct table){0};
    zk_watches_init(&table.watches, 10000);
    for (unsigned i = 0; i < WATCHERS; i++)
        table.watchers[i].id = i + 1;
    *state = &table;
    return 0;
}

static int halt(void **state)
{
    struct table *table = *state;

    for (unsigned i = 0; i < WATCHERS; i++)
        zk_watches_leave(&table->watches, &table->watchers[i]);
    assert_int_equal(table->watches.bytes, 0);
    zk_watches_deinit(&table->watches);
    return 0;
}

static void watch_fires_once(void **state)
{
    struct table *table = *state;

    watch(table, 0, "/a", ZK_WATCH_DATA);
    watch(table, 0, "/a", ZK_WATCH_DATA);
    change(table, CHANGE_CHANGED, "/b");
    assert_string_equal(table->told, "");
    change(table, CHANGE_CHANGED, "/a");
    assert_string_equal(table->told, "1:3:/a ");
    change(table, CHANGE_CHANGED, "/a");
    assert_string_equal(table->told, "");
    assert_int_equal(table->watches.count, 0);
}

// The delete consumes both the data watch and the child watch, and sends one event.
static void delete_sends_one_event_for_all_watches_of_a_client(void **state)
{
    struct table *table = *state;

    watch(table, 0, "/a/b", ZK_WATCH_DATA | ZK_WATCH_CHILDREN);
    watch(table, 1, "/a", ZK_WATCH_CHILDREN);
    watch(table, 2, "/a", ZK_WATCH_DATA);
    change(table, CHANGE_DELETED, "/a/b");
    assert_string_equal(table->told, "1:2:/a/b 2:4:/a ");
    assert_int_equal(table->watches.count, 1);
}

static void child_watch_fires_for_a_create_but_not_for_a_data_change(void **state)
{
    struct table *table = *state;

    watch(table, 0, "/", ZK_WATCH_CHILDREN);
    watch(table, 1, "/a", ZK_WATCH_EXISTS);
    change(table, CHANGE_CHANGED, "/x");
    assert_string_equal(table->told, "");
    change(table, CHANGE_CREATED, "/a");
    assert_string_equal(table->told, "2:1:/a 1:4:/ ");
}

// A client gets one event per change and path, however many of its watches match.
static void persistent_watches_stay(void **state)
{
    struct table *table = *state;

    watch(table, 0, "/", ZK_WATCH_RECURSIVE);
    watch(table, 0, "/a", ZK_WATCH_RECURSIVE);
    watch(table, 0, "/a/b", ZK_WATCH_DATA);
    watch(table, 1, "/a", ZK_WATCH_PERSISTENT);
    for (unsigned i = 0; i < 2; i++) {
        change(table, CHANGE_CHANGED, "/a/b");
        assert_string_equal(table->told, "1:3:/a/b ");
        change(table, CHANGE_CREATED, "/a/c");
        assert_string_equal(table->told, "1:1:/a/c 2:4:/a ");
        change(table, CHANGE_DELETED, "/a");
        assert_int_equal(strlen(table->told), strlen("1:2:/a 2:2:/a "));
    }
    assert_int_equal(zk_watches_kinds(&table->watches, &table->watchers[0], "/a/b", 4), 0);
    zk_watches_remove(&table->watches, &table->watchers[0], "/a", 2, ZK_WATCH_ALL);
    zk_watches_remove(&table->watches, &table->watchers[0], "/", 1, ZK_WATCH_PERSISTENT);
    change(table, CHANGE_CHANGED, "/a/b");
    assert_string_equal(table->told, "1:3:/a/b ");
    zk_watches_remove(&table->watches, &table->watchers[0], "/", 1, ZK_WATCH_ALL);
    assert_int_equal(table->watches.recursive, 0);
    change(table, CHANGE_CHANGED, "/a/b");
    assert_string_equal(table->told, "");
}

static void recursive_watch_matches_whole_path_components(void **state)
{
    struct table *table = *state;

    watch(table, 0, "/a/b", ZK_WATCH_RECURSIVE);
    watch(table, 1, "/a/b/c/d", ZK_WATCH_RECURSIVE);
    change(table, CHANGE_CHANGED, "/a/b/c/e/f");
    assert_string_equal(table->told, "1:3:/a/b/c/e/f ");
    change(table, CHANGE_CHANGED, "/a/bc/d/e");
    assert_string_equal(table->told, "");
    change(table, CHANGE_CHANGED, "/a");
    assert_string_equal(table->told, "");
}

static void watcher_that_leaves_gets_no_events(void **state)
{
    struct table *table = *state;
    char path[20];

    for (unsigned i = 0; i < 1000; i++) {
        snprintf(path, sizeof path, "/%u", i / 2);
        watch(table, i % 2, path, ZK_WATCH_DATA);
    }
    assert_int_equal(table->watches.count, 1000);
    zk_watches_leave(&table->watches, &table->watchers[0]);
    assert_int_equal(table->watches.count, 500);
    change(table, CHANGE_CHANGED, "/77");
    assert_string_equal(table->told, "2:3:/77 ");
}

static void watchers_cannot_use_up_the_memory_limit(void **state)
{
    struct table *table = *state;
    const struct zk_watches *watches = &table->watches;
    char path[20];

    for (unsigned i = 0; zk_watches_have_room(watches, &table->watchers[i % 2]); i++) {
        snprintf(path, sizeof path, "/%u", i);
        watch(table, i % 2, path, ZK_WATCH_DATA);
    }
    assert_in_range(watches->bytes, watches->limit / 2, watches->limit * 3 / 4);
    assert_true(zk_watches_have_room(watches, &table->watchers[2]));
}

// If they were not counted together, each connection would get half of what the previous one left.
static void connections_of_one_user_share_one_limit(void **state)
{
    struct table *table = *state;
    struct zk_watches *watches = &table->watches;
    char path[20];

    for (unsigned i = 0; i < WATCHERS; i++)
        zk_watches_charge(watches, &table->watchers[i], i < 2 ? 7 : 8);
    for (unsigned i = 0; zk_watches_have_room(watches, &table->watchers[i % 2]); i++) {
        snprintf(path, sizeof path, "/%u", i);
        watch(table, i % 2, path, ZK_WATCH_DATA);
    }
    assert_in_range(watches->bytes, watches->limit * 3 / 8, watches->limit / 2);
    assert_false(zk_watches_have_room(watches, &table->watchers[0]));
    assert_true(zk_watches_have_room(watches, &table->watchers[2]));
    zk_watches_charge(watches, &table->watchers[1], 8); // it authenticates as another user
    assert_true(zk_watches_have_room(watches, &table->watchers[0]));
    zk_watches_leave(watches, &table->watchers[1]);
    zk_watches_leave(watches, &table->watchers[0]);
    assert_int_equal(watches->payers.count, 1);
    assert_int_equal(watches->bytes, 0);
}

// Many programs may share one user, and all anonymous clients do.
static void one_connection_leaves_room_for_others_of_its_user(void **state)
{
    struct table *table = *state;
    struct zk_watches *watches = &table->watches;
    char path[20];

    for (unsigned i = 0; i < WATCHERS; i++)
        zk_watches_charge(watches, &table->watchers[i], 7);
    for (unsigned i = 0; zk_watches_have_room(watches, &table->watchers[0]); i++) {
        snprintf(path, sizeof path, "/%u", i);
        watch(table, 0, path, ZK_WATCH_DATA);
    }
    assert_in_range(watches->bytes, watches->limit / 4, watches->limit / 2);
    assert_true(zk_watches_have_room(watches, &table->watchers[1]));
}

static void path_that_a_user_watches_twice_is_charged_once(void **state)
{
    struct table *table = *state;
    char path[1501];

    memset(path, 'a', sizeof path - 1);
    path[0] = '/';
    path[sizeof path - 1] = '\0';
    for (unsigned i = 0; i < WATCHERS; i++)
        zk_watches_charge(&table->watches, &table->watchers[i], 7);
    for (unsigned i = 0; i < 4; i++) {
        path[1] = (char)('a' + i / 2);
        watch(table, i % 2, path, ZK_WATCH_DATA);
    }
    assert_true(table->watches.bytes < table->watches.limit / 2);
    assert_true(zk_watches_have_room(&table->watches, &table->watchers[2]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(watch_fires_once, start, halt),
        cmocka_unit_test_setup_teardown(delete_sends_one_event_for_all_watches_of_a_client, start,
                                        halt),
        cmocka_unit_test_setup_teardown(child_watch_fires_for_a_create_but_not_for_a_data_change,
                                        start, halt),
        cmocka_unit_test_setup_teardown(persistent_watches_stay, start, halt),
        cmocka_unit_test_setup_teardown(recursive_watch_matches_whole_path_components, start, halt),
        cmocka_unit_test_setup_teardown(watcher_that_leaves_gets_no_events, start, halt),
        cmocka_unit_test_setup_teardown(watchers_cannot_use_up_the_memory_limit, start, halt),
        cmocka_unit_test_setup_teardown(connections_of_one_user_share_one_limit, start, halt),
        cmocka_unit_test_setup_teardown(one_connection_leaves_room_for_others_of_its_user, start,
                                        halt),
        cmocka_unit_test_setup_teardown(path_that_a_user_watches_twice_is_charged_once, start,
                                        halt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
