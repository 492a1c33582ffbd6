# SPDX-License-Identifier: Apache-2.0
"""Requests that wait for a hanging disk. A format switch and an erasure get 504, and may still take effect."""
import socket
import struct
import time

import pytest

from harness.client import Client, expect
from harness.faults.powerloss import PowerLoss

FORMAT = '/v1/cluster/format'


@pytest.fixture
def disk(library, tmp_path):
    return PowerLoss(library, tmp_path / 'data', tmp_path / 'unsynced')


@pytest.fixture
def node(make, disk):
    return make(directory=disk.directory, environ=disk.environment()).start()


def ask_while_hanging(api, disk, method, url, body=None):
    disk.hang()
    reply = api.request(method, url, body, {'Prefer': 'wait=1'})
    (disk.log / 'hang').unlink()
    assert expect(reply, 504, 'outcome-unknown').json['outcome'] == 'unknown'
    return reply.json['detail']


def test_a_switch_that_is_not_decided_in_time_may_still_happen(make, disk):
    api = Client(make(state_format=18, directory=disk.directory, environ=disk.environment()).start().port)
    expect(api.put('/a'), 201)
    detail = ask_while_hanging(api, disk, 'PUT', FORMAT, b'{"format":19}')
    assert 'has not seen the switch to format 19 in time, and it may still happen' in detail
    assert expect(api.request('PUT', FORMAT, b'{"format":19}'), 200).json['format'] == 19


def test_an_erasure_that_is_not_decided_in_time_may_still_happen(node, disk):
    api = Client(node.port)
    expect(api.put('/a', 'hunter2'), 201)
    expect(api.put('/a', 'new'), 200)
    assert b'hunter2' in api.request('GET', '/v1/snapshot', check=False).body
    ask_while_hanging(api, disk, 'DELETE', '/v1/old-values/a')
    expect(api.request('DELETE', '/v1/old-values/a'), 200)
    assert b'hunter2' not in expect(api.request('GET', '/v1/snapshot', check=False), 200).body


def test_a_zookeeper_client_of_a_slow_node_gets_its_session(node, disk):
    disk.hang()
    with socket.create_connection(('127.0.0.1', node.port), timeout=30) as client:
        client.sendall(struct.pack('>iiqiqi', 45, 0, 0, 4000, 0, 16) + bytes(17))
        time.sleep(2)  # a node without a majority would have closed the connection
        (disk.log / 'hang').unlink()
        assert struct.unpack('>iii', client.recv(12, socket.MSG_WAITALL)) == (37, 0, 4000)
