# SPDX-License-Identifier: Apache-2.0
"""Many simultaneous connections, and clients that disconnect in the middle of a request."""
import signal
import socket

import pytest

from harness.client import Client, Wire, expect
from harness.needs import need_prefix
from harness.pace import patience
from harness.processes import processor_s
from harness.wait import wait_until

WRITE = b'PUT /v1/znodes/busy HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx'


def test_a_worker_with_exactly_128_ready_sockets_does_not_hang(start):
    """With its own threads, libmicrohttpd 0.9.75 hangs when exactly 128 sockets of a worker are ready at the same
    time. So all connections send together, and none sends again until all have a reply."""
    daemon = start('--http-workers', '2')
    wires = [Wire(daemon.port) for _ in range(256)]
    for _ in range(20):
        for wire in wires:
            wire.send(WRITE)
        for wire in wires:
            assert wire.response('PUT').status in (200, 201)
    for wire in wires:
        wire.socket.close()


def test_clients_that_disconnect_during_a_write_do_not_block_shutdown(start):
    """If a disconnected client still counted as waiting for its write, SIGTERM would never end the node."""
    daemon = start()
    for _ in range(20):
        wires = [Wire(daemon.port, WRITE) for _ in range(20)]
        for wire in wires:
            wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b'\1\0\0\0\0\0\0\0')
            wire.socket.close()
    api = Client(daemon.port)
    expect(api.put('/after', b'x'), 201)
    api.close()
    daemon.process.send_signal(signal.SIGTERM)
    assert daemon.process.wait(timeout=patience(10)) == 0


@pytest.mark.deep
def test_clients_that_do_not_read_do_not_block_shutdown(start):
    daemon = start()
    api = Client(daemon.port)
    expect(api.put('/large', b'x' * 1000000), 201)
    api.close()
    wires = [Wire(daemon.port) for _ in range(5)]
    for wire in wires:
        wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        wire.send(b'GET /v1/znodes/large HTTP/1.1\r\nHost: localhost\r\n\r\n' * 20)
    assert wires[0].socket.recv(1)
    daemon.process.send_signal(signal.SIGTERM)
    assert daemon.process.wait(timeout=patience(15)) == 0
    for wire in wires:
        wire.socket.close()


@pytest.mark.deep
def test_an_oversized_chunk_header_does_not_make_the_worker_spin(start):
    """libmicrohttpd 0.9.75 has no buffer space for the chunk's first line. Calling it again and again until the
    request times out would waste CPU time."""
    daemon = start('--request-timeout', '4s')
    head = b'PUT /v1/znodes/chunked HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n'
    before = processor_s(daemon)
    with Wire(daemon.port, head + b'1;' + b'x' * 40000) as wire:
        reply = wire.response('PUT')
        assert reply is None or reply.status == 408  # unread data may cause a reset
    assert processor_s(daemon) - before < 2


@pytest.mark.deep
def test_shutdown_is_not_delayed_after_the_machine_has_slept(start):
    """The boot clock counts the time asleep, and the monotonic clock does not. One request stays unfinished."""
    asleep = ['unshare', '--time', '--boottime', '600', '--']
    need_prefix(*asleep)
    daemon = start(prefix=asleep)
    with Wire(daemon.port, WRITE[:-1]):
        expect(Client(daemon.port).get('/'), 200)
        assert daemon.terminate() == 0


def test_livez_answers_at_the_connection_limit(start):
    server = start('--max-connections', 5)
    crowd = []

    def refused():
        """An earlier connection may hold a slot for a moment after its end, so five clients are not always enough."""
        crowd.append(Wire(server.port))
        return Client(server.port, check=False).request('GET', '/readyz').status == 503

    wait_until(refused)
    alive = Client(server.port, check=False).request('GET', '/livez')
    assert (alive.status, alive.json) == (200, {'status': 'ok'})
    for each in crowd:
        each.socket.close()
