# SPDX-License-Identifier: Apache-2.0
"""Simulates power cuts: SIGKILL, and then a random part of the unsynced writes is undone (tests/harness/faults/powerloss.py)."""
import signal

from harness.faults.powerloss import PowerLoss

FLUSHES_US = (200, 500, 20000)  # durations of a flush; a slow disk has more unsynced data to lose


class Power:
    """Controls the power of every node of a cluster. Create it before the first start."""

    def __init__(self, cluster, library, chance, lie=False):
        self.cluster, self.chance = cluster, chance
        self.losses = {}
        for node in cluster:
            self.losses[node.number] = PowerLoss(library, node.directory,
                                                 cluster.directory / f'unsynced{node.number}', lie)
            self._renew(node)

    def _renew(self, node):
        """Chooses a new random flush duration for the node's next start."""
        loss = self.losses[node.number]
        loss.delay_us = self.chance.choice(FLUSHES_US)
        node.environ = loss.environment()

    def cut(self, nodes=None):
        """Cuts the power of these nodes (by default all) at the same time. Does not restart them."""
        nodes = list(self.cluster if nodes is None else nodes)
        for node in nodes:
            if node.alive():
                node.send(signal.SIGKILL)
        for node in nodes:
            node.kill()
            self.losses[node.number].strike(self.chance)
            self._renew(node)

    def strike_at_kills(self, share):
        """Turns this share of all later kills and terminations into power cuts."""
        def died(node):
            loss = self.losses[node.number]
            if self.chance.random() < share:
                loss.strike(self.chance)
            else:
                loss.reset()
            self._renew(node)

        for node in self.cluster:
            node.on_death = died

    def undone(self):
        """Returns the number of sectors undone on all nodes."""
        return sum(loss.undone['sectors'] for loss in self.losses.values())
