# SPDX-License-Identifier: Apache-2.0
"""Loads that overwhelm a cluster or one of its nodes, and ordinary clients beside them. The tests check what these
clients get, and bench/overload.py measures how long they wait."""
import collections
import contextlib
import http.client
import json
import pathlib
import subprocess
import threading
import time

from harness.connection import Lost, NotSent
from harness.faults.nemesis import hanging
from harness.lock_entries import LockEntry
from harness.loopback import CLIENT_PORT
from harness.node import binary, environment
from harness.zookeeper import raw

PATIENCE_S = 30


class Repeater(threading.Thread):
    """Calls `act` again and again, and counts its outcomes. 'ok' is the only good one."""

    def __init__(self, what, act, pause_s):
        super().__init__(daemon=True)
        self.what, self.act, self.pause_s = what, act, pause_s
        self.stopped = threading.Event()
        self.outcomes, self.longest_s = collections.Counter(), 0.0
        self.start()

    def run(self):
        while not self.stopped.wait(self.pause_s):
            began = time.monotonic()
            try:
                self.outcomes[self.act()] += 1
            except (OSError, Lost, NotSent, http.client.HTTPException) as error:
                self.outcomes[type(error).__name__] += 1
                return
            finally:
                self.longest_s = max(self.longest_s, time.monotonic() - began)

    def __str__(self):
        return f'{self.what}: {dict(self.outcomes)}, the slowest after {self.longest_s:.2f} s'


def stop(repeaters):
    for repeater in repeaters:
        repeater.stopped.set()
    for repeater in repeaters:
        repeater.join()


def outcomes(repeaters):
    return sum((repeater.outcomes.copy() for repeater in repeaters), collections.Counter())


def asking(node, method, target, body=None, headers=None):
    """Returns a function that sends the request on one connection, and returns 'ok' or the problem."""
    connection = node.connection(PATIENCE_S)
    return lambda: connection.request(method, target, body, headers).problem or 'ok'


def zookeeper(node, timeout_s=10):
    with node.cluster.network.switch.entered():
        client = raw.Raw(CLIENT_PORT, node.address)
    client.socket.settimeout(PATIENCE_S)
    assert client.hello(timeout_ms=1000 * timeout_s) > 0
    return client


def ping(client):
    try:
        client.send((-2, raw.PING, b''))
        return client.reply().error == 0
    except ConnectionError:
        return False


def take_lock(node, name, query='', headers=None):
    connection = http.client.HTTPConnection(node.address)
    connection.sock = node.connection(PATIENCE_S).socket
    return LockEntry(None, f'/v1/locks/{name}', query=query, headers=headers, connection=connection)


# ---- Ordinary clients ----


def renewers(node, timeout_s):
    """Clients that keep a lock by its stream, a lock by its stream and by PUT, and a session."""
    timeout = f'timeout={timeout_s * 1000:.0f}ms'
    limit = {'Prefer': f'wait={timeout_s / 2:.0f}'}
    streamed, renewed = (take_lock(node, f'{name}{node.number}', timeout) for name in ('streamed', 'renewed'))
    streamed.token()
    target = f'/v1/locks/renewed{node.number}?token={renewed.token()}'
    session = node.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': round(timeout_s * 1000)})).json
    renew = asking(node, 'PUT', target, b'', limit)
    return [Repeater(f'{node}: heartbeat of a lock', lambda: 'ok' if streamed.line() == '' else 'ended', 0),
            Repeater(f'{node}: renewal of a lock', lambda entry=renewed: renew(), 0.1),
            Repeater(f'{node}: renewal of a session', asking(
                node, 'PUT', f'/v1/sessions/{session["id"]}', b'', {'Curlew-Session': session['credential'], **limit}), 0.1)]


def small_clients(node, timeout_s):
    """Clients whose requests wait for this node to execute the log. Each allows half of `timeout_s` for a request."""
    limit = {'Prefer': f'wait={timeout_s / 2:.0f}'}
    lock = f'/v1/locks/ttl{node.number}'
    token = int(node.ask('POST', f'{lock}?ttl={timeout_s * 1000:.0f}ms', b'x' * 4000).body)
    path = f'/small{node.number}'
    client = zookeeper(node)
    client.socket.settimeout(timeout_s / 2)
    assert client.ask(raw.CREATE, raw.create(path)).error == 0
    return [Repeater(f'{node}: renewal of a ttl', asking(node, 'PUT', f'{lock}?token={token}', b'', limit), 0.1),
            Repeater(f'{node}: small write', asking(node, 'PUT', f'/v1/znodes{path}', b'x', limit), 0.1),
            Repeater(f'{node}: small read', asking(node, 'GET', f'/v1/znodes{path}', None, limit), 0.1),
            Repeater(f'{node}: ZooKeeper write', lambda: client.ask(raw.SET, raw.put(path, b'x')).error or 'ok', 0.1)]


# ---- Loads. Each yields its Repeaters ----


@contextlib.contextmanager
def running(repeaters):
    try:
        yield repeaters
    finally:
        stop(repeaters)


def writers(node, count, length, headers=None):
    return running([Repeater('writer', asking(node, 'PUT', f'/v1/znodes/large{i}', bytes(length), headers), 0.001)
                    for i in range(count)])


def pipeline(node, path, length, depth):
    """Keeps `depth` writes in flight. Each names the version that the one before it leaves, so all of them succeed
    only in their order. Every third is short."""
    client = zookeeper(node)
    assert client.ask(raw.CREATE, raw.create(path)).error == 0
    sent = 0

    def send_and_receive():
        nonlocal sent
        for _ in range(1 if sent else depth):
            client.send((sent + 1, raw.SET, raw.put(path, bytes(length if sent % 3 < 2 else 1), sent)))
            sent += 1
        return client.reply().error or 'ok'
    return Repeater('pipeline', send_and_receive, 0)


def pipelines(nodes, count, length, depth):
    return running([pipeline(nodes[i % len(nodes)], f'/pipe{i}', length, depth) for i in range(count)])


def imports(node, megabytes):
    """Imports files of 100 kB, each time to another path."""
    folder = node.cluster.directory / 'files'
    folder.mkdir()
    for number in range(megabytes * 10):
        (folder / f'{number}').write_bytes(b'x' * 100000)
    switch, numbers = node.cluster.network.switch, iter(range(1000))

    def run():
        done = subprocess.run([*switch.prefix(), pathlib.Path(binary()).with_name('curlew'), 'import', folder,
                               f'/import{next(numbers)}'], env=environment(CURLEW_URL=node.address), text=True,
                              pass_fds=[switch.descriptor], capture_output=True, stdin=subprocess.DEVNULL)
        return done.stderr if done.returncode != 0 else 'ok'
    return running([Repeater('import', run, 0)])


@contextlib.contextmanager
def hanging_disk(node, writer):
    """The node's flushes hang, while another node takes a few small writes a second."""
    with hanging(node.process, 'journal'), running([Repeater('writer', asking(writer, 'PUT', '/v1/znodes/other', b'x'), 0.1)]) as load:
        yield load
