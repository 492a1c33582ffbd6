// SPDX-License-Identifier: Apache-2.0
// Accepts only a few connections per loop iteration, so that a burst of new ones does not delay the
// established ones.
#include "paxos/net/listener.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"

enum {
    ACCEPTED_PER_ITERATION = 16,
    PAUSE_MS = 100,
    UNRESOLVED_AGAIN_MS = 500, // delay before the next lookup, after one that has failed
    RESOLVED_AGAIN_MS = 5000,  // the same, after one that has succeeded
};

// A listening socket. It is freed when its handles are closed.
struct listening {
    struct listener *listener;
    uv_poll_t poll;
    uv_timer_t pause; // runs while there are no file descriptors for new connections
    int handles;      // that are not closed yet
    int fd;
};

// ---- One socket --------------------------------------------------------------------------------

static void on_poll(uv_poll_t *poll, int status, int events);

static void watch(struct listening *listening)
{
    int wrong = uv_poll_start(&listening->poll, UV_READABLE, on_poll);

    ASSERT(wrong == 0);
}

static void on_pause_over(uv_timer_t *timer)
{
    watch(timer->data);
}

// Without free descriptors, the socket would stay readable and the loop would spin.
static void pause_accepting(struct listening *listening, int error)
{
    log_write(LOG_ERROR, "cannot accept connections from other nodes; retrying", "reason=\"%s\"",
              strerror(error));
    uv_poll_stop(&listening->poll);
    uv_timer_start(&listening->pause, on_pause_over, PAUSE_MS, 0);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct listening *listening = poll->data;
    const struct listener *listener = listening->listener;

    (void)status;
    (void)events;
    for (int i = 0; i < ACCEPTED_PER_ITERATION && !uv_is_closing((uv_handle_t *)poll); i++) {
        int fd = accept4(listening->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0)
            listener->arrived(listener->context, fd);
        else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
            return pause_accepting(listening, errno);
        else if (errno == EAGAIN)
            return;
    }
}

static struct listening *listening_new(struct listener *listener, int fd)
{
    struct listening *listening = memory_zalloc(sizeof *listening);

    *listening = (struct listening){.listener = listener, .handles = 2, .fd = fd};
    uv_timer_init(listener->again.loop, &listening->pause);
    int wrong = uv_poll_init(listener->again.loop, &listening->poll, fd);
    ASSERT(wrong == 0);
    listening->pause.data = listening->poll.data = listening;
    watch(listening);
    return listening;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct listening *listening = handle->data;

    if (--listening->handles == 0)
        free(listening);
}

static void listening_close(struct listening *listening)
{
    if (listening == NULL)
        return;
    uv_close((uv_handle_t *)&listening->poll, on_handle_closed);
    uv_close((uv_handle_t *)&listening->pause, on_handle_closed);
    close(listening->fd);
}

// ---- Following the name ------------------------------------------------------------------------

static bool has_only_ipv6(const struct lookup_result *result)
{
    for (size_t i = 0; i < result->count; i++) {
        if (result->addresses[i].any.sa_family != AF_INET6)
            return false;
    }
    return true;
}

static void open_ipv6(struct listener *listener)
{
    const union ip_address every = {.v6 = {.sin6_family = AF_INET6}};
    int fd = address_listen(&every, true, &listener->port);
    char quoted[LOG_QUOTED_MAX];

    if (fd >= 0) {
        listener->ipv6 = listening_new(listener, fd);
        log_write(LOG_INFO, "the peer port is open for IPv6", "host=%s port=%u", listener->host,
                  listener->port);
    } else if (!listener->ipv6_failed) {
        log_write(LOG_ERROR, "cannot open the peer port for IPv6; retrying",
                  "host=%s port=%u reason=%s", listener->host, listener->port,
                  log_quote(quoted, failure_of_listening(errno)));
    }
    listener->ipv6_failed = fd < 0;
}

static void close_ipv6(struct listener *listener)
{
    listening_close(listener->ipv6);
    listener->ipv6 = NULL;
    log_write(LOG_INFO, "the peer port is closed for IPv6", "host=%s port=%u", listener->host,
              listener->port);
}

static void look_up(uv_timer_t *again);

static void on_resolved(void *context, const struct lookup_result *result)
{
    struct listener *listener = context;
    bool resolved = result->problem == NULL;

    listener->lookup = NULL;
    uv_timer_start(&listener->again, look_up, resolved ? RESOLVED_AGAIN_MS : UNRESOLVED_AGAIN_MS,
                   0);
    if (!resolved || has_only_ipv6(result) == (listener->ipv6 != NULL))
        return;
    if (listener->ipv6 == NULL)
        open_ipv6(listener);
    else
        close_ipv6(listener);
}

static void look_up(uv_timer_t *again)
{
    struct listener *listener = again->data;

    listener->lookup = lookup_start(again->loop, listener->host, on_resolved, listener);
}

// ---- Opening and closing -----------------------------------------------------------------------

enum error listener_open(struct listener *listener, uv_loop_t *loop,
                         const struct peer_address *address, void (*arrived)(void *context, int fd),
                         void *context, struct failure *failure)
{
    struct lookup_result own;
    bool is_name = !lookup_literal(address->host, &own) && strcmp(address->host, "localhost") != 0;

    if (own.problem != NULL)
        lookup_now(is_name ? "0.0.0.0" : address->host, &own);
    if (own.problem != NULL)
        return failure_set(failure, ERROR_IO, "cannot listen for other nodes on %s port %u: %s",
                           address->host, address->port, own.problem);
    *listener = (struct listener){.port = address->port, .arrived = arrived, .context = context};
    int fd = address_listen(&own.addresses[0], false, &listener->port);
    int error = errno;
    if (fd < 0)
        return failure_set(failure, ERROR_IO, "cannot listen for other nodes on %s port %u: %s%s",
                           address->host, address->port, failure_of_listening(error),
                           error == EADDRINUSE ? " (that of --listen is for clients alone)" : "");
    snprintf(listener->host, sizeof listener->host, "%s", address->host);
    uv_timer_init(loop, &listener->again);
    listener->again.data = listener;
    listener->first = listening_new(listener, fd);
    if (is_name)
        look_up(&listener->again);
    return ERROR_OK;
}

void listener_close(struct listener *listener)
{
    lookup_cancel(listener->lookup);
    uv_close((uv_handle_t *)&listener->again, NULL);
    listening_close(listener->first);
    listening_close(listener->ipv6);
}
