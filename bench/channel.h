// SPDX-License-Identifier: Apache-2.0
// A load generator's connection: HTTP/1.1 or HTTP/2, with or without TLS. Any failure ends the
// program. The server's certificate is not checked.
#pragma once

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes {
    char *data; // followed by a zero byte
    size_t length;
    size_t capacity;
};

// A request and its reply. It can be used again when `on_end` is called.
struct exchange {
    struct channel *channel;
    struct bytes request; // the body
    size_t request_sent;
    bool endless;       // HTTP/2: the request stays open after its body
    int32_t stream;     // HTTP/2
    struct bytes reply; // the part of the body that `on_data` has not removed
    long status;
    long grpc_status; // -1 if the reply has none
    uint64_t sent_ns;
    void (*on_data)(struct exchange *exchange); // may be NULL
    void (*on_end)(struct exchange *exchange);
};

struct channel_options {
    bool tls; // only HTTP/2 uses ALPN
    bool http2;
    const char *headers[4][2]; // names and values for every request, up to a NULL name
};

_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

void bytes_add(struct bytes *bytes, const void *data, size_t length);
void bytes_remove(struct bytes *bytes, size_t length);

// Connects, and adds the channel to `epoll` with itself as `data.ptr`.
struct channel *channel_open(const struct sockaddr_in *server,
                             const struct channel_options *options, int epoll);
// Queues a request. With HTTP/1.1, the previous reply must have ended.
void channel_request(struct exchange *exchange, const char *method, const char *path);
// Queues the body of an endless request again. The previous copy must have been sent.
void channel_repeat_body(struct exchange *exchange);
// Sends everything that is queued.
void channel_flush(struct channel *channel);
// Reads once, calls the callbacks of the exchanges, and sends the requests that they have queued.
void channel_receive(struct channel *channel);
