# SPDX-License-Identifier: Apache-2.0
"""A node that returns is sent what it lacks only once."""
import re

import pytest

from harness.cluster import received_bytes
from harness.pace import leisure
from .writes import COUNT, VALUE, fall_behind

pytestmark = pytest.mark.xdist_group('much disk')  # run these tests one at a time

MOST = 1.15  # bytes that may arrive for each missing byte
ENTRY_BYTES = 130  # what an entry with one write needs besides the value


def write(node, count, length):
    connection = node.connection(15)
    try:
        for _ in range(count):
            assert connection.request('PUT', '/v1/znodes/missed', bytes(length), {}).status in (200, 201)
    finally:
        connection.close()


def bytes_to_catch_up(cluster, away, rate):
    """Starts the node behind a link of this rate. Returns the bytes that its peers have sent it to catch up."""
    cluster.network.narrow(away.number, rate)
    away.spawn()
    cluster.wait(lambda: (reply := away.ask('GET', '/v1/znodes')) and reply.status == 200, 'it has all writes')
    return received_bytes(away)


@pytest.mark.parametrize('count, length, rate', [
    (30, 1000000, '50mbit'),
    pytest.param(10000, 100, '20mbit', marks=pytest.mark.long),
])
def test_missing_entries_are_sent_once(make_cluster, count, length, rate):
    # The heartbeat is long, because a new leader would rightly send the current piece again.
    cluster = make_cluster(3, '--checkpoint-journal-bytes', '1GiB', '--heartbeat', f'{leisure(500):.0f}ms').start()
    leader = cluster.leader()
    away = cluster.others(leader)[0]
    away.kill()
    write(leader, count, length)
    assert count * length < bytes_to_catch_up(cluster, away, rate) < MOST * count * (length + ENTRY_BYTES)


@pytest.mark.long
def test_checkpoint_is_sent_once(make_cluster):
    cluster, away = fall_behind(make_cluster)
    received = bytes_to_catch_up(cluster, away, '100mbit')
    size, = map(int, re.findall(r'checkpoint received" slot=\d+ bytes=(\d+)', away.log_file.read_text()))
    assert COUNT * len(VALUE) < size < received < MOST * size
