// SPDX-License-Identifier: Apache-2.0
// The phase is atomic, so that a request needs no lock. The list's lock keeps a socket from being
// closed, and its descriptor from being reused, while another thread shuts it down.
#include "api/http/connection.h"

#include <stdlib.h>

#include "api/http/exchange.h"
#include "api/http/canned.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"

// ---- Callbacks for handlers -------------------------------------------------------------------

static struct connection *connection_of(struct request *request)
{
    return CONTAINER_OF(request, struct connection, request);
}

static void report_gone(void *context, bool left)
{
    struct request *request = context;

    (void)left;
    request->gone(request);
}

static void set_ack_timeout(struct request *request, uint32_t milliseconds)
{
    struct connection *connection = connection_of(request);

    atomic_store(&connection->has_own_timeout, true);
    client_host_set_timeout(connection->client.wire, milliseconds);
}

static bool has_room(struct request *request)
{
    return client_host_has_room(connection_of(request)->client.wire);
}

static bool is_acknowledged(struct request *request, uint32_t milliseconds)
{
    return client_host_answers(connection_of(request)->client.wire, milliseconds);
}

static struct rebind_request inspect(struct request *request)
{
    return rebind_inspect(connection_of(request)->client.wire, request->timing.begun_ns);
}

static bool park(struct request *request)
{
    struct connection *connection = connection_of(request);

    if (!exchange_park(request))
        return false;
    connection->parked = true;
    if (connection->handle != NULL && !connection->suspended) {
        MHD_suspend_connection(connection->handle);
        connection->suspended = true;
    }
    if (request->gone != NULL)
        hangups_arm(request->service->frontend->hangups, &connection->hangup, report_gone, request);
    return true;
}

void connection_leave_park(struct connection *connection)
{
    struct request *request = &connection->request;

    if (request->gone != NULL)
        hangups_disarm(request->service->frontend->hangups, &connection->hangup);
    connection->parked = false;
    exchange_leave_park(request);
}

static void unpark(struct request *request)
{
    struct connection *connection = connection_of(request);

    worker_post(connection->library->worker, &connection->resume);
}

static void unpark_later(struct request *request)
{
    struct connection *connection = connection_of(request);

    worker_post_later(connection->library->worker, &connection->resume);
}

void connection_advance(struct connection *connection)
{
    struct request *request = &connection->request;

    if (request->reply.status != STATUS_NONE ||
        !exchange_yield(request, connection->library->worker))
        request->finish(request);
    if (connection->parked || request->reply.hang_up)
        return;
    ASSERT(request->reply.status != STATUS_NONE);
    exchange_prepare_reply(request, 0);
}

// The library serves a resumed connection after all that are still sending a body. By then the
// worker may be late in every iteration, and a step that ran there would yield for ever.
static void resume(struct worker_task *task)
{
    struct connection *connection = CONTAINER_OF(task, struct connection, resume);

    if (connection->answering) {
        connection_leave_park(connection);
        connection_advance(connection);
        if (connection->parked)
            return;
    }
    connection->suspended = false;
    connection->library->due = true;
    MHD_resume_connection(connection->handle);
}

static const struct carrier carrier = {.park = park,
                                       .unpark = unpark,
                                       .unpark_later = unpark_later,
                                       .set_ack_timeout = set_ack_timeout,
                                       .is_acknowledged = is_acknowledged,
                                       .has_room = has_room,
                                       .inspect = inspect};

// ---- Long replies ------------------------------------------------------------------------------

static void resume_stream(void *request)
{
    unpark_later(request);
}

static void hang_up(void *stream, bool left)
{
    stream_hang_up(stream, left);
}

void connection_begin_stream(struct connection *connection)
{
    struct request *request = &connection->request;
    struct stream *stream = request->reply.stream;

    stream_attach(stream, resume_stream, request);
    hangups_arm(request->service->frontend->hangups, &connection->hangup, hang_up, stream);
}

// Parks the request before the stream sleeps, because from then on any thread may resume it.
bool connection_await_stream(struct connection *connection)
{
    struct request *request = &connection->request;

    if (!park(request))
        return false;
    if (!stream_sleep(request->reply.stream))
        unpark_later(request);
    return true;
}

// A failed write may precede the door's notice that the client has left, so settle that first.
void connection_end_stream(struct connection *connection)
{
    hangups_settle(connection->request.service->frontend->hangups, &connection->hangup);
    client_host_set_timeout(connection->client.wire, CONNECTION_TIMEOUT_MS);
    atomic_store(&connection->has_own_timeout, false);
}

// When a content reader ends a connection, libmicrohttpd 0.9.75 closes it only at the next event on
// its socket, or after all older idle connections. It reports no event of a resumed connection. But
// it closes one immediately if a write fails, so it gets a byte that cannot be sent.
ssize_t connection_cut_reply(struct connection *connection, char *into)
{
    atomic_store(&connection->hangup.cut, true);
    shutdown(connection->fd, SHUT_RDWR);
    *into = '\0';
    return 1;
}

// ---- The list and the phases -------------------------------------------------------------------

void connections_init(struct connections *connections, struct service *service)
{
    pthread_mutex_init(&connections->lock, NULL);
    LIST_INIT(&connections->list);
    connections->service = service;
}

void connections_deinit(struct connections *connections)
{
    pthread_mutex_destroy(&connections->lock);
}

