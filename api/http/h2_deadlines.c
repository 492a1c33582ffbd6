// SPDX-License-Identifier: Apache-2.0
// Each limit that HTTP/1.1 has for a connection applies here to a stream, so that one slow request
// does not end the others. Only the evidence that the client's host lives belongs to the socket.
#include "api/access/access.h"
#include "api/http/exchange.h"
#include "api/http/h2_parts.h"
#include "base/clock.h"
#include "edge/protocol.h"

enum { SILENT_MS = 2000 }; // without an acknowledgement of data that was sent

// One check of a connection.
struct check {
    uint64_t now_ns;
    bool thorough;
    bool spared;          // the budget has room for clients that pause
    bool again;           // something still has a deadline
    bool needs_ping;      // a window keeps heartbeats from the client
    uint32_t shortest_ms; // of the streams' timeouts for acknowledgements
    uint32_t longest_ms;
};

static bool has_passed(const struct check *check, uint64_t since_ns, uint64_t limit_ms)
{
    return check->now_ns > since_ns + limit_ms * NS_PER_MS;
}

// ---- Streams -----------------------------------------------------------------------------------

// Returns whether the user's token and rights are unchanged. A stream checks that itself only when
// it is read, and would not notice a change that this function has seen.
static bool keeps_access(struct request *request)
{
    struct problem problem = {0};
    uint32_t changes = request->auth.changes;
    struct live_view view;

    if (!atomic_load(&request->service->open))
        return true;
    struct live *live = service_live(request->service);
    if (live_acquire(live, &view) != ERROR_OK)
        return true;
    enum error error = access_renew(request, view.view, &problem);
    live_release(live, &view);
    return error == ERROR_OK && changes == request->auth.changes;
}

// Returns how long the client may leave a reply unread.
static uint64_t pause_limit_ms(const struct h2_stream *stream, const struct check *check)
{
    uint64_t limit_ms = stream->request.reply.download != NULL
                            ? PAUSE_MAX_S * 1000
                            : stream->request.service->limits.idle_timeout_ms;

    if (stream->ack_timeout_ms != 0)
        return stream->ending ? H2_TICK_MS : stream->ack_timeout_ms;
    return !check->spared && limit_ms > CONNECTION_TIMEOUT_MS ? CONNECTION_TIMEOUT_MS : limit_ms;
}

// A stream that sleeps loses nothing by a pause, even if a little is pending.
static bool keeps_reading(struct h2_stream *stream, struct check *check)
{
    if (stream->moved || stream->parked)
        stream->since_ns = check->now_ns;
    stream->moved = false;
    if (stream->parked)
        return true;
    check->again = true;
    if (check->thorough && stream->request.reply.stream != NULL &&
        stream->since_ns != check->now_ns && !keeps_access(&stream->request))
        return false;
    return !has_passed(check, stream->since_ns, pause_limit_ms(stream, check));
}

static bool keeps_acknowledging(const struct h2_stream *stream, struct check *check)
{
    const struct h2_connection *connection = stream->connection;
    uint32_t timeout_ms = stream->ack_timeout_ms;

    if (timeout_ms == 0)
        return true;
    check->needs_ping |= stream->pending.length > 0;
    check->shortest_ms = timeout_ms < check->shortest_ms ? timeout_ms : check->shortest_ms;
    check->longest_ms = timeout_ms > check->longest_ms ? timeout_ms : check->longest_ms;
    return connection->reader.since_ns == 0 ||
           !has_passed(check, connection->reader.since_ns, timeout_ms) ||
           client_host_answers(connection->transport.fd, timeout_ms);
}

// A refusal may end before its request. The client gets --request-timeout to stop its upload by
// itself, because libcurl 7.88 reports a reset instead of a reply that it has not read yet.
static void check_reply(struct h2_stream *stream, struct check *check)
{
    if (nghttp2_session_get_stream_local_close(stream->connection->session, stream->id) == 1) {
        check->again = true;
        if (stream->moved)
            stream->since_ns = check->now_ns;
        stream->moved = false;
        if (has_passed(check, stream->since_ns, stream->request.service->limits.request_timeout_ms))
            h2_stream_cut(stream, NGHTTP2_NO_ERROR);
    } else if (!keeps_reading(stream, check) || !keeps_acknowledging(stream, check)) {
        h2_stream_cut(stream, NGHTTP2_INTERNAL_ERROR);
    }
}

