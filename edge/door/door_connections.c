// SPDX-License-Identifier: Apache-2.0
// Each connection is in the list of its phase. All connections in a phase have the same timeout, so
// each list is sorted by deadline. A silent connection costs a descriptor and a few bytes, but no
// processor time.
//
// One epoll reports all sockets. First bytes are cheap and are handled immediately. Handshakes wait
// in a queue (handshake_queue.h), and an iteration does at most one step, however many are waiting.
#include "edge/door/door_connections.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/credentials/java_subject.h"
#include "base/credentials/subject.h"
#include "base/fifo.h"
#include "base/memory.h"
#include "edge/clients/admission.h"
#include "edge/door/handshake_queue.h"
#include "storage/command/principal.h"

enum {
    TLS_FIRST_BYTE = 0x16, // no unencrypted request begins with it
    EVENTS_PER_ITERATION = 1024,
    HANDSHAKES_MAX = 4000, // of all threads; beyond its share, a thread aborts its oldest one
    PARTIAL_MS = 250,      // for the rest of the first line, by which HTTP chooses a thread
    REFUSED_MS = 250,
    LINGERING_MS = 1000,
    HANDSHAKE_MAX_MS = 10000,
    HURRIED_MS = 500,
};

// In the first three phases, a connection waits for its first bytes.
enum phase {
    SILENT,    // too few bytes to identify the protocol
    PARTIAL,   // the protocol is known, and needs the rest of the first line
    REFUSED,   // over a limit; its first bytes decide which protocol sends the refusal
    LINGERING, // the refusal was sent; closing immediately would reset it and lose the refusal
    LINGERING_ADMITTED, // the same, but the admission counts it, and not DOOR_REFUSALS_MAX
    HANDSHAKING,
    PHASES,
};

struct door_connection {
    TAILQ_ENTRY(door_connection) link;
    enum phase phase;
    uint64_t since_ns;  // when the phase began
    enum error refusal; // OK: the admission counts it
    struct transport transport;
    bool tls_only;              // it must begin with TLS
    bool enrolled;              // in the epoll set
    struct handshake_turn turn; // in the queue while its handshake can continue
};

struct door_connections {
    const struct door_settings *settings;
    struct frontend *frontend;
    struct door_log *log;
    door_pass pass;
    void *context;
    int epoll;
    struct {
        TAILQ_HEAD(, door_connection) list; // the oldest first
        size_t count;
        uint64_t timeout_ms; // 0: none
    } phases[PHASES];
    struct handshake_queue queue;
    uint8_t scratch[TRANSPORT_READ_LEAST];
};

// ---- Phases and sockets ------------------------------------------------------------------------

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

// Adds the socket to the epoll set, or changes its events. Adding returns false, with errno, if the
// kernel is out of memory or at fs.epoll.max_user_watches; the node continues. Untested, because it
// needs a kernel at that limit.
static bool watch(struct door_connections *connections, struct door_connection *connection,
                  uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = connection};
    int operation = connection->enrolled ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

    if (epoll_ctl(connections->epoll, operation, connection->transport.fd, &event) == 0)
        connection->enrolled = true;
    return connection->enrolled;
}

// Frees the connection's state, and returns its transport.
static struct transport forget(struct door_connections *connections,
                               struct door_connection *connection)
{
    struct transport transport = connection->transport;

    if (connection->enrolled)
        epoll_ctl(connections->epoll, EPOLL_CTL_DEL, transport.fd, NULL);
    handshake_queue_remove(&connection->turn);
    leave_phase(connections, connection);
    free(connection);
    return transport;
}

static void dismiss(struct door_connections *connections, struct door_connection *connection)
{
    if (connection->refusal == ERROR_OK)
        admission_leave(connections->frontend->admission, &connection->transport.address.any);
    struct transport transport = forget(connections, connection);
    transport_deinit(&transport);
}

// Reads and drops what the client has sent, because closing a socket with unread bytes resets the
// connection. Returns whether more can come.
static bool drop_bytes(struct door_connections *connections,
                       const struct door_connection *connection)
{
    ssize_t got = recv(connection->transport.fd, connections->scratch, sizeof connections->scratch,
                       MSG_DONTWAIT);

    return got > 0 || transport_must_wait(got);
}

