# SPDX-License-Identifier: Apache-2.0
"""All kinds of clients at the same time: readers and writers, watchers, and the holder of a lock. None of them may
notice a change of voters."""
import json
import random
import threading

from harness.connection import znode
from harness.load.watchers import Watcher, check_story, difference, finish, whole_story
from harness.load.workload import Workload
from harness.pace import leisure, patience

LOCK = '/lock'
SESSION_MS = 10000
RENEWAL_S = 0.3


class Holder(threading.Thread):
    """Holds a session and renews it through the nodes that the workload uses. It avoids a node that has just failed,
    because a node can hold a request for half of the session's timeout."""

    def __init__(self, workload, seed):
        super().__init__(daemon=True, name='holder')
        self.workload, self.chance = workload, random.Random(f'holder/{seed}')
        self.stopping = threading.Event()
        self.failures = []
        self.requests = 0  # that have ended
        node = workload.through[0]
        timeout_ms = max(round(leisure(SESSION_MS)), 2 * 1000 * workload.hold_s)  # on a busy machine, `hold_s` grows more than `leisure` does
        opened = node.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': timeout_ms})).json
        self.session = f'/v1/sessions/{opened["id"]}'
        self.headers = {'Curlew-Session': opened['credential'], 'Prefer': f'wait={workload.hold_s}'}
        self.lock = node.ask('POST', znode(LOCK, ephemeral=True), b'', self.headers).json['stat']

    def run(self):
        failed = None
        while not self.stopping.wait(RENEWAL_S):
            node = self.chance.choice([node for node in self.workload.through if node is not failed] or [failed])
            reply = node.ask('PUT', self.session, None, self.headers)
            self.requests += 1
            failed = None if reply is not None and reply.status == 200 else node
            if failed:
                self.failures.append((str(node), reply))

    def check(self, node):
        found = node.ask('GET', znode(LOCK, view='stat'))
        assert found is not None and found.status == 200 and found.json['stat']['czxid'] == self.lock['czxid'], \
            f'the lock was lost: {found}, {self.failures}'

    def finish(self, node):
        self.stopping.set()
        self.join(patience(20))
        self.check(node)


class Crowd:
    """Starts all the clients. They use `nodes`, and any nodes added to `workload.through` later."""

    def __init__(self, cluster, seed, nodes):
        self.cluster, self.workload = cluster, Workload(cluster, seed, clients=4, calm=True)
        self.workload.through = list(nodes)
        self.holder = Holder(self.workload, seed)
        self.workload.begin()
        self.holder.start()
        self.watchers = [Watcher(number, cluster, seed, self.workload.first_zxid, '/', lines=number == 1,
                                 recursive=True, data=True) for number in range(2)]
        for watcher in self.watchers:
            watcher.choices = lambda left: self.workload.through
            watcher.start()
        cluster.at_close.append(self._abandon)

    def leave(self, *nodes):
        """Stops using these nodes, and waits until no request or renewal is in flight there."""
        self.workload.leave(*nodes)
        before = self.holder.requests
        self.cluster.wait(lambda: self.holder.requests > before, 'the holder leaves')

    def _abandon(self):
        self.holder.stopping.set()
        for watcher in self.watchers:
            watcher.until = -1

    def finish(self):
        """Checks that no acknowledged write is lost, that the watchers saw every change once, and that the lock is
        still held."""
        try:
            self.workload.finish()
        except AssertionError:  # check the lock too: the workload reports its loss only as an unexplained change
            self.holder.check(self.workload.through[0])
            raise
        last, node = self.workload.last_zxid, self.workload.through[0]
        finish(self.watchers, self.cluster, last)
        story = whole_story(node, self.workload.first_zxid, last)
        check_story(story, self.workload.ops(), self.workload.first_zxid, last, self.workload.others)
        for watcher in self.watchers:
            assert difference(story, watcher.seen) is None, f'{watcher}: {difference(story, watcher.seen)}'
        self.holder.finish(node)

    def failures(self):
        """Returns the requests that were retried or failed."""
        again = [str(op) for op in self.workload.ops() if op.attempts > 1]
        return again + self.workload.failures() + self.holder.failures
