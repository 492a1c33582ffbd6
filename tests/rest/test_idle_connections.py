# SPDX-License-Identifier: Apache-2.0
"""An HTTP worker spreads many connections over several daemons of its library (api/http/http1.h)."""
import contextlib
import os
import resource

import pytest

from harness.client import Client, expect
from harness.streams import Stream
from harness.wait import wait_until

pytestmark = pytest.mark.http1
STREAMS = 600


@pytest.fixture(autouse=True)
def descriptors():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def epolls(daemon):
    """Each daemon of the library has one."""
    count = 0
    for entry in os.scandir(f'/proc/{daemon.process.pid}/fd'):
        with contextlib.suppress(FileNotFoundError):
            count += os.readlink(entry) == 'anon_inode:[eventpoll]'
    return count


def watchers(daemon):
    streams = [Stream(daemon.port, '/w') for _ in range(STREAMS)]
    for stream in streams:
        stream.wait_begun()
    return streams


def test_daemons_come_and_go_with_the_connections(start):
    daemon = start('--max-connections-per-address', 2 * STREAMS)
    api = Client(daemon.port)
    expect(api.put('/w'), 201)
    before = epolls(daemon)
    for _ in range(2):
        streams = watchers(daemon)
        assert epolls(daemon) >= before + STREAMS // 256
        zxid = expect(api.put('/w', 'x'), 200).zxid
        assert {stream.change().zxid for stream in streams} == {zxid}
        for stream in streams:
            stream.close()
        wait_until(lambda: epolls(daemon) == before, what='the end of the further daemons')


def test_a_node_stops_with_streams_in_several_daemons(start):
    daemon = start('--max-connections-per-address', 2 * STREAMS)
    streams = watchers(daemon)
    daemon.stop()
    for stream in streams:
        stream.close()


def test_descriptors_are_left_for_the_daemons(start):
    """The node needs 114 for itself, and four for every 256 connections."""
    daemon = start(prefix=('prlimit', f'--nofile={114 + 1024}'))
    daemon.wait_line('too few file descriptors.* connections=1008 ')
