// SPDX-License-Identifier: Apache-2.0
// A node restarts with an older copy of its disk, so it has forgotten what it confirmed since. The
// others may then decide something else. Such a loss must never be silent: a node has to stop with
// a fault.
#include <stdlib.h>

#include "tests/lib/paxos_cluster.h"
#include "tests/unit/cmocka_test.h"

enum { DISASTERS = 400 };

static bool is_up(const struct cluster *cluster, uint16_t node)
{
    return cluster->nodes[node - 1].paxos != NULL;
}

static void work(struct cluster *cluster)
{
    for (int i = rand() % 5; i > 0; i--) {
        cluster_run_ms(cluster, (unsigned)rand() % 300);
        uint16_t leader = cluster_leader(cluster);
        for (int j = rand() % 5; leader != 0 && j > 0; j--)
            cluster_propose(cluster, leader, "value");
    }
}

static void restart(struct cluster *cluster, uint16_t node)
{
    if (is_up(cluster, node))
        cluster_kill(cluster, node);
    cluster_restart(cluster, node);
}

// Kills the nodes in the bit set `nodes`.
static void kill_all_of(struct cluster *cluster, uint32_t nodes)
{
    for (uint16_t i = 1; i <= cluster->count; i++) {
        if ((nodes >> i & 1) != 0 && is_up(cluster, i))
            cluster_kill(cluster, i);
    }
}

static void start_all_of(struct cluster *cluster, uint32_t nodes)
{
    for (uint16_t i = 1; i <= cluster->count; i++) {
        if ((nodes >> i & 1) != 0 && !is_up(cluster, i))
            cluster_restart(cluster, i);
    }
}

static uint32_t some(void)
{
    return (uint32_t)rand() % (1u << (CLUSTER_MAX + 1));
}

// Returns whether both nodes have the same log up to the last slot that both know to be decided.
static bool agree(const struct cluster *cluster, uint16_t one, uint16_t other)
{
    struct paxos_status first, second;

    paxos_status(cluster->nodes[one - 1].paxos, &first);
    paxos_status(cluster->nodes[other - 1].paxos, &second);
    paxos_slot slot = first.decided < second.decided ? first.decided : second.decided;
    return slot == 0 || hash128_equal(cluster_written(cluster, one, slot)->hash,
                                      cluster_written(cluster, other, slot)->hash);
}

// Starts all nodes and lets them communicate. Asserts that those without a fault agree, and returns
// whether any node has stopped with one.
static bool come_together(struct cluster *cluster)
{
    bool stopped[CLUSTER_MAX + 1] = {0}, any = false;

    for (uint16_t i = 1; i <= cluster->count; i++) {
        if (!is_up(cluster, i) || cluster->nodes[i - 1].fault != PAXOS_NO_FAULT)
            restart(cluster, i);
    }
    for (int i = 0; i < 100; i++) {
        cluster_run_ms(cluster, 20);
        for (uint16_t node = 1; node <= cluster->count; node++)
            cluster_teach(cluster, node, MESSAGE_ENTRIES_MAX);
    }
    for (uint16_t a = 1; a <= cluster->count; a++) {
        stopped[a] = cluster->nodes[a - 1].fault != PAXOS_NO_FAULT;
        any |= stopped[a];
        for (uint16_t b = 1; b < a; b++)
            assert_true(stopped[a] || stopped[b] || agree(cluster, a, b));
    }
    return any;
}

// The cluster continues while the nodes in `away` are down. Then `node` gets its old disk back, and
// runs together with them. Returns whether a node has stopped.
static bool disaster(unsigned seed)
{
    struct cluster *cluster = cluster_new(3 + seed % 2 * 2);
    uint16_t node = (uint16_t)(1 + seed / 2 % cluster->count);

    srand(seed);
    cluster->retain = seed % 5 == 0 ? 0 : 1; // entries in memory after a restart; 0: the most
    cluster_elect(cluster);
    work(cluster);
    size_t copy = cluster_durable(cluster, node);
    uint32_t away = some() & ~(1u << node);
    kill_all_of(cluster, away);
    work(cluster);
    kill_all_of(cluster, seed % 3 == 0 ? some() | 1u << node : UINT32_MAX);
    cluster_put_back(cluster, node, copy);
    start_all_of(cluster, away | 1u << node);
    work(cluster);
    kill_all_of(cluster, seed % 4 == 0 ? some() : 0);
    start_all_of(cluster, some());
    work(cluster);
    bool stopped = come_together(cluster);
    cluster_free(cluster);
    return stopped;
}

static void decided_entries_are_never_lost_silently(void **state)
{
    unsigned stopped = 0;

    (void)state;
    for (unsigned seed = 1; seed <= DISASTERS; seed++)
        stopped += disaster(seed);
    print_message("%u of %u\n", stopped, DISASTERS);
    assert_true(stopped > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decided_entries_are_never_lost_silently),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
