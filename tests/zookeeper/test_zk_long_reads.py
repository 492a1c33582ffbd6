# SPDX-License-Identifier: Apache-2.0
"""Reads that take more than one iteration of their worker. Other clients are served in between, and the results are
the same."""
import contextlib
import json
import select
import struct

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.raw import (AUTH, CHANGED, CHILD, CHILDREN, CREATE, CREATED, DELETE, DELETED, MULTI, PING, SET, SET_WATCHES, Raw, create,
                                   integer, put, text, texts, watch)

COUNT = 250_000
GROUP = 2000
MULTI_READ, ADD_WATCH = 22, 106
THROTTLED = -127
END = integer(-1) + b'\1' + integer(-1)
LIST = integer(CHILDREN) + b'\0' + integer(-1) + watch('/big', False)


def names_of(body):
    """Parses a list of children. Returns the names, and the bytes after the list."""
    names, at = [], 4
    for _ in range(struct.unpack('>i', body[:4])[0]):
        length = struct.unpack('>i', body[at:at + 4])[0]
        names.append(body[at + 4:at + 4 + length])
        at += 4 + length
    return names, body[at:]


@pytest.fixture(scope='module')
def big(daemon):
    """Creates /big with many children, and returns their names."""
    names = [f'{number:06}' for number in range(COUNT)]
    client = Raw(daemon.port)
    client.hello()
    assert client.ask(CREATE, create('/big')).error == 0
    for start in range(0, COUNT, GROUP):
        operations = (integer(CREATE) + b'\0' + integer(-1) + create(f'/big/{name}') for name in names[start:start + GROUP])
        assert client.ask(MULTI, b''.join(operations) + END).error == 0
    client.close()
    return [name.encode() for name in names]


@pytest.fixture
def clients(daemon):
    """Three clients. The two workers get connections alternately, so the first and the last client share a worker."""
    made = [Raw(daemon.port) for _ in range(3)]
    for client in made:
        client.hello(timeout_ms=40000)  # each is silent while the test reads the replies of the others
    yield made
    for client in made:
        client.close()


@pytest.mark.deep
def test_others_are_served_during_a_long_read(big, clients):
    reader, _, other = clients
    reader.send((1, MULTI_READ, 6 * LIST + END))
    pings = 0
    while not select.select([reader.socket], [], [], 0)[0]:
        assert other.ask(PING).error == 0
        pings += 1
    body = reader.reply().body
    for _ in range(6):
        assert body[:9] == integer(CHILDREN) + b'\0' + integer(0)
        names, body = names_of(body[9:])
        assert names == big
    assert body == END
    assert pings >= 4


@pytest.mark.deep
def test_others_are_served_while_many_watches_are_renewed(big, clients):
    """Each watch is also renewed exactly once, although that takes several iterations."""
    reader, _, other = clients
    last = other.ask(CREATE, create('/gone')).zxid
    paths = [f'/big/{name.decode()}' for name in big[:60_000]]
    assert other.ask(DELETE, text('/gone') + integer(-1)).error == 0
    request = text(integer(1) + integer(SET_WATCHES) + struct.pack('>q', last) + texts([*paths, '/gone']) + texts([]) + texts([]))
    reader.socket.sendall(request[:-1])
    for _ in range(100):  # each iteration reads a part of the request
        other.ask(PING)
    reader.socket.sendall(request[-1:])
    pings = 0
    while not select.select([reader.socket], [], [], 0)[0]:
        assert other.ask(PING).error == 0
        pings += 1
    assert reader.reply().event == (DELETED, '/gone')
    assert (reader.ask(PING).xid, reader.reply().xid) == (1, 1)
    assert pings >= 3
    for path in paths[0], paths[-1]:
        assert other.ask(SET, put(path, b'new')).error == 0
        assert reader.reply().event == (CHANGED, path)


def read_until(reader, kind, count):
    """Returns all frames up to and including the `count`th event of this kind."""
    frames = []
    while sum(frame.xid == -1 and frame.event[0] == kind for frame in frames) < count:
        frames.append(reader.reply())
    return frames


@pytest.mark.deep
def test_long_read_is_one_snapshot_and_later_events_follow_it(big, clients):
    reader, _, writer = clients
    assert reader.ask(ADD_WATCH, text('/big') + integer(1)).error == 0
    for round_ in range(10):
        names = [f'new-{round_}-{number}' for number in range(100)]
        reader.send((1, CHILDREN, watch('/big')))
        writer.send(*[(number, CREATE, create(f'/big/{name}')) for number, name in enumerate(names)])
        made = {writer.reply().zxid: name for name in names}
        writer.send(*[(number, DELETE, text(f'/big/{name}') + integer(-1)) for number, name in enumerate(names)])
        assert [writer.reply().error for _ in names] == [0] * len(names)
        frames = read_until(reader, DELETED, len(names))
        assert [frame.zxid for frame in frames] == sorted(frame.zxid for frame in frames)
        at = next(at for at, frame in enumerate(frames) if frame.xid == 1)
        seen = [name.encode() for zxid, name in made.items() if zxid <= frames[at].zxid]
        assert names_of(frames[at].body)[0] == big + sorted(seen)
        assert [frame.event for frame in frames[:at]] == [(CREATED, f'/big/{name.decode()}') for name in seen]
        assert [frame.event for frame in frames[at + 1:]].count((CHILD, '/big')) == 1


@pytest.mark.deep
def test_concurrent_long_reads_are_all_answered(big, clients):
    for number, client in enumerate(clients):
        client.send(*[(xid, CHILDREN, watch('/big', False)) for xid in range(4)], (4, PING, b''))
        if number == 1:
            client.close()  # disconnects without reading its replies
    for client in clients[0], clients[2]:
        for xid in range(4):
            reply = client.reply()
            assert (reply.xid, reply.error) == (xid, 0)
            assert names_of(reply.body)[0] == big
        assert client.reply().xid == 4


def unless_throttled(reply):
    return None if reply.error == THROTTLED else reply


def test_rate_limit_that_is_set_during_long_reads_does_not_break_them_off(tmp_path):
    """Each worker runs one long read, and the new limit allows only one request. A read that was broken off would
    answer the client's next request, and block the other long reads of its worker."""
    with contextlib.ExitStack() as stack:
        daemon = Daemon(tmp_path / 'data', '--access', 'closed', '--http-workers', 2).start()
        stack.callback(daemon.stop)
        closed, grants = Closed(daemon), {'/': 'read'}
        token = closed.user('busy', grants).token
        expect(closed.root.put('/big'), 201)
        expect(closed.root.multi(*({'op': 'create', 'path': f'/big/{number}'} for number in range(1000))), 200)
        readers = [stack.enter_context(contextlib.closing(Raw(daemon.port))) for _ in range(2)]
        for reader in readers:
            reader.hello(timeout_ms=40000)
            assert reader.ask(AUTH, integer(0) + text('digest') + text(f'busy:{token}')).error == 0
        for reader in readers:
            reader.send((7, MULTI_READ, 2000 * LIST + END))
        expect(closed.root.request('PUT', '/v1/users/busy', json.dumps({'grants': grants, 'requests_per_s': 1}).encode()), 200)
        assert {reader.reply().error for reader in readers} <= {0, THROTTLED}
        closed.user('busy', grants)
        for reader in readers:
            reply = wait_until(lambda reader=reader: unless_throttled(reader.ask(CHILDREN, watch('/', False))), what='the end of the limit')
            assert (reply.xid, names_of(reply.body)[0]) == (1, [b'big', b'zookeeper'])
