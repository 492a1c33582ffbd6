// SPDX-License-Identifier: Apache-2.0
// Each worker is a lane, which serves its share of the connections in both versions of HTTP.
#include "api/http/http.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "api/http/canned.h"
#include "api/http/first_line.h"
#include "api/http/http1.h"
#include "api/http/h2.h"
#include "base/clock.h"
#include "base/memory.h"

enum {
    TICK_MOST_MS = 500, // interval between checks for slow senders
    TICK_LEAST_MS = 10,
    STOP_GRACE_MS = 2000, // how long http_stop waits for clients that still send or read
    STOP_POLL_MS = 5,     // polling interval of http_stop
    STOP_QUIET_MS = 250,  // http_stop treats a connection that is idle for this long as unused
};

struct lane {
    struct worker *worker;
    struct http1 *http1;
    struct h2 *h2;
    struct worker_task stop;
    uint64_t end_ns; // when the thread ends at the latest; 0: it is not stopping
};

struct http {
    struct lane *lanes;  // `limits.workers` lanes, followed by `limits.stream_workers` more
    size_t lane_count;   // lanes that are running
    atomic_uint adopted; // counts connections, for round robin
    struct service *service;
    struct connections connections;
    struct log_pace library; // limits the library's log lines
    uint64_t checked_ns;     // time of the last check for slow senders; door thread only
    bool spared;             // the last check was skipped; door thread only
    uint64_t readers_ns;     // time of the next check for paused readers; door thread only
};

// A connection on its way to a lane. It counts as in flight.
struct arrival {
    struct worker_task task;
    struct service *service;
    struct lane *lane;
    struct transport transport;
    bool is_h2;
};

// ---- Lanes -------------------------------------------------------------------------------------

static int finish_iteration(void *context)
{
    struct lane *lane = context;
    int h2_ms = h2_finish(lane->h2), http1_ms = http1_finish(lane->http1);

    if (lane->end_ns == 0)
        return http1_ms < h2_ms ? http1_ms : h2_ms;
    bool done = http1_is_done(lane->http1) && h2_is_done(lane->h2);
    if (!done && clock_monotonic_ns() < lane->end_ns)
        return STOP_POLL_MS;
    http1_free(lane->http1);
    h2_free(lane->h2);
    return WORKER_DONE;
}

static void stop_lane(struct worker_task *task)
{
    struct lane *lane = CONTAINER_OF(task, struct lane, stop);

    lane->end_ns = clock_monotonic_ns() + STOP_GRACE_MS * NS_PER_MS;
    http1_stop(lane->http1);
    h2_stop(lane->h2);
}

static bool start_lanes(struct http *http)
{
    const struct api_limits *limits = &http->service->limits;
    uint32_t count = limits->workers + limits->stream_workers;

    http->lanes = memory_zalloc(count * sizeof *http->lanes);
    while (http->lane_count < count) {
        struct lane *lane = &http->lanes[http->lane_count];
        uint32_t alike =
            http->lane_count < limits->workers ? limits->workers : limits->stream_workers;
        lane->worker = worker_new(&http->service->frontend->busy_timers);
        lane->http1 = http1_new(&http->connections, lane->worker, &http->library,
                                http->service->frontend->limits.connections / alike);
        if (lane->http1 == NULL) {
            worker_free(lane->worker);
            return false;
        }
        lane->h2 = h2_new(http->service, lane->worker);
        lane->stop.run = stop_lane;
        worker_start(lane->worker, finish_iteration, lane);
        http->lane_count++;
    }
    return true;
}

static void stop_lanes(struct http *http)
{
    for (size_t i = 0; i < http->lane_count; i++)
        worker_post(http->lanes[i].worker, &http->lanes[i].stop);
    for (size_t i = 0; i < http->lane_count; i++)
        worker_free(http->lanes[i].worker);
}

static void http_free(struct http *http)
{
    connections_deinit(&http->connections);
    free(http->lanes);
    free(http);
}

enum error http_start(struct service *service, struct http **http, struct failure *failure)
{
    *http = memory_zalloc(sizeof **http);
    (*http)->service = service;
    (*http)->checked_ns = clock_monotonic_ns();
    connections_init(&(*http)->connections, service);
    if (start_lanes(*http))
        return ERROR_OK;
    stop_lanes(*http);
    http_free(*http);
    *http = NULL;
    return failure_set(failure, ERROR_IO, "cannot start the HTTP workers: %s", strerror(errno));
}

// ---- For the door ------------------------------------------------------------------------------

static void arrive(struct worker_task *task)
{
    struct arrival *arrival = CONTAINER_OF(task, struct arrival, task);

    if (arrival->is_h2)
        h2_adopt(arrival->lane->h2, arrival->transport);
    else
        http1_adopt(arrival->lane->http1, arrival->transport);
    atomic_fetch_sub(&arrival->service->in_flight, 1);
    free(arrival);
}

