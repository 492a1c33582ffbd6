# SPDX-License-Identifier: Apache-2.0
"""Nodes in several regions need no tuning, and a cluster that cannot elect a leader says why."""
import pytest

from harness import released
from harness.command import Curlew
from harness.faults import nemesis
from harness.faults.powerloss import PowerLoss
from .members import Writer, await_voters, hand_over, let_in, start_founders
from .writes import PATIENCE_S, Session

DEFAULT = ('--heartbeat', '100ms')  # also on a slow machine
FAR_MS, JITTER_MS, FLUSH_MS = 150, 10, 50
VALUE = 'v' * 100_000  # TCP needs several round trips for it


def put(node, path, value='x'):
    reply = node.ask('PUT', f'/v1/znodes/{path}', value, {'Prefer': f'wait={PATIENCE_S}'}, PATIENCE_S)
    assert reply is not None and reply.status == 201, reply


def get(node, path):
    return node.ask('GET', f'/v1/znodes/{path}', None, {'Prefer': f'wait={PATIENCE_S}'}, PATIENCE_S).json['data']


def make_far(make_cluster, library, tmp_path, size):
    """The secret adds a round trip to the handshake between two nodes."""
    (tmp_path / 'secret').touch(0o600)
    (tmp_path / 'secret').write_text('c2VjcmV0IG9mIHRoZSBmYXIgY2x1c3Rlcg7Qx9LmZ41k')
    cluster = make_cluster(size, *DEFAULT, '--peer-secret', tmp_path / 'secret', initial=3)
    cluster.network.separate(FAR_MS, JITTER_MS)
    for node in cluster:
        node.environ = PowerLoss(library, node.directory, tmp_path / f'unsynced{node.number}', delay_us=FLUSH_MS * 1000).environment()
    return cluster


def test_far_nodes_create_a_cluster_and_replace_its_leader(make_cluster, library, tmp_path):
    cluster = make_far(make_cluster, library, tmp_path, 3).start()
    leader = cluster.leader()
    one, other = cluster.others(leader)
    session = Session(one, 60000)
    leader.kill()
    put(one, 'missed', VALUE)
    assert get(other, 'missed') == VALUE
    cluster.start(leader.number)
    assert get(leader, 'missed') == VALUE
    assert [session.renew(node).status for node in cluster] == [200] * 3
    cluster.check_logs()


@pytest.mark.long
def test_far_nodes_change_their_members_and_their_leader_under_load(make_cluster, library, tmp_path):
    cluster = make_far(make_cluster, library, tmp_path, 4)
    initial = start_founders(cluster)
    leader = cluster.leader(initial)
    leaving, heir = (node for node in initial if node is not leader)
    writers = [Writer(node) for node in (leader, leader, heir)]
    for writer in writers:
        writer.start()
    cluster[4].spawn()
    let_in(cluster, leader, cluster[4])
    assert leader.ask('DELETE', f'/v1/cluster/members/n{leaving.number}').status < 300
    await_voters(cluster, leader, [leader.number, heir.number, 4])
    assert hand_over(leader, heir.number).status == 200
    for writer in writers:
        writer.stop()


@pytest.mark.long
def test_far_node_of_the_last_release_follows(make_cluster):
    cluster = make_cluster(3, *DEFAULT)
    cluster.network.separate(FAR_MS)
    cluster[1].program = released.programs() / 'curlewd'
    put(cluster.start()[1], 'through-the-old-node')
    cluster.leader().kill()
    put(cluster[1], 'after-the-failover')
    cluster.check_logs()


@pytest.mark.long
@pytest.mark.parametrize('delay_ms, share', [(1, 0.25), (FAR_MS, 0.1)])
def test_leader_whose_links_lose_packets_is_replaced(make_cluster, delay_ms, share):
    cluster = make_cluster(3, *DEFAULT)
    cluster.network.separate(delay_ms)
    leader = cluster.start().leader()
    with nemesis.lost(cluster, share, cluster.network.links([leader.number])):
        cluster.wait(lambda: cluster.others(leader)[0].status()['leader'] not in (None, leader.number), 'another node leads', 40)


def test_cluster_that_cannot_elect_says_why(make_cluster, tmp_path):
    cluster = make_cluster(3, *DEFAULT).start()
    leader = cluster.leader()
    healthy, hanging = cluster.others(leader)
    reason = "this node's campaign has only 1 of 3 votes, and 2 are needed"
    with nemesis.hanging(hanging.process, 'journal'):
        leader.kill()
        cluster.wait(lambda: reason in healthy.log(), 'the log has the reason', 90)
        with cluster.network.switch.entered():
            curlew = Curlew(f'http://{healthy.listen}', home=tmp_path)
            cluster.wait(lambda: reason in curlew.run('status').stdout.decode(), 'the status has the reason')
    put(healthy, 'afterwards')
