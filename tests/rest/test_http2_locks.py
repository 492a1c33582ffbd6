# SPDX-License-Identifier: Apache-2.0
"""Locks, group members and sessions on the streams of a shared connection. An entry belongs to its stream, and the
evidence that its client lives belongs to the connection. Unless a test gives another timeout, none expires."""
import contextlib
import itertools
import json
import socket
import time

import pytest

from harness.certificates import make_node_options, offering
from harness.client import Client, expect
from harness.closed import Closed
from harness.cluster import Cluster
from harness.exposition import gauge
from harness.http2 import FIRST_WINDOW, Code, Connection, Frame, frame, goaway, window_update
from harness.node import Daemon
from harness.pace import leisure
from harness.sessions import open_raw
from harness.wait import wait_until
from .helpers import silence

NEVER_S = 3600
AT_ONCE_S = 5  # enough for a loaded machine, and below the timeout of an entry that waits
KINDS = 'locks', 'groups', 'sessions'
SO_DETACH_FILTER = 27
numbers = itertools.count(1)


class Entry:
    """A lock, a member or a session with an ephemeral znode. `api` sees it as a child of `path`."""

    def __init__(self, api, kind, timeout_s=NEVER_S, grace_s=0):
        self.api, self.kind, self.path = api, kind, f'/entry-{next(numbers)}'
        self.headers, self.stream = {'Accept': 'application/x-ndjson'}, None
        timeout_ms, grace = round(timeout_s * 1000), f'grace={grace_s * 1000:.0f}ms'
        expect(api.put(self.path), 201)
        if kind == 'sessions':
            session = expect(open_raw(api, timeout_ms), 201).json
            self.headers['Curlew-Session'], self.url = session['credential'], f'/v1/sessions/{session["id"]}'
            expect(api.post(f'{self.path}/e', b'', {'Curlew-Session': session['credential']}, ephemeral=True), 201)
            self.request = 'GET', f'{self.url}/stream?{grace}', None
        else:
            self.request = 'POST', f'/v1/{kind}{self.path}?timeout={timeout_ms}ms&{grace}', b'me'

    def ask(self, connection, token=None):
        self.stream = connection.begin(*self.request, {**self.headers, 'Authorization': token and f'Bearer {token}'})
        return self

    def hold(self, connection, token=None):
        assert json.loads(self.ask(connection, token).stream.line())['event'] in ('held', 'bound')
        return self

    def exists(self):
        return bool(self.api.children(self.path))

    def await_end(self, deadline_s=AT_ONCE_S):
        wait_until(lambda: not self.exists(), deadline_s, f'the end of {self.request[1]}')

    def is_served(self):
        """Returns whether the entry exists, and its stream is still open."""
        self.stream.connection.ping()
        return self.exists() and not self.stream.is_over()


def hold_all(api, connection, token=None, **more):
    return [Entry(api, kind, **more).hold(connection, token) for kind in KINDS]


def await_streams(api, count):
    """Waits until the node serves this many entries."""
    def served():
        return next(line for line in api.request('GET', '/metrics').body.decode().splitlines() if line.startswith('curlew_session_streams '))
    wait_until(lambda: served().split()[1] == str(count), what=f'{count} streams', details=served)


def assert_left_to_their_timeout(api, *entries, open_streams=0):
    """If the node had freed the entries with their streams, they would be gone before a later one is."""
    await_streams(api, open_streams)
    with Connection(api.port) as connection:
        witness = Entry(api, 'locks', grace_s=0.05).hold(connection, getattr(api, 'token', None))
    witness.await_end()
    assert [entry.request[1] for entry in entries if not entry.exists()] == []


@pytest.fixture(scope='module')
def files(module_path):
    return module_path / 'certificates'


@pytest.fixture(scope='module')
def daemon(module_path, files):
    server = Daemon(module_path / 'data', *make_node_options(files)).start()
    yield server
    server.stop()


@pytest.fixture
def connection(daemon):
    with Connection(daemon.port) as made:
        yield made


@pytest.fixture(params=['plain', 'tls'])
def either(request, daemon, files):
    """A connection without TLS, and one with it."""
    with Connection(daemon.port, tls=offering(files, 'h2') if request.param == 'tls' else None) as made:
        yield made


# ---- The client leaves ---------------------------------------------------------------------------

@pytest.mark.parametrize('code', [Code.CANCEL, Code.NO_ERROR, Code.STREAM_CLOSED, 0xfffffc7a], ids=lambda code: getattr(code, 'name', 'curl'))
def test_a_reset_frees_only_the_entry_of_its_stream(api, connection, code):
    """libcurl cancels with STREAM_CLOSED. Version 8 uses the last code if it cannot write its output."""
    entries = hold_all(api, connection) + hold_all(api, connection)
    while entries:
        leaving = entries.pop()
        leaving.stream.cancel(code)
        leaving.await_end()
        assert all(entry.is_served() for entry in entries)


