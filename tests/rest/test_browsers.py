# SPDX-License-Identifier: Apache-2.0
"""Web pages of other origins cannot change anything, unless --cors-origin allows them. Tests the rules for Origin
and Host, directly and with a real browser."""
import contextlib
import http.server
import json
import re
import threading
import time

import pytest

from harness.browsers import chromium
from harness.client import Client, expect, target
from harness.node import ALLOWED_HOST, ALLOWED_ORIGIN, SOURCE
from harness.pace import patience
from harness.streams import DEADLINE_S, Stream

FOREIGN = ['http://evil.example', 'https://evil.example:2181', 'null', 'http://localhost:1',
           'http://127.0.0.1', 'http://127.0.0.1:{port}.evil.example',
           'http://evil.example/127.0.0.1:{port}', 'file://', '', 'http://pages.example',
           'http://pages.example:8080.evil.example', 'http://pages.example:80801',
           'chrome-extension://abcdef', 'http://[::1]:{port}', 'http://127.0.0.1:{port}/']


@pytest.mark.parametrize('origin', FOREIGN)
@pytest.mark.parametrize('method', ['PUT', 'POST', 'DELETE', 'MULTI'])
def test_a_mutation_of_a_foreign_page_is_403(daemon, api, top, origin, method):
    api.put(top + '/victim', 'x')
    before = api.get('/').zxid
    headers = {'Origin': origin.format(port=daemon.port)}
    if method == 'MULTI':
        reply = api.multi({'op': 'delete', 'path': top + '/victim'}, headers=headers)
    else:
        body = None if method == 'DELETE' else b'x'
        path = top + ('/new' if method == 'POST' else '/victim')
        reply = api.request(method, target(path), body, headers)
    assert expect(reply, 403, 'cross-origin').json['outcome'] == 'not_applied'
    assert api.get('/').zxid == before


@pytest.mark.parametrize('origin', ['http://127.0.0.1:{port}', ALLOWED_ORIGIN, None])
def test_a_mutation_of_our_own_page_is_served(daemon, api, top, origin):
    headers = {'Origin': origin.format(port=daemon.port)} if origin else {}
    expect(api.put(top, 'x', headers=headers), 200)
    expect(api.multi({'op': 'check', 'path': top}, headers=headers), 200)
    expect(api.delete(top, headers=headers), 204)


def test_own_origin_is_derived_from_the_host_header(daemon, api, top):
    host = f'localhost:{daemon.port}'
    expect(api.put(top, 'x', headers={'Host': host, 'Origin': f'http://{host}'}), 200)
    expect(api.put(top, 'x', headers={'Host': host, 'Origin': 'http://127.0.0.1:1'}), 403)


def test_reply_to_a_foreign_page_has_no_cors_headers(api, top):
    reply = expect(api.get(top, headers={'Origin': 'http://evil.example'}), 200)
    assert not [name for name, _ in reply.headers.pairs if name.startswith('access-control')]


def test_a_preflight_is_not_granted(api, top):
    reply = api.request('OPTIONS', target(top), headers={
        'Origin': 'http://evil.example', 'Access-Control-Request-Method': 'PUT'})
    assert not [name for name, _ in reply.headers.pairs if name.startswith('access-control')]


@pytest.mark.parametrize('host', ['evil.example', 'evil.example:2181', 'localhost.evil.example',
                                  '127.0.0.1.evil.example', 'xlocalhost', 'curlew.example.evil',
                                  '2130706433.evil', 'example'])
@pytest.mark.parametrize('method', ['GET', 'PUT'])
def test_unknown_host_is_421(api, top, host, method):
    body = b'x' if method == 'PUT' else None
    reply = api.request(method, target(top), body, {'Host': host})
    expect(reply, 421, 'misdirected')
    assert api.stat(top)['version'] == 0


@pytest.mark.parametrize('host', ['localhost', 'localhost:1', 'LOCALHOST', '127.0.0.1', '127.9.9.9:80',
                                  '[::1]', '[::1]:2181', '0.0.0.0:2181', ALLOWED_HOST,
                                  ALLOWED_HOST + ':99', ALLOWED_HOST.upper()])
def test_localhost_its_addresses_and_allowed_hosts_are_served(api, top, host):
    expect(api.get(top, headers={'Host': host}), 200)


def test_name_in_the_listen_address_is_an_allowed_host(start):
    node = start(listen='127.1:0')  # the Host check takes this for a name, not an IP address
    expect(Client(node.port).get('/', headers={'Host': f'127.1:{node.port}'}), 200)
    reply = expect(Client(node.port).get('/', headers={'Host': 'a.example'}), 421)
    assert '--allowed-host a.example' in reply.json['detail']


