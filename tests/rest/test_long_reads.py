# SPDX-License-Identifier: Apache-2.0
"""Reads whose work is large leave their worker, wait in a fair queue, and count against the memory budget."""
import json
import select
import socket
import time

import pytest

from harness.client import PATIENT, Client, Wire, expect
from harness.exposition import gauge
from harness.wait import wait_until
from .test_history_summary import total

SUMMARY = '/v1/history/?summary&since=24h'


def write_all(api, op, numbers, data='v'):
    """Changes /big/N for all numbers, in transactions of 1,000. Returns their zxids."""
    ops = [{'op': op, 'path': f'/big/{number:05}', **({} if op == 'delete' else {'data': data})} for number in numbers]
    return [expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops[at:at + 1000]}).encode(), check=False), 200).zxid
            for at in range(0, len(ops), 1000)]


class Node:
    """A node with `count` znodes below /big, which were created after the zxid `empty`."""

    def __init__(self, start, count, *options, **more):
        self.port = start(*options, **more).port
        self.api = Client(self.port, check=False, timeout_s=60)
        self.empty = expect(self.api.put('/big', 'top'), 201).zxid
        self.zxids = write_all(self.api, 'create', range(count))

    def metric(self, name):
        return gauge(self.port, f'curlew_{name}')

    def get(self, url):
        return expect(self.api.request('GET', url, headers=PATIENT), 200).json

    def undo(self, query):
        return self.api.request('POST', f'/v1/history/big?{query}', headers=PATIENT)


def pause():
    """Waits until all earlier changes are more than 2 ms old."""
    now = time.time_ns()
    wait_until(lambda: time.time_ns() > now + 3 * 10**6)


def test_reads_of_recent_changes_stop_early_and_stay_on_their_worker(start):
    node = Node(start, 5000)
    pause()
    changed = expect(node.api.put('/big', 'new'), 200)
    when = changed.json['stat']['mtime']
    recent = node.get(f'/v1/history/?summary&since=1ms&time={when}')
    assert recent['complete'] and [change['before']['data'] for change in recent['changes']] == ['top']
    for moment in 'last', f'time={when - 1}':
        assert expect(node.undo(f'{moment}&dry'), 200).json['paths'] == ['/big']
    assert node.get(f'/v1/znodes/big?at={changed.zxid - 1}')['data'] == 'top'
    assert node.metric('long_reads_total') == 0
    assert total(node.get(SUMMARY)) == 5002
    assert node.metric('long_reads_total') == 1


def test_a_summary_of_the_watch_history_finds_the_value_before_its_period(start):
    node = Node(start, 2000, state_format=18)
    pause()
    when = expect(node.api.put('/big', 'new'), 200).json['stat']['mtime']
    recent = node.get(f'/v1/history/?summary&since=1ms&time={when}')
    assert recent['complete'] and [change['before']['data'] for change in recent['changes']] == ['top']


def test_large_reads_give_whole_replies(start):
    node = Node(start, 10000)
    names = [f'{number:05}' for number in range(10000)]
    page = node.get('/v1/znodes/big?view=children&detail=data&limit=9999&match=0*')
    assert page['children'] == names[:-1] and len(page['nodes']) == 9999
    assert node.get(f'/v1/znodes/big?view=children&cursor={page["next"]}')['children'] == names[-1:]
    assert node.get(f'/v1/znodes/big?at={node.empty}')['data'] == 'top'
    results = expect(node.api.multi(*[{'op': 'children', 'path': '/big'}] * 3), 200).json['results']
    assert [result['children'] for result in results] == [names] * 3
    changes, cursor = [], ''
    while cursor is not None:
        page = node.get(f'/v1/history/big?limit=1700{cursor}')
        changes += [change['path'] for change in page['changes']]
        cursor = f'&cursor={page["next"]}' if 'next' in page else None
    assert changes == [f'/big/{name}' for name in reversed(names)] + ['/big']


@pytest.mark.optimised
def test_listing_a_lock_with_many_other_children_is_a_long_read(start):
    node = Node(start, 100000)
    assert node.get('/v1/locks/big')['held'] == []
    assert node.metric('long_reads_total') == 1


def test_a_summary_is_shortened_to_its_share_of_the_memory(start):
    node = Node(start, 3000, '--max-bodies-bytes', '1MiB')
    pause()
    write_all(node.api, 'create', [3000])
    for _ in range(40):  # so that one range of zxids covers all large transactions
        expect(node.api.put('/big', 'top'), 200)
    newest = node.get(SUMMARY)
    assert not newest['complete'] and total(newest) in (1001, 2001)
    earlier = node.get(f'{SUMMARY}&time={node.api.stat("/big/00000")["mtime"]}')
    assert earlier['complete'] and total(earlier) > 1000
    wait_until(lambda: node.metric('bodies_bytes') == 0)


