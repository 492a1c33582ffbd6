# SPDX-License-Identifier: Apache-2.0
"""Each tool writes to a ledger, in which every write has a znode of its own. So the final state shows how often each
one was applied."""
import itertools
import time

from kazoo.exceptions import BadVersionError

from harness.checkers.history import NOT_APPLIED, OK, UNKNOWN
from harness.connection import Connection, Lost, NotSent

from .actor import Actor
from .diary import ANY, TIMEOUT_S
from .tools import Failed
from .zookeeper_tool import outcomes


class Ledger:
    def __init__(self, top):
        self.top, self.outcomes, self.numbers = top, {}, itertools.count()

    def write(self, writer, value):
        """`writer` is a tool or a lease. Returns the path."""
        path = f'{self.top}/{next(self.numbers)}'
        self.outcomes[path] = UNKNOWN, value
        try:
            writer.put(path, value)
        except Failed as failure:
            self.outcomes[path] = failure.outcome, value
            raise
        self.outcomes[path] = OK, value
        return path

    def acknowledged(self):
        return [path for path, (outcome, _) in list(self.outcomes.items()) if outcome == OK]

    def audit(self, plant):
        """Returns the znodes of the ledger, in the order of their creation."""
        found = plant.children(self.top)
        for path, (outcome, value) in self.outcomes.items():
            assert path in found or outcome != OK, f'the acknowledged write of {path} is lost'
            if path in found:
                assert outcome != NOT_APPLIED, f'{path} exists, although its write was reported as not applied'
                assert found[path]['data'] == value, f'{path} should be {value}: {found[path]}'
                assert found[path]['stat']['version'] == 0, f'the write of {path} was applied twice'
        assert set(found) <= set(self.outcomes), f'no client wrote {set(found) - set(self.outcomes)}'
        return sorted(found.values(), key=lambda line: line['stat']['czxid'])


class Writer(Actor):
    """Writes, and reads the newest acknowledged write of any tool."""

    def __init__(self, day, tool):
        super().__init__(day, 'write', tool)
        self.ledger = Ledger(f'/ledger/{tool.slug}')

    def step(self):
        value = f'{self.chance.getrandbits(32)} ü\n'
        self.day.newest = self.ledger.write(self.tool, value), value
        time.sleep(self.chance.uniform(0, 0.3))
        path, value = self.day.newest
        found = self.tool.get(path)
        assert found == value, f'a stale read: {path} is {found!r} after the acknowledged write of {value!r}'
        return True

    def audit(self):
        self.ledger.audit(self.plant)


class Pipeline(Actor):
    """kazoo sends writes of mixed sizes without waiting. Each names the version that the one before it makes."""
    pause_s = (1, 3)

    def __init__(self, day, tool):
        super().__init__(day, 'pipeline', tool)
        self.path = '/ledger/pipeline'
        self.plant.insist('PUT', f'/v1/znodes{self.path}?parents')

    def step(self):
        client = self.tool.client
        with outcomes():
            first = client.set_async(self.path, b'').get(timeout=TIMEOUT_S).version
            calls = [client.set_async(self.path, bytes(self.chance.choice([1, 90, 3000, 9000])), first + number) for number in range(12)]
            try:
                return [call.get(timeout=TIMEOUT_S) for call in calls]
            except BadVersionError:
                raise AssertionError('the writes of a session were applied out of order') from None


class Stranger(Actor):
    """Sends what a node must refuse, whatever its state: requests without a token, and a value above the limit."""
    pause_s = (1, 3)

    def __init__(self, day):
        super().__init__(day, 'stranger')
        self.excuses = ANY

    def step(self):
        node = self.chance.choice(list(self.plant))
        anonymous = Connection(self.plant.network.switch, node.host, node.port, 3, self.plant.tls)
        connection, method, body, refusal = self.chance.choice(
            [(anonymous, 'GET', None, 401), (anonymous, 'PUT', b'x', 401), (node.connection(3), 'PUT', bytes(1_000_001), 413)])
        try:
            reply = connection.request(method, '/v1/znodes/forbidden', body, {'Prefer': 'wait=1'})
        except (NotSent, Lost):
            return False
        finally:
            connection.close()
        if reply.status == 503:
            raise Failed(NOT_APPLIED, reply)
        assert reply.status == refusal, f'{node}: {reply}'
        return True

    def audit(self):
        assert self.plant.insist('GET', '/v1/znodes/forbidden', also=[404]).status == 404
