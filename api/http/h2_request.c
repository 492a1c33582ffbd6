// SPDX-License-Identifier: Apache-2.0
// The callbacks for nghttp2. They describe a request as HTTP/1.1 would, so that the same checks
// apply. Handlers run only after all frames of a read, so a request that is cancelled in the same
// read never runs.
#include <string.h>
#include <strings.h>

#include "api/body_turn.h"
#include "api/http/dispatch.h"
#include "api/http/exchange.h"
#include "api/http/h2_parts.h"
#include "api/reply.h"
#include "base/clock.h"

enum {
    DROPPED_MAX = 1 << 20, // bytes of a refused head to decode, so that the client sees the reply
    LINE_BYTES = 4,        // what a header has in HTTP/1.1 besides its name and value
};

static struct h2_stream *find(nghttp2_session *session, int32_t id)
{
    return nghttp2_session_get_stream_user_data(session, id);
}

// ---- Running a request -------------------------------------------------------------------------

static void advance(struct h2_stream *stream)
{
    struct request *request = &stream->request;

    if (request->reply.status != STATUS_NONE ||
        !exchange_yield(request, stream->connection->h2->worker))
        request->finish(request);
    if (!stream->parked)
        h2_reply(stream);
}

// Ends the reading of a request, which is complete or refused.
static void queue(struct h2_stream *stream)
{
    stream->phase = H2_BUSY;
    stream->queued = true;
    fifo_push(&stream->connection->ready, &stream->resume.link);
}

static void run_ready(struct h2_connection *connection)
{
    struct fifo_link *link;

    while ((link = fifo_pop(&connection->ready)) != NULL) {
        struct h2_stream *stream = CONTAINER_OF(link, struct h2_stream, resume.link);
        stream->queued = false;
        if (stream->closed) {
            h2_stream_close(stream, stream->left);
            continue;
        }
        if (stream->complete)
            dispatch_touch_session(&stream->request);
        stream->request.finish = dispatch_run;
        advance(stream);
    }
}

// A refused body gets its window too, because some clients read no reply before they have sent it.
static void end_waiting(struct h2_stream *stream)
{
    struct h2_connection *connection = stream->connection;

    body_turn_resume(&stream->request);
    stream->phase = H2_BODY;
    stream->since_ns = clock_monotonic_ns();
    if (!stream->closed) {
        nghttp2_session_consume_stream(connection->session, stream->id, stream->withheld);
        nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE, stream->id,
                                              H2_BODY_WINDOW);
        h2_touch(connection);
    }
    if (stream->complete || stream->closed || stream->request.reply.status != STATUS_NONE) {
        queue(stream);
        run_ready(connection);
    }
}

static void resume(struct worker_task *task)
{
    struct h2_stream *stream = CONTAINER_OF(task, struct h2_stream, resume);

    stream->parked = false;
    exchange_leave_park(&stream->request);
    if (stream->phase == H2_WAITING)
        end_waiting(stream);
    else if (stream->phase != H2_REPLYING)
        advance(stream);
    else if (stream->closed)
        h2_stream_close(stream, stream->left);
    else
        h2_pump(stream);
}

bool h2_take_input(struct h2_connection *connection, const uint8_t *data, size_t length)
{
    bool taken = nghttp2_session_mem_recv(connection->session, data, length) >= 0;

    run_ready(connection);
    return taken && !connection->failed;
}

// ---- The head ----------------------------------------------------------------------------------

static int begin_head(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    int32_t id = frame->hd.stream_id;

    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0;
    struct h2_stream *stream = h2_stream_open(context, id);
    if (stream == NULL) {
        nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_REFUSED_STREAM);
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    stream->resume.run = resume;
    nghttp2_session_set_stream_user_data(session, id, stream);
    return 0;
}

static bool is_named(const uint8_t *name, size_t length, const char *wanted)
{
    return length == strlen(wanted) && memcmp(name, wanted, length) == 0;
}

static void store(struct buffer *head, const uint8_t *text, size_t length)
{
    buffer_string(head, text, length);
    buffer_u8(head, '\0');
}

