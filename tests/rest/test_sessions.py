# SPDX-License-Identifier: Apache-2.0
"""Sessions, ephemeral znodes, containers and TTLs. To show that nothing ends too early, the tests use the client's
clock, which they start before the server starts its own."""
import concurrent.futures
import json
import re
import signal
import threading
import time

import pytest

from harness.client import Client, expect
from harness.exposition import families
from harness.pace import leisure, patience
from harness.sessions import Session, listed, open_raw, session_in_time, wait_gone
from harness.streams import Stream
from harness.wait import wait_until

LATE_S = patience(2)  # how much later than its timeout a session may end on a loaded machine


@pytest.fixture
def session(api):
    return Session(api, 60000)


# ---- Opening, showing, closing -------------------------------------------------------------------

def test_opening_returns_id_and_credential(api):
    reply = expect(open_raw(api, 10000), 201)
    answer = reply.json
    assert answer['timeout_ms'] == 10000
    assert int(answer['id'], 16) == reply.zxid
    assert re.fullmatch(re.escape(answer['id']) + r'\.[0-9a-f]{32}', answer['credential'])
    assert reply.headers['Location'] == f'sessions/{answer["id"]}'
    assert reply.headers['Cache-Control'] == 'no-store'


def test_secrets_differ(api):
    secrets = {expect(open_raw(api, 500), 201).json['credential'].split('.')[1] for _ in range(20)}
    assert len(secrets) == 20


@pytest.mark.parametrize('timeout_ms', [500, 86400000])
def test_bounds_of_the_timeout_are_allowed(api, timeout_ms):
    expect(open_raw(api, timeout_ms), 201)


@pytest.mark.parametrize('timeout_ms', [499, 0, -1, 86400001, 2**31 - 1])
def test_other_timeouts_are_refused_with_the_bounds(api, timeout_ms):
    problem = expect(open_raw(api, timeout_ms), 400, 'bad-json').json
    assert '500' in problem['detail'] and '86400000' in problem['detail']


@pytest.mark.parametrize('body', [b'', b'{}', b'{"timeout":5000}', b'{"timeout_ms":"5000"}', b'5000',
                                  b'{"timeout_ms":5000,"x":1}', b'{"timeout_ms":5000.5}'])
def test_a_malformed_body_is_refused(api, body):
    expect(api.request('POST', '/v1/sessions', body), 400, 'bad-json')


def ids_of_sessions(api):
    return {shown['id'] for shown in expect(api.request('GET', '/v1/sessions'), 200).json['sessions']}


def test_a_session_is_not_opened_with_a_key(api):
    before = ids_of_sessions(api)
    expect(open_raw(api, 5000, **{'Idempotency-Key': 'k'}), 400, 'bad-header')
    assert ids_of_sessions(api) <= before  # other sessions may have expired


def test_the_holder_sees_its_ephemerals(session, top):
    first = expect(session.ephemeral(top + '/b'), 201).json['path']
    second = expect(session.ephemeral(top + '/a-', sequential=True), 201).json['path']
    shown = expect(session.show(), 200).json
    assert shown['paths'] == [first, second]
    assert (shown['id'], shown['timeout_ms'], shown['ephemeral_count']) == (session.id, session.timeout_s * 1000, 2)
    assert abs(shown['ctime'] / 1000 - time.time()) < 60


@pytest.mark.parametrize('method', ['GET', 'PUT', 'DELETE'])
def test_a_wrong_credential_is_denied(api, session, method):
    wrong = session.credential[:-1] + ('0' if session.credential[-1] != '0' else '1')
    other = Session(api, 60000)
    for headers in ({'Curlew-Session': wrong}, other.headers):
        expect(api.request(method, session.url, headers=headers), 403, 'session-denied')
    expect(session.show(), 200)
    other.close()


def test_only_the_holder_renews(api, session):
    expect(api.request('PUT', session.url), 403, 'session-denied')


# ---- Operators -------------------------------------------------------------------------------------

def test_a_session_shows_its_name_and_client_address(api):
    body = json.dumps({'timeout_ms': 60000, 'name': 'etl-7 \u00e4'}).encode()
    opened = expect(api.request('POST', '/v1/sessions', body), 201).json
    url = f'/v1/sessions/{opened["id"]}'
    item = next(item for item in expect(api.request('GET', '/v1/sessions?limit=10000'), 200).json['sessions']
                if item['id'] == opened['id'])
    shown = expect(api.request('GET', url), 200).json
    assert shown.pop('paths') == [] and shown == item
    assert (item['name'], item['address'], item['bound'], item['node']) == ('etl-7 \u00e4', '127.0.0.1', False, None)
    expect(api.request('DELETE', url), 204)


