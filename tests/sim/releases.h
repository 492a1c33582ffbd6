// SPDX-License-Identifier: Apache-2.0
// Nodes of two releases in one cluster, and the switch of the format.
#pragma once

#include "tests/sim/node.h"

// What a node says about formats when it connects.
struct release_hello {
    uint32_t format;
    uint32_t newest;
};

// The node has recovered its state. Chooses the release of this run.
void releases_start(struct node *node, uint32_t format);
// The node's core loop looks at itself. A leader may switch.
void releases_tick(struct node *node);
// The node has executed an entry. Fails the run if the format has fallen, or has risen without a reason.
void releases_executed(struct node *node, uint32_t before, uint32_t after);
// Whether the node's release knows this format. If it does not, the process must end.
bool releases_knows(const struct node *node, uint32_t format);
struct release_hello releases_hello(const struct node *node);
// Whether the two nodes accept each other. Fails the run if they do not, although no leader has switched.
bool releases_meet(struct node *receiver, struct release_hello theirs);
