# SPDX-License-Identifier: Apache-2.0
"""Access control for ZooKeeper clients on a closed node. They authenticate as users with `addauth digest
NAME:TOKEN`."""
import json
import re
import struct
import time

import pytest
from kazoo import exceptions

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.raw import AUTH, CHILDREN, CREATE, EXISTS, GET, PING, SET, SET_WATCHES, Raw, create, integer, put, text, texts, watch


@pytest.fixture(scope='module')
def daemon(module_path):
    server = Daemon(module_path / 'data', '--access', 'closed').start()
    yield server
    server.stop()


@pytest.fixture(scope='module')
def closed(daemon):
    made = Closed(daemon)
    for path in '/web', '/shared', '/secret':
        expect(made.root.put(path, 'x'), 201)
    return made


def credential(asker, name):
    return f'{name}:{asker.token}'


def test_user_is_limited_to_its_grants(closed, connect):
    web = closed.user('web', {'/web': 'write', '/shared': 'read'})
    client = connect(auth_data=[('digest', credential(web, 'web'))])
    client.create('/web/a', b'1', ephemeral=True)
    assert client.get('/shared')[0] == b'x' and client.get_children('/web') == ['a']
    for refused in (lambda: client.get('/secret'), lambda: client.exists('/secret/no'), lambda: client.get_children('/'),
                    lambda: client.set('/shared', b''), lambda: client.create('/secret/a')):
        with pytest.raises(exceptions.NoAuthError):
            refused()


def test_unauthenticated_client_gets_only_a_session(daemon, closed):
    stranger = Raw(daemon.port)
    assert stranger.hello() == 10000
    for kind, body in ((GET, watch('/shared')), (EXISTS, watch('/no')), (CHILDREN, watch('/')),
                       (CREATE, create('/web/b')), (SET, put('/web', b''))):
        assert stranger.ask(kind, body).error == -102
    assert stranger.ask(AUTH, integer(0) + text('digest') + text('web:nonsense')).error == 0
    assert stranger.ask(GET, watch('/shared')).error == -102
    name = f'0x{stranger.session:x}'
    sessions = lambda: [item['id'] for item in expect(closed.root.request('GET', '/v1/sessions'), 200).json['sessions']]  # noqa: E731
    assert name in sessions()
    stranger.close()
    wait_until(lambda: name not in sessions(), what='the end of what a guest has opened')


def test_unauthenticated_clients_leave_no_sessions(daemon, closed):
    """Covers clients that are refused, and clients that disconnect before the handshake reply."""
    sessions = lambda: {item['id'] for item in expect(closed.root.request('GET', '/v1/sessions'), 200).json['sessions']}  # noqa: E731
    before = sessions()
    for _ in range(20):
        refused, gone = Raw(daemon.port), Raw(daemon.port)
        refused.hello(timeout_ms=40000)
        assert refused.ask(AUTH, integer(0) + text('kerberos') + text('x')).error == -115
        refused.close()
        gone.socket.sendall(text(struct.pack('>iqiq', 0, 0, 40000, 0) + text(bytes(16)) + b'\0'))
        gone.close()
    wait_until(lambda: sessions() <= before, what='the end of what strangers have opened')


def test_session_list_hides_sessions_of_other_users(closed, connect):
    web = closed.user('seen', {'/web': 'write'})
    client = connect(auth_data=[('digest', credential(web, 'seen'))])
    client.create('/web/seen', b'', ephemeral=True)
    closed.user('anonymous', {'/shared': 'read'})
    for asker, shown in (closed.root, True), (web, False), (closed.asker(), False):
        sessions = expect(asker.request('GET', '/v1/sessions'), 200).json['sessions']
        assert (f'0x{client.client_id[0]:x}' in [item['id'] for item in sessions]) == shown
    expect(closed.root.request('DELETE', '/v1/users/anonymous'), 204)


def written(asker):
    """Returns the bytes written to the journal so far."""
    text = expect(asker.request('GET', '/metrics'), 200).body.decode()
    return float(re.search(r'^curlew_journal_written_bytes_total (\S+)', text, re.MULTILINE)[1])


def test_writes_of_unauthenticated_clients_are_not_replicated(daemon, closed):
    stranger = Raw(daemon.port)
    stranger.hello()
    before = written(closed.root)
    for _ in range(10):
        assert stranger.ask(CREATE, create('/web/b', b'x' * 100000)).error == -102
    assert written(closed.root) - before < 100000
    stranger.close()


def test_root_may_do_everything(closed, connect):
    client = connect(auth_data=[('digest', credential(closed.root, 'root'))])
    client.create('/made-by-root')
    assert client.get('/secret')[0] == b'x'


def test_events_of_hidden_znodes_are_not_sent(daemon, closed):
    reader = closed.user('reader', {'/shared': 'read'})
    client = Raw(daemon.port)
    client.hello()
    assert client.ask(AUTH, integer(0) + text('digest') + text(credential(reader, 'reader'))).error == 0
    assert client.ask(106, text('/') + integer(1)).error == 0
    expect(closed.root.put('/secret', 'y'), 200)
    expect(closed.root.put('/shared', 'y'), 200)
    assert client.reply().event == (3, '/shared')