static void adopt(void *context, struct transport transport, int first_line)
{
    struct http *http = context;
    const struct api_limits *limits = &http->service->limits;
    bool waits = first_line == FIRST_LINE_WAITS || first_line == FIRST_LINE_WATCHES;
    unsigned number = atomic_fetch_add(&http->adopted, 1);
    unsigned lane =
        waits ? limits->workers + number % limits->stream_workers : number % limits->workers;
    struct arrival *arrival = memory_alloc(sizeof *arrival);

    *arrival = (struct arrival){.task.run = arrive,
                                .service = http->service,
                                .lane = &http->lanes[lane],
                                .transport = transport,
                                .is_h2 = first_line == FIRST_LINE_PREFACE};
    atomic_fetch_add(&http->service->in_flight, 1);
    worker_post(arrival->lane->worker, &arrival->task);
}

static void refuse(void *context, int fd, int first_line, enum error error)
{
    struct http *http = context;
    char canned[CANNED_MAX];

    if (error != ERROR_TLS_REQUIRED)
        counter_add(&http->service->metrics.refused, 1);
    size_t length = canned_refusal(http->service, first_line, error, canned);
    (void)send(fd, canned, length, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static int tick_ms(const struct api_limits *limits)
{
    uint64_t quarter_ms = limits->request_timeout_ms / 4;

    if (quarter_ms < TICK_LEAST_MS)
        return TICK_LEAST_MS;
    return quarter_ms > TICK_MOST_MS ? TICK_MOST_MS : (int)quarter_ms;
}

// Returns whether to skip this check for slow senders. After a pause of the whole node, the workers
// must first read what has arrived. Never skips two checks in a row.
static bool should_skip_expiry(struct http *http, uint64_t now_ns)
{
    uint64_t usual_ns = (uint64_t)tick_ms(&http->service->limits) * NS_PER_MS;
    bool late = now_ns - http->checked_ns > 2 * usual_ns;

    http->checked_ns = now_ns;
    http->spared = late && !http->spared;
    return http->spared;
}

// Clients that pause while reading keep their connections, unless the memory for replies is running
// out.
static void check_readers(struct http *http, uint64_t now_ns)
{
    bool spared = budget_has_for_readers(&http->service->frontend->budget, BUDGET_SMALL_BYTES);

    if (now_ns < http->readers_ns)
        return;
    http->readers_ns = now_ns + (uint64_t)CONNECTION_TIMEOUT_MS / PAUSING_READER_CHECKS * NS_PER_MS;
    connections_check_readers(&http->connections, now_ns, spared);
}

// The door's periodic tick: drops slow senders, checks paused readers and runs audit_tick. Returns
// the time until the next tick in ms.
static int expire(void *context)
{
    struct http *http = context;
    const struct api_limits *limits = &http->service->limits;
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t reading_ns = limits->request_timeout_ms * NS_PER_MS;
    uint64_t idle_ns = reading_ns + (limits->idle_timeout_ms + 1000) * NS_PER_MS;

    if (!should_skip_expiry(http, now_ns))
        connections_expire(&http->connections, now_ns > reading_ns ? now_ns - reading_ns : 0,
                           now_ns > idle_ns ? now_ns - idle_ns : 0);
    check_readers(http, now_ns);
    audit_tick(&http->service->frontend->audit);
    return tick_ms(limits);
}

struct protocol http_protocol(struct http *http)
{
    return (struct protocol){.context = http,
                             .judge =
                                 http->service->http2 ? first_line_judge_both : first_line_judge,
                             .adopt = adopt,
                             .refuse = refuse,
                             .explains_refusals = true,
                             .tick = expire};
}

// ---- Stopping ----------------------------------------------------------------------------------

static void wait_for_zero(const atomic_size_t *count, uint64_t deadline_ns)
{
    while (atomic_load(count) > 0 && clock_monotonic_ns() < deadline_ns)
        poll(NULL, 0, STOP_POLL_MS);
}

// Checks in the order in which a request advances, so that it cannot slip between two checks.
static bool has_work(struct http *http)
{
    uint64_t quiet_ns = clock_monotonic_ns() - STOP_QUIET_MS * NS_PER_MS;

    return connections_expect(&http->connections, quiet_ns) ||
           atomic_load(&http->service->in_flight) > 0;
}

// Waits until no request is in flight or on its way to a worker. Proxies keep connections open and
// may send a request at any time, and one that crosses the close is lost. While draining, each
// reply closes its connection, so busy connections soon end by themselves and only idle ones have
// to be closed.
static void wait_until_served(struct http *http, uint64_t deadline_ns)
{
    wait_for_zero(&http->service->in_flight, deadline_ns); // has_work walks all connections
    while (has_work(http) && clock_monotonic_ns() < deadline_ns) {
        poll(NULL, 0, STOP_POLL_MS);
        wait_for_zero(&http->service->in_flight, deadline_ns);
    }
}

// The library aborts if it is stopped with a suspended connection. So this first forbids parking,
// and then waits for the parked requests without a time limit: the backend guarantees to complete
// them. A client that does not read its reply is disconnected.
void http_stop(struct http *http)
{
    wait_until_served(http, clock_monotonic_ns() + STOP_GRACE_MS * NS_PER_MS);
    connections_expire(&http->connections, UINT64_MAX, 0);
    atomic_store(&http->service->closed, true);
    wait_for_zero(&http->service->parked, UINT64_MAX);
    wait_for_zero(&http->service->in_flight, clock_monotonic_ns() + STOP_GRACE_MS * NS_PER_MS);
    stop_lanes(http);
    http_free(http);
}
