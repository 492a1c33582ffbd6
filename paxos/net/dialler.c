// SPDX-License-Identifier: Apache-2.0
// An attempt dials each candidate once, and the first connection wins. `advance` makes all
// decisions, after each event and at each tick.
#include "paxos/net/dialler.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/memory.h"
#include "base/random.h"

enum {
    BACKOFF_FIRST_MS = 20,
    BACKOFF_LAST_MS = 1000,
    TICK_MS = 25,
    CONNECT_MS = 1000,
    LOOKUP_MS = 5000,       // a lookup that takes longer is reported as a failure
    LOOKUP_LEAD_MS = 25,    // head start of a lookup over the addresses that are known
    SOCKET_LEAD_MS = 100,   // head start of an address over the next one
    MISSED_LEAD_MS = 500,   // the same, if the next one has missed: it may be near, and wrong
    STALLED_CHECK_MS = 250, // interval of the checks for a stalled connection
};

static void advance(struct dialler *dialler);

static uint64_t now(const struct dialler *dialler)
{
    return uv_now(dialler->timer.loop);
}

// ---- Sockets -----------------------------------------------------------------------------------

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle);
}

// Stops polling the socket, and returns its descriptor.
static int detach_fd(struct dialler_socket *socket)
{
    uv_close((uv_handle_t *)socket->poll, on_poll_closed);
    socket->poll = NULL;
    return socket->fd;
}

static void stop(struct dialler *dialler)
{
    uv_timer_stop(&dialler->timer);
    dialler->state = DIALLER_IDLE;
    for (size_t i = 0; i < DIALLER_SOCKETS; i++) {
        if (dialler->sockets[i].poll != NULL)
            close(detach_fd(&dialler->sockets[i]));
    }
}

// The failure of a guess is not reported, because the operator has nothing to correct there.
static void note_error(struct dialler *dialler, const union ip_address *address, int error)
{
    const struct candidate *candidate = candidates_find(&dialler->candidates, address);
    union ip_address target = address_with_port(address, dialler->address->port);

    if (candidate == NULL || !candidate->is_named)
        return;
    dialler->error = error;
    address_text(&target.any, dialler->resolved);
}

static void give_up(struct dialler_socket *socket, int error)
{
    close(detach_fd(socket));
    note_error(socket->dialler, &socket->address, error);
}

static void on_stalled_check(uv_timer_t *timer)
{
    struct dialler *dialler = timer->data;

    if (now(dialler) < dialler->since_ms + dialler->extra_ms +
                           candidates_patience_ms(&dialler->candidates, &dialler->reached))
        return;
    uv_timer_stop(timer);
    dialler->events->stalled(dialler->context);
}

// The connection counts as a miss until it is confirmed.
static void succeed(struct dialler_socket *socket)
{
    struct dialler *dialler = socket->dialler;
    struct candidate *candidate = candidates_find(&dialler->candidates, &socket->address);
    int fd = detach_fd(socket);

    stop(dialler);
    candidate->is_news = false;
    candidate->misses++;
    candidate->missed_ms = dialler->since_ms = now(dialler);
    dialler->reached = candidate->address;
    dialler->extra_ms = address_timeout_ms(fd, 0);
    dialler->is_guess = !candidate->is_named;
    address_of_peer(fd, dialler->resolved);
    if (dialler->events->stalled != NULL && !dialler->is_literal)
        uv_timer_start(&dialler->timer, on_stalled_check, STALLED_CHECK_MS, STALLED_CHECK_MS);
    dialler->events->connected(dialler->context, fd);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct dialler_socket *socket = poll->data;
    int error = 0;
    socklen_t length = sizeof error;

    (void)status;
    (void)events;
    if (getsockopt(socket->fd, SOL_SOCKET, SO_ERROR, &error, &length) != 0)
        error = errno;
    if (error == 0 && address_is_own(socket->fd))
        error = ECONNREFUSED;
    if (error == 0) {
        succeed(socket);
        return;
    }
    give_up(socket, error);
    advance(socket->dialler);
}

