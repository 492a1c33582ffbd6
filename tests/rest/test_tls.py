# SPDX-License-Identifier: Apache-2.0
"""Clients that use TLS, on the same port as unencrypted clients."""
import concurrent.futures
import contextlib
import json
import os
import shutil
import socket
import ssl
import subprocess
import threading
import time

import pytest

from harness.certificates import make_authority, make_certificate, make_client
from harness.client import Client, Wire, expect
from harness.closed import Closed
from harness.exposition import POLLS, families, gauge, value
from harness.loopback import own_address
from harness.node import Daemon
from harness.pace import patience
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until

HOST = '127.0.0.1'
HANDSHAKE_S = 2
LARGE = bytes(range(256)) * 3900  # nearly a megabyte
GET = 'GET {} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n'


@pytest.fixture(scope='module')
def files(module_path):
    directory = module_path / 'certificates'
    make_authority(directory)
    make_certificate(directory, HOST)
    return directory


def options(files, name='node'):
    return '--tls-certificate', files / f'{name}.pem', '--tls-key', files / f'{name}.key'


@pytest.fixture(scope='module')
def daemon(module_path, files):
    server = Daemon(module_path / 'data', *options(files), '--request-timeout', f'{HANDSHAKE_S}s').start()
    yield server
    server.stop()


@pytest.fixture(scope='module')
def tls(files):
    context = ssl.create_default_context(cafile=files / 'authority.pem')
    context.set_alpn_protocols(['h2', 'http/1.1'])
    return context


@pytest.fixture
def secure(daemon, tls):
    """A client that speaks TLS."""
    client = Client(daemon.port, tls=tls)
    yield client
    client.close()


def connect(port, tls, receive_buffer=None):
    plain = socket.socket()
    if receive_buffer:
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
    plain.settimeout(patience(20))
    plain.connect((HOST, port))
    return tls.wrap_socket(plain, server_hostname=HOST)


def read_all(connection):
    pieces = []
    while pieces[-1:] != [b'']:
        pieces.append(connection.recv(65536))
    return b''.join(pieces)


def test_the_cluster_names_the_url_that_clients_should_use(secure):
    member, = expect(secure.request('GET', '/v1/cluster'), 200).json['members']
    assert member['client'] == f'https://{HOST}:{secure.port}'


# ---- Protocols -----------------------------------------------------------------------------------

