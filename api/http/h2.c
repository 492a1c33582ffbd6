// SPDX-License-Identifier: Apache-2.0
// The sockets of HTTP/2. An iteration reads once from each connection that is ready, and writes
// once to each that has output, so the requests of a connection share their system calls.
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "api/http/h2_parts.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "config.h"
#include "edge/clients/admission.h"
#include "edge/protocol.h"

enum {
    CONNECTION_WINDOW = 4 << 20, // large, because bodies are charged to the budget as they arrive
    WRITE_BYTES = 64 << 10,      // per connection and iteration
    QUEUED_MAX = 64,             // frames that wait for a full socket; with more, input waits too
    QUEUED_BYTES = 512,          // memory of such a frame
    LAST_READS = 256,            // enough for a full receive buffer
    PAUSE_MS = 3 * H2_TICK_MS,   // a thread that has not run for this long was paused
    WARNING_MS = 250,            // for requests that cross the first GOAWAY
    SECOND_MS = 1000,
};

// ---- The end of a connection -------------------------------------------------------------------

// Until it accepts no more requests, a connection counts as in flight, so that a stop waits for it.
static void enter_state(struct h2_connection *connection, enum h2_state state)
{
    if (connection->state < H2_LEAVING && state >= H2_LEAVING)
        atomic_fetch_sub(&connection->h2->service->in_flight, 1);
    connection->state = state;
    connection->state_ns = clock_monotonic_ns();
    h2_touch(connection);
}

// Appends the session's next frames. Returns false if the session has failed.
static bool produce(struct h2_connection *connection, struct buffer *into, size_t most)
{
    const uint8_t *data;
    ssize_t length = 0;

    while (into->length < most &&
           (length = nghttp2_session_mem_send(connection->session, &data)) > 0)
        buffer_append(into, data, (size_t)length);
    return length >= 0;
}

// Collects the last frames first. They include the protocol errors that nghttp2 has found, and
// after those a close does not mean that the client's jobs have ended. Nor does it after a silence
// or the node's GOAWAY, because some libraries give up such a connection by themselves.
static void end_session(struct h2_connection *connection, bool left)
{
    bool is_trusted = connection->state == H2_OPEN && !connection->silent;
    struct h2_stream *next;

    connection->ends = true;
    produce(connection, &connection->unsent, SIZE_MAX);
    for (struct h2_stream *stream = LIST_FIRST(&connection->streams); stream != NULL;
         stream = next) {
        next = LIST_NEXT(stream, link);
        h2_stream_close(stream, left && is_trusted && !connection->failed);
    }
    nghttp2_session_del(connection->session);
    connection->session = NULL;
}

static void hold(struct h2_connection *connection, uint64_t bytes)
{
    budget_hold(&connection->h2->service->frontend->budget, &connection->held, bytes);
}

// `left`: the client has closed or reset the connection, or its process has died.
static void disconnect(struct h2_connection *connection, bool left)
{
    if (connection->session != NULL)
        end_session(connection, left);
    worker_watch(connection->h2->worker, &connection->socket, 0);
    shutdown(connection->transport.fd, SHUT_RDWR);
    buffer_deinit(&connection->unsent);
    hold(connection, 0);
    enter_state(connection, H2_CLOSED);
}

// Ends the session from this side. GOAWAY tells the client which requests it may send again.
static void say_goodbye(struct h2_connection *connection, uint32_t code)
{
    struct h2_stream *next;

    for (struct h2_stream *stream = LIST_FIRST(&connection->streams); stream != NULL;
         stream = next) {
        next = LIST_NEXT(stream, link);
        h2_stream_cut(stream, NGHTTP2_INTERNAL_ERROR);
    }
    connection->ends = true;
    produce(connection, &connection->unsent, SIZE_MAX);
    if (connection->state != H2_LEAVING || code != NGHTTP2_NO_ERROR)
        nghttp2_session_terminate_session(connection->session, code);
    end_session(connection, false);
    enter_state(connection, H2_LINGERING);
}