// Also gets the headers that nghttp2 finds invalid, so that the client is told what is wrong.
// Stores twice the limit, because `head` has more bytes per header. Trailers are only counted.
static int take_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                       size_t name_length, const uint8_t *value, size_t length, uint8_t flags,
                       void *context)
{
    struct h2_stream *stream = find(session, frame->hd.stream_id);

    (void)flags;
    (void)context;
    if (stream == NULL)
        return 0;
    struct request *request = &stream->request;
    const struct api_limits *limits = &request->service->limits;
    if (stream->phase == H2_HEAD && is_named(name, name_length, ":path")) {
        request->headers.target_dropped =
            length > limits->url_bytes ? length - limits->url_bytes : 0;
        buffer_append(&request->target, value, length - request->headers.target_dropped);
        buffer_u8(&request->target, '\0');
    } else if (stream->phase != H2_HEAD ||
               stream->head.length + name_length + length > 2 * (size_t)limits->header_bytes) {
        stream->dropped += name_length + length + LINE_BYTES;
    } else {
        store(&stream->head, name, name_length);
        store(&stream->head, value, length);
    }
    return stream->dropped > DROPPED_MAX ? NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE : 0;
}

static const char *next_text(struct reader *reader, size_t *length)
{
    const uint8_t *text = reader_string(reader, SIZE_MAX, length);

    reader_u8(reader);
    return (const char *)text;
}

static void add_text(struct request *request, const char *name, const char *value)
{
    exchange_add_header(request, name, strlen(name), value, strlen(value));
}

// Returns the method. Browsers send each cookie as a header of its own, which must not count as
// larger than their single line in HTTP/1.1.
static const char *add_headers(struct h2_stream *stream)
{
    struct request *request = &stream->request;
    struct buffer *cookies = &request->cookie_lines;
    const char *method = "", *authority = NULL;
    struct reader reader;
    size_t name_length, length;

    reader_init(&reader, stream->head.data, stream->head.length);
    while (reader_left(&reader) > 0) {
        const char *name = next_text(&reader, &name_length);
        const char *value = next_text(&reader, &length);
        if (strcmp(name, ":method") == 0) {
            method = value;
        } else if (strcmp(name, ":authority") == 0) {
            add_text(request, "Host", authority = value);
        } else if (strcmp(name, "cookie") == 0) {
            buffer_text(cookies, cookies->length > 0 ? "; " : "");
            buffer_append(cookies, value, length);
        } else if (name[0] != ':' && (strcmp(name, "host") != 0 || authority == NULL ||
                                      strcasecmp(value, authority) != 0)) {
            exchange_add_header(request, name, name_length, value, length);
        }
    }
    if (cookies->length > 0) {
        buffer_u8(cookies, '\0');
        headers_add(&request->headers, "Cookie", 6, (const char *)cookies->data,
                    cookies->length - 1);
    }
    if (stream->dropped > 0) // many tiny headers can fill `head` within the limit
        request->headers.memory += stream->head.length + request->service->rules.header_memory;
    request->headers.bytes += stream->dropped;
    return method;
}

static bool is_short(const struct request *request)
{
    return request->route != NULL && request->route->kind != KIND_WATCH &&
           !query_has(&request->query, QUERY_WAIT);
}

// With HTTP/1.1, a client at the limit still has the connection on which it renews and frees its
// locks, one request at a time. So here a connection may have one short request beyond the limit.
// Renewals need not wait for that one. Nor does /livez, because a supervisor that is refused kills
// the process.
static void refuse_above_limit(struct h2_stream *stream)
{
    struct request *request = &stream->request;
    struct problem problem = {0};

    request_hold(request, stream->head.length + request->target.length);
    if (dispatch_is_renewal(request) || (request->method == METHOD_GET && request->route != NULL &&
                                         strcmp(request->route->pattern, "/livez") == 0))
        return;
    if (stream->connection->extra == NULL && is_short(request)) {
        stream->connection->extra = stream;
        return;
    }
    counter_add(&request->service->metrics.refused, 1);
    problem_set(&problem, stream->refusal, "%s", exchange_detail(stream->refusal));
    reply_problem(request, &problem);
}

// A refusal need not wait for the body, because the connection stays usable without it.
static void dispatch(struct h2_stream *stream)
{
    static const nghttp2_nv go_on = {(uint8_t *)(uintptr_t)":status", (uint8_t *)(uintptr_t)"100",
                                     7, 3, NGHTTP2_NV_FLAG_NONE};
    struct request *request = &stream->request;
    const char *expected = request->headers.value[HEADER_EXPECT];

    stream->phase = H2_BODY;
    exchange_begin(request);
    dispatch_head(request, stream->method, "HTTP/2");
    if (stream->refusal != ERROR_OK)
        refuse_above_limit(stream);
    if (request->reply.status != STATUS_NONE)
        queue(stream);
    else if (!stream->complete && expected != NULL && strcasecmp(expected, "100-continue") == 0)
        nghttp2_submit_headers(stream->connection->session, NGHTTP2_FLAG_NONE, stream->id, NULL,
                               &go_on, 1, NULL);
}

