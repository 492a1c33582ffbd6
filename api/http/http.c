// SPDX-License-Identifier: Apache-2.0
// The callbacks for libmicrohttpd. A reply that is queued in the first call for a request closes
// the connection, so that is done only when the connection must be closed. Otherwise a request is
// suspended or answered only in the last call.
#include "api/http/http.h"

#include <errno.h>
#include <inttypes.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "api/auditing.h"
#include "api/http/canned.h"
#include "api/http/connection.h"
#include "api/http/first_line.h"
#include "api/http/dispatch.h"
#include "api/http/http_reply.h"
#include "api/http/http_heads.h"
#include "api/http/http_download.h"
#include "api/http/http_stream.h"
#include "api/reply.h"
#include "api/http/worker.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "edge/clients/admission.h"
#include "edge/clients/client_host.h"

enum {
    POOL_LEAST_BYTES = 16 << 10, // per connection: request head, reply head, read buffer
    POOL_SPARE_BYTES = 8 << 10,  // in addition to the request head, whose cookies are stored twice
    REPLY_HEAD_BYTES = 3 << 10,  // enough for all headers and the longest Location
    LIMIT_SPARE = 64,            // keeps the library's connection limit above Curlew's
    DISCARDED_MAX = 64 << 20, // bytes of a refused body to read, so that the client sees the reply
    TICK_MOST_MS = 500,       // interval between checks for slow senders
    TICK_LEAST_MS = 10,
    STOP_GRACE_MS = 2000, // how long http_stop waits for requests that are still arriving
    STOP_POLL_MS = 5,     // polling interval of http_stop
    STOP_QUIET_MS = 250,  // http_stop treats a connection that is idle for this long as unused
};

static const uint64_t ns_per_ms = 1000000;

// A worker, and the context for the callbacks of its daemon.
struct lane {
    struct http *http;
    struct worker *worker;
    struct kept_replies *kept;
    struct heads heads;
};

struct http {
    struct lane *lanes;     // `limits.workers` lanes, followed by `limits.stream_workers` more
    size_t lane_count;      // lanes that are running
    unsigned adopted;       // counts sockets, for round robin; door thread only
    atomic_size_t adopting; // sockets that their worker has not taken yet
    struct service *service;
    struct connections connections;
    atomic_size_t in_flight; // requests between their head and their end
    struct log_pace library; // limits the library's log lines
    uint64_t checked_ns;     // time of the last check for slow senders; door thread only
    bool spared;             // the last check was skipped; door thread only
    uint64_t readers_ns;     // time of the next check for paused readers; door thread only
};

// libmicrohttpd 0.9.75 appends the continuation of a folded header to its name, so Content-Len
// could become Content-Length. To do so it moves the name to after the value; in any other header
// the value follows the name.
static bool is_folded(const char *name, size_t name_length, const char *value)
{
    return value != NULL && (uintptr_t)value <= (uintptr_t)name + name_length;
}

static enum MHD_Result take_header(void *context, enum MHD_ValueKind kind, const char *name,
                                   size_t name_length, const char *value, size_t value_length)
{
    struct request *request = context;
    struct headers *headers = &request->headers;

    (void)kind;
    headers->folded |= is_folded(name, name_length, value);
    enum header_name known = headers_add(headers, name, name_length, value, value_length);
    if (known == HEADER_PREFER)
        headers_join(headers, known, value, &request->prefer_lines);
    else if (known == HEADER_COOKIE)
        headers_join(headers, known, value, &request->cookie_lines);
    return MHD_YES;
}

// Returns whether to close the connection instead of reading and discarding a refused body.
static bool must_close(const struct request *request)
{
    const char *length = request->headers.value[HEADER_CONTENT_LENGTH];

    return request->headers.count[HEADER_EXPECT] > 0 ||
           (length != NULL && strtoull(length, NULL, 10) > DISCARDED_MAX);
}

static enum MHD_Result queue_reply(struct connection *connection)
{
    struct request *request = &connection->request;
    struct problem problem = {0};

