# SPDX-License-Identifier: Apache-2.0
"""Batches, pages and the filter of a summary: every kept change can be found and undone."""
import json
import random
import time
import urllib.parse

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.sessions import Session


@pytest.fixture
def api(start):
    return Client(start().port)


def summary(api, path='/', **query):
    return expect(api.request('GET', f'/v1/history{path.rstrip("/")}?summary&{urllib.parse.urlencode(query)}'), 200).json


def send(api, op, paths, **more):
    return expect(api.multi(*[{'op': op, 'path': path, **more} for path in paths]), 200).zxid


def subtree(top, count=3):
    return [top, *(f'{top}/{a}{b}' for a in range(count) for b in ('', '/x', '/y'))]


def delete_singly(api, paths):
    return [send(api, 'delete', [path]) for path in reversed(paths)]


def batch(path, first, last, created=0, changed=0, deleted=0):
    return {'path': path, 'first': first, 'last': last, 'created': created, 'changed': changed, 'deleted': deleted}


def lines(reply):
    return [change.get('batch', change['path']) for change in reply['changes']]


def last(api, path='', query='dry'):
    return expect(api.request('POST', f'/v1/history{path}?last&inexact&{query}'), 200).json


def test_a_large_transaction_is_one_item_with_exact_counts(api):
    api.put('/setting', 'broken')
    made = send(api, 'create', ['/big', *(f'/big/{number}' for number in range(900))])
    changed = send(api, 'set', [f'/big/{number}' for number in range(10)], data='x')
    gone = api.delete('/big', recursive=True).zxid
    reply = summary(api)
    assert lines(reply) == [batch('/big', gone, gone, deleted=901), batch('/big', changed, changed, changed=10),
                            batch('/big', made, made, created=901), '/setting']
    assert [(change['event'], change['path']) for change in reply['changes'][:3]] == [
        ('deleted', '/big'), ('changed', '/big/9'), ('created', '/big')]
    assert summary(api, limit=1)['left_out'] == 10 + 901 + 1


def test_a_small_transaction_is_a_batch_only_if_it_deletes_a_subtree(api):
    send(api, 'create', ['/a', '/a/x', '/b'])
    zxid = expect(api.multi({'op': 'delete', 'path': '/a/x'}, {'op': 'delete', 'path': '/a'}, {'op': 'create', 'path': '/c/d', 'parents': True}), 200).zxid
    assert lines(summary(api)) == [batch('/', zxid, zxid, created=2, deleted=2), '/b', '/a/x', '/a']


def test_runs_of_deletions_may_overlap_with_each_other_and_with_other_changes(api):
    one, two, session = subtree('/t/one'), subtree('/t/two'), Session(api, 60000)
    send(api, 'create', ['/t', *one, *two])
    zxids = []
    for first, second in zip(one[::-1], two[::-1]):
        expect(session.ephemeral('/t/one/alive'), 201)
        api.delete('/t/one/alive')
        zxids += [send(api, 'delete', [first]), send(api, 'delete', [second])]
        if len(zxids) == 4:
            api.put('/t/other', 'work')
    reply = summary(api, limit=1)
    assert lines(reply) == [batch('/t/two', zxids[1], zxids[-1], deleted=10), batch('/t/one', zxids[0], zxids[-2], deleted=10), '/t/other']
    assert reply['next_at'] < zxids[0]
    assert expect(api.request('POST', f'/v1/history/t/one?at={zxids[0] - 1}&until={zxids[-2]}'), 200).json['created'] == 10


def test_a_run_passes_through_a_container(api):
    expect(api.multi({'op': 'create', 'path': '/t'}, {'op': 'create', 'path': '/t/box', 'container': True}, {'op': 'create', 'path': '/t/box/a'}), 200)
    zxids = delete_singly(api, ['/t', '/t/box', '/t/box/a'])
    assert lines(summary(api))[0] == batch('/t', zxids[0], zxids[-1], deleted=2)


def another_user(closed):
    closed.root.delete('/t/b')


def another_change(closed):
    closed.root.put('/t/c', 'new')
    closed.ann.delete('/t/b')


def a_pause(closed):
    time.sleep(5.1)
    closed.ann.delete('/t/b')


