// SPDX-License-Identifier: Apache-2.0
// Remembers the last run of a peer that this process accepted, to detect a stale copy of its data
// directory. A copy taken while the node ran has the newest boot count, so the identity cannot
// distinguish it from the original. The end of its log can.
#pragma once

#include "base/failure.h"
#include "paxos/net/peers.h"

struct last_run {
    struct node_met met; // node 0: none was accepted
    paxos_slot executed; // as the peer reported; decided, and durable there
};

void last_run_note_accepted(struct last_run *last_run, const struct node_met *met);
void last_run_note_executed(struct last_run *last_run, uint16_t node, paxos_slot executed);
// Returns whether a later run of the node started with a log that ends before what an earlier run
// had executed. If so, sets `why` to a message for the operator.
bool last_run_refuses(const struct last_run *last_run, const struct hello *hello,
                      struct failure *why);
