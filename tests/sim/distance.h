// SPDX-License-Identifier: Apache-2.0
// Clusters in several regions, on throttled machines. Neither is a fault, so both last for the
// whole run, and the nodes have the daemon's default options.
#pragma once

#include "tests/sim/world.h"

// Places the nodes and sets their quotas, in some seeds. Call it after the rest of the swarm is
// drawn.
void distance_draw(struct world *world);
void distance_start(struct world *world);
// Returns what the distance adds to the delay of one packet. `from` and `to` are node indexes.
uint64_t distance_delay_ns(struct world *world, uint16_t from, uint16_t to);
void distance_on_throttle(struct world *world, struct event *event);
