# SPDX-License-Identifier: Apache-2.0
"""Lists, searches, histories and streams say what access lists and grants hide from them."""
import json
import types

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.sessions import Session
from harness.streams import Stream
from .helpers import protect

OPEN, PRIVATE = 'world:anyone:cdrwa', 'world:anyone:cdwa'
LISTS = ['/v1/locks', '/v1/groups', '/v1/history', '/v1/history?summary', '/v1/znodes/?view=tree&contains=hush',
         '/v1/znodes/?view=tree&match=hush']
STREAMS = [{'initial': True}, {}, {'since': 'zxid'}, {'since': '1h'}, {'sample': 5}]


@pytest.fixture(params=['open', 'closed'])
def site(request, start):
    """A node, and a client that may write everywhere."""
    node = start('--access', request.param)
    closed = Closed(node) if request.param == 'closed' else None
    api = closed.who_may({'/': 'write'}) if closed else Client(node.port)
    expect(api.put('/app/svc/hush', parents=True), 201)
    return types.SimpleNamespace(api=api, closed=closed)


@pytest.fixture
def closed(start):
    return Closed(start('--access', 'closed'))


def enter(api, kind, path):
    return expect(api.request('POST', f'/v1/{kind}{path}?ttl=1h', b'me'), 200)


def stream_of(api, path, **query):
    if query.get('since') == 'zxid':
        query['since'] = api.request('GET', '/v1/quotas').zxid
    headers = {'Authorization': api.authorization} if hasattr(api, 'authorization') else {}
    return Stream(api.port, path, headers=headers, recursive=True, **query)


def reports(api):
    """Returns the member `denied` of each list and stream, or the status of a refusal."""
    replies = [api.request('GET', url) for url in LISTS]
    assert not any(b'hush' in reply.body for reply in replies if reply.status == 200 and 'denied' in reply.json)
    found = [reply.json.get('denied') if reply.status == 200 else reply.status for reply in replies]
    for query in STREAMS:
        with stream_of(api, '/', **query) as stream:
            found.append(stream.until_bookmark()[-1].data.get('denied'))
    return found


def test_every_list_names_the_topmost_private_znode_whatever_happens_below_it(site):
    api, all_of_them = site.api, len(LISTS) + len(STREAMS)
    assert reports(api) == [None] * all_of_them
    for path in ('/app/svc/hush', '/app/svc'):
        expect(protect(api, path, PRIVATE), 200)
    assert reports(api) == [['/app/svc']] * all_of_them
    for kind in ('locks', 'groups'):
        enter(api, kind, f'/app/svc/hush-{kind}')
    assert reports(api) == [['/app/svc']] * all_of_them
    expect(protect(api, '/', PRIVATE), 200)
    assert reports(api) == [403, 403, ['/'], ['/'], 403, 403] + [['/']] * len(STREAMS)


def test_the_tops_of_a_list_are_the_grants_of_its_user(closed):
    for path in ('/web/job', '/db/job'):
        enter(closed.root, 'locks', path)

    def seen(grants):
        reply = closed.who_may(grants).request('GET', '/v1/locks')
        return ([lock['path'] for lock in reply.json['locks']], reply.json.get('denied')) if reply.status == 200 else reply.status

    assert seen({'/': 'read', '/db': 'none'}) == (['/web/job'], ['/db'])
    for path in ('/', '/db'):
        expect(protect(closed.root, path, PRIVATE), 200)
    assert seen({'/web': 'write'}) == (['/web/job'], None)
    assert seen({'/web': 'write', '/db': 'read'}) == (['/web/job'], ['/db'])
    assert seen({'/db': 'read'}) == 403
    assert seen({'/db': 'admin'}) == (['/db/job'], None)
    assert seen({}) == ([], None)


