// SPDX-License-Identifier: Apache-2.0
// Entries of locks and groups: which entry holds the lock, compared with a naive evaluation that
// ignores the order of keys; how ZooKeeper's client libraries read their names; and fencing tokens.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/state/restart.h"
#include "storage/view/lock_entries.h"
#include "storage/view/sessions.h"

static const uint8_t proof[SESSION_PROOF_BYTES] = "nobody is ever told this";
static const struct session_binding binding = {.node = 1, .boot = 2, .counter = 3};

static struct op enter(const char *path, enum lock_entry_kind sort)
{
    return (struct op){
        .type = OP_ENTER,
        .kind = ZNODE_EPHEMERAL,
        .path = path,
        .path_length = strlen(path),
        .data = (const uint8_t *)"me",
        .data_length = 2,
        .session = {.timeout_ms = 60000, .binding = binding, .grace_ms = 5, .proof = proof},
        .lock_entry = {.sort = (uint8_t)sort, .retention_ms = 60000}};
}

static struct op enter_slot(const char *path, uint16_t slots)
{
    struct op op = enter(path, LOCK_ENTRY_SLOT);

    op.lock_entry.slots = slots;
    return op;
}

static struct op enter_for(const char *path, uint64_t ttl_ms)
{
    struct op op = enter(path, LOCK_ENTRY_WRITER);

    op.kind = ZNODE_TTL;
    op.ttl_ms = ttl_ms;
    op.lock_entry.at_once = true;
    return op;
}

// Executes the OP_ENTER and returns the token of the new entry.
static uint64_t take(struct fixture *fixture, struct op op)
{
    assert_int_equal(run(fixture, op), ERROR_OK);
    return fixture->last.result.zxid;
}

static bool has_entry(struct fixture *fixture, uint64_t token)
{
    struct lock_entry_info info;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    enum error error = view_lock_entry(view, token, &info);
    view_close(view);
    assert_true(error == ERROR_OK || error == ERROR_LOCK_LOST);
    return error == ERROR_OK;
}

static bool holds(struct fixture *fixture, uint64_t token)
{
    struct lock_entry_ahead ahead;
    struct lock_entry_info info;
    struct lock_entry_name name;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_lock_entry(view, token, &info), ERROR_OK);
    assert_int_equal(view_lock_entry_ahead(view, token, LOCK_ENTRY_SLOTS_MAX, &ahead), ERROR_OK);
    const char *last = (const char *)memrchr(info.path, '/', info.path_length) + 1;
    assert_true(lock_entry_name_read(last, info.path_length - (size_t)(last - info.path), &name));
    view_close(view);
    return lock_entry_holds(&name, &ahead);
}

static uint32_t timeout_of(struct fixture *fixture, uint64_t session)
{
    struct session_info info = {0};
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_session(view, session, &info), ERROR_OK);
    view_close(view);
    return info.timeout_ms;
}

// ---- A single entry ----------------------------------------------------------------------------

static void entry_is_created_with_its_session_and_parents_at_one_zxid(void **context)
{
    struct fixture *fixture = *context;

    uint64_t token = take(fixture, enter("/jobs/report", LOCK_ENTRY_WRITER));
    assert_int_equal(token, 1);
    struct stat_fields queue = stat_of(fixture, "/jobs/report");
    assert_int_equal(queue.czxid, token);
    assert_int_equal(queue.num_children, 1);
    assert_int_equal(fixture->last.ops[0].stat.owner, token);
    assert_int_equal(fixture->last.ops[0].stat.czxid, token);
    assert_true(has_entry(fixture, token));
    assert_true(holds(fixture, token));
    assert_int_equal(timeout_of(fixture, token), LOCK_ENTRY_WAITING_MS);
    run(fixture, op_unbind(token, binding));
    assert_int_equal(stat_of(fixture, "/jobs/report").num_children, 0);
    assert_false(has_entry(fixture, token));
}

