// SPDX-License-Identifier: Apache-2.0
// Log time stands still while nothing is written. So the reaper estimates it from the time of the
// last entry, plus the time since it first saw that entry. The estimate is never ahead of the next
// entry's time.
#include "server/sessions/reaper.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/log.h"
#include "base/memory.h"
#include "server/host/database_space.h"
#include "server/host/fatal.h"
#include "storage/view/access.h"
#include "storage/view/quota.h"
#include "storage/view/sessions.h"

enum {
    PAUSE_MS = 200,
    PAUSE_OF_MANY_MS = 20,       // the pause after a full burst
    BURST = 256,                 // most proposals in flight
    REAP_WITHIN_NS = 1000000000, // deadline of a proposal
    // A step drops one row for this many bytes that must go. A row has up to 2 kB, and several
    // nodes may make a step at the same time.
    DROP_ROW_BYTES = 8 << 10,
    DROP_ROWS_LEAST = 32,
    DROP_ROWS_MOST = 2000,
    CURRENT_US = 1000000, // a database that lags more says nothing about the histories
};

struct reaper {
    struct core_loop *loop;
    struct live *live;
    uint64_t log_time_us; // of the last entry seen
    uint64_t seen_ns;     // when that entry was first seen
    struct due_bookmark bookmark;
    atomic_size_t under_way;
    atomic_bool many;                // the last burst was full, and none of it has failed so far
    atomic_uint_fast64_t kept_bytes; // see reaper_drop_old; UINT64_MAX: drop nothing
    struct fifo found;
    size_t found_count;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool stopping;
};

struct reaping {
    struct fifo_link link;
    struct reaper *reaper;
    struct submission submission;
};

static void answered(struct submission *submission, enum error error, struct blob *result)
{
    struct reaping *reaping = CONTAINER_OF(submission, struct reaping, submission);
    struct reaper *reaper = reaping->reaper;

    if (error != ERROR_OK) {
        atomic_store(&reaper->many, false);
        atomic_store(&reaper->kept_bytes, UINT64_MAX);
    }
    blob_unref(result);
    blob_unref(submission->command);
    free(reaping);
    atomic_fetch_sub(&reaper->under_way, 1);
}

// Queues a proposal. Returns whether the burst has room for more.
static bool add_as(struct reaper *reaper, enum requester_kind requester, const struct op *op)
{
    struct reaping *reaping = memory_zalloc(sizeof *reaping);

    reaping->reaper = reaper;
    reaping->submission.command = submission_encode_as(requester, op);
    reaping->submission.complete = answered;
    fifo_push(&reaper->found, &reaping->link);
    return ++reaper->found_count < BURST;
}

static bool add(struct reaper *reaper, const struct op *op)
{
    return add_as(reaper, REQUESTER_NODE, op);
}

static bool found_znode(void *context, const struct due_item *item)
{
    const struct op op = {.type = OP_REAP,
                          .kind = item->kind,
                          .path = item->path,
                          .path_length = item->path_length,
                          .version = -1,
                          .match_count = 1,
                          .match = {item->mzxid}};

    return add(context, &op);
}

static bool found_token(void *context, const struct token *token)
{
    const struct op op = {.type = OP_TOKEN_EXPIRE,
                          .access = {.user_id = token->user, .token = token->id}};

    return add(context, &op);
}

// Proposes at most one count per burst, because each visits thousands of znodes.
static bool found_quota(void *context, const struct quota *quota)
{
    const struct op op = {.type = OP_QUOTA_COUNT,
                          .path = quota->path,
                          .path_length = quota->path_length,
                          .version = -1};

    if (quota->counting)
        add(context, &op);
    return !quota->counting;
}

static uint64_t log_time_now_us(struct reaper *reaper, const struct view *view)
{
    uint64_t log_time_us = view_position(view)->log_time_us;
    uint64_t now_ns = clock_monotonic_ns();

    if (log_time_us != reaper->log_time_us || reaper->seen_ns == 0) {
        reaper->log_time_us = log_time_us;
        reaper->seen_ns = now_ns;
    }
    return log_time_us + (now_ns - reaper->seen_ns) / 1000;
}

static void find_work(struct reaper *reaper)
{
    struct live_view view;

    if (live_acquire(reaper->live, &view) != ERROR_OK)
        return;
    uint64_t now_us = log_time_now_us(reaper, view.view);
    enum error error = view_expired_tokens(view.view, now_us, found_token, reaper);
    if (error == ERROR_OK && reaper->found_count < BURST)
        error = view_reapable(view.view, now_us, &reaper->bookmark, found_znode, reaper);
    if (error == ERROR_OK && reaper->found_count < BURST)
        error = view_quotas(view.view, "", 0, found_quota, reaper);
    live_release(reaper->live, &view);
    if (error != ERROR_OK)
        fatal_exit("expired znodes, tokens or quotas could not be read from the database", error);
}

