// SPDX-License-Identifier: Apache-2.0
// Outbound connections: one link for each peer and channel. Links carry everything that this node
// sends.
//
//   dialling --connected--> hello sent --peer's hello--> owner asked --peers_accept--> up
//   any state except dialling --lost or refused--> dialling
#pragma once

#include "paxos/net/table.h"

// Initialises the link and starts to dial.
void link_init(struct link *link, struct peer *peer, enum peer_channel channel);
// Ends the connection gracefully and dials again.
void link_restart(struct link *link);
// Both end the link permanently; the loop calls peer_link_closed later. link_remove is for a node
// that is no longer a peer. link_close is for shutdown, and gives a control connection `linger_ms`
// to write what is queued.
void link_remove(struct link *link);
void link_close(struct link *link, uint64_t linger_ms);

void link_accept(struct link *link);
void link_refuse(struct link *link, const char *sentence);
bool link_send(struct link *link, const void *data, size_t length);
void link_flush(struct link *link);
size_t link_queued(const struct link *link);
