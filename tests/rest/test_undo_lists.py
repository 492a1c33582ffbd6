# SPDX-License-Identifier: Apache-2.0
"""An undo reveals nothing that an access list hides, and leaves no znode more open than it was."""
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed

PRIVATE, OPEN = ['sasl:alice:cdrwa'], ['world:anyone:cdrwa']


@pytest.fixture
def users(start, request):
    closed = Closed(start('--access', 'closed', state_format=getattr(request, 'param', 20)))
    alice, bob = closed.user('alice', {'/': 'write'}), closed.user('bob', {'/': 'write'})
    alice.put('/u/config', 'good', parents=True)
    return alice, bob


def create(api, path, data='', acl=OPEN, **more):
    return expect(api.multi({'op': 'create', 'path': path, 'data': data, 'acl': acl, **more}), 200).zxid


def set_list(api, path, acl):
    return expect(api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': acl}).encode()), 200).zxid


def undo(api, query):
    return api.request('POST', f'/v1/history/u?{query}&inexact')


@pytest.mark.parametrize('users', [18, 20], indirect=True)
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


@pytest.mark.parametrize('users', [18, 20], indirect=True)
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


# ---- The list of a restored znode ----

def list_of(api, path):
    return expect(api.request('GET', f'/v1/acl{path}'), 200).json['acl']


@pytest.mark.parametrize('placeholder', ['placeholder', 'secret'])
@pytest.mark.parametrize('paged', [False, True])
def test_a_secret_comes_back_with_its_list(users, placeholder, paged):
    alice, bob = users
    at = create(alice, '/u/pw', 'secret', PRIVATE)
    bob.delete('/u/pw')
    bob.put('/u/pw', placeholder)
    plan = expect(undo(alice, f'at={at}&dry'), 200).json
    assert (plan['lists'], plan['events'], plan['changed']) == (['/u/pw'], ['changed'], 1)
    if paged:
        ops = expect(undo(alice, f'at={at}&seen={plan["zxid"]}&dry&ops&limit=1'), 200).json['ops']
        assert [(op['op'], op.get('version')) for op in ops] == [('set_acl', 0), ('set', None)]
        expect(alice.multi(*ops), 200)
    else:
        assert expect(undo(alice, f'at={at}&seen={plan["zxid"]}'), 200).json['changed'] == 1
    expect(bob.get('/u/pw'), 403)
    assert alice.data('/u/pw') == b'secret'
    assert 'lists' not in expect(undo(alice, 'last&dry'), 200).json


BOTH = PRIVATE + ['sasl:bob:r']


@pytest.mark.parametrize('then, at_deletion, now, result', [
    (OPEN, PRIVATE, None, PRIVATE), (PRIVATE, OPEN, None, PRIVATE), (OPEN, BOTH, PRIVATE, PRIVATE), (OPEN, PRIVATE, BOTH, PRIVATE),
    (BOTH, None, PRIVATE + ['sasl:carol:r'], BOTH), (PRIVATE + ['world:anyone:r'], None, BOTH, BOTH), (PRIVATE, None, OPEN, PRIVATE)])
def test_a_later_list_counts_only_if_it_is_no_more_open(users, then, at_deletion, now, result):
    alice, _ = users
    at = create(alice, '/u/a', 'old', then)
    alice.put('/u/a', 'new')
    if at_deletion:
        set_list(alice, '/u/a', at_deletion)
        alice.delete('/u/a')
    if now:
        set_list(alice, '/u/a', now) if not at_deletion else create(alice, '/u/a', acl=now)
    assert ('lists' in expect(undo(alice, f'at={at}&dry'), 200).json) == (now not in (None, result))
    expect(undo(alice, f'at={at}'), 200)
    assert (alice.data('/u/a'), list_of(alice, '/u/a')) == (b'old', result)


def test_a_list_that_was_opened_with_the_mistake_is_closed_again(users):
    alice, _ = users
    create(alice, '/u/pw', 'secret', PRIVATE)
    expect(alice.multi({'op': 'set_acl', 'path': '/u/pw', 'acl': OPEN}, {'op': 'set', 'path': '/u/pw', 'data': 'public'}), 200)
    expect(undo(alice, 'last'), 200)
    assert (alice.data('/u/pw'), list_of(alice, '/u/pw')) == (b'secret', PRIVATE)
    expect(undo(alice, 'last'), 200)
    assert (alice.data('/u/pw'), list_of(alice, '/u/pw')) == (b'public', PRIVATE)


@pytest.mark.parametrize('then, now, needs', [('cdrwa', 'cdrw', 'a'), ('ra', 'cdrwa', 'w')])
def test_the_permissions_for_a_list_and_under_it_are_checked_first(users, then, now, needs):
    alice, bob = users
    at = create(alice, '/u/a', 'old', [f'sasl:bob:{then}'])
    alice.delete('/u/a')
    create(alice, '/u/a', acl=[f'world:anyone:{now}'])
    assert f'needs "{needs}"' in expect(undo(bob, f'at={at}&dry'), 403, 'no-auth').json['detail']


# ---- Changes of lists ----

@pytest.mark.parametrize('users', [18, 20], indirect=True)
def test_last_refuses_if_the_last_change_set_a_list(users):
    alice, bob = users
    create(alice, '/u/vault', acl=PRIVATE)
    create(alice, '/u/vault/secret-name')
    create(alice, '/u/lease', ttl_ms=3600000)
    bob.put('/u/config', 'better')
    for path, acl in (('/u/lease', PRIVATE), ('/u/config', OPEN), ('', OPEN + PRIVATE)):
        set_list(alice, path, acl)
    assert expect(undo(bob, 'last&dry'), 200).json['paths'] == ['/u/config']
    set_list(alice, '/u/vault/secret-name', PRIVATE)
    assert 'secret' not in expect(undo(bob, 'last'), 410, 'history-gone').json['detail']
    detail = expect(undo(alice, 'last'), 410, 'history-gone').json['detail']
    assert all(words in detail for words in ('/u/vault/secret-name', 'not undone', 'PUT /v1/acl', '--to'))


@pytest.mark.parametrize('restart', [False, True], ids=['known', 'before a checkpoint'])
def test_a_newer_list_stops_an_undo(start, restart):
    node = start()
    api = Client(node.port)
    at = api.put('/u', 'good').zxid
    seen = api.put('/u', 'better').zxid
    set_list(api, '/u', ['world:anyone:rwa'])
    if restart:
        expect(api.request('GET', '/v1/snapshot', check=False), 200)
        node.stop()
        api = Client(node.start().port)
    assert 'access list of /u,' in expect(undo(api, 'last'), 410, 'history-gone').json['detail']
    expect(undo(api, f'at={at}&seen={seen}'), 412, 'precondition-failed')
    expect(undo(api, f'at={at}&seen={api.get("/u").zxid}'), 200)
    assert (api.data('/u'), list_of(api, '/u')) == (b'good', ['world:anyone:rwa'])


def test_a_list_that_changes_between_two_parts_stops_the_next_one(start):
    api = Client(start().port, check=False)
    at = api.put('/u').zxid
    for first in range(0, 5000, 1000):
        seen = api.multi(*({'op': 'create', 'path': f'/u/{i}'} for i in range(first, first + 1000))).zxid
    expect(undo(api, f'at={at}&seen={seen}&limit=1000'), 200)
    set_list(api, '/u/0', ['world:anyone:r'])
    expect(undo(api, f'at={at}&seen={seen}&limit=1000'), 412, 'precondition-failed')
