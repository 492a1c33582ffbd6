# SPDX-License-Identifier: Apache-2.0
"""Starts, stops, kills and queries clusters of real daemons, on loopback or in network namespaces. Every wait has a
deadline, and reports the state of all nodes if it passes."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import signal
import threading
import time

from harness.client import Client
from harness.connection import Connection, Lost, NotSent
from harness.loopback import OneAddress
from harness.node import FAULTS, LISTENING, Daemon, binary
from harness.pace import leisure, patience
from harness.processes import is_suspended
from harness.wait import wait_until

ROOT_TOKEN = 'the-root-token-of-all-three-nodes'
SMALL = {'CURLEW_CHECKPOINT_JOURNAL_BYTES': '16MiB'}  # small, because several clusters share the disk
DEADLINE_S = 30  # for an idle machine, like all times that callers pass
# setpriv kills a process when the thread that started it ends. This thread lives as long as the test process.
starter = concurrent.futures.ThreadPoolExecutor(max_workers=1, thread_name_prefix='starter')


class Node(Daemon):
    """A daemon that is a member of a cluster. Its `options`, `environ` and `prefix` add to those of the cluster."""

    def __init__(self, cluster, number, listen=None):
        network = cluster.network
        (port, peer_port), address = network.ports(number), network.client_address(number)
        super().__init__(cluster.place(number), listen=listen or f'{address}:{port}', host='127.0.0.1' if listen else address,
                         log_file=cluster.directory / f'node{number}.log')
        self.cluster, self.number, self.space = cluster, number, network.spaces[number]
        self.address, self.port, self.program = self.host, None if listen else port, self.program or binary()
        self.peer = f'{network.peer_address(number)}:{peer_port}'
        self.place = None      # a wrong peer address to announce; None for the real one
        self.boots = 0         # number of starts
        self.paused = False
        self.expected_faults = None  # pattern of log lines that a test provokes
        self.on_death = lambda node: None
        self.strange = []      # unexpected exits
        self._asked_to_end = True

    def __str__(self):
        return f'node {self.number}'

    def command(self):
        return [*self.space.prefix(), *self.cluster.prefix, *super().command()]

    def arguments(self):
        return [*self._name(), *self.cluster.peer_options(), *map(str, self.options)]

    def _name(self):
        """Returns the options that identify the node: --id for an initial member, --peer-address for a joining node."""
        if self.number in self.cluster.initial:
            return ['--id', str(self.number)]
        return ['--peer-address', self.place or self.peer]

    def spawn(self):
        """Starts the process without waiting for it."""
        if self.alive():
            raise RuntimeError(f'{self} is already running')
        self._note_end()
        self._asked_to_end = False
        self.boots += 1
        return starter.submit(super().spawn).result() if 'setpriv' in self.cluster.prefix else super().spawn()

    def _launch(self, command, environ, **more):
        return super()._launch(command, {**self.cluster.environ, **environ}, pass_fds=[self.space.descriptor], **more)

    def serves(self):
        """Returns whether the process runs and is not paused."""
        return self.alive() and not self.paused

    def send(self, signal_number):
        self._note_end()
        self._asked_to_end = True
        super().send(signal_number)

    def kill(self):
        status, self.paused = super().kill(), False
        self.on_death(self)
        return status

    def terminate(self):
        status = super().terminate()
        if status != 0 and (self.log() or status != -signal.SIGTERM):  # before its first log line it may have no signal handler
            self.strange.append(f'{self}: after SIGTERM it ended with {status}')
        self.on_death(self)
        return status

    def _note_end(self):
        if self.process is not None and not self._asked_to_end and not self.alive():
            self.strange.append(f'{self}: ended by itself with {self.process.returncode}')
            self._asked_to_end = True

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        self.paused = True

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
        self.paused = False

    def connection(self, timeout_s=5):
        return Connection(self.cluster.network.switch, self.host, self.port, patience(timeout_s))

    def ask(self, method, target, body=None, headers=None, timeout_s=15):
        """Sends one request on a new connection. Returns None if there is no reply. The default timeout exceeds the
        ten seconds for which a request that needs a leader waits for one."""
        connection = self.connection(timeout_s)
        try:
            return connection.request(method, target, body, headers or {})
        except (NotSent, Lost):
            return None
        finally:
            connection.close()

    def status(self):
        """Returns the JSON of /v1/cluster, or None if the request fails."""
        reply = self.ask('GET', '/v1/cluster', timeout_s=2)
        return reply.json if reply is not None and reply.status == 200 else None

    def switch_format(self, number=20, without=()):
        """Switches the cluster to format `number`. Returns when this node has switched."""
        def switched():
            reply = self.ask('PUT', '/v1/cluster/format', json.dumps({'format': number, 'without': list(without)}).encode())
            return reply is not None and reply.status == 200
        self.cluster.wait(switched, f'{self} switches to format {number}')

    def describe(self):
        if not self.alive():
            ended = 'never started' if self.process is None else f'ended with {self.process.returncode}'
            return f'{self}: not running ({ended})'
        if self.paused or self.port is None:
            return f'{self}: {"stopped" if self.paused else "not listening"}'
        ready = self.ask('GET', '/readyz?verbose', timeout_s=2)
        return f'{self}: {self.status()} {ready.body if ready else "no answer"}'

    def faults(self):
        """Returns the node's unexpected exits, and the unexpected faults in its log."""
        self._note_end()
        found = list(self.strange)
        for line in self.log_file.read_text(errors='replace').splitlines() if self.log_file.exists() else ():
            expected = self.expected_faults is not None and re.search(self.expected_faults, line)
            if FAULTS.search(line) and not expected:
                found.append(f'{self}: {line}')
        return found