    if (request_hold_reply(request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    request->timing.replied_ns = clock_monotonic_ns();
    metrics_replied(request);
    auditing_replied(request);
    if (request->reply.stream != NULL)
        return http_stream_queue(connection);
    atomic_store(&connection->output, OUTPUT_SENDING);
    if (request->reply.download != NULL)
        return http_download_queue(connection);
    return http_reply_queue(connection->handle, request, connection->kept, &connection->used);
}

// libmicrohttpd 0.9.75 cuts the target at a NUL byte. Then the version does not start right after
// the end of the target. Append %00, so that the request is refused.
static void keep_nul(struct connection *connection, const char *version)
{
    struct buffer *target = &connection->request.target;

    if (version == connection->target_end + 1)
        return;
    target->length--; // drop the terminating NUL
    buffer_text(target, "%00");
    buffer_u8(target, 0);
}

static unsigned idle_timeout_s(const struct api_limits *limits)
{
    return (unsigned)((limits->idle_timeout_ms + 999) / 1000);
}

// The timeout of a backup outlasts its request, because the client may still be reading the end.
static void end_backup_timeout(const struct http *http, struct connection *connection)
{
    if (!connection->has_backup_timeout)
        return;
    connection->has_backup_timeout = false;
    MHD_set_connection_option(connection->handle, MHD_CONNECTION_OPTION_TIMEOUT,
                              idle_timeout_s(&http->service->limits));
}

static enum MHD_Result answer_head(struct http *http, struct connection *connection,
                                   const char *method, const char *version)
{
    struct request *request = &connection->request;

    connection->head_seen = true;
    heads_end(connection);
    end_backup_timeout(http, connection);
    request->timing.begun_ns = clock_monotonic_ns();
    atomic_fetch_add(&http->in_flight, 1);
    request->headers.memory = request->target.length;
    MHD_get_connection_values_n(connection->handle, MHD_HEADER_KIND, take_header, request);
    keep_nul(connection, version);
    bool usable = dispatch_head(request, method, version);
    bool refused = request->reply.status != STATUS_NONE && request->has_body;
    if (usable && !(refused && must_close(request)))
        return MHD_YES;
    if (!connection_enter(connection, PHASE_READING, PHASE_BUSY))
        return MHD_NO;
    return queue_reply(connection);
}

static enum MHD_Result take_body(struct connection *connection, const char *data, size_t length)
{
    struct request *request = &connection->request;
    struct problem problem = {0};

    if (request->reply.status == STATUS_NONE) {
        connection_progress(connection, length);
        if (request_append_body(request, data, length, &problem) == ERROR_OK)
            return MHD_YES;
        buffer_deinit(&request->body);
        request_hold(request, 0);
        reply_problem(request, &problem);
    }
    connection->discarded += length;
    return connection->discarded <= DISCARDED_MAX ? MHD_YES : MHD_NO;
}

static enum MHD_Result answer(struct connection *connection)
{
    struct request *request = &connection->request;

    if (connection->parked) {
        connection_leave_park(connection);
    } else {
        if (!connection_enter(connection, PHASE_READING, PHASE_BUSY))
            return MHD_NO;
        dispatch_touch_session(request);
        request->finish = dispatch_run;
    }
    if (request->reply.status != STATUS_NONE || !connection_yield(connection))
        request->finish(request);
    if (connection->parked)
        return MHD_YES;
    if (request->reply.hang_up)
        return MHD_NO;
    ASSERT(request->reply.status != STATUS_NONE);
    return queue_reply(connection);
}

static enum MHD_Result handle(void *context, struct MHD_Connection *handle_, const char *url,
                              const char *method, const char *version, const char *data,
                              size_t *length, void **state)
{
    struct connection *connection = *state;

    (void)handle_;
    (void)url;
    if (connection == NULL)
        return MHD_NO;
    worker_progress(connection->worker);
    if (!connection->head_seen)
        return answer_head(context, connection, method, version);
    if (*length == 0)
        return answer(connection);
    size_t taken = *length;
    *length = 0;
    return take_body(connection, data, taken);
}

// Hides the query from the library, which would put every parameter into the connection's pool and
// send no reply at all if they did not fit. `target` is in that pool, so it is writable.
static void hide_query(const char *target)
{
    char *mark = strchr((char *)(uintptr_t)target, '?');

    if (mark != NULL)
        mark[1] = '\0';
}

// This is the only callback that sees the target as it was sent. Its result becomes *state in the
// other callbacks.
static void *take_target(void *context, const char *target, struct MHD_Connection *handle_)
{
    struct lane *lane = context;
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct connection *connection = info != NULL ? info->socket_context : NULL;

    if (connection == NULL || !connection_enter(connection, PHASE_IDLE, PHASE_READING))
        return NULL;
    heads_begin(&lane->heads, connection);
    connection->target_end = target + strlen(target);
    buffer_append(&connection->request.target, target, strlen(target) + 1);
    hide_query(target);
    return connection;
}

static void end_request(void *context, struct MHD_Connection *handle_, void **state,
                        enum MHD_RequestTerminationCode code)
{
    struct http *http = context;
    struct connection *connection = *state;

    (void)handle_;
    (void)code;
    *state = NULL;
    if (connection == NULL)
        return;
    heads_end(connection);
    if (connection->parked)
        connection_leave_park(connection);
    if (connection->request.reply.stream != NULL) {
        hangups_settle(http->service->frontend->hangups, &connection->hangup);
        client_host_set_timeout(connection->wire, CONNECTION_TIMEOUT_MS);
        atomic_store(&connection->has_own_timeout, false);
    }
    if (connection->used != NULL)
        kept_replies_give(connection->kept, connection->used);
    connection->used = NULL;
    bool counted = connection->head_seen;
    timing_log(&connection->request, clock_monotonic_ns());
    auditing_ended(&connection->request);
    request_reset(&connection->request);
    connection->head_seen = false;
    connection->discarded = 0;
    atomic_store(&connection->output, OUTPUT_RECENT);
    if (!connection_enter(connection, PHASE_BUSY, PHASE_IDLE))
        connection_enter(connection, PHASE_READING, PHASE_IDLE);
    if (counted)
        atomic_fetch_sub(&http->in_flight, 1);
}

static void notice_connection(void *context, struct MHD_Connection *handle_, void **socket_context,
                              enum MHD_ConnectionNotificationCode code)
{
    struct lane *lane = context;
    struct http *http = lane->http;
    struct connection *connection = *socket_context;

    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        int fd = MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
        const void *address =
            MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
        counter_add(&http->service->metrics.opened, 1);
        connection = connections_open(&http->connections, fd, address);
        atomic_fetch_sub(&http->adopting, 1);
        connection->handle = connection->resume.connection = handle_;
        connection->worker = lane->worker;
        connection->kept = lane->kept;
        *socket_context = connection;
    } else if (connection != NULL) {
        heads_end(connection);
        hangups_forget(http->service->frontend->hangups, &connection->hangup);
        admission_leave(http->service->frontend->admission, &connection->address.any);
        connections_close(&http->connections, connection);
        counter_add(&http->service->metrics.closed, 1);
        *socket_context = NULL;
    }
}

// Rate-limits the library's log, because it writes a line for each malformed request, which could
// fill a disk.
static void __attribute__((format(printf, 2, 0)))
log_library(void *context, const char *format, va_list arguments)
{
    struct lane *lane = context;
    char text[200];
    char quoted[LOG_QUOTED_MAX];
    uint64_t left_out;

    heads_inspect_log(&lane->heads, format, arguments);
    if (!log_pace_allows(&lane->http->library, 1, &left_out))
        return;
    vsnprintf(text, sizeof text, format, arguments);
    text[strcspn(text, "\r\n")] = '\0';
    log_write(LOG_DEBUG, "http", "library=%s", log_quote(quoted, text));
}

static size_t keep_encoded(void *context, struct MHD_Connection *handle_, char *text)
{
    (void)context;
    (void)handle_;
    return strlen(text);
}

static size_t pool_bytes(const struct api_limits *limits)
{
    size_t head =
        limits->header_bytes > limits->url_bytes ? limits->header_bytes : limits->url_bytes;
    size_t wanted = 2 * head + POOL_SPARE_BYTES;

    return wanted > POOL_LEAST_BYTES ? wanted : POOL_LEAST_BYTES;
}

size_t http_head_memory(const struct api_limits *limits)
{
    return pool_bytes(limits) - REPLY_HEAD_BYTES;
}

static struct MHD_Daemon *start_daemon(struct lane *lane)
{
    struct http *http = lane->http;
    const struct api_limits *limits = &http->service->limits;
    unsigned idle_s = idle_timeout_s(limits);
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_TURBO |
                     MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ERROR_LOG;

