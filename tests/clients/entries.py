# SPDX-License-Identifier: Apache-2.0
"""Helpers for the tests of locks, sessions and members."""
import time

from harness.pace import leisure
from harness.wait import wait_until
from .network import renewal

LEASE_S = leisure(3)  # the timeout of a lease that a test lets expire, or keeps for longer than that
NEVER_S = 600  # a timeout that no test waits for: whatever ends such a lease, it is not the time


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


def last_renewal(network):
    """Returns when the last renewal of a lock that a node has confirmed reached the relay: after the client sent it,
    and before the node got it."""
    return max(exchange.arrived for exchange in network.seen(renewal) if exchange.status == 200)


def outlast(timeout_s):
    """Waits until an entry that nothing renews would have expired."""
    time.sleep(timeout_s * 1.2)


class Holder:
    """A client with one of each: a lock, a session with an ephemeral znode, and a membership."""

    def __init__(self, client, api, top):
        self.client, self.api, self.top = client, api, top
        self.lock, self.session = client.lock(top + '/lock', label='holder'), client.session()
        self.session.create(top + '/session/a', '', ephemeral=True)
        self.member = client.join(top + '/group', 'holder:1')
        self.tokens = self.first_entries()
        assert self.tokens['lock'] == [self.lock.fence()] and all(self.tokens.values())

    def first_entries(self):
        return {name: entries(self.api, f'{self.top}/{name}')[:1] for name in ('lock', 'session', 'group')}

    def assert_kept(self):
        assert (self.lock.events, self.session.events) == ([], [])
        assert self.lock.held() and self.session.held()
        self.lock.put(self.top + '/result', 'holder')
        assert self.first_entries() == self.tokens

    def wait_gone(self):
        wait_until(lambda: all(first != self.tokens[name] for name, first in self.first_entries().items()), what='the end of the entries')
