// SPDX-License-Identifier: Apache-2.0
// A queue exists while it has a turn. Paths are not compared: clients cannot choose a collision of
// the seeded hash, and two paths in one queue would only delay each other.
#include "api/turns.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/random.h"

struct turn_queue {
    uint64_t key;
    TAILQ_HEAD(turn_list, turn) list;
};

void turns_init(struct turns *turns)
{
    *turns = (struct turns){.seed = random_u64()};
    pthread_mutex_init(&turns->lock, NULL);
}

void turns_deinit(struct turns *turns)
{
    ASSERT(turns->queues.count == 0);
    map_deinit(&turns->queues);
    pthread_mutex_destroy(&turns->lock);
}

static struct turn_queue *open_queue(struct turns *turns, uint64_t key)
{
    struct turn_queue *queue = map_get(&turns->queues, key);

    if (queue != NULL)
        return queue;
    queue = memory_zalloc(sizeof *queue);
    queue->key = key;
    TAILQ_INIT(&queue->list);
    map_put(&turns->queues, key, queue);
    return queue;
}

// Searches from the end, because requests arrive nearly in order.
static void join(struct turn_queue *queue, struct turn *turn)
{
    struct turn *before = TAILQ_LAST(&queue->list, turn_list);

    while (before != NULL && before->order > turn->order)
        before = TAILQ_PREV(before, turn_list, link);
    if (before != NULL)
        TAILQ_INSERT_AFTER(&queue->list, before, turn, link);
    else
        TAILQ_INSERT_HEAD(&queue->list, turn, link);
    turn->queue = queue;
}

bool turn_take(struct turns *turns, struct turn *turn, const char *path, size_t length)
{
    pthread_mutex_lock(&turns->lock);
    if (turn->queue == NULL) // a map has no key 0
        join(open_queue(turns, hash64(path, length, turns->seed) | 1), turn);
    bool first = TAILQ_FIRST(&turn->queue->list) == turn;
    pthread_mutex_unlock(&turns->lock);
    return first;
}

void turn_leave(struct turns *turns, struct turn *turn)
{
    struct turn_queue *queue = turn->queue;

    if (queue == NULL)
        return;
    pthread_mutex_lock(&turns->lock);
    bool first = TAILQ_FIRST(&queue->list) == turn;
    TAILQ_REMOVE(&queue->list, turn, link);
    turn->queue = NULL;
    struct turn *next = TAILQ_FIRST(&queue->list);
    if (next == NULL)
        free(map_remove(&turns->queues, queue->key));
    else if (first)
        next->wake(next);
    pthread_mutex_unlock(&turns->lock);
}