def test_a_session_needs_no_name(api, session):
    assert expect(session.show(), 200).json['name'] is None


@pytest.mark.parametrize('name', ['', 'x' * 129, 'a\nb', '\x1b[31m', '\u009b31m', '\0', 7, None])
def test_invalid_session_names_are_refused(api, name):
    body = json.dumps({'timeout_ms': 60000, 'name': name}).encode()
    expect(api.request('POST', '/v1/sessions', body), 400, 'bad-json')


def test_an_operator_can_end_a_session_without_its_credential(api, session, top):
    expect(session.ephemeral(top + '/lock'), 201)
    with Stream(api.port, url=session.url + '/stream', schema='SessionEvent', headers=session.headers) as stream:
        assert stream.next().kind == 'bound'
        shown = expect(api.request('GET', session.url), 200).json
        assert (shown['paths'], shown['bound'], shown['node']) == ([top + '/lock'], True, 1)
        expect(api.request('DELETE', session.url), 204)
        assert api.children(top) == []
        assert [event.kind for event in stream.rest()] == ['expired']
    for method in ('GET', 'DELETE'):
        expect(api.request(method, session.url), 410, 'session-expired')
    expect(session.ephemeral(top + '/again'), 410, 'session-expired')


# ---- Lists -----------------------------------------------------------------------------------------


def test_the_list_has_no_secrets(api, session):
    reply = expect(api.request('GET', '/v1/sessions?limit=10000'), 200)
    assert reply.headers['Cache-Control'] == 'no-store'
    assert session.id in [item['id'] for item in reply.json['sessions']]
    assert session.credential.split('.')[1] not in reply.body.decode()


def test_the_list_comes_in_pages(api):
    opened = [Session(api, 60000) for _ in range(5)]
    seen, cursor = [], ''
    while True:
        page = expect(api.request('GET', f'/v1/sessions?limit=2{cursor}'), 200).json
        assert len(page['sessions']) <= 2
        seen += [item['id'] for item in page['sessions']]
        if 'next' not in page:
            break
        cursor = '&cursor=' + page['next']
    assert seen == sorted(seen, key=lambda name: int(name, 16))
    assert {session.id for session in opened} <= set(seen)
    for session in opened:
        session.close()


@pytest.mark.parametrize('query', ['limit=0', 'limit=10001', 'cursor=x', 'cursor=AXh4', 'view=stat'])
def test_the_lists_check_their_query(api, session, query):
    expect(api.request('GET', f'/v1/sessions?{query}'), 400, 'bad-query')
    expect(session.request('GET', f'{session.url}?{query}'), 400, 'bad-query')


def owned_pages(session, limit):
    pages, cursor = [], ''
    while True:
        page = expect(session.request('GET', f'{session.url}?limit={limit}{cursor}'), 200).json
        pages.append(page['paths'])
        if 'next' not in page:
            return pages
        cursor = '&cursor=' + page['next']


def test_the_ephemerals_of_a_session_come_in_pages(session, top):
    paths = [f'{top}/{9 - i}' for i in range(5)]
    for path in paths:
        expect(session.ephemeral(path), 201)
    assert owned_pages(session, 2) == [paths[:2], paths[2:4], paths[4:]]
    assert owned_pages(session, 5) == [paths]
    assert 'next' not in expect(session.show(), 200).json
    page = expect(session.request('GET', session.url + '?limit=2'), 200).json
    expect(session.api.delete(paths[1]), 204)  # the last item of the page
    expect(session.api.delete(paths[2]), 204)  # the first item of the next page
    rest = session.request('GET', f'{session.url}?cursor={page["next"]}')
    assert expect(rest, 200).json['paths'] == paths[3:]


def test_a_page_of_ephemerals_is_bounded_in_bytes(start):
    session = Session(Client(start('--max-page-bytes', '65536').port), 60000)
    paths = ['/' + 'x' * 400 + f'-{i:03}' for i in range(300)]
    ops = [{'op': 'create', 'path': path, 'ephemeral': True} for path in paths]
    expect(session.api.multi(*ops, headers=session.headers), 200)
    pages = owned_pages(session, 10000)
    assert len(pages) > 1 and [path for page in pages for path in page] == paths


