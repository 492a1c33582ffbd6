// SPDX-License-Identifier: Apache-2.0
// Each connection is in the list of its phase. All connections in a phase have the same timeout, so
// each list is sorted by deadline. A silent connection costs a descriptor and a few bytes, but no
// processor time.
//
// One epoll reports all sockets. First bytes are cheap and are handled immediately. TLS records and
// handshakes wait in two queues. So every connection relays one record before any relays a second,
// and an iteration does at most one handshake, however many are waiting.
#include "edge/door/door_connections.h"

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
#include "edge/clients/admission.h"
#include "edge/door/tunnel.h"

enum {
    TLS_FIRST_BYTE = 0x16, // no unencrypted request begins with it
    EVENTS_PER_ITERATION =
        1024, // far more than RECORDS_PER_ITERATION, so that first bytes overtake records
    RECORDS_PER_ITERATION = 64,
    HANDSHAKES_PER_ITERATION = 1, // each takes half a millisecond or more
    HANDSHAKES_MAX = 4000,        // beyond this, the oldest handshake is aborted
    PARTIAL_MS = 250,             // for the rest of the first line, by which HTTP chooses a thread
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
    struct door_connection *connection;
    bool enrolled;         // in the epoll set
    uint32_t armed;        // events that it waits for
    uint32_t ready;        // events that have occurred; if not 0, it is in a queue
    TAILQ_ENTRY(end) link; // in that queue
};

struct door_connection {
    TAILQ_ENTRY(door_connection) link;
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

struct door_connections {
    const struct door_settings *settings;
    struct frontend *frontend;
    int epoll;
    struct {
        TAILQ_HEAD(, door_connection) list; // the oldest first
        size_t count;
        uint64_t timeout_ms; // 0: none
    } phases[PHASES];
    struct queue records;
    struct queue handshakes;
    struct log_pace failures;
    uint8_t scratch[TLS_RECORD_MAX];
};

// ---- Phases and sockets ------------------------------------------------------------------------

static int wire(const struct door_connection *connection)
{
    return connection->tunnel.fd[TUNNEL_WIRE];
}

static struct door_connection *oldest(const struct door_connections *connections, enum phase phase)
{
    return TAILQ_FIRST(&connections->phases[phase].list);
}

static void enter_phase(struct door_connections *connections, struct door_connection *connection,
                        enum phase phase)
{
    connection->phase = phase;
    connection->since_ns = clock_monotonic_ns();
    TAILQ_INSERT_TAIL(&connections->phases[phase].list, connection, link);
    connections->phases[phase].count++;
    if (phase <= PARTIAL)
        atomic_fetch_add(&connections->frontend->undecided, 1);
}

static void leave_phase(struct door_connections *connections, struct door_connection *connection)
{
    TAILQ_REMOVE(&connections->phases[connection->phase].list, connection, link);
    connections->phases[connection->phase].count--;
    if (connection->phase <= PARTIAL)
        atomic_fetch_sub(&connections->frontend->undecided, 1);
}

static void change_phase(struct door_connections *connections, struct door_connection *connection,
                         enum phase phase)
{
    leave_phase(connections, connection);
    enter_phase(connections, connection, phase);
}

static struct queue *queue_of(struct door_connections *connections,
                              const struct door_connection *connection)
{
    return connection->phase == HANDSHAKING ? &connections->handshakes : &connections->records;
}

// Adds the socket to the epoll set, or changes its events. Adding returns false, with errno, if the
// kernel is out of memory or at fs.epoll.max_user_watches; the node continues. Untested, because it
// needs a kernel at that limit.
static bool enrol(struct door_connections *connections, struct door_connection *connection,
                  enum tunnel_end which, uint32_t events)
{
    struct end *end = &connection->ends[which];
    struct epoll_event event = {.events = events, .data.ptr = end};
    int operation = end->enrolled ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

