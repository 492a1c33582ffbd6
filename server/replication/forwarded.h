// SPDX-License-Identifier: Apache-2.0
// The leader's queue of batches that other nodes have forwarded and that are not proposed yet. It
// is bounded: a batch that does not fit is dropped, and its origin resends it.
//
// Duplicate commands are dropped, because they are already in this queue or in the log.
#pragma once

#include "base/bytes.h"
#include "base/fifo.h"
#include "paxos/types.h"

// A run of consecutive commands from one node that were accepted in this ballot.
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

// Sets the ballot that later batches are for. If it changes, drops all batches and forgets the
// runs.
void forwarded_begin(struct forwarded *forwarded, struct ballot ballot);
// Queues a copy of the commands in `batch` that are not duplicates. Drops the batch if the queue is
// full or the batch has more than `longest` bytes. forward_open must have checked it.
void forwarded_add(struct forwarded *forwarded, const struct reader *batch, size_t longest);
// Returns the size of the oldest batch in bytes, or 0 if there is none.
size_t forwarded_next(const struct forwarded *forwarded);
// Moves the parts of the oldest batches into `into` as long as it stays within `most` bytes.
void forwarded_move(struct forwarded *forwarded, struct buffer *into, size_t most);
void forwarded_drop(struct forwarded *forwarded);
