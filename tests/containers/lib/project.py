# SPDX-License-Identifier: Apache-2.0
"""Runs the cluster of docker/compose.yaml with a unique project name and address."""
import uuid

import pytest

from harness import debian13
from harness.client import Client
from harness.loopback import loopback_address
from harness.node import FAULTS
from harness.wait import wait_until
from . import engine

FILE = engine.SOURCE / 'docker/compose.yaml'
NODES = (1, 2, 3)
DEADLINE_S = 30


def current_compose():
    """Returns the command of a Compose that is newer than Debian 12's. Skips the test if there is none."""
    command, unpacked = engine.compose_command(), engine.SOURCE / 'build/compose'
    if command != ['docker-compose']:
        return command
    if reason := debian13.fetch(unpacked, ['docker-compose'], ['usr/bin/docker-compose']):
        pytest.skip(reason)
    return [str(unpacked / 'docker-compose')]


class Project:
    def __init__(self, image, file=FILE):
        self.name, self.address = f'curlewtest{uuid.uuid4().hex[:8]}', loopback_address()
        self.image, self.file = image, file
        self.printed = {}  # logs by container, kept after the container is removed

    # ---- Compose ----

    def compose(self, *arguments, address=None):
        environ = {'CURLEW_IMAGE': self.image, 'CURLEW_ADDRESS': address or self.address}
        return engine.run(*engine.compose_command(), '-f', str(self.file), '-p', self.name, *arguments, environ=environ)

    def up(self, *arguments):
        self.keep_logs()
        self.compose('up', '-d', *arguments)

    def down(self, *arguments):
        self.keep_logs()
        self.compose('down', '--remove-orphans', *arguments)

    def close(self):
        self.down('-v')

    # ---- Containers ----

    def container(self, node):
        found = engine.docker('ps', '-a', '-q', '--filter', f'label=com.docker.compose.project={self.name}',
                              '--filter', f'label=com.docker.compose.service=n{node}').split()
        return found[0] if found else None

    def network(self):
        return f'{self.name}_default'

    def volume(self, node):
        return f'{self.name}_n{node}'

    def ip(self, node):
        return engine.inspect(self.container(node))['NetworkSettings']['Networks'][self.network()]['IPAddress']

    def state(self, node):
        return engine.inspect(self.container(node))['State']

    def is_healthy(self, node):
        return self.state(node)['Health']['Status'] == 'healthy'

    def health(self, node):
        """Returns the output of `curlewd health` inside the container."""
        return engine.docker('exec', self.container(node), 'curlewd', 'health', check=False)

    def log(self, node):
        return engine.logs(self.container(node))

    def keep_logs(self):
        for node in NODES:
            container = self.container(node)
            if container is not None:
                self.printed[container] = engine.logs(container)

    def check_logs(self):
        """Checks that no node has logged a fault, except that a peer's name resolved to the address of another node."""
        self.keep_logs()
        for text in self.printed.values():
            for line in text.splitlines():
                assert not FAULTS.search(line) or "'s address for node" in line, f'{line}\n{text[-4000:]}'

    # ---- Nodes ----

    def port(self, node):
        return 2180 + node

    def client(self, node, **more):
        return Client(self.port(node), host=self.address, **more)

    def ask(self, node, url):
        """Returns the reply to a GET, or None if the node does not answer."""
        client = self.client(node, timeout_s=5)
        try:
            return client.request('GET', url)
        except OSError:
            return None
        finally:
            client.close()

    def is_ready(self, node):
        reply = self.ask(node, '/readyz')
        return reply is not None and reply.status == 200

    def wait_ready(self, *nodes):
        for node in nodes or NODES:
            wait_until(lambda: self.is_ready(node), DEADLINE_S, f'n{node} is ready; log:\n{self.log(node)}')

    def wait_healthy(self, *nodes):
        for node in nodes or NODES:
            wait_until(lambda: self.is_healthy(node), DEADLINE_S, f'n{node} is healthy')

    def leader(self):
        self.wait_ready()
        return wait_until(lambda: self.ask(1, '/v1/cluster').json['leader'], DEADLINE_S, 'there is a leader')

    def others(self, node):
        return [other for other in NODES if other != node]
