// SPDX-License-Identifier: Apache-2.0
// The callbacks for libmicrohttpd. A reply that is queued in the first call for a request closes
// the connection, so that is done only when the connection must be closed. Otherwise a request is
// answered only in the last call.
#include "api/http/http1.h"

#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "api/body_turn.h"
#include "api/http/api.h"
#include "api/http/canned.h"
#include "api/http/dispatch.h"
#include "api/http/exchange.h"
#include "api/http/first_line.h"
#include "api/http/handover.h"
#include "api/http/http_download.h"
#include "api/http/http_heads.h"
#include "api/http/http_reply.h"
#include "api/http/http_stream.h"
#include "api/http/outlet.h"
#include "api/watching/shared_reading.h"
#include "base/memory.h"

enum {
    POOL_LEAST_BYTES = 16 << 10, // per connection: request head, reply head, read buffer
    POOL_SPARE_BYTES = 8 << 10,  // in addition to the request head, whose cookies are stored twice
    REPLY_HEAD_BYTES = 3 << 10,  // enough for all headers and the longest Location
    LIMIT_SPARE = 64,            // keeps the library's connection limit above Curlew's
    DISCARDED_MAX = 64 << 20, // bytes of a refused body to read, so that the client sees the reply
    IDLE_RUNS_MAX = 64,
    IDLE_MS = 10,
};

struct daemon {
    struct library library;
    struct http1 *http1;
    struct MHD_Daemon *handle;  // NULL unless it runs
    struct worker_socket epoll; // the daemon's
    unsigned open;              // connections
};

struct http1 {
    struct service *service;
    struct connections *connections;
    struct log_pace *pace;
    struct worker *worker;
    struct kept_replies *kept;
    struct relays *relays;
    struct outlets *outlets;
    struct heads heads;
    struct shared_reading shared_reading;
    bool hands_over;     // the library's next log line is about a handover, and no error
    unsigned announced;  // counts the connections that the library has announced
    size_t daemons_used; // none of the later ones has ever run
    size_t daemons_most;
    struct daemon daemons[]; // the first runs until http1_stop, the others while they are needed
};

// ---- Requests ----------------------------------------------------------------------------------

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

    (void)kind;
    request->headers.folded |= is_folded(name, name_length, value);
    exchange_add_header(request, name, name_length, value, value_length);
    return MHD_YES;
}

// Returns whether to close the connection instead of reading and discarding a refused body.
static bool must_close(const struct request *request)
{
    const char *length = request->headers.value[HEADER_CONTENT_LENGTH];

    return request->reply.status != STATUS_NONE && request->has_body &&
           (request->headers.count[HEADER_EXPECT] > 0 ||
            (length != NULL && strtoull(length, NULL, 10) > DISCARDED_MAX));
}

static enum MHD_Result queue_reply(struct http1 *http1, struct connection *connection)
{
    struct request *request = &connection->request;

    if (request->reply.stream != NULL && request->method != METHOD_HEAD) {
        if (!handover_begin(connection))
            return http_stream_queue(connection);
        http1->hands_over = true;
        return MHD_NO;
    }
    atomic_store(&connection->output, OUTPUT_SENDING);
    if (request->reply.download != NULL)
        return http_download_queue(connection);
    return http_reply_queue(connection->handle, request, connection->library->kept,
                            &connection->used);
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
static void end_backup_timeout(const struct http1 *http1, struct connection *connection)
{
    if (!connection->has_backup_timeout)
        return;
    connection->has_backup_timeout = false;
    MHD_set_connection_option(connection->handle, MHD_CONNECTION_OPTION_TIMEOUT,
                              idle_timeout_s(&http1->service->limits));
}

static enum MHD_Result answer_head(struct http1 *http1, struct connection *connection,
                                   const char *method, const char *version)
{
    struct request *request = &connection->request;

    connection->head_seen = true;
    connection->has_chunks = strcmp(version, MHD_HTTP_VERSION_1_0) != 0;
    connection->client.parsed +=
        MHD_get_connection_info(connection->handle, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)
            ->header_size;
    heads_end(connection);
    end_backup_timeout(http1, connection);
    exchange_begin(request);
    request->headers.memory = request->target.length;
    MHD_get_connection_values_n(connection->handle, MHD_HEADER_KIND, take_header, request);
    keep_nul(connection, version);
    if (dispatch_head(request, method, version) && !must_close(request))
        return MHD_YES;
    if (!connection_enter(connection, PHASE_READING, PHASE_BUSY))
        return MHD_NO;
    exchange_prepare_reply(request, 0);
    return queue_reply(http1, connection);
}

// The sender's deadline stops while its body waits.
static bool awaits_turn(struct connection *connection, size_t arriving)
{
    if (!body_turn_await(&connection->request, arriving))
        return false;
    connection_enter(connection, PHASE_READING, PHASE_BUSY);
    return true;
}

// Returns false if the connection must be closed. The library can reply only after the whole body.
static bool end_waiting(struct connection *connection)
{
    connection_leave_park(connection);
    connection_enter(connection, PHASE_BUSY, PHASE_READING);
    if (body_turn_resume(&connection->request))
        return true;
    connection_refuse(connection, PHASE_READING, connection->request.reply.error,
                      "the node had no time to read this large request; send it again later");
    return false;
}

static enum MHD_Result take_body(struct connection *connection, const char *data, size_t length)
{
    struct request *request = &connection->request;

