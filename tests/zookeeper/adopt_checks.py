# SPDX-License-Identifier: Apache-2.0
"""Helpers for the tests of how `curlewd adopt` reads files: they run the command and compare trees."""
import contextlib
import json
import random
import re
import shutil
import struct
import subprocess
from typing import NamedTuple

from harness.client import Client, expect
from harness.node import FAULTS, Daemon, binary, environment
from harness.pace import patience
from harness.zookeeper import raw, zk_files

GET_ACL, CHILDREN_WITH_STAT = 6, 12
STAT = struct.Struct('>qqqqiiiQiiq')
LONG_TIMEOUT_MS = 3600_000  # for sessions that must outlast a test
SUMMARY = re.compile(r'at zxid (0x[0-9a-f]+): (\d+) znodes? and (\d+) sessions?')


class Done(NamedTuple):
    status: int
    text: str

    @property
    def summary(self):
        """The zxid, znodes and sessions that a successful run reports."""
        found = SUMMARY.search(self.text)
        assert self.status == 0 and found, self
        return tuple(int(number, 0) for number in found.groups())


def curlewd(*arguments, data=None):
    """Runs curlewd. Empty containers are kept for a day, so that none is deleted during a comparison."""
    done = subprocess.run([binary(), *map(str, arguments)], input=data, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          env=environment(CURLEW_CONTAINER_RETENTION='24h'), timeout=patience(60), check=False)
    text = done.stdout.decode(errors='replace')
    assert done.returncode >= 0 and not FAULTS.search(text), text
    return Done(done.returncode, text)


def adopt(*arguments):
    return curlewd('adopt', *arguments)


def contents(directory):
    """Returns every path below the directory, with each file's size and modification time. Ignores changes to
    `lock`, which only holds a process id."""
    return {path: path.is_file() and path.name != 'lock' and (path.stat().st_size, path.stat().st_mtime_ns) for path in directory.rglob('*')}


@contextlib.contextmanager
def running(directory):
    node = Daemon(directory).start()
    try:
        yield node
    finally:
        node.stop()


def assert_refuses(status, sentence, directory, *arguments):
    """Expects `adopt` to refuse with this status and message, and to change no file in the parent of --data-dir."""
    before = contents(directory.parent)
    done = adopt(*arguments, '--data-dir', directory)
    assert done.status == status and re.search(sentence, done.text), done
    assert contents(directory.parent) == before
    return done


class Shown(NamedTuple):
    """A znode as ZooKeeper's protocol shows it."""
    data: bytes
    acl: tuple
    czxid: int
    mzxid: int
    ctime: int
    mtime: int
    version: int
    cversion: int
    aversion: int
    owner: int
    length: int
    children: int
    pzxid: int


class Fields:
    """Parses the body of a reply."""

    def __init__(self, reply):
        assert reply.error == 0, reply
        self.rest = memoryview(reply.body)

    def take(self, length):
        taken, self.rest = self.rest[:length], self.rest[length:]
        return bytes(taken)

    def number(self):
        return int.from_bytes(self.take(4), 'big', signed=True)

    def value(self):
        length = self.number()
        return None if length < 0 else self.take(length)


def shown_tree(port):
    """Reads all znodes except /zookeeper. Their access lists must give all clients `read` and `admin`."""
    tree, paths = {}, ['/']
    with contextlib.closing(raw.Raw(port)) as connection:
        assert connection.hello(timeout_ms=LONG_TIMEOUT_MS)
        while paths:
            some, paths = paths[:50], paths[50:]
            for path in some:
                connection.send((1, raw.GET, raw.watch(path, False)), (2, GET_ACL, raw.text(path)), (3, raw.CHILDREN, raw.watch(path, False)))
            for path in some:
                got, acl, names = (Fields(connection.reply()) for _ in range(3))
                entries = tuple((acl.number(), acl.value().decode(), acl.value().decode()) for _ in range(acl.number()))
                tree[path] = Shown(got.value(), entries, *STAT.unpack(got.rest))
                paths += sorted({f'{path.rstrip("/")}/{names.value().decode()}' for _ in range(names.number())} - {'/zookeeper'})
        assert connection.ask(raw.CLOSE).error == 0
    return tree


def shown_sessions(port):
    """Returns the timeout of each adopted session."""
    with contextlib.closing(Client(port)) as api:
        page = expect(api.request('GET', '/v1/sessions?limit=1000'), 200).json
    assert 'next' not in page
    return {int(session['id'], 16): session['timeout_ms'] for session in page['sessions'] if session['name'] == 'adopted'}


def shown_kinds(port):
    """Returns what only the HTTP API shows of each znode: whether it is a container, its TTL, and its sequence
    counter."""
    with contextlib.closing(Client(port, check=False)) as api:
        lines = expect(api.get('/', {'Accept': 'application/x-ndjson'}, view='tree', detail='data'), 200).body.splitlines()
    return {line['path']: (line.get('container', False), line.get('ttl_ms'), line.get('next_sequence', 0)) for line in map(json.loads, lines)}


def own_znodes(server):
    return {path: znode for path, znode in server.znodes.items() if not f'{path}/'.startswith('/zookeeper/')}


def model_tree(server):
    return {path: Shown(z.data, z.acl, z.czxid, z.mzxid, z.ctime, z.mtime, z.version, 2 * z.cversion - len(z.children), z.aversion,
                        z.owner if z.owner in server.sessions else 0, len(z.data or b''), len(z.children), z.pzxid)
            for path, z in own_znodes(server).items()}


