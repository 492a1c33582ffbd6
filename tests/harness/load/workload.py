# SPDX-License-Identifier: Apache-2.0
"""Runs clients on a cluster, from creating the first znode to reading the final state, and checks their history."""
import threading
import time

from harness.checkers import history, linearizable, witness
from harness.checkers.history import OK, REFUSED, UNKNOWN, Found, Op
from harness.load.clients import CALM_HOLD_S, CALM_TIMEOUT_S, HOLD_S, PAIRS, QUEUE, REGISTERS, SETTLE_S, TIMEOUT_S, Client, Unexpected
from harness.pace import patience

FIRST, PROBES, FINAL = 0, 900, 1000  # numbers of the clients for the setup, the probes and the final reads
SHOWN = 8               # maximum number of problems in a failure message

MIX = {Client.get: 30, Client.put: 20, Client.compare_and_set: 15, Client.local_get: 10,
       Client.append: 8, Client.set_pair: 6, Client.get_pair: 6, Client.create: 3, Client.delete: 3}


class Workload:
    def __init__(self, cluster, seed, clients=6, mix=None, think_s=(0.005, 0.03), padding=0,
                 pairs=PAIRS, calm=False):
        """`calm`: use long timeouts, for tests in which no request may fail."""
        self.cluster = cluster
        mix = MIX if mix is None else mix
        self.actions = (list(mix), list(mix.values()))
        self.think_s, self.padding, self.pairs = think_s, padding, pairs
        self.through = list(cluster)  # nodes that the clients use
        self.tries = 3                # attempts for a write that is never applied
        self.others = ()              # prefixes of the paths that other clients write
        self.hold_s, self.timeout_s = (CALM_HOLD_S, CALM_TIMEOUT_S) if calm else (HOLD_S, TIMEOUT_S)
        self.stopping = threading.Event()
        self.ended = None
        self.answers = []             # (ns, node, outcome, is a write) of every operation, in order
        self.first = Client(FIRST, self, seed)
        self.first.keyed = 1
        self.clients = [Client(number, self, seed) for number in range(1, clients + 1)]
        self.final = Client(FINAL, self, seed)
        self.probes = []
        self.seed = seed
        self.first_zxid = self.last_zxid = None
        self.file = cluster.directory / 'history.jsonl'
        cluster.at_close.append(self.abandon)

    # ---- For the clients --------------

    def count(self, op):
        self.answers.append((time.monotonic_ns(), op.node, op.outcome, op.is_write))

    def is_late(self):
        return self.ended is not None and time.monotonic() > self.ended + SETTLE_S

    # ---- For the tests ------

    def probe(self, node):
        """Returns a client for the test to call directly. It uses only this node."""
        self.probes.append(Client(PROBES + len(self.probes), self, self.seed))
        self.probes[-1].through = [node]
        return self.probes[-1]

    def leave(self, *nodes):
        """Stops using these nodes, and waits until no client has a request in flight there."""
        self.through = [node for node in self.through if node not in nodes]
        before = {client: client.requests for client in self.clients}
        self.cluster.wait(lambda: all(client.requests >= before[client] + 2 for client in self.clients),
                          f'the clients leave {", ".join(map(str, nodes))}')

    def forgive(self, node):
        """Lets the clients use this node immediately, even if it has failed recently."""
        for client in self.clients:
            client.avoided.pop(node.number, None)
            client.silent.pop(node.number, None)

    def failures(self, since_ns=0):
        """Returns the requests since `since_ns` whose outcome was neither OK nor REFUSED."""
        return [answer for answer in list(self.answers)
                if answer[0] >= since_ns and answer[2] not in (OK, REFUSED)]

    # ---- The run ----

    def begin(self):
        """Creates the znodes that the clients need, then starts the clients."""
        self.first_zxid = self.through[0].ask('GET', '/v1/znodes').zxid
        for top in ('/r', '/p', '/q'):
            self.first.create(top)
        for key in REGISTERS:
            self.first.put(key)
        for pair in self.pairs:
            self.first.create_pair(pair)
        for op in self.first.ops:
            if op.outcome != OK:
                raise Unexpected(f'a write of the setup failed: {op}')
        for client in self.clients:
            client.start()
        return self

    def acknowledged(self, since_ns=0, nodes=None):
        """Returns how many writes these nodes (by default all) have acknowledged since `since_ns`."""
        numbers = None if nodes is None else {node.number for node in nodes}
        return sum(at >= since_ns and outcome == OK and is_write and
                   (numbers is None or node in numbers)
                   for at, node, outcome, is_write in list(self.answers))

    def wait_progress(self, nodes=None, writes=20, deadline_s=20):
        """Waits until these nodes (by default all) have together acknowledged `writes` more writes."""
        now = time.monotonic_ns()
        where = 'any node' if nodes is None else ', '.join(map(str, nodes))
        self.cluster.wait(lambda: self._alive() and self.acknowledged(now, nodes) >= writes,
                          f'{writes} more writes through {where}', deadline_s)

    def _alive(self):
        for client in self.clients:
            if client.failure is not None:
                raise client.failure
        return True

    def finish(self):
        """Heals the cluster, lets the clients finish, and checks all their replies against the final state of all
        nodes."""
        try:
            self.cluster.heal()
            self.cluster.wait_ready()
            self._stop()
            tree = self._look()
        finally:
            self.abandon()
            history.save(self.file, self.ops(), self.cluster.events)
            print(f'history: {self.file}, logs: {self.cluster.directory}/node*.log')
        self.cluster.check_logs()
        self._check(tree)

    def abandon(self):
        """Stops the clients without retrying their open requests."""
        self.stopping.set()
        self.ended = -SETTLE_S
        for client in self.clients:
            if client.ident is not None:
                client.join(patience(4 * self.timeout_s))

    def _stop(self):
        """Stops the clients. They retry open keyed writes for up to SETTLE_S."""
        self.ended = time.monotonic()
        self.stopping.set()
        for client in self.clients:
            client.join(SETTLE_S + patience(6 * self.timeout_s))
            if client.is_alive():
                raise AssertionError(f'{client.name} hangs\n{self.cluster.describe()}')
        self._alive()

    def _look(self):
        """Reads all registers and pairs through every node, then returns the tree that all nodes have. Retries until
        the state is stable, because writes with an unknown outcome may still take effect."""
        for node in self.cluster:
            for key in [*REGISTERS, *(path for pair in self.pairs for path in pair)]:
                self.final.get(key, node)
        for _ in range(10):
            reply = self.through[0].ask('GET', '/v1/znodes', timeout_s=TIMEOUT_S)
            if reply is not None and reply.status == 200:
                tree = self.cluster.same_state(reply.zxid)
                if tree is not None:
                    self.last_zxid = reply.zxid
                    return tree
        raise AssertionError(f'the state keeps changing\n{self.cluster.describe()}')

    # ---- The verdict ----

    def ops(self):
        return [op for client in (self.first, *self.clients, *self.probes, self.final)
                for op in client.ops]

    def _check(self, tree):
        ops = place_in_queue(self.ops(), tree)
        ops += final_reads(ops, {path: found for path, found in tree.items() if not path.startswith(self.others)}, self.last_zxid)
        first_zxid = None if self.others else self.first_zxid  # the number of changes by other clients is unknown
        problems = witness.check(ops, first_zxid, self.last_zxid) + check_queue(tree)
        problems += linearizable.check(ops)
        unknown = sum(op.outcome == UNKNOWN for op in ops)
        print(f'{len(ops)} operations, {self.acknowledged()} acknowledged writes, {unknown} unknown')
        assert not problems, '\n'.join([f'{len(problems)} problems, history: {self.file}',
                                        *problems[:SHOWN]])


