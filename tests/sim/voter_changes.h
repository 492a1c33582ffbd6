// SPDX-License-Identifier: Apache-2.0
// Members and voter changes by the daemon's rules, based on the replicated state.
#pragma once

#include "tests/sim/node/node.h"

// Starts and stops member registration, in seeds that use the voter rules. Call the first after the
// driver is created, and the second after it is freed.
void membership_start(struct node *node);
void membership_stop(struct node *node);
// Call after the state has changed. If the node has left the cluster, its driver is retired and
// answers the pending requests, as in server/node/node_apply.c.
void voter_changes_executed(struct node *node);
void voter_changes_on_look(struct world *world, struct event *event);
