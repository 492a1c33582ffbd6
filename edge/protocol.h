// SPDX-License-Identifier: Apache-2.0
// The interface that a client protocol implements for the door. The door handles sockets, limits
// and timeouts. The protocol interprets the bytes and formats refusals.
#pragma once

#include <stddef.h>

#include "base/errors.h"
#include "edge/clients/transport.h"

enum {
    FIRST_BYTES_MAX = 2048, // bytes of a connection that are enough to classify it
    FIRST_UNKNOWN = 0,      // too few bytes to decide
    FIRST_TLS = -1,         // the connection uses TLS, so an unencrypted refusal is useless
    FIRST_FOREIGN = -2,     // another protocol; the door's last protocol never returns this
    FIRST_PARTIAL = -3,     // this protocol, but the start of the request is incomplete
    // How long sent data may stay unacknowledged before the connection ends, unless the protocol
    // changes it.
    CONNECTION_TIMEOUT_MS = 30000,
};

// Thread: the door. Its handshake threads also call `judge` and `adopt`. No callback may block.
struct protocol {
    void *context;
    // Classifies a connection by its first bytes, which it does not consume. Returns a FIRST_*
    // result or a number of the protocol's own, which is passed back as `first` below.
    int (*judge)(const char *bytes, size_t length);
    // Takes over a non-blocking transport that admission.h has counted; call admission_leave when
    // closing it. `first` is FIRST_PARTIAL if the rest did not arrive soon or the client stopped
    // sending. The last protocol also gets FIRST_UNKNOWN if the client stopped sending after too
    // few bytes.
    void (*adopt)(void *context, struct transport transport, int first);
    // Sends the client the reason for a refusal (OVERLOADED, TOO_MANY_REQUESTS, TLS_REQUIRED), or
    // sends nothing. Called once per refused connection. The door keeps the socket, and gives the
    // client time to read.
    void (*refuse)(void *context, int fd, int first, enum error error);
    bool explains_refusals; // `refuse` sends the reason, so the door does not log it
    // Does periodic work, such as disconnecting slow senders. Returns the milliseconds until the
    // next call is due; the door may call it sooner. May be NULL.
    int (*tick)(void *context);
};
