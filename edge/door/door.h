// SPDX-License-Identifier: Apache-2.0
// The door is the client port, and a second one for TLS only, in front of all protocols. One thread
// accepts connections, enforces their limits and passes each one to a protocol, chosen by its first
// bytes. The same thread detects hangups (hangup.h), and calls each protocol's periodic `tick`.
// Other threads do the handshakes of TLS (handshaker.h), and the protocol's own thread encrypts
// from then on.
#pragma once

#include "base/failure.h"
#include "base/credentials/tls.h"
#include "edge/door/listener.h"
#include "edge/frontend.h"
#include "edge/protocol.h"

enum {
    DOOR_PROTOCOLS_MAX = 2,
    DOOR_REFUSALS_MAX = 64, // refused connections kept open; beyond that, the oldest is closed
};

struct door_settings {
    const char *listen;     // listen_address.h; port 0 takes a free one
    struct listener *bound; // if it has sockets, door_start takes them instead of binding; or NULL
    const char *tls_listen; // like `listen`, for the port that accepts only TLS; NULL: none
    struct listener *tls_bound; // like `bound`
    // The door asks them in this order. The last one gets every connection that no other claims.
    struct protocol protocols[DOOR_PROTOCOLS_MAX];
    size_t protocol_count;
    uint64_t silence_ms;     // a connection that sends no first bytes is closed after this
    struct tls_context *tls; // borrowed until door_stop; NULL: there is no TLS
    uint64_t handshake_ms;   // timeout of a TLS handshake, from its first byte; capped at 10 s
    uint32_t handshakers;    // threads for handshakes; at least 1 if there is TLS
    bool java_subjects;      // fill `java_subject` in the addresses of clients
};

struct door;

// Binds the ports and starts the thread. `frontend` is borrowed until door_stop. Errors: IO or
// USAGE, with a message that names the address.
enum error door_start(const struct door_settings *settings, struct frontend *frontend,
                      struct door **door, struct failure *failure);
// Return the ports that were bound; 0: none.
uint16_t door_port(const struct door *door);
uint16_t door_tls_port(const struct door *door);
// Stops accepting, and gives connected clients up to a second to reach their protocol. Afterwards
// the door calls no protocol, but still detects hangups. NULL is allowed.
void door_close(struct door *door);
// Frees everything. Requires door_close, and that the protocols have closed all their connections.
// NULL is allowed.
void door_stop(struct door *door);
