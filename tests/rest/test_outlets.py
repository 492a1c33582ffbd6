# SPDX-License-Identifier: Apache-2.0
"""A stream of HTTP/1.1 leaves the HTTP library if it can (api/http/handover.c). Either way, its connection behaves as any other."""
import contextlib
import email.utils
import fcntl
import http.client
import json
import os
import socket
import termios
import time

import pytest

from harness.certificates import make_node_options, offering
from harness.client import Client, Wire, expect
from harness.exposition import gauge
from harness.node import Daemon, count_descriptors
from harness.pace import leisure
from harness.streams import Stream
from harness.wait import wait_until

pytestmark = pytest.mark.http1
HOST = '127.0.0.1'
VALUE = 'x' * 700000
VALUES = 12  # more than the buffers of a connection hold
EXPORT = '/v1/znodes/large?view=tree&detail=data'
PUT = b'PUT /v1/znodes/small HTTP/1.1\r\nHost: localhost\r\n'
WRITES = {'length': PUT + b'Content-Length: 3\r\n\r\nabc',  # after the others, a stream stays in the library
          'chunks': PUT + b'Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n',
          'empty line': PUT + b'Content-Length: 3\r\n\r\nabc\r\n'}


@pytest.fixture(scope='module')
def certificate(module_path):
    return make_node_options(module_path / 'certificates')


@pytest.fixture
def trusting(module_path, certificate):
    return offering(module_path / 'certificates')


def fill(node):
    api = Client(node.port)
    for number in range(VALUES):
        expect(api.put(f'/large/{number}', VALUE, parents=True), 201)
    api.close()
    return node


@pytest.fixture(scope='module')
def daemon(module_path, certificate):
    node = fill(Daemon(module_path / 'data', *certificate, '--log-level', 'debug').start())
    yield node
    node.stop()


@pytest.fixture(params=['plain', 'TLS'])
def tls(request, trusting):
    return trusting if request.param == 'TLS' else None


def get(target, more='', version='1.1'):
    return f'GET {target} HTTP/{version}\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n{more}\r\n'.encode()


def connect(node, tls, data):
    wire = Wire(node.port)
    wire.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if tls:
        wire.socket = tls.wrap_socket(wire.socket, server_hostname=HOST, suppress_ragged_eofs=False)
    wire.send(data)
    return wire


def wait_for_event(wire, kind):
    def has_come():
        if f'"event":"{kind}"'.encode() in wire.buffer:
            return True
        assert wire._more()
        return False

    wait_until(has_come, what=f'the event {kind}')


def is_whole(export):
    return [json.loads(line)['data'] for line in export.body.splitlines()[1:]] == [VALUE] * VALUES


def unread_bytes(wire):
    return fcntl.ioctl(wire.socket, termios.FIONREAD, bytes(4))


def sockets(node):
    return count_descriptors(node, 'socket:')


# ---- The connection after a stream ---------------------------------------------------------------

@pytest.mark.parametrize('write', WRITES)
def test_further_requests_follow_a_stream_on_its_connection(daemon, tls, write):
    with connect(daemon, tls, get('/metrics')) as wire:
        def accepted():
            return next(line for line in wire.response().body.splitlines() if line.startswith(b'curlew_connections_total'))

        before = accepted()
        for _ in range(2):
            wire.send(WRITES[write])
            assert wire.response().status in (200, 201)
            wire.send(get(EXPORT))
            export = wire.response()
            assert is_whole(export) and 'Connection' not in export.headers
            assert abs(email.utils.parsedate_to_datetime(export.headers['Date']).timestamp() - time.time()) < 3600
        wire.send(get('/metrics'))
        assert accepted() == before
    assert 'internal error' not in daemon.log()


@pytest.mark.parametrize('early', [0, 8, 1000], ids=['during the stream', 'half pipelined', 'pipelined'])
def test_a_request_behind_a_stream_is_answered_after_it(daemon, tls, early):
    following = get('/livez')
    with connect(daemon, tls, get(EXPORT) + following[:early]) as wire:
        assert wire._more()
        wire.send(following[early:])
        assert is_whole(wire.response())
        expect(wire.response(), 200)


@pytest.mark.parametrize('data', [get(EXPORT, 'Connection: close\r\n'), get(EXPORT, version='1.0'), b'\r\n' + get(EXPORT, version='1.0')],
                         ids=['asked', 'HTTP/1.0', 'HTTP/1.0 after an empty line'])
def test_a_stream_says_if_it_is_the_last_reply(daemon, tls, data):
    with connect(daemon, tls, data) as wire:
        assert wire._more()
        wire.send(b'more than the node reads')
        export = wire.response()
        assert is_whole(export) and export.headers['Connection'] == 'close'
        assert wire.closed()


def test_earlier_replies_precede_a_stream(daemon, tls):
    with connect(daemon, tls, get('/v1/znodes/large/0?raw') * VALUES + get(EXPORT)) as wire:
        for _ in range(VALUES):
            assert wire.response().body == VALUE.encode()
        assert is_whole(wire.response())


