# SPDX-License-Identifier: Apache-2.0
"""Slow names, dead connections and forward proxies cost `curlew` no request and no lock."""
import contextlib
import gzip
import pathlib
import re
import signal
import socket
import ssl
import threading
import time

import pytest

from harness.certificates import make_authority, sign
from harness.command import Curlew
from harness.faults import names as name_servers
from harness.node import Daemon
from harness.pace import leisure, patience
from harness.wait import wait_until
from .relay import Relay
from .terminal import at_terminal

NAMES = ['a.test', 'b.test', 'c.test']
NO_PROXIES = dict.fromkeys(['http_proxy', 'https_proxy', 'HTTPS_PROXY', 'all_proxy', 'ALL_PROXY', 'no_proxy', 'NO_PROXY'], '')
OVER_LOOKUP_S = 0.3  # longer than one attempt waits for a lookup


@pytest.fixture(scope='module')
def daemon(module_path):
    node = Daemon(module_path / 'data', *(f'--allowed-host={name}' for name in NAMES)).start()
    yield node
    node.stop()


@pytest.fixture(scope='module')
def preloaded(module_path):
    return name_servers.build(module_path)


@pytest.fixture
def names(preloaded, tmp_path):
    made = name_servers.Names(preloaded, tmp_path / 'names')
    for name in NAMES:
        made.set(name, '127.0.0.1')
    return made


@pytest.fixture
def ending():
    """An ExitStack that lasts as long as the test."""
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def client(names, tmp_path, ending):
    """Returns the command for these URLs. Its processes end with the test."""
    class Client(Curlew):
        def start(self, *words, **more):
            process = ending.enter_context(super().start(*words, **more))
            ending.callback(process.kill)
            return process

    def make(*urls, **environ):
        made = Client(*urls, home=tmp_path)
        made.environ.update({**NO_PROXIES, **names.environ, **environ})
        return made
    return make


class Firewall(Relay):
    """A relay that can lose its state: the open connections stay open, but carry nothing."""

    def __init__(self, port):
        super().__init__(port)
        self.forgotten = []
        self.own_port = self.listener.getsockname()[1]

    def _pass(self, source, sink, kept=None):
        with contextlib.suppress(OSError):
            while (piece := source.recv(65536)) and source not in self.forgotten:
                if kept is not None:
                    kept += piece
                sink.sendall(piece)
            if source not in self.forgotten:
                sink.shutdown(socket.SHUT_RDWR)

    def forget(self):
        self.forgotten = list(self.sockets)

    def count(self, begin):
        return sum(sent.count(begin) for sent in self.requests)


@pytest.fixture
def walls(daemon, ending):
    return [ending.enter_context(contextlib.closing(Firewall(daemon.port))) for _ in NAMES]


def urls_of(walls):
    return [f'{name}:{wall.own_port}' for name, wall in zip(NAMES, walls)]


class Canned:
    """A server that gives one reply to every request. It keeps the requests, and the protocols that TLS has chosen."""

    def __init__(self, ending, reply, tls=None, host='127.0.0.1'):
        self.reply, self.tls, self.requests, self.protocols = reply, tls, [], []
        self.listener = ending.enter_context(socket.create_server((host, 0), family=socket.AF_INET6 if ':' in host else socket.AF_INET))
        ending.callback(self.listener.shutdown, socket.SHUT_RDWR)
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                if self.tls:
                    connection = self.tls.wrap_socket(connection, server_side=True)
                    self.protocols.append(connection.selected_alpn_protocol())
                with connection:
                    self.requests.append(connection.recv(65536))
                    connection.sendall(self.reply)


@pytest.fixture
def answer(daemon, curlew, top):
    """Returns the node's own reply to a read of `top`, whose value is x."""
    curlew('put', top, 'x')
    with contextlib.closing(Relay(daemon.port)) as relay:
        Curlew(relay.url, home=curlew.environ['HOME'])('get', top)
    with socket.create_connection(('127.0.0.1', daemon.port)) as connection:
        connection.sendall(bytes(relay.requests[-1]).replace(b'\r\n', b'\r\nConnection: close\r\n', 1))
        return connection.makefile('rb').read()


def finish(process):
    out, err = process.communicate(timeout=patience(20))
    assert process.returncode == 0, (out, err)


def hold_lock(curlew, top, timeout_s):
    """Returns a process that holds a lock until its standard input is closed."""
    process = curlew.start('lock', '-t', f'{round(timeout_s * 1000)}ms', top, '--', 'sh', '-c', 'echo; exec cat')
    assert process.stdout.readline() == b'\n'
    return process


def await_proofs(process, walls, number):
    goal = sum(wall.count(b'PUT /v1/locks') for wall in walls) + number
    wait_until(lambda: process.poll() is not None or sum(wall.count(b'PUT /v1/locks') for wall in walls) >= goal)


# ---- Names

