// SPDX-License-Identifier: Apache-2.0
// What this node dials: one link for each other node and channel. It carries what this node sends.
//
//   dialling --connected--> introducing --the other's hello--> asked --peers_accept--> up
//   any but dialling --lost or refused--> dialling
#pragma once

#include "paxos/net/table.h"

// Begins to dial.
void link_init(struct link *link, struct peer *peer, enum peer_channel channel);
// Ends the connection in good order and dials anew.
void link_restart(struct link *link);
// Both end everything, for good; peer_link_closed follows when the loop has run. Either the other node is no peer
// any more, or this process ends: then a control connection has `linger_ms` to write what is queued.
void link_remove(struct link *link);
void link_close(struct link *link, uint64_t linger_ms);

void link_accept(struct link *link);
void link_refuse(struct link *link, const char *sentence);
void link_send(struct link *link, const void *data, size_t length);
void link_flush(struct link *link);
size_t link_queued(const struct link *link);
