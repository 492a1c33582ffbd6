# SPDX-License-Identifier: Apache-2.0
"""Helpers for the tests of locks, sessions and members."""
import math
import time

import pytest

from harness.pace import leisure
from harness.wait import wait_until
from .driver import LANGUAGES
from .network import locking, problem, renewal

LEASE_S = leisure(3)  # the timeout of a lease that a test lets expire, or keeps for longer than that
NEVER_S = 600  # a timeout that no test waits for: whatever ends such a lease, it is not the time

# Marks for the tests that the command `curlew` runs too. The second also gives `options`, with and without `linger`.
with_command = pytest.mark.parametrize('program', [*LANGUAGES, 'curlew'], indirect=True)
in_all_ways = pytest.mark.parametrize('program, options', [
    *(pytest.param(name, {'linger': linger}, id=f'{name}-{linger}') for name in LANGUAGES for linger in (True, False)),
    pytest.param('curlew', {}, id='curlew')], indirect=['program'])


def entries(api, path):
    """Returns the tokens of the entries of a lock or group, oldest first."""
    stats = [api.stat(f'{path}/{name}') for name in api.children(path)] if api.stat(path) else []
    return sorted(stat['czxid'] for stat in stats if stat)


def queue_up(client, api, path, **options):
    """Starts to wait for a lock, and returns the call when its entry exists."""
    before = len(entries(api, path))
    call = client.start('lock', path, **options)
    wait_until(lambda: len(entries(api, path)) > before, what='the entry of the waiter')
    return call


def lock_late(client, network, path, timeout_s):
    """Starts to wait for a lock, and lets the grant come so late that only a renewal can confirm it."""
    refusals = network.inject(locking, times=math.inf, answer=problem(503, 'no-leader'))
    call = client.start('lock', path)
    refusals.wait_hit()
    time.sleep(min(timeout_s, 10) / 4)
    refusals.release()
    return call


def last_renewal(network):
    """Returns when the last renewal of a lock that a node has confirmed reached the relay: after the client sent it,
    and before the node got it. The first request for the lock counts as one."""
    return max(exchange.arrived for exchange in network.seen(locking)[:1] + [each for each in network.seen(renewal) if each.status == 200])


def outlast(timeout_s):
    """Waits until an entry that nothing renews would have expired."""
    time.sleep(timeout_s * 1.2)


def deadline(lease, network):
    """Returns when the holder of a lock of LEASE_S must have stopped. The job of `curlew` also needs time to end."""
    return last_renewal(network) + (0.9 if lease.driver.is_library else 1) * LEASE_S


class Holder:
    """A client with one of each: a lock, a membership and, unless it is the command, a session with an ephemeral znode."""

    def __init__(self, client, api, top):
        self.client, self.api, self.top = client, api, top
        self.lock, self.session = client.lock(top + '/lock', label='holder'), client.driver.is_library and client.session()
        self.leases = {'lock': self.lock}
        if self.session:
            self.leases['session'] = self.session
            self.session.create(top + '/session/a', '', ephemeral=True)
        self.member = client.join(top + '/group', 'holder:1')
        self.tokens = self.first_entries()
        assert self.tokens['lock'] == [self.lock.fence()] and all(self.tokens.values())

    def first_entries(self):
        return {name: entries(self.api, f'{self.top}/{name}')[:1] for name in (*self.leases, 'group')}

    def assert_kept(self):
        assert all(lease.events == [] and lease.held() for lease in self.leases.values())
        self.lock.put(self.top + '/result', 'holder')
        assert self.first_entries() == self.tokens

    def assert_lost(self):
        for name, lease in self.leases.items():
            assert lease.loss()['lost']['type'] == {'lock': 'lock-lost', 'session': 'session-expired'}[name]

    def wait_gone(self, *names):
        wait_until(lambda: all(self.first_entries()[name] != self.tokens[name] for name in names or self.tokens), what='the end of the entries')
