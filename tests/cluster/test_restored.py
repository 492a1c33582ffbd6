# SPDX-License-Identifier: Apache-2.0
"""The data directory of a node is replaced by a copy that was taken while the node ran, like a volume snapshot. The
node has lost everything that it acknowledged since then."""
import json
import pathlib
import shutil
import subprocess

import pytest

from harness.node import binary, environment
from harness.pace import patience
from harness.processes import is_suspended

LOST = 'this node holds writes that the other nodes have lost'


def curlewd(*arguments):
    return subprocess.run([binary(), *map(str, arguments)], check=True, stdout=subprocess.PIPE, text=True, timeout=60,
                          env=environment()).stdout


def write(node, first, last):
    connection = node.connection(timeout_s=30)
    for number in range(first, last):
        assert connection.request('PUT', f'/v1/znodes/n{number}', b'x', {}).status == 201
    connection.close()


def outgrow_journals(node):
    """Writes so much that the journals no longer contain the earlier writes."""
    connection = node.connection(timeout_s=30)
    for _ in range(60):
        assert connection.request('PUT', '/v1/znodes/large', bytes(900_000), {}).status in (200, 201)
    connection.close()


def copy_running(node, to):
    """Copies the directory of a running node, like a snapshot of its volume."""
    node.pause()
    node.cluster.wait(lambda: is_suspended(node.process.pid), 'the suspension')  # until then it can rename a spare segment
    shutil.copytree(node.directory, to, ignore=shutil.ignore_patterns('live'))
    node.resume()


def applied_by(node, other):
    return next(member for member in node.status()['members'] if member['id'] == other.number)['zxid']


def put_back(node, copy):
    node.directory.rename(f'{node.directory}.newest')
    shutil.move(copy, node.directory)


def test_peers_that_saw_a_later_state_refuse_the_older_copy(make_cluster, tmp_path):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    restored, other = cluster.others(leader)
    copy_running(restored, tmp_path / 'copy')
    write(leader, 0, 40)
    cluster.wait(lambda: all(applied_by(node, restored) >= 40 for node in (leader, other)), 'the others have seen its progress')
    restored.kill()
    put_back(restored, tmp_path / 'copy')
    for node in cluster:
        node.expected_faults = 'runs from an older copy of its data directory'
    restored.spawn()
    for node in cluster:
        cluster.wait(lambda node=node: node.expected_faults in node.log_file.read_text(), f'{node} logs the older copy')
    assert not restored.is_ready()
    write(other, 40, 41)

    restored.kill()
    shutil.rmtree(restored.directory)
    pathlib.Path(f'{restored.directory}.newest').rename(restored.directory)
    cluster.start()
    assert restored.ask('GET', '/v1/znodes/n40').status == 200
    cluster.check_logs()


@pytest.mark.parametrize('more', [0, 60, 'a checkpoint'])
def test_only_node_with_the_lost_writes_exits_and_logs_why(make_cluster, tmp_path, more):
    """The cluster's new log is shorter than the node's own, or longer, or so much longer that only a checkpoint
    covers the slots in between."""
    cluster = make_cluster(3, '--checkpoint-journal-bytes', '1MiB').start()
    leader = cluster.leader()
    restored, other = cluster.others(leader)
    copy_running(restored, tmp_path / 'copy')
    other.kill()
    write(leader, 0, 40)
    leader.kill()
    restored.kill()
    put_back(restored, tmp_path / 'copy')
    for node in (restored, other):
        node.spawn()
    cluster.wait_ready([restored, other])
    if more == 'a checkpoint':
        outgrow_journals(other)
    else:
        write(other, 1000, 1000 + more)

    leader.expected_faults = f'{LOST}|ended by itself with 71'
    leader.spawn()
    assert leader.process.wait(patience(30)) == 71
    assert LOST in leader.log_file.read_text()
    write(other, 2000, 2001)

    # Follow the steps that docs/troubleshooting.md gives for this case.
    found = tmp_path / 'found'
    others = ','.join(str(node.number) for node in (restored, other))
    curlewd('restore', leader.directory, '--lost', others, '--data-dir', found)
    lines = curlewd('export', *(found / 'checkpoint').iterdir()).splitlines()
    assert {f'/n{number}' for number in range(40)} <= {json.loads(line)['path'] for line in lines}
