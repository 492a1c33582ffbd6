// SPDX-License-Identifier: Apache-2.0
// A client with a session. It opens the session, renews it or lets it expire, creates ephemerals,
// binds it and closes it. It learns from a reply that the session has ended.
#pragma once

#include "storage/state/session.h"
#include "tests/sim/clients/workload.h"

struct session_client {
    uint64_t id; // 0 if there is no session
    uint8_t proof[SESSION_PROOF_BYTES];
    uint32_t timeout_ms;
    uint64_t renewed_ns; // time of the last request that keeps the session alive
    struct session_binding binding;
    uint64_t bound;   // counter of the newest binding
    uint64_t hung_up; // counter of the newest binding whose end was reported
};

// Returns whether the client's next request is about its session. If so, fills in `operation`, with
// a command unless it is a renewal.
bool session_client_begin(struct world *world, struct session_client *session_client,
                          struct operation *operation);
// Call when a request arrives at a node. Returns whether the node has accepted its session.
bool session_client_arrive(struct node *node, const struct session_client *session_client,
                           struct operation *operation);
// Updates the client with the result of a finished operation.
void session_client_end(struct world *world, struct session_client *session_client,
                        const struct operation *operation);
// Returns a hash of what the renewal reads in `view`, or 0 if its session does not exist.
uint64_t session_client_hash(struct view *view, const struct operation *renewal);
