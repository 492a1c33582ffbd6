// SPDX-License-Identifier: Apache-2.0
// A worker is one thread with an event loop. An iteration runs the tasks that were posted to it,
// serves the sockets that are ready, and ends with its owner's `finish`.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/fifo.h"
#include "edge/clients/busy.h"

struct worker;

// The caller provides this struct, and must keep it valid until `run` is called.
struct worker_task {
    struct fifo_link link;
    void (*run)(struct worker_task *task);
};

// Zero it, and set `fd` and `ready`. Free it only in `finish`, because an event of the current
// iteration may refer to it.
struct worker_socket {
    int fd;
    uint32_t events; // those that it waits for
    void (*ready)(struct worker_socket *socket, uint32_t events);
};

enum { WORKER_FOR_EVER = INT32_MAX, WORKER_DONE = -1 };

// Creates a worker without its thread. Ownership: worker_free.
struct worker *worker_new(struct busy_timers *timers);
// Starts the thread. `finish` returns the longest wait before the next iteration in ms, or
// WORKER_DONE to end the thread.
void worker_start(struct worker *worker, int (*finish)(void *context), void *context);
// Waits until the thread has ended, and frees the worker.
void worker_free(struct worker *worker);

// Runs the task in the next iteration. Thread: any, also for worker_post_later.
void worker_post(struct worker *worker, struct worker_task *task);
// Like worker_post, for one of many tasks that are posted together. These run in groups, so that a
// worker_post in between does not wait for all of them.
void worker_post_later(struct worker *worker, struct worker_task *task);

// Sets the epoll events that the socket waits for; they are level-triggered. With 0, not even a
// hangup is reported. Returns false if the kernel is out of memory or at its limit. Thread: the
// worker's, also for the next two functions.
bool worker_watch(struct worker *worker, struct worker_socket *socket, uint32_t events);
// Returns whether this iteration has taken so long that its remaining work should wait for the next
// one, to let newer and perhaps quicker requests run.
bool worker_is_late(const struct worker *worker);
// Counts a large body that this iteration is to process. Returns false if it has had its share of
// those. The rest of its time is for small requests.
bool worker_take_large(struct worker *worker, size_t bytes);
