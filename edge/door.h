// SPDX-License-Identifier: Apache-2.0
// The client port, in front of all protocols. One thread accepts connections, enforces their limits
// and passes each one to the protocol that its first bytes name. The same thread does TLS, notices
// hangups (hangup.h), and gives the protocols a clock.
//
// The TLS of libmicrohttpd 0.9.75 takes less processor time, but is not used. It runs handshakes on
// the threads that serve requests, and with epoll it spins while a client is silent.
#pragma once

#include "base/failure.h"
#include "base/tls.h"
#include "edge/lobby.h"
#include "edge/protocol.h"

enum {
    DOOR_PROTOCOLS_MAX = 2,
    DOOR_REFUSALS_MAX = 64, // refused connections that are open; above, the oldest is closed
    // Of one TLS connection: the client's socket, the local pair, and the protocol's duplicate of
    // the client's socket.
    DOOR_TLS_DESCRIPTORS = 4,
};

struct door_settings {
    const char *listen; // listen_address.h; port 0 takes a free one
    // The door asks them in this order. The last one gets every connection that no other claims.
    struct protocol protocols[DOOR_PROTOCOLS_MAX];
    size_t protocol_count;
    uint64_t silence_ms;     // after which a connection without first bytes is closed
    struct tls_settings tls; // without a certificate there is no TLS
    uint64_t handshake_ms;   // from its first byte to its end; more than 10 s count as 10 s
};

struct door;

// Binds the port and starts the thread. The lobby is borrowed until door_stop. Errors: IO or USAGE,
// with a sentence that names the address or the file.
enum error door_start(const struct door_settings *settings, struct lobby *lobby, struct door **door,
                      struct failure *failure);
// The port that was bound.
uint16_t door_port(const struct door *door);
// Stops accepting, and gives clients that have connected up to a second to reach their protocol.
// Afterwards the door calls no protocol, but still carries TLS and notices hangups. NULL is allowed.
void door_close(struct door *door);
// Gives TLS clients up to two seconds to read their last replies, and frees everything. Requires
// door_close, and that the protocols have closed all their connections. NULL is allowed.
void door_stop(struct door *door);