    if (request->reply.status == STATUS_NONE) {
        connection_progress(connection, length);
        if (exchange_take_body(request, data, length))
            return MHD_YES;
    }
    connection->discarded += length;
    return connection->discarded <= DISCARDED_MAX ? MHD_YES : MHD_NO;
}

static enum MHD_Result answer(struct http1 *http1, struct connection *connection)
{
    struct request *request = &connection->request;

    if (!connection->answering) {
        if (!connection_enter(connection, PHASE_READING, PHASE_BUSY))
            return MHD_NO;
        dispatch_touch_session(request);
        request->finish = dispatch_run;
        connection->answering = true;
        connection_advance(connection);
    }
    if (connection->parked)
        return MHD_YES;
    connection->answering = false;
    return request->reply.hang_up ? MHD_NO : queue_reply(http1, connection);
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
    connection->library->idle_runs = 0;
    if (!connection->head_seen)
        return answer_head(context, connection, method, version);
    if (*length == 0)
        return answer(context, connection);
    if (connection->parked && !end_waiting(connection))
        return MHD_NO;
    if (awaits_turn(connection, *length))
        return MHD_YES;
    size_t taken = *length;
    *length = 0;
    connection->client.parsed += taken;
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
    struct http1 *http1 = context;
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct connection *connection = info != NULL ? info->socket_context : NULL;

    if (connection == NULL || !connection_enter(connection, PHASE_IDLE, PHASE_READING))
        return NULL;
    heads_begin(&http1->heads, connection);
    connection->target_end = target + strlen(target);
    buffer_append(&connection->request.target, target, strlen(target) + 1);
    hide_query(target);
    return connection;
}

static void end_request(void *context, struct MHD_Connection *handle_, void **state,
                        enum MHD_RequestTerminationCode code)
{
    struct http1 *http1 = context;
    struct connection *connection = *state;

    (void)handle_;
    (void)code;
    *state = NULL;
    http1->hands_over = false;
    if (connection == NULL || connection->header_values != NULL)
        return;
    heads_end(connection);
    if (connection->parked)
        connection_leave_park(connection);
    if (connection->request.reply.stream != NULL)
        connection_end_stream(connection);
    if (connection->used != NULL)
        kept_replies_give(connection->library->kept, connection->used);
    connection->used = NULL;
    connection->discarded = 0;
    atomic_store(&connection->output, OUTPUT_RECENT);
    if (!connection_enter(connection, PHASE_BUSY, PHASE_IDLE))
        connection_enter(connection, PHASE_READING, PHASE_IDLE);
    exchange_end(&connection->request, connection->head_seen);
    connection->head_seen = false;
}

// ---- Connections -------------------------------------------------------------------------------

static void release(struct http1 *http1, const struct client *client)
{
    if (client->relay != NULL)
        relay_release(client->relay);
    else
        admission_leave(http1->service->frontend->admission, &client->address.any);
    counter_add(&http1->service->metrics.closed, 1);
}

static void leave_library(struct http1 *http1, struct connection *connection)
{
    struct transport transport;
    struct buffer unsent = {0};

    if (connection->header_values != NULL) {
        if (handover_finish(connection, &transport, &unsent)) {
            outlet_open(http1->outlets, connection, transport, unsent);
            return;
        }
        exchange_end(&connection->request, true);
    }
    heads_end(connection);
    hangups_forget(http1->service->frontend->hangups, &connection->hangup);
    release(http1, &connection->client);
    connections_close(http1->connections, connection);
}

static void notice_connection(void *context, struct MHD_Connection *handle_, void **socket_context,
                              enum MHD_ConnectionNotificationCode code)
{
    struct daemon *daemon = context;
    struct http1 *http1 = daemon->http1;
    struct connection *connection = *socket_context;

    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        int fd = MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
        const void *client =
            MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
        connection = connections_open(http1->connections, fd, client);
        http1->announced++;
        daemon->open++;
        connection->handle = handle_;
        connection->library = &daemon->library;
        connection->request.shared_reading = &http1->shared_reading;
        *socket_context = connection;
    } else if (connection != NULL) {
        daemon->open--;
        leave_library(http1, connection);
        *socket_context = NULL;
    }
}

