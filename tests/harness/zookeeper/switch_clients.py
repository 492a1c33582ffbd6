# SPDX-License-Identifier: Apache-2.0
"""Clients in Python (kazoo), Java and C that keep working during a switch, and record what they see."""
import collections
import contextlib
import pathlib
import re
import subprocess
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss
from kazoo.protocol.states import KazooState, ZnodeStat

from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper import ensemble

C_PROGRAM = pathlib.Path('/usr/lib/zookeeper/bin/cli_mt')
C_WRITE = re.compile(r'name = (/writes/\S+)\n.*?czxid=(\w+)\n.*?mzxid=(\w+)\n\tversion=(\w+)\taversion=(\w+)\n\tephemeralOwner = (\w+)\n', re.S)
C_FIELDS = ('czxid', 'mzxid', 'version', 'aversion', 'ephemeralOwner')
TIMEOUT_S = 30  # session timeout, as in the Java and C programs
PAUSE_S = 0.01
EAGER = {'max_tries': -1, 'delay': 0.05, 'max_delay': 0.5}

Write = collections.namedtuple('Write', 'path data stat')  # `stat` has the fields that the client saw


class Record:
    """What one client has seen."""

    def __init__(self):
        self.sessions = []  # the unsigned session id at each connect
        self.done = []  # the time of each acknowledged write or lock release
        self.writes = []
        self.events = []  # (path of a watch that fired, value of /secret that the client then read)
        self.failures = []
        self.watching = False
        self.connected_at = 0

    def connected(self, session):
        self.sessions.append(session)
        self.connected_at = time.monotonic()


class Clients(contextlib.ExitStack):
    """Starts clients, each with a name that is the key of its record. All stop at the end of the `with` block."""

    def __init__(self):
        super().__init__()
        self.records = collections.defaultdict(Record)
        self.over = threading.Event()
        self.threads = []
        self.jvm = None

    def __exit__(self, *error):
        self.over.set()
        super().__exit__(*error)
        for thread in self.threads:
            thread.join(patience(10))

    def thread(self, name, work):
        record = self.records[name]

        def run():
            try:
                work()
            except Exception as failure:
                if not self.over.is_set():
                    record.failures.append(repr(failure))

        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()
        return self.threads[-1]

    def repeat(self, name, step):
        def work():
            while not self.over.wait(PAUSE_S):
                step()

        self.thread(name, work)

    def program(self, *command):
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, bufsize=1)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def failures(self):
        return {name: record.failures for name, record in self.records.items() if record.failures}

    def wait(self, condition, what, deadline_s=30):
        """Waits for a condition. Fails early if a client fails."""
        wait_until(lambda: self.failures() or condition(), deadline_s, what)
        assert not self.failures(), self.failures()

    def wait_for_work(self, names, count, deadline_s=30):
        """Waits until each of these clients has completed `count` more operations."""
        for name, before in [(name, len(self.records[name].done)) for name in names]:
            self.wait(lambda: len(self.records[name].done) >= before + count, f'the work of {name}', deadline_s)

    # ---- kazoo -------------------------------------------------------------------------------------

    def kazoo(self, name, hosts, retry=EAGER, password='secret'):
        """Returns a connected client. `retry=None` selects kazoo's default back-off."""
        record = self.records[name]
        client = KazooClient(hosts, timeout=TIMEOUT_S, connection_retry=retry, command_retry=retry, auth_data=[('digest', f'ann:{password}')])

        def note(state):
            if state == KazooState.CONNECTED:
                record.connected(client.client_id[0] % 2**64)
            elif state == KazooState.LOST and not self.over.is_set():
                record.failures.append(state)

        client.add_listener(note)
        self.callback(client.close)
        self.callback(client.stop)
        client.start(patience(20))
        return client

    def kazoo_writer(self, name, hosts, retry=EAGER):
        client, record = self.kazoo(name, hosts, retry), self.records[name]

        def write():
            with contextlib.suppress(ConnectionLoss):
                data = f'{name} {len(record.writes)}'.encode()
                path, stat = client.create(f'/writes/{name}-', data, sequence=True, include_data=True)
                record.done.append(time.monotonic())
                try:
                    record.writes.append(Write(path, data, client.set(path, data)._asdict()))
                except ConnectionLoss:  # the change may or may not have been applied
                    record.writes.append(Write(path, data, {'czxid': stat.czxid, 'ctime': stat.ctime}))

        self.repeat(name, write)

    def kazoo_locker(self, name, hosts, turns):
        lock = self.kazoo(name, hosts).Lock('/contended')

        def take_turn():
            with lock, open(turns, 'a', buffering=1) as file:
                file.write(f'in {lock.node}\n')
                time.sleep(PAUSE_S)
                file.write(f'out {lock.node}\n')
            self.records[name].done.append(time.monotonic())

        self.repeat(name, take_turn)

    def kazoo_watcher(self, name, hosts, *paths):
        """Uses the DataWatch recipe, because kazoo forgets plain watches when it loses the connection."""
        client, record = self.kazoo(name, hosts), self.records[name]

        def watch(path):
            def note(_, stat):
                if stat.version > 0:
                    record.events.append((path, client.retry(client.get, '/secret')[0].decode()))

            client.DataWatch(path, note)

        for path in paths:
            watch(path)
        record.watching = True

    # ---- Java --------------------------------------------------------------------------------------

    def java(self, name, hosts, *job):
        """SwitchClient.java describes the jobs."""
        if self.jvm is None:
            self.jvm = self.program('java', *ensemble.QUICK, '-cp', ensemble.class_path(), pathlib.Path(__file__).with_name('SwitchClient.java'))
            self.thread(name, self._read_java)
        self.records.setdefault(name, Record())
        print(name, hosts, *job, file=self.jvm.stdin)

    def _read_java(self):
        other_lines = []
        for line in self.jvm.stdout:
            if line.partition(' ')[0] not in self.records:
                other_lines.append(line)
                continue
            name, kind, *rest = line.split()
            record = self.records[name]
            if kind == 'session':
                record.connected(int(rest[0], 16))
            elif kind == 'wrote':
                record.writes.append(Write(rest[0], b'java', dict(zip(ZnodeStat._fields, map(int, rest[1].split(','))))))
                record.done.append(time.monotonic())
            elif kind == 'locked':
                record.done.append(time.monotonic())
            elif kind == 'event':
                record.events.append(tuple(rest))
            elif kind == 'watching':
                record.watching = True
            else:
                record.failures.append(line)
        raise EOFError(f'the Java program has ended: {other_lines}')

    # ---- C -----------------------------------------------------------------------------------------

    def c(self, name, hosts, *watched):
        """Starts a client that watches these znodes once, or that writes if none is given."""
        native = Native(self.program(C_PROGRAM, '-h', hosts), self.records[name])
        self.thread(name, lambda: native.watch(watched) if watched else native.write())


