// SPDX-License-Identifier: Apache-2.0
// Inbound connections. One is pending until its hello has arrived and the owner has accepted it. It
// then receives one channel of another node.
#pragma once

#include "paxos/net/table.h"

// Takes ownership of `fd`.
void inbound_arrived(struct peers *peers, int fd);
void inbound_accept(struct inbound *inbound);
void inbound_refuse(struct inbound *inbound, const char *sentence);
// Ends all inbound connections, accepted or pending. `goodbye`: send GOAWAY, because this node
// keeps running.
void inbounds_end(struct peers *peers, bool goodbye, uint64_t linger_ms);
// Ends the inbound connections of a node that is added or removed as a peer. The node dials again,
// and its hello is checked under its new status.
void inbounds_end_of(struct peers *peers, uint16_t node);
// Suggests to the links of a new peer the address from which it has asked to join, if it has.
void inbounds_suggest_source(struct peer *peer);
// Ends the connections whose hello the owner has not answered.
void inbounds_end_unanswered(struct peers *peers);
