# SPDX-License-Identifier: Apache-2.0
"""The reference page at /reference, and its curl lines."""
import contextlib
import os
import re
import shlex
import subprocess

import pytest

from harness import contract, proxies
from harness.closed import Closed
from harness.node import Daemon
from harness.pace import patience

OPERATIONS = {operation['operationId']: operation for _, _, operation in contract.operations()}
# These statuses mean that the node has understood the request, but is in another state than the example needs.
OTHER_STATE = (404, 409, 410, 412)


@contextlib.contextmanager
def shown(browser, url):
    tab = browser.open(url)
    tab.show()
    tab.wait('document.querySelector("#schemas")')
    yield tab
    tab.close()
    assert not tab.complaints


def open_all(tab):
    """The entries are hidden, because their layout would take a second."""
    tab.run('document.querySelectorAll(".entry").forEach((entry) => entry.hidden = entry.open = true)')
    tab.wait('[...document.querySelectorAll(".entry")].every((entry) => entry.children.length === 2)')


def curl_lines(tab):
    return tab.run('Object.fromEntries([...document.querySelectorAll(".curl pre")].map((line) => [line.closest(".entry").id, line.textContent]))')


def status_of(line, directory, token):
    """Runs a line in a shell until the reply begins, because a stream does not end."""
    (directory / 'token').write_text(token + '\n')
    with subprocess.Popen(['sh', '-c', f'exec {line} -sS -D /dev/stderr --max-time {patience(20)}'], cwd=directory, text=True,
                          env={'PATH': os.environ['PATH'], 'CURLEW_TOKEN_FILE': 'token'}, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as curl:
        first = curl.stderr.readline()
        curl.kill()
    assert first.startswith('HTTP/1.1 '), (line, first)
    return int(first.split()[1])


@pytest.fixture
def closed(tmp_path):
    node = Daemon(tmp_path / 'closed', '--access', 'closed', '--console', 'off').start()
    yield node
    node.stop()


def test_the_node_understands_the_curl_line_of_every_operation(browser, closed, tmp_path):
    with shown(browser, f'http://127.0.0.1:{closed.port}/reference') as tab:
        open_all(tab)
        assert tab.run('[...document.links].filter((link) => link.hash && !document.querySelector(link.hash)).map(String)') == []
        assert not any('TOKEN' in line for line in curl_lines(tab).values())
        tab.run('document.querySelector("#token").click()')
        lines = curl_lines(tab)
    assert lines.keys() == OPERATIONS.keys()
    assert set(re.findall(r'ttl=(\w+)', ' '.join(lines.values()))) == {'10s'}  # a copied line must not hold a lock for long
    token, refused = Closed(closed).user('admin', {'/': 'admin'}).token, {}
    assert [status_of(lines[name], tmp_path, token) for name in ('znode_put', 'znode_patch', 'znode_post', 'multi_post')] == [201, 200, 201, 200]
    for name in sorted(lines):
        line = lines[name]
        words = shlex.split(line)
        method = 'HEAD' if '-I' in words else words[words.index('-X') + 1] if '-X' in words else 'GET'
        assert contract.operation_of(method, words[-1]) is OPERATIONS[name], line
        status = status_of(line, tmp_path, token)
        if status >= 400 and status not in OTHER_STATE:
            refused[name] = status
    assert refused == {'root_znode_delete': 400}  # as its summary says


def test_the_page_and_its_lines_keep_the_prefix_of_a_proxy(browser, nodes, tmp_path):
    proxy = proxies.nginx(tmp_path, nodes)
    try:
        base = f'http://{proxy.host}:{proxy.port}/curlew'
        with shown(browser, f'{base}/reference#znode_put') as tab:
            tab.wait('document.querySelector(".curl")')
            line = tab.run('document.querySelector(".curl pre").textContent')
            assert tab.run('performance.getEntriesByType("resource").map((entry) => entry.name)') == [f'{base}/openapi.json']
        assert line == 'curl -X PUT -d \'{"pool":{"max":10}}\' ' + f"'{base}/v1/znodes/app/config?parents'"
    finally:
        proxy.stop()


def test_links_and_the_filter_lead_to_entries(browser, nodes):
    visible = '[...document.querySelectorAll(".entry")].filter((entry) => entry.checkVisibility()).map((entry) => entry.id)'
    with shown(browser, f'http://{nodes[0].host}:{nodes[0].port}/reference#znode_put') as tab:
        tab.wait('document.querySelector("#znode_put[open] .curl")')
        assert '"<mzxid>"' in tab.run('document.querySelector("#znode_put").textContent')  # text, not a tag
        tab.run('document.querySelector("#filter").focus()')
        tab.type('Release LOCK')
        assert tab.run(visible) == ['lock_delete']
        tab.type(' nothing')
        assert 'No operation or schema matches.' in tab.text()
        tab.run('document.querySelector("#znode_put [href=\'#Stat\']").click()')
        tab.wait('document.querySelector("#Stat").innerText.includes("numChildren")')
        tab.resize(360, 700)
        assert tab.run('document.documentElement.scrollWidth') <= 360


@pytest.fixture
def lock_post(browser, nodes):
    """The page, with this entry open."""
    with shown(browser, f'http://{nodes[0].host}:{nodes[0].port}/reference#lock_post') as tab:
        tab.wait('document.querySelector("#lock_post .curl")')
        yield tab


def test_an_arrow_shows_whether_an_entry_is_open(lock_post):
    arrow = 'getComputedStyle(document.querySelector("#%s > summary"), "::before").%s'
    assert lock_post.run(arrow % ('lock_get', 'content')) != 'none'
    assert lock_post.run(arrow % ('lock_get', 'rotate')) != lock_post.run(arrow % ('lock_post', 'rotate'))


def test_the_menu_leads_to_every_operation_once(lock_post):
    menu = dict(lock_post.run('[...document.querySelectorAll("nav a")].map((link) => '
                              '[link.text, [...document.querySelectorAll(`${link.hash} .entry`)].map((entry) => entry.id)])'))
    del menu['Schemas']
    assert sorted(sum(menu.values(), [])) == sorted(OPERATIONS)
    assert 'group_post' in menu['Groups'] and 'history_get' in menu['History'] and 'quota_put' in menu['Quotas']


def test_a_long_description_continues_below_the_parameters(lock_post):
    text = lock_post.run('document.querySelector("#lock_post").innerText')
    assert text.index('Adds an entry') < text.index('\nQuery\n') < text.index('Each holder gets')
