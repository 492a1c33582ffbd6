# SPDX-License-Identifier: Apache-2.0
"""Every call of a client, behind a proxy that answers with foreign pages, cuts replies and repeats requests. The result
or error must agree with what has happened in the cluster."""
import collections
import contextlib
import http.client
import http.server
import itertools
import json
import socket
import threading
import time

import pytest

from harness.client import Client, expect
from harness.node import Daemon
from harness.pace import leisure
from .driver import Failure
from .entries import NEVER_S, entries
from .network import page, problem, shut, spawn

pytestmark = pytest.mark.real_time
Reply = collections.namedtuple('Reply', 'status headers body')
PATIENCE_S = 10 / 6  # then a client gives up its first attempt, whose outcome is unknown


def frame(reply, length=None, without=None):
    """Returns a node's reply as a proxy sends it. X-Zxid is the last header."""
    names = [name for name in ('Content-Type', 'X-Node', 'Curlew-Stat', 'X-Zxid') if name in reply.headers and name != without]
    head = [f'HTTP/1.1 {reply.status} OK', 'Connection: close', *([] if length is None else [f'Content-Length: {length}']),
            *(f'{name}: {reply.headers[name]}' for name in names), '', '']
    return '\r\n'.join(head).encode() + reply.body


def after(answer):
    return lambda ask: ask() and answer


def cut(where, length=lambda whole, part: None):
    def act(ask):
        reply = ask()
        part = reply.body[:where]
        return frame(reply._replace(body=part), length(len(reply.body), len(part)))
    return act


NO_NODE = json.dumps({'type': '/problems/no-node', 'status': 404, 'outcome': 'not_applied'})
LOST = json.dumps({'type': '/problems/lock-lost', 'status': 412, 'outcome': 'not_applied'})
PAGES = {'200': page(200), 'empty-200': page(200, '', more='X-Node: 1\r\n'), '404': page(404, NO_NODE, 'application/problem+json'),
         '302': page(302, more='Location: /pass/v1/cluster\r\n'), '503': page(503)}
# For each fault: what the proxy sends, given a function that asks the node; and the outcome of a change afterwards.
FAULTS = {
    **{name: (lambda _, answer=answer: answer, 'unknown') for name, answer in PAGES.items()},
    **{f'late-{name}': (after(answer), 'unknown') for name, answer in PAGES.items()},
    '412': (lambda _: page(412, LOST, 'application/problem+json'), 'unknown'),
    '403': (lambda _: page(403), 'not_applied'),
    '429': (lambda _: page(429), 'unknown'),
    'another-request': (after(page(200, '{}', 'application/json', 'X-Zxid: 1\r\nCurlew-Route: GET /v1/cluster\r\n')), 'unknown'),
    'cut-token': (lambda ask: frame(ask()._replace(body=b''))[:-5], 'unknown'),
    'cut-body': (cut(-2, lambda whole, part: whole), 'unknown'),
    'cut-with-length': (cut(-2, lambda whole, part: part), 'unknown'),
    'cut-to-nothing': (cut(0), 'unknown'),
    'repeated': (lambda ask: ask() and None, None),
    'own-503': (lambda _: problem(503, 'no-leader'), 'not_applied'),
    'repeated-503': (after(problem(503, 'no-leader', outcome='unknown')), 'unknown'),
    'repeated-503-server': (after(problem(503, 'no-leader', more='Server: nginx\r\n')), 'unknown'),
    'repeated-429-via': (after(problem(429, 'rate-limited', more='Via: 1.1 edge\r\n')), 'unknown'),
}
ENDINGS = {**dict.fromkeys(['pass', 'no-accept', 'no-accept-or-close'], lambda _: None),  # the last is like Nuxt's proxy
           'no-stat': lambda ask: frame(ask(), without='Curlew-Stat'),
           'refuse': lambda _: problem(401, 'unauthenticated'),
           'full': after(problem(507, 'disk-full', more='Server: nginx\r\n')),
           'no-room': lambda _: problem(507, 'disk-full'),
           'busy': lambda _: problem(429, 'rate-limited', outcome='unknown', more='Server: nginx\r\n')}


