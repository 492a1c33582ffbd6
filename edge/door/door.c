// SPDX-License-Identifier: Apache-2.0
// Each iteration of the loop does a bounded amount of each kind of work. Hangups come first,
// because they free locks, then accepts, then the door's connections (door_connections.h).
#include "edge/door/door.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "edge/clients/admission.h"
#include "edge/door/listener.h"
#include "edge/door/door_connections.h"
#include "edge/door/handshaker.h"

enum {
    ACCEPT_BURST = 64,
    EXHAUSTED_PAUSE_MS = 100,  // when the process has no file descriptors left
    EXHAUSTED_QUIET_MS = 1000, // time without that error before it is logged again
    KEEPALIVE_IDLE_S = 60,
    TICK_MOST_MS = 1000,
    CLOSE_GRACE_MS = 1000, // for clients that have not reached their protocol
    RECHECK_MS = 10,       // between checks whether a pause or a grace period is over
};

enum { POLL_WAKE, POLL_HANGUPS, POLL_CONNECTIONS, POLL_LISTENER };

enum port { ANY_CLIENT, TLS_ONLY, PORTS };

enum door_state { OPEN, CLOSING, STOPPING };

struct door {
    struct door_settings settings;
    struct frontend *frontend;
    struct listener listeners[PORTS]; // one without sockets is not in use
    struct door_log log;
    struct door_connections *connections;
    struct handshaker **handshakers; // `settings.handshakers` of them
    unsigned passed;                 // counts handshakes, for round robin
    struct busy_timer *timer;
    pthread_t thread;
    atomic_int state; // enum door_state
    int wake;         // eventfd, written after `state` changes
    sem_t closed;     // posted after the thread's last call of a protocol
    uint64_t paused_until_ns;
};

// ---- Accepting ---------------------------------------------------------------------------------

static void set_option(int fd, int level, int option, int value)
{
    setsockopt(fd, level, option, &value, sizeof value);
}

static void tune(int fd)
{
    set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_IDLE_S);
    set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, CONNECTION_TIMEOUT_MS);
    // The kernel would buffer 4 MB of unread bytes, which the budget cannot count (budget.h).
    set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, BUDGET_SMALL_BYTES);
}

// The process is out of descriptors or memory, so wait for other connections to close. Logs once
// per series of failures.
static void pause_accepting(struct door *door)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (now_ns > door->paused_until_ns + EXHAUSTED_QUIET_MS * NS_PER_MS)
        log_write(LOG_WARNING, "cannot accept connections", "reason=%s", strerrorname_np(errno));
    door->paused_until_ns = now_ns + EXHAUSTED_PAUSE_MS * NS_PER_MS;
}

static bool accept_one(struct door *door, enum port port, int listen_fd)
{
    struct client_address address = {0};
    socklen_t length = sizeof address.v6;

    int fd = accept4(listen_fd, &address.any, &length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
            pause_accepting(door);
        return errno == ECONNABORTED || errno == EINTR;
    }
    tune(fd);
    enum error refusal = admission_enter(door->frontend->admission, &address.any);
    door_connections_add(door->connections, (struct transport){.fd = fd, .address = address},
                         refusal, port == TLS_ONLY);
    return true;
}

static void pass_to_handshaker(void *context, struct transport transport)
{
    struct door *door = context;

    handshaker_add(door->handshakers[door->passed++ % door->settings.handshakers], transport);
}

static void accept_some(struct door *door, enum port port, int listen_fd, int most)
{
    for (int i = 0; i < most && accept_one(door, port, listen_fd); i++)
        continue;
}

// ---- The thread --------------------------------------------------------------------------------

// Runs one iteration: waits up to `most_ms` for work, then does a bounded part of it.
static void iterate(struct door *door, int most_ms)
{
    struct pollfd polled[POLL_LISTENER + PORTS * LISTENER_SOCKETS_MAX] = {
        [POLL_WAKE] = {.fd = door->wake, .events = POLLIN},
        [POLL_HANGUPS] = {.fd = hangups_fd(door->frontend->hangups), .events = POLLIN},
        [POLL_CONNECTIONS] = {.fd = door_connections_fd(door->connections), .events = POLLIN}};
    bool paused = clock_monotonic_ns() < door->paused_until_ns;
    size_t count = POLL_LISTENER, tls_only = count + door->listeners[ANY_CLIENT].count;
    eventfd_t ignored;

    for (enum port port = 0; port < PORTS && !paused; port++) {
        for (size_t i = 0; i < door->listeners[port].count; i++)
            polled[count++] = (struct pollfd){.fd = door->listeners[port].fds[i], .events = POLLIN};
    }
    if (paused && most_ms > RECHECK_MS)
        most_ms = RECHECK_MS;
    busy_timer_end(door->timer);
    poll(polled, count, door_connections_wait_ms(door->connections, most_ms));
    busy_timer_begin(door->timer);
    if (polled[POLL_WAKE].revents != 0)
        eventfd_read(door->wake, &ignored);
    if (polled[POLL_HANGUPS].revents != 0)
        hangups_poll(door->frontend->hangups);
    for (size_t i = POLL_LISTENER; i < count; i++) {
        if (polled[i].revents != 0)
            accept_some(door, i < tls_only ? ANY_CLIENT : TLS_ONLY, polled[i].fd, ACCEPT_BURST);
    }
    door_connections_serve(door->connections);
}

