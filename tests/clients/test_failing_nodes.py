# SPDX-License-Identifier: Apache-2.0
"""Nodes are killed, hang and return (F5, F6, F14). Each test has its own cluster."""
import contextlib
import signal

import pytest

from harness.certificates import make_authority, make_certificate
from harness.client import expect
from harness.cluster import Cluster
from harness.pace import leisure
from harness.wait import wait_until
from .entries import NEVER_S, Holder, entries, outlast, queue_up
from .network import holding, watching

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
    """A holder, and in another process a waiter and a copy. All begin at the first node."""

    def __init__(self, connect, api, top, **options):
        self.api, self.top = api, top
        self.holder, other = Holder(connect(**options), api, top), connect(**options)
        self.waiter = queue_up(other, api, top + '/lock')
        self.queue = entries(api, top + '/lock')
        self.watch = other.watch(top + '/value')
        self.watch.until('live', {})

    def assert_copy_follows(self, value):
        self.holder.client.put(self.top + '/value', value)
        self.watch.until('live', {self.top + '/value': value})

    def assert_kept(self):
        self.holder.assert_kept()
        assert entries(self.api, self.top + '/lock') == self.queue and not self.waiter.done()

    def assert_handover(self):
        self.holder.client.driver.kill()
        assert self.waiter.result().fence() == self.queue[1]
        self.holder.wait_gone()


@pytest.mark.parametrize('linger', [True, False])
def test_f5_the_entries_stay_if_their_node_is_killed(trio, connect, api, top, linger):
    scene = Scene(connect, api, top, timeout=ELECTION_LEASE_S, linger=linger)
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


@pytest.mark.parametrize('linger', [True, False])
def test_f6_the_entries_stay_if_their_node_hangs_and_wakes(trio, connect, api, top, linger):
    scene = Scene(connect, api, top, timeout=ELECTION_LEASE_S, linger=linger)
    with hanging(trio[1]):
        outlast(ELECTION_LEASE_S)
        scene.assert_copy_follows('hanging')
        scene.assert_kept()
    expect(trio.client(1).put(top + '/awake'), 201)  # the node has handled its old connections
    outlast(ELECTION_LEASE_S / 3)
    scene.assert_copy_follows('awake')
    scene.assert_kept()
    scene.assert_handover()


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
    assert [lease.loss()['lost']['type'] for lease in (holder.lock, holder.session)] == ['lock-lost', 'session-expired']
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