static void dial(struct dialler_socket *socket, struct candidate *candidate)
{
    struct dialler *dialler = socket->dialler;

    candidate->tried = dialler->has_dialled = true;
    candidate->is_news = false;
    socket->fd = address_connect(&candidate->address, dialler->address->port);
    note_error(dialler, &candidate->address, socket->fd < 0 ? errno : ETIMEDOUT);
    if (socket->fd < 0)
        return;
    socket->address = candidate->address;
    socket->since_ms = now(dialler);
    socket->poll = memory_zalloc(sizeof *socket->poll);
    int wrong = uv_poll_init(dialler->timer.loop, socket->poll, socket->fd);
    ASSERT(wrong == 0);
    socket->poll->data = socket;
    wrong = uv_poll_start(socket->poll, UV_WRITABLE, on_poll);
    ASSERT(wrong == 0);
}

// Closes the sockets that have timed out, or whose address is no longer a candidate.
static void prune(struct dialler *dialler)
{
    for (size_t i = 0; i < DIALLER_SOCKETS; i++) {
        struct dialler_socket *socket = &dialler->sockets[i];
        if (socket->poll != NULL &&
            (now(dialler) >= socket->since_ms + CONNECT_MS ||
             candidates_find(&dialler->candidates, &socket->address) == NULL))
            give_up(socket, ETIMEDOUT);
    }
}

// ---- An attempt --------------------------------------------------------------------------------

static void fail(struct dialler *dialler, const char *why)
{
    dialler_retry(dialler);
    dialler->events->failed(dialler->context, why);
}

static const char *reason(const struct dialler *dialler)
{
    if (dialler->error != 0)
        return strerror(dialler->error);
    return dialler->problem != NULL ? dialler->problem : "the lookup of its name takes too long";
}

// Dials the candidates whose turn has come. Returns false if no socket and no candidate is left.
static bool dial_due(struct dialler *dialler)
{
    struct dialler_socket *first = &dialler->sockets[0], *second = &dialler->sockets[1];

    while (first->poll == NULL || second->poll == NULL) {
        const struct dialler_socket *busy = first->poll != NULL    ? first
                                            : second->poll != NULL ? second
                                                                   : NULL;
        bool source_only =
            busy != NULL && !candidates_find(&dialler->candidates, &busy->address)->is_source;
        struct candidate *next = candidates_next(&dialler->candidates, source_only, now(dialler));
        if (next == NULL)
            return busy != NULL;
        if (busy != NULL &&
            now(dialler) < busy->since_ms + (next->misses > 0 ? MISSED_LEAD_MS : SOCKET_LEAD_MS))
            break;
        dial(busy == first ? second : first, next);
    }
    return true;
}

static void advance(struct dialler *dialler)
{
    prune(dialler);
    if (dialler->lookup != NULL && now(dialler) < dialler->lookup_ms + LOOKUP_LEAD_MS)
        return;
    if (dial_due(dialler))
        return;
    if (dialler->lookup == NULL || dialler->error != 0 ||
        now(dialler) >= dialler->lookup_ms + LOOKUP_MS)
        fail(dialler, reason(dialler));
    else if (dialler->has_dialled) // only guesses have failed
        dialler_retry(dialler);
}

// After a failure the old addresses stay, because the name service may be down while the node is
// up.
static void on_resolved(void *context, const struct lookup_result *result)
{
    struct dialler *dialler = context;

    dialler->lookup = NULL;
    dialler->problem = result->problem;
    bool has_new = result->problem == NULL && candidates_set_named(&dialler->candidates, result);
    if (dialler->state == DIALLER_DIALLING)
        advance(dialler);
    else if (has_new)
        dialler_hurry(dialler);
}

