// SPDX-License-Identifier: Apache-2.0
// One lock covers both fetching events and removing sockets, so no event can refer to a connection
// that has been freed.
#include "edge/clients/hangup.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/memory.h"

enum { BURST = 64 };

struct hangups {
    int epoll;
    pthread_mutex_t lock; // protects every struct hangup
};

static void fire(struct hangup *hangup)
{
    void (*notify)(void *context, bool left) = hangup->notify;

    hangup->notify = NULL;
    if (notify != NULL)
        notify(hangup->context, hangup->left);
}

// Returns whether a network timeout closed the connection. A failed write clears the socket's
// error, so check whether the client's host was silent for the whole TCP_USER_TIMEOUT.
static bool was_silent(int fd)
{
    unsigned given_ms = 0;
    socklen_t length = sizeof given_ms;
    struct tcp_info info = {0};

    getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &given_ms, &length);
    length = sizeof info;
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) == 0 &&
           info.tcpi_state == TCP_CLOSE && given_ms > 0 && info.tcpi_last_ack_recv >= given_ms;
}

// Returns whether the client ended the connection. A FIN leaves no error, and a reset leaves
// ECONNRESET or EPIPE. All other errors come from the network.
static bool was_left(int fd)
{
    socklen_t length = sizeof(int);
    int error = 0;

    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length) != 0)
        return false;
    return error == 0 ? !was_silent(fd) : error == ECONNRESET || error == EPIPE;
}

// Handles up to BURST events, and returns whether there may be more. Requires the lock.
static bool take_burst(struct hangups *hangups)
{
    struct epoll_event events[BURST];
    int count = epoll_wait(hangups->epoll, events, BURST, 0);

    for (int i = 0; i < count; i++) {
        struct hangup *hangup = events[i].data.ptr;
        hangup->seen = true;
        hangup->left = !atomic_load(&hangup->cut) && was_left(hangup->fd);
        fire(hangup);
    }
    return count == BURST;
}

void hangups_poll(struct hangups *hangups)
{
    pthread_mutex_lock(&hangups->lock);
    take_burst(hangups);
    pthread_mutex_unlock(&hangups->lock);
}

int hangups_fd(const struct hangups *hangups)
{
    return hangups->epoll;
}

struct hangups *hangups_new(void)
{
    struct hangups *hangups = memory_zalloc(sizeof *hangups);

    hangups->epoll = epoll_create1(EPOLL_CLOEXEC);
    ASSERT(hangups->epoll >= 0);
    pthread_mutex_init(&hangups->lock, NULL);
    return hangups;
}

void hangups_free(struct hangups *hangups)
{
    close(hangups->epoll);
    pthread_mutex_destroy(&hangups->lock);
    free(hangups);
}

// Edge-triggered, because a client disconnects only once. epoll also reports an earlier hangup.
static void make_known(struct hangups *hangups, struct hangup *hangup)
{
    struct epoll_event event = {.events = EPOLLRDHUP | EPOLLET, .data.ptr = hangup};

    hangup->known = epoll_ctl(hangups->epoll, EPOLL_CTL_ADD, hangup->fd, &event) == 0;
}

void hangups_arm(struct hangups *hangups, struct hangup *hangup,
                 void (*notify)(void *context, bool left), void *context)
{
    pthread_mutex_lock(&hangups->lock);
    hangup->notify = notify;
    hangup->context = context;
    if (!hangup->known)
        make_known(hangups, hangup);
    if (hangup->seen)
        fire(hangup);
    pthread_mutex_unlock(&hangups->lock);
}

void hangups_disarm(struct hangups *hangups, struct hangup *hangup)
{
    pthread_mutex_lock(&hangups->lock);
    hangup->notify = NULL;
    pthread_mutex_unlock(&hangups->lock);
}

void hangups_settle(struct hangups *hangups, struct hangup *hangup)
{
    pthread_mutex_lock(&hangups->lock);
    while (hangup->notify != NULL && take_burst(hangups))
        continue;
    hangup->notify = NULL;
    pthread_mutex_unlock(&hangups->lock);
}

void hangups_forget(struct hangups *hangups, struct hangup *hangup)
{
    if (!hangup->known)
        return;
    pthread_mutex_lock(&hangups->lock);
    epoll_ctl(hangups->epoll, EPOLL_CTL_DEL, hangup->fd, NULL);
    hangup->known = false;
    hangup->notify = NULL;
    pthread_mutex_unlock(&hangups->lock);
}
