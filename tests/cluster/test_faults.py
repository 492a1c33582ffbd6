# SPDX-License-Identifier: Apache-2.0
"""One fault at a time, with a check of what must keep working during it. Tests with a workload end by checking all
replies that its clients received."""
import contextlib
import random
import re
import statistics
import time

import pytest

from harness.checkers.history import OK
from harness.connection import Lost
from harness.faults.nemesis import deaf, delayed, flapping, isolated, killed, lost, mute, narrow, paused, refused, restarting, split, terminated
from harness.faults.powerloss import PowerLoss
from harness.load.clients import Client
from harness.load.workload import Workload
from harness.pace import leisure, patience

FAILOVER_S = 10   # time limit until the cluster serves again; the benchmarks measure the real time
BIG = 20000       # size in bytes of the values sent over a narrow link
PLAIN = {Client.get: 40, Client.put: 40, Client.compare_and_set: 20}


def at_work(cluster, seed, **more):
    workload = Workload(cluster.start(), seed, **more).begin()
    workload.wait_progress()
    return cluster, workload


@pytest.fixture
def three(make_cluster, seed):
    return at_work(make_cluster(3), seed)


@pytest.fixture
def calm(make_cluster, seed):
    """Three nodes, with a workload in which no request may fail."""
    return at_work(make_cluster(3), seed, calm=True)


@pytest.fixture
def five(make_cluster, seed):
    return at_work(make_cluster(5), seed)


def serves_without(cluster, workload, node):
    """Checks that the other nodes elect one of themselves and accept writes."""
    others = cluster.others(node)
    assert cluster.leader(among=others, deadline_s=FAILOVER_S) is not node
    for other in others:
        workload.wait_progress([other], writes=5, deadline_s=FAILOVER_S)


def pin_half_of_the_clients(workload, nodes):
    """Keeps writes going at these nodes. The other clients spend most of their time waiting at nodes without a leader."""
    for client in workload.clients[::2]:
        client.through = nodes


def goes_on_with_all(cluster, workload):
    """Checks that every node is ready and accepts writes again."""
    cluster.wait_ready()
    for node in cluster:
        workload.wait_progress([node], writes=5, deadline_s=FAILOVER_S)


@pytest.mark.long
def test_a_quiet_cluster_has_one_leader_all_the_time(calm):
    cluster, workload = calm
    before = cluster.leader().status()['ballot']
    workload.wait_progress(writes=300, deadline_s=60)
    assert cluster.leader().status()['ballot'] == before
    workload.finish()
    strange = workload.failures(0)
    assert not strange, f'{len(strange)} requests failed without a fault: {strange[:5]}'


# ---- Processes ----

@pytest.mark.parametrize('fault', [killed, paused])
def test_other_nodes_continue_without_the_leader(three, fault):
    cluster, workload = three
    for _ in range(2):
        leader = cluster.leader()
        with fault(leader):
            serves_without(cluster, workload, leader)
        goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('fault', [killed, paused, isolated])
def test_a_lost_follower_changes_nothing(three, fault):
    cluster, workload = three
    leader = cluster.leader()
    before = leader.status()['ballot']
    follower = cluster.others(leader)[0]
    with fault(follower) if fault is not isolated else isolated(cluster, follower):
        for node in cluster.others(follower):
            workload.wait_progress([node], deadline_s=FAILOVER_S)
        assert leader.status()['ballot'] == before
    goes_on_with_all(cluster, workload)
    workload.finish()


def test_terminated_leader_hands_over(calm):
    """No request to another node fails."""
    cluster, workload = calm
    for _ in range(3):
        leader = cluster.leader()
        workload.leave(leader)
        begin = time.monotonic_ns()
        with terminated(leader):
            serves_without(cluster, workload, leader)
        failed = workload.failures(begin)
        assert not failed, f'{len(failed)} requests failed on running nodes: {failed[:5]}'
        workload.through = list(cluster)
        goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_cluster_serves_while_its_leader_is_in_a_restart_loop(three, seed):
    cluster, workload = three
    leader = cluster.leader()
    with restarting(leader, random.Random(seed)):
        for node in cluster.others(leader):
            workload.wait_progress([node], writes=100, deadline_s=60)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_cluster_recovers_from_restart_loops_of_all_nodes(three, seed):
    cluster, workload = three
    with contextlib.ExitStack() as stack:
        for node in cluster:
            stack.enter_context(restarting(node, random.Random(f'{seed}/{node.number}'), 0.5))
        time.sleep(8)
    goes_on_with_all(cluster, workload)
    workload.finish()


