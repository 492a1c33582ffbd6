# SPDX-License-Identifier: Apache-2.0
"""The hosts of a ZooKeeper ensemble, on which an operator runs `curlewd take-over`. Plays the part of systemd. Used by
tests and benchmarks."""
import contextlib
import subprocess

from harness.client import Client, expect
from harness.closed import root_token
from harness.cluster import Cluster
from harness.node import binary, environment
from harness.pace import patience

STEP_DEADLINE_S = 300


class Takeover(contextlib.ExitStack):
    """Takes running servers with the interface of ensemble.ZooKeeper; host N has the Nth. At the end of the `with`
    block it stops all servers, and checks how the nodes exited."""

    def __init__(self, directory, zookeepers, *options):
        super().__init__()
        self.zookeepers = dict(enumerate(zookeepers, 1))
        self.hosts = ','.join(f'127.0.0.1:{server.port}' for server in zookeepers)
        for server in zookeepers:
            self.callback(server.stop)
        self.cluster = Cluster(len(zookeepers), directory, ['--access', 'closed', *options], listen='127.0.0.1:0')
        self.nodes = self.cluster.nodes
        self.callback(self.cluster.stop)
        for node, server in zip(self.cluster, zookeepers):
            node.listen, node.port = f'127.0.0.1:{server.port}', server.port

    def curlewd(self, number, *arguments):
        node = self.nodes[number]
        return subprocess.run([binary(), *arguments, '--data-dir', node.directory, '--listen', node.listen, *node.arguments()],
                              env=environment(), capture_output=True, text=True, timeout=patience(STEP_DEADLINE_S))

    def arm(self, *numbers, options=()):
        """Runs `take-over` on these hosts, or on all. Starts their nodes with the settings that it prints."""
        for number in numbers or self.nodes:
            ended = self.curlewd(number, 'take-over', self.zookeepers[number].directory / 'zoo.cfg', *options)
            assert ended.returncode == 0, ended.stderr
            self.nodes[number].environ = dict(line.split('=', 1) for line in ended.stdout.splitlines())
            if not self.nodes[number].alive():
                self.nodes[number].spawn()

    def status(self, number):
        return self.curlewd(number, 'health').stdout

    def wait_status(self, number, text, deadline_s=30):
        self.cluster.wait(lambda: text in self.status(number), f'node {number} says "{text}"', deadline_s)

    def wait_until_armed(self, deadline_s=30):
        for number in self.nodes:
            self.wait_status(number, 'ready to take over', deadline_s)

    def is_fenced(self, number):
        return (self.nodes[number].directory / 'zookeeper-replaced').exists()

    def start_zookeeper(self, number):
        """Does nothing if the server runs, or if the unit's condition would keep it from starting."""
        if self.zookeepers[number].process.poll() is not None and not self.is_fenced(number):
            self.zookeepers[number].spawn()

    def stop_zookeeper(self, *numbers):
        """Stops the servers of these hosts, or of all, at the same time. Uses SIGTERM, as systemd does."""
        processes = [self.zookeepers[number].process for number in numbers or self.zookeepers]
        for process in processes:
            process.terminate()
        for process in processes:
            process.wait(patience(STEP_DEADLINE_S))

    def get(self, url, number=1):
        """Sends a GET to this node as the root user, and returns the JSON reply."""
        with contextlib.closing(Client(self.nodes[number].port, token=root_token(self.nodes[number]))) as api:
            return expect(api.request('GET', url), 200).json

    def wait_until_all_vote(self, deadline_s=60):
        for number in self.nodes:
            self.cluster.wait(lambda: self.status(number) == 'ready\n', f'node {number} is ready', deadline_s)
        self.cluster.wait(lambda: [member['state'] for member in self.get('/v1/cluster/members')['members']] == ['voting'] * len(self.nodes),
                          'all nodes vote', deadline_s)
