# SPDX-License-Identifier: Apache-2.0
"""Sends random writes of many kinds to a few paths. The recorded log of a release then has odd combinations that no
test covers: wrong versions, refused transactions, repeated keys, access lists that hide a znode, and full quotas."""
import json
import random

from harness.client import Client

SHORT_PATHS = ['/r', '/r/a', '/r/b', '/r/a/c', '/r/a/c/d', '/r/b/e']
PATHS = [*SHORT_PATHS, '/r/' + 'n' * 501]
LISTS = [*3 * [['world:anyone:cdrwa']], ['world:anyone:cdra'], ['sasl:chance:cdrw', 'world:anyone:ra'], ['auth::cdrwa']]
BODIES = ['', '1', 'x', '{"a":1}', '{"a":{"b":null}}', 'y' * 20000]


class Chance:
    """Generates random requests. `users` is a list of headers with credentials, and each request uses one of them."""

    def __init__(self, port, users, seed=18):
        self.api, self.users, self.random = Client(port, check=False), users, random.Random(seed)
        self.tags, self.places, self.sessions = ['"0"'], [1], []

    def draw(self, *choices):
        return self.random.choice(choices)

    def maybe(self, text):
        return text if self.random.random() < 0.3 else ''

    def version(self):
        return self.random.randrange(-1, 5)

    def operation(self):
        """Returns one operation for a transaction."""
        kind, path = self.draw('create', 'set', 'delete', 'check', 'set_acl'), self.draw(*PATHS)
        counter = {'next_sequence': 2 ** 31 - 2} if self.maybe('x') else {}
        more = {'create': {'data': 'm', 'sequential': self.draw(True, False), **counter}, 'set': {'data': 'n'},
                'set_acl': {'acl': self.draw(*LISTS)}}.get(kind, {})
        return {'op': kind, 'path': path, **more, **({'version': self.version()} if kind != 'create' and self.maybe('x') else {})}

    def request(self):
        """Returns (method, target, body) of a random request."""
        path, body = self.draw(*PATHS), self.draw(*BODIES)
        version = self.maybe(f'&version={self.version()}')
        return self.draw(
            ('PUT', f'/v1/znodes{path}?{self.maybe("parents")}{version}', body),
            ('PUT', f'/v1/znodes{path}?{self.maybe("parents")}{version}', body),
            ('POST', f'/v1/znodes{path}?{self.draw("sequential", "ephemeral", "container", "ttl=1s", "parents", "sequential&ephemeral")}', body),
            ('PATCH', f'/v1/znodes{path}?{self.draw("add=3", "add=-7", "")}{version}', self.draw('', '{"a":2}')),
            ('DELETE', f'/v1/znodes{path}?{self.draw("", "recursive", "recursive&limit=2")}{version}', None),
            ('POST', '/v1/multi', json.dumps({'ops': [self.operation() for _ in range(self.random.randrange(1, 5))]})),
            ('PUT', f'/v1/acl{path}?{version}', json.dumps({'acl': self.draw(*LISTS)})),
            ('PUT', f'/v1/quotas{path}', json.dumps({'max_nodes': self.random.randrange(1, 9), 'max_bytes': self.draw(40, 4000)})),
            ('DELETE', f'/v1/quotas{path}', None),
            (self.draw('PUT', 'DELETE'), f'/v1/history{path}', None),
            self.draw(('POST', f'/v1/history{path}?last{self.maybe("&inexact")}', None), ('DELETE', f'/v1/old-values{path}', None)),
            ('POST', f'/v1/locks{path}?ttl={self.draw("1s", "1h")}{self.maybe("&shared")}{self.maybe("&slots=2")}', 'me'),
            ('PUT', f'/v1/locks{path}?token={self.draw(*self.places[-5:])}', body),
            ('DELETE', f'/v1/locks{path}?token={self.draw(*self.places[-5:])}', None),
            ('POST', '/v1/sessions', json.dumps({'timeout_ms': self.draw(1000, 600000)})),
            ('PUT', '/v1/users/chance', json.dumps({'grants': {self.draw('/', *PATHS): self.draw('read', 'write', 'admin')}})))

    def headers(self):
        found = dict(self.draw(*self.users))
        for name, values in (('If-Match', [*self.tags[-9:], '*']), ('If-None-Match', ['*']), ('Idempotency-Key', [f'k{i}' for i in range(100)]),
                             ('Curlew-Lock', [str(place) for place in self.places[-3:]]), ('Curlew-Session', self.sessions[-3:])):
            if values and self.random.random() < (0.4 if name == 'Curlew-Session' else 0.08):
                found[name] = self.draw(*values)
        return found

    def send_one(self):
        method, target, body = self.request()
        target = target.replace('?&', '?').rstrip('?')
        reply = self.api.request(method, target, None if body is None else body.encode(), self.headers())
        if 'ETag' in reply.headers:
            self.tags.append(reply.etag)
        if target.startswith('/v1/locks') and reply.status == 200 and method == 'POST':
            self.places.append(int(reply.body))
        if target == '/v1/sessions' and reply.status == 201:
            self.sessions.append(reply.json['credential'])

    def send(self, count):
        for _ in range(count):
            self.send_one()
