# SPDX-License-Identifier: Apache-2.0
"""Limits, deadlines and the memory budget over HTTP/2. They refuse or end one stream, and the others continue."""
import contextlib
import pathlib
import re
import signal
import time

import pytest

from harness.client import Client, Wire, expect
from harness.exposition import families, value
from harness.http2 import FIRST_WINDOW, MAX_CONCURRENT_STREAMS, PREFACE, Code, Connection, Cut, Frame, frame
from harness.node import Daemon
from harness.pace import leisure, patience
from harness.sessions import open_raw
from harness.wait import wait_until

MIB = 1 << 20
VALUE = b'x' * 900000
POLL = '/v1/znodes/?wait=5m'
LINES = {'Accept': 'application/x-ndjson'}


def metric(api, name, **labels):
    return value(families(expect(api.request('GET', '/metrics'), 200).body.decode()), name, **labels)


def await_metric(api, name, wanted, **labels):
    wait_until(lambda: metric(api, name, **labels) == wanted, what=f'{name} == {wanted}', details=lambda: metric(api, name, **labels))


def resident_kib(server):
    return int(re.search(r'RssAnon:\s+(\d+)', pathlib.Path(f'/proc/{server.process.pid}/status').read_text())[1])


def watch(connection, path='/'):
    """Returns a watch stream that has begun."""
    stream = connection.begin('GET', f'/v1/watch{path}', headers=LINES)
    assert 'bookmark' in stream.line()
    return stream


def hold(connection, path):
    stream = connection.begin('POST', f'/v1/locks{path}', b'')
    assert int(stream.line())
    return stream


def status_of(stream):
    """Returns the status of a reply, or None if the stream was cut before it."""
    with contextlib.suppress(Cut):
        stream.head()
    return stream.status


def is_open(stream):
    stream.connection.ping()
    return not stream.is_over()


@pytest.fixture
def connection(daemon):
    with Connection(daemon.port) as made:
        yield made


# ---- Streams -------------------------------------------------------------------------------------

def test_a_connection_has_at_most_a_thousand_streams(api, connection, top):
    streams = [connection.begin('GET', f'/v1/watch{top}', headers=LINES) for _ in range(1000)]
    assert all('bookmark' in stream.line() for stream in streams)
    assert connection.settings[MAX_CONCURRENT_STREAMS] == 1000
    replacement, frames = connection.prepare('GET', '/v1/cluster', (), True)
    connection.send(frame(Frame.RST_STREAM, 0, streams.pop().number, Code.CANCEL.to_bytes(4, 'big')) + frames)
    assert replacement.response().status == 200
    streams.append(watch(connection, top))
    expect(api.put(top, 'blue'), 200)
    for stream in streams:
        while 'changed' not in stream.line():
            pass
    assert status_of(connection.begin('GET', '/v1/cluster')) is None


def test_metrics_count_requests_and_streams(api, daemon, top):
    def counts():
        return [metric(api, 'curlew_connections_total'), metric(api, 'curlew_request_duration_seconds', suffix='_count', op='write', result='done'),
                metric(api, 'curlew_request_duration_seconds', suffix='_count', op='read', result='refused')]

    await_metric(api, 'curlew_connections', 1)
    before = counts()
    with Connection(daemon.port) as connection:
        for _ in range(3):
            expect(connection.request('PUT', f'/v1/znodes{top}', b''), 200)
            watch(connection)
        expect(connection.request('GET', f'/v1/znodes{top}/none'), 404)
        assert [now - then for now, then in zip(counts(), before)] == [1, 3, 1]
        await_metric(api, 'curlew_watchers', 3, kind='stream')
        await_metric(api, 'curlew_shared_streams', 3)
    await_metric(api, 'curlew_watchers', 0, kind='stream')
    await_metric(api, 'curlew_connections', 1)
    await_metric(api, 'curlew_shared_streams', 0)


@pytest.fixture(params=[(('--max-connections', 6, '--max-connections-per-address', 50), 503, 'overloaded'),
                        (('--max-connections', 50, '--max-connections-per-address', 6), 429, 'too-many-requests')], ids=['total', 'address'])
def full(request, start):
    """A node at a limit of six connections: a client for the metrics, and a connection with five streams. Also gives
    the status and the slug of a refusal."""
    options, *refusal = request.param
    api = Client(start(*options).port)
    await_metric(api, 'curlew_connections', 1)
    with Connection(api.port) as connection:
        yield api, connection, [watch(connection) for _ in range(5)], refusal
    api.close()


