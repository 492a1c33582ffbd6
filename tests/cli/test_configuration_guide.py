# SPDX-License-Identifier: Apache-2.0
"""The examples of docs/configuration.md work, with the real nginx and dnsmasq."""
import contextlib
import os
import pathlib
import socket
import struct

import pytest

from harness.client import Client, expect
from harness.command import command
from harness.examples import Shell, examples, execute, page, section
from harness.loopback import loopback_address
from harness.needs import find, needs
from harness.node import environment
from harness.wait import wait_until
from .fake_node import node_that_replies

GUIDE = page('docs/configuration.md')
PORT = 5380


@pytest.fixture
def shell(daemon, tmp_path, request):
    made = Shell(tmp_path, environment(PATH=f'{pathlib.Path(command()).parent}:{os.environ["PATH"]}', HOME=str(tmp_path),
                                       CURLEW_URL=f'127.0.0.1:{daemon.port}'), getattr(request, 'param', 'dash').split())
    yield made
    made.close()


def block(title, language):
    return examples(section(GUIDE, title), language)[0][0]


@contextlib.contextmanager
def member(api, group, value):
    token = expect(api.request('POST', f'/v1/groups{group}?ttl=1h', value.encode(), {'Accept': 'application/json'}), 200).json['token']
    yield
    assert api.request('DELETE', f'/v1/groups{group}?token={token}').status < 300


@needs('jq')
@pytest.mark.parametrize('shell', ['dash', 'bash -eo pipefail'], indirect=True)
def test_the_way_from_files_to_a_program(shell, api):
    api.delete('/shop', recursive=True)
    execute(shell, examples(GUIDE))


@needs('nginx')
def test_nginx_follows_the_group(shell, api, top, tmp_path):
    def here(text):
        return text.replace('/etc/nginx', str(tmp_path)).replace('--group /web', f'--group {top}').replace('-- nginx', f'-- {nginx}')

    def answer():
        with contextlib.suppress(OSError, ValueError), contextlib.closing(Client(PORT, host, check=False)) as client:
            return client.request('GET', '/').json
        return None

    host, nginx = loopback_address(), f'{find("nginx")} -p {tmp_path} -c nginx.conf -e stderr'
    folders = ''.join(f'{name}_temp_path {name};' for name in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
    (tmp_path / 'nginx.conf').write_text(
        f'daemon off; pid nginx.pid; events {{}} http {{ access_log off; {folders} {here(block("Servers for nginx", "nginx"))}'
        f'server {{ listen {host}:{PORT}; location / {{ proxy_pass http://web; }} }} }}')
    shell.run(here(block('Servers for nginx', 'bash')) + ' &')
    with node_that_replies(lambda _: (200, 'first')) as first, node_that_replies(lambda _: (200, 'second')) as second:
        with member(api, top, first.removeprefix('http://')):
            wait_until((tmp_path / 'web.servers').exists)
            shell.run(f'{nginx} &')
            wait_until(lambda: answer() == 'first', details=shell.stderr)
        with member(api, top, 'no; address'), member(api, top, second.removeprefix('http://')):
            wait_until(lambda: [answer() for _ in range(4)] == ['second'] * 4, 60, details=shell.stderr)


def look_up(host):
    """Returns the A records of web.curlew. Each has 16 bytes, and ends with its address."""
    question = struct.pack('>6H', 1, 0x100, 1, 0, 0, 0) + b'\3web\6curlew\0' + struct.pack('>2H', 1, 1)
    with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as server:
        server.settimeout(1)
        server.connect((host, PORT))
        server.send(question)
        reply = server.recv(512)
        return {socket.inet_ntoa(reply[at + 12:at + 16]) for at in range(len(question), len(reply), 16)}
    return None


@needs('dnsmasq')
def test_dns_follows_the_group(shell, api, top, tmp_path):
    host = loopback_address()
    private = f'-d -C /dev/null --no-resolv --no-hosts --bind-interfaces -a {host} -p {PORT}'
    lines = block('Servers in DNS', 'bash').replace('/run/curlew', str(tmp_path / 'hosts')).replace('--group /web', f'--group {top}')
    shell.run(lines.replace('dnsmasq', find('dnsmasq')).replace('--local=/curlew/', f'--local=/curlew/ {private} &') + ' &')
    with member(api, top, '10.0.0.7:80'), member(api, top, '10.0.0.9 other.example'):
        with member(api, top, '10.0.0.8:80'):
            wait_until(lambda: look_up(host) == {'10.0.0.7', '10.0.0.8'}, details=shell.stderr)
        wait_until(lambda: look_up(host) == {'10.0.0.7'}, details=shell.stderr)
