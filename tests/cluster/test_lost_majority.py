# SPDX-License-Identifier: Apache-2.0
"""Some nodes are lost permanently. The directories of the others can be restored as a new cluster, but only if the
operator confirms which nodes are lost."""
import subprocess

import pytest

from harness.client import Client, expect
from harness.node import Daemon, binary, environment
from .members import MEMBERS, let_in, start_founders, why


def restore(*arguments):
    return subprocess.run([binary(), 'restore', *map(str, arguments)], capture_output=True, text=True, timeout=60,
                          env=environment(), check=False)


@pytest.mark.long
def test_the_last_directory_becomes_a_new_cluster(make_cluster, tmp_path):
    cluster = make_cluster(3)
    cluster.start()
    cluster.wait_ready()
    leader = cluster.leader()
    for number in range(100):
        assert leader.ask('PUT', f'/v1/znodes/n{number}', str(number).encode()).status == 201
    # The followers may not know yet that the last writes were decided, and the leader may not have recorded it.
    for node in cluster:
        node.kill()
    target = tmp_path / 'target'
    others = ','.join(str(node.number) for node in cluster.others(leader))

    alone = restore(leader.directory, '--data-dir', target)
    assert alone.returncode == 1 and f'nodes {others} belonged to the cluster' in alone.stderr
    some = restore(leader.directory, '--lost', others[0], '--data-dir', target)
    assert some.returncode == 1 and f'node {others[2]} belonged to the cluster' in some.stderr
    done = restore(leader.directory, '--lost', others, '--data-dir', target)
    assert done.returncode == 0, done.stderr

    server = Daemon(target).start()
    try:
        api = Client(server.port)
        for number in range(100):
            assert expect(api.get(f'/n{number}'), 200).json['data'] == str(number)
        members = expect(api.request('GET', '/v1/cluster'), 200).json['members']
        assert len(members) == 1
    finally:
        server.stop()


@pytest.mark.long
def test_restore_chooses_the_most_complete_directory(make_cluster, tmp_path):
    cluster = make_cluster(3)
    cluster.start()
    cluster.wait_ready()
    leader = cluster.leader()
    behind, lost = cluster.others(leader)
    assert leader.ask('PUT', '/v1/znodes/early', b'x').status == 201
    behind.kill()
    assert leader.ask('PUT', '/v1/znodes/late', b'x').status == 201
    lost.kill()
    leader.kill()
    for number, directories in enumerate([(behind.directory, leader.directory), (leader.directory, behind.directory)]):
        target = tmp_path / str(number)
        refused = restore(*directories, '--data-dir', target)
        assert refused.returncode == 1 and f'node {lost.number} belonged to the cluster' in refused.stderr
        done = restore(*directories, '--lost', lost.number, '--data-dir', target)
        assert done.returncode == 0, done.stderr
        assert done.stdout.startswith(f'restored from {leader.directory}: '), done.stdout
        server = Daemon(target).start()
        try:
            expect(Client(server.port).get('/late'), 200)
        finally:
            server.stop()
    twice = restore(leader.directory, leader.directory, '--data-dir', tmp_path / 'twice')
    assert twice.returncode == 1 and 'are both of node' in twice.stderr


def write_until_only_a_checkpoint_helps(cluster, initial):
    """Writes until no node has the beginning of the log, either in its journal or in memory."""
    def first(node):
        return min(file.name for file in (node.directory / 'journal').iterdir())
    begins = {node: first(node) for node in initial}
    connection = initial[0].connection(timeout_s=30)
    for written in range(200):  # the next checkpoint is due only after more bytes than the last one has
        if written >= 40 and all(first(node) != begins[node] for node in initial):
            break
        assert connection.request('PUT', '/v1/znodes/large', bytes(1000000), {}).status in (200, 201)
    connection.close()
    cluster.wait(lambda: all(first(node) != begins[node] for node in initial), 'the journals are trimmed')


@pytest.mark.long
def test_node_that_joined_by_a_checkpoint_can_be_restored_alone(make_cluster, tmp_path):
    cluster = make_cluster(4, '--checkpoint-journal-bytes', 1 << 20, initial=3)
    initial, last = start_founders(cluster), cluster[4]
    last.expected_faults = 'this node is not accepted by another one'
    assert initial[0].ask('PUT', '/v1/znodes/early', b'x').status == 201
    write_until_only_a_checkpoint_helps(cluster, initial)
    last.spawn()
    let_in(cluster, initial[0], last)
    assert 'a checkpoint of another node was installed' in last.log_file.read_text()

    # The new node replaces the leaving member as a voter.
    assert initial[0].ask('DELETE', f'{MEMBERS}/n3').status == 202
    cluster.wait(lambda: last.ask('GET', f'{MEMBERS}/n3').status == 404, 'the third has left')
    assert last.ask('PUT', '/v1/znodes/late', b'x').status == 201
    for node in cluster:
        node.kill()
    target = tmp_path / 'target'
    created = restore(last.directory, '--lost', '2,3', '--data-dir', target)
    assert created.returncode == 1 and 'node 1 belonged to the cluster' in created.stderr
    done = restore(last.directory, '--lost', '1,2', '--data-dir', target)
    assert done.returncode == 0, done.stderr
    server = Daemon(target).start()
    try:
        api = Client(server.port)
        for name in ('/early', '/late'):
            expect(api.get(name), 200)
        member, = expect(api.request('GET', '/v1/cluster/members'), 200).json['members']
        assert (member['id'], member['role']) == (1, 'voter')
    finally:
        server.stop()


@pytest.mark.long
def test_restored_node_yields_to_a_majority_that_returns(make_cluster, tmp_path):
    """The restored node has the number and address of an old member, and a majority of the old cluster runs."""
    cluster = make_cluster(3).start()
    first, second, third = cluster
    for node in cluster:
        node.kill()
    target = tmp_path / 'target'
    done = restore(third.directory, '--lost', '1,2', '--id', 3, '--data-dir', target)
    assert done.returncode == 0, done.stderr
    third.directory = target
    for node in cluster:
        node.expected_faults = 'belongs to another cluster than node 3|another cluster with the same --peers'
    cluster.start(3)
    assert third.ask('PUT', '/v1/znodes/side', b'new').status == 201
    cluster.start(1, 2)
    assert third.finish() == 78
    third.kill()
    third.strange.remove('node 3: ended by itself with 78')
    third.spawn()
    cluster.wait(lambda: 'yields to another cluster' in why(third), 'the restored node is held')
    assert first.ask('PUT', '/v1/znodes/side', b'old').status == 201
    assert second.ask('GET', '/v1/znodes/side?raw').body == b'old'
    for node in (first, second):
        cluster.wait(lambda node=node: 'belongs to another cluster' in node.log(), f'{node} says why it is refused')
    cluster.check_logs()
