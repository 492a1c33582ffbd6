# SPDX-License-Identifier: Apache-2.0
"""A follower answers the pings of a ZooKeeper client, but its reports of them do not reach the leader."""
import contextlib
import time

import pytest

from harness.load import overloading
from harness.pace import leisure
from harness.zookeeper import raw


@contextlib.contextmanager
def unheard(follower, leader):
    """Resets the connections that the follower opens to the leader. Those in the other direction stay."""
    space = follower.cluster.network.spaces[leader.number]
    host, port = follower.peer.split(':')
    space.run('nft', '-f', '-', input='\n'.join([
        'add table inet unheard',
        'add chain inet unheard input { type filter hook input priority 0; }',
        f'add rule inet unheard input ip saddr {host} tcp dport {port} reject with tcp reset\n']))
    yield
    space.run('nft', 'delete', 'table', 'inet', 'unheard')


def timeout_s():
    return round(leisure(12))


@pytest.fixture
def holder(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower = cluster.others(leader)[0]
    client = overloading.zookeeper(follower, timeout_s())
    assert client.ask(raw.CREATE, raw.create('/holder', mode=1)).error == 0
    return client, follower, leader


def test_session_lives_although_the_link_breaks_at_each_ping(holder):
    client, follower, leader = holder
    for _ in range(5):
        with unheard(follower, leader):
            assert overloading.ping(client)
            time.sleep(0.2)  # the follower sends its report
        time.sleep(timeout_s() / 4)
    assert leader.ask('GET', '/v1/znodes/holder').status == 200


def test_client_is_disconnected_while_its_session_still_lives(holder):
    client, follower, leader = holder
    time.sleep(timeout_s() / 3)  # until its next ping
    with unheard(follower, leader):
        follower.cluster.wait(lambda: not overloading.ping(client), 'the end of the connection')
        assert leader.ask('GET', '/v1/znodes/holder').status == 200
