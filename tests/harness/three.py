# SPDX-License-Identifier: Apache-2.0
"""A cluster of three nodes, any of which may be killed."""
import concurrent.futures
import contextlib
import itertools
import threading

from harness.client import Client, expect
from harness.examples import loopback_address
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until

DEAD_S = 1
ALIVE_S = 2  # how long all three run between two kills


class Cluster:
    """Uses its own loopback address, so that no other process takes the port of a node that is down."""

    def __init__(self, directory, *options):
        place = loopback_address()
        peers = ','.join(f'{n}={place}:{2280 + n}' for n in (1, 2, 3))
        self.nodes = {n: Daemon(directory / str(n), '--id', n, '--peers', peers, '--map-size', '1GiB', *options,
                                listen=f'{place}:{2180 + n}', host=place) for n in (1, 2, 3)}
        for node in self.nodes.values():
            node.spawn()
        for node in self.nodes.values():
            node.await_ready()

    def client(self, number):
        node = self.nodes[number]
        return Client(node.port, host=node.host)

    def leader(self):
        return wait_until(self._look_for_leader, what='a leader')

    def _look_for_leader(self):
        for number, node in self.nodes.items():
            if node.alive():
                api = self.client(number)
                leader = expect(api.request('GET', '/v1/cluster'), 200).json['leader']
                api.close()
                if leader and self.nodes[leader].alive():
                    return leader
        return None

    def hosts(self, first):
        """Returns a connect string of all nodes that begins with node `first`."""
        order = [first, *(n for n in self.nodes if n != first)]
        return ','.join(self.nodes[n].listen for n in order)

    @contextlib.contextmanager
    def killing(self, *victims):
        """Kills (SIGKILL) and restarts these nodes one after the other while the `with` block runs. The first one is
        killed even if the block is short."""
        over = threading.Event()

        def kill():
            for victim in itertools.cycle(victims):
                self.nodes[victim].kill()
                over.wait(DEAD_S)
                self.nodes[victim].start()
                if over.wait(patience(ALIVE_S)):
                    return

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            killer = pool.submit(kill)
            try:
                yield
            finally:
                over.set()
            killer.result()
