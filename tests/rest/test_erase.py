# SPDX-License-Identifier: Apache-2.0
"""Erasing a secret from the histories: its values, or all changes."""
import json

import pytest

from harness.client import Client, expect
from harness.lock_entries import LockEntry
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until

SECRET = 'password=hunter2'


@pytest.fixture
def node(start, tmp_path):
    return start('--audit', tmp_path / 'audit.log')


@pytest.fixture
def api(node):
    client = Client(node.port, timeout_s=60)
    yield client
    client.close()


def erase(api, url, headers=None):
    return expect(api.request('DELETE', url, None, headers), 200)


def backup(api):
    return expect(api.request('GET', '/v1/snapshot', check=False), 200).body


def replayed(api, path, count):
    """Returns the kind and value of the first `count` events. An omitted value appears as True."""
    with Stream(api.port, path, recursive=True, data=True, since=0) as stream:
        return [(event.kind, event.data.get('data', event.data.get('data_omitted'))) for event in stream.changes(count)]


@pytest.mark.parametrize('url', ['/v1/old-values/oops', '/v1/old-changes'])
def test_rows_of_format_18_are_erased(start, url):
    server = start(state_format=18)
    api = Client(server.port)
    api.put('/oops', SECRET)
    api.delete('/oops')
    assert SECRET.encode() in backup(api)
    server.switch_format()
    erase(api, url)
    assert SECRET.encode() not in backup(api)


def test_streams_keep_their_events_and_the_current_value(api):
    api.put('/oops/db', SECRET, parents=True)
    api.put('/oops/db', 'new')
    api.put('/oops2', 'other')
    api.put('/oops2', 'later')
    erase(api, '/v1/old-values/oops')
    assert replayed(api, '/', 5) == [('created', ''), ('created', True), ('changed', 'new'), ('created', 'other'), ('changed', 'later')]
    assert api.get('/oops/db', raw=True).body == b'new'


def test_an_erased_value_is_not_replaced_by_another_of_its_transaction(api):
    expect(api.multi({'op': 'create', 'path': '/a', 'data': 'one'}, {'op': 'delete', 'path': '/a'},
                     {'op': 'create', 'path': '/a', 'data': 'two'}), 200)
    erase(api, '/v1/old-values/a')
    assert replayed(api, '/a', 1) == [('created', True)]


def test_a_kept_history_loses_only_the_values_of_the_path(api):
    expect(api.request('PUT', '/v1/history/c'), 201)
    api.put('/c/other', 'old', parents=True)
    then = api.put('/c/db', SECRET, {'Idempotency-Key': 'mistake'}).zxid
    api.put('/c/db', 'new')
    api.put('/c/other', 'new')
    erase(api, '/v1/old-values/c/db')
    other, db = expect(api.request('GET', '/v1/history/c?limit=2'), 200).json['changes']
    assert other['data'] == 'old' and db['data_omitted'] is True and 'data' not in db
    expect(api.get('/c/db', at=then), 410, 'history-gone')
    for query in ('', '&dry'):
        assert '/c/db' in expect(api.request('POST', f'/v1/history/c?at={then}{query}'), 410, 'history-gone').json['detail']
    assert api.get('/c/db', raw=True).body == b'new'
    assert expect(api.request('POST', f'/v1/history/c/other?at={then}'), 200).json['changed'] == 1
    assert SECRET.encode() not in backup(api)


def test_erasing_all_changes_also_erases_their_paths(api):
    expect(api.request('PUT', '/v1/history/c'), 201)
    then = api.put('/c/hunter2', parents=True).zxid
    last = api.delete('/c/hunter2').zxid
    erase(api, '/v1/old-changes')
    assert b'hunter2' not in backup(api)
    for url in ('/v1/history', '/v1/history/c'):
        page = expect(api.request('GET', url), 200).json
        assert (page['changes'], page['complete'], page['from']) == ([], False, last)
    expect(api.request('POST', f'/v1/history/c?at={then}'), 410, 'history-gone')
    with Stream(api.port, '/c', since=then) as late, Stream(api.port, '/c', since=last) as current:
        assert late.next().data['reason'] == 'history'
        api.put('/c', 'x')
        assert [event.kind for event in current.until_bookmark() if event.kind == 'reset'] == []
        assert current.change().kind == 'changed'
    expect(api.get('/c/hunter2', since=then - 1, wait='30s'), 404)  # the poll cannot rule out a change


@pytest.mark.parametrize('url', ['/v1/old-values/', '/v1/old-changes'])
def test_erasing_keeps_locks_and_sessions(api, url):
    session = Session(api, 60000)
    session.ephemeral('/mine', 'me')
    with LockEntry(api.port, '/v1/locks/l', 'one') as one:
        token = one.token()
        two = LockEntry(api.port, '/v1/locks/l', 'two')
        assert two.waits()
        erase(api, url)
        assert api.request('GET', '/v1/locks/l?raw').body == b'one\n'
    assert two.token() > token
    two.close()
    assert api.get('/mine', raw=True).body == b'me'


@pytest.mark.parametrize('url', ['/v1/old-values/big', '/v1/old-changes'])
def test_a_large_history_takes_several_steps_of_one_request(api, url, tmp_path):
    expect(api.request('PUT', '/v1/history/big'), 201)
    for _ in range(25):
        api.put('/big', SECRET * 60000)
    before = api.put('/big', 'new').zxid
    headers = {'Idempotency-Key': 'once', 'Prefer': 'wait=30'}
    done = erase(api, url, headers)
    assert done.zxid > before + 1 and SECRET.encode() not in backup(api)
    assert done.json['erased'] >= 25 and erase(api, url, headers).zxid == done.zxid

    def audited():
        lines = [json.loads(line) for line in (tmp_path / 'audit.log').read_text().split('\n')[:-1]]
        return [(line['paths'], line['zxid']) for line in lines if line['operation'].startswith('old_')]

    wait_until(lambda: audited() == [(['/big' if 'big' in url else '/'], done.zxid)] * 2)


@pytest.mark.parametrize('url', ['/v1/old-values/big', '/v1/old-changes'])
def test_an_erasure_that_times_out_is_finished_by_the_next(api, url):
    expect(api.request('PUT', '/v1/history/big'), 201)
    for _ in range(25):
        api.put('/big', SECRET * 60000)
    api.put('/big', 'new')
    assert expect(api.request('DELETE', url, None, {'Prefer': 'wait=0'}), 504, 'outcome-unknown').json['outcome'] == 'unknown'
    assert SECRET.encode() in backup(api)
    assert erase(api, url).json['erased'] > 0 and SECRET.encode() not in backup(api)


@pytest.mark.parametrize('url', ['/v1/old-values/a/', '/v1/old-values/a//b', '/v1/old-values', '/v1/old-changes/a', '/v1/old-changes?path=/a'])
def test_a_bad_request_erases_nothing(api, url):
    api.put('/a', 'old')
    api.put('/a', 'new')
    assert api.request('DELETE', url, check=False).status in (400, 404)
    assert replayed(api, '/a', 1) == [('created', 'old')]
