// SPDX-License-Identifier: Apache-2.0
// Queues of this node's requests, one for each path. Only the first request of a queue works. The
// others sleep until it leaves, so the work for one step does not grow with their number.
#pragma once

#include <pthread.h>
#include <sys/queue.h>

#include "base/map.h"

struct path_queues {
    pthread_mutex_t lock;
    struct map queues; // hash of the path -> struct path_queue
    uint64_t seed;
};

// A request's position in a queue. Zero it, then set the owner's members.
struct path_turn {
    // Set by the owner:
    uint64_t order; // lower ones come first, and equal ones in the order of their arrival
    // Called when the turn becomes the first because another one leaves. It runs with the queues
    // locked, so it must not call the functions below. Thread: the caller of path_queues_leave.
    void (*wake)(struct path_turn *turn);
    // Private:
    struct path_queue *queue; // NULL: in no queue
    TAILQ_ENTRY(path_turn) link;
};

void path_queues_init(struct path_queues *all);
// Requires that all queues are empty.
void path_queues_deinit(struct path_queues *all);
// Joins the queue of the path, unless the turn is already in it. Returns whether it is the first.
// Thread: any.
bool path_queues_enter(struct path_queues *all, struct path_turn *turn, const char *path,
                       size_t length);
// Leaves the queue, if the turn is in one. After this returns, its `wake` is not running and will
// not be called. Thread: any.
void path_queues_leave(struct path_queues *all, struct path_turn *turn);
