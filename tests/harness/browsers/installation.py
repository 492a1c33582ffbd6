# SPDX-License-Identifier: Apache-2.0
"""What a dashboard meets: three closed nodes with TLS, nginx in front of them, and web servers of other origins."""
import contextlib
import http.server
import json
import re
import socketserver
import ssl
import threading

from harness import certificates, proxies
from harness.client import Client, expect
from harness.cluster import ROOT_TOKEN, Cluster
from harness.loopback import Loopback, loopback_address
from harness.wait import wait_until


def certificate(authority, host):
    """Creates a certificate for this address, and returns its file and that of its key."""
    if not (authority / f'{host}.pem').exists():
        certificates.make_certificate(authority, host, host)
    return authority / f'{host}.pem', authority / f'{host}.key'


class Pages(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header('Content-Type', 'text/html; charset=utf-8')
        self.end_headers()
        self.wfile.write(self.server.pages.get(self.path, '').encode())

    def log_message(self, *_):
        pass


class Site(socketserver.ThreadingTCPServer):
    """A web server with TLS."""
    daemon_threads = True

    def __init__(self, authority, host):
        super().__init__((host, 0), Pages)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*certificate(authority, host))
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.origin, self.pages = f'https://{host}:{self.server_address[1]}', {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def publish(self, html):
        """Returns the URL of a new page."""
        path = f'/{len(self.pages)}'
        self.pages[path] = f'<!doctype html>{html}'
        return self.origin + path

    def handle_error(self, *_):
        """Browsers open connections in advance, and close them in the middle of the handshake."""

    def stop(self):
        self.shutdown()
        self.server_close()


class Installation(contextlib.ExitStack):
    """`site` is on another host than all nodes. `neighbour` shares the host, and so the cookies, of the first node."""

    def __init__(self, directory, authority):
        super().__init__()
        self.directory, self.authority = directory, authority
        network = Loopback(3)
        hosts = [network.client_address(number) for number in network.nodes()]
        self.urls = [f'https://{host}:2181' for host in hosts]
        self.site, self.neighbour = Site(authority, loopback_address()), Site(authority, hosts[0])
        self.callback(self.site.stop)
        self.callback(self.neighbour.stop)
        self.cluster = Cluster.closed(directory, '--cors-token-origin', self.site.origin, '--cors-token-origin', self.neighbour.origin,
                                      network=network, listen=None)
        self.nodes = list(self.cluster)
        for node in self.nodes:
            public, key = certificate(authority, node.host)
            node.options = ['--tls-certificate', public, '--tls-key', key]
            self.callback(lambda node=node: node.stop() if node.alive() else None)
        self._proxy = None

    def start_nodes(self):
        """Starts the nodes that do not run, and waits until all are ready."""
        self.cluster.start()

    def addresses(self, way):
        """Returns the URLs that a page uses, for the way `direct` or `nginx`."""
        if way == 'direct':
            return self.urls
        if self._proxy is None:
            self._proxy = proxies.nginx(self.directory, self.nodes, lambda host: certificate(self.authority, host))
            self.callback(self._proxy.stop)
        return [f'https://{self._proxy.host}:8443']

    def running(self):
        return [node for node in self.nodes if node.alive()]

    def ask(self, method, url, body=None):
        """Sends a request as root to a node that runs. Repeats it while the nodes elect a leader."""
        def attempt():
            with contextlib.closing(Client(2181, host=self.running()[-1].host, token=ROOT_TOKEN)) as client:
                reply = client.request(method, url, None if body is None else json.dumps(body).encode())
            return reply.status not in (503, 504) and reply
        reply = wait_until(attempt, 60, url)
        assert reply.status < 300, reply
        return reply

    def put(self, values):
        """Sets the znodes of a dictionary, up to 1,000 in one transaction."""
        ops = [{'op': 'put', 'path': path, 'data': data, 'parents': True} for path, data in values.items()]
        for first in range(0, len(ops), 1000):
            self.ask('POST', '/v1/multi', {'ops': ops[first:first + 1000]})

    def grant(self, user, grants):
        """Creates or replaces a user. Returns the token of a new user."""
        return self.ask('PUT', f'/v1/users/{user}', {'grants': grants}).json.get('token')

    def streams(self):
        """Returns the node of each open watch stream."""
        found = []
        for node in self.running():
            with contextlib.closing(Client(2181, host=node.host, token=ROOT_TOKEN)) as client:
                metrics = expect(client.request('GET', '/metrics'), 200).body.decode()
            found += [node] * int(re.search(r'^curlew_watchers\{kind="stream"\} (\d+)', metrics, re.M)[1])
        return found

    def only_stream(self):
        """Waits until exactly one stream is open, and returns its node."""
        return wait_until(lambda: len(found := self.streams()) == 1 and found[0], what='exactly one stream')
