# SPDX-License-Identifier: Apache-2.0
"""Locks, sessions and members while the holder or its network fails (F4, F7 to F11)."""
import math
import time

import pytest

from harness.client import expect
from harness.cluster import ROOT_TOKEN
from harness.cluster_keys import replace
from harness.pace import leisure
from harness.wait import wait_until
from .entries import LEASE_S, NEVER_S, Holder, deadline, entries, in_all_ways, last_renewal, lock_late, outlast, queue_up, with_command
from .network import holding, locking, page, problem, renewal, write

pytestmark = pytest.mark.real_time


@with_command
def test_f4_a_killed_holder_blocks_for_its_timeout(connect, rival, network, api, top):
    holder = Holder(connect(timeout=LEASE_S), api, top)
    waiter = queue_up(rival, api, top + '/lock')
    holder.assert_kept()
    holder.client.driver.kill()
    successor = waiter.result()
    assert successor.began >= last_renewal(network) + LEASE_S
    assert [successor.fence()] > holder.tokens['lock']
    holder.wait_gone()


def test_f4_without_linger_a_killed_holder_blocks_nobody(connect, rival, api, top):
    holder = Holder(connect(timeout=NEVER_S, linger=False), api, top)
    waiter = queue_up(rival, api, top + '/lock')
    assert not waiter.done()
    holder.client.driver.kill()
    assert waiter.result().held()
    holder.wait_gone()


@in_all_ways
def test_f7_the_lock_stays_if_the_first_request_arrives_after_the_second(connect, network, api, top, options):
    late = network.inject(locking, delay=True)
    lock = connect(timeout=LEASE_S, **options).lock(top)
    first = late.wait_hit()
    assert first.open
    late.release()
    wait_until(lambda: first.status, what='the late reply')
    outlast(LEASE_S)
    assert lock.held() and entries(api, top) == [lock.fence()]
    assert {request.key for request in network.seen(locking)} == {first.key}


@with_command
def test_f7_a_late_request_leaves_no_entry_after_close(connect, network, api, top):
    late = network.inject(locking, delay=True)
    connect(timeout=LEASE_S).lock(top).close()
    wait_until(lambda: not any(request.open and request.status != 204 for request in network.seen(locking)), what='the end of the requests')
    late.release()
    assert wait_until(lambda: late.hit[0].status, what='the late reply') == 204
    assert entries(api, top) == []


@with_command
def test_f7_at_most_three_unanswered_requests_stay_open(connect, network, api, top):
    late = network.inject(locking, times=math.inf, delay=True)
    waiter = connect(network.urls[:1], timeout=LEASE_S).start('lock', top)
    late.wait_hit(3)
    outlast(LEASE_S)
    wait_until(lambda: sum(request.open for request in late.hit) <= 3, 2, what='the limit')
    late.release()
    assert waiter.result().fence() == entries(api, top)[0]


@in_all_ways
def test_f8_a_suspended_holder_knows_of_its_loss_when_it_wakes(connect, rival, network, api, top, options):
    holder = Holder(connect(timeout=LEASE_S, **options), api, top)
    waiter = queue_up(rival, api, top + '/lock')
    holder.client.driver.suspend()
    with network.silent():  # so that only its clock can tell the holder
        successor = waiter.result()
        assert successor.began >= last_renewal(network) + LEASE_S
        holder.wait_gone(*holder.leases, *['group'] * holder.client.driver.is_library)  # a suspended `curlew join` stays
        held = [lease.start('held') for lease in holder.leases.values()]
        holder.client.driver.resume()
        assert not any([call.result() for call in held])
        assert holder.lock.loss()['held_until'] < successor.began
        holder.assert_lost()
    assert holder.lock.fails('put', top + '/result', 'late').type == 'lock-lost'
    if holder.session:
        assert holder.session.fails('put', top + '/result', 'late').type == 'session-expired'
        wait_until(lambda: entries(api, top + '/group') > holder.tokens['group'], what='the return of the member')
    assert api.data(top + '/result') is None and entries(api, top + '/lock') == [successor.fence()]


@in_all_ways
def test_f9_a_holder_in_a_silent_network_knows_before_its_successor_begins(connect, rival, network, api, top, options):
    lock = connect(timeout=LEASE_S, **options).lock(top + '/lock')
    waiter = queue_up(rival, api, top + '/lock')
    late = network.inject(write, times=math.inf, delay=True)
    with network.silent():
        call = lock.start('put', top + '/result', 'late')
        successor = waiter.result()
        assert lock.loss()['held_until'] < deadline(lock, network) < successor.began
        successor.put(top + '/result', 'successor')
        if not lock.driver.is_library:
            return  # the write of a job is another program, which ends with the job
        assert call.failure().outcome == 'unknown'
    late.release()
    wait_until(lambda: all(attempt.status for attempt in late.hit), what='the late replies')
    assert {attempt.status for attempt in late.hit} == {412}
    assert api.data(top + '/result') == b'successor' and not lock.held()