def test_closing_deletes_all_at_one_zxid(api, session, top):
    for name in 'abc':
        expect(session.ephemeral(f'{top}/{name}'), 201)
    expect(api.put(top + '/kept'), 201)
    reply = expect(session.close(), 204)
    assert api.children(top) == ['kept']
    assert api.stat(top)['pzxid'] == reply.zxid
    assert session.id not in listed(api)
    for again in (session.show, session.close, lambda: session.request('PUT', session.url)):
        expect(again(), 410, 'session-expired')


def test_closing_with_a_key_is_done_once(session):
    key = {'Idempotency-Key': session.id}
    first = expect(session.request('DELETE', session.url, **key), 204)
    again = expect(session.request('DELETE', session.url, **key), 204)
    assert again.headers['Idempotency-Replayed'] == 'true' and again.zxid == first.zxid


@pytest.mark.parametrize('name', ['0x', '0x0', '0x01', '1', '0xA', '0x1g', '0x11111111111111111', '%30x1'])
def test_a_malformed_session_id_is_404(api, session, name):
    reply = session.request('GET', f'/v1/sessions/{name}')
    expect(reply, 404, 'not-found')


@pytest.mark.parametrize('credential', ['', 'x', '0x1', '0x1.', '0x1.' + 'a' * 31, '0x1.' + 'a' * 33,
                                        '0x1.' + 'A' * 32, '0x0.' + 'a' * 32, '1.' + 'a' * 32,
                                        '0x1.' + 'a' * 32 + ' x', '0x1f.secret', '"0x1.' + 'a' * 32 + '"'])
def test_a_malformed_credential_is_refused_and_not_echoed(api, top, credential):
    reply = expect(api.get(top, {'Curlew-Session': credential}), 400, 'bad-header')
    assert 'a' * 20 not in reply.json['detail'] and 'secret' not in reply.json['detail']


def test_two_session_headers_are_refused(wire, session):
    line = f'Curlew-Session: {session.credential}\r\n'
    connection = wire(f'GET /livez HTTP/1.1\r\nHost: localhost\r\n{line}{line}\r\n'.encode())
    assert connection.response().status == 400


def test_a_renewal_takes_no_body(session):
    expect(session.request('PUT', session.url, b'x'), 400, 'bad-request')
    expect(session.request('PUT', session.url, b''), 200)


# ---- Requests with a credential ------------------------------------------------------------------

def test_an_ephemeral_needs_a_session(api, top):
    expect(api.post(top + '/e', ephemeral=True), 400, 'session-required')
    expect(api.multi({'op': 'create', 'path': top + '/e', 'ephemeral': True}), 400,
           'session-required')
    assert api.children(top) == []


def test_an_ephemeral_names_its_owner(api, session, top):
    reply = expect(session.ephemeral(top + '/e', 'x'), 201).json
    assert reply['stat']['ephemeralOwner'] == session.id
    assert api.stat(top + '/e')['ephemeralOwner'] == session.id
    assert api.stat(top)['ephemeralOwner'] is None
    head = api.head(top + '/e')
    assert f'ephemeralowner="{session.id}"' in head.headers['Curlew-Stat']


def test_an_ephemeral_has_no_children(api, session, top):
    expect(session.ephemeral(top + '/e'), 201)
    expect(api.post(top + '/e/child'), 409, 'no-children-for-ephemerals')
    expect(session.ephemeral(top + '/e/child'), 409, 'no-children-for-ephemerals')


def test_put_makes_no_ephemeral_and_says_so(session, top):
    reply = session.request('PUT', f'/v1/znodes{top}/e?ephemeral', b'')
    assert 'POST' in expect(reply, 400, 'bad-query').json['detail']


def test_a_multi_creates_ephemerals_containers_and_ttl_znodes(api, session, top):
    ops = [{'op': 'create', 'path': top + '/e', 'ephemeral': True},
           {'op': 'create', 'path': top + '/s-', 'ephemeral': True, 'sequential': True},
           {'op': 'create', 'path': top + '/c', 'container': True},
           {'op': 'create', 'path': top + '/t', 'ttl_ms': 3600000}]
    reply = expect(api.multi(*ops, headers=session.headers), 200)
    assert expect(session.show(), 200).json['paths'] == [top + '/e', top + '/s-0000000001']
    assert reply.json['results'][0]['stat']['ephemeralOwner'] == session.id
    expect(session.close(), 204)
    assert api.children(top) == ['c', 't']


@pytest.mark.parametrize('query', ['ephemeral&container', 'ephemeral&ttl=5s', 'container&ttl=5s',
                                   'container&sequential', 'ttl=0s', 'ttl=5', 'ttl=-5s', 'ttl=',
                                   'ttl=1099511627776ms', 'ttl=999999999h'])