@pytest.mark.parametrize('between, count', [(another_user, 2), (another_change, 3), pytest.param(a_pause, 3, marks=pytest.mark.deep)])
def test_what_ends_a_run(start, between, count):
    closed = Closed(start('--access', 'closed'))
    ann = closed.ann = closed.user('ann', {'/': 'write'})
    send(ann, 'create', ['/t', '/t/a', '/t/b', '/t/c'])
    ann.delete('/t/a')
    between(closed)
    delete_singly(ann, ['/t', '/t/c'])
    found, plan = lines(summary(ann))[0], last(ann)
    assert (found['deleted'], plan['created'], plan['at']) == (count, count, found['first'] - 1)


@pytest.mark.parametrize('state_format', [18, 20])
def test_last_undoes_a_whole_run_and_names_its_top_among_other_changes(start, state_format):
    api, paths = Client(start(state_format=state_format).port), subtree('/t/svc')
    send(api, 'create', ['/t', '/t/gone', *paths], data='v')
    api.delete('/t/gone')
    first = delete_singly(api, paths[5:])[0]
    api.put('/t/other')
    expect(Session(api, 60000).ephemeral('/t/svc/alive'), 201)
    delete_singly(api, [*paths[:5], '/t/svc/alive'])
    above, own = last(api, '/t'), last(api, '/t/svc')
    assert (above['at'], above['top'], above['paths']) == (first - 1, '/t/svc', ['/t/other', *paths])
    assert (own['at'], own['paths']) == (first - 1, paths) and 'top' not in own
    assert expect(api.request('POST', '/v1/history/t?last&inexact'), 412).json['detail'].endswith('/t/svc')
    assert last(api, '/t/svc', 'dry=0')['created'] == 10


def test_last_undoes_a_recursive_deletion_in_parts(api):
    send(api, 'create', subtree('/t', 9))
    while api.stat('/t') is not None:
        api.delete('/t', recursive=True, limit=5)
    assert lines(summary(api))[0]['deleted'] == last(api)['created'] == 28


def test_deletions_without_their_top_are_separate_changes(api):
    send(api, 'create', ['/t', '/t/a', '/t/b'])
    delete_singly(api, ['/t/a', '/t/b'])
    assert last(api)['paths'] == ['/t/a'] and lines(summary(api))[:2] == ['/t/a', '/t/b']


@pytest.mark.deep
def test_a_run_can_last_longer_than_two_gaps(api):
    paths = ['/t', *(f'/t/{number:02}' for number in range(23))]
    send(api, 'create', paths)
    for path in reversed(paths):
        time.sleep(0.5)
        api.delete(path)
    assert last(api)['paths'] == paths


def test_a_batch_counts_only_what_the_user_may_see(start):
    closed = Closed(start('--access', 'closed'))
    ann = closed.user('ann', {'/t': 'read', '/t/0': 'none'})
    send(closed.root, 'create', subtree('/t'))
    expect(closed.root.request('PUT', '/v1/acl/t/1/x', json.dumps({'acl': ['sasl:bob:cdrwa']}).encode()), 200)
    delete_singly(closed.root, subtree('/t'))
    assert lines(summary(ann, '/t'))[0]['deleted'] == 6
    assert lines(summary(ann, '/t', contains='/t/0')) == []
    assert lines(summary(ann, '/t', contains='ROO')) == lines(summary(ann, '/t'))


def test_contains_comes_before_the_limits(api):
    made = send(api, 'create', ['/Top', *(f'/Top/f{number:x}' for number in range(15))])
    for number in range(3, 15):
        api.put(f'/Top/f{number:x}', 'new')
    zxids = delete_singly(api, ['/Top', *(f'/Top/f{number:x}' for number in range(15))])
    gone = batch('/Top', zxids[0], zxids[-1], deleted=16)
    assert lines(summary(api, contains='F3')) == [gone, '/Top/f3', '/Top/f3']
    assert lines(summary(api, contains='top'))[-1] == batch('/Top', made, made, created=16)
    assert summary(api, contains='nothing')['changes'] == []
    assert 'summary' in expect(api.request('GET', '/v1/history?contains=a'), 400, 'bad-query').json['detail']


