# SPDX-License-Identifier: Apache-2.0
"""Locks and elections. No two holders believe in one lock at the same time, late writes are refused, and a living
holder keeps its lock while there is a majority."""
import collections
import contextlib
import time
import types

from harness.checkers import alone

from .actor import Actor
from .diary import ANY, TIMEOUT_S
from .tools import Failed, LibraryLease
from .writers import Ledger

LOSS_S = TIMEOUT_S  # a harm can cost a lock this much later


class Holder(Actor):
    def release(self, lease, kept):
        since, message = time.monotonic() - LOSS_S, lease.release()
        if not kept:
            self.diary.failure(self, f'lost the lock with the token {lease.fence}: {(message or "").strip()}', since, self.tool.loses)


class Keeper(Holder):
    """Holds a lock through the accidents, while a rival waits for it. The rival of a tool that has only one node uses the others."""

    def __init__(self, day, tool):
        super().__init__(day, 'keep a lock', tool)
        self.path, self.library = f'/locks/{tool.slug}', day.libraries[0]
        self.rival = self.library.driver.client([node.url for node in self.plant.others(tool.node)], token=self.plant.token_file('steady'), timeout=TIMEOUT_S)
        self.waiting, self.successor = None, None  # the rival's call, and then its lease

    def step(self):
        lease = self.tool.lock(self.path, alone=True)
        if lease is None:
            return False
        kept = True
        try:
            kept = self.keep(lease)
        finally:
            self.release(lease, kept)
            self.hand_over(lease)
        return False

    def keep(self, lease):
        """Returns whether the lease has lasted until the end of the day."""
        while not self.stopping.wait(0.25):
            if self.waiting and self.waiting.done():
                self.await_rival()
            if not self.waiting and not self.successor:
                self.waiting = self.rival.start('lock', self.path)
            holds = lease.holds()
            assert not (holds and self.successor), f'two holders at the same time, with the tokens {lease.fence} and {self.successor.fence}'
            if holds is False:
                return False
            self.diary.successes[self.name] += bool(holds)
        return True

    def await_rival(self):
        call, self.waiting = self.waiting, None
        with contextlib.suppress(Failed):  # a full cluster takes no new entry
            self.successor = LibraryLease(self.library, self.library.result(call))

    def hand_over(self, lease):
        if self.waiting:
            self.await_rival()
        successor, self.successor = self.successor, None
        if successor:
            successor.release()
            assert successor.fence > lease.fence, f'the fencing token {successor.fence} came after {lease.fence}'


class Evictor(Actor):
    """Frees locks that were taken a while ago. From then on no node may confirm them, however far it lags."""
    pause_s = (0.3, 0.6)

    def __init__(self, day):
        super().__init__(day, 'evict', day.libraries[0])
        self.tokens = collections.deque(self.enter() for _ in range(20))

    def enter(self):
        return self.tool.call(self.tool.client, 'request', 'POST', '/v1/locks/locks/evicted?shared&ttl=1h')['token']

    def step(self):
        self.tokens.append(self.enter())
        target = f'/v1/locks/locks/evicted?token={self.tokens.popleft()}'
        self.tool.call(self.tool.client, 'request', 'DELETE', target)
        for node in self.plant:
            reply = node.ask('GET', target, None, {'Prefer': 'wait=1'}, 0.5)
            assert reply is None or reply.status in (412, 503), f'{node} confirms a lock that has ended: {reply}'
        return True


class SharedLock:
    """The lock that all tools want. Its holders write their fencing tokens into a ledger."""
    path = '/locks/shared'

    def __init__(self, plant):
        plant.insist('PUT', '/v1/znodes/ledger/fenced?parents')
        self.ledger, self.terms = Ledger('/ledger/fenced'), []

    def audit(self, plant):
        terms = sorted(self.terms)
        for one, other in zip(terms, terms[1:]):
            assert one[1] < other[0], f'two holders at the same time (begin, end, token, tool): {one}, {other}'
            assert one[2] < other[2], f'the fencing token did not grow: {one}, {other}'
        fences = [int(znode['data']) for znode in self.ledger.audit(plant)]
        late = [(one, other) for one, other in zip(fences, fences[1:]) if one > other]
        assert not late, f'writes were accepted after those of a later holder: {late}'


class Contender(Holder):
    """Takes the shared lock for a moment. Later it writes with the old token, as a holder that was suspended would."""
    pause_s = (1, 4)

    def __init__(self, day, tool):
        super().__init__(day, 'share a lock', tool)
        self.shared, self.old_fence = day.shared_lock, None
        if tool is day.curl:  # it does not come back to its entry when a node ends its stream
            self.excuses = ANY

    def step(self):
        began, lease = time.monotonic(), self.tool.lock(self.shared.path)
        if lease is None:
            self.diary.failure(self, 'did not get the lock', began - LOSS_S, ANY)
            return False
        kept = True
        try:
            first, last, kept = self.hold(lease, self.chance.uniform(0.1, 0.4))
            if first is not None and first < last:
                self.shared.terms.append((first, last, lease.fence, self.tool.name))
            if kept and not self.stopping.is_set():
                self.write(lease)
        finally:
            self.release(lease, kept)
        return kept

    def hold(self, lease, seconds):
        """Returns the first and last time at which the holder has believed in its lock, and whether it still does."""
        first, last, end = None, None, time.monotonic() + seconds
        while not self.stopping.is_set():
            asked, holds = time.monotonic(), lease.holds()
            if holds is False:
                return first, last, False
            if holds:
                first, last = first or time.monotonic(), asked
                if asked > end:
                    break
            time.sleep(seconds / 3)
        return first, last, True

    def write(self, lease):
        began = time.monotonic()
        try:
            self.shared.ledger.write(lease, str(lease.fence))
        except Failed as failure:
            self.diary.failure(self, failure, began - LOSS_S, self.excuses)
        if self.old_fence and self.chance.random() < 0.3:
            tool = self.chance.choice([self.day.curl, *self.day.commands])
            late = types.SimpleNamespace(put=lambda path, value: tool.put(path, value, self.old_fence))
            with contextlib.suppress(Failed):
                self.shared.ledger.write(late, str(self.old_fence))
                raise AssertionError(f'a write of {tool.name} with the old token {self.old_fence} was accepted under the token {lease.fence}')
        self.old_fence = lease.fence


class Election(Actor):
    """Two `curlew elect` compete. Sometimes one is killed, and started again."""
    pause_s = (5, 15)

    def __init__(self, day):
        super().__init__(day, 'elect')
        self.directory = self.plant.directory / 'election'
        self.directory.mkdir()
        (self.directory / 'runs').touch()
        for tool in day.commands:
            self.enter(tool)

    def enter(self, tool):
        self.start_agent('elect', tool, 'elect', '-t', f'{TIMEOUT_S}s', '/locks/leader', '--', 'sh', '-c', alone.script(self.directory, 1e6))

    def step(self):
        tool = self.chance.choice(self.day.commands)
        with self.replacing:
            self.check_agents()
            agent = self.agents[f'elect with {tool.name}']
            self.chance.choice([agent.kill, agent.terminate])()
            agent.wait()
            self.enter(tool)
        return alone.tokens(self.directory)

    def audit(self):
        alone.tokens(self.directory)
