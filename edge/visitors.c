// SPDX-License-Identifier: Apache-2.0
// Each connection is in the list of its phase. All connections in a phase have the same timeout, so
// each list is sorted by deadline. A silent connection costs a descriptor and a few bytes, but no
// processor time.
//
// One epoll reports all sockets. First bytes are cheap and are handled immediately. TLS records and
// handshakes wait in two queues. So every connection relays one record before any relays a second,
// and an iteration does at most one handshake, however many are waiting.
#include "edge/visitors.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "edge/admission.h"
#include "edge/tunnel.h"

enum {
    TLS_FIRST_BYTE = 0x16, // no unencrypted request begins with it
    TURN_EVENTS = 1024,    // far more than TURN_RECORDS, so that first bytes overtake records
    TURN_RECORDS = 64,
    TURN_HANDSHAKES = 1,   // each takes half a millisecond or more
    HANDSHAKES_MAX = 4000, // beyond this, the oldest handshake is aborted
    PARTIAL_MS = 250,      // without the whole first line, a protocol may choose a worse thread
    REFUSED_MS = 250,
    LINGERING_MS = 1000,
    HANDSHAKE_MAX_MS = 10000,
    HURRIED_MS = 500,
};

static const uint64_t ns_per_ms = 1000000;

// In the first three phases, a connection waits for its first bytes.
enum phase {
    SILENT,    // too few bytes to identify the protocol
    PARTIAL,   // the protocol is known, and needs the rest of the first line
    REFUSED,   // over a limit; its first bytes decide which protocol sends the refusal
    LINGERING, // the refusal was sent; closing immediately would reset it and lose the refusal
    HANDSHAKING,
    CARRIED, // relayed; the tunnel's other end is another door connection, or belongs to a protocol
    LEAVING, // that end is closed, and the client has not read everything
    PHASES,
};

// One socket of a connection.
struct end {
    struct visitor *visitor;
    bool enrolled;         // in the epoll set
    uint32_t armed;        // events that it waits for
    uint32_t ready;        // events that have occurred; if not 0, it is in a queue
    TAILQ_ENTRY(end) link; // in that queue
};

struct visitor {
    TAILQ_ENTRY(visitor) link;
    enum phase phase;
    uint64_t since_ns;    // when the phase began
    enum error refusal;   // OK: it was admitted
    bool counted;         // counted by the admission, so closing it must call admission_leave
    struct tunnel tunnel; // without TLS, only fd[TUNNEL_WIRE] is used
    struct end ends[TUNNEL_ENDS];
    struct client_address address;
    char *subject; // of the client's certificate; owned; NULL: none
};

TAILQ_HEAD(queue, end);

struct visitors {
    const struct door_settings *settings;
    struct tls_context *tls;
    struct lobby *lobby;
    int epoll;
    struct {
        TAILQ_HEAD(, visitor) list; // the oldest first
        size_t count;
        uint64_t timeout_ms; // 0: none
    } phases[PHASES];
    struct queue records;
    struct queue handshakes;
    struct log_pace failures;
    uint8_t scratch[TLS_RECORD_MAX];
};

// ---- Phases and sockets ------------------------------------------------------------------------

static int wire(const struct visitor *visitor)
{
    return visitor->tunnel.fd[TUNNEL_WIRE];
}

static struct visitor *oldest(const struct visitors *visitors, enum phase phase)
{
    return TAILQ_FIRST(&visitors->phases[phase].list);
}

static void enter_phase(struct visitors *visitors, struct visitor *visitor, enum phase phase)
{
    visitor->phase = phase;
    visitor->since_ns = clock_monotonic_ns();
    TAILQ_INSERT_TAIL(&visitors->phases[phase].list, visitor, link);
    visitors->phases[phase].count++;
    if (phase <= PARTIAL)
        atomic_fetch_add(&visitors->lobby->undecided, 1);
}

static void leave_phase(struct visitors *visitors, struct visitor *visitor)
{
    TAILQ_REMOVE(&visitors->phases[visitor->phase].list, visitor, link);
    visitors->phases[visitor->phase].count--;
    if (visitor->phase <= PARTIAL)
        atomic_fetch_sub(&visitors->lobby->undecided, 1);
}

static void change_phase(struct visitors *visitors, struct visitor *visitor, enum phase phase)
{
    leave_phase(visitors, visitor);
    enter_phase(visitors, visitor, phase);
}

