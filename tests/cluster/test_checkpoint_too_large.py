# SPDX-License-Identifier: Apache-2.0
"""A node is offered a checkpoint that does not fit. Its log says why, and it catches up once it has the space."""
import re
import shutil

import pytest

from .writes import COUNT, VALUE, fall_behind


def test_checkpoint_that_does_not_fit_is_explained(make_cluster, tmp_path):
    if shutil.disk_usage(tmp_path).free > 1000 << 30:
        pytest.skip('the disk has more free space than --disk-reserve-bytes can reserve')
    cluster, away = fall_behind(make_cluster)
    away.options = ['--disk-reserve-bytes', '1024GiB']
    away.spawn()
    line = r'not enough space to receive and load the checkpoint of a peer" slot=\d+ bytes=(\d+) free_bytes=(\d+) needed_bytes=(\d+)'
    size, free, needed = map(int, cluster.wait(lambda: re.search(line, away.log_file.read_text()), 'the disk is too small').groups())
    assert size > COUNT * len(VALUE) and 0 < free < needed == (1024 << 30) + size
    away.terminate()

    away.options = ['--map-size', '16MiB']
    away.spawn()
    cluster.wait_ready()
    reply = cluster.wait(lambda: (reply := cluster.leader().ask('PUT', '/v1/znodes/small')).status == 507 and reply, 'the cluster is full')
    assert f'node {away.number} is nearly full' in reply.json['detail'] and 'restart with a larger --map-size' in away.log_file.read_text()
    away.terminate()

    away.options = []
    away.spawn()
    cluster.wait_ready()
    assert away.ask('GET', f'/v1/znodes/n{COUNT - 1}?raw').body == VALUE
