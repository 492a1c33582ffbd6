# SPDX-License-Identifier: Apache-2.0
"""Kinds of clients that a `Crowd` lacks: commands under a lock, a ZooKeeper client (kazoo), and requests that are
repeated at other nodes. All of them write below PLACE."""
import itertools
import json
import logging
import threading

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import BadVersionError

from harness.checkers import alone
from harness.connection import znode
from harness.loopback import CLIENT_PORT
from harness.pace import leisure, patience

PLACE = '/beside'
SHORT_S = 0.05  # how long a short command holds the contended lock
names = (f'{PLACE}/{number}' for number in itertools.count(1))  # unique paths for locks and znodes
AGAIN = {'max_tries': -1, 'delay': 0.05, 'max_delay': 0.5}  # kazoo's retry policy after a lost connection
logging.getLogger('kazoo').setLevel(logging.CRITICAL)


# ---- Locks ----

class LongCommand:
    """A command that runs under a lock until its input ends."""

    def __init__(self, cluster, curlew):
        self.lock = next(names)
        self.process = curlew.start('lock', '-t', f'{leisure(10):.0f}s', self.lock, '--', 'sh', '-c', 'echo "$CURLEW_FENCE"; exec cat')
        cluster.at_close.append(self.process.terminate)
        self.token = int(self.process.stdout.readline())

    def check(self, node):
        """Asserts that the command still runs, and that `node` lists it as the lock's holder."""
        if self.process.poll() is not None:
            self.finish()
        reply = node.ask('GET', f'/v1/locks{self.lock}')
        assert reply.status == 200 and [place['token'] for place in reply.json['held']] == [self.token], f'{node}: {reply}'

    def finish(self):
        """Ends the command by closing its input. Fails if `curlew lock` has killed it before."""
        _, errors = self.process.communicate(timeout=patience(20))
        assert self.process.returncode == 0, f'{self.process.args}\nended with {self.process.returncode}: {errors.decode()}'


class ShortCommands(threading.Thread):
    """Runs one command after another under a lock that other clients also want."""

    def __init__(self, cluster, curlew, directory):
        super().__init__(daemon=True)
        self.curlew, self.directory = curlew, directory
        self.over, self.process, self.failure = False, None, None
        cluster.at_close.append(self.close)
        self.start()

    def run(self):
        while not self.over and self.failure is None:
            self.process = self.curlew.start('lock', f'{PLACE}/short', '--', 'sh', '-c', alone.script(self.directory, SHORT_S))
            _, errors = self.process.communicate()
            if self.process.returncode != 0:
                self.failure = f'{self.process.args}\nended with {self.process.returncode}: {errors.decode()}'

    def finish(self):
        self.over = True
        self.join(patience(30))
        assert self.failure is None, self.failure
        assert not self.is_alive(), 'a command waits for its lock'

    def close(self):
        self.over = True
        while self.is_alive():
            if self.process is not None:
                self.process.terminate()
            self.join(0.1)


# ---- ZooKeeper ----

