# SPDX-License-Identifier: Apache-2.0
"""Nodes with one --peers list never serve as several clusters, and a stray node stops no healthy cluster."""
import shutil
import subprocess

import pytest

from harness.cluster import Cluster
from harness.connection import Connection
from harness.loopback import OneAddress
from harness.node import Daemon, binary, environment
from harness.pace import patience

YIELDS = 'yields to another cluster with the same --peers'
OPTIONS = ('--map-size', '1GiB')


@pytest.fixture(scope='module')
def backup(tmp_path_factory):
    directory = tmp_path_factory.mktemp('backup')
    node = Daemon(directory / 'data', *OPTIONS).start()
    connection = Connection(OneAddress(1), node.host, node.port, patience(20))
    assert connection.request('PUT', '/v1/znodes/kept', b'x', {}).status == 201
    (directory / 'file').write_bytes(connection.request('GET', '/v1/snapshot', None, {}).body)
    connection.close()
    node.stop()
    return directory / 'file'


@pytest.fixture
def cluster(tmp_path):
    """Nodes 1 to 3 are in the list, and node 4 is not. None runs."""
    made = Cluster(4, tmp_path, OPTIONS, initial=3)
    for node in made:
        node.expected_faults = 'another cluster'
    yield made
    made.close()


def restore(source, node, *options):
    number = node.number if node.number in node.cluster.initial else 1
    subprocess.run([binary(), 'restore', source, '--id', str(number), '--data-dir', node.directory, *OPTIONS, *options],
                   check=True, capture_output=True, env=environment(), timeout=patience(60))
    return node


def why(node):
    reply = node.ask('GET', '/readyz?verbose')
    return reply.body.decode() if reply is not None else ''


def await_held(node, *by):
    node.cluster.wait(lambda: YIELDS in why(node) and YIELDS in node.log(), f'{node} yields')
    reason = why(node)
    assert any(other.peer in reason for other in by)
    assert 'msg="listening"' not in node.log()


def write(node, name):
    assert node.ask('PUT', f'/v1/znodes/{name}', b'x').status == 201


def has(node, name):
    return node.ask('GET', f'/v1/znodes/{name}').status == 200


def empty(node):
    node.kill()
    shutil.rmtree(node.directory)
    return node.spawn()


def warnings(node):
    return ' '.join(node.status()['warnings'])


def test_one_of_three_restored_nodes_serves_and_the_others_can_join_it(cluster, backup):
    nodes = [restore(backup, cluster[number]) for number in (3, 2, 1)]
    for node in nodes:
        node.spawn()
    winner = cluster.wait(lambda: next((node for node in nodes if node.is_ready()), None), 'a node serves')
    write(winner, 'new')
    losers = [node for node in nodes if node is not winner]
    for node in losers:
        await_held(node, *cluster.others(node))
    cluster.wait(lambda: 'another cluster with the same --peers' in warnings(winner), 'the winner warns')
    for node in losers:  # the first has the choice between the winner and a held node
        empty(node)
        cluster.wait(lambda node=node: 'msg="listening"' in node.log(), f'{node} joins')
        assert has(node, 'new')
    cluster.wait(lambda: not warnings(winner), 'the warning ends')
    cluster.check_logs()


def test_a_later_node_is_held_until_the_first_is_emptied(cluster, backup):
    first, later = restore(backup, cluster[2]), restore(backup, cluster[1])
    cluster.start(2)
    write(first, 'new')
    await_held(later.spawn(), first)
    first.kill()
    later.kill()
    await_held(later.spawn(), first)
    cluster.start(2)
    assert has(first, 'new') and YIELDS in why(later)

    empty(first)
    cluster.wait_ready([later])
    cluster.wait(lambda: 'msg="listening"' in first.log(), 'the emptied node joins')
    assert has(first, 'kept') and not has(first, 'new') and not (later.directory / 'held').exists()
    assert later.terminate() == 0
    cluster.check_logs()


@pytest.mark.parametrize('size', [1, 3])
def test_a_rehearsal_with_the_list_of_a_healthy_cluster_is_held(cluster, backup, size):
    listed, unlisted = cluster[1], cluster[4]
    if size == 1:
        restore(backup, cluster[2])
        healthy = [cluster.start(2)[2]]
    else:
        cluster.start(1, 2, 3).stop(1)
        shutil.rmtree(listed.directory)
        healthy = [cluster[2], cluster[3]]
    write(healthy[0], 'before')
    for node in (listed, unlisted):
        await_held(restore(backup, node).spawn(), *healthy)
    for node in healthy:
        write(node, f'after{node.number}')

    assert unlisted.terminate() == 0
    alone = Daemon(unlisted.directory, *OPTIONS).start()
    alone.stop()
    assert not (unlisted.directory / 'held').exists()


def test_a_restored_node_without_the_secret_does_not_serve_beside_the_cluster(cluster, backup, tmp_path):
    secret = tmp_path / 'secret'
    secret.write_text('mZ3qT8vLx1Rk7Wc2Yb9Hn4')
    secret.chmod(0o600)
    for node in cluster:
        node.environ = {'CURLEW_PEER_SECRET': str(secret)}
        node.expected_errors, node.expected_faults = True, '--peer-secret'
    cluster.start(1, 2, 3).stop(1)
    shutil.rmtree(cluster[1].directory)
    restored = restore(backup, cluster[1])
    restored.environ = {}
    restored.spawn()
    cluster.wait(lambda: 'this node has no --peer-secret' in why(restored), 'it says why it waits')
    write(cluster[2], 'after')
    assert 'msg="listening"' not in restored.log()
    cluster.stop(2)
    cluster.stop(3)
    cluster.wait_ready([restored])


def test_an_unlisted_node_yields_although_it_served_first(cluster, backup):
    listed, unlisted = restore(backup, cluster[2]), restore(backup, cluster[4])
    cluster.start(4).start(2)
    assert unlisted.finish() == 78
    write(listed, 'new')


def test_the_younger_cluster_stops_after_a_partition(cluster, backup):
    older, younger = restore(backup, cluster[2]), restore(backup, cluster[1])
    cluster.start(2)
    older.pause()
    cluster.start(1)
    older.resume()
    assert younger.finish() == 78
    assert f'another cluster with the same --peers serves" address={older.peer}' in younger.log()
    write(older, 'new')
    older.kill()
    await_held(younger.spawn(), older)


def test_an_unused_cluster_yields_to_one_with_data(cluster, backup):
    unused, used = cluster[1], restore(backup, cluster[2])
    Daemon(unused.directory, *OPTIONS).start().stop()
    cluster.start(1).start(2)
    assert unused.finish() == 78
    assert has(used, 'kept')


def test_an_old_node_stops_neither_a_restored_node_nor_a_new_one(cluster):
    new, old, last = cluster[1], cluster[2], cluster[3]
    cluster.start(1, 2, 3)
    write(last, 'kept')
    cluster.stop(1, 2, 3)
    restore(last.directory.rename(cluster.place('left')), last, '--lost', '1,2')
    old.expected_faults = new.expected_faults = last.expected_faults = 'another cluster|not accept'
    old.spawn().wait_line('msg="listening"')
    cluster.start(3)
    cluster.wait(lambda: old.peer in warnings(last), 'the restored node sees the old one')
    write(last, 'new')
    empty(new)
    cluster.wait(lambda: 'msg="listening"' in new.log(), 'the new node joins')
    assert has(new, 'new')
    cluster.check_logs()