static void connection_free(struct h2_connection *connection)
{
    struct service *service = connection->h2->service;

    h2_trim_spares(connection, 0);
    LIST_REMOVE(connection, link);
    admission_leave(service->frontend->admission, &connection->transport.address.any);
    counter_add(&service->metrics.closed, 1);
    transport_deinit(&connection->transport);
    free(connection);
}

// ---- Reading -----------------------------------------------------------------------------------

// Returns the time. While the thread has connections it wakes for every tick, so a longer gap was a
// pause, for example of the whole machine.
static uint64_t note_awake(struct h2 *h2)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (!LIST_EMPTY(&h2->connections) && now_ns > h2->awake_ns + PAUSE_MS * NS_PER_MS) {
        h2->paused_ns = h2->awake_ns;
        h2->resumed_ns = now_ns;
    }
    return h2->awake_ns = now_ns;
}

// What is read just after a pause may have arrived at its beginning (edge/clients/rebind.h).
static void note_arrival(struct h2_connection *connection)
{
    struct h2 *h2 = connection->h2;
    uint64_t now_ns = note_awake(h2);
    bool waited = now_ns < h2->resumed_ns + H2_TICK_MS * NS_PER_MS;

    connection->earliest_ns = connection->arrived_ns;
    if (!waited)
        connection->arrived_ns = now_ns;
    else if (connection->arrived_ns < h2->paused_ns)
        connection->arrived_ns = h2->paused_ns;
}

static void take_input(struct h2_connection *connection, const uint8_t *data, size_t length)
{
    if (connection->session != NULL && !h2_take_input(connection, data, length))
        say_goodbye(connection, NGHTTP2_PROTOCOL_ERROR);
}

// Any other error is that of the network or of TLS.
static bool shows_departure(ssize_t result)
{
    return result == 0 || errno == ECONNRESET || errno == EPIPE;
}

// Returns the result of transport_read, with its errno if it is not positive.
static ssize_t receive(struct h2_connection *connection)
{
    struct h2 *h2 = connection->h2;
    ssize_t length = transport_read(&connection->transport, h2->input, sizeof h2->input);

    if (length > 0) {
        note_arrival(connection);
        take_input(connection, h2->input, (size_t)length);
    }
    return length;
}

static void socket_ready(struct worker_socket *socket, uint32_t events)
{
    struct h2_connection *connection = CONTAINER_OF(socket, struct h2_connection, socket);

    h2_touch(connection);
    if (events == EPOLLOUT)
        return;
    ssize_t length = receive(connection);
    if (length <= 0 && !transport_must_wait(length))
        disconnect(connection, shows_departure(length));
}

// ---- Writing -----------------------------------------------------------------------------------

// Returns the number of bytes that the socket has taken. After a failure, the client's last frames
// are still read, because they may report an error.
static size_t transmit(struct h2_connection *connection, const struct buffer *frames)
{
    ssize_t sent = transport_write(&connection->transport, frames->data, frames->length);

    if (sent >= 0 || transport_must_wait(sent))
        return sent > 0 ? (size_t)sent : 0;
    bool left = shows_departure(sent);
    for (int i = 0; i < LAST_READS && receive(connection) > 0; i++)
        continue;
    disconnect(connection, left);
    return 0;
}

static void send_unsent(struct h2_connection *connection)
{
    struct buffer *unsent = &connection->unsent;
    size_t sent = transmit(connection, unsent);

    if (sent == unsent->length) {
        buffer_deinit(unsent);
        return;
    }
    unsent->length -= sent;
    memmove(unsent->data, unsent->data + sent, unsent->length);
}

