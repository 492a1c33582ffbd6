# SPDX-License-Identifier: Apache-2.0
"""An HTTP client that distinguishes three outcomes: the request was not sent, it may have arrived but got no reply,
or it got a reply."""
import contextlib
import http.client
import json
import select
import socket
import urllib.parse


class NotSent(Exception):
    """The connection failed, so the node has not seen the request."""


class Lost(Exception):
    """The request may have arrived, but there was no complete reply."""


class Reply:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def zxid(self):
        return int(self.headers['X-Zxid'])

    @property
    def problem(self):
        """The slug of the problem, or '' if the reply is not a problem."""
        if not self.headers.get('Content-Type', '').startswith('application/problem+json'):
            return ''
        return self.json['type'].rpartition('/')[2]

    def __repr__(self):
        return f'<{self.status} {self.body[:300]!r}>'


class Connection:
    """A keep-alive connection from a namespace, opened on demand. It never retries a request. `tls` is an SSL context,
    and `headers` go with every request."""

    def __init__(self, space, address, port, timeout_s=5, tls=None, headers=None):
        self.space, self.address, self.port, self.timeout_s = space, address, port, timeout_s
        self.tls, self.headers = tls, headers or {}
        self._http = None

    def close(self):
        if self._http is not None:
            self._http.close()
            self._http = None

    def hang_up(self) -> None:
        """Ends this side, and waits until the node has closed its side. The connection then no longer counts against
        the node's limits, or in its metrics."""
        if self._http is not None:
            with contextlib.suppress(OSError):
                self._http.sock.shutdown(socket.SHUT_WR)
                self._http.sock.recv(1)
        self.close()

    @property
    def socket(self):
        """The open socket, for callers that send raw bytes."""
        self.open()
        return self._http.sock

    def open(self):
        if self._http is not None:
            return
        made = self.space.socket(socket.AF_INET, socket.SOCK_STREAM)
        try:
            made.settimeout(self.timeout_s)
            made.connect((self.address, self.port))
            made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self.tls:
                made = self.tls.wrap_socket(made, server_hostname=self.address)
        except OSError as error:
            made.close()
            raise NotSent(str(error)) from error
        self._http = http.client.HTTPConnection(self.address, self.port)
        self._http.auto_open = 0
        self._http.sock = made

    def _closed_meanwhile(self):
        """Returns whether the node has closed the idle connection, which is the only reason for it to be readable."""
        return bool(select.select([self._http.sock], [], [], 0)[0])

    def begin(self, method, target, headers=None):
        """Sends a request and returns the response without reading its body. Use it on a new connection."""
        self.open()
        try:
            self._http.request(method, target, None, {**self.headers, **(headers or {})})
            return self._http.getresponse()
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise Lost(f'{type(error).__name__}: {error}') from error

    def request(self, method, target, body=None, headers=None):
        if self._http is not None and self._closed_meanwhile():
            self.close()
        self.open()
        try:
            self._http.request(method, target, body, {**self.headers, **(headers or {})})
            answer = self._http.getresponse()
            reply = Reply(answer.status, answer.headers, answer.read())
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise Lost(f'{type(error).__name__}: {error}') from error
        if answer.will_close:
            self.close()
        return reply


def znode(path, **query):
    """Returns the request target of a znode. A query parameter that is True has no value; None and False omit it."""
    parts = [name if value is True else f'{name}={value}' for name, value in query.items()
             if value is not None and value is not False]
    return '/v1/znodes' + urllib.parse.quote(path, safe='/') + ('?' + '&'.join(parts) if parts else '')