def test_streams_of_one_connection_wait_for_each_other(api, connection, top):
    first, second, third = (connection.begin('POST', f'/v1/locks{top}?timeout=1h', b'').head() for _ in range(3))
    token = int(first.line())
    second.cancel()
    wait_until(lambda: len(api.children(top)) == 2, AT_ONCE_S)
    connection.ping()
    assert not third.data.strip()
    first.cancel()
    assert int(third.line()) > token
    expect(connection.request('DELETE', f'/v1/locks{top}?token={third.headers["X-Zxid"]}'), 204)
    assert third.end() == 'ended'


@pytest.mark.parametrize('leave', ['reset', 'close'])
def test_the_grace_applies(api, connection, leave):
    entries = hold_all(api, connection, grace_s=0.4)
    left = time.monotonic()
    if leave == 'close':
        connection.close()
    else:
        for entry in entries:
            entry.stream.cancel()
    wait_until(lambda: not all(entry.exists() for entry in entries), AT_ONCE_S)
    assert time.monotonic() - left >= 0.4
    for entry in entries:
        entry.await_end()


LEAVING = {
    'close': lambda connection: connection.close(),
    'abort': lambda connection: (connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b'\1\0\0\0\0\0\0\0'), connection.close()),
    'half-close': lambda connection: socket.socket.shutdown(connection.socket, socket.SHUT_WR),
    'goaway-and-close': lambda connection: (connection.send(goaway(Code.NO_ERROR)), connection.close()),
    'inside-a-frame': lambda connection: (connection.send(frame(Frame.PING, payload=bytes(8))[:12]), connection.close()),
}


@pytest.mark.parametrize('leave', LEAVING)
def test_the_end_of_the_connection_frees_all_its_entries(api, either, leave):
    entries = hold_all(api, either)
    LEAVING[leave](either)
    for entry in entries:
        entry.await_end()


def test_entries_stay_after_a_goaway_without_an_error(api, connection):
    """All their requests have ended with END_STREAM, which does not free them either."""
    entries = hold_all(api, connection)
    connection.send(goaway(Code.NO_ERROR))
    connection.ping()
    assert_left_to_their_timeout(api, *entries, open_streams=3)
    assert all(entry.is_served() for entry in entries)
    for entry in entries:
        entry.stream.cancel()
        entry.await_end()


def test_two_thousand_quick_releases_do_not_cost_another_lock(api, connection, top):
    """By default, nghttp2 ends a connection after 1,000 resets in quick succession."""
    entries = hold_all(api, connection)
    for _ in range(20):
        streams = [connection.begin('POST', f'/v1/locks{top}/{number}?timeout=1h', b'') for number in range(100)]
        for stream in streams:
            assert int(stream.line())
            stream.cancel()
    wait_until(lambda: not any(lock['path'].startswith(top) for lock in api.request('GET', '/v1/locks?limit=1000').json['locks']))
    assert connection.goaway is None and all(entry.is_served() for entry in entries)


# ---- Errors, and a silent network ----------------------------------------------------------------

ERRORS = {
    'data-on-stream-0': frame(Frame.DATA, payload=b'x'),
    'bad-compression': frame(Frame.HEADERS, 5, 99, b'\xff\x7f'),
    'window-overflow': window_update(0, 2 ** 31 - 1),
}


@pytest.mark.parametrize('error', ERRORS)
def test_entries_stay_after_an_error_that_the_node_finds(api, either, error):
    """The job of a client may still run when its library closes the connection."""
    entries = hold_all(api, either)
    either.send(ERRORS[error])
    either.wait(lambda: either.goaway)
    assert either.goaway and either.goaway[1] != Code.NO_ERROR
    either.close()
    assert_left_to_their_timeout(api, *entries)


@pytest.mark.parametrize('last_words', [goaway(Code.PROTOCOL_ERROR), goaway(Code.INTERNAL_ERROR), ERRORS['data-on-stream-0']],
                         ids=['protocol-error', 'internal-error', 'bad-frame'])
def test_entries_stay_if_the_client_closes_right_after_an_error(api, either, last_words):
    entries = hold_all(api, either)
    either.send(last_words)
    socket.socket.shutdown(either.socket, socket.SHUT_WR)
    assert_left_to_their_timeout(api, *entries)


@pytest.mark.parametrize('code', [Code.PROTOCOL_ERROR, Code.INTERNAL_ERROR, Code.FLOW_CONTROL_ERROR], ids=lambda code: code.name)
def test_an_entry_stays_after_a_reset_with_an_error(api, connection, code):
    entries, other = hold_all(api, connection), Entry(api, 'locks').hold(connection)
    for entry in entries:
        entry.stream.cancel(code)
    assert other.is_served()
    connection.close()
    other.await_end()
    assert_left_to_their_timeout(api, *entries)


