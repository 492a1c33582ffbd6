// SPDX-License-Identifier: Apache-2.0
// Batches that other nodes have forwarded to this one, the leader of a ballot, until they are proposed. Bounded:
// what finds no room is dropped, and its origin sends it again.
//
// What comes again is dropped: it waits here, or stands in the log already.
#pragma once

#include "base/bytes.h"
#include "base/fifo.h"
#include "paxos/types.h"

// Commands of a node that were taken in this ballot, one behind the other.
struct forwarded_run {
    uint16_t node; // 0: none
    uint64_t boot;
    uint64_t first, next; // sequences [first, next)
};

struct forwarded {
    struct fifo batches;
    size_t count;
    size_t commands;
    size_t bytes;
    struct ballot ballot;
    struct forwarded_run runs[PAXOS_NODES_MAX];
};

// What is taken from now on is for this ballot. If that is another one, everything else is dropped and forgotten.
void forwarded_begin(struct forwarded *forwarded, struct ballot ballot);
// Keeps a copy of what is new in the batch, which forward_open has checked, if there is room.
void forwarded_add(struct forwarded *forwarded, const struct reader *batch, size_t longest);
// Bytes of the oldest batch; 0 when there is none.
size_t forwarded_next(const struct forwarded *forwarded);
// Moves the parts of the oldest batches into `into` as long as it stays within `most` bytes.
void forwarded_move(struct forwarded *forwarded, struct buffer *into, size_t most);
void forwarded_drop(struct forwarded *forwarded);
