# SPDX-License-Identifier: Apache-2.0
"""Nodes are killed, hang and return (F5, F6, F14). Each test has its own cluster."""
import contextlib
import signal

import pytest

from harness.certificates import make_authority, make_certificate
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.faults.balancer import Balancer
from harness.pace import leisure
from harness.wait import wait_until
from .entries import LEASE_S, NEVER_S, Holder, entries, in_all_ways, outlast, queue_up, with_command
from .network import holding, watching

pytestmark = pytest.mark.real_time
ELECTION_LEASE_S = leisure(6)  # a timeout that leaves time for the election of a leader


@pytest.fixture
def authority(tmp_path):
    directory = tmp_path / 'certificates'
    make_authority(directory)
    make_certificate(directory, '127.0.0.1')
    return directory / 'authority.pem'


@pytest.fixture
def trio(tmp_path, request):
    """The first node leads. The nodes also speak TLS if the test has an authority."""
    nodes = Cluster.closed(tmp_path)
    if 'authority' in request.fixturenames:
        directory = request.getfixturevalue('authority').parent
        for node in nodes:
            node.options += ['--tls-certificate', str(directory / 'node.pem'), '--tls-key', str(directory / 'node.key')]
    with nodes, contextlib.closing(nodes.client(1)) as api:
        wait_until(lambda: api.request('PUT', '/v1/cluster/leader', b'{"id":1}').status == 200, what='the move of the leadership')
        yield nodes


def kill(node):
    node.kill()
    node.check_log()
    node.process = None


@contextlib.contextmanager
def hanging(node):
    node.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)
    node.wait_ready()


class Scene:
    """A holder, and in another process a waiter and, with a library, a copy. All begin at the first node."""

    def __init__(self, connect, api, top, **options):
        self.api, self.top = api, top
        self.holder, other = Holder(connect(**options), api, top), connect(**options)
        self.waiter = queue_up(other, api, top + '/lock')
        self.queue = entries(api, top + '/lock')
        self.watch = other.driver.is_library and other.watch(top + '/value')
        if self.watch:
            self.watch.until('live', {})

    def assert_copy_follows(self, value):
        self.holder.client.put(self.top + '/value', value)
        if self.watch:
            self.watch.until('live', {self.top + '/value': value})

    def assert_kept(self):
        self.holder.assert_kept()
        assert entries(self.api, self.top + '/lock') == self.queue and not self.waiter.done()

    def assert_handover(self):
        self.holder.client.driver.kill()
        assert self.waiter.result().fence() == self.queue[1]
        self.holder.wait_gone()


@in_all_ways
def test_f5_the_entries_stay_if_their_node_is_killed(trio, connect, api, top, options):
    scene = Scene(connect, api, top, timeout=ELECTION_LEASE_S, **options)
    kill(trio[1])
    scene.assert_copy_follows('new')
    outlast(ELECTION_LEASE_S)
    scene.assert_kept()
    scene.assert_handover()


def test_f5_without_linger_the_new_node_notices_a_killed_holder(trio, connect, network, api, top):
    holder = Holder(connect(timeout=NEVER_S, linger=False), api, top)
    kill(trio[1])
    wait_until(lambda: len({stream.path for stream in network.seen(holding) if stream.node != 0 and stream.status == 200}) == 3, what='the new streams')
    holder.assert_kept()
    holder.client.driver.kill()
    holder.wait_gone()


def test_f5_with_tls_and_one_address(trio, authority, connect, api, top):
    url = f'https://127.0.0.1:{trio[1].port}'
    with contextlib.closing(trio.client(1)) as first:
        wait_until(lambda: all(member['client'] for member in first.request('GET', '/v1/cluster').json['members']), what='the addresses')
    distrusted = connect(url, timeout=leisure(1)).start('put', top + '/distrusted', '')
    scene = Scene(connect, api, top, urls=url, authority=authority, timeout=ELECTION_LEASE_S, linger=False)
    assert distrusted.failure() and api.stat(top + '/distrusted') is None
    kill(trio[1])
    scene.assert_copy_follows('new')
    outlast(ELECTION_LEASE_S)
    scene.assert_kept()
    scene.assert_handover()


@with_command
@pytest.mark.parametrize('knows_others', [True, False])
def test_f5_the_entries_stay_if_their_node_sends_its_tls_clients_away(trio, authority, connect, api, top, knows_others):
    """Behind the balancer, the clients cannot learn of the other nodes, so they come back."""
    with Balancer(list(trio)) as balancer:
        balancer.chosen = [trio[1]]
        ports = [node.port for node in trio] if knows_others else [balancer.port]
        scene = Scene(connect, api, top, urls=[f'https://127.0.0.1:{port}' for port in ports], authority=authority, timeout=2 * ELECTION_LEASE_S)
        trio.stop(1)
        assert 'sending TLS clients to other nodes' in trio[1].log()
        balancer.chosen = [trio[2]]
        scene.assert_copy_follows('new')
        outlast(2 * ELECTION_LEASE_S)
        scene.assert_kept()


@in_all_ways
def test_f6_the_entries_stay_if_their_node_hangs_and_wakes(trio, connect, api, top, options):
    scene = Scene(connect, api, top, timeout=ELECTION_LEASE_S, **options)
    with hanging(trio[1]):
        outlast(ELECTION_LEASE_S)
        scene.assert_copy_follows('hanging')
        scene.assert_kept()
    expect(trio.client(1).put(top + '/awake'), 201)  # the node has handled its old connections
    outlast(ELECTION_LEASE_S / 3)
    scene.assert_copy_follows('awake')
    scene.assert_kept()
    scene.assert_handover()


@with_command
def test_f6_members_stay_if_their_only_node_hangs_and_wakes(start, program, top):
    """The node takes a stream that was closed in the meantime for the death of its member."""
    node, driver = start(), program()
    client = driver.client([f'http://127.0.0.1:{node.port}'], timeout=2 * LEASE_S, **({'linger': False} if driver.is_library else {}))
    for number in range(3):
        client.join(top, f'host:{number}')
    with contextlib.closing(Client(node.port)) as api:
        before = api.stat(top)
        with hanging(node):
            outlast(LEASE_S * 1.2)
        outlast(LEASE_S / 3)
        assert api.stat(top) == before


def test_f14_the_same_client_recovers_from_the_loss_of_all_nodes(trio, connect, network, api, top):
    """One copy has only the last node, which goes on sending heartbeats and the first bookmark of each stream."""
    old, new = {top + '/value': 'old'}, {top + '/value': 'new'}
    client = connect(timeout=ELECTION_LEASE_S)
    client.put(top + '/value', 'old')
    holder = Holder(client, api, top)
    watches = [client.watch(top + '/value'), connect(network.urls[2:]).watch(top + '/value')]
    for watch in watches:
        watch.until('live', old)
    for node in (trio[1], trio[2]):
        kill(node)
    holder.assert_lost()
    for watch in watches:
        watch.until('stale', old)
    streams, changes = len(network.seen(watching)), [len(watch.events) for watch in watches]
    network.relays[2].cut()
    wait_until(lambda: sum(b'bookmark' in stream.reply for stream in network.seen(watching)[streams:]) >= 2, what='the resumed streams')
    kill(trio[3])
    assert connect(timeout=leisure(1)).fails('get', top).type == 'unavailable'
    assert [len(watch.events) for watch in watches] == changes
    trio.start()
    client.put(top + '/value', 'new')
    for watch in watches:
        watch.until('live', new)
    assert [client.lock(top + '/lock').fence()] > holder.tokens['lock'] and not holder.lock.held()
    client.watch(top + '/group').until('live', members=['holder:1'])
