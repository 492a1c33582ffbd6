# SPDX-License-Identifier: Apache-2.0
"""A node admits work before it pays for it, and does none for a client that has left."""
import contextlib
import http.client
import signal
import socket
import ssl
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import http2
from harness.certificates import make_node_options, offering
from harness.client import Client, expect
from harness.faults.nemesis import hanging
from harness.pace import leisure, patience
from harness.processes import is_suspended
from harness.wait import wait_until
from harness.zookeeper import raw

VALUE = bytes(999000)
PATIENT = {'Prefer': 'wait=60'}
ABANDONED_S = 0.3  # longer than bulk waits before it is dropped with its connection


@pytest.fixture
def node(start, tmp_path):
    return start(*make_node_options(tmp_path / 'tls'))


@pytest.fixture
def api(node):
    with contextlib.closing(Client(node.port)) as client:
        yield client


def metric(api, name):
    return next(int(line.split()[1]) for line in api.request('GET', '/metrics').body.decode().splitlines() if line.startswith(f'{name} '))


def await_waiting(api, count):
    wait_until(lambda: metric(api, 'curlew_bulk_waiting_commands') == count, what=f'{count} waiting writes')


def connect(node):
    return socket.create_connection(('127.0.0.1', node.port), patience(60))


def head(path, wait_s=60, length=len(VALUE)):
    return f'PUT /v1/znodes/{path} HTTP/1.1\r\nHost: localhost\r\nPrefer: wait={wait_s}\r\nContent-Length: {length}\r\n\r\n'.encode()


def reply_on(connection):
    reply = http.client.HTTPResponse(connection)
    reply.begin()
    return reply.status, reply.read()


@contextlib.contextmanager
def suspended(node):
    node.process.send_signal(signal.SIGSTOP)
    try:
        wait_until(lambda: is_suspended(node.process.pid), what='the suspension')
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def congested(node, api):
    """The node's disk hangs. One large write fills its window, and it has read a second one, which waits."""
    with connect(node) as first, connect(node) as second:
        with hanging(node.process, 'journal'):
            first.sendall(head('first') + VALUE)
            wait_until(lambda: metric(api, 'curlew_bodies_bytes') >= len(VALUE), what='the first body')
            second.sendall(head('second') + VALUE)
            wait_until(lambda: metric(api, 'curlew_bodies_bytes') >= 2 * len(VALUE) and metric(api, 'curlew_proposals_pending') == 2, what='both')
            await_waiting(api, 1)
            yield
        assert (reply_on(first)[0], reply_on(second)[0]) == (201, 201)


# ---- Handshakes ----


def test_node_signs_nothing_for_clients_that_have_left(node, tmp_path):
    outgoing = ssl.MemoryBIO()
    with pytest.raises(ssl.SSLWantReadError):
        offering(tmp_path / 'tls').wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname='127.0.0.1').do_handshake()
    hello = outgoing.read()

    def is_answered(connection):
        with contextlib.suppress(ConnectionResetError):
            return connection.recv(1) != b''
        return False

    with contextlib.ExitStack() as stack:
        with suspended(node):
            connections = [stack.enter_context(connect(node)) for _ in range(50)]
            for connection in connections:
                connection.sendall(hello)
            for connection in connections[:-1]:
                connection.shutdown(socket.SHUT_WR)
        assert [is_answered(connection) for connection in connections] == [False] * 49 + [True]


def test_zookeeper_client_that_has_left_gets_no_session(node, api):
    before = api.get('/').zxid
    with suspended(node):
        client = raw.Raw(node.port)
        client.socket.sendall(raw.text(struct.pack('>iqiq', 0, 0, 10000, 0) + raw.text(bytes(16))))
        client.socket.shutdown(socket.SHUT_WR)
        time.sleep(0.6)  # the age from which a closed request counts as abandoned
    assert client.socket.recv(1) == b''
    assert expect(api.put('/after', 'x'), 201).zxid == before + 1


# ---- Bodies ----


