# SPDX-License-Identifier: Apache-2.0
"""Quotas apply to transactions of ZooKeeper clients as to those of the HTTP API. The tests use raw sockets, because
kazoo does not know the quota error."""
import contextlib
import struct

import pytest

from harness.client import expect
from harness.node import Daemon
from harness.zookeeper.raw import CREATE, DELETE, MULTI, Raw, create, integer, text

NOT_TRIED, QUOTA_EXCEEDED = -2, -125


@pytest.fixture
def daemon(tmp_path):
    server = Daemon(tmp_path / 'data').start()
    yield server
    server.stop()


def header(kind, done=False, error=-1):
    return struct.pack('>i?i', kind, done, error)


def replace(client, old, *new):
    """Sends a multi that creates the znodes `new` and then deletes `old`. Returns the body of the reply."""
    creates = b''.join(header(CREATE) + create(path) for path in new)
    return client.ask(MULTI, creates + header(DELETE) + text(old) + integer(-1) + header(-1, True)).body


def failure(*errors):
    return b''.join(header(-1, error=error) + integer(error) for error in errors) + header(-1, True)


def test_quotas_are_checked_at_the_end_of_a_transaction(daemon, api):
    expect(api.multi({'op': 'create', 'path': '/q/old', 'parents': True}), 200)
    expect(api.request('PUT', '/v1/quotas/q', b'{"max_nodes":2}'), 201)
    with contextlib.closing(Raw(daemon.port)) as client:
        client.hello()
        assert replace(client, '/q/old', '/q/a').startswith(header(CREATE, error=0) + text('/q/a'))
        assert replace(client, '/q/a', '/q/b', '/q/c') == failure(QUOTA_EXCEEDED, NOT_TRIED, NOT_TRIED)
    assert api.children('/q') == ['a']
