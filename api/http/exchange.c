// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "api/http/exchange.h"

#include "api/access/auditing.h"
#include "api/http/dispatch.h"
#include "api/reply.h"
#include "base/clock.h"

// ---- The request -------------------------------------------------------------------------------

void exchange_begin(struct request *request)
{
    request->timing.begun_ns = clock_monotonic_ns();
    atomic_fetch_add(&request->service->in_flight, 1);
}

void exchange_add_header(struct request *request, const char *name, size_t name_length,
                         const char *value, size_t value_length)
{
    struct headers *headers = &request->headers;

    enum header_name known = headers_add(headers, name, name_length, value, value_length);
    if (known == HEADER_PREFER)
        headers_join(headers, known, value, &request->prefer_lines);
    else if (known == HEADER_COOKIE)
        headers_join(headers, known, value, &request->cookie_lines);
}

bool exchange_take_body(struct request *request, const void *data, size_t length)
{
    struct problem problem = {0};

    if (dispatch_allow_body(request, &problem) == ERROR_OK &&
        request_append_body(request, data, length, &problem) == ERROR_OK)
        return true;
    buffer_deinit(&request->body);
    request_hold(request, 0);
    reply_problem(request, &problem);
    return false;
}

uint64_t exchange_credit(uint64_t since_ns, size_t bytes)
{
    uint64_t now_ns = clock_monotonic_ns();

    since_ns += bytes * NS_PER_S / BODY_LEAST_RATE;
    return since_ns < now_ns ? since_ns : now_ns;
}

const char *exchange_detail(enum error error)
{
    if (error == ERROR_REQUEST_TIMEOUT)
        return "the request stopped arriving, or arrived too slowly (--request-timeout)";
    if (error == ERROR_TLS_REQUIRED)
        return "this port accepts only TLS (--tls-listen): use https:// instead of http://";
    return error == ERROR_OVERLOADED
               ? "the server has reached its connection limit (--max-connections)"
               : "this address has reached its connection limit (--max-connections-per-address)";
}

// ---- Waiting -----------------------------------------------------------------------------------

// Increments `parked` before it reads `closed`, so that either http_stop sees the count or this
// function sees `closed`.
bool exchange_park(struct request *request)
{
    struct service *service = request->service;

    atomic_fetch_add(&service->parked, 1);
    if (!atomic_load(&service->closed))
        return true;
    atomic_fetch_sub(&service->parked, 1);
    return false;
}

void exchange_leave_park(struct request *request)
{
    request->gone = NULL;
    atomic_fetch_sub(&request->service->parked, 1);
}

static bool takes_turn(const struct request *request, struct worker *worker)
{
    size_t bytes = request->body.length;

    return !worker_is_late(worker) &&
           (bytes <= BUDGET_SMALL_BYTES || worker_take_large(worker, bytes));
}

bool exchange_yield(struct request *request, struct worker *worker)
{
    if (takes_turn(request, worker) || dispatch_is_urgent(request) ||
        !request->carrier->park(request))
        return false;
    request->carrier->unpark_later(request);
    return true;
}

// ---- The reply ---------------------------------------------------------------------------------

void exchange_prepare_reply(struct request *request, uint64_t unread)
{
    struct problem problem = {0};

    if (request_hold_reply(request, unread, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    request->timing.replied_ns = clock_monotonic_ns();
    metrics_replied(request);
    auditing_replied(request);
}

// Behind one address, only a new connection leads a client to another node. An overloaded node
// keeps its connections, because new ones would add to its load. An election causes few handshakes,
// because the node holds each request for its `Prefer: wait` before it refuses it.
bool exchange_ends_connection(const struct request *request)
{
    return (request->reply.status == 503 && request->reply.error != ERROR_OVERLOADED) ||
           atomic_load_explicit(&request->service->frontend->draining, memory_order_relaxed);
}

void exchange_hold_stream(struct request *request, size_t copied)
{
    size_t held = stream_held(request->reply.stream) + copied;

    request_hold(request, held > REQUEST_FREE_BYTES ? held : 0);
}

ssize_t exchange_read_download(struct request *request, uint64_t position, void *into, size_t room)
{
    const struct reply *reply = &request->reply;
    uint64_t offset = reply->download_offset + position;
    uint64_t left = reply->download_length - position;
    size_t length = left < room ? (size_t)left : room;

    if (download_read(reply->download, offset, into, length) != ERROR_OK)
        return -1;
    if (offset + length == download_file(reply->download)->bytes)
        atomic_store(&request->service->metrics.backup_s, clock_wall_ms() / 1000);
    return (ssize_t)length;
}

void exchange_end(struct request *request, bool begun)
{
    timing_log(request, clock_monotonic_ns());
    auditing_ended(request);
    request_reset(request);
    if (begun)
        atomic_fetch_sub(&request->service->in_flight, 1);
}
