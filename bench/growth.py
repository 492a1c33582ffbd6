# SPDX-License-Identifier: Apache-2.0
"""Shows how the nodes' processor time grows with the size of a job. Each job runs at its size and at ten times that
size, each time on new nodes. A ratio of 10 is linear, and 100 is quadratic.

A file of jobs has a list JOBS of (part, name, size, nodes, run), where `nodes` is the size of the cluster.
run(cluster, size, measured) prepares the job, and does its work in `with measured():`. --only selects a part."""
import contextlib
import os
import shutil
import statistics

import growth_depth
import growth_history
import growth_queues
from measure import ROUNDS
from nodes import Measured, all_processor_s
from watch import ROOM

JOBS = [*growth_queues.JOBS, *growth_depth.JOBS, *growth_history.JOBS]
PARTS = list(dict.fromkeys(job[0] for job in JOBS))
FACTOR, AIM = 10, 15


def cost_s(directory, nodes, run, size):
    """Runs a job once, and returns the processor time of all nodes during its measured work."""
    spent = []

    @contextlib.contextmanager
    def measured():
        before = all_processor_s(cluster)
        yield
        spent.append(all_processor_s(cluster) - before)

    os.mkdir(directory)
    cluster = Measured(directory, nodes, *ROOM)
    try:
        run(cluster, size, measured)
    finally:
        cluster.stop()
        shutil.rmtree(directory)
    return sum(spent)


def table(directory, only):
    print(f"{'':46} {'size':>8} {'ms':>9} {'size':>8} {'ms':>9} {'ratio':>6}  aim")
    for part, name, size, nodes, run in JOBS:
        if only not in (None, part):
            continue
        pairs = [[cost_s(f"{directory}/growth", nodes, run, one) for one in (size, FACTOR * size)] for _ in range(ROUNDS)]
        small, large = (statistics.median(column) * 1000 for column in zip(*pairs))
        print(f"{name:46} {size:8,} {small:9,.1f} {FACTOR * size:8,} {large:9,.1f} {large / small:6.1f}  <= {AIM}", flush=True)
