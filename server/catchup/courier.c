// SPDX-License-Identifier: Apache-2.0
// The lock is held only briefly, because the core loop must not wait for file I/O.
#include "server/catchup/courier.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "server/fatal.h"

struct courier {
    struct errands *errands;
    pthread_mutex_t lock; // protects the queue and `stopping`
    pthread_cond_t wake;
    bool stopping;
    pthread_t thread;
};

// Waits for the next task. Returns NULL if the queue is empty and the thread must stop.
static struct errand *next(struct courier *courier)
{
    struct errand *errand;

    pthread_mutex_lock(&courier->lock);
    while ((errand = errands_next(courier->errands)) == NULL && !courier->stopping)
        pthread_cond_wait(&courier->wake, &courier->lock);
    pthread_mutex_unlock(&courier->lock);
    return errand;
}

static void *run(void *argument)
{
    struct courier *courier = argument;
    struct errand *errand;
    uint64_t rest_ns;

    pthread_setname_np(pthread_self(), "courier");
    while ((errand = next(courier)) != NULL) {
        enum error error = errands_run(courier->errands, errand, clock_monotonic_ns(), &rest_ns);
        if (error != ERROR_OK)
            fatal_exit("catch-up between this node and a peer failed", error);
        const struct timespec rest = {.tv_sec = (time_t)(rest_ns / 1000000000),
                                      .tv_nsec = (long)(rest_ns % 1000000000)};
        if (rest_ns > 0)
            nanosleep(&rest, NULL);
    }
    return NULL;
}

void courier_add(struct courier *courier, const struct errand *errand, const void *data)
{
    pthread_mutex_lock(&courier->lock);
    if (errands_add(courier->errands, errand, data))
        pthread_cond_signal(&courier->wake);
    pthread_mutex_unlock(&courier->lock);
}

struct courier *courier_start(const struct transfer_settings *settings,
                              const struct transfer_ports *ports)
{
    struct courier *courier = memory_zalloc(sizeof *courier);

    courier->errands = errands_new(settings, ports);
    pthread_mutex_init(&courier->lock, NULL);
    pthread_cond_init(&courier->wake, NULL);
    int failed = pthread_create(&courier->thread, NULL, run, courier);
    ASSERT(failed == 0);
    return courier;
}

void courier_stop(struct courier *courier)
{
    if (courier == NULL)
        return;
    pthread_mutex_lock(&courier->lock);
    courier->stopping = true;
    pthread_cond_signal(&courier->wake);
    pthread_mutex_unlock(&courier->lock);
    pthread_join(courier->thread, NULL);
    pthread_cond_destroy(&courier->wake);
    pthread_mutex_destroy(&courier->lock);
    errands_free(courier->errands);
    free(courier);
}
