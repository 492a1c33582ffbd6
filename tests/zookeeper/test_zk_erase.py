# SPDX-License-Identifier: Apache-2.0
"""Watches and sessions of ZooKeeper clients while an operator erases the history."""
import queue

from harness.client import expect
from harness.pace import patience
from harness.zookeeper.raw import CHANGED, Raw, integer, text

ADD_WATCH, RECURSIVE = 106, 1


def test_a_persistent_watch_gets_every_event_of_erased_values(daemon, api, top):
    raw = Raw(daemon.port)
    raw.hello()
    assert raw.ask(ADD_WATCH, text(top) + integer(RECURSIVE)).error == 0
    for i in range(20):
        api.put(top, str(i))
        expect(api.request('DELETE', '/v1/old-values' + top), 200)
    assert [raw.reply().event for _ in range(20)] == [(CHANGED, top)] * 20
    raw.close()


def test_watch_and_session_survive_erasing_the_whole_history(api, zk, top):
    events = queue.Queue()
    zk.create(top + '/mine', ephemeral=True)
    zk.get(top, watch=events.put)
    expect(api.request('DELETE', '/v1/old-changes'), 200)
    api.put(top, 'x')
    expect(api.request('DELETE', '/v1/old-changes'), 200)
    assert events.get(timeout=patience(10)).type == 'CHANGED'
    assert zk.exists(top + '/mine').ephemeralOwner == zk.client_id[0]
