// SPDX-License-Identifier: Apache-2.0
// The frontend: what all client protocols share. It holds the limits on connections and memory, the
// waits for changes, and the busy timers of the threads that read from clients. The server creates
// one and passes it to each protocol. So a limit applies to all protocols together, and code that
// reports a change need not know which protocols are notified.
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "edge/audit.h"
#include "edge/budget.h"
#include "edge/hangup.h"
#include "edge/hub.h"
#include "edge/rates.h"
#include "edge/turns.h"

struct admission; // admission.h

struct lobby_limits {
    uint32_t connections;             // open at the same time; above: OVERLOADED
    uint32_t connections_per_address; // above: TOO_MANY_REQUESTS
    uint64_t memory_bytes;            // for requests and unread replies; above: OVERLOADED
};

struct lobby {
    struct lobby_limits limits;
    struct admission *admission;
    struct hangups *hangups;
    atomic_uint undecided; // admitted connections whose first bytes have not arrived
    // When the door's certificate expires, since 1970; 0: there is none.
    atomic_uint_fast64_t certificate_end_s;
    struct budget budget;
    struct hub *hub;    // opened when the node starts to serve
    struct turns turns; // one for each thread that reads from clients
    struct audit audit;
    struct rates rates;
    atomic_bool draining; // the node is stopping: connections close after their reply
};

struct lobby *lobby_start(const struct lobby_limits *limits);
// Begins the shutdown: each new request is the last of its connection, and all waits for changes
// end. Returns immediately. Idempotent. Thread: any.
void lobby_drain(struct lobby *lobby);
// Frees the frontend. Requires that all its users have stopped.
void lobby_stop(struct lobby *lobby);
