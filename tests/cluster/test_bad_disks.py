# SPDX-License-Identifier: Apache-2.0
"""The leader's disk is damaged in a part that only other nodes need. They catch up from an intact source instead."""
import shutil

import pytest

from harness.faults.unreadable import BadPlaces

PLACE = 13_000_000  # offset in the oldest journal segment; the beginning may have been read already
VALUE = bytes(900_000)


@pytest.fixture
def disks(tmp_path):
    return BadPlaces(tmp_path)


def write(node, count):
    for number in range(count):
        assert node.ask('PUT', f'/v1/znodes/n{number}', VALUE).status in (200, 201)


def flip(path, offset):
    with open(path, 'r+b') as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1]))


def begin(make_cluster, disks):
    # Slow heartbeats keep the leader in place, even if large values stall a busy machine.
    cluster = make_cluster(3, '--checkpoint-journal-bytes', '1GiB', '--heartbeat', '500ms')
    for node in cluster:
        node.environ = disks.environment()
    cluster.start()
    leader = cluster.leader()
    return cluster, leader, cluster.others(leader)[0]


@pytest.mark.parametrize('kind', ['unreadable', 'wrong'])
def test_leader_with_a_damaged_journal_survives_a_catch_up(make_cluster, disks, kind):
    """The entries that the returning node missed are in the damaged part of the journal."""
    cluster, leader, away = begin(make_cluster, disks)
    away.terminate()
    write(leader, 45)
    oldest = min((leader.directory / 'journal').iterdir())
    if kind == 'unreadable':
        disks.spoil(oldest, PLACE)
    else:
        flip(oldest, PLACE)
    away.spawn()
    cluster.wait_ready()
    assert away.ask('GET', '/v1/znodes/n44?raw').body == VALUE
    assert 'the journal cannot be read back as it was written' in leader.log_file.read_text()
    assert cluster.leader() is leader


@pytest.mark.parametrize('kind', ['unreadable', 'wrong'])
def test_empty_node_gets_another_checkpoint_if_the_newest_is_damaged(make_cluster, disks, kind):
    """The leader's newest checkpoint is damaged, and no client writes."""
    cluster, leader, lost = begin(make_cluster, disks)
    write(leader, 3)
    assert leader.ask('GET', '/v1/snapshot').status == 200
    lost.kill()
    shutil.rmtree(lost.directory)
    newest = max((leader.directory / 'checkpoint').iterdir())
    if kind == 'unreadable':
        disks.spoil(newest, 1_000_000)
    else:
        flip(newest, 1_000_000)
    lost.spawn()
    cluster.wait_ready()
    for node in (lost, leader):  # the change of the voters causes an election, so any node may lead
        assert node.ask('GET', '/v1/znodes/n2?raw').body == VALUE


def test_node_with_a_damaged_identity_block_is_not_taken_for_an_older_copy(make_cluster):
    """Only the newer block of the file has the start that the other nodes saw last."""
    cluster = make_cluster(3).start()
    node = cluster.others(cluster.leader())[0]
    node.terminate()
    node.spawn()
    cluster.wait_ready()
    node.terminate()
    blocks = (node.directory / 'identity').read_bytes()
    newer = max(0, 4096, key=lambda at: int.from_bytes(blocks[at + 24:at + 32], 'little'))
    flip(node.directory / 'identity', newer + 100)
    node.spawn()
    cluster.wait_ready()
    assert 'one copy in the identity file was unreadable' in node.log_file.read_text()
    cluster.check_logs()