def test_rolling_restart_fails_no_request(calm):
    """Every node restarts, including the leader, while clients use the other nodes."""
    cluster, workload = calm
    for node in list(cluster):
        workload.leave(node)
        begin = time.monotonic_ns()
        with terminated(node):
            workload.wait_progress(deadline_s=FAILOVER_S)
        cluster.wait_ready()
        workload.through = list(cluster)
        failed = workload.failures(begin)
        assert not failed, f'{len(failed)} requests failed: {failed[:5]}'
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('fault', [killed, paused])
def test_node_without_a_quorum_serves_only_local_reads(three, fault):
    cluster, workload = three
    leader = cluster.leader()
    alone, other = cluster.others(leader)
    probe = workload.probe(alone)
    with fault(leader, other):
        cluster.wait(lambda: not alone.is_ready(), 'a node without a quorum is not ready')
        assert alone.ask('GET', '/livez').status == 200
        assert alone.ask('GET', '/v1/znodes/p/0a?consistency=local').status == 200
        cluster.wait(lambda: alone.status()['leader'] is None, 'the node has no leader')
        assert probe.get('/p/0a').status == 503
        write = probe.put('/r/0', keyed=False)
        assert (write.outcome, write.status) in (('not_applied', 503), ('unknown', 504)), write
        reply = alone.ask('GET', '/v1/znodes/p/0a', headers={'Prefer': 'wait=1'})
        assert (reply.status, reply.problem) == (503, 'no-leader') and reply.headers['Retry-After']
    goes_on_with_all(cluster, workload)
    workload.finish()


# ---- The network ----

@pytest.mark.parametrize('fault', [isolated, deaf, mute])
def test_other_nodes_continue_when_the_leader_is_cut_off(three, fault):
    cluster, workload = three
    for _ in range(2):
        leader = cluster.leader()
        with fault(cluster, leader):
            serves_without(cluster, workload, leader)
        goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('fault', [deaf, mute])
def test_follower_with_one_way_links_does_not_stop_the_others(three, fault):
    cluster, workload = three
    leader = cluster.leader()
    follower = cluster.others(leader)[0]
    with fault(cluster, follower):
        for node in cluster.others(follower):
            workload.wait_progress([node], writes=50, deadline_s=FAILOVER_S)
    goes_on_with_all(cluster, workload)
    workload.finish()


def test_cut_off_leader_serves_no_stale_linearizable_read(three):
    """Clients still reach the old leader, but its data is out of date."""
    cluster, workload = three
    leader = cluster.leader()
    others = cluster.others(leader)
    with isolated(cluster, leader):
        cluster.leader(among=others, deadline_s=FAILOVER_S)
        workload.through = others
        workload.wait_progress(others)
        reply = leader.ask('GET', '/v1/znodes/p/0a', headers={'Prefer': 'wait=1'})
        assert reply.status == 503, reply
        assert leader.ask('GET', '/v1/znodes/p/0a?consistency=local').status == 200
    workload.through = list(cluster)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_one_broken_link_does_not_change_the_leader(three):
    """The leader and a follower cannot reach each other, but both reach the third node."""
    cluster, workload = three
    leader = cluster.leader()
    before = leader.status()['ballot']
    near, far = cluster.others(leader)
    pin_half_of_the_clients(workload, [leader, near])
    with split(cluster, [leader, near], [near, far]):
        for node in (leader, near):
            workload.wait_progress([node], writes=50, deadline_s=FAILOVER_S)
        assert leader.status()['ballot'] == before
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('middle_leads', [True, False])
def test_cluster_serves_when_one_node_bridges_a_partition(five, middle_leads):
    """Five nodes form two majorities, which have one node in common."""
    cluster, workload = five
    leader = cluster.leader()
    others = cluster.others(leader)
    nodes = [*others[:2], leader, *others[2:]] if middle_leads else [leader, *others]
    pin_half_of_the_clients(workload, nodes[:3])
    with split(cluster, nodes[:3], nodes[2:]):
        workload.wait_progress([nodes[2]], writes=50, deadline_s=2 * FAILOVER_S)
        workload.wait_progress([nodes[0]], deadline_s=2 * FAILOVER_S)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_the_only_node_that_reaches_a_quorum_leads(five):
    """The network is a star: the leader and all other nodes reach only the centre."""
    cluster, workload = five
    leader = cluster.leader()
    centre, *others = cluster.others(leader)
    with split(cluster, [centre, leader], *[[centre, other] for other in others]):
        workload.wait_progress([centre], writes=50, deadline_s=2 * FAILOVER_S)
        assert centre.status()['leader'] == centre.number
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_majority_side_of_a_partition_serves(five):
    cluster, workload = five
    leader = cluster.leader()
    others = cluster.others(leader)
    pin_half_of_the_clients(workload, others[1:])
    with split(cluster, [leader, others[0]], others[1:]):
        for node in others[1:]:
            workload.wait_progress([node], writes=5, deadline_s=2 * FAILOVER_S)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('share, writes', [(0.05, 100), (0.25, 30)])
