// SPDX-License-Identifier: Apache-2.0
// The apply thread completes the waits for a zxid, so they end as soon as it is visible. Requests
// are served in order: if two clients want different leaders, both get theirs, one after the other.
#include "server/replication/waiters.h"

#include "base/assert.h"

void waiters_init(struct waiters *waiters)
{
    *waiters = (struct waiters){0};
    pthread_mutex_init(&waiters->lock, NULL);
}

static struct read_wait *wait_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct read_wait, link);
}

void waiters_deinit(struct waiters *waiters)
{
    read_waits_complete(&waiters->waits, ERROR_DRAINING);
    pthread_mutex_destroy(&waiters->lock);
}

// A `leader` or `format` of 0 fulfils no request. Requires the lock.
static bool is_fulfilled(const struct waiters *waiters, const struct read_wait *wait,
                         uint16_t leader, uint32_t format)
{
    if (wait->leader != 0)
        return wait->leader == leader;
    if (wait->wish.format != 0)
        return wait->wish.format <= format;
    return wait->min_zxid <= waiters->zxid;
}

void waiters_add(struct waiters *waiters, struct read_wait *wait)
{
    pthread_mutex_lock(&waiters->lock);
    bool reached = is_fulfilled(waiters, wait, 0, 0);
    if (!reached)
        fifo_push(&waiters->waits, &wait->link);
    pthread_mutex_unlock(&waiters->lock);
    if (reached)
        wait->complete(wait, ERROR_OK);
}

// Removes and returns the waits that are fulfilled. Requires the lock.
static struct fifo take_fulfilled(struct waiters *waiters, uint16_t leader, uint32_t format)
{
    struct fifo all = fifo_take(&waiters->waits);
    struct fifo taken = {0};
    struct fifo_link *link;

    while ((link = fifo_pop(&all)) != NULL) {
        bool done = is_fulfilled(waiters, wait_of(link), leader, format);
        fifo_push(done ? &taken : &waiters->waits, link);
    }
    return taken;
}

void waiters_advance(struct waiters *waiters, uint64_t zxid)
{
    pthread_mutex_lock(&waiters->lock);
    ASSERT(zxid >= waiters->zxid); // clients rely on the zxid never going back
    waiters->zxid = zxid;
    struct fifo done = take_fulfilled(waiters, 0, 0);
    pthread_mutex_unlock(&waiters->lock);
    read_waits_complete(&done, ERROR_OK);
}

void waiters_check(struct waiters *waiters, uint16_t leader, uint32_t format, uint64_t now_ns)
{
    struct fifo late = {0};
    struct fifo_link *link;

    pthread_mutex_lock(&waiters->lock);
    struct fifo done = take_fulfilled(waiters, leader, format);
    struct fifo rest = fifo_take(&waiters->waits);
    while ((link = fifo_pop(&rest)) != NULL)
        fifo_push(wait_of(link)->deadline_ns <= now_ns ? &late : &waiters->waits, link);
    pthread_mutex_unlock(&waiters->lock);
    read_waits_complete(&done, ERROR_OK);
    read_waits_complete(&late, ERROR_BEHIND);
}

struct leader_requests waiters_requests(struct waiters *waiters)
{
    struct leader_requests oldest = {0};

    pthread_mutex_lock(&waiters->lock);
    for (struct fifo_link *at = waiters->waits.head; at != NULL; at = at->next) {
        if (oldest.heir == 0)
            oldest.heir = wait_of(at)->leader;
        if (oldest.format.format == 0)
            oldest.format = wait_of(at)->wish;
    }
    pthread_mutex_unlock(&waiters->lock);
    return oldest;
}
