# SPDX-License-Identifier: Apache-2.0
"""Sessions that are tied to a connection. To show that a session ends immediately, the tests give it a much longer
timeout. To show that it does not end too early, they use the client's clock."""
import contextlib
import os
import signal
import socket
import subprocess
import time

import pytest

from harness.client import Client, expect
from harness.exposition import POLLS, gauge
from harness.pace import leisure, patience
from harness.sessions import Session, session_in_time, wait_gone
from harness.streams import Ended, Stream
from harness.wait import wait_until
from .helpers import silence

AT_ONCE_S = 5  # enough for a loaded machine, and far below LONG_MS
LONG_MS = 3600000  # a timeout that never expires, however busy the machine is


@pytest.fixture
def session(api):
    return Session(api, LONG_MS)


@pytest.fixture
def bind(daemon):
    """Returns a function that opens session streams. They are closed at the end of the test."""
    with contextlib.ExitStack() as opened:
        def run(session, port=None, **more):
            return opened.enter_context(open_stream(port or daemon.port, session, **more))
        yield run


def open_stream(port, session, grace=None, headers=None, **more):
    url = f'{session.url}/stream' + (f'?grace={grace}' if grace else '')
    return Stream(port, url=url, schema='SessionEvent', headers=headers or session.headers, **more)


def bound(stream):
    """Waits for the stream's `bound` event and returns it."""
    assert stream.status == 200
    event = stream.next()
    assert event.kind == 'bound', event
    return event


def lives(session):
    return session.show().status == 200


def ended(session, deadline_s=AT_ONCE_S):
    wait_until(lambda: session.show().status == 410, deadline_s, 'the end of the session')


def reset(sock):
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b'\1\0\0\0\0\0\0\0')
    sock.close()


# ---- Opening -------------------------------------------------------------------------------------

@pytest.mark.parametrize('lines', [False, True])
def test_the_first_event_says_what_was_bound(session, bind, lines):
    stream = bind(session, lines=lines, grace='1500ms')
    assert stream.status == 200
    assert stream.headers['Cache-Control'] == 'no-store, no-transform'
    assert stream.headers['Content-Type'] == ('application/x-ndjson' if lines else 'text/event-stream')
    event = bound(stream)
    assert event.data == {'event': 'bound', 'zxid': int(stream.headers['X-Zxid']), 'session': session.id,
                          'timeout_ms': session.timeout_s * 1000, 'grace_ms': 1500}
    assert event.id is None and stream.retry is None


def test_binding_is_a_change_of_the_state(api, session, bind):
    before = api.request('GET', '/v1/sessions').zxid
    assert bound(bind(session)).zxid > before


def test_refused_stream_request_binds_nothing(api, session, bind):
    stream = bind(session)
    bound(stream)
    wrong = {'Curlew-Session': session.id + '.' + '0' * 32}
    for headers in ({}, wrong, Session(api, LONG_MS).headers):
        for method in ('GET', 'HEAD'):
            expect(api.request(method, session.url + '/stream', headers=headers), 403)
    lost = Session(api, LONG_MS)
    expect(lost.close(), 204)
    for method in ('GET', 'HEAD'):
        expect(lost.request(method, lost.url + '/stream'), 410)
    expect(lost.request('GET', lost.url + '/stream'), 410, 'session-expired')
    expect(session.request('GET', '/v1/sessions/0x/stream'), 404, 'not-found')
    expect(session.request('GET', session.url + '/stream/'), 404, 'not-found')
    stream.close()
    ended(session)  # the first stream was bound the whole time


@pytest.mark.parametrize('grace', ['5', '-1s', '', 'soon', '86400001ms', '25h'])
def test_a_malformed_grace_is_refused(session, grace):
    expect(session.request('GET', f'{session.url}/stream?grace={grace}'), 400, 'bad-query')


def test_head_binds_nothing(session, top):
    reply = expect(session.request('HEAD', session.url + '/stream'), 200)
    assert reply.headers['Content-Type'] == 'text/event-stream'
    session.api.close()  # the connection of that HEAD
    assert lives(session)


