# SPDX-License-Identifier: Apache-2.0
"""A blocked reader of the log must not stop the node, and a line that would repeat for many requests is counted
instead."""
import os
import re
import signal
import socket
import subprocess
import tempfile
import termios
import time

import pytest

from harness.client import expect
from harness.cluster import Cluster
from harness.node import environment
from harness.pace import patience

DEADLINE_S = patience(20)


def full_pipe():
    """Returns both ends of a full pipe."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    try:
        while True:
            os.write(writer, b'x' * 4096)
    except BlockingIOError:
        os.set_blocking(writer, True)
    return reader, writer


def stopped_terminal():
    """Returns both ends of a terminal whose output is stopped, as by Ctrl-S."""
    reader, writer = os.openpty()
    termios.tcflow(writer, termios.TCOOFF)
    return reader, writer


class Mute:
    """Nodes whose log is never read."""

    def __init__(self, directory, sink, count):
        self.cluster = Cluster(count, directory, ['--map-size', '1GiB'])
        self.ends = [sink() for _ in range(count)]
        self.nodes = [subprocess.Popen(node.command(), env=environment(), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=writer)
                      for node, (_, writer) in zip(self.cluster, self.ends)]

    def ask(self, number, method, target, body=None):
        """Repeats the request until the node is up and serves it. An Idempotency-Key ensures that it is applied only
        once."""
        limit = time.monotonic() + DEADLINE_S
        while True:
            client = self.cluster.client(number)
            try:
                reply = client.request(method, target, body, {'Idempotency-Key': target})
                if reply.status < 500 or time.monotonic() > limit:
                    return reply
            except OSError:
                assert time.monotonic() < limit, f'node {number} does not answer'
            finally:
                client.close()
            time.sleep(0.01)

    def close(self):
        for node in self.nodes:
            node.kill()
            node.wait()
        for end in self.ends:
            os.close(end[0])
            os.close(end[1])


@pytest.mark.parametrize('sink, count', [(full_pipe, 1), (stopped_terminal, 1), (full_pipe, 3)])
def test_a_blocked_log_stops_no_node(tmp_path, sink, count):
    mute = Mute(tmp_path, sink, count)
    try:
        for number in range(1, count + 1):
            expect(mute.ask(number, 'PUT', f'/v1/znodes/n{number}', b'x'), 201)
            expect(mute.ask(number, 'GET', '/readyz'), 200)
        mute.nodes[0].send_signal(signal.SIGTERM)
        assert mute.nodes[0].wait(DEADLINE_S) == 0
    finally:
        mute.close()


def test_slow_requests_that_repeat_are_counted(start):
    daemon = start('--slow-request', '20ms')
    count = 60

    def slow():
        connection = socket.create_connection(('127.0.0.1', daemon.port), DEADLINE_S)
        connection.sendall(b'PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 1\r\n\r\n')
        return connection

    def finish(connections):
        time.sleep(0.05)  # longer than --slow-request
        for connection in connections:
            connection.sendall(b'x')
        for connection in connections:
            while connection.recv(4096):
                pass
            connection.close()

    finish([slow() for _ in range(count)])
    lines, others = 0, 0
    limit = time.monotonic() + DEADLINE_S
    while lines + others < count:  # a busy node may accept some requests late, so that they do not count as slow
        assert time.monotonic() < limit, daemon.log()
        finish([slow()])
        logged = [line for line in daemon.log().splitlines() if 'msg="slow request"' in line]
        lines, others = len(logged), sum(int(n) for n in re.findall(r'others=(\d+)', '\n'.join(logged)))
    assert others > 0 and lines < count


def test_a_data_directory_in_memory_is_named(start):
    with tempfile.TemporaryDirectory(dir='/dev/shm') as memory:
        node = start(directory=f'{memory}/data')
        assert 'the data directory is in a tmpfs' in node.log()
        node.stop()
