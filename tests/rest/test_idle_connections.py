# SPDX-License-Identifier: Apache-2.0
"""An HTTP worker spreads many connections over several daemons of its library (api/http/http1.h)."""
import contextlib
import resource
import socket

import pytest

from harness.client import Client, Wire, expect
from harness.closed import Closed
from harness.exposition import POLLS, gauge
from harness.node import count_descriptors
from harness.streams import Stream
from harness.wait import wait_until

pytestmark = pytest.mark.http1
STREAMS = 600


@pytest.fixture(autouse=True)
def descriptors():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def epolls(daemon):
    """Each daemon of the library has one."""
    return count_descriptors(daemon, 'anon_inode:[eventpoll]')


def watchers(daemon):
    streams = [Stream(daemon.port, '/w') for _ in range(STREAMS)]
    for stream in streams:
        stream.wait_begun()
    return streams


@pytest.mark.deep
def test_daemons_come_and_go_with_the_connections(start):
    daemon = start('--max-connections-per-address', 2 * STREAMS)
    api = Client(daemon.port)
    zxid = expect(api.put('/w'), 201).zxid
    before = epolls(daemon)
    for _ in range(2):
        poll = f'GET /v1/znodes/w?wait=5m&since={zxid} HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode()
        polls = []
        while len(polls) < STREAMS:  # libmicrohttpd 1.0.1 announces connections late, so a burst can overfill a daemon
            polls += [Wire(daemon.port, poll) for _ in range(20)]
            wait_until(lambda: gauge(daemon.port, **POLLS) == len(polls), what='all polls wait')
        assert epolls(daemon) >= before + STREAMS // 256
        zxid = expect(api.put('/w', 'x'), 200).zxid
        assert {poll.response().zxid for poll in polls} == {zxid}
        for poll in polls:
            poll.socket.close()
        wait_until(lambda: epolls(daemon) == before, what='the end of the further daemons')


def test_a_node_stops_with_many_streams(start):
    daemon = start('--max-connections-per-address', 2 * STREAMS)
    streams = watchers(daemon)
    daemon.stop()
    for stream in streams:
        stream.close()


@contextlib.contextmanager
def stream_beside_an_idle_connection(node, line, begun):
    """The block must end the stream. The idle connection begins with a watch, so that the same worker has both."""
    user = node.user('holder', {'/': 'write'})
    head = f'Host: localhost\r\nAccept: application/x-ndjson\r\nAuthorization: {user.authorization}\r\n\r\n'
    with Wire(node.server.port, b'GET /v1/watch/job HTTP/1.1\r\nHost: localhost\r\n\r\n') as idle:
        expect(idle.response(), 401)
        before = count_descriptors(node.server, 'socket:')
        with Wire(node.server.port, f'{line}\r\n{head}'.encode()) as stream:
            while begun not in stream.buffer:
                assert stream._more()
            yield stream
            wait_until(lambda: count_descriptors(node.server, 'socket:') <= before, what='the node closes the stream')


def test_a_cut_stream_is_closed_although_an_older_connection_is_idle(start):
    node = Closed(start('--access', 'closed'))
    with stream_beside_an_idle_connection(node, 'POST /v1/locks/job HTTP/1.1', b'"token"'):
        assert node.root.request('DELETE', '/v1/users/holder').status in (200, 204)


def test_a_left_stream_of_http_1_0_is_closed_although_an_older_connection_is_idle(start):
    with stream_beside_an_idle_connection(Closed(start('--access', 'closed')), 'GET /v1/watch/job HTTP/1.0', b'bookmark') as stream:
        stream.socket.shutdown(socket.SHUT_RDWR)


def test_descriptors_are_left_for_the_daemons(start):
    """The node needs 114 for itself, and four for every 256 connections."""
    daemon = start(prefix=('prlimit', f'--nofile={114 + 1024}'))
    daemon.wait_line('too few file descriptors.* connections=1008 ')
