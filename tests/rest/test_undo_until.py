# SPDX-License-Identifier: Apache-2.0
"""POST /v1/history/PATH?at=A&until=Z undoes a range of changes, and keeps the later ones."""
import json
import random

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.wait import wait_until


@pytest.fixture
def api(start):
    return Client(start('--container-retention', '50ms').port)


def undo(api, query, path='/t'):
    return api.request('POST', f'/v1/history{path}?{query}')


def tree(api):
    return {node['path']: node['data'] for node in expect(api.get('/t', view='tree', detail='data'), 200).json['nodes']}


def change(api, generator):
    """Makes one random transaction. Returns the paths that it has changed."""
    before = tree(api)
    path = '/t' + ''.join(f'/{generator.choice("abc")}' for _ in range(generator.randint(1, 3)))
    if generator.random() < 0.35:
        api.delete(path, recursive=True)
    else:
        api.put(path, str(generator.random()), parents=True)
    return {path for path, _ in before.items() ^ tree(api).items()}


def expected(then, now, undone, later):
    wanted = dict(now)
    for path in sorted(undone - later):
        if path in then and path.rpartition('/')[0] in wanted:
            wanted[path] = then[path]
    for path in sorted(undone - later - then.keys(), reverse=True):
        if not any(other.startswith(path + '/') for other in wanted):
            wanted.pop(path, None)
    return wanted, sorted(path for path in undone if wanted.get(path) != then.get(path))


def at_once(api, query, seen):
    return expect(undo(api, f'{query}&seen={seen}'), 200).json


def in_parts(api, query, seen):
    while 'paths' not in (reply := expect(undo(api, f'{query}&limit=2' + f'&seen={seen}' * (seen % 2)), 200).json):
        pass
    return reply


def by_operations(api, query, seen):
    page = expect(undo(api, f'{query}&seen={seen}&dry&ops'), 200).json
    if page['ops']:
        expect(api.multi(*page['ops']), 200)
    return page


@pytest.mark.parametrize('state_format, send', [(20, at_once), (20, in_parts), (20, by_operations), (18, at_once)])
def test_random_ranges_are_undone_and_later_changes_stay(start, state_format, send):
    api, generator = Client(start(state_format=state_format).port, check=False), random.Random(136)
    api.put('/t')
    for _ in range(25):
        at, then = api.put('/mark').zxid, tree(api)
        undone = set().union(*[change(api, generator) for _ in range(5)])
        query = f'at={at}&until={api.put("/mark").zxid}' + '&inexact' * (state_format == 18)
        later = set().union(*[change(api, generator) for _ in range(3)])
        wanted, newer = expected(then, tree(api), undone, later)
        plan = expect(undo(api, query + '&dry'), 200).json
        for reply in plan, send(api, query, plan['zxid']):
            assert (reply.get('newer', []), reply.get('newer_count', 0)) == (newer, len(newer))
        assert tree(api) == wanted


def test_only_changes_that_the_dry_run_did_not_know_refuse_the_undo(api):
    at = api.put('/t').zxid
    until = expect(api.multi(*[{'op': 'create', 'path': f'/t/{name}'} for name in ('a', 'b', 'busy')]), 200).zxid
    seen = api.put('/t/busy', '1').zxid
    api.put('/t/busy', '2')
    api.put('/t/other')
    query = f'at={at}&until={until}&seen={seen}'
    assert expect(undo(api, query + '&dry'), 200).json['paths'] == ['/t/a', '/t/b']
    api.put('/t/a/child')
    assert '/t/a has changed' in expect(undo(api, query), 412).json['detail']
    api.put('/t/b', 'new')
    assert '/t/b has changed' in expect(undo(api, query), 412).json['detail']


def test_a_znode_that_the_dry_run_kept_for_its_child_stays_without_it(api):
    at = api.put('/t').zxid
    until = api.put('/t/a').zxid
    seen = api.put('/t/a/child').zxid
    api.delete('/t/a/child')
    assert expect(undo(api, f'at={at}&until={until}&seen={seen}'), 200).json['newer'] == ['/t/a']


def test_a_container_that_went_with_its_last_child_comes_back(api):
    api.put('/t')
    at = expect(api.multi({'op': 'create', 'path': '/t/box', 'container': True}, {'op': 'create', 'path': '/t/box/a'}), 200).zxid
    until = api.delete('/t/box/a').zxid
    wait_until(lambda: api.stat('/t/box') is None)
    assert expect(undo(api, f'at={at}&until={until}'), 200).json['created'] == 2


def test_a_missing_parent_above_the_path_is_named(api):
    at = api.put('/t/a', parents=True).zxid
    until = api.delete('/t/a').zxid
    api.delete('/t')
    assert expect(undo(api, f'at={at}&until={until}&dry', '/t/a'), 404, 'no-node').json['detail'] == 'the parent of /t/a does not exist'


def test_newer_is_bounded_and_leaves_out_hidden_znodes(start):
    closed = Closed(start('--access', 'closed'))
    root, ann, paths = closed.root, closed.user('ann', {'/t': 'write'}), [f'/t/{number:03}' for number in range(150)]
    at = root.put('/t').zxid
    until = expect(root.multi(*[{'op': 'create', 'path': path} for path in paths]), 200).zxid
    expect(root.multi(*[{'op': 'set', 'path': path, 'data': 'later'} for path in paths]), 200)
    expect(root.request('PUT', '/v1/acl/t/000', json.dumps({'acl': ['sasl:bob:cdrwa']}).encode()), 200)
    reply = expect(undo(ann, f'at={at}&until={until}'), 200).json
    assert (reply['newer'], reply['newer_count']) == (paths[1:101], 149)


@pytest.mark.parametrize('query', ['until=5', 'last&until=5', 'at=6&until=5'])
def test_until_needs_an_earlier_moment(daemon, query):
    expect(undo(Client(daemon.port), query), 400, 'bad-query')
