# SPDX-License-Identifier: Apache-2.0
"""An undo leaves the leases and locks of other clients alone."""
import json

import pytest

from harness.client import Client, expect
from harness.sessions import Session
from harness.wait import wait_until

HOUR = 3600000


@pytest.fixture
def api(start, request):
    client = Client(start('--container-retention', '100ms', state_format=getattr(request, 'param', 20)).port)
    client.put('/app/config', 'good', parents=True)
    yield client
    client.close()


def plan_of(api, query, top='/app'):
    return expect(api.request('POST', f'/v1/history{top}?{query}&dry&inexact'), 200).json


def undo(api, query='last', top='/app'):
    """Undoes as the command does. Returns the events by path, and the number of spared leases."""
    plan = plan_of(api, query, top)
    again = f'at={plan["at"]}&seen={plan["zxid"]}{"&leases" if "leases" in query else ""}'
    assert plan_of(api, again, top)['paths'] == plan['paths']
    made = [0, 0, 0]
    while 'paths' not in (done := expect(api.request('POST', f'/v1/history{top}?{again}&inexact&limit=1'), 200).json):
        made = [so_far + done[name] for so_far, name in zip(made, ('created', 'changed', 'deleted'))]
    assert made == [plan['created'], plan['changed'], plan['deleted']]
    return dict(zip(plan['paths'], plan['events'])), plan.get('spared')


def wait_for_end(api, path):
    wait_until(lambda: api.get(path).status == 404)


@pytest.mark.parametrize('api', [18, 20], indirect=True)
def test_living_leases_stay_with_their_holders(api):
    api.post('/app/leader', 'a', ttl='1h')
    api.post('/app/beat', '1', ttl='1h')
    at = api.put('/app/config', 'bad').zxid - 1
    api.put('/app/beat', '2')
    api.post('/app/hosts/b', ttl='1h', parents=True)
    api.multi({'op': 'delete', 'path': '/app/leader'}, {'op': 'create', 'path': '/app/leader', 'data': 'b', 'ttl_ms': HOUR})
    assert undo(api, f'at={at}') == ({'/app/config': 'changed'}, 3)
    assert (api.data('/app/leader'), api.data('/app/beat'), api.children('/app/hosts')) == (b'b', b'2', ['b'])
    assert undo(api, f'at={at}&leases')[1] is None
    assert (api.data('/app/leader'), api.data('/app/beat'), api.get('/app/hosts').status) == (b'a', b'1', 404)


def test_last_revives_no_lease_that_ended_by_itself(api):
    api.post('/app/released', ttl='1h')
    api.post('/app/expired', ttl='1h')
    api.put('/app/config', 'bad')
    api.delete('/app/released')
    api.delete('/app/expired')
    api.post('/app/expired', ttl='1ms')
    wait_for_end(api, '/app/expired')
    assert undo(api) == ({'/app/config': 'changed'}, 2)


def test_the_leases_of_the_mistake_itself_are_undone(api):
    api.post('/app/set', 'old', ttl='1h')
    api.post('/app/deleted', ttl='1h')
    api.put('/app/replaced')
    api.multi({'op': 'set', 'path': '/app/set', 'data': 'new'}, {'op': 'delete', 'path': '/app/deleted'},
              {'op': 'delete', 'path': '/app/replaced'},
              *({'op': 'create', 'path': f'/app/{name}', 'ttl_ms': HOUR} for name in ('replaced', 'created', 'renewed')))
    api.put('/app/renewed')
    assert undo(api) == ({'/app/set': 'changed', '/app/deleted': 'created', '/app/replaced': 'changed', '/app/created': 'deleted'}, 1)


def test_a_lease_that_has_run_out_comes_back_only_for_its_children(api):
    """A lease does not expire while it has a child. The ephemeral child is in no history."""
    session = Session(api, HOUR // 6)
    expect(api.request('POST', '/v1/multi', json.dumps({'ops': [
        {'op': 'create', 'path': '/app/parent', 'ttl_ms': 1}, {'op': 'create', 'path': '/app/parent/child'},
        {'op': 'create', 'path': '/app/short', 'ttl_ms': 1}, {'op': 'create', 'path': '/app/short/child', 'ephemeral': True},
        {'op': 'create', 'path': '/app/long', 'ttl_ms': HOUR}]}).encode(), headers=session.headers), 200)
    wait_until(lambda: api.put('/clock').json['stat']['mtime'] > api.stat('/app/short')['mtime'])
    api.delete('/app', recursive=True)
    plan = plan_of(api, 'last')
    assert (plan['paths'], plan['spared']) == (['/app', '/app/config', '/app/long', '/app/parent', '/app/parent/child'], 1)


def test_a_lease_at_the_path_itself_is_meant(api):
    top = '/app/leader'
    first = api.post(top, 'a', ttl='1h').zxid
    assert undo(api, top=top) == ({top: 'deleted'}, None)
    assert undo(api, top=top) == ({top: 'created'}, None)
    api.put(top, 'wrong')
    assert undo(api, top=top) == ({top: 'changed'}, None)
    api.delete(top)
    api.post(top, 'b', ttl='1h')
    assert undo(api, f'at={first}', top) == ({}, 1)
    api.post('/app/short', ttl='1ms')
    wait_for_end(api, '/app/short')
    assert undo(api, top='/app/short') == ({}, 1)


def test_a_lease_that_takes_the_place_of_a_znode_after_the_dry_run_stops_the_undo(api):
    api.delete('/app/config')
    plan = plan_of(api, 'last')
    api.post('/app/config', ttl='1h')
    expect(api.request('POST', f'/v1/history/app?at={plan["at"]}&seen={plan["zxid"]}'), 412, 'precondition-failed')


@pytest.mark.parametrize('api', [18, 20], indirect=True)
def test_the_container_of_an_ended_lock_stays_gone(api):
    token = expect(api.request('POST', '/v1/locks/app/job?ttl=1h', b'me'), 200).body.decode().strip()
    api.put('/app/config', 'bad')
    expect(api.request('DELETE', f'/v1/locks/app/job?token={token}'), 204)
    wait_for_end(api, '/app/job')
    assert undo(api) == ({'/app/config': 'changed'}, None)


def test_the_container_of_a_free_lock_stays(start):
    api = Client(start().port)
    api.put('/app/config', 'good', parents=True)
    api.put('/app/config', 'bad')
    token = expect(api.request('POST', '/v1/locks/app/job?ttl=1h', b'me'), 200).body.decode().strip()
    expect(api.request('DELETE', f'/v1/locks/app/job?token={token}'), 204)
    assert undo(api) == ({'/app/config': 'changed'}, None)
    api.multi({'op': 'create', 'path': '/app/box', 'container': True}, {'op': 'create', 'path': '/app/box/a'})
    assert undo(api) == ({'/app/box': 'deleted', '/app/box/a': 'deleted'}, None)
