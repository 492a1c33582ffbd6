# SPDX-License-Identifier: Apache-2.0
"""Which clients get HTTP/2, for each value of --http2."""
import contextlib
import socket
import ssl
import subprocess
import time

import pytest

from harness.certificates import make_node_options, offering
from harness.client import Wire, expect
from harness.http2 import PREFACE, Code, Connection, Frame, frame, open_socket
from harness.lock_entries import LockEntry
from harness.loopback import own_address
from harness.node import Daemon
from harness.pace import patience
from .helpers import run

MODES = {'default': (), **{mode: ('--http2', mode) for mode in ('off', 'allow', 'prefer')}}
BOTH = 'h2', 'http/1.1'


@pytest.fixture(scope='module')
def files(module_path):
    return module_path / 'certificates'


@pytest.fixture(scope='module')
def with_tls(files):
    return make_node_options(files)


@pytest.fixture(scope='module')
def nodes(module_path, with_tls):
    with contextlib.ExitStack() as stack:
        started = {mode: Daemon(module_path / mode, *with_tls, *options).spawn() for mode, options in MODES.items()}
        for node in started.values():
            stack.callback(node.stop)
        yield {mode: node.await_ready() for mode, node in started.items()}


def served(port, tls):
    """Returns the protocol that the handshake chose, after a request in that protocol has succeeded."""
    with open_socket(port, tls=tls) as sock:
        chosen = sock.selected_alpn_protocol()
        if chosen == 'h2':
            expect(Connection(port, sock=sock).request('GET', '/v1/znodes/'), 200)
        else:
            sock.sendall(b'GET /v1/znodes/ HTTP/1.1\r\nHost: localhost\r\n\r\n')
            assert sock.recv(12) == b'HTTP/1.1 200'
        return chosen


@pytest.mark.parametrize('version', [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3], ids=['1.2', '1.3'])
@pytest.mark.parametrize('mode', MODES)
def test_the_option_and_the_offer_choose_the_version(nodes, files, mode, version):
    def chosen(*offered):
        tls = offering(files, *offered)
        tls.minimum_version = tls.maximum_version = version
        return served(nodes[mode].port, tls)

    assert chosen() is None
    assert chosen('http/1.1') == 'http/1.1'
    assert chosen(*BOTH) == chosen(*reversed(BOTH)) == ('h2' if mode == 'prefer' else 'http/1.1')
    if mode == 'off':
        with pytest.raises(ssl.SSLError, match='(?i)no.application.protocol'):
            chosen('h2')
    else:
        assert chosen('h2') == 'h2'


@pytest.mark.parametrize('encrypted', [False, True])
@pytest.mark.parametrize('mode', MODES)
def test_the_preface_is_enough_unless_http2_is_off(nodes, files, mode, encrypted):
    port, tls = nodes[mode].port, offering(files) if encrypted else None
    if mode == 'off':
        with open_socket(port, tls=tls) as sock, contextlib.suppress(ConnectionError):
            sock.sendall(PREFACE + frame(Frame.SETTINGS))
            assert sock.recv(10) in (b'HTTP/1.1 4', b'HTTP/1.1 5', b'')
    else:
        with Connection(port, tls=tls) as connection:
            expect(connection.request('GET', '/v1/znodes/'), 200)


def test_the_preface_may_arrive_in_pieces(nodes):
    with Wire(nodes['allow'].port) as wire:
        wire.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in PREFACE + frame(Frame.SETTINGS):
            wire.send(bytes([byte]))
            time.sleep(0.002)
        assert wire.socket.recv(9, socket.MSG_WAITALL)[3] == Frame.SETTINGS


def test_requests_that_begin_like_the_preface_stay_http1(nodes):
    for method in 'PUT', 'POST', 'PATCH', 'PRI':
        with Wire(nodes['prefer'].port, f'{method} /livez HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n'.encode()) as wire:
            expect(wire.response(), 405, 'method-not-allowed')


@pytest.mark.parametrize('mode', MODES)
def test_an_upgrade_to_h2c_is_ignored(nodes, mode):
    request = b'GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n\r\n'
    with Wire(nodes[mode].port, request) as wire:
        assert 'Upgrade' not in expect(wire.response(interim=True), 200).headers


def test_the_variable_sets_the_option(start, with_tls, files):
    assert served(start(*with_tls, environ={'CURLEW_HTTP2': 'prefer'}).port, offering(files, *BOTH)) == 'h2'


