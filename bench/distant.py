# SPDX-License-Identifier: Apache-2.0
"""Three nodes whose messages are delayed. Needs network namespaces (root)."""
import sys

from harness import cluster, netns
from measure import processor_s, program

why_not = netns.why_not


class Distant:
    """Like nodes.Cluster, but clients must be started inside `with entered()`. The one-way delay between leader and
    follower is `delay_ms`."""

    def __init__(self, directory, delay_ms):
        self.cluster = cluster.Cluster(3, directory, ["--heartbeat", "100ms", "--checkpoint-journal-bytes", "64MiB"])
        self.entered = self.cluster.network.switch.entered
        try:
            for node in self.cluster:
                node.program = program()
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
        return [(node.address, cluster.CLIENT_PORT) for node in (self.led_by, *self.cluster.others(self.led_by))]

    def processor_s(self):
        return sum(processor_s(node.process) for node in self.cluster)

    def stop(self):
        self.cluster.close()
