# SPDX-License-Identifier: Apache-2.0
"""ZooKeeper's protocol on a bare socket, to test what client libraries hide or cannot send: ordering, limits and
malformed input."""
import socket
import struct
from typing import NamedTuple

from harness.pace import patience

CREATE, DELETE, EXISTS, GET, SET, CHILDREN, SYNC, PING, MULTI = 1, 2, 3, 4, 5, 8, 9, 11, 14
AUTH, SET_WATCHES, SASL, CLOSE = 100, 101, 102, -11
CREATED, DELETED, CHANGED, CHILD = 1, 2, 3, 4


def integer(value):
    return struct.pack('>i', value)


def text(value):
    value = value.encode() if isinstance(value, str) else value
    return integer(-1) if value is None else integer(len(value)) + value


def texts(values):
    return integer(len(values)) + b''.join(text(value) for value in values)


OPEN_ACL = integer(1) + integer(31) + text('world') + text('anyone')


def create(path, data=b'', mode=0):
    return text(path) + text(data) + OPEN_ACL + integer(mode)


def put(path, data, version=-1):
    return text(path) + text(data) + integer(version)


def watch(path, wanted=True):
    return text(path) + bytes([wanted])


def ask(port, *parts, host='127.0.0.1', source=''):
    """Sends a four-letter command, possibly in several parts, and returns the reply."""
    with socket.create_connection((host, port), timeout=patience(10), source_address=(source, 0)) as connection:
        for part in parts:
            connection.sendall(part)
        answer = b''
        while data := connection.recv(4096):
            answer += data
        return answer.decode()


class Reply(NamedTuple):
    xid: int
    zxid: int
    error: int
    body: bytes

    @property
    def event(self):
        """Type and path of an event."""
        kind, _, length = struct.unpack('>iii', self.body[:12])
        return kind, self.body[12:12 + length].decode()


class Raw:
    """One connection."""

    def __init__(self, port, host='127.0.0.1', source=''):
        self.socket = socket.create_connection((host, port), timeout=patience(10), source_address=(source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.session, self.password = 0, bytes(16)

    def close(self):
        self.socket.close()

    def _take(self, length):
        data = b''
        while len(data) < length:
            part = self.socket.recv(length - len(data))
            if not part:
                raise ConnectionResetError
            data += part
        return data

    def frame(self):
        return self._take(struct.unpack('>i', self._take(4))[0])

    def hello(self, session=0, password=bytes(16), timeout_ms=10000, last_zxid=0, read_only=b'\0'):
        """Performs the handshake. Returns the granted timeout, or 0 if the session has expired."""
        self.socket.sendall(text(struct.pack('>iqiq', 0, last_zxid, timeout_ms, session)
                                 + text(password) + read_only))
        reply = self.frame()
        assert len(reply) == 36 + len(read_only)
        _, granted, self.session, length = struct.unpack('>iiqi', reply[:20])
        assert length == 16
        self.password = reply[20:36]
        return granted

    def send(self, *requests):
        """Sends the requests, each (xid, type, body), in one write."""
        self.socket.sendall(b''.join(text(integer(xid) + integer(kind) + body)
                                     for xid, kind, body in requests))

    def reply(self):
        frame = self.frame()
        return Reply(*struct.unpack('>iqi', frame[:16]), frame[16:])

    def ask(self, kind, body=b''):
        self.send((1, kind, body))
        return self.reply()

    def ended(self):
        """Returns True if the connection ends next, or False if data arrives instead."""
        try:
            return self.socket.recv(1) == b''
        except ConnectionResetError:
            return True
