// SPDX-License-Identifier: Apache-2.0
// nghttp2 asks for data only while the windows are open. But a lock's stream must be cut in time
// even if its client reads nothing. So a reply's stream is read into a buffer whenever it wakes, as
// HTTP/1.1 reads it into the socket.
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "api/http/exchange.h"
#include "api/http/h2_parts.h"
#include "api/http/reply_head.h"
#include "api/wire/decimal.h"
#include "base/assert.h"
#include "base/clock.h"

enum { FIELDS_MAX = 48, PENDING_MAX = 32 << 10, PUMP_BYTES = 16 << 10, ONE_FRAME = 16 << 10 };

// ---- The head ----------------------------------------------------------------------------------

struct fields {
    nghttp2_nv list[FIELDS_MAX];
    size_t count;
    struct buffer *values; // one after the other
};

// Returns whether the value differs in almost every reply. It would only push the other headers out
// of the compression table.
static bool is_unique(const char *name)
{
    return strcmp(name, "X-Request-Id") == 0 || strcmp(name, "X-Zxid") == 0 ||
           strcmp(name, "Server-Timing") == 0 || strcmp(name, "Curlew-Stat") == 0;
}

// nghttp2 copies the fields, and makes the names lower case.
static void put(void *context, const char *name, const char *value)
{
    struct fields *fields = context;

    if (value == NULL || value[0] == '\0')
        return;
    ASSERT(fields->count < FIELDS_MAX);
    size_t length = strlen(value);
    buffer_append(fields->values, value, length);
    fields->list[fields->count++] =
        (nghttp2_nv){.name = (uint8_t *)(uintptr_t)name,
                     .namelen = strlen(name),
                     .valuelen = length,
                     .flags = is_unique(name) ? NGHTTP2_NV_FLAG_NO_INDEX : NGHTTP2_NV_FLAG_NONE};
}

static void put_number(struct fields *fields, const char *name, uint64_t number)
{
    char text[DECIMAL_MAX + 1];

    *decimal_put(text, number) = '\0';
    put(fields, name, text);
}

// The daemon never sets a locale, so the names are English.
static const char *date_of(struct h2 *h2)
{
    uint64_t now_s = clock_wall_ms() / 1000;
    time_t time = (time_t)now_s;
    struct tm parts;

    if (now_s != h2->date_s && gmtime_r(&time, &parts) != NULL)
        strftime(h2->date, sizeof h2->date, "%a, %d %b %Y %H:%M:%S GMT", &parts);
    h2->date_s = now_s;
    return h2->date;
}

static void list_fields(struct h2_stream *stream, struct fields *fields)
{
    const struct request *request = &stream->request;
    const struct reply *reply = &request->reply;
    struct reply_shape shape = reply_shape_of(request);

    stream->length = reply->download != NULL ? reply->download_length : shape.length;
    fields->count = 0;
    fields->values = &stream->connection->h2->scratch;
    buffer_clear(fields->values);
    put_number(fields, ":status", (uint64_t)reply->status);
    put(fields, "Date", date_of(stream->connection->h2));
    reply_head_all((struct reply_head){put, fields}, &shape, request);
    if (reply->stream == NULL && !reply->endless && reply->status != 204 && reply->status != 304)
        put_number(fields, "Content-Length", stream->length);
    for (size_t i = 0, at = 0; i < fields->count; at += fields->list[i++].valuelen)
        fields->list[i].value = fields->values->data + at;
}

// ---- The body ----------------------------------------------------------------------------------

static void wake(void *context)
{
    struct h2_stream *stream = context;

    stream->request.carrier->unpark_later(&stream->request);
}

static ssize_t read_pending(struct h2_stream *stream, uint8_t *into, size_t room, uint32_t *flags)
{
    struct buffer *pending = &stream->pending;
    struct request *request = &stream->request;
    size_t length = pending->length < room ? pending->length : room;

    if (length > 0) {
        memcpy(into, pending->data, length);
        pending->length -= length;
        memmove(pending->data, pending->data + length, pending->length);
    }
    exchange_hold_stream(request, pending->length);
    if (pending->length > 0)
        return (ssize_t)length;
    buffer_deinit(pending);
    if (stream->ending) {
        *flags |= NGHTTP2_DATA_FLAG_EOF;
        return (ssize_t)length;
    }
    if (!stream->parked) { // h2_pump has stopped at PENDING_MAX
        if (!request->carrier->park(request))
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
        wake(stream);
    }
    return length > 0 ? (ssize_t)length : NGHTTP2_ERR_DEFERRED;
}

static ssize_t read_fixed(struct h2_stream *stream, uint8_t *into, size_t room)
{
    const struct reply *reply = &stream->request.reply;
    const uint8_t *body = reply->fixed != NULL ? reply->fixed : reply->body.data;
    uint64_t left = stream->length - stream->sent;
    size_t length = left < room ? (size_t)left : room;

    if (reply->download != NULL)
        return exchange_read_download(&stream->request, stream->sent, into, room);
    memcpy(into, body + stream->sent, length);
    return (ssize_t)length;
}

