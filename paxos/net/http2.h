// SPDX-License-Identifier: Apache-2.0
// The HTTP/2 layer of one connection, without the socket. Received bytes go in, bytes to send come
// out, and callbacks report what the other node sent. This is the only part that uses nghttp2.
//
// The dialler makes one request: POST /paxos/heartbeat, /paxos/control or /paxos/bulk. The request
// body consists of frames, and so does the body of a 200 response. Any other request gets a short
// reply.
#pragma once

#include "paxos/net/secret.h"

struct http2;

// Called from http2_receive. A callback may call any function of this header except http2_free,
// http2_receive and http2_pull.
struct http2_events {
    // The other node's hello has arrived, and its proof of the secret, if any, has been checked.
    // Called once, before any frame. A listener first waits until the dialler has replied to it,
    // which shows that the dialler is alive.
    void (*hello)(void *context, enum peer_channel channel,
                  const struct introduction *introduction);
    void (*frame)(void *context, const void *data, size_t length);
    // The other node refuses this one. No callback follows.
    void (*refused)(void *context, const char *sentence);
};

// Creates the HTTP/2 layer of an outbound connection. `own` is this node's hello, and `authority`
// is the request's host and port. Here and below, `secret` is this node's, borrowed; NULL: none.
struct http2 *http2_dial(const struct hello *own, enum peer_channel channel, const char *authority,
                         bool tls, const struct secret *secret, const struct http2_events *events,
                         void *context);
// Creates the HTTP/2 layer of an inbound connection.
struct http2 *http2_accept(const struct hello *own, const struct secret *secret,
                           const struct http2_events *events, void *context);
// Accepts NULL.
void http2_free(struct http2 *http2);

// This and http2_pull return whether the connection is still usable. If not, http2_problem says
// why.
bool http2_receive(struct http2 *http2, const void *data, size_t length);
// Appends bytes to send until there are none or `into` holds `limit` or more.
bool http2_pull(struct http2 *http2, struct buffer *into, size_t limit);
// Returns a message without a full stop, or NULL if the other side ended gracefully.
const char *http2_problem(const struct http2 *http2);
// Returns whether the other side has sent a GOAWAY without an error: it closes only this
// connection, and keeps running.
bool http2_farewell(const struct http2 *http2);
// Returns whether this is an outbound connection whose listener has spoken HTTP/2. Its hello may
// then take any time.
bool http2_waits(const struct http2 *http2);

// Sends this node's hello. A listener thereby accepts the dialler, and allows data frames.
void http2_introduce(struct http2 *http2, const struct introduction *introduction);
// Sends the other node the reason why it is refused.
void http2_refuse(struct http2 *http2, const char *sentence);
void http2_send(struct http2 *http2, const void *data, size_t length);
// Returns the bytes of frames that http2_pull has not yet taken.
size_t http2_queued(const struct http2 *http2);
// Sends GOAWAY, to say that only this connection ends, not the node.
void http2_goodbye(struct http2 *http2);
// Disables all callbacks.
void http2_mute(struct http2 *http2);
