# SPDX-License-Identifier: Apache-2.0
"""Everything besides znodes: /, health checks, cluster status, OPTIONS, and the headers of every reply."""
import base64
import hashlib
import re
import subprocess

import pytest

from harness.client import Client, expect
from harness.pace import patience


def test_the_root_names_the_service_and_links_to_its_resources(api):
    page = expect(api.request('GET', '/'), 200).json
    assert page['name'] == 'curlew'
    for link in ('/v1/znodes', '/openapi.yaml', '/v1/cluster'):
        assert link in str(page), link


def test_the_examples_of_the_root_can_be_pasted(start, tmp_path):
    node = start()
    page = Client(node.port).request('GET', '/').json
    for name, shown in (('write', 'greeting'), ('read', 'hello'), ('list', 'greeting')):
        ran = subprocess.run(['sh', '-c', page[name]], capture_output=True, text=True, timeout=patience(20))
        assert shown in ran.stdout, page[name]
    assert f'http://127.0.0.1:{node.port}/v1/watch' in page['follow']


BROWSER = {'Accept': 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8'}


def test_a_browser_gets_a_static_page_with_a_strict_policy(start):
    """The node serves this page when the console is off."""
    daemon = start('--console', 'off')
    api = Client(daemon.port)
    reply = expect(api.request('GET', '/', headers=BROWSER), 200)
    text = reply.body.decode()
    assert reply.headers['Content-Type'] == 'text/html; charset=utf-8'
    assert reply.headers['Cache-Control'] == 'no-store'
    style = re.search('<style>(.*)</style>', text, re.S).group(1)
    digest = base64.b64encode(hashlib.sha256(style.encode()).digest()).decode()
    assert reply.headers['Content-Security-Policy'] == \
        f"default-src 'none'; style-src 'sha256-{digest}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    assert f'curl http://127.0.0.1:{daemon.port}/v1/znodes/greeting' in text and 'It is ready.' in text
    links = re.findall('<a href="([^"/][^"]*)">', text)
    assert len(links) > 5
    for link in set(links) - {'v1/multi', 'v1/watch'}:
        reply = expect(api.request('GET', f'/{link}', headers=BROWSER), 200)
        assert reply.headers['Content-Type'].partition(';')[0] in ('application/json', 'text/plain', 'text/html'), f'{link} is not shown'


@pytest.mark.http1
@pytest.mark.parametrize('host', ['<script>alert(1)</script>', 'a"b', "a'b", 'a$(id)', 'a;id', 'a`id`', 'a&b'])
def test_a_malicious_host_header_is_not_echoed_in_the_root(start, host):
    node = start('--console', 'off', '--access', 'closed')  # a closed node accepts any host name
    for headers in ({}, BROWSER):
        reply = Client(node.port).request('GET', '/', headers={**headers, 'Host': host})
        assert reply.status == 400 or b'http://HOST/v1' in reply.body and host.encode() not in reply.body


@pytest.mark.parametrize('path', ['/livez', '/readyz', '/readyz?verbose'])
def test_a_healthy_node_is_alive_and_ready(api, path):
    expect(api.request('GET', path), 200)


def test_openapi_yaml_is_the_file(api):
    from harness.contract import FILE
    reply = expect(api.request('GET', '/openapi.yaml'), 200)
    version = expect(api.request('GET', '/'), 200).json['version']
    assert reply.body == FILE.read_bytes().replace(b'@VERSION@', version.encode())


def test_a_cluster_of_one_leads_itself(api, top):
    reply = expect(api.request('GET', '/v1/cluster'), 200)
    cluster = reply.json
    assert cluster['leader'] == cluster['node'] == int(reply.headers['X-Node'])
    # The node records its zxid before it replies to a write; otherwise this value could be lower.
    assert cluster['zxid'] >= api.stat(top)['czxid']
    assert re.fullmatch(r'\d+\.\d+', cluster['ballot'])
    assert (cluster['voters'], cluster['tolerates']) == (1, 0)
    itself, = cluster['members']
    assert (itself['id'], itself['role'], itself['lag_zxids'], itself['rtt_ms']) == (cluster['node'], 'leader', 0, None)
    assert (itself['ready'], itself['reason'], itself['client']) == (True, None, f'http://127.0.0.1:{api.port}')
    assert itself['disk_free_bytes'] > 0
    assert (itself['access'], cluster['warnings']) == ('open', [])
    assert itself['version'] == api.request('GET', '/').json['version']


@pytest.mark.parametrize('everywhere', ['*:0', ':0', '0.0.0.0:0'])
def test_a_node_on_all_addresses_reports_no_client_url(start, everywhere):
    """The URL is null, because a guessed address could lead the console's users to another server."""
    node = start('--access', 'open', listen=everywhere)
    member, = Client(node.port).request('GET', '/v1/cluster').json['members']
    assert member['client'] is None
    assert f'console=http://127.0.0.1:{node.port}/console/' in node.log()


def test_the_cluster_id_stays_and_the_ballot_grows(start):
    daemon = start()
    before = Client(daemon.port).request('GET', '/v1/cluster').json
    daemon.terminate()
    daemon.start()
    after = Client(daemon.port).request('GET', '/v1/cluster').json
    assert after['cluster_id'] == before['cluster_id']
    assert int(after['ballot'].split('.')[0]) > int(before['ballot'].split('.')[0])


def test_the_node_number_is_an_option(start):
    daemon = start('--id', 7)
    reply = Client(daemon.port).get('/')
    assert reply.headers['X-Node'] == '7'


URLS = ['/', '/livez', '/readyz', '/openapi.yaml', '/v1/cluster', '/v1/znodes', '/problems/internal']


@pytest.mark.parametrize('url', URLS)
def test_head_is_answered_wherever_get_is(api, url):
    got, head = api.request('GET', url), expect(api.request('HEAD', url), 200)
    assert head.body == b''
    assert head.headers.get('Content-Type') == got.headers.get('Content-Type')


def test_request_ids_are_unique(daemon, api):
    other = Client(daemon.port)
    ids = [client.request('GET', url).headers['X-Request-Id']
           for url in URLS * 20 for client in (api, other)]
    assert len(set(ids)) == len(ids)


def test_request_ids_differ_between_runs(start):
    daemon = start()
    first = {Client(daemon.port).get('/').headers['X-Request-Id'] for _ in range(5)}
    daemon.terminate()
    daemon.start()
    assert not first & {Client(daemon.port).get('/').headers['X-Request-Id'] for _ in range(5)}


def test_zxids_never_decrease(daemon, top):
    clients = [Client(daemon.port) for _ in range(3)]
    last = 0
    for turn in range(30):
        writer, reader = clients[turn % 3], clients[(turn + 1) % 3]
        written = writer.put(top, str(turn)).zxid
        assert written > last
        assert reader.get(top).zxid >= written
        last = written


def test_errors_carry_the_zxid_too(api, top):
    zxid = api.put(top, 'x').zxid
    assert api.get(top + '/missing').zxid >= zxid
    assert expect(api.put(top, 'y', version=9), 412).json['zxid'] >= zxid


@pytest.mark.parametrize('url', [*URLS, '/v1/multi', '/v1/znodes/some/where'])
def test_options_is_204_with_allow(api, url):
    reply = expect(api.request('OPTIONS', url), 204)
    assert reply.body == b'' and 'OPTIONS' in reply.headers['Allow']


def test_no_reply_names_the_library(api):
    assert 'microhttpd' not in str(api.get('/').headers.pairs).lower()


@pytest.mark.parametrize('url', URLS)
def test_resources_are_not_served_as_html(api, url):
    reply = api.request('GET', url)
    assert 'html' not in reply.headers['Content-Type']


def test_nothing_allows_other_origins_to_read(api):
    reply = api.get('/', headers={'Origin': 'http://evil.example'})
    assert 'Access-Control-Allow-Origin' not in reply.headers