def test_hidden_znodes_are_not_counted(daemon, closed):
    for path in '/many', '/many/open', '/many/closed', '/many/closed/a':
        expect(closed.root.put(path), 201)
    counts = []
    for name, grants in ('all', {'/many': 'read'}), ('some', {'/many': 'read', '/many/closed': 'none'}):
        client = Raw(daemon.port)
        client.hello()
        token = credential(closed.user(name, grants), name)
        assert client.ask(AUTH, integer(0) + text('digest') + text(token)).error == 0
        counts.append(client.ask(104, text('/many')).body)
        client.close()
    assert counts == [integer(3), integer(1)]


def test_watches_do_not_reveal_whether_a_hidden_znode_exists(daemon, closed):
    """setWatches normally keeps an exists watch for a missing znode and fires it for an existing one. For hidden
    znodes, that would leak their existence."""
    wanted = bytes(8) + texts([]) + texts(['/secret', '/secret/no']) + texts([])
    stranger, reader = Raw(daemon.port), Raw(daemon.port)
    stranger.hello()
    assert stranger.ask(SET_WATCHES, wanted).error == stranger.ask(106, text('/secret') + integer(1)).error == -102
    reader.hello()
    token = credential(closed.user('prober', {'/shared': 'read'}), 'prober')
    assert reader.ask(AUTH, integer(0) + text('digest') + text(token)).error == 0
    assert reader.ask(SET_WATCHES, wanted).error == 0
    for client in stranger, reader:
        assert [client.ask(17, text(path) + integer(2)).error for path in ('/secret', '/secret/no')] == [-121, -121]


def test_deleted_user_is_disconnected(daemon, closed):
    gone = closed.user('gone', {'/web': 'write'})
    client = Raw(daemon.port)
    client.hello()
    assert client.ask(AUTH, integer(0) + text('digest') + text(credential(gone, 'gone'))).error == 0
    assert client.ask(GET, watch('/web', False)).error == 0
    expect(closed.root.request('DELETE', '/v1/users/gone'), 204)
    with pytest.raises(ConnectionError):  # even if the client only pings
        for _ in range(1000):
            assert client.ask(PING).error == 0
            time.sleep(0.01)


def test_deleted_user_cannot_keep_locks_by_reconnecting(daemon, closed):
    sessions = {}
    for name in 'thief', 'anonymous':
        user = closed.user(name, {'/web': 'write'})
        first = Raw(daemon.port)
        first.hello(timeout_ms=4000)
        if name != 'anonymous':
            assert first.ask(AUTH, integer(0) + text('digest') + text(credential(user, name))).error == 0
        assert first.ask(CREATE, create(f'/web/{name}', mode=1)).error == 0
        sessions[name] = Raw(daemon.port)
        assert sessions[name].hello(first.session, first.password, 4000) > 0  # allowed while the user exists
    for name, client in sessions.items():
        expect(closed.root.request('DELETE', f'/v1/users/{name}'), 204)
        with pytest.raises(ConnectionError):
            while True:
                client.ask(PING)
                time.sleep(0.01)

    def freed():
        for client in sessions.values():
            again = Raw(daemon.port)
            assert again.hello(client.session, client.password, 4000) == 0
            again.close()
        return all(closed.root.get(f'/web/{name}').status == 404 for name in sessions)

    wait_until(freed, what='the end of their locks')


def test_anonymous_client_may_read_and_authenticate_later(daemon, closed, connect):
    closed.user('anonymous', {'/shared': 'read'})
    web = closed.user('other', {'/web': 'write'})
    client = connect()
    assert client.get('/shared')[1].version >= 0
    with pytest.raises(exceptions.NoAuthError):
        client.set('/web', b'')
    client.add_auth('digest', credential(web, 'other'))
    client.set('/web', b'')
    expect(closed.root.request('DELETE', '/v1/users/anonymous'), 204)


@pytest.mark.deep
def test_unauthenticated_clients_cannot_lock_others_out(daemon, closed):
    """The session is opened before the credential is sent, so every client starts out unauthenticated. Such a client
    may stay for only ten seconds. So the strangers come in batches, which share the flushes of their sessions."""
    web = closed.user('comes', {'/web': 'write'})
    strangers = []
    with pytest.raises(ConnectionError):
        while len(strangers) <= 1000:  # the limit for all addresses together
            batch = [Raw(daemon.port) for _ in range(100)]
            strangers += batch
            for stranger in batch:
                stranger.socket.sendall(text(struct.pack('>iqiq', 0, 0, 40000, 0) + text(bytes(16)) + b'\0'))
            for stranger in batch:
                stranger.frame()
    wait_until(lambda: 'too many other clients have not authenticated yet' in daemon.log(), what='the reason in the log')
    client = Raw(daemon.port, source='127.0.0.2')
    assert client.hello() == 10000
    assert client.ask(AUTH, integer(0) + text('digest') + text(credential(web, 'comes'))).error == 0
    assert client.ask(GET, watch('/web', False)).error == 0
    for stranger in strangers:
        stranger.close()


def test_requests_over_the_rate_limit_are_throttled(daemon, closed):
    body = {'grants': {'/web': 'write'}, 'requests_per_s': 1}
    token = expect(closed.root.request('PUT', '/v1/users/busy', json.dumps(body).encode()), 201).json['token']
    client = Raw(daemon.port)
    client.hello()
    assert client.ask(AUTH, integer(0) + text('digest') + text(f'busy:{token}')).error == 0
    wait_until(lambda: client.ask(GET, watch('/web', False)).error == -127, what='one too many')
    assert all(client.ask(PING).error == 0 for _ in range(5))
    wait_until(lambda: client.ask(GET, watch('/web', False)).error == 0, what='room for another request')
