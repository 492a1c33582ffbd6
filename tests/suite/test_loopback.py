# SPDX-License-Identifier: Apache-2.0
"""The addresses that the harness gives to clusters on the loopback interface."""
import socket

import pytest

from harness import loopback
from harness.node import LISTENING, Daemon


def test_two_networks_never_share_their_addresses(monkeypatch):
    first, draw = loopback.Loopback(3), loopback.loopback_address
    unlucky = [first.client_address(7)]
    monkeypatch.setattr(loopback, 'loopback_address', lambda: unlucky.pop() if unlucky else draw())
    second = loopback.Loopback(3)
    assert not unlucky and second.client_address(1) != first.client_address(1)
    first.close()
    second.close()


def test_the_port_of_a_dead_node_stays_taken(tmp_path):
    node = Daemon(tmp_path / 'data').spawn()
    node.port = int(node.wait_line(LISTENING)[2])  # a closed connection would also keep the port for a while
    node.kill()
    with socket.socket() as other, pytest.raises(OSError, match='in use'):
        other.bind(('127.0.0.1', node.port))
    Daemon(tmp_path / 'data', listen=f'127.0.0.1:{node.port}').start().stop()