def test_packet_loss_only_slows_the_cluster_down(three, share, writes):
    cluster, workload = three
    with lost(cluster, share, cluster.network.links()):
        workload.wait_progress(writes=writes, deadline_s=60)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_late_messages_of_killed_processes_are_harmless(make_cluster, seed):
    """They arrive after messages of the restarted process. No node may mistake that for an older copy of a data
    directory."""
    cluster = make_cluster(5).start()
    with lost(cluster, 0.35, cluster.network.links()), contextlib.ExitStack() as stack:
        for number in (1, 2):
            stack.enter_context(restarting(cluster[number], random.Random(f'{seed}/{number}'), 0.5))
        time.sleep(25)
    cluster.wait_ready()
    cluster.check_logs()


@pytest.mark.long
def test_cluster_serves_while_peer_connections_are_reset(three):
    cluster, workload = three
    leader = cluster.leader()
    for follower in cluster.others(leader):
        with refused(cluster, leader, follower):
            workload.wait_progress(writes=50, deadline_s=FAILOVER_S)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
def test_cluster_serves_while_the_links_of_the_leader_flap(three, seed):
    cluster, workload = three
    with flapping(cluster, cluster.leader(), random.Random(seed)):
        workload.wait_progress(writes=150, deadline_s=60)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('who', ['follower', 'leader'])
def test_cluster_serves_while_one_node_has_a_narrow_link(make_cluster, seed, who):
    """With 1 Mbit/s and values of 20 kB, data that is queued before a heartbeat delays it. This must not leave the
    cluster without a leader for long."""
    cluster = make_cluster(3).start()
    workload = Workload(cluster, seed, mix=PLAIN, padding=BIG).begin()
    workload.wait_progress()
    leader = cluster.leader()
    node = leader if who == 'leader' else cluster.others(leader)[0]
    with narrow(cluster, '1mbit', node):
        workload.wait_progress(cluster.others(node), writes=30, deadline_s=60)
    goes_on_with_all(cluster, workload)
    workload.finish()


@pytest.mark.long
@pytest.mark.parametrize('delay_ms, jitter_ms, repeat', [(5, 0, 0), (20, 20, 0.1)])
def test_cluster_serves_with_delayed_and_reordered_packets(three, delay_ms, jitter_ms, repeat):
    cluster, workload = three
    with delayed(cluster, delay_ms, jitter_ms, repeat, *cluster):
        workload.wait_progress(writes=100, deadline_s=60)
    goes_on_with_all(cluster, workload)
    workload.finish()


def median_ms(workload, writes):
    """Waits for `writes` more writes, and returns their median duration."""
    begin_ns = time.monotonic_ns()
    workload.wait_progress(writes=writes, deadline_s=30)
    return statistics.median((op.returned - op.invoked) / 1e6 for client in workload.clients
                             for op in list(client.ops)
                             if op.invoked > begin_ns and op.is_write and op.outcome == OK and op.attempts == 1)


