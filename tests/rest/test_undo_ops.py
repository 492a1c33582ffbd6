# SPDX-License-Identifier: Apache-2.0
"""The plan of an undo as pages of operations, which the client sends as multis."""
import json
import random

import pytest

from harness.client import Client, expect
from harness.closed import Closed


def send(api, ops):
    return expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops}).encode(), check=False), 200)


def query_for(api, top, at, more=''):
    plan = expect(api.request('POST', f'/v1/history{top}?at={at}&dry&limit=1000{more}', check=False), 200).json
    return f'/v1/history{top}?dry&ops&at={at}&seen={plan["zxid"]}{more}'


def pages(api, url, between=lambda: None):
    found, cursor = [], ''
    while cursor is not None:
        page = expect(api.request('POST', url + cursor, check=len(found) < 3), 200).json
        assert page.keys() - {'next'} == {'zxid', 'at', 'ops'}
        found.append(page['ops'])
        cursor = f'&cursor={page["next"]}' if 'next' in page else None
        between()
    return found


def exported(api, top):
    reply = api.request('GET', f'/v1/znodes{top}?view=tree&detail=data', headers={'Accept': 'application/x-ndjson'}, check=False)
    return [{**json.loads(line), 'stat': None, 'next_sequence': None} for line in expect(reply, 200).body.splitlines()]


@pytest.mark.parametrize('number', [18, 20])
def test_the_pages_undo_random_changes(start, number):
    api, generator, moments = Client(start(state_format=number).port), random.Random(5), []
    for i in range(120):
        path = '/t' + ''.join(f'/{generator.choice("abc")}' for _ in range(generator.randint(1, 3)))
        if generator.random() < 0.3:
            api.delete(path, recursive=True)
        else:
            api.put(path, generator.choice(['', 'x', 'é' * 300, b'\xff', b'\0']), parents=True)
        if i % 30 == 0:
            moments.append((api.put('/t', str(i)).zxid, exported(api, '/t')))
    for zxid, was in generator.sample(moments, len(moments)):
        for ops in pages(api, query_for(api, '/t', zxid, '&inexact') + '&limit=4'):
            assert len(ops) <= 4
            send(api, ops)
        assert exported(api, '/t') == was
    assert pages(api, query_for(api, '/t', zxid, '&inexact')) == [[]]


def test_the_operations_have_all_that_a_znode_had(start):
    api = Client(start().port)
    made = [{'op': 'create', 'path': '/t', 'data': None, 'encoding': 'utf8', 'next_sequence': 4},
            {'op': 'create', 'path': '/t/box', 'data': '', 'encoding': 'utf8', 'container': True},
            {'op': 'create', 'path': '/t/lease', 'data': '/w==', 'encoding': 'base64', 'ttl_ms': 3600000},
            {'op': 'create', 'path': '/t/listed', 'data': 'x', 'encoding': 'utf8', 'acl': ['world:anyone:ra', 'digest:a:b:w']}]
    zxid = send(api, made).zxid
    api.delete('/t', recursive=True)
    made[0]['next_sequence'] = 7
    assert pages(api, query_for(api, '/t', zxid)) == [made]


def test_a_page_keeps_the_operations_of_a_path_together_and_binds_them(start):
    api = Client(start().port)
    api.put('/t/a', 'good', parents=True)
    zxid = api.put('/t/b').zxid
    bad = send(api, [{'op': 'set', 'path': '/t/a', 'data': 'bad'}, {'op': 'delete', 'path': '/t/b'},
                     {'op': 'create', 'path': '/t/b', 'ttl_ms': 3600000}]).zxid
    found = pages(api, query_for(api, '/t', zxid) + '&limit=1')
    assert [[(op['op'], op.get('mzxid')) for op in ops] for ops in found] == [[('set', bad)], [('delete', bad), ('create', None)]]


@pytest.mark.parametrize('options, value, acl', [
    (['--max-body-bytes', '100000'], b'\1' * 100000, None), (['--max-body-bytes', '100000'], 'é' * 50000, None),
    (['--max-body-bytes', '100000'], b'\xff' * 100000, None), (['--max-multi-ops', '3'], '', None),
    (['--max-transaction-nodes', '5'], 'x' * 20000, None),
    (['--max-multi-ops', '8'], '', ['world:anyone:cdrwa'] + [f'sasl:{i}:r' for i in range(90)])],
    ids=['escapes', 'not ascii', 'binary', 'operations', 'work', 'lists'])
def test_each_page_fits_into_a_multi(start, options, value, acl):
    api = Client(start(*options).port)
    api.put('/t')
    for i in range(7):
        zxid = expect(api.put(f'/t/{i}', value), 201).zxid
        if acl:
            expect(api.request('PUT', f'/v1/acl/t/{i}', json.dumps({'acl': acl}).encode()), 200)
    was = exported(api, '/t')
    for i in range(7):
        api.delete(f'/t/{i}')
    for ops in pages(api, query_for(api, '/t', zxid)):
        send(api, ops)
    assert exported(api, '/t') == was


@pytest.mark.parametrize('count', [6, 6000], ids=['new plans', 'continued plan'])
def test_pages_fit_together_or_are_refused(start, count):
    api = Client(start().port)
    zxid = api.put('/t').zxid
    for first in range(0, count, 1000):
        send(api, [{'op': 'create', 'path': f'/t/{i}'} for i in range(first, min(count, first + 1000))])
    url = query_for(api, '/t', zxid) + f'&limit={count // 6}'
    found = pages(api, url, lambda: expect(api.post('/t/-', ttl='1h', sequential=True), 201))
    assert sorted(op['path'] for ops in found for op in ops) == sorted(f'/t/{i}' for i in range(count))
    cursor = api.request('POST', url, check=False).json['next']
    api.post('/t/0/lease', ttl='1h')
    api.delete('/t/1')
    expect(api.request('POST', f'{url}&cursor={cursor}'), 412, 'precondition-failed')


def test_a_digest_is_shown_only_to_a_user_who_may_set_the_list(start):
    closed = Closed(start('--access', 'closed'))
    web = closed.user('web', {'/': 'write'})
    zxid = send(closed.root, [{'op': 'create', 'path': '/t', 'acl': ['world:anyone:r', 'digest:a:hash:a']}]).zxid
    closed.root.delete('/t')
    assert b'hash' not in expect(web.request('POST', query_for(web, '/t', zxid)), 403, 'no-auth').body
    assert pages(closed.root, query_for(closed.root, '/t', zxid))[0][0]['acl'] == ['world:anyone:r', 'digest:a:hash:a']


@pytest.mark.parametrize('query', ['ops&at=1&seen=1', 'ops&dry&at=1', 'ops&dry&last&seen=1', 'dry&at=1&cursor=AWI',
                                   'ops&dry&at=1&seen=1&cursor=AWI'])
def test_ops_needs_a_dry_run_with_both_zxids(api, query):
    expect(api.request('POST', f'/v1/history/a?{query}'), 400, 'bad-query')
