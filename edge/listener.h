// SPDX-License-Identifier: Apache-2.0
// The listening sockets of one port: one for each address of its host.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/failure.h"
#include "edge/listen_address.h"

enum { LISTENER_SOCKETS_MAX = 8 };

struct listener {
    int fds[LISTENER_SOCKETS_MAX];
    size_t count;
    uint16_t port;                  // bound, the same for all sockets
    char host[LISTEN_HOST_MAX + 1]; // as it was given; empty: all addresses
};

// Binds an address (listen_address.h) and listens. A name stands for those of its addresses that
// this machine has, up to LISTENER_SOCKETS_MAX, and they are logged. If host_is_loopback is true of
// the host, only loopback addresses are bound. Errors: USAGE, IO with a sentence.
enum error listener_bind(const char *listen, struct listener *listener, struct failure *failure);
// Closes the sockets.
void listener_release(struct listener *listener);
