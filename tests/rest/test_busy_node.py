# SPDX-License-Identifier: Apache-2.0
"""A busy node does not end a session whose client renews in time. Each load can keep threads of the daemon busy for
longer than the session timeout, unless the daemon limits that work."""
import concurrent.futures
import contextlib
import socket
import threading
import time

import pytest

from harness.client import Client, expect
from harness.sessions import Session
from harness.streams import Stream

TIMEOUT_MS = 1000
PIECE = 900_000  # four such values almost fill the largest page


class Renewer(threading.Thread):
    """Renews a session every quarter of its timeout, on a connection of its own."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.api = Client(port, timeout_s=120)
        self.session = Session(self.api, TIMEOUT_MS)
        self.stopped = threading.Event()
        self.longest = 0.0  # the slowest renewal, in seconds
        self.failure = None

    def run(self):
        while not self.stopped.wait(self.session.timeout_s / 4):
            asked = time.monotonic()
            reply = self.session.request('PUT', self.session.url)
            self.longest = max(self.longest, time.monotonic() - asked)
            if reply.status != 200:
                self.failure = reply
                break
        self.api.close()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.join()


class Requests:
    """Sends the same request on many connections in parallel. read() reads the replies afterwards."""

    def __init__(self, port, count, request, body=b''):
        self.sockets = []
        text = f'{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n'
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.sockets = list(pool.map(lambda _: self._send(port, text.encode() + body), range(count)))

    @staticmethod
    def _send(port, data):
        connection = socket.create_connection(('127.0.0.1', port), timeout=120)
        connection.sendall(data)
        return connection

    def read(self):
        room = bytearray(1 << 20)
        for connection in self.sockets:
            with contextlib.suppress(ConnectionError):  # a refused request may end with a reset
                while connection.recv_into(room):
                    pass
            connection.close()


def fill(api):
    expect(api.put('/busy'), 201)
    for name in 'abcde':
        expect(api.put('/busy/' + name, b'x' * PIECE), 201)


def listings(port, api):
    fill(api)
    Requests(port, 60, 'GET /v1/znodes/busy?view=children&detail=data').read()


def slow_readers(port, api):
    fill(api)
    readers = Requests(port, 60, 'GET /v1/znodes/busy?view=children&detail=data')
    time.sleep(2)  # longer than the node needs to build the replies
    readers.read()


def refused_multis(port, _api):
    Requests(port, 6, 'POST /v1/multi', b'{"ops":[' + b'{},' * 349_000 + b'{}]}').read()


def deep_paths(_port, api):
    deep = '/a' * 4000
    for _ in range(5):
        expect(api.put(deep, parents=True), 201)
        expect(api.delete('/a', recursive=True), 204)


# A renewal waits for the write before it. With a sanitizer, one write of a deep path can outlast the session.
@pytest.mark.parametrize('load', [listings, slow_readers, refused_multis, pytest.param(deep_paths, marks=pytest.mark.optimised)])
def test_a_busy_node_ends_no_session_that_is_renewed(start, load):
    port = start().port
    api = Client(port, timeout_s=120, check=False)
    bound = Session(api, TIMEOUT_MS)
    stream = Stream(port, url=bound.url + '/stream', schema='SessionEvent', headers=bound.headers)
    with stream, Stream(port, '/', recursive=True), Renewer(port) as renewer:
        assert stream.next().kind == 'bound'
        expect(renewer.session.ephemeral('/renewed'), 201)
        expect(bound.ephemeral('/bound'), 201)
        load(port, api)
        time.sleep(bound.timeout_s)  # let the remaining load take effect
        there = [api.stat(path) is not None for path in ('/renewed', '/bound')]
    assert renewer.failure is None
    assert there == [True, True]
    api.close()


def test_a_renewal_does_not_queue_behind_earlier_requests(start):
    """Otherwise a burst of large reads on the same HTTP worker delays renewals by seconds."""
    port = start().port
    api = Client(port, timeout_s=120, check=False)
    with Renewer(port) as renewer:
        began = time.monotonic()
        listings(port, api)
        took = time.monotonic() - began
    assert renewer.longest < took / 2
    api.close()
