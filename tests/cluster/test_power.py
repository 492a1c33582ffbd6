# SPDX-License-Identifier: Apache-2.0
"""Power fails on some nodes, or on all at the same time. Any data that was not synced may be lost, but no
acknowledged write."""
import os
import random
import time

import pytest

from harness.faults.power import Power
from harness.load.workload import Workload

ROUNDS = 60 if os.environ.get('CURLEW_LONG') == '1' else 8


def lose_power(cluster, power, workload, chance, rounds, choose):
    """Cuts the power `rounds` times. After each cut, a bare majority must serve before the other nodes restart, so
    data that only those have is not available."""
    for _ in range(rounds):
        workload.wait_progress(writes=chance.choice([1, 20, 60]))
        nodes = choose(chance)
        power.cut(nodes)
        if len(nodes) == len(cluster) and chance.random() < 0.3:  # cut again during startup
            for node in nodes:
                node.spawn()
            time.sleep(chance.uniform(0, 0.3))
            power.cut(nodes)
        first = chance.sample(nodes, cluster.majority - len(cluster) + len(nodes))
        for node in first:
            node.spawn()
        workload.wait_progress()
        cluster.start()


def test_power_loss_on_all_nodes_loses_no_acknowledged_write(make_cluster, library, seed):
    chance = random.Random(seed)
    cluster = make_cluster(3, '--checkpoint-journal-bytes', 1 << 20)
    power = Power(cluster, library, chance)
    cluster.start()
    workload = Workload(cluster, seed).begin()
    lose_power(cluster, power, workload, chance, ROUNDS, lambda chance: list(cluster))
    workload.finish()
    assert power.undone() > 0, 'nothing was ever lost: the test proved nothing'


@pytest.mark.long
def test_power_loss_on_some_nodes_loses_no_acknowledged_write(make_cluster, library, seed):
    chance = random.Random(seed)
    cluster = make_cluster(3, '--checkpoint-journal-bytes', 1 << 20)
    power = Power(cluster, library, chance)
    cluster.start()
    workload = Workload(cluster, seed).begin()
    lose_power(cluster, power, workload, chance, ROUNDS,
               lambda chance: chance.sample(list(cluster), chance.choice([1, 1, 2])))
    workload.finish()
    assert power.undone() > 0, 'nothing was ever lost: the test proved nothing'


@pytest.mark.long
def test_disks_that_ignore_flushes_are_detected(make_cluster, library, seed):
    """The control experiment. If all disks ignore flushes, then acknowledged writes are lost, or nodes refuse to
    start, or they form no quorum. The checks of the other tests must detect this."""
    chance = random.Random(seed)
    cluster = make_cluster(3)
    power = Power(cluster, library, chance, lie=True)
    cluster.start()
    workload = Workload(cluster, seed).begin()
    try:
        for _ in range(10):
            workload.wait_progress(writes=50)
            power.cut()
            for node in cluster:
                node.spawn()
            cluster.wait_ready(deadline_s=10)
        workload.finish()
    except AssertionError as error:
        print(f'noticed: {str(error)[:300]}')
        return
    raise AssertionError(f'{power.undone()} sectors were undone and no check failed')


@pytest.mark.long
def test_cluster_is_created_despite_power_cuts(make_cluster, library, seed):
    chance = random.Random(seed)
    for _ in range(3):
        cluster = make_cluster(3)
        power = Power(cluster, library, chance)
        for _ in range(4):
            for node in cluster:
                if not node.alive():
                    node.spawn()
            time.sleep(chance.uniform(0, 0.4))
            power.cut(chance.sample(list(cluster), chance.randint(1, 3)))
        cluster.start()
        workload = Workload(cluster, seed, clients=3).begin()
        workload.wait_progress()
        workload.finish()