// Returns false if an incomplete head blocks the connection. After a pause of this thread, what has
// arrived meanwhile is read first.
static bool check_request(struct h2_stream *stream, struct check *check)
{
    const struct h2 *h2 = stream->connection->h2;

    check->again = true;
    if (!has_passed(check, stream->since_ns, h2->service->limits.request_timeout_ms) ||
        !has_passed(check, h2->resumed_ns, H2_TICK_MS))
        return true;
    if (stream->phase == H2_HEAD)
        return false;
    h2_refuse_late(stream);
    return true;
}

static bool check_streams(struct h2_connection *connection, struct check *check)
{
    struct h2_stream *next;

    for (struct h2_stream *stream = LIST_FIRST(&connection->streams); stream != NULL;
         stream = next) {
        next = LIST_NEXT(stream, link);
        if (stream->closed || stream->phase == H2_WAITING || stream->phase == H2_BUSY)
            continue;
        if (stream->phase == H2_REPLYING)
            check_reply(stream, check);
        else if (!check_request(stream, check))
            return false;
    }
    return true;
}

// ---- The connection ----------------------------------------------------------------------------

// Without heartbeats, the host would have nothing to acknowledge, and a dead one would keep its
// locks. A PING is then sent only for that acknowledgement; its answer does not matter.
static void check_host(struct h2_connection *connection, struct check *check)
{
    struct pausing_reader *reader = &connection->reader;
    int fd = connection->transport.fd;

    if (!has_passed(check, connection->host_ns, check->shortest_ms / PAUSING_READER_CHECKS)) {
        check->again = true;
        return;
    }
    connection->host_ns = check->now_ns;
    bool paused = reader->since_ns != 0;
    reader->probe_ms = check->shortest_ms;
    pausing_reader_check(reader, fd, check->now_ns, check->longest_ms, check->spared);
    if (reader->since_ns == 0 && (paused || connection->timeout_ms != check->longest_ms))
        client_host_set_timeout(fd, check->longest_ms);
    connection->timeout_ms = check->longest_ms;
    connection->silent = reader->since_ns != 0 && has_passed(check, reader->since_ns, SILENT_MS) &&
                         client_host_has_room(fd) && !client_host_answers(fd, SILENT_MS);
    if (reader->since_ns == 0 && check->needs_ping && client_host_has_room(fd)) {
        nghttp2_submit_ping(connection->session, NGHTTP2_FLAG_NONE, NULL);
        h2_touch(connection);
    }
    check->again |= reader->since_ns != 0 || check->needs_ping;
}

// A client may still be reading the end of its last reply.
static bool is_unused(const struct h2_connection *connection, const struct check *check)
{
    const struct h2 *h2 = connection->h2;
    uint64_t limit_ms = h2->service->limits.idle_timeout_ms;
    uint64_t read_ns = connection->reader.since_ns;

    return connection->stream_count == 0 && has_passed(check, connection->idle_ns, limit_ms) &&
           has_passed(check, h2->resumed_ns, H2_TICK_MS) &&
           (read_ns == 0 ||
            has_passed(check, read_ns, connection->had_download ? PAUSE_MAX_S * 1000 : limit_ms));
}

bool h2_check(struct h2_connection *connection, uint64_t now_ns, bool thorough)
{
    const struct budget *budget = &connection->h2->service->frontend->budget;
    struct check check = {.now_ns = now_ns,
                          .thorough = thorough,
                          .shortest_ms = CONNECTION_TIMEOUT_MS,
                          .longest_ms = CONNECTION_TIMEOUT_MS};

    if (thorough)
        h2_trim_spares(connection, 1);
    if (connection->needs_check) {
        check.spared = budget_has_for_readers(budget, BUDGET_SMALL_BYTES);
        if (!check_streams(connection, &check))
            return false;
        check_host(connection, &check);
        connection->needs_check = check.again;
    }
    return !is_unused(connection, &check);
}
