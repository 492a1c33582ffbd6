// SPDX-License-Identifier: Apache-2.0
// The HTTP/2 layer of one connection, without the socket. Received bytes go in, bytes to send come
// out, and callbacks report what the other node sent. This is the only part that uses nghttp2.
//
// The dialler makes one request: POST /paxos/heartbeat, /paxos/control or /paxos/bulk. The request
// body consists of frames, and so does the body of a 200 response. Any other request gets a short
// reply.
#pragma once

#include "paxos/net/secret.h"

struct session;

// Called from session_receive. A callback may call any function of this header except session_free,
// session_receive and session_pull.
struct session_events {
    // The other node's hello has arrived, and its proof of the secret, if any, has been checked.
    // Called once, before any frame. Not called for a dialler that died after sending its hello.
    void (*hello)(void *context, enum peer_channel channel,
                  const struct introduction *introduction);
    void (*frame)(void *context, const void *data, size_t length);
    // The other node refuses this one. No callback follows.
    void (*refused)(void *context, const char *sentence);
};

// Creates the HTTP/2 layer of an outbound connection. `own` is this node's hello, and `authority`
// is the request's host and port. Here and below, `secret` is this node's, borrowed; NULL: none.
struct session *session_dial(const struct hello *own, enum peer_channel channel,
                             const char *authority, bool tls, const struct secret *secret,
                             const struct session_events *events, void *context);
// Creates the HTTP/2 layer of an inbound connection.
struct session *session_accept(const struct hello *own, const struct secret *secret,
                               const struct session_events *events, void *context);
// Accepts NULL.
void session_free(struct session *session);

// This and session_pull return whether the connection is still usable. If not, session_problem says
// why.
bool session_receive(struct session *session, const void *data, size_t length);
// Appends bytes to send until there are none or `into` holds `limit` or more.
bool session_pull(struct session *session, struct buffer *into, size_t limit);
// Returns a message without a full stop, or NULL if the other side ended gracefully.
const char *session_problem(const struct session *session);
// Returns whether the other side has sent a GOAWAY without an error: it closes only this
// connection, and keeps running.
bool session_farewell(const struct session *session);
// Returns whether this is an outbound connection whose listener has spoken HTTP/2. Its hello may
// then take any time.
bool session_waits(const struct session *session);

// Sends this node's hello. A listener thereby accepts the dialler, and allows data frames.
void session_introduce(struct session *session, const struct introduction *introduction);
// Sends the other node the reason why it is refused.
void session_refuse(struct session *session, const char *sentence);
void session_send(struct session *session, const void *data, size_t length);
// Returns the bytes of frames that session_pull has not yet taken.
size_t session_queued(const struct session *session);
// Sends GOAWAY, to say that only this connection ends, not the node.
void session_goodbye(struct session *session);
// Disables all callbacks.
void session_mute(struct session *session);