// Dispatches a head without Content-Length, once it is known whether a body follows. Some libraries
// end every request with an empty DATA frame.
static void dispatch_unframed(struct h2_stream *stream, bool has_data)
{
    if (has_data)
        add_text(&stream->request, "Transfer-Encoding", "chunked");
    else
        add_text(&stream->request, "Content-Length", "0");
    dispatch(stream);
}

static void end_head(struct h2_stream *stream)
{
    struct request *request = &stream->request;

    if (request->target.length == 0) // CONNECT has no path
        buffer_u8(&request->target, '\0');
    request->headers.memory = request->target.length;
    stream->method = add_headers(stream);
    if (stream->complete || request->headers.count[HEADER_CONTENT_LENGTH] > 0)
        dispatch(stream);
    else if (request->headers.count[HEADER_EXPECT] > 0)
        dispatch_unframed(stream, strcmp(stream->method, "GET") != 0);
    else
        stream->phase = H2_UNFRAMED;
}

// ---- The body and the end ----------------------------------------------------------------------

// The first window of a body arrives even while it waits. The backend then has only the request's
// submission, so the worker may use the rest.
static void take_body(struct h2_stream *stream, const uint8_t *data, size_t length)
{
    if (stream->phase == H2_UNFRAMED)
        dispatch_unframed(stream, true);
    if ((stream->phase != H2_BODY && stream->phase != H2_WAITING) ||
        stream->request.reply.status != STATUS_NONE)
        return;
    stream->since_ns = exchange_credit(stream->since_ns, length);
    bool is_taken = exchange_take_body(&stream->request, data, length);
    if (stream->phase == H2_WAITING)
        return;
    if (!is_taken)
        queue(stream);
    else if (body_turn_await(&stream->request, 0))
        stream->phase = H2_WAITING;
}

static int take_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                     size_t length, void *context)
{
    struct h2_stream *stream = find(session, id);

    (void)flags;
    (void)context;
    if (stream != NULL && length > 0)
        take_body(stream, data, length);
    nghttp2_session_consume_connection(session, length);
    if (stream != NULL && stream->phase == H2_WAITING)
        stream->withheld += length;
    else
        nghttp2_session_consume_stream(session, id, length);
    return 0;
}

void h2_refuse_late(struct h2_stream *stream)
{
    struct problem problem = {0};

    if (stream->phase == H2_UNFRAMED)
        dispatch_unframed(stream, true);
    if (stream->phase == H2_BODY)
        queue(stream);
    problem_set(&problem, ERROR_REQUEST_TIMEOUT, "%s", exchange_detail(ERROR_REQUEST_TIMEOUT));
    reply_problem(&stream->request, &problem);
    run_ready(stream->connection);
}

// Returns whether the code of a reset means that the client no longer wants the stream. libcurl
// says so with STREAM_CLOSED. When the reader of its output has left, which is how a shell releases
// a lock, version 8 sends an error number of nghttp2 instead.
static bool is_cancellation(uint32_t code)
{
    return code == NGHTTP2_NO_ERROR || code == NGHTTP2_CANCEL || code == NGHTTP2_STREAM_CLOSED ||
           code == (uint32_t)NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int note_failure(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    struct h2_connection *connection = context;

    (void)session;
    if (frame->hd.type == NGHTTP2_GOAWAY && frame->goaway.error_code != NGHTTP2_NO_ERROR)
        connection->failed = true;
    return 0;
}

static int take_frame(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    struct h2_stream *stream = find(session, frame->hd.stream_id);
    const struct h2_connection *connection = context;

    if (stream == NULL)
        return note_failure(session, frame, context);
    if (frame->hd.type == NGHTTP2_RST_STREAM) {
        h2_stream_close(stream,
                        !connection->failed && is_cancellation(frame->rst_stream.error_code));
        return 0;
    }
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    stream->complete = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (stream->phase == H2_HEAD)
        end_head(stream);
    if (stream->complete && stream->phase == H2_UNFRAMED)
        dispatch_unframed(stream, false);
    if (stream->complete && stream->phase == H2_BODY)
        queue(stream);
    return 0;
}

// The reply is complete, or this side has reset the stream.
static int close_stream(nghttp2_session *session, int32_t id, uint32_t code, void *context)
{
    struct h2_stream *stream = find(session, id);

    (void)code;
    (void)context;
    if (stream != NULL)
        h2_stream_close(stream, false);
    return 0;
}

void h2_set_callbacks(nghttp2_session_callbacks *callbacks)
{
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, begin_head);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, take_header);
    nghttp2_session_callbacks_set_on_invalid_header_callback(callbacks, take_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, take_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, take_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, note_failure);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, close_stream);
}
