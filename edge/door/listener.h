// SPDX-License-Identifier: Apache-2.0
// The listening sockets of one port: one for each address of its host.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/failure.h"
#include "edge/door/listen_address.h"

enum { LISTENER_SOCKETS_MAX = 8 };

struct listener {
    int fds[LISTENER_SOCKETS_MAX];
    size_t count;
    uint16_t port;                  // the bound port, the same for all sockets
    char host[LISTEN_HOST_MAX + 1]; // as it was given; empty: all addresses
};

// Binds an address (listen_address.h) and listens. For a host name, binds and logs those of its
// addresses that this machine has, up to LISTENER_SOCKETS_MAX. If host_is_loopback is true of the
// host, binds only loopback addresses. Errors: USAGE, IO, with a message.
enum error listener_bind(const char *listen, struct listener *listener, struct failure *failure);
// Closes the sockets.
void listener_release(struct listener *listener);
