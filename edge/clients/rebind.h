// SPDX-License-Identifier: Apache-2.0
// Decides whether a request may take a session over from another connection. The streams of
// sessions, locks and groups use it, and so does ZooKeeper's handshake.
//
// The order of the log does not show which connection the client wants: a node that was cut off or
// paused proposes a request long after its client has moved to another node. So a request replaces
// only a binding that is older than the request itself. The caller reads the session, asks
// rebind_is_allowed, and binds with the `tenure` that it has read. If that fails, it starts again.
//
// All times are from this node's clock, so the clocks of the nodes need not agree. If the node
// cannot tell which is older, it refuses: a client that still waits loses one attempt, whereas a
// wrong takeover ends a healthy connection.
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum {
    // A binding still counts as older if this node hears of it so long after the request. The news
    // of a binding at another node can be slower than a client that reconnects.
    REBIND_NEWS_MS = 500,
    // The same for a client that has closed its connection. It covers only the kernel's rounding
    // and a nearby leader, because such a client has little use for the session.
    REBIND_CLOSED_NEWS_MS = 20,
    REBIND_PATIENCE_MS = 500, // a closed request that is older than this was abandoned
    REBIND_GRACE_MS = 3000,   // the least grace period after an abandoned request
};

struct rebind_request {
    bool closed;      // the client has closed the connection, or its sending half
    uint64_t sent_ns; // the time that the request counts from, in clock_monotonic_ns
};

// Describes the request that this node read at `read_ns` from `wire`, the client's real socket.
struct rebind_request rebind_inspect(int wire, uint64_t read_ns);
// Returns whether the client has given the request up.
bool rebind_is_abandoned(struct rebind_request request, uint64_t now_ns);
// Returns whether the request may replace a binding. `bound_ns` is from the backend (backend.h).
bool rebind_is_allowed(struct rebind_request request, uint64_t bound_ns, uint64_t now_ns);
// Returns the grace period for a request whose bind was executed. If its client has abandoned it in
// the meantime, the client is probably trying another node, and gets time for that.
uint32_t rebind_grace_ms(struct rebind_request request, uint32_t grace_ms, uint64_t now_ns);
