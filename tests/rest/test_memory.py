# SPDX-License-Identifier: Apache-2.0
"""Request bodies and unread replies share a memory budget, so a node in a small container refuses requests instead
of being killed. With CURLEW_LONG=1 each load runs for a minute."""
import contextlib
import json
import os
import pathlib
import socket
import tempfile
import threading
import time

import pytest

from harness.client import Client, expect
from harness.faults.cramped import memory_limit
from harness.node import binary
from harness.pace import patience
from harness.wait import wait_until

SECONDS = 60 if os.environ.get('CURLEW_LONG') == '1' else 4
DEADLINE_S = patience(30)
MIB = 1 << 20
VALUE = b'x' * 900000


@pytest.fixture
def container():
    """Returns a function that creates a cgroup with a memory limit. It returns the prefix that runs a command in
    that cgroup."""
    with contextlib.ExitStack() as stack:
        yield lambda limit: stack.enter_context(memory_limit(limit))


@pytest.fixture
def disk():
    """A directory on a real disk. /tmp may be a tmpfs, whose files count as memory."""
    with tempfile.TemporaryDirectory(dir=pathlib.Path(binary()).parent) as directory:
        yield pathlib.Path(directory)


def write(port, number, until, statuses):
    """Continues after `until` if it has no reply yet, because a node may close the connection during the body."""
    client = Client(port, check=False)
    while time.monotonic() < until + (0 if statuses else DEADLINE_S):
        try:
            statuses.append(client.put(f'/w{number}', VALUE).status)
        except OSError:
            client.close()
    client.close()


def ask_and_not_read(port, target='/v1/znodes/big?view=children&detail=data', method='GET', body=''):
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.settimeout(DEADLINE_S)
    connection.connect(('127.0.0.1', port))
    connection.sendall(f'{method} {target} HTTP/1.1\r\nHost: localhost\r\n'
                       f'Content-Length: {len(body)}\r\n\r\n{body}'.encode())
    return connection


@pytest.mark.optimised
@pytest.mark.parametrize('limit', [128 * MIB, 64 * MIB])
def test_a_small_container_survives_writers_and_clients_that_do_not_read(container, disk, start, limit):
    # Long timeouts: with so many writers, sending a request or storing it may take longer than the defaults.
    daemon = start('--request-timeout', '10m', '--wait-default', '10m', '--wait-max', '10m', directory=disk / 'data', prefix=container(limit))
    api = Client(daemon.port)
    for number in range(5):
        expect(api.put(f'/big/{number}', VALUE, parents=True), 201)
    readers = [ask_and_not_read(daemon.port) for _ in range(300)]
    statuses, until = [[] for _ in range(64)], time.monotonic() + SECONDS
    writers = [threading.Thread(target=write, args=(daemon.port, number, until, own)) for number, own in enumerate(statuses)]
    for writer in writers:
        writer.start()
    for writer in writers:
        writer.join()
    assert daemon.alive()
    expect(Client(daemon.port, timeout_s=DEADLINE_S).request('GET', '/readyz'), 200)
    assert all(statuses), 'a writer has got no reply'
    assert set().union(*statuses) <= {200, 201, 503}
    for reader in readers:
        reader.close()

    wait_until(lambda: api.put('/after', VALUE).status in (200, 201), 30, 'the return of the memory', every_s=0.05)


@pytest.mark.optimised
def test_a_small_container_serves_long_reads_after_many_changes(container, disk, start):
    daemon = start('--wait-default', '60s', directory=disk / 'data', prefix=container(64 * MIB))
    api = Client(daemon.port, check=False, timeout_s=DEADLINE_S)
    expect(api.put('/big'), 201)
    zxids = [expect(api.multi(*[{'op': 'create', 'path': f'/big/{first + n}'} for n in range(1000)]), 200).zxid
             for first in range(0, 200000, 1000)]
    readers = [ask_and_not_read(daemon.port, '/v1/history/?summary&since=24h&limit=100') for _ in range(4)]
    assert [reader.recv(12) for reader in readers] == [b'HTTP/1.1 200'] * 4
    for reader in readers:
        reader.close()
    for moment, count in ('last', 1000), (f'at={zxids[100]}', 99000), (f'at={zxids[20]}&inexact', 179000):
        assert expect(api.request('POST', f'/v1/history/big?{moment}&dry&limit=1000'), 200).json['deleted'] == count


def test_unread_replies_count_against_the_budget(start):
    daemon = start('--max-bodies-bytes', 100 * MIB, '--wait-default', '60s')  # with a sanitizer, ten listings can outlast the default
    api = Client(daemon.port)
    for number in range(4):
        expect(api.put(f'/big/{number}', VALUE, parents=True), 201)

    def held():
        metrics = api.request('GET', '/metrics').body.decode()
        return int(next(line.split()[1] for line in metrics.splitlines() if line.startswith('curlew_bodies_bytes ')))

    readers = [ask_and_not_read(daemon.port) for _ in range(10)]
    wait_until(lambda: held() >= 10 * 4 * len(VALUE))
    for reader in readers:
        reader.close()
    wait_until(lambda: held() == 0)


@pytest.mark.deep
def test_watchers_that_read_nothing_stop_no_small_write(start):
    """Their events for many small changes count against the budget too."""
    api = Client(start('--max-bodies-bytes', 4 * MIB).port)
    paths = [f'/small/{"n" * 400}{number}' for number in range(400)]
    for path in paths:
        expect(api.put(path, parents=True), 201)
    watchers = [ask_and_not_read(api.port, '/v1/watch/small?recursive&initial') for _ in range(200)]
    for path in 2 * paths:
        expect(api.put(path, b'x'), 200)
    for watcher in watchers:
        watcher.close()


def test_memory_for_the_reply_is_reserved_before_a_write(start):
    """Each reply is several times as long as its request, and the request cannot be refused once it is applied."""
    api = Client(start('--max-bodies-bytes', 4 * MIB).port)
    expect(api.put('/a'), 201)
    body = json.dumps({'ops': [{'op': 'set', 'path': '/a', 'data': ''}] * 1000}, separators=(',', ':'))
    writers = [ask_and_not_read(api.port, '/v1/multi', 'POST', body) for _ in range(60)]
    assert {writer.recv(12) for writer in writers} == {b'HTTP/1.1 200', b'HTTP/1.1 503'}
    expect(api.put('/a', b'x'), 200)
    for writer in writers:
        writer.close()


def most_memory(daemon):
    """Returns the peak resident memory of the process, in bytes."""
    status = pathlib.Path(f'/proc/{daemon.process.pid}/status').read_text(encoding='ascii')
    return next(int(line.split()[1]) << 10 for line in status.splitlines() if line.startswith('VmHWM'))


@pytest.mark.parametrize('target, body', [
    ('/v1/multi', b'{"ops":[' + b'{},' * 300000 + b'{}]}'),
    ('/v1/multi', b'{"ops":[' + b'[[]],' * 190000 + b'{}]}'),
    ('/v1/multi', b'{"ops":[{"op":"check","path":"/","version":[' + b'0,' * 450000 + b'0]}]}'),
    ('/v1/sessions', b'[' + b'{},' * 300000 + b'{}]'),
], ids=['objects', 'arrays', 'numbers', 'a-session'])
def test_parsing_large_json_needs_little_memory(start, target, body):
    """A parser that first builds the whole tree needs 770 bytes for each {}."""
    daemon = start()
    before = most_memory(daemon)
    expect(Client(daemon.port).request('POST', target, body), 400, 'bad-json')
    assert most_memory(daemon) - before < 24 * MIB
