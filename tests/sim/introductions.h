// SPDX-License-Identifier: Apache-2.0
// The identity check between peers, and the replacement of a node's disk without its knowledge.
#pragma once

#include "tests/sim/node.h"

// Checks the sender when the first packet of one of its runs arrives, and returns whether the
// receiver accepts it. Fails the run if a node with a replaced disk is accepted, or any other node
// is refused.
bool introduction_passes(struct node *receiver, const struct node_met *who, bool outcast);
struct node_met introduction_of(const struct node *node);
// Sometimes copies the node's disk, to restore it later. Call it before the node starts.
void introduction_keep_copy(struct node *node);
// Replaces the disk of a stopped node with an empty one or an older copy. Its peers must refuse it
// from then on.
void introduction_exchange_disk(struct node *node);