// Returns whether the session may have more to send.
static bool send_frames(struct h2_connection *connection)
{
    struct buffer *frames = &connection->h2->scratch;

    buffer_clear(frames);
    bool produced = produce(connection, frames, WRITE_BYTES);
    size_t sent = frames->length > 0 ? transmit(connection, frames) : 0;
    if (connection->state == H2_CLOSED)
        return false;
    if (sent < frames->length)
        buffer_append(&connection->unsent, frames->data + sent, frames->length - sent);
    if (!produced || (!nghttp2_session_want_read(connection->session) &&
                      !nghttp2_session_want_write(connection->session))) {
        end_session(connection, false);
        enter_state(connection, H2_LINGERING);
    }
    return frames->length >= WRITE_BYTES;
}

static void flush(struct h2_connection *connection)
{
    bool more = false;

    if (connection->unsent.length > 0)
        send_unsent(connection);
    if (connection->unsent.length == 0 && connection->session != NULL)
        more = send_frames(connection);
    if (connection->state == H2_CLOSED)
        return;
    bool blocked = connection->unsent.length > 0;
    size_t queued = blocked && connection->session != NULL
                        ? nghttp2_session_get_outbound_queue_size(connection->session)
                        : 0;
    hold(connection, connection->unsent.length + queued * QUEUED_BYTES);
    connection->needs_check = true;
    if (connection->state == H2_LINGERING && !blocked)
        transport_end_output(&connection->transport);
    uint32_t events =
        (queued < QUEUED_MAX ? EPOLLIN : EPOLLRDHUP) | (blocked || more ? (uint32_t)EPOLLOUT : 0);
    if (!worker_watch(connection->h2->worker, &connection->socket, events))
        disconnect(connection, false);
}

static void serve_touched(struct h2 *h2)
{
    struct fifo_link *link;

    while ((link = fifo_pop(&h2->touched)) != NULL) {
        struct h2_connection *connection = CONTAINER_OF(link, struct h2_connection, touched_link);
        connection->touched = false;
        if (connection->state != H2_CLOSED)
            flush(connection);
        else if (connection->stream_count == 0)
            connection_free(connection);
    }
}

// ---- Time --------------------------------------------------------------------------------------

// The first GOAWAY only stops new requests. Not all clients resend one that the second refuses.
static void finish_warning(struct h2_connection *connection, uint64_t now_ns)
{
    nghttp2_session *session = connection->session;

    if (now_ns <= connection->state_ns + WARNING_MS * NS_PER_MS)
        return;
    nghttp2_submit_goaway(session, NGHTTP2_FLAG_NONE,
                          nghttp2_session_get_last_proc_stream_id(session), NGHTTP2_NO_ERROR, NULL,
                          0);
    enter_state(connection, H2_LEAVING);
}

// Input after a close would reset the connection, and the kernel would drop what it has not sent.
static bool lingers(const struct h2_connection *connection, uint64_t now_ns)
{
    return now_ns < connection->state_ns + CONNECTION_TIMEOUT_MS * NS_PER_MS &&
           (connection->unsent.length > 0 || !client_host_has_taken_all(connection->transport.fd));
}

static void tick(struct h2 *h2, uint64_t now_ns)
{
    bool draining = atomic_load(&h2->service->frontend->draining);
    bool thorough = now_ns >= h2->second_ns;
    struct h2_connection *connection;

    h2->tick_ns = now_ns + H2_TICK_MS * NS_PER_MS;
    if (thorough)
        h2->second_ns = now_ns + SECOND_MS * NS_PER_MS;
    LIST_FOREACH (connection, &h2->connections, link) {
        if (connection->state == H2_LINGERING && !lingers(connection, now_ns))
            disconnect(connection, false);
        else if (connection->session != NULL && !h2_check(connection, now_ns, thorough))
            say_goodbye(connection, NGHTTP2_NO_ERROR);
        else if (connection->state == H2_WARNED)
            finish_warning(connection, now_ns);
        else if (draining)
            h2_send_away(connection);
    }
}

int h2_finish(struct h2 *h2)
{
    if (LIST_EMPTY(&h2->connections))
        return WORKER_FOR_EVER;
    serve_touched(h2);
    uint64_t now_ns = note_awake(h2);
    if (now_ns >= h2->tick_ns) {
        tick(h2, now_ns);
        serve_touched(h2);
    }
    return (int)((h2->tick_ns - now_ns) / NS_PER_MS) + 1;
}

