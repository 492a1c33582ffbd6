# SPDX-License-Identifier: Apache-2.0
"""Kept histories: the value before each change, reads of earlier versions, and restores."""
import json
import random
import threading

import pytest

from harness.client import Client, expect
from harness.lock_entries import LockEntry
from harness.sessions import Session


@pytest.fixture
def kept(api, top):
    """A subtree whose history is kept."""
    expect(api.request('PUT', '/v1/history' + top), 201)
    yield top
    expect(api.request('DELETE', '/v1/history' + top), 204)


def history(api, path, query=''):
    return expect(api.request('GET', f'/v1/history{path}{query}'), 200).json


def go_back(api, path, at, dry=False, **headers):
    return api.request('POST', f'/v1/history{path}?at={at}{"&dry" if dry else ""}', headers=headers)


def tree(api, top):
    """Returns every znode of the subtree with its value."""
    nodes = expect(api.get(top, view='tree', detail='data', limit=10000), 200).json['nodes']
    return {node['path']: (node['data'], node['encoding']) for node in nodes}


def test_each_change_has_the_value_that_it_replaced(api, kept):
    began = history(api, kept)['from']
    one = api.put(kept + '/a', 'one').zxid
    api.put(kept + '/a', 'two')
    api.put(kept + '/a', b'\xff')
    api.delete(kept + '/a')
    page = history(api, kept)
    assert page['from'] == began and page['kept'] and not history(api, '/zookeeper')['kept']
    assert [(change['event'], change.get('data'), change['version']) for change in page['changes']] == \
        [('deleted', '/w==', 2), ('changed', 'two', 2), ('changed', 'one', 1), ('created', None, 0)]
    assert [change['data'] for change in history(api, kept + '/a', f'?since={one}&limit=2')['changes']] == ['/w==', 'two']
    assert history(api, kept + '/b')['changes'] == []
    assert history(api, kept, f'?since={began}')['complete'] and not history(api, kept, '?since=1h')['complete']


def test_a_kept_history_is_paged_without_gaps(api, kept):
    for i in range(7):
        api.put(kept, str(i))
    got, cursor = [], ''
    while True:
        page = history(api, kept, f'?limit=3{cursor}')
        got += [change['data'] for change in page['changes']]
        if 'next' not in page:
            break
        cursor = '&cursor=' + page['next']
    assert got == ['5', '4', '3', '2', '1', '0', '']


def test_at_reads_an_earlier_version_of_a_znode(api, kept):
    one = api.put(kept + '/a', 'one')
    two = api.put(kept + '/a', 'two')
    gone = api.delete(kept + '/a').zxid
    then = expect(api.get(kept + '/a', at=one.zxid), 200)
    assert then.json['data'] == 'one' and then.json['stat'] == one.json['stat']
    assert expect(api.get(kept + '/a', at=gone - 1, raw=True), 200).body == b'two'
    assert expect(api.get(kept + '/a', at=two.zxid, view='stat'), 200).json['stat'] == two.json['stat']
    for zxid in (one.zxid - 1, gone):
        expect(api.get(kept + '/a', at=zxid), 404, 'no-node')
    for query in ({'view': 'children'}, {'view': 'tree'}, {'wait': '1s'}):
        expect(api.get(kept, at=gone, **query), 400, 'bad-query')


def change_something(api, top, generator):
    path = top + ''.join(f'/{generator.choice("abc")}' for _ in range(generator.randint(1, 3)))
    if generator.random() < 0.3:
        api.delete(path, recursive=True)
    else:
        api.put(path, generator.choice(['', 'x', 'y' * 3000, b'\xff']), parents=True)


def test_restore_undoes_random_changes(api, kept):
    generator = random.Random(7)
    moments = []
    for i in range(240):
        change_something(api, kept, generator)
        if i % 40 == 0:
            moments.append((api.put(kept, str(i)).zxid, tree(api, kept)))
    for zxid, was in generator.sample(moments, len(moments)):
        before = tree(api, kept)
        plan = expect(go_back(api, kept, zxid, dry=True), 200).json
        assert tree(api, kept) == before
        assert set(plan['paths']) == {path for path in before.keys() | was.keys() if before.get(path) != was.get(path)}
        done = expect(go_back(api, kept, zxid), 200)
        assert tree(api, kept) == was
        assert [done.json[name] for name in ('created', 'changed', 'deleted')] == \
            [plan[name] for name in ('created', 'changed', 'deleted')]
        if plan['paths']:
            expect(go_back(api, kept, done.zxid - 1), 200)  # a restore is recorded too, so it can be undone
            assert tree(api, kept) == before


def test_part_of_a_subtree_can_be_restored_alone(api, kept):
    api.put(kept + '/a/b', '1', parents=True)
    zxid = api.put(kept + '/c', '1').zxid
    api.delete(kept + '/a', recursive=True)
    api.put(kept + '/c', '2')
    expect(go_back(api, kept + '/a/b', zxid), 404, 'no-node')  # its parent is gone
    assert expect(go_back(api, kept + '/a', zxid), 200).json['created'] == 2
    assert (api.data(kept + '/a/b'), api.data(kept + '/c')) == (b'1', b'2')


