// SPDX-License-Identifier: Apache-2.0
// One thread. A descriptor is armed for one event at a time, and only for what its visitor waits for, so who neither reads
// nor speaks costs nothing, and everybody moves one record before anybody moves a second. Handshakes have an epoll of their
// own: however many there are, what is carried waits for one of them at most.
#include "edge/tls_front.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/fifo.h"
#include "base/log.h"
#include "base/memory.h"
#include "edge/budget.h"
#include "edge/deadlines.h"
#include "edge/newcomers.h"
#include "edge/tunnel.h"

enum {
    FIRST_BYTE = 0x16,     // of a TLS connection; no request in clear begins with it
    BURST = 64,            // events in a turn
    HANDSHAKES = 1,        // likewise, since each takes half a millisecond or more
    HANDSHAKE_MS = 10000,  // at most
    UNFINISHED_MAX = 4000, // who have a deadline; above, the one that is nearest to it goes
    FILES_MS = 1000,       // between two looks at the files
    SETTLE_MS = 1000,
    STOP_GRACE_MS = 2000, // for clients that have not taken everything
    STOP_LOOK_MS = 10,
};

static const uint64_t ns_per_ms = 1000000;

enum phase {
    ARRIVING, // on its way from the acceptor's thread
    SHAKING,
    CARRIED,
    LEAVING, // the protocol has closed, the client has still to take what it said
    GONE,    // freed at the end of the turn, since other events may name it
};

struct visitor {
    struct deadline deadline; // while SHAKING or LEAVING
    enum phase phase;
    struct tunnel tunnel;
    struct end {
        struct visitor *visitor;
        uint32_t armed; // events that it waits for
    } ends[TUNNEL_ENDS];
    struct client_address address;
    char *subject; // of his certificate; owned; NULL: none
    struct visitor *next;
    struct visitor *previous;
};

enum state { SERVING, SETTLING, STOPPING };

struct tls_front {
    struct protocol behind;
    struct tls_context *context;
    uint64_t handshake_ms;
    struct admission *admission;
    struct turn *turn;
    pthread_t thread;
    int epoll;      // of all but those who are SHAKING
    int handshakes; // epoll of those
    int wake;
    atomic_int state;              // enum state
    atomic_uint_fast64_t until_ns; // when the state has lasted long enough; set before it
    sem_t shut;                    // nobody gets behind any more
    atomic_uint_fast64_t end_s;    // of the certificate
    // The thread's own:
    struct newcomers *newcomers; // NULL: shut
    int newcomers_ms;            // until they must be looked at; -1: there are none
    struct visitor *first;
    struct visitor *gone;
    struct deadlines deadlines;
    size_t shaking;
    size_t carried;    // CARRIED and LEAVING
    uint64_t files_ns; // when they are looked at again
    struct log_pace failures;
    uint8_t scratch[TLS_RECORD_MAX];
};

// ---- Who comes and goes ------------------------------------------------------------------------

static void enter_phase(struct tls_front *front, struct visitor *visitor, enum phase phase,
                        uint64_t patience_ms)
{
    front->shaking -= visitor->phase == SHAKING;
    front->carried -= visitor->phase == CARRIED || visitor->phase == LEAVING;
    front->shaking += phase == SHAKING;
    front->carried += phase == CARRIED || phase == LEAVING;
    visitor->phase = phase;
    deadlines_remove(&front->deadlines, &visitor->deadline);
    if (patience_ms == 0)
        return;
    visitor->deadline.at_ns = clock_monotonic_ns() + patience_ms * ns_per_ms;
    deadlines_add(&front->deadlines, &visitor->deadline);
}

static void enlist(struct tls_front *front, struct visitor *visitor)
{
    visitor->next = front->first;
    if (visitor->next != NULL)
        visitor->next->previous = visitor;
    front->first = visitor;
}

static int epoll_of(const struct tls_front *front, const struct visitor *visitor)
{
    return visitor->phase == SHAKING ? front->handshakes : front->epoll;
}

