// SPDX-License-Identifier: Apache-2.0
// Tests of which change wakes which wait, and that no change is lost between reading the state and
// waiting.
#include "tests/unit/api/check.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "edge/hub/hub.h"
#include "edge/hub/session_changes.h"
#include "base/clock.h"
#include "storage/command/command.h"
#include "tests/unit/edge/backend.h"

enum { PATIENCE_MS = 60000 };

struct fixture {
    struct fake_backend backend;
    struct busy_timer timer;
    struct hub *hub;
};

struct waiter {
    struct hub_wait wait;
    struct hub_key key;
    atomic_uint reasons;
    atomic_uint wakes;
};

// ---- Changing the state ------------------------------------------------------------------------

struct writing {
    struct submission submission;
    atomic_bool done;
};

static void pause_briefly(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

static void complete(struct submission *submission, enum error error, struct blob *result)
{
    struct writing *writing = CONTAINER_OF(submission, struct writing, submission);

    assert_int_equal(error, ERROR_OK);
    blob_unref(result);
    atomic_store(&writing->done, true);
}

static uint64_t position(struct fixture *fixture)
{
    struct live_view view;

    assert_int_equal(live_acquire(fixture->backend.live, &view), ERROR_OK);
    uint64_t zxid = view_position(view.view)->zxid;
    live_release(fixture->backend.live, &view);
    return zxid;
}

// Executes one op for each path, in one transaction, and notifies the hub. Returns the zxid.
static uint64_t change_all(struct fixture *fixture, enum op_type type, const char *const *paths,
                           uint32_t count)
{
    struct command command = {
        .multi = count > 1, .op_count = count, .requester.kind = REQUESTER_OPEN};
    struct writing writing = {.submission = {.complete = complete}};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    for (uint32_t i = 0; i < count; i++) {
        struct op op = {.type = (uint8_t)type,
                        .path = paths[i],
                        .path_length = strlen(paths[i]),
                        .version = -1};
        command_encode_op(&encoded, &op);
    }
    writing.submission.command = blob_copy(encoded.data, encoded.length);
    fixture->backend.port.submit(fixture->backend.port.context, &writing.submission);
    while (!atomic_load(&writing.done))
        pause_briefly();
    blob_unref(writing.submission.command);
    buffer_deinit(&encoded);
    hub_changed(fixture->hub, position(fixture));
    return position(fixture);
}

static uint64_t change(struct fixture *fixture, enum op_type type, const char *path)
{
    return change_all(fixture, type, &path, 1);
}

static void create(struct fixture *fixture, const char *path)
{
    change(fixture, OP_CREATE, path);
}

// ---- Waiting -----------------------------------------------------------------------------------

static void wake(struct hub_wait *wait, unsigned reasons)
{
    struct waiter *waiter = CONTAINER_OF(wait, struct waiter, wait);

    atomic_fetch_or(&waiter->reasons, reasons);
    atomic_fetch_add(&waiter->wakes, 1);
}

static void prepare(struct waiter *waiter, enum hub_kind kind, const char *path)
{
    memset(waiter, 0, sizeof *waiter);
    waiter->key = (struct hub_key){.path = path, .length = strlen(path), .kind = kind};
    waiter->wait.keys = &waiter->key;
    waiter->wait.key_count = 1;
    waiter->wait.deadline_ns = clock_monotonic_ns() + UINT64_C(3600000000000);
    waiter->wait.period_ns = UINT64_C(3600000000000);
    waiter->wait.wake = wake;
}

static void add(struct fixture *fixture, struct waiter *waiter, enum hub_kind kind,
                const char *path)
{
    prepare(waiter, kind, path);
    assert_int_equal(hub_add(fixture->hub, &waiter->wait, position(fixture)), HUB_ADDED);
}

static unsigned await_wake(struct waiter *waiter)
{
    for (int i = 0; i < PATIENCE_MS && atomic_load(&waiter->wakes) == 0; i++)
        pause_briefly();
    assert_int_equal(atomic_load(&waiter->wakes), 1);
    return atomic_exchange(&waiter->reasons, 0);
}

// Waits until the hub has processed all changes so far. It makes one more change, and waits until
// the hub has woken a wait for it and has finished with it.
static void settle(struct fixture *fixture)
{
    struct waiter last;
    struct hub_range range;
    uint64_t looked = 0;
    static unsigned number;
    char path[32];

    snprintf(path, sizeof path, "/settled%u", number++);
    add(fixture, &last, HUB_NODE, path);
    create(fixture, path);
    assert_int_equal(await_wake(&last), HUB_CHANGED);
    for (int i = 0; i < PATIENCE_MS && looked < position(fixture); i++) {
        hub_take(fixture->hub, &last.wait, &looked, &range);
        pause_briefly();
    }
    assert_int_equal(looked, position(fixture));
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);

    backend_start(&fixture->backend);
    fixture->hub = hub_start(&fixture->timer);
    hub_open(fixture->hub, fixture->backend.live, 0);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    hub_stop(fixture->hub);
    backend_stop(&fixture->backend);
    free(fixture);
    return 0;
}

