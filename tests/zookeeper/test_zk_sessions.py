# SPDX-License-Identifier: Apache-2.0
"""A session outlives its connections, belongs to one connection at a time, and is also a session of the HTTP API."""
import pytest

from harness.client import Client, expect
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.raw import CHILDREN, CLOSE, CREATE, EXISTS, GET, PING, Raw, create, watch


@pytest.fixture
def raw(daemon):
    opened = []

    def connect(**more):
        opened.append(Raw(daemon.port))
        opened[-1].granted = opened[-1].hello(**more)
        return opened[-1]

    yield connect
    for connection in opened:
        connection.close()


def test_timeouts_are_clamped_to_their_range(raw):
    assert [raw(timeout_ms=wanted).granted for wanted in (1, 10000, 36000000)] == [
        4000, 10000, 40000]


def test_old_clients_get_a_handshake_reply_without_the_read_only_flag(raw):
    assert raw(read_only=b'').granted == 10000


def test_session_resumes_on_another_connection(raw, top):
    first = raw()
    assert first.ask(CREATE, create(f'{top}/e', mode=1)).error == 0
    second = raw(session=first.session, password=first.password)
    assert (second.session, second.granted) == (first.session, 10000)
    assert first.ended()
    assert second.ask(EXISTS, watch(f'{top}/e', False)).error == 0
    second.close()
    assert raw(session=first.session, password=first.password).granted == 10000


def test_wrong_password_does_not_end_the_session(raw):
    first = raw()
    stranger = raw(session=first.session, password=bytes(16))
    assert (stranger.granted, stranger.session, stranger.password) == (0, 0, bytes(16))
    assert stranger.ended()
    assert first.ask(PING).error == 0


def test_unknown_session_has_expired(raw):
    assert raw(session=12345678, password=bytes(16)).granted == 0


def test_client_with_a_zxid_from_the_future_must_open_a_new_session(raw):
    first = raw()
    assert raw(session=first.session, password=first.password, last_zxid=1 << 40).granted == 0


def test_close_deletes_the_ephemerals(raw, zk, top):
    session = raw()
    session.send((1, CREATE, create(f'{top}/e', mode=1)), (2, CLOSE, b''), (3, GET, watch(top)))
    assert [session.reply().xid for _ in range(2)] == [1, 2]
    assert session.ended()
    assert not zk.exists(f'{top}/e')


@pytest.mark.deep
def test_silent_session_expires(raw, zk, top):
    session = raw(timeout_ms=4000)
    assert session.ask(CREATE, create(f'{top}/e', mode=1)).error == 0
    wait_until(lambda: not zk.exists(f'{top}/e'), 15, every_s=0.05)
    assert session.ended()


def test_session_can_be_read_and_ended_over_http(raw, api, top):
    session = raw()
    assert session.ask(CREATE, create(f'{top}/e', mode=1)).error == 0
    credential = f'0x{session.session:x}.{session.password.hex()}'
    name = f'/v1/sessions/0x{session.session:x}'
    shown = expect(api.request('GET', name, headers={'Curlew-Session': credential}), 200).json
    assert shown['paths'] == [f'{top}/e']
    expect(api.request('DELETE', name, headers={'Curlew-Session': credential}), 204)
    assert session.ended()
    assert raw().ask(CHILDREN, watch(top, False)).body == b'\0\0\0\0'


@pytest.mark.deep
def test_client_that_does_not_read_does_not_delay_shutdown(module_path):
    server = Daemon(module_path / 'ends').start()
    api, client = Client(server.port), Raw(server.port)
    expect(api.put('/big', bytes(900000)), 201)
    client.hello(timeout_ms=40000)
    client.send(*[(i, GET, watch('/big', False)) for i in range(30)])
    assert client.socket.recv(1) == b'\0'
    api.close()
    server.stop()  # fails after 20 s
    client.close()
