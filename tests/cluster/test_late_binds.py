# SPDX-License-Identifier: Apache-2.0
"""A request that its client has given up does not take a session, a lock or a group entry from a newer connection.
Each test runs clients of all kinds together, and names those that fail.

A client that gives up closes only its sending half. That looks the same to the node, and lets the test wait until the
node has handled the request."""
import contextlib
import http.client
import json
import os
import socket
import struct
import time

import pytest

from harness.faults.nemesis import hanging, isolated, paused
from harness.loopback import CLIENT_PORT
from harness.pace import patience

# The limits of edge/clients/rebind.h, and a margin by which the tests exceed them.
NEWS_S, CLOSED_NEWS_S, PATIENCE_S, GRACE_S = 0.5, 0.02, 0.5, 3
MARGIN_S = 0.05


class Client:
    """Owns one session. `send` asks for it on a connection, and `is_accepted` waits for the reply."""

    def __init__(self, name):
        self.name, self.session = name, None
        self.sockets = []  # all stay open until the end of the test

    def connect(self, node, space=None):
        made = (space or node.cluster.network.switch).socket(socket.AF_INET, socket.SOCK_STREAM)
        self.sockets.append(made)
        made.settimeout(patience(30))
        made.connect((node.address, CLIENT_PORT))
        return made

    def ask(self, node):
        connection = self.connect(node)
        self.send(connection)
        return connection

    def bind(self, node):
        assert self.is_accepted(self.ask(node)), self.name

    def bound_to(self, node):
        """Returns the number of the node that has the session, according to `node`. None if the session has ended."""
        return node.ask('GET', f'/v1/sessions/{self.session:#x}').json.get('node')


class HttpClient(Client):
    def send_request(self, connection, line, header):
        connection.sendall(f'{line} HTTP/1.1\r\nHost: {connection.getpeername()[0]}\r\n{header}\r\n\r\n'.encode())

    def is_accepted(self, connection):
        reply = http.client.HTTPResponse(connection)
        try:
            reply.begin()
        except ConnectionResetError:  # a client that has closed its sending half may get no reply
            return False
        if reply.status == 200:
            self.session = self.session or int(reply.headers['X-Zxid'])
            return True
        problem = json.loads(reply.read())
        assert (reply.status, problem['code']) == (503, 'BEHIND'), f'{self.name}: {problem}'
        return False


class Session(HttpClient):
    query = ''

    def begin(self, node):
        opened = node.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': 600000})).json
        self.session, self.credential = int(opened['id'], 16), opened['credential']
        self.bind(node)

    def send(self, connection):
        self.send_request(connection, f'GET /v1/sessions/{self.session:#x}/stream{self.query}',
                          f'Curlew-Session: {self.credential}')


class Lock(HttpClient):
    route = 'locks'

    def begin(self, node):
        """Waits until the entry has its full timeout, because that changes the session's generation."""
        self.bind(node)
        node.cluster.wait(lambda: node.ask('GET', f'/v1/sessions/{self.session:#x}').json['timeout_ms'] == 600000,
                          f'{self.name} holds')

    def send(self, connection):
        self.send_request(connection, f'POST /v1/{self.route}/{self.name}?timeout=10m',
                          f'Idempotency-Key: {self.name}\r\nContent-Length: 0')


class Member(Lock):
    route = 'groups'


class NewLock(Lock):
    """Its first request is the one that is given up, so a later one creates the entry."""

    def begin(self, node):
        pass


class ZooKeeper(Client):
    password = bytes(16)

    def begin(self, node):
        self.bind(node)  # opens the session
        self.bind(node)

    def send(self, connection):
        connection.sendall(struct.pack('>iiqiqi16s', 44, 0, 0, 40000, self.session or 0, 16, self.password))

    def is_accepted(self, connection):
        try:
            reply = connection.recv(40, socket.MSG_WAITALL)
        except ConnectionResetError:
            return False
        if reply:
            timeout_ms, self.session, self.password = struct.unpack('>8xiq4x16s', reply)
            assert timeout_ms > 0, f'{self.name}: the session has expired'
        return bool(reply)


KINDS = (Session, Lock, Member, ZooKeeper)


class Scene:
    """Three nodes. The late requests go to the follower `late`, and the newer connections to the follower `other`."""

    def __init__(self, cluster):
        self.cluster, self.leader = cluster, cluster.leader()
        self.late, self.other = cluster.others(self.leader)
        self.made = []

    def clients(self, kinds, label='client'):
        """Returns new clients that are bound at the leader."""
        clients = [kind(f'{kind.__name__}-{label}') for kind in kinds]
        self.made += clients
        for client in clients:
            client.begin(self.leader)
        self.settle()
        return clients

    def settle(self):
        """Waits until `late` has executed all commands that it has proposed, which keep their order."""
        assert self.late.ask('PUT', '/v1/znodes/settled', b'').status in (200, 201)

    def bind_elsewhere(self, clients):
        for client in clients:
            client.bind(self.other)

    def check_newer_stay(self, requests):
        """Checks the clients after `late` has answered their requests, and again after these are closed."""
        accepted = [client.name for client, request in requests.items() if client.is_accepted(request)]
        self.settle()
        assert self.moved(requests) == [] and accepted == []
        for request in requests.values():
            request.close()
        self.settle()
        assert self.moved(requests) == []
        self.cluster.check_logs()

    def moved(self, clients):
        return [client.name for client in clients if client.bound_to(self.leader) != self.other.number]


