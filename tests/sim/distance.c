// SPDX-License-Identifier: Apache-2.0
// A quota works as in Linux: a node runs for its part of each period, and then waits for the next.
#include "tests/sim/distance.h"

#include <inttypes.h>

#include "tests/sim/node/node.h"

enum {
    REGIONS = 3,
    DISTANCE_MAX_MS = 150, // each way
    JITTER_PART = 5,       // of the distance
    FLUSH_MAX_MS = 50,
    HEARTBEAT_US = 100000,
    PERIODS_MAX = 4,     // from one run of a node to its next
    SKIPPED_PERIODS = 4, // in one of so many periods, other threads use up a node's quota
};

#define PERIOD_NS (100 * MILLISECOND_NS)

static void draw_regions(struct world *world)
{
    struct swarm *swarm = &world->swarm;
    bool equal = choose(&world->choices, 2) == 0;
    uint64_t between_ms[REGIONS], region[NODES_MAX];

    for (size_t i = 0; i < REGIONS; i++)
        between_ms[i] = choose(&world->choices, 3) == 0
                            ? DISTANCE_MAX_MS
                            : choose_between(&world->choices, 1, DISTANCE_MAX_MS);
    for (size_t i = 0; i < swarm->nodes; i++)
        region[i] = equal ? i % REGIONS : choose(&world->choices, REGIONS);
    for (size_t a = 0; a < swarm->nodes; a++) {
        for (size_t b = 0; b < swarm->nodes; b++) {
            uint64_t ms = between_ms[equal ? 0 : (region[a] + region[b]) % REGIONS];
            swarm->distance_ns[a][b] = region[a] == region[b] ? 0 : ms * MILLISECOND_NS;
        }
    }
}

// The seed's number selects distance, quotas or both.
void distance_draw(struct world *world)
{
    struct swarm *swarm = &world->swarm;
    uint64_t kind = (world->distant ? world->seed : world->seed / 8) % 3;

    if ((world->seed % 8 != 1 && !world->distant) || world->mode == MODE_POWER ||
        swarm->strain_ns > 0 || swarm->lock_clients > 0)
        return;
    swarm->is_distant = true;
    if (kind != 0)
        draw_regions(world);
    if (kind != 1)
        swarm->quota_ns = choose_between(&world->choices, 10, 50) * MILLISECOND_NS;
    swarm->flush_least_ns = choose_between(&world->choices, 0, FLUSH_MAX_MS) * MILLISECOND_NS;
    swarm->heartbeat_us = swarm->retransmit_us = HEARTBEAT_US;
    if (world->mode == MODE_QUIET)
        swarm->retain = 0; // as many entries as the daemon keeps, or no far node could catch up
    swarm->strain_ns = swarm->read_strain_ns = 5 * SECOND_NS;
    swarm->timeout_ms += 10000;
    swarm->faults_ns += (world->mode == MODE_QUIET ? 20 : 5) * SECOND_NS;
    swarm->fault_interval_ns *= 5;
    swarm->change_ns *= 4;
    world_log(world, NULL, "distant: quota_ms=%" PRIu64 " distances_ms=%" PRIu64 ",%" PRIu64,
              swarm->quota_ns / MILLISECOND_NS, swarm->distance_ns[0][1] / MILLISECOND_NS,
              swarm->distance_ns[0][2] / MILLISECOND_NS);
}

void distance_start(struct world *world)
{
    for (size_t i = 0; i < world->swarm.nodes && world->swarm.quota_ns > 0; i++)
        world_schedule(world, choose_between(&world->choices, 0, PERIOD_NS),
                       (struct event){.kind = EVENT_THROTTLE, .node = NODE_NONE, .a = i});
}

uint64_t distance_delay_ns(struct world *world, uint16_t from, uint16_t to)
{
    uint64_t distance_ns = world->swarm.distance_ns[from][to];

    if (distance_ns == 0)
        return 0;
    return distance_ns + choose_between(&world->choices, 0, distance_ns / JITTER_PART);
}

void distance_on_throttle(struct world *world, struct event *event)
{
    uint64_t next_ns = PERIOD_NS;

    while (next_ns < PERIODS_MAX * PERIOD_NS && choose(&world->choices, SKIPPED_PERIODS) == 1)
        next_ns += PERIOD_NS;
    node_pause(&world->nodes[event->a], world->now_ns + next_ns - world->swarm.quota_ns);
    world_schedule(world, next_ns,
                   (struct event){.kind = EVENT_THROTTLE, .node = NODE_NONE, .a = event->a});
}