@pytest.mark.parametrize('words, slow', [(['ls'], NAMES), (['status'], NAMES), (['status'], NAMES[1:])])
def test_slow_names_are_looked_up_once_and_side_by_side(client, names, daemon, words, slow):
    names.hold(*slow)
    process = client(*(f'{name}:{daemon.port}' for name in NAMES)).start(*words, '--wait', '60s')
    wait_until(lambda: sorted(names.lookups()) == NAMES)
    time.sleep(OVER_LOOKUP_S)
    names.release()
    finish(process)
    assert [names.lookups().count(name) for name in slow] == [1] * len(slow)


def test_a_name_that_hangs_delays_neither_other_nodes_nor_the_exit(client, names, daemon):
    names.hold('a.test', 'c.test')
    assert 'zookeeper' in client(*(f'{name}:{daemon.port}' for name in NAMES))('ls', '--wait', '600s')


def test_a_name_that_hangs_is_reported_after_one_lookup(client, names, daemon):
    names.hold('a.test')
    ended = client(f'a.test:{daemon.port}').run('put', '--wait', '400ms', '/never', 'x')
    assert ended.returncode == 69 and 'a.test (the name servers have not answered' in ended.stderr
    assert names.lookups() in ([], ['a.test'])


def test_a_terminal_waits_for_a_slow_name_but_not_after_its_failure(client, names):
    names.hold('none.test')
    timer = threading.Timer(OVER_LOOKUP_S, names.release)
    timer.start()
    status, shown = at_terminal(client('none.test').environ, 'ls')
    timer.join()
    assert (status, shown) == (69, 'curlew: http://none.test:2181 does not answer: Could not resolve host: none.test\n')


def test_numeric_addresses_and_localhost_need_no_lookup(client, names, daemon):
    client(f'localhost:{daemon.port}', f'127.0.0.1:{daemon.port}', f'[::ffff:127.0.0.1]:{daemon.port}').run('status')
    assert names.lookups() == []


def test_a_lock_changes_its_node_while_all_lookups_hang(client, names, walls, top):
    process = hold_lock(client(*urls_of(walls)), top, leisure(2))
    wait_until(lambda: set(names.lookups()) == set(NAMES))
    names.hold(*NAMES)
    before = len(names.lookups())
    await_proofs(process, walls[:1], 2)  # a failure repeats only a lookup that is some time ago
    walls[0].close()
    await_proofs(process, walls[1:], 2)
    assert names.lookups()[before:].count('a.test') <= 1
    masks = [int(re.search(r'SigBlk:\s*(\w+)', file.read_text())[1], 16) for file in pathlib.Path(f'/proc/{process.pid}/task').glob('*/status')]
    assert any(mask >> (signal.SIGALRM - 1) & 1 for mask in masks), 'the thread of the lookup blocks all signals'
    finish(process)


def test_an_agent_follows_a_node_that_moves_and_keeps_its_address_when_lookups_fail(client, curlew, names, walls, top, tmp_path, ending):
    wall, file = walls[0], tmp_path / 'file'
    ending.enter_context(socket.socket()).bind(('127.0.0.2', wall.own_port))  # refuses connections
    names.set('a.test', '127.0.0.2')
    curlew('put', top, 'old')
    client(*urls_of([wall])).start('watch', top, '--into', file)
    wait_until(lambda: len(names.lookups()) > 1)
    names.set('a.test', '127.0.0.1')
    wait_until(file.exists)
    names.set('a.test')
    before, wall.down = len(names.lookups()), True
    wall.cut()
    wait_until(lambda: len(names.lookups()) > before + 1)
    wall.down = False
    curlew('put', top, 'new')
    wait_until(lambda: file.read_text() == 'new')


def test_a_slow_name_is_no_outage_for_an_agent(client, curlew, names, daemon, top, tmp_path):
    curlew('put', top, '')
    names.hold('a.test')
    process = client(f'a.test:{daemon.port}').start('watch', '--group', top, '--into', tmp_path / 'file', '--wait', '60s')
    wait_until(names.lookups)
    time.sleep(OVER_LOOKUP_S)
    names.release()
    wait_until((tmp_path / 'file').exists)
    process.terminate()
    assert b'after an outage' not in process.communicate()[1]


def test_a_name_may_have_a_dead_first_address(client, names, daemon, ending):
    ending.enter_context(socket.socket()).bind(('127.0.0.2', daemon.port))
    names.set('a.test', '127.0.0.2', '127.0.0.1')
    assert 'zookeeper' in client(f'a.test:{daemon.port}')('ls')


def test_a_retry_begins_with_the_next_address_of_a_name(client, names, walls):
    wall = walls[0]
    with socket.create_server(('127.0.0.2', wall.own_port)) as closer:
        names.set('a.test', '127.0.0.2', '127.0.0.1')
        process = client(*urls_of([wall])).start('ls')
        closer.settimeout(patience(20))
        closer.accept()[0].close()
        finish(process)


