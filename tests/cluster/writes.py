# SPDX-License-Identifier: Apache-2.0
"""Sessions and large writes that several test files use."""
import json
import threading
import time

from harness.connection import Lost, NotSent
from harness.pace import leisure

PATIENCE_S = 30
VALUE = bytes(900_000)
COUNT = 22  # more than one journal segment, and more than the smallest --map-size


def fall_behind(make_cluster):
    """Returns a cluster and a stopped node that needs a checkpoint, because the others have trimmed their journals."""
    cluster = make_cluster(3, '--heartbeat', '500ms').start()
    leader = cluster.leader()
    away = cluster.others(leader)[0]
    away.terminate()
    fill_a_segment(leader)
    trim_journals(leader, cluster.others(away))
    return cluster, away


def fill_a_segment(node):
    for number in range(COUNT):
        assert node.ask('PUT', f'/v1/znodes/n{number}', VALUE).status == 201


def trim_journals(leader, nodes):
    """Makes these nodes write two checkpoints, so that they drop the full segments of their journals."""
    for _ in range(2):
        assert leader.ask('PUT', '/v1/znodes/small', b'').status in (200, 201)
        for node in nodes:
            assert node.ask('GET', '/v1/snapshot', headers={'Prefer': 'wait=60'}).status == 200


def write_often(node, path, body, times, headers=None):
    return [node.ask('PUT', path, body, headers, timeout_s=PATIENCE_S) for _ in range(times)]


class Session:
    """A session that is opened at one node."""

    def __init__(self, node, timeout_ms):
        timeout_ms = round(leisure(timeout_ms))
        self.asked = time.monotonic()  # when the last request for the session began
        reply = node.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': timeout_ms}))
        assert reply is not None and reply.status == 201, reply
        self.timeout_s = timeout_ms / 1000
        self.id, credential = reply.json['id'], reply.json['credential']
        self.headers = {'Curlew-Session': credential}

    def ask(self, node, method, target, **headers):
        return node.ask(method, target, None, {**self.headers, **headers}, timeout_s=15)

    def renew(self, node, **headers):
        return self.ask(node, 'PUT', f'/v1/sessions/{self.id}', **headers)

    def keep(self, node, method='PUT', target=None, status=200):
        """Sends a request that renews the session."""
        self.asked = time.monotonic()
        reply = node.ask(method, target or f'/v1/sessions/{self.id}', None, self.headers, timeout_s=60)
        assert reply is not None and reply.status == status, reply

    def ephemeral(self, node, path):
        self.keep(node, 'POST', f'/v1/znodes{path}?ephemeral', 201)


class LocalReader(threading.Thread):
    """Sends local reads with the session's credential to each of the nodes in rotation, until it is stopped."""

    def __init__(self, session, nodes, pause_s):
        super().__init__(daemon=True)
        self.session, self.nodes, self.pause_s = session, nodes, pause_s
        self.stopped = threading.Event()
        self.last = session.asked  # when the last answered read began
        self.refusal = None
        self.start()

    def run(self):
        connections = [node.connection() for node in self.nodes]
        turn = 0
        while self.refusal is None and not self.stopped.wait(self.pause_s):
            began, turn = time.monotonic(), turn + 1
            try:
                reply = connections[turn % len(connections)].request(
                    'GET', '/v1/znodes?view=stat&consistency=local', None, self.session.headers)
            except (Lost, NotSent):
                continue
            self.refusal = reply if reply.status != 200 else None
            self.last = began
        for connection in connections:
            connection.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.join()
        assert self.refusal is None, self.refusal
        self.session.asked = self.last