// Otherwise a node that dies before it sends the token would leave a lock that no client holds, for
// its whole timeout.
static void new_entry_has_a_short_timeout_until_it_is_extended(void **context)
{
    struct fixture *fixture = *context;

    take(fixture, enter("/l", LOCK_ENTRY_WRITER));
    uint64_t second = take(fixture, enter("/l", LOCK_ENTRY_WRITER));
    assert_int_equal(timeout_of(fixture, second), LOCK_ENTRY_WAITING_MS);
    struct op extend = op_unbind(second, (struct session_binding){.node = 9});
    extend.type = OP_SESSION_EXTEND;
    extend.session.timeout_ms = 50000;
    assert_int_equal(run(fixture, extend), ERROR_OK);
    assert_true((fixture->last.ops[0].flags & RESULT_NO_EFFECT) != 0);
    assert_int_equal(timeout_of(fixture, second), LOCK_ENTRY_WAITING_MS);
    extend.session.binding = binding;
    assert_int_equal(run(fixture, extend), ERROR_OK);
    assert_int_equal(timeout_of(fixture, second), 50000);
    // An expiry that was based on the old timeout has no effect.
    run(fixture, op_expire(second, 0));
    assert_true(has_entry(fixture, second));
}

static void refused_attempt_without_waiting_leaves_nothing_behind(void **context)
{
    struct fixture *fixture = *context;
    struct op impatient = enter("/l", LOCK_ENTRY_WRITER);

    impatient.lock_entry.at_once = true;
    uint64_t first = take(fixture, impatient);
    struct state_position before = position_of(fixture);
    assert_int_equal(run(fixture, impatient), ERROR_LOCK_HELD);
    assert_int_equal(position_of(fixture).zxid, before.zxid);
    assert_int_equal(position_of(fixture).session_count, 1);
    assert_int_equal(stat_of(fixture, "/l").num_children, 1);
    run(fixture, op_on_session(OP_SESSION_CLOSE, first));
    take(fixture, impatient);
}

static void entries_of_a_queue_must_agree_on_the_number_of_slots(void **context)
{
    struct fixture *fixture = *context;

    uint64_t first = take(fixture, enter_slot("/s", 2));
    uint64_t second = take(fixture, enter_slot("/s", 2));
    uint64_t third = take(fixture, enter_slot("/s", 2));
    assert_true(holds(fixture, first) && holds(fixture, second) && !holds(fixture, third));
    assert_int_equal(run(fixture, enter_slot("/s", 3)), ERROR_LOCK_DIFFERS);
    assert_int_equal(run(fixture, enter_slot("/s", 20)), ERROR_LOCK_DIFFERS);
    assert_int_equal(run(fixture, enter("/s", LOCK_ENTRY_WRITER)), ERROR_LOCK_DIFFERS);
    take(fixture, enter("/s", LOCK_ENTRY_MEMBER));
    run(fixture, op_on_session(OP_SESSION_CLOSE, first));
    assert_true(holds(fixture, third));
    take(fixture, enter("/w", LOCK_ENTRY_READER));
    assert_int_equal(run(fixture, enter_slot("/w", 1)), ERROR_LOCK_DIFFERS);
}

static void entries_obey_the_path_rules_and_have_no_children(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, enter("/", LOCK_ENTRY_WRITER)), ERROR_BAD_PATH);
    assert_int_equal(run(fixture, enter("/zookeeper/quota/a", LOCK_ENTRY_WRITER)), ERROR_NO_AUTH);
    take(fixture, enter_for("/l", 1000));
    const char *entry = "/l/__WRIT__0000000000latch-0000000000lock-0000000000__lock__0000000000";
    assert_true(exists(fixture, entry));
    assert_int_equal(run(fixture, enter(entry, LOCK_ENTRY_WRITER)),
                     ERROR_NO_CHILDREN_FOR_EPHEMERALS);
    char below[200];
    snprintf(below, sizeof below, "%s/a", entry);
    assert_int_equal(run(fixture, op_create(below, "")), ERROR_NO_CHILDREN_FOR_EPHEMERALS);
    assert_int_equal(run(fixture, op_put(below, "")), ERROR_NO_CHILDREN_FOR_EPHEMERALS);
}

// ---- Entries without a session -----------------------------------------------------------------

static void entry_with_a_ttl_expires_by_log_time(void **context)
{
    struct fixture *fixture = *context;

    fixture->log_time_us = 5000;
    uint64_t token = take(fixture, enter_for("/nightly", 10));
    assert_int_equal(position_of(fixture).session_count, 0);
    assert_true(holds(fixture, token));
    assert_int_equal(run(fixture, enter_for("/nightly", 10)), ERROR_LOCK_HELD);
    const char *path =
        "/nightly/__WRIT__0000000000latch-0000000000lock-0000000000__lock__0000000000";
    assert_int_equal(run(fixture, op_set(path, "still me", -1)), ERROR_OK); // renews it
    assert_true(has_entry(fixture, token));
    fixture->log_time_us = 1000000;
    uint64_t mzxid = stat_of(fixture, path).mzxid;
    assert_int_equal(run(fixture, op_reap(path, ZNODE_TTL, mzxid)), ERROR_OK);
    assert_false(has_entry(fixture, token));
    take(fixture, enter_for("/nightly", 10));
}

