# SPDX-License-Identifier: Apache-2.0
"""Tests of the harness on a single node, where only the harness can be wrong. It reports no fault if there is none,
and it detects a deliberate one."""
import random
import time

import pytest

from harness.faults.nemesis import killed, paused, restarting, terminated
from harness.faults.power import Power
from harness.load.workload import Workload


@pytest.fixture
def one(make_cluster, seed):
    cluster = make_cluster(1).start()
    return cluster, Workload(cluster, seed).begin()


def test_a_quiet_run_is_accepted(make_cluster, seed):
    workload = Workload(make_cluster(1).start(), seed, calm=True).begin()
    workload.wait_progress(writes=200)
    workload.finish()
    assert all(outcome in ('ok', 'refused') for _, _, outcome, _ in workload.answers)


@pytest.mark.parametrize('fault', [killed, terminated, paused])
def test_run_with_node_outages_is_accepted(one, fault):
    cluster, workload = one
    for _ in range(5):
        workload.wait_progress()
        with fault(cluster[1]):
            time.sleep(0.1)
    workload.wait_progress()
    workload.finish()


def test_a_restart_loop_is_accepted(one, seed):
    cluster, workload = one
    with restarting(cluster[1], random.Random(seed)):
        workload.wait_progress(writes=100)
    workload.finish()


def test_unrecorded_write_is_detected(one):
    cluster, workload = one
    workload.wait_progress(writes=50)
    assert cluster[1].ask('PUT', '/v1/znodes/r/0', b'nobody').status in (200, 201)
    with pytest.raises(AssertionError, match='known to have happened|no client wrote|violation'):
        workload.finish()


def test_unrecorded_delete_is_detected(one):
    cluster, workload = one
    workload.wait_progress(writes=50)
    assert cluster[1].ask('DELETE', '/v1/znodes/p/0a').status == 204
    with pytest.raises(AssertionError):
        workload.finish()


def test_disk_that_ignores_flushes_is_detected(make_cluster, library, seed):
    """The harness must fail: either acknowledged writes are lost, or the node refuses to start."""
    chance = random.Random(seed)
    cluster = make_cluster(1)
    power = Power(cluster, library, chance, lie=True)
    cluster.start()
    workload = Workload(cluster, seed).begin()
    with pytest.raises(AssertionError):
        for _ in range(20):
            workload.wait_progress(writes=50)
            power.cut()
            cluster.start()
        workload.finish()