static struct queue *queue_of(struct visitors *visitors, const struct visitor *visitor)
{
    return visitor->phase == HANDSHAKING ? &visitors->handshakes : &visitors->records;
}

// Adds the socket to the epoll set, or changes its events. Adding returns false, with errno, if the
// kernel is out of memory or at fs.epoll.max_user_watches; the node continues. Untested, because it
// needs a kernel at that limit.
static bool enrol(struct visitors *visitors, struct visitor *visitor, enum tunnel_end which,
                  uint32_t events)
{
    struct end *end = &visitor->ends[which];
    struct epoll_event event = {.events = events, .data.ptr = end};
    int operation = end->enrolled ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

    if (epoll_ctl(visitors->epoll, operation, visitor->tunnel.fd[which], &event) == 0)
        end->enrolled = true;
    return end->enrolled;
}

// Arms the socket for one event. Returns the same as `enrol`.
static bool watch(struct visitors *visitors, struct visitor *visitor, enum tunnel_end which,
                  uint32_t events)
{
    if ((events & ~visitor->ends[which].armed) == 0)
        return true;
    visitor->ends[which].armed = events;
    return enrol(visitors, visitor, which, events | EPOLLONESHOT);
}

// Frees the connection's state, but leaves its sockets open.
static void forget(struct visitors *visitors, struct visitor *visitor)
{
    for (int which = 0; which < TUNNEL_ENDS; which++) {
        struct end *end = &visitor->ends[which];
        if (end->enrolled)
            epoll_ctl(visitors->epoll, EPOLL_CTL_DEL, visitor->tunnel.fd[which], NULL);
        if (end->ready != 0)
            TAILQ_REMOVE(queue_of(visitors, visitor), end, link);
    }
    leave_phase(visitors, visitor);
    tunnel_deinit(&visitor->tunnel);
    free(visitor->subject);
    free(visitor);
}

static void dismiss(struct visitors *visitors, struct visitor *visitor)
{
    int outer = wire(visitor), inner = visitor->tunnel.fd[TUNNEL_INNER];

    if (visitor->counted)
        admission_leave(visitors->lobby->admission, &visitor->address.any);
    forget(visitors, visitor);
    close(outer);
    if (inner >= 0)
        close(inner);
}

// ---- First bytes -------------------------------------------------------------------------------

struct verdict {
    const struct protocol *protocol;
    int first; // protocol.h
};

// Classifies the connection by its first bytes, which stay in the socket.
static struct verdict judge(const struct visitors *visitors, const struct visitor *visitor)
{
    const struct protocol *protocol = visitors->settings->protocols;
    const struct protocol *last = &protocol[visitors->settings->protocol_count - 1];
    char bytes[FIRST_BYTES_MAX];
    int first;

    ssize_t length = recv(wire(visitor), bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);
    if (length <= 0)
        return (struct verdict){last, FIRST_UNKNOWN};
    if (bytes[0] == TLS_FIRST_BYTE && visitors->tls != NULL && visitor->address.wire == 0)
        return (struct verdict){last, FIRST_TLS};
    while ((first = protocol->judge(bytes, (size_t)length)) == FIRST_FOREIGN)
        protocol++;
    return (struct verdict){first == FIRST_UNKNOWN ? last : protocol, first};
}

static void refuse(struct visitors *visitors, struct visitor *visitor, struct verdict verdict)
{
    verdict.protocol->refuse(verdict.protocol->context, wire(visitor), verdict.first,
                             visitor->refusal);
    shutdown(wire(visitor), SHUT_WR);
    change_phase(visitors, visitor, LINGERING);
    watch(visitors, visitor, TUNNEL_WIRE, EPOLLIN);
}

// Ends the wait for first bytes.
static void decide(struct visitors *visitors, struct visitor *visitor, struct verdict verdict)
{
    struct client_address address = visitor->address;
    int fd = wire(visitor);

    if (visitor->phase == REFUSED) {
        refuse(visitors, visitor, verdict);
    } else if (verdict.first == FIRST_TLS && watch(visitors, visitor, TUNNEL_WIRE, EPOLLIN)) {
        change_phase(visitors, visitor, HANDSHAKING);
    } else {
        forget(visitors, visitor);
        verdict.protocol->adopt(verdict.protocol->context, fd, &address, verdict.first);
    }
}