// Gives the client time to read the refusal that was sent.
static void linger(struct door_connections *connections, struct door_connection *connection)
{
    shutdown(connection->transport.fd, SHUT_WR);
    change_phase(connections, connection,
                 connection->refusal == ERROR_OK ? LINGERING_ADMITTED : LINGERING);
    watch(connections, connection, EPOLLIN);
}

// Until the handshake begins, the only event is that its client has left.
static void queue_handshake(struct door_connections *connections,
                            struct door_connection *connection)
{
    change_phase(connections, connection, HANDSHAKING);
    watch(connections, connection, EPOLLRDHUP);
    handshake_queue_add(&connections->queue, &connection->turn, false, connection->since_ns);
}

// ---- First bytes -------------------------------------------------------------------------------

struct verdict {
    const struct protocol *protocol;
    int first;              // protocol.h
    bool ended;             // no more bytes can arrive
    bool lacks_certificate; // the client begins with TLS, which this node cannot serve
};

// Returns the number of first bytes, or 0 if there are none. Without TLS they stay in the socket.
static size_t peek(struct door_connections *connections, struct transport *transport,
                   const char **bytes, bool *ended)
{
    struct buffer *early = &transport->early;

    if (transport->tls == NULL) {
        *bytes = (const char *)connections->scratch;
        ssize_t got =
            recv(transport->fd, connections->scratch, FIRST_BYTES_MAX, MSG_PEEK | MSG_DONTWAIT);
        return got > 0 ? (size_t)got : 0;
    }
    ssize_t got = transport_read(transport, connections->scratch, sizeof connections->scratch);
    if (got > 0)
        buffer_append(early, connections->scratch, (size_t)got);
    *ended = got <= 0 && !transport_must_wait(got);
    *bytes = (const char *)early->data;
    return early->length < FIRST_BYTES_MAX ? early->length : FIRST_BYTES_MAX;
}

// Classifies the connection by its first bytes. With TLS, also finds out whether more can arrive.
static struct verdict judge(struct door_connections *connections,
                            struct door_connection *connection, bool ended)
{
    const struct protocol *protocol = connections->settings->protocols;
    const struct protocol *last = &protocol[connections->settings->protocol_count - 1];
    const char *bytes;
    int first;

    size_t length = peek(connections, &connection->transport, &bytes, &ended);
    if (length == 0)
        return (struct verdict){last, FIRST_UNKNOWN, ended, false};
    bool begins_tls = bytes[0] == TLS_FIRST_BYTE && connection->transport.tls == NULL;
    if (begins_tls && connections->settings->tls != NULL)
        return (struct verdict){last, FIRST_TLS, ended, false};
    while ((first = protocol->judge(bytes, length)) == FIRST_FOREIGN)
        protocol++;
    return (struct verdict){first == FIRST_UNKNOWN ? last : protocol, first, ended, begins_tls};
}

// Returns whether a refused client does not learn the reason. A probe that only connects and closes
// needs none.
static bool is_left_guessing(struct verdict verdict)
{
    if (verdict.first == FIRST_UNKNOWN)
        return !verdict.ended;
    return verdict.first == FIRST_TLS || !verdict.protocol->explains_refusals;
}

// Refuses a connection above a limit, or else one that lacks TLS.
static void refuse(struct door_connections *connections, struct door_connection *connection,
                   struct verdict verdict)
{
    enum error error = connection->refusal != ERROR_OK ? connection->refusal : ERROR_TLS_REQUIRED;

    if (is_left_guessing(verdict))
        door_log_refusal(connections->log, &connection->transport.address, error);
    verdict.protocol->refuse(verdict.protocol->context, connection->transport.fd, verdict.first,
                             error);
    linger(connections, connection);
}

// Ends the wait for first bytes.
static void decide(struct door_connections *connections, struct door_connection *connection,
                   struct verdict verdict)
{
    const struct protocol *protocol = verdict.protocol;

    if (connection->phase == REFUSED) {
        refuse(connections, connection, verdict);
    } else if (connection->tls_only && verdict.first == FIRST_UNKNOWN) {
        drop_bytes(connections, connection);
        dismiss(connections, connection);
    } else if (connection->tls_only && verdict.first != FIRST_TLS) {
        refuse(connections, connection, verdict);
    } else if (verdict.first != FIRST_TLS) {
        if (verdict.lacks_certificate)
            door_log_no_certificate(connections->log, &connection->transport.address);
        protocol->adopt(protocol->context, forget(connections, connection), verdict.first);
    } else if (connections->pass != NULL) {
        connections->pass(connections->context, forget(connections, connection));
    } else {
        queue_handshake(connections, connection);
    }
}

