// SPDX-License-Identifier: Apache-2.0
// Every stream after a connection's first counts as one more connection. It counts until its work
// has ended, so a client gains nothing by cancelling requests.
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "api/http/exchange.h"
#include "api/http/h2_parts.h"
#include "base/clock.h"
#include "base/memory.h"
#include "edge/clients/admission.h"

enum {
    SPARES_MAX = 1024, // per worker, besides one for each connection
    KEPT_HEAD_BYTES = 2048,
    REFUSED_BYTES = 8 << 10, // charged to the budget for a stream that the admission does not count
};

void h2_touch(struct h2_connection *connection)
{
    if (!connection->touched)
        fifo_push(&connection->h2->touched, &connection->touched_link);
    connection->touched = true;
}

void h2_send_away(struct h2_connection *connection)
{
    if (connection->state != H2_OPEN || connection->session == NULL)
        return;
    nghttp2_submit_shutdown_notice(connection->session);
    connection->state = H2_WARNED;
    connection->state_ns = clock_monotonic_ns();
    h2_touch(connection);
}

// ---- Callbacks for handlers --------------------------------------------------------------------

static struct h2_stream *stream_of(struct request *request)
{
    return CONTAINER_OF(request, struct h2_stream, request);
}

static bool park(struct request *request)
{
    struct h2_stream *stream = stream_of(request);

    stream->parked = exchange_park(request);
    if (stream->parked && stream->closed && request->gone != NULL)
        request->gone(request);
    return stream->parked;
}

static void unpark(struct request *request)
{
    struct h2_stream *stream = stream_of(request);

    worker_post(stream->connection->h2->worker, &stream->resume);
}

static void unpark_later(struct request *request)
{
    struct h2_stream *stream = stream_of(request);

    worker_post_later(stream->connection->h2->worker, &stream->resume);
}

// The socket gets the longest timeout of its streams, and h2_check enforces the others. The
// timeout of a paused reader is left to that check.
static void set_ack_timeout(struct request *request, uint32_t milliseconds)
{
    struct h2_connection *connection = stream_of(request)->connection;

    stream_of(request)->ack_timeout_ms = milliseconds;
    if (milliseconds <= connection->timeout_ms || connection->reader.since_ns != 0)
        return;
    connection->timeout_ms = milliseconds;
    client_host_set_timeout(connection->transport.fd, milliseconds);
}

static bool is_acknowledged(struct request *request, uint32_t milliseconds)
{
    return client_host_answers(stream_of(request)->connection->transport.fd, milliseconds);
}

// While other streams keep the socket full, its window says nothing about this one's reader.
static bool has_room(struct request *request)
{
    const struct h2_stream *stream = stream_of(request);
    const struct h2_connection *connection = stream->connection;

    return stream->pending.length == 0 &&
           (connection->unsent.length > 0 || client_host_has_room(connection->transport.fd));
}

// The kernel's times belong to the newest frames, which may be those of other streams.
static struct rebind_request inspect(struct request *request)
{
    const struct h2_stream *stream = stream_of(request);
    bool closed = stream->closed || client_host_traffic(stream->connection->transport.fd).closed;

    return (struct rebind_request){.closed = closed,
                                   .sent_ns = closed ? stream->earliest_ns : stream->arrived_ns};
}

static const struct carrier carrier = {.park = park,
                                       .unpark = unpark,
                                       .unpark_later = unpark_later,
                                       .set_ack_timeout = set_ack_timeout,
                                       .is_acknowledged = is_acknowledged,
                                       .has_room = has_room,
                                       .inspect = inspect};

// ---- Spare streams -----------------------------------------------------------------------------

static void free_stream(struct h2_stream *stream)
{
    request_deinit(&stream->request);
    buffer_deinit(&stream->head);
    free(stream);
}

static struct h2_stream *take_spare(struct h2_connection *connection)
{
    struct h2_stream *stream = LIST_FIRST(&connection->spares);
    size_t start = offsetof(struct h2_stream, id);

    if (stream != NULL) {
        LIST_REMOVE(stream, link);
        connection->h2->spare_count -= !LIST_EMPTY(&connection->spares);
        memset((char *)stream + start, 0, sizeof *stream - start);
        return stream;
    }
    stream = memory_zalloc(sizeof *stream);
    stream->connection = connection;
    stream->request.service = connection->h2->service;
    stream->request.shared_reading = &connection->h2->shared_reading;
    stream->request.carrier = &carrier;
    stream->request.client = &connection->transport.address;
    return stream;
}