static void no_entry_survives_a_restore(void **context)
{
    const struct paxos_members self = {.epoch = 1, .count = 1, .node = {5}};
    struct fixture *fixture = *context;
    uint64_t ended;

    uint64_t first = take(fixture, enter_for("/a", 1000000));
    uint64_t second = take(fixture, enter_for("/b", 1000000));
    uint64_t third = take(fixture, enter("/c", LOCK_ENTRY_WRITER));
    assert_int_equal(state_restart(fixture->state, 1000, &self, &ended), ERROR_OK);
    assert_int_equal(ended, 1);
    assert_false(has_entry(fixture, first) || has_entry(fixture, second) ||
                 has_entry(fixture, third));
    assert_int_equal(stat_of(fixture, "/a").num_children + stat_of(fixture, "/b").num_children, 0);
}

static void entries_are_part_of_a_checkpoint(void **context)
{
    struct fixture *fixture = *context;

    uint64_t first = take(fixture, enter_for("/a", 1000000));
    uint64_t second = take(fixture, enter("/a", LOCK_ENTRY_WRITER));
    struct fixture *other = fixture_load(fixture);
    assert_true(holds(other, first) && !holds(other, second));
    fixture_teardown((void **)&other);
}

// ---- Tokens ------------------------------------------------------------------------------------

static void fence_with(struct fixture *fixture, uint64_t one, uint64_t other)
{
    fixture->keyed.fence_count = other != 0 ? 2 : one != 0;
    fixture->keyed.fence[0] = one;
    fixture->keyed.fence[1] = other;
}

static void write_with_a_fencing_token_fails_after_its_entry_ends(void **context)
{
    struct fixture *fixture = *context;

    uint64_t one = take(fixture, enter("/l", LOCK_ENTRY_WRITER));
    uint64_t two = take(fixture, enter_for("/m", 1000));
    uint64_t session = open_session(fixture);
    fence_with(fixture, one, two);
    assert_int_equal(run(fixture, op_put("/a", "1")), ERROR_OK);
    fence_with(fixture, one, session);
    assert_int_equal(run(fixture, op_put("/a", "2")), ERROR_LOCK_LOST);
    fence_with(fixture, 0, 0);
    run(fixture, op_on_session(OP_SESSION_CLOSE, one));
    fence_with(fixture, two, one);
    assert_int_equal(run(fixture, op_put("/a", "2")), ERROR_LOCK_LOST);
    assert_int_equal(RUN_MULTI(fixture, op_put("/a", "2"), op_put("/b", "")), ERROR_LOCK_LOST);
    assert_int_equal(stat_of(fixture, "/a").version, 0);
    fence_with(fixture, two, 0);
    assert_int_equal(run(fixture, op_put("/a", "2")), ERROR_OK);
}

// The entry's session may outlive it for a while.
static void entry_ends_when_its_znode_is_deleted(void **context)
{
    struct fixture *fixture = *context;

    uint64_t token = take(fixture, enter("/l", LOCK_ENTRY_WRITER));
    assert_int_equal(run(fixture, op_tree("/l", 10, 0)), ERROR_OK);
    assert_int_equal(position_of(fixture).session_count, 1);
    assert_false(has_entry(fixture, token));
}

// A client that retries with the same key gets its own entry back, as long as that entry exists.
static void idempotency_key_is_kept_as_long_as_its_entry(void **context)
{
    struct fixture *fixture = *context;
    const uint64_t minute_us = 60000000;

    fixture->keyed.key = (const uint8_t *)"key";
    fixture->keyed.key_length = 3;
    fixture->keyed.key_retention_us = minute_us;
    fixture->keyed.key_capacity = 10;
    uint64_t token = take(fixture, enter("/l", LOCK_ENTRY_WRITER));
    for (uint64_t now = 1; now < 40; now++) {
        fixture->log_time_us = now * minute_us;
        assert_int_equal(take(fixture, enter("/l", LOCK_ENTRY_WRITER)), token);
        assert_true(fixture->last.result.replayed);
    }
    struct command keyed = fixture->keyed;
    fixture->keyed = (struct command){0};
    run(fixture, op_on_session(OP_SESSION_CLOSE, token));
    fixture->keyed = keyed;
    assert_int_equal(take(fixture, enter("/l", LOCK_ENTRY_WRITER)), token);
    fixture->log_time_us = 60 * minute_us;
    assert_true(take(fixture, enter("/l", LOCK_ENTRY_WRITER)) > token);
}

