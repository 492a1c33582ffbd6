# SPDX-License-Identifier: Apache-2.0
"""ZooKeeper's C client library, driven through its command-line program."""
import functools
import pathlib
import subprocess

import pytest

from harness.client import Client, expect
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until

PROGRAM = pathlib.Path('/usr/lib/zookeeper/bin/cli_mt')


class Native:
    """The running program, which reads commands from standard input."""

    def __init__(self, hosts, log):
        self.log = log
        with open(log, 'wb') as output:
            self.process = subprocess.Popen([PROGRAM, '-h', hosts], stdin=subprocess.PIPE, stdout=output, stderr=output, text=True)

    def tell(self, command):
        self.process.stdin.write(command + '\n')
        self.process.stdin.flush()

    def wait(self, line, count=1):
        """Waits until the program has printed `line` at least `count` times."""
        printed = functools.partial(self.log.read_text, errors='replace')
        wait_until(lambda: printed().count(line) >= count, what=repr(line), details=printed)

    def ask(self, command, reply):
        self.tell(command)
        self.wait(reply)


@pytest.fixture
def node(tmp_path):
    host = loopback_address()  # its own address, so that its port stays free while it is down
    server = Daemon(tmp_path / 'data', listen=f'{host}:2181', host=host).start()
    yield server
    server.stop()


installed = needs('cli_mt')


@installed
def test_session_and_watches_outlive_the_node(node, tmp_path):
    native = Native(node.listen, tmp_path / 'native.log')
    try:
        native.wait('CONNECTED_STATE')
        native.ask('create /top', '[/top]: rc = 0')
        native.ask('create +e /top/held', '[/top/held]: rc = 0')
        native.ask('get /top', '/top: rc = 0')
        node.kill()
        node.start()
        native.wait('CONNECTED_STATE', 2)
        api = Client(node.port, host=node.host)
        assert api.put('/top', b'from curl').status == 200
        native.wait('CHANGED_EVENT')
        native.ask('create +e /top/later', '[/top/later]: rc = 0')
        held, later = (api.get(f'/top/{name}').json['stat']['ephemeralOwner'] for name in ('held', 'later'))
        assert held == later
        native.tell('quit')
        assert native.process.wait(patience(20)) == 0
        assert api.get('/top/held').status == 404
        api.close()
    finally:
        native.process.kill()
        native.process.wait()


@installed
def test_watches_outlive_each_of_three_nodes(cluster, tmp_path):
    native = Native(cluster.hosts(1), tmp_path / 'native.log')
    try:
        native.ask('create +e /moving', '[/moving]: rc = 0')
        for victim, node in cluster.nodes.items():
            native.tell('get /moving')
            native.wait('/moving: rc = 0', victim)
            node.kill()
            api = cluster.client(victim % 3 + 1)
            expect(api.put('/moving', str(victim)), 200)
            native.wait('CHANGED_EVENT', victim)
            api.close()
            node.start()
    finally:
        native.process.kill()
        native.process.wait()