def test_streams_after_the_first_count_as_connections(full):
    api, connection, streams, refusal = full
    old = expect(Client(api.port).put('/a'), *refusal)
    connection.begin('PUT', '/v1/znodes/short', b'half', end=False)
    new = expect(connection.request('PUT', '/v1/znodes/a', b'x' * 100000), *refusal)
    assert {**old.json, 'request_id': new.json['request_id']}.items() <= new.json.items() and new.headers['Retry-After'] == old.headers['Retry-After']
    assert not expect(connection.request('POST', '/v1/locks/a', b''), *refusal).body.endswith(b'\n')
    expect(connection.request('HEAD', '/v1/znodes/'), refusal[0])
    assert metric(api, 'curlew_connections_refused_total') == 4 and api.stat('/a') is None
    assert all(map(is_open, streams))
    streams.pop().cancel()
    wait_until(lambda: connection.request('PUT', '/v1/znodes/a', b'').status == 201)


def test_at_the_limit_a_connection_still_renews_and_frees_its_locks(full):
    api, connection, streams, refusal = full
    tokens = {kind: int(expect(api.request('POST', f'/v1/{kind}/{kind}?ttl=1h', b''), 200).body) for kind in ('locks', 'groups')}
    session = expect(open_raw(api, 60000), 201).json
    expect(connection.request('GET', POLL), *refusal)
    expect(connection.request('POST', '/v1/locks/a', b''), *refusal)
    expect(connection.request('GET', '/readyz'), 200)
    upload = connection.begin('PUT', '/v1/znodes/short', b'half', end=False)
    for kind, token in tokens.items():
        assert connection.request('PUT', f'/v1/{kind}/{kind}?token={token}', b'').status in (200, 204)
    expect(connection.request('PUT', f'/v1/sessions/{session["id"]}', headers={'Curlew-Session': session['credential']}), 200)
    upload.cancel()
    for kind, token in tokens.items():
        assert connection.request('DELETE', f'/v1/{kind}/{kind}?token={token}').status in (200, 204)
    assert metric(api, 'curlew_connections_refused_total') == 2


@pytest.mark.parametrize('ending', ['reply', 'reset'])
def test_at_the_limit_a_connection_has_one_short_request_at_a_time(full, ending):
    _, connection, _, refusal = full
    upload = connection.begin('PUT', '/v1/znodes/a', b'bl', end=False)
    expect(connection.request('GET', '/v1/znodes/'), *refusal)
    expect(connection.request('GET', '/livez'), 200)
    if ending == 'reply':
        upload.send(b'ue')
        expect(upload.response(), 201)
    else:
        upload.cancel()
    expect(connection.request('GET', '/v1/znodes/'), 200)


def test_at_the_limit_a_probe_succeeds_and_a_watch_gets_no_status(full):
    """An EventSource stops for good at any status other than 200."""
    _, connection, streams, _ = full
    expect(connection.request('GET', '/livez', check=False), 200)
    assert status_of(connection.begin('GET', '/v1/watch/a')) is None
    assert all(map(is_open, streams))


def test_a_connection_above_the_limit_is_refused_without_http1(full):
    api, _, _, (status, _) = full
    with Connection(api.port) as late:
        assert status_of(late.begin('GET', '/v1/znodes/')) in (None, status)


@pytest.mark.parametrize('ending', [b'', frame(Frame.DATA, payload=b'x')], ids=['close', 'error'])
def test_the_end_of_a_connection_returns_exactly_its_streams(full, ending):
    api, connection, _, refusal = full
    expect(connection.request('GET', POLL), *refusal)
    connection.begin('PUT', '/v1/znodes/short', b'half', end=False)
    connection.send(ending)
    connection.close()
    await_metric(api, 'curlew_watchers', 0, kind='stream')
    await_metric(api, 'curlew_connections', 1)
    with Connection(api.port) as again:
        for _ in range(5):
            watch(again)
        expect(again.request('GET', POLL), *refusal)


# ---- Sizes ---------------------------------------------------------------------------------------

@pytest.fixture(scope='module')
def small_node(module_path):
    server = Daemon(module_path / 'small', '--max-url-bytes', 400, '--max-header-bytes', 2000, '--max-body-bytes', 1024).start()
    yield server
    server.stop()


@pytest.fixture
def small(small_node):
    """A connection to a node with small limits."""
    with Connection(small_node.port) as made:
        yield made


def test_a_long_target_is_414(small):
    other = watch(small)
    expect(small.request('GET', '/v1/znodes/' + 'a/' * 194 + 'a'), 404)
    assert '400' in expect(small.request('GET', '/v1/znodes/' + 'a/' * 194 + 'aa'), 414, 'uri-too-long').json['detail']
    assert small.request('GET', '/v1/znodes/' + 'a' * 20000).status in (414, 431)
    assert is_open(other)