class Handler(http.server.BaseHTTPRequestHandler):
    """The prefix of the URL, /FAULT/METHOD, names the fault and the requests that it hits."""

    def serve(self):
        _, fault, method, target = self.path.split('/', 3)
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        headers = {**{name.lower(): value for name, value in self.headers.items()}, 'connection': 'close', 'content-length': len(body)}
        if fault.startswith('no-accept'):
            headers['accept'] = '*/*'
        lines = [f'{self.command} /{target} HTTP/1.1', *(f'{name}: {value}' for name, value in headers.items()), '', '']
        self.message = '\r\n'.join(lines).encode() + body
        act = ENDINGS.get(fault) or FAULTS[fault][0]
        if fault.startswith('no-accept') and self.command == 'DELETE' and next(self.server.deletions[target]) < 4:
            act = FAULTS['503'][0]  # a client must not end before it has removed its entry
        with contextlib.suppress(OSError):
            answer = act(self.ask) if method in (self.command, 'all') else None
            self.wfile.write(answer) if answer else self.pass_on(closes=fault != 'no-accept-or-close')

    do_GET = do_PUT = do_POST = do_PATCH = do_DELETE = serve

    def send_to_node(self):
        node = socket.create_connection(('127.0.0.1', self.server.node_port))
        node.sendall(self.message)
        return node

    def ask(self):
        """Returns the node's reply; of a stream, the first line."""
        with self.send_to_node() as node, http.client.HTTPResponse(node) as reply:
            reply.begin()
            return Reply(reply.status, reply.headers, reply.readline() if reply.length is None else reply.read())

    def pass_on(self, closes):
        def end_with_client():
            with contextlib.suppress(OSError):
                self.connection.recv(1)
            shut(node)

        with self.send_to_node() as node:
            if closes:
                spawn(end_with_client)
            while piece := node.recv(65536):
                with contextlib.suppress(OSError):
                    self.wfile.write(piece)