def model_kinds(server):
    def ttl_ms(owner):
        return owner - zk_files.ttl(0) if owner > zk_files.ttl(0) and owner not in server.sessions else None
    return {path: (znode.owner == zk_files.CONTAINER, ttl_ms(znode.owner), znode.cversion) for path, znode in own_znodes(server).items()}


def assert_same_tree(found, wanted):
    different = sorted(path for path in {*found, *wanted} if found.get(path) != wanted.get(path))
    assert not different, ''.join(f'\n{path} is {found.get(path)}\n  and not {wanted.get(path)}' for path in different[:5])


def assert_holds(directory, server):
    """Starts a node on the directory, and checks that its tree and sessions equal the model's."""
    with running(directory) as node:
        assert shown_sessions(node.port) == server.sessions
        assert_same_tree(shown_tree(node.port), model_tree(server))
        assert_same_tree(shown_kinds(node.port), model_kinds(server))


def assert_adopts(server, directory, *arguments):
    """Adopts the model's directory, or those that the arguments name, and compares the result with the model."""
    done = adopt(*(arguments or [server.directory]), '--data-dir', directory)
    assert done.summary[::2] == (server.zxid, len(server.sessions)), done.text
    assert_holds(directory, server)
    return done


def snapshots(directory):
    """Returns the snapshot files, newest first."""
    return sorted((directory / 'version-2').glob('snapshot.*'), key=lambda file: -int(file.name.split('.')[1], 16))


def assert_shows(directory, tree, sessions, *arguments):
    """Adopts into the directory, and checks the result against the tree, sessions and passwords of a real server.
    Then removes the directory."""
    done = adopt(*arguments, '--data-dir', directory)
    assert done.status == 0, done.text
    with running(directory) as node:
        assert shown_sessions(node.port) == dict.fromkeys(sessions, LONG_TIMEOUT_MS)
        assert_same_tree(shown_tree(node.port), tree)
        for session, password in sessions.items():
            with contextlib.closing(raw.Raw(node.port)) as client:
                assert client.hello(struct.unpack('>q', session.to_bytes(8, 'big'))[0], password, LONG_TIMEOUT_MS) > 0
    shutil.rmtree(directory)


def access_list(number):
    return (31, 'world', 'anyone'), (number % 32, 'digest', f'user{number}:aGFzaA==')


def catch_up_by_snapshot(server):
    """Models a catch-up: the leader sends a snapshot with a change that is in no log of this server. Returns the
    file."""
    server.log = None
    server.create('/from-the-leader')
    server.log.unlink()
    return server.snapshot()


class History:
    """Makes random changes to a model. It uses few paths, so that each is often deleted and recreated as another
    kind of znode."""

    def __init__(self, server, seed):
        self.server, self.random = server, random.Random(seed)
        self.staying = set()  # sessions that must not end

    def acl(self):
        """Often returns a list that no znode has yet, so that it is missing from a snapshot's table."""
        return self.random.choice([zk_files.OPEN, zk_files.OPEN, access_list(0), access_list(self.random.randrange(1000))])

    def data(self):
        return self.random.choice([None, b'', b'ab' * self.random.randrange(200), self.random.randbytes(self.random.randrange(80))])

    def path(self):
        return self.random.choice(list(own_znodes(self.server)))

    def create(self, session):
        server, parent = self.server, self.path()
        path = f'{parent.rstrip("/")}/{self.random.choice("abcé")}'
        if path in server.znodes or path.count('/') > 4 or server.znodes[parent].owner in server.sessions:
            return
        new = server.release >= '3.5'
        owner = self.random.choice([0, 0, 0, session, session] + [zk_files.CONTAINER, zk_files.ttl(10**9 + self.random.randrange(9))] * new)
        server.create(path, self.data(), self.acl(), owner, self.random.choice([zk_files.CREATE] + [zk_files.CREATE2] * new))

    def delete(self, path):
        for child in list(self.server.znodes[path].children):
            self.delete(child)
        self.server.delete(path, zk_files.DELETE if self.server.znodes[path].owner in (0, *self.server.sessions) else zk_files.DELETE_CONTAINER)

    def write(self, session):
        """Makes a random change of a kind that may be part of a multi."""
        draw, path = self.random.random(), self.path()
        if draw < 0.7:
            self.create(session)
        elif draw < 0.85:
            self.server.set(path, self.data())
        elif path != '/':
            self.delete(path)

    def step(self):
        server, draw = self.server, self.random.random()
        session = self.random.choice(list(server.sessions) or [0])
        if draw < 0.06:
            server.open_session(LONG_TIMEOUT_MS + self.random.randrange(1000))
        elif draw < 0.11 and session and session not in self.staying:
            server.close_session(session)
        elif draw < 0.2:
            server.set_acl(self.path(), self.acl())
        elif draw < 0.22:
            server.fail()
        elif draw < 0.24 and server.release >= '3.4':
            server.failed_multi(f'{self.path().rstrip("/")}/undone')
        elif draw < 0.36 and server.release >= '3.4':
            with server.multi(session):
                server.check(self.path())
                for _ in range(self.random.randrange(6)):
                    self.write(session)
        else:
            self.write(session)

    def run(self, steps):
        for _ in range(steps):
            self.step()
        return self.server

    def snapshot(self, ending='', fuzz=10):
        """Writes a fuzzy snapshot: up to `fuzz` steps run before each znode is written.

        If closeSession records list no paths, an older ephemeral could vanish without a trace. Its session is then
        kept open, because that case has its own test."""
        if self.server.release < '3.6' or not self.server.paths_at_close:
            self.staying = {znode.owner for znode in self.server.znodes.values()}
        file = self.server.snapshot(ending, lambda: self.run(self.random.randint(0, fuzz)))
        self.staying = set()
        return file