class Cluster:
    """Several nodes and the network between them. `close` removes the processes and the network. A `with` block
    starts the nodes, and checks at its end that they stop cleanly."""

    node_class = Node

    def __init__(self, size, directory, options=(), place=None, initial=None, network=None, listen=None):
        """`place` maps a node's number to its data directory. The first `initial` nodes are the initial members;
        the others can join. With `listen`, such as 127.0.0.1:0, clients reach all nodes at 127.0.0.1."""
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.options, self.environ, self.prefix = [*map(str, options)], {}, []
        self.has_peers = size > 1  # whether the nodes get --peers
        self.token = None   # the token that client() sends by default
        self.network = network or OneAddress(size)
        self.initial = self.network.nodes()[:initial]
        self.place = place or (lambda number: self.directory / f'node{number}')
        self.nodes = {number: self.node_class(self, number, listen) for number in self.network.nodes()}
        self.events = []    # (monotonic ns, what happened)
        self.at_close = []  # callbacks that `close` runs first
        self.strange = []   # faults of retired nodes

    @classmethod
    def for_faults(cls, network, directory, options=(), **more):
        """Returns an open cluster whose nodes end with the test process. The default heartbeat is longer on a slow
        machine, so that nodes do not consider each other dead."""
        heartbeat = [] if '--heartbeat' in options else ['--heartbeat', f'{leisure(100):.0f}ms']
        cluster = cls(network.size, directory, ['--access', 'open', *heartbeat, *options], network=network, **more)
        cluster.environ, cluster.prefix = SMALL, ['setpriv', '--pdeathsig', 'KILL']
        return cluster

    @classmethod
    def closed(cls, directory, *options, listen='127.0.0.1:0', **more):
        """Returns three nodes that require tokens. The file root-token in `directory` holds ROOT_TOKEN."""
        file = directory / 'root-token'
        cluster = cls(3, directory, ['--access', 'closed', '--root-token-file', file, '--map-size', '1GiB', *options], listen=listen, **more)
        file.touch(0o600)
        file.write_text(ROOT_TOKEN)
        cluster.token = ROOT_TOKEN
        return cluster

    def __enter__(self):
        with contextlib.ExitStack() as failure:
            failure.callback(self.close)
            self.start()
            failure.pop_all()
        return self

    def __exit__(self, *_):
        self.stop()

    def note(self, text):
        self.events.append((time.monotonic_ns(), text))

    def __getitem__(self, number):
        return self.nodes[number]

    def __iter__(self):
        return iter(self.nodes.values())

    def __len__(self):
        return len(self.nodes)

    @property
    def majority(self):
        return len(self.initial) // 2 + 1

    def peers(self):
        """Returns the value of --peers."""
        return ','.join(f'{number}={self.network.peer_address(number)}:{self.network.ports(number)[1]}' for number in self.initial)

    def peer_options(self):
        return ['--peers', self.peers(), *self.options] if self.has_peers else self.options

    def client(self, number, **more):
        """Returns a client of this node that checks replies against the contract. It works only on loopback."""
        return Client(self[number].port, host=self[number].host, **{'token': self.token, **more})

    def hosts(self, first):
        """Returns ZooKeeper's connect string for all nodes, beginning with node `first`."""
        return ','.join(node.listen for node in (self[first], *self.others(self[first])))

    # ---- Starting and stopping ----

    def spawn(self, number):
        return self[number].spawn()

    def start(self, *numbers):
        """Starts those of these nodes (by default all) that are not running, and waits until they are ready."""
        nodes = [self[number] for number in numbers or self.nodes]
        for node in nodes:
            if not node.alive():
                node.spawn()
        self.wait_ready(nodes)
        return self

    def stop(self, *numbers):
        """Stops these nodes (by default all). Fails unless each exits with status 0 and has logged no fault."""
        with contextlib.ExitStack() as stack:
            for number in reversed(numbers or self.nodes):
                stack.callback(self[number].stop)

    def close(self):
        for call in self.at_close:
            call()
        for node in self:
            if node.alive():
                node.send(signal.SIGKILL)
                node.process.wait()
        self.network.close()

    # ---- Waiting ----

    def wait(self, check, what, deadline_s=DEADLINE_S):
        """Like wait_until, but a failure shows the state of all nodes."""
        return wait_until(check, deadline_s, what, self.describe)

    def wait_ready(self, nodes=None, deadline_s=DEADLINE_S):
        """Waits until these nodes (by default all) report that they have a quorum and have caught up."""
        for node in self if nodes is None else nodes:
            if node.port is None:
                node.port = int(self.wait(lambda: self._still_runs(node) and LISTENING.search(node.log()), f'{node} listens', deadline_s)[2])
            self.wait(lambda: self._still_runs(node) and node.is_ready(), f'{node} is ready', deadline_s)

    def _still_runs(self, node):
        if not node.alive():
            raise AssertionError(f'{node} has exited\n{self.describe()}\n{tail(node.log_file)}')
        return True

    def leader(self, among=None, deadline_s=DEADLINE_S):
        """Waits until a majority of the nodes, including the leader itself, name the same leader, and returns it.
        With `among`, asks only these nodes and accepts only one of them. If they are fewer than a majority, all of
        them must agree."""
        asked = list(self if among is None else among)

        def agreed():
            said = {node.number: status['leader'] for node in asked
                    if node.serves() and (status := node.status()) is not None}
            for number in set(said.values()) - {None}:
                votes = sum(leader == number for leader in said.values())
                if votes >= min(self.majority, len(asked)) and said.get(number) == number:
                    return self.nodes[number]
            return None

        return self.wait(agreed, 'one leader', deadline_s)

    def others(self, *nodes):
        return [node for node in self if node not in nodes]

    def led_by(self, status):
        """Returns the leader that `status` names, or None. Matches by address, because a node that joined has a
        different number in the cluster."""
        peers = [member['peer'] for member in status['members'] if member['id'] == status['leader']]
        return next((node for node in self if node.peer in peers), None)

    def retire(self, *nodes):
        """Terminates nodes that have left the cluster, and forgets them except for their faults."""
        for node in nodes:
            node.terminate()
            self.strange += node.faults()
        self.nodes = {node.number: node for node in self.others(*nodes)}

    def heal(self):
        """Ends all packet loss, and resumes or restarts every node."""
        self.network.heal()
        for node in self:
            if node.paused:
                node.resume()
            elif not node.alive():
                node.spawn()

    @contextlib.contextmanager
    def alone(self, number):
        """Suspends all other nodes while the block runs."""
        others = self.others(self[number])
        try:
            for node in others:
                node.pause()
                wait_until(lambda: is_suspended(node.process.pid), what='the suspension')
            yield
        finally:
            for node in others:
                node.resume()
        self.wait_ready()

    @contextlib.contextmanager
    def killing(self, *victims):
        """Kills and restarts these nodes one after the other while the block runs. The first one is killed even if
        the block is short. A node is down for one second, and all run for two between the kills."""
        over = threading.Event()

        def kill():
            for victim in itertools.cycle(victims):
                self[victim].kill()
                over.wait(1)
                self[victim].start()
                if over.wait(patience(2)):
                    return

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            killer = pool.submit(kill)
            try:
                yield
            finally:
                over.set()
            killer.result()

    # ---- Inspection ----

    def describe(self):
        lines = [node.describe() for node in self]
        return '\n'.join([*lines, f'logs: {self.directory}/node*.log'])

    def check_logs(self):
        faults = self.strange + [line for node in self for line in node.faults()]
        assert not faults, '\n'.join(faults[:20] + [self.describe()])

    def same_state(self, zxid):
        """Returns the tree that all nodes have at `zxid`, or None if a node has moved past it. Fails if the nodes
        differ at that zxid."""
        wanted, first = None, None
        for node in self:
            tree = local_tree(node, zxid)
            if tree is None:
                return None
            wanted, first = (tree, node) if wanted is None else (wanted, first)
            differ = [(path, tree.get(path), wanted.get(path)) for path in {*tree, *wanted}
                      if tree.get(path) != wanted.get(path)]
            assert not differ, f'{node} and {first} differ at zxid {zxid}: {differ[:5]}'
        return wanted


