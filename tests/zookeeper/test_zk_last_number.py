# SPDX-License-Identifier: Apache-2.0
"""A lock whose sequence counter has reached its maximum, shared by HTTP clients and kazoo. Its first
entries are from format 18, which gave them the same number."""
import json

import pytest
from kazoo.exceptions import LockTimeout

from harness.client import expect
from harness.lock_entries import LockEntry
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until

JSON = {'Content-Type': 'application/json'}
LOCK = '/v1/locks/last'


@pytest.fixture
def daemon(tmp_path):
    server = Daemon(tmp_path / 'data', state_format=18).start()
    yield server
    server.stop()


def queue(api):
    now = expect(api.request('GET', LOCK), 200).json
    return [[entry['value'] for entry in now[part]] for part in ('held', 'waiting')]


def test_clients_hold_one_after_the_other_past_the_last_number(daemon, api, zk):
    create = {'op': 'create', 'path': '/last', 'data': '', 'next_sequence': 2**31 - 1}
    expect(api.request('POST', '/v1/multi', json.dumps({'ops': [create]}).encode(), JSON), 200)
    with LockEntry(api.port, LOCK, 'reader', 'shared') as reader, LockEntry(api.port, LOCK, 'writer') as writer:
        assert reader.token() and writer.waits()
        assert queue(api) == [['reader'], ['writer']]
        assert [lock['value'] for lock in expect(api.request('GET', '/v1/locks'), 200).json['locks']] == ['reader']
        expect(api.request('POST', LOCK, b''), 409, 'node-exists')

        daemon.switch_format()
        lock = zk.Lock('/last', 'kazoo')
        with pytest.raises(LockTimeout):
            lock.acquire(timeout=0.2)
        with LockEntry(api.port, LOCK, 'third') as third:
            assert queue(api) == [['reader'], ['writer', 'third']]
            reader.close()
            assert writer.token() and third.waits()
            writer.close()
            assert third.token()
            assert not lock.acquire(blocking=False)
    assert lock.acquire(timeout=patience(10))
    with LockEntry(api.port, LOCK, 'fourth') as fourth:
        assert fourth.waits()
        lock.release()
        assert fourth.token()
    wait_until(lambda: queue(api) == [[], []])


def test_sequential_names_like_entries_count_past_the_last_number(daemon, api, zk):
    daemon.switch_format()
    create = {'op': 'create', 'path': '/marked', 'data': '', 'next_sequence': 2**31 - 1}
    expect(api.request('POST', '/v1/multi', json.dumps({'ops': [create]}).encode(), JSON), 200)
    names = [zk.create(f'/marked/{prefix}', sequence=True) for prefix in ('member-7-', 'member-7-', 'member-1f-', 'member-0-')]
    assert [int(name[-10:]) for name in names] == [2**31 - 1 + i for i in range(4)]
