# SPDX-License-Identifier: Apache-2.0
"""The disk of one node, or of all nodes, is full. No acknowledged write is lost, no node exits, and the cluster
recovers by itself when there is space again."""
import concurrent.futures
import itertools
import json
import os
import shutil
import subprocess

import pytest

from harness.cluster import tail
from harness.load import overloading
from harness.load.workload import Workload

pytestmark = pytest.mark.xdist_group('much disk')  # run these tests one at a time

MIB = 1 << 20
RESERVE = 16 * MIB
LEFT = 2 * MIB


class Disk:
    """A small file system."""

    def __init__(self, place, mib=160):
        self.place = place
        place.mkdir(parents=True)
        subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={mib}m', 'curlew-test', place], check=True)

    def grow(self, mib):
        subprocess.run(['mount', '-o', f'remount,size={mib}m', self.place], check=True)

    def free_bytes(self):
        status = os.statvfs(self.place)
        return status.f_bavail * status.f_frsize

    def fill(self, left=LEFT):
        """Fills the file system until only `left` bytes are free."""
        with open(self.place / 'ballast', 'ab') as file:
            while (more := self.free_bytes() - left) > 0:
                file.write(bytes(min(more, MIB)))
                file.flush()

    def has_spares(self):
        """Returns whether the node has created its spare journal segments."""
        return len(list((self.place / 'data' / 'journal').glob('[0-9]' * 16))) == 3

    def clear(self):
        (self.place / 'ballast').unlink()

    def close(self):
        subprocess.run(['umount', '-l', self.place], check=True)


@pytest.fixture
def disks(tmp_path):
    made = {}
    try:
        for number in (1, 2, 3):
            made[number] = Disk(tmp_path / f'disk{number}')
    except (OSError, subprocess.CalledProcessError) as error:
        pytest.skip(f'CANNOT MOUNT A TMPFS: full disks in a cluster were not tested ({error})')
    yield made
    for disk in made.values():
        disk.close()


@pytest.fixture
def cluster(make_cluster, disks, tmp_path):
    """A cluster whose nodes each have a small disk. Their databases are on another file system."""
    cluster = make_cluster(3, '--disk-reserve-bytes', RESERVE, '--checkpoint-journal-bytes', 4 * MIB,
                           place=lambda number: disks[number].place / 'data')
    for node in cluster:
        node.options = ['--live-dir', str(tmp_path / f'live{node.number}')]
        node.expected_faults = 'level=error.*(full|space|room)'
    return cluster.start()


@pytest.fixture
def full(cluster, seed):
    workload = Workload(cluster, seed).begin()
    workload.wait_progress()
    return cluster, workload


def goes_on_with_all(cluster, workload):
    for node in cluster:
        workload.wait_progress([node], writes=5)


def full_disks(node):
    """Returns the numbers of the members whose disks are full, according to `node`."""
    status = node.status() or {'members': []}
    return {member['id'] for member in status['members'] if member['disk_full']}


def lives(*nodes):
    for node in nodes:
        assert node.alive(), f'{node} has exited\n{tail(node.log_file)}'


@pytest.mark.long
def test_follower_with_a_full_disk_does_not_stop_the_others(full, disks):
    cluster, workload = full
    follower = cluster.others(cluster.leader())[0]
    disks[follower.number].fill()
    cluster.wait(lambda: all(full_disks(node) == {follower.number} for node in cluster),
                 'all nodes know whose disk is full')
    for node in cluster.others(follower):
        workload.wait_progress([node], writes=100, deadline_s=60)
    lives(*cluster)
    assert follower.ask('GET', '/v1/znodes/r/0?consistency=local').status in (200, 404)
    disks[follower.number].clear()
    cluster.wait_ready()
    goes_on_with_all(cluster, workload)
    workload.finish()


def write_until(cluster, node, value, status):
    numbers = itertools.count()
    return cluster.wait(lambda: (reply := node.ask('PUT', f'/v1/znodes/{len(value)}/{next(numbers)}?parents', value)).status == status and reply,
                        f'status {status}')


