# SPDX-License-Identifier: Apache-2.0
"""Both versions of HTTP give the same replies, and the streams of one connection do not affect each other."""
import json

import pytest

from harness.certificates import make_authority, make_client, make_node_options, offering
from harness.client import Client, expect
from harness.closed import Closed
from harness.http2 import FIRST_WINDOW, Code, Connection, Cut, window_update
from harness.node import ALLOWED_HOST, ALLOWED_ORIGIN, Daemon
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until
from .helpers import Audit
from .http_library import MAY_END_CONNECTION

LARGE = bytes(range(256)) * 3900  # nearly a megabyte
LINES = {'Accept': 'application/x-ndjson'}
FRAMING = {'connection', 'transfer-encoding'}
CHANGING = {'date', 'x-request-id', 'server-timing', 'x-staleness-ms'}


@pytest.fixture(scope='module')
def files(module_path):
    return module_path / 'certificates'


@pytest.fixture(scope='module')
def with_tls(files):
    return make_node_options(files)


@pytest.fixture(scope='module')
def daemon(module_path, with_tls):
    server = Daemon(module_path / 'data', *with_tls, '--allowed-host', ALLOWED_HOST, '--cors-origin', ALLOWED_ORIGIN).start()
    api = Client(server.port)
    for path, data in ('/same', ''), ('/same/text', 'blü'), ('/same/large', LARGE):
        expect(api.put(path, data), 201)
    api.close()
    yield server
    server.stop()


@pytest.fixture(params=['plain', 'tls'])
def connection(request, daemon, files):
    with Connection(daemon.port, tls=offering(files, 'h2') if request.param == 'tls' else None) as made:
        yield made


def header_list(headers):
    return sorted((name, None if name in CHANGING else value) for name, value in headers.pairs if name not in FRAMING)


def essence(reply):
    """Returns all of a reply that does not change from one request to the next."""
    request_id, headers = reply.headers['X-Request-Id'].encode(), header_list(reply.headers)
    if reply.status == 304:  # only HTTP/1.1 has this header
        headers = [pair for pair in headers if pair != ('content-length', '0')]
    if reply.status >= 400:  # a problem contains the id, whose length varies
        headers = [(name, int(value) - len(request_id) if name == 'content-length' else value) for name, value in headers]
    return reply.status, headers, reply.body.replace(request_id, b'')


def ask_both(api, connection, method, url, body=None, headers=None):
    """Asserts that both versions give the same reply, and returns it."""
    old = api.request(method, url, body, headers, check=False)
    renamed = {':authority' if name == 'Host' else name: value for name, value in (headers or {}).items()}
    new = connection.request(method, url, body, {**renamed, 'Content-Length': None if body is None else len(body)}, check=False)
    assert essence(new)[:2] == essence(old)[:2], (method, url)
    assert essence(new) == essence(old), (method, url)
    return new


READS = [
    *((200, f'/v1/znodes/same{rest}', {}) for rest in (
        '/text', '/text?raw', '/text?view=stat', '/text?consistency=local', '/large', '/large?raw', '?view=children', '?view=tree&detail=data')),
    (200, '/v1/znodes/same?view=tree&detail=data', LINES), (200, '/v1/znodes/same', {'Origin': ALLOWED_ORIGIN, 'Prefer': 'route'}),
    (200, '/v1/znodes/same', {'Host': ALLOWED_HOST}), (304, '/v1/znodes/same/text', {'If-None-Match': '*'}),
    *((200, url, {}) for url in ('/', '/livez', '/v1/sessions', '/v1/locks/same?raw', '/openapi.yaml', '/curlew.js', '/console/')),
    (200, '/console/', {'Accept-Encoding': 'gzip'}), (302, '/', {'Accept': 'text/html'}),
    (404, '/v1/znodes/none', {}), (404, '/nowhere', {}), (400, '/v1/znodes/same?what', {}), (400, '/v1/znodes/a%00b', {})]


