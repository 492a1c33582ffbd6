// SPDX-License-Identifier: Apache-2.0
// One thread reads each new row of the history once, and finds the matching waits through
// hub_keys.h.
#include "edge/hub/hub.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "edge/hub/hub_keys.h"
#include "edge/hub/session_changes.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/memory.h"
#include "storage/view/changes.h"
#include "storage/view/lists.h"

enum { RETRY_MS = 100 }; // after the state could not be read

// Deadlines of lasting waits are grouped at this interval, because each group costs one pass over
// all streams.
static const uint64_t group_ns = 250000000;

struct hub {
    _Atomic(struct live *) live; // NULL: not open yet
    struct busy_timer *timer;
    pthread_t thread;
    int wake; // eventfd
    atomic_uint_fast64_t newest;
    atomic_bool signalled;    // the thread has a wake-up pending
    atomic_size_t wait_count; // waits in the hub, except timers and those for sessions
    atomic_bool retired;
    struct session_changes sessions;
    pthread_mutex_t lock; // protects the following members, and every wait in the hub
    uint64_t scanned;     // all rows up to this zxid have been matched
    uint64_t matched;     // zxid of the last row matched; the rest of its rows may still follow
    uint64_t listed;      // the same for the changes of access lists
    struct hub_keys keys;
    size_t lasting_count;
    struct deadlines deadlines;
    LIST_HEAD(, hub_wait) waits, timers;
    bool draining;
    bool stopping;
};

// ---- Waits -------------------------------------------------------------------------------------

static void wake_thread(struct hub *hub)
{
    if (!atomic_exchange(&hub->signalled, true))
        eventfd_write(hub->wake, 1);
}

static bool is_for_session(const struct hub_wait *wait)
{
    return wait->key_count > 0 && wait->keys[0].kind == HUB_SESSION;
}

// Rounds the deadline of a lasting wait down to a multiple of `group_ns`, but to no earlier than
// the next one. A wait whose period is below four groups keeps its exact deadline.
static uint64_t due_ns(const struct hub_wait *wait, uint64_t at_ns, uint64_t now_ns)
{
    uint64_t group = at_ns / group_ns;
    uint64_t next = now_ns / group_ns + 1;

    if (!wait->lasting || wait->period_ns < 4 * group_ns)
        return at_ns;
    return (group > next ? group : next) * group_ns;
}

static void enter(struct hub *hub, struct hub_wait *wait)
{
    ASSERT(!wait->added);
    ASSERT(!wait->lasting || wait->period_ns > 0); // otherwise `expire` would loop for ever
    ASSERT(!is_for_session(wait) || (wait->lasting && wait->key_count == 1));
    for (size_t i = 0; i < wait->key_count; i++)
        hub_keys_add(&hub->keys, wait, &wait->keys[i]);
    wait->added = true;
    LIST_INSERT_HEAD(wait->timer ? &hub->timers : &hub->waits, wait, link);
    hub->lasting_count += wait->lasting;
    wait->deadline.at_ns = due_ns(wait, wait->deadline_ns, clock_monotonic_ns());
    deadlines_add(&hub->deadlines, &wait->deadline);
    if (deadlines_first(&hub->deadlines) == &wait->deadline)
        wake_thread(hub);
}

static void leave(struct hub *hub, struct hub_wait *wait)
{
    ASSERT(wait->added);
    for (size_t i = 0; i < wait->key_count; i++)
        hub_keys_remove(&hub->keys, &wait->keys[i]);
    wait->added = false;
    LIST_REMOVE(wait, link);
    hub->lasting_count -= wait->lasting;
    deadlines_remove(&hub->deadlines, &wait->deadline);
    if (is_for_session(wait))
        session_changes_unwant(&hub->sessions);
    else if (!wait->timer)
        atomic_fetch_sub(&hub->wait_count, 1);
}

static void add_range(struct hub_wait *wait, uint64_t first, uint64_t last)
{
    struct hub_range *newest = wait->range_count > 0 ? &wait->ranges[wait->range_count - 1] : NULL;
    bool apart = newest == NULL || (newest->last < first - 1 && wait->range_count < HUB_RANGES);

    if (apart)
        wait->ranges[wait->range_count++] = (struct hub_range){first, last};
    else if (newest->last < last)
        newest->last = last;
}

// hub_changed stores `newest` and then reads `wait_count`; this function does the reverse. So at
// least one of them sees the other's write, and no change is missed.
//
// Rows are not read while there are no waits, and can be skipped. A new wait's owner has read the
// state itself, and hub_add refuses it if that was before the newest change.
static void count_in(struct hub *hub)
{
    if (atomic_fetch_add(&hub->wait_count, 1) == 0) {
        uint64_t newest = atomic_load(&hub->newest);
        hub->scanned = newest > hub->scanned ? newest : hub->scanned;
    }
}

