# SPDX-License-Identifier: Apache-2.0
"""An undo refuses before its first write what execution would refuse in a later part."""
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.wait import wait_until


def set_list(api, path, *acl):
    return expect(api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': acl}).encode()), 200)


def assert_refused(api, top, at, status, slug):
    """Checks each way to ask, and that none changes anything. Returns the last problem."""
    seen = api.get('/').zxid
    for query in ('dry', f'dry&ops&limit=1&seen={seen}', 'limit=1'):
        problem = expect(api.request('POST', f'/v1/history{top}?at={at}&inexact&{query}'), status, slug).json
    assert api.get('/').zxid == seen
    return problem


@pytest.mark.parametrize('lacking', ['w', 'c', 'd', 'c of a restored parent'])
def test_access_lists_are_checked_first(start, lacking):
    closed = Closed(start('--access', 'closed'))
    root, web = closed.root, closed.user('web', {'/': 'write'})
    root.put('/t/z/old', parents=True)
    set_list(root, '/t/z', 'world:anyone:' + 'cdrwa'.replace(lacking[0], ''))
    at = root.get('/').zxid
    {'w': lambda: root.put('/t/z', 'bad'), 'c': lambda: root.delete('/t/z/old'), 'd': lambda: root.put('/t/z/new'),
     'c of a restored parent': lambda: root.delete('/t/z', recursive=True)}[lacking]()
    root.put('/t/zz')
    assert f'needs "{lacking[0]}"' in assert_refused(web, '/t', at, 403, 'no-auth')['detail']
    expect(root.request('POST', f'/v1/history/t?at={at}'), 200)


def test_a_dry_run_reports_a_missing_parent(start):
    api = Client(start().port)
    at = api.put('/t/a/b', parents=True).zxid
    api.delete('/t', recursive=True)
    assert assert_refused(api, '/t/a', at, 404, 'no-node')['detail'] == 'the parent of /t/a does not exist'


@pytest.mark.parametrize('limits', [{'max_nodes': 3}, {'max_bytes': 29}])
def test_quotas_are_checked_first(start, limits):
    api = Client(start().port)
    for name in 'abc':
        at = api.put(f'/t/{name}', '0123456789', parents=True).zxid
    for name in 'abc':
        api.delete(f'/t/{name}')
    expect(api.request('PUT', '/v1/quotas/t', json.dumps(limits).encode()), 201)
    wait_until(lambda: not api.request('GET', '/v1/quotas/t').json.get('counting'))
    assert 'the quota of /t:' in assert_refused(api, '/t', at, 403, 'quota-exceeded')['detail']
    expect(api.request('PUT', '/v1/quotas/t', b'{"max_nodes": 4, "max_bytes": 30}'), 200)
    assert expect(api.request('POST', f'/v1/history/t?at={at}&inexact'), 200).json['created'] == 3
