# SPDX-License-Identifier: Apache-2.0
"""Undo in a subtree that has no kept history of its own, with both formats."""
import json
import random

import pytest

from harness.client import PATIENT, Client, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from harness.sessions import Session
from harness.wait import wait_until


@pytest.fixture
def node(start, request):
    return start(state_format=getattr(request, 'param', 20))


@pytest.fixture
def api(node):
    client = Client(node.port, timeout_s=60)
    yield client
    client.close()


# Only the history of watches has the changes from format 18.
both_formats = pytest.mark.parametrize('node', [18, 20], indirect=True)
format_18 = pytest.mark.parametrize('node', [18], indirect=True)


def undo(api, path, query):
    """Sends an undo request. Adds `inexact` only in format 18, because later formats must not need it."""
    inexact = '&inexact' if api.request('GET', '/v1/cluster').json['upgrade']['format'] == 18 else ''
    return api.request('POST', f'/v1/history{path}?{query}{inexact}', headers=PATIENT)


def history(api, path, query=''):
    return expect(api.request('GET', f'/v1/history{path}?{query}'), 200).json


def tree(api, top):
    nodes = expect(api.get(top, view='tree', detail='data', limit=10000), 200).json['nodes']
    return {node['path']: (node['data'], node['encoding']) for node in nodes}