def test_session_streams_are_counted_separately(start):
    daemon = start()
    api = Client(daemon.port)

    def counted():
        return (gauge(daemon.port, 'curlew_session_streams'), gauge(daemon.port, 'curlew_watchers', kind='stream'),
                gauge(daemon.port, **POLLS))

    streams = [open_stream(daemon.port, Session(api, LONG_MS)) for _ in range(3)]
    for stream in streams:
        bound(stream)
    with Stream(daemon.port, '/') as watch:
        watch.next()
        wait_until(lambda: counted() == (3, 1, 0), what=f'{counted()}')
    for stream in streams:
        stream.close()
    wait_until(lambda: counted() == (0, 0, 0), what=f'{counted()}')
    api.close()


# ---- Keeping a session alive ---------------------------------------------------------------------

@pytest.mark.real_time
@pytest.mark.parametrize('lines', [False, True])
def test_a_session_lives_while_its_stream_is_open(api, top, bind, lines):
    def begin(session):
        expect(session.ephemeral(top + '/e'), 201)
        stream = bind(session, lines=lines)
        bound(stream)
        return stream
    session, stream = session_in_time(api, 1000, begin)
    api.close()  # from here on, only the stream keeps the session alive
    time.sleep(3 * session.timeout_s)
    assert api.stat(top + '/e') is not None  # a read without the credential, so it renews nothing
    assert lives(session)
    expect(session.close(), 204)
    assert [event.kind for event in stream.rest()] == ['expired']
    assert stream.comments >= 6  # three heartbeats are expected per timeout


@pytest.mark.real_time
def test_stopped_process_keeps_its_session_and_a_killed_one_loses_it(daemon, api, top):
    """The kernel still acknowledges the TCP data of a stopped process."""
    with contextlib.ExitStack() as held:
        def begin(session):
            expect(session.ephemeral(top + '/e'), 201)
            return held.enter_context(holder(daemon.port, session))
        session, process = session_in_time(api, 1000, begin)
        process.send_signal(signal.SIGSTOP)
        time.sleep(3 * session.timeout_s)
        assert api.stat(top + '/e') is not None
        process.kill()
        wait_gone(api, top + '/e', AT_ONCE_S)


@pytest.mark.real_time
@pytest.mark.http1
def test_a_program_that_never_reads_its_stream_keeps_the_session(daemon, api, top):
    """The client's receive buffer holds about a kilobyte, which a few replies and continued heartbeats would fill."""
    filling = 2 * 'OPTIONS * HTTP/1.1\r\nHost: localhost\r\n\r\n'
    with contextlib.ExitStack() as opened:
        def begin(session):
            expect(session.ephemeral(top + '/e'), 201)
            connection = opened.enter_context(socket.socket())
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)
            connection.connect(('127.0.0.1', daemon.port))
            connection.sendall(f'{filling}GET {session.url}/stream HTTP/1.1\r\nHost: localhost\r\n'
                               f'Curlew-Session: {session.credential}\r\n\r\n'.encode())
            wait_until(lambda: session.renew() and gauge(daemon.port, 'curlew_session_streams') == 1)
            return connection
        session, connection = session_in_time(api, 1000, begin)
        time.sleep(12 * session.timeout_s)
        assert api.stat(top + '/e') is not None
        silence(connection)
        wait_gone(api, top + '/e', AT_ONCE_S)


@pytest.mark.real_time
def test_a_network_that_is_silent_falls_back_to_the_timeout(api, top, bind):
    def begin(session):
        expect(session.ephemeral(top + '/e'), 201)
        stream = bind(session)
        bound(stream)
        return stream
    session, stream = session_in_time(api, 3000, begin)
    wait_until(lambda: time.monotonic() - session.asked > 1.2 * session.timeout_s)
    silence(stream.socket)
    began = time.monotonic()
    wait_gone(api, top + '/e')
    lasted = time.monotonic() - began
    # The last acknowledged heartbeat came up to a third of the timeout before the silence (more on a busy machine), and
    # the last renewal up to a third after that heartbeat. If the node kept renewing until TCP timed out, it would take
    # two timeouts.
    assert 1 / 2 * session.timeout_s <= lasted < 2 * session.timeout_s


@pytest.mark.real_time
def test_tcp_timeout_of_the_stream_does_not_end_the_session(api, bind):
    """The client keeps renewing over another connection."""
    def outlast(session):
        with bind(session) as stream:
            bound(stream)
            silence(stream.socket)
            began = time.monotonic()
            while time.monotonic() - began < 5 * session.timeout_s:
                session.renew()
                time.sleep(session.timeout_s / 4)
    session, _ = session_in_time(api, 1000, outlast)
    session.close()


# ---- Disconnecting -------------------------------------------------------------------------------

