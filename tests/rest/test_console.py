# SPDX-License-Identifier: Apache-2.0
"""How the console is served: its files, their content security policy, and the --console option."""
import gzip
import re

import pytest

from harness.client import Client, expect
from harness.node import SOURCE

FILES = sorted(file for file in (SOURCE / 'console').iterdir() if file.suffix not in ('.mk', '.LICENSE'))
BROWSER = {'Accept': 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8'}


@pytest.mark.parametrize('file', FILES, ids=lambda file: file.name)
def test_each_file_is_served_under_the_policy(api, file):
    reply = expect(api.request('GET', f'/console/{file.name}'), 200)
    assert reply.body == file.read_bytes()
    assert "default-src 'none'" in reply.headers['Content-Security-Policy']
    assert "require-trusted-types-for 'script'" in reply.headers['Content-Security-Policy']
    assert (reply.headers['X-Content-Type-Options'], reply.headers['Cache-Control']) == ('nosniff', 'no-cache')
    again = api.request('GET', f'/console/{file.name}', headers={'If-None-Match': reply.etag})
    assert (again.status, again.body) == (304, b'')


@pytest.mark.parametrize('file', FILES, ids=lambda file: file.name)
def test_each_file_is_gzipped_if_the_client_accepts_that(api, file):
    packed = expect(api.request('GET', f'/console/{file.name}', headers={'Accept-Encoding': 'gzip, deflate, br'}), 200)
    assert packed.headers['Content-Encoding'] == 'gzip' and 'Accept-Encoding' in packed.headers.all('Vary')
    assert gzip.decompress(packed.body) == file.read_bytes()
    plain = expect(api.request('GET', f'/console/{file.name}', headers={'Accept-Encoding': 'gzip;q=0, br'}), 200)
    assert (plain.body, plain.headers.get('Content-Encoding')) == (file.read_bytes(), None)
    assert plain.etag != packed.etag


def test_the_page_preloads_all_modules_of_its_first_screen():
    """Otherwise a browser finds each module only in the one that imports it, a round trip later."""
    needed, asked = set(), ['app.js', 'tree.js']
    while asked:
        name = asked.pop()
        needed.add(name)
        asked += set(re.findall(r"from '\./(.*?)'", (SOURCE / 'console' / name).read_text(encoding='utf-8'))) - needed
    page = (SOURCE / 'console/index.html').read_text(encoding='utf-8')
    assert set(re.findall(r'<link rel="modulepreload" href="(.*?)">', page)) == needed - {'app.js'}


def test_a_browser_is_redirected_to_the_console(api):
    for url in ('/', '/console'):
        reply = expect(api.request('GET', url, headers=BROWSER), 302)
        assert reply.headers['Location'] == 'console/'
    assert api.request('GET', '/console/').body == (SOURCE / 'console/index.html').read_bytes()


def test_other_files_are_404(api):
    for name in ('x.js', '..%2fREADME.md', 'index.html%00'):
        expect(api.request('GET', f'/console/{name}'), 404, 'not-found')


def test_the_log_has_the_url_of_the_console(start):
    node = start()
    url = re.search(r'console=(\S+)', node.log()).group(1)
    assert url == f'http://127.0.0.1:{node.port}/console/'


def test_console_off_removes_the_console(start):
    node = start('--console', 'off')
    api = Client(node.port)
    for url in ('/console', '/console/', '/console/app.js'):
        expect(api.request('GET', url), 404, 'not-found')
    assert expect(api.request('GET', '/', headers=BROWSER), 200).headers['Content-Type'].startswith('text/html')
    assert 'console=' not in node.log()


def test_read_only_mode_is_passed_to_the_page(start):
    page = expect(Client(start('--console', 'read-only').port).request('GET', '/console/'), 200)
    assert b'<meta name="console" content="read-only">' in page.body
    assert page.headers['Cache-Control'] == 'no-store'
