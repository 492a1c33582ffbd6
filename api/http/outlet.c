// SPDX-License-Identifier: Apache-2.0
// An outlet is either parked until its stream wakes it, or waits for its client: for room in the
// socket, or for the next request. It waits for the client at most --idle-timeout.
#include "api/http/outlet.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

#include "api/http/exchange.h"
#include "api/http/reply_head.h"
#include "base/clock.h"
#include "base/memory.h"

enum {
    CHUNK_BYTES = 16000, // with its framing, a chunk fits into one record of TLS
    CHUNKS_PER_TURN = 4, // then the worker's other connections are served
    EARLY_BYTES_MAX = 16 << 10,
};

enum outlet_state {
    FLOWING,
    ENDING,   // `unsent` has the rest of the reply
    CUTTING,  // the same, but the reply stays incomplete, so that the client notices
    FINISHED, // the request has ended
};

struct outlet {
    struct outlets *outlets;
    struct connection *connection;
    struct transport transport;
    struct worker_socket socket;
    struct buffer unsent;
    enum outlet_state state;
    bool listens;             // for close_notify, which only a read of TLS reveals
    uint64_t deadline_ns;     // 0: it is not in `waiting`
    TAILQ_ENTRY(outlet) link; // in `waiting` or `closed`
};

struct outlets {
    struct service *service;
    struct worker *worker;
    outlet_return give_back;
    void *context;
    TAILQ_HEAD(, outlet) waiting; // for their clients, by deadline
    TAILQ_HEAD(, outlet) closed;  // an event of the current iteration may still refer to them
};

// ---- Waiting and closing -----------------------------------------------------------------------

static void stop_waiting(struct outlet *outlet)
{
    if (outlet->deadline_ns != 0)
        TAILQ_REMOVE(&outlet->outlets->waiting, outlet, link);
    outlet->deadline_ns = 0;
}

static void end_request(struct outlet *outlet)
{
    struct connection *connection = outlet->connection;

    if (outlet->state == FINISHED)
        return;
    outlet->state = FINISHED;
    connection_end_stream(connection);
    hangups_forget(outlet->outlets->service->frontend->hangups, &connection->hangup);
    connection_enter(connection, PHASE_BUSY, PHASE_IDLE);
    exchange_end(&connection->request, true);
}

// Ends the outlet and its struct connection, but leaves the transport open.
static void retire(struct outlet *outlet)
{
    end_request(outlet);
    stop_waiting(outlet);
    worker_watch(outlet->outlets->worker, &outlet->socket, 0);
    connections_close(outlet->connection->owner, outlet->connection);
    buffer_deinit(&outlet->unsent);
    TAILQ_INSERT_TAIL(&outlet->outlets->closed, outlet, link);
}

// Closing a socket with unread bytes would reset the connection, and lose the end of the reply.
static void close_outlet(struct outlet *outlet)
{
    struct service *service = outlet->outlets->service;

    retire(outlet);
    (void)recv(outlet->transport.fd, NULL, INT32_MAX, MSG_DONTWAIT | MSG_TRUNC);
    admission_leave(service->frontend->admission, &outlet->transport.address.any);
    transport_deinit(&outlet->transport);
    counter_add(&service->metrics.closed, 1);
}

// Returns false if epoll refuses the socket; the outlet is then closed.
static bool watch(struct outlet *outlet, uint32_t events)
{
    if (worker_watch(outlet->outlets->worker, &outlet->socket,
                     events | (outlet->listens ? EPOLLIN : 0u)))
        return true;
    close_outlet(outlet);
    return false;
}

// Keeps the deadline, unless stop_waiting was called since it was set.
static void wait_for_client(struct outlet *outlet, uint32_t events)
{
    struct outlets *outlets = outlet->outlets;

    if (!watch(outlet, events) || outlet->deadline_ns != 0)
        return;
    outlet->deadline_ns =
        clock_monotonic_ns() + outlets->service->limits.idle_timeout_ms * NS_PER_MS;
    TAILQ_INSERT_TAIL(&outlets->waiting, outlet, link);
}

// The shutdown notifies the stream (hangup.h). A client whose certificate is revoked has not left,
// and may still use its locks. Reads errno.
static void lose_client(struct outlet *outlet)
{
    if (errno == EKEYREVOKED)
        atomic_store(&outlet->connection->hangup.cut, true);
    shutdown(outlet->transport.fd, SHUT_RDWR);
}

// ---- The client's input ------------------------------------------------------------------------

