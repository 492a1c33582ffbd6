// SPDX-License-Identifier: Apache-2.0
// Nodes of two releases in one cluster, and the switch of the format.
#pragma once

#include "tests/sim/node/node.h"

// The formats that a node announces when it connects.
struct release_hello {
    uint32_t format;
    uint32_t newest;
};

// Chooses the release for this run of the node. Call it after recovery.
void releases_start(struct node *node, uint32_t format);
// Call at each tick of the core loop. A leader switches the format if that is due.
void releases_tick(struct node *node);
// Call after each executed entry. Fails the run if the format decreased, or increased without a
// leader's decision.
void releases_executed(struct node *node, uint32_t before, uint32_t after);
// Returns whether the cluster is meant to switch to `format` in this run. If not, requests that
// need it would be wasted.
bool releases_reach(const struct world *world, uint32_t format);
// Returns whether the node's release supports `format`. If not, the process must end.
bool releases_knows(const struct node *node, uint32_t format);
struct release_hello releases_hello(const struct node *node);
// Returns whether the two nodes accept each other. Fails the run if they refuse before any leader
// has switched.
bool releases_meet(struct node *receiver, struct release_hello theirs);
