# SPDX-License-Identifier: Apache-2.0
"""Sessions and large writes that several test files use."""
import json
import time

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
    for number in range(COUNT):
        assert leader.ask('PUT', f'/v1/znodes/n{number}', VALUE).status == 201
    for _ in range(2):
        assert leader.ask('PUT', '/v1/znodes/small', b'').status in (200, 201)
        for node in cluster.others(away):
            assert node.ask('GET', '/v1/snapshot', headers={'Prefer': 'wait=60'}).status == 200
    return cluster, away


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
