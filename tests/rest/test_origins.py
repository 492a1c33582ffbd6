# SPDX-License-Identifier: Apache-2.0
"""What the node offers to pages of other origins: --cors-token-origin, preflights, and errors that help."""
import subprocess

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon, binary, environment

TOKEN_PAGE = {'Origin': 'http://dashboard.example', 'Sec-Fetch-Site': 'same-site'}
COOKIE_PAGE = {'Origin': 'http://tools.example', 'Sec-Fetch-Site': 'same-site'}
FOREIGN_PAGE = {'Origin': 'http://foreign.example'}


@pytest.fixture(scope='module')
def node(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed', '--console', 'off',
                    '--cors-token-origin', TOKEN_PAGE['Origin'], '--cors-origin', COOKIE_PAGE['Origin']).start()
    yield Closed(server)
    server.stop()


@pytest.fixture
def cookie(node):
    """The header of a browser in which root has logged in."""
    return {'Cookie': expect(node.root.request('POST', '/v1/login'), 204).headers['Set-Cookie'].partition(';')[0]}


def preflight(node, page, asked):
    headers = {**page, 'Access-Control-Request-Method': 'PUT', 'Access-Control-Request-Headers': asked}
    return expect(node.asker().request('OPTIONS', '/v1/znodes/a', headers=headers), 204)


def test_a_token_origin_reads_and_writes_with_its_token(node):
    for reply in (expect(node.root.put('/a', 'x', TOKEN_PAGE), 201), expect(node.root.get('/a', TOKEN_PAGE), 200),
                  expect(node.asker().get('/a', TOKEN_PAGE), 401), preflight(node, TOKEN_PAGE, 'authorization')):
        assert reply.headers['Access-Control-Allow-Origin'] == TOKEN_PAGE['Origin']
        assert 'X-Zxid' in reply.headers['Access-Control-Expose-Headers']
        assert 'Access-Control-Allow-Credentials' not in reply.headers


def test_replies_vary_with_the_origin_if_there_is_only_a_token_origin(start):
    api = Client(start('--cors-token-origin', TOKEN_PAGE['Origin']).port)
    assert api.request('GET', '/readyz').headers['Vary'] == 'Origin'


def test_a_token_origin_gets_no_rights_from_the_cookie(node, cookie):
    browser = node.asker()
    expect(browser.get('/', {**COOKIE_PAGE, **cookie}), 200)
    for reply in (browser.get('/', {**TOKEN_PAGE, **cookie}), browser.put('/b', 'x', {**TOKEN_PAGE, **cookie})):
        assert 'Set-Cookie' not in expect(reply, 401).headers
    expect(browser.get('/', {**COOKIE_PAGE, **cookie}), 200)


@pytest.mark.parametrize('method, page', [('POST', TOKEN_PAGE), ('DELETE', TOKEN_PAGE), ('POST', {**COOKIE_PAGE, 'Sec-Fetch-Site': 'cross-site'})])
def test_a_page_that_cannot_use_the_cookie_learns_what_to_send(node, method, page):
    refused = expect(node.root.request(method, '/v1/login', headers=page), 403, 'cross-origin')
    assert 'Authorization: Bearer' in refused.json['detail'] and 'Set-Cookie' not in refused.headers
    assert refused.headers['Access-Control-Allow-Origin'] == page['Origin']


@pytest.mark.parametrize('page', [TOKEN_PAGE, {'Sec-Fetch-Site': 'same-origin'}])
def test_a_401_gives_a_browser_advice_that_suits_it(node, page):
    refused = expect(node.asker().get('/', page), 401)
    assert 'Authorization: Bearer' in refused.json['detail'] and 'curl -u' not in refused.json['detail']
    assert refused.headers['WWW-Authenticate'] == 'Bearer'  # for Basic, a browser asks for a password
    assert 'curl -u' in node.asker().get('/').json['detail']


@pytest.mark.parametrize('page', [TOKEN_PAGE, COOKIE_PAGE])
def test_a_preflight_allows_the_headers_that_a_named_origin_asks_for(node, page):
    allowed = preflight(node, page, 'cache-control,x-requested-with').headers['Access-Control-Allow-Headers']
    assert {'cache-control', 'x-requested-with', 'authorization'} <= {name.strip().lower() for name in allowed.split(',')}


def test_a_preflight_repeats_no_long_list_and_nothing_to_other_origins(node):
    assert 'x' * 1024 in preflight(node, TOKEN_PAGE, 'x' * 1024).headers['Access-Control-Allow-Headers']
    assert 'xxx' not in preflight(node, TOKEN_PAGE, 'x' * 1025).headers['Access-Control-Allow-Headers']
    assert 'Access-Control-Allow-Headers' not in preflight(node, FOREIGN_PAGE, 'cache-control').headers


def test_an_origin_that_is_not_allowed_is_logged_once(start):
    server = start('--cors-token-origin', TOKEN_PAGE['Origin'])
    api = Client(server.port)
    for page in (TOKEN_PAGE, {'Origin': f'http://127.0.0.1:{server.port}'}):
        expect(api.get('/', page), 200)
    for _ in range(5):
        api.request('OPTIONS', '/v1/znodes/a', headers={**FOREIGN_PAGE, 'Access-Control-Request-Method': 'GET'})
    server.stop()
    line, = [line for line in server.log().splitlines() if 'origin=' in line]
    assert FOREIGN_PAGE['Origin'] in line and '--cors-token-origin' in line


@pytest.mark.parametrize('options', [['--cors-token-origin=http://a/'], ['--cors-token-origin=*'],
                                     ['--cors-token-origin=http://a', '--cors-origin=http://A']])
def test_a_wrong_token_origin_stops_the_start(tmp_path, options):
    done = subprocess.run([binary(), '--data-dir', tmp_path, '--listen', '127.0.0.1:0', *options], capture_output=True, text=True,
                          env=environment(), timeout=60)
    assert done.returncode == 64 and '--cors-token-origin' in done.stderr
