# SPDX-License-Identifier: Apache-2.0
"""Many clients wait for one semaphore, or merge into one value. The nodes' work grows linearly with their number."""
import json
import signal
import time

import pytest

from harness.client import Client, Wire, expect
from harness.cluster import Cluster
from harness.exposition import gauge
from harness.lock_entries import LockEntry
from harness.pace import patience
from harness.wait import wait_until

SLOTS = 3
BLOCK = 4096  # the least that a flush writes to the journal


@pytest.fixture(scope='module')
def three(module_path):
    with Cluster(3, module_path, ['--map-size', '1GiB'], listen='127.0.0.1:0') as cluster:
        yield list(cluster)


@pytest.fixture(params=[1, 3])
def nodes(request):
    return request.getfixturevalue('three') if request.param == 3 else [request.getfixturevalue('daemon')]


# ---- Semaphores ----------------------------------------------------------------------------------

def enter(nodes, url, count):
    return [LockEntry(nodes[number % len(nodes)].port, url, str(number), f'slots={SLOTS}',
                      {'Accept': 'application/x-ndjson'}) for number in range(count)]


def next_event(entry):
    """Skips heartbeats, which a client gets once it has waited for five seconds."""
    limit = time.monotonic() + patience(20)
    while (event := json.loads(entry.line()))['event'] == 'heartbeat':
        assert time.monotonic() < limit, 'nothing but heartbeats'
    return event


def wait_for_slot(entry):
    """Returns the `ahead` of each event before `held`."""
    aheads = []
    while 'token' not in (event := next_event(entry)):
        aheads.append(event['ahead'])
    return aheads


def test_a_release_does_not_wake_every_client_of_a_semaphore(nodes):
    """A client that is woken reports its new position. If a heartbeat had to make up for each missing wake-up, the
    queue would not empty in time."""
    count, url, api = 80, '/v1/locks/crowd', Client(nodes[0].port)
    began = time.monotonic()
    entries = enter(nodes, url, count)
    holders, events = [], 0
    for number, entry in enumerate(entries):
        if len(holders) == SLOTS:
            assert entry.waits(0) or b'"token"' not in entry.text
            holders.pop(number % SLOTS).close()
        aheads = wait_for_slot(entry)
        assert aheads == sorted(set(aheads), reverse=True) and all(SLOTS <= ahead <= number for ahead in aheads)
        events += len(aheads)
        holders.append(entry)
        assert time.monotonic() < began + patience(15)
    heartbeats = count * (time.monotonic() - began)
    assert events <= 5 * count + 2 * heartbeats
    assert api.request('GET', url + '?raw').body.split() == [b'%d' % entries.index(entry) for entry in holders]
    for entry in holders:
        entry.close()
    api.close()


def test_the_clients_of_a_semaphore_learn_their_position_and_pass_those_that_leave(nodes):
    url, api = '/v1/locks/leaving', Client(nodes[0].port)
    entries = enter(nodes, url, SLOTS + 7)
    holders, (first, second, *others, last) = entries[:SLOTS], entries[SLOTS:]
    for entry in holders:
        assert wait_for_slot(entry) == []
    first.close()
    expect(api.request('DELETE', f'{url}?token={second.headers["X-Zxid"]}'), 204)
    wait_until(lambda: next_event(last)['ahead'] == SLOTS + len(others))
    for entry in holders:
        entry.close()
    for entry in others[:SLOTS]:
        wait_for_slot(entry)
    wait_until(lambda: next_event(last)['ahead'] == len(others))
    for entry in entries:
        entry.close()
    api.close()


# ---- Merges --------------------------------------------------------------------------------------

def merge_together(nodes, path, requests):
    """Sends each (changes, header lines) on its own connection while the nodes are paused. Returns the replies."""
    wires = [Wire(nodes[number % len(nodes)].port) for number in range(len(requests))]
    for node in nodes:
        node.process.send_signal(signal.SIGSTOP)
    try:
        for wire, (changes, headers) in zip(wires, requests):
            body = json.dumps(changes)
            wire.send(f'PATCH /v1/znodes{path} HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=60\r\n{headers}'
                      f'Content-Length: {len(body)}\r\n\r\n{body}'.encode())
    finally:
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)
    replies = [wire.response() for wire in wires]
    for wire in wires:
        wire.socket.close()
    return replies


def test_concurrent_merges_write_the_value_about_once_for_each_node(nodes):
    count, api = 100, Client(nodes[0].port)
    value = {'padding': 'x' * 1000}
    expect(api.put('/merged', json.dumps(value)), 201)
    before = gauge(nodes[0].port, 'curlew_journal_written_bytes_total')
    for reply in merge_together(nodes, '/merged', [({str(number): 1}, '') for number in range(count)]):
        expect(reply, 200)
    written = gauge(nodes[0].port, 'curlew_journal_written_bytes_total') - before
    assert written <= count * len(nodes) * 2 * BLOCK
    assert json.loads(api.data('/merged')) == {**value, **{str(number): 1 for number in range(count)}}
    assert api.stat('/merged')['version'] == count
    api.close()


def test_a_merge_that_waited_checks_its_key_and_its_precondition_again(nodes):
    api = Client(nodes[0].port)
    etag = expect(api.put('/checked', '{}'), 201).etag
    replies = merge_together(nodes, '/checked', [({'a': number}, f'If-Match: {etag}\r\n') for number in range(9)])
    assert sorted(reply.status for reply in replies) == [200] + [412] * 8
    replies = merge_together(nodes, '/checked', [({'b': 1}, 'Idempotency-Key: once\r\n')] * 9)
    assert {(reply.status, reply.etag) for reply in replies} == {(200, replies[0].etag)}
    assert api.stat('/checked')['version'] == 2
    api.close()
