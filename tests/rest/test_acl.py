# SPDX-License-Identifier: Apache-2.0
"""Access lists of single znodes. Data that a list hides must not appear in the reply to any kind of request."""
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon
from harness.streams import Stream
from .helpers import protect

SECRET = 'the-value-that-a-list-hides'


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    made = Closed(server)
    yield made
    server.stop()
    made.check_log()


@pytest.fixture(scope='module')
def web(closed):
    return closed.user('web', {'/': 'write'})


@pytest.fixture(scope='module')
def other(closed):
    return closed.user('other', {'/': 'write'})


def acl_of(asker, path):
    return expect(asker.request('GET', f'/v1/acl{path}'), 200).json


@pytest.fixture
def hidden(closed, web, request):
    """A znode that only the user web may use, with a child, below a znode that all users may use. Its history is
    kept."""
    top = f'/{request.node.name.partition("[")[0]}'
    for path, value in ((top, ''), (top + '/n', SECRET), (top + '/n/child', 'open')):
        expect(closed.root.put(path, value), 201)
    expect(closed.root.request('PUT', '/v1/history' + top), 201)
    expect(protect(web, top + '/n', 'sasl:web:cdrwa'), 200)
    expect(web.put(top + '/n', SECRET + '2'), 200)
    yield top + '/n'
    expect(closed.root.request('DELETE', '/v1/history' + top), 204)
    expect(closed.root.delete(top, recursive=True), 204)


# ---- Setting and reading a list ------------------------------------------------------------------

def test_access_list_can_be_set_and_read(closed, web, other):
    expect(web.put('/list', 'x'), 201)
    assert acl_of(other, '/list') == {'path': '/list', 'acl': ['world:anyone:cdrwa'], 'aversion': 0}
    made = expect(protect(web, '/list', 'auth::cdrwa', 'digest:me:hash:r', 'world:anyone:r', 'world:anyone:r'), 200).json
    assert made == {'path': '/list', 'acl': ['sasl:web:cdrwa', 'digest:me:hash:r', 'world:anyone:r'], 'aversion': 1}
    assert acl_of(web, '/list') == made
    assert acl_of(other, '/list')['acl'][1] == 'digest:me:x:r'
    assert web.stat('/list')['aversion'] == 1 and web.stat('/list')['version'] == 0
    expect(protect(other, '/list', 'world:anyone:cdrwa'), 403, 'no-auth')
    expect(protect(web, '/list', 'world:anyone:cdrwa', version=0), 412, 'bad-version')
    expect(protect(web, '/list', 'world:anyone:cdrwa', version=1), 200)
    expect(protect(web, '/none', 'world:anyone:cdrwa'), 404, 'no-node')
    expect(closed.root.request('GET', '/v1/acl'), 200)
    assert acl_of(web, '/zookeeper')['acl'] == ['world:anyone:r']
    expect(protect(closed.root, '/zookeeper', 'world:anyone:cdrwa'), 403, 'no-auth')


@pytest.mark.parametrize('body, slug', [
    ({}, 'bad-json'), ({'acl': 'world:anyone:r'}, 'bad-json'), ({'acl': [1]}, 'bad-json'),
    ({'acl': ['world:anyone:r'], 'version': 1}, 'bad-json'), ({'acl': []}, 'invalid-acl'),
    ({'acl': ['world:anyone']}, 'invalid-acl'), ({'acl': ['world:me:r']}, 'invalid-acl'),
    ({'acl': ['world:anyone:x']}, 'invalid-acl'), ({'acl': ['super:me:r']}, 'invalid-acl'),
    ({'acl': ['ip:10.0.0.300:r']}, 'invalid-acl'), ({'acl': ['digest:me:r']}, 'invalid-acl'),
    ({'acl': ['sasl:' + 'a' * 400 + f'{i}:r' for i in range(9)]}, 'invalid-acl'),
])
def test_malformed_access_list_is_refused(web, body, slug):
    expect(web.request('PUT', '/v1/acl', json.dumps(body).encode()), 400, slug)
    assert acl_of(web, '/')['acl'] == ['world:anyone:cdrwa']