@pytest.mark.parametrize('headers', [
    [('X-Padding', 'x' * 2100)], [('X-Padding', 'x' * 40000)], [(f'X-{number}', 'x') for number in range(1000)],
    [('Cookie', f'k{number}={"a" * 40}') for number in range(60)], [('X-Padding', 'x' * 1500)] * 500],
    ids=['one', 'several-frames', 'many', 'cookies', 'compressed'])
def test_large_headers_are_431(small, headers):
    """The limit is for the decoded size. The last request uses the table of headers that the refused one has left."""
    other, padded = watch(small), {'X-Padding': 'x' * 1500}
    expect(small.request('GET', '/v1/znodes/', headers=padded), 200)
    refusal = expect(small.request('PUT', '/v1/znodes/padded', b'x', headers), 431, 'headers-too-large')
    assert '2000' in refusal.json['detail'] or '--max-header-bytes' in refusal.json['detail']
    expect(small.request('GET', '/v1/znodes/padded', headers=padded), 404)
    assert is_open(other)


def test_a_refusal_does_not_wait_for_the_body(small):
    """A slow upload would otherwise end with a retryable 408."""
    upload = small.begin('PUT', '/v1/nothing', None, {'Content-Length': '100'}, end=False)
    assert upload.head().status == 404


def test_a_refused_upload_that_never_ends_is_reset_after_the_request_timeout(start):
    with Connection(start('--request-timeout', '300ms').port) as connection:
        upload = connection.begin('PUT', '/v1/nothing', None, {'Content-Length': '100'}, end=False)
        assert upload.response(check=False).status == 404
        connection.wait(lambda: upload.reset is not None)
        assert upload.reset == Code.NO_ERROR


@pytest.mark.optimised
def test_refused_heads_are_not_stored(start):
    """The replies wait for their window. With their heads, the streams would take 70 MB."""
    server = start()
    with Connection(server.port, window=0) as connection:
        before = resident_kib(server)
        streams = [connection.begin('GET', '/' + 'a' * 60000, headers={'Host': 'b' * 60000}) for _ in range(600)]
        assert {stream.head().status for stream in streams} == {414}
        assert resident_kib(server) - before < 25000


def test_a_head_of_many_megabytes_ends_only_its_stream(small):
    """Compression makes its frames small."""
    assert status_of(small.begin('PUT', '/v1/znodes/padded', b'x', [('X-Padding', 'x' * 1500)] * 5000)) in (None, 431)
    expect(small.request('GET', '/v1/znodes/padded'), 404)


def test_endless_headers_end_the_connection(small):
    """The node drops further input for a moment before it closes, so the client may get rid of all of it."""
    stream, head = small.prepare('GET', '/v1/znodes/')
    small.send(head[:4] + b'\0' + head[5:])  # without END_HEADERS
    field = b'\0\1a\x7e' + b'x' * 126
    with contextlib.suppress(ConnectionError):
        for _ in range(6000):  # 96 MiB
            small.socket.sendall(frame(Frame.CONTINUATION, 0, stream.number, field * 126))
        small.socket.settimeout(patience(2))  # far less than --request-timeout
        while small.socket.recv(4096):
            pass


@pytest.mark.parametrize('announced', [True, False])
def test_a_large_body_is_413(small, announced):
    """Refused bodies must not use up the window of the connection."""
    def put(body):
        return small.request('PUT', f'/v1/znodes/{announced}', body, {'Content-Length': len(body) if announced else None})

    other = watch(small)
    expect(put(b'x' * 1024), 201)
    for length in 1025, *[2 * MIB] * 10:
        assert '1024' in expect(put(b'y' * length), 413, 'body-too-large').json['detail']
    assert small.request('GET', f'/v1/znodes/{announced}?raw').body == b'x' * 1024
    expect(put(b'z' * 1024), 200)
    assert is_open(other)


@pytest.mark.parametrize('headers', [{'Content-Length': 1 << 40}, {'Content-Length': 2000, 'Expect': '100-continue'}], ids=['huge', 'expect'])
def test_a_large_body_is_413_before_it_is_sent(small, headers):
    upload = small.begin('PUT', '/v1/znodes/announced', None, headers, end=False)
    expect(upload.response(), 413, 'body-too-large')
    assert upload.interim == []


