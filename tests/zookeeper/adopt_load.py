# SPDX-License-Identifier: Apache-2.0
"""Sends random writes to a real ZooKeeper without waiting for each reply, so that its snapshots become fuzzy."""
import random
import struct

from harness.zookeeper import raw, zk_files
from .adopt_checks import LONG_TIMEOUT_MS, access_list

BATCH = 40
ENDS_OF_CONTAINERS = 'c'  # only names with this ending become containers


class Load:
    """A few sessions that write to the same paths. `release` determines which request types are used."""

    def __init__(self, ports, seed, release='3.8', names='ab', writes_root=True):
        self.ports, self.random, self.is_new = ports, random.Random(seed), release >= '3.5'
        self.root = ['/'] * writes_root
        self.paths = level = ['']
        for _ in range(3):
            level = [f'{parent}/{name}' for parent in level for name in names + ENDS_OF_CONTAINERS]
            self.paths = self.paths + level
        self.paths = self.paths[1:]
        self.clients = [self.connect() for _ in range(3)]

    def connect(self):
        client = raw.Raw(self.random.choice(self.ports))
        assert client.hello(timeout_ms=LONG_TIMEOUT_MS)
        return client

    def path(self):
        depth = self.random.choice([1, 2, 2, 3])
        return self.random.choice([path for path in self.paths if path.count('/') == depth])

    def data(self):
        return raw.text(self.random.choice([None, b'', b'ab' * self.random.randrange(40), self.random.randbytes(8)]))

    def acl(self):
        return zk_files.acl_bytes(self.random.choice([zk_files.OPEN, zk_files.OPEN, access_list(0), access_list(self.random.randrange(1000))]))

    def create(self):
        path = self.path()
        kinds = [(zk_files.CREATE, mode, b'') for mode in (0, 0, 0, 1, 1, 3)] + [(zk_files.CREATE, 2, b'')] * (path.count('/') == 1)
        if self.is_new:
            kinds += [(zk_files.CREATE2, 0, b''), (zk_files.CREATE_TTL, 5, struct.pack('>q', 2**40 - 1))]
            kinds += [(zk_files.CREATE_CONTAINER, 4, b'')] * 4 * path.endswith(ENDS_OF_CONTAINERS)
        kind, mode, rest = self.random.choice(kinds)
        return kind, raw.text(path) + self.data() + self.acl() + raw.integer(mode) + rest

    def write(self):
        draw = self.random.random()
        if draw < 0.45:
            return self.create()
        if draw < 0.8:
            return raw.DELETE, raw.text(self.path()) + raw.integer(-1)
        return raw.SET, raw.text(self.random.choice(self.root + [self.path()] * 2)) + self.data() + raw.integer(-1)

    def request(self):
        draw = self.random.random()
        if draw < 0.08:
            return zk_files.SET_ACL, raw.text(self.random.choice(self.root + [self.path()] * 9)) + self.acl() + raw.integer(-1)
        if draw < 0.3:
            parts = [(zk_files.CHECK, raw.text('/') + raw.integer(-1))] + [self.write() for _ in range(self.random.randrange(4))]
            return raw.MULTI, b''.join(struct.pack('>i?i', kind, False, -1) + body for kind, body in parts) + struct.pack('>i?i', -1, True, -1)
        return self.write()

    def send(self, requests):
        client = self.clients[0]
        client.send(*((1, *request) for request in requests))
        return [client.reply().error for _ in requests]

    def ballast(self, count):
        """Creates znodes that make a snapshot take longer."""
        paths = [f'/{name}' for name in 'Am0z'] + [f'/{"Am0z"[number % 4]}/{number}' for number in range(count)]
        assert set(self.send([(raw.CREATE, raw.create(path, b'ballast')) for path in paths])) == {0}

    def run(self, rounds, batch=BATCH):
        """In each round, every session sends a batch, and one session closes while the other batches are in flight."""
        for _ in range(rounds):
            self.random.shuffle(self.clients)
            for client in self.clients:
                client.send(*((1, *self.request()) for _ in range(batch)))
            self.clients[0].send((1, raw.CLOSE, b''))
            for client in self.clients:
                for _ in range(batch):
                    client.reply()
            assert self.clients[0].reply().error == 0
            self.clients[0].close()
            self.clients[0] = self.connect()

    def settle(self):
        """Gives each container a child, so that ZooKeeper deletes none by itself. Drops the connections, and returns
        the passwords of their sessions by id."""
        self.send([(raw.CREATE, raw.create(f'{path}/kept')) for path in self.paths if path.endswith(ENDS_OF_CONTAINERS)])
        for client in self.clients:
            assert client.ask(raw.SYNC, raw.text('/')).error == 0
            client.close()
        return {client.session & zk_files.MASK: client.password for client in self.clients}
