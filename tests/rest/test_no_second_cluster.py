# SPDX-License-Identifier: Apache-2.0
"""A start creates no cluster by accident: --create-cluster never, failed starts, and unused clusters of one."""
import os
import re
import socket
import subprocess

import pytest

from harness.client import Client, expect
from harness.cluster import Cluster
from harness.loopback import loopback_address
from harness.node import SOURCE, Daemon, binary, environment

NEVER = ['--create-cluster', 'never']
HELD_BACK = 'this node has no cluster, and --create-cluster is never'
DISCARDED = 'discarded a cluster of one that was never used'


@pytest.fixture
def three(tmp_path):
    cluster = Cluster(3, tmp_path, ['--map-size', '64MiB'])
    yield cluster
    cluster.close()


def curlewd(*arguments, **environ):
    return subprocess.run([binary(), *map(str, arguments)], env=environment(**environ), capture_output=True, text=True, timeout=60)


def alone(directory, *options, write=False):
    """Runs a cluster of one, and kills it. So the journal need not say that its last write is decided."""
    node = Daemon(directory, *options).start()
    try:
        if write:
            expect(Client(node.port).put('/kept', 'yes'), 201)
    finally:
        node.kill()


def has_the_write(directory):
    node = Daemon(directory).start()
    try:
        return Client(node.port).data('/kept') == b'yes'
    finally:
        node.stop()


def reason(node):
    reply = node.ask('GET', '/readyz?verbose')
    return reply.json['detail'] if reply is not None and reply.status == 503 else ''


def test_a_node_that_no_member_can_admit_exits(tmp_path):
    done = curlewd('--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0', CURLEW_CREATE_CLUSTER='never')
    assert done.returncode == 78 and 'no member can admit it' in done.stderr
    assert curlewd('--create-cluster', 'no').returncode == 64


def test_nodes_with_never_do_not_help_to_create_a_cluster_but_join_one(three):
    three[2].options = three[3].options = NEVER
    for node in three:
        node.spawn()
    assert three[1].wait_line('waiting for all members to create the cluster')  # after five seconds
    assert reason(three[1]).startswith('waiting for node 2')
    assert reason(three[2]).startswith(HELD_BACK) and three[3].wait_line(HELD_BACK)

    three[1].kill()
    three[1].directory = three.directory / 'alone'
    alone(three[1].directory)
    three[1].options = NEVER
    three.start()
    assert len(three[3].status()['members']) == 3
    three.stop()


# ---- A failed start ----

@pytest.fixture
def taken():
    with socket.create_server((loopback_address(), 0)) as listener:
        yield '%s:%d' % listener.getsockname()


@pytest.mark.parametrize('exists', [False, True])
@pytest.mark.parametrize('options', [
    '--listen TAKEN', '--peer-address TAKEN', '--tls-certificate BAD --tls-key BAD', '--root-token-file BAD',
    '--peer-address TAKEN --peer-secret BAD', '--peers a.invalid,b.invalid --id 3', '--create-cluster never'])
def test_a_failed_start_leaves_nothing_behind(tmp_path, taken, options, exists):
    bad, place = tmp_path / 'bad', tmp_path / 'place'
    bad.touch(0o600)
    (place / 'data' if exists else place).mkdir(parents=True)
    before = list(place.rglob('*'))
    words = options.replace('TAKEN', taken).replace('BAD', str(bad)).split()
    done = curlewd('--data-dir', place / 'data', '--audit', place / 'audit', '--listen', '127.0.0.1:0', *words)
    assert done.returncode in (64, 78) and 'cannot start' in done.stderr
    assert list(place.rglob('*')) == before


def test_a_single_node_that_fails_after_creating_its_cluster_leaves_nothing_behind(tmp_path):
    done = subprocess.run(['prlimit', '--fsize=65536', binary(), '--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0'],
                          env=environment(), capture_output=True, text=True, timeout=60)
    assert done.returncode == 78 and 'the client port is open' in done.stderr
    assert list(tmp_path.rglob('*')) == []


