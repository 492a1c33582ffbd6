# SPDX-License-Identifier: Apache-2.0
"""Requests and readers that several test files use."""
import ctypes
import json
import socket
import struct
import subprocess

import pytest

from harness.client import expect
from harness.node import binary, environment
from harness.pace import patience
from harness.wait import wait_until

SO_ATTACH_FILTER = 26  # its value on Linux, for most architectures


def protect(asker, path, *acl, version=None):
    query = '' if version is None else f'?version={version}'
    return asker.request('PUT', f'/v1/acl{path}{query}', json.dumps({'acl': acl}).encode())


def pages(api, path, **query):
    """Yields all pages of a listing. Fails if the cursor does not advance."""
    cursor = {}
    for _ in range(2000):
        page = expect(api.get(path, **query, **cursor), 200).json
        yield page
        if 'next' not in page:
            return
        assert cursor.get('cursor') != page['next']
        cursor = {'cursor': page['next']}
    raise AssertionError('the list does not end')


def plant(api, top, names):
    """Creates znodes below `top` with few requests. In `names`, parents must come before their children."""
    for first in range(0, len(names), 500):
        expect(api.multi(*({'op': 'create', 'path': f'{top}/{name}', 'data': ''}
                           for name in names[first:first + 500])), 200)


def run(*arguments, **environ):
    """Runs curlewd and waits for it to exit."""
    return subprocess.run([binary(), *map(str, arguments)], capture_output=True, text=True,
                          timeout=patience(30), env=environment(**environ), stdin=subprocess.DEVNULL)


def silence(sock):
    """Makes the client's host drop all incoming packets of the connection, so that it acknowledges none. Uses a BPF
    filter that returns 0."""
    nothing = ctypes.create_string_buffer(struct.pack('HBBI', 6, 0, 0, 0))
    program = struct.pack('HP', 1, ctypes.addressof(nothing))
    try:
        sock.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, program)
    except PermissionError as error:
        pytest.skip(f'NO FILTERS ON SOCKETS: a silent network was not tested ({error})')


class Audit:
    """Reads an audit log file while it grows."""

    def __init__(self, path):
        self.path = path

    def lines(self):
        text = self.path.read_text() if self.path.exists() else ''
        return [json.loads(line) for line in text.splitlines(keepends=True) if line.endswith('\n')]

    def await_line(self, **wanted):
        """Waits for a line with these members, and returns the first one."""
        return wait_until(lambda: next((line for line in self.lines() if all(line.get(name) == value for name, value in wanted.items())), None),
                          what=f'a line with {wanted}', details=self.lines)