def test_equal_disks_fill_together(make_cluster, disks):
    cluster = make_cluster(3, '--disk-reserve-bytes', RESERVE)
    for node in cluster:
        disks[node.number].grow(64)
        node.options, node.expected_faults = ['--live-dir', str(disks[node.number].place / 'live')], 'is nearly full'
    cluster.start()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for reply in pool.map(lambda number: write_until(cluster, cluster[1 + number % 3], bytes(999_000 + number), 507), range(8)):
            assert 'is nearly full' in reply.json['detail']
    for number in range(8):
        assert cluster[1].ask('DELETE', f'/v1/znodes/{999_000 + number}?recursive').status in (204, 404)
    write_until(cluster, cluster[1], bytes(1_000_000), 201)
    cluster.check_logs()


def test_a_full_cluster_lets_holders_return_and_a_replacement_join(cluster, disks):
    """One node is full, and another is lost."""
    for number in 1, 2:
        disks[number].grow(400)
    query, key = 'timeout=1m', {'Idempotency-Key': 'holder'}
    holder = overloading.take_lock(cluster[2], 'job', query, key)
    token = holder.token()
    for _ in range(2):
        cluster[1].ask('PUT', '/v1/znodes/old', bytes(60_000))
    disks[3].fill()
    cluster[2].terminate()
    detail = write_until(cluster, cluster[1], b'x', 507).json['detail']
    assert detail.startswith('node 3 is nearly full') and 'DELETE /v1/old-changes' in detail
    assert cluster[1].status()['full'] and b'\ncurlew_cluster_full 1' in cluster[1].ask('GET', '/metrics').body
    with overloading.take_lock(cluster[1], 'job', query, key) as again:
        assert (again.status, again.token()) == (200, token)
        for other_key in key, {'Idempotency-Key': 'new'}, {}:
            assert overloading.take_lock(cluster[1], 'other', query, other_key).status == 507
    shutil.rmtree(cluster[2].directory)
    cluster.start(2)
    write_until(cluster, cluster[3], bytes(3000), 201)
    cluster.check_logs()


def test_a_full_cluster_moves_to_larger_disks(make_cluster):
    cluster = make_cluster(5, initial=3)
    for number in cluster.initial:
        cluster[number].options, cluster[number].expected_faults = ['--disk-reserve-bytes', '1024GiB'], 'is nearly full'
    if shutil.disk_usage(cluster.directory).free > 1000 << 30:
        pytest.skip('the disk has more free space than --disk-reserve-bytes can reserve')
    first = cluster.start(1, 2, 3)[1]
    write_until(cluster, first, b'x', 507)
    for old, new in (2, 4), (3, 5):
        assert first.ask('POST', '/v1/cluster/members', json.dumps({'peer': cluster[new].peer})).status < 300
        cluster.start(new)
        cluster.wait(lambda: first.ask('DELETE', f'/v1/cluster/members/n{old}').status == 404, f'node {old} has left')
    write_until(cluster, first, bytes(3000), 201)


def test_a_node_that_returns_needs_no_room_for_deleted_data(make_cluster, disks):
    cluster = make_cluster(3, '--disk-reserve-bytes', MIB, '--checkpoint-journal-bytes', 16 * MIB)
    disks[3].grow(24)
    cluster[3].options = ['--live-dir', str(disks[3].place / 'live')]
    cluster.start()[3].kill()
    for number in range(50):
        assert cluster[1].ask('PUT', f'/v1/znodes/{"rest" if number < 12 else "most"}/{number}?parents', bytes(1_000_000)).status == 201
    for top in 'most', 'rest':
        for number in 1, 2:  # a backup writes a checkpoint; even the second one is too large for node 3
            assert cluster[number].ask('GET', '/v1/snapshot').status == 200
        assert cluster[1].ask('DELETE', f'/v1/znodes/{top}?recursive').status == 204
        assert cluster[1].ask('DELETE', '/v1/old-changes').status == 200
    cluster[3].spawn()
    cluster.wait_ready()
    cluster.check_logs()