// Calls `decide` if there are enough bytes, or if no more can arrive. Without TLS the event is
// edge-triggered, because the bytes stay unread.
static void check_first_bytes(struct door_connections *connections,
                              struct door_connection *connection, bool ended)
{
    struct verdict verdict = judge(connections, connection, ended);
    bool waits =
        !verdict.ended && (verdict.first == FIRST_UNKNOWN || verdict.first == FIRST_PARTIAL);

    if (waits && !connection->enrolled)
        waits = watch(connections, connection, EPOLLIN | EPOLLRDHUP | EPOLLET);
    if (!waits)
        decide(connections, connection, verdict);
    else if (verdict.first == FIRST_PARTIAL && connection->phase == SILENT)
        change_phase(connections, connection, PARTIAL);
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
        refuse(connections, connection, judge(connections, connection, false));
    }
    dismiss(connections, connection);
}

void door_connections_add(struct door_connections *connections, struct transport transport,
                          enum error refusal, bool tls_only)
{
    struct door_connection *connection = memory_zalloc(sizeof *connection);

    connection->transport = transport;
    connection->refusal = refusal;
    connection->tls_only = tls_only;
    if (refusal != ERROR_OK)
        make_room_for_refusal(connections);
    enter_phase(connections, connection, refusal == ERROR_OK ? SILENT : REFUSED);
    check_first_bytes(connections, connection, false);
}

// ---- TLS ---------------------------------------------------------------------------------------

static void abort_handshake(struct door_connections *connections,
                            struct door_connection *connection, const char *reason)
{
    door_log_aborted_handshake(connections->log, &connection->transport.address, reason);
    dismiss(connections, connection);
}

// With TLS 1.3, a client sends its request before it learns that its certificate is refused. If
// that met a closed socket, the client would report a reset instead of the alert.
static void fail_handshake(struct door_connections *connections, struct door_connection *connection)
{
    enum tls_fault fault = tls_fault(connection->transport.tls);

    door_log_failed_handshake(connections->log, &connection->transport);
    if (fault == TLS_FAULT_OTHER || fault == TLS_FAULT_BROKEN_OFF)
        dismiss(connections, connection);
    else
        linger(connections, connection);
}

// Notes the subject of the client's certificate, if it has presented one.
static void identify(struct door_connections *connections, struct transport *transport)
{
    struct client_address *address = &transport->address;
    size_t length;
    const void *certificate = tls_peer_certificate(transport->tls, &length);

    if (certificate == NULL)
        return;
    address->subject = transport->subject = subject_of(certificate, length);
    if (!connections->settings->java_subjects)
        return;
    address->java_subject = transport->java_subject =
        java_subject_of(certificate, length, USER_SUBJECT_MAX);
    if (address->java_subject == NULL)
        door_log_no_subject(connections->log, address);
}

// After the handshake, the connection waits for its first bytes again.
static void finish_handshake(struct door_connections *connections,
                             struct door_connection *connection)
{
    struct transport *transport = &connection->transport;

    transport->address.encrypted = true;
    identify(connections, transport);
    change_phase(connections, connection, SILENT);
    check_first_bytes(connections, connection, false);
}

static void continue_handshake(struct door_connections *connections,
                               struct door_connection *connection)
{
    struct transport *transport = &connection->transport;

    // The timeout begins again. Otherwise, with a long queue, the node would sign and then close
    // that very connection before its client can answer.
    if (transport->tls == NULL) {
        transport->tls = tls_new(connections->settings->tls, transport->fd, NULL);
        change_phase(connections, connection, HANDSHAKING);
    }
    enum tls_step step = tls_handshake(transport->tls);
    uint32_t events = (step == TLS_WANTS_WRITE ? EPOLLOUT : EPOLLIN) |
                      (step == TLS_DONE ? 0 : (uint32_t)EPOLLONESHOT);
    if (step == TLS_FAILED && errno == EPROTO) {
        fail_handshake(connections, connection);
    } else if (step == TLS_FAILED) {
        dismiss(connections, connection);
    } else if (!watch(connections, connection, events)) {
        abort_handshake(connections, connection, strerrorname_np(errno));
    } else if (step == TLS_DONE) {
        finish_handshake(connections, connection);
    }
}