def test_an_endless_body_is_cut_off(small):
    upload = small.begin('PUT', '/v1/znodes/endless', end=False)
    for _ in range(96):
        upload.send(bytes(MIB), end=False)
    assert upload.is_over()
    expect(small.request('GET', '/v1/znodes/endless'), 404)


# ---- Deadlines -----------------------------------------------------------------------------------

TIMEOUT_S = leisure(1)


@pytest.fixture(scope='module')
def impatient(module_path):
    timeout = f'{TIMEOUT_S * 1000:.0f}ms'
    server = Daemon(module_path / 'impatient', '--request-timeout', timeout, '--idle-timeout', timeout).start()
    api = Client(server.port)
    expect(api.put('/large', VALUE), 201)
    api.close()
    yield server
    server.stop()


def test_stalled_requests_and_replies_end_while_other_streams_continue(impatient):
    with Connection(impatient.port, window=FIRST_WINDOW) as connection:
        began = time.monotonic()
        lasting = [watch(connection, '/quiet'), hold(connection, '/lock'),
                   connection.begin('GET', f'/v1/znodes/large?wait=5m&since={connection.request("GET", "/livez").zxid}')]
        uploads = [connection.begin('PUT', '/v1/znodes/slow', body, end=False) for body in (None, b'half', b'trickles')]
        unread, backup = connection.begin('GET', '/v1/znodes/large'), connection.begin('GET', '/v1/snapshot')

        def count_ended():
            """Keeps the connection busy, so that only a deadline for each stream can end one."""
            if not uploads[2].is_over():
                uploads[2].send(b'.', end=False)
            expect(connection.request('GET', '/livez'), 200)
            return sum(stream.is_over() for stream in (*uploads, unread))

        wait_until(count_ended, 10, every_s=0.05)
        assert time.monotonic() - began >= TIMEOUT_S
        wait_until(lambda: count_ended() == 4, 10, every_s=0.05)
        for upload in uploads:
            expect(upload.response(), 408, 'request-timeout')
        assert unread.end() not in ('ended', Code.NO_ERROR)
        assert all(map(is_open, lasting))
        assert backup.read()  # its reader may pause for an hour
        expect(connection.request('GET', '/v1/znodes/slow'), 404)


def test_only_connections_without_open_streams_are_idle(impatient):
    """A head that stops blocks all streams of its connection, so that connection ends too."""
    with contextlib.ExitStack() as stack:
        watching, unused, used, stuck = (stack.enter_context(Connection(impatient.port)) for _ in range(4))
        wires = [stack.enter_context(Wire(impatient.port, data)) for data in (PREFACE[:10], PREFACE)]
        stream, blocked = watch(watching, '/quiet'), watch(stuck, '/quiet')
        stuck.send(stuck.prepare('GET', '/livez')[1][:-1])
        began = time.monotonic()
        expect(used.request('GET', '/livez'), 200)
        used.wait()
        assert time.monotonic() - began >= TIMEOUT_S and used.goaway == (1, Code.NO_ERROR)
        unused.wait()
        assert blocked.end() != 'ended'
        for wire in wires:
            while wire._more():
                pass
        assert is_open(stream)


def test_slow_uploads_and_readers_that_make_progress_are_served(impatient):
    with Connection(impatient.port, window=20000) as connection:
        upload, download = connection.begin('PUT', '/v1/znodes/steady', end=False), connection.begin('GET', '/v1/znodes/large?raw')
        body = b''
        for _ in range(20):
            upload.send(b'x' * 20000, end=False)
            body += download.read1()
            time.sleep(TIMEOUT_S / 8)
        upload.send(b'')
        assert body + download.read() == VALUE  # first, because it must not pause while the upload waits for the disk
        expect(upload.response(), 201)


def test_data_that_arrives_while_a_node_is_stopped_does_not_time_out(impatient):
    with Connection(impatient.port) as connection:
        uploads = [connection.begin('PUT', f'/v1/znodes/late-{number}', b'x', end=False) for number in range(100)]
        connection.ping()
        impatient.process.send_signal(signal.SIGSTOP)
        try:
            for upload in uploads:
                upload.send(b'x')
            time.sleep(1.5 * TIMEOUT_S)
        finally:
            impatient.process.send_signal(signal.SIGCONT)
        assert {upload.response().status for upload in uploads} == {201}


# ---- The memory budget ---------------------------------------------------------------------------

@pytest.fixture
def tight(start):
    """A client of a node with 4 MiB for bodies and replies."""
    api = Client(start('--max-bodies-bytes', 4 * MIB).port)
    expect(api.put('/large', VALUE), 201)
    yield api
    api.close()