def test_a_name_may_have_an_ipv6_address(client, names, answer, top, ending):
    try:
        server = Canned(ending, answer, host='::1')
    except OSError:
        pytest.skip('NO NETWORK: this machine has no IPv6')
    names.set('a.test', '::1')
    assert client(f'a.test:{server.port}')('get', top) == 'x'


# ---- Connections

def test_tls_checks_the_name_and_does_not_choose_http2(client, answer, top, tmp_path, ending):
    keys = tmp_path / 'keys'
    make_authority(keys)
    (keys / 'a.cfg').write_text('cn = "node"\ndns_name = a.test\ntls_www_server\nsigning_key\nexpiration_days = 2\n')
    sign(keys, 'a')
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(keys / 'a.pem', keys / 'a.key')
    tls.set_alpn_protocols(['h2', 'http/1.1'])
    server, trust = Canned(ending, answer, tls), {'CURLEW_AUTHORITY': str(keys / 'authority.pem')}
    ended = client(f'https://a.test:{server.port}', **trust).run('get', top)
    assert (server.protocols, ended.stdout) == (['http/1.1'], b'x')
    assert client(f'https://b.test:{server.port}', **trust).run('get', '--wait', '200ms', top).returncode == 69


def test_a_lock_with_one_url_survives_a_firewall_that_loses_its_state(client, walls, top):
    wall = walls[0]
    process = hold_lock(client(wall.url), top, leisure(4.5))
    wall.forget()
    await_proofs(process, [wall], 1)
    out, err = process.communicate(timeout=patience(20))
    assert (process.returncode, err) == (0, b''), 'the release needs a new connection too'


def test_only_the_connection_to_the_last_node_is_kept(client, walls):
    first, second = walls[:2]
    client(first.url, second.url, first.url)('status')
    assert (len(first.requests), len(second.requests)) == (2, 1)


def test_requests_in_quick_succession_share_a_connection(client, curlew, walls, top):
    curlew('put', top, 'x')
    client(*urls_of(walls[:1]), CURLEW_FENCE='1', CURLEW_LOCK='0' * 32)('put', top, 'y')  # reads the cluster's id first
    assert walls[0].count(b' HTTP/1.1\r\n') > len(walls[0].requests)


# ---- Proxies

def test_a_reply_that_a_proxy_has_compressed_is_unpacked(client, answer, top, ending):
    head, _, body = answer.partition(b'\r\n\r\n')
    packed = gzip.compress(body)
    head = re.sub(rb'(?i)content-length: \d+', b'Content-Encoding: gzip\r\nContent-Length: %d' % len(packed), head)
    server = Canned(ending, head + b'\r\n\r\n' + packed)
    assert client(f'127.0.0.1:{server.port}')('get', top) == 'x'
    assert b'Accept-Encoding: identity\r\n' in server.requests[0]


def test_only_the_name_of_the_proxy_is_looked_up(client, names, answer, top, ending):
    proxy = Canned(ending, answer)
    names.hold('b.test')
    curlew = client('inner.test', '127.example.test', http_proxy=f'user:word@b.test:{proxy.port}')
    process = curlew.start('get', top)
    wait_until(names.lookups)
    time.sleep(OVER_LOOKUP_S)
    names.release()
    finish(process)
    assert names.lookups() == ['b.test']
    assert 'Could not resolve proxy: none.test' in at_terminal(client('a.test', http_proxy='none.test').environ, 'ls')[1]


def test_a_node_in_no_proxy_does_not_need_the_name_of_the_proxy(client, names, daemon):
    client(f'a.test:{daemon.port}', http_proxy='b.test', no_proxy='other.test,a.test')('ls')
    assert names.lookups() == ['a.test']


@pytest.mark.parametrize('host, direct', [('LOCALHOST', True), ('user@127.0.0.1', True), ('[::ffff:127.0.0.1]', True), ('127.example.test', False),
                                          ('127.0.0.1@a.test', False), ('localhost:1@a.test', False)])
def test_only_loopback_bypasses_the_proxy(client, answer, top, ending, host, direct):
    node, proxy = Canned(ending, answer), Canned(ending, answer)
    client(f'http://{host}:{node.port}', http_proxy=f'127.0.0.1:{proxy.port}').run('get', top)
    assert (bool(node.requests), bool(proxy.requests)) == (direct, not direct)


def test_a_write_is_not_in_doubt_if_the_proxy_refuses_the_tunnel(client, ending):
    proxy = Canned(ending, b'HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n')
    status, shown = at_terminal(client('https://a.test', https_proxy=f'127.0.0.1:{proxy.port}').environ, 'put', '/never', 'x')
    assert status == 69 and '403' in shown and '$https_proxy' in shown, shown
    assert len(proxy.requests) == 1


@pytest.mark.parametrize('proxy', ['htp://user:secret@b.test', 'http://user:secret@b.test:port'])
def test_the_password_of_an_invalid_proxy_is_not_printed(client, proxy):
    status, shown = at_terminal(client('a.test', http_proxy=proxy).environ, 'ls')
    assert status == 69 and "the proxy's URL is not valid" in shown and 'secret' not in shown, shown
