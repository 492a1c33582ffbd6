// SPDX-License-Identifier: Apache-2.0
// The load shares the machine with the servers, so a batch of replies costs one read and one write.
// Writes block, because requests are small.
#include "bench/channel.h"

#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <nghttp2/nghttp2.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "bench/figures.h"

enum { READ_MAX = 65536, WINDOW = 1 << 30, HANDSHAKE_MS = 10000 };

// The part of an HTTP/1.1 reply that the next byte belongs to.
enum part { HEAD, BODY, CHUNKS };

struct channel {
    const struct channel_options *options;
    char authority[32];
    int fd;
    gnutls_session_t tls;   // NULL without TLS
    nghttp2_session *http2; // NULL for HTTP/1.1, which uses the fields after `output`
    struct bytes output;
    struct bytes input;
    struct exchange *exchange;
    enum part part;
    size_t body_length;
};

// The result of the last read from any socket. It is used up before the next read.
static struct {
    char data[READ_MAX];
    size_t length;
    size_t used;
} arrived;

void fail(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fputc('\n', stderr);
    exit(1);
}

void bytes_add(struct bytes *bytes, const void *data, size_t length)
{
    if (bytes->length + length >= bytes->capacity) {
        bytes->capacity = 2 * (bytes->length + length) + 1;
        char *larger = realloc(bytes->data, bytes->capacity);
        if (larger == NULL)
            die("realloc");
        bytes->data = larger;
    }
    memcpy(bytes->data + bytes->length, data, length);
    bytes->length += length;
    bytes->data[bytes->length] = '\0';
}

void bytes_remove(struct bytes *bytes, size_t length)
{
    if (length == 0)
        return;
    bytes->length -= length;
    memmove(bytes->data, bytes->data + length, bytes->length + 1);
}

static void add_to_reply(struct exchange *exchange, const void *data, size_t length)
{
    bytes_add(&exchange->reply, data, length);
    if (exchange->on_data != NULL)
        exchange->on_data(exchange);
}

// ---- HTTP/1.1 ----------------------------------------------------------------------------------

static void add_texts(struct bytes *bytes, const char *const *texts)
{
    for (; *texts != NULL; texts++)
        bytes_add(bytes, *texts, strlen(*texts));
}

static void http1_request(struct exchange *exchange, const char *method, const char *path)
{
    struct channel *channel = exchange->channel;
    struct bytes *output = &channel->output;
    char length[48] = "";

    channel->exchange = exchange;
    add_texts(output, (const char *[]){method, " ", path, " HTTP/1.1\r\nHost: ", channel->authority,
                                       "\r\n", NULL});
    for (const char *const(*header)[2] = channel->options->headers; **header != NULL; header++)
        add_texts(output, (const char *[]){(*header)[0], ": ", (*header)[1], "\r\n", NULL});
    if (exchange->request.length > 0)
        snprintf(length, sizeof length, "Content-Length: %zu\r\n", exchange->request.length);
    add_texts(output, (const char *[]){length, "\r\n", NULL});
    if (exchange->request.length > 0)
        bytes_add(output, exchange->request.data, exchange->request.length);
}

static bool take_head(struct channel *channel)
{
    static const char version[] = "HTTP/1.1 ", field[] = "\r\nContent-Length:";
    char *head = channel->input.data, *end = strstr(head, "\r\n\r\n");

    if (end == NULL)
        return false;
    *end = '\0';
    if (channel->exchange == NULL || strncmp(head, version, sizeof version - 1) != 0)
        fail("unexpected reply: %s", head);
    channel->exchange->status = strtol(head + sizeof version - 1, NULL, 10);
    const char *length = strstr(head, field);
    channel->part = length != NULL ? BODY : CHUNKS;
    if (length != NULL)
        channel->body_length = strtoul(length + sizeof field - 1, NULL, 10);
    else if (strstr(head, "\r\nTransfer-Encoding: chunked") == NULL)
        fail("reply without a length: %s", head);
    bytes_remove(&channel->input, (size_t)(end + 4 - head));
    return true;
}

// Takes the whole body, or one whole chunk of it.
static bool take_body(struct channel *channel)
{
    struct exchange *exchange = channel->exchange;
    struct bytes *input = &channel->input;
    size_t before = 0, length = channel->body_length, after = 0;

    if (channel->part == CHUNKS) {
        const char *end = strstr(input->data, "\r\n");
        if (end == NULL)
            return false;
        before = (size_t)(end + 2 - input->data);
        length = strtoul(input->data, NULL, 16);
        after = 2;
    }
    if (input->length < before + length + after)
        return false;
    add_to_reply(exchange, input->data + before, length);
    bytes_remove(input, before + length + after);
    if (channel->part == BODY || length == 0) {
        channel->part = HEAD;
        channel->exchange = NULL;
        exchange->on_end(exchange);
    }
    return true;
}

