# SPDX-License-Identifier: Apache-2.0
"""Replies come in the order of the requests, and an event comes before any reply that shows its change."""
import pytest

import struct

from harness.zookeeper.raw import (CHANGED, CHILD, CHILDREN, CREATE, CREATED, DELETE, DELETED, EXISTS, GET, MULTI, PING, SET, SET_WATCHES, SYNC, Raw,
                                   create, integer, put, text, texts, watch)


@pytest.fixture
def raw(daemon):
    connection = Raw(daemon.port)
    assert connection.hello() == 10000
    yield connection
    connection.close()


def test_replies_come_in_the_order_of_the_requests(raw, top):
    requests = []
    for i in range(0, 300, 5):
        requests += [(i, SET, put(top, str(i))), (i + 1, GET, watch(top, False)), (i + 2, PING, b''),
                     (i + 3, CREATE, text('none') + integer(0)), (i + 4, SYNC, text(top))]
    raw.send(*requests)
    replies = [raw.reply() for _ in requests]
    assert [reply.xid for reply in replies] == list(range(300))
    assert [reply.error for reply in replies[3::5]] == [-5] * 60
    for i in range(0, 300, 5):
        value = str(i).encode()
        assert replies[i + 1].body.startswith(integer(len(value)) + value)
    zxids = [reply.zxid for reply in replies]
    assert zxids == sorted(zxids)


def test_event_comes_before_the_reply_that_shows_the_change(raw, zk, top):
    for i in range(100):
        assert raw.ask(GET, watch(top)).error == 0
        zk.set(top, str(i).encode())
        raw.send((7, GET, watch(top, False)))
        event, reply = raw.reply(), raw.reply()
        assert (event.xid, event.event, reply.xid) == (-1, (CHANGED, top), 7)
        assert event.zxid <= reply.zxid


def test_writer_gets_its_events_before_its_reply(raw, top):
    raw.ask(EXISTS, watch(f'{top}/a'))
    raw.ask(CHILDREN, watch(top))
    raw.send((1, CREATE, create(f'{top}/a')), (2, CREATE, create(f'{top}/b')))
    told = [raw.reply() for _ in range(4)]
    assert [reply.event for reply in told[:2]] == [(CREATED, f'{top}/a'), (CHILD, top)]
    assert [reply.xid for reply in told[2:]] == [1, 2]


def test_delete_sends_one_event_for_both_watches(raw, top):
    raw.ask(GET, watch(top))
    raw.ask(CHILDREN, watch(top))
    raw.send((1, DELETE, text(top) + integer(-1)), (2, PING, b''))
    event, *replies = raw.reply(), raw.reply(), raw.reply()
    assert event.event == (DELETED, top) and [reply.xid for reply in replies] == [1, 2]


def test_watches_of_an_earlier_connection_are_renewed(raw, zk, top):
    for name in ('same', 'changed', 'gone', 'parent'):
        zk.create(f'{top}/{name}')
    since = raw.ask(GET, watch(top, False)).zxid
    zk.set(f'{top}/changed', b'1')
    zk.delete(f'{top}/gone')
    zk.create(f'{top}/parent/child')
    zk.create(f'{top}/new')
    data = [f'{top}/{name}' for name in ('same', 'changed', 'gone')]
    raw.send((9, SET_WATCHES, struct.pack('>q', since) + texts(data)
              + texts([f'{top}/new', f'{top}/not-yet']) + texts([f'{top}/parent', f'{top}/same'])))
    told = [raw.reply() for _ in range(5)]
    assert [reply.event for reply in told[:4]] == [
        (CHANGED, f'{top}/changed'), (DELETED, f'{top}/gone'), (CREATED, f'{top}/new'),
        (CHILD, f'{top}/parent')]
    assert told[4].xid == 9
    zk.set(f'{top}/same', b'1')
    zk.create(f'{top}/not-yet')
    assert [raw.reply().event for _ in range(2)] == [
        (CHANGED, f'{top}/same'), (CREATED, f'{top}/not-yet')]


def test_empty_multi_succeeds(raw):
    assert raw.ask(MULTI, integer(-1) + b'\1' + integer(-1)).body == integer(-1) + b'\1' + integer(-1)


def test_create2_and_containers_in_a_multi_get_the_stat(raw, top):
    """As in ZooKeeper 3.9."""
    kinds = (CREATE, 0), (15, 0), (15, 4), (19, 4)
    body = b''.join(integer(kind) + b'\0' + integer(-1) + create(f'{top}/{i}', mode=mode) for i, (kind, mode) in enumerate(kinds))
    reply = raw.ask(MULTI, body + integer(-1) + b'\1' + integer(-1)).body
    for i, (kind, stat) in enumerate(((1, 0), (15, 68), (15, 68), (15, 68))):
        start = integer(kind) + b'\0' + integer(0) + text(f'{top}/{i}')
        assert reply.startswith(start)
        reply = reply[len(start) + stat:]
    assert reply == integer(-1) + b'\1' + integer(-1)


def test_reconfiguration_is_refused(raw):
    assert raw.ask(16).error == -123
    assert raw.ask(PING).error == 0


@pytest.mark.parametrize('kind, error', [(20, -6), (999, -6), (102, -115)])
def test_unsupported_request_ends_the_connection(raw, kind, error):
    assert raw.ask(kind).error == error
    assert raw.ended()


def test_malformed_set_watches_renews_no_watch(raw, top):
    """Not even the well-formed part takes effect, and the connection stays open."""
    assert raw.ask(SET_WATCHES, struct.pack('>q', 0) + texts([top]) + texts([]) + integer(1)).error == -5
    assert raw.ask(SET, put(top, '1')).xid == 1


@pytest.mark.parametrize('data', [struct.pack('>i', 0x100000), b'\xff\xff\xff\xff', text(b'\0\0\0\1')])
def test_broken_frames_end_the_connection(raw, data):
    raw.socket.sendall(data)
    assert raw.ended()


def test_largest_frame_is_accepted(raw, top):
    room = 0xfffff - 8 - len(put(top, b''))
    assert raw.ask(SET, put(top, bytes(room))).error == 0
    assert len(raw.ask(GET, watch(top, False)).body) == 4 + room + 68