def test_auth_scheme_is_refused_for_an_anonymous_client(api, top):
    expect(api.request('PUT', f'/v1/acl{top}', b'{"acl":["auth::r"]}'), 400, 'invalid-acl')


# ---- Hidden data ---------------------------------------------------------------------------------

READS = ['/v1/znodes{n}', '/v1/znodes{n}?raw', '/v1/znodes{n}?view=stat', '/v1/znodes{n}?view=children', '/v1/znodes{n}?view=tree',
         '/v1/znodes{n}?wait=1ms', '/v1/znodes{n}?view=children&wait=1ms', '/v1/znodes{n}?consistency=local',
         '/v1/locks{n}', '/v1/groups{n}', '/v1/acl{n}']
LISTS = ['/v1/znodes{top}?view=children&detail=data', '/v1/znodes{top}?view=children&detail=stat',
         '/v1/znodes{top}?view=tree', '/v1/znodes{top}?view=tree&detail=data',
         '/v1/history{top}', '/v1/history{n}', '/v1/groups{top}', '/v1/locks', '/v1/groups']


@pytest.mark.parametrize('url', READS)
def test_a_read_is_refused(web, other, hidden, url):
    expect(web.request('GET', url.format(n=hidden)), 204 if 'wait' in url else 200)
    refused = expect(other.request('GET', url.format(n=hidden)), 403, 'no-auth')
    assert 'access list' in refused.json['detail']


@pytest.mark.parametrize('url', LISTS)
def test_listing_shows_only_that_a_hidden_znode_exists(web, other, hidden, url):
    url = url.format(n=hidden, top=hidden.rpartition('/')[0])
    for headers in ({}, {'Accept': 'application/x-ndjson'}):
        told = expect(other.request('GET', url, headers=headers, check=not headers), 200).body.decode()
        assert SECRET not in told and 'mzxid' not in told.partition(f'"{hidden}"')[2].partition('}')[0]
        if 'history' in url:
            assert hidden not in [change['path'] for change in json.loads(told)['changes']]
    if 'data' in url or 'history' in url:
        assert SECRET in web.request('GET', url).body.decode()


def test_list_also_hides_values_from_before_it_was_set(web, other, hidden):
    before = expect(web.request('GET', f'/v1/history{hidden}'), 200).json['from']
    assert expect(web.get(hidden, at=before), 200).json['data'] == SECRET
    expect(other.get(hidden, at=before), 403, 'no-auth')
    expect(other.request('POST', f'/v1/history{hidden}?at={before}'), 403, 'no-auth')
    expect(web.request('POST', f'/v1/history{hidden}?at={before}'), 200)
    assert web.data(hidden) == SECRET.encode()


def test_restored_znode_keeps_its_access_list(closed, web, other, hidden):
    there = web.stat(hidden)['mzxid']
    expect(closed.root.delete(hidden, recursive=True), 204)
    expect(web.request('POST', f'/v1/history{hidden}?at={there}'), 200)
    assert acl_of(web, hidden)['acl'] == ['sasl:web:cdrwa']
    expect(other.get(hidden), 403)


def test_streams_leave_out_a_hidden_znode(closed, web, other, hidden):
    top = hidden.rpartition('/')[0]
    port = closed.server.port
    with Stream(port, top, recursive=True, initial=True, data=True, headers={'Authorization': other.authorization}) as stream, \
            Stream(port, hidden, initial=True, data=True, headers={'Authorization': other.authorization}) as one:
        assert [event.path for event in stream.until_bookmark()] == [top, None]
        assert one.next().kind == 'bookmark'
        expect(web.put(hidden, SECRET), 200)
        expect(web.put(hidden + '/later', 'x'), 201)
        expect(web.delete(hidden, recursive=True), 204)
        expect(web.put(hidden, 'open'), 201)
        for event in (stream.change(), one.change()):
            assert (event.kind, event.path, event.data['data']) == ('created', hidden, 'open')