static void http1_take(struct channel *channel, const char *data, size_t length)
{
    bytes_add(&channel->input, data, length);
    while (channel->part == HEAD ? take_head(channel) : take_body(channel))
        continue;
}

// ---- HTTP/2 ------------------------------------------------------------------------------------

static ssize_t read_request(nghttp2_session *session, int32_t stream, uint8_t *into, size_t room,
                            uint32_t *flags, nghttp2_data_source *source, void *unused)
{
    struct exchange *exchange = source->ptr;
    size_t left = exchange->request.length - exchange->request_sent;
    size_t length = left < room ? left : room;

    (void)session, (void)stream, (void)unused;
    memcpy(into, exchange->request.data + exchange->request_sent, length);
    exchange->request_sent += length;
    if (length == left)
        *flags = NGHTTP2_DATA_FLAG_EOF | (exchange->endless ? NGHTTP2_DATA_FLAG_NO_END_STREAM : 0);
    return (ssize_t)length;
}

static nghttp2_nv field_of(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), 0};
}

static void http2_request(struct exchange *exchange, const char *method, const char *path)
{
    const struct channel *channel = exchange->channel;
    nghttp2_data_provider body = {.source.ptr = exchange, .read_callback = read_request};
    nghttp2_nv fields[8] = {field_of(":method", method),
                            field_of(":scheme", channel->tls != NULL ? "https" : "http"),
                            field_of(":authority", channel->authority), field_of(":path", path)};
    size_t count = 4;

    for (const char *const(*header)[2] = channel->options->headers; **header != NULL; header++)
        fields[count++] = field_of((*header)[0], (*header)[1]);
    int32_t stream = nghttp2_submit_request(channel->http2, NULL, fields, count,
                                            exchange->request.length > 0 ? &body : NULL, exchange);
    if (stream < 0)
        fail("HTTP/2 request: %s", nghttp2_strerror(stream));
    exchange->stream = stream;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_length, const uint8_t *value, size_t value_length, uint8_t flags,
                     void *unused)
{
    struct exchange *exchange = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    (void)name_length, (void)flags, (void)unused;
    if (strcmp((const char *)name, ":status") == 0)
        exchange->status = strtol((const char *)value, NULL, 10);
    else if (strcmp((const char *)name, "grpc-status") == 0)
        exchange->grpc_status = strtol((const char *)value, NULL, 10);
    else if (strcmp((const char *)name, "grpc-message") == 0 && value_length > 0)
        fail("gRPC error: %s", value);
    return 0;
}

static int on_chunk(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *data,
                    size_t length, void *unused)
{
    (void)flags, (void)unused;
    add_to_reply(nghttp2_session_get_stream_user_data(session, stream), data, length);
    return 0;
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t error, void *unused)
{
    struct exchange *exchange = nghttp2_session_get_stream_user_data(session, stream);

    (void)unused;
    if (error != NGHTTP2_NO_ERROR || nghttp2_session_get_stream_remote_close(session, stream) != 1)
        fail("a stream was reset: %s", nghttp2_http2_strerror(error));
    exchange->on_end(exchange);
    return 0;
}

// The windows are so large that no server waits for them.
static void http2_start(struct channel *channel)
{
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
                                               {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW}};
    nghttp2_session_callbacks *callbacks;

    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_chunk);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_client_new(&channel->http2, callbacks, NULL);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(channel->http2, 0, settings, sizeof settings / sizeof *settings);
    nghttp2_session_set_local_window_size(channel->http2, 0, 0, WINDOW);
}

static void http2_take(struct channel *channel, const char *data, size_t length)
{
    ssize_t used = nghttp2_session_mem_recv(channel->http2, (const uint8_t *)data, length);

    if (used < 0)
        fail("HTTP/2: %s", nghttp2_strerror((int)used));
    if (!nghttp2_session_want_read(channel->http2))
        fail("the HTTP/2 session has ended");
}

// ---- The connection ----------------------------------------------------------------------------

static ssize_t pull(gnutls_transport_ptr_t unused, void *into, size_t room)
{
    size_t left = arrived.length - arrived.used, length = left < room ? left : room;

    (void)unused;
    if (length == 0) {
        errno = EAGAIN;
        return -1;
    }
    memcpy(into, arrived.data + arrived.used, length);
    arrived.used += length;
    return (ssize_t)length;
}

