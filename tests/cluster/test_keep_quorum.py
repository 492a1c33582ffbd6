# SPDX-License-Identifier: Apache-2.0
"""With --keep-quorum-for, a node that is told to stop stays while the others have no majority without it."""
import signal

import pytest

from harness.cluster import Cluster

STAYS = 'this node stays until the others have a majority without it'


@pytest.fixture
def trio(tmp_path):
    with Cluster(3, tmp_path, ['--keep-quorum-for', '1h']) as nodes:
        yield nodes
        tell_to_stop(*nodes)  # one after the other, they would wait


def tell_to_stop(*nodes):
    for node in nodes:
        node.send(signal.SIGTERM)


def await_end(cluster, *nodes):
    cluster.wait(lambda: not any(node.alive() for node in nodes), 'the nodes have ended')
    assert [node.process.returncode for node in nodes] == [0] * len(nodes)


def writes(node):
    return node.ask('PUT', '/v1/znodes/written', b'x').status in (200, 201)


def test_a_node_serves_until_the_missing_one_is_back(trio):
    trio.stop(1)
    tell_to_stop(trio[3])
    trio[3].wait_line(STAYS)
    assert writes(trio[2]) and writes(trio[3])
    trio.start(1)
    await_end(trio, trio[3])
    assert writes(trio[1])


def test_of_nodes_that_stop_together_only_as_many_go_as_can_be_spared(tmp_path):
    with Cluster(5, tmp_path, ['--keep-quorum-for', '1h']) as cluster:
        told = [cluster[number] for number in (2, 3, 4, 5)]
        tell_to_stop(*told)
        cluster.wait(lambda: [STAYS in node.log() for node in told if node.alive()] == [True, True], 'two nodes stay')
        assert writes(cluster[1])
        tell_to_stop(cluster[1])
        await_end(cluster, *cluster)


def test_a_second_signal_ends_the_wait(trio):
    trio.stop(1)
    tell_to_stop(trio[3])
    trio[3].wait_line(STAYS)
    assert trio[3].terminate() == 0


def test_the_wait_ends_after_its_time(tmp_path):
    with Cluster(3, tmp_path, ['--keep-quorum-for', '3s']) as trio:
        trio.stop(1)
        assert trio[3].terminate() == 0 and STAYS in trio[3].log()