@pytest.mark.parametrize('method', ['GET', 'HEAD'])
def test_reads_get_the_same_reply(api, connection, method):
    for status, url, headers in READS:
        expect(ask_both(api, connection, method, url, headers=headers), status)


@pytest.mark.parametrize('method, url, body, headers', [
    ('GET', '/v1/znodes/same', None, {'Host': 'other.example'}), ('GET', '/v1/znodes/same', b'body', {}),
    ('PUT', '/v1/znodes/same', None, {}), ('PUT', '/v1/znodes/same', b'', {'If-Match': 'what'}),
    ('PUT', '/v1/znodes/same', b'', {'Origin': 'http://other.example'}), ('PUT', '/v1/znodes/same', b'x' * 1000001, {}),
    ('POST', '/v1/multi', b'{', {}), ('POST', '/v1/locks/same', b'two\nlines', {}), ('DELETE', '/livez', None, {}), ('BREW', '/v1/znodes/', None, {})],
    ids=['host', 'body-of-get', 'no-length', 'header', 'origin', 'too-large', 'json', 'lock', 'method', 'unknown-method'])
def test_errors_get_the_same_problem(api, connection, method, url, body, headers):
    assert ask_both(api, connection, method, url, body, headers).status >= 400
    expect(connection.request('GET', '/livez'), 200)


def test_options_get_the_same_reply(api, connection):
    asks = {'Origin': ALLOWED_ORIGIN, 'Access-Control-Request-Method': 'PUT', 'Access-Control-Request-Headers': 'x-own'}
    for url, headers in ('*', {}), ('/v1/znodes/same', {}), ('/v1/znodes/same', asks):
        expect(ask_both(api, connection, 'OPTIONS', url, headers=headers), 204)


def test_writes_get_the_same_reply(api, connection, top):
    """Each write has an Idempotency-Key, so that it can be repeated over both versions."""
    url = f'/v1/znodes{top}'
    multi = json.dumps({'ops': [{'op': 'create', 'path': f'{top}/b'}]}).encode()
    for number, (status, *request) in enumerate([
            (201, 'PUT', f'{url}/a', b'1'), (200, 'PATCH', f'{url}/a?add=2', None), (201, 'POST', f'{url}/%C3%BC?sequential', LARGE),
            (200, 'POST', '/v1/multi', multi), (204, 'DELETE', f'{url}/b', None)]):
        key = {'Idempotency-Key': f'{top}-{number}'}
        first = expect(connection.request(*request, key), status)
        again = expect(ask_both(api, connection, *request, key), status)
        assert again.headers['Idempotency-Replayed'] == 'true' and 'Idempotency-Replayed' not in first.headers and again.body == first.body
    assert api.data(f'{top}/a') == b'3' and [api.data(f'{top}/{name}') for name in api.children(top) if name != 'a'] == [LARGE]


def test_an_empty_body_needs_a_length_or_a_frame(api, connection, top):
    for body, headers in (None, {'Content-Length': 0}), (b'', {}):
        expect(api.put(top, 'full'), 200)
        expect(connection.request('PUT', f'/v1/znodes{top}', body, headers), 200)
        assert api.data(top) == b''


def test_a_client_that_expects_100_gets_it_before_its_body(api, connection, top):
    upload = connection.begin('PUT', f'/v1/znodes{top}', None, {'Expect': '100-continue', 'Content-Length': 4}, end=False)
    connection.wait(lambda: upload.interim or upload.is_over())
    upload.send(b'blue')
    assert (upload.interim, upload.response().status, api.data(top)) == ([100], 200, b'blue')


def test_a_backup_is_the_same_file(api, connection):
    assert len(expect(ask_both(api, connection, 'GET', '/v1/snapshot'), 200).body) > 10000
    expect(ask_both(api, connection, 'HEAD', '/v1/snapshot'), 200)