def test_f9_a_write_ends_with_its_lease(connect, network, top):
    """The write has one attempt, and its own timeout would end half a timeout after the lease."""
    lock = connect(timeout=2 * LEASE_S).lock(top)
    with network.silent():
        time.sleep(max(last_renewal(network) + LEASE_S - time.monotonic(), 0))
        began, call = time.monotonic(), lock.start('request', 'POST', '/v1/tokens', {'user': 'root'})
        poll = lock.start('request', 'GET', f'/v1/znodes{top}?wait=1h')
        assert [(each.failure().type, each.failure().outcome) for each in (call, poll)] == [('lock-lost', 'unknown'), ('lock-lost', 'not_applied')]
        assert call.reply()['at'] < began + 1.8 * LEASE_S


def test_a_write_ends_when_a_node_reports_the_loss(connect, network, api, top):
    lock = connect(timeout=NEVER_S).lock(top)
    late = network.inject(lambda request: request.path == '/v1/tokens', delay=True)
    call = lock.start('request', 'POST', '/v1/tokens', {'user': 'root'})
    late.wait_hit()
    expect(api.request('DELETE', f'/v1/locks{top}?token={lock.fence()}'), 204)
    assert (call.failure().type, call.failure().outcome) == ('lock-lost', 'unknown')


def test_a_write_gets_its_reply_after_close(connect, network, top):
    lock = connect(timeout=NEVER_S).lock(top)
    slow = network.inject(write, times=math.inf, pause=0)
    call = lock.start('put', top, 'a')
    slow.wait_hit()
    lock.close()
    slow.release()
    assert call.result()['text'] == 'a'


def test_f9_the_deadline_counts_from_the_sending_of_a_renewal(connect, network, top):
    """The stream stays in order, and its heartbeats must not count either."""
    lock = connect(timeout=LEASE_S).lock(top)
    slow = network.inject(renewal, pause=0)
    network.inject(renewal, times=math.inf, delay=True)
    slow.wait_hit()
    time.sleep(LEASE_S / 10)
    slow.release()
    assert lock.loss()['held_until'] < deadline(lock, network)


@with_command
def test_f9_the_deadline_counts_from_the_attempt_that_succeeded(connect, network, top):
    """A later attempt has begun by then, and gets no reply."""
    lock = connect(timeout=LEASE_S).lock(top)
    slow = network.inject(renewal, pause=0)
    later = network.inject(renewal, times=math.inf, delay=True)
    slow.wait_hit()
    later.wait_hit()
    slow.release()
    assert lock.loss()['held_until'] < deadline(lock, network)


@with_command
def test_f9_a_foreign_page_renews_nothing(connect, network, top):
    lock = connect(timeout=LEASE_S).lock(top)
    network.inject(renewal, times=math.inf, answer=page(200))
    assert lock.loss()['held_until'] < deadline(lock, network)


def test_a_fresh_grant_needs_no_renewal_and_counts_from_the_request(connect, network, top):
    network.inject(renewal, times=math.inf, delay=True)
    network.inject(locking, late_s=LEASE_S / 20)
    lock = connect(timeout=LEASE_S).lock(top)
    assert lock.loss()['held_until'] < network.seen(locking)[0].arrived + 0.9 * LEASE_S


@with_command
def test_a_late_grant_needs_a_confirmed_renewal(connect, network, api, top):
    """The event `held` can be old when it arrives."""
    client = connect(timeout=NEVER_S)
    unconfirmed = network.inject(renewal, times=math.inf, delay=True)
    waiter = lock_late(client, network, top, NEVER_S)
    unconfirmed.wait_hit()
    old, = entries(api, top)
    expect(api.request('DELETE', f'/v1/locks{top}?token={old}'), 204)
    unconfirmed.release()
    assert waiter.result().fence() > old


@with_command
def test_a_client_enters_again_if_a_new_stream_finds_its_unconfirmed_entry_gone(connect, network, api, top):
    client = connect(timeout=NEVER_S)
    unconfirmed = network.inject(renewal, times=math.inf, delay=True)
    waiter = lock_late(client, network, top, NEVER_S)
    unconfirmed.wait_hit()
    old, = entries(api, top)
    with network.down():
        expect(api.request('DELETE', f'/v1/locks{top}?token={old}'), 204)
    wait_until(lambda: any(request.status == 204 for request in network.seen(locking)), what='the next stream')
    unconfirmed.release()
    assert waiter.result().fence() > old