def put_by_http1(node, tmp_path, kind, name):
    connection = (http.client.HTTPSConnection('127.0.0.1', node.port, timeout=patience(60), context=offering(tmp_path / 'tls'))
                  if kind == 'tls' else http.client.HTTPConnection('127.0.0.1', node.port, timeout=patience(60)))
    with contextlib.closing(connection):
        connection.request('PUT', f'/v1/znodes/{name}', iter([VALUE]) if kind == 'chunked' else VALUE, PATIENT)
        return connection.getresponse().status


def put_by_http2(node, _tmp_path, _kind, name):
    with contextlib.closing(http2.Connection(node.port)) as connection:
        return connection.request('PUT', f'/v1/znodes/{name}', VALUE, PATIENT).status


@pytest.mark.deep
@pytest.mark.parametrize('kind', ['plain', 'tls', 'chunked', 'http2'])
def test_large_bodies_wait_unread_and_none_is_refused(node, api, tmp_path, kind):
    put = put_by_http2 if kind == 'http2' else put_by_http1
    with ThreadPoolExecutor(20) as pool, congested(node, api):
        writes = [pool.submit(put, node, tmp_path, kind, f'large{number}') for number in range(20)]
        wait_until(lambda: metric(api, 'curlew_bulk_waiting_commands') == 21 or any(write.done() for write in writes), what='all writes')
        assert metric(api, 'curlew_bodies_bytes') < 5 * len(VALUE)
    assert [write.result() for write in writes] == [201] * 20
    assert api.data('/large19') == VALUE


@pytest.mark.deep
def test_body_that_misses_its_turn_is_read_and_refused(node, api):
    """The disk hangs, so the refusal ends the connection. test_http.c shows that it stays usable after `overloaded`."""
    with connect(node) as late, congested(node, api):
        late.sendall(head('late', wait_s=1) + VALUE)
        status, problem = reply_on(late)
        assert status == 503 and b'"outcome":"not_applied"' in problem
        assert late.recv(1) == b''
    assert api.stat('/late') is None


def test_node_without_time_for_a_refused_body_replies_and_closes(node, api):
    wait_s = round(leisure(2))
    with connect(node) as late, congested(node, api):
        late.sendall(head('late', wait_s) + VALUE[:1000])
        await_waiting(api, 2)
        with hanging(node.process, 'core'):
            time.sleep(wait_s + 1.6)  # a refusal may wait for 1.5 s
        status, problem = reply_on(late)
        assert status == 503 and b'no time to read' in problem and b'"outcome":"not_applied"' in problem
        assert late.recv(1) == b''


@pytest.mark.parametrize('length', [4000, len(VALUE)], ids=['read', 'unread'])
def test_waiting_write_does_not_outlive_its_connection(node, api, length):
    """Its client's old value would replace its new one. The end of the connection waits behind an unread body."""
    with connect(node) as given_up:
        with congested(node, api):
            given_up.sendall(head('value', length=length) + VALUE[:length])
            await_waiting(api, 2)
            given_up.shutdown(socket.SHUT_WR)
            time.sleep(ABANDONED_S)
            if length < len(VALUE):
                await_waiting(api, 1)
        assert given_up.recv(12) in (b'', b'HTTP/1.1 503')
    assert api.stat('/value') is None


def test_senders_that_stall_hold_up_no_large_write(node, api):
    with contextlib.ExitStack() as stack:
        for number in range(200):
            stack.enter_context(connect(node)).sendall(head(f'stalled{number}') + b'x')
        expect(api.put('/large', VALUE), 201)


def test_waiting_writes_of_a_zookeeper_client_end_with_its_connection(node, api):
    client = raw.Raw(node.port)
    assert client.hello() > 0
    with congested(node, api):
        client.send((1, raw.CREATE, raw.create('/large', VALUE)), (2, raw.CREATE, raw.create('/small')))
        await_waiting(api, 3)
        time.sleep(ABANDONED_S)
        client.socket.close()
        await_waiting(api, 1)
    assert (api.stat('/large'), api.stat('/small')) == (None, None)