// ---- Start and stop ----------------------------------------------------------------------------

static void start_session(struct h2_connection *connection)
{
    struct h2 *h2 = connection->h2;
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, H2_STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, H2_FIRST_WINDOW},
        {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}};

    ASSERT(nghttp2_session_server_new2(&connection->session, h2->callbacks, connection,
                                       h2->options) == 0);
    ASSERT(nghttp2_submit_settings(connection->session, NGHTTP2_FLAG_NONE, settings,
                                   sizeof settings / sizeof *settings) == 0);
    ASSERT(nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE, 0,
                                                 CONNECTION_WINDOW) == 0);
}

// The first requests may have waited for the door. Nothing else has used the connection yet, so the
// kernel's times are theirs.
void h2_adopt(struct h2 *h2, struct transport transport)
{
    struct h2_connection *connection = memory_zalloc(sizeof *connection);
    struct buffer *early = &connection->transport.early;
    uint64_t now_ns = note_awake(h2);

    connection->h2 = h2;
    connection->transport = transport;
    connection->socket = (struct worker_socket){.fd = transport.fd, .ready = socket_ready};
    connection->idle_ns = connection->host_ns = now_ns;
    connection->timeout_ms = CONNECTION_TIMEOUT_MS;
    connection->arrived_ns = connection->earliest_ns = rebind_inspect(transport.fd, now_ns).sent_ns;
    LIST_INSERT_HEAD(&h2->connections, connection, link);
    atomic_fetch_add(&h2->service->in_flight, 1);
    counter_add(&h2->service->metrics.opened, 1);
    start_session(connection);
    h2_touch(connection);
    if (transport.tls != NULL && !tls_is_modern(transport.tls)) {
        say_goodbye(connection, NGHTTP2_INADEQUATE_SECURITY);
    } else if (transport.tls != NULL) {
        take_input(connection, early->data, early->length);
    } else {
        ssize_t length = transport_read(&connection->transport, h2->input, sizeof h2->input);
        take_input(connection, h2->input, length > 0 ? (size_t)length : 0);
    }
    buffer_deinit(early);
}

struct h2 *h2_new(struct service *service, struct worker *worker)
{
    struct h2 *h2 = memory_zalloc(sizeof *h2);

    h2->service = service;
    h2->worker = worker;
    ASSERT(nghttp2_session_callbacks_new(&h2->callbacks) == 0);
    h2_set_callbacks(h2->callbacks);
    ASSERT(nghttp2_option_new(&h2->options) == 0);
    nghttp2_option_set_no_closed_streams(h2->options, 1);
    nghttp2_option_set_no_auto_window_update(h2->options, 1);
#ifdef HAVE_NGHTTP2_OPTION_SET_STREAM_RESET_RATE_LIMIT
    // Releasing a lock is a reset, and the default would end a connection after 1,000 quick ones.
    nghttp2_option_set_stream_reset_rate_limit(h2->options, UINT32_MAX, UINT32_MAX);
#endif
    return h2;
}

void h2_stop(struct h2 *h2)
{
    struct h2_connection *connection;

    LIST_FOREACH (connection, &h2->connections, link) {
        if (connection->session != NULL)
            say_goodbye(connection, NGHTTP2_NO_ERROR);
    }
}

bool h2_is_done(const struct h2 *h2)
{
    return LIST_EMPTY(&h2->connections);
}

void h2_free(struct h2 *h2)
{
    struct h2_connection *connection;

    LIST_FOREACH (connection, &h2->connections, link)
        disconnect(connection, false);
    serve_touched(h2);
    ASSERT(h2_is_done(h2));
    nghttp2_session_callbacks_del(h2->callbacks);
    nghttp2_option_del(h2->options);
    buffer_deinit(&h2->scratch);
    free(h2);
}