class Native:
    """Drives the C client's program. It prints from two threads, so each request waits for the complete previous
    reply."""

    def __init__(self, process, record):
        self.process, self.record = process, record
        self.fired = collections.deque()

    def read(self):
        line = self.process.stdout.readline()
        if not line or 'EXPIRED' in line:
            raise EOFError(f'the C program has ended: {line}')
        if 'CONNECTED_STATE' in line and 'SESSION_EVENT' in line and self.record.sessions:
            self.record.connected(self.record.sessions[-1])  # the program prints an id only when it changes
        elif found := re.search(r'new session id: 0x(\w+)', line):
            self.record.connected(int(found[1], 16))
        elif found := re.search(r'CHANGED_EVENT.* for path (\S+)', line):
            self.fired.append(found[1])
        return line

    def ask(self, command, last='ephemeralOwner'):
        """Sends a command, and returns the reply up to the line that contains `last`. Returns None if the connection
        was lost."""
        print(command, file=self.process.stdin)
        reply = ''
        while last not in reply:
            reply += self.read()
            if found := re.search(r'rc = (-\d+)|Error (-\d+) for', reply):
                assert '-4' in found.groups(), reply
                return None
        return reply

    def begin(self):
        while not self.record.sessions:
            self.read()
        print('addauth digest ann:secret', file=self.process.stdin)

    def write(self):
        self.begin()
        while True:
            if reply := self.ask('create2 +s /writes/c-'):
                path, *fields = C_WRITE.search(reply).groups()
                self.record.writes.append(Write(path, b'new', {key: int(value, 16) for key, value in zip(C_FIELDS, fields)}))
                self.record.done.append(time.monotonic())
            time.sleep(PAUSE_S)

    def watch(self, paths):
        self.begin()
        for path in paths:
            assert self.ask(f'get {path}')
        assert self.ask('create2 +e /alive/c-watcher-1')
        self.record.watching = True
        while True:
            while not self.fired:
                self.read()
            secret = re.search(r'value_len = \d+\n(\w+)', self.ask('get /secret'))[1]
            assert self.ask(f'create2 +e /alive/c-watcher-{len(self.record.events) + 2}')
            self.record.events.append((self.fired.popleft(), secret))