// ---- Tests -------------------------------------------------------------------------------------

static const struct {
    enum hub_kind kind;
    const char *path;
    // One letter per step, '-' if not woken: create, set, delete /a/b; create /a/b2.
    const char *woken;
} cases[] = {
    {HUB_NODE, "/a/b", "csd-"},     {HUB_PRESENCE, "/a/b", "c-d-"}, {HUB_CHILDREN, "/a", "c-dc"},
    {HUB_CHILDREN, "/a/b", "----"}, {HUB_CHILDREN, "/", "----"},    {HUB_TREE, "/", "csdc"},
    {HUB_TREE, "/a", "csdc"},       {HUB_TREE, "/a/b", "csd-"},     {HUB_TREE, "/a/b/c", "----"},
    {HUB_NODE, "/a", "----"},       {HUB_NODE, "/", "----"},        {HUB_TREE, "/a/", "----"},
};

static void expect_step(struct fixture *fixture, size_t step, enum op_type type, const char *path)
{
    struct waiter waiters[COUNT_OF(cases)];

    for (size_t i = 0; i < COUNT_OF(cases); i++)
        add(fixture, &waiters[i], cases[i].kind, cases[i].path);
    change(fixture, type, path);
    settle(fixture);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        // `settle` creates a znode below the root, which also wakes these waits.
        bool root = strcmp(cases[i].path, "/") == 0 && cases[i].kind != HUB_NODE;
        bool woken = cases[i].woken[step] != '-' || root;
        assert_int_equal(atomic_load(&waiters[i].wakes), woken);
        assert_int_equal(hub_remove(fixture->hub, &waiters[i].wait), !woken);
    }
}

static void hub_wakes_waits_whose_keys_match(void **state)
{
    struct fixture *fixture = *state;

    create(fixture, "/a");
    expect_step(fixture, 0, OP_CREATE, "/a/b");
    expect_step(fixture, 1, OP_SET, "/a/b");
    expect_step(fixture, 2, OP_DELETE, "/a/b");
    expect_step(fixture, 3, OP_CREATE, "/a/b2");
}

static void hub_refuses_a_wait_that_has_not_seen_the_latest_change(void **state)
{
    struct fixture *fixture = *state;
    struct waiter waiter;

    settle(fixture);
    prepare(&waiter, HUB_NODE, "/a");
    assert_int_equal(hub_add(fixture->hub, &waiter.wait, position(fixture) - 1), HUB_LATE);
    assert_false(hub_remove(fixture->hub, &waiter.wait));
    assert_int_equal(hub_add(fixture->hub, &waiter.wait, position(fixture)), HUB_ADDED);
    create(fixture, "/a");
    assert_int_equal(await_wake(&waiter), HUB_CHANGED);
}

// The hub reads no changes while it has no waits. The first wait must not be woken for those
// changes.
static void hub_skips_changes_made_while_it_had_no_waits(void **state)
{
    struct fixture *fixture = *state;
    struct waiter waiter;

    create(fixture, "/a");
    change(fixture, OP_SET, "/a");
    prepare(&waiter, HUB_NODE, "/a");
    assert_int_equal(hub_add(fixture->hub, &waiter.wait, 0), HUB_LATE);
    add(fixture, &waiter, HUB_NODE, "/a");
    settle(fixture);
    assert_int_equal(atomic_load(&waiter.wakes), 0);
    assert_true(hub_remove(fixture->hub, &waiter.wait));
}

