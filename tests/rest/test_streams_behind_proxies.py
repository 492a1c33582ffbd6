# SPDX-License-Identifier: Apache-2.0
"""Every kind of stream passes proxies that compress."""
import contextlib
import http.client
import itertools
import zlib

import pytest

from harness import proxies
from harness.client import Client, expect
from harness.loopback import loopback_address
from harness.node import Daemon
from harness.pace import patience
from harness.sessions import Session

SSE, LINES, TEXT = 'text/event-stream', 'application/x-ndjson', 'text/plain'
STREAMS = [*itertools.product(('watch', 'locks', 'groups', 'sessions'), (SSE, LINES)), ('locks', TEXT), ('groups', TEXT)]
numbers = itertools.count(1)


@pytest.fixture(scope='module')
def node(module_path):
    host = loopback_address()
    made = Daemon(module_path / 'node', '--access', 'open', host=host, listen=f'{host}:2181').start()
    yield made
    made.stop()


@contextlib.contextmanager
def stream(node, address, kind, accept):
    """Yields the reply to a new stream of this kind, and a function that causes another event."""
    path, headers = f'/s{next(numbers)}', {'Accept': accept, 'Accept-Encoding': 'gzip'}
    with contextlib.closing(Client(node.port, host=node.host)) as api, \
            contextlib.closing(http.client.HTTPConnection(*address, timeout=patience(10))) as connection:
        if kind == 'sessions':
            session = Session(api, 30000)
            connection.request('GET', f'{session.url}/stream', headers={**headers, **session.headers})
            yield connection.getresponse(), session.close
        elif kind == 'watch':
            expect(api.put(path, b'x' * 5000), 201)  # proxies do not compress a short beginning
            connection.request('GET', f'/v1/watch{path}?initial&data', headers=headers)
            yield connection.getresponse(), lambda: expect(api.put(path), 200)
        else:
            connection.request('POST', f'/v1/{kind}{path}', b'a:1', headers)
            yield (reply := connection.getresponse()), lambda: api.request('DELETE', f'/v1/{kind}{path}?token={reply.headers["X-Zxid"]}')


def pieces(reply):
    """Yields all text so far, whenever more has arrived."""
    unpack = zlib.decompressobj(wbits=31).decompress if reply.headers['Content-Encoding'] == 'gzip' else bytes
    text = b''
    while piece := reply.read1():
        yield (text := text + unpack(piece))


@pytest.mark.parametrize('make', [proxies.express, proxies.nginx, proxies.haproxy, proxies.caddy])
def test_every_stream_passes_a_proxy_that_compresses(node, tmp_path, make):
    proxy = make(tmp_path, [node] * 3, compresses=True)
    try:
        with contextlib.closing(Client(proxy.port, host=proxy.host, check=False)) as client:
            client.request('PUT', '/v1/znodes/large', b'x' * 5000)
            assert client.request('GET', '/v1/znodes/large', headers={'Accept-Encoding': 'gzip'}).headers['Content-Encoding'] == 'gzip'
        for kind, accept in STREAMS:
            print(kind, accept)
            with stream(node, (proxy.host, proxy.port), kind, accept) as (reply, change):
                arrived = pieces(reply)
                assert reply.status == 200 and any(b'zxid' in text or text.strip().isdigit() for text in arrived)
                change()
                assert accept == TEXT or any(word in text for text in arrived for word in (b'changed', b'lost', b'expired'))
    finally:
        proxy.stop()
