# SPDX-License-Identifier: Apache-2.0
"""Quotas over HTTP: the usage that they report, the writes that they refuse, and that they survive a restart."""
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.sessions import session_in_time
from harness.wait import wait_until


def limit(api, path, **most):
    return api.request('PUT', '/v1/quotas' + path, json.dumps(most).encode())


def usage(api, path):
    quota = expect(api.request('GET', '/v1/quotas' + path), 200).json
    return quota['nodes'], quota['bytes']


def test_a_quota_can_be_created_read_changed_and_deleted(api, top):
    expect(api.put(top + '/a', 'abc'), 201)
    quota = {'path': top, 'max_nodes': 3, 'max_bytes': None, 'nodes': 2, 'bytes': 3, 'counting': False}
    assert expect(limit(api, top, max_nodes=3), 201).json == quota
    assert expect(api.request('GET', f'/v1/quotas{top}/a/no'), 200).json == quota
    expect(api.put(top + '/b', ''), 201)
    refused = expect(api.put(top + '/c', ''), 403, 'quota-exceeded').json
    assert refused['outcome'] == 'not_applied' and refused['path'] == top + '/c' and f'/v1/quotas{top} ' in refused['detail']
    expect(api.multi({'op': 'delete', 'path': top + '/b'}, {'op': 'create', 'path': top + '/c'}), 200)
    assert expect(limit(api, top, max_bytes=5), 200).json['max_nodes'] is None
    expect(api.put(top + '/a', 'abcdef'), 403, 'quota-exceeded')
    expect(api.request('POST', f'/v1/locks{top}/line?ttl=1s', b'x' * 10), 403, 'quota-exceeded')
    assert usage(api, top) == (3, 3)
    expect(api.request('DELETE', '/v1/quotas' + top), 204)
    expect(api.request('GET', '/v1/quotas' + top), 404, 'not-found')
    expect(api.request('DELETE', '/v1/quotas' + top), 404, 'not-found')
    expect(api.put(top + '/a', 'abcdef'), 200)


def listed(api, limit):
    """Returns the paths of all quotas, read in pages of `limit`."""
    paths, url = [], f'/v1/quotas?limit={limit}'
    while url:
        page = expect(api.request('GET', url), 200).json
        assert len(page['quotas']) == limit or 'next' not in page
        paths += [quota['path'] for quota in page['quotas']]
        url = f'/v1/quotas?limit={limit}&cursor={page["next"]}' if 'next' in page else None
    return paths


def test_quotas_are_listed_in_pages(api, top):
    paths = [f'{top}/{name}' for name in ('a', 'a-b', 'a.b', 'b', 'c')]
    for path in paths:
        expect(api.put(path), 201)
        expect(limit(api, path, max_nodes=7), 201)
    for most in 1, 2, 5, 100:
        assert [path for path in listed(api, most) if path.startswith(top + '/')] == paths
    first = next(quota for quota in expect(api.request('GET', '/v1/quotas'), 200).json['quotas'] if quota['path'] == paths[0])
    assert first == expect(api.request('GET', '/v1/quotas' + paths[0]), 200).json
    expect(api.request('DELETE', '/v1/quotas' + paths[1]), 204)
    assert paths[1] not in listed(api, 2)
    for query in 'limit=0', 'limit=1000000000', 'cursor=x', 'cursor=' + 'A' * 2000:
        expect(api.request('GET', '/v1/quotas?' + query), 400, 'bad-query')


def test_a_user_sees_only_the_quotas_of_readable_paths(start):
    node = Closed(start('--access', 'closed'))
    for path in '/a', '/b', '/c':
        expect(node.root.put(path), 201)
        expect(limit(node.root, path, max_nodes=7), 201)
    reader = node.user('reader', {'/': 'read', '/a': 'none'})
    assert listed(reader, 1) == ['/b', '/c'] and listed(node.root, 2) == ['/a', '/b', '/c']
    inner = node.user('inner', {'/b/x': 'write'})
    expect(inner.request('GET', '/v1/quotas/b/x'), 403, 'no-auth')  # the quota of /b would reveal the usage of other users
    expect(reader.request('GET', '/v1/quotas/b/x'), 200)
    expect(node.asker().request('GET', '/v1/quotas'), 401, 'unauthenticated')
    node.check_log()


