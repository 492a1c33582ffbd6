// SPDX-License-Identifier: Apache-2.0
// A fake peer that the test drives by hand. It builds HTTP/2 frames and peer frames byte by byte,
// valid or not.
#pragma once

#include "paxos/net/hello.h"
#include "tests/unit/paxos/net/party.h"

struct stranger {
    struct party *party;
    int fd;
    struct buffer out; // bytes that are not sent yet
    struct buffer in;  // bytes received
    bool answered;     // the node's SETTINGS are acknowledged
    bool ended;        // the node has closed the connection
    bool reset;        // it was closed with an error, not in order
};

// Connects to a node.
struct stranger *stranger_new(struct party *party, uint16_t node);
// Takes over a connection that the test has accepted on its own socket.
struct stranger *stranger_of(struct party *party, int fd);
void stranger_free(struct stranger *stranger);

// These functions append to `out`.
void stranger_preface(struct stranger *stranger);
void stranger_http2(struct stranger *stranger, uint8_t type, uint8_t flags, uint32_t stream,
                    const void *payload, size_t length);
void stranger_request(struct stranger *stranger, uint32_t stream, const char *method,
                      const char *path, bool ends);
// Appends a DATA frame of stream 1 that holds a peer frame. Flips a bit in byte `damaged` of the
// peer frame, unless `damaged` is -1.
void stranger_frame(struct stranger *stranger, uint8_t type, const void *body, size_t length,
                    int damaged);
void stranger_hello(struct stranger *stranger, const struct introduction *introduction);

// Sends everything in `out`.
void stranger_send(struct stranger *stranger);
// Reads what has arrived, and acknowledges the node's SETTINGS.
void stranger_listen(struct stranger *stranger);
// Waits until the node's SETTINGS are acknowledged. The node accepts no introduction before that.
void stranger_await_settings(struct stranger *stranger);
// Waits until the node has closed the connection.
void stranger_await_end(struct stranger *stranger);
// Waits until the received bytes contain `text`.
void stranger_await_text(struct stranger *stranger, const char *text);