def test_a_client_may_leave_while_its_stream_waits_behind_unread_replies(start, certificate, tls):
    node = fill(start(*certificate))
    wait_until(lambda: gauge(node.port, 'curlew_connections') == 1, what='only this request')
    with connect(node, tls, get('/v1/znodes/large/0?raw') * VALUES + get('/v1/watch/a')) as wire:
        assert wire._more()
        sent = [None, unread_bytes(wire)]
        wait_until(lambda: sent.append(unread_bytes(wire)) or sent[-1] == sent[-2], what='full buffers', every_s=0.2)
    wait_until(lambda: gauge(node.port, 'curlew_connections') == 1, what='the end of the connection')


@pytest.mark.parametrize('body', [b'holder', [b'hol', b'der']], ids=['length', 'chunks'])
def test_closing_the_connection_of_http_client_frees_a_lock(daemon, tls, api, top, body):
    """After `Connection: close`, only closing the response would do that."""
    connection = http.client.HTTPSConnection(HOST, daemon.port, context=tls) if tls else http.client.HTTPConnection(HOST, daemon.port)
    connection.request('POST', f'/v1/locks{top}?timeout=1h', body)
    reply = connection.getresponse()
    assert int(reply.readline()) > 0
    assert api.get(top, view='children').json['children']
    connection.close()
    wait_until(lambda: not api.get(top, view='children').json.get('children'), what='the end of the entry')


def test_a_stream_in_the_library_gets_changes_and_ends_when_the_node_stops(start, certificate, tls):
    node = start(*certificate)
    with connect(node, tls, b'\r\n' + get('/v1/watch/w')) as wire:
        wait_for_event(wire, 'bookmark')  # the stream reports the changes after it; the headers can come earlier
        zxid = expect(Client(node.port).put('/w'), 201).zxid
        wait_for_event(wire, 'created')
        node.stop()
        assert zxid in [json.loads(line).get('zxid') for line in wire.response().body.splitlines() if line]


def test_a_client_that_does_nothing_is_closed_after_the_idle_timeout(start, certificate, tls):
    node = start(*certificate, '--idle-timeout', f'{leisure(2) * 1000:.0f}ms')
    before = sockets(node)
    fill(node)
    with connect(node, tls, get(EXPORT)) as not_reading, connect(node, tls, get(EXPORT)) as finished:
        assert is_whole(finished.response())
        assert not_reading._more()
        watcher = Stream(node.port, '/w', tls=tls)
        watcher.wait_begun()
        wait_until(lambda: sockets(node) == before + 1, what='the node closes all but the watch')
        zxid = expect(Client(node.port).put('/w'), 201).zxid
        assert watcher.change().zxid == zxid
        watcher.close()


# ---- What a stream costs -------------------------------------------------------------------------

def open_until_refused(open_one):
    opened = []
    with contextlib.suppress(OSError):
        while len(opened) < 1000:
            opened.append(open_one())
    return opened


@pytest.mark.deep
def test_with_tls_a_stream_takes_one_descriptor_and_another_connection_three(start, certificate, trusting):
    node = start(*certificate, prefix=('prlimit', '--nofile=360'))
    streams = int(node.wait_line(r'too few file descriptors.* connections=(\d+)')[1])
    others = int(node.wait_line(r'that have no stream.* connections=(\d+)')[1])
    before = sockets(node)

    def begin(target):
        wire = connect(node, trusting, get(target))
        assert wire._more() and wire.buffer.startswith(b'HTTP/1.1 200 ')
        return wire

    for target, count, each in (('/v1/watch/a', streams, 1), ('/readyz', others, 3)) * 2:
        wires = open_until_refused(lambda: begin(target))
        assert len(wires) == count
        wait_until(lambda: sockets(node) == before + count * each, what=f'{each} descriptors for each')
        for wire in wires:
            wire.socket.close()
        wait_until(lambda: sockets(node) == before, what='the end of the connections')
    assert streams > others


def test_an_admitted_client_gets_503_if_others_have_taken_the_socket_pairs(start, certificate, trusting):
    node = start(*certificate, prefix=('prlimit', '--nofile=200'))
    others = int(node.wait_line(r'that have no stream.* connections=(\d+)')[1])
    wires = [connect(node, trusting, b'') for _ in range(others)]
    wires += [connect(node, trusting, get('/readyz'))]
    statuses = [wires[-1].response().status]
    for wire in wires[:-1]:
        wire.send(get('/readyz'))
        statuses.append(wire.response().status)
    assert set(statuses) == {200, 503} and statuses.count(200) == others
    for wire in wires:
        wire.socket.close()


@pytest.mark.optimised
def test_a_stream_does_not_keep_the_memory_of_the_library(start):
    node, count = start(), 900

    def resident():
        with open(f'/proc/{node.process.pid}/statm', encoding='ascii') as pages:
            return int(pages.read().split()[1]) * os.sysconf('SC_PAGE_SIZE')

    before, streams = resident(), []
    for _ in range(count):
        streams.append(Stream(node.port, '/w'))
        streams[-1].wait_begun()
    assert (resident() - before) / count < 10 << 10
    for stream in streams:
        stream.close()
