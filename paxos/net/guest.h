// SPDX-License-Identifier: Apache-2.0
// Who has dialled this node: a stranger until it has introduced itself and the owner has accepted it,
// from then on the way in which one channel of another node arrives.
#pragma once

#include "paxos/net/table.h"

// Takes fd.
void guest_arrived(struct peers *peers, int fd);
void guest_accept(struct guest *guest);
void guest_refuse(struct guest *guest, const char *sentence);
// Ends all connections that were accepted or wait to be. `goodbye`: the node itself lives on.
void guests_end(struct peers *peers, bool goodbye, uint64_t linger_ms);
// Ends those of a node that becomes a peer, or is none any more: it dials again and is met as what it is.
void guests_end_of(struct peers *peers, uint16_t node);