    if (epoll_ctl(connections->epoll, operation, connection->tunnel.fd[which], &event) == 0)
        end->enrolled = true;
    return end->enrolled;
}

// Arms the socket for one event. Returns the same as `enrol`.
static bool watch(struct door_connections *connections, struct door_connection *connection,
                  enum tunnel_end which, uint32_t events)
{
    if ((events & ~connection->ends[which].armed) == 0)
        return true;
    connection->ends[which].armed = events;
    return enrol(connections, connection, which, events | EPOLLONESHOT);
}

// Frees the connection's state, but leaves its sockets open.
static void forget(struct door_connections *connections, struct door_connection *connection)
{
    for (int which = 0; which < TUNNEL_ENDS; which++) {
        struct end *end = &connection->ends[which];
        if (end->enrolled)
            epoll_ctl(connections->epoll, EPOLL_CTL_DEL, connection->tunnel.fd[which], NULL);
        if (end->ready != 0)
            TAILQ_REMOVE(queue_of(connections, connection), end, link);
    }
    leave_phase(connections, connection);
    tunnel_deinit(&connection->tunnel);
    free(connection->subject);
    free(connection);
}

static void dismiss(struct door_connections *connections, struct door_connection *connection)
{
    int outer = wire(connection), inner = connection->tunnel.fd[TUNNEL_INNER];

    if (connection->counted)
        admission_leave(connections->frontend->admission, &connection->address.any);
    forget(connections, connection);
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
static struct verdict judge(const struct door_connections *connections,
                            const struct door_connection *connection)
{
    const struct protocol *protocol = connections->settings->protocols;
    const struct protocol *last = &protocol[connections->settings->protocol_count - 1];
    char bytes[FIRST_BYTES_MAX];
    int first;

    ssize_t length = recv(wire(connection), bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);
    if (length <= 0)
        return (struct verdict){last, FIRST_UNKNOWN};
    if (bytes[0] == TLS_FIRST_BYTE && connections->settings->tls != NULL &&
        connection->address.wire == 0)
        return (struct verdict){last, FIRST_TLS};
    while ((first = protocol->judge(bytes, (size_t)length)) == FIRST_FOREIGN)
        protocol++;
    return (struct verdict){first == FIRST_UNKNOWN ? last : protocol, first};
}

static void refuse(struct door_connections *connections, struct door_connection *connection,
                   struct verdict verdict)
{
    verdict.protocol->refuse(verdict.protocol->context, wire(connection), verdict.first,
                             connection->refusal);
    shutdown(wire(connection), SHUT_WR);
    change_phase(connections, connection, LINGERING);
    watch(connections, connection, TUNNEL_WIRE, EPOLLIN);
}

// Ends the wait for first bytes.
static void decide(struct door_connections *connections, struct door_connection *connection,
                   struct verdict verdict)
{
    struct client_address address = connection->address;
    int fd = wire(connection);

    if (connection->phase == REFUSED) {
        refuse(connections, connection, verdict);
    } else if (verdict.first == FIRST_TLS && watch(connections, connection, TUNNEL_WIRE, EPOLLIN)) {
        change_phase(connections, connection, HANDSHAKING);
    } else {
        forget(connections, connection);
        verdict.protocol->adopt(verdict.protocol->context, fd, &address, verdict.first);
    }
}

// Calls `decide` if there are enough bytes, or if no more can arrive. The event is edge-triggered,
// because the bytes stay unread.
static void check_first_bytes(struct door_connections *connections,
                              struct door_connection *connection, bool ended)
{
    struct verdict verdict = judge(connections, connection);
    bool waits = !ended && (verdict.first == FIRST_UNKNOWN || verdict.first == FIRST_PARTIAL);

    if (waits && !connection->ends[TUNNEL_WIRE].enrolled)
        waits = enrol(connections, connection, TUNNEL_WIRE, EPOLLIN | EPOLLRDHUP | EPOLLET);
    if (!waits)
        decide(connections, connection, verdict);
    else if (verdict.first == FIRST_PARTIAL && connection->phase == SILENT)
        change_phase(connections, connection, PARTIAL);
}

// Reads and drops what the client has sent, because closing a socket with unread bytes resets the
// connection. Returns whether more can come.
static bool drop_bytes(struct door_connections *connections,
                       const struct door_connection *connection)
{
    ssize_t got =
        recv(wire(connection), connections->scratch, sizeof connections->scratch, MSG_DONTWAIT);

    return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

static void make_room_for_refusal(struct door_connections *connections)
{
    struct door_connection *waiting = oldest(connections, REFUSED),
                           *connection = oldest(connections, LINGERING);

    if (connections->phases[REFUSED].count + connections->phases[LINGERING].count <
        DOOR_REFUSALS_MAX)
        return;
    if (connection == NULL || (waiting != NULL && waiting->since_ns < connection->since_ns)) {
        connection = waiting;
        refuse(connections, connection, judge(connections, connection));
    }
    dismiss(connections, connection);
}

void door_connections_add(struct door_connections *connections, int fd,
                          const struct client_address *address, enum error refusal)
{
    struct door_connection *connection = memory_zalloc(sizeof *connection);

    connection->address = *address;
    connection->refusal = refusal;
    connection->counted = refusal == ERROR_OK;
    connection->tunnel.fd[TUNNEL_WIRE] = fd;
    connection->tunnel.fd[TUNNEL_INNER] = -1;
    for (int which = 0; which < TUNNEL_ENDS; which++)
        connection->ends[which].connection = connection;
    if (refusal != ERROR_OK)
        make_room_for_refusal(connections);
    enter_phase(connections, connection, refusal == ERROR_OK ? SILENT : REFUSED);
    check_first_bytes(connections, connection, false);
}

// ---- TLS ---------------------------------------------------------------------------------------

static void fail_handshake(struct door_connections *connections, struct door_connection *connection,
                           const char *reason)
{
    char host[INET6_ADDRSTRLEN], quoted[LOG_QUOTED_MAX];
    uint64_t others;

    if (log_pace_allows(&connections->failures, 1, &others)) {
        client_address_write(&connection->address, host);
        log_write(LOG_INFO, "a client failed to connect with TLS",
                  "address=%s reason=%s others=%" PRIu64, host, log_quote(quoted, reason), others);
    }
    dismiss(connections, connection);
}

// Returns the protocol's end of a new local socket pair, or -1 with errno. Like the client's own
// socket (door.c), the pair buffers only a few unread bytes.
static int open_tunnel(struct door_connections *connections, struct door_connection *connection)
{
    int pair[2], bytes = BUDGET_SMALL_BYTES;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return -1;
    for (int i = 0; i < 2; i++)
        setsockopt(pair[i], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    connection->tunnel.fd[TUNNEL_INNER] = pair[0];
    if (watch(connections, connection, TUNNEL_INNER, EPOLLIN))
        return pair[1];
    close(pair[1]);
    return -1;
}

// After the handshake, the tunnel's other end becomes a door connection of its own, and takes over
// the count in the admission.
static void start_relaying(struct door_connections *connections, struct door_connection *connection)
{
    struct client_address address = connection->address;

    int fd = open_tunnel(connections, connection);
    if (fd < 0) {
        fail_handshake(connections, connection, strerrorname_np(errno));
        return;
    }
    change_phase(connections, connection, CARRIED);
    watch(connections, connection, TUNNEL_WIRE, EPOLLIN);
    connection->counted = false;
    address.wire = wire(connection);
    address.subject = connection->subject = tls_subject(connection->tunnel.tls);
    door_connections_add(connections, fd, &address, ERROR_OK);
}

static void continue_handshake(struct door_connections *connections,
                               struct door_connection *connection)
{
    if (connection->tunnel.tls == NULL)
        connection->tunnel.tls = tls_new(connections->settings->tls, wire(connection), NULL);
    enum tls_step step = tls_handshake(connection->tunnel.tls);
    if (step == TLS_DONE)
        start_relaying(connections, connection);
    else if (step != TLS_FAILED)
        watch(connections, connection, TUNNEL_WIRE, step == TLS_WANTS_READ ? EPOLLIN : EPOLLOUT);
    else if (errno == EPROTO)
        fail_handshake(connections, connection, tls_problem(connection->tunnel.tls));
    else
        dismiss(connections, connection);
}

static void carry(struct door_connections *connections, struct door_connection *connection,
                  enum tunnel_end which, uint32_t events)
{
    struct tunnel *tunnel = &connection->tunnel;

    tunnel_carry(tunnel, which, events, connections->scratch);
    if (tunnel->over) {
        dismiss(connections, connection);
        return;
    }
    if (tunnel->down_ended) {
        if (!connection->counted)
            admission_keep(connections->frontend->admission, &connection->address.any);
        connection->counted = true;
        change_phase(connections, connection, LEAVING); // any progress restarts the timeout
    }
    for (enum tunnel_end each = 0; each < TUNNEL_ENDS; each++)
        watch(connections, connection, each, tunnel_waits_for(tunnel, each));
}

// ---- One iteration -----------------------------------------------------------------------------

// An event can free only its own connection, which then has only one socket. So no later event in
// the array refers to a freed connection.
static void take_events(struct door_connections *connections)
{
    struct epoll_event events[EVENTS_PER_ITERATION];
    int count = epoll_wait(connections->epoll, events, EVENTS_PER_ITERATION, 0);

    for (int i = 0; i < count; i++) {
        struct end *end = events[i].data.ptr;
        if (end->connection->phase <= REFUSED) {
            check_first_bytes(connections, end->connection,
                              (events[i].events & ~(uint32_t)EPOLLIN) != 0);
            continue;
        }
        if (end->ready == 0)
            TAILQ_INSERT_TAIL(queue_of(connections, end->connection), end, link);
        end->ready |= events[i].events;
    }
}

static void serve_queue(struct door_connections *connections, struct queue *queue, int most)
{
    for (int i = 0; i < most && !TAILQ_EMPTY(queue); i++) {
        struct end *end = TAILQ_FIRST(queue);
        struct door_connection *connection = end->connection;
        uint32_t events = end->ready;

        TAILQ_REMOVE(queue, end, link);
        end->ready = end->armed = 0;
        if (connection->phase == HANDSHAKING)
            continue_handshake(connections, connection);
        else if (connection->phase != LINGERING)
            carry(connections, connection, (enum tunnel_end)(end - connection->ends), events);
        else if (drop_bytes(connections, connection))
            watch(connections, connection, TUNNEL_WIRE, EPOLLIN);
        else
            dismiss(connections, connection);
    }
}

// Checks the first bytes once more, because they may have arrived while this thread was stopped. An
// admitted connection whose protocol is still unknown is closed.
static void stop_waiting(struct door_connections *connections, struct door_connection *connection)
{
    struct verdict verdict = judge(connections, connection);

    if (verdict.first != FIRST_UNKNOWN || connection->phase == REFUSED) {
        decide(connections, connection, verdict);
        return;
    }
    drop_bytes(connections, connection);
    dismiss(connections, connection);
}

// Always removes the connection from its current phase.
static void time_out(struct door_connections *connections, struct door_connection *connection)
{
    if (connection->phase <= REFUSED)
        stop_waiting(connections, connection);
    else if (connection->phase == HANDSHAKING)
        fail_handshake(connections, connection, "the handshake took too long");
    else
        dismiss(connections, connection);
}

// Returns when the oldest connection of the phase times out; UINT64_MAX: never.
static uint64_t deadline_ns(const struct door_connections *connections, enum phase phase)
{
    const struct door_connection *connection = oldest(connections, phase);
    uint64_t timeout_ms = connections->phases[phase].timeout_ms;

    if (connection == NULL || timeout_ms == 0)
        return UINT64_MAX;
    return connection->since_ns + timeout_ms * ns_per_ms;
}

void door_connections_serve(struct door_connections *connections)
{
    take_events(connections);
    serve_queue(connections, &connections->records, RECORDS_PER_ITERATION);
    serve_queue(connections, &connections->handshakes, HANDSHAKES_PER_ITERATION);
    uint64_t now_ns = clock_monotonic_ns();
    for (enum phase phase = 0; phase < PHASES; phase++) {
        while (deadline_ns(connections, phase) <= now_ns)
            time_out(connections, oldest(connections, phase));
    }
    while (connections->phases[HANDSHAKING].count > HANDSHAKES_MAX)
        time_out(connections, oldest(connections, HANDSHAKING));
}

int door_connections_fd(const struct door_connections *connections)
{
    return connections->epoll;
}

int door_connections_wait_ms(const struct door_connections *connections, int most_ms)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t until_ns = now_ns + (uint64_t)most_ms * ns_per_ms;

    if (!TAILQ_EMPTY(&connections->records) || !TAILQ_EMPTY(&connections->handshakes))
        return 0;
    for (enum phase phase = 0; phase < PHASES; phase++) {
        if (deadline_ns(connections, phase) < until_ns)
            until_ns = deadline_ns(connections, phase);
    }
    return until_ns > now_ns ? (int)((until_ns - now_ns + ns_per_ms - 1) / ns_per_ms) : 0;
}

// ---- Start and stop ----------------------------------------------------------------------------

struct door_connections *door_connections_new(const struct door_settings *settings,
                                              struct frontend *frontend)
{
    struct door_connections *connections = memory_zalloc(sizeof *connections);

    connections->settings = settings;
    connections->frontend = frontend;
    connections->epoll = epoll_create1(EPOLL_CLOEXEC);
    ASSERT(connections->epoll >= 0);
    TAILQ_INIT(&connections->records);
    TAILQ_INIT(&connections->handshakes);
    for (enum phase phase = 0; phase < PHASES; phase++)
        TAILQ_INIT(&connections->phases[phase].list);
    connections->phases[SILENT].timeout_ms = settings->silence_ms;
    connections->phases[PARTIAL].timeout_ms = PARTIAL_MS;
    connections->phases[REFUSED].timeout_ms = REFUSED_MS;
    connections->phases[LINGERING].timeout_ms = LINGERING_MS;
    connections->phases[HANDSHAKING].timeout_ms =
        settings->handshake_ms < HANDSHAKE_MAX_MS ? settings->handshake_ms : HANDSHAKE_MAX_MS;
    connections->phases[LEAVING].timeout_ms = CONNECTION_TIMEOUT_MS;
    return connections;
}

void door_connections_hurry(struct door_connections *connections)
{
    if (connections->phases[SILENT].timeout_ms > HURRIED_MS)
        connections->phases[SILENT].timeout_ms = HURRIED_MS;
}

bool door_connections_are_settled(const struct door_connections *connections)
{
    return oldest(connections, SILENT) == NULL && oldest(connections, PARTIAL) == NULL &&
           oldest(connections, HANDSHAKING) == NULL && TAILQ_EMPTY(&connections->records);
}

static void dismiss_all(struct door_connections *connections, enum phase phase)
{
    while (oldest(connections, phase) != NULL)
        dismiss(connections, oldest(connections, phase));
}

void door_connections_shut(struct door_connections *connections)
{
    for (enum phase phase = SILENT; phase <= REFUSED; phase++) {
        while (oldest(connections, phase) != NULL)
            stop_waiting(connections, oldest(connections, phase));
    }
    dismiss_all(connections, HANDSHAKING);
}

bool door_connections_are_carried(const struct door_connections *connections)
{
    return oldest(connections, CARRIED) != NULL || oldest(connections, LEAVING) != NULL;
}

void door_connections_free(struct door_connections *connections)
{
    for (enum phase phase = 0; phase < PHASES; phase++)
        dismiss_all(connections, phase);
    close(connections->epoll);
    free(connections);
}