struct connection *connections_open(struct connections *connections, int fd,
                                    const struct client *client)
{
    struct connection *connection = memory_zalloc(sizeof *connection);

    connection->request.service = connections->service;
    connection->owner = connections;
    connection->fd = fd;
    connection->client = *client;
    connection->request.carrier = &carrier;
    connection->request.client = &connection->client.address;
    connection->resume.run = resume;
    connection->hangup.fd = client->wire;
    if (client->relay != NULL)
        relay_report_cut(client->relay, &connection->hangup.cut);
    atomic_init(&connection->since_ns, clock_monotonic_ns());
    pthread_mutex_lock(&connections->lock);
    LIST_INSERT_HEAD(&connections->list, connection, link);
    pthread_mutex_unlock(&connections->lock);
    return connection;
}

void connections_close(struct connections *connections, struct connection *connection)
{
    pthread_mutex_lock(&connections->lock);
    LIST_REMOVE(connection, link);
    pthread_mutex_unlock(&connections->lock);
    request_deinit(&connection->request);
    free(connection->header_values);
    free(connection);
}

bool connection_enter(struct connection *connection, enum connection_phase from,
                      enum connection_phase to)
{
    int expected = (int)from;

    // PHASE_BUSY has no deadline, so it needs no start time.
    if (to != PHASE_BUSY)
        atomic_store_explicit(&connection->since_ns, clock_monotonic_ns(), memory_order_relaxed);
    return atomic_compare_exchange_strong(&connection->phase, &expected, (int)to);
}

void connection_progress(struct connection *connection, size_t bytes)
{
    uint64_t since_ns = atomic_load_explicit(&connection->since_ns, memory_order_relaxed);

    atomic_store_explicit(&connection->since_ns, exchange_credit(since_ns, bytes),
                          memory_order_relaxed);
}

void connection_refuse(struct connection *connection, enum connection_phase phase, enum error error,
                       const char *detail)
{
    struct service *service = connection->request.service;
    char canned[CANNED_MAX];
    int expected = (int)phase;

    if (!atomic_compare_exchange_strong(&connection->phase, &expected, PHASE_EXPIRED))
        return;
    size_t length = canned_reply(service, error, detail, canned);
    (void)send(connection->fd, canned, length, MSG_DONTWAIT | MSG_NOSIGNAL);
    shutdown(connection->fd, SHUT_RDWR);
}

void connections_expire(struct connections *connections, uint64_t reading_before_ns,
                        uint64_t idle_before_ns)
{
    uint64_t pause_ns = PAUSE_MAX_S * NS_PER_S;
    uint64_t pause_before_ns = idle_before_ns > pause_ns ? idle_before_ns - pause_ns : 0;

    pthread_mutex_lock(&connections->lock);
    for (struct connection *at = LIST_FIRST(&connections->list); at != NULL;
         at = LIST_NEXT(at, link)) {
        // Read the phase first, so that a new phase is never paired with an old start time.
        enum connection_phase phase = (enum connection_phase)atomic_load(&at->phase);
        uint64_t since_ns = atomic_load(&at->since_ns);
        bool slow = phase == PHASE_READING && since_ns < reading_before_ns;
        bool trickles = phase == PHASE_IDLE && since_ns < idle_before_ns &&
                        (at->reader.since_ns == 0 || since_ns < pause_before_ns);
        if (slow || trickles)
            connection_refuse(at, phase, ERROR_REQUEST_TIMEOUT,
                              exchange_detail(ERROR_REQUEST_TIMEOUT));
    }
    pthread_mutex_unlock(&connections->lock);
}

// Returns whether the client may have unread data. Recent output may reach the socket only after
// this check, so it counts for the next check too.
static bool may_have_unread_output(struct connection *connection)
{
    int lately = OUTPUT_RECENT;
    bool has_output = atomic_load(&connection->output) != OUTPUT_NONE;
    bool may = has_output || connection->had_output || connection->reader.since_ns != 0;

    if (has_output)
        atomic_compare_exchange_strong(&connection->output, &lately, OUTPUT_NONE);
    connection->had_output = has_output;
    return may;
}

void connections_check_readers(struct connections *connections, uint64_t now_ns, bool spared)
{
    pthread_mutex_lock(&connections->lock);
    for (struct connection *at = LIST_FIRST(&connections->list); at != NULL;
         at = LIST_NEXT(at, link)) {
        if (!atomic_load(&at->has_own_timeout) && may_have_unread_output(at))
            pausing_reader_check(&at->reader, at->client.wire, now_ns, CONNECTION_TIMEOUT_MS,
                                 spared);
    }
    pthread_mutex_unlock(&connections->lock);
}

static bool has_sent(const struct connection *connection)
{
    char byte;

    return recv(connection->fd, &byte, sizeof byte, MSG_PEEK | MSG_DONTWAIT) > 0 ||
           recv(connection->client.wire, &byte, sizeof byte, MSG_PEEK | MSG_DONTWAIT) > 0;
}

bool connections_expect(struct connections *connections, uint64_t since_ns)
{
    bool expected = false;

    pthread_mutex_lock(&connections->lock);
    for (struct connection *at = LIST_FIRST(&connections->list); at != NULL && !expected;
         at = LIST_NEXT(at, link)) {
        int phase = atomic_load(&at->phase);
        bool lately = atomic_load(&at->since_ns) > since_ns;
        expected =
            (phase == PHASE_IDLE && (lately || has_sent(at))) || (phase == PHASE_READING && lately);
    }
    pthread_mutex_unlock(&connections->lock);
    return expected;
}
