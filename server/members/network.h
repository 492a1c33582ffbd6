// SPDX-License-Identifier: Apache-2.0
// The settings of the connections to other nodes, for cluster creation and for a running node.
#pragma once

#include "paxos/net/peers.h"
#include "server/config/peer_list.h"

struct network_settings {
    const struct peer_list *list; // borrowed
    struct host_port self;        // this node's peer address
    struct tls_context *tls;      // as in peers_settings
    const struct secret *secret;  // the same
    bool proves_members;          // it has a secret or a cluster key, which only nodes know
    uint64_t silence_ms;
    paxos_slot log_end; // last slot of the log at startup
};

// Storage for the addresses that peers_open needs, taken from the identity or, before there is a
// cluster, from the list. The settings that network_peers returns point into it.
struct network_addresses {
    struct peer_address self;
    struct peer_address others[PAXOS_NODES_MAX];
    struct peer_address listed[PAXOS_VOTERS_MAX];
};
struct peers_settings network_peers(const struct network_settings *settings,
                                    const struct identity *identity,
                                    struct network_addresses *addresses);