def test_invalid_quotas_are_refused(api, top):
    for body in b'', b'[]', b'{}', b'{"max_nodes":-1}', b'{"max_nodes":"5"}', b'{"nodes":5}', b'{"max_bytes":1.5}':
        expect(api.request('PUT', '/v1/quotas' + top, body), 400, 'bad-json')
    expect(limit(api, '/zookeeper', max_nodes=5), 400, 'bad-arguments')
    expect(limit(api, top + '/none', max_nodes=5), 404, 'no-node')
    expect(limit(api, top + '/', max_nodes=5), 400, 'bad-path')
    expect(api.put(top + '/a', ''), 201)
    expect(limit(api, top + '/a', max_nodes=5), 201)
    expect(limit(api, top, max_nodes=5), 400, 'bad-arguments')


@pytest.mark.deep
def test_an_ephemeral_counts_until_its_session_expires(api, top):
    expect(limit(api, top, max_nodes=2), 201)

    def fill(session):
        expect(session.ephemeral(top + '/e'), 201)
        expect(api.put(top + '/f', ''), 403, 'quota-exceeded')
    session_in_time(api, 1000, fill)
    wait_until(lambda: api.put(top + '/f', '').status == 201, what='room after the end of the session')


@pytest.mark.deep
def test_a_large_subtree_is_counted_and_outlives_a_restart(start):
    count = 12000
    server = start()
    api = Client(server.port)
    expect(api.put('/q', ''), 201)
    for i in range(0, count, 1000):
        expect(api.multi(*({'op': 'create', 'path': f'/q/{j}', 'data': 'x'} for j in range(i, i + 1000))), 200)
    expect(limit(api, '/q', max_nodes=count), 201)
    wait_until(lambda: not expect(api.request('GET', '/v1/quotas/q'), 200).json['counting'], what='the end of the count')
    api.close()
    server.stop()
    server.start()
    api = Client(server.port)
    assert usage(api, '/q') == (count + 1, count)
    expect(api.put('/q/more', ''), 403, 'quota-exceeded')


@pytest.fixture
def full(start):
    """A client of a new node. /q has as many znodes and bytes as its quota allows."""
    api = Client(start().port)
    expect(api.multi({'op': 'create', 'path': '/q'}, {'op': 'create', 'path': '/q/old', 'data': 'abc'}), 200)
    expect(limit(api, '/q', max_nodes=2, max_bytes=3), 201)
    yield api
    api.close()


def test_a_refused_write_names_its_quota(full):
    api = full
    for reply in api.put('/q/old', 'longer'), api.post('/q/', sequential=True):
        assert 'the quota of /q: GET /v1/quotas/q shows' in expect(reply, 403, 'quota-exceeded').json['detail']


def test_only_the_result_of_a_transaction_must_fit(full):
    expect(full.multi({'op': 'create', 'path': '/q/new', 'data': 'xyz'}, {'op': 'delete', 'path': '/q/old'}), 200)
    assert full.children('/q') == ['new']


def test_a_transaction_that_ends_above_a_quota_fails_whole(full):
    api = full
    reply = api.multi({'op': 'set', 'path': '/q', 'data': 'x'}, {'op': 'set', 'path': '/q/old', 'data': 'ab'},
                      {'op': 'create', 'path': '/q/new'}, {'op': 'create', 'path': '/outside'})
    refused = expect(reply, 403, 'quota-exceeded').json
    assert (refused['failed_op'], refused['path'], refused['outcome']) == (2, '/q/new', 'not_applied')
    assert [result['code'] for result in refused['results']] == ['OK', 'OK', 'QUOTAEXCEEDED', 'RUNTIMEINCONSISTENCY']
    assert 'the quota of /q:' in refused['detail']
    assert usage(api, '/q') == (2, 3) and api.data('/q/old') == b'abc'
    expect(api.get('/outside'), 404)


def test_a_revert_may_grow_one_value_and_shrink_another(full):
    api = full
    at = expect(api.request('PUT', '/v1/history/q'), 201).json['from']
    expect(api.put('/q/old', ''), 200)
    moved = expect(api.put('/q', 'abc'), 200).zxid
    expect(api.request('POST', f'/v1/history/q?at={at}'), 200)
    assert expect(api.request('POST', f'/v1/history/q?at={moved}'), 200).json['changed'] == 2
    assert api.data('/q') == b'abc' and usage(api, '/q') == (2, 3)