def test_a_watch_has_the_same_headers_and_events(api, connection, top):
    url = f'/v1/watch{top}?data'
    with Stream(api.port, url=url, lines=True) as old:
        new = connection.begin('GET', url, headers=LINES).head()
        assert (new.status, header_list(new.headers)) == (200, header_list(old.headers))
        assert json.loads(new.line()) == old.next().data
        expect(api.put(top, 'blue'), 200)
        assert change(new) == old.change().data
    expect(ask_both(api, connection, 'HEAD', url), 200)


def change(watch):
    """Returns the next event that is about a znode."""
    while (event := json.loads(watch.line()))['event'] in ('bookmark', 'heartbeat'):
        pass
    return event


# ---- Streams of one connection -------------------------------------------------------------------

def test_concurrent_requests_get_their_own_replies(connection, top):
    urls = [f'/v1/znodes{top}/{number}' for number in range(100)]
    writes = [connection.begin('PUT', url, url.encode(), end=False) for url in urls]
    for write in reversed(writes):
        write.send(b'.')
    assert ['/v1/znodes' + expect(write.response(), 201).json['path'] for write in writes] == urls
    reads = [connection.begin('GET', f'{url}?raw') for url in urls]
    assert [read.response().body.decode() for read in reads] == [f'{url}.' for url in urls]


def test_a_long_poll_delays_no_other_stream(api, connection, top):
    url = f'/v1/znodes{top}'
    polls = [connection.begin('GET', f'{url}?raw&wait=5m&since={api.get(top).zxid}') for _ in range(2)]
    expect(connection.request('GET', url), 200)
    assert [poll.status for poll in polls] == [None, None]
    polls[0].cancel()
    expect(connection.request('PUT', url, b'blue'), 200)
    assert polls[1].response().body == b'blue'


@pytest.mark.parametrize('window', [1000, FIRST_WINDOW])
def test_large_replies_pass_small_windows(api, daemon, window):
    with Connection(daemon.port, window=window, shared_window=FIRST_WINDOW) as narrow:
        urls = '/v1/znodes/same/large?raw', '/v1/snapshot'
        for reply, url in [(narrow.begin('GET', url), url) for url in urls]:
            assert reply.response(check=False).body == api.request('GET', url).body


def test_a_closed_window_delays_no_other_stream(daemon):
    with Connection(daemon.port, window=FIRST_WINDOW) as connection:
        unread = connection.begin('GET', '/v1/znodes/same/large?raw')
        connection.wait(lambda: unread.received >= FIRST_WINDOW)
        assert connection.request('GET', '/v1/znodes/same/large?raw').body == LARGE
        assert unread.received == FIRST_WINDOW
        assert unread.response().body == LARGE


@pytest.mark.parametrize('url', ['/v1/znodes/same/large', '/v1/snapshot', '/v1/znodes/same?view=tree&detail=data'], ids=['value', 'backup', 'export'])
def test_a_long_reply_holds_up_neither_a_later_one_nor_a_session(api, daemon, url):
    """All three wait for the window of the connection, which then opens only once."""
    session = Session(api, 3600000)
    with Connection(daemon.port, shared_window=FIRST_WINDOW) as connection:
        connection.refills = False
        download = connection.begin('GET', url, headers=LINES if 'tree' in url else {})
        connection.wait(lambda: download.received == FIRST_WINDOW or download.is_over())
        small = connection.begin('GET', '/v1/znodes/same/text?raw').head()
        stream = connection.begin('GET', f'{session.url}/stream', headers={**LINES, **session.headers}).head()
        connection.ping()
        connection.send(window_update(0, FIRST_WINDOW))
        connection.may_receive += FIRST_WINDOW
        assert small.read().decode() == 'blü' and 'bound' in stream.line() and not download.is_over()
    wait_until(lambda: session.show().status == 410)


