# SPDX-License-Identifier: Apache-2.0
"""The mark of a change that takes several transactions: the rights that it needs, and its effect on reads."""
import concurrent.futures

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.formats import use_marks


@pytest.fixture(scope='module', autouse=True)
def marks(daemon):
    use_marks(daemon)


def mark(path, name='sync', **more):
    return {'op': 'mark_unfinished', 'path': path, 'name': name, **more}


def finish(path, **more):
    return {'op': 'mark_finished', 'path': path, **more}


def put(path, data='v'):
    return {'op': 'put', 'path': path, 'data': data, 'parents': True}


def test_no_object_may_hold_half_of_a_change(api):
    expect(api.multi(put('/half/app/db/host'), put('/half/apple/x')), 200)
    began = expect(api.multi(put('/half/app/port'), mark('/half/app', mzxid=0)), 200).zxid
    for path in '/', '/half', '/half/app', '/half/app/db', '/half/app/not-yet':
        problem = expect(api.get(path, view='object'), 422, 'unfinished-change').json
        assert problem['path'] == '/half/app' and '`sync`' in problem['detail'] and f'--to {began - 1} /half/app' in problem['detail']
        assert api.get(path, view='unfinished').json['unfinished'] == [{'path': '/half/app', 'name': 'sync', 'czxid': began, 'mzxid': began}]
    expect(api.get('/half/apple', view='object'), 200)
    assert api.children('/half/app') == ['db', 'port'] and api.data('/half/app/port') == b'v'
    assert 'another change' in expect(api.multi(mark('/half/app', mzxid=0)), 412).json['detail']
    expect(api.multi(finish('/half/app', mzxid=began)), 200)
    assert expect(api.get('/half/app', view='object'), 200).json == {'db': {'host': 'v'}, 'port': 'v'}
    assert api.get('/half', view='unfinished').json['finished'] == [{'path': '/half/app', 'name': 'sync', 'czxid': began, 'mzxid': began}]


def test_an_object_that_the_node_has_kept_is_refused_too(api):
    expect(api.multi(*(put(f'/kept/app/{number}') for number in range(200))), 200)
    etag = expect(api.get('/kept/app', view='object'), 200).etag
    expect(api.multi(mark('/kept')), 200)
    expect(api.get('/kept/app', view='object', headers={'If-None-Match': etag}), 422, 'unfinished-change')
    expect(api.multi(finish('/kept')), 200)


def test_a_poll_learns_of_an_end_that_changes_no_znode(api, daemon):
    expect(api.multi(put('/polled/a/b'), mark('/polled')), 200)
    refused = expect(api.get('/polled/a', view='object'), 422).zxid
    expect(api.get('/polled/a', view='object', wait='0s', since=refused), 204)
    waiter = Client(daemon.port, timeout_s=60)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(waiter.get, '/polled/a', view='object', wait='5m', since=refused)
        expect(api.get('/polled/a', view='object', wait='50ms', since=refused), 204)
        expect(api.multi(finish('/polled')), 200)
        assert expect(waiting.result(), 200).json == {'b': 'v'}
    expect(api.get('/polled/a', view='object', wait='0s', since=refused), 200)


def test_a_delete_in_parts_is_unfinished_until_its_top_is_gone(api):
    expect(api.multi(put('/parts/old/a'), put('/parts/old/b'), put('/parts/stays')), 200)
    assert expect(api.delete('/parts/old', recursive=True, limit=1), 200).json['more']
    assert '`curlew rm -r /parts/old`' in expect(api.get('/parts', view='object'), 422, 'unfinished-change').json['detail']
    assert not expect(api.delete('/parts/old', recursive=True, limit=5), 200).json['more']
    assert expect(api.get('/parts', view='object'), 200).json == {'stays': 'v'}


def test_only_a_mark_may_follow_the_largest_multi(api):
    ops = [put(f'/largest/{number}') for number in range(1000)]
    for last in put('/largest/more'), finish('/largest'), 'text':
        assert '1001 operations' in expect(api.multi(*ops, last), 400, 'bad-json').json['detail']
    expect(api.multi(*ops, mark('/largest')), 200)
    expect(api.multi(finish('/largest')), 200)


@pytest.mark.parametrize('name', ['', 'é' * 126, None, 7])
def test_a_change_needs_a_short_name(api, name):
    assert '"name"' in expect(api.multi(mark('/', name)), 400, 'bad-json').json['detail']


@pytest.mark.parametrize('query', [{'at': 0}, {'wait': '1s'}])
def test_marks_have_no_past_and_no_poll(api, query):
    assert 'view=unfinished' in expect(api.get('/', view='unfinished', **query), 400, 'bad-query').json['detail']


def test_a_mark_needs_format_21(start):
    api = Client(start().port)
    expect(api.multi(put('/a'), mark('/a')), 409, 'upgrade-unfinished')
    assert expect(api.get('/', view='unfinished'), 200).json == {'path': '/', 'zxid': 0, 'marks': False, 'unfinished': [], 'finished': []}
    expect(api.get('/a'), 404)


def test_marks_follow_grants_and_access_lists(start):
    node = start('--access', 'closed')
    site = Closed(node)
    use_marks(node, site.root)
    locked = {'op': 'create', 'path': '/shop/locked', 'acl': ['world:anyone:r']}
    expect(site.root.multi(put('/shop/secrets/key'), locked, mark('/shop/secrets', 'rotate the key')), 200)
    reader, writer = site.who_may({'/shop': 'read', '/shop/secrets': 'none'}), site.who_may({'/shop': 'write'})
    for op in mark('/shop'), finish('/shop/secrets'):
        expect(reader.multi(op), 403)
    expect(writer.multi(mark('/shop/locked')), 403)
    assert b'secrets' not in expect(reader.get('/shop', view='object'), 422, 'unfinished-change').body
    assert reader.get('/shop', view='unfinished').json['unfinished'] == []
    expect(reader.get('/shop/secrets', view='unfinished'), 403)
    expect(writer.multi(finish('/shop/secrets')), 200)