class Kazoo(threading.Thread):
    """A ZooKeeper client that increments a counter znode, owns an ephemeral znode, and watches a third znode."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.over, self.failure = threading.Event(), None
        self.states, self.heard = [], []
        self.counter, self.ephemeral, self.bell = (next(names) for _ in range(3))
        hosts = ','.join(f'{node.address}:{CLIENT_PORT}' for node in cluster)
        self.client = KazooClient(hosts, timeout=leisure(10), connection_retry=AGAIN, command_retry=AGAIN)
        self.client.add_listener(self.states.append)
        cluster.at_close.append(self.close)
        self.client.start(timeout=patience(10))
        self.session = self.client.client_id
        for path in (self.counter, self.ephemeral, self.bell):
            self.client.create(path, b'0', ephemeral=path == self.ephemeral, makepath=True)
        self.made = self.client.exists(self.ephemeral).czxid
        self.client.DataWatch(self.bell, lambda data, stat: self.heard.append(stat.version))
        self.start()

    def run(self):
        try:
            for number in itertools.count(1):
                if self.over.wait(0.01):
                    return
                self.count(number)
        except Exception as error:  # noqa: B902 finish() raises it
            self.failure = error

    def count(self, number):
        """Writes `number` to the counter. The znode's version then shows whether a write was lost or applied twice."""
        try:
            self.client.retry(self.client.set, self.counter, str(number).encode(), version=number - 1)
        except BadVersionError:
            pass  # an earlier attempt succeeded, but its answer was lost
        data, stat = self.client.retry(self.client.get, self.counter)
        assert (int(data), stat.version) == (number, number), f'write {number} of kazoo was lost or doubled: {data} {stat}'

    def check(self, node):
        """Asserts that the watch reports a change made through `node`, and that the ephemeral znode still exists."""
        version = node.ask('PUT', znode(self.bell), b'ring').json['stat']['version']
        self.cluster.wait(lambda: self.heard[-1] == version, f'the watch of kazoo reports version {version}')
        found = node.ask('GET', znode(self.ephemeral))
        assert found.status == 200 and found.json['stat']['czxid'] == self.made, f'the ephemeral znode of kazoo has ended: {found}'

    def finish(self):
        self.over.set()
        self.join(patience(30))
        if self.failure is not None:
            raise self.failure
        assert KazooState.LOST not in self.states and self.client.client_id == self.session, f'kazoo has lost its session: {self.states}'

    def close(self):
        self.over.set()
        self.client.stop()
        self.client.close()


# ---- Repeated requests ----

REPEATED = f'{PLACE}/repeated'
REQUESTS = (
    ('PATCH', znode(f'{REPEATED}/number', add=1, parents=True), None),
    ('PUT', znode(f'{REPEATED}/number', version=-1), b'5'),
    ('PUT', znode(f'{REPEATED}/number', version=1 << 30), b'6'),  # this request and the next one are refused
    ('DELETE', znode(f'{REPEATED}/none', recursive=True), None),
    ('POST', znode(f'{REPEATED}/n-', sequential=True), b'x'),
    ('POST', '/v1/multi', json.dumps({'ops': [
        {'op': 'set', 'path': f'{REPEATED}/number', 'data': '7'},
        {'op': 'create', 'path': f'{REPEATED}/m-', 'data': 'x', 'sequential': True}]}).encode()),
)


class Done:
    """A completed request with its own Idempotency-Key, and the reply of the node that received it first."""
    keys = itertools.count(1)

    def __init__(self, cluster, node, request):
        self.cluster, self.request = cluster, request
        self.key = {'Idempotency-Key': f'repeated-{next(self.keys)}'}
        self.first = f'{node} ({node.program})'
        self.reply = self.ask(node)

    def ask(self, node):
        """Sends the request to `node`, and returns the reply. Retries after a 5xx status or no reply."""
        def decision():
            reply = node.ask(*self.request, self.key)
            return reply if reply is not None and reply.status < 500 else None
        return self.cluster.wait(decision, f'{node} answers {self.request}')

    def repeat(self, node):
        """Repeats the request at `node`, and asserts that the node replays the original result."""
        reply = self.ask(node)
        assert reply.headers.get('Idempotency-Replayed') == 'true' and result(reply) == result(self.reply), \
            f'{self.request}\nwas done by {self.first}: {self.reply}\nand repeated at {node} ({node.program}): {reply}'


def result(reply):
    """Returns the parts of a replayed reply that must be the same in every release."""
    return reply.status, reply.zxid, reply.headers['Location'], reply.json.get('number')


class Repeater:
    """Repeats completed requests, also at nodes other than the one that first received them."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.done = [Done(cluster, node, request) for node in cluster for request in REQUESTS]

    def check(self, node):
        """Asserts that `node` replays all earlier requests, and that the other nodes replay new requests sent to
        `node`."""
        for done in self.done:
            done.repeat(node)
        fresh = [Done(self.cluster, node, request) for request in REQUESTS]
        for done, other in itertools.product(fresh, self.cluster.others(node)):
            done.repeat(other)
        self.done += fresh