@pytest.mark.parametrize('closed', ['window', 'shared_window'])
def test_a_watcher_with_a_closed_window_misses_no_event(api, daemon, top, closed):
    with Connection(daemon.port, **{closed: FIRST_WINDOW}) as connection:
        connection.refills = False
        watch = connection.begin('GET', f'/v1/watch{top}?data', headers=LINES)
        watch.line()
        values = [f'{number:04}' * 1000 for number in range(100)]
        for value in values:
            expect(api.put(top, value), 200)
        connection.wait(lambda: watch.received >= FIRST_WINDOW)
        connection.refill()
        assert [change(watch)['data'] for _ in values] == values


@pytest.mark.parametrize('headers, body', [
    ({'Content-Length': 5}, b'four'), ({'Content-Length': 3}, b'four'), ({'Transfer-Encoding': 'chunked'}, b'0\r\n\r\n'),
    ({'X-A': 'b\r\nX-C: d'}, b''), ({':path': None}, b''), ({':authority': None}, b''), ({'Host': 'other.example'}, b''),
    ({':authority': 'a b'}, b''), ({':authority': 'localhost/'}, b'')],
    ids=['short', 'long', 'chunked', 'line-end', 'no-path', 'no-authority', 'two-hosts', 'space', 'slash'])
def test_a_malformed_request_changes_nothing_and_spares_the_others(api, connection, top, headers, body):
    try:
        assert 400 <= connection.request('PUT', f'/v1/znodes{top}/a', body, headers, check=False).status < 500
    except Cut:
        pass
    if connection.goaway:
        assert MAY_END_CONNECTION and connection.goaway[1] == Code.PROTOCOL_ERROR
    expect((api if connection.goaway else connection).request('PUT', f'/v1/znodes{top}/b', b''), 201)
    assert api.children(top) == ['b']


@pytest.mark.parametrize('code', [Code.CANCEL, Code.NO_ERROR])
def test_a_cancelled_upload_changes_nothing(api, connection, top, code):
    connection.begin('PUT', f'/v1/znodes{top}/a', b'the first half', end=False).cancel(code)
    expect(connection.request('PUT', f'/v1/znodes{top}/b', b''), 201)
    assert api.children(top) == ['b']


# ---- Users ---------------------------------------------------------------------------------------

@pytest.fixture(scope='module')
def people(module_path):
    directory = module_path / 'people'
    make_authority(directory)
    make_client(directory, 'web', 'CN=web,O=Shop')
    return directory


@pytest.fixture(scope='module')
def audit(module_path):
    return Audit(module_path / 'audit.log')


@pytest.fixture(scope='module')
def closed(module_path, with_tls, people, audit):
    server = Daemon(module_path / 'closed', *with_tls, '--tls-authority', people / 'authority.pem', '--access', 'closed', '--audit', audit.path).start()
    made = Closed(server)
    yield made
    made.check_log()
    server.stop()


def bearer(token):
    return {'Authorization': f'Bearer {token}'}


def user_of(reply):
    return reply.json['user'] if reply.status == 200 else reply.status


def test_each_stream_has_its_own_user(closed):
    tokens = {name: closed.user(name, {f'/{name}': 'write'}).token for name in ('ann', 'bob')}
    askers = [bearer(tokens['ann']), {}, bearer(tokens['bob']), bearer('clw_' + 32 * '0')] * 3
    expect(closed.root.put('/ann'), 201)
    with Connection(closed.server.port) as connection:
        in_turn = [connection.request('PUT', '/v1/znodes/ann', b'', headers) for headers in askers]
        together = [connection.begin('PUT', '/v1/znodes/ann', b'', headers) for headers in askers]
        assert [reply.status for reply in in_turn] == [each.response().status for each in together] == [200, 401, 403, 401] * 3


def test_a_cookie_may_come_in_several_lines(closed):
    with Connection(closed.server.port) as connection:
        login = expect(connection.request('POST', '/v1/login', headers=bearer(closed.root.token)), 204)
        cookie = login.headers['Set-Cookie'].partition(';')[0]
        for crumbs in [cookie], ['a=b', cookie, 'c=d'], [cookie, 'a=b; c=d'], [*(f'k{number}=v' for number in range(200)), cookie]:
            assert user_of(connection.request('GET', '/v1/whoami', headers=[('Cookie', crumb) for crumb in crumbs])) == 'root'
        expect(connection.request('GET', '/v1/znodes/', headers={'Cookie': 'a=b'}), 401)