@contextlib.contextmanager
def holder(port, session):
    """Runs a curl process that keeps the session's stream open."""
    url = f'http://127.0.0.1:{port}{session.url}/stream'
    with subprocess.Popen(['curl', '-sN', '-H', f'Curlew-Session: {session.credential}', url],
                          stdout=subprocess.PIPE) as process:
        try:
            seen = b''
            while b'event: bound' not in seen:
                piece = os.read(process.stdout.fileno(), 4096)
                assert piece, seen
                seen += piece
            yield process
        finally:
            process.kill()


@pytest.mark.real_time
def test_watchers_get_an_event_when_the_owning_process_dies(daemon, api, session, top):
    expect(session.ephemeral(top + '/e', 'x'), 201)
    with Stream(daemon.port, top, recursive=True) as watch, holder(daemon.port, session) as process:
        watch.next()
        process.kill()
        killed = time.monotonic()
        event = watch.change()
        assert (event.kind, event.path) == ('deleted', top + '/e')
        assert time.monotonic() - killed < patience(AT_ONCE_S)
    expect(session.show(), 410, 'session-expired')


LEAVING = {
    'close': lambda stream: stream.close(),
    'reset': lambda stream: (reset(stream.socket), stream.close()),
    'half-close': lambda stream: stream.socket.shutdown(socket.SHUT_WR),
}


@pytest.mark.parametrize('lines', [False, True])
@pytest.mark.parametrize('leave', LEAVING)
def test_disconnect_ends_the_session_immediately(api, session, top, bind, leave, lines):
    for name in 'ab':
        expect(session.ephemeral(f'{top}/{name}'), 201)
    stream = bind(session, lines=lines)
    bound(stream)
    LEAVING[leave](stream)
    wait_gone(api, top + '/a', AT_ONCE_S)
    assert api.children(top) == []
    expect(session.show(), 410, 'session-expired')


def test_disconnect_before_the_bound_event_ends_the_session(session, wire):
    connection = wire(f'GET {session.url}/stream HTTP/1.1\r\nHost: localhost\r\n'
                      f'Curlew-Session: {session.credential}\r\n\r\n'.encode())
    connection.socket.shutdown(socket.SHUT_WR)
    ended(session)


def test_a_stream_on_a_used_connection_binds(session, wire):
    connection = wire(b'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n')
    assert connection.response().status == 200
    connection.send(f'GET {session.url}/stream HTTP/1.1\r\nHost: localhost\r\n'
                    f'Curlew-Session: {session.credential}\r\n\r\n'.encode())
    while b'event: bound' not in connection.buffer:
        assert connection._more()
    assert lives(session)
    connection.socket.close()
    ended(session)


@pytest.mark.optimised
def test_a_thousand_simultaneous_disconnects_end_all_sessions(api, daemon, top):
    sessions = [Session(api, LONG_MS) for _ in range(1000)]
    for index, session in enumerate(sessions):
        expect(session.ephemeral(f'{top}/{index}'), 201)
    streams = [open_stream(daemon.port, session) for session in sessions]
    for stream in streams:
        bound(stream)
    for stream in streams:
        stream.close()
    wait_until(lambda: api.children(top) == [], 20, 'the end of all')


# ---- Grace ---------------------------------------------------------------------------------------

@pytest.mark.deep
def test_heartbeats_come_every_second_however_long_the_timeout(session, bind):
    """A proxy may notice that its client has left only when it fails to send to it."""
    stream = bind(session, lines=True)
    bound(stream)
    stream.socket.settimeout(patience(4))
    while stream.comments < 3:
        assert stream.next_or_comment() is None


@pytest.mark.real_time
def test_session_outlives_its_stream_by_the_grace_period(api, session, top, bind):
    expect(session.ephemeral(top + '/e'), 201)
    stream = bind(session, grace='700ms')
    bound(stream)
    left = time.monotonic()
    stream.close()
    wait_gone(api, top + '/e', AT_ONCE_S)
    assert time.monotonic() - left >= 0.7


@pytest.mark.real_time
def test_client_that_reconnects_within_the_grace_keeps_its_session(api, top, bind):
    session, path, grace_s = Session(api, LONG_MS), top + '/e', leisure(2)
    expect(session.ephemeral(path), 201)
    first = bind(session, grace=f'{grace_s * 1000:.0f}ms')
    bound(first)
    first.close()
    second = bind(session)
    assert bound(second).data['grace_ms'] == 0
    time.sleep(1.2 * grace_s)  # until the grace period of the first stream is over
    assert lives(session) and api.stat(path) is not None
    second.close()
    wait_gone(api, path, AT_ONCE_S)


