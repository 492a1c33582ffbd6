# SPDX-License-Identifier: Apache-2.0
"""The operation `put` of a multi sets or creates a znode, like PUT."""
import pytest

from harness.client import expect
from harness.closed import Closed


def put(path, data='new', **more):
    return {'op': 'put', 'path': path, 'data': data, **more}


def test_put_creates_and_then_sets(api, top):
    reply = expect(api.multi(put(top + '/a', 'one'), put(top + '/a', '/w==', encoding='base64')), 200)
    created, changed = reply.json['results']
    assert (created['op'], created['path'], created['stat']['version'], created['stat']['czxid']) == ('put', top + '/a', 0, reply.zxid)
    assert changed == {'op': 'put', 'path': top + '/a', 'stat': api.stat(top + '/a')}
    assert (changed['stat']['version'], api.data(top + '/a')) == (1, b'\xff')


def test_put_creates_parents_only_on_request(api, top):
    assert 'parent' in expect(api.multi(put(top + '/a/b')), 404, 'no-node').json['detail']
    expect(api.multi(put(top + '/a/b', parents=True)), 200)
    assert (api.data(top + '/a'), api.data(top + '/a/b')) == (b'', b'new')


def test_conditions_protect_an_existing_znode(api, top):
    mzxid = api.stat(top)['mzxid']
    expect(api.multi(put(top, version=1)), 412, 'bad-version')
    expect(api.multi(put(top, mzxid=mzxid + 1)), 412, 'precondition-failed')
    expect(api.multi(put(top, version=0, mzxid=mzxid), put(top, 'newer', version=-1)), 200)
    assert api.data(top) == b'newer'


@pytest.mark.parametrize('path', ['/a', '/a/b'])
@pytest.mark.parametrize('condition, status, slug', [({'version': 0}, 404, 'no-node'), ({'version': -1}, 404, 'no-node'),
                                                     ({'mzxid': 1}, 412, 'precondition-failed')])
def test_put_with_a_condition_creates_nothing(api, top, path, condition, status, slug):
    expect(api.multi(put(top + path, parents=True, **condition)), status, slug)
    assert api.children(top) == []


def test_a_later_failure_rolls_the_puts_back(api, top):
    failed = expect(api.multi(put(top), put(top + '/a/b', parents=True), {'op': 'check', 'path': top + '/absent'}), 404).json
    assert [(result['op'], result['code']) for result in failed['results']] == [('put', 'OK'), ('put', 'OK'), ('check', 'NONODE')]
    assert (api.data(top), api.children(top)) == (b'', [])


def test_a_retry_gets_the_same_results(api, top):
    first, second = (expect(api.multi(put(top + '/a'), put(top), headers={'Idempotency-Key': top}), 200) for _ in range(2))
    assert first.json == second.json and api.stat(top + '/a')['version'] == 0


def test_undo_reverts_the_puts(api, top):
    before = api.put(top, 'old').zxid
    expect(api.multi(put(top), put(top + '/a/b', parents=True)), 200)
    expect(api.request('POST', f'/v1/history{top}?at={before}'), 200)
    assert (api.data(top), api.children(top)) == (b'old', [])


@pytest.mark.parametrize('op', [{'op': 'put', 'path': '/a'}, put('/a', ephemeral=True), put('/a', sequential=True), put('/a', acl=[]),
                                put('/a', next_sequence=1), put('/a', version=None)])
def test_a_malformed_put_is_refused(api, op):
    expect(api.multi(op), 400, 'bad-json')


def test_put_needs_grants_and_obeys_quotas(start):
    node = Closed(start('--access', 'closed'))
    writer = node.user('writer', {'/app/own': 'write', '/app': 'read'})
    expect(writer.multi(put('/app/own/a', parents=True)), 403, 'no-auth')  # it may not create /app
    expect(node.root.put('/app/own', parents=True), 201)
    assert expect(writer.multi(put('/app/own/a'), put('/app')), 403, 'no-auth').json['failed_op'] == 1
    expect(node.root.request('PUT', '/v1/quotas/app/own', b'{"max_nodes":2}'), 201)
    assert writer.multi(put('/app/own/a'), put('/app/own/b'), put('/app/own/c')).slug == 'quota-exceeded'
    expect(writer.multi(put('/app/own/a')), 200)
