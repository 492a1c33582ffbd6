# SPDX-License-Identifier: Apache-2.0
"""Limits on how much time and memory one client can take from the others."""
import pathlib
import re
import select
import socket

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon
from harness.processes import processor_s
from harness.wait import wait_until
from harness.zookeeper.raw import AUTH, EXISTS, GET, PING, SET_WATCHES, Raw, integer, text, texts, watch

COUNT = 104  # GET_ALL_CHILDREN_NUMBER: a short request that walks a tree
MULTI_READ = 22
TOP = '/' + 499 * 'n'
DEEP = 120 * TOP  # a recursive watch gets 3.6 MB of events when this path is created, and again when it is deleted
MIB = 1 << 20


@pytest.fixture(scope='module')
def daemon(module_path):
    """Two workers, which get connections alternately."""
    server = Daemon(module_path / 'data', '--http-workers', 2, '--max-bodies-bytes', '8MiB', '--zookeeper-timeout-max', '90s').start()
    yield server
    server.stop()


@pytest.fixture
def raw(daemon):
    opened = []

    def connect():
        opened.append(Raw(daemon.port))
        assert opened[-1].hello(timeout_ms=40000) == 40000
        return opened[-1]

    yield connect
    for connection in opened:
        connection.close()


@pytest.mark.deep
def test_others_are_served_while_one_client_sends_many_costly_requests(raw, zk, top):
    for start in range(0, 10000, 1000):
        transaction = zk.transaction()
        for i in range(start, start + 1000):
            transaction.create(f'{top}/{i}')
        transaction.commit()
    greedy, _, other = raw(), raw(), raw()
    assert greedy.ask(COUNT, text(top)).body == (10000).to_bytes(4, 'big')
    greedy.send(*[(i, COUNT, text(top)) for i in range(640)])  # ten iterations of 64 requests
    left, answers = 640 * 24, 0
    while left > 0:
        assert other.ask(PING).error == 0
        answers += 1
        greedy.send((-2, PING, b''))  # on a slow machine, the counts take longer than the session's timeout
        if select.select([greedy.socket], [], [], 0)[0]:
            replies = greedy.socket.recv(65536)
            assert replies, 'the node has closed the connection'
            left -= len(replies)
    assert answers >= 6  # at least one per iteration


def test_deep_path_is_cheap_with_a_recursive_watch(daemon, api, raw, top):
    client = raw()
    assert client.ask(106, text(top) + integer(1)).error == 0
    before = processor_s(daemon)
    expect(api.multi({'op': 'create', 'path': '/deep' + 8000 * '/a', 'parents': True}), 200)
    expect(api.put(top, 'x'), 200)
    assert client.reply().event == (3, top)
    assert processor_s(daemon) - before < 3  # several times the cost with a sanitizer; a cubic algorithm takes 11 s


def test_one_client_cannot_use_all_memory_for_watches(raw):
    greedy, _, other = raw(), raw(), raw()
    with pytest.raises(ConnectionError):  # clients would ignore an error reply
        for part in range(100):
            paths = [f'/{part:03}{i:05}' for i in range(5000)]
            assert greedy.ask(SET_WATCHES, bytes(8) + texts([]) + texts(paths) + texts([])).error == 0
    assert 1 < part < 20
    greedy, _ = raw(), raw()
    errors = []
    for start in range(0, 20000, 1000):
        greedy.send(*[(i, EXISTS, watch(f'/{i}')) for i in range(start, start + 1000)])
        errors += [greedy.reply().error for _ in range(1000)]
    assert errors[0] == -101 and errors[-1] == -7
    assert other.ask(EXISTS, watch('/x')).error == -101


