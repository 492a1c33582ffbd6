# SPDX-License-Identifier: Apache-2.0
"""Changes whose old values exceed the 32 MiB of a kept history."""
import pytest

from harness.client import Client, expect

pytestmark = pytest.mark.optimised

BIG = [f'/app/big/{i}' for i in range(34)]


def prepare(start):
    """Starts a node, changes /cfg, and fills /app/big."""
    api = Client(start().port)
    api.put('/cfg', b'good')
    api.put('/cfg', b'bad')
    for path in BIG:
        expect(api.put(path, b'x' * 1000000, parents=True), 201)
    return api


def summary(api, path):
    return expect(api.request('GET', f'/v1/history{path}?summary'), 200).json


def test_a_multi_is_kept_up_to_the_limit(start):
    api = prepare(start)
    deletes = [{'op': 'delete', 'path': path} for path in BIG]
    assert 'Curlew-Not-Kept' not in expect(api.multi(*deletes[1:]), 200).headers
    for path in BIG[1:]:
        api.put(path, b'x' * 1000000)
    reply = expect(api.multi(*deletes, {'op': 'delete', 'path': '/cfg'}), 200)
    assert reply.headers['Curlew-Not-Kept'] == 'all'  # their common ancestor is /


def test_a_large_deletion_leaves_the_history_of_other_subtrees(start):
    api = prepare(start)
    api.put('/app/big/small', b'first')
    before = api.put('/app/big/small', b'second').zxid
    deleted = expect(api.delete('/app/big', recursive=True), 204)
    assert deleted.headers['Curlew-Not-Kept'] == 'subtree'
    checks = [{'op': 'check', 'path': '/cfg', 'version': 1}] * 100
    assert 'Curlew-Not-Kept' not in expect(api.multi(*checks, {'op': 'check', 'path': '/app', 'version': 0}), 200).headers
    for path in ('/app/big/small', '/app/big', '/app'):
        expect(api.get(path, at=before), 410, 'history-gone')
        expect(api.request('POST', f'/v1/history{path}?at={before}'), 410, 'history-gone')
        expect(api.request('POST', f'/v1/history{path}?last'), 410, 'history-gone')

    whole = summary(api, '/')
    assert whole['complete']
    listed = [(change['event'], change['path']) for change in whole['changes']]
    assert listed[0] == ('deleted', '/app/big') and len(set(listed)) == len(listed)
    change = whole['changes'][listed.index(('changed', '/cfg'))]
    assert (change['before']['data'], change['after']['data']) == ('good', 'bad')

    expect(api.request('POST', '/v1/history/cfg?last'), 200)
    assert api.data('/cfg') == b'good'


@pytest.mark.parametrize('too_large', [True, False])
def test_the_pieces_of_a_deletion_are_kept_only_if_all_of_them_fit(start, too_large):
    api = prepare(start)
    for path in [] if too_large else BIG[:10]:
        api.delete(path)
    before = api.put('/app/big', b'').zxid
    pieces = [expect(api.delete('/app/big', recursive=True, limit=200), 200)]
    while pieces[-1].json['more']:
        pieces.append(expect(api.delete('/app/big', recursive=True, limit=200), 200))
    assert len(pieces) > 5 and {piece.headers.get('Curlew-Not-Kept') for piece in pieces} == {'subtree' if too_large else None}
    expect(api.request('POST', f'/v1/history/app/big?at={before}&dry&limit=1'), 410 if too_large else 200)
    if too_large:
        expect(api.request('POST', '/v1/history/cfg?last'), 200)
        assert api.data('/cfg') == b'good'