def test_a_client_certificate_names_the_user_of_streams_without_a_token(closed, files, people):
    body = json.dumps({'grants': {'/web': 'write'}, 'certificate': 'CN=web,O=Shop'}).encode()
    expect(closed.root.request('PUT', '/v1/users/web', body), 201)
    tls = offering(files, 'h2')
    with Connection(closed.server.port, tls=tls) as stranger:
        expect(stranger.request('PUT', '/v1/znodes/web', b''), 401)
    tls.load_cert_chain(people / 'web.pem', people / 'web.key')
    with Connection(closed.server.port, tls=tls) as web:
        assert [user_of(web.request('GET', '/v1/whoami', headers=headers)) for headers in ({}, bearer(closed.root.token), {})] == ['web', 'root', 'web']
        expect(web.request('PUT', '/v1/znodes/web', b''), 201)
        expect(web.request('GET', '/v1/znodes/web', headers={'Sec-Fetch-Site': 'cross-site'}), 403)
        expect(closed.root.request('DELETE', '/v1/users/web'), 204)
        expect(web.request('PUT', '/v1/znodes/web', b''), 401)


def test_a_revoked_token_ends_only_its_own_streams(closed):
    user = closed.who_may({'/': 'admin'})
    key, root = closed.token(user), bearer(closed.root.token)
    with Connection(closed.server.port) as connection:
        revoked, other = (connection.begin('GET', '/v1/watch/news', headers={**LINES, **who}) for who in (bearer(key['token']), root))
        assert revoked.line() and other.line()
        expect(connection.request('GET', '/v1/znodes/', headers=bearer(key['token'])), 200)
        expect(user.request('DELETE', f'/v1/tokens/{key["id"]}'), 204)
        expect(connection.request('GET', '/v1/znodes/', headers=bearer(key['token'])), 401)
        expect(connection.request('PUT', '/v1/znodes/news', b'', root), 201)
        assert change(other)['event'] == 'created'
        assert change(revoked)['event'] == 'problem' and revoked.end() == 'ended'


@pytest.mark.parametrize('loss', ['token', 'grant'])
def test_a_watch_with_a_closed_window_is_cut_when_its_user_loses_access(closed, loss):
    user = closed.user(loss, {f'/{loss}': 'read'})
    expect(closed.root.put(f'/{loss}', LARGE), 201)
    with Connection(closed.server.port, window=100) as connection:
        watch, other = (connection.begin('GET', f'/v1/watch/{loss}?initial&data', headers={**LINES, **bearer(who.token)}) for who in (user, closed.root))
        connection.wait(lambda: watch.received == other.received == 100)
        if loss == 'token':
            expect(closed.root.request('DELETE', f'/v1/users/{loss}'), 204)
        else:
            closed.user(loss, {'/elsewhere': 'read'})
        assert watch.end() == Code.INTERNAL_ERROR
        connection.set_window(len(LARGE))
        assert change(other)['event'] == 'snapshot'


def test_the_audit_log_has_the_same_lines(closed, audit):
    def line(reply):
        found = audit.await_line(request_id=reply.headers['X-Request-Id'])
        return {name: value for name, value in found.items() if name not in ('ts', 'zxid', 'request_id')}

    user = closed.user('audited', {'/audited': 'write'})
    expect(user.put('/audited'), 201)
    headers = {**bearer(user.token), 'X-Forwarded-For': '203.0.113.9'}
    with Connection(closed.server.port) as connection:
        for url in '/v1/znodes/audited', '/v1/znodes/other':
            assert line(connection.request('PUT', url, b'', headers)) == line(user.request('PUT', url, b'', headers))