static void tls_start(struct channel *channel)
{
    static gnutls_certificate_credentials_t credentials;
    gnutls_datum_t protocol = {(unsigned char *)"h2", 2};
    int code;

    if (credentials == NULL)
        gnutls_certificate_allocate_credentials(&credentials);
    gnutls_init(&channel->tls, GNUTLS_CLIENT | GNUTLS_NO_SIGNAL);
    gnutls_set_default_priority(channel->tls);
    gnutls_credentials_set(channel->tls, GNUTLS_CRD_CERTIFICATE, credentials);
    if (channel->options->http2)
        gnutls_alpn_set_protocols(channel->tls, &protocol, 1, 0);
    gnutls_transport_set_int(channel->tls, channel->fd);
    gnutls_handshake_set_timeout(channel->tls, HANDSHAKE_MS);
    do {
        code = gnutls_handshake(channel->tls);
    } while (code < 0 && gnutls_error_is_fatal(code) == 0);
    if (code < 0)
        fail("TLS handshake: %s", gnutls_strerror(code));
    if (channel->options->http2 && gnutls_alpn_get_selected_protocol(channel->tls, &protocol) < 0)
        fail("the server does not offer HTTP/2");
    gnutls_transport_set_pull_function(channel->tls, pull);
}

struct channel *channel_open(const struct sockaddr_in *server,
                             const struct channel_options *options, int epoll)
{
    struct channel *channel = calloc(1, sizeof *channel);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = channel};

    channel->options = options;
    snprintf(channel->authority, sizeof channel->authority, "%s:%u", inet_ntoa(server->sin_addr),
             ntohs(server->sin_port));
    channel->fd = connect_to(server);
    if (options->tls)
        tls_start(channel);
    if (options->http2)
        http2_start(channel);
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, channel->fd, &event) != 0)
        die("epoll_ctl");
    return channel;
}

void channel_request(struct exchange *exchange, const char *method, const char *path)
{
    bytes_remove(&exchange->reply, exchange->reply.length);
    exchange->request_sent = 0;
    exchange->status = 0;
    exchange->grpc_status = -1;
    exchange->sent_ns = now_ns();
    (exchange->channel->http2 != NULL ? http2_request : http1_request)(exchange, method, path);
}

void channel_repeat_body(struct exchange *exchange)
{
    nghttp2_data_provider body = {.source.ptr = exchange, .read_callback = read_request};

    exchange->request_sent = 0;
    int code = nghttp2_submit_data(exchange->channel->http2, 0, exchange->stream, &body);
    if (code != 0)
        fail("HTTP/2 data: %s", nghttp2_strerror(code));
}

void channel_flush(struct channel *channel)
{
    struct bytes *output = &channel->output;
    const uint8_t *frames;
    ssize_t length;

    while (channel->http2 != NULL && (length = nghttp2_session_mem_send(channel->http2, &frames))) {
        if (length < 0)
            fail("HTTP/2: %s", nghttp2_strerror((int)length));
        bytes_add(output, frames, (size_t)length);
    }
    while (output->length > 0) {
        length = channel->tls != NULL
                     ? gnutls_record_send(channel->tls, output->data, output->length)
                     : send(channel->fd, output->data, output->length, MSG_NOSIGNAL);
        if (length < 0)
            die("send");
        bytes_remove(output, (size_t)length);
    }
}

static void take(struct channel *channel, const char *data, size_t length)
{
    (channel->http2 != NULL ? http2_take : http1_take)(channel, data, length);
}

static void decrypt(struct channel *channel)
{
    static char record[READ_MAX];

    while (arrived.used < arrived.length) {
        ssize_t got = gnutls_record_recv(channel->tls, record, sizeof record);
        if (got > 0)
            take(channel, record, (size_t)got);
        else if (got == 0)
            fail("the server has closed a connection");
        else if (got != GNUTLS_E_AGAIN)
            fail("TLS: %s", gnutls_strerror((int)got));
    }
}

void channel_receive(struct channel *channel)
{
    ssize_t got = recv(channel->fd, arrived.data, sizeof arrived.data, 0);

    if (got < 0)
        die("recv");
    if (got == 0)
        fail("the server has closed a connection");
    arrived.length = (size_t)got;
    arrived.used = 0;
    if (channel->tls != NULL)
        decrypt(channel);
    else
        take(channel, arrived.data, arrived.length);
    channel_flush(channel);
}