// A failure makes nghttp2 reset the stream with INTERNAL_ERROR.
static ssize_t read_body(nghttp2_session *session, int32_t id, uint8_t *into, size_t room,
                         uint32_t *flags, nghttp2_data_source *source, void *context)
{
    struct h2_stream *stream = nghttp2_session_get_stream_user_data(session, id);
    const struct h2_connection *connection = context;

    (void)source;
    if (stream == NULL || connection->ends)
        return NGHTTP2_ERR_DEFERRED;
    stream->moved = true;
    if (stream->request.reply.stream != NULL)
        return read_pending(stream, into, room, flags);
    ssize_t length = read_fixed(stream, into, room);
    if (length < 0)
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    stream->sent += (uint64_t)length;
    if (stream->sent == stream->length)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return length;
}

// Returns the last result of stream_read.
static ssize_t fill_pending(struct h2_stream *stream)
{
    uint8_t bytes[PUMP_BYTES];
    ssize_t length = 1;

    stream->moved |= stream->pending.length == 0;
    while (length > 0 && stream->pending.length < PENDING_MAX) {
        length = stream_read(stream->request.reply.stream, bytes, sizeof bytes);
        if (length > 0)
            buffer_append(&stream->pending, bytes, (size_t)length);
    }
    exchange_hold_stream(&stream->request, stream->pending.length);
    return length;
}

// A cut must be INTERNAL_ERROR: END_STREAM would mean that the stream has ended, and REFUSED_STREAM
// that it never began. Parks before the stream sleeps, because from then on any thread may wake it.
void h2_pump(struct h2_stream *stream)
{
    struct h2_connection *connection = stream->connection;
    struct request *request = &stream->request;
    struct stream *source = request->reply.stream;

    if (exchange_yield(request, connection->h2->worker))
        return;
    ssize_t last = fill_pending(stream);
    if (request->reply.sends_away)
        h2_send_away(connection);
    bool refused = last == 0 && !request->carrier->park(request);
    if (last == STREAM_BROKEN_OFF || (refused && stream_is_cut(source))) {
        h2_stream_cut(stream, NGHTTP2_INTERNAL_ERROR);
        return;
    }
    stream->ending = last == STREAM_AT_END || refused;
    if (stream->parked && !stream_sleep(source))
        wake(stream);
    if (stream->pending.length > 0 || stream->ending) {
        nghttp2_session_resume_data(connection->session, stream->id);
        h2_touch(connection);
    }
}

// By default nghttp2 finishes one reply before it sends the next, so a backup would hold up the
// heartbeats of a lock. Long replies take turns instead, and the streams of sessions go first.
static void share_connection(const struct h2_stream *stream)
{
    nghttp2_extpri priority = {.urgency = stream->ack_timeout_ms != 0
                                              ? NGHTTP2_EXTPRI_URGENCY_HIGH
                                              : NGHTTP2_EXTPRI_DEFAULT_URGENCY,
                               .inc = 1};

    if (stream->request.reply.stream != NULL || stream->length > ONE_FRAME)
        nghttp2_session_change_extpri_stream_priority(stream->connection->session, stream->id,
                                                      &priority, 1);
}

static bool submit(struct h2_stream *stream)
{
    struct h2_connection *connection = stream->connection;
    const struct request *request = &stream->request;
    const nghttp2_data_provider body = {.read_callback = read_body};
    struct fields fields;

    list_fields(stream, &fields);
    bool empty = request->method == METHOD_HEAD || request->reply.status == 304 ||
                 (request->reply.stream == NULL && stream->length == 0);
    stream->moved = true;
    stream->unread = request->reply.body.length;
    connection->unread += stream->unread;
    connection->had_download |= request->reply.download != NULL;
    share_connection(stream);
    h2_touch(connection);
    return nghttp2_submit_response(connection->session, stream->id, fields.list, fields.count,
                                   empty ? NULL : &body) == 0;
}

// A cancelled request gets this far too, because a lock that it has entered must be left again.
void h2_reply(struct h2_stream *stream)
{
    struct reply *reply = &stream->request.reply;

    if (exchange_ends_connection(&stream->request)) // first, or the retry would come here again
        h2_send_away(stream->connection);
    if (reply->hang_up) {
        h2_stream_cut(stream, NGHTTP2_INTERNAL_ERROR);
        return;
    }
    exchange_prepare_reply(&stream->request, stream->connection->unread);
    stream->phase = H2_REPLYING;
    if (reply->stream != NULL)
        stream_attach(reply->stream, wake, stream);
    if (reply->stream != NULL && stream->closed)
        stream_hang_up(reply->stream, stream->left);
    if (stream->closed || !submit(stream))
        h2_stream_cut(stream, NGHTTP2_INTERNAL_ERROR);
    else if (reply->stream != NULL && stream->request.method != METHOD_HEAD)
        h2_pump(stream);
}