def test_stream_skips_many_hidden_znodes_in_several_steps(closed, web, other):
    """Skipping them all in one step would block the other clients of the HTTP worker, and the
    expiry of all sessions."""
    expect(web.put('/many', ''), 201)
    for part in range(5):
        expect(web.multi(*({'op': 'create', 'path': f'/many/{part}-{i}', 'data': '', 'acl': ['sasl:web:cdrwa']}
                           for i in range(1000))), 200)
    expect(web.put('/many/last', ''), 201)
    with Stream(closed.server.port, '/many', recursive=True, initial=True,
                headers={'Authorization': other.authorization}) as stream:
        told = stream.until_bookmark()
        assert [(event.kind, event.path) for event in told] == [
            ('snapshot', '/many'), ('snapshot', '/many/last'), ('bookmark', None)]
        assert stream.comments > 0, 'nothing was sent in between'
    expect(closed.root.delete('/many', recursive=True), 204)


def test_the_list_of_groups_leaves_out_hidden_members_and_groups(web, other, hidden):
    group = hidden.rpartition('/')[0] + '/group'

    def sizes(user):
        return [each['members'] for each in expect(user.request('GET', '/v1/groups'), 200).json['groups'] if each['path'] == group]

    for _ in range(3):
        expect(web.request('POST', f'/v1/groups{group}?ttl=1h', b''), 200)
    expect(protect(web, group + '/member-0000000000', 'sasl:web:r'), 200)
    assert (sizes(web), sizes(other)) == ([3], [2])
    expect(protect(web, group, 'sasl:web:rd'), 200)
    assert (sizes(web), sizes(other)) == ([3], [])


def test_lock_listings_leave_out_hidden_entries(web, other, hidden):
    line = hidden.rpartition('/')[0] + '/line'
    taken = expect(web.request('POST', f'/v1/locks{line}?ttl=1h', SECRET.encode()), 200)
    (place,) = expect(other.request('GET', f'/v1/locks{line}'), 200).json['held']
    expect(protect(web, place['path'], 'sasl:web:r'), 200)
    assert expect(other.request('GET', f'/v1/locks{line}'), 200).json['held'] == []
    assert SECRET not in expect(other.request('GET', '/v1/locks'), 200).body.decode()
    expect(other.request('GET', f'/v1/locks{line}?token={place["token"]}'), 403, 'no-auth')
    assert SECRET in expect(web.request('GET', '/v1/locks'), 200).body.decode() and taken
    expect(protect(web, line, 'sasl:web:rd'), 200)
    expect(other.request('GET', f'/v1/locks{line}'), 403)
    assert line not in str(expect(other.request('GET', '/v1/locks'), 200).json['locks'])
    expect(other.request('DELETE', f'/v1/locks{line}?token={place["token"]}'), 403)


# ---- Forbidden changes ---------------------------------------------------------------------------

def test_changes_are_refused(web, other, hidden):
    child = hidden + '/child'
    for refused in (other.put(hidden, 'x'), other.put(hidden + '/new', 'x'), other.post(hidden + '/new', 'x'),
                    other.delete(child), other.delete(hidden, recursive=True),
                    other.request('PATCH', f'/v1/znodes{hidden}?add=1', b''),
                    other.request('PATCH', f'/v1/znodes{hidden}', b'{}'),
                    other.request('POST', f'/v1/locks{hidden}?ttl=1s', b'x'),
                    other.request('POST', f'/v1/locks{hidden}/line?ttl=1s', b'x')):
        assert 'access list' in expect(refused, 403, 'no-auth').json['detail'], refused
    failed = expect(other.multi({'op': 'set', 'path': child, 'data': 'x'}, {'op': 'check', 'path': hidden}), 403).json
    assert failed['failed_op'] == 1
    read = expect(other.multi({'op': 'get', 'path': child}, {'op': 'get', 'path': hidden}), 200).json['results']
    assert read[0]['data'] == 'open' and read[1] == {'op': 'get', 'path': hidden, 'code': 'NOAUTH'}
    assert web.data(hidden) == (SECRET + '2').encode()