def test_more_connections_do_not_multiply_a_users_watch_memory(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed', '--http-workers', 2, '--max-bodies-bytes', '2MiB').start()
    node, opened = Closed(server), []
    tokens = {name: node.user(name, {'/': 'read'}).token for name in ('greedy', 'other')}

    def connect(name):
        """Returns a connection that is always on the same worker: it opens two, because the two workers alternate."""
        opened.extend(Raw(server.port) for _ in range(2))
        for client in opened[-2:]:
            client.hello()
        assert client.ask(AUTH, integer(0) + text('digest') + text(f'{name}:{tokens[name]}')).error == 0
        return client

    def fill(client):
        """Sets watches until one is refused, and returns how many were accepted."""
        for i in range(20000):
            if client.ask(EXISTS, watch(f'/{opened.index(client):03}{i:05}')).error == -7:
                return i
        return 20000

    greedy = [connect('greedy') for _ in range(5)]
    counts = [fill(client) for client in greedy]
    assert 100 < counts[0] < 20000
    assert 0 < counts[1] < counts[0] / 2  # another program of the same user still gets some
    assert sum(counts) < 1.6 * counts[0]
    assert connect('other').ask(EXISTS, watch('/x')).error == -101
    for client in greedy:
        client.close()

    def has_room():
        client = connect('greedy')
        count = fill(client)
        client.close()
        return count > 0.9 * counts[0]

    wait_until(has_room, what='room after the end of the connections')
    for client in opened:
        client.close()
    server.stop()


def memory(server, name='RssAnon'):
    """Returns bytes of memory. RssAnon is the current amount without file-backed pages; VmHWM is the peak, including
    them."""
    status = pathlib.Path(f'/proc/{server.process.pid}/status').read_text(encoding='ascii')
    return int(re.search(rf'^{name}:\s+(\d+) kB$', status, re.M)[1]) << 10


@pytest.mark.optimised
def test_memory_for_a_reader_that_is_always_behind_does_not_grow(module_path):
    """The client reads events as fast as they are produced, but always has a backlog."""
    server = Daemon(module_path / 'behind', '--max-bodies-bytes', '100MiB', '--zookeeper-timeout-max', '10m').start()
    api, reader = Client(server.port), Raw(server.port)
    reader.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, MIB)
    reader.hello(timeout_ms=600000)
    assert reader.ask(106, text('/') + integer(1)).error == 0

    def change():
        expect(api.multi({'op': 'create', 'path': DEEP, 'parents': True}), 200)
        expect(api.delete(TOP, recursive=True), 204)

    change()  # more than the socket buffers hold
    before = memory(server)
    for _ in range(30):
        change()
        for _ in range(240):
            assert reader.reply().xid == -1
    assert memory(server) - before < 100 * MIB
    reader.close()
    api.close()
    server.stop()


@pytest.mark.optimised
def test_events_of_one_transaction_for_many_watchers_count_against_the_budget(module_path):
    server = Daemon(module_path / 'told', '--http-workers', 2, '--max-bodies-bytes', '8MiB').start()
    api, watchers = Client(server.port), []
    for _ in range(60):  # none of them reads
        watcher = Raw(server.port)
        watchers.append(watcher)
        watcher.hello()
        assert watcher.ask(106, text('/') + integer(1)).error == 0
    before = memory(server, 'VmHWM')
    expect(api.multi({'op': 'create', 'path': DEEP, 'parents': True}), 200)
    late = Raw(server.port)
    late.hello()  # answered only after the events are queued
    assert memory(server, 'VmHWM') - before < 80 * MIB
    for client in (api, late, *watchers):
        client.close()
    server.stop()


@pytest.mark.deep
def test_node_stops_reading_from_a_client_that_does_not_read(module_path):
    server = Daemon(module_path / 'deaf', '--max-bodies-bytes', '100MiB').start()
    api = Client(server.port)
    expect(api.put('/big', bytes(900000)), 201)
    client = Raw(server.port)
    client.hello()
    read, end = integer(GET) + b'\0' + integer(-1) + watch('/big', False), integer(-1) + b'\1' + integer(-1)
    client.send((1, MULTI_READ, 17 * read + end))  # more than the socket buffers hold
    client.socket.settimeout(2)
    with pytest.raises(TimeoutError):
        client.socket.sendall(integer(0x7fffffff) + bytes(40 * MIB))
    client.close()
    api.close()
    server.stop()


def test_maximum_timeout_comes_from_the_option(daemon):
    client = Raw(daemon.port)
    assert client.hello(timeout_ms=100000) == 90000
    client.close()


def test_metrics_count_clients_and_watches(api, raw):
    def metrics():
        text = api.request('GET', '/metrics').body.decode()
        return {name: int(value) for name, value in re.findall(r'^curlew_zookeeper_(\w+) (\d+)$', text, re.M)}

    client = raw()
    assert client.ask(EXISTS, watch('/counted')).error == -101
    wait_until(lambda: metrics()['connections'] >= 1 and metrics()['watches'] >= 1, what='its client and its watch')
    before = metrics()
    client.ask(PING)
    for name in ('requests_total', 'replies_total'):
        wait_until(lambda name=name: metrics()[name] > before[name], what=f'one more of {name}')
    client.close()
    wait_until(lambda: metrics()['connections'] < before['connections'] and metrics()['watches'] < before['watches'], what='the end of its watch')