def test_an_entry_stays_after_an_error_on_its_stream(api, connection):
    """The node may reset the stream, or end the connection."""
    entry = Entry(api, 'locks').hold(connection)
    connection.send(window_update(entry.stream.number, 2 ** 31 - 1))
    assert entry.stream.end() in (Code.FLOW_CONTROL_ERROR, 'closed')
    connection.close()
    assert_left_to_their_timeout(api, entry)


def test_entries_expire_after_an_error(api, connection):
    timeout_s = leisure(1)
    entries = hold_all(api, connection, timeout_s=timeout_s)
    connection.send(ERRORS['data-on-stream-0'])
    for entry in entries:
        entry.await_end(timeout_s + AT_ONCE_S)


def test_each_entry_has_its_own_timeout_in_a_silent_network(api, connection):
    """TCP's timeout must be the longest one, although the shorter ones came later."""
    timeout_s = leisure(2)
    lasting, short = hold_all(api, connection), hold_all(api, connection, timeout_s=timeout_s)
    silence(connection.socket)
    began = time.monotonic()
    wait_until(lambda: not all(entry.exists() for entry in short))
    assert time.monotonic() - began >= timeout_s / 2
    wait_until(lambda: not any(entry.exists() for entry in short))
    assert time.monotonic() - began < 2 * timeout_s
    connection.socket.setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)
    assert all(entry.is_served() for entry in lasting)


def test_a_session_that_met_a_silent_network_stays_when_the_client_closes(api, connection):
    """The client renews it over another connection. The other entry keeps the socket open until the client closes it."""
    _, session = Entry(api, 'locks').hold(connection), Entry(api, 'sessions', leisure(1)).hold(connection)
    silence(connection.socket)

    def renew():
        return expect(api.request('PUT', session.url, headers={'Curlew-Session': session.headers['Curlew-Session']}), 200)

    wait_until(lambda: renew() and gauge(api.port, 'curlew_session_streams') == 1, what='the end of the stream', every_s=0.05)
    connection.close()
    wait_until(lambda: renew() and gauge(api.port, 'curlew_session_streams') == 0, what='the end of the other stream', every_s=0.05)
    assert api.put('/after-the-close').status in (200, 201)  # follows whatever the close has proposed
    assert renew() and session.exists()


@pytest.mark.parametrize('recovers', [False, True], ids=['given-up', 'recovered'])
def test_a_close_frees_nothing_if_it_ends_a_silence(api, connection, recovers):
    """A library closes such a connection by itself, while the jobs still run. No figure shows when the node has noticed
    the silence or its end, so the test waits for several checks."""
    entries = hold_all(api, connection)
    silence(connection.socket)
    time.sleep(leisure(7))
    if recovers:
        connection.socket.setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)
        connection.ping()
        time.sleep(leisure(3))
    connection.close()
    await_streams(api, 0)
    if recovers:
        wait_until(lambda: not any(entry.exists() for entry in entries), AT_ONCE_S)
    else:
        with Connection(api.port) as other:
            later = Entry(api, 'locks').hold(other)
        later.await_end()
        assert all(entry.exists() for entry in entries)


# ---- Closed windows, and cuts --------------------------------------------------------------------

def close_stream_windows(connection, _):
    connection.set_window(0)
    connection.ping()


def close_shared_window(connection, token):
    connection.refills = False
    connection.begin('GET', '/openapi.yaml', headers={'Authorization': token and f'Bearer {token}'})
    connection.wait(lambda: connection.may_receive == 0)


def fill_socket(connection, token):
    """The replies are larger than the buffers of the kernel."""
    for _ in range(40):
        connection.begin('GET', '/openapi.yaml', headers={'Authorization': token and f'Bearer {token}'})
    connection.send(window_update(0, 1 << 30))
    connection.may_receive += 1 << 30


WINDOWS = {'open': lambda *_: None, 'streams-closed': close_stream_windows, 'connection-closed': close_shared_window, 'socket-full': fill_socket}


@pytest.fixture
def hanging(daemon):
    """For each of WINDOWS, a connection and the function that makes it so."""
    with contextlib.ExitStack() as stack:
        yield [(stack.enter_context(Connection(daemon.port, shared_window=FIRST_WINDOW)), close) for close in WINDOWS.values()]