static void take_handshake_event(struct door_connections *connections,
                                 struct door_connection *connection)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (connection->transport.tls != NULL) {
        handshake_queue_add(&connections->queue, &connection->turn, true, now_ns);
        return;
    }
    handshake_queue_note_departure(&connections->queue, &connection->turn, now_ns);
    dismiss(connections, connection);
}

// ---- One iteration -----------------------------------------------------------------------------

// An event can free only its own connection, so no later event in the array refers to a freed one.
static void take_events(struct door_connections *connections)
{
    struct epoll_event events[EVENTS_PER_ITERATION];
    int count = epoll_wait(connections->epoll, events, EVENTS_PER_ITERATION, 0);

    for (int i = 0; i < count; i++) {
        struct door_connection *connection = events[i].data.ptr;
        if (connection->phase <= REFUSED)
            check_first_bytes(connections, connection,
                              (events[i].events & ~(uint32_t)EPOLLIN) != 0);
        else if (connection->phase == HANDSHAKING)
            take_handshake_event(connections, connection);
        else if (!drop_bytes(connections, connection))
            dismiss(connections, connection);
    }
}

// Checks the first bytes once more, because they may have arrived while this thread was stopped. An
// admitted connection whose protocol is still unknown is closed.
static void stop_waiting(struct door_connections *connections, struct door_connection *connection)
{
    struct verdict verdict = judge(connections, connection, false);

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
        abort_handshake(connections, connection, "the handshake took too long");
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
    return connection->since_ns + timeout_ms * NS_PER_MS;
}

void door_connections_serve(struct door_connections *connections)
{
    take_events(connections);
    struct handshake_turn *turn = handshake_queue_take(&connections->queue, clock_monotonic_ns());
    if (turn != NULL)
        continue_handshake(connections, CONTAINER_OF(turn, struct door_connection, turn));
    uint64_t now_ns = clock_monotonic_ns();
    for (enum phase phase = 0; phase < PHASES; phase++) {
        while (deadline_ns(connections, phase) <= now_ns)
            time_out(connections, oldest(connections, phase));
    }
    while (connections->phases[HANDSHAKING].count * connections->settings->handshakers >
           HANDSHAKES_MAX)
        time_out(connections, oldest(connections, HANDSHAKING));
}

int door_connections_fd(const struct door_connections *connections)
{
    return connections->epoll;
}

int door_connections_wait_ms(const struct door_connections *connections, int most_ms)
{
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t until_ns = now_ns + (uint64_t)most_ms * NS_PER_MS;

    if (!handshake_queue_is_empty(&connections->queue))
        return 0;
    for (enum phase phase = 0; phase < PHASES; phase++) {
        if (deadline_ns(connections, phase) < until_ns)
            until_ns = deadline_ns(connections, phase);
    }
    return until_ns > now_ns ? (int)((until_ns - now_ns + NS_PER_MS - 1) / NS_PER_MS) : 0;
}

// ---- Start and stop ----------------------------------------------------------------------------

struct door_connections *door_connections_new(const struct door_settings *settings,
                                              struct frontend *frontend, struct door_log *log,
                                              door_pass pass, void *context)
{
    struct door_connections *connections = memory_zalloc(sizeof *connections);

    connections->settings = settings;
    connections->frontend = frontend;
    connections->log = log;
    connections->pass = pass;
    connections->context = context;
    connections->epoll = epoll_create1(EPOLL_CLOEXEC);
    ASSERT(connections->epoll >= 0);
    handshake_queue_init(&connections->queue);
    for (enum phase phase = 0; phase < PHASES; phase++)
        TAILQ_INIT(&connections->phases[phase].list);
    connections->phases[SILENT].timeout_ms = settings->silence_ms;
    connections->phases[PARTIAL].timeout_ms = PARTIAL_MS;
    connections->phases[REFUSED].timeout_ms = REFUSED_MS;
    connections->phases[LINGERING].timeout_ms = LINGERING_MS;
    connections->phases[LINGERING_ADMITTED].timeout_ms = LINGERING_MS;
    connections->phases[HANDSHAKING].timeout_ms =
        settings->handshake_ms < HANDSHAKE_MAX_MS ? settings->handshake_ms : HANDSHAKE_MAX_MS;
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
           oldest(connections, HANDSHAKING) == NULL;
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

void door_connections_free(struct door_connections *connections)
{
    for (enum phase phase = 0; phase < PHASES; phase++)
        dismiss_all(connections, phase);
    close(connections->epoll);
    free(connections);
}
