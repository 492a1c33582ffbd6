# SPDX-License-Identifier: Apache-2.0
"""Measures what ordinary clients get while others overload a cluster of three. Needs root, for network namespaces.

  overload.py [SECONDS [CASE]...]"""
import sys
import tempfile
import time

from harness import netns
from harness.cluster import Cluster, journal_bytes
from harness.load import overloading

TIMEOUT_S = 10
PAYLOAD = 480 / 512  # of a sector of the journal
EQUAL = {'leader': 100, 'follower': 100, 'other': 100}
SLOW = {'follower': 20}

# name: (Mbit/s of the narrow links, the load)
CASES = {
    'import': (SLOW, lambda leader, follower, other: overloading.imports(leader, 15)),
    'pieces': (SLOW, lambda leader, follower, other: overloading.writers(leader, 16, 7000)),
    'disk': ({}, lambda leader, follower, other: overloading.hanging_disk(follower, leader)),
    'writers': (EQUAL, lambda leader, follower, other: overloading.writers(leader, 64, 1000000)),
    'forwarded': (EQUAL, lambda leader, follower, other: overloading.writers(follower, 64, 1000000)),
    'pipelines': (EQUAL, lambda *nodes: overloading.pipelines(nodes, 24, 20000, 100)),
}


def slowest(clients, *kinds):
    return max((client.longest_s for client in clients if any(kind in client.what for kind in kinds)), default=0)


def run(cluster, name, seconds):
    links, load = CASES[name]
    leader = cluster.leader()
    nodes = dict(zip(EQUAL, [leader, *cluster.others(leader)]))
    for role, rate in links.items():
        cluster.network.narrow(nodes[role].number, f'{rate}mbit')
    clients = [client for node in cluster for client in overloading.renewers(node, TIMEOUT_S)]
    clients += [client for node in cluster if name != 'disk' or node != nodes['follower']
                for client in overloading.small_clients(node, TIMEOUT_S)]
    with load(*nodes.values()) as loaders:
        before = journal_bytes(leader)
        time.sleep(seconds)
        rate = (journal_bytes(leader) - before) * PAYLOAD / seconds
        overloading.stop(clients)
    # The leader's link carries each write to both followers.
    most = min((mbit * 125000 / (2 if role == 'leader' else 1) for role, mbit in links.items()), default=0)
    failed = sum(count for outcome, count in overloading.outcomes(clients).items() if outcome != 'ok')
    print(f'{name:10} {failed:6} {slowest(clients, "of a session", "renewal of a lock"):8.2f} {slowest(clients, "ttl"):8.2f} '
          f'{slowest(clients, "small", "ZooKeeper"):8.2f} {f"{rate / most:.0%}" if most else "":>8}  {dict(overloading.outcomes(loaders))}',
          flush=True)
    for client in clients:
        if set(client.outcomes) != {'ok'}:
            print(f'    {client}')


def main(seconds='60', *names):
    print('           failed   the slowest, in s:           link  replies to the load\n'
          '                   renewal      ttl    small')
    for name in names or CASES:
        with tempfile.TemporaryDirectory(dir='/dev/shm') as directory:
            cluster = Cluster.for_faults(netns.Network(3), directory, ['--heartbeat', '100ms'])
            try:
                run(cluster.start(), name, float(seconds))
            finally:
                cluster.close()


if __name__ == '__main__':
    main(*sys.argv[1:])
