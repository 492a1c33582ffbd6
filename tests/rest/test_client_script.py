# SPDX-License-Identifier: Apache-2.0
"""How the JavaScript client is served: to any page, by any node that listens."""
import gzip

import pytest

from harness.client import Client, expect
from harness.closed import root_token
from harness.cluster import Cluster
from harness.node import SOURCE, Daemon

SCRIPT = (SOURCE / 'clients/js/curlew.js').read_bytes()
NAMED = 'http://dashboard.example'


@pytest.fixture(scope='module')
def node(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed', '--console', 'off', '--cors-origin', NAMED).start()
    yield server
    server.stop()


def load(node, headers, status=200, method='GET'):
    return expect(Client(node.port).request(method, '/curlew.js', headers=headers), status)


@pytest.mark.parametrize('headers', [{}, {'Origin': NAMED}, {'Origin': 'http://foreign.example'}, {'Origin': 'null'},
                                     {'Authorization': 'Bearer wrong'}], ids=str)
def test_any_page_gets_the_script_without_a_token_or_the_console(node, headers):
    reply = load(node, headers)
    assert reply.body == SCRIPT
    assert reply.headers['Content-Type'] == 'text/javascript; charset=utf-8'
    assert reply.headers.all('Access-Control-Allow-Origin') == ['*']
    assert reply.headers['X-Content-Type-Options'] == 'nosniff'
    assert 'its origin is not allowed' not in node.log()


@pytest.mark.parametrize('origin, allowed', [(NAMED, [NAMED]), ('http://foreign.example', [])])
def test_later_replies_on_the_connection_are_not_for_all_origins(start, origin, allowed):
    page = Client(start('--cors-origin', NAMED).port)
    expect(page.request('GET', '/curlew.js', headers={'Origin': origin}), 200)
    preflight = {'Origin': origin, 'Access-Control-Request-Method': 'GET'}
    for reply in (page.request('OPTIONS', '/v1/znodes', headers=preflight), page.request('HEAD', '/v1/watch', headers={'Origin': origin})):
        assert reply.headers.all('Access-Control-Allow-Origin') == allowed


def test_the_login_cookie_does_not_keep_a_page_from_loading_it(node):
    root = Client(node.port, token=root_token(node))
    cookie = expect(root.request('POST', '/v1/login'), 204).headers['Set-Cookie'].partition(';')[0]
    assert 'Cross-Origin-Resource-Policy' not in load(node, {'Cookie': cookie}).headers


def test_it_is_gzipped_if_the_client_accepts_that(node):
    packed = load(node, {'Accept-Encoding': 'gzip, deflate, br'})
    assert packed.headers['Content-Encoding'] == 'gzip' and 'Accept-Encoding' in packed.headers.all('Vary')
    assert gzip.decompress(packed.body) == SCRIPT
    assert packed.etag != load(node, {}).etag


@pytest.mark.parametrize('encoding', ['identity', 'gzip'])
def test_a_browser_revalidates_its_copy(node, encoding):
    first = load(node, {'Accept-Encoding': encoding})
    again = load(node, {'Accept-Encoding': encoding, 'If-None-Match': first.etag}, 304)
    assert (again.body, again.etag, again.headers['Access-Control-Allow-Origin']) == (b'', first.etag, '*')
    assert first.headers['Cache-Control'] == again.headers['Cache-Control'] == 'no-cache'
    assert load(node, {'Accept-Encoding': encoding, 'If-None-Match': '"1"'}).body == first.body


def test_head_gives_its_length(node):
    assert load(node, {}, method='HEAD').headers['Content-Length'] == str(len(SCRIPT))


def test_a_node_that_has_never_had_a_leader_serves_it(tmp_path):
    alone = Cluster(3, tmp_path, listen='127.0.0.1:0').spawn(1)
    try:
        alone.port = int(alone.wait_line(r'the client port is open.*:(\d+)')[1])
        expect(Client(alone.port).request('GET', '/readyz'), 503)
        assert load(alone, {}).body == SCRIPT
    finally:
        alone.stop()
