// SPDX-License-Identifier: Apache-2.0
// The frontend: what all client protocols share. It holds the limits on connections and memory, the
// waits for changes, and the busy timers of the threads that read from clients. The server creates
// one and passes it to each protocol. So a limit applies to all protocols together, and code that
// reports a change need not know which protocols are notified.
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "base/log.h"
#include "edge/access/audit.h"
#include "edge/clients/budget.h"
#include "edge/clients/gradual_stop.h"
#include "edge/clients/hangup.h"
#include "edge/hub/hub.h"
#include "edge/access/rates.h"
#include "edge/clients/busy.h"

struct admission; // admission.h

struct frontend_limits {
    uint32_t connections;             // open at the same time; above: OVERLOADED
    uint32_t connections_per_address; // above: TOO_MANY_REQUESTS
    uint64_t descriptors;             // for connections and their socket pairs; 0: no limit
    uint64_t memory_bytes;            // for requests and unread replies; above: OVERLOADED
};

struct frontend {
    struct frontend_limits limits;
    struct admission *admission;
    struct hangups *hangups;
    struct gradual_stop *gradual_stop;
    atomic_uint undecided; // admitted connections without enough first bytes yet
    // When the door's certificate expires, since 1970; 0: there is none.
    atomic_uint_fast64_t certificate_end_s;
    struct budget budget;
    struct hub *hub;                // opened when the node starts to serve
    struct busy_timers busy_timers; // one for each thread that reads from clients
    struct audit audit;
    struct rates rates;
    atomic_bool draining; // the node is stopping: connections close after their reply
};

struct frontend *frontend_start(const struct frontend_limits *limits);
// Begins the shutdown: each new request is the last of its connection, and all waits for changes
// end. Returns immediately. Idempotent. Thread: any.
void frontend_drain(struct frontend *frontend);
// Frees the frontend. Requires that all its users have stopped.
void frontend_stop(struct frontend *frontend);