// Keeps the beginning of a further request for the library. A client that closes without
// close_notify may still be reading.
static void read_tls(struct outlet *outlet)
{
    struct transport *transport = &outlet->transport;
    uint8_t data[TRANSPORT_READ_LEAST];
    ssize_t got = transport_read(transport, data, sizeof data);

    if (got > 0)
        buffer_append(&transport->early, data, (size_t)got);
    else if (transport_must_wait(got))
        return;
    else if (got == 0 || errno == ECONNRESET)
        shutdown(transport->fd, SHUT_RD); // lets hangup.h notice it
    else
        lose_client(outlet);
    outlet->listens = got > 0 && transport->early.length < EARLY_BYTES_MAX;
}

// Returns the connection to the library only when the client uses it again. Otherwise a node that
// ends all its streams would need the library's memory for each of them.
static void await_request(struct outlet *outlet)
{
    struct transport *transport = &outlet->transport;
    uint64_t parsed = outlet->connection->client.parsed;
    bool has_come = transport->early.length > 0, may_come = outlet->listens;

    if (transport->tls == NULL) {
        ssize_t got = recv(transport->fd, &(char){0}, 1, MSG_PEEK | MSG_DONTWAIT);
        has_come = got > 0;
        may_come = transport_must_wait(got);
    }
    if (has_come) {
        retire(outlet);
        outlet->outlets->give_back(outlet->outlets->context, *transport, parsed);
    } else if (may_come) {
        wait_for_client(outlet, EPOLLIN);
    } else {
        close_outlet(outlet);
    }
}

// ---- The reply ---------------------------------------------------------------------------------

static void put_header(void *text, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buffer_text(text, name);
    buffer_text(text, ": ");
    buffer_text(text, value);
    buffer_text(text, "\r\n");
}

static void append_head(struct buffer *text, const struct connection *connection)
{
    const struct request *request = &connection->request;
    struct reply_shape shape = reply_shape_of(request);
    time_t now = (time_t)(clock_wall_ms() / 1000);
    char date[sizeof "Sun, 06 Nov 1994 08:49:37 GMT"];

    buffer_printf(text, "HTTP/1.1 %d %s\r\n", request->reply.status,
                  MHD_get_reason_phrase_for((unsigned)request->reply.status));
    if (strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&now, &(struct tm){0})))
        put_header(text, "Date", date);
    put_header(text, "Connection", connection->is_reusable ? NULL : "close");
    reply_head_all((struct reply_head){put_header, text}, &shape, request);
    put_header(text, "Transfer-Encoding", connection->has_chunks ? "chunked" : NULL);
    buffer_text(text, "\r\n");
}

static void append_chunk(struct outlet *outlet, const char *data, size_t length)
{
    bool is_framed = outlet->connection->has_chunks;
    char size[sizeof "FFFF\r\n"];

    buffer_reserve(&outlet->unsent, sizeof size + length + 2);
    if (is_framed)
        buffer_append(&outlet->unsent, size,
                      (size_t)snprintf(size, sizeof size, "%zX\r\n", length));
    buffer_append(&outlet->unsent, data, length);
    if (is_framed)
        buffer_text(&outlet->unsent, "\r\n");
}

static void end_stream(struct outlet *outlet, bool is_cut)
{
    outlet->state = is_cut ? CUTTING : ENDING;
    outlet->connection->is_reusable &= !outlet->connection->request.reply.sends_away;
    if (!is_cut)
        append_chunk(outlet, "", 0);
}

// Returns false if the stream has nothing to send for now.
static bool read_stream(struct outlet *outlet)
{
    struct request *request = &outlet->connection->request;
    char data[CHUNK_BYTES];
    ssize_t length = stream_read(request->reply.stream, data, sizeof data);

    exchange_hold_stream(request, 0);
    if (length > 0)
        append_chunk(outlet, data, (size_t)length);
    else if (length < 0)
        end_stream(outlet, length == STREAM_BROKEN_OFF);
    return length != 0;
}

// Returns whether the socket has taken everything. Otherwise the outlet waits, or is closed.
static bool send_unsent(struct outlet *outlet)
{
    struct buffer *unsent = &outlet->unsent;

    if (unsent->length == 0)
        return true;
    ssize_t sent = transport_write(&outlet->transport, unsent->data, unsent->length);
    if (sent < 0 && !transport_must_wait(sent)) {
        lose_client(outlet);
        close_outlet(outlet);
        return false;
    }
    if (sent > 0) {
        stop_waiting(outlet);
        unsent->length -= (size_t)sent;
        memmove(unsent->data, unsent->data + sent, unsent->length);
    }
    bool is_all = unsent->length == 0;
    atomic_store(&outlet->connection->output, is_all ? OUTPUT_RECENT : OUTPUT_SENDING);
    if (is_all)
        buffer_deinit(unsent);
    else
        wait_for_client(outlet, EPOLLOUT);
    return is_all;
}