@pytest.mark.real_time
def test_renewal_within_the_grace_does_not_keep_the_session(session, bind):
    """Only a new stream keeps it."""
    stream = bind(session, grace='1s')
    bound(stream)
    stream.close()
    session.renew()
    ended(session)


# ---- More than one stream ------------------------------------------------------------------------

def test_newest_stream_binds_and_the_older_one_gets_replaced(api, session, top, bind):
    expect(session.ephemeral(top + '/e'), 201)
    first = bind(session)
    bound(first)
    second = bind(session)
    taken = bound(second)
    event = first.next()
    assert event.kind == 'replaced' and event.zxid >= taken.zxid
    assert event.data['session'] == session.id
    with pytest.raises(Ended):
        first.next()
    first.close()
    assert lives(session)
    second.close()
    wait_gone(api, top + '/e', AT_ONCE_S)


@pytest.mark.parametrize('leave', LEAVING)
def test_closing_a_replaced_stream_does_not_end_the_session(session, bind, leave):
    """The clients of the older streams do not read, so they disconnect without seeing the `replaced` event."""
    older = [bind(session) for _ in range(10)]
    newest = bind(session)
    bound(newest)
    for stream in older:
        LEAVING[leave](stream)
    other = Session(session.api, LONG_MS)
    with open_stream(session.api.port, other) as stream:
        bound(stream)
    ended(other)  # a later disconnect has been handled, so the earlier ones have been too
    assert lives(session)
    newest.close()
    ended(session)


@pytest.mark.deep
def test_only_one_of_many_concurrent_streams_stays_bound(session, daemon):
    streams = [open_stream(daemon.port, session) for _ in range(20)]
    for stream in streams:
        bound(stream)
    binding = list(streams)

    def one_is_left():
        """The other streams get a `replaced` event; the remaining one gets only heartbeats."""
        for stream in list(binding):
            event = stream.next_or_comment()
            if event is not None:
                assert event.kind == 'replaced'
                stream.close()
                binding.remove(stream)
        return len(binding) == 1
    wait_until(one_is_left)
    assert binding[0].next_or_comment() is None and lives(session)
    binding[0].close()
    ended(session)


# ---- Streams that the server ends ----------------------------------------------------------------

def test_closing_a_session_sends_expired_to_its_stream(session, bind):
    stream = bind(session)
    bound(stream)
    reply = expect(session.close(), 204)
    event = stream.next()
    assert (event.kind, event.data['session']) == ('expired', session.id)
    assert event.zxid >= reply.zxid
    with pytest.raises(Ended):
        stream.next()


def test_session_survives_draining_and_a_restart(start):
    daemon = start()
    api = Client(daemon.port)
    session = Session(api, 3000)
    expect(session.ephemeral('/e'), 201)
    stream = open_stream(daemon.port, session)
    bound(stream)
    api.close()
    assert daemon.terminate() == 0
    assert stream.rest() == []
    stream.close()
    daemon.start()
    again = Client(daemon.port)
    session.api = again
    assert again.stat('/e') is not None
    assert lives(session)
    stream = open_stream(daemon.port, session)
    bound(stream)
    stream.close()
    wait_gone(again, '/e', 2)
    again.close()


@pytest.mark.real_time
def test_after_a_crash_the_session_ends_only_by_its_timeout(start):
    daemon = start()
    api = Client(daemon.port)

    def begin(session):
        expect(session.ephemeral('/e'), 201)
        stream = open_stream(daemon.port, session)
        bound(stream)
        return stream
    session, stream = session_in_time(api, 1500, begin)
    api.close()
    daemon.kill()
    stream.close()
    restarted = time.monotonic()
    daemon.start()
    again = Client(daemon.port)
    wait_gone(again, '/e')
    assert time.monotonic() - restarted >= session.timeout_s
    again.close()


@pytest.mark.real_time
def test_draining_does_not_wait_for_a_grace(start):
    daemon = start()
    api = Client(daemon.port)
    stream = open_stream(daemon.port, Session(api, LONG_MS), grace='1h')
    bound(stream)
    stream.close()
    api.close()
    asked = time.monotonic()
    assert daemon.terminate() == 0
    assert time.monotonic() - asked < patience(10)