// Expired keys are examined a few at a time, so a view can meet one that is about to be extended.
static void view_finds_the_overdue_key_of_a_living_entry(void **context)
{
    struct fixture *fixture = *context;
    struct hash128 identity;
    struct blob *result;
    struct view *view;
    uint32_t key;

    fixture->keyed = (struct command){.key = (const uint8_t *)&key,
                                      .key_length = sizeof key,
                                      .key_retention_us = 60000000,
                                      .key_capacity = 2000};
    for (key = 0; key < 2000; key++)
        take(fixture, enter("/l", LOCK_ENTRY_MEMBER));
    fixture->log_time_us += 2 * fixture->keyed.key_retention_us;
    fixture->keyed = (struct command){0};
    take(fixture, enter("/other", LOCK_ENTRY_WRITER));
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    for (key = 0; key < 2000; key++) {
        assert_int_equal(view_key(view, &key, sizeof key, &identity, &result), ERROR_OK);
        blob_unref(result);
    }
    view_close(view);
}

// ---- Lock queues -------------------------------------------------------------------------------

enum { STANDING_MAX = 40, STEPS = 400, SEEDS = 10 };

struct standing {
    uint64_t token; // 0: not created by OP_ENTER
    uint32_t number;
    bool reads;
    bool counts; // false for a group member or an ordinary znode
    char path[200];
};

static bool naively_holds(const struct standing *queue, size_t count, size_t which)
{
    for (size_t i = 0; i < count; i++) {
        if (queue[i].counts && queue[i].number < queue[which].number &&
            !(queue[i].reads && queue[which].reads))
            return false;
    }
    return true;
}

static void arrive(struct fixture *fixture, struct standing *requester, uint32_t number)
{
    static const char *const foreign[] = {
        "lock-",    "_c_5e-lock-", "ab__lock__", "ab__rlock__", "_c_5e-__READ__",
        "__READ__", "latch-",      "__WRIT__",   "zz-",         "a",
    };
    char name[100];

    *requester = (struct standing){.number = number, .counts = true};
    unsigned what = (unsigned)rand() % 24;
    if (what < sizeof foreign / sizeof *foreign) {
        snprintf(name, sizeof name, "/line/%s", foreign[what]);
        requester->reads = strstr(name, "READ") != NULL || strstr(name, "rlock") != NULL;
        assert_int_equal(run(fixture, op_flagged(op_create(name, ""), OP_SEQUENTIAL)), ERROR_OK);
    } else if (what == 23) {
        snprintf(name, sizeof name, "/line/x%u", number);
        requester->counts = false;
        assert_int_equal(run(fixture, op_create(name, "")), ERROR_OK);
        snprintf(requester->path, sizeof requester->path, "%s", name);
        return;
    } else {
        enum lock_entry_kind sort = what < 15   ? LOCK_ENTRY_READER
                                    : what < 21 ? LOCK_ENTRY_WRITER
                                                : LOCK_ENTRY_MEMBER;
        requester->token = take(fixture, enter("/line", sort));
        requester->reads = sort == LOCK_ENTRY_READER;
        requester->counts = sort != LOCK_ENTRY_MEMBER;
    }
    snprintf(requester->path, sizeof requester->path, "%.*s", (int)fixture->last.ops[0].path_length,
             fixture->last.ops[0].path);
}

static void create_queue(struct fixture *fixture, const char *path, int32_t next)
{
    struct op op = op_flagged(op_create(path, ""), OP_NUMBERED);

    op.next_sequence = next;
    assert_int_equal(run(fixture, op), ERROR_OK);
}

static void compare_with_a_naive_look(struct fixture *fixture, int32_t first)
{
    struct standing queue[STANDING_MAX];

    for (unsigned seed = 0; seed < SEEDS; seed++) {
        uint32_t number = 0;
        size_t count = 0;
        srand(seed);
        create_queue(fixture, "/line", first);
        for (unsigned step = 0; step < STEPS / SEEDS; step++) {
            if (count > 0 && rand() % 5 < 2) {
                size_t which = (size_t)rand() % count;
                assert_int_equal(run(fixture, op_delete(queue[which].path, -1)), ERROR_OK);
                queue[which] = queue[--count];
            } else if (count < STANDING_MAX) {
                arrive(fixture, &queue[count++], number++);
            }
            for (size_t i = 0; i < count; i++) {
                if (queue[i].token != 0)
                    assert_int_equal(holds(fixture, queue[i].token),
                                     !queue[i].counts || naively_holds(queue, count, i));
            }
        }
        assert_int_equal(run(fixture, op_tree("/line", 1000, 0)), ERROR_OK);
    }
}