// The descriptors are somebody else's from now on, or closed.
static void forget(struct tls_front *front, struct visitor *visitor)
{
    for (int end = 0; end < TUNNEL_ENDS; end++) {
        if (visitor->tunnel.fd[end] >= 0)
            epoll_ctl(epoll_of(front, visitor), EPOLL_CTL_DEL, visitor->tunnel.fd[end], NULL);
    }
    if (visitor->next != NULL)
        visitor->next->previous = visitor->previous;
    if (visitor->previous != NULL)
        visitor->previous->next = visitor->next;
    else
        front->first = visitor->next;
    enter_phase(front, visitor, GONE, 0);
    tunnel_deinit(&visitor->tunnel);
    visitor->next = front->gone;
    front->gone = visitor;
}

// While a visitor is carried, the protocol counts it out.
static void dismiss(struct tls_front *front, struct visitor *visitor)
{
    int fd[TUNNEL_ENDS];

    memcpy(fd, visitor->tunnel.fd, sizeof fd);
    if (visitor->phase != CARRIED)
        admission_leave(front->admission, &visitor->address.any);
    forget(front, visitor);
    for (int end = 0; end < TUNNEL_ENDS; end++) {
        if (fd[end] >= 0)
            close(fd[end]);
    }
}

static void bury(struct tls_front *front)
{
    while (front->gone != NULL) {
        struct visitor *visitor = front->gone;
        front->gone = visitor->next;
        free(visitor->subject);
        free(visitor);
    }
}

// Starts to watch the descriptor for reading. Returns false, with errno, if the kernel is out of
// memory or at fs.epoll.max_user_watches; the caller then closes the connection, and the node
// continues. No test: it needs a kernel at that limit.
static bool enrol(struct tls_front *front, struct visitor *visitor, enum tunnel_end end)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = &visitor->ends[end]};

    visitor->ends[end].armed = EPOLLIN;
    return epoll_ctl(epoll_of(front, visitor), EPOLL_CTL_ADD, visitor->tunnel.fd[end], &event) == 0;
}

// Begins or ends the handshake. As enrol.
static bool change_epoll(struct tls_front *front, struct visitor *visitor, enum phase phase,
                         uint64_t patience_ms)
{
    epoll_ctl(epoll_of(front, visitor), EPOLL_CTL_DEL, visitor->tunnel.fd[TUNNEL_WIRE], NULL);
    enter_phase(front, visitor, phase, patience_ms);
    return enrol(front, visitor, TUNNEL_WIRE);
}

static void watch(struct tls_front *front, struct visitor *visitor, enum tunnel_end end,
                  uint32_t events)
{
    struct epoll_event event = {.events = events | EPOLLONESHOT, .data.ptr = &visitor->ends[end]};

    if ((events & ~visitor->ends[end].armed) == 0)
        return;
    visitor->ends[end].armed = events;
    epoll_ctl(epoll_of(front, visitor), EPOLL_CTL_MOD, visitor->tunnel.fd[end], &event);
}

// ---- Handshake ---------------------------------------------------------------------------------

static void log_failure(struct tls_front *front, const struct visitor *visitor, const char *reason)
{
    char host[INET6_ADDRSTRLEN], quoted[LOG_QUOTED_MAX];
    uint64_t others;

    if (!log_pace_allows(&front->failures, 1, &others))
        return;
    client_address_write(&visitor->address, host);
    log_write(LOG_INFO, "a client failed to connect with TLS",
              "address=%s reason=%s others=%" PRIu64, host, log_quote(quoted, reason), others);
}

