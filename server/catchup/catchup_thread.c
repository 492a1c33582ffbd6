// SPDX-License-Identifier: Apache-2.0
// The lock is held only briefly, because the core loop must not wait for file I/O.
#include "server/catchup/catchup_thread.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "server/host/fatal.h"

struct catchup_thread {
    struct catchup_tasks *tasks;
    pthread_mutex_t lock; // protects the queue and `stopping`
    pthread_cond_t wake;
    bool stopping;
    pthread_t thread;
};

// Waits for the next task. Returns NULL if the queue is empty and the thread must stop.
static struct catchup_task *next(struct catchup_thread *catchup)
{
    struct catchup_task *task;

    pthread_mutex_lock(&catchup->lock);
    while ((task = catchup_tasks_next(catchup->tasks)) == NULL && !catchup->stopping)
        pthread_cond_wait(&catchup->wake, &catchup->lock);
    pthread_mutex_unlock(&catchup->lock);
    return task;
}

static void *run(void *argument)
{
    struct catchup_thread *catchup = argument;
    struct catchup_task *task;
    uint64_t rest_ns;

    pthread_setname_np(pthread_self(), "catchup");
    while ((task = next(catchup)) != NULL) {
        enum error error = catchup_tasks_run(catchup->tasks, task, clock_monotonic_ns(), &rest_ns);
        if (error != ERROR_OK)
            fatal_exit("catch-up between this node and a peer failed", error);
        const struct timespec rest = {.tv_sec = (time_t)(rest_ns / 1000000000),
                                      .tv_nsec = (long)(rest_ns % 1000000000)};
        if (rest_ns > 0)
            nanosleep(&rest, NULL);
    }
    return NULL;
}

void catchup_thread_add(struct catchup_thread *catchup, const struct catchup_task *task,
                        const void *data)
{
    pthread_mutex_lock(&catchup->lock);
    if (catchup_tasks_add(catchup->tasks, task, data))
        pthread_cond_signal(&catchup->wake);
    pthread_mutex_unlock(&catchup->lock);
}

struct catchup_thread *catchup_thread_start(const struct transfer_settings *settings,
                                            const struct transfer_ports *ports)
{
    struct catchup_thread *catchup = memory_zalloc(sizeof *catchup);

    catchup->tasks = catchup_tasks_new(settings, ports);
    pthread_mutex_init(&catchup->lock, NULL);
    pthread_cond_init(&catchup->wake, NULL);
    int failed = pthread_create(&catchup->thread, NULL, run, catchup);
    ASSERT(failed == 0);
    return catchup;
}

void catchup_thread_stop(struct catchup_thread *catchup)
{
    if (catchup == NULL)
        return;
    pthread_mutex_lock(&catchup->lock);
    catchup->stopping = true;
    pthread_cond_signal(&catchup->wake);
    pthread_mutex_unlock(&catchup->lock);
    pthread_join(catchup->thread, NULL);
    pthread_cond_destroy(&catchup->wake);
    pthread_mutex_destroy(&catchup->lock);
    catchup_tasks_free(catchup->tasks);
    free(catchup);
}
