# SPDX-License-Identifier: Apache-2.0
"""Attacks by other web pages while a user is logged in. They come from another port of the same host (whose requests
carry the user's cookie), from another site, and through DNS rebinding."""
import contextlib
import http.server
import json
import threading

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon

STRANGE_HOST = 'evil.example'  # conftest.py makes the browser resolve it to 127.0.0.1
SECRET = 'precious'
VALUE = f'window.stolen = "{SECRET}"'  # runs if a page loads the value as a script

# JavaScript helpers for the attacks. Each returns what the page could learn. `framed` and `posted` resolve when their
# frame has loaded.
TOOLS = '''
const changed = async (target, options) =>
    (await fetch(api + target, {credentials: 'include', ...options})).status;
const simple = {method: 'POST', mode: 'no-cors', headers: {'Content-Type': 'text/plain'}};
const framed = (prepare) => new Promise((done) => {
    const frame = document.createElement('iframe');
    frame.name = 'f' + Math.random();
    document.body.append(frame);
    frame.onload = () => { try { done(frame.contentDocument.body.innerText); } catch (error) { done(String(error)); } };
    prepare(frame);
});
const posted = (target, name, value) => framed((frame) => {
    const form = document.createElement('form');
    Object.assign(form, {method: 'POST', enctype: 'text/plain', action: api + target, target: frame.name});
    const field = document.createElement('textarea');
    Object.assign(field, {name, value});
    form.append(field);
    document.body.append(form);
    form.submit();
});
const deletion = JSON.stringify({ops: [{op: 'delete', path: top + '/victim'}]});
'''
WRITES = {
    'put': "changed('/znodes' + top, {method: 'PUT', body: 'x'})",
    'delete': "changed('/znodes' + top + '/victim', {method: 'DELETE'})",
    'post as text': "changed('/znodes' + top + '/new', {...simple, body: 'x'})",
    'multi as text': "changed('/multi', {...simple, body: deletion})",
    'beacon': "changed('/znodes' + top + '/beacon', {...simple, keepalive: true, body: 'x'})",
    'form': "posted('/znodes' + top + '/form', 'a', 'x')",
    # A form sends name=value. The "=" ends up inside the znode's data, so the body is valid JSON.
    'form as JSON': """posted('/multi', `{"ops":[{"op":"set","path":"${top}/victim","data":"`, '"}]}')""",
}
READS = {
    'fetch': "fetch(api + '/znodes' + top, {credentials: 'include'}).then((reply) => reply.text())",
    'unseen fetch': "fetch(api + '/znodes' + top, {credentials: 'include', mode: 'no-cors'}).then((reply) => reply.text())",
    'events': '''new Promise((done) => {
        const source = new EventSource(api + '/watch' + top + '?initial&data', {withCredentials: true});
        source.addEventListener('snapshot', ({data}) => { source.close(); done(data); });
        source.onerror = () => { source.close(); done('closed'); };
    })''',
    'script': '''new Promise((done) => {
        const script = document.createElement('script');
        script.onload = script.onerror = () => done(window.stolen);
        script.src = api + '/znodes' + top + '?raw';
        document.body.append(script);
    })''',
    'frame': "framed((frame) => { frame.src = api + '/znodes' + top; })",
}


class Blank(http.server.BaseHTTPRequestHandler):
    """Serves an empty page."""

    def do_GET(self):
        body = b'<!doctype html><title>page</title><body>'
        self.send_response(200)
        self.send_header('Content-Type', 'text/html')
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture(scope='module')
def strange_port():
    """The port of another web server on this machine, which serves the attacker's page."""
    server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Blank)
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    yield server.server_address[1]
    server.shutdown()
    server.server_close()
    thread.join()


@contextlib.contextmanager
def logged_in(directory, browser, *options):
    """Yields a node that requires tokens. The browser has the login cookie of a user with admin rights there."""
    node = Closed(Daemon(directory, '--access', 'closed', *options).start())
    user = node.user('somebody', {'/': 'admin'})
    tab = browser.open(f'http://127.0.0.1:{node.server.port}/console/')
    tab.wait('document.readyState === "complete" && location.port')
    login = json.dumps({'method': 'POST', 'headers': {'Authorization': user.authorization}})
    assert tab.run(f'fetch("/v1/login", {login}).then((reply) => reply.status)') == 204
    node.own = tab
    yield node
    tab.close()
    node.server.stop()


