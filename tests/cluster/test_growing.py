# SPDX-License-Identifier: Apache-2.0
"""A cluster of one node grows to three. The first node was either created alone or restored from a backup."""
import subprocess

import pytest

from harness.node import binary, environment
from .members import Writer, await_voters, let_in, voters, why


def same_everywhere(cluster):
    """Waits until all nodes have the same tree, and returns it."""
    return cluster.wait(lambda: cluster.same_state(cluster[1].status()['zxid']), 'all nodes have the same state')


@pytest.mark.long
def test_a_cluster_of_one_becomes_one_of_three_under_load(make_cluster):
    cluster = make_cluster(3, initial=1)
    first, second, third = cluster
    first.spawn()
    cluster.wait_ready([first])
    writer = Writer(first)
    writer.start()
    for number, node in ((8, second), (9, third)):
        node.expected_faults = 'this node is not accepted by another one'
        node.spawn()
        cluster.wait(lambda node=node: 'not invited' in why(node), f'{node} says that it is not invited')
        let_in(cluster, first, node, number)
    written = 0
    while len(voters(first)) == 1 or written < 100:  # continue while the new nodes become voters
        written += 1
        assert second.ask('PUT', '/v1/znodes/through', str(written).encode()).status in (200, 201)
        assert int(third.ask('GET', '/v1/znodes/through?raw').body) == written
        assert int(first.ask('GET', '/v1/znodes/through?raw').body) == written
    await_voters(cluster, third, [1, 2, 3])
    writer.stop()
    first.kill()
    cluster.wait_ready([second, third])
    assert int(third.ask('GET', '/v1/znodes/load?raw').body) == writer.written - 1
    assert second.ask('PUT', '/v1/znodes/through', b'without the first').status == 200
    first.spawn()
    cluster.wait_ready()
    assert same_everywhere(cluster)['/through'][0] == 'without the first'
    cluster.check_logs()


@pytest.mark.long
def test_a_backup_becomes_a_cluster_of_three(make_cluster, tmp_path):
    lost = make_cluster(3).start()
    for number in range(300):
        assert lost[1].ask('PUT', f'/v1/znodes/kept/{number}?parents', b'x' * number).status == 201
    before = same_everywhere(lost)
    backup = tmp_path / 'backup'
    backup.write_bytes(lost[2].ask('GET', '/v1/snapshot').body)
    for node in lost:
        node.kill()

    cluster = make_cluster(3)
    subprocess.run([binary(), 'restore', backup, '--data-dir', cluster[1].directory], check=True, timeout=60,
                   env=environment())
    cluster.start()  # --peers lists all three nodes; the other two are new
    assert cluster[3].ask('PUT', '/v1/znodes/new', b'').status == 201
    after = same_everywhere(cluster)
    assert {path: data for path, (data, _) in after.items() if path != '/new'} == \
           {path: data for path, (data, _) in before.items()}
    await_voters(cluster, cluster[2], [1, 2, 3])
    cluster.check_logs()
