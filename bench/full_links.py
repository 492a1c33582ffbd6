# SPDX-License-Identifier: Apache-2.0
"""Runs seven nodes on 100 Mbit/s links, each with a client that repeatedly writes 1 MB. Measures the throughput, and
how much data is logged twice. The leader's link carries every value six times, so the upper bound is 2.1 MB/s.

Needs network namespaces (root). There is no pass or fail."""
import argparse
import pathlib
import shutil
import sys
import tempfile
import threading
import time

from harness import netns
from harness.cluster import Cluster, journal_bytes
from measure import BUILD, row

VALUE_BYTES = 1000000


class Writer(threading.Thread):
    """Writes through one node until it is stopped."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.stopped = node, threading.Event()
        self.done = self.failed = 0
        self.start()

    def run(self):
        while not self.stopped.is_set():
            reply = self.node.ask('PUT', f'/v1/znodes/large{self.node.number}', bytes(VALUE_BYTES), timeout_s=30)
            if reply is not None and reply.status in (200, 201):
                self.done += 1
            else:
                self.failed += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--nodes', type=int, default=7)
    parser.add_argument('--rate', default='100mbit')
    parser.add_argument('--seconds', type=int, default=30)
    arguments = parser.parse_args()
    reason = netns.why_not()
    if reason is not None:
        sys.exit(f'full links cannot be measured here: {reason}')
    directory = pathlib.Path(tempfile.mkdtemp(prefix='links-', dir=BUILD))
    cluster = Cluster.for_faults(netns.Network(arguments.nodes), directory)
    try:
        cluster.start()
        for node in cluster:
            cluster.network.narrow(node.number, arguments.rate)
        leader = cluster.leader()
        before, began = journal_bytes(leader), time.monotonic()
        writers = [Writer(node) for node in cluster]
        time.sleep(arguments.seconds)
        for writer in writers:
            writer.stopped.set()
        for writer in writers:
            writer.join()
        passed, done = time.monotonic() - began, sum(writer.done for writer in writers)
        name = f'{arguments.nodes} nodes, {arguments.rate}, 1 client each, 1 MB'
        row(name, done * VALUE_BYTES / 1e6 / passed, 'MB/s', aim='>= 1.80' if arguments.nodes == 7 else '')
        row('  not answered', sum(writer.failed for writer in writers), '', aim='0')
        row('  journal of a node, per byte of values', (journal_bytes(leader) - before) / max(done, 1) / VALUE_BYTES, '')
    finally:
        cluster.close()
    shutil.rmtree(directory, ignore_errors=True)


if __name__ == '__main__':
    main()