@pytest.mark.long
def test_a_voter_without_a_free_byte_waits_and_catches_up(cluster, disks):
    """Small writes through the others fill its last journal segment."""
    follower, leader = cluster.others(cluster.leader())[0], cluster.leader()
    for node in cluster.others(follower):
        disks[node.number].grow(400)
    cluster.wait(disks[follower.number].has_spares, 'the spare segments exist')
    disks[follower.number].fill(left=0)
    connection = leader.connection()
    while 'the node waits for space' not in follower.log_file.read_text():
        lives(*cluster)
        for _ in range(200):
            assert connection.request('PUT', '/v1/znodes/small', bytes(1500)).status in (200, 201)
    write_until(cluster, leader, bytes(100_000), 201)
    cluster.wait(lambda: b'waits for space' in follower.ask('GET', '/readyz?verbose').body, 'the node says why it is not ready')
    disks[follower.number].clear()
    cluster.wait(lambda: cluster.same_state(leader.ask('GET', '/v1/znodes').zxid), 'all nodes have the same state')
    cluster.check_logs()


@pytest.mark.long
def test_leader_with_a_full_disk_loses_no_write(full, disks):
    """No node exits, and no acknowledged write is lost."""
    cluster, workload = full
    leader = cluster.leader()
    disks[leader.number].fill()
    workload.answers.clear()
    cluster.wait(lambda: len(workload.answers) > 300, 'answers of any kind', 60)
    lives(*cluster)
    disks[leader.number].clear()
    cluster.wait_ready()
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_full_disks_refuse_writes_but_allow_deletes(full, disks):
    """All disks are full. Writes succeed again when there is space."""
    cluster, workload = full
    for disk in disks.values():
        disk.fill()
    probes = [workload.probe(node) for node in cluster]
    for probe in probes:
        cluster.wait(lambda: probe.put('/r/0', keyed=False).status == 507, 'writes are refused')
    lives(*cluster)
    for probe in probes:
        assert probe.delete('/r/0').status in (204, 404)
        assert probe.get('/r/1').status in (200, 404)
    for disk in disks.values():
        disk.clear()
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('all_of_them', [False, True])
def test_nodes_restart_with_full_disks(full, disks, all_of_them):
    cluster, workload = full
    nodes = list(cluster) if all_of_them else [cluster.leader()]
    for node in nodes:
        disks[node.number].fill()
    for node in nodes:
        node.kill()
    for node in nodes:
        node.spawn()
    cluster.wait(lambda: all(node.status() is not None for node in cluster), 'all nodes answer')
    cluster.leader()
    lives(*cluster)
    for node in nodes:
        disks[node.number].clear()
    cluster.wait_ready()
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_nodes_with_full_disks_survive_the_restart_of_a_peer(cluster, disks):
    """The nodes record the peer's new start although their disks have no free byte."""
    cluster.wait(lambda: all(disk.has_spares() for disk in disks.values()), 'all spare segments exist')
    for disk in disks.values():
        disk.fill(left=0)
    node = cluster.others(cluster.leader())[0]
    node.kill()
    disks[node.number].clear()
    node.spawn()
    cluster.wait(node.is_ready, 'the node is ready again')
    for other in cluster.others(node):
        disks[other.number].clear()
    cluster.wait_ready()
    lives(*cluster)
    cluster.check_logs()


def test_checkpoint_is_refused_without_space_for_its_database(make_cluster, disks):
    """A node that is far behind keeps running, and catches up when there is space."""
    cluster = make_cluster(3, '--disk-reserve-bytes', MIB, '--checkpoint-journal-bytes', MIB)
    disk, node = disks[3], cluster[3]
    disk.grow(10)
    node.options = ['--live-dir', str(disk.place / 'live')]
    cluster.start()
    node.kill()
    for number in range(100):
        assert cluster[1].ask('PUT', f'/v1/znodes/n{number % 6}', bytes([number]) * 1000000).status in (200, 201)
    node.spawn()
    cluster.wait(lambda: 'not enough space to receive' in tail(node.log_file), 'the checkpoint is refused')
    lives(node)
    assert not node.is_ready()
    disk.grow(400)
    cluster.wait_ready()
    zxid = cluster[1].ask('GET', '/v1/znodes').zxid
    cluster.wait(lambda: cluster.same_state(zxid) is not None, 'all nodes have the same state')
    cluster.check_logs()