static void hub_keeps_deadlines(void **state)
{
    struct fixture *fixture = *state;
    struct waiter late, soon;

    add(fixture, &late, HUB_NODE, "/a");
    prepare(&soon, HUB_NODE, "/a");
    soon.wait.deadline_ns = clock_monotonic_ns() + 30000000;
    assert_int_equal(hub_add(fixture->hub, &soon.wait, position(fixture)), HUB_ADDED);
    assert_int_equal(await_wake(&soon), HUB_DEADLINE);
    assert_true(clock_monotonic_ns() >= soon.wait.deadline_ns);
    assert_int_equal(atomic_load(&late.wakes), 0);
    assert_true(hub_remove(fixture->hub, &late.wait));
}

enum { SLOW = 20 };

// A waiter that takes 5 ms to wake.
struct slow {
    struct waiter waiter;
    uint64_t woken_ns;
};

static void wake_slowly(struct hub_wait *wait, unsigned reasons)
{
    struct slow *slow = CONTAINER_OF(wait, struct slow, waiter.wait);

    slow->woken_ns = clock_monotonic_ns();
    nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    slow->waiter.wait.wake = wake;
    wake(wait, reasons);
}

// Commits one transaction that keeps the hub busy waking SLOW slow waiters.
static void keep_busy(struct fixture *fixture, struct slow *slow)
{
    static const char *const paths[SLOW] = {"/a", "/b", "/c", "/d", "/e", "/f", "/g",
                                            "/h", "/i", "/j", "/k", "/l", "/m", "/n",
                                            "/o", "/p", "/q", "/r", "/s", "/t"};

    for (size_t i = 0; i < SLOW; i++) {
        prepare(&slow[i].waiter, HUB_NODE, paths[i]);
        slow[i].waiter.wait.wake = wake_slowly;
        assert_int_equal(hub_add(fixture->hub, &slow[i].waiter.wait, position(fixture)), HUB_ADDED);
    }
    change_all(fixture, OP_CREATE, paths, SLOW);
}

static void hub_keeps_deadlines_while_it_reads(void **state)
{
    struct fixture *fixture = *state;
    struct slow slow[SLOW], soon;

    prepare(&soon.waiter, HUB_NODE, "/soon");
    soon.waiter.wait.wake = wake_slowly;
    soon.waiter.wait.deadline_ns = clock_monotonic_ns() + 40000000;
    assert_int_equal(hub_add(fixture->hub, &soon.waiter.wait, position(fixture)), HUB_ADDED);
    keep_busy(fixture, slow);
    assert_int_equal(await_wake(&slow[SLOW - 1].waiter), HUB_CHANGED);
    assert_int_equal(await_wake(&soon.waiter), HUB_DEADLINE);
    assert_true(soon.woken_ns < slow[SLOW - 1].woken_ns);
}

// A wait that the hub's own thread adds between two changes.
struct late_wait {
    struct hub *hub;
    struct waiter *after; // the wait is added after the change that wakes this waiter
    struct waiter waiter;
    uint64_t looked;
    enum hub_added added;
};
static _Atomic(struct late_wait *) late_wait;

// The linker sends the hub's calls here. The hub makes one after each change, without its lock.
void __real_busy_timer_begin(struct busy_timer *timer);
void __wrap_busy_timer_begin(struct busy_timer *timer);
void __wrap_busy_timer_begin(struct busy_timer *timer)
{
    struct late_wait *late = atomic_load(&late_wait);

    if (late != NULL && atomic_load(&late->after->wakes) > 0) {
        atomic_store(&late_wait, NULL);
        late->added = hub_add(late->hub, &late->waiter.wait, late->looked);
    }
    __real_busy_timer_begin(timer);
}

// The hub has passed the change of /a, but has not finished the transaction.
static void hub_refuses_a_late_wait_in_the_middle_of_a_transaction(void **state)
{
    static const char *const paths[] = {"/a", "/b"};
    struct fixture *fixture = *state;
    struct waiter first, second;
    struct late_wait late = {.hub = fixture->hub, .after = &first, .looked = position(fixture)};

    add(fixture, &first, HUB_NODE, paths[0]);
    add(fixture, &second, HUB_NODE, paths[1]);
    prepare(&late.waiter, HUB_NODE, paths[0]);
    atomic_store(&late_wait, &late);
    change_all(fixture, OP_CREATE, paths, COUNT_OF(paths));
    assert_int_equal(await_wake(&second), HUB_CHANGED);
    bool was_tried = atomic_exchange(&late_wait, NULL) == NULL;
    hub_remove(fixture->hub, &late.waiter.wait);
    assert_true(was_tried);
    assert_int_equal(late.added, HUB_LATE);
}