def test_another_value_stops_the_start(tmp_path):
    ended = run('--data-dir', tmp_path / 'data', '--http2', 'on')
    assert ended.returncode == 64 and all(word in ended.stderr for word in ('--http2', 'off', 'allow', 'prefer'))


def test_tls_1_2_without_an_aead_cipher_serves_only_http1(nodes, files):
    """RFC 9113, section 9.2.2."""
    def weak(*offered):
        tls = offering(files, *offered)
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
        tls.set_ciphers('ECDHE-ECDSA-AES128-SHA')
        return tls

    assert served(nodes['allow'].port, weak(*BOTH)) == 'http/1.1'
    for offered in ('h2',), ():
        with Connection(nodes['allow'].port, tls=weak(*offered)) as connection:
            assert connection.begin('GET', '/livez').end() == 'closed' and connection.goaway == (0, Code.INADEQUATE_SECURITY)


@pytest.mark.parametrize('cbc', ['ECDHE-ECDSA-AES128-SHA', 'ECDHE-ECDSA-AES256-SHA'])
def test_the_node_prefers_an_aead_cipher_with_tls_1_2(nodes, files, cbc):
    tls = offering(files, *BOTH)
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.set_ciphers(f'{cbc}:ECDHE-ECDSA-AES128-GCM-SHA256')
    assert served(nodes['prefer'].port, tls) == 'h2'


def test_with_tls_1_3_the_node_takes_the_group_that_the_client_has_guessed(nodes, files):
    """A node that insisted on its own order would ask for a second ClientHello."""
    tls, messages = offering(files, *BOTH), []
    tls._msg_callback = lambda _connection, _direction, _version, _content, kind, _data: messages.append(kind)
    assert served(nodes['prefer'].port, tls) == 'h2'
    assert messages.count(ssl._TLSMessageType.CLIENT_HELLO) == 1


def test_other_machines_need_tls_except_for_probes(start, with_tls, files):
    """The scheme that a request claims does not count."""
    address, tls = own_address(), offering(files, 'h2')
    tls.check_hostname = False
    node = start(*with_tls, '--access', 'open', listen='0.0.0.0:0')
    with Connection(node.port, address) as clear, Connection(node.port, address, tls) as secure:
        expect(clear.request('GET', '/livez'), 200)
        for scheme in 'http', 'https':
            expect(clear.request('PUT', '/v1/znodes/a', b'blue', {':scheme': scheme}), 403, 'tls-required')
        expect(secure.request('PUT', '/v1/znodes/a', b'blue'), 201)


def curl(node, files, url, *options):
    return ['curl', '-sN', '--max-time', str(patience(20)), '--cacert', files / 'authority.pem', *options, f'https://127.0.0.1:{node.port}{url}']


@pytest.mark.parametrize('mode', MODES)
def test_curl_prints_http2_only_with_prefer(nodes, files, mode):
    status, *lines = subprocess.run(curl(nodes[mode], files, '/v1/znodes/', '-i'), capture_output=True, text=True, check=True).stdout.splitlines()
    names = {line.partition(':')[0] for line in lines}
    if mode == 'prefer':
        assert status.strip() == 'HTTP/2 200' and names >= {'x-zxid', 'etag', 'content-type'}
    else:
        assert status == 'HTTP/1.1 200 OK' and names >= {'X-Zxid', 'ETag', 'Content-Type'}


@pytest.mark.parametrize('mode, statuses', [('default', {18}), ('prefer', {18, 92})])
def test_curl_fails_when_the_node_cuts_its_lock(start, with_tls, files, mode, statuses):
    node = start(*with_tls, *MODES[mode])
    with subprocess.Popen(curl(node, files, '/v1/locks/job', '-d', 'me'), stdout=subprocess.PIPE) as holder:
        assert int(holder.stdout.readline())
        assert node.terminate() == 0
        assert holder.wait() in statuses


def test_a_killed_curl_frees_its_lock_with_prefer(nodes, files):
    node = nodes['prefer']
    with subprocess.Popen(curl(node, files, '/v1/locks/job?timeout=1h', '-d', 'me'), stdout=subprocess.PIPE) as holder:
        token = int(holder.stdout.readline())
        with LockEntry(node.port, '/v1/locks/job') as waiter:
            assert waiter.waits(0)
            holder.kill()
            assert waiter.token() > token
