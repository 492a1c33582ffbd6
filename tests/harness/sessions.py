# SPDX-License-Identifier: Apache-2.0
"""Sessions and their clients."""
import json
import time

from harness.client import expect
from harness.pace import leisure, patience


class Session:
    """A session and its client."""

    def __init__(self, api, timeout_ms):
        self.api = api
        timeout_ms = round(leisure(timeout_ms))
        self.asked = time.monotonic()
        reply = expect(open_raw(api, timeout_ms), 201)
        self.zxid = reply.zxid
        self.id, self.credential = reply.json['id'], reply.json['credential']
        self.timeout_s = timeout_ms / 1000
        self.headers = {'Curlew-Session': self.credential}

    @property
    def url(self):
        return f'/v1/sessions/{self.id}'

    def request(self, method, url, body=None, **headers):
        return self.api.request(method, url, body, {**self.headers, **headers})

    def renew(self):
        """Renews the session, which must succeed. Returns the time just before the request was sent."""
        asked = time.monotonic()
        expect(self.request('PUT', self.url), 200)
        self.asked = asked
        return asked

    def show(self):
        return self.request('GET', self.url)

    def close(self):
        return self.request('DELETE', self.url)

    def ephemeral(self, path, data=b'', **query):
        return self.api.post(path, data, self.headers, ephemeral=True, **query)


def session_in_time(api, timeout_ms, act):
    """Opens a session and calls act(session), which must use it before it expires. Returns the session and the
    result. Give at least a second, because other tests compete for the processors."""
    session = Session(api, timeout_ms)
    return session, act(session)


def open_raw(api, timeout_ms, **headers):
    return api.request('POST', '/v1/sessions', json.dumps({'timeout_ms': timeout_ms}).encode(),
                       headers)


def listed(api):
    """Returns the ids of all sessions."""
    return [item['id'] for item in expect(api.request('GET', '/v1/sessions?limit=10000'), 200)
            .json['sessions']]


def wait_gone(api, path, deadline_s=20):
    """Waits until a znode is gone. Returns the last time at which it was seen to exist."""
    seen = time.monotonic()
    limit = seen + patience(deadline_s)
    while True:
        asked = time.monotonic()
        if api.stat(path) is None:
            return seen
        seen = asked
        assert asked < limit, f'{path} is still there'
        time.sleep(0.01)
