// SPDX-License-Identifier: Apache-2.0
// Lets a renewal, or another read with `ids`, pass its barrier on a node that lags. The node asks
// the voters which slot last changed these rows, and then waits only for that slot. The argument is
// in docs/paxos.md, Renewals.
//
// FRAME_WHEN_CHANGED holds u64 ids. FRAME_LAST_CHANGED holds the u64 slot and the u64 zxid that the
// sender has executed, and then pairs of a u64 id and a u64 slot. Both end with a checksum.
// Malformed frames are ignored.
#pragma once

#include "base/bytes.h"
#include "base/fifo.h"
#include "server/replication/recent_changes.h"

// Encodes the question for the renewals in `reads` that need an answer. Returns false if there
// are none. `reads` holds the read_waits whose slot is known but not executed.
bool shortcut_ask(const struct fifo *reads, struct buffer *frame);
// Encodes the answer to a question. Returns false if the question is malformed.
bool shortcut_answer(struct recent_changes *changes, const void *question, size_t length,
                     struct buffer *frame);
// Lowers the slot of each renewal in `reads` as far as the answer allows.
void shortcut_take(const struct fifo *reads, const void *answer, size_t length);