static void follow_host(struct dialler *dialler)
{
    struct lookup_result result;

    if (strcmp(dialler->host, dialler->address->host) == 0)
        return;
    snprintf(dialler->host, sizeof dialler->host, "%s", dialler->address->host);
    lookup_cancel(dialler->lookup);
    dialler->lookup = NULL;
    candidates_outdate(&dialler->candidates);
    dialler->is_literal = lookup_literal(dialler->host, &result);
    if (!dialler->is_literal)
        return;
    dialler->candidates.count = 0;
    candidates_set_named(&dialler->candidates, &result);
}

static void on_tick(uv_timer_t *timer)
{
    advance(timer->data);
}

static void on_time(uv_timer_t *timer)
{
    struct dialler *dialler = timer->data;

    if (dialler->address->port == 0) {
        dialler->candidates.count = 0;
        dialler->host[0] = '\0';
        fail(dialler, "its address is not known");
        return;
    }
    follow_host(dialler);
    dialler->state = DIALLER_DIALLING;
    dialler->since_ms = now(dialler);
    dialler->problem = NULL;
    dialler->error = 0;
    dialler->has_dialled = false;
    candidates_begin_attempt(&dialler->candidates);
    if (!dialler->is_literal && dialler->lookup == NULL) {
        dialler->lookup = lookup_start(timer->loop, dialler->host, on_resolved, dialler);
        dialler->lookup_ms = now(dialler);
    }
    uv_timer_start(timer, on_tick, TICK_MS, TICK_MS);
    advance(dialler);
}

// ---- Starting and stopping ---------------------------------------------------------------------

void dialler_init(struct dialler *dialler, uv_loop_t *loop, const struct peer_address *address,
                  const struct dialler_events *events, void *context)
{
    *dialler = (struct dialler){.address = address,
                                .events = events,
                                .context = context,
                                .state = DIALLER_IDLE,
                                .backoff_ms = BACKOFF_FIRST_MS};
    for (size_t i = 0; i < DIALLER_SOCKETS; i++)
        dialler->sockets[i].dialler = dialler;
    uv_timer_init(loop, &dialler->timer);
    dialler->timer.data = dialler;
}

void dialler_wait(struct dialler *dialler, uint64_t delay_ms)
{
    stop(dialler);
    dialler->state = DIALLER_WAITING;
    uv_timer_start(&dialler->timer, on_time,
                   candidates_news(&dialler->candidates) != NULL ? 0 : delay_ms, 0);
}

void dialler_start(struct dialler *dialler)
{
    dialler->backoff_ms = BACKOFF_FIRST_MS;
    dialler_wait(dialler, 0);
}

void dialler_retry(struct dialler *dialler)
{
    uint64_t half = dialler->backoff_ms / 2;

    dialler_wait(dialler, half + random_u64() % (half + 1));
    dialler->backoff_ms *= 2;
    if (dialler->backoff_ms > BACKOFF_LAST_MS)
        dialler->backoff_ms = BACKOFF_LAST_MS;
}

void dialler_hurry(struct dialler *dialler)
{
    if (dialler->state == DIALLER_WAITING)
        dialler_wait(dialler, 0);
}

void dialler_suggest(struct dialler *dialler, const union ip_address *source)
{
    if (!dialler->is_literal || strcmp(dialler->host, dialler->address->host) != 0)
        candidates_set_source(&dialler->candidates, source);
    prune(dialler);
    dialler_hurry(dialler);
}

void dialler_confirm(struct dialler *dialler)
{
    struct candidate *candidate = candidates_find(&dialler->candidates, &dialler->reached);

    stop(dialler);
    if (candidate != NULL)
        candidate->missed_ms = candidate->misses = 0;
}

static void on_closed(uv_handle_t *timer)
{
    struct dialler *dialler = timer->data;

    dialler->events->closed(dialler->context);
}

void dialler_close(struct dialler *dialler)
{
    stop(dialler);
    lookup_cancel(dialler->lookup);
    dialler->lookup = NULL;
    uv_close((uv_handle_t *)&dialler->timer, on_closed);
}
