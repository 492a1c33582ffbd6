# SPDX-License-Identifier: Apache-2.0
"""--tls-listen and --tls-client-auth for both protocols, and what the log says about the clients that the node turns away."""
import contextlib
import json
import re
import signal
import socket
import ssl
import subprocess

import pytest

from harness.certificates import make_authority, make_client, make_node_options, offering, sign
from harness.client import Client, expect
from harness.closed import Closed
from harness.exposition import families, value
from harness.needs import needs
from harness.netns import Namespace
from harness.node import binary, environment
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper.raw import CREATE, Raw, ask, create

pytestmark = needs('certtool')
SECOND = '--tls-listen', '127.0.0.1:0'
VERSIONS = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


class Files:
    def __init__(self, directory):
        self.directory = directory / 'own'
        self.node = make_node_options(self.directory)
        self.authority = *self.node, '--tls-authority', self.directory / 'authority.pem'
        make_client(self.directory, 'web', 'CN=web')

    def client(self, name=None, version=ssl.TLSVersion.TLSv1_3):
        context = offering(self.directory)
        context.maximum_version, context.check_hostname = version, False
        if name:
            context.load_cert_chain(self.directory / f'{name}.pem', self.directory / f'{name}.key')
        return context


@pytest.fixture(scope='module')
def files(module_path):
    return Files(module_path)


def tls_port(node):
    return int(node.wait_line(r'msg="the port for TLS is open" address=\S+:(\d+)$')[1])


def secure(port, context, **more):
    client = Raw(port, **more)
    client.socket = context.wrap_socket(client.socket)
    return client


def warnings(node):
    """Stops the node, and returns its warnings about clients."""
    node.stop()
    return re.findall('level=warning msg=("a client.*)', node.log())


def assert_turned_away(port, context=None, **more):
    with pytest.raises((ConnectionError, ssl.SSLError)):
        (secure(port, context, **more) if context else Raw(port, **more)).hello()


# ---- The second port -----------------------------------------------------------------------------

def test_both_ports_serve_both_protocols_with_tls(files, start):
    node = start(*files.node, *SECOND)
    assert tls_port(node) != node.port and len(re.findall('msg="listening"', node.log())) == 1
    for port in node.port, tls_port(node):
        client = secure(port, files.client())
        assert client.hello() and client.ask(CREATE, create(f'/{port}', b'blue')).error == 0
        client.close()
        assert Client(port, tls=files.client()).data(f'/{port}') == b'blue'
    assert warnings(node) == []


