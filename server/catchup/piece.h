// SPDX-License-Identifier: Apache-2.0
// Decides what a lagging peer is sent, so that it gets each piece of the journal only once. A piece
// is the entries of one LEARN.
//
// The core asks again and again, and cannot know whether the last piece is in flight, was lost, or
// found no room. So a repeated request gets only a probe: the first entry that the peer lacks. A
// probe follows the piece on the same connection. If the peer then lacks exactly the next entry,
// the piece has not arrived, and is sent again. This needs nothing new from the peer.
#pragma once

#include "paxos/types.h"

// The bulk connection to a peer.
struct bulk_link {
    uint64_t connection; // differs for each new connection; 0: there is none
    bool busy;           // frames are still queued in this process
};

// The last piece that one peer was sent. Zero it before use.
struct piece {
    struct bulk_link link;
    uint64_t busy_ns;  // when the link was last given entries, or was seen busy
    paxos_slot last;   // last slot of the piece; 0: the connection has carried none
    paxos_slot probed; // slot of the last probe since the piece; 0: none
};

// Notes the state of the link. A new connection has lost the piece of the old one.
void piece_note_link(struct piece *piece, struct bulk_link link, uint64_t now_ns);
// Returns whether the peer was sent this slot before, on this connection.
bool piece_covers(const struct piece *piece, paxos_slot slot);
// Returns how many of the `count` entries to send, and notes that they are sent: all, one or none.
// The first of them is the first that the peer lacks.
size_t piece_choose(struct piece *piece, const struct entry *entries, size_t count,
                    uint64_t now_ns);
