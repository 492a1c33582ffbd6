# SPDX-License-Identifier: Apache-2.0
"""A cluster behind the proxies of docs/proxies.md. Clients do not notice when its nodes are restarted."""
import base64
import contextlib
import http.client
import http.server
import itertools
import re
import threading
import urllib.parse

import pytest

from harness import proxies
from harness.client import Client, expect
from harness.cluster_keys import Key
from harness.faults.nemesis import paused
from harness.loopback import loopback_address
from harness.pace import leisure, patience
from harness.streams import Ended, Stream
from harness.wait import wait_until

REQUESTS = 1000


@pytest.fixture
def nodes(tmp_path):
    with proxies.cluster(tmp_path) as cluster:
        yield list(cluster)


class Load:
    """Clients that read, write and watch through a proxy, as fast as they get replies."""

    def __init__(self, proxy, repeats):
        self.proxy, self.repeats = proxy, repeats
        self.errors = []
        self.replies = self.events = 0
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=run, args=(number,)) for number, run in
                         enumerate([self._ask] * 4 + [self._poll, self._watch])]
        for thread in self._threads:
            thread.start()

    def _exchange(self, api, method, url, key):
        body, headers = (b'x', {'Idempotency-Key': key}) if key else (None, {})
        reply = api.request(method, url, body, headers)
        while reply.status == 502 and key and self.repeats:
            reply = api.request(method, url, body, headers)
        return reply

    def _send(self, api, method, url, statuses, key=None):
        try:
            reply = self._exchange(api, method, url, key)
            if reply.status not in statuses:
                self.errors.append(reply)
        except (OSError, http.client.HTTPException) as error:
            self.errors.append(error)
            api.close()
        self.replies += 1

    def _client(self):
        return Client(self.proxy.port, host=self.proxy.host, check=False)

    def _ask(self, number):
        api = self._client()
        for turn in itertools.count():
            if self._stopping.is_set():
                return
            self._send(api, 'GET', f'/v1/znodes/{number}', (200, 404))
            self._send(api, 'PUT', f'/v1/znodes/{number}', (200, 201), f'put-{number}-{turn}')
            self._send(api, 'POST', '/v1/znodes/?sequential', (201,), f'post-{number}-{turn}')

    def _poll(self, _):
        api = self._client()
        while not self._stopping.is_set():
            self._send(api, 'GET', '/v1/znodes/nothing?wait=1s', (204,))

    def _watch(self, _):
        last = {}
        while not self._stopping.is_set():
            with Stream(self.proxy.port, '/0', host=self.proxy.host, headers=last) as stream:
                if stream.status != 200:
                    self.errors.append(stream.status)
                    return
                self._read(stream)
                last = {'Last-Event-ID': stream.last_id} if stream.last_id else last

    def _read(self, stream):
        try:
            while not self._stopping.is_set():
                event = stream.next()
                self.events += event.kind == 'changed'
                if event.kind in ('reset', 'problem'):
                    self.errors.append(event)
        except Ended:
            pass

    def stop(self):
        self._stopping.set()
        for thread in self._threads:
            thread.join()


def restart_all(nodes, load):
    """Restarts the nodes one by one. After each restart, waits for that node's share of REQUESTS."""
    for node in nodes:
        replies, events = load.replies, load.events
        assert node.terminate() == 0
        node.start()
        wait_until(lambda: load.errors or (load.replies > replies + REQUESTS / len(nodes) and load.events > events),
                   deadline_s=60)


@pytest.mark.parametrize('make, repeats', [(proxies.nginx, False), (proxies.haproxy, False), (proxies.caddy, True)])
def test_a_rolling_restart_shows_no_error(nodes, tmp_path, make, repeats):
    """Only Caddy's clients have to repeat writes, with their keys."""
    proxy = make(tmp_path, nodes)
    load = Load(proxy, repeats)
    try:
        restart_all(nodes, load)
    finally:
        load.stop()
        proxy.stop()
    assert not load.errors


def test_caddy_holds_a_write_while_no_node_is_ready(nodes, tmp_path, capfd):
    """One health check during an election has the same effect."""
    first, *others = nodes
    for node in others:
        assert node.terminate() == 0
    wait_until(lambda: Client(first.port, host=first.host).request('GET', '/readyz').status == 503)
    proxy = proxies.caddy(tmp_path, [first] * 3)
    try:
        wait_until(lambda: 'status code out of tolerances' in capfd.readouterr().err, what='a failed health check')
        with contextlib.closing(http.client.HTTPConnection(proxy.host, proxy.port, timeout=patience(20))) as connection:
            connection.request('PUT', '/v1/znodes/held', b'value')
            for node in others:
                node.start()
            assert connection.getresponse().status == 201
    finally:
        proxy.stop()
    assert Client(first.port, host=first.host).data('/held') == b'value'


