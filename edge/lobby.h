// SPDX-License-Identifier: Apache-2.0
// What the clients of all protocols share: room for their connections and for what they send, who waits for which
// change, and the threads that hear them. The server makes one and lends it to each protocol, so a limit holds for all
// together, and who tells it of a change need not know who is told.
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
    uint32_t connections;             // open at once; above: OVERLOADED
    uint32_t connections_per_address; // above: TOO_MANY_REQUESTS
    uint64_t memory_bytes;            // of all that comes and waits to be read; above: OVERLOADED
};

struct lobby {
    struct lobby_limits limits;
    struct admission *admission;
    struct hangups *hangups;
    atomic_uint undecided;                  // admitted connections whose first bytes have not come
    atomic_uint_fast64_t certificate_end_s; // of the door's, since 1970; 0: there is none
    struct budget budget;
    struct hub *hub;    // open when the node serves
    struct turns turns; // every thread joins that hears clients
    struct audit audit;
    struct rates rates;
    atomic_bool draining; // the node stops: whoever is answered is to go
};

struct lobby *lobby_start(const struct lobby_limits *limits);
// New requests are the last ones of their connections, and nobody waits for changes any more. Returns at once; again
// is allowed. Thread: any.
void lobby_drain(struct lobby *lobby);
// Frees it. Requires that everybody to whom it was lent has stopped.
void lobby_stop(struct lobby *lobby);