def test_contradictions_are_refused(session, top, query):
    expect(session.request('POST', f'/v1/znodes{top}/x?{query}'), 400, 'bad-query')


@pytest.mark.parametrize('members', [{'ephemeral': True, 'container': True}, {'ttl_ms': 0},
                                     {'ephemeral': 1}, {'ttl_ms': 2**40}, {'ttl_ms': '5s'},
                                     {'container': True, 'sequential': True},
                                     {'container': True, 'ttl_ms': 5}])
def test_contradictions_in_a_multi_are_refused(api, session, top, members):
    op = {'op': 'create', 'path': top + '/x', **members}
    expect(api.multi(op, headers=session.headers), 400, 'bad-json')


def test_flags_that_are_off_make_persistent_znodes(api, session, top):
    query = 'ephemeral=0&container=false'
    expect(session.request('POST', f'/v1/znodes{top}/x?{query}'), 201)
    expect(session.close(), 204)
    assert api.children(top) == ['x']


def test_requests_with_an_ended_session_are_410_except_local_reads(api, top):
    session = Session(api, 60000)
    expect(session.close(), 204)
    expect(session.ephemeral(top + '/e'), 410, 'session-expired')
    expect(api.put(top + '/p', 'x', session.headers), 410, 'session-expired')
    expect(api.delete(top, session.headers), 410, 'session-expired')
    expect(api.multi({'op': 'check', 'path': top}, headers=session.headers), 410, 'session-expired')
    expect(api.get(top, session.headers), 410, 'session-expired')
    expect(open_raw(api, 5000, **session.headers), 410, 'session-expired')
    expect(api.get(top, session.headers, consistency='local'), 200)
    assert api.children(top) == []


def test_requests_with_a_wrong_secret_are_denied(api, session, top):
    wrong = {'Curlew-Session': session.id + '.' + '0' * 32}
    expect(api.post(top + '/e', headers=wrong, ephemeral=True), 403, 'session-denied')
    expect(api.put(top + '/e', headers=wrong), 403, 'session-denied')
    expect(api.get(top, wrong), 403, 'session-denied')
    assert api.children(top) == []


def test_the_key_of_another_session_is_another_request(api, session, top):
    other = Session(api, 60000)
    key = {'Idempotency-Key': top}
    expect(api.post(top + '/e', headers={**session.headers, **key}, ephemeral=True), 201)
    again = api.post(top + '/e', headers={**session.headers, **key}, ephemeral=True)
    assert expect(again, 201).headers['Idempotency-Replayed'] == 'true'
    expect(api.post(top + '/e', headers={**other.headers, **key}, ephemeral=True), 422, 'key-reused')
    other.close()


def test_no_secret_is_logged(start):
    server = start('--log-level', 'debug')
    api = Client(server.port)
    session = Session(api, 5000)
    session.renew()
    session.ephemeral('/e')
    api.request('GET', session.url, headers={'Curlew-Session': 'x' + session.credential})
    session.close()
    assert session.credential.split('.')[1] not in server.log()


def test_no_secret_is_stored(start):
    server = start()
    session = Session(Client(server.port), 5000)
    session.ephemeral('/e')
    secret = session.credential.split('.')[1].encode()
    server.stop()
    files = [path for path in server.directory.rglob('*') if path.is_file()]
    assert len(files) > 2
    assert not [path for path in files if secret in path.read_bytes()]


def test_a_conflict_with_an_ephemeral_names_its_owner(api, top, session):
    """A restarted client can then recognize its own earlier znode."""
    stat = expect(session.ephemeral(top + '/lock'), 201).json['stat']
    current = {'version': 0, 'etag': f'"{stat["mzxid"]}"', 'ephemeralOwner': session.id}
    for reply in (api.post(top + '/lock'), api.multi({'op': 'create', 'path': top + '/lock'})):
        problem = expect(reply, 409, 'node-exists').json
        assert problem['current'] == current
        assert session.id in problem['detail']
    assert 'current' not in expect(api.post(top), 409, 'node-exists').json


# ---- Time ----------------------------------------------------------------------------------------