@with_command
def test_the_first_renewal_passes_a_node_that_hangs_behind_the_only_address(connect, network, top):
    """A proxy sends each attempt to any node."""
    held = network.inject(renewal, times=5, delay=True)
    lock = connect(network.urls[:1], timeout=10).lock(top)
    wait_until(lambda: any(request.status == 200 for request in network.seen(renewal)) or lock.events, what='the sixth attempt')
    assert lock.held() and [request.query['token'] for request in held.hit] == [str(lock.fence())] * 5


@with_command
def test_a_lock_stays_if_the_only_address_holds_several_renewals(connect, network, top):
    def quick_lock():
        """After a slow renewal, a client rightly makes no short attempts."""
        taken = lock_late(client, network, top, leisure(10)).result()
        return taken if taken.began - network.seen(renewal)[-1].arrived < leisure(10) / 70 else taken.close()

    client = connect(network.urls[:1], timeout=leisure(10))
    lock = wait_until(quick_lock, what='a quick renewal')
    last = network.inject(renewal, times=3, delay=True).wait_hit(3)
    wait_until(lambda: last_renewal(network) > last.arrived or lock.events, what='the fourth attempt')
    assert lock.held()


@with_command
def test_a_renewal_after_a_slow_one_has_no_short_attempts(connect, network, top):
    timeout_s = leisure(10)
    slow = network.inject(renewal, pause=0)
    held = network.inject(renewal, times=2, delay=True)
    connect(network.urls[:1], timeout=timeout_s).start('lock', top)
    slow.wait_hit()
    time.sleep(timeout_s / 50)
    slow.release()
    assert held.wait_hit(2).arrived - held.hit[0].arrived > timeout_s / 12


@with_command
def test_a_holder_that_was_held_up_makes_no_more_short_attempts(connect, network, top):
    timeout_s = leisure(10)
    lock = lock_late(connect(network.urls[:1], timeout=timeout_s), network, top, timeout_s).result()
    held = network.inject(renewal, times=math.inf, delay=True)
    held.wait_hit()
    lock.driver.suspend()
    time.sleep(timeout_s / 6)
    before = len(held.hit)
    lock.driver.resume()
    time.sleep(timeout_s / 10)
    assert len(held.hit) <= before + 2  # one may have been under way


@with_command
def test_f10_the_entries_stay_while_a_proxy_restarts(connect, network, api, top):
    timeout_s = leisure(5)
    holder = Holder(connect(network.urls[:1], timeout=timeout_s), api, top)
    with network.down():
        errors = network.inject(holding, times=3, answer=page(502))
    errors.wait_hit(3)
    outlast(timeout_s)
    if not holder.client.driver.is_library:  # `curlew join` does not linger, so it has joined again
        holder.tokens['group'] = wait_until(lambda: entries(api, top + '/group'), what='the return of the member')
    holder.assert_kept()
    assert len({request.key for request in network.seen(locking)}) == 1


def test_f10_without_linger_the_holder_is_told_of_the_loss(connect, network, api, top):
    holder = Holder(connect(network.urls[:1], timeout=NEVER_S, linger=False), api, top)
    with network.down():
        holder.wait_gone()
    holder.assert_lost()
    wait_until(lambda: entries(api, top + '/group'), what='the return of the member')
    assert entries(api, top + '/lock') == []


@in_all_ways
def test_f11_a_wait_that_ends_leaves_no_entry(connect, api, top, options):
    client = connect(timeout=NEVER_S, **options)
    lock = client.lock(top)
    for wait_s in (0, leisure(1)):
        began = time.monotonic()
        call = client.start('lock', top, wait=wait_s)
        assert call.failure().type == 'lock-held' and call.reply()['at'] > began + 0.9 * wait_s
        wait_until(lambda: entries(api, top) == [lock.fence()], 5, what='the end of the entry')  # a waiter would expire after 10 s
    lock.close()
    assert not lock.held() and entries(api, top) == []
    assert client.lock(top, wait=0).held()


def test_f11_a_wait_whose_request_breaks_after_its_end_leaves_no_entry(connect, network, api, top):
    client = connect(timeout=NEVER_S)
    other = client.lock(top + '-other')
    unanswered = network.inject(locking, times=math.inf, pause=0)
    waiter = client.start('lock', top)
    unanswered.wait_hit()
    closing = client.start('close')
    other.loss()  # so the wait has ended too
    unanswered.times = 0
    for relay in network.relays:
        relay.cut()
    closing.result()
    waiter.failure()
    assert entries(api, top) == []