// Rate-limits the library's log, because it writes a line for each malformed request, which could
// fill a disk.
static void __attribute__((format(printf, 2, 0))) log_library(void *context, const char *format,
                                                              va_list arguments)
{
    struct http1 *http1 = context;
    char text[200];
    char quoted[LOG_QUOTED_MAX];
    uint64_t left_out;

    heads_inspect_log(&http1->heads, format, arguments);
    if (http1->hands_over || !log_pace_allows(http1->pace, 1, &left_out))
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

size_t http1_head_memory(const struct api_limits *limits)
{
    return pool_bytes(limits) - REPLY_HEAD_BYTES;
}

static struct MHD_Daemon *start_library(struct daemon *daemon)
{
    struct http1 *http1 = daemon->http1;
    const struct api_limits *limits = &http1->service->limits;
    unsigned idle_s = idle_timeout_s(limits);
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_TURBO |
                     MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ERROR_LOG;

    return MHD_start_daemon(
        flags, 0, NULL, NULL, handle, http1, MHD_OPTION_EXTERNAL_LOGGER, log_library, http1,
        MHD_OPTION_CONNECTION_LIMIT, http1->service->frontend->limits.connections + LIMIT_SPARE,
        MHD_OPTION_CONNECTION_TIMEOUT, idle_s, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        pool_bytes(limits), MHD_OPTION_URI_LOG_CALLBACK, take_target, http1,
        MHD_OPTION_UNESCAPE_CALLBACK, keep_encoded, NULL, MHD_OPTION_NOTIFY_COMPLETED, end_request,
        http1, MHD_OPTION_NOTIFY_CONNECTION, notice_connection, daemon, MHD_OPTION_END);
}

// ---- Daemons -----------------------------------------------------------------------------------

static void note_event(struct worker_socket *socket, uint32_t events)
{
    (void)events;
    CONTAINER_OF(socket, struct daemon, epoll)->library.due = true;
}

static void stop_daemon(struct daemon *daemon)
{
    if (daemon->handle == NULL)
        return;
    worker_watch(daemon->library.worker, &daemon->epoll, 0);
    MHD_stop_daemon(daemon->handle);
    daemon->handle = NULL;
}

static bool start_daemon(struct http1 *http1, size_t index)
{
    struct daemon *daemon = &http1->daemons[index];

    *daemon = (struct daemon){.library = {.worker = http1->worker, .kept = http1->kept},
                              .http1 = http1,
                              .epoll.ready = note_event};
    daemon->handle = start_library(daemon);
    if (daemon->handle == NULL)
        return false;
    if (index >= http1->daemons_used)
        http1->daemons_used = index + 1;
    daemon->epoll.fd = MHD_get_daemon_info(daemon->handle, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    if (!worker_watch(http1->worker, &daemon->epoll, EPOLLIN))
        stop_daemon(daemon);
    return daemon->handle != NULL;
}

// Returns the first daemon that has room, or else the one with the fewest connections.
static struct daemon *choose_daemon(struct http1 *http1)
{
    struct daemon *emptiest = &http1->daemons[0];

    for (size_t i = 0; i < http1->daemons_most; i++) {
        struct daemon *daemon = &http1->daemons[i];
        if (daemon->handle == NULL && !start_daemon(http1, i))
            break;
        if (daemon->open < API_DAEMON_CONNECTIONS)
            return daemon;
        if (daemon->open < emptiest->open)
            emptiest = daemon;
    }
    return emptiest;
}

// ---- The worker's loop -------------------------------------------------------------------------

// Closes a connection for whose relay no descriptors are free.
static void refuse(struct http1 *http1, struct transport *transport)
{
    struct service *service = http1->service;
    const struct buffer *early = &transport->early;
    int first_line = early->length > 0 ? first_line_judge((const char *)early->data, early->length)
                                       : FIRST_LINE_USUAL;
    char canned[CANNED_MAX];

    admission_leave(service->frontend->admission, &transport->address.any);
    transport_write(transport, canned,
                    canned_refusal(service, first_line, ERROR_OVERLOADED, canned));
    transport_deinit(transport);
    counter_add(&service->metrics.refused, 1);
    counter_add(&service->metrics.closed, 1);
}

// The library copies as many bytes of the address as it is given, without interpreting them. If it
// fails, it closes the socket, perhaps after it has announced the connection and its end.
static void enter_library(void *context, struct transport transport, uint64_t parsed)
{
    struct http1 *http1 = context;
    struct client client = {.address = transport.address, .wire = transport.fd, .parsed = parsed};
    struct daemon *daemon = choose_daemon(http1);
    int fd = transport.fd;

    if (transport.tls != NULL &&
        (client.relay = relay_open(http1->relays, transport, &daemon->library.due, &fd)) == NULL) {
        refuse(http1, &transport);
        return;
    }
    unsigned announced = http1->announced;
    if (MHD_add_connection(daemon->handle, fd, &client.address.any, sizeof client) != MHD_YES &&
        announced == http1->announced)
        release(http1, &client);
    daemon->library.due = true;
}

void http1_adopt(struct http1 *http1, struct transport transport)
{
    counter_add(&http1->service->metrics.opened, 1);
    enter_library(http1, transport, 0);
}

static int library_wait_ms(const struct daemon *daemon)
{
    MHD_UNSIGNED_LONG_LONG timeout_ms;

    if (MHD_get_timeout(daemon->handle, &timeout_ms) != MHD_YES || timeout_ms > WORKER_FOR_EVER)
        return WORKER_FOR_EVER;
    return (int)timeout_ms;
}

// If the first line of a chunk does not fit into its memory, libmicrohttpd 0.9.75 makes no progress
// but asks to be called again immediately, until the request times out. So wait IDLE_MS after more
// than IDLE_RUNS_MAX idle runs. Fewer are normal: the library reads the end of a head that barely
// fits at 128 bytes per run.
static int run_library(struct daemon *daemon)
{
    struct library *library = &daemon->library;
    int wait_ms = library->due ? 0 : library_wait_ms(daemon);

    if (wait_ms > 0)
        return wait_ms;
    library->idle_runs = library->due ? 0 : library->idle_runs + 1;
    library->due = false;
    MHD_run(daemon->handle);
    wait_ms = library_wait_ms(daemon);
    return library->idle_runs > IDLE_RUNS_MAX && wait_ms < IDLE_MS ? IDLE_MS : wait_ms;
}

int http1_finish(struct http1 *http1)
{
    int library_ms = WORKER_FOR_EVER;

    for (size_t i = 0; i < http1->daemons_used; i++) {
        struct daemon *daemon = &http1->daemons[i];
        int wait_ms = daemon->handle != NULL ? run_library(daemon) : WORKER_FOR_EVER;
        library_ms = wait_ms < library_ms ? wait_ms : library_ms;
        if (i > 0 && daemon->open == 0)
            stop_daemon(daemon);
    }
    int relays_ms = relays_finish(http1->relays), outlets_ms = outlets_finish(http1->outlets);
    int own_ms = relays_ms < outlets_ms ? relays_ms : outlets_ms;
    return library_ms < own_ms ? library_ms : own_ms;
}

struct http1 *http1_new(struct connections *connections, struct worker *worker,
                        struct log_pace *pace, uint32_t share)
{
    const size_t most = 1 + share / API_DAEMON_CONNECTIONS;
    struct http1 *http1 = memory_zalloc(sizeof *http1 + most * sizeof *http1->daemons);

    http1->service = connections->service;
    http1->connections = connections;
    http1->pace = pace;
    http1->worker = worker;
    http1->kept = kept_replies_new();
    http1->relays = relays_new(worker, http1->service->frontend->admission);
    http1->outlets = outlets_new(http1->service, worker, enter_library, http1);
    http1->daemons_most = most;
    if (start_daemon(http1, 0))
        return http1;
    http1_free(http1);
    return NULL;
}

void http1_stop(struct http1 *http1)
{
    for (size_t i = 0; i < http1->daemons_used; i++)
        stop_daemon(&http1->daemons[i]);
    outlets_stop(http1->outlets);
}

bool http1_is_done(const struct http1 *http1)
{
    return !relays_are_leaving(http1->relays);
}

void http1_free(struct http1 *http1)
{
    outlets_free(http1->outlets);
    relays_free(http1->relays);
    kept_replies_free(http1->kept);
    free(http1);
}