def test_admin_bypasses_access_lists(closed, hidden):
    expect(closed.root.get(hidden), 200)
    boss = closed.user('boss', {hidden: 'admin'})
    expect(boss.get(hidden), 200)
    expect(protect(boss, hidden, 'sasl:nobody:r'), 200)
    expect(boss.put(hidden + '/more', ''), 201)
    whoami = expect(boss.request('GET', f'/v1/whoami?path={hidden}'), 200).json
    assert (whoami['may'], whoami['acl']) == ('admin', 'cdrwa')


def test_an_open_node_has_lists_too(api, top):
    expect(api.put(top, SECRET), 200)
    expect(protect(api, top, 'ip:127.0.0.0/8:ra', 'ip:10.0.0.0/8:w'), 200)
    assert api.data(top) == SECRET.encode()
    expect(api.put(top, 'x'), 403, 'no-auth')
    assert expect(api.request('GET', f'/v1/whoami?path={top}'), 200).json['acl'] == 'ra'
    expect(protect(api, top, 'world:anyone:cdrwa'), 200)


# ---- Creation, export, restart and history -------------------------------------------------------

def test_a_create_takes_a_list_and_an_export_has_it(closed, web, other):
    expect(web.multi({'op': 'create', 'path': '/made/deep', 'parents': True, 'data': 'x', 'acl': ['auth::cdrwa']}), 200)
    assert acl_of(web, '/made')['acl'] == ['world:anyone:cdrwa']
    expect(other.get('/made/deep'), 403)
    refused = expect(web.multi({'op': 'create', 'path': '/made/x', 'acl': ['me:r']}), 400, 'invalid-acl')
    assert 'ops[0]' in refused.json['detail']
    expect(web.multi({'op': 'set', 'path': '/made', 'data': '', 'acl': ['world:anyone:r']}), 400, 'bad-json')
    lines = closed.root.request('GET', '/v1/znodes/made?view=tree&detail=data', headers={'Accept': 'application/x-ndjson'},
                                check=False)
    nodes = [json.loads(line) for line in lines.body.splitlines()]
    assert [node.pop('acl', None) for node in nodes] == [None, ['sasl:web:cdrwa']]


def test_lists_live_through_the_end_of_the_process(module_path):
    server = Daemon(module_path / 'restarted').start()
    api = Client(server.port)
    expect(api.put('/a', SECRET), 201)
    expect(protect(api, '/a', 'ip:10.0.0.0/8:r'), 200)
    server.kill()
    server.start()
    api = Client(server.port)
    expect(api.get('/a'), 403, 'no-auth')
    server.stop()


def test_each_change_is_hidden_by_the_list_of_its_znode_or_an_ancestor(web, other):
    """The lists of its siblings and descendants in the history make no difference."""
    paths = ['/near' + rest for rest in ('', '/a', '/a/b', '/a/b/c', '/a/b/c/d', '/ab', '/ab/c', '/b')]
    closed_ones = {'/near/a/b', '/near/ab/c'}
    for path in paths:
        expect(web.put(path), 201)
    for path in closed_ones:
        expect(protect(web, path, 'sasl:web:cdrwa'), 200)
    for path in reversed(paths):
        expect(web.put(path, 'x'), 200)
    page = expect(other.request('GET', '/v1/history/near'), 200).json
    told = [path for path in paths if not path.startswith(tuple(closed_ones))]
    assert [change['path'] for change in page['changes']] == told + told[::-1]
