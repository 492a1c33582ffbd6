# SPDX-License-Identifier: Apache-2.0
"""A client calms a slow cluster, and keeps its locks there (rules 2, 5, 7 and 11)."""
import json
import math
import time

import pytest

from harness.cluster import ROOT_TOKEN
from harness.wait import wait_until
from .entries import LEASE_S, NEVER_S, entries, lock_late, with_command
from .network import holding, locking, page, problem, renewal, write

pytestmark = pytest.mark.real_time
LARGE = 'x' * 100000


@with_command
def test_holders_spread_over_the_other_nodes_and_renew_before_they_open_a_stream(program, network, top):
    """All choose the same node with a probability of one in half a million."""
    driver, count = program(), 20
    locks = [driver.client(network.urls, token=ROOT_TOKEN, timeout=NEVER_S).lock(f'{top}/{number}') for number in range(count)]
    before = len(network.exchanges)
    network.relays[0].stop()
    wait_until(lambda: len({request.path for request in network.exchanges[before:] if holding(request) and request.status == 200}) == count,
               what='the new streams')
    firsts = {request.path: request for request in reversed(network.exchanges[before:])}.values()
    assert all(map(renewal, firsts)) and {request.node for request in network.exchanges[before:] if renewal(request)} >= {1, 2}
    assert all(lock.held() for lock in locks)


@with_command
def test_a_holder_leaves_the_node_that_has_ended_its_stream(connect, network, top):
    """A node that is about to stop still accepts connections, and would serve them until its end."""
    lock = connect(timeout=NEVER_S).lock(top)
    before, left = len(network.exchanges), network.seen(holding)[-1].node
    network.relays[left].cut()
    wait_until(lambda: any(holding(request) and request.status == 200 for request in network.exchanges[before:]), what='the new stream')
    assert renewal(network.exchanges[before]) and network.exchanges[before].node != left
    assert network.seen(holding)[-1].node != left and lock.held()


@with_command
@pytest.mark.parametrize('count', [1, 3], ids=['one address', 'three addresses'])
def test_a_slow_renewal_stays_open_beside_the_next_and_counts(connect, network, top, count):
    slow, others = network.inject(renewal, delay=True), network.inject(renewal, times=math.inf, delay=True)
    call = lock_late(connect(network.urls[:count], timeout=NEVER_S), network, top, NEVER_S)
    others.wait_hit()
    assert slow.hit[0].open and int(slow.hit[0].headers['prefer'].removeprefix('wait=').split(',')[0]) > 5
    slow.release()
    assert call.result().held()
    wait_until(lambda: not any(request.open for request in others.hit), what='the end of the other attempts')


def any_renewal(request):
    return request.method == 'PUT' and request.path.startswith(('/v1/locks', '/v1/groups', '/v1/sessions'))


@pytest.mark.deep
@pytest.mark.parametrize('timeouts', [0.91, 1.5], ids=['past the deadline', 'never answered'])
def test_a_lock_whose_renewals_are_always_too_late_leaves_the_queue_and_says_why(connect, network, api, top, timeouts):
    network.inject(any_renewal, times=math.inf, late_s=timeouts * LEASE_S)
    client = connect(timeout=LEASE_S)
    calls, joining = [lock_late(client, network, top + '/lock', LEASE_S), client.start('session')], client.start('join', top + '/group', 'a:1')
    joining.result()
    member = entries(api, top + '/group')
    for failure in (call.failure() for call in calls):
        assert failure.class_name == 'Unavailable' and 'use a longer timeout' in failure.message
    wait_until(lambda: any(request.method == 'DELETE' and request.path.endswith('/lock') for request in network.exchanges), what='the DELETE')
    wait_until(lambda: not entries(api, top + '/lock'), what='the end of the entry')
    assert len({request.key for request in network.seen(locking)}) == 1
    assert member and entries(api, top + '/group') == member


@pytest.mark.deep
def test_an_outage_after_the_grant_does_not_count_as_a_timeout_that_is_too_short(connect, network, top):
    unanswered = network.inject(renewal, times=math.inf, delay=True)
    call = lock_late(connect(timeout=LEASE_S), network, top, LEASE_S)
    unanswered.wait_hit()
    with network.silent():
        time.sleep(2 * LEASE_S + max(LEASE_S, 4) + 1)  # the renewal that would give up has ended by then
        unanswered.release()
    assert call.result().held()


def unconfirmed(token):
    """Returns the stream of a node that gives an entry up."""
    event = {'event': 'lost', 'zxid': token, 'reason': 'unconfirmed', 'detail': 'the words of the node'}
    return page(200, json.dumps(event) + '\n', 'application/x-ndjson', f'X-Zxid: {token}\r\n')


def test_a_wait_ends_with_the_reason_of_a_node_that_cannot_confirm_the_entry(connect, network, top):
    network.inject(locking, answer=unconfirmed(1))
    failure = connect(timeout=NEVER_S).fails('lock', top)
    assert failure.class_name == 'Unavailable' and 'the words of the node' in failure.message


def test_a_holder_only_replaces_a_stream_whose_node_cannot_confirm_the_entry(connect, network, api, top):
    lock = connect(timeout=NEVER_S).lock(top)
    forged = network.inject(locking, answer=unconfirmed(lock.fence()))
    network.relays[network.seen(locking)[-1].node].cut()
    arrived = forged.wait_hit().arrived
    wait_until(lambda: lock.events or any(request.arrived > arrived and request.status == 200 for request in network.seen(locking)),
               what='the next stream')
    assert lock.held() and entries(api, top) == [lock.fence()]


def test_a_burst_at_a_slow_cluster_opens_few_connections_and_holds_up_no_lease(connect, network, top):
    client = connect(timeout=NEVER_S)
    slow = network.inject(write, times=math.inf, delay=True)
    calls = [client.start('put', top, '') for _ in range(50)]
    slow.wait_hit(4)
    client.lock(top + '/lock').close()
    assert len({request.key for request in slow.hit}) == 4
    slow.release()
    assert all(call.result() for call in calls)


def test_large_writes_that_wait_hold_up_no_small_call(connect, network, top):
    client = connect(timeout=NEVER_S)
    slow = network.inject(lambda request: request.path.endswith('/large'), times=math.inf, delay=True)
    calls = [client.start('put', top + '/large', LARGE) for _ in range(8)]
    slow.wait_hit(4)
    client.put(top + '/small', '')
    slow.release()
    assert all(call.result() for call in calls)


def test_a_large_write_that_has_waited_in_vain_gets_all_its_time_next(connect, network, top):
    refused = network.inject(write, answer=problem(503, 'overloaded'), after_s=0.6)
    connect(timeout=NEVER_S).put(top, LARGE)
    assert refused.hit and network.seen(write)[-1].headers['prefer'].startswith('wait=60')