// A woken waiter does not have to reread the changes that did not match.
static void hub_reports_up_to_which_zxid_nothing_matched(void **state)
{
    struct fixture *fixture = *state;
    struct waiter changed, ended;

    add(fixture, &changed, HUB_NODE, "/a");
    add(fixture, &ended, HUB_NODE, "/b");
    settle(fixture);
    uint64_t clear = position(fixture);
    create(fixture, "/a");
    assert_int_equal(await_wake(&changed), HUB_CHANGED);
    assert_int_equal(changed.wait.clear, clear);
    hub_end(fixture->hub, &ended.wait);
    assert_int_equal(await_wake(&ended), HUB_GONE);
    assert_true(ended.wait.clear >= clear);
}

static void hub_ends_a_wait_once(void **state)
{
    struct fixture *fixture = *state;
    struct waiter waiter;

    add(fixture, &waiter, HUB_NODE, "/a");
    hub_end(fixture->hub, &waiter.wait);
    hub_end(fixture->hub, &waiter.wait);
    assert_int_equal(await_wake(&waiter), HUB_GONE);
    assert_int_equal(hub_add(fixture->hub, &waiter.wait, position(fixture)), HUB_ENDED);
}

static void hub_wakes_all_waits_and_refuses_new_ones_when_draining(void **state)
{
    struct fixture *fixture = *state;
    struct waiter before, lasting, after;

    add(fixture, &before, HUB_NODE, "/a");
    prepare(&lasting, HUB_TREE, "/a");
    lasting.wait.lasting = true;
    assert_true(hub_add_lasting(fixture->hub, &lasting.wait));
    hub_drain(fixture->hub);
    hub_drain(fixture->hub);
    assert_int_equal(await_wake(&before), HUB_DRAINING);
    assert_int_equal(await_wake(&lasting), HUB_DRAINING);
    assert_true(hub_remove(fixture->hub, &lasting.wait));
    prepare(&after, HUB_NODE, "/a");
    assert_int_equal(hub_add(fixture->hub, &after.wait, position(fixture)), HUB_CLOSED);
    after.wait.lasting = true;
    assert_false(hub_add_lasting(fixture->hub, &after.wait));
}

// Takes the next range, and checks that it is [first, last].
static void assert_range(struct fixture *fixture, struct waiter *waiter, uint64_t first,
                         uint64_t last)
{
    struct hub_range range;
    uint64_t looked = 0;

    assert_true(hub_take(fixture->hub, &waiter->wait, &looked, &range));
    assert_int_equal(range.first, first);
    assert_int_equal(range.last, last);
    assert_int_equal(looked, first - 1);
}

// Checks that no range is left, and that the hub reports no match up to zxid `clear`.
static void assert_no_range(struct fixture *fixture, struct waiter *waiter, uint64_t clear)
{
    struct hub_range range;
    uint64_t looked = 0;

    assert_false(hub_take(fixture->hub, &waiter->wait, &looked, &range));
    assert_int_equal(looked, clear);
}

// Adds a lasting wait for /a, and takes its first range.
static void add_lasting(struct fixture *fixture, struct waiter *waiter)
{
    create(fixture, "/a");
    prepare(waiter, HUB_NODE, "/a");
    waiter->wait.lasting = true;
    assert_true(hub_add_lasting(fixture->hub, &waiter->wait));
    assert_range(fixture, waiter, 1, UINT64_MAX); // a new wait must read everything
    settle(fixture);
}

static void hub_gives_lasting_waits_the_ranges_to_read(void **state)
{
    struct fixture *fixture = *state;
    struct waiter waiter;

    add_lasting(fixture, &waiter);
    assert_no_range(fixture, &waiter, position(fixture));
    uint64_t first = change(fixture, OP_SET, "/a");
    uint64_t second = change(fixture, OP_SET, "/a");
    create(fixture, "/other");
    uint64_t third = change(fixture, OP_SET, "/a");
    settle(fixture);
    assert_int_equal(atomic_load(&waiter.wakes), 1);
    assert_range(fixture, &waiter, first, second);
    assert_range(fixture, &waiter, third, third);
    assert_no_range(fixture, &waiter, position(fixture));
    assert_true(hub_remove(fixture->hub, &waiter.wait));
}

