# SPDX-License-Identifier: Apache-2.0
"""Short stalls that recur keep no dead holder's lock, and the log says why a lock has moved."""
import re
import time

from harness.faults import nemesis
from harness.load import overloading
from harness.pace import leisure


def logs(cluster):
    return ''.join(node.log() for node in cluster)


def test_a_dead_holder_loses_its_lock_and_a_living_one_keeps_it(make_cluster):
    """A stall can still cause an election, if it interrupts a vote. So there are many more than the timeout needs."""
    cluster = make_cluster(3).start()
    node, timeout_ms = cluster.others(cluster.leader())[0], round(leisure(10_000))
    dead, living = (overloading.take_lock(node, name, f'timeout={timeout_ms}ms{more}') for name, more in (('dead', '&passive'), ('living', '')))
    tokens = dead.token(), living.token()
    for _ in range(20):
        with nemesis.paused(*cluster):
            time.sleep(leisure(1.5))
        time.sleep(leisure(3.5))
        if 'a session has expired' in logs(cluster):
            break
    assert [node.ask('GET', f'/v1/locks/{name}?token={token}').status for name, token in zip(('dead', 'living'), tokens)] == [412, 200]
    assert 'a stall has paused the timeouts of sessions' in logs(cluster)
    assert re.search(rf'expired" session={tokens[0]:#x} client=[\d.]+ name="" timeout_ms={timeout_ms} ephemerals=1 path="/dead/', logs(cluster))
    cluster.check_logs()


def test_a_leader_that_returns_is_not_counted_as_an_election(make_cluster):
    cluster = make_cluster(3).start()
    node = cluster.others(cluster.leader())[0]

    def metric(name):
        return int(re.search(rf'\n{name} (\d+)', node.ask('GET', '/metrics').body.decode())[1])

    def counted():
        cluster.wait(lambda: metric('curlew_has_leader') == 1, 'the node has a leader')
        return metric('curlew_leader_changes_total')

    ballot, before = node.status()['ballot'], counted()
    with nemesis.isolated(cluster, node):
        cluster.wait(lambda: metric('curlew_has_leader') == 0, 'the node has no leader')
    after = counted()
    assert after == before or node.status()['ballot'] != ballot  # a busy machine can cause a real election
    leader = cluster.leader()
    node = cluster.others(leader)[0]
    after = counted()
    leader.kill()
    cluster.wait(lambda: counted() > after, 'the election is counted')