def test_the_lists_of_quotas_and_of_a_session_say_what_they_leave_out(closed):
    api = closed.who_may({'/': 'write'})
    session = Session(api, 60000)
    expect(api.put('/app/hush', parents=True), 201)
    expect(session.ephemeral('/app/hush/e'), 201)
    expect(closed.root.request('PUT', '/v1/quotas/app/hush', b'{"max_nodes":99}'), 201)
    expect(protect(api, '/app', PRIVATE), 200)
    for url, member in (('/v1/quotas', 'quotas'), (f'/v1/sessions/{session.id}', 'paths')):
        page = api.request('GET', url).json
        assert (page[member], page['denied']) == ([], ['/app'])


def test_a_private_znode_beyond_the_search_is_named_if_it_hides_something_readable(start):
    api = Client(start().port)
    for part in range(11):
        expect(api.multi(*({'op': 'create', 'path': f'/a{part}-{i}'} for i in range(1000))), 200)
    expect(api.multi({'op': 'create', 'path': '/z', 'acl': [PRIVATE]}), 200)
    for kind in ('locks', 'groups'):
        enter(api, kind, f'/z/hush/{kind}')
    assert [api.request('GET', url).json.get('denied') for url in LISTS[:4]] == [['/z']] * 4


def test_the_bookmarks_of_a_stream_follow_the_private_znodes(site):
    api = site.api

    def next_report():
        expect(api.put('/app', 'tick'), 200)
        while stream.next().kind != 'changed':
            pass
        return stream.until_bookmark()[-1].data.get('denied')

    with stream_of(api, '/app', sample=100) as stream:  # a sample has a bookmark every second
        stream.until_bookmark()
        expect(api.multi(*({'op': 'create', 'path': path, 'acl': [PRIVATE]} for path in ('/app/brief', '/app/new'))), 200)
        expect(api.delete('/app/brief'), 204)
        assert next_report() == ['/app/new']
        expect(protect(api, '/app/new', OPEN), 200)
        assert stream.change().kind == 'skipped' and 'denied' not in stream.next().data


def test_a_stream_names_a_znode_that_a_grant_hides_while_it_exists(closed):
    expect(closed.root.put('/app'), 201)
    with stream_of(closed.who_may({'/app': 'read', '/app/keys': 'none'}), '/app', sample=100) as stream:
        assert 'denied' not in stream.until_bookmark()[-1].data
        expect(closed.root.multi({'op': 'create', 'path': '/app/keys/hush', 'parents': True}, {'op': 'create', 'path': '/app/a'}), 200)
        assert stream.change().path == '/app/a' and stream.until_bookmark()[-1].data['denied'] == ['/app/keys']


@pytest.mark.parametrize('kind, forms', [('locks', ['?raw']), ('groups', ['?raw', '?view=prometheus'])])
def test_a_lock_or_group_names_its_hidden_entries(start, kind, forms):
    api, url = Client(start().port), f'/v1/{kind}/one'
    enter(api, kind, '/one')
    entry = '/one/' + api.children('/one')[0]
    assert 'denied' not in api.request('GET', url).json and api.request('GET', url + '?raw').headers.all('Curlew-Denied') == []
    expect(protect(api, entry, PRIVATE), 200)
    assert api.request('GET', url).json['denied'] == api.request('GET', f'/v1/{kind}').json['denied'] == [entry]
    assert all(api.request('GET', url + form).headers['Curlew-Denied'] == 'true' for form in forms)


def test_a_list_names_at_most_a_hundred_znodes(start):
    api = Client(start().port)
    expect(api.multi(*({'op': 'create', 'path': f'/{i:03}', 'acl': [PRIVATE]} for i in range(150))), 200)
    assert json.loads(api.request('GET', '/v1/locks').body) == {'locks': [], 'denied': [f'/{i:03}' for i in range(100)]}


def test_a_stream_names_a_watched_znode_before_the_others(start):
    api = Client(start().port)
    expect(api.multi(*({'op': 'create', 'path': f'/{i:03}', 'acl': [PRIVATE]} for i in range(150))), 200)
    with Stream(api.port, '/', '/149', recursive=True) as stream:
        assert stream.until_bookmark()[-1].data['denied'][:2] == ['/149', '/000']