@pytest.mark.real_time
def test_a_silent_session_expires_soon_after_its_timeout(api, top):
    """As in ZooKeeper: not before the timeout, and not much later."""
    def begin(session):
        expect(session.ephemeral(top + '/a'), 201)
        expect(session.ephemeral(top + '/b'), 201)
        return session.renew()
    session, asked = session_in_time(api, 1000, begin)
    seen = wait_gone(api, top + '/a')
    now = time.monotonic()
    assert now - asked >= session.timeout_s, 'it ended early'
    assert seen - asked <= session.timeout_s + LATE_S
    assert api.children(top) == []
    expect(session.show(), 410, 'session-expired')
    expect(session.ephemeral(top + '/c'), 410, 'session-expired')
    assert session.id not in listed(api)


@pytest.mark.real_time
def test_the_ephemerals_of_an_expired_session_go_at_one_zxid(api, top):
    def begin(session):
        for name in 'abcde':
            expect(session.ephemeral(f'{top}/{name}'), 201)
        stat = api.stat(top)
        assert stat['numChildren'] == 5
        return stat
    _, before = session_in_time(api, 1000, begin)
    wait_gone(api, top + '/a')
    reply = expect(api.get(top, view='children'), 200)
    assert reply.json['children'] == []
    assert reply.json['stat']['pzxid'] > before['pzxid']
    assert reply.json['stat']['cversion'] == before['cversion'] + 5


RENEWALS = {
    'renewal': lambda session, top: session.renew(),
    'show': lambda session, top: expect(session.show(), 200),
    'read': lambda session, top: expect(session.api.get(top, session.headers), 200),
    'local': lambda session, top: expect(
        session.api.get(top, session.headers, consistency='local'), 200),
    'write': lambda session, top: expect(session.api.put(top, 'x', session.headers), 200),
    'livez': lambda session, top: expect(session.request('GET', '/livez'), 200),
    'watch': lambda session, top: expect(session.request('HEAD', '/v1/watch' + top), 200),
    'refused': lambda session, top: expect(session.api.post(top, headers=session.headers), 409),
}


@pytest.mark.real_time
@pytest.mark.parametrize('kind', RENEWALS)
def test_any_request_with_the_credential_renews(api, top, kind):
    """ZooKeeper does the same."""
    def outlast(session):
        expect(session.ephemeral(top + '/e'), 201)
        until = time.monotonic() + 2 * session.timeout_s
        while time.monotonic() < until:
            asked = time.monotonic()
            RENEWALS[kind](session, top)
            session.asked = asked
            time.sleep(session.timeout_s / 5)
        assert api.stat(top + '/e') is not None
    timeout_ms = 2000 if kind in ('write', 'refused') else 1000  # the client is silent while it waits for the disk
    session, _ = session_in_time(api, timeout_ms, outlast)
    expect(session.close(), 204)


@pytest.mark.real_time
def test_a_wrong_secret_does_not_renew(api, top):
    session, _ = session_in_time(api, 1000, lambda session: expect(session.ephemeral(top + '/e'), 201))
    wrong = {'Curlew-Session': session.id + '.' + '0' * 32}
    began = time.monotonic()

    def gone():
        api.get(top, wrong, consistency='local')
        return api.stat(top + '/e') is None
    wait_until(gone, 5)
    assert time.monotonic() - began < session.timeout_s + LATE_S


@pytest.mark.real_time
def test_a_suspended_server_ends_no_session_early(start):
    """A session whose client keeps renewing survives, however long the server was stopped."""
    server = start()
    api = Client(server.port)

    def outlast(session):
        expect(session.ephemeral('/e'), 201)
        server.process.send_signal(signal.SIGSTOP)
        stopped = time.monotonic()
        try:
            time.sleep(2 * session.timeout_s)  # longer than the timeout: this time must not count
        finally:
            server.process.send_signal(signal.SIGCONT)
        session.asked += time.monotonic() - stopped
        return session.renew()
    session, asked = session_in_time(api, 1000, outlast)
    wait_gone(api, '/e')
    assert time.monotonic() - asked >= session.timeout_s
    api.close()


@pytest.mark.real_time
@pytest.mark.parametrize('end', ['terminate', 'kill'])
def test_a_restart_gives_sessions_their_full_timeout_again(start, end):
    """ZooKeeper does the same."""
    server = start()
    api = Client(server.port)
    session = Session(api, 4000)
    expect(session.ephemeral('/e'), 201)
    api.close()
    getattr(server, end)()
    time.sleep(session.timeout_s / 2)  # this time must not count after the restart
    began = time.monotonic()
    server.start()
    api = session.api = Client(server.port)
    assert api.stat('/e') is not None
    seen = wait_gone(api, '/e')
    assert time.monotonic() - began >= session.timeout_s
    assert seen - began < session.timeout_s + 2 * LATE_S
    api.close()