@pytest.fixture
def make_scene(make_cluster):
    scenes = []

    def make():
        scenes.append(Scene(make_cluster(3).start()))
        return scenes[-1]

    yield make
    for connection in (each for scene in scenes for client in scene.made for each in client.sockets):
        connection.close()


@contextlib.contextmanager
def stopped(node):
    """Pauses the node, and waits until all its threads have stopped."""
    with paused(node):
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield


def ask_all(clients, node):
    return {client: client.ask(node) for client in clients}


def give_up(requests):
    for request in requests.values():
        request.shutdown(socket.SHUT_WR)


@pytest.mark.parametrize('fault', ['cut off', 'paused'])
def test_request_that_waits_in_a_node_does_not_replace_a_newer_connection(make_scene, fault):
    """Some requests are closed only after their reply. The others are closed at once, and their clients move on
    immediately."""
    scene = make_scene()
    silent, closing = (scene.clients([*KINDS, NewLock], label) for label in ('silent', 'closing'))
    with isolated(scene.cluster, scene.late) if fault == 'cut off' else stopped(scene.late):
        unclosed = ask_all(silent, scene.late)
        time.sleep(NEWS_S + MARGIN_S)
        closed = ask_all(closing, scene.late)
        give_up(closed)
        scene.bind_elsewhere([*silent, *closing])
        time.sleep(CLOSED_NEWS_S + MARGIN_S)
    scene.check_newer_stay({**unclosed, **closed})


def test_request_that_waits_in_the_network_does_not_replace_a_newer_connection(make_scene):
    """The request and its close reach a node that already knows the newer connection."""
    scene = make_scene()
    clients, network = scene.clients([*KINDS, NewLock]), scene.cluster.network
    host = network.add_host()
    requests = {client: client.connect(scene.late, host) for client in clients}
    network.cut_hosts(host)
    for client, request in requests.items():
        client.send(request)
    give_up(requests)
    time.sleep(CLOSED_NEWS_S + MARGIN_S)
    scene.bind_elsewhere(clients)
    scene.settle()
    with stopped(scene.late):  # so that the node reads no request before its close has arrived
        network.cut_hosts()
        scene.cluster.wait(lambda: all(map(is_close_acknowledged, requests.values())), 'the requests arrive')
    scene.check_newer_stay(requests)


def is_close_acknowledged(connection):
    fin_wait_2 = 5
    return connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] == fin_wait_2


def gauge(node, name):
    lines = node.ask('GET', '/metrics').body.decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f'{name} '))


def test_bind_of_an_entry_that_waits_in_a_node_does_not_replace_a_newer_connection(make_scene):
    """The node is cut off between its two commands: it has found the entry, but not bound it."""
    scene = make_scene()
    clients = scene.clients([Lock])
    with hanging(scene.late.process, 'apply'):
        requests = ask_all(clients, scene.late)
        scene.cluster.wait(lambda: gauge(scene.late, 'curlew_apply_lag') > 0, 'the first command is decided')
        scene.cluster.network.isolate(scene.late.number)
    time.sleep(NEWS_S + MARGIN_S)
    scene.bind_elsewhere(clients)
    scene.cluster.network.heal()
    scene.check_newer_stay(requests)


def test_quick_reconnect_to_a_lagging_node_is_accepted(make_scene):
    """The node executes the previous binding long after the request has arrived, and knows of it only from reports."""
    scene = make_scene()
    clients = scene.clients(KINDS)

    def has_heard(zxid):
        return any((member['zxid'] or 0) >= zxid for member in scene.late.status()['members'])

    with hanging(scene.late.process, 'journal'):
        scene.bind_elsewhere(clients)
        zxid = scene.other.ask('GET', '/v1/znodes/').zxid
        scene.cluster.wait(lambda: has_heard(zxid), 'the node has a report')
        requests = ask_all(clients, scene.late)
        time.sleep(NEWS_S + MARGIN_S)
    assert [client.name for client, request in requests.items() if not client.is_accepted(request)] == []
    assert [client.bound_to(scene.leader) for client in clients] == [scene.late.number] * len(clients)
    scene.cluster.check_logs()


def test_client_that_closes_its_sending_half_with_the_request_binds(make_scene):
    scene = make_scene()
    client, = scene.clients([Session])
    client.query = '?grace=10m'
    began = time.monotonic()
    request = client.connect(scene.late)
    request.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # one packet carries the request and the close
    client.send(request)
    request.shutdown(socket.SHUT_WR)
    client.is_accepted(request)
    counts_as_abandoned = time.monotonic() - began > PATIENCE_S - MARGIN_S
    assert client.bound_to(scene.leader) == scene.late.number or counts_as_abandoned
    scene.cluster.check_logs()


def test_abandoned_bind_leaves_the_client_time_to_reach_another_node(make_scene):
    """The bind is executed before the client has a newer connection. The request has asked for no grace period."""
    scene = make_scene()
    client, = scene.clients([Session])
    with isolated(scene.cluster, scene.late):
        requests = ask_all([client], scene.late)
        scene.cluster.wait(lambda: gauge(scene.late, 'curlew_proposals_pending') > 0, 'the bind is submitted')
        time.sleep(PATIENCE_S + MARGIN_S)
        give_up(requests)
        began = time.monotonic()
    client.is_accepted(requests[client])
    scene.settle()
    scene.settle()  # the node proposes the end of a session after the commands that it already has
    assert client.bound_to(scene.leader) == scene.late.number or time.monotonic() - began > GRACE_S
    scene.cluster.check_logs()