static void hub_merges_excess_ranges_into_the_last_one(void **state)
{
    struct fixture *fixture = *state;
    struct waiter waiter;
    uint64_t zxids[HUB_RANGES + 3];
    char path[] = "/a0";

    add_lasting(fixture, &waiter);
    for (size_t i = 0; i < HUB_RANGES + 3; i++) {
        zxids[i] = change(fixture, OP_SET, "/a");
        path[2] = (char)('a' + i);
        create(fixture, path);
    }
    settle(fixture);
    for (size_t i = 0; i < HUB_RANGES - 1; i++)
        assert_range(fixture, &waiter, zxids[i], zxids[i]);
    assert_range(fixture, &waiter, zxids[HUB_RANGES - 1], zxids[HUB_RANGES + 2]);
    assert_no_range(fixture, &waiter, position(fixture));
    assert_true(hub_remove(fixture->hub, &waiter.wait));
}

static void hub_wakes_only_the_matching_wait_among_many(void **state)
{
    enum { MANY = 5000 };
    struct fixture *fixture = *state;
    struct waiter *waiters = calloc(MANY, sizeof *waiters);
    char (*paths)[24] = calloc(MANY, sizeof *paths);

    for (int i = 0; i < MANY; i++) {
        snprintf(paths[i], sizeof paths[i], "/many%d", i);
        add(fixture, &waiters[i], i % 2 ? HUB_TREE : HUB_NODE, paths[i]);
    }
    create(fixture, "/many4321");
    assert_int_equal(await_wake(&waiters[4321]), HUB_CHANGED);
    for (int i = 0; i < MANY; i++)
        assert_int_equal(hub_remove(fixture->hub, &waiters[i].wait), i != 4321);
    free(paths);
    free(waiters);
}

// ---- Sessions -----------------------------------------------------------------------------------

static void add_session(struct fixture *fixture, struct waiter *waiter, const uint64_t *id)
{
    prepare(waiter, HUB_SESSION, "");
    waiter->key.path = (const char *)id;
    waiter->key.length = sizeof *id;
    waiter->wait.lasting = true;
    assert_true(hub_add_lasting(fixture->hub, &waiter->wait));
}

static void take(struct fixture *fixture, struct waiter *waiter)
{
    struct hub_range range;
    uint64_t looked = 0;

    while (hub_take(fixture->hub, &waiter->wait, &looked, &range))
        continue;
}

static void hub_wakes_waits_whose_session_changed(void **state)
{
    static const uint64_t ids[] = {7, 8, 8};
    struct fixture *fixture = *state;
    struct waiter waiters[3];

    hub_session_changed(fixture->hub, 7); // there are no waits yet
    for (size_t i = 0; i < 3; i++) {
        add_session(fixture, &waiters[i], &ids[i]);
        take(fixture, &waiters[i]);
    }
    create(fixture, "/other");
    hub_session_changed(fixture->hub, 8);
    for (size_t i = 1; i < 3; i++)
        assert_int_equal(await_wake(&waiters[i]), HUB_CHANGED);
    assert_int_equal(atomic_load(&waiters[0].wakes), 0);
    take(fixture, &waiters[1]);
    hub_session_changed(fixture->hub, 0);
    assert_int_equal(await_wake(&waiters[0]), HUB_CHANGED);
    while (atomic_load(&waiters[1].wakes) < 2)
        pause_briefly();
    take(fixture, &waiters[0]);
    // Two rounds, because only the start of the second proves that the hub has finished the first.
    for (unsigned wakes = 3; wakes <= 4; wakes++) {
        take(fixture, &waiters[1]);
        hub_session_changed(fixture->hub, 8);
        while (atomic_load(&waiters[1].wakes) < wakes)
            pause_briefly();
    }
    assert_int_equal(atomic_load(&waiters[0].wakes), 1);
    for (size_t i = 0; i < 3; i++)
        hub_remove(fixture->hub, &waiters[i].wait);
}