@pytest.fixture(scope='module')
def node(module_path, browser):
    with logged_in(module_path / 'node', browser) as made:
        yield made


@pytest.fixture(scope='module')
def trusting(module_path, browser, strange_port):
    """A node that trusts the attacker's origin (--cors-origin)."""
    with logged_in(module_path / 'trusting', browser, '--cors-origin', f'http://127.0.0.1:{strange_port}') as made:
        yield made


@pytest.fixture(params=['127.0.0.1', STRANGE_HOST], ids=['other-port', 'other-site'])
def page(request, browser, strange_port):
    tab = browser.open(f'http://{request.param}:{strange_port}/')
    tab.wait('document.title === "page"')
    yield tab
    tab.close()


def prepare(node):
    for path, value in (('/t', VALUE), ('/t/victim', 'x')):
        node.root.put(path, value)
    for path in ('/t/new', '/t/beacon', '/t/form'):
        node.root.delete(path)
    return tree(node)


def tree(node):
    return expect(node.root.get('/t', view='tree'), 200).json


def attack(tab, node, expression):
    base = f'http://127.0.0.1:{node.server.port}/v1'
    return tab.run(f'(async () => {{ const api = {json.dumps(base)}, top = "/t"; {TOOLS}\n'
                   f'try {{ return String(await {expression}); }} catch (error) {{ return String(error); }} }})()')


@pytest.mark.parametrize('name', WRITES)
def test_a_page_of_another_origin_cannot_write(node, page, name):
    before = prepare(node)
    told = attack(page, node, WRITES[name])
    assert tree(node) == before, told


@pytest.mark.parametrize('name', READS)
def test_a_page_of_another_origin_cannot_read(node, page, name):
    prepare(node)
    assert SECRET not in attack(page, node, READS[name])


def test_the_same_attacks_succeed_where_they_are_allowed(trusting, browser, strange_port):
    """Otherwise their failure would prove nothing. Even a trusted origin cannot load a value as a script or read it
    from a frame."""
    tab = browser.open(f'http://127.0.0.1:{strange_port}/')
    tab.wait('document.title === "page"')
    for name, expression in WRITES.items():
        before = prepare(trusting)
        told = attack(tab, trusting, expression)
        assert tree(trusting) != before, (name, told)
    prepare(trusting)
    learnt = {name for name, expression in READS.items() if SECRET in attack(tab, trusting, expression)}
    tab.close()
    assert learnt == {'fetch', 'events'}


def test_a_page_of_another_origin_cannot_log_out_or_create_a_token(node, page):
    tokens = node.root.request('GET', '/v1/tokens?user=somebody').json
    attack(page, node, "changed('/login', {method: 'DELETE'})")
    attack(page, node, "changed('/tokens', {...simple, body: '{\"ttl_ms\":60000}'})")
    assert node.root.request('GET', '/v1/tokens?user=somebody').json == tokens
    assert node.own.run('fetch("/v1/znodes").then((reply) => reply.status)') == 200


def test_the_console_cannot_be_framed(node, page):
    """Otherwise a page could trick the user into clicking in a hidden console (clickjacking)."""
    attack(page, node, "framed((frame) => { frame.src = api.replace('/v1', '/console/'); })")
    page.wait_complaint('frame-ancestors')


def test_dns_rebinding_is_refused(module_path, browser):
    """After DNS rebinding the browser sees the page and the node as one origin, and an open node requires no token."""
    open_node = Daemon(module_path / 'open').start()
    api = Client(open_node.port)
    expect(api.put('/t', VALUE), 201)
    tab = browser.open(f'http://{STRANGE_HOST}:{open_node.port}/console/')
    tab.wait(f'location.host === "{STRANGE_HOST}:{open_node.port}" && document.readyState === "complete"')
    for options in ({}, {'method': 'PUT', 'body': 'x'}, {'method': 'DELETE'}):
        status, text = tab.run(f'fetch("/v1/znodes/t", {json.dumps(options)}).then(async (reply) => [reply.status, await reply.text()])')
        assert status == 421 and SECRET not in text
    tab.close()
    assert api.data('/t').decode() == VALUE
    open_node.stop()