def test_restore_keeps_ephemerals_and_fails_on_a_conflict_with_one(api, kept):
    session = Session(api, 60000)
    zxid = api.put(kept + '/x', '1').zxid
    expect(session.ephemeral(kept + '/e'), 201)
    api.put(kept + '/x', '2')
    expect(go_back(api, kept, zxid), 200)
    assert sorted(api.children(kept)) == ['e', 'x']
    api.put(kept + '/new')
    expect(session.ephemeral(kept + '/new/e'), 201)
    assert expect(go_back(api, kept, zxid), 200).json['deleted'] == 0 and api.children(kept + '/new') == ['e']
    api.delete(kept + '/x')
    expect(session.ephemeral(kept + '/x'), 201)
    expect(go_back(api, kept + '/x', zxid), 409, 'node-exists')
    session.close()


def test_locks_and_group_members_do_not_block_a_restore(api, kept):
    zxid = api.put(kept + '/colour', 'blue').zxid
    api.put(kept + '/colour', 'bad')
    api.put(kept + '/jobs/old/log', parents=True)
    expect(api.request('POST', f'/v1/locks{kept}/jobs/night?ttl=1h', b'me'), 200)
    with LockEntry(api.port, f'/v1/groups{kept}/web') as member:
        member.token()
        held = {path for path in tree(api, kept) if '/jobs/old' not in path}
        plan = expect(go_back(api, kept, zxid, dry=True), 200).json
        assert plan['paths'] == [kept + path for path in ('/colour', '/jobs/old', '/jobs/old/log')]
        done = expect(go_back(api, kept, zxid), 200).json
        assert [(told['changed'], told['deleted']) for told in (plan, done)] == [(1, 2)] * 2
        assert set(tree(api, kept)) == held and api.data(kept + '/colour') == b'blue'


@pytest.mark.parametrize('before, now', [({}, {'ttl': '1h'}), ({'ttl': '2h'}, {'ttl': '1h'}), ({'container': True}, {})])
def test_a_restored_leaf_gets_its_old_ttl_and_container_flag(api, kept, before, now):
    def exported():
        return [{**node, 'stat': None} for node in api.get(kept + '/x', view='tree', detail='data').json['nodes']]
    zxid = api.post(kept + '/x', 'same', **before).zxid
    wanted = exported()
    api.delete(kept + '/x')
    api.post(kept + '/x', 'same', **now)
    api.put(kept + '/x/child')
    url = f'/v1/history{kept}?at={zxid}&leases'
    assert expect(api.request('POST', url + '&dry'), 200).json['paths'] == [kept + '/x', kept + '/x/child']
    expect(api.request('POST', url), 200)
    assert exported() == wanted


def test_a_restore_repeated_with_its_key_is_applied_once(api, kept):
    zxid = api.put(kept + '/a', '1').zxid
    api.put(kept + '/a', '2')
    key = {'Idempotency-Key': 'k' + kept[-20:]}
    first = expect(go_back(api, kept, zxid, **key), 200)
    api.put(kept + '/a', '3')
    again = expect(go_back(api, kept, zxid, **key), 200)
    assert again.json == first.json and again.headers['Idempotency-Replayed'] == 'true'
    assert api.data(kept + '/a') == b'3'


def test_restore_succeeds_despite_concurrent_writes(daemon, api, kept):
    zxid = api.put(kept + '/a', json.dumps({})).zxid
    stop = threading.Event()

    def write():
        client = Client(daemon.port)
        while not stop.is_set():
            client.put(kept + '/b', 'x')
            client.delete(kept + '/b')
        client.close()

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(10):
            api.put(kept + '/a', 'wrong')
            expect(go_back(api, kept, zxid), 200)
            assert api.data(kept + '/a') == b'{}'
    finally:
        stop.set()
        writer.join()


def test_nested_histories_and_invalid_restores_are_refused(api, kept):
    assert expect(api.request('PUT', '/v1/history' + kept), 200).json['from'] == history(api, kept)['from']
    expect(api.request('PUT', f'/v1/history{kept}/a'), 400, 'bad-arguments')
    expect(api.request('DELETE', f'/v1/history{kept}/a'), 410, 'history-gone')
    expect(api.request('POST', f'/v1/history{kept}'), 400, 'bad-query')


def test_the_default_history_reaches_beyond_a_kept_one(start):
    api = Client(start().port)
    expect(api.put('/kept'), 201)
    expect(api.request('PUT', '/v1/history/kept'), 201)
    zxid = expect(api.put('/kept/a'), 201).zxid
    assert [reply.status for reply in (api.get('/kept/a', at=1), api.get('/zookeeper', at=zxid), go_back(api, '/zookeeper', 1))] == [404, 200, 200]


def test_a_kept_history_outlives_a_restart(start):
    daemon = start()
    api = Client(daemon.port)
    expect(api.request('PUT', '/v1/history/a'), 201)
    zxid = api.put('/a', '1').zxid
    api.put('/a', '2')
    api.close()
    daemon.kill()
    daemon.start()
    api = Client(daemon.port)
    expect(go_back(api, '/a', zxid), 200)
    assert api.data('/a') == b'1'