def test_the_second_port_refuses_plain_clients(files, start):
    node = start(*files.node, *SECOND)
    port = tls_port(node)
    for url in '/v1/znodes/', '/v1/watch/', '/livez':
        refusal = expect(Client(port, check=False).request('GET', url), 403, 'tls-required')
        assert '--tls-listen' in refusal.json['detail'] and 'Retry-After' not in refusal.headers
    assert b'--tls-listen' in ask_bytes(port, b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    assert ask_bytes(port, b'') == ask_bytes(port, b'ru') == b''
    assert_turned_away(port, source='127.0.0.7')
    assert ask(port, b'ruok') == ''
    metrics = families(Client(node.port).request('GET', '/metrics').body.decode())
    assert value(metrics, 'curlew_connections_refused_total') == 0
    [line] = warnings(node)
    assert re.search('client=127.0.0.7 .*--tls-listen.*action=.*--listen', line)


def ask_bytes(port, data):
    """Sends all its data, and reads until the node closes."""
    with socket.create_connection(('127.0.0.1', port), patience(10)) as connection:
        connection.sendall(data)
        connection.shutdown(socket.SHUT_WR)
        return connection.makefile('rb').read()


@needs('network namespaces')
def test_both_ports_serve_an_address_that_is_not_loopback(files, start):
    with contextlib.closing(Namespace()) as space, space.entered():
        space.ip(['addr add 10.78.0.1/32 dev lo'])
        node = start(*files.node, '--tls-listen', '*:2281', '--access', 'open', listen='*:2181')
        for port in 2181, 2281:
            assert secure(port, files.client(), host='10.78.0.1').hello()
            expect(Client(port, '10.78.0.1', tls=files.client()).put(f'/{port}'), 201)
            expect(Client(port, '10.78.0.1').put('/plain'), 403, 'tls-required')
            assert_turned_away(port, host='10.78.0.1')
        node.stop()


@needs('network namespaces')
@pytest.mark.parametrize('more', [(), ('--published', '127.0.0.1:2181')], ids=['alone', 'published'])
def test_a_second_port_for_other_machines_closes_the_node(files, start, more):
    with contextlib.closing(Namespace()) as space, space.entered():
        node = start(*files.node, '--tls-listen', '*:2281', *more)
        assert node.wait_line('the node is closed.*because=--tls-listen')
        expect(Client(2281, tls=files.client()).put('/a'), 401)


def test_a_login_user_closes_the_node_unless_access_is_given(start):
    node = start('--zookeeper-login-user', 'apps')
    assert node.wait_line('the node is closed.*because=--zookeeper-login-user')
    expect(Client(node.port).put('/a'), 401)
    assert start('--zookeeper-login-user', 'apps', '--access', 'open').wait_line('the node is open.*because=--access')


def failed_start(directory, *options):
    return subprocess.run([binary(), '--data-dir', directory, *options], env=environment(), capture_output=True, text=True, timeout=patience(20))


def test_a_taken_second_port_stops_the_start(files, tmp_path):
    with socket.create_server(('127.0.0.1', 0)) as other:
        address = f'127.0.0.1:{other.getsockname()[1]}'
        done = failed_start(tmp_path / 'data', *files.node, '--listen', '127.0.0.1:0', '--tls-listen', address)
        assert done.returncode == 78 and f'{address}: another process has this port' in done.stderr
        assert not (tmp_path / 'data').exists()


def test_the_two_ports_must_differ(files, tmp_path):
    with socket.create_server(('127.0.0.1', 0)) as own:
        port = own.getsockname()[1]
        done = failed_start(tmp_path / 'data', *files.node, '--listen', f'127.0.0.1:{port}', '--tls-listen', f'localhost:{port}')
    assert done.returncode == 64 and 'same port' in done.stderr


def test_the_second_port_has_its_own_descriptors(files, start):
    few = 'sh', '-c', 'ulimit -n 400; exec "$@"', 'sh'
    one, two = (int(start(*files.node, *more, prefix=few).wait_line(r'too few file descriptors.* needed=(\d+)')[1]) for more in ((), SECOND))
    assert two > one


@needs('mount namespace')
def test_the_name_of_the_second_port_is_an_allowed_host(files, start, tmp_path):
    (tmp_path / 'hosts').write_text('127.0.0.1 secure.example\n')
    named = 'unshare', '--mount', 'sh', '-c', f'mount --bind {tmp_path}/hosts /etc/hosts && exec "$@"', 'sh'
    node = start(*files.node, '--tls-listen', 'secure.example:0', '--access', 'open', prefix=named)
    api = Client(tls_port(node), tls=files.client())
    assert [api.get('/', headers={'Host': host}).status == 200 for host in ('secure.example', 'other.example')] == [True, False]


def test_a_stopping_node_serves_those_that_have_connected_to_the_second_port(files, start):
    node = start(*files.node, *SECOND)
    port, context = tls_port(node), files.client()
    node.process.send_signal(signal.SIGSTOP)
    try:
        client = context.wrap_socket(socket.create_connection(('127.0.0.1', port)), do_handshake_on_connect=False)
        client.setblocking(False)
        with contextlib.suppress(ssl.SSLWantReadError):
            client.do_handshake()
        node.send(signal.SIGTERM)
    finally:
        node.process.send_signal(signal.SIGCONT)
    client.settimeout(patience(10))
    client.do_handshake()
    client.close()
    assert node.finish() == 0


# ---- Limits --------------------------------------------------------------------------------------

@pytest.mark.parametrize('uses_tls', [False, True], ids=['plain', 'tls'])
@pytest.mark.parametrize('total, each, option', [(3, 50, '--max-connections,'), (50, 3, '--max-connections-per-address')], ids=['total', 'address'])
def test_the_ports_share_the_limits_and_the_log_names_the_option(files, start, total, each, option, uses_tls):
    """HTTP clients read the reason in their reply, and a probe needs none. So the one line is about a ZooKeeper client."""
    node = start(*files.node, *SECOND, '--max-connections', total, '--max-connections-per-address', each)
    port, api = tls_port(node), Client(node.port, source='127.0.0.7')
    wait_until(lambda: value(families(api.request('GET', '/metrics').body.decode()), 'curlew_connections') == 1)
    held = [secure(at, files.client(), source='127.0.0.7') for at in (node.port, port)]
    assert all(client.hello() for client in held)
    for _ in range(3):
        assert_turned_away(*((port, files.client()) if uses_tls else (node.port,)), source='127.0.0.7')
    for client in api, *held:
        client.close()
    [line] = [line for line in warnings(node) if 'client=127.0.0.7 ' in line]
    assert f'action="raise {option}' in line


def test_probes_and_http_clients_above_a_limit_are_not_logged(start):
    """The node is stopped while they connect, so that it sees each of them complete."""
    node = start('--max-connections', 1, '--max-connections-per-address', 50)
    api = Client(node.port)
    wait_until(lambda: api.request('GET', '/metrics').status == 200)
    node.process.send_signal(signal.SIGSTOP)
    try:
        socket.create_connection(('127.0.0.1', node.port), source_address=('127.0.0.7', 0)).close()
        late = socket.create_connection(('127.0.0.1', node.port), patience(10), ('127.0.0.7', 0))
        late.sendall(b'GET /v1/znodes/ HTTP/1.1\r\nHost: localhost\r\n\r\n')
    finally:
        node.process.send_signal(signal.SIGCONT)
    assert late.recv(12) == b'HTTP/1.1 503'
    api.close()
    assert not [line for line in warnings(node) if '127.0.0.7' in line]


# ---- Certificates --------------------------------------------------------------------------------

def test_with_need_every_handshake_needs_a_certificate(files, start):
    node = start(*files.authority, *SECOND, '--tls-client-auth', 'need')
    for port in node.port, tls_port(node):
        for version, alert in zip(VERSIONS, ('handshake failure', 'certificate required')):
            with pytest.raises(ssl.SSLError, match=alert):
                Client(port, tls=files.client(None, version)).put('/a', 'blue')
            assert_turned_away(port, files.client(None, version))
            expect(Client(port, tls=files.client('web', version)).request('GET', '/readyz'), 200)
            wait_until(lambda: has_session(port, files.client('web', version)))
    health = subprocess.run([binary(), 'health', '--listen', f'127.0.0.1:{node.port}'], env=environment(), capture_output=True, timeout=patience(20))
    assert health.stdout == b'ready\n'
    [line] = warnings(node)
    assert re.search('client=127.0.0.1 .*action=.*--tls-client-auth want', line)


def has_session(port, context):
    """A new node with --tls-client-auth gives none before it has chosen its format."""
    with contextlib.suppress(ConnectionError):
        return secure(port, context).hello()


def test_with_want_each_kind_of_wrong_certificate_is_logged_once(files, start):
    make_authority(files.directory / 'foreign')
    make_client(files.directory / 'foreign', 'web', 'CN=web', 'tls_www_client')
    make_client(files.directory, 'server', 'CN=web', 'tls_www_server')
    make_client(files.directory, 'old', 'CN=web', 'activation_date = "2020-01-01 00:00:00"\nexpiration_date = "2020-01-02 00:00:00"')
    make_client(files.directory, 'long', ','.join(['OU=' + '=' * 60] * 5))  # Java escapes each of them
    node = start(*files.authority, '--tls-client-auth', 'want')
    for _ in range(2):
        for name in 'foreign/web', 'old', 'server':
            assert_turned_away(node.port, files.client(name))
        for name in None, 'long':
            expect(Client(node.port, tls=files.client(name)).request('GET', '/readyz'), 200)
    lines = warnings(node)
    assert len(lines) == 4, lines
    for line, pattern in zip(lines, ('add its authority', 'expired.*renew', 'purpose.*tls_www_client', '500 bytes.*--tls-client-auth')):
        assert re.search(f'=127.0.0.1 .*{pattern}', line)


@pytest.mark.parametrize('name', ['dn = "EMAIL=web@shop.example,surName=Müller,CN=web"', 'cn = " a+b,c=d"'])
def test_a_user_has_the_subject_that_certtool_prints(files, start, name):
    (files.directory / 'odd.cfg').write_text(f'{name}\ntls_www_client\nsigning_key\n', encoding='utf-8')
    sign(files.directory, 'odd')
    printed = subprocess.run(['certtool', '-i', '--infile', files.directory / 'odd.pem'], capture_output=True, encoding='utf-8', check=True).stdout
    node = start(*files.authority, '--access', 'closed')
    user = {'grants': {'/': 'read'}, 'certificate': re.search('\tSubject: (.*)', printed)[1]}
    expect(Closed(node).root.request('PUT', '/v1/users/odd', json.dumps(user).encode()), 201)
    told = expect(Client(node.port, tls=files.client('odd')).request('GET', '/v1/whoami'), 200).json
    assert (told['user'], told['certificate']) == ('odd', user['certificate'])


def test_tls_at_a_node_without_a_certificate_is_logged(files, start):
    node = start('--request-timeout', '200ms')
    for _ in range(2):
        assert_turned_away(node.port, files.client())
    [line] = warnings(node)
    assert re.search('client=127.0.0.1 .*action=.*--tls-certificate', line)
