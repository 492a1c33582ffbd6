# SPDX-License-Identifier: Apache-2.0
"""Persistent watches, and the other requests of newer clients."""
import struct

import pytest

from harness.zookeeper.raw import CHANGED, CHILD, CHILDREN, CREATE, CREATED, DELETED, GET, Raw, create, integer, text, texts, watch

CHECK, REMOVE, MULTI_READ, EPHEMERALS, NUMBER, SET_WATCHES2, ADD, WHO = 17, 18, 22, 103, 104, 105, 106, 107
PERSISTENT, RECURSIVE = 0, 1


@pytest.fixture
def raw(daemon):
    connection = Raw(daemon.port)
    assert connection.hello() == 10000
    yield connection
    connection.close()


def add(raw, path, mode):
    reply = raw.ask(ADD, text(path) + integer(mode))
    assert (reply.error, reply.body) == (0, integer(0))


def test_persistent_watch_reports_a_znode_and_its_list_of_children(raw, zk, top):
    add(raw, top, PERSISTENT)
    zk.create(f'{top}/a')
    zk.set(f'{top}/a', b'1')
    zk.set(top, b'1')
    zk.set(top, b'2')
    zk.delete(f'{top}/a')
    assert [raw.reply().event for _ in range(4)] == [(CHILD, top), (CHANGED, top), (CHANGED, top), (CHILD, top)]


def test_recursive_watch_reports_all_descendants(raw, zk, top):
    add(raw, top, RECURSIVE)
    raw.ask(GET, watch(top))
    zk.create(f'{top}/a/b', makepath=True)
    zk.set(top, b'1')
    zk.delete(top, recursive=True)
    assert [raw.reply().event for _ in range(6)] == [
        (CREATED, f'{top}/a'), (CREATED, f'{top}/a/b'), (CHANGED, top),
        (DELETED, f'{top}/a/b'), (DELETED, f'{top}/a'), (DELETED, top)]


def test_watches_can_be_checked_and_removed(raw, zk, top):
    add(raw, top, PERSISTENT)
    raw.ask(CHILDREN, watch(top))
    kinds = range(1, 7)
    assert [raw.ask(CHECK, text(top) + integer(kind)).error for kind in kinds] == [0, -121, 0, 0, -121, -5]
    assert raw.ask(REMOVE, text(top) + integer(4)).error == 0
    assert raw.ask(REMOVE, text(top) + integer(3)).error == 0
    assert raw.ask(REMOVE, text(top) + integer(3)).error == -121
    zk.create(f'{top}/a')
    assert raw.ask(GET, watch(top, False)).xid == 1


def test_persistent_watches_are_renewed(raw, zk, top):
    none = texts([])
    lists = none + none + none + texts([top]) + texts([f'{top}/a'])
    assert raw.ask(SET_WATCHES2, struct.pack('>q', 0) + lists).error == 0
    zk.create(f'{top}/a/b', makepath=True)
    assert [raw.reply().event for _ in range(3)] == [(CREATED, f'{top}/a'), (CHILD, top), (CREATED, f'{top}/a/b')]


def test_ephemerals_of_the_session_are_listed(raw, top):
    for name in ('a', 'ab', 'b'):
        raw.ask(CREATE, create(f'{top}/{name}', mode=1))
    assert raw.ask(EPHEMERALS, text(f'{top}/a')).body == texts([f'{top}/a', f'{top}/ab'])
    assert raw.ask(EPHEMERALS, integer(-1)).body == texts([f'{top}/{name}' for name in ('a', 'ab', 'b')])


def test_descendants_are_counted(raw, zk, top):
    assert raw.ask(NUMBER, text('/')).body >= integer(4)
    for path in ('a/b', 'a/c', 'd'):
        zk.create(f'{top}/{path}', makepath=True)
    assert raw.ask(NUMBER, text(top)).body == integer(4)
    assert raw.ask(NUMBER, text(f'{top}/no')).error == -101


def test_multi_read_returns_a_result_for_each_read(raw, zk, top):
    zk.create(f'{top}/a', b'value')
    reads = ((8, top), (4, f'{top}/no'), (4, f'{top}/a'))
    body = b''.join(integer(kind) + b'\0' + integer(-1) + watch(path, False) for kind, path in reads)
    reply = raw.ask(MULTI_READ, body + integer(-1) + b'\1' + integer(-1))
    start = (integer(8) + b'\0' + integer(0) + texts(['a']) + integer(-1) + b'\0' + integer(-101) * 2
             + integer(4) + b'\0' + integer(0) + text('value'))
    assert reply.error == 0 and reply.body.startswith(start)


def test_who_am_i_returns_the_clients_address(raw):
    assert raw.ask(WHO).body == integer(1) + text('ip') + text('127.0.0.1')