// Checks `matched` as well as `scanned`. A row that the thread has just passed is not matched
// again, so a wait whose owner has not seen it would sleep until its deadline.
enum hub_added hub_add(struct hub *hub, struct hub_wait *wait, uint64_t looked)
{
    enum hub_added added = HUB_ADDED;

    ASSERT(!wait->lasting);
    pthread_mutex_lock(&hub->lock);
    count_in(hub);
    wait->range_count = 0;
    if (wait->ended)
        added = HUB_ENDED;
    else if (hub->draining)
        added = HUB_CLOSED;
    else if (hub->scanned > looked || hub->matched > looked || hub->listed > looked ||
             (wait->key_count == 0 && atomic_load(&hub->live) != NULL))
        added = HUB_LATE;
    if (added == HUB_ADDED)
        enter(hub, wait);
    else
        atomic_fetch_sub(&hub->wait_count, 1);
    pthread_mutex_unlock(&hub->lock);
    return added;
}

bool hub_add_lasting(struct hub *hub, struct hub_wait *wait)
{
    ASSERT(wait->lasting);
    pthread_mutex_lock(&hub->lock);
    bool draining = hub->draining;
    if (!draining) {
        if (is_for_session(wait))
            session_changes_want(&hub->sessions);
        else
            count_in(hub);
        wait->range_count = 0;
        add_range(wait, 1, UINT64_MAX);
        enter(hub, wait);
    }
    pthread_mutex_unlock(&hub->lock);
    return !draining;
}

bool hub_add_timer(struct hub *hub, struct hub_wait *wait)
{
    ASSERT(!wait->lasting && wait->key_count == 0);
    pthread_mutex_lock(&hub->lock);
    bool ended = wait->ended;
    wait->timer = true;
    if (!ended)
        enter(hub, wait);
    pthread_mutex_unlock(&hub->lock);
    return !ended;
}

bool hub_remove(struct hub *hub, struct hub_wait *wait)
{
    pthread_mutex_lock(&hub->lock);
    bool added = wait->added;
    if (added)
        leave(hub, wait);
    pthread_mutex_unlock(&hub->lock);
    return added;
}

// Removes a single wait before calling its owner, because another thread may then immediately add
// it again or free it.
static void wake(struct hub *hub, struct hub_wait *wait, enum hub_reason reason)
{
    if (!wait->lasting) {
        leave(hub, wait);
        wait->clear = wait->range_count > 0 ? wait->ranges[0].first - 1 : hub->scanned;
    }
    wait->wake(wait, reason);
}

void hub_end(struct hub *hub, struct hub_wait *wait)
{
    pthread_mutex_lock(&hub->lock);
    wait->ended = true;
    if (wait->added)
        wake(hub, wait, HUB_GONE);
    pthread_mutex_unlock(&hub->lock);
}

static void drop_range(struct hub_wait *wait)
{
    wait->range_count--;
    memmove(wait->ranges, wait->ranges + 1, wait->range_count * sizeof wait->ranges[0]);
}

bool hub_take(struct hub *hub, struct hub_wait *wait, uint64_t *looked, struct hub_range *range)
{
    pthread_mutex_lock(&hub->lock);
    while (wait->range_count > 0 && wait->ranges[0].last <= *looked)
        drop_range(wait);
    bool some = wait->range_count > 0;
    uint64_t clear = some ? wait->ranges[0].first - 1 : hub->scanned;
    *looked = clear > *looked ? clear : *looked;
    if (some) {
        *range = wait->ranges[0];
        drop_range(wait);
    }
    pthread_mutex_unlock(&hub->lock);
    return some;
}

void hub_count(struct hub *hub, struct hub_counts *counts)
{
    pthread_mutex_lock(&hub->lock);
    counts->sessions = session_changes_wanted(&hub->sessions);
    ASSERT(counts->sessions <= hub->lasting_count);
    counts->streams = hub->lasting_count - counts->sessions;
    counts->polls = atomic_load(&hub->wait_count) - counts->streams;
    pthread_mutex_unlock(&hub->lock);
}

// ---- Matching ----------------------------------------------------------------------------------

static void expire(struct hub *hub, uint64_t now_ns)
{
    struct deadline *item;

    while ((item = deadlines_first(&hub->deadlines)) != NULL && item->at_ns <= now_ns) {
        struct hub_wait *wait = CONTAINER_OF(item, struct hub_wait, deadline);
        if (wait->lasting) {
            deadlines_remove(&hub->deadlines, item);
            item->at_ns = due_ns(wait, now_ns + wait->period_ns, now_ns);
            deadlines_add(&hub->deadlines, item);
        }
        wake(hub, wait, HUB_DEADLINE);
    }
}

