# SPDX-License-Identifier: Apache-2.0
"""Proxies in front of a cluster, with the settings that docs/proxies.md shows."""
import json
import os
import re
import socket
import subprocess

from harness.cluster import Cluster
from harness.loopback import Loopback, loopback_address
from harness.needs import PATH, need
from harness.node import SOURCE
from harness.pace import longest
from harness.wait import wait_until

DEADLINE_S = longest(20)
NAMES = ('a.example', 'b.example', 'c.example')


def settings(language, index=0):
    """Returns a code block with this language in docs/proxies.md."""
    text = (SOURCE / 'docs' / 'proxies.md').read_text(encoding='utf-8')
    return re.findall(rf'^```{language}\n(.*?)^```$', text, re.M | re.S)[index]


class Proxy:
    """A proxy that runs in the foreground, listens on its own loopback address and forwards to `nodes`."""

    def __init__(self, directory, program, arguments, text, nodes, host=None):
        need(program)
        self.host, self.port = host or loopback_address(), 8080
        for name, node in zip(NAMES, nodes):
            text = text.replace(name, node.host)
        text = text.replace('*:', f'{self.host}:').replace('bind @', f'bind {self.host}')
        self.file = directory / f'{program}.conf'
        self.file.write_text(text, encoding='utf-8')
        self.process = subprocess.Popen(
            [program, *arguments, str(self.file)], cwd=directory, stdin=subprocess.DEVNULL,
            env={**os.environ, 'PATH': PATH, 'XDG_CONFIG_HOME': str(directory), 'XDG_DATA_HOME': str(directory),
                 'NODE_PATH': '/usr/share/nodejs'})
        wait_until(self._listens, what=f'the start of {program}', details=self.file.read_text)

    def _listens(self):
        assert self.process.poll() is None, self.file.read_text()
        with socket.socket() as probe:
            probe.settimeout(1)
            return probe.connect_ex((self.host, self.port)) == 0

    def stop(self):
        self.process.terminate()
        self.process.wait(DEADLINE_S)


def nginx(directory, nodes, certificate=None, scheme='http', compresses=False, authority=None):
    """Starts nginx with the document's settings, embedded in those of a fresh installation. With `certificate`, it
    also has the settings for browsers. That function returns the files of a certificate and its key for an address.
    `scheme` is that of the nodes. With the file `authority`, it has the settings that check their certificates."""
    host, shown = loopback_address(), settings('nginx').replace('proxy_pass http:', f'proxy_pass {scheme}:')
    if authority:
        shown = shown.replace('server {\n', 'server {\n' + settings('nginx', 1).replace('/etc/nginx/prod.pem', str(authority)))
    if certificate:
        public, key = certificate(host)
        lines = settings('nginx', 2).replace('/etc/nginx/curlew.pem', str(public)).replace('/etc/nginx/curlew.key', str(key))
        shown = shown.replace('server {\n', f'server {{\n{lines}')
    user = 'user root;' if os.geteuid() == 0 else ''  # workers write large bodies to files in the test's private directory
    text = f'''{user} daemon off; pid {directory}/pid; error_log {directory}/errors; worker_processes 1;
events {{ worker_connections 768; }}
http {{ access_log {directory}/access; client_body_temp_path {directory}/body;
proxy_temp_path {directory}/proxied; fastcgi_temp_path {directory}/f; uwsgi_temp_path {directory}/u;
scgi_temp_path {directory}/s; {'gzip on; gzip_types *; gzip_proxied any;' if compresses else ''}
{shown} }}
'''
    return Proxy(directory, 'nginx', ['-e', f'{directory}/errors', '-c'], text, nodes, host)


def haproxy(directory, nodes, compresses=False):
    return Proxy(directory, 'haproxy', ['-db', '-f'], settings('haproxy') + ('    compression algo gzip\n' if compresses else ''), nodes)


def caddy(directory, nodes, compresses=False):
    more = '\n    bind @' + ('\n    encode gzip' if compresses else '')
    text = '{\n    admin off\n}\n' + settings('caddy').replace('http://:8080 {', 'http://:8080 {' + more)
    return Proxy(directory, 'caddy', ['run', '--adapter', 'caddyfile', '--config'], text, nodes)


def express(directory, nodes, compresses=True, pages=None):
    """Starts express.mjs, which always compresses."""
    assert compresses
    need('express', 'compression', 'http-proxy')
    text = json.dumps({'listen': '*:8080', 'nodes': [f'http://{name}:2181' for name in NAMES], 'pages': pages and str(pages)})
    return Proxy(directory, 'node', [str(SOURCE / 'tests/harness/express.mjs')], text, nodes)


def cluster(directory, *options):
    """Returns three open nodes, which accept every client of the proxy. Each has its own loopback address."""
    return Cluster(3, directory, ['--access', 'open', *options], network=Loopback(3))
