// SPDX-License-Identifier: Apache-2.0
// The listening socket for connections from other nodes.
#pragma once

#include <uv.h>

#include "base/failure.h"
#include "paxos/net/types.h"

struct listener {
    uv_poll_t poll;
    uv_timer_t pause; // runs while there are no file descriptors for new connections
    int fd;
    uint16_t port;
    void (*arrived)(void *context, int fd); // takes ownership of `fd`
    void *context;
};

// Starts to listen. The listener must not move in memory until its handles are closed. Errors: IO,
// with a message.
enum error listener_open(struct listener *listener, uv_loop_t *loop,
                         const struct peer_address *address, void (*arrived)(void *context, int fd),
                         void *context, struct failure *failure);
void listener_close(struct listener *listener);
