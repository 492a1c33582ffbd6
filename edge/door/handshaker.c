// SPDX-License-Identifier: Apache-2.0
// The thread runs a set of door connections of its own (door_connections.h).
#include "edge/door/handshaker.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/memory.h"
#include "edge/door/door_connections.h"

enum { WAIT_MOST_MS = 60000, RECHECK_MS = 10 };

struct arrival {
    struct fifo_link link;
    struct transport transport;
};

struct handshaker {
    struct door_connections *connections;
    struct busy_timer *timer;
    pthread_t thread;
    int wake;             // eventfd, written after one of the fields below changes
    pthread_mutex_t lock; // guards them
    struct fifo arrivals;
    uint64_t until_ns; // when the thread must end; 0: it is not stopping
};

void handshaker_add(struct handshaker *handshaker, struct transport transport)
{
    struct arrival *arrival = memory_zalloc(sizeof *arrival);

    arrival->transport = transport;
    pthread_mutex_lock(&handshaker->lock);
    fifo_push(&handshaker->arrivals, &arrival->link);
    pthread_mutex_unlock(&handshaker->lock);
    eventfd_write(handshaker->wake, 1);
}

// Returns `until_ns`.
static uint64_t take_arrivals(struct handshaker *handshaker)
{
    struct fifo_link *link;

    pthread_mutex_lock(&handshaker->lock);
    struct fifo arrivals = fifo_take(&handshaker->arrivals);
    uint64_t until_ns = handshaker->until_ns;
    pthread_mutex_unlock(&handshaker->lock);
    while ((link = fifo_pop(&arrivals)) != NULL) {
        struct arrival *arrival = CONTAINER_OF(link, struct arrival, link);
        door_connections_add(handshaker->connections, arrival->transport, ERROR_OK, false);
        free(arrival);
    }
    return until_ns;
}

static uint64_t iterate(struct handshaker *handshaker, int most_ms)
{
    struct pollfd polled[] = {
        {.fd = handshaker->wake, .events = POLLIN},
        {.fd = door_connections_fd(handshaker->connections), .events = POLLIN}};
    eventfd_t ignored;

    poll(polled, 2, door_connections_wait_ms(handshaker->connections, most_ms));
    busy_timer_begin(handshaker->timer);
    if (polled[0].revents != 0)
        eventfd_read(handshaker->wake, &ignored);
    uint64_t until_ns = take_arrivals(handshaker);
    door_connections_serve(handshaker->connections);
    busy_timer_end(handshaker->timer);
    return until_ns;
}

static void *run(void *argument)
{
    struct handshaker *handshaker = argument;
    uint64_t until_ns = 0;

    while (until_ns == 0)
        until_ns = iterate(handshaker, WAIT_MOST_MS);
    door_connections_hurry(handshaker->connections);
    while (!door_connections_are_settled(handshaker->connections) &&
           clock_monotonic_ns() < until_ns)
        iterate(handshaker, RECHECK_MS);
    door_connections_shut(handshaker->connections);
    return NULL;
}

struct handshaker *handshaker_start(const struct door_settings *settings, struct frontend *frontend,
                                    struct door_log *log)
{
    struct handshaker *handshaker = memory_zalloc(sizeof *handshaker);

    handshaker->connections = door_connections_new(settings, frontend, log, NULL, NULL);
    handshaker->timer = busy_timers_join(&frontend->busy_timers);
    handshaker->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(handshaker->wake >= 0);
    pthread_mutex_init(&handshaker->lock, NULL);
    ASSERT(pthread_create(&handshaker->thread, NULL, run, handshaker) == 0);
    pthread_setname_np(handshaker->thread, "handshake");
    return handshaker;
}

void handshaker_hurry(struct handshaker *handshaker, uint64_t until_ns)
{
    pthread_mutex_lock(&handshaker->lock);
    handshaker->until_ns = until_ns;
    pthread_mutex_unlock(&handshaker->lock);
    eventfd_write(handshaker->wake, 1);
}

void handshaker_stop(struct handshaker *handshaker)
{
    pthread_join(handshaker->thread, NULL);
    door_connections_free(handshaker->connections);
    pthread_mutex_destroy(&handshaker->lock);
    close(handshaker->wake);
    free(handshaker);
}
