# SPDX-License-Identifier: Apache-2.0
"""A node that stops sends its TLS clients away one by one, and serves until the last has gone."""
import contextlib
import json
import signal

import pytest

from harness import http2
from harness.certificates import make_node_options, offering
from harness.client import connection_to, expect
from harness.cluster import Cluster
from harness.lock_entries import DEADLINE_S, LockEntry
from harness.streams import Stream
from harness.wait import wait_until
from harness.zookeeper import raw

SENDING = 'sending TLS clients to other nodes'
PING = 11


@pytest.fixture(scope='module')
def keys(module_path):
    """The folder of an authority, and the options for its certificate."""
    return module_path / 'keys', make_node_options(module_path / 'keys')


@pytest.fixture
def tls(keys):
    return offering(keys[0])


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


@pytest.fixture
def trio(tmp_path, keys):
    with Cluster(3, tmp_path, [*keys[1], '--stop-within', '1h'], listen='127.0.0.1:0') as nodes:
        yield nodes


@pytest.fixture
def crowd(keys, stack):
    """Returns a function that opens so many watches at a node that sending them away takes longer than a test waits."""
    def gather(node):
        connections = [stack.enter_context(http2.Connection(node.port, tls=offering(keys[0], 'h2'))) for _ in range(10)]
        watches = [connection.begin('GET', '/v1/watch/nothing') for connection in connections for _ in range(100)]
        assert all(watch.read1() and watch.status == 200 for watch in watches)
        return watches
    return gather


def begin_stop(node):
    node.send(signal.SIGTERM)
    wait_until(lambda: node.ask('GET', '/readyz').status == 503, what='the end of readiness')


def lock(node, path, tls):
    entry = LockEntry(node.port, '/v1/locks' + path, query='timeout=1m', connection=connection_to('127.0.0.1', node.port, DEADLINE_S, tls))
    return entry, f'/v1/locks{path}?token={entry.token()}'


def zookeeper(node, tls):
    client = raw.Raw(node.port)
    if tls:
        client.socket = tls.wrap_socket(client.socket, server_hostname='127.0.0.1')
    assert client.hello(timeout_ms=40000)
    return client


def test_leader_hands_over_and_serves_but_is_not_ready(trio, crowd):
    node = trio.leader()
    crowd(node)
    assert raw.ask(node.port, b'isro') == 'rw'
    begin_stop(node)
    successor = trio.leader(among=trio.others(node))
    assert node.ask('GET', '/readyz').json['type'].endswith('/draining')
    assert raw.ask(node.port, b'isro') == 'null'
    assert all('not currently serving' in raw.ask(node.port, word) for word in (b'srvr', b'mntr'))
    wait_until(lambda: successor.status()['tolerates'] == 0, what='the report to the others')
    expect(node.ask('PUT', '/v1/znodes/still', b'served'), 201)
    assert node.terminate() == 0  # the second signal


def test_only_tls_clients_that_came_before_the_stop_are_sent_away(trio, crowd, tls, stack):
    node = trio[1]
    watch = stack.enter_context(Stream(node.port, '/value', tls=tls)).wait_begun()
    watches = crowd(node)
    (secured, renewal), (plain, plain_renewal) = lock(node, '/secured', tls), lock(node, '/plain', None)
    secured_zookeeper, plain_zookeeper = zookeeper(node, tls), zookeeper(node, None)
    plain_watch = stack.enter_context(Stream(node.port, '/value')).wait_begun()
    begin_stop(node)
    (late, _), late_zookeeper = lock(node, '/late', tls), zookeeper(node, tls)
    assert secured.end() == 'cut' and secured_zookeeper.ended()
    secured.close()
    assert [node.ask('PUT', url, b'').status for url in (renewal, renewal, plain_renewal)] == [503, 200, 200]
    assert watch.rest() and watch.socket.recv(1) == b''
    assert watches[0].end() == 'ended' and watches[0].connection.goaway  # so that a balancer chooses again
    watches[-1].connection.ping()
    assert not watches[-1].is_over()
    expect(node.ask('PUT', '/v1/znodes/value', b''), 201)
    assert plain_watch.change().path == '/value'
    assert all(client.ask(PING).error == 0 for client in (plain_zookeeper, late_zookeeper))
    assert all(entry.line() == '' for entry in (plain, late))
    assert node.terminate() == 0


def test_stop_outlasts_a_time_in_which_no_node_is_ready(trio, crowd):
    crowd(trio[1])
    begin_stop(trio[1])
    with contextlib.ExitStack() as pauses:
        for node in trio.others(trio[1]):
            node.pause()
            pauses.callback(node.resume)
        wait_until(lambda: not any(member['ready'] for member in trio[1].status()['members']), what='the silence')
    trio.wait_ready([trio[2], trio[3]])
    expect(trio[1].ask('PUT', '/v1/znodes/still', b'served'), 201)
    assert trio[1].terminate() == 0


def test_node_stops_when_its_last_client_has_gone(trio, crowd):
    watches = crowd(trio[1])
    begin_stop(trio[1])
    for watch in watches:
        watch.connection.close()
    assert trio[1].finish() == 0


def test_cluster_that_stops_as_a_whole_does_not_wait(trio, crowd):
    for node in trio:
        crowd(node)
    for node in trio:
        node.send(signal.SIGTERM)
    assert [node.finish() for node in trio] == [0, 0, 0]


def test_voters_do_not_wait_for_a_spare(tmp_path, keys, crowd, stack):
    nodes = stack.enter_context(contextlib.closing(Cluster(4, tmp_path, [*keys[1], '--stop-within', '1h'], initial=3, listen='127.0.0.1:0')))
    nodes.start(1, 2, 3)
    expect(nodes[1].ask('POST', '/v1/cluster/members', json.dumps({'peer': nodes[4].peer}).encode()), 201)
    nodes.start(4)
    crowd(nodes[1])
    nodes.stop(2, 3)
    assert nodes[1].terminate() == 0


def test_node_with_only_idle_connections_does_not_wait(trio, tls, stack):
    expect(stack.enter_context(contextlib.closing(trio.client(1, tls=tls))).get('/'), 200)
    assert trio[1].terminate() == 0 and SENDING not in trio[1].log()


def test_lone_node_does_not_wait(start, keys, crowd):
    node = start(*keys[1], '--stop-within', '1h')
    crowd(node)
    assert node.terminate() == 0 and SENDING not in node.log()


def test_stop_ends_after_its_time(tmp_path, keys, crowd):
    with Cluster(3, tmp_path, [*keys[1], '--stop-within', '300ms'], listen='127.0.0.1:0') as trio:
        watches = crowd(trio[1])
        assert trio[1].terminate() == 0 and f'{SENDING}, one by one" clients={len(watches)} seconds=1' in trio[1].log()
