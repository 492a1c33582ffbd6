# SPDX-License-Identifier: Apache-2.0
"""The CPU time for paths with thousands of levels grows linearly with their length, not quadratically."""
import pytest

from harness.client import Client, expect
from harness.processes import processor_s
from harness.streams import Stream

LEVELS = 4000
MOST_S = 0.5  # several times the linear cost, and a fraction of the quadratic cost


@pytest.mark.optimised
def test_a_wait_below_a_deep_path_costs_little(start):
    daemon = start()
    api = Client(daemon.port)
    deep = '/a' * (LEVELS // 2)
    expect(api.put(deep, parents=True), 201)
    before = processor_s(daemon)
    for _ in range(5):
        expect(api.get(deep + '/b' * (LEVELS // 2 - 10), wait='0s'), 204)
    assert processor_s(daemon) - before < MOST_S
    api.close()


@pytest.mark.optimised
def test_a_deep_path_is_cheap_for_recursive_watches(start):
    daemon = start()
    api = Client(daemon.port)
    expect(api.put('/config'), 201)
    with Stream(daemon.port, '/config', recursive=True) as stream:
        assert stream.next().kind == 'bookmark'
        before = processor_s(daemon)
        expect(api.put('/a' * LEVELS, parents=True), 201)
        expect(api.put('/config', 'x'), 200)
        assert stream.change().path == '/config'
        assert processor_s(daemon) - before < MOST_S
    api.close()


@pytest.mark.optimised
def test_a_deep_path_is_cheap_for_history_reads(start):
    """If access lists exist, the node looks up the znode of each change, because it must hide those that the client
    may not read."""
    daemon = start()
    api = Client(daemon.port)
    expect(api.put('/listed'), 201)
    expect(api.request('PUT', '/v1/acl/listed', b'{"acl": ["world:anyone:r"]}'), 200)
    expect(api.put('/a' * LEVELS, parents=True), 201)
    before = processor_s(daemon)
    page = expect(api.request('GET', '/v1/history/listed'), 200).json
    assert len(page['changes']) == 1
    assert processor_s(daemon) - before < MOST_S
    api.close()


def test_a_page_of_locks_counts_their_depth_as_work(start):
    api = Client(start().port)
    for number in range(30):
        expect(api.request('POST', f'/v1/locks{"/a" * LEVELS}/{number}?ttl=1h', b''), 200)
    first = expect(api.request('GET', '/v1/locks'), 200).json
    second = expect(api.request('GET', f'/v1/locks?cursor={first["next"]}'), 200).json
    assert [lock['path'].rpartition('/')[2] for lock in first['locks'] + second['locks']] == list(map(str, range(30)))
    assert second['locks'] and 'next' not in second
    api.close()
