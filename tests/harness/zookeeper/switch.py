# SPDX-License-Identifier: Apache-2.0
"""Replaces real ZooKeepers with three Curlew nodes (--access closed) at the same addresses, as an operator would
with `curlewd adopt`."""
import contextlib
import subprocess
import time

from harness.client import Client, expect
from harness.closed import root_token
from harness.cluster import Cluster
from harness.node import binary, environment
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper import ensemble

NODES = 3
STEP_DEADLINE_S = 300


class Switch:
    """Takes running ZooKeepers. At the end of the `with` block it stops all servers, and checks how the nodes
    exited."""

    def __init__(self, directory, zookeepers, *options):
        self.zookeepers = zookeepers
        self.hosts = ','.join(f'127.0.0.1:{server.port}' for server in zookeepers)
        self.directory, self.options = directory, options
        self.nodes, self.followers = {}, []

    def __enter__(self):
        with contextlib.ExitStack() as self.ending:
            for server in self.zookeepers:
                self.ending.callback(server.stop)
            self._assign_nodes()
            self.ending = self.ending.pop_all()
        return self

    def __exit__(self, *_):
        self.ending.close()

    def _assign_nodes(self):
        """Node 1 gets the address and the data of ZooKeeper's leader."""
        self.leader, = (server for server in self.zookeepers if ensemble.state(server.port) in ('leader', 'standalone'))
        self.followers = [server for server in self.zookeepers if server is not self.leader]
        ports = [server.port for server in (self.leader, *self.followers)] + ensemble.free_ports(NODES)
        cluster = Cluster(NODES, self.directory, ['--access', 'closed', *self.options], listen='127.0.0.1:0')
        for node, port in zip(cluster, ports):
            node.listen = f'127.0.0.1:{port}'
        self.nodes = cluster.nodes
        self.ending.callback(cluster.stop)

    def adopt(self, *more):
        """Runs `curlewd adopt` on the leader's directory."""
        node = self.nodes[1]
        ended = subprocess.run([binary(), 'adopt', self.leader.directory / 'data', '--data-dir', node.directory, *node.arguments(), *more],
                               env=environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=patience(STEP_DEADLINE_S))
        assert ended.returncode == 0, ended.stdout

    @staticmethod
    def stop(*servers):
        """Stops these ZooKeepers at the same time. Uses SIGTERM, as systemd does."""
        for server in servers:
            server.process.terminate()
        for server in servers:
            server.process.wait(patience(STEP_DEADLINE_S))

    def run(self):
        """Stops the ZooKeepers, adopts, and starts the nodes. Returns when node 1 is ready."""
        self.stop(*self.followers)
        self.stop(self.leader)
        self.adopt(*(['--stopped-last'] if self.followers else []))
        self.adopted_at = time.monotonic()
        for node in self.nodes.values():
            node.spawn()
        self.nodes[1].await_ready()

    def root(self, number=1):
        """Returns an HTTP client of this node that uses its root token."""
        return Client(self.nodes[number].port, token=root_token(self.nodes[number]))

    def get(self, url, number=1):
        """Sends a GET to this node as the root user, and returns the JSON reply."""
        with contextlib.closing(self.root(number)) as api:
            return expect(api.request('GET', url), 200).json

    def wait_for_three_voters(self):
        for node in self.nodes.values():
            node.await_ready()
        wait_until(lambda: [member['state'] for member in self.get('/v1/cluster/members')['members']] == ['voting'] * NODES, what='three voters')