// Records a match. A wait that still has ranges was already woken, and needs no second wake.
static void note(struct hub *hub, struct hub_wait *wait, uint64_t first, uint64_t last)
{
    bool already_woken = wait->range_count > 0;

    add_range(wait, first, last);
    if (!already_woken)
        wake(hub, wait, HUB_CHANGED);
}

// A session's change has no zxid, so 1 is used instead.
static void note_found(void *context, struct hub_wait *wait)
{
    struct hub *hub = context;
    uint64_t zxid = is_for_session(wait) ? 1 : hub->matched;

    note(hub, wait, zxid, zxid);
}

// Deadlines are checked after each row, because there may be many rows. Deadlines are how the node
// hears from the clients of streams, so each row also restarts the busy timer.
static bool visit(void *context, const struct change *change)
{
    struct hub *hub = context;

    pthread_mutex_lock(&hub->lock);
    ASSERT(change->zxid >= hub->matched); // otherwise a wait's ranges would be out of order
    hub->matched = change->zxid;
    hub_keys_match(&hub->keys, change, note_found, hub);
    expire(hub, clock_monotonic_ns());
    pthread_mutex_unlock(&hub->lock);
    busy_timer_begin(hub->timer);
    return true; // continue even if no wait is left: a wait added during the scan relies on it
}

static void note_rest(void *context, struct hub_wait *wait)
{
    struct hub *hub = context;

    note(hub, wait, hub->scanned + 1, UINT64_MAX);
}

// A changed access list matches like a changed value. It is not in the order of the changes, so its
// range is everything that is new.
static bool visit_list(void *context, const struct list_change *list)
{
    const struct change change = {
        .kind = CHANGE_CHANGED, .path = list->path, .path_length = list->path_length};
    struct hub *hub = context;

    pthread_mutex_lock(&hub->lock);
    hub->listed = list->zxid;
    hub_keys_match(&hub->keys, &change, note_rest, hub);
    expire(hub, clock_monotonic_ns());
    pthread_mutex_unlock(&hub->lock);
    busy_timer_begin(hub->timer);
    return true;
}

static void match_session(void *context, uint64_t id)
{
    struct hub *hub = context;

    hub_keys_find(&hub->keys, HUB_SESSION, (const char *)&id, sizeof id, note_found, hub);
}

static void note_all_sessions(struct hub *hub)
{
    for (struct hub_wait *wait = LIST_FIRST(&hub->waits); wait != NULL;
         wait = LIST_NEXT(wait, link)) {
        if (is_for_session(wait))
            note(hub, wait, 1, 1);
    }
}

static void take_sessions(struct hub *hub)
{
    pthread_mutex_lock(&hub->lock);
    if (!session_changes_take(&hub->sessions, match_session, hub))
        note_all_sessions(hub);
    pthread_mutex_unlock(&hub->lock);
}

void hub_session_changed(struct hub *hub, uint64_t session)
{
    if (session_changes_add(&hub->sessions, session))
        wake_thread(hub);
}

// Marks everything from `first` on as a match for all waits. This is needed when the changes are
// unknown, for example because the history of an installed checkpoint starts after the last row
// read. The range has no end, because an owner may have read further than the hub.
static void note_all(struct hub *hub, uint64_t first)
{
    pthread_mutex_lock(&hub->lock);
    for (struct hub_wait *wait = LIST_FIRST(&hub->waits); wait != NULL;) {
        struct hub_wait *next = LIST_NEXT(wait, link);
        note(hub, wait, first, UINT64_MAX);
        wait = next;
    }
    pthread_mutex_unlock(&hub->lock);
}

static uint64_t scanned(struct hub *hub)
{
    pthread_mutex_lock(&hub->lock);
    uint64_t zxid = hub->scanned;
    pthread_mutex_unlock(&hub->lock);
    return zxid;
}

// Matches the new rows. Returns false if the state could not be read.
//
// `scanned` advances only after all rows are matched. hub_take assures a stream that nothing else
// up to `scanned` concerns it, and the stream never reads those rows later.
static bool scan(struct hub *hub)
{
    struct live *state = atomic_load(&hub->live);
    uint64_t before = scanned(hub);
    struct live_view live;

    if (state == NULL || atomic_load(&hub->wait_count) == 0 || atomic_load(&hub->newest) <= before)
        return true;
    if (live_acquire(state, &live) != ERROR_OK)
        return false;
    uint64_t zxid = view_position(live.view)->zxid;
    view_read_all(live.view);
    if (view_history_start(live.view) > before || view_lists_from(live.view) > before ||
        view_list_changes(live.view, before, visit_list, hub) != ERROR_OK ||
        view_changes(live.view, before, visit, hub) != ERROR_OK)
        note_all(hub, before + 1);
    live_release(state, &live);
    pthread_mutex_lock(&hub->lock);
    hub->scanned = zxid > hub->scanned ? zxid : hub->scanned;
    pthread_mutex_unlock(&hub->lock);
    return true;
}

