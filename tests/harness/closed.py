# SPDX-License-Identifier: Apache-2.0
"""Helpers for a closed node (one that requires tokens): its users, and clients that send their tokens. They also
check that a token that was sent appears neither in the log nor in a reply, except in the cookie of a login."""
import base64
import json
import subprocess

from harness.client import Client, expect
from harness.node import binary, environment


def root_token(server):
    """Returns the root token, as `curlewd token` prints it."""
    return subprocess.run([binary(), 'token', '--data-dir', str(server.directory)], check=True, text=True,
                          capture_output=True, env=environment()).stdout.strip()


def basic(name, token):
    return 'Basic ' + base64.b64encode(f'{name}:{token}'.encode()).decode()


class Asker(Client):
    """A client with one credential, or none."""

    def __init__(self, port, token=None, user=None):
        super().__init__(port)
        self.token = token
        self.authorization = None
        if token is not None:
            self.authorization = basic(user, token) if user else f'Bearer {token}'

    def request(self, method, url, body=None, headers=None, check=None):
        headers = dict(headers or {})
        if self.authorization and 'Authorization' not in headers:
            headers['Authorization'] = self.authorization
        reply = super().request(method, url, body, headers, check)
        if self.token is not None:
            assert self.token.encode() not in reply.body, reply
            told = [value for name, value in reply.headers.pairs if name != 'set-cookie']
            assert not any(self.token in value for value in told), reply
        return reply


class Closed:
    """A running daemon that requires tokens, and its users."""

    def __init__(self, server):
        self.server = server
        self.shown = []
        self.users = {}
        self.root = self.asker(root_token(server), 'root')

    def asker(self, token=None, user=None):
        made = Asker(self.server.port, token, user)
        if token is not None:
            self.shown.append(token)
        return made

    def user(self, name, grants):
        """Creates or replaces a user. Returns a client with the user's token if the user is new, otherwise None."""
        reply = self.root.request('PUT', f'/v1/users/{name}', json.dumps({'grants': grants}).encode())
        assert reply.status in (200, 201), reply
        return self.asker(reply.json['token']) if 'token' in reply.json else None

    def who_may(self, grants):
        """Returns a client with these grants. The same grants always give the same client."""
        key = json.dumps(grants, sort_keys=True)
        if key not in self.users:
            self.users[key] = self.user(f'u{len(self.users)}', grants)
        return self.users[key]

    def token(self, asker, **body):
        return expect(asker.request('POST', '/v1/tokens', json.dumps(body).encode()), 201).json

    def check_log(self):
        log = self.server.log()
        for token in self.shown:
            assert token not in log, 'a token is in the log'
