// SPDX-License-Identifier: Apache-2.0
// The identity check between peers, and the replacement of a node's disk without its knowledge.
#pragma once

#include "tests/sim/node/node.h"

// Checks the sender when the first packet of one of its runs arrives, and returns whether the
// receiver accepts it. A receiver with its original disk must refuse a sender whose disk was
// replaced, and no other sender. Otherwise the run fails.
bool handshake_accepts(struct node *receiver, const struct node_met *peer, bool disk_replaced);
struct node_met handshake_of(const struct node *node);
// Sometimes copies the node's disk, to restore it later. Call it before the node starts.
void handshake_copy_disk(struct node *node);
// Replaces the disk of a stopped node with an empty one or an older copy. Its peers must refuse it
// from then on.
void handshake_replace_disk(struct node *node);
