// SPDX-License-Identifier: Apache-2.0
// A post costs a system call only if the thread sleeps. The eventfd is edge-triggered, so it is
// never read.
#include "api/http/worker.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/memory.h"

enum {
    EVENTS = 256, // per iteration; epoll reports the other sockets first in the next one
    LATER_GROUP = 256,
    LARGE_BYTES = 512 << 10, // per iteration; hashing and copying them takes about 1 ms
    LATE_NS =
        20000000, // Shorter than one step of the session clock (server/sessions/heard_time.h).
};

struct worker {
    int (*finish)(void *context);
    void *context;
    struct busy_timer *timer;
    size_t large_bytes; // taken in this iteration
    pthread_t thread;
    int epoll;
    int wake;             // eventfd
    atomic_uint waking;   // posts that still use `wake`, although their task may have run
    pthread_mutex_t lock; // guards the inbox: all fields below
    struct fifo tasks;
    struct fifo later;
    bool asleep; // the next post must wake the thread
};

static void post(struct worker *worker, struct fifo *queue, struct worker_task *task)
{
    pthread_mutex_lock(&worker->lock);
    bool asleep = worker->asleep;
    worker->asleep = false;
    if (asleep)
        atomic_fetch_add(&worker->waking, 1);
    fifo_push(queue, &task->link);
    pthread_mutex_unlock(&worker->lock);
    if (!asleep)
        return;
    eventfd_write(worker->wake, 1);
    atomic_fetch_sub(&worker->waking, 1);
}

void worker_post(struct worker *worker, struct worker_task *task)
{
    post(worker, &worker->tasks, task);
}

void worker_post_later(struct worker *worker, struct worker_task *task)
{
    post(worker, &worker->later, task);
}

bool worker_watch(struct worker *worker, struct worker_socket *socket, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = socket};
    int operation = socket->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;

    if (events == socket->events)
        return true;
    if (epoll_ctl(worker->epoll, events == 0 ? EPOLL_CTL_DEL : operation, socket->fd, &event) != 0)
        return false;
    socket->events = events;
    return true;
}

bool worker_is_late(const struct worker *worker)
{
    return busy_timer_ns(worker->timer) > LATE_NS;
}

bool worker_take_large(struct worker *worker, size_t bytes)
{
    if (worker->large_bytes >= LARGE_BYTES)
        return false;
    worker->large_bytes += bytes;
    return true;
}

// Returns false if tasks are waiting.
static bool fall_asleep(struct worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    bool asleep = worker->asleep = fifo_empty(&worker->tasks) && fifo_empty(&worker->later);
    pthread_mutex_unlock(&worker->lock);
    return asleep;
}

static void run_tasks(struct worker *worker)
{
    struct fifo_link *link;

    pthread_mutex_lock(&worker->lock);
    struct fifo tasks = fifo_take(&worker->tasks);
    for (int i = 0; i < LATER_GROUP && (link = fifo_pop(&worker->later)) != NULL; i++)
        fifo_push(&tasks, link);
    worker->asleep = false;
    pthread_mutex_unlock(&worker->lock);
    while ((link = fifo_pop(&tasks)) != NULL) {
        struct worker_task *task = CONTAINER_OF(link, struct worker_task, link);
        task->run(task);
    }
}

static void *run(void *argument)
{
    struct worker *worker = argument;
    struct epoll_event events[EVENTS];

    pthread_setname_np(pthread_self(), "http");
    for (int wait_ms = 0; wait_ms != WORKER_DONE;) {
        int count = epoll_wait(worker->epoll, events, EVENTS, fall_asleep(worker) ? wait_ms : 0);
        ASSERT(count >= 0 || errno == EINTR);
        busy_timer_begin(worker->timer);
        worker->large_bytes = 0;
        run_tasks(worker);
        for (int i = 0; i < count; i++) {
            struct worker_socket *socket = events[i].data.ptr;
            if (socket != NULL && socket->events != 0)
                socket->ready(socket, events[i].events);
        }
        wait_ms = worker->finish(worker->context);
        busy_timer_end(worker->timer);
    }
    return NULL;
}

struct worker *worker_new(struct busy_timers *timers)
{
    struct worker *worker = memory_zalloc(sizeof *worker);
    struct epoll_event event = {.events = EPOLLIN | EPOLLET};

    worker->timer = busy_timers_join(timers);
    worker->epoll = epoll_create1(EPOLL_CLOEXEC);
    worker->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(worker->epoll >= 0 && worker->wake >= 0);
    ASSERT(epoll_ctl(worker->epoll, EPOLL_CTL_ADD, worker->wake, &event) == 0);
    pthread_mutex_init(&worker->lock, NULL);
    return worker;
}

void worker_start(struct worker *worker, int (*finish)(void *context), void *context)
{
    worker->finish = finish;
    worker->context = context;
    ASSERT(pthread_create(&worker->thread, NULL, run, worker) == 0);
}

void worker_free(struct worker *worker)
{
    if (worker->finish != NULL)
        pthread_join(worker->thread, NULL);
    while (atomic_load(&worker->waking) > 0)
        sched_yield();
    pthread_mutex_destroy(&worker->lock);
    close(worker->wake);
    close(worker->epoll);
    free(worker);
}
