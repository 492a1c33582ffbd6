# SPDX-License-Identifier: Apache-2.0
"""Patroni's leader election for PostgreSQL, through Patroni's own ZooKeeper class. Killing a node never changes the
leader, and a leader that steps down is replaced immediately."""
import contextlib

import pytest

from harness.client import expect
from harness.needs import need
from harness.wait import wait_until

ROUNDS = 30
TTL_S = 30  # long, so that a busy machine does not cause a change of leader
SCOPE = '/service/main'


@pytest.fixture
def member(cluster):
    """Returns a function that creates the ZooKeeper connection of one Patroni member."""
    need('patroni')
    from patroni import dcs
    made = []

    def join(name):
        made.append(dcs.get_dcs({'zookeeper': {'hosts': cluster.hosts(1).split(',')}, 'scope': 'main', 'name': name, 'ttl': TTL_S,
                                 'loop_wait': 10, 'retry_timeout': 10}))
        return made[-1]

    yield join
    for one in made:
        one._client.stop()
        one._client.close()


def insist(act, *arguments):
    """Retries until the call succeeds, as Patroni does in its next round if it cannot reach the nodes."""
    from patroni.exceptions import DCSError

    def done():
        with contextlib.suppress(DCSError):
            return act(*arguments)
    return wait_until(done, 30, what=act.__name__)


def keep(leader, follower, position):
    """Runs one round of Patroni's loop for both members."""
    for one, role in ((leader, 'master'), (follower, 'replica')):
        assert insist(one.get_cluster).leader_name == leader._name
        insist(one.touch_member, {'role': role, 'state': 'running', 'xlog_location': position})
    insist(leader.update_leader, position)


@pytest.mark.long
def test_patroni_keeps_its_leader_while_nodes_are_killed_and_can_fail_over(cluster, member):
    first, second = member('first'), member('second')
    api = cluster.client(2)
    assert first.initialize(sysid='7') and not second.initialize(sysid='8')
    assert first.attempt_to_acquire_leader() and not second.attempt_to_acquire_leader()
    began = api.stat(f'{SCOPE}/leader')
    with cluster.killing(1, 3):
        for position in range(1, ROUNDS + 1):
            keep(first, second, position)
    assert api.stat(f'{SCOPE}/leader') == began
    assert expect(api.get(f'{SCOPE}/status'), 200).json['data'] == '{"optime":%d}' % ROUNDS
    assert api.children(f'{SCOPE}/members') == ['first', 'second']

    assert insist(second.manual_failover, 'first', 'second')
    assert first.watch(None, 30) and first.get_cluster().failover.candidate == 'second'
    assert not second.get_cluster().is_unlocked()
    assert first.delete_leader(ROUNDS)
    assert second.watch(None, 30) and second.get_cluster().is_unlocked()
    assert second.attempt_to_acquire_leader() and second.set_failover_value('')
    assert api.data(f'{SCOPE}/leader') == b'second' and api.data(f'{SCOPE}/failover') == b''
    assert first.get_cluster().leader_name == 'second'
    api.close()