    return MHD_start_daemon(
        flags, 0, NULL, NULL, handle, http, MHD_OPTION_EXTERNAL_LOGGER, log_library, lane,
        MHD_OPTION_CONNECTION_LIMIT, http->service->frontend->limits.connections + LIMIT_SPARE,
        MHD_OPTION_CONNECTION_TIMEOUT, idle_s, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        pool_bytes(limits), MHD_OPTION_URI_LOG_CALLBACK, take_target, lane,
        MHD_OPTION_UNESCAPE_CALLBACK, keep_encoded, NULL, MHD_OPTION_NOTIFY_COMPLETED, end_request,
        http, MHD_OPTION_NOTIFY_CONNECTION, notice_connection, lane, MHD_OPTION_END);
}

static bool start_lanes(struct http *http)
{
    uint32_t count = http->service->limits.workers + http->service->limits.stream_workers;

    http->lanes = memory_zalloc(count * sizeof *http->lanes);
    while (http->lane_count < count) {
        struct lane *lane = &http->lanes[http->lane_count];
        lane->http = http;
        struct MHD_Daemon *daemon = start_daemon(lane);
        if (daemon == NULL)
            return false;
        lane->kept = kept_replies_new();
        lane->worker = worker_start(daemon, http->service->frontend, &http->adopting);
        http->lane_count++;
    }
    return true;
}

static void stop_lanes(struct http *http)
{
    while (http->lane_count > 0) {
        struct lane *lane = &http->lanes[--http->lane_count];
        worker_stop(lane->worker);
        kept_replies_free(lane->kept);
    }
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

static void adopt(void *context, int fd, const struct client_address *address, int first_line)
{
    struct http *http = context;
    const struct api_limits *limits = &http->service->limits;
    bool waits = first_line == FIRST_LINE_WAITS || first_line == FIRST_LINE_WATCHES;
    unsigned number = http->adopted++;
    unsigned lane =
        waits ? limits->workers + number % limits->stream_workers : number % limits->workers;

    worker_adopt(http->lanes[lane].worker, fd, address);
}

// Refuses a connection above a limit. A watch gets no reply, because an EventSource reconnects
// after a closed connection, but not after an error status.
static void refuse(void *context, int fd, int first_line, enum error error)
{
    struct http *http = context;
    char canned[CANNED_MAX];

    counter_add(&http->service->metrics.refused, 1);
    if (first_line == FIRST_LINE_WATCHES || first_line == FIRST_TLS)
        return;
    size_t length = canned_refusal(http->service, first_line == FIRST_LINE_PROBES, error, canned);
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
    uint64_t usual_ns = (uint64_t)tick_ms(&http->service->limits) * ns_per_ms;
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
    http->readers_ns = now_ns + (uint64_t)CONNECTION_TIMEOUT_MS / PAUSING_READER_CHECKS * ns_per_ms;
    connections_check_readers(&http->connections, now_ns, spared);
}

// The door's periodic tick: drops slow senders, checks paused readers and runs audit_tick. Returns
// the time until the next tick in ms.
static int expire(void *context)
{
    struct http *http = context;
    const struct api_limits *limits = &http->service->limits;
    uint64_t now_ns = clock_monotonic_ns();
    uint64_t reading_ns = limits->request_timeout_ms * ns_per_ms;
    uint64_t idle_ns = reading_ns + (limits->idle_timeout_ms + 1000) * ns_per_ms;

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
                             .judge = first_line_judge,
                             .adopt = adopt,
                             .refuse = refuse,
                             .tick = expire};
}

static void wait_for_zero(const atomic_size_t *count, uint64_t deadline_ns)
{
    while (atomic_load(count) > 0 && clock_monotonic_ns() < deadline_ns)
        poll(NULL, 0, STOP_POLL_MS);
}

// Checks in the order in which a request advances, so that it cannot slip between two checks.
static bool has_work(struct http *http)
{
    uint64_t quiet_ns = clock_monotonic_ns() - STOP_QUIET_MS * ns_per_ms;

    return atomic_load(&http->adopting) > 0 || connections_expect(&http->connections, quiet_ns) ||
           atomic_load(&http->in_flight) > 0;
}

// Waits until no request is in flight or on its way to a worker. Proxies keep connections open and
// may send a request at any time, and one that crosses the close is lost. While draining, each
// reply closes its connection, so busy connections soon end by themselves and only idle ones have
// to be closed.
static void wait_until_served(struct http *http, uint64_t deadline_ns)
{
    wait_for_zero(&http->in_flight, deadline_ns); // has_work walks all connections
    while (has_work(http) && clock_monotonic_ns() < deadline_ns) {
        poll(NULL, 0, STOP_POLL_MS);
        wait_for_zero(&http->in_flight, deadline_ns);
    }
}

// The library aborts if it is stopped with a suspended connection. So this first forbids parking,
// and then waits for the parked requests without a time limit: the backend guarantees to complete
// them. A client that does not read its reply is disconnected.
void http_stop(struct http *http)
{
    wait_until_served(http, clock_monotonic_ns() + STOP_GRACE_MS * ns_per_ms);
    connections_expire(&http->connections, UINT64_MAX, 0);
    atomic_store(&http->connections.closed, true);
    wait_for_zero(&http->connections.parked, UINT64_MAX);
    wait_for_zero(&http->in_flight, clock_monotonic_ns() + STOP_GRACE_MS * ns_per_ms);
    stop_lanes(http);
    http_free(http);
}