def test_a_long_read_is_refused_while_the_memory_is_full(start):
    node = Node(start, 5000, '--max-bodies-bytes', '4MiB')
    begun = b'PUT /v1/znodes/large HTTP/1.1\r\nHost: localhost\r\nContent-Length: 990000\r\n\r\n' + b'x' * 980000
    with Wire(node.port, begun), Wire(node.port, begun), Wire(node.port, begun):
        wait_until(lambda: node.metric('bodies_bytes') > 2800000)
        for refused in node.api.request('GET', SUMMARY), node.undo(f'at={node.empty}&limit=1000'):
            assert '--max-bodies-bytes' in expect(refused, 503, 'overloaded').json['detail']
        expect(node.api.put('/small'), 201)
    wait_until(lambda: node.metric('bodies_bytes') == 0)
    assert total(node.get(SUMMARY)) == 5002


@pytest.mark.optimised
def test_a_greedy_client_waits_for_others_and_its_reads_end_with_it(start):
    node = Node(start, 100000, '--max-bodies-bytes', '1GiB')

    def send(wait):
        connection = socket.create_connection(('127.0.0.1', node.port), source_address=('127.0.0.2', 0))
        connection.sendall(f'GET {SUMMARY} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nPrefer: wait={wait}\r\n\r\n'.encode())
        return connection

    greedy = [send(60) for _ in range(200)]
    wait_until(lambda: node.metric('long_reads_total') == 200)
    with send(1) as late:
        assert b'busy with long reads' in late.makefile('rb').read()
    greedy += [send(60) for _ in range(200)]
    wait_until(lambda: node.metric('long_reads_total') == 401)
    assert total(node.get(SUMMARY)) == 100001
    replies = [connection.recv(4096) for connection in select.select(greedy, [], [], 0)[0]]
    assert len(replies) < 300 and any(b'already waiting' in reply for reply in replies)
    for connection in greedy:
        connection.close()
    wait_until(lambda: node.metric('long_reads_waiting') == 0, 2)


# ---- An undo in parts, each of which continues the plan of the previous one ----

@pytest.fixture(params=[18, 20])
def mistake(request, start):
    """Returns a node after 5,000 changes of all kinds, and the query that undoes a part of them."""
    node = Node(start, 3500, state_format=request.param)
    lease = expect(node.api.post('/big/lease', 'old', ttl='1h'), 201).zxid
    write_all(node.api, 'set', range(2000), 'wrong')
    write_all(node.api, 'delete', range(2000, 3500))
    write_all(node.api, 'create', range(3500, 5000))
    seen = expect(node.api.put('/big/lease', 'wrong'), 200).zxid
    query = f'at={lease}&seen={seen}&limit=1000&inexact'
    assert [counts(node.undo(query)) for _ in range(2)] == [(0, 0, 1000), (0, 500, 500)]
    return node, query


def counts(reply):
    return tuple(expect(reply, 200).json[name] for name in ('created', 'changed', 'deleted'))


def test_the_parts_restore_everything_but_a_lease_that_was_renewed(mistake):
    node, query = mistake
    expect(node.api.put('/big/lease', 'renewed'), 200)
    assert [counts(node.undo(query)) for _ in range(4)] == [(0, 1000, 0), (500, 500, 0), (1000, 0, 0), (0, 0, 0)]
    nodes = node.get('/v1/znodes/big?view=children&detail=data&limit=10000')['nodes']
    assert [(one['path'], one['data']) for one in nodes] == [(f'/big/{number:05}', 'v') for number in range(3500)] + [('/big/lease', 'renewed')]
    wait_until(lambda: node.metric('bodies_bytes') == 0)


@pytest.mark.parametrize('name', ['00000', '03499', 'new'], ids=['restored', 'not-yet-restored', 'new'])
def test_a_change_between_two_parts_stops_the_next_one(mistake, name):
    node, query = mistake
    assert node.api.put(f'/big/{name}', 'mine').status in (200, 201)
    assert name in expect(node.undo(query), 412).json['detail']


def test_values_that_are_erased_between_two_parts_do_not_come_back(start):
    server = start(state_format=18)
    node = Node(lambda: server, 5000)
    write_all(node.api, 'set', range(5000), 'public')
    server.switch_format()
    query = f'at={node.zxids[-1]}&limit=1000&inexact'
    assert counts(node.undo(query)) == (0, 1000, 0)
    expect(node.api.request('DELETE', '/v1/old-values/big'), 200)
    expect(node.undo(query), 410, 'history-gone')


@pytest.mark.deep
def test_an_abandoned_undo_gives_its_memory_back(start):
    node = Node(start, 5000)
    assert counts(node.undo(f'at={node.empty}&limit=1000')) == (0, 0, 1000)
    wait_until(lambda: node.metric('bodies_bytes') == 0)
