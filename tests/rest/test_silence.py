# SPDX-License-Identifier: Apache-2.0
"""Connections whose clients send or read nothing: how long they last, and what they cost. A client does not count as
silent while its data waits for a stopped node."""
import http.client
import os
import signal
import time

import pytest

from harness.client import Client, Wire, expect
from harness.exposition import gauge
from harness.pace import leisure, patience
from harness.processes import processor_s


def test_a_silent_connection_is_closed_and_frees_its_slot(start):
    daemon = start('--max-connections', 10, '--idle-timeout', '1s')
    began = time.monotonic()
    silent = [Wire(daemon.port) for _ in range(8)]
    assert gauge(daemon.port, 'curlew_connections') > len(silent)
    for wire in silent:
        assert wire.response() is None
        wire.socket.close()
    assert time.monotonic() - began >= 1
    clients = [Client(daemon.port) for _ in range(8)]
    for client in clients:
        expect(client.get('/'), 200)
        client.close()


def test_silent_connections_use_no_cpu_and_do_not_delay_shutdown(start):
    daemon = start()
    silent = [Wire(daemon.port) for _ in range(500)]
    expect(Client(daemon.port).get('/'), 200)  # ensures that the node has accepted them
    before = processor_s(daemon)
    time.sleep(1)
    assert processor_s(daemon) - before < 0.5
    began = time.monotonic()
    assert daemon.terminate() == 0
    assert time.monotonic() - began < 60  # the node does not wait for --idle-timeout
    for wire in silent:
        assert wire.response() is None
        wire.socket.close()


def test_data_that_arrives_while_a_node_is_stopped_does_not_time_out(start):
    daemon = start('--request-timeout', f'{leisure(1000):.0f}ms')
    head = b'PUT /v1/znodes/late HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\nx'
    wires = [Wire(daemon.port, head) for _ in range(300)]
    expect(Client(daemon.port).get('/'), 200)
    daemon.process.send_signal(signal.SIGSTOP)
    try:
        for wire in wires:
            wire.send(b'x')
        time.sleep(leisure(1) + 0.5)
    finally:
        daemon.process.send_signal(signal.SIGCONT)
    assert {wire.response('PUT').status for wire in wires} <= {200, 201}
    for wire in wires:
        wire.socket.close()


def fill(daemon):
    """Writes more data than the kernel buffers for one reader."""
    api = Client(daemon.port)
    for number in range(20):
        expect(api.put(f'/{number}', os.urandom(900000)), 201)


def begin(daemon, target, **headers):
    """Sends a GET, and reads only the headers of the reply."""
    connection = http.client.HTTPConnection('127.0.0.1', daemon.port, timeout=patience(20))
    connection.request('GET', target, headers=headers)
    return connection.getresponse()


def test_the_reader_of_a_backup_may_be_silent_for_longer(start):
    """Its limit is the hour for which the file is kept open, not --idle-timeout."""
    daemon = start('--idle-timeout', '1s')
    fill(daemon)
    backup = begin(daemon, '/v1/snapshot')
    time.sleep(3)
    assert len(backup.read()) > 20 * 900000  # read() raises if the body is shorter than announced


@pytest.mark.long
def test_a_reader_that_pauses_gets_the_rest(start):
    """The pause is longer than the timeout for a dead host. For example, a backup is piped into gpg, which asks for
    a passphrase."""
    daemon = start()
    fill(daemon)
    replies = [begin(daemon, '/v1/snapshot'), begin(daemon, '/v1/znodes/0', Connection='close'),
               begin(daemon, '/v1/znodes/?view=tree&detail=data', Accept='application/x-ndjson')]
    time.sleep(45)
    for reply, least in zip(replies, (20, 1, 20)):
        assert len(reply.read()) >= least * 900000