static bool is_current(const struct reaper *reaper)
{
    return core_loop_serving(reaper->loop) || core_loop_age_us(reaper->loop) <= CURRENT_US;
}

// Returns whether it has found a step. The frozen formats allow this operation only to operators.
static bool find_old(struct reaper *reaper)
{
    uint64_t kept = atomic_load(&reaper->kept_bytes);
    struct database_usage usage;
    struct live_view view;

    if (kept == UINT64_MAX || live_acquire(reaper->live, &view) != ERROR_OK)
        return false;
    enum error error = database_usage_read(view.view, &usage);
    live_release(reaper->live, &view);
    if (error != ERROR_OK || usage.old_bytes <= kept || usage.recorded > 0 || !is_current(reaper)) {
        atomic_store(&reaper->kept_bytes, UINT64_MAX);
        return false;
    }
    uint64_t rows = DROP_ROWS_LEAST + (usage.old_bytes - kept) / DROP_ROW_BYTES;
    const struct op op = {.type = OP_HISTORY_ERASE,
                          .kind = ERASE_CHANGES,
                          .path = "/",
                          .path_length = 1,
                          .version = -1,
                          .limit = (uint32_t)(rows < DROP_ROWS_MOST ? rows : DROP_ROWS_MOST)};
    add_as(reaper, REQUESTER_ROOT, &op);
    return true;
}

void reaper_drop_old(struct reaper *reaper, uint64_t kept_bytes)
{
    if (is_current(reaper) && atomic_exchange(&reaper->kept_bytes, kept_bytes) == UINT64_MAX)
        log_write(LOG_WARNING, "space is low: the oldest changes of the histories are dropped",
                  "kept_bytes=%" PRIu64, kept_bytes);
}

// Runs after the view is closed, because a thread must not block while it holds a view.
static void propose(struct reaper *reaper, bool drops)
{
    struct fifo_link *link;

    atomic_store(&reaper->many, drops || reaper->found_count >= BURST);
    reaper->found_count = 0;
    while ((link = fifo_pop(&reaper->found)) != NULL) {
        struct reaping *reaping = CONTAINER_OF(link, struct reaping, link);
        reaping->submission.received_ns = clock_monotonic_ns();
        reaping->submission.deadline_ns = reaping->submission.received_ns + REAP_WITHIN_NS;
        atomic_fetch_add(&reaper->under_way, 1);
        core_loop_submit(reaper->loop, &reaping->submission);
    }
}

static bool pause_or_stop(struct reaper *reaper)
{
    uint64_t pause_ms = atomic_load(&reaper->many) ? PAUSE_OF_MANY_MS : PAUSE_MS;
    struct timespec until = condition_after(pause_ms * 1000000);
    int waited = 0;

    pthread_mutex_lock(&reaper->lock);
    while (!reaper->stopping && waited == 0)
        waited = pthread_cond_timedwait(&reaper->wake, &reaper->lock, &until);
    bool stopping = reaper->stopping;
    pthread_mutex_unlock(&reaper->lock);
    return stopping;
}

static void *run(void *argument)
{
    struct reaper *reaper = argument;

    pthread_setname_np(pthread_self(), "reaper");
    while (!pause_or_stop(reaper)) {
        if (atomic_load(&reaper->under_way) > 0)
            continue;
        atomic_store(&reaper->many, false);
        if (core_loop_serving(reaper->loop))
            find_work(reaper);
        propose(reaper, find_old(reaper));
    }
    return NULL;
}

struct reaper *reaper_start(struct core_loop *loop, struct live *live)
{
    struct reaper *reaper = memory_zalloc(sizeof *reaper);

    reaper->loop = loop;
    reaper->live = live;
    reaper->kept_bytes = UINT64_MAX;
    pthread_mutex_init(&reaper->lock, NULL);
    condition_init(&reaper->wake);
    int failed = pthread_create(&reaper->thread, NULL, run, reaper);
    ASSERT(failed == 0);
    return reaper;
}

void reaper_stop(struct reaper *reaper)
{
    pthread_mutex_lock(&reaper->lock);
    reaper->stopping = true;
    pthread_cond_signal(&reaper->wake);
    pthread_mutex_unlock(&reaper->lock);
    pthread_join(reaper->thread, NULL);
}

void reaper_free(struct reaper *reaper)
{
    if (reaper == NULL)
        return;
    ASSERT(atomic_load(&reaper->under_way) == 0);
    pthread_cond_destroy(&reaper->wake);
    pthread_mutex_destroy(&reaper->lock);
    free(reaper);
}