def place_in_queue(ops, tree):
    """Looks up the paths of sequential znodes whose creation got no reply, by their values."""
    names = {data.partition('|')[0]: path for path, (data, _) in tree.items() if path.startswith(QUEUE)}
    for op in ops:
        if op.key == QUEUE:
            op.key = names.get(op.value, QUEUE)
    return ops


def final_reads(ops, tree, zxid):
    """Converts the final state to reads: one for every znode that exists or that a client has used."""
    now = time.monotonic_ns()
    reads = []
    for key in {op.key for op in ops if op.key != QUEUE} | {path for path in tree if in_use(path, tree)}:
        data, stat = tree.get(key, (None, None))
        found = None if stat is None else Found(data.partition('|')[0], stat['version'], stat['mzxid'],
                                                stat['czxid'])
        reads.append(Op(FINAL, 'get', key, now, local=True, returned=now, outcome=OK, zxid=zxid,
                        status=404 if stat is None else 200, found=found))
    return reads


def in_use(path, tree):
    """Returns whether the workload's clients may have written the path. Ephemerals belong to other clients."""
    return path != '/' and not path.startswith('/zookeeper') and tree[path][1]['ephemeralOwner'] is None


def check_queue(tree):
    """Checks that sequential znodes are numbered in the order of their creation."""
    made = sorted((stat['czxid'], path) for path, (_, stat) in tree.items() if path.startswith(QUEUE))
    names = [path for _, path in made]
    return [] if names == sorted(names) else [f'numbers are not in the order of creation: {names}']