def test_docker_image_allows_the_service_name_as_host(start):
    """The other containers of a compose file use http://curlew:2181."""
    line = re.search(r'^ENV (.*)$', (SOURCE / 'docker/Dockerfile').read_text(), re.M).group(1)
    environ = dict(word.split('=', 1) for word in line.split()) | {'CURLEW_PUBLISHED': '127.0.0.1:2181'}
    node = start(listen=environ['CURLEW_LISTEN'].replace(':2181', ':0'), environ=environ)
    for host, status in (('curlew:2181', 200), ('localhost:2181', 200), ('evil.example', 421)):
        for url in ('/v1/znodes', '/metrics'):
            assert Client(node.port).request('GET', url, headers={'Host': host}).status == status


@pytest.mark.http1
@pytest.mark.parametrize('host', ['', ':80', '[::1', 'a b', 'localhost:x', 'user@localhost',
                                  'localhost/', 'evil.example, localhost'])
def test_a_malformed_host_is_refused(api, top, host):
    assert api.get(top, headers={'Host': host}).status in (400, 421)


# ---- A real browser ------------------------------------------------------------------------------

PAGE = '''<!doctype html><title>page</title><script>
const attempts = %s;
async function run() {
  const results = [];
  for (const [url, options] of attempts) {
    try {
      const reply = await fetch(url, options);
      results.push([url, options.method, reply.type, reply.status]);
    } catch (error) {
      results.push([url, options.method, 'error', String(error)]);
    }
  }
  for (const url of %s)
    results.push([url, 'beacon', navigator.sendBeacon(url, 'beacon')]);
  await fetch('/done', {method: 'POST', body: JSON.stringify(results)});
}
run();
</script>'''


class Page(http.server.BaseHTTPRequestHandler):
    """Serves the test page and receives its report."""

    def do_GET(self):
        body = self.server.page.encode()
        self.send_response(200)
        self.send_header('Content-Type', 'text/html; charset=utf-8')
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        report = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        self.send_response(204)
        self.end_headers()
        if self.path == '/done':
            self.server.report = report
            self.server.done.set()
        else:
            self.server.refused()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def page_server():
    server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Page)
    server.done, server.report, server.page = threading.Event(), None, ''
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    try:
        yield server
    finally:
        server.shutdown()
        server.server_close()
        thread.join()


def browse(url, server, profile):
    """Opens the URL in a headless browser, waits for the page's report and returns it."""
    with chromium.process(profile, '--host-resolver-rules=MAP evil.example 127.0.0.1', url):
        assert server.done.wait(patience(40)), 'the page did not report'
    return server.report


def attempts(base, path):
    """Returns the writes that a page can try, with and without a CORS preflight."""
    node, text = base + target(path), {'Content-Type': 'text/plain'}
    tries = []
    for mode in ('no-cors', 'cors'):
        tries += [
            [f'{node}/new-{mode}', {'method': 'POST', 'mode': mode, 'headers': text, 'body': 'x'}],
            [f'{node}/seq-?sequential', {'method': 'POST', 'mode': mode, 'body': 'x'}],
            [f'{base}/v1/multi', {'method': 'POST', 'mode': mode, 'headers': text, 'body':
             json.dumps({'ops': [{'op': 'delete', 'path': path + '/victim'}]})}],
        ]
    tries += [[f'{node}/victim', {'method': method, 'mode': 'cors', **more}]
              for method, more in (('PUT', {'body': 'x'}), ('DELETE', {}))]
    return tries


def visit(daemon, path, profile, host, base_host):
    base = f'http://{base_host}:{daemon.port}'
    with page_server() as server:
        server.page = PAGE % (json.dumps(attempts(base, path)),
                              json.dumps([f'{base}{target(path)}/beacon']))
        return browse(f'http://{host}:{server.server_address[1]}/', server, profile)


@pytest.mark.parametrize('host, base_host', [('localhost', '127.0.0.1'),
                                             ('evil.example', 'evil.example')],
                         ids=['other-port', 'rebound-name'])
def test_a_real_page_of_another_origin_changes_nothing(daemon, api, top, tmp_path, host, base_host):
    api.put(top + '/victim', 'precious')
    before = api.get(top, view='tree').json
    report = visit(daemon, top, tmp_path / 'profile', host, base_host)
    assert len(report) == 9
    assert api.get(top, view='tree').json == before, report
    assert api.data(top + '/victim') == b'precious'


