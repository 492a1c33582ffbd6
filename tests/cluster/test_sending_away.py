# SPDX-License-Identifier: Apache-2.0
"""A node that cannot serve keeps no client. A 503 ends its connection, so that a balancer chooses again, and a removed
node ends its streams."""
import contextlib
import json
import time

import pytest

from harness import http2
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.exposition import gauge
from harness.lock_entries import LockEntry
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until
from harness.zookeeper import raw
from .members import MEMBERS, hand_over, why

BEHIND = 'GET', '/v1/znodes?consistency=local&min_zxid=1000000', None, {'Prefer': 'wait=1'}
LINES = {'Accept': 'application/x-ndjson'}


def three_nodes(directory):
    return Cluster(3, directory, ['--access', 'open'], listen='127.0.0.1:0')


@pytest.fixture(scope='module')
def node(module_path):
    with three_nodes(module_path) as cluster:
        yield cluster[1]


def holds(node, path):
    return node.ask('GET', f'/v1/locks{path}?raw').body == b'me\n'


@pytest.mark.http1
def test_a_503_closes_its_connection(node):
    with contextlib.closing(Client(node.port)) as api:
        assert 'Connection' not in expect(api.get('/absent'), 404).headers
        assert expect(api.request(*BEHIND), 503, 'behind').headers['Connection'] == 'close'


@pytest.mark.parametrize('ending', ['reset', 'close'])
def test_a_503_sends_goaway_and_costs_no_lock(node, ending):
    """Some libraries close the connection after GOAWAY, although their program still works."""
    path = f'/{ending}'
    with http2.Connection(node.port) as connection:
        lock = connection.begin('POST', f'/v1/locks{path}?timeout=1h', b'me', LINES)
        assert json.loads(lock.line())['event'] == 'held' and connection.goaway is None
        expect(connection.request(*BEHIND), 503, 'behind')
        assert connection.goaway == (2 ** 31 - 1, http2.Code.NO_ERROR)
        connection.wait(lambda: connection.goaway == (3, http2.Code.NO_ERROR))
        lock.data.clear()
        assert [json.loads(lock.line())['event'] for _ in range(2)] == ['heartbeat'] * 2 and holds(node, path)
        if ending == 'reset':
            lock.cancel()
            connection.wait()  # the node closes it after its last stream
            wait_until(lambda: not holds(node, path), what='the end of the lock')
    time.sleep(0.5)
    assert holds(node, path) == (ending == 'close')


def test_a_removed_node_ends_its_streams_and_frees_no_lock(tmp_path):
    with three_nodes(tmp_path) as cluster, contextlib.ExitStack() as stack:
        node, other, enter = cluster[1], cluster[3], stack.enter_context
        cluster.wait(lambda: hand_over(other, 3).status == 200, 'the last node leads')
        api, shared = enter(contextlib.closing(Client(node.port))), enter(http2.Connection(node.port))
        session, zxid = Session(api, 600_000), expect(api.put('/value'), 201).zxid
        polls = [f'/v1/znodes/value?wait=5m&since={zxid}{more}' for more in ('', '&consistency=local')]
        holder = enter(LockEntry(node.port, '/v1/locks/a', query='timeout=1h'))
        holder.token()
        waiter = enter(LockEntry(node.port, '/v1/locks/a', 'next'))
        streams = [enter(Stream(node.port, '/value')).wait_begun(),
                   enter(Stream(node.port, url=session.url + '/stream', schema='SessionEvent', headers=session.headers)).wait_begun()]
        waiting = [shared.begin('GET', url) for url in polls]
        wait_until(lambda: gauge(node.port, 'curlew_watchers', kind='long_poll') >= len(polls) + 2, what='the polls')
        zookeeper = enter(contextlib.closing(raw.Raw(node.port)))
        assert zookeeper.hello(timeout_ms=600_000) >= 40_000

        node.expected_errors = True
        cluster.wait(lambda: other.ask('DELETE', f'{MEMBERS}/n1').status in (202, 204), 'the node may leave')
        cluster.wait(lambda: 'removed from the cluster' in why(node), 'the node knows it')
        began = time.monotonic()
        assert zookeeper.ended() and time.monotonic() - began < 10
        assert (holder.end(), waiter.end()) == ('cut', 'cut')
        for stream in streams:
            stream.rest()
        for poll in waiting:
            expect(poll.response(), 503, 'no-leader')

        for method, url, body in [('GET', session.url + '/stream', None), ('POST', '/v1/locks/b', b''), *(('GET', url, None) for url in polls)]:
            reply = expect(api.request(method, url, body, {**LINES, **(session.headers if 'sessions' in url else {})}), 503, 'no-leader')
            assert 'removed from the cluster' in reply.json['detail']
        with pytest.raises(ConnectionError):  # an EventSource would give up after a 503
            Stream(node.port, '/value')
        with http2.Connection(node.port) as browser:
            assert browser.begin('GET', '/v1/watch/value', None, {'Accept': 'text/event-stream'}).end() == http2.Code.INTERNAL_ERROR
            browser.wait()
            assert browser.goaway == (1, http2.Code.NO_ERROR)
        assert holds(other, '/a') and other.ask('PUT', session.url, None, session.headers).status == 200
