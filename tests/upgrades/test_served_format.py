# SPDX-License-Identifier: Apache-2.0
"""A node serves only in format 20, also in a new cluster, and beside nodes that still use an older format."""
import concurrent.futures
import contextlib

import pytest

from harness import released
from harness.command import Curlew
from harness.connection import znode
from harness.zookeeper import raw
from . import mixed
from .mixed import REFUSALS, new, restart, wait_logged

LONG_NAME = znode('/' + 'n' * 501)  # format 18 refuses it
HOLD = {'CURLEW_WAY_BACK': '0s'}


@pytest.fixture
def make(tmp_path):
    with contextlib.ExitStack() as stack:
        def made(program):
            cluster = stack.enter_context(contextlib.closing(mixed.make(tmp_path, [program] * 3)))
            stack.callback(cluster.check_logs)
            for node in cluster:
                node.environ = HOLD
            return cluster
        yield made


def write(node, target):
    """Returns the first reply that says what has become of the write."""
    def decided():
        reply = node.ask('PUT', target, b'kept')
        return reply if reply is not None and reply.status < 500 else None
    return node.cluster.wait(decided, f'{node} decides a write')


def assert_serves(cluster):
    cluster.wait_ready()
    for node in cluster:
        assert write(node, LONG_NAME).status in (200, 201)
        assert node.ask('GET', znode('/before')).json['data'] == 'kept'


def test_the_first_write_of_a_new_cluster_has_todays_rules(make):
    cluster = make(new())
    for node in cluster:
        node.spawn()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert {reply.status for reply in pool.map(lambda node: write(node, LONG_NAME), cluster)} <= {200, 201}


def follow_an_old_leader(cluster):
    """Returns an upgraded follower of a cluster that stays in format 18."""
    write(cluster.start()[1], znode('/before'))
    node = cluster.others(cluster.leader())[0]
    node.terminate()
    node.program = new()
    node.spawn()
    cluster.wait(lambda: b'run `curlew upgrade 20`' in getattr(node.ask('GET', '/readyz'), 'body', b''), 'the node says what to do')
    return node


def test_a_follower_in_an_old_format_forwards_nothing_until_the_switch(make, tmp_path):
    cluster = make(released.programs() / 'curlewd')
    node = follow_an_old_leader(cluster)
    reply = node.ask('DELETE', '/v1/old-values/before', headers={'Prefer': 'wait=1'})  # it would stop a node in format 18
    assert (reply.status, reply.json['outcome']) == (503, 'not_applied') and 'run `curlew upgrade 20`' in reply.json['detail']
    assert write(cluster.others(node)[0], znode('/meanwhile')).status == 201
    with contextlib.closing(raw.Raw(node.port, node.host)) as client, pytest.raises(ConnectionError):
        client.hello()
    wait_logged(node, 'the cluster uses a format in which this release does not serve')
    wait_logged(node, 'msg="this node takes no writes"')
    curlew = Curlew(mixed.url(node), home=tmp_path)
    status = curlew.run('status')
    assert status.returncode == 1 and b'run `curlew upgrade 20`' in status.stdout
    mixed.wait_upgrade(node, 'held', 'or as soon as a node of this release leads')
    curlew('upgrade', '--yes', '20')
    assert_serves(cluster)


def test_a_leader_ends_an_old_format_at_once(make):
    cluster = make(released.programs() / 'curlewd')
    node = follow_an_old_leader(cluster)
    second, third = cluster.others(node)
    for old in second, third:
        old.terminate()
    second.program = new()
    cluster.start(second.number)
    restart(third, third.program)
    assert_serves(cluster)


@pytest.mark.long
@pytest.mark.parametrize('release', released.RELEASES[:2], ids=lambda release: release.name)
def test_a_cluster_that_is_too_old_is_upgraded_by_stopping_all_nodes(make, release):
    old = released.programs(release) / 'curlewd'
    cluster = make(old)
    write(cluster.start()[1], znode('/before'))
    for node in cluster:
        node.expected_faults = REFUSALS
    cluster[1].terminate()
    cluster[1].program = new()
    cluster[1].spawn()
    wait_logged(cluster[1], 'runs a release that is too old for format 20 of node 1: upgrade one release at a time, or stop all nodes')
    assert write(cluster[2], znode('/meanwhile')).status == 201 and not cluster[1].is_ready()
    restart(cluster[1], old)
    for node in cluster:
        node.terminate()
        node.program = new()
    assert_serves(cluster.start())
