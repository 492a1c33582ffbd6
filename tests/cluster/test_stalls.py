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
