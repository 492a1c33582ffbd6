# SPDX-License-Identifier: Apache-2.0
"""Clients of a three-node cluster keep working when a node is killed."""
import itertools

import pytest
from kazoo.client import KazooState
from kazoo.retry import KazooRetry

from harness.pace import patience
from harness.wait import wait_until
from . import judge, script


def test_connections_to_followers_survive_the_death_of_the_leader(cluster, connect):
    leader = cluster.leader().number
    client = connect(hosts=cluster.nodes[leader % 3 + 1].listen)
    states = []
    client.add_listener(states.append)
    client.create('/a', b'0', ephemeral=True)
    writes = [client.set_async('/a', str(i).encode()) for i in range(200)]
    cluster.nodes[leader].kill()
    writes += [client.set_async('/a', str(i).encode()) for i in range(200, 400)]
    assert [write.get(timeout=patience(20)).version for write in writes] == list(range(1, 401))
    assert client.get('/a')[0] == b'399' and states == []


def test_session_moves_when_its_node_is_killed(cluster, connect):
    leader = cluster.leader().number
    client = connect(hosts=cluster.hosts(leader), randomize_hosts=False, timeout=10,
                     connection_retry=KazooRetry(max_tries=-1, delay=0.05, max_delay=0.2))
    session, states = client.client_id, []
    client.add_listener(states.append)
    client.create('/e', b'', ephemeral=True)
    last = client.last_zxid
    cluster.nodes[leader].kill()
    wait_until(lambda: KazooState.CONNECTED in states, what='another connection')
    assert client.client_id == session and KazooState.LOST not in states
    assert client.exists('/e').ephemeralOwner == session[0]
    assert client.last_zxid >= last


def test_applied_writes_are_a_prefix_of_those_sent(cluster, connect):
    """A client loses its node in the middle of many pipelined writes. The applied writes must have no gaps."""
    leader = cluster.leader().number
    client = connect(hosts=cluster.nodes[leader].listen, timeout=40)  # if a stall made it reconnect, kazoo itself would leave a gap
    client.create('/log')
    sent = [client.create_async(f'/log/{i:05}') for i in range(3000)]
    sent[100].get(timeout=patience(10))
    cluster.nodes[leader].kill()
    told = list(itertools.takewhile(lambda write: write.wait(patience(10)) and write.successful(), sent))
    other = connect(hosts=cluster.nodes[leader % 3 + 1].listen)
    other.sync('/log')
    made = sorted(other.get_children('/log'))
    assert made == [f'{i:05}' for i in range(len(made))] and len(made) >= len(told)
    assert len(told) > 100


@pytest.mark.parametrize('path', judge.TRANSCRIPTS, ids=lambda path: path.stem)
def test_three_nodes_match_zookeepers_transcripts(cluster, path):
    """Connections go to the nodes round-robin, so a reconnect goes to the next node."""
    told = script.read(path.read_text())
    steps = [step for step, _ in told]
    different = judge.differ(steps, told, script.play([node.port for node in cluster.nodes.values()], f'/told-{path.stem}', steps, cluster.nodes[1].host))
    assert different is None, judge.show(steps, different)
