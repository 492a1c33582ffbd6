# SPDX-License-Identifier: Apache-2.0
"""Limits on requests and connections. A refusal for a size names the limit, and the server keeps serving afterwards."""
import base64
import concurrent.futures
import json
import os
import socket
import time

import pytest

from harness.client import Client, Wire, expect
from harness.exposition import gauge
from harness.pace import leisure, patience
from harness.wait import wait_until

LIMITS = ('--max-url-bytes', 400, '--max-header-bytes', 2000, '--max-body-bytes', 1024,
          '--max-json-depth', 8)


@pytest.fixture(scope='module')
def small(module_path):
    """A daemon with small limits."""
    from harness.node import Daemon
    server = Daemon(module_path / 'small', *LIMITS).start()
    yield server
    server.stop()


@pytest.fixture
def client(small):
    client = Client(small.port)
    yield client
    client.close()
    expect(Client(small.port).get('/'), 200)


def test_a_long_target_is_414(client):
    """The second request on the connection must not use the freed headers of the first; a build
    with ASan detects that."""
    def target_of(length):
        return '/v1/znodes/' + 'a/' * ((length - 11) // 2) + 'a' * (1 + (length - 12) % 2)

    assert client.request('GET', target_of(400)).status == 404
    problem = expect(client.request('GET', target_of(401)), 414, 'uri-too-long').json
    assert '400' in problem['detail']


@pytest.mark.parametrize('length', [5000, 20000, 200000])
def test_a_target_beyond_every_buffer_is_414(small, length):
    with Wire(small.port) as wire:
        try:
            wire.send(b'GET /v1/znodes/' + b'a' * length + b' HTTP/1.1\r\nHost: localhost\r\n\r\n')
        except OSError:
            pass
        reply = wire.response()
        assert reply is None or reply.status == 414
    expect(Client(small.port).get('/'), 200)


def test_large_headers_are_431(client):
    expect(client.get('/', headers={'X-Padding': 'x' * 1500}), 200)
    reply = client.get('/', headers={'X-Padding': 'x' * 2100})
    assert '2000' in expect(reply, 431, 'headers-too-large').json['detail']


@pytest.mark.parametrize('count', [300, 1000])
def test_headers_beyond_every_buffer_are_431(client, count):
    headers = {f'X-{number}': 'x' for number in range(count)}
    expect(client.request('GET', '/v1/znodes', headers=headers), 431, 'headers-too-large')


def cookies(count, length):
    return {'Cookie': '; '.join(f'k{number:04}={"a" * (length - 8)}' for number in range(count))}


@pytest.mark.parametrize('headers', [
    cookies(110, 40), cookies(200, 40), cookies(1, 7000), cookies(2, 4000), cookies(1, 12000),
    {'Proxy-Authorization': 'x' * 12000}, {f'X-{number}': 'x' for number in range(160)}],
    ids=['110', '200', 'a-large-one', 'of-a-log-in-proxy', 'all-there-may-be', 'authorization', 'small-headers'])
def test_usual_headers_are_accepted(api, headers):
    expect(api.get('/', headers=headers), 200)


@pytest.mark.parametrize('count', [260, 300, 400, 600, 800, 1200])
def test_too_many_cookies_get_a_431_problem(wire, count):
    """The reply that libmicrohttpd would send itself has a status line in its body."""
    connection = wire(b'GET /v1/znodes HTTP/1.1\r\nHost: localhost\r\nCookie: '
                      + cookies(count, 40)['Cookie'].encode() + b'\r\n\r\n')
    problem = expect(connection.response(), 431, 'headers-too-large').json
    assert '12288' in problem['detail'] or '--max-header-bytes' in problem['detail'] or 'cookie' in problem['detail']


def test_cookies_that_leave_no_room_for_the_reply_change_nothing(api, daemon, top):
    """libmicrohttpd stores cookies twice, in the same memory pool that the reply needs."""
    statuses = set()
    for length in range(11500, 12700, 40):
        path = f'{top}/{length}'
        with Wire(daemon.port) as wire:
            wire.send(f'PUT /v1/znodes{path} HTTP/1.1\r\nHost: localhost:{daemon.port}\r\n'
                      f'Cookie: c={"x" * length}\r\nContent-Length: 1\r\n\r\nx'.encode())
            reply = wire.response()
        statuses.add(reply and reply.status)
        assert (api.stat(path) is not None) == (reply is not None and reply.status == 201), length
    assert statuses >= {201, 431}


def test_a_large_body_is_413_by_its_length(client):
    expect(client.put('/body', b'x' * 1024), 201)
    problem = expect(client.put('/body', b'x' * 1025), 413, 'body-too-large').json
    assert '1024' in problem['detail']
    assert client.data('/body') == b'x' * 1024


def test_a_large_body_is_413_before_it_is_sent(small):
    head = b'PUT /v1/znodes/announced HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n'
    for length in (1 << 40, 10 ** 18, 10 ** 30):  # the node would first read and discard a body of up to 64 MiB
        with Wire(small.port, head % length, timeout_s=5) as wire:
            assert wire.response().status in (400, 413), length
    assert Client(small.port).stat('/announced') is None


def test_a_large_body_is_413_in_chunks(client):
    expect(client.request('PUT', '/v1/znodes/chunks', iter([b'x' * 512] * 2)), 201)
    reply = client.request('PUT', '/v1/znodes/chunks', iter([b'y' * 512] * 3))
    expect(reply, 413, 'body-too-large')
    assert client.data('/chunks') == b'x' * 1024


def test_an_endless_body_is_cut_off(small):
    with Wire(small.port) as wire:
        wire.send(b'PUT /v1/znodes/endless HTTP/1.1\r\nHost: localhost\r\n'
                  b'Transfer-Encoding: chunked\r\n\r\n')
        sent = 0
        try:
            while sent < 96 << 20:
                wire.send(b'10000\r\n' + b'x' * 65536 + b'\r\n')
                sent += 65536
        except OSError:
            pass
        assert sent < 96 << 20, 'the server reads without end'
    assert Client(small.port).stat('/endless') is None


def test_a_deep_json_is_refused(client):
    for depth in (9, 100, 450):
        body = b'{"ops":' + b'[' * depth + b']' * depth + b'}'
        expect(client.request('POST', '/v1/multi', body), 400, 'bad-json')


def test_the_default_body_limit_is_a_mebibyte(api, top):
    expect(api.put(top, b'x' * 1000000), 200)
    problem = expect(api.put(top, b'x' * 1000001), 413, 'body-too-large').json
    assert '1000000' in problem['detail'] and '--max-body-bytes' in problem['detail']


def occupy(daemon, count, source):
    """Opens `count` connections from the address `source`, and checks that each is served. Retries, because the
    connection of the readiness check may still count against the limit."""
    def served():
        wire = Wire.__new__(Wire)
        wire.socket = socket.create_connection(('127.0.0.1', daemon.port), timeout=patience(10),
                                               source_address=(source, 0))
        wire.buffer = b''
        wire.send(b'GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n')
        if wire.response().status == 200:
            return wire
        wire.socket.close()
        return None

    return [wait_until(served, what='a free place') for _ in range(count)]


def knock(daemon, source, request=b'GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n'):
    """Opens one more connection and returns its reply, or None if it is closed without one."""
    wire = Wire.__new__(Wire)
    wire.socket = socket.create_connection(('127.0.0.1', daemon.port), timeout=patience(10),
                                           source_address=(source, 0))
    wire.buffer = b''
    try:
        wire.send(request)
    except OSError:
        pass
    with wire:
        return wire.response()


def test_too_many_connections_are_503(start):
    daemon = start('--max-connections', 8, '--max-connections-per-address', 6)
    opened = occupy(daemon, 4, '127.0.0.2') + occupy(daemon, 4, '127.0.0.3')
    reply = knock(daemon, '127.0.0.4')
    assert reply is not None and expect(reply, 503, 'overloaded').json['retryable'] is True
    assert int(reply.headers['Retry-After']) >= 0
    opened.pop().socket.close()
    wait_until(lambda: knock(daemon, '127.0.0.4').status == 200, what='a free place')
    for wire in opened:
        wire.socket.close()


def test_too_many_connections_of_one_address_are_429(start):
    daemon = start('--max-connections', 50, '--max-connections-per-address', 3)
    opened = occupy(daemon, 3, '127.0.0.2')
    reply = expect(knock(daemon, '127.0.0.2'), 429, 'too-many-requests')
    assert int(reply.headers['Retry-After']) >= 0
    assert knock(daemon, '127.0.0.3').status == 200
    for wire in opened:
        wire.socket.close()
    wait_until(lambda: knock(daemon, '127.0.0.2').status == 200, what='a free place')


FOR_ALL = [b'GET /v1/znodes/a?wait=1s HTTP/1.1\r\n', b'GET /v1/sessions/0x1/stream HTTP/1.1\r\n',
           b'PUT /v1/watch HTTP/1.1\r\n', b'GET /v1/wat', b'', b'\r\n', b'\x16\x03\x01']


def test_a_watch_over_the_connection_limit_is_closed_without_a_status(start):
    """An EventSource stops for good at any status other than 200, but reconnects if the connection just closes."""
    daemon = start('--max-connections', 8, '--max-connections-per-address', 6)
    opened = occupy(daemon, 6, '127.0.0.2') + occupy(daemon, 2, '127.0.0.3')
    for source in ('127.0.0.2', '127.0.0.4'):  # over the limit per address, and over the total limit
        for target in (b'/v1/watch', b'/v1/watch/a?recursive', b'/v1/watch?path=/a'):
            request = b'GET ' + target + b' HTTP/1.1\r\nHost: localhost\r\n\r\n'
            assert knock(daemon, source, request) is None
        for request in FOR_ALL:
            assert knock(daemon, source, request).status in (429, 503), request
    for wire in opened:
        wire.socket.close()


def test_refusals_are_answered_however_many_there_are(start):
    daemon = start('--max-connections', 4)
    opened = occupy(daemon, 4, '127.0.0.2')
    wires = [Wire(daemon.port) for _ in range(200)]  # these send nothing; only 64 can wait for their refusal
    for wire in wires:
        assert wire.response().status == 503
        wire.socket.close()
    for wire in opened:
        wire.socket.close()


SLOW = {
    'nothing-of-the-head': b'G',
    'half-a-head': b'GET / HTTP/1.1\r\nHost: loc',
    'half-a-body': b'PUT /v1/znodes/slow HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nab',
    'half-a-chunk': b'PUT /v1/znodes/slow HTTP/1.1\r\nHost: localhost\r\n'
                    b'Transfer-Encoding: chunked\r\n\r\n5\r\nab',
}


@pytest.fixture(scope='module')
def impatient(module_path):
    from harness.node import Daemon
    server = Daemon(module_path / 'impatient',
                    '--request-timeout', '2s', '--idle-timeout', '2s').start()
    yield server
    server.stop()


def ends(wire):
    reply = wire.response()
    assert reply is None or expect(reply, 408, 'request-timeout')
    assert wire.closed()


@pytest.mark.deep
@pytest.mark.parametrize('kind', SLOW)
def test_a_request_that_stops_is_ended(impatient, kind):
    with Wire(impatient.port, SLOW[kind], timeout_s=8) as wire:
        ends(wire)
    assert Client(impatient.port).stat('/slow') is None


@pytest.mark.parametrize('part', ['head', 'body'])
def test_a_request_that_trickles_is_ended(impatient, part):
    head = b'PUT /v1/znodes/slow HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n'
    with Wire(impatient.port, head if part == 'head' else head + b'\r\n', timeout_s=8) as wire:
        limit = time.monotonic() + patience(8)
        wire.socket.settimeout(0.05)
        while time.monotonic() < limit:
            try:
                wire.send(b'X-A: b\r\n' if part == 'head' else b'x')
                if not wire.socket.recv(4096):
                    return
            except socket.timeout:
                continue
            except OSError:
                return
    pytest.fail('a sender of one byte at a time is served for ever')


@pytest.mark.deep
def test_an_idle_connection_is_closed(impatient):
    with Wire(impatient.port, b'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n') as wire:
        assert wire.response().status == 200
        assert wire.closed(8)


def test_what_fits_into_a_put_fits_into_a_multi(api, top):
    def multi(data, **more):
        return api.request('POST', '/v1/multi',
                           json.dumps({'ops': [{'op': 'set', 'path': top, 'data': data, **more}]}).encode())

    value = os.urandom(1000000)
    expect(multi(base64.b64encode(value).decode(), encoding='base64'), 200)
    assert api.get(top, raw=True).body == value
    detail = expect(multi('x' * 1000001), 413, 'body-too-large').json['detail']
    assert 'ops[0]' in detail and '1000000' in detail and '--max-body-bytes' in detail
    assert '--max-body-bytes' in expect(multi('x' * 2000000), 413, 'body-too-large').json['detail']


def test_a_client_that_sends_its_whole_body_first_sees_the_refusal(api, top):
    """Most libraries work this way. If the server closed the connection during the upload, they would report only
    that."""
    expect(api.put(top, b'x' * (40 << 20)), 413, 'body-too-large')
    expect(api.put(top, iter([b'x' * (1 << 20)] * 40)), 413, 'body-too-large')
    expect(api.put(top, b'x'), 200)


def test_a_slow_upload_that_makes_progress_is_accepted(start):
    timeout_s = leisure(2)
    daemon = start('--request-timeout', f'{timeout_s * 1000:.0f}ms')
    with Wire(daemon.port, b'PUT /v1/znodes/slow HTTP/1.1\r\nHost: localhost\r\nContent-Length: 400000\r\n\r\n') as wire:
        for _ in range(20):
            wire.send(b'x' * 20000)
            time.sleep(timeout_s / 12)
        expect(wire.response(), 201)


def test_bodies_in_memory_are_bounded(start):
    daemon = start('--max-bodies-bytes', 4 << 20, '--request-timeout', '20s')
    head = (b'PUT /v1/znodes/held HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\n')
    held = [Wire(daemon.port, head + b'x' * 900000) for _ in range(8)]
    api = Client(daemon.port)
    expect(api.get('/'), 200)
    # A body is read only at its turn. If one were complete before all have had theirs, it would make room for them.
    wait_until(lambda: gauge(daemon.port, 'curlew_bodies_bytes') >= 1800000 and gauge(daemon.port, 'curlew_bulk_waiting_commands') == 0,
               what='the turns of all bodies')
    for wire in held:
        try:
            wire.send(b'x' * 100000)
        except OSError:
            pass
    replies = [wire.response() for wire in held]
    assert {reply.status for reply in replies if reply is not None} <= {200, 201, 503}
    assert any(reply is None or reply.status == 503 for reply in replies)
    for reply in replies:
        if reply is not None and reply.status == 503:
            expect(reply, 503, 'overloaded')
    wait_until(lambda: api.put('/held', b'y' * 1000000).status in (200, 201), what='room for another one')
    for wire in held:
        wire.socket.close()


def test_many_concurrent_clients_are_all_answered(daemon, top):
    def work(number):
        client = Client(daemon.port)
        statuses = [client.put(f'{top}/{number}-{turn}', b'x').status for turn in range(20)]
        client.close()
        return statuses

    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        results = list(pool.map(work, range(32)))
    assert {status for statuses in results for status in statuses} == {201}
    assert Client(daemon.port).stat(top)['numChildren'] == 640


def test_very_many_query_parameters_are_answered(api):
    """By itself, libmicrohttpd sends no reply if the parameters do not fit into its memory pool."""
    expect(api.request('GET', '/livez?' + '&'.join(['a=b'] * 1500)), 400, 'bad-query')


def test_the_longest_location_has_room_in_the_reply(api, top):
    """If the header did not fit, the connection would close without a reply although the write was applied."""
    reply = expect(api.post(f'{top}/{"ü" * 250}', 'x'), 201)
    assert reply.headers['Location'] == '%C3%BC' * 250
