# SPDX-License-Identifier: Apache-2.0
"""Fixtures: one daemon that most tests of a file share, each test below its own path."""
import itertools
import re

import pytest

from harness.client import Wire, expect
from harness.node import ALLOWED_HOST, ALLOWED_ORIGIN, Daemon

numbers = itertools.count(1)


@pytest.fixture(scope='module')
def daemon(module_path):
    """A daemon with default limits, shared by the tests of one file. Their leftovers, such as a session that expires
    later, therefore do not affect other files. Only the retention of empty containers is shorter than its default of
    a minute."""
    server = Daemon(module_path / 'data',
                    '--allowed-host', ALLOWED_HOST, '--cors-origin', ALLOWED_ORIGIN,
                    '--container-retention', '300ms').start()
    yield server
    server.stop()


@pytest.fixture
def top(api, request):
    """The path of a new znode that belongs to this test."""
    name = re.sub(r'[^A-Za-z0-9_]+', '-', request.node.name)[:80]
    path = f'/{name}-{next(numbers)}'
    expect(api.put(path), 201)
    return path


@pytest.fixture
def wire(daemon):
    """Opens raw connections to the shared daemon."""
    opened = []

    def connect(data=b''):
        opened.append(Wire(daemon.port, data))
        return opened[-1]

    yield connect
    for connection in opened:
        connection.socket.close()
