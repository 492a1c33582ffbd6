// SPDX-License-Identifier: Apache-2.0
// A queue exists while it has a turn. Paths are not compared: clients cannot choose a collision of
// the seeded hash, and two paths in one queue would only delay each other.
#include "api/path_queues.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/random.h"

struct path_queue {
    uint64_t key;
    TAILQ_HEAD(turn_list, path_turn) list;
};

void path_queues_init(struct path_queues *all)
{
    *all = (struct path_queues){.seed = random_u64()};
    pthread_mutex_init(&all->lock, NULL);
}

void path_queues_deinit(struct path_queues *all)
{
    ASSERT(all->queues.count == 0);
    map_deinit(&all->queues);
    pthread_mutex_destroy(&all->lock);
}

static struct path_queue *open_queue(struct path_queues *all, uint64_t key)
{
    struct path_queue *queue = map_get(&all->queues, key);

    if (queue != NULL)
        return queue;
    queue = memory_zalloc(sizeof *queue);
    queue->key = key;
    TAILQ_INIT(&queue->list);
    map_put(&all->queues, key, queue);
    return queue;
}

// Searches from the end, because requests arrive nearly in order.
static void join(struct path_queue *queue, struct path_turn *turn)
{
    struct path_turn *before = TAILQ_LAST(&queue->list, turn_list);

    while (before != NULL && before->order > turn->order)
        before = TAILQ_PREV(before, turn_list, link);
    if (before != NULL)
        TAILQ_INSERT_AFTER(&queue->list, before, turn, link);
    else
        TAILQ_INSERT_HEAD(&queue->list, turn, link);
    turn->queue = queue;
}

bool path_queues_enter(struct path_queues *all, struct path_turn *turn, const char *path,
                       size_t length)
{
    pthread_mutex_lock(&all->lock);
    if (turn->queue == NULL) // a map has no key 0
        join(open_queue(all, hash64(path, length, all->seed) | 1), turn);
    bool first = TAILQ_FIRST(&turn->queue->list) == turn;
    pthread_mutex_unlock(&all->lock);
    return first;
}

void path_queues_leave(struct path_queues *all, struct path_turn *turn)
{
    struct path_queue *queue = turn->queue;

    if (queue == NULL)
        return;
    pthread_mutex_lock(&all->lock);
    bool first = TAILQ_FIRST(&queue->list) == turn;
    TAILQ_REMOVE(&queue->list, turn, link);
    turn->queue = NULL;
    struct path_turn *next = TAILQ_FIRST(&queue->list);
    if (next == NULL)
        free(map_remove(&all->queues, queue->key));
    else if (first)
        next->wake(next);
    pthread_mutex_unlock(&all->lock);
}
