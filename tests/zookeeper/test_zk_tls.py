# SPDX-License-Identifier: Apache-2.0
"""ZooKeeper's protocol over TLS, on the same port."""
import time

import pytest

from harness.certificates import make_authority, make_certificate, offering
from harness.client import Client, expect
from harness.loopback import own_address
from harness.node import Daemon
from harness.pace import leisure
from harness.wait import wait_until
from harness.zookeeper.raw import CREATE, GET, PING, Raw, ask, create, watch


@pytest.fixture(scope='module')
def daemon(module_path):
    files = module_path / 'certificates'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    server = Daemon(module_path / 'data', '--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key').start()
    server.authority = files / 'authority.pem'
    yield server
    server.stop()


def test_clients_with_and_without_tls_see_the_same_data(daemon, connect):
    secure = connect(use_ssl=True, verify_certs=True, ca=str(daemon.authority))
    clear = connect()
    told = []
    secure.create('/a', bytes(500000))
    assert clear.get('/a', watch=told.append)[0] == bytes(500000)
    secure.set('/a', b'')
    wait_until(lambda: [event.path for event in told] == ['/a'], what='the event')


def test_remote_clients_without_tls_get_only_four_letter_commands(daemon, tmp_path):
    files = daemon.authority.parent
    node = Daemon(tmp_path / 'data', '--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key', listen='0.0.0.0:0').start()
    address = own_address()
    assert 'Mode: standalone\n' in ask(node.port, b'srvr', host=address)
    stranger = Raw(node.port, host=address)
    with pytest.raises(ConnectionResetError):
        stranger.hello()
    assert Raw(node.port).hello() == 10000
    node.stop()


def test_a_client_that_pings_but_reads_nothing_keeps_its_session(daemon, start):
    """The node must read the pings while its replies fill the socket."""
    files, timeout_ms = daemon.authority.parent, round(leisure(1000))
    node = start('--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key', '--zookeeper-timeout-min', '1s')
    api, client = Client(node.port), Raw(node.port)
    expect(api.put('/big', bytes(900000)), 201)
    client.socket = offering(files).wrap_socket(client.socket, server_hostname='127.0.0.1')
    assert client.hello(timeout_ms=timeout_ms) == timeout_ms
    assert client.ask(CREATE, create('/alive', mode=1)).error == 0
    client.send(*[(number, GET, watch('/big', False)) for number in range(10, 30)])
    for _ in range(15):
        time.sleep(timeout_ms / 5000)
        client.send((-2, PING, b''))
    assert api.stat('/alive') is not None
    client.close()
