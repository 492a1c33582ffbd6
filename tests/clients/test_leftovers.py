# SPDX-License-Identifier: Apache-2.0
"""A client removes what it has given up, also after an outage of any length (rule 8)."""
import contextlib
import http.client
import math
import time

import pytest

from harness.client import Client, expect
from harness.wait import wait_until
from .entries import LEASE_S, Holder, entries, outlast, queue_up
from .network import Network, anything, holding, locking, problem

pytestmark = pytest.mark.real_time


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


class Outage:
    """No entry times out in a cluster that is down. Here only the relays stop, so the test renews the entries."""

    def __init__(self, api, network):
        self.api = api
        streams = [stream for stream in network.seen(holding) if stream.status == 200]
        self.renewals = {self.renewal(stream): stream.headers.get('curlew-session') for stream in streams}

    def hold_sessions(self, network, stack):
        """A session also needs a stream."""
        for stream in network.seen(lambda request: request.path.endswith('/stream')):
            connection = stack.enter_context(contextlib.closing(http.client.HTTPConnection('127.0.0.1', self.api.port)))
            connection.request('GET', stream.target, headers=stream.headers)

    @staticmethod
    def renewal(stream):
        if stream.path.endswith('/stream'):
            return stream.path.removesuffix('/stream')
        return f'{stream.path}?token={int(stream.reply.lower().split(b"x-zxid:")[1].split()[0])}'

    def renew(self):
        """Returns the entries that still exist."""
        return [target for target, session in self.renewals.items()
                if self.api.request('PUT', target, b'', headers={'Curlew-Session': session} if session else {}).status < 300]

    def keep_until(self, condition):
        def check():
            assert self.renew() == list(self.renewals)
            return condition()
        wait_until(check, what='the end of the outage')

    def keep_for(self, seconds):
        until = time.monotonic() + seconds
        self.keep_until(lambda: time.monotonic() > until)

    def wait_removed(self):
        wait_until(lambda: not self.renew(), what='the removal of all entries')


def test_a_lock_that_is_closed_in_an_outage_is_freed_after_it(connect, network, api, top):
    lock = connect(timeout=LEASE_S / 2).lock(top)
    outage = Outage(api, network)
    with network.down():
        outage.keep_until(lock.start('close').done)
    outage.wait_removed()


def test_all_that_a_client_has_given_up_is_removed_after_an_outage(connect, rival, network, api, top, stack):
    client = connect(timeout=LEASE_S)
    holder, taken = Holder(client, api, top), rival.lock(top + '/taken')
    closed_session = client.session()
    closed_session.create(top + '/closed', '', ephemeral=True)
    waits = [queue_up(client, api, top + '/taken', wait=LEASE_S)]
    wait_until(lambda: any(b'waiting' in stream.reply for stream in network.seen(locking)), what='the reply to the waiter')
    unanswered = network.inject(locking, times=math.inf, pause=0)  # the client does not learn this token
    waits.append(client.start('lock', top + '/unanswered', wait=LEASE_S))
    wait_until(lambda: any(stream.path.endswith('/unanswered') for stream in unanswered.hit), what='the entry without a reply')
    outage = Outage(api, network)
    assert len(outage.renewals) == 6
    with network.down():
        outage.hold_sessions(network, stack)
        unanswered.release()
        calls = [*waits, holder.member.start('close'), closed_session.start('close')]
        outage.keep_until(lambda: all(call.done() for call in calls) and all(lease.events for lease in holder.leases.values()))
        assert all(wait.failure() for wait in waits)
        again = client.start('lock', top + '/lock')
        outage.keep_for(1.5 * LEASE_S)
    outage.wait_removed()
    assert [again.result().fence()] == entries(api, top + '/lock')
    assert [entries(api, f'{top}/{name}') for name in ('taken', 'unanswered', 'group', 'session')] == [[taken.fence()], [], [], []]
    assert api.stat(top + '/closed') is None


def test_removals_go_one_at_a_time_and_end_with_a_refusal(connect, network, top):
    client = connect(timeout=LEASE_S)
    locks = [client.lock(f'{top}/{number}') for number in range(10)]
    with network.down():
        for call in [lock.start('close') for lock in locks]:
            call.result()
        busy = network.inject(anything, times=math.inf, answer=problem(503, 'no-leader'))
    busy.wait_hit(12)
    assert len({request.path for request in busy.hit}) == 1
    assert busy.hit[11].arrived - busy.hit[0].arrived > 0.04  # at least three pauses
    refused = network.inject(anything, times=math.inf, answer=problem(403, 'no-auth'))
    busy.release()
    wait_until(lambda: len(set(filter(locking, refused.hit))) == len(locks), what='the refusals')
    count = len(network.exchanges)
    outlast(2)
    assert len(network.exchanges) == count


@pytest.mark.parametrize('closes', [True, False], ids=['closed client', 'open client'])
def test_a_removal_keeps_no_process_from_exiting(connect, network, top, closes):
    client = connect(timeout=LEASE_S / 2)
    lock = client.lock(top)
    network.inject(anything, times=math.inf, delay=True)
    lock.close()
    wait_until(lambda: network.seen(lambda request: request.method == 'GET' and request.path.endswith(top)), what='the next round')
    if closes:
        client.close()
    assert client.driver.finish() == 0


def test_a_removal_spares_the_entry_that_has_its_token_in_a_new_cluster(start, program, top):
    old, new = start(), start()
    with Network([old]) as network, contextlib.closing(Client(new.port)) as api:
        lock = program().client(network.urls, timeout=LEASE_S).lock(top)
        other = program().client([f'http://127.0.0.1:{new.port}'], timeout=10 * LEASE_S).lock(top)
        assert other.fence() == lock.fence()
        with network.down():
            lock.close()
            network.relays[0].node = new
        wait_until(lambda: network.seen(lambda request: request.method == 'DELETE' and request.status), what='the removal')
        expect(api.request('GET', f'/v1/locks{top}?token={other.fence()}'), 200)
        assert entries(api, top) == [other.fence()]