// ---- The thread --------------------------------------------------------------------------------

static void wake_all(struct hub *hub, enum hub_reason reason)
{
    for (struct hub_wait *wait = LIST_FIRST(&hub->waits); wait != NULL;) {
        struct hub_wait *next = LIST_NEXT(wait, link);
        wake(hub, wait, reason);
        wait = next;
    }
}

static int wait_ms(const struct hub *hub, uint64_t now_ns)
{
    const struct deadline *first = deadlines_first(&hub->deadlines);

    if (first == NULL)
        return -1;
    uint64_t left_ms = first->at_ns > now_ns ? (first->at_ns - now_ns + 999999) / 1000000 : 0;
    return left_ms < INT32_MAX ? (int)left_ms : INT32_MAX;
}

// Wakes the waits whose deadline has passed. Returns the timeout for poll, and sets *running to
// whether the thread should continue.
static int handle_deadlines(struct hub *hub, bool *running)
{
    uint64_t now_ns = clock_monotonic_ns();

    pthread_mutex_lock(&hub->lock);
    expire(hub, now_ns);
    int timeout_ms = wait_ms(hub, now_ns);
    *running = !hub->stopping;
    pthread_mutex_unlock(&hub->lock);
    return timeout_ms;
}

static void *run(void *argument)
{
    struct hub *hub = argument;
    struct pollfd source = {.fd = hub->wake, .events = POLLIN};
    eventfd_t ignored;
    bool running = true;

    pthread_setname_np(pthread_self(), "notifier");
    while (running) {
        busy_timer_begin(hub->timer);
        bool read = scan(hub);
        take_sessions(hub);
        int timeout_ms = handle_deadlines(hub, &running);
        if (!read && (timeout_ms < 0 || timeout_ms > RETRY_MS))
            timeout_ms = RETRY_MS;
        busy_timer_end(hub->timer);
        int ready = running ? poll(&source, 1, timeout_ms) : 0;
        ASSERT(ready >= 0 || errno == EINTR);
        if (ready > 0)
            eventfd_read(hub->wake, &ignored);
        atomic_store(&hub->signalled, false);
    }
    return NULL;
}

uint64_t hub_newest(struct hub *hub)
{
    return atomic_load(&hub->newest);
}

void hub_changed(struct hub *hub, uint64_t zxid)
{
    uint_fast64_t before = atomic_load(&hub->newest);

    if (atomic_load(&hub->live) == NULL)
        return;
    while (before < zxid && !atomic_compare_exchange_weak(&hub->newest, &before, zxid))
        continue;
    if (atomic_load(&hub->wait_count) > 0)
        wake_thread(hub);
}

void hub_drain(struct hub *hub)
{
    pthread_mutex_lock(&hub->lock);
    bool first = !hub->draining;
    hub->draining = true;
    if (first)
        wake_all(hub, HUB_DRAINING);
    pthread_mutex_unlock(&hub->lock);
}

void hub_retire(struct hub *hub)
{
    atomic_store(&hub->retired, true);
    hub_drain(hub);
}

bool hub_is_retired(struct hub *hub)
{
    return atomic_load(&hub->retired);
}

void hub_open(struct hub *hub, struct live *live, uint64_t zxid)
{
    pthread_mutex_lock(&hub->lock);
    ASSERT(atomic_load(&hub->live) == NULL);
    hub->scanned = zxid;
    atomic_store(&hub->live, live);
    wake_all(hub, HUB_CHANGED);
    pthread_mutex_unlock(&hub->lock);
    hub_changed(hub, zxid);
}

struct hub *hub_start(struct busy_timer *timer)
{
    struct hub *hub = memory_zalloc(sizeof *hub);

    hub->timer = timer;
    hub->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(hub->wake >= 0);
    hub_keys_init(&hub->keys);
    pthread_mutex_init(&hub->lock, NULL);
    session_changes_init(&hub->sessions);
    int failed = pthread_create(&hub->thread, NULL, run, hub);
    ASSERT(failed == 0);
    return hub;
}

void hub_stop(struct hub *hub)
{
    pthread_mutex_lock(&hub->lock);
    hub->stopping = true;
    pthread_mutex_unlock(&hub->lock);
    eventfd_write(hub->wake, 1);
    pthread_join(hub->thread, NULL);
    ASSERT(LIST_EMPTY(&hub->waits) && LIST_EMPTY(&hub->timers));
    deadlines_deinit(&hub->deadlines);
    session_changes_deinit(&hub->sessions);
    pthread_mutex_destroy(&hub->lock);
    close(hub->wake);
    hub_keys_deinit(&hub->keys);
    free(hub);
}
