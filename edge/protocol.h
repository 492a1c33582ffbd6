// SPDX-License-Identifier: Apache-2.0
// What the front door asks of the protocol that is spoken behind it. The door knows sockets, limits and patience; what
// bytes mean and in which words a client is refused, the protocol says.
#pragma once

#include <stddef.h>

#include "base/errors.h"
#include "edge/client_address.h"

enum {
    FIRST_BYTES_MAX = 2048, // of a connection; as many are enough to judge it
    FIRST_UNKNOWN = 0,      // what they tell while they are too few
    FIRST_TLS = -1,         // the connection speaks TLS: to refuse it in clear is no use
    FIRST_FOREIGN = -2,     // it speaks another protocol; the last of a door never says so
    FIRST_PARTIAL = -3,     // it speaks this one, but what it asks for is not complete yet
    // How long what was sent may stay unacknowledged before the connection ends, unless the protocol changes that.
    CONNECTION_PATIENCE_MS = 30000,
};

// Thread: the door's. Nothing here may wait.
struct protocol {
    void *context;
    // What the first bytes of a connection tell: one of those above, or a number of the protocol's own, which it gets
    // back below. They stay in the socket.
    int (*judge)(const char *bytes, size_t length);
    // Takes over a non-blocking socket that was counted in (admission.h); whoever closes it counts it out. FIRST_PARTIAL:
    // the rest did not come soon. FIRST_UNKNOWN: nothing more comes, since the client has ended the connection, or its
    // half of it.
    void (*adopt)(void *context, int fd, const struct client_address *address, int first);
    // Tells a client why there is no room for it (OVERLOADED, TOO_MANY_REQUESTS), or nothing at all. Once for each;
    // the socket stays the door's, which gives the client time to read.
    void (*refuse)(void *context, int fd, int first, enum error error);
    // Does periodic work, such as ending slow senders. Returns after how many milliseconds it is due
    // again; the door may call it sooner. NULL: there is none.
    int (*tick)(void *context);
};
