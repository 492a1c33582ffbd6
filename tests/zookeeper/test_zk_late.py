# SPDX-License-Identifier: Apache-2.0
"""Clients whose bytes arrive late, or are read late. The protocol of a connection is detected only from its bytes,
never from their timing."""
import os
import resource
import select
import signal
import ssl
import struct
import time

import pytest

from harness.certificates import make_authority, make_certificate
from harness.client import Wire
from harness.node import Daemon
from harness.pace import leisure
from harness.zookeeper.raw import PING, Raw, ask, text

THOUGHT_S = 0.4
CROWD = 300  # connections that send at the same time
LARGE_CROWD = 1100  # more than EVENTS_PER_ITERATION in edge/door/door_connections.c


def hello(timeout_s):
    return text(struct.pack('>iqiq', 0, 0, int(timeout_s * 1000), 0) + text(bytes(16)) + b'\0')


@pytest.fixture(scope='module')
def daemon(module_path):
    files = module_path / 'certificates'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    server = Daemon(module_path / 'data', '--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key',
                    '--max-connections', 2000).start()
    server.trust = ssl.create_default_context(cafile=files / 'authority.pem')
    yield server
    server.stop()


def test_client_that_sends_its_first_bytes_late_is_answered(daemon):
    clear, secure, word, request = Raw(daemon.port), Raw(daemon.port), Wire(daemon.port), Wire(daemon.port)
    time.sleep(THOUGHT_S)
    secure.socket = daemon.trust.wrap_socket(secure.socket, server_hostname='127.0.0.1')
    word.send(b'ru')
    request.send(b'GET /v1/zn')
    time.sleep(THOUGHT_S)
    word.send(b'ok')
    request.send(b'odes/ HTTP/1.1\r\nHost: localhost\r\n\r\n')
    assert clear.hello() == secure.hello() == 10000
    assert word.socket.recv(9) == b'imok'
    assert request.response().status == 200
    for each in (clear, secure, word, request):
        each.socket.close()


def test_handshake_sent_while_the_node_is_frozen_is_answered(daemon):
    """A node freezes like this in a throttled container, or while its virtual machine is migrated."""
    crowd = [Raw(daemon.port) for _ in range(CROWD)]
    assert ask(daemon.port, b'ruok') == 'imok'  # proves that the earlier connections were accepted
    daemon.process.send_signal(signal.SIGSTOP)
    try:
        for client in crowd:
            client.socket.sendall(hello(10))
        time.sleep(THOUGHT_S)
    finally:
        daemon.process.send_signal(signal.SIGCONT)
    assert {len(client.frame()) for client in crowd} == {37}  # each has a session
    for client in crowd:
        client.close()


def is_open(client):
    poll = select.poll()
    poll.register(client.socket, select.POLLIN)
    return not poll.poll(0)


def test_first_bytes_sent_while_the_node_is_frozen_do_not_time_out(tmp_path):
    """The idle timeout has passed when the node continues, and one iteration does not hear all connections."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    daemon = Daemon(tmp_path / 'data', '--idle-timeout', '1s', '--max-connections', 2000).start()
    crowd = [Raw(daemon.port) for _ in range(LARGE_CROWD)]
    assert ask(daemon.port, b'ruok') == 'imok'  # proves that the earlier connections were accepted
    daemon.process.send_signal(signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, daemon.process.pid, os.WSTOPPED)
        waiting = list(filter(is_open, crowd))  # on a slow machine, some have timed out before
        for client in waiting:
            client.socket.sendall(b'ruok')
        time.sleep(1)
    finally:
        daemon.process.send_signal(signal.SIGCONT)
    assert {client.socket.recv(9) for client in waiting} <= {b'imok'}
    for client in crowd:
        client.close()
    daemon.stop()


def test_client_that_pings_while_the_node_is_frozen_keeps_its_connection(tmp_path):
    """The signal interrupts the worker's wait, so the worker checks the deadlines before it has read any socket."""
    timeout_s = leisure(2)
    daemon = Daemon(tmp_path / 'data', '--zookeeper-timeout-min', '1s').start()
    crowd = [Raw(daemon.port) for _ in range(CROWD)]
    for client in crowd:
        client.socket.sendall(hello(timeout_s))
    assert {len(client.frame()) for client in crowd} == {37}
    daemon.process.send_signal(signal.SIGSTOP)
    try:
        time.sleep(timeout_s)
        for client in crowd:
            client.send((-2, PING, b''))
    finally:
        daemon.process.send_signal(signal.SIGCONT)
    assert {client.reply().xid for client in crowd} == {-2}
    for client in crowd:
        client.close()
    daemon.stop()