// Calls `decide` if there are enough bytes, or if no more can arrive. The event is edge-triggered,
// because the bytes stay unread.
static void check_first_bytes(struct visitors *visitors, struct visitor *visitor, bool ended)
{
    struct verdict verdict = judge(visitors, visitor);
    bool waits = !ended && (verdict.first == FIRST_UNKNOWN || verdict.first == FIRST_PARTIAL);

    if (waits && !visitor->ends[TUNNEL_WIRE].enrolled)
        waits = enrol(visitors, visitor, TUNNEL_WIRE, EPOLLIN | EPOLLRDHUP | EPOLLET);
    if (!waits)
        decide(visitors, visitor, verdict);
    else if (verdict.first == FIRST_PARTIAL && visitor->phase == SILENT)
        change_phase(visitors, visitor, PARTIAL);
}

// Reads and drops what the client has sent, because closing a socket with unread bytes resets the
// connection. Returns whether more can come.
static bool drop_bytes(struct visitors *visitors, const struct visitor *visitor)
{
    ssize_t got = recv(wire(visitor), visitors->scratch, sizeof visitors->scratch, MSG_DONTWAIT);

    return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

static void make_room_for_refusal(struct visitors *visitors)
{
    struct visitor *waiting = oldest(visitors, REFUSED), *visitor = oldest(visitors, LINGERING);

    if (visitors->phases[REFUSED].count + visitors->phases[LINGERING].count < DOOR_REFUSALS_MAX)
        return;
    if (visitor == NULL || (waiting != NULL && waiting->since_ns < visitor->since_ns)) {
        visitor = waiting;
        refuse(visitors, visitor, judge(visitors, visitor));
    }
    dismiss(visitors, visitor);
}

void visitors_add(struct visitors *visitors, int fd, const struct client_address *address,
                  enum error refusal)
{
    struct visitor *visitor = memory_zalloc(sizeof *visitor);

    visitor->address = *address;
    visitor->refusal = refusal;
    visitor->counted = refusal == ERROR_OK;
    visitor->tunnel.fd[TUNNEL_WIRE] = fd;
    visitor->tunnel.fd[TUNNEL_INNER] = -1;
    for (int which = 0; which < TUNNEL_ENDS; which++)
        visitor->ends[which].visitor = visitor;
    if (refusal != ERROR_OK)
        make_room_for_refusal(visitors);
    enter_phase(visitors, visitor, refusal == ERROR_OK ? SILENT : REFUSED);
    check_first_bytes(visitors, visitor, false);
}

// ---- TLS ---------------------------------------------------------------------------------------

static void fail_handshake(struct visitors *visitors, struct visitor *visitor, const char *reason)
{
    char host[INET6_ADDRSTRLEN], quoted[LOG_QUOTED_MAX];
    uint64_t others;

    if (log_pace_allows(&visitors->failures, 1, &others)) {
        client_address_write(&visitor->address, host);
        log_write(LOG_INFO, "a client failed to connect with TLS",
                  "address=%s reason=%s others=%" PRIu64, host, log_quote(quoted, reason), others);
    }
    dismiss(visitors, visitor);
}

// Returns the protocol's end of a new local socket pair, or -1 with errno. Like the client's own
// socket (door.c), the pair buffers only a few unread bytes.
static int open_tunnel(struct visitors *visitors, struct visitor *visitor)
{
    int pair[2], bytes = BUDGET_SMALL_BYTES;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return -1;
    for (int i = 0; i < 2; i++)
        setsockopt(pair[i], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    visitor->tunnel.fd[TUNNEL_INNER] = pair[0];
    if (watch(visitors, visitor, TUNNEL_INNER, EPOLLIN))
        return pair[1];
    close(pair[1]);
    return -1;
}

// After the handshake, the tunnel's other end becomes a door connection of its own, and takes over
// the count in the admission.
static void start_relaying(struct visitors *visitors, struct visitor *visitor)
{
    struct client_address address = visitor->address;

    int fd = open_tunnel(visitors, visitor);
    if (fd < 0) {
        fail_handshake(visitors, visitor, strerrorname_np(errno));
        return;
    }
    change_phase(visitors, visitor, CARRIED);
    watch(visitors, visitor, TUNNEL_WIRE, EPOLLIN);
    visitor->counted = false;
    address.wire = wire(visitor);
    address.subject = visitor->subject = tls_subject(visitor->tunnel.tls);
    visitors_add(visitors, fd, &address, ERROR_OK);
}

static void continue_handshake(struct visitors *visitors, struct visitor *visitor)
{
    if (visitor->tunnel.tls == NULL)
        visitor->tunnel.tls = tls_new(visitors->tls, wire(visitor), NULL);
    enum tls_step step = tls_handshake(visitor->tunnel.tls);
    if (step == TLS_DONE)
        start_relaying(visitors, visitor);
    else if (step != TLS_FAILED)
        watch(visitors, visitor, TUNNEL_WIRE, step == TLS_WANTS_READ ? EPOLLIN : EPOLLOUT);
    else if (errno == EPROTO)
        fail_handshake(visitors, visitor, tls_problem(visitor->tunnel.tls));
    else
        dismiss(visitors, visitor);
}

static void carry(struct visitors *visitors, struct visitor *visitor, enum tunnel_end which,
                  uint32_t events)
{
    struct tunnel *tunnel = &visitor->tunnel;

    tunnel_carry(tunnel, which, events, visitors->scratch);
    if (tunnel->over) {
        dismiss(visitors, visitor);
        return;
    }
    if (tunnel->down_ended) {
        if (!visitor->counted)
            admission_keep(visitors->lobby->admission, &visitor->address.any);
        visitor->counted = true;
        change_phase(visitors, visitor, LEAVING); // any progress restarts the timeout
    }
    for (enum tunnel_end each = 0; each < TUNNEL_ENDS; each++)
        watch(visitors, visitor, each, tunnel_waits_for(tunnel, each));
}

// ---- One iteration -----------------------------------------------------------------------------

// An event can free only its own connection, which then has only one socket. So no later event in
// the array refers to a freed connection.
static void take_events(struct visitors *visitors)
{
    struct epoll_event events[TURN_EVENTS];
    int count = epoll_wait(visitors->epoll, events, TURN_EVENTS, 0);

    for (int i = 0; i < count; i++) {
        struct end *end = events[i].data.ptr;
        if (end->visitor->phase <= REFUSED) {
            check_first_bytes(visitors, end->visitor, (events[i].events & ~(uint32_t)EPOLLIN) != 0);
            continue;
        }
        if (end->ready == 0)
            TAILQ_INSERT_TAIL(queue_of(visitors, end->visitor), end, link);
        end->ready |= events[i].events;
    }
}

static void serve_queue(struct visitors *visitors, struct queue *queue, int most)
{
    for (int i = 0; i < most && !TAILQ_EMPTY(queue); i++) {
        struct end *end = TAILQ_FIRST(queue);
        struct visitor *visitor = end->visitor;
        uint32_t events = end->ready;

        TAILQ_REMOVE(queue, end, link);
        end->ready = end->armed = 0;
        if (visitor->phase == HANDSHAKING)
            continue_handshake(visitors, visitor);
        else if (visitor->phase != LINGERING)
            carry(visitors, visitor, (enum tunnel_end)(end - visitor->ends), events);
        else if (drop_bytes(visitors, visitor))
            watch(visitors, visitor, TUNNEL_WIRE, EPOLLIN);
        else
            dismiss(visitors, visitor);
    }
}

// A timeout alone never passes a connection to a protocol. Check its bytes once more, because they
// may have arrived while this thread was stopped.
static void stop_waiting(struct visitors *visitors, struct visitor *visitor)
{
    struct verdict verdict = judge(visitors, visitor);

    if (verdict.first != FIRST_UNKNOWN || visitor->phase == REFUSED) {
        decide(visitors, visitor, verdict);
        return;
    }
    drop_bytes(visitors, visitor);
    dismiss(visitors, visitor);
}

// Always removes the connection from its current phase.
static void time_out(struct visitors *visitors, struct visitor *visitor)
{
    if (visitor->phase <= REFUSED)
        stop_waiting(visitors, visitor);
    else if (visitor->phase == HANDSHAKING)
        fail_handshake(visitors, visitor, "the handshake took too long");
    else
        dismiss(visitors, visitor);
}

// Returns when the oldest connection of the phase times out; UINT64_MAX: never.
static uint64_t deadline_ns(const struct visitors *visitors, enum phase phase)
{
    const struct visitor *visitor = oldest(visitors, phase);
    uint64_t timeout_ms = visitors->phases[phase].timeout_ms;

    if (visitor == NULL || timeout_ms == 0)
        return UINT64_MAX;
    return visitor->since_ns + timeout_ms * ns_per_ms;
}

void visitors_serve(struct visitors *visitors)
{
    take_events(visitors);
    serve_queue(visitors, &visitors->records, TURN_RECORDS);
    serve_queue(visitors, &visitors->handshakes, TURN_HANDSHAKES);
    uint64_t now_ns = clock_monotonic_ns();
    for (enum phase phase = 0; phase < PHASES; phase++) {
        while (deadline_ns(visitors, phase) <= now_ns)
            time_out(visitors, oldest(visitors, phase));
    }
    while (visitors->phases[HANDSHAKING].count > HANDSHAKES_MAX)
        time_out(visitors, oldest(visitors, HANDSHAKING));
}

int visitors_fd(const struct visitors *visitors)
{
    return visitors->epoll;
}

int visitors_wait_ms(const struct visitors *visitors, int most_ms)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t until_ns = now_ns + (uint64_t)most_ms * ns_per_ms;

    if (!TAILQ_EMPTY(&visitors->records) || !TAILQ_EMPTY(&visitors->handshakes))
        return 0;
    for (enum phase phase = 0; phase < PHASES; phase++) {
        if (deadline_ns(visitors, phase) < until_ns)
            until_ns = deadline_ns(visitors, phase);
    }
    return until_ns > now_ns ? (int)((until_ns - now_ns + ns_per_ms - 1) / ns_per_ms) : 0;
}

// ---- Start and stop ----------------------------------------------------------------------------

struct visitors *visitors_new(const struct door_settings *settings, struct tls_context *tls,
                              struct lobby *lobby)
{
    struct visitors *visitors = memory_zalloc(sizeof *visitors);

    visitors->settings = settings;
    visitors->tls = tls;
    visitors->lobby = lobby;
    visitors->epoll = epoll_create1(EPOLL_CLOEXEC);
    ASSERT(visitors->epoll >= 0);
    TAILQ_INIT(&visitors->records);
    TAILQ_INIT(&visitors->handshakes);
    for (enum phase phase = 0; phase < PHASES; phase++)
        TAILQ_INIT(&visitors->phases[phase].list);
    visitors->phases[SILENT].timeout_ms = settings->silence_ms;
    visitors->phases[PARTIAL].timeout_ms = PARTIAL_MS;
    visitors->phases[REFUSED].timeout_ms = REFUSED_MS;
    visitors->phases[LINGERING].timeout_ms = LINGERING_MS;
    visitors->phases[HANDSHAKING].timeout_ms =
        settings->handshake_ms < HANDSHAKE_MAX_MS ? settings->handshake_ms : HANDSHAKE_MAX_MS;
    visitors->phases[LEAVING].timeout_ms = CONNECTION_TIMEOUT_MS;
    return visitors;
}

void visitors_hurry(struct visitors *visitors)
{
    if (visitors->phases[SILENT].timeout_ms > HURRIED_MS)
        visitors->phases[SILENT].timeout_ms = HURRIED_MS;
}

bool visitors_are_settled(const struct visitors *visitors)
{
    return oldest(visitors, SILENT) == NULL && oldest(visitors, PARTIAL) == NULL &&
           oldest(visitors, HANDSHAKING) == NULL && TAILQ_EMPTY(&visitors->records);
}

static void dismiss_all(struct visitors *visitors, enum phase phase)
{
    while (oldest(visitors, phase) != NULL)
        dismiss(visitors, oldest(visitors, phase));
}

void visitors_shut(struct visitors *visitors)
{
    for (enum phase phase = SILENT; phase <= REFUSED; phase++) {
        while (oldest(visitors, phase) != NULL)
            stop_waiting(visitors, oldest(visitors, phase));
    }
    dismiss_all(visitors, HANDSHAKING);
}

bool visitors_are_carried(const struct visitors *visitors)
{
    return oldest(visitors, CARRIED) != NULL || oldest(visitors, LEAVING) != NULL;
}

void visitors_free(struct visitors *visitors)
{
    for (enum phase phase = 0; phase < PHASES; phase++)
        dismiss_all(visitors, phase);
    close(visitors->epoll);
    free(visitors);
}