def fill_history_of_watchers(api):
    """Fills the watch history with values of an ephemeral znode, which push out all other changes."""
    session = Session(api, 600000)
    expect(session.ephemeral('/noise'), 201)
    for _ in range(32 * 1024 // 60 + 5):
        api.put('/noise', 'x' * 60 * 1024)
    assert history(api, '/noise')['from'] > 0
    session.close()


@both_formats
def test_random_changes_are_undone(api):
    generator, moments = random.Random(11), []
    for i in range(240):
        path = '/t' + ''.join(f'/{generator.choice("abc")}' for _ in range(generator.randint(1, 3)))
        if generator.random() < 0.3:
            api.delete(path, recursive=True)
        else:
            api.put(path, generator.choice(['', 'x', 'y' * 3000, b'\xff']), parents=True)
        if i % 30 == 0:
            moments.append((api.put('/t', str(i)).zxid, tree(api, '/t')))
    for zxid, was in generator.sample(moments, len(moments)):
        before = tree(api, '/t')
        plan = expect(undo(api, '/t', f'at={zxid}&dry'), 200).json
        assert dict(zip(plan['paths'], plan['events'])) == {
            path: 'created' if path not in before else 'deleted' if path not in was else 'changed'
            for path in before.keys() | was.keys() if before.get(path) != was.get(path)}
        expect(undo(api, '/t', f'at={zxid}'), 200)
        assert tree(api, '/t') == was
        if plan['paths']:
            expect(undo(api, '/t', 'last'), 200)
            assert tree(api, '/t') == before


@both_formats
def test_last_skips_locks_members_expiring_znodes_and_equal_values(node, api):
    api.put('/app/colour', 'blue', parents=True)
    api.post('/app/beat', '1', ttl='1h')
    mistake = api.put('/app/colour', 'bad').zxid
    api.put('/app/colour', 'bad')
    api.put('/app/beat', '1')
    api.put('/elsewhere', 'stays')
    token = expect(api.request('POST', '/v1/locks/app/jobs/night?ttl=1h', b'me'), 200).body.decode().strip()
    expect(api.request('POST', '/v1/locks/app/jobs/day?ttl=1h', b'me'), 200)
    expect(api.request('DELETE', f'/v1/locks/app/jobs/night?token={token}'), 204)
    with LockEntry(node.port, '/v1/groups/app/web') as member:
        member.token()
        assert expect(undo(api, '/app', 'last&dry'), 200).json['at'] == mistake - 1
        expect(undo(api, '/app', 'last'), 200)
        assert [len(api.children(path)) for path in ('/app/web', '/app/jobs/day')] == [1, 1]
    assert (api.data('/app/colour'), api.data('/elsewhere')) == (b'blue', b'stays')


@both_formats
def test_an_ended_lock_does_not_come_back(api):
    token = expect(api.request('POST', '/v1/locks/app/job?ttl=1h', b'me'), 200).body.decode().strip()
    zxid = api.put('/app/x', 'good').zxid
    api.put('/app/x', 'bad')
    expect(api.request('DELETE', f'/v1/locks/app/job?token={token}'), 204)
    api.delete('/app/job')
    assert expect(undo(api, '/app', 'last&dry'), 200).json['at'] == zxid
    expect(undo(api, '/app', f'at={zxid}'), 200)
    assert api.children('/app/job') == []


@both_formats
def test_time_selects_the_moment_to_restore(api):
    for path, value in (('/earlier', ''), ('/a', 'a'), ('/a', 'b'), ('/a', 'c')):
        written = api.put(path, value).json['stat']['mtime']
        wait_until(lambda: api.put('/clock').json['stat']['mtime'] > written, what='the next millisecond')
    times = [change['time'] for change in history(api, '/a')['changes']]
    assert expect(undo(api, '/a', f'time={times[0]}'), 200).json['paths'] == []
    expect(undo(api, '/a', f'time={times[1]}'), 200)
    assert api.data('/a') == b'b'
    expect(undo(api, '/a', f'time={times[2] - 1}'), 200)
    expect(api.get('/a'), 404)


@pytest.mark.deep
def test_last_and_time_look_far_back(api):
    good = api.put('/a', 'good')
    wait_until(lambda: api.put('/clock').json['stat']['mtime'] > good.json['stat']['mtime'], what='the next millisecond')
    bad = api.put('/a', 'bad').zxid
    for i in range(2100):
        api.put('/noise', str(i))
    assert expect(undo(api, '/a', 'last&dry'), 200).json['at'] == bad - 1
    assert expect(undo(api, '/a', f'time={good.json["stat"]["mtime"]}'), 200).json['changed'] == 1
    assert api.data('/a') == b'good'


@both_formats
def test_seen_protects_a_newer_change(api):
    api.put('/app/a', 'good', parents=True)
    api.put('/app/a', 'bad')
    plan = expect(undo(api, '/app', 'last&dry'), 200).json
    query = f'at={plan["at"]}&seen={plan["zxid"]}'
    api.put('/elsewhere')
    expect(api.request('POST', '/v1/locks/app/job?ttl=1h', b'me'), 200)
    expect(undo(api, '/app', query + '&dry'), 200)
    api.put('/app/b', 'newer')
    expect(undo(api, '/app', query), 412, 'precondition-failed')
    assert (api.data('/app/a'), api.data('/app/b')) == (b'bad', b'newer')


@both_formats
def test_seen_spares_newer_znodes_that_expire(api):
    api.put('/app/a', 'good', parents=True)
    api.post('/app/beat', '1', ttl='1h')
    api.put('/app/a', 'bad')
    plan = expect(undo(api, '/app', 'last&dry'), 200).json
    api.put('/app/beat', '2')
    api.post('/app/lease', ttl='1h')
    expect(undo(api, '/app', f'at={plan["at"]}&seen={plan["zxid"]}'), 200)
    assert (api.children('/app'), api.data('/app/a'), api.data('/app/beat')) == (['a', 'beat', 'lease'], b'good', b'2')


@both_formats
@pytest.mark.parametrize('parts_before', [0, 1])
def test_seen_covers_all_parts(api, parts_before):
    for value in ('good', 'bad'):
        zxids = [api.put(f'/app/{name}', value, parents=True).zxid for name in 'abc']
    query = f'at={zxids[0] - 1}&seen={zxids[2]}&limit=1'
    for _ in range(parts_before):
        expect(undo(api, '/app', query), 200)
    api.put('/app/c', 'newer')
    expect(undo(api, '/app', query), 412, 'precondition-failed')
    assert [api.data(f'/app/{name}') for name in 'abc'] == [b'good' if parts_before else b'bad', b'bad', b'newer']


@both_formats
def test_a_znode_with_the_name_of_a_member_is_undone(api):
    for value in ('good', 'bad'):
        api.put('/app/member-0000000007', value, parents=True)
    expect(undo(api, '/app', 'last'), 200)
    assert api.data('/app/member-0000000007') == b'good'


@both_formats
def test_a_large_undo_goes_in_parts(api):
    for i in range(60):
        zxid = api.put(f'/big/{i % 3}/{i}', str(i) * 30000, parents=True).zxid
    was = tree(api, '/big/0')
    api.delete('/big', recursive=True)
    api.put('/big/new', parents=True)
    expect(undo(api, '/big', f'at={zxid}'), 422, 'too-many-nodes')
    assert len(expect(undo(api, '/big', f'at={zxid}&limit=2&dry'), 200).json['paths']) == 64
    counts = []
    for limit in (2, 1000, 1000, 1000):
        done = expect(undo(api, '/big', f'at={zxid}&limit={limit}'), 200).json
        counts.append(done['created'] + done['changed'] + done['deleted'])
    assert (counts[0], sum(counts), counts[3]) == (2, 64, 0)
    assert api.children('/big') == ['0', '1', '2'] and tree(api, '/big/0') == was


@pytest.mark.parametrize('name, value', [('n', 'x' * 100_000), ('n' * 3000, '')], ids=['large values', 'long names'])
def test_the_parts_of_an_undo_fit_into_a_transaction(start, name, value):
    server = start('--max-transaction-nodes', '100')
    api = Client(server.port)
    zxid = expect(api.put('/big'), 201).zxid
    for i in range(20):
        expect(api.put(f'/big/{name}{i}', value), 201)
    deleted = [expect(undo(api, '/big', f'at={zxid}&limit=1000'), 200).json['deleted'] for _ in range(3)]
    assert deleted == [14, 6, 0]
    api.close()


@both_formats
def test_undo_at_the_root_restores_sequence_numbers(api):
    api.put('/queue')
    first = api.post('/queue/job-', sequential=True).json['path']
    api.delete('/queue', recursive=True)
    expect(undo(api, '', 'last'), 200)
    assert api.post('/queue/job-', sequential=True).json['path'] > first
    assert len(api.children('/queue')) == 2


@pytest.mark.parametrize('query', ['', 'dry', 'at=1&last', 'time=1&at=1', 'last=0', 'last&limit=5', 'time=-1', 'at=1&seen=x'])
def test_undo_needs_exactly_one_valid_moment(daemon, query):
    expect(undo(Client(daemon.port), '/a', query), 400, 'bad-query')


@format_18
def test_the_watch_history_lacks_some_values_and_all_ttls(node, api):
    api.put('/old', 'written long ago')
    fill_history_of_watchers(api)
    api.put('/old', 'bad')
    api.put('/large', 'x' * 70000)
    api.put('/large', 'bad')
    for path in ('/old', '/large', '/never'):
        expect(undo(api, path, 'last'), 410, 'history-gone')
    for query in ('at=1', 'time=1'):
        expect(undo(api, '/old', query), 410, 'history-gone')
    assert (api.data('/old'), api.data('/large')) == (b'bad', b'bad')
    api.post('/beat', 'x', ttl='1h')
    api.delete('/beat')
    assert expect(undo(api, '/beat', 'last&dry'), 200).json['ttl_unknown']
    node.switch_format()
    api.put('/other')
    expect(undo(api, '/beat', 'last'), 410, 'history-gone')
    expect(undo(api, '/beat', 'last&inexact'), 200)
    assert api.data('/beat') == b'x'


@pytest.mark.deep
def test_the_default_history_keeps_old_and_large_values_and_ttls(node, api):
    api.put('/app/large', 'x' * 500000, parents=True)
    zxid = api.post('/app/beat', 'x', ttl='1h').zxid
    was = api.get('/app', view='tree', detail='data').json['nodes']
    fill_history_of_watchers(api)
    mistake = api.delete('/app', recursive=True).zxid
    fill_history_of_watchers(api)
    node.kill()
    node.start()
    api = Client(node.port, timeout_s=60)
    recent = history(api, '/app')
    assert recent['changes'] == [] and not recent['complete']
    older = history(api, '/app', f'at={recent["from"]}')
    assert older['kept'] and [change['zxid'] for change in older['changes']][:1] == [mistake]
    assert expect(api.get('/app/beat', at=zxid), 200).json['data'] == 'x'
    assert 'ttl_unknown' not in expect(undo(api, '/app', 'last&dry'), 200).json
    expect(undo(api, '/app', 'last'), 200)
    now = api.get('/app', view='tree', detail='data').json['nodes']
    assert [{**each, 'stat': None} for each in now[1:]] == [{**each, 'stat': None} for each in was[1:]]


@both_formats
def test_starting_a_kept_history_hides_no_earlier_changes(api):
    good = api.put('/app', 'good').zxid
    bad = api.put('/app', 'bad').zxid
    began = expect(api.request('PUT', '/v1/history/app'), 201).json['from']
    assert history(api, '/app')['changes'] == []
    assert [change['zxid'] for change in history(api, '/app', f'at={began}')['changes']] == [bad, good]
    assert [change['zxid'] for change in history(api, '/app', f'at={good}')['changes']] == [good]
    expect(undo(api, '/app', 'last'), 200)
    assert api.data('/app') == b'good'


@pytest.mark.parametrize('url', ['/v1/old-values/oops', '/v1/old-changes'])
def test_an_erased_value_cannot_come_back(api, url):
    zxid = api.put('/oops', 'hunter2').zxid
    api.put('/oops', 'harmless')
    expect(api.request('DELETE', url), 200)
    for query in ('last', f'at={zxid}'):
        expect(undo(api, '/oops', query), 410, 'history-gone')
    expect(api.get('/oops', at=zxid), 410, 'history-gone')
    assert b'hunter2' not in expect(api.request('GET', '/v1/snapshot', check=False), 200).body


@pytest.mark.parametrize('number', [18, 20])
def test_a_user_cannot_restore_values_that_were_hidden_from_it(start, number):
    closed = Closed(start('--access', 'closed', state_format=number))
    root = closed.root
    root.put('/web/early', 'secret', parents=True)
    root.put('/web/early', 'public')
    web = closed.user('web', {'/web': 'write'})
    for query in ('last', 'time=1', 'at=1'):
        expect(web.request('POST', f'/v1/history/web?{query}&inexact&dry'), 410, 'history-gone')
    root.put('/web/listed', 'secret')
    expect(root.request('PUT', '/v1/acl/web/listed', b'{"acl":["sasl:other:cdrwa"]}'), 200)
    root.delete('/web/listed')
    expect(web.request('POST', '/v1/history/web?last&inexact'), 403, 'no-auth')
    assert (web.children('/web'), web.data('/web/early')) == (['early'], b'public')
    expect(root.request('POST', '/v1/history/web?last&inexact'), 200)
    expect(web.get('/web/listed'), 403, 'no-auth')
    web.put('/web/early', 'mistake')
    expect(web.request('POST', '/v1/history/web?last&inexact'), 200)
    assert web.data('/web/early') == b'public'


@pytest.mark.deep
@format_18
def test_long_paths_cannot_fill_the_memory(api):
    """The watch history stores a common prefix of paths only once, so the full paths can be far larger."""
    top = ('/' + 'x' * 490) * 8
    api.put(top, parents=True)
    for first in range(0, 9000, 200):
        ops = [{'op': 'create', 'path': f'{top}/{i}'} for i in range(first, first + 200)]
        expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops}).encode()), 200)
    api.delete(top, recursive=True)
    reply = api.request('POST', '/v1/history?last&inexact', headers={'Prefer': 'wait=60'})  # slow with a sanitizer
    assert 'too large' in expect(reply, 422, 'too-many-nodes').json['detail']
