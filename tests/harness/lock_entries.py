# SPDX-License-Identifier: Apache-2.0
"""A client for lock entries and group members that last as long as their connection."""
import http.client
import select
import time

from harness.client import Headers, connection_to
from harness.pace import longest

DEADLINE_S = longest(20)


class LockEntry:
    """A client that takes a lock or joins a group. It reads the reply line by line, like a shell's `read`."""

    def __init__(self, port, url, value='me', query='', headers=None, connection=None):
        self.connection = connection or connection_to('127.0.0.1', port, DEADLINE_S)
        self.connection.request('POST', url + ('?' + query if query else ''), value.encode(), headers or {})
        self.socket = self.connection.sock
        self.reply = self.connection.getresponse()
        self.status = self.reply.status
        self.headers = Headers(self.reply.getheaders())
        self.text = b''

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.reply.close()
        self.connection.close()

    def line(self):
        """Returns the next line, or None if the reply has ended properly. Raises an exception if the connection is
        cut."""
        while b'\n' not in self.text:
            piece = self.reply.read1(65536)
            if not piece:
                return None
            self.text += piece
        line, _, self.text = self.text.partition(b'\n')
        return line.decode()

    def token(self):
        """Waits until the lock is held, and returns its token."""
        return int(self.line())

    def waits(self, seconds=0.3):
        """Returns whether only white space arrives for `seconds`."""
        end = time.monotonic() + seconds
        while select.select([self.socket], [], [], max(0, end - time.monotonic()))[0]:
            self.text += self.reply.read1(65536)
            if self.text.strip():
                return False
        return True

    def end(self):
        """Reads the rest of the reply. Returns 'ended' for a proper end, or 'cut' for a broken connection."""
        try:
            while self.line() is not None:
                pass
        except (http.client.IncompleteRead, ConnectionError):
            return 'cut'
        return 'ended'