def test_caddy_repeats_no_write_that_has_reached_a_node(tmp_path):
    writes = []

    class Dying(http.server.BaseHTTPRequestHandler):
        host = loopback_address()

        def do_GET(self):
            self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n')

        def do_POST(self):
            writes.append(self.path)

    with http.server.ThreadingHTTPServer((Dying.host, 2181), Dying) as server, contextlib.ExitStack() as ending:
        threading.Thread(target=server.serve_forever).start()
        ending.callback(server.shutdown)
        proxy = proxies.caddy(tmp_path, [Dying] * 3)
        ending.callback(proxy.stop)
        assert Client(proxy.port, host=proxy.host, check=False).request('POST', '/v1/znodes/?sequential').status == 502
    assert len(writes) == 1


@pytest.mark.parametrize('make', [proxies.haproxy, proxies.caddy])
def test_a_health_check_keeps_requests_from_a_node_that_hangs(nodes, tmp_path, make):
    def thirty_are_answered():
        with contextlib.closing(Client(proxy.port, host=proxy.host, check=False, timeout_s=leisure(1))) as api:
            with contextlib.suppress(TimeoutError):
                return all(api.request('GET', '/livez').status == 200 for _ in range(30))

    proxy = make(tmp_path, nodes)
    try:
        with paused(nodes[0]):
            wait_until(thirty_are_answered)
    finally:
        proxy.stop()


@pytest.mark.parametrize('make', [proxies.nginx, proxies.haproxy, proxies.caddy])
def test_a_default_node_refuses_proxied_requests_until_access_is_set(tmp_path, start, make):
    """Also checks that the proxy passes a large value."""
    host = loopback_address()
    node = start(directory=tmp_path / 'data', listen=f'{host}:2181', host=host)
    expect(Client(2181, host=host).put('/a'), 201)
    proxy = make(tmp_path, [node] * 3)
    try:
        client = Client(proxy.port, host=proxy.host)
        large = {'op': 'create', 'path': '/b', 'data': base64.b64encode(bytes(900000)).decode(), 'encoding': 'base64'}
        expect(client.put('/a'), 401, 'unauthenticated')
        node.stop()
        node.options = ['--access', 'open']
        node.start()
        probe = Client(proxy.port, host=proxy.host, check=False)
        wait_until(lambda: probe.request('GET', '/readyz').status == 200)  # the proxy may still consider the node down
        probe.close()
        expect(client.multi(large), 200)
        client.close()
    finally:
        proxy.stop()


@pytest.mark.parametrize('trusted, status', [('prod', 200), ('other', 502)])
def test_nginx_accepts_only_a_node_with_its_cluster_key(tmp_path, start, trusted, status):
    host, keys = loopback_address(), {name: Key(tmp_path, name) for name in {'prod', trusted}}
    node = start('--cluster-key', keys['prod'].file, '--access', 'open', listen=f'{host}:2181', host=host)
    proxy = proxies.nginx(tmp_path, [node] * 3, scheme='https', authority=keys[trusted].authority)
    try:
        with contextlib.closing(Client(proxy.port, host=proxy.host, check=False)) as api:
            assert [api.request('GET', prefix + '/v1/znodes/').status for prefix in ('', '/curlew')] == [status] * 2
    finally:
        proxy.stop()


def test_the_api_and_the_console_work_under_a_path_prefix(nodes, tmp_path):
    proxy = proxies.nginx(tmp_path, nodes)
    try:
        api = Client(proxy.port, host=proxy.host, check=False)
        url = '/curlew/v1/znodes/a%25b%3Fc+d%23-?sequential'
        reply = expect(api.request('POST', url, b'x'), 201)
        assert reply.json['path'] == '/a%b?c+d#-0000000000'
        location = urllib.parse.urljoin(url, reply.headers['Location'])
        assert expect(api.request('GET', location), 200).json['data'] == 'x'
        led = expect(api.request('GET', '/curlew/', headers={'Accept': 'text/html'}), 302).headers['Location']
        console = urllib.parse.urljoin('/curlew/', led)
        page = expect(api.request('GET', console), 200).body.decode()
        script = re.search('src="([^"]*)"', page).group(1)
        expect(api.request('GET', urllib.parse.urljoin(console, script)), 200)
    finally:
        proxy.stop()