def test_bodies_count_against_the_budget(tight):
    with Connection(tight.port) as connection:
        uploads = [connection.begin('PUT', '/v1/znodes/large', VALUE, end=False) for _ in range(8)]
        connection.ping()
        assert len(VALUE) <= metric(tight, 'curlew_bodies_bytes') <= 4 * MIB
        for upload in uploads:
            upload.send(b'')
        replies = [upload.response() for upload in uploads]
        assert {reply.status == 200 or expect(reply, 503).slug for reply in replies} == {True, 'overloaded'}
        await_metric(tight, 'curlew_bodies_bytes', 0)


@pytest.mark.parametrize('options', [{'window': 0}, {'receive_buffer': 4096}], ids=['closed-window', 'full-socket'])
def test_unread_replies_count_against_the_budget(tight, options):
    with Connection(tight.port, **options) as connection:
        reads = [connection.begin('GET', '/v1/znodes/large?raw') for _ in range(20)]
        wait_until(lambda: metric(tight, 'curlew_bodies_bytes') >= len(VALUE))
        assert metric(tight, 'curlew_bodies_bytes') <= 4 * MIB
        expect(tight.put('/small'), 201)
        connection.wait(lambda: all(read.status for read in reads))
        assert 200 in {read.status for read in reads} <= {200, 503}
        assert 'window' not in options or [read.status for read in reads].count(200) <= 4
        connection.set_window(MIB)
        assert all(read.response().body == VALUE for read in reads if read.status == 200)
        await_metric(tight, 'curlew_bodies_bytes', 0)


@pytest.mark.parametrize('leave', ['reset', 'close'])
def test_the_memory_returns_when_the_client_leaves(tight, leave):
    with Connection(tight.port, window=0) as connection:
        streams = [connection.begin('GET', '/v1/znodes/large?raw').head(), connection.begin('PUT', '/v1/znodes/large', VALUE, end=False)]
        wait_until(lambda: metric(tight, 'curlew_bodies_bytes') >= 2 * len(VALUE))
        if leave == 'close':
            connection.close()
        else:
            for stream in streams:
                stream.cancel()
        await_metric(tight, 'curlew_bodies_bytes', 0)


def test_a_cancelled_backup_does_not_count_as_a_success(tight):
    with Connection(tight.port, window=100) as connection:
        backup = connection.begin('GET', '/v1/snapshot')
        connection.wait(lambda: backup.received)
        backup.cancel()
        connection.ping()
        assert metric(tight, 'curlew_backup_last_success_seconds') == 0
        connection.set_window(MIB)
        wait_until(lambda: connection.request('GET', '/v1/snapshot').status == 200)
        wait_until(lambda: metric(tight, 'curlew_backup_last_success_seconds') > 0)


# ---- Stopping ------------------------------------------------------------------------------------

def test_a_stopping_node_sends_goaway_and_finishes_the_accepted_requests(start):
    node = start()
    with Connection(node.port, window=FIRST_WINDOW) as connection, Connection(node.port) as idle:
        expect(idle.request('PUT', '/v1/znodes/large', VALUE), 201)
        stream, download = watch(connection, '/quiet'), connection.begin('GET', '/v1/znodes/large?raw').head()
        poll = connection.begin('GET', '/v1/znodes/large?wait=5m')
        upload = connection.begin('PUT', '/v1/znodes/late', b'bl', end=False)
        connection.ping()
        node.send(signal.SIGTERM)
        connection.wait(lambda: connection.goaway)
        assert connection.goaway and connection.goaway[0] >= upload.number and connection.goaway[1] == Code.NO_ERROR
        upload.send(b'ue')
        assert download.response().body == VALUE and stream.end() == 'ended' and poll.response().status == 204
        written = upload.response()
        idle.wait()
        assert idle.goaway and idle.goaway[1] == Code.NO_ERROR
        assert node.finish() == 0
    assert written.status == 201 or expect(written, 503).json['outcome'] == 'not_applied'
    assert Client(node.start().port).data('/late') == (b'blue' if written.status == 201 else None)


@pytest.mark.deep
def test_clients_that_neither_read_nor_send_do_not_block_shutdown(start):
    node = start()
    expect(Client(node.port).put('/large', VALUE), 201)
    with Connection(node.port, window=0) as closed, Connection(node.port, receive_buffer=4096) as unread:
        for connection in closed, unread:
            connection.begin('PUT', '/v1/znodes/half', b'half', end=False)
            streams = [connection.begin('GET', url) for url in ('/v1/watch/large?initial&data', '/v1/snapshot', *['/v1/znodes/large'] * 10)]
            assert streams[0].head().status == 200
        assert node.terminate() == 0