def test_a_real_page_of_an_allowed_origin_writes(start, tmp_path):
    """The control experiment: the same page does change data if its origin is allowed."""
    with page_server() as server:
        origin = f'http://localhost:{server.server_address[1]}'
        daemon = start('--cors-origin', origin)
        api = Client(daemon.port)
        api.put('/t/victim', 'precious', parents=True)
        base = f'http://127.0.0.1:{daemon.port}'
        server.page = PAGE % (json.dumps(attempts(base, '/t')), '[]')
        report = browse(origin + '/', server, tmp_path / 'profile')
    assert 'new-no-cors' in api.children('/t'), report
    assert api.stat('/t/victim') is None, report


WATCHING = '''<!doctype html><title>page</title><script>
const source = new EventSource('%s');
let refusals = 0;
function report(...what) {
  fetch('/done', {method: 'POST', body: JSON.stringify(what)});
}
source.addEventListener('bookmark', () => report('bookmark', refusals));
source.onerror = () => {
  refusals++;
  if (source.readyState === EventSource.CLOSED)
    report('gave up', refusals);
  else
    fetch('/refused', {method: 'POST', body: '[]'});
};
</script>'''


def open_once_there_is_room(port):
    """Opens a stream, with retries: the connection of the readiness check counts against the limit until the daemon
    notices that it is closed."""
    until = time.monotonic() + DEADLINE_S
    while True:
        try:
            return Stream(port, '/')
        except ConnectionError:
            if time.monotonic() > until:
                raise


def test_a_real_event_source_reconnects_to_an_overloaded_server(start, tmp_path):
    with page_server() as server:
        origin = f'http://localhost:{server.server_address[1]}'
        daemon = start('--cors-origin', origin, '--max-connections', '3')
        opened = [open_once_there_is_room(daemon.port) for _ in range(3)]
        for stream in opened:
            stream.next()
        server.page = WATCHING % f'http://127.0.0.1:{daemon.port}/v1/watch/a'
        server.refused = lambda: [stream.close() for stream in opened]
        kind, refusals = browse(origin + '/', server, tmp_path / 'profile')
    assert kind == 'bookmark' and refusals >= 1


# ---- CORS ----------------------------------------------------------------------------------------

@pytest.mark.parametrize('origin', ['http://evil.example', 'null', 'http://pages.example'])
def test_other_origins_get_no_cors_headers(api, top, origin):
    for reply in (api.get(top, {'Origin': origin}),
                  api.request('OPTIONS', target(top), headers={
                      'Origin': origin, 'Access-Control-Request-Method': 'PUT'})):
        assert not [name for name, _ in reply.headers.pairs if name.startswith('access-control')]


def test_pages_of_an_allowed_origin_may_read_everything(api, top):
    origin = {'Origin': ALLOWED_ORIGIN}
    tag = api.get(top).etag
    for reply in (api.get(top, origin), api.get(top + '/absent', origin), api.put(top, 'x', origin),
                  api.get(top, {**origin, 'If-None-Match': tag}), api.get(top, origin, wait='1ms'),
                  api.request('GET', '/readyz', headers=origin)):
        assert reply.headers['Access-Control-Allow-Origin'] == ALLOWED_ORIGIN
        exposed = {name.strip() for name in
                   reply.headers['Access-Control-Expose-Headers'].split(',')}
        assert {'ETag', 'X-Zxid', 'Location', 'Retry-After', 'Curlew-Stat'} <= exposed
        assert 'Origin' in reply.headers['Vary']
    assert 'Access-Control-Allow-Origin' not in api.get(top).headers


def test_preflight_of_an_allowed_origin_is_granted(api, top):
    ask = {'Origin': ALLOWED_ORIGIN, 'Access-Control-Request-Method': 'DELETE',
           'Access-Control-Request-Headers': 'if-match, idempotency-key'}
    reply = expect(api.request('OPTIONS', target(top), headers=ask), 204)
    assert reply.headers['Access-Control-Allow-Origin'] == ALLOWED_ORIGIN
    assert 'DELETE' in reply.headers['Access-Control-Allow-Methods']
    allowed = reply.headers['Access-Control-Allow-Headers'].lower()
    assert all(name in allowed for name in ('if-match', 'idempotency-key', 'last-event-id'))
    plain = api.request('OPTIONS', target(top), headers={'Origin': ALLOWED_ORIGIN})
    assert 'Access-Control-Allow-Methods' not in plain.headers


def test_streams_of_an_allowed_origin_have_cors_headers(daemon, top):
    with Stream(daemon.port, top, headers={'Origin': ALLOWED_ORIGIN}) as stream:
        assert stream.headers['Access-Control-Allow-Origin'] == ALLOWED_ORIGIN
        assert stream.next().kind == 'bookmark'
