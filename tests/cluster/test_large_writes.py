# SPDX-License-Identifier: Apache-2.0
"""Clients write large values through followers, more at a time than fit into the leader's log."""
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.cluster import received_bytes
from harness.pace import leisure
from .writes import PATIENCE_S, write_often

pytestmark = pytest.mark.xdist_group('much disk')  # run these tests one at a time


@pytest.mark.parametrize('length, writers, times', [(1000000, 12, 5), (100000, 96, 5)])
def test_large_writes_wait_for_each_other(make_cluster, length, writers, times):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    followers = cluster.others(leader)
    with ThreadPoolExecutor(writers) as pool:
        written = [pool.submit(write_often, followers[i % 2], f'/v1/znodes/large{i}', bytes([i]) * length, times)
                   for i in range(writers)]
        replies = [reply for one in written for reply in one.result()]
    assert [reply for reply in replies if reply is None or reply.status not in (200, 201)] == []
    assert all(node.alive() for node in cluster)
    zxid = max(reply.zxid for reply in replies)
    cluster.wait(lambda: cluster.same_state(zxid) is not None, 'all nodes have the same state')
    cluster.check_logs()


def test_large_writes_on_narrow_links_do_not_change_the_leader(make_cluster):
    """Heartbeats do not queue behind the writes, and data in flight is not sent again. The heartbeat is long, because
    a leader that waits for a processor for two heartbeats is rightly replaced. The links need 16 for the writes."""
    writers, length = 8, 1000000
    cluster = make_cluster(3, '--heartbeat', f'{leisure(400):.0f}ms').start()
    leader = cluster.leader()
    ballot = leader.status()['ballot']
    for node in cluster:
        cluster.network.narrow(node.number, '20mbit')
    patient = {'Prefer': f'wait={PATIENCE_S - 5}'}
    with ThreadPoolExecutor(writers) as pool:
        written = [pool.submit(write_often, cluster[1 + i % 3], f'/v1/znodes/large{i}', bytes([i]) * length, 1, patient)
                   for i in range(writers)]
        replies = [reply for one in written for reply in one.result()]
    assert [reply for reply in replies if reply is None or reply.status not in (200, 201)] == []
    assert cluster.leader().status()['ballot'] == ballot
    assert max(received_bytes(node) for node in cluster.others(leader)) < (writers + 1) * length


def test_former_leader_catches_up_during_large_writes(make_cluster):
    """Its entries are from an earlier ballot, and the log grows about as fast as it receives the new ones."""
    cluster = make_cluster(3).start()
    left = cluster.leader()
    others = cluster.others(left)
    stopping = threading.Event()

    def write(number):
        while not stopping.is_set():
            others[number % 2].ask('PUT', f'/v1/znodes/large{number}', bytes(300000), timeout_s=PATIENCE_S)

    with ThreadPoolExecutor(8) as pool:
        writers = [pool.submit(write, number) for number in range(8)]
        try:
            left.terminate()
            missed = others[0].ask('GET', '/v1/znodes').zxid + 100
            cluster.wait(lambda: others[0].ask('GET', '/v1/znodes').zxid > missed, 'writes that it misses')
            left.spawn()
            cluster.wait_ready([left], deadline_s=10)
        finally:
            stopping.set()
    assert all(writer.result() is None for writer in writers)


def test_leader_whose_large_packets_are_dropped_is_replaced(make_cluster):
    """Simulates a router with a smaller MTU that drops packets silently. The leader's heartbeats still arrive."""
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    leader.space.run('nft', '-f', '-', input="""table inet hole {
        chain out { type filter hook output priority 0; oifname "peer" meta length > 1000 drop; }
    }""")
    other = cluster.others(leader)[0]
    cluster.wait(lambda: (reply := other.ask('PUT', '/v1/znodes/a', bytes(10000))) and reply.status in (200, 201),
                 'a write through another node')
    assert cluster.leader(among=cluster.others(leader)) != leader
