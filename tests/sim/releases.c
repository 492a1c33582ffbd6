// SPDX-License-Identifier: Apache-2.0
// The seed decides when the leader switches: at once, in the middle of the faults, or never.
#include "tests/sim/releases.h"

void releases_tick(struct node *node)
{
    const struct world *world = node->world;
    uint64_t quarters = world->seed % 5;

    if (quarters < 4 && world->now_ns >= world->swarm.faults_ns / 4 * quarters)
        replica_switch_format(node->replica, FORMAT_NEWEST, node_time(node));
}