def test_a_hanging_client_keeps_its_entries_until_its_machine_fails(api, hanging, top):
    """It reads nothing, opens no window and answers no PING, but its kernel acknowledges. It also has a busy watch."""
    timeout_s, entries = leisure(1), []
    for connection, close in hanging:
        entries += hold_all(api, connection, timeout_s=timeout_s)
        connection.begin('GET', f'/v1/watch{top}?data').head()
        close(connection, None)
    until = time.monotonic() + 4 * timeout_s
    while time.monotonic() < until:
        expect(api.put(top, 'x' * 100000), 200)
        time.sleep(0.05)
    assert [entry.exists() for entry in entries] == [True] * 12
    for connection, _ in hanging:
        silence(connection.socket)
    wait_until(lambda: not any(entry.exists() for entry in entries), timeout_s + AT_ONCE_S, details=lambda: [entry.exists() for entry in entries])


def test_a_hanging_client_that_is_killed_frees_its_entries(api, hanging):
    entries = []
    for connection, close in hanging:
        entries += hold_all(api, connection)
        close(connection, None)
    for connection, _ in hanging:
        connection.close()
    for entry in entries:
        entry.await_end()


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    yield Closed(server)
    server.stop()


@pytest.mark.parametrize('window', WINDOWS)
def test_a_revoked_token_cuts_its_streams_and_leaves_their_entries(closed, window):
    """The stream of a session ends properly after the event `problem`, if that can be sent."""
    user = closed.who_may({'/': 'admin'})
    key = closed.token(user)
    with Connection(user.port, shared_window=FIRST_WINDOW) as connection:
        entries, other = hold_all(user, connection, key['token']), Entry(user, 'locks').hold(connection, user.token)
        WINDOWS[window](connection, user.token)
        expect(user.request('DELETE', f'/v1/tokens/{key["id"]}'), 204)
        assert [entry.stream.end() for entry in entries[:2]] == [Code.INTERNAL_ERROR] * 2
        assert entries[2].stream.end() in (('ended',) if window == 'open' else ('ended', Code.INTERNAL_ERROR))
        assert other.is_served()
    other.await_end()
    assert_left_to_their_timeout(user, *entries)


@pytest.fixture(scope='module')
def trio(module_path):
    with Cluster(3, module_path / 'trio') as made:
        yield made


def test_a_node_without_a_majority_cuts_a_lock_before_its_timeout_whatever_the_window(trio):
    node, timeout_s = trio.leader(), leisure(2)
    api = trio.client(node.number)
    with contextlib.ExitStack() as stack:
        entries, lasting = [], []
        for close in WINDOWS.values():
            connection = stack.enter_context(Connection(node.port, node.host, shared_window=FIRST_WINDOW))
            entries += [Entry(api, kind, timeout_s).hold(connection) for kind in ('locks', 'groups')]
            lasting.append(Entry(api, 'locks').hold(connection))
            close(connection, None)
        with trio.alone(node.number):
            began = time.monotonic()
            assert [entry.stream.end() for entry in entries] == [Code.INTERNAL_ERROR] * 8
            assert time.monotonic() - began < timeout_s
        assert all(entry.is_served() for entry in lasting)


def test_a_request_that_is_reset_in_flight_finishes_and_then_leaves(trio):
    node = trio.leader()
    api = trio.client(node.number)
    entries = [Entry(api, kind) for kind in KINDS]
    with Connection(node.port, node.host) as connection:
        with trio.alone(node.number):
            for entry in entries:
                entry.ask(connection)
            expect(connection.request('GET', '/livez'), 200)
            for entry in entries:
                assert entry.stream.status is None
                entry.stream.cancel()
            connection.ping()
        wait_until(lambda: [api.stat(entry.path)['cversion'] for entry in entries] == [2] * 3, AT_ONCE_S, 'a creation and a deletion')


def test_cancelled_requests_count_as_streams_until_their_work_has_ended(trio):
    """Otherwise a client could start any number of writes on one connection."""
    node = trio.leader()
    with Connection(node.port, node.host) as connection:
        def is_served():
            probe = connection.begin('GET', '/v1/cluster')
            return probe.end() == 'ended' and probe.status == 200

        with trio.alone(node.number):
            for _ in range(10):
                writes = [connection.begin('PUT', '/v1/znodes/cancelled', b'') for _ in range(100)]
                connection.ping()
                for write in writes:
                    write.cancel()
            assert not is_served()
        wait_until(is_served)


def test_a_stopping_node_cuts_its_locks_and_keeps_their_entries(start):
    node = start()
    with Connection(node.port) as connection:
        entries = hold_all(Client(node.port), connection)
        assert node.terminate() == 0
        assert [entry.stream.end() for entry in entries] == [Code.INTERNAL_ERROR, Code.INTERNAL_ERROR, 'ended']
    api = Client(node.start().port)
    for entry in entries:
        entry.api = api
    assert_left_to_their_timeout(api, *entries)
