# SPDX-License-Identifier: Apache-2.0
"""A node that is started next to a running cluster is admitted, catches up, and serves like the others."""
import shutil

import pytest

from harness.certificates import make_authority, make_certificate
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.cluster_keys import replace
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import Daemon
from harness.wait import wait_until

PEERS_OPEN = 'the client port is open, the node is starting'


def certificates(directory, address):
    """Creates one certificate for `address`, and returns the options with which all nodes use it."""
    make_authority(directory)
    make_certificate(directory, address)
    return ['--peer-certificate', directory / 'node.pem', '--peer-key', directory / 'node.key',
            '--peer-authority', directory / 'authority.pem']


@pytest.fixture
def cluster(tmp_path):
    """Returns a function that starts the three initial members. Its attribute `start` starts further nodes."""
    initial = Cluster(3, tmp_path, listen='127.0.0.1:0')

    def start(name, *options):
        node = Daemon(tmp_path / name, '--peers', initial.peers(), *options)
        initial.at_close.append(node.kill)
        return node.spawn()

    def found(*options):
        initial.options += map(str, options)
        return list(initial.start())

    found.start, found.address = start, initial.network.address
    yield found
    initial.close()


def secret(directory):
    """With a secret beside the certificates, a new node needs no invitation."""
    replace(directory / 'secret', 'the-secret-of-all-nodes-0123456789')
    return ['--peer-secret', directory / 'secret']


def members(node):
    status = expect(Client(node.port).request('GET', '/v1/cluster'), 200).json
    return {member['id']: member['role'] for member in status['members']}


@needs('certtool')
def test_a_node_joins_by_being_started(cluster, tmp_path):
    proof = certificates(tmp_path / 'certificates', cluster.address) + secret(tmp_path)
    initial = cluster(*proof)
    expect(Client(initial[0].port).put('/before', 'x'), 201)
    place = ('--peer-address', f'{cluster.address}:2284', *proof)
    fourth = cluster.start('fourth', *place)
    fourth.await_ready()
    for node in (*initial, fourth):
        wait_until(lambda node=node: members(node).get(8) == 'spare', what=f'{members(node)}')
    api = Client(fourth.port)
    invitation = f'{{"peer":"{cluster.address}:2284"}}'.encode()
    assert 'is a spare' in wait_until(lambda: api.request('POST', '/v1/cluster/members', invitation).json.get('detail'))
    assert api.get('/before').json['data'] == 'x'
    expect(api.put('/through-it', 'y'), 201)
    assert Client(initial[1].port).get('/through-it').json['data'] == 'y'

    # The node keeps its number after a crash, but gets a new one if its directory is empty.
    fourth.kill()
    fourth.start()
    assert members(fourth)[8] == 'spare'
    assert Client(fourth.port).get('/through-it').json['data'] == 'y'
    fourth.kill()
    shutil.rmtree(fourth.directory)
    fourth.start()
    for node in (*initial, fourth):
        wait_until(lambda node=node: sorted(members(node)) == [1, 2, 3, 9], what=f'{members(node)}')
    assert Client(fourth.port).get('/through-it').json['data'] == 'y'


@needs('certtool')
def test_a_wrong_address_can_be_corrected(cluster, tmp_path):
    proof = certificates(tmp_path / 'certificates', cluster.address) + secret(tmp_path)
    initial = cluster(*proof)
    fourth = cluster.start('fourth', '--peer-address', f'{loopback_address()}:2284', *proof)
    assert fourth.wait_line('is not valid for its address') and sorted(members(initial[0])) == [1, 2, 3]
    fourth.kill()
    fourth.options[fourth.options.index('--peer-address') + 1] = f'{cluster.address}:2284'
    fourth.start()
    assert sorted(members(fourth)) == [1, 2, 3, 8]


def places(node):
    """Returns the members' addresses, and whether this node considers all members healthy."""
    reply = expect(Client(node.port).request('GET', '/v1/cluster/members'), 200).json
    return {member['id']: member['peer'] for member in reply['members']}, \
        all(member['waiting_for'] is None for member in reply['members'])


def test_a_member_that_moves_is_found_by_all(cluster):
    initial = cluster()
    *others, third = initial
    moved = {1: f'{cluster.address}:2281', 2: f'{cluster.address}:2282', 3: f'{cluster.address}:2289'}
    third.kill()
    third.options += ['--peer-address', moved[3]]
    third.start()
    wait_until(lambda: places(others[0]) == (moved, True), what=f'{places(others[0])}')
    for node in others:  # their --peers still has the old address
        node.kill()
        node.start()
        for each in initial:
            wait_until(lambda each=each: places(each) == (moved, True), what=f'{places(each)}')


def test_an_uninvited_node_cannot_join(cluster):
    initial = cluster()
    stranger = cluster.start('stranger', '--peer-address', f'{cluster.address}:2284')
    stranger.expected_errors = True
    stranger.port = int(stranger.wait_line(rf'msg="{PEERS_OPEN}" address=\S+:(\d+)').group(1))
    api = Client(stranger.port)
    sentence = f'the node at {cluster.address}:2284 is not invited'
    wait_until(lambda: sentence in api.request('GET', '/readyz?verbose').json['detail'],
               what='that it learns why')
    assert sorted(members(initial[0])) == [1, 2, 3]


def test_a_node_without_a_number_suggests_the_id_option(cluster):
    lost = cluster.start('lost', '--peer-address', f'{cluster.address}:2284')
    lost.port = int(lost.wait_line(rf'msg="{PEERS_OPEN}" address=\S+:(\d+)').group(1))
    sentence = 'is not in --peers (if it is, set its number with --id): waiting to be admitted to the cluster by node 1'
    wait_until(lambda: sentence in Client(lost.port).request('GET', '/readyz?verbose').json['detail'],
               what='that it mentions --id')


def test_a_node_with_a_longer_peer_list_does_not_join(cluster):
    cluster()
    longer = ','.join(f'{n}={cluster.address}:{2280 + n}' for n in (1, 2, 3, 4))
    fourth = cluster.start('fourth', '--id', 4, '--peers', longer)
    fourth.expected_errors = True
    assert fourth.wait_line('node 4 is not among the members that node [123] was started with')


def test_the_log_says_why_there_is_no_leader(cluster):
    first, *others = cluster()
    assert first.wait_line(r'msg="the cluster has a leader" node=\d ballot=\S+ role=(leader|follower)')
    for node in others:
        node.kill()
    assert first.wait_line(r'msg="there is still no leader: .*" seconds=\d+ reason="no quorum: this node reaches 1 of 3 voters')
