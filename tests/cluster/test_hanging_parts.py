# SPDX-License-Identifier: Apache-2.0
"""Parts of some nodes hang or are slow, while enough of the cluster works."""
import random
import threading
import time

import pytest

from harness.faults.nemesis import hanging
from harness.faults.power import Power
from harness.pace import leisure


def is_written(node, path='/v1/znodes/a', timeout_s=30):
    reply = node.ask('PUT', path, b'x', timeout_s=timeout_s)
    return reply is not None and reply.status in (200, 201)


@pytest.mark.long
def test_leader_that_does_not_execute_is_replaced(make_cluster):
    cluster = make_cluster(3).start()
    assert is_written(cluster[1])
    leader = cluster.leader()
    others = cluster.others(leader)
    with hanging(leader.process, 'apply'):
        cluster.wait(lambda: is_written(others[0], timeout_s=3), 'a write through another node')
        assert cluster.leader(among=others) != leader
        cluster.wait(lambda: not leader.is_ready(), 'the node that does not execute is not ready')
    cluster.wait_ready([leader])


@pytest.mark.long
def test_reads_need_only_heartbeats(make_cluster):
    """The leader's messages are dropped, except on the heartbeat connections, and no client writes. Such a leader is
    replaced after some heartbeats, so they are slow here. TCP's acknowledgements pass: without them, the other nodes
    would stop sending after 200 ms."""
    def read_at_every_node():
        for node in cluster:
            reply = node.ask('GET', '/v1/znodes/a', timeout_s=30)
            assert reply is not None and reply.status == 200, f'{node}: {reply}'

    cluster = make_cluster(3, '--heartbeat', f'{leisure(500):.0f}ms').start()
    assert is_written(cluster[1])
    read_at_every_node()  # so that no node lacks the write
    leader = cluster.leader()
    leader.space.run('nft', '-f', '-', input="""table inet hole {
        chain out { type filter hook output priority 0; oifname "peer" meta priority != 0:6 tcp flags & psh != 0 drop; }
    }""")
    read_at_every_node()


@pytest.mark.long
def test_leader_is_elected_despite_a_hanging_disk_and_broken_links(make_cluster, library):
    """Three of five nodes work and reach each other. A leader is elected, whichever node campaigns first."""
    cluster = make_cluster(5)
    power = Power(cluster, library, random.Random(1))
    cluster.start()
    hangs, lonely, *whole = cluster
    power.losses[hangs.number].hang()
    cluster.network.lose(1, [link for other in whole[:2] for link in ((lonely.number, other.number), (other.number, lonely.number))])
    for _ in range(12):
        cluster.wait(lambda: is_written(whole[0], timeout_s=5), 'a write')
        leader = cluster.leader(among=whole + [lonely])
        leader.kill()
        leader.spawn()


@pytest.mark.long
def test_slow_disks_on_all_nodes_do_not_cause_repeated_elections(make_cluster, library):
    """A flush takes 3 s on every node. They elect a leader, and writes succeed at that pace."""
    cluster = make_cluster(3).start()  # with fast disks, because a node flushes often while it creates its files
    cluster.stop()
    power = Power(cluster, library, random.Random(1))
    for node in cluster:
        power.losses[node.number].delay_us = 3000000
        node.environ = power.losses[node.number].environment()
        node.spawn()
    cluster.wait_ready(deadline_s=180)
    round_before = int(cluster.leader().status()['ballot'].split('.')[0])
    answers = []

    def write(node):
        end = time.monotonic() + 40
        while time.monotonic() < end:
            answers.append(is_written(node, f'/v1/znodes/n{node.number}'))

    writers = [threading.Thread(target=write, args=(node,)) for node in cluster]
    for writer in writers:
        writer.start()
    for writer in writers:
        writer.join()
    assert sum(answers) >= 9
    assert int(cluster.leader().status()['ballot'].split('.')[0]) <= round_before + 2
