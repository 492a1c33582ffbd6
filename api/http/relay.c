// SPDX-License-Identifier: Apache-2.0
// The sockets stay in the worker's epoll set, so a request that meets no full buffer changes
// nothing there.
#include "api/http/relay.h"

#include <stdlib.h>
#include <sys/queue.h>
#include <unistd.h>

#include "api/http/tunnel.h"
#include "base/clock.h"
#include "base/memory.h"
#include "edge/clients/budget.h"
#include "edge/protocol.h"

struct relay {
    struct relays *relays;
    struct transport transport;
    struct tunnel tunnel;
    struct worker_socket ends[TUNNEL_ENDS];
    bool *input;
    bool released;
    uint64_t deadline_ns;    // once it is released
    TAILQ_ENTRY(relay) link; // in `leaving`, once it is released
};

struct relays {
    struct worker *worker;
    struct admission *admission;
    TAILQ_HEAD(, relay) leaving; // by deadline
    uint8_t scratch[TUNNEL_SCRATCH_BYTES];
};

// Any progress restarts the timeout.
static void set_deadline(struct relay *relay)
{
    if (relay->tunnel.over) {
        relay->deadline_ns = 0;
        TAILQ_INSERT_HEAD(&relay->relays->leaving, relay, link);
    } else {
        relay->deadline_ns = clock_monotonic_ns() + CONNECTION_TIMEOUT_MS * NS_PER_MS;
        TAILQ_INSERT_TAIL(&relay->relays->leaving, relay, link);
    }
}

// If epoll refuses a socket, both sides see the connection end.
static void watch(struct relay *relay)
{
    struct worker *worker = relay->relays->worker;
    struct tunnel *tunnel = &relay->tunnel;
    bool watched = true;

    for (enum tunnel_end end = 0; end < TUNNEL_ENDS; end++)
        watched &= worker_watch(worker, &relay->ends[end], tunnel_waits_for(tunnel, end));
    for (enum tunnel_end end = 0; end < TUNNEL_ENDS && !watched; end++) {
        tunnel->over = true;
        worker_watch(worker, &relay->ends[end], 0);
        shutdown(tunnel->fd[end], SHUT_RDWR);
    }
}

static void carry(struct relay *relay, enum tunnel_end end, uint32_t events)
{
    tunnel_carry(&relay->tunnel, end, events, relay->relays->scratch);
    watch(relay);
    if (!relay->released)
        return;
    TAILQ_REMOVE(&relay->relays->leaving, relay, link);
    set_deadline(relay);
}

static void wire_ready(struct worker_socket *socket, uint32_t events)
{
    struct relay *relay = CONTAINER_OF(socket, struct relay, ends[TUNNEL_WIRE]);

    *relay->input = true;
    carry(relay, TUNNEL_WIRE, events);
}

static void inner_ready(struct worker_socket *socket, uint32_t events)
{
    carry(CONTAINER_OF(socket, struct relay, ends[TUNNEL_INNER]), TUNNEL_INNER, events);
}

// Like the client's own socket (edge/door/door.c), the pair buffers only a few unread bytes.
struct relay *relay_open(struct relays *relays, struct transport transport, bool *input, int *fd)
{
    int pair[2], bytes = BUDGET_SMALL_BYTES;

    if (!admission_take_pair(relays->admission))
        return NULL;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0) {
        admission_give_pair(relays->admission);
        return NULL;
    }
    for (int i = 0; i < 2; i++)
        setsockopt(pair[i], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    struct relay *relay = memory_alloc(sizeof *relay);
    *relay = (struct relay){
        .relays = relays,
        .input = input,
        .transport = transport,
        .tunnel = {.tls = transport.tls, .fd = {transport.fd, pair[0]}},
        .ends = {{.fd = transport.fd, .ready = wire_ready}, {.fd = pair[0], .ready = inner_ready}}};
    if (transport.early.length > 0)
        tunnel_pass_up(&relay->tunnel, transport.early.data, transport.early.length);
    buffer_deinit(&relay->transport.early);
    watch(relay);
    *fd = pair[1];
    return relay;
}

void relay_report_cut(struct relay *relay, atomic_bool *cut)
{
    relay->tunnel.cut = cut;
}

void relay_release(struct relay *relay)
{
    relay->tunnel.cut = NULL;
    relay->released = true;
    set_deadline(relay);
}

// Frees all but the transport.
static struct transport dismantle(struct relay *relay)
{
    struct transport transport = relay->transport;

    for (enum tunnel_end end = 0; end < TUNNEL_ENDS; end++)
        worker_watch(relay->relays->worker, &relay->ends[end], 0);
    tunnel_deinit(&relay->tunnel);
    close(relay->tunnel.fd[TUNNEL_INNER]);
    admission_give_pair(relay->relays->admission);
    free(relay);
    return transport;
}

uint64_t relay_received(const struct relay *relay)
{
    return relay->tunnel.received;
}

struct transport relay_dissolve(struct relay *relay, struct buffer *unsent)
{
    tunnel_take_down(&relay->tunnel, unsent, relay->relays->scratch);
    return dismantle(relay);
}

static void relay_free(struct relays *relays, struct relay *relay)
{
    TAILQ_REMOVE(&relays->leaving, relay, link);
    struct transport transport = dismantle(relay);
    admission_leave(relays->admission, &transport.address.any);
    transport_deinit(&transport);
}

// Frees the relays whose deadline is not after `now_ns`. Returns the first of the others.
static struct relay *expire(struct relays *relays, uint64_t now_ns)
{
    struct relay *relay = TAILQ_FIRST(&relays->leaving);

    while (relay != NULL && relay->deadline_ns <= now_ns) {
        struct relay *next = TAILQ_NEXT(relay, link);
        relay_free(relays, relay);
        relay = next;
    }
    return relay;
}

int relays_finish(struct relays *relays)
{
    if (!relays_are_leaving(relays))
        return WORKER_FOR_EVER;
    uint64_t now_ns = clock_monotonic_ns();
    const struct relay *first = expire(relays, now_ns);
    return first != NULL ? (int)((first->deadline_ns - now_ns) / NS_PER_MS) + 1 : WORKER_FOR_EVER;
}

bool relays_are_leaving(const struct relays *relays)
{
    return !TAILQ_EMPTY(&relays->leaving);
}

struct relays *relays_new(struct worker *worker, struct admission *admission)
{
    struct relays *relays = memory_zalloc(sizeof *relays);

    relays->worker = worker;
    relays->admission = admission;
    TAILQ_INIT(&relays->leaving);
    return relays;
}

void relays_free(struct relays *relays)
{
    expire(relays, UINT64_MAX);
    free(relays);
}
