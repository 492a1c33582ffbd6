// SPDX-License-Identifier: Apache-2.0
// The rates of a saturated uplink. The oracle "overtakes" computes its limit from them.
#include "tests/sim/uplink.h"

#include <stdlib.h>

#include "base/memory.h"
#include "tests/sim/network.h"
#include "tests/unit/cmocka_test.h"

enum { VALUE_BYTES = 500000, RUN_MS = 20000 };

static struct uplinks *uplinks;
static uint64_t due_ns; // of the uplink's only event

struct uplinks *network_uplinks(const struct world *world)
{
    (void)world;
    return uplinks;
}

void network_depart(struct world *world, struct packet *packet, uint64_t left_ns)
{
    (void)world;
    (void)packet;
    (void)left_ns;
}

void world_schedule(struct world *world, uint64_t delay_ns, struct event event)
{
    (void)event;
    due_ns = world->now_ns + delay_ns;
}

// The first node always has values for all others. Checks the bytes per ms that the last one gets.
static void expect_rate(size_t nodes, uint64_t uplink, uint64_t narrow, uint64_t expected)
{
    struct world *world = memory_zalloc(sizeof *world);
    uint16_t last = (uint16_t)(nodes - 1);
    uint64_t given[NODES_MAX] = {0};

    uplinks = uplinks_new();
    world->swarm = (struct swarm){
        .nodes = nodes, .uplink_bytes_per_ms = uplink, .narrow_bytes_per_ms = narrow};
    while (world->now_ns < RUN_MS * MILLISECOND_NS) {
        for (uint16_t to = 1; to <= last; to++) {
            if (uplink_queued(world, 0, to, PEER_CONTROL) >= VALUE_BYTES)
                continue;
            assert_true(uplink_send(world, 0, to, PEER_CONTROL, NULL, VALUE_BYTES));
            given[to] += VALUE_BYTES;
        }
        world->now_ns = due_ns;
        uplink_on_free(world, &(struct event){.a = 0});
    }
    uint64_t rate = (given[last] - uplink_queued(world, 0, last, PEER_CONTROL)) / RUN_MS;
    uplinks_free(uplinks);
    free(world);
    assert_in_range(rate, expected * 90 / 100, expected * 105 / 100);
}

static void narrow_link_gets_an_even_share_that_it_can_carry(void **state)
{
    (void)state;
    expect_rate(7, 12000, 2175, 12000 / 6);
    expect_rate(5, 6000, 2500, 6000 / 4);
}

static void narrow_link_gets_its_own_rate_if_its_share_is_larger(void **state)
{
    (void)state;
    expect_rate(7, 16000, 2000, 2000);
    expect_rate(3, 6000, 2500, 2500);
    expect_rate(3, 16000, 2000, 2000);
    expect_rate(7, 12000, 100, 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(narrow_link_gets_an_even_share_that_it_can_carry),
        cmocka_unit_test(narrow_link_gets_its_own_rate_if_its_share_is_larger),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
