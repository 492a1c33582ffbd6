# SPDX-License-Identifier: Apache-2.0
"""SASL on a bare socket, step by step, and what a node logs about refused clients."""
import re
import struct

import pytest

from harness.needs import need
from harness.zookeeper import kerberos
from harness.zookeeper.raw import SASL, Raw, integer, text

WHO_AM_I = 107
NO_AUTH, AUTH_FAILED = -102, -115
CREATOR_ACL = integer(1) + integer(31) + text('auth') + text('')


def token_of(reply):
    return None if reply.body == integer(-1) else reply.body[4:]


class Exchange(Raw):
    """A connection whose handshake and login are separate steps, so that many can be under way."""

    def send_hello(self, session=0, password=bytes(16), timeout_ms=300000):
        self.socket.sendall(text(struct.pack('>iqiq', 0, 0, timeout_ms, session) + text(password)))
        return self

    def is_admitted(self):
        """Returns False, and closes the socket, if the node has sent the client away."""
        try:
            _, granted, self.session, _, self.password = struct.unpack('>iiqi16s', self.frame())
        except ConnectionResetError:
            self.close()
            return False
        assert granted > 0, 'the session has expired'
        return True

    def use(self, identity):
        need('puresasl')
        from puresasl.client import SASLClient
        more = ({'mechanism': 'GSSAPI', 'principal': identity.name} if identity.keytab else
                {'mechanism': 'DIGEST-MD5', 'username': identity.name, 'password': identity.password})
        self.sasl = SASLClient(kerberos.HOST, 'zookeeper', **more)
        self.token = self.sasl.process(None) or b''
        return self

    def send_token(self):
        self.send((1, SASL, text(self.token)))
        return self

    def take_reply(self):
        """Returns whether there is another token to send. An error is an exception."""
        reply = self.reply()
        if reply.error:
            raise PermissionError(reply.error)
        if not self.sasl.complete:
            self.token = self.sasl.process(token_of(reply)) or b''
            return self.token != b'' or not self.sasl.complete
        return False

    def finish(self, is_sent=False):
        if not is_sent:
            self.send_token()
        while self.take_reply():
            self.send_token()
        return self


class Login(Exchange):
    """A connection with a session, whose client is about to log in. It takes the session of `before`, if given."""

    def __init__(self, port, identity, before=None):
        super().__init__(port)
        self.use(identity)
        assert self.send_hello(*(before.session, before.password) if before else ()).is_admitted()


def names_of(raw):
    """Returns the identities that whoAmI lists, without the address."""
    body, found = raw.ask(WHO_AM_I).body[4:], []
    while body:
        length = struct.unpack('>i', body[:4])[0]
        found.append(body[4:4 + length].decode())
        body = body[4 + length:]
    return {f'{scheme}:{name}' for scheme, name in zip(found[::2], found[1::2]) if scheme != 'ip'}


def assert_refused(raw, body):
    """The reply must have a null buffer, because Java's client reads one even after an error."""
    reply = raw.ask(SASL, body)
    assert (reply.error, reply.body) == (AUTH_FAILED, integer(-1))
    assert raw.ended()
    raw.close()


def assert_cannot_log_in(port, identity):
    login = Login(port, identity)
    with pytest.raises(PermissionError, match=str(AUTH_FAILED)):
        login.finish()
    assert login.ended()
    login.close()


def warning(node, *parts):
    """Waits for a warning about a local client that has these texts, in this order."""
    assert node.wait_line('level=warning.*ZooKeeper client.*client=127.0.0.1.*' + '.*'.join(map(re.escape, parts)))