def test_only_a_node_without_a_cluster_has_the_status_that_the_unit_does_not_restart(tmp_path, taken):
    unit = (SOURCE / 'server/install/curlewd.service.in').read_text()
    environ = dict(re.findall(r'^Environment=(\w+)=(.*)', unit, re.M))
    final = int(re.search('^RestartPreventExitStatus=(.*)', unit, re.M)[1])
    data = ('--data-dir', tmp_path / 'data')
    assert curlewd(*data, '--listen', taken).returncode == 78 != final
    assert curlewd(*data, '--listen', taken, **environ).returncode == final
    assert curlewd(*data, '--listen', '127.0.0.1:0', '--peer-address', taken, **environ).returncode == 78
    alone(tmp_path / 'data', write=True)
    assert curlewd(*data, '--listen', taken, **environ).returncode == 78
    assert has_the_write(tmp_path / 'data')


# ---- Directories that may be replaced ----

@pytest.mark.skipif(os.geteuid() != 0, reason='only root can give files away')
def test_restore_gives_its_files_to_the_owner_of_the_directory(tmp_path):
    alone(tmp_path / 'old', write=True)
    new = tmp_path / 'new'
    new.mkdir()
    os.chown(new, 61999, 61998)
    assert curlewd('restore', tmp_path / 'old', '--data-dir', new).returncode == 0
    assert (new / 'identity').exists() and {(path.stat().st_uid, path.stat().st_gid) for path in new.rglob('*')} == {(61999, 61998)}


def test_restore_accepts_a_directory_that_never_had_a_cluster(three, tmp_path):
    node, backup = three[2], tmp_path / 'backup'
    alone(tmp_path / 'old', write=True)
    node.options = NEVER
    node.spawn()
    three.wait(lambda: reason(node).startswith(HELD_BACK), 'the node waits')
    node.stop()
    identity = (node.directory / 'identity').read_bytes()
    backup.mkdir()
    assert curlewd('restore', backup, '--data-dir', node.directory).returncode == 1
    assert (node.directory / 'identity').read_bytes() == identity
    done = curlewd('restore', tmp_path / 'old', '--data-dir', node.directory, '--peers', three.peers(), '--peer-address', node.peer, *NEVER)
    assert 'a new cluster of one, node 2,' in done.stdout, done.stderr
    three.start(2)
    assert three.client(2).data('/kept') == b'yes'


@pytest.mark.parametrize('numbers', [{1: 1, 2: 1, 3: 1}, {2: 1, 3: 1}, {2: 2, 3: 3}])
def test_unused_clusters_of_one_become_one_cluster(three, numbers):
    for host, number in numbers.items():
        alone(three[host].directory, '--id', number)
    three.start()
    three.wait(lambda: all(node.status()['voters'] == 3 for node in three), 'all nodes vote')
    assert len({node.status()['cluster_id'] for node in three}) == 1
    assert [DISCARDED in node.log() for node in three] == [False, True, True]
    three.stop()


def test_an_unused_cluster_of_one_outside_the_list_asks_to_join(tmp_path):
    alone(tmp_path / 'data')
    node = Daemon(tmp_path / 'data', '--peers', 'a.invalid,b.invalid', '--peer-address', f'{loopback_address()}:2290').spawn()
    try:
        assert node.wait_line(DISCARDED) and node.wait_line('starting as a new node.* node=0')
    finally:
        node.kill()


def test_a_used_or_restored_cluster_of_one_is_kept(three, tmp_path):
    alone(tmp_path / 'used', write=True)
    alone(tmp_path / 'unused')
    assert curlewd('restore', tmp_path / 'unused', '--data-dir', tmp_path / 'restored').returncode == 0
    for name in 'used', 'restored':
        done = curlewd('--data-dir', tmp_path / name, '--listen', '127.0.0.1:0', '--peers', three.peers(), '--id', 2)
        assert done.returncode == 78 and 'alone until now' in done.stderr
    assert has_the_write(tmp_path / 'used')


def test_an_interrupted_discard_is_completed_but_spares_a_later_node(tmp_path):
    data = tmp_path / 'data'
    alone(data)
    (data / 'identity.copy').unlink()
    (data / 'identity').rename(data / 'identity.discarded')
    alone(data, write=True)
    (data / 'identity.discarded').touch()
    assert has_the_write(data) and not (data / 'identity.discarded').exists()