def test_a_page_stays_bounded_inside_a_run_and_a_transaction(start):
    api = Client(start('--max-page-bytes', '4096').port)
    send(api, 'create', ['/t', *(f'/t/child{number}' for number in range(100))])
    for number in range(100):
        api.delete(f'/t/child{number}')
        api.put(f'/other{number}/a', parents=True)
    api.delete('/t')
    for query in {}, {'contains': 'child', 'at': summary(api, '/t')['changes'][-1]['zxid']}:
        reply = summary(api, **query)
        assert len(json.dumps(reply, separators=',:')) < 4300 and reply['changes'] and reply['left_out'] > 0


def test_a_run_that_the_work_limit_would_cut_moves_to_the_next_page(api):
    """The paths of about 6,000 of these changes reach the limit."""
    top = '/t' + '/'.join(['', *['n'] * 300])
    api.put(top, parents=True)
    paths = [f'{top}/{number}' for number in range(400)]
    send(api, 'create', paths)
    zxids = delete_singly(api, [top, *paths])
    for number in range(12):
        expect(api.multi(*[{'op': 'put', 'path': top + 'x', 'data': f'{number} {more}'} for more in range(490)]), 200)
    reply = summary(api)
    assert len(lines(reply)) == 12 and not reply['complete']
    assert lines(summary(api, at=reply['next_at']))[0] == batch(top, zxids[0], zxids[-1], deleted=401)


# ---- Random changes ----

def within(path, top):
    return path == top or path.startswith(top.rstrip('/') + '/')


def make_changes(api, generator):
    """Returns (zxid, path) of each change."""
    changes, paths = set(), set()

    def apply(op, chosen):
        zxid = send(api, op, chosen, **({} if op == 'delete' else {'data': str(len(changes))}))
        changes.update((zxid, path) for path in chosen)
        (paths.difference_update if op == 'delete' else paths.update)(chosen)

    def put(parent, count):
        apply('put', [parent] * (parent not in paths) + [f'{parent}/{name}' for name in generator.sample(range(18), count)])

    apply('put', ['/a', '/b', '/busy'])
    for _ in range(150):
        parent = generator.choice(['/a', '/a', '/b', '/a/sub', '/b/sub'])
        if parent in paths and parent.endswith('sub') and generator.random() < 0.4:
            doomed = sorted((path for path in paths if within(path, parent)), reverse=True)
            size = generator.choice([1, 1, 3, 100])
            for at in range(0, len(doomed), size):
                apply('delete', doomed[at:at + size])
                if generator.random() < 0.3:
                    put('/busy', 1)
        else:
            put(parent, generator.choice([1, 1, 1, 1, 3, 8, 12]))
    return changes


def explore(api, changes, top, at, query, asked):
    """Follows all pages and counts. Returns the changes that they show, and checks the numbers."""
    found = set()
    while at is not None and (top, at) not in asked:
        asked.add((top, at))
        reply, total = summary(api, top, at=at, **query), 0
        for item in reply['changes']:
            shown = {(item['zxid'], item['path'])}
            if group := item.get('batch'):
                shown = {(zxid, path) for zxid, path in changes if group['first'] <= zxid <= group['last'] and within(path, group['path'])}
                assert len(shown) == group['created'] + group['changed'] + group['deleted'] and (item['zxid'], item['path']) in shown
                assert group['first'] > reply.get('next_at', 0)
            assert reply.get('next_at', 0) < item['zxid'] <= at
            found |= shown
            total += len(shown) + item.get('earlier', 0) + item.get('others', 0)
            for name, path in ('earlier', item['path']), ('others', item['path'].rpartition('/')[0]):
                if name in item:
                    found |= explore(api, changes, path, item['zxid'] - 1, query, asked)
        if 'contains' not in query:
            assert total + reply['left_out'] == sum(zxid <= at and within(path, top) for zxid, path in changes)
        at = reply.get('next_at')
    return found


@pytest.mark.parametrize('seed, state_format', [(0, 20), (1, 20), (2, 18)])
def test_every_change_can_be_reached(start, seed, state_format):
    api = Client(start(state_format=state_format).port, check=False)
    changes = make_changes(api, random.Random(seed))
    newest = max(changes)[0]
    for query in {'limit': 1000}, {'limit': 25}, {'limit': 2}, {'limit': 30, 'contains': '/1'}:
        found = explore(api, changes, '/', newest, query, set())
        assert {change for change in changes if query.get('contains', '') in change[1]} <= found <= changes, query
