# SPDX-License-Identifier: Apache-2.0
"""Three nodes whose messages are delayed. Needs network namespaces (root)."""
import sys

from harness import netns
from harness.cluster import Cluster


class Distant:
    """Like nodes.Measured, but clients must be started inside `with entered()`. The one-way delay between leader and
    follower is `delay_ms`."""

    def __init__(self, directory, delay_ms):
        self.cluster = Cluster.for_faults(netns.Network(3), directory, ["--heartbeat", "100ms", "--checkpoint-journal-bytes", "64MiB"])
        self.entered = self.cluster.network.switch.entered
        try:
            self.led_by = self.cluster.start().leader()
            for node in self.cluster.others(self.led_by):
                self.cluster.network.delay(node.number, delay_ms)
        except BaseException:
            self.stop()
            raise

    def ports(self):
        """Returns the leader's address first, so that a single client connects to the leader."""
        if self.cluster.leader() is not self.led_by:
            sys.exit("the leader has changed, so the delays are wrong")
        return [(node.address, node.port) for node in (self.led_by, *self.cluster.others(self.led_by))]

    def __iter__(self):
        return iter(self.cluster)

    def stop(self):
        self.cluster.close()
