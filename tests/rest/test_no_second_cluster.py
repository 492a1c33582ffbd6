# SPDX-License-Identifier: Apache-2.0
"""A start creates no cluster by accident: --create-cluster never, failed starts, and unused clusters of one."""
import subprocess

import pytest

from harness.cluster import Cluster
from harness.node import Daemon, binary, environment

NEVER = ['--create-cluster', 'never']
HELD_BACK = 'this node has no cluster, and --create-cluster is never'


@pytest.fixture
def three(tmp_path):
    cluster = Cluster(3, tmp_path, ['--map-size', '64MiB'])
    yield cluster
    cluster.close()


def curlewd(*arguments, **environ):
    return subprocess.run([binary(), *map(str, arguments)], env=environment(**environ), capture_output=True, text=True, timeout=60)


def reason(node):
    reply = node.ask('GET', '/readyz?verbose')
    return reply.json['detail'] if reply is not None and reply.status == 503 else ''


def test_a_node_that_no_member_can_admit_exits(tmp_path):
    done = curlewd('--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0', CURLEW_CREATE_CLUSTER='never')
    assert done.returncode == 78 and 'no member can admit it' in done.stderr
    assert curlewd('--create-cluster', 'no').returncode == 64


@pytest.mark.takes_turns
def test_nodes_with_never_do_not_help_to_create_a_cluster_but_join_one(three):
    three[2].options = three[3].options = NEVER
    for node in three:
        node.spawn()
    assert three[1].wait_line('waiting for all members to create the cluster')  # after five seconds
    assert reason(three[1]).startswith('waiting for node 2')
    assert reason(three[2]).startswith(HELD_BACK) and three[3].wait_line(HELD_BACK)

    three[1].kill()
    three[1].directory = three.directory / 'alone'
    Daemon(three[1].directory).start().stop()
    three[1].options = NEVER
    three.start()
    assert len(three[3].status()['members']) == 3
    three.stop()