static void lock_holders_match_a_naive_evaluation(void **context)
{
    compare_with_a_naive_look(*context, 0);
}

// ---- The end of the counter --------------------------------------------------------------------

static uint64_t last_number(const struct fixture *fixture)
{
    const struct op_result *result = &fixture->last.ops[0];
    char digits[11] = "";

    memcpy(digits, result->path + result->path_length - 10, 10);
    return strtoull(digits, NULL, 10);
}

static void order_of_arrival_holds_past_the_counter(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    compare_with_a_naive_look(fixture, INT32_MAX - 5);
}

static void of_two_entries_with_the_last_number_the_older_holds(void **context)
{
    struct fixture *fixture = *context;

    for (unsigned i = 0; i < 2; i++) {
        const char *path = i == 0 ? "/a" : "/b";
        create_queue(fixture, path, INT32_MAX);
        uint64_t older = take(fixture, enter(path, i == 0 ? LOCK_ENTRY_READER : LOCK_ENTRY_WRITER));
        uint64_t newer = take(fixture, enter(path, i == 0 ? LOCK_ENTRY_WRITER : LOCK_ENTRY_READER));
        assert_int_equal(last_number(fixture), INT32_MAX);
        assert_true(holds(fixture, older) && !holds(fixture, newer));
        assert_int_equal(run(fixture, enter(path, LOCK_ENTRY_WRITER)), ERROR_NODE_EXISTS);
        run(fixture, op_on_session(OP_SESSION_CLOSE, older));
        assert_true(holds(fixture, newer));
    }
}

static void a_queue_that_was_stuck_continues_after_the_switch(void **context)
{
    struct fixture *fixture = *context;

    create_queue(fixture, "/l", INT32_MAX);
    uint64_t holder = take(fixture, enter("/l", LOCK_ENTRY_WRITER));
    fixture->format = FORMAT_19;
    for (uint64_t i = 1; i < 100; i++) { // the queue never drains
        uint64_t next = take(fixture, enter("/l", LOCK_ENTRY_WRITER));
        assert_int_equal(last_number(fixture), INT32_MAX + i);
        assert_true(holds(fixture, holder) && !holds(fixture, next));
        run(fixture, op_on_session(OP_SESSION_CLOSE, holder));
        holder = next;
    }
    assert_int_equal(run(fixture, enter_for("/l", 1000)), ERROR_LOCK_HELD);
    run(fixture, op_on_session(OP_SESSION_CLOSE, holder));
    take(fixture, enter_for("/l", 1000));
    assert_int_equal(last_number(fixture), INT32_MAX);
}

static void slots_and_members_continue_past_the_counter(void **context)
{
    struct fixture *fixture = *context;
    uint64_t tokens[3];

    fixture->format = FORMAT_19;
    create_queue(fixture, "/s", INT32_MAX);
    create_queue(fixture, "/g", INT32_MAX);
    run(fixture, op_create("/g/member-9", ""));
    for (uint64_t i = 0; i < 3; i++) {
        tokens[i] = take(fixture, enter_slot("/s", 2));
        take(fixture, enter("/g", LOCK_ENTRY_MEMBER));
        assert_int_equal(last_number(fixture), INT32_MAX + i);
    }
    assert_true(holds(fixture, tokens[1]) && !holds(fixture, tokens[2]));
}

static void a_queue_at_the_end_of_ten_digits_refuses_until_it_drains(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    create_queue(fixture, "/l", INT32_MAX);
    run(fixture, op_create("/l/lock-9999999997", ""));
    uint64_t last = take(fixture, enter("/l", LOCK_ENTRY_READER));
    assert_int_equal(last_number(fixture), 9999999998);
    assert_int_equal(run(fixture, enter("/l", LOCK_ENTRY_WRITER)), ERROR_TOO_MANY_NODES);
    assert_int_equal(run(fixture, op_sequential("/l/lock-")), ERROR_TOO_MANY_NODES);
    run(fixture, op_delete("/l/lock-9999999997", -1));
    run(fixture, op_on_session(OP_SESSION_CLOSE, last));
    assert_true(holds(fixture, take(fixture, enter("/l", LOCK_ENTRY_WRITER))));
}