// Without chunks, only close_notify tells a client with TLS that the reply is complete.
static void finish_reply(struct outlet *outlet)
{
    struct connection *connection = outlet->connection;
    struct tls *tls = outlet->transport.tls;

    if (outlet->state == ENDING && connection->is_reusable) {
        end_request(outlet);
        wait_for_client(outlet, EPOLLOUT); // await_request must not run inside the library
    } else if (outlet->state == ENDING && tls != NULL && !tls_bye(tls)) {
        wait_for_client(outlet, EPOLLOUT);
    } else {
        close_outlet(outlet);
    }
}

// Returns false if the api is stopping; the stream has then ended.
static bool fall_asleep(struct outlet *outlet)
{
    stop_waiting(outlet);
    if (!watch(outlet, 0) || connection_await_stream(outlet->connection))
        return true;
    end_stream(outlet, stream_is_cut(outlet->connection->request.reply.stream));
    return false;
}

static void pump(struct outlet *outlet)
{
    for (int i = 0; i < CHUNKS_PER_TURN; i++) {
        bool reads = outlet->state == FLOWING && outlet->unsent.length < CHUNK_BYTES;
        bool is_idle = reads && !read_stream(outlet);
        if (!send_unsent(outlet) || (is_idle && fall_asleep(outlet)))
            return;
        if (outlet->state != FLOWING && outlet->unsent.length == 0) {
            finish_reply(outlet);
            return;
        }
    }
    wait_for_client(outlet, EPOLLOUT);
}

// ---- Events ------------------------------------------------------------------------------------

static void wake(struct worker_task *task)
{
    struct connection *connection = CONTAINER_OF(task, struct connection, resume);

    connection_leave_park(connection);
    if (!exchange_yield(&connection->request, connection->outlet->outlets->worker))
        pump(connection->outlet);
}

// A parked outlet must not be closed. Removing a socket from epoll cannot fail.
static void ready(struct worker_socket *socket, uint32_t events)
{
    struct outlet *outlet = CONTAINER_OF(socket, struct outlet, socket);

    if (outlet->listens && events != EPOLLOUT)
        read_tls(outlet);
    if (outlet->state == FINISHED)
        await_request(outlet);
    else if (!outlet->connection->parked)
        pump(outlet);
    else if (!outlet->listens)
        worker_watch(outlet->outlets->worker, socket, 0);
}

void outlet_open(struct outlets *outlets, struct connection *connection, struct transport transport,
                 struct buffer unsent)
{
    struct outlet *outlet = memory_alloc(sizeof *outlet);

    *outlet = (struct outlet){.outlets = outlets,
                              .connection = connection,
                              .transport = transport,
                              .socket = {.fd = transport.fd, .ready = ready},
                              .unsent = unsent,
                              .listens = transport.tls != NULL};
    connection->outlet = outlet;
    connection->resume.run = wake;
    append_head(&outlet->unsent, connection);
    connection_begin_stream(connection);
    if (!exchange_yield(&connection->request, outlets->worker))
        pump(outlet);
}

// ---- All outlets of a worker -------------------------------------------------------------------

// Closes the outlets whose deadline is not after `now_ns`. Returns the first of the others.
static const struct outlet *expire(struct outlets *outlets, uint64_t now_ns)
{
    struct outlet *outlet;

    while ((outlet = TAILQ_FIRST(&outlets->waiting)) != NULL && outlet->deadline_ns <= now_ns)
        close_outlet(outlet);
    return outlet;
}

static void free_closed(struct outlets *outlets)
{
    struct outlet *outlet = TAILQ_FIRST(&outlets->closed);

    while (outlet != NULL) {
        struct outlet *next = TAILQ_NEXT(outlet, link);
        free(outlet);
        outlet = next;
    }
    TAILQ_INIT(&outlets->closed);
}

int outlets_finish(struct outlets *outlets)
{
    uint64_t now_ns = TAILQ_EMPTY(&outlets->waiting) ? 0 : clock_monotonic_ns();
    const struct outlet *first = expire(outlets, now_ns);

    free_closed(outlets);
    return first != NULL ? (int)((first->deadline_ns - now_ns) / NS_PER_MS) + 1 : WORKER_FOR_EVER;
}

void outlets_stop(struct outlets *outlets)
{
    expire(outlets, UINT64_MAX);
}

struct outlets *outlets_new(struct service *service, struct worker *worker, outlet_return give_back,
                            void *context)
{
    struct outlets *outlets = memory_alloc(sizeof *outlets);

    *outlets = (struct outlets){
        .service = service, .worker = worker, .give_back = give_back, .context = context};
    TAILQ_INIT(&outlets->waiting);
    TAILQ_INIT(&outlets->closed);
    return outlets;
}

void outlets_free(struct outlets *outlets)
{
    free_closed(outlets);
    free(outlets);
}
