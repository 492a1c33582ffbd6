# SPDX-License-Identifier: Apache-2.0
"""A node is offered a checkpoint that does not fit. Its log says why, and it catches up once it has the space."""
import re
import shutil

import pytest

VALUE = bytes(900_000)
COUNT = 22  # more than one journal segment, and more than the smallest --map-size


def fall_behind(make_cluster):
    """Returns a cluster and a stopped node that needs a checkpoint, because the others have trimmed their journals."""
    cluster = make_cluster(3, '--heartbeat', '500ms').start()
    leader = cluster.leader()
    away = cluster.others(leader)[0]
    away.terminate()
    for number in range(COUNT):
        assert leader.ask('PUT', f'/v1/znodes/n{number}', VALUE).status == 201
    for _ in range(2):
        assert leader.ask('PUT', '/v1/znodes/small', b'').status in (200, 201)
        for node in cluster.others(away):
            assert node.ask('GET', '/v1/snapshot', headers={'Prefer': 'wait=60'}).status == 200
    return cluster, away


def test_checkpoint_that_does_not_fit_is_explained(make_cluster, tmp_path):
    if shutil.disk_usage(tmp_path).free > 1000 << 30:
        pytest.skip('the disk has more free space than --disk-reserve-bytes can reserve')
    cluster, away = fall_behind(make_cluster)
    away.options = ['--disk-reserve-bytes', '1024GiB']
    away.spawn()
    line = r'not enough space to receive and load the checkpoint of a peer" slot=\d+ bytes=(\d+) free_bytes=(\d+) needed_bytes=(\d+)'
    size, free, needed = map(int, cluster.wait(lambda: re.search(line, away.log.read_text()), 'the disk is too small').groups())
    assert size > COUNT * len(VALUE) and 0 < free < needed == (1024 << 30) + size
    away.terminate()

    away.options = ['--map-size', '16MiB']
    away.spawn()
    cluster.wait_ready()
    reply = cluster.wait(lambda: (reply := cluster.leader().ask('PUT', '/v1/znodes/small')).status == 507 and reply, 'the cluster is full')
    assert f'node {away.number} is nearly full' in reply.json['detail'] and 'restart with a larger --map-size' in away.log.read_text()
    away.terminate()

    away.options = []
    away.spawn()
    cluster.wait_ready()
    assert away.ask('GET', f'/v1/znodes/n{COUNT - 1}?raw').body == VALUE
