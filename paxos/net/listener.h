// SPDX-License-Identifier: Apache-2.0
// The listening sockets for connections from other nodes.
//
// A node with a host name listens on all IPv4 addresses. The name's address may change, as in
// containers, or be reachable only locally, like Debian's 127.0.1.1 for the host's own name. The
// node also listens on all IPv6 addresses, but only while the name has no others, because a
// firewall may guard the port only for IPv4. With an IP address or "localhost", it listens there.
#pragma once

#include <uv.h>

#include "base/failure.h"
#include "paxos/net/lookup.h"

struct listening;

struct listener {
    struct listening *first;
    struct listening *ipv6; // the additional socket for a name; NULL: none
    bool ipv6_failed;       // the last attempt to open it has failed, and that was logged
    char host[HOST_MAX];
    uv_timer_t again;      // delay before the next lookup of `host`
    struct lookup *lookup; // NULL: none is in progress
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