def local_tree(node, zxid):
    """Returns a node's local state at `zxid` as {path: (data, stat)}, or None if the node has moved past it."""
    found, parents = {}, [('/', '')]
    connection = node.connection(timeout_s=20)
    try:
        while parents:
            parent, cursor = parents.pop()
            reply = connection.request('GET', f'/v1/znodes{parent}?view=children&detail=data'
                                       f'&consistency=local&min_zxid={zxid}{cursor}')
            assert reply.status == 200, f'{node}: {reply!r}'
            if reply.zxid != zxid:
                return None
            page = reply.json
            found.setdefault(parent, (None, page['stat']))
            for each in page['nodes']:
                found[each['path']] = (each['data'], each['stat'])
                if each['stat']['numChildren']:
                    parents.append((each['path'], ''))
            if 'next' in page:
                parents.append((parent, f'&cursor={page["next"]}'))
    finally:
        connection.close()
    return found


def journal_bytes(node):
    """Returns the bytes that the node has written to its journal since its start."""
    lines = node.ask('GET', '/metrics').body.decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith('curlew_journal_written_bytes_total '))


def received_bytes(node):
    """Returns the bytes that the node has received on its open connections with peers, without the headers of TCP."""
    sockets = node.space.run('ss', '--tcp', '--info', 'src', node.cluster.network.peer_address(node.number))
    return sum(map(int, re.findall(r'bytes_received:(\d+)', sockets)))


def tail(file, lines=30):
    text = file.read_text(errors='replace') if os.path.exists(file) else ''
    return '\n'.join(text.splitlines()[-lines:])
