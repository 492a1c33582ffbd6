# SPDX-License-Identifier: Apache-2.0
"""Starts, stops, kills and queries real daemons, each in its own network namespace. Every wait has a deadline, and
reports the state of all nodes if it passes."""
import concurrent.futures
import json
import os
import pathlib
import re
import signal
import subprocess
import time

from harness.connection import Connection, Lost, NotSent
from harness.netns import Network
from harness.node import FAULTS, binary, environment
from harness.pace import leisure, patience
from harness.wait import wait_until

CLIENT_PORT, PEER_PORT = 2181, 2190
SMALL = {'CURLEW_CHECKPOINT_JOURNAL_BYTES': '16MiB'}  # small, because several clusters share the disk
DEADLINE_S = 30  # for an idle machine, like all times that callers pass
# setpriv kills a process when the thread that started it ends. This thread lives as long as the test process.
starter = concurrent.futures.ThreadPoolExecutor(max_workers=1, thread_name_prefix='starter')


def knows_peers():
    """Returns whether the daemon under test supports --peers."""
    done = subprocess.run([binary(), '--help'], capture_output=True, text=True, env=environment())
    return '--peers' in done.stdout


def heartbeat(options):
    """Returns a --heartbeat option, unless `options` has one. It is longer on a slow machine, so that nodes do not
    consider each other dead."""
    return [] if '--heartbeat' in options else ['--heartbeat', f'{leisure(100):.0f}ms']


class Node:
    """One member: its data directory, its log and, while it runs, its process."""

    def __init__(self, cluster, number, directory):
        self.cluster, self.number, self.directory = cluster, number, pathlib.Path(directory)
        self.space = cluster.network.spaces[number]
        self.address = cluster.network.client_address(number)
        self.log = cluster.directory / f'node{number}.log'
        self.place = None      # a wrong peer address to announce; None for the real one
        self.program = binary()
        self.environ = {}
        self.options = []      # options for this node only
        self.prefix = []       # command that wraps the daemon
        self.process = None
        self.boots = 0         # number of starts
        self.paused = False
        self.expected_faults = None  # pattern of log lines that a test provokes
        self.on_death = lambda node: None
        self.strange = []      # unexpected exits
        self._asked_to_end = True

    def __str__(self):
        return f'node {self.number}'

    def command(self):
        return [*self.space.prefix(), 'setpriv', '--pdeathsig', 'KILL', *self.prefix, str(self.program),
                *self._name(), '--listen', f'{self.address}:{CLIENT_PORT}',
                '--access', 'open', '--data-dir', str(self.directory), *self.cluster.peer_options(), *self.options]

    def _name(self):
        """Returns the options that identify the node: --id for an initial member, --peer-address for a joining node."""
        if self.number in self.cluster.initial:
            return ['--id', str(self.number)]
        return ['--peer-address', self.place or self.peer]

    @property
    def peer(self):
        return f'{self.cluster.network.peer_address(self.number)}:{PEER_PORT}'

    def spawn(self):
        """Starts the process without waiting for it."""
        if self.alive():
            raise RuntimeError(f'{self} is already running')
        self._note_end()
        self._asked_to_end = False
        self.boots += 1
        self.process = starter.submit(self._popen).result()

    def _popen(self):
        with open(self.log, 'ab') as log:
            log.write(f'---- start {self.boots} ----\n'.encode())
            log.flush()
            return subprocess.Popen(self.command(), env=environment(**{**SMALL, **self.environ}), stdout=log,
                                    stderr=log, stdin=subprocess.DEVNULL,
                                    pass_fds=[self.space.descriptor])

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def serves(self):
        """Returns whether the process runs and is not paused."""
        return self.alive() and not self.paused

    def send(self, signal_number):
        """Sends a signal that is expected to end the process. Does not wait."""
        self._note_end()
        self._asked_to_end = True
        self.process.send_signal(signal_number)

    def kill(self):
        """Sends SIGKILL and waits until the process has exited."""
        self.send(signal.SIGKILL)
        self.paused = False
        self.process.wait(patience(DEADLINE_S))
        self.on_death(self)

    def terminate(self):
        """Sends SIGTERM and waits until the process has exited."""
        self.send(signal.SIGTERM)
        status = self.process.wait(patience(DEADLINE_S))
        had_begun = not tail(self.log, 1).startswith('---- start')  # before its first log line it may have no signal handler
        if status != 0 and (had_begun or status != -signal.SIGTERM):
            self.strange.append(f'{self}: after SIGTERM it ended with {status}')
        self.on_death(self)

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
        return Connection(self.cluster.network.switch, self.address, CLIENT_PORT, patience(timeout_s))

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

    def switch_format(self, number=19, without=()):
        """Switches the cluster to format `number`. Returns when this node has switched."""
        def switched():
            reply = self.ask('PUT', '/v1/cluster/format', json.dumps({'format': number, 'without': list(without)}).encode())
            return reply is not None and reply.status == 200
        self.cluster.wait(switched, f'{self} switches to format {number}')

    def is_ready(self):
        reply = self.ask('GET', '/readyz', timeout_s=2)
        return reply is not None and reply.status == 200

    def describe(self):
        if not self.alive():
            ended = 'never started' if self.process is None else f'ended with {self.process.returncode}'
            return f'{self}: not running ({ended})'
        if self.paused:
            return f'{self}: stopped'
        ready = self.ask('GET', '/readyz?verbose', timeout_s=2)
        return f'{self}: {self.status()} {ready.body if ready else "no answer"}'

    def faults(self):
        """Returns the node's unexpected exits, and the unexpected faults in its log."""
        self._note_end()
        found = list(self.strange)
        for line in self.log.read_text(errors='replace').splitlines() if self.log.exists() else ():
            expected = self.expected_faults is not None and re.search(self.expected_faults, line)
            if FAULTS.search(line) and not expected:
                found.append(f'{self}: {line}')
        return found


class Cluster:
    """Several nodes and the network between them. `close` removes the processes and the network."""

    def __init__(self, size, directory, options=(), place=None, initial=None, network=None):
        """`place` maps a node's number to its data directory. The first `initial` nodes are the initial members;
        the others can join. `network` replaces the default network of namespaces."""
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.options = [*heartbeat(options), *map(str, options)]
        self.network = network or Network(size)
        self.initial = self.network.nodes()[:initial]
        place = place or (lambda number: self.directory / f'node{number}')
        self.nodes = {number: Node(self, number, place(number)) for number in self.network.nodes()}
        self.events = []    # (monotonic ns, what happened)
        self.at_close = []  # callbacks that `close` runs first
        self.strange = []   # faults of retired nodes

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

    def peer_options(self):
        if len(self) == 1:
            return self.options
        peers = ','.join(f'{node}={self.network.peer_address(node)}:{PEER_PORT}' for node in self.initial)
        return ['--peers', peers, *self.options]

    def start(self):
        """Starts every node that is not running, and waits until all are ready."""
        for node in self:
            if not node.alive():
                node.spawn()
        self.wait_ready()
        return self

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
            self.wait(lambda: self._still_runs(node) and node.is_ready(), f'{node} is ready', deadline_s)

    def _still_runs(self, node):
        if not node.alive():
            raise AssertionError(f'{node} has exited\n{self.describe()}\n{tail(node.log)}')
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