def longest_flush_s(api):
    """Returns the bound of the histogram's bucket that holds the node's slowest flush."""
    flushes = families(api.request('GET', '/metrics').body.decode())['curlew_wal_fsync_duration_seconds']
    (labels, total), = flushes.counts().items()
    return min(bound for bound, count in flushes.buckets(labels) if count == total)


@pytest.mark.optimised
def test_sessions_that_expire_together_do_not_delay_writes(start):
    """2,000 sessions expire at about the same time, while another client writes."""
    server = start()
    count, stop = 2000, threading.Event()

    def open_many(number):
        api = Client(server.port, check=False)
        for _ in range(count // 8):
            session = Session(api, 3000)
            expect(session.ephemeral(f'/e-{number}-', sequential=True), 201)
        api.close()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(open_many, range(8)))

    def write():
        api, slowest = Client(server.port, check=False), 0.0
        while not stop.is_set():
            began = time.monotonic()
            expect(api.put('/w', 'x'), 200)
            slowest = max(slowest, time.monotonic() - began)
        api.close()
        return slowest
    api = Client(server.port, check=False)
    expect(api.put('/w'), 201)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write)
        try:
            wait_until(lambda: api.children('/') == ['w', 'zookeeper'], 30)
            assert expect(api.request('GET', '/v1/sessions'), 200).json['sessions'] == []
        finally:
            stop.set()
        assert writing.result() <= patience(1) + longest_flush_s(api)
    api.close()


@pytest.mark.real_time
def test_a_znode_with_a_ttl_expires(api, top):
    began = time.monotonic()
    expect(api.post(top + '/t', ttl='700ms'), 201)
    wait_gone(api, top + '/t')
    assert 0.7 <= time.monotonic() - began < 0.7 + LATE_S


@pytest.mark.optimised
def test_many_ttl_znodes_expire_together(api, top):
    """Otherwise expired znodes would pile up when a client creates thousands per second."""
    for first in range(0, 20000, 1000):
        expect(api.multi(*({'op': 'create', 'path': f'{top}/{number}', 'ttl_ms': 100}
                           for number in range(first, first + 1000))), 200)
    wait_until(lambda: api.stat(top)['numChildren'] == 0, 10)


@pytest.mark.real_time
def test_a_set_starts_the_time_to_live_again(api, top):
    path, ttl_s = top + '/t', leisure(1.5)
    expect(api.post(path, ttl=f'{ttl_s * 1000:.0f}ms'), 201)
    time.sleep(ttl_s / 3)
    due = time.monotonic() + ttl_s
    expect(api.put(path, 'x'), 200)
    wait_gone(api, path)
    assert time.monotonic() >= due


@pytest.mark.real_time
def test_children_keep_a_znode_with_a_time_to_live(api, top):
    path, ttl = top + '/t', f'{leisure(1000):.0f}ms'
    expect(api.post(path, ttl=ttl), 201)
    expect(api.put(path + '/child'), 201)
    expect(api.post(top + '/u', ttl=ttl), 201)
    wait_gone(api, top + '/u')
    assert api.stat(path) is not None
    expect(api.delete(path + '/child'), 204)
    wait_gone(api, path)


def test_a_container_is_deleted_after_its_last_child(api, top):
    expect(api.post(top + '/c', container=True), 201)
    expect(api.post(top + '/never', container=True), 201)
    expect(api.put(top + '/c/child'), 201)
    expect(api.delete(top + '/c/child'), 204)
    wait_gone(api, top + '/c')
    assert api.children(top) == ['never']


@pytest.mark.real_time
def test_times_to_live_survive_a_restart(start):
    server = start()
    api = Client(server.port)
    expect(api.post('/t', ttl='1s'), 201)
    expect(api.post('/long', ttl='1h'), 201)
    api.close()
    server.kill()
    server.start()
    api = Client(server.port)
    wait_gone(api, '/t')
    assert api.stat('/long') is not None
    api.close()


def test_a_session_owns_no_more_znodes_than_one_transaction_can_delete(start):
    api = Client(start('--max-transaction-nodes', 3).port)
    session = Session(api, 60000)
    for number in range(3):
        expect(session.ephemeral(f'/e{number}'), 201)
    problem = expect(session.ephemeral('/e3'), 422, 'too-many-nodes').json
    assert 'several sessions' in problem['detail']
    expect(api.delete('/e0'), 204)
    expect(session.ephemeral('/e3'), 201)
    api.close()
