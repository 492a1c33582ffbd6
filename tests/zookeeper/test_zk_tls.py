# SPDX-License-Identifier: Apache-2.0
"""ZooKeeper's protocol over TLS, on the same port."""
import pytest

from harness.certificates import make_authority, make_certificate
from harness.loopback import own_address
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.raw import Raw, ask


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
