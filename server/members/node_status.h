// SPDX-License-Identifier: Apache-2.0
// What /v1/cluster and /readyz say of a node and its peers, in words that a person understands.
#pragma once

#include "edge/status.h"
#include "server/replication/core_loop.h"
#include "storage/state/members.h"

struct node_facts {
    const struct identity *identity;
    struct members members;
    uint64_t zxid;         // applied here
    uint64_t age_us;       // how old that may be; UINT64_MAX: unknown. Of a leader without meaning
    uint64_t heartbeat_us; // as the option says
    bool draining;
    bool alone; // nobody can join
    bool disk_full;
    bool damaged;             // a file of its disk was
    bool closed;              // clients need a token here
    uint64_t disk_free_bytes; // UINT64_MAX: unknown
    const char *client;       // where clients reach this node; empty: unknown
    uint64_t
        replace_after_ms; // a voter that was silent for so long changes places with a spare; 0: never
    uint32_t format;      // the active one
    struct release release;
    struct tls_expiry expiries[CERTIFICATE_USES];
    struct cluster_name name;
    uint64_t now_ns;
};

// Why this node does not serve; empty: it does. It tells the others, and /readyz says the same.
void node_status_reason(const struct node_facts *facts, const struct core_loop_status *loop,
                        char reason[NODE_REASON_MAX]);

void node_status_fill(const struct node_facts *facts, const struct core_loop_status *loop,
                      struct node_status *status);