class Proxy(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def urls(self, *faults, method='all'):
        return [f'http://127.0.0.1:{self.server_port}/{fault}/{method if number == 0 else "all"}' for number, fault in enumerate(faults)]


@pytest.fixture(scope='module')
def proxy(module_path):
    node = Daemon(module_path / 'data').start()
    with Proxy(('127.0.0.1', 0), Handler) as server:
        server.node_port, server.deletions = node.port, collections.defaultdict(itertools.count)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server
        server.shutdown()
    node.stop()


@pytest.fixture
def api(proxy):
    with contextlib.closing(Client(proxy.node_port)) as client:
        yield client


def calls(api, path):
    """Returns for each call: the method of the requests that the fault hits, whether the call is a change, its name and
    arguments, and a check of its result and the cluster. Each call has its own znode, with the value 1000."""
    def is_written_once(data):
        return (api.data(path), api.stat(path)['version']) == (data, 1)

    def is_only_entry(lease):
        return lease.held() and entries(api, path) == [lease.fence()]

    url = '/v1/znodes' + path
    return {
        'get': ('GET', False, ['get', path], lambda znode: znode and znode['text'] == '1000'),
        'raw': ('GET', False, ['request', 'GET', url + '?raw'], lambda text: text == '1000'),
        'children': ('GET', False, ['children', path], lambda names: names == []),
        'put': ('PUT', True, ['put', path, 'new'], lambda znode: znode['mzxid'] == api.stat(path)['mzxid'] and is_written_once(b'new')),
        'create': ('POST', True, ['create', path + '/a', 'new'], lambda _: api.children(path) == ['a']),
        'delete': ('DELETE', True, ['delete', path], lambda existed: existed is True and not api.stat(path)),
        'add': ('PATCH', True, ['request', 'PATCH', url + '?add=1&raw'], lambda text: text == '1001\n' and is_written_once(b'1001')),
        'transaction': ('POST', True, ['transaction', [{'op': 'put', 'path': path, 'data': 'new'}]], lambda _: is_written_once(b'new')),
        'lock': ('POST', True, ['lock', path], is_only_entry),
        'renewal': ('PUT', None, ['session'], lambda lease: lease.held()),
        'join': ('POST', True, ['join', path, 'a:1'], lambda _: len(entries(api, path)) == 1),
        'session': ('GET', None, ['session'], lambda lease: lease.held()),
        'watch': ('GET', None, ['watch', path], lambda watch: watch.until('live', {path: '1000'}) and
                  all(each['znodes'] or each['state'] == 'loading' for each in watch.snapshots())),
    }


def start_all(driver, proxy, api, top, fault, ending):
    """Starts each call with a client of its own. Its first address has the fault, and its second has the ending."""
    paths = {name: f'{top}/{fault}/{ending}/{name}' for name in calls(api, '')}
    expect(api.request('POST', '/v1/multi', json.dumps({'ops': [
        {'op': 'create', 'path': path, 'data': '1000', 'parents': True} for path in paths.values()]}).encode()), 200)
    rows = {name: calls(api, path)[name] for name, path in paths.items()}
    made = {name: driver.send(None, 'Client', [proxy.urls(fault, ending, method=method)], {'timeout': NEVER_S})
            for name, (method, is_change, _, _) in rows.items() if ending == 'pass' or is_change is not None}
    return [(f'{name} after {fault}, then {ending}', making.result().start(*rows[name][2]), rows[name][1], rows[name][3]) for name, making in made.items()]


def test_results_and_errors_agree_with_the_cluster(program, proxy, api, top):
    driver, wrong = program(), []
    for fault, (_, outcome) in FAULTS.items():
        began = time.monotonic()
        for what, call, is_change, is_true in [each for ending in ('pass', 'refuse') for each in start_all(driver, proxy, api, top, fault, ending)]:
            try:
                agrees = is_true(call.result())
            except Failure as failure:
                outcomes = {outcome if is_change else 'not_applied'}
                if is_change and time.monotonic() - began > PATIENCE_S:
                    outcomes.add('unknown')
                agrees = what.endswith('refuse') and failure.type == 'unauthenticated' and failure.outcome in outcomes
            if not agrees:
                wrong.append(f'{what}: {call.reply()}')
    assert not wrong, '\n'.join(wrong)


def test_the_error_names_a_foreign_reply(program, proxy, top):
    """A client that does not run for a while gives up an attempt, and reports that. So one call in five suffices."""
    client = program().client(proxy.urls('404'), timeout=leisure(0.5))

    def fail():
        started = [client.start(*call) for call in (['get', top], ['put', top, 'a'], ['join', top, 'a:1'])]
        failures = [call.failure() for call in started]
        assert [failure.type for failure in failures] == ['unavailable'] * 3
        return [(failure.outcome, 'the reply with status 404 is not from Curlew' in str(failure)) for failure in failures]

    assert [('not_applied', True), ('unknown', True), ('unknown', True)] in (fail() for _ in range(5))


def test_a_full_disk_behind_a_proxy_leaves_a_doubt(program, proxy, api, top):
    failure = program().client(proxy.urls('full', 'no-room'), timeout=NEVER_S).fails('put', top, 'a')
    assert (failure.type, failure.outcome, api.data(top)) == ('disk-full', 'unknown', b'a')


def test_a_client_leaves_a_node_that_is_full(program, proxy, api, top):
    driver = program()
    driver.client(proxy.urls('no-room', 'pass'), timeout=NEVER_S).put(top, 'a')
    assert api.data(top) == b'a'
    assert driver.client(proxy.urls('no-room', 'pass'), timeout=NEVER_S).lock(top + '/lock').held()
    assert driver.client(proxy.urls('no-room'), timeout=NEVER_S).fails('lock', top + '/other').type == 'disk-full'


@pytest.mark.parametrize('refusal', ['busy', '429'])
def test_a_request_without_a_key_waits_out_a_rate_limit(program, proxy, refusal):
    assert program().client(proxy.urls(refusal, 'pass'), timeout=NEVER_S).request('POST', '/v1/sessions', '{"timeout_ms":1000}')['credential']


def test_a_whole_text_is_not_taken_for_a_cut_one(program, proxy, api, top):
    client = program().client(proxy.urls('pass'), timeout=NEVER_S)
    client.lock(top + '/lock', label='a'), client.join(top + '/group', 'b:1'), client.put(top + '/value', 'é'), client.put(top, '')
    targets = [f'locks{top}/lock', f'groups{top}/group', f'znodes{top}/value', f'locks{top}/free', f'znodes{top}']
    assert [client.request('GET', f'/v1/{target}?raw') for target in targets] == ['a\n', 'b:1\n', 'é', None, None]
    assert 'curlew_' in client.request('GET', '/metrics') and client.request('GET', '/livez')


def test_a_request_for_a_lock_is_fenced_but_not_its_release(program, proxy, api, top):
    outer, inner = (int(expect(api.request('POST', f'/v1/locks{top}/{name}?ttl=1h', b''), 200).body) for name in ('outer', 'inner'))
    expect(api.request('DELETE', f'/v1/locks{top}/outer?token={outer}'), 204)
    client = program(CURLEW_FENCE=str(outer)).client(proxy.urls('pass'), timeout=NEVER_S)
    assert client.fails('request', 'POST', f'/v1/locks{top}/late?ttl=1h').type == 'lock-lost'
    client.request('DELETE', f'/v1/locks{top}/inner?token={inner}')


@pytest.mark.parametrize('faults, linger', [(['no-accept-or-close'], True), (['no-accept', 'no-accept-or-close'], False)], ids=['one', 'two'])
def test_without_accept_calls_name_the_cause_and_leave_nothing(program, proxy, api, top, faults, linger):
    """The candidate of the election has to wait for its turn."""
    def sessions():
        return {session['id'] for session in expect(api.request('GET', '/v1/sessions'), 200).json['sessions']}

    leader = int(expect(api.request('POST', f'/v1/locks{top}/election?ttl=1h', b''), 200).body)
    before, driver = sessions(), program()
    client = driver.client(proxy.urls(*faults), timeout=NEVER_S, linger=linger)
    errors = [client.watch(top).until('refused')['error']]
    errors += [client.start(*call).reply().get('error') for call in (
        ['lock', top + '/lock'], ['lock', top + '/election'], ['join', top + '/group', 'a:1'], ['session'])]
    assert all(error['type'] == 'bad-proxy' and 'the proxy must pass on the header Accept' in error['message'] for error in errors), errors
    client.close()
    assert driver.finish() == 0
    assert [entries(api, f'{top}/{name}') for name in ('lock', 'election', 'group')] == [[], [leader], []]
    assert sessions() <= before


def test_a_client_leaves_a_proxy_that_drops_accept(program, proxy, api, top):
    driver = program()

    def connect():
        return driver.client(proxy.urls('no-accept', 'pass'), timeout=NEVER_S, linger=False)

    lock = connect().lock(top)
    assert lock.held() and entries(api, top) == [lock.fence()] and connect().session().held()
    connect().watch(top).until('live', members=[''])


def test_a_read_names_a_proxy_that_drops_the_stat(program, proxy, api, top):
    expect(api.request('PUT', '/v1/znodes' + top, b'a'), 201)
    driver = program()
    assert driver.client(proxy.urls('no-stat', 'pass'), timeout=NEVER_S).get(top)['text'] == 'a'
    call = driver.client(proxy.urls('no-stat', 'no-stat'), timeout=NEVER_S).start('get', top)
    if driver.language == 'js':  # it asks for JSON
        assert call.result()['text'] == 'a'
    else:
        assert call.failure().type == 'bad-proxy' and 'lacks the header Curlew-Stat' in call.failure().message