def test_a_waiter_with_the_token_of_another_user_deletes_both_entries(connect, rival, network, api, top, tmp_path):
    """Each user has separate keys, so its new stream makes a second entry."""
    lock, token = rival.lock(top), tmp_path / 'token'
    token.write_text(ROOT_TOKEN)
    other = api.request('PUT', f'/v1/users{top}', b'{"grants":{"/":"admin"}}').json['token']
    waiter = queue_up(connect(token=token, timeout=NEVER_S), api, top)
    wait_until(lambda: network.seen(renewal), what='the first renewal')
    replace(token, other)

    def removed():
        """A stream that has begun before may still have the first token."""
        for stream in network.seen(locking):
            if stream.open and ROOT_TOKEN in stream.headers['authorization']:
                network.relays[stream.node].cut()
        return {request.query['token'] for request in network.exchanges if request.method == 'DELETE'}

    wait_until(lambda: len(removed()) == 2, what='both removals')
    lock.close()
    assert [waiter.result().fence()] == entries(api, top)


@with_command
def test_f11_an_operator_deletes_the_entries(connect, rival, api, top):
    holder = Holder(connect(timeout=NEVER_S), api, top)
    waiter = queue_up(rival, api, top + '/lock')
    held, waiting = entries(api, top + '/lock')
    expect(api.request('DELETE', f'/v1/locks{top}/lock?token={waiting}'), 204)
    again, = wait_until(lambda: entries(api, top + '/lock')[1:], what='the return of the waiter')
    assert again > waiting and not waiter.done()
    expect(api.request('DELETE', f'/v1/locks{top}/lock?token={held}'), 204)
    assert holder.lock.loss()['lost']['type'] == 'lock-lost' and waiter.result().fence() == again
    if holder.session:
        expect(api.request('DELETE', f'/v1/sessions/{api.stat(top + "/session/a")["ephemeralOwner"]}'), 204)
    holder.assert_lost()
    expect(api.request('DELETE', f'/v1/groups{top}/group?token={holder.tokens["group"][0]}'), 204)
    wait_until(lambda: entries(api, top + '/group'), what='the return of the member')
    holder.member.close()
    assert entries(api, top + '/group') == [] and entries(api, top + '/lock') == [again]


def test_f11_a_refused_write_ends_the_lease(connect, network, api, top):
    network.inject(locking, times=math.inf, pause=rb'"held".*?\}\n+')  # the stream does not tell
    lock = connect(timeout=NEVER_S).lock(top + '/lock')
    expect(api.request('DELETE', f'/v1/locks{top}/lock?token={lock.fence()}'), 204)
    failure = lock.fails('transaction', [{'op': 'put', 'path': top + '/result', 'data': 'late'}])
    assert (failure.type, failure.outcome, lock.held()) == ('lock-lost', 'not_applied', False)
    assert api.data(top + '/result') is None


@with_command
def test_a_waiter_keeps_its_place_for_longer_than_its_timeout(connect, rival, api, top):
    lock = rival.lock(top)
    waiter = queue_up(connect(timeout=LEASE_S), api, top)
    before = entries(api, top)
    outlast(LEASE_S)
    lock.close()
    assert waiter.result().fence() == before[1]


@with_command
def test_a_waiter_with_a_long_timeout_keeps_its_place(connect, rival, network, api, top):
    """A node gives an entry at most 10 s while it waits."""
    lock = rival.lock(top)
    waiter = queue_up(connect(timeout=NEVER_S), api, top)
    before = entries(api, top)
    network.inject(lambda request: request.node == 0, times=math.inf, delay=True)
    outlast(10)
    lock.close()
    assert waiter.result().fence() == before[1]


def test_a_burst_of_locks_asks_a_few_at_a_time(connect, network, api, top):
    """Entries that wait for their lock do not count."""
    client = connect(timeout=NEVER_S)
    late = network.inject(locking, times=math.inf, delay=True)
    for _ in range(40):
        client.start('lock', top)
    wait_until(lambda: len({request.key for request in late.hit if request.node > 0}) >= 32, what='the second attempts')
    assert len({request.key for request in late.hit}) == 32
    late.release()
    wait_until(lambda: api.stat(top) and len(api.children(top)) >= 40, what='all entries')


def test_a_lock_waits_through_an_outage(connect, network, top):
    client = connect(timeout=LEASE_S)
    with network.down():
        waiter = client.start('lock', top)
        limited = client.start('lock', top, wait=0.1)
        assert client.fails('get', top).type == 'unavailable'
        assert limited.failure().type in ('unavailable', 'lock-held')
    assert waiter.result().held()


def test_a_lock_fails_with_the_error_of_a_node_that_refuses_its_stream(connect, network, top):
    network.inject(locking, answer=problem(400, 'bad-query', 'there is no query parameter "passive" here'))
    assert connect().fails('lock', top).type == 'bad-query'
