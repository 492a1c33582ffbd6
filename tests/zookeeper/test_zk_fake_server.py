# SPDX-License-Identifier: Apache-2.0
"""`curlew import` and `curlew diff` against a fake server. Its replies are either impossible for ZooKeeper, or need
unlucky timing."""
import contextlib
import pathlib
import socket
import struct
import subprocess
import threading

import pytest

from harness.node import binary, environment
from harness.pace import patience
from harness.zookeeper.raw import CLOSE, GET, MULTI, OPEN_ACL, SYNC, text, texts

GET_ACL, CHILDREN_AND_STAT = 6, 12
NO_NODE = -101
STAT = struct.pack('>qqqqiiiqiiq', 1, 1, 1, 1, 0, 0, 0, 0, 1, 0, 1)


class Liar:
    """A fake server with znodes of these names below /top, all with the value `precious`. The paths in `gone` act as
    if deleted right after their value was read."""

    def __init__(self, *names, gone=()):
        self.names, self.gone = names, gone
        self.listener = socket.create_server(('127.0.0.1', 0))
        self.url = f'zookeeper://127.0.0.1:{self.listener.getsockname()[1]}/top'
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            with client, client.makefile('rb') as requests, contextlib.suppress(OSError, struct.error):  # the client disconnects after a broken reply
                self._talk(client, requests)

    def _talk(self, client, requests):
        def frame():
            return requests.read(struct.unpack('>i', requests.read(4))[0])
        frame()
        client.sendall(text(struct.pack('>iiq', 0, 10000, 1) + text(bytes(16)) + b'\0'))
        kind = None
        while kind != CLOSE:
            request = frame()
            xid, kind = struct.unpack('>ii', request[:8])
            error, body = self._answer(kind, request[12:])
            client.sendall(text(struct.pack('>iqi', xid, 1, error) + body))

    def _answer(self, kind, rest):
        path = rest[:-1].decode() if kind in (GET, CHILDREN_AND_STAT) else rest.decode()
        if kind == CHILDREN_AND_STAT:
            return 0, texts(self.names if path == '/top' else ()) + STAT
        if kind == GET_ACL:
            return (NO_NODE, b'') if path in self.gone else (0, OPEN_ACL + STAT)
        return 0, {SYNC: text(path), GET: text('precious') + STAT}.get(kind, b'')


@pytest.fixture
def lie():
    started = []

    def start(*names, **more):
        started.append(Liar(*names, **more))
        return started[-1].url

    yield start
    for liar in started:
        liar.listener.close()


@pytest.fixture
def run(daemon, tmp_path):
    def start(*words):
        return subprocess.run([pathlib.Path(binary()).parent / 'curlew', *words], capture_output=True, text=True, timeout=patience(60), check=False,
                              env=environment(CURLEW_URL=f'http://127.0.0.1:{daemon.port}', HOME=str(tmp_path)))
    return start


@pytest.mark.parametrize('name', ['..', '../stolen', 'a/../../stolen', '.', '', '\x1b[2J', '\x9b2J'])
def test_names_with_path_traversal_or_escape_codes_are_refused(run, lie, top, name):
    url = lie('a', name)
    for words in (('diff', url, top), ('import', '--dry-run', url, top)):
        ended = run(*words)
        assert ended.returncode == 69 and 'malformed reply' in ended.stderr and not ended.stdout, ended


def test_znode_deleted_before_its_access_list_is_read_is_not_imported(run, lie, zk, top):
    """Without its access list, the copy would be readable by all clients."""
    ended = run('import', lie('a', 'secret', gone=['/top/secret']), f'{top}/y')
    assert ended.returncode == 0 and ended.stdout == '2 znodes are the same on both sides\n', ended
    assert zk.get_children(f'{top}/y') == ['a']


def test_an_export_whose_transaction_gets_no_reply_has_an_unknown_outcome(run, zk, top):
    class Dying(Liar):
        def _answer(self, kind, rest):
            if kind == MULTI:
                raise ConnectionAbortedError
            return super()._answer(kind, rest)

    server = Dying()
    zk.ensure_path(top)
    zk.set(top, b'new')
    ended = run('export', '--yes', top, server.url)
    server.listener.close()
    assert ended.returncode == 75 and 'may have been applied' in ended.stderr, ended