// Returns the milliseconds until the next tick is due.
static int tick(struct door *door)
{
    int next_ms = TICK_MOST_MS;

    if (door->settings.tls != NULL)
        atomic_store(&door->frontend->certificate_end_s, tls_context_end_s(door->settings.tls));
    for (size_t i = 0; i < door->settings.protocol_count; i++) {
        const struct protocol *protocol = &door->settings.protocols[i];
        int wanted_ms = protocol->tick != NULL ? protocol->tick(protocol->context) : next_ms;
        if (wanted_ms < next_ms)
            next_ms = wanted_ms;
    }
    return next_ms;
}

static void serve(struct door *door)
{
    uint64_t tick_ns = 0;

    while (atomic_load(&door->state) == OPEN) {
        uint64_t now_ns = clock_monotonic_ns();
        if (now_ns >= tick_ns)
            tick_ns = now_ns + (uint64_t)tick(door) * NS_PER_MS;
        iterate(door, (int)((tick_ns - now_ns) / NS_PER_MS) + 1);
    }
}

// Accepts and serves every client that has already connected. Closing a socket with an unread
// request would reset the connection, and a proxy does not retry a POST after that.
static void accept_remaining(struct door *door)
{
    uint64_t until_ns = clock_monotonic_ns() + CLOSE_GRACE_MS * NS_PER_MS;

    for (enum port port = 0; port < PORTS; port++) {
        struct listener *listener = &door->listeners[port];
        for (size_t i = 0; i < listener->count; i++)
            accept_some(door, port, listener->fds[i], SOMAXCONN);
        listener_release(listener);
    }
    door_connections_hurry(door->connections);
    door_connections_serve(door->connections);
    while (!door_connections_are_settled(door->connections) && clock_monotonic_ns() < until_ns)
        iterate(door, RECHECK_MS);
    door_connections_shut(door->connections);
    for (uint32_t i = 0; i < door->settings.handshakers; i++)
        handshaker_hurry(door->handshakers[i], until_ns);
    for (uint32_t i = 0; i < door->settings.handshakers; i++)
        handshaker_stop(door->handshakers[i]);
}

static void *run(void *argument)
{
    struct door *door = argument;

    serve(door);
    accept_remaining(door);
    sem_post(&door->closed);
    while (atomic_load(&door->state) == CLOSING)
        iterate(door, TICK_MOST_MS);
    busy_timer_end(door->timer);
    return NULL;
}

// ---- Start and stop ----------------------------------------------------------------------------

static void start_handshakers(struct door *door)
{
    struct door_settings *settings = &door->settings;

    if (settings->tls == NULL) {
        settings->handshakers = 0;
        return;
    }
    ASSERT(settings->handshakers > 0);
    door->handshakers = memory_zalloc(settings->handshakers * sizeof(struct handshaker *));
    for (uint32_t i = 0; i < settings->handshakers; i++)
        door->handshakers[i] = handshaker_start(settings, door->frontend, &door->log);
}

static enum error take_or_bind(const char *listen, struct listener *bound, struct listener *into,
                               struct failure *failure)
{
    if (bound == NULL || bound->count == 0)
        return listener_bind(listen, into, failure);
    *into = *bound;
    bound->count = 0;
    return ERROR_OK;
}

enum error door_start(const struct door_settings *settings, struct frontend *frontend,
                      struct door **door, struct failure *failure)
{
    struct door *made = memory_zalloc(sizeof *made);
    struct listener *listeners = made->listeners;

    ASSERT(settings->tls_listen == NULL || settings->tls != NULL);
    enum error error =
        take_or_bind(settings->listen, settings->bound, &listeners[ANY_CLIENT], failure);
    if (error == ERROR_OK && settings->tls_listen != NULL)
        error =
            take_or_bind(settings->tls_listen, settings->tls_bound, &listeners[TLS_ONLY], failure);
    if (error != ERROR_OK) {
        listener_release(&listeners[ANY_CLIENT]);
        free(made);
        return error;
    }
    made->settings = *settings;
    made->frontend = frontend;
    made->connections =
        door_connections_new(&made->settings, frontend, &made->log, pass_to_handshaker, made);
    start_handshakers(made);
    made->timer = busy_timers_join(&frontend->busy_timers);
    made->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(made->wake >= 0);
    sem_init(&made->closed, 0, 0);
    ASSERT(pthread_create(&made->thread, NULL, run, made) == 0);
    pthread_setname_np(made->thread, "door");
    *door = made;
    return ERROR_OK;
}

uint16_t door_port(const struct door *door)
{
    return door->listeners[ANY_CLIENT].port;
}

uint16_t door_tls_port(const struct door *door)
{
    return door->listeners[TLS_ONLY].port;
}

static void enter_state(struct door *door, enum door_state state)
{
    atomic_store(&door->state, state);
    eventfd_write(door->wake, 1);
}

void door_close(struct door *door)
{
    if (door == NULL)
        return;
    enter_state(door, CLOSING);
    while (sem_wait(&door->closed) != 0)
        continue;
}

void door_stop(struct door *door)
{
    if (door == NULL)
        return;
    enter_state(door, STOPPING);
    pthread_join(door->thread, NULL);
    door_connections_free(door->connections);
    free(door->handshakers);
    sem_destroy(&door->closed);
    close(door->wake);
    free(door);
}