// The protocol gets a socket that takes as little of what nobody reads as the client's own (acceptor.c).
static bool open_pair(int pair[2])
{
    int bytes = BUDGET_SMALL_BYTES;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return false;
    for (int i = 0; i < 2; i++)
        setsockopt(pair[i], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    return true;
}

static void let_in(struct tls_front *front, struct visitor *visitor)
{
    struct client_address address = visitor->address;
    int pair[2];

    if (front->newcomers == NULL || !open_pair(pair)) {
        log_failure(front, visitor,
                    front->newcomers == NULL ? "the node stops" : strerrorname_np(errno));
        dismiss(front, visitor);
        return;
    }
    visitor->tunnel.fd[TUNNEL_INNER] = pair[0];
    if (!change_epoll(front, visitor, CARRIED, 0) || !enrol(front, visitor, TUNNEL_INNER)) {
        log_failure(front, visitor, strerrorname_np(errno));
        close(pair[1]);
        enter_phase(front, visitor, LEAVING, 0); // the protocol has not heard of him
        dismiss(front, visitor);
        return;
    }
    address.wire = visitor->tunnel.fd[TUNNEL_WIRE];
    address.subject = visitor->subject = tls_subject(visitor->tunnel.tls);
    newcomers_add(front->newcomers, pair[1], &address.any, sizeof address);
}

static void shake(struct tls_front *front, struct visitor *visitor)
{
    if (visitor->tunnel.tls == NULL)
        visitor->tunnel.tls = tls_new(front->context, visitor->tunnel.fd[TUNNEL_WIRE], NULL);
    switch (tls_handshake(visitor->tunnel.tls)) {
    case TLS_DONE:
        let_in(front, visitor);
        return;
    case TLS_WANTS_READ:
        watch(front, visitor, TUNNEL_WIRE, EPOLLIN);
        return;
    case TLS_WANTS_WRITE:
        watch(front, visitor, TUNNEL_WIRE, EPOLLOUT);
        return;
    case TLS_FAILED:
        if (errno == EPROTO)
            log_failure(front, visitor, tls_problem(visitor->tunnel.tls));
        dismiss(front, visitor);
        return;
    }
}

// ---- The turn ----------------------------------------------------------------------------------

static void carry(struct tls_front *front, struct visitor *visitor, enum tunnel_end end,
                  uint32_t events)
{
    struct tunnel *tunnel = &visitor->tunnel;

    tunnel_carry(tunnel, end, events, front->scratch);
    if (tunnel->over) {
        dismiss(front, visitor);
        return;
    }
    if (tunnel->down_ended) {
        if (visitor->phase == CARRIED)
            admission_keep(front->admission, &visitor->address.any);
        enter_phase(front, visitor, LEAVING, CONNECTION_PATIENCE_MS);
    }
    for (enum tunnel_end each = 0; each < TUNNEL_ENDS; each++)
        watch(front, visitor, each, tunnel_waits_for(tunnel, each));
}

static void take_event(struct tls_front *front, const struct epoll_event *event)
{
    struct end *end = event->data.ptr;
    struct visitor *visitor = end->visitor;

    end->armed = 0;
    switch (visitor->phase) {
    case ARRIVING:
        enlist(front, visitor);
        if (!change_epoll(front, visitor, SHAKING, front->handshake_ms))
            dismiss(front, visitor);
        return;
    case SHAKING:
        shake(front, visitor);
        return;
    case CARRIED:
    case LEAVING:
        carry(front, visitor, (enum tunnel_end)(end - visitor->ends), event->events);
        return;
    case GONE:
        return;
    }
}

static void give_up(struct tls_front *front, struct visitor *visitor)
{
    if (visitor->phase == SHAKING)
        log_failure(front, visitor, "the handshake took too long");
    dismiss(front, visitor);
}

static void look_at_deadlines(struct tls_front *front, uint64_t now_ns)
{
    struct deadline *first;

    while ((first = deadlines_first(&front->deadlines)) != NULL &&
           (first->at_ns <= now_ns || front->deadlines.count > UNFINISHED_MAX))
        give_up(front, CONTAINER_OF(first, struct visitor, deadline));
}

static void look_at_files(struct tls_front *front, uint64_t now_ns)
{
    if (now_ns < front->files_ns)
        return;
    tls_context_refresh(front->context);
    atomic_store(&front->end_s, tls_context_end_s(front->context));
    front->files_ns = now_ns + FILES_MS * ns_per_ms;
}

// From now on the protocol is left alone, but for the connections that it has.
static void shut(struct tls_front *front)
{
    struct visitor *next;

    newcomers_free(front->newcomers);
    front->newcomers = NULL;
    front->newcomers_ms = -1;
    for (struct visitor *visitor = front->first; visitor != NULL; visitor = next) {
        next = visitor->next;
        if (visitor->phase == SHAKING)
            dismiss(front, visitor);
    }
    sem_post(&front->shut);
}

static void wait_for_work(struct tls_front *front)
{
    struct pollfd polled[4] = {{.fd = front->epoll, .events = POLLIN},
                               {.fd = front->wake, .events = POLLIN},
                               {.fd = -1, .events = POLLIN},
                               {.fd = front->handshakes, .events = POLLIN}};
    int timeout_ms = atomic_load(&front->state) == SERVING ? FILES_MS : STOP_LOOK_MS;
    eventfd_t ignored;

    if (front->newcomers != NULL)
        polled[2].fd = newcomers_fd(front->newcomers);
    if (front->newcomers_ms >= 0 && front->newcomers_ms < timeout_ms)
        timeout_ms = front->newcomers_ms;
    turn_end(front->turn);
    int ready = poll(polled, 4, timeout_ms);
    turn_begin(front->turn);
    if (ready > 0 && polled[1].revents != 0)
        eventfd_read(front->wake, &ignored);
}

// Returns whether there were less.
static bool take_events(struct tls_front *front, int epoll, int most)
{
    struct epoll_event events[BURST];
    int count = epoll_wait(epoll, events, most, 0);

    for (int i = 0; i < count; i++)
        take_event(front, &events[i]);
    return count < most;
}

// Returns whether everybody who had something to say was heard.
static bool take_turn(struct tls_front *front)
{
    bool heard = take_events(front, front->epoll, BURST);

    heard = take_events(front, front->handshakes, HANDSHAKES) && heard;
    uint64_t now_ns = clock_monotonic_ns();
    look_at_deadlines(front, now_ns);
    look_at_files(front, now_ns);
    bury(front);
    if (front->newcomers != NULL)
        front->newcomers_ms = newcomers_look(front->newcomers, now_ns);
    return heard;
}

static void *run(void *argument)
{
    struct tls_front *front = argument;
    bool running = true;

    while (running) {
        wait_for_work(front);
        enum state state = (enum state)atomic_load(&front->state);
        if (state == SETTLING && front->newcomers != NULL)
            newcomers_hurry(front->newcomers);
        bool heard = take_turn(front);
        bool late = state != SERVING && clock_monotonic_ns() >= atomic_load(&front->until_ns);
        if (state == SETTLING && front->newcomers != NULL &&
            (late || (heard && front->shaking == 0 && front->newcomers_ms < 0)))
            shut(front);
        running = state != STOPPING || !(late || (heard && front->carried == 0));
    }
    while (front->first != NULL)
        dismiss(front, front->first);
    bury(front);
    turn_end(front->turn);
    return NULL;
}

// ---- As the acceptor sees it -------------------------------------------------------------------

static int judge(void *context, const char *bytes, size_t length)
{
    const struct tls_front *front = context;

    if (bytes[0] == FIRST_BYTE)
        return FIRST_TLS;
    return front->behind.judge(front->behind.context, bytes, length);
}

// The first event comes at once, since there is room to write, and brings the visitor to the front's thread.
static bool take(struct tls_front *front, int fd, const struct sockaddr *address, socklen_t length)
{
    struct visitor *visitor = memory_zalloc(sizeof *visitor);
    struct epoll_event event = {.events = EPOLLOUT | EPOLLONESHOT,
                                .data.ptr = &visitor->ends[TUNNEL_WIRE]};

    ASSERT(length <= sizeof visitor->address);
    memcpy(&visitor->address, address, length);
    visitor->tunnel.fd[TUNNEL_WIRE] = fd;
    visitor->tunnel.fd[TUNNEL_INNER] = -1;
    for (int end = 0; end < TUNNEL_ENDS; end++)
        visitor->ends[end].visitor = visitor;
    if (epoll_ctl(front->epoll, EPOLL_CTL_ADD, fd, &event) == 0)
        return true;
    free(visitor);
    return false;
}

// The protocol knows what to say to a client that cannot be taken.
static void adopt(void *context, int fd, const struct sockaddr *address, socklen_t length,
                  int first)
{
    struct tls_front *front = context;

    if (first != FIRST_TLS || !take(front, fd, address, length))
        front->behind.adopt(front->behind.context, fd, address, length, first);
}

static void refuse(void *context, int fd, int first, enum error error)
{
    const struct tls_front *front = context;

    front->behind.refuse(front->behind.context, fd, first, error);
}

static void tick(void *context)
{
    const struct tls_front *front = context;

    front->behind.tick(front->behind.context);
}

struct protocol tls_front_protocol(struct tls_front *front)
{
    return (struct protocol){.context = front,
                             .judge = judge,
                             .adopt = adopt,
                             .refuse = refuse,
                             .tick = tick,
                             .tick_ms = front->behind.tick_ms,
                             .silence_ms = front->behind.silence_ms};
}

// ---- Start and stop ----------------------------------------------------------------------------

enum error tls_front_start(const struct tls_front_settings *settings, const struct protocol *behind,
                           struct tls_front **front, struct failure *failure)
{
    struct tls_settings tls = {.certificate = settings->certificate,
                               .key = settings->key,
                               .authority = settings->authority,
                               .voluntary = true,
                               .apart = settings->apart,
                               .protocol = settings->protocol};
    struct tls_context *context;

    enum error error = tls_context_open(&tls, &context, failure);
    if (error != ERROR_OK)
        return error;
    struct tls_front *made = memory_zalloc(sizeof *made);
    made->behind = *behind;
    made->context = context;
    made->handshake_ms =
        settings->handshake_ms < HANDSHAKE_MS ? settings->handshake_ms : HANDSHAKE_MS;
    made->admission = settings->admission;
    made->turn = settings->turn;
    atomic_init(&made->end_s, tls_context_end_s(context));
    made->newcomers = newcomers_new(&made->behind, made->admission);
    made->newcomers_ms = -1;
    made->epoll = epoll_create1(EPOLL_CLOEXEC);
    made->handshakes = epoll_create1(EPOLL_CLOEXEC);
    made->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(made->epoll >= 0 && made->handshakes >= 0 && made->wake >= 0);
    sem_init(&made->shut, 0, 0);
    ASSERT(pthread_create(&made->thread, NULL, run, made) == 0);
    pthread_setname_np(made->thread, "tls");
    *front = made;
    return ERROR_OK;
}

uint64_t tls_front_certificate_end_s(const struct tls_front *front)
{
    return atomic_load(&front->end_s);
}

static void enter_state(struct tls_front *front, enum state state, uint64_t patience_ms)
{
    atomic_store(&front->until_ns, clock_monotonic_ns() + patience_ms * ns_per_ms);
    atomic_store(&front->state, state);
    eventfd_write(front->wake, 1);
}

void tls_front_settle(struct tls_front *front)
{
    enter_state(front, SETTLING, SETTLE_MS);
    while (sem_wait(&front->shut) != 0)
        continue;
}

void tls_front_stop(struct tls_front *front)
{
    enter_state(front, STOPPING, STOP_GRACE_MS);
    pthread_join(front->thread, NULL);
    deadlines_deinit(&front->deadlines);
    tls_context_free(front->context);
    sem_destroy(&front->shut);
    close(front->epoll);
    close(front->handshakes);
    close(front->wake);
    free(front);
}
