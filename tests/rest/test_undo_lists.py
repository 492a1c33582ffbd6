# SPDX-License-Identifier: Apache-2.0
"""An undo reveals nothing that an access list hides, and leaves no znode more open than it was."""
import json

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import IN_FORMAT

PRIVATE, OPEN = ['sasl:alice:cdrwa'], ['world:anyone:cdrwa']


@pytest.fixture
def users(start, request):
    closed = Closed(start('--access', 'closed', *IN_FORMAT[getattr(request, 'param', 19)]))
    alice, bob = closed.user('alice', {'/': 'write'}), closed.user('bob', {'/': 'write'})
    alice.put('/u/config', 'good', parents=True)
    return alice, bob


def create(api, path, data='', acl=OPEN, **more):
    return expect(api.multi({'op': 'create', 'path': path, 'data': data, 'acl': acl, **more}), 200).zxid


def set_list(api, path, acl):
    return expect(api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': acl}).encode()), 200).zxid


def undo(api, query):
    return api.request('POST', f'/v1/history/u?{query}&inexact')


@pytest.mark.parametrize('users', [18, 19], indirect=True)
@pytest.mark.parametrize('change', ['create', 'set', 'delete'])
def test_a_change_below_a_private_znode_is_refused_without_its_name(users, change):
    alice, bob = users
    create(alice, '/u/vault', acl=['world:anyone:cdw', *PRIVATE])
    at = create(alice, '/u/vault/secret-name', 'secret-value')
    seen = expect(alice.multi({'op': change, 'path': '/u/vault/secret-name' + '2' * (change == 'create'),
                               **({} if change == 'delete' else {'data': 'x'})}), 200).zxid
    for query in ('last&dry', f'at={at}', f'at={at}&seen={at}', f'at={at}&seen={seen}&dry&ops'):
        assert b'secret' not in expect(undo(bob, query), 403, 'no-auth').body
    assert len(expect(undo(alice, 'last&dry'), 200).json['paths']) == 1


@pytest.mark.parametrize('users', [18, 19], indirect=True)
def test_hidden_leases_and_znodes_that_came_and_went_do_not_stop_an_undo(users):
    alice, bob = users
    create(alice, '/u/vault', acl=PRIVATE)
    at = bob.put('/u/config', 'bad').zxid - 1
    create(alice, '/u/vault/secret-gone')
    alice.delete('/u/vault/secret-gone')
    create(alice, '/u/vault/secret-lease', ttl_ms=3600000)
    create(alice, '/u/lease', acl=PRIVATE, ttl_ms=3600000)
    for more in ('', '&leases'):
        plan = expect(undo(bob, f'at={at}&dry{more}'), 200).json
        assert plan['paths'] == ['/u/config'] and 'spared' not in plan