@pytest.mark.parametrize('version', [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_both_tls_versions_and_plain_http_share_the_port(daemon, files, api, top, version):
    context = ssl.create_default_context(cafile=files / 'authority.pem')
    context.set_alpn_protocols(['h2', 'http/1.1'])
    context.minimum_version = context.maximum_version = version
    with connect(daemon.port, context) as connection:
        assert connection.selected_alpn_protocol() == 'http/1.1'
        assert connection.version() == version.name.replace('_', '.')
    client = Client(daemon.port, tls=context)
    expect(client.put(f'{top}/a', 'blue'), 201)
    assert api.data(f'{top}/a') == client.data(f'{top}/a') == b'blue'
    client.close()


@pytest.mark.parametrize('offered, chosen', [(['http/1.0'], 'http/1.0'), (['http/1.0', 'http/1.1'], 'http/1.1')])
def test_a_client_may_ask_for_http_1_0(daemon, files, offered, chosen):
    context = ssl.create_default_context(cafile=files / 'authority.pem')
    context.set_alpn_protocols(offered)
    with connect(daemon.port, context) as connection:
        assert connection.selected_alpn_protocol() == chosen
        connection.sendall(b'GET /livez HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n')
        assert read_all(connection).split()[1] == b'200'


def test_other_machines_need_tls_except_for_probes(files, start):
    """The certificate is for another address, which does not matter here."""
    address = own_address()
    node = start(*options(files), '--access', 'open', listen='0.0.0.0:0')
    unchecked = ssl.create_default_context(cafile=files / 'authority.pem')
    unchecked.check_hostname = False
    clear, secure = Client(node.port, host=address), Client(node.port, host=address, tls=unchecked)
    for url in '/livez', '/readyz?verbose':
        expect(clear.request('GET', url), 200)
    for url in '/', '/metrics', '/v1/cluster', '/v1/znodes', '/openapi.yaml', '/curlew.js', '/livez/x':
        assert 'https://' in expect(clear.request('GET', url), 403, 'tls-required').json['detail']
    expect(clear.put('/a', 'blue'), 403, 'tls-required')
    expect(secure.put('/a', 'blue'), 201)
    assert Client(node.port).data('/a') == b'blue'  # loopback clients need no TLS


def test_a_client_that_rejects_the_certificate_is_logged(daemon):
    """The connection stays open, because otherwise the node may notice its end before it reads the alert."""
    plain = socket.create_connection((HOST, daemon.port), patience(20))
    with ssl.create_default_context().wrap_socket(plain, server_hostname=HOST, do_handshake_on_connect=False) as client:
        with pytest.raises(ssl.SSLCertVerificationError):
            client.do_handshake()
        daemon.wait_line('a client failed to connect with TLS.*it does not accept the certificate')


@pytest.mark.filterwarnings('ignore::DeprecationWarning')
def test_older_versions_and_other_protocols_are_refused(daemon, files):
    old = ssl.create_default_context(cafile=files / 'authority.pem')
    old.set_ciphers('ALL:@SECLEVEL=0')
    old.minimum_version = old.maximum_version = ssl.TLSVersion.TLSv1_1
    other = ssl.create_default_context(cafile=files / 'authority.pem')
    other.set_alpn_protocols(['imap'])
    for context, why in (old, '(?i)version'), (other, '(?i)no.application.protocol'):
        with pytest.raises(ssl.SSLError, match=why):
            connect(daemon.port, context)


def test_curl_sends_and_fetches_large_values(daemon, files, top, tmp_path):
    url = f'https://{HOST}:{daemon.port}/v1/znodes{top}/large'
    (tmp_path / 'value').write_bytes(LARGE)
    curl = ['curl', '-sS', '--fail', '--max-time', str(patience(20)), '--cacert', files / 'authority.pem']
    subprocess.run([*curl, '-T', tmp_path / 'value', '-H', 'Expect: 100-continue', '-o', tmp_path / 'reply', url],
                   check=True)
    # Fetch it twice on one connection.
    subprocess.run([*curl, f'{url}?raw', '-o', tmp_path / 'one', f'{url}?raw', '-o', tmp_path / 'two'], check=True)
    assert (tmp_path / 'one').read_bytes() == (tmp_path / 'two').read_bytes() == LARGE


def test_a_value_in_chunks_arrives_whole(secure, top):
    expect(secure.put(f'{top}/a'), 201)
    pieces = iter([LARGE[at:at + 7001] for at in range(0, len(LARGE), 7001)])
    expect(secure.request('PUT', f'/v1/znodes{top}/a', pieces), 200)
    assert secure.data(f'{top}/a') == LARGE


def test_a_slow_reader_gets_everything_and_delays_no_other_client(daemon, tls, secure, top):
    expect(secure.put(f'{top}/a', LARGE), 201)
    with connect(daemon.port, tls, receive_buffer=4096) as slow:
        slow.sendall(GET.format(f'/v1/znodes{top}/a?raw').encode())
        assert slow.recv(1) == b'H'
        for _ in range(20):
            expect(secure.get(f'{top}/a', view='stat'), 200)
        assert read_all(slow).endswith(b'\r\n\r\n' + LARGE)


def test_a_client_may_half_close_after_its_request(daemon, tls, secure, top):
    expect(secure.put(f'{top}/a', 'blue'), 201)
    with connect(daemon.port, tls) as connection:
        connection.sendall(GET.format(f'/v1/znodes{top}/a?raw').encode())
        socket.socket.shutdown(connection, socket.SHUT_WR)
        assert read_all(connection).endswith(b'blue')


# ---- Certificates of clients -------------------------------------------------------------------

@pytest.fixture(scope='module')
def people(module_path):
    """Creates an authority for clients, and two certificates that it signs: one for a client, one for a web server."""
    directory = module_path / 'people'
    make_authority(directory)
    make_client(directory, 'web', 'CN=web,O=Shop')
    make_client(directory, 'server', 'CN=web,O=Shop', 'tls_www_server')
    return directory


def context_with(files, certificate=None):
    context = ssl.create_default_context(cafile=files / 'authority.pem')
    if certificate is not None:
        context.load_cert_chain(certificate, certificate.with_suffix('.key'))
    return context


def test_clients_may_present_a_certificate_of_their_authority(files, people, start):
    node = start(*options(files), '--tls-authority', people / 'authority.pem')
    for certificate in None, people / 'web.pem':
        client = Client(node.port, tls=context_with(files, certificate))
        expect(client.request('GET', '/livez'), 200)
        client.close()
    for certificate in people / 'server.pem', files / 'node.pem':
        with pytest.raises((ssl.SSLError, ConnectionError)), connect(node.port, context_with(files, certificate)) as connection:
            connection.sendall(GET.format('/livez').encode())
            read_all(connection)
    assert node.wait_line('a client failed to connect with TLS.*does not match the intended purpose')


def test_the_subject_of_a_certificate_names_the_user(files, people, start):
    """The whole subject must match. A client with the same CN but another organization is unauthenticated."""
    make_client(people, 'other', 'CN=web,O=Other')
    node = start(*options(files), '--tls-authority', people / 'authority.pem', '--access', 'closed')
    node_of = Closed(node)
    web, other, stranger = (Client(node.port, tls=context_with(files, certificate))
                            for certificate in (people / 'web.pem', people / 'other.pem', None))
    for client in web, other, stranger:
        expect(client.put('/web'), 401, 'unauthenticated')

    body = {'grants': {'/web': 'write'}, 'certificate': 'CN=web,O=Shop'}
    assert expect(node_of.root.request('PUT', '/v1/users/web', json.dumps(body).encode()), 201).json['certificate'] == 'CN=web,O=Shop'
    expect(web.put('/web'), 201)
    expect(web.put('/other'), 403, 'no-auth')
    told = expect(web.request('GET', '/v1/whoami?path=/web'), 200).json
    assert (told['user'], told['may'], told['token']) == ('web', 'write', None)
    for client in other, stranger:
        expect(client.put('/web'), 401, 'unauthenticated')
    expect(web.get('/', headers={'Authorization': 'Bearer wrong'}), 401, 'unauthenticated')

    expect(node_of.root.request('PUT', '/v1/users/web', json.dumps({'grants': {'/web': 'write'}}).encode()), 200)
    expect(web.put('/web'), 401, 'unauthenticated')  # over the same connection


def test_a_page_of_another_site_cannot_use_the_certificate(files, people, start):
    """Browsers present it for requests of any page, and on the same connections that the node's own pages use."""
    node = start(*options(files), '--tls-authority', people / 'authority.pem', '--access', 'closed')
    body = json.dumps({'grants': {'/': 'read'}, 'certificate': 'CN=web,O=Shop'}).encode()
    expect(Closed(node).root.request('PUT', '/v1/users/web', body), 201)
    browser = Client(node.port, tls=context_with(files, people / 'web.pem'))
    for site, status in (('same-origin', 200), ('cross-site', 403), ('none', 200)):
        assert browser.get('/', {'Sec-Fetch-Site': site}).status == status
    expect(browser.request('GET', '/console/', headers={'Sec-Fetch-Site': 'cross-site'}), 200)


def test_tls_sessions_are_resumed_only_without_a_client_authority(daemon, files, people, start):
    """A session ticket could replace a client certificate that has since expired."""
    with_authority = start(*options(files), '--tls-authority', people / 'authority.pem')
    for node, shortened in ((daemon, True), (with_authority, False)):
        context, session = context_with(files), None
        for _ in range(2):
            plain = socket.create_connection((HOST, node.port), timeout=patience(20))
            with context.wrap_socket(plain, server_hostname=HOST, session=session) as connection:
                connection.sendall(GET.format('/livez').encode())
                assert read_all(connection).startswith(b'HTTP/1.1 200 ')
                session, reused = connection.session, connection.session_reused
        assert reused == shortened


def test_the_peer_authority_is_refused_as_the_client_authority(tmp_path, files, people):
    """Otherwise every client could impersonate a node."""
    node = Daemon(tmp_path / 'data', *options(files), '--tls-authority', files / 'authority.pem', '--peer-certificate',
                  files / 'node.pem', '--peer-key', files / 'node.key', '--peer-authority', files / 'authority.pem')
    node.spawn()
    assert node.finish() == 78
    assert 'could pass for a node: create a separate authority for clients' in node.log()


# ---- Polls and streams ---------------------------------------------------------------------------

def test_polls_and_streams_report_changes(daemon, tls, api, secure, top):
    expect(api.put(f'{top}/a', 'one'), 201)
    with Stream(daemon.port, f'{top}/a', tls=tls) as stream, concurrent.futures.ThreadPoolExecutor() as pool:
        stream.until_bookmark()
        poll = pool.submit(secure.get, f'{top}/a', wait='5m', since=api.get(f'{top}/a', view='stat').zxid)
        wait_until(lambda: gauge(daemon.port, **POLLS) > 0, what='the poll')
        written = expect(api.put(f'{top}/a', 'two'), 200)
        assert expect(poll.result(), 200).zxid == stream.change().zxid == written.zxid


@pytest.mark.parametrize('leave', ['close', 'reset', 'goodbye'])
def test_a_bound_session_ends_with_its_connection(daemon, tls, api, leave):
    """A client that only closes TLS, and waits for the node to do the same, must not keep its
    locks."""
    session = Session(api, 3600000)
    stream = Stream(daemon.port, url=f'{session.url}/stream', schema='SessionEvent', headers=session.headers, tls=tls)
    assert stream.next().kind == 'bound'
    if leave == 'reset':
        stream.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b'\1\0\0\0\0\0\0\0')
    if leave == 'goodbye':  # sends close_notify and waits for the node's
        with contextlib.suppress(ssl.SSLError):
            stream.socket.unwrap()
    else:
        stream.close()
        stream.socket.close()
    wait_until(lambda: session.show().status == 410, 5, 'the end of the session')


def test_an_aborted_backup_does_not_count_as_a_success(files, tls, start):
    """With TLS no write fails when the client leaves, so the node has to check the client's own
    socket."""
    daemon = start(*options(files))
    client = Client(daemon.port)
    for number in range(20):
        expect(client.put(f'/{number}', LARGE), 201)
    client.close()
    with connect(daemon.port, tls, receive_buffer=4096) as reader:
        reader.sendall(GET.format('/v1/snapshot').encode())
        assert reader.recv(12) == b'HTTP/1.1 200'
    wait_until(lambda: gauge(daemon.port, 'curlew_connections') == 1, what='the end of the connection')
    assert gauge(daemon.port, 'curlew_backup_last_success_seconds') == 0


# ---- Slow and silent clients ---------------------------------------------------------------------

def test_silent_handshakes_time_out_and_delay_no_other_client(daemon, api, secure, top):
    silent = [Wire(daemon.port, b'\x16\x03\x01\x02\x00\x01') for _ in range(200)]
    began = time.monotonic()
    for number in range(50):
        expect(api.put(f'{top}/{number}'), 201)
        expect(secure.get(f'{top}/{number}'), 200)
    assert all(not wire._more() for wire in silent)
    assert time.monotonic() - began >= HANDSHAKE_S * 0.9
    for wire in silent:
        wire.socket.close()


@pytest.mark.deep
def test_handshakes_count_as_connections_until_they_end(files, start):
    daemon = start(*options(files), '--max-connections', 11, '--request-timeout', '4s')
    first = Client(daemon.port)  # stays open, because a closed connection frees its slot at an unknown time
    wait_until(lambda: value(families(first.request('GET', '/metrics').body.decode()), 'curlew_connections') == 1)
    silent = [Wire(daemon.port, b'\x16\x03\x01\x02\x00\x01') for _ in range(10)]

    def status():
        client = Client(daemon.port, check=False)
        reply = client.request('GET', '/readyz')
        client.close()
        return reply.status

    assert status() == 503
    wait_until(lambda: status() == 200, what='room')
    first.close()
    for wire in silent:
        wire.socket.close()


def test_a_client_that_starts_late_is_still_served(daemon, tls):
    plain = socket.create_connection((HOST, daemon.port), timeout=patience(20))
    clear = Wire(daemon.port)
    time.sleep(0.6)  # both connections are silent at first
    with tls.wrap_socket(plain, server_hostname=HOST) as connection:
        connection.sendall(GET.format('/livez').encode())
        assert read_all(connection).startswith(b'HTTP/1.1 200 ')
    clear.send(GET.format('/livez').encode())
    assert clear.response().status == 200
    clear.socket.close()


# ---- Files ---------------------------------------------------------------------------------------

def replace(files, name, source):
    """Replaces the file by a rename, as certificate managers do."""
    shutil.copy(files / source, files / f'{name}.new')
    os.rename(files / f'{name}.new', files / name)


@pytest.mark.deep
def test_certificates_are_replaced_under_load(tmp_path, files, tls, start):
    for name, days in (('old', 3), ('new', 5)):
        make_certificate(files, HOST, name, days)
    for suffix in ('pem', 'key'):
        replace(files, f'used.{suffix}', f'old.{suffix}')
    daemon = start(*options(files, 'used'))
    daemon.expected_errors = True
    ended, served = threading.Event(), []

    def load():
        while not ended.is_set():
            client = Client(daemon.port, tls=tls)
            served.append(expect(client.request('GET', '/livez'), 200))
            client.close()

    def serial():
        with connect(daemon.port, tls) as connection:
            return connection.getpeercert()['serialNumber']

    client = Client(daemon.port)
    before, end = serial(), gauge(daemon.port, 'curlew_tls_certificate_end_seconds')
    assert abs(end - time.time() - 3 * 86400) < 3600
    with concurrent.futures.ThreadPoolExecutor() as pool:
        loads = [pool.submit(load) for _ in range(3)]
        try:
            for suffix in ('pem', 'key'):  # in between, certificate and key do not match
                replace(files, f'used.{suffix}', f'new.{suffix}')
            wait_until(lambda: serial() != before, what='the new certificate')
            wait_until(lambda: gauge(daemon.port, 'curlew_tls_certificate_end_seconds') > end, what='its end')
            after = serial()
            replace(files, 'used.pem', 'node.cfg')
            assert daemon.wait_line('new TLS files cannot be used; the earlier ones stay')
            assert serial() == after
        finally:
            ended.set()
        for each in loads:
            each.result()
    assert len(served) > 3
    client.close()


@pytest.mark.parametrize('given, status, said', [
    (('--tls-certificate', 'missing.pem'), 64, '--tls-key'),
    (('--tls-certificate', 'missing.pem', '--tls-key', 'missing.key'), 78, 'missing.pem'),
])
def test_unusable_tls_files_stop_the_start(tmp_path, given, status, said):
    daemon = Daemon(tmp_path / 'data', *given)
    daemon.spawn()
    assert daemon.finish() == status
    assert said in daemon.log()


def test_a_stopping_node_finishes_its_replies(tmp_path, files, tls, start):
    daemon = start(*options(files))
    client = Client(daemon.port, tls=tls)
    expect(client.put('/a', LARGE), 201)
    with connect(daemon.port, tls, receive_buffer=4096) as slow, connect(daemon.port, tls) as idle:
        slow.sendall(GET.format('/v1/znodes/a?raw').encode())
        assert slow.recv(1) == b'H'
        with concurrent.futures.ThreadPoolExecutor() as pool:
            stopped = pool.submit(daemon.terminate)
            assert read_all(slow).endswith(LARGE)
            assert read_all(idle) == b''
            assert stopped.result() == 0
    client.close()
