# SPDX-License-Identifier: Apache-2.0
"""Random faults, in sequence and overlapping, while clients use all nodes. Both tests together take two minutes.
CURLEW_LONG=1 makes it more than ten, and CURLEW_SECONDS sets any duration."""
import os
import random

from harness.faults.nemesis import FAULTS, Nemesis
from harness.faults.power import Power
from harness.load.workload import Workload

SECONDS = int(os.environ.get('CURLEW_SECONDS') or
              (800 if os.environ.get('CURLEW_LONG') == '1' else 120))
RECOVERY_S = 30


def run(cluster, workload, nemesis, seconds):
    cluster.start()
    workload.begin()

    def recovered():
        cluster.wait_ready(deadline_s=RECOVERY_S)
        workload.wait_progress(writes=10, deadline_s=RECOVERY_S)

    try:
        # A run with fewer writes would prove nothing.
        nemesis.run(seconds, recovered, lambda: workload.acknowledged() > 5 * seconds)
        workload.finish()
    finally:
        print({name: count for name, count in nemesis.done.items() if count})


def test_three_nodes_survive_random_faults(make_cluster, library, seed):
    """A killed node may also lose the writes that it had not synced."""
    cluster = make_cluster(3, '--checkpoint-journal-bytes', 4 << 20)
    Power(cluster, library, random.Random(f'power/{seed}')).strike_at_kills(0.5)
    run(cluster, Workload(cluster, seed), Nemesis(cluster, seed), 3 * SECONDS // 4)


def test_five_nodes_survive_random_faults(make_cluster, seed):
    cluster = make_cluster(5, '--checkpoint-journal-bytes', 4 << 20)
    run(cluster, Workload(cluster, seed), Nemesis(cluster, seed, list(FAULTS)), SECONDS // 4)