// ---- Libraries ---------------------------------------------------------------------------------

// Curator sorts by the text after the last marker (LockInternals.standardFixForSorting).
static const char *behind_last(const char *name, const char *mark)
{
    const char *found = NULL;

    for (const char *at = strstr(name, mark); at != NULL; at = strstr(at + 1, mark))
        found = at + strlen(mark);
    return found != NULL ? found : "";
}

// Curator's read-write lock strips everything up to either marker.
static const char *behind_either(const char *name)
{
    const char *read = behind_last(name, "__READ__"), *write = behind_last(name, "__WRIT__");

    return *read != '\0' ? read : write;
}

static const char *for_mutex(const char *name)
{
    return behind_last(name, "lock-");
}

static const char *for_latch(const char *name)
{
    return behind_last(name, "latch-");
}

// kazoo matches (__lock__|__rlock__)\d{10}$ and sorts by the digits.
static const char *for_kazoo(const char *name)
{
    size_t length = strlen(name);
    const char *digits = length > 10 ? name + length - 10 : "";
    bool marked = length > 18 && (memcmp(digits - 8, "__lock__", 8) == 0 ||
                                  memcmp(digits - 9, "__rlock__", 9) == 0);

    return marked && strspn(digits, "0123456789") == 10 ? digits : "";
}

static void each_library_sorts_our_entries_in_order_with_its_own(void **context)
{
    static const struct {
        const char *(*sorted_by)(const char *name);
        const char *theirs;
    } libraries[] = {{for_mutex, "_c_0d5c-lock-"},        {for_latch, "_c_0d5c-latch-"},
                     {behind_either, "_c_0d5c-__READ__"}, {behind_either, "_c_0d5c-__WRIT__"},
                     {for_kazoo, "0d5c__lock__"},         {for_kazoo, "0d5c__rlock__"}};
    char ours[LOCK_ENTRY_NAME_MAX], theirs[100];

    (void)context;
    for (unsigned i = 0; i < 4000; i++) {
        unsigned a = (unsigned)rand() % 2000, b = (unsigned)rand() % 2000;
        struct lock_entry_name entry = {.sort = i % 2 == 0 ? LOCK_ENTRY_WRITER : LOCK_ENTRY_READER,
                                        .number = a};
        struct lock_entry_name read;
        if (a == b)
            continue;
        lock_entry_name_write(ours, &entry);
        assert_true(lock_entry_name_read(ours, strlen(ours), &read));
        assert_int_equal(read.number, a);
        assert_int_equal(read.sort, entry.sort);
        for (unsigned j = 0; j < sizeof libraries / sizeof *libraries; j++) {
            snprintf(theirs, sizeof theirs, "%s%010u", libraries[j].theirs, b);
            const char *left = libraries[j].sorted_by(ours);
            const char *right = libraries[j].sorted_by(theirs);
            assert_true(*left != '\0' && *right != '\0');
            assert_int_equal(strcmp(left, right) < 0, a < b);
            assert_true(lock_entry_name_read(theirs, strlen(theirs), &read));
            assert_int_equal(read.number, b);
        }
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(entry_is_created_with_its_session_and_parents_at_one_zxid),
        TEST(new_entry_has_a_short_timeout_until_it_is_extended),
        TEST(refused_attempt_without_waiting_leaves_nothing_behind),
        TEST(entries_of_a_queue_must_agree_on_the_number_of_slots),
        TEST(entries_obey_the_path_rules_and_have_no_children),
        TEST(entry_with_a_ttl_expires_by_log_time),
        TEST(no_entry_survives_a_restore),
        TEST(entries_are_part_of_a_checkpoint),
        TEST(write_with_a_fencing_token_fails_after_its_entry_ends),
        TEST(entry_ends_when_its_znode_is_deleted),
        TEST(idempotency_key_is_kept_as_long_as_its_entry),
        TEST(view_finds_the_overdue_key_of_a_living_entry),
        TEST(lock_holders_match_a_naive_evaluation),
        TEST(order_of_arrival_holds_past_the_counter),
        TEST(of_two_entries_with_the_last_number_the_older_holds),
        TEST(a_queue_that_was_stuck_continues_after_the_switch),
        TEST(slots_and_members_continue_past_the_counter),
        TEST(a_queue_at_the_end_of_ten_digits_refuses_until_it_drains),
        cmocka_unit_test(each_library_sorts_our_entries_in_order_with_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