static void keep_spare(struct h2_connection *connection, struct h2_stream *stream)
{
    bool further = !LIST_EMPTY(&connection->spares);

    if (further && connection->h2->spare_count == SPARES_MAX) {
        free_stream(stream);
        return;
    }
    if (stream->head.capacity > KEPT_HEAD_BYTES)
        buffer_deinit(&stream->head);
    buffer_clear(&stream->head);
    connection->h2->spare_count += further;
    LIST_INSERT_HEAD(&connection->spares, stream, link);
}

void h2_trim_spares(struct h2_connection *connection, size_t kept)
{
    struct h2_stream *stream = LIST_FIRST(&connection->spares);

    for (size_t i = 0; stream != NULL; i++) {
        struct h2_stream *next = LIST_NEXT(stream, link);
        if (i >= kept) {
            LIST_REMOVE(stream, link);
            connection->h2->spare_count -= !LIST_EMPTY(&connection->spares);
            free_stream(stream);
        }
        stream = next;
    }
}

// ---- Opening and closing -----------------------------------------------------------------------

// Returns whether a stream beyond the limit may open. A connection may always have one, because
// only its head shows whether it is the short request that is served (h2_request.c).
static bool hold_refused(const struct h2_connection *connection)
{
    struct budget *budget = &connection->h2->service->frontend->budget;

    if (connection->stream_count > connection->admitted_count)
        return budget_take(budget, REFUSED_BYTES, UINT64_MAX);
    budget_add(budget, REFUSED_BYTES);
    return true;
}

struct h2_stream *h2_stream_open(struct h2_connection *connection, int32_t id)
{
    struct service *service = connection->h2->service;
    struct frontend *frontend = service->frontend;
    enum error refusal = ERROR_OK;

    if (connection->stream_count - connection->ending_count >= H2_STREAMS_MAX)
        return NULL;
    if (connection->admitted_count > 0)
        refusal = admission_enter(frontend->admission, &connection->transport.address.any);
    if (refusal != ERROR_OK && !hold_refused(connection)) {
        counter_add(&service->metrics.refused, 1);
        return NULL;
    }
    struct h2_stream *stream = take_spare(connection);
    stream->id = id;
    stream->refusal = refusal;
    stream->since_ns = connection->h2->awake_ns;
    stream->arrived_ns = connection->arrived_ns;
    stream->earliest_ns = connection->earliest_ns;
    LIST_INSERT_HEAD(&connection->streams, stream, link);
    connection->stream_count++;
    connection->admitted_count += refusal == ERROR_OK;
    counter_add(&service->metrics.streams_opened, 1);
    return stream;
}

static void retire(struct h2_stream *stream)
{
    struct h2_connection *connection = stream->connection;
    struct service *service = connection->h2->service;

    if (connection->extra == stream)
        connection->extra = NULL;
    if (stream->refusal != ERROR_OK)
        budget_give(&service->frontend->budget, REFUSED_BYTES);
    else if (--connection->admitted_count > 0)
        admission_leave(service->frontend->admission, &connection->transport.address.any);
    counter_add(&service->metrics.streams_closed, 1);
    exchange_end(&stream->request, stream->phase >= H2_BODY);
    buffer_deinit(&stream->pending);
    connection->unread -= stream->unread;
    connection->ending_count -= stream->last_wake;
    LIST_REMOVE(stream, link);
    if (--connection->stream_count == 0)
        connection->idle_ns = clock_monotonic_ns();
    keep_spare(connection, stream);
}

void h2_stream_close(struct h2_stream *stream, bool left)
{
    struct h2_connection *connection = stream->connection;
    struct request *request = &stream->request;

    if (!stream->closed) {
        stream->closed = true;
        stream->left = left;
        nghttp2_session_set_stream_user_data(connection->session, stream->id, NULL);
        stream->last_wake = stream->phase == H2_REPLYING && request->reply.stream != NULL;
        connection->ending_count += stream->last_wake;
        if (stream->last_wake)
            stream_hang_up(request->reply.stream, left);
        else if (stream->parked && request->gone != NULL)
            request->gone(request);
    }
    if (connection->session == NULL)
        h2_touch(connection);
    if (!stream->parked && !stream->queued)
        retire(stream);
}

void h2_stream_cut(struct h2_stream *stream, uint32_t code)
{
    struct h2_connection *connection = stream->connection;

    if (!stream->closed)
        nghttp2_submit_rst_stream(connection->session, NGHTTP2_FLAG_NONE, stream->id, code);
    h2_touch(connection);
    h2_stream_close(stream, false);
}