@pytest.mark.long
def test_distant_follower_does_not_slow_down_writes(three):
    """The two near nodes are a quorum, so writes do not wait for a follower that is 50 ms away."""
    cluster, workload = three
    far = cluster.others(cluster.leader())[0]
    workload.leave(far)
    before = median_ms(workload, 200)
    delay_ms = leisure(50)  # half a heartbeat; the times of writes vary more on a slow machine
    with delayed(cluster, delay_ms, 5, 0, far):
        assert median_ms(workload, 200) < before + delay_ms, 'half of the writes waited for the far node'
    workload.through = list(cluster)
    goes_on_with_all(cluster, workload)
    workload.finish()


# ---- Slow disks ----

def slow_down(node, library, flush_ms):
    """Makes each flush of the node take `flush_ms`, from its next start on."""
    disk = PowerLoss(library, node.directory, node.cluster.directory / f'unsynced{node.number}',
                     delay_us=flush_ms * 1000)
    node.environ = disk.environment()
    return disk


@pytest.mark.long
def test_slow_disks_do_not_change_the_leader(make_cluster, library, seed):
    """Flushes take 100 ms, as on a slow cloud disk. Heartbeats do not wait for them."""
    cluster = make_cluster(3)
    for node in cluster:
        slow_down(node, library, 100)
    workload = Workload(cluster.start(), seed).begin()
    workload.wait_progress()
    before = cluster.leader().status()['ballot']
    workload.wait_progress(writes=100, deadline_s=60)
    assert cluster.leader().status()['ballot'] == before
    workload.finish()


@pytest.mark.long
def test_follower_with_a_slow_disk_does_not_slow_down_writes(three, library):
    cluster, workload = three
    slow = cluster.others(cluster.leader())[0]
    before = median_ms(workload, 100)
    slow_down(slow, library, 500)
    slow.terminate()
    slow.spawn()
    cluster.wait_ready(deadline_s=60)
    workload.leave(slow)
    assert median_ms(workload, 100) < before + 250, 'half of the writes waited for the slow disk'
    workload.through = list(cluster)
    workload.finish()


def test_a_follower_that_is_stuck_is_not_ready(three, library):
    """The follower's disk hangs. It still receives the leader's heartbeats, and is not far behind."""
    cluster, workload = three
    stuck = cluster.others(cluster.leader())[0]
    disk = slow_down(stuck, library, 1)
    stuck.terminate()
    stuck.spawn()
    cluster.wait_ready()
    workload.leave(stuck)
    disk.hang()
    workload.wait_progress()
    assert cluster.wait(lambda: says_that_it_is_stuck(stuck), 'the node reports that it is stuck')
    cluster.wait_ready(cluster.others(stuck))
    disk.reset()
    workload.through = list(cluster)
    goes_on_with_all(cluster, workload)
    workload.finish()


def says_that_it_is_stuck(node):
    reply = node.ask('GET', '/readyz?verbose')
    assert reply is not None, 'the node does not answer'
    return reply.status == 503 and re.search(r'the disk has not finished a write of the journal for \d+ s',
                                             reply.json['detail'])


# ---- Catching up ----

@pytest.mark.long
@pytest.mark.parametrize('restarts', [False, True])
def test_a_follower_that_missed_much_catches_up(make_cluster, seed, restarts):
    """The other nodes have trimmed the missed entries from their journals. The follower catches up from a
    checkpoint, even if it is killed repeatedly while it does so."""
    cluster = make_cluster(3, '--checkpoint-journal-bytes', 1 << 20).start()
    workload = Workload(cluster, seed, mix=PLAIN, padding=100000, think_s=(0, 0.01)).begin()
    workload.wait_progress()
    late = cluster.others(cluster.leader())[0]
    with killed(late):
        workload.wait_progress(writes=700, deadline_s=120)
    if restarts:
        with restarting(late, random.Random(seed)):
            workload.wait_progress(cluster.others(late), writes=50, deadline_s=60)
    goes_on_with_all(cluster, workload)
    workload.finish()


def test_waiting_reads_do_not_delay_a_shutdown(make_cluster):
    cluster = make_cluster(3).start()
    follower = cluster.others(cluster.leader())[0]
    connection = follower.connection(timeout_s=1)
    with pytest.raises(Lost):  # the read waits for min_zxid
        connection.request('GET', '/v1/znodes?consistency=local&min_zxid=99', None, {'Prefer': 'wait=30'})
    began = time.monotonic()
    follower.terminate()
    assert time.monotonic() - began < patience(15)
    cluster.check_logs()