static void hub_wakes_a_session_wait_when_its_list_of_changes_overflows(void **state)
{
    static const uint64_t last = 2 * SESSION_CHANGES_MAX;
    struct fixture *fixture = *state;
    struct waiter waiter;

    add_session(fixture, &waiter, &last);
    take(fixture, &waiter);
    for (uint64_t id = 1; id <= last; id++)
        hub_session_changed(fixture->hub, id);
    assert_int_equal(await_wake(&waiter), HUB_CHANGED);
    hub_remove(fixture->hub, &waiter.wait);
}

// The hub rounds the deadlines of lasting waits, but must not do so if the period is short. Checks
// three deadlines.
static void hub_keeps_short_periods(void **state)
{
    static const uint64_t id = 1, period_ns = 20000000;
    struct fixture *fixture = *state;
    struct waiter waiter;

    prepare(&waiter, HUB_SESSION, "");
    waiter.key.path = (const char *)&id;
    waiter.key.length = sizeof id;
    waiter.wait.lasting = true;
    waiter.wait.period_ns = period_ns;
    uint64_t began_ns = clock_monotonic_ns();
    waiter.wait.deadline_ns = began_ns + period_ns;
    assert_true(hub_add_lasting(fixture->hub, &waiter.wait));
    while (atomic_load(&waiter.wakes) < 3)
        pause_briefly();
    assert_true(clock_monotonic_ns() - began_ns >= 3 * period_ns);
    hub_remove(fixture->hub, &waiter.wait);
}

struct listener {
    struct waiter waiter;
    const struct busy_timer *timer;
    uint64_t began_ns; // start of the iteration that woke it
};

static void note_turn(struct hub_wait *wait, unsigned reasons)
{
    struct waiter *waiter = CONTAINER_OF(wait, struct waiter, wait);
    struct listener *listener = CONTAINER_OF(waiter, struct listener, waiter);

    listener->began_ns = atomic_load(&listener->timer->began_ns);
    wake(wait, reasons);
}

// With one busy time for a whole transaction, the clocks of all sessions would stop while the hub
// reads a long one.
static void hub_restarts_its_busy_timer_for_each_change(void **state)
{
    static const char *const paths[] = {"/a", "/b"};
    struct fixture *fixture = *state;
    struct listener listeners[COUNT_OF(paths)];

    for (size_t i = 0; i < COUNT_OF(paths); i++) {
        listeners[i].timer = &fixture->timer;
        prepare(&listeners[i].waiter, HUB_NODE, paths[i]);
        listeners[i].waiter.wait.wake = note_turn;
        assert_int_equal(hub_add(fixture->hub, &listeners[i].waiter.wait, position(fixture)),
                         HUB_ADDED);
    }
    change_all(fixture, OP_CREATE, paths, COUNT_OF(paths));
    for (size_t i = 0; i < COUNT_OF(paths); i++)
        assert_int_equal(await_wake(&listeners[i].waiter), HUB_CHANGED);
    assert_true(listeners[0].began_ns < listeners[1].began_ns);
}

#define HUB_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        HUB_TEST(hub_wakes_waits_whose_keys_match),
        HUB_TEST(hub_refuses_a_wait_that_has_not_seen_the_latest_change),
        HUB_TEST(hub_skips_changes_made_while_it_had_no_waits),
        HUB_TEST(hub_keeps_deadlines),
        HUB_TEST(hub_keeps_deadlines_while_it_reads),
        HUB_TEST(hub_refuses_a_late_wait_in_the_middle_of_a_transaction),
        HUB_TEST(hub_reports_up_to_which_zxid_nothing_matched),
        HUB_TEST(hub_ends_a_wait_once),
        HUB_TEST(hub_wakes_all_waits_and_refuses_new_ones_when_draining),
        HUB_TEST(hub_gives_lasting_waits_the_ranges_to_read),
        HUB_TEST(hub_merges_excess_ranges_into_the_last_one),
        HUB_TEST(hub_wakes_only_the_matching_wait_among_many),
        HUB_TEST(hub_wakes_waits_whose_session_changed),
        HUB_TEST(hub_wakes_a_session_wait_when_its_list_of_changes_overflows),
        HUB_TEST(hub_keeps_short_periods),
        HUB_TEST(hub_restarts_its_busy_timer_for_each_change),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
