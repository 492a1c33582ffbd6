// SPDX-License-Identifier: Apache-2.0
// Each iteration waits for the daemon's epoll descriptor or for the inbox, processes what other
// threads put into the inbox, and runs the daemon without blocking. Only this thread uses the
// daemon while it runs.
#include "api/http/worker.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/memory.h"
#include "edge/clients/admission.h"

enum {
    LATER_GROUP = 256,
    LATE_NS =
        20000000, // Shorter than one step of the session clock (server/sessions/heard_time.h).
    IDLE_ITERATIONS_MAX = 64,
    IDLE_MS = 10,
};

struct arrival {
    struct fifo_link link;
    int fd;
    struct client_address address;
};

struct worker {
    struct MHD_Daemon *daemon;
    struct admission *admission;
    atomic_size_t *adopting;
    struct busy_timer *timer;
    pthread_t thread;
    unsigned idle_iterations; // consecutive iterations without an event or a callback
    int wake;                 // eventfd, signalled when the inbox becomes non-empty
    pthread_mutex_t lock;     // guards the inbox: all fields below
    struct fifo arrivals;
    struct fifo resumes;
    struct fifo later;
    bool stopping;
};

static void post(struct worker *worker, struct fifo *queue, struct fifo_link *link)
{
    pthread_mutex_lock(&worker->lock);
    bool first =
        fifo_empty(&worker->arrivals) && fifo_empty(&worker->resumes) && fifo_empty(&worker->later);
    fifo_push(queue, link);
    pthread_mutex_unlock(&worker->lock);
    if (first)
        eventfd_write(worker->wake, 1);
}

void worker_adopt(struct worker *worker, int fd, const struct client_address *address)
{
    struct arrival *arrival = memory_zalloc(sizeof *arrival);

    arrival->fd = fd;
    arrival->address = *address;
    atomic_fetch_add(worker->adopting, 1);
    post(worker, &worker->arrivals, &arrival->link);
}

void worker_resume(struct worker *worker, struct worker_resume *resume)
{
    post(worker, &worker->resumes, &resume->link);
}

void worker_resume_later(struct worker *worker, struct worker_resume *resume)
{
    post(worker, &worker->later, &resume->link);
}

bool worker_is_late(const struct worker *worker)
{
    return busy_timer_ns(worker->timer) > LATE_NS;
}

void worker_progress(struct worker *worker)
{
    worker->idle_iterations = 0;
}

static void adopt(struct worker *worker, struct arrival *arrival)
{
    const struct sockaddr *address = &arrival->address.any;

    // The library copies as many bytes of the address as it is given, without interpreting them.
    if (MHD_add_connection(worker->daemon, arrival->fd, address, sizeof arrival->address) !=
        MHD_YES) {
        // The library has closed the socket.
        atomic_fetch_sub(worker->adopting, 1);
        admission_leave(worker->admission, address);
    }
    free(arrival);
}

// Moves up to LATER_GROUP entries from `later` to `resumes`, and wakes the next iteration if any
// are left. Requires the lock.
static void take_group(struct worker *worker, struct fifo *resumes)
{
    struct fifo_link *link;

    for (int i = 0; i < LATER_GROUP && (link = fifo_pop(&worker->later)) != NULL; i++)
        fifo_push(resumes, link);
    if (!fifo_empty(&worker->later))
        eventfd_write(worker->wake, 1);
}

// Processes the inbox. Returns false if the thread must stop.
static bool drain_inbox(struct worker *worker)
{
    struct fifo_link *link;

    pthread_mutex_lock(&worker->lock);
    struct fifo arrivals = fifo_take(&worker->arrivals);
    struct fifo resumes = fifo_take(&worker->resumes);
    take_group(worker, &resumes);
    bool stopping = worker->stopping;
    pthread_mutex_unlock(&worker->lock);
    while ((link = fifo_pop(&resumes)) != NULL)
        MHD_resume_connection(CONTAINER_OF(link, struct worker_resume, link)->connection);
    while ((link = fifo_pop(&arrivals)) != NULL)
        adopt(worker, CONTAINER_OF(link, struct arrival, link));
    return !stopping;
}

// If the first line of a chunk does not fit into its memory, libmicrohttpd 0.9.75 makes no progress
// but asks to be called again immediately, until the request times out. So wait IDLE_MS after more
// than IDLE_ITERATIONS_MAX idle iterations. Fewer are normal: the library reads the end of a head
// that barely fits at 128 bytes per iteration.
static int wait_ms(const struct worker *worker)
{
    MHD_UNSIGNED_LONG_LONG timeout_ms;

    if (MHD_get_timeout(worker->daemon, &timeout_ms) != MHD_YES)
        return -1;
    if (worker->idle_iterations > IDLE_ITERATIONS_MAX && timeout_ms < IDLE_MS)
        return IDLE_MS;
    return timeout_ms < INT32_MAX ? (int)timeout_ms : INT32_MAX;
}

static void *run(void *argument)
{
    struct worker *worker = argument;
    struct pollfd sources[2] = {
        {.fd = MHD_get_daemon_info(worker->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
         .events = POLLIN},
        {.fd = worker->wake, .events = POLLIN}};
    eventfd_t ignored;
    bool running = true;

    pthread_setname_np(pthread_self(), "http");
    while (running) {
        int ready = poll(sources, 2, wait_ms(worker));
        ASSERT(ready >= 0 || errno == EINTR);
        worker->idle_iterations = ready > 0 ? 0 : worker->idle_iterations + 1;
        busy_timer_begin(worker->timer);
        if ((sources[1].revents & POLLIN) != 0) {
            eventfd_read(worker->wake, &ignored);
            running = drain_inbox(worker);
        }
        MHD_run(worker->daemon);
        busy_timer_end(worker->timer);
    }
    return NULL;
}

struct worker *worker_start(struct MHD_Daemon *daemon, struct frontend *frontend,
                            atomic_size_t *adopting)
{
    struct worker *worker = memory_zalloc(sizeof *worker);

    worker->daemon = daemon;
    worker->admission = frontend->admission;
    worker->adopting = adopting;
    worker->timer = busy_timers_join(&frontend->busy_timers);
    worker->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(worker->wake >= 0);
    pthread_mutex_init(&worker->lock, NULL);
    int failed = pthread_create(&worker->thread, NULL, run, worker);
    ASSERT(failed == 0);
    return worker;
}

void worker_stop(struct worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    worker->stopping = true;
    pthread_mutex_unlock(&worker->lock);
    eventfd_write(worker->wake, 1);
    pthread_join(worker->thread, NULL);
    MHD_stop_daemon(worker->daemon);
    pthread_mutex_destroy(&worker->lock);
    close(worker->wake);
    free(worker);
}
