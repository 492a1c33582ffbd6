// SPDX-License-Identifier: Apache-2.0
// A fake peer that the test drives by hand. It builds HTTP/2 frames and peer frames byte by byte,
// valid or not.
#pragma once

#include "paxos/net/hello.h"
#include "tests/unit/paxos/net/party.h"

struct fake_peer {
    struct party *party;
    int fd;
    struct buffer out; // bytes that are not sent yet
    struct buffer in;  // bytes received
    bool answered;     // the node's SETTINGS are acknowledged
    bool ended;        // the node has closed the connection
    bool reset;        // it was closed with an error, not in order
};

// Connects to a node.
struct fake_peer *fake_peer_new(struct party *party, uint16_t node);
// Takes over a connection that the test has accepted on its own socket.
struct fake_peer *fake_peer_of(struct party *party, int fd);
void fake_peer_free(struct fake_peer *fake_peer);

// These functions append to `out`.
void fake_peer_preface(struct fake_peer *fake_peer);
void fake_peer_http2(struct fake_peer *fake_peer, uint8_t type, uint8_t flags, uint32_t stream,
                     const void *payload, size_t length);
void fake_peer_request(struct fake_peer *fake_peer, uint32_t stream, const char *method,
                       const char *path, bool ends);
// Appends a DATA frame of stream 1 that holds a peer frame. Flips a bit in byte `damaged` of the
// peer frame, unless `damaged` is -1.
void fake_peer_frame(struct fake_peer *fake_peer, uint8_t type, const void *body, size_t length,
                     int damaged);
void fake_peer_hello(struct fake_peer *fake_peer, const struct introduction *introduction);

// Sends everything in `out`, or drops the rest if the connection ends.
void fake_peer_send(struct fake_peer *fake_peer);
// Reads what has arrived, and acknowledges the node's SETTINGS.
void fake_peer_listen(struct fake_peer *fake_peer);
// Waits until the node's SETTINGS are acknowledged. The node accepts no introduction before that.
void fake_peer_await_settings(struct fake_peer *fake_peer);
// Waits until the node has closed the connection.
void fake_peer_await_end(struct fake_peer *fake_peer);
// Waits until the received bytes contain `text`.
void fake_peer_await_text(struct fake_peer *fake_peer, const char *text);
