# SPDX-License-Identifier: Apache-2.0
"""Calls on the files with certificates, keys, secrets and the node's identity do not return, as on a dead NFS mount."""
import os
import socket
import ssl

import pytest

from harness.certificates import make_authority, make_certificate
from harness.client import Client, expect
from harness.closed import Asker
from harness.faults.unreadable import preloading
from harness.loopback import loopback_address
from harness.node import LISTENING, Daemon
from harness.pace import patience
from harness.wait import wait_until

PEER_PORT = 2281
OLD, NEW = (f'the-{age}-token-of-root-0123456789abcdef' for age in ('old', 'new'))
CALLS = 'stat', 'open', 'read'
SILENT, BACK = 'level=warning msg="a file does not answer" file="{}"', 'level=info msg="a file answers again" file="{}"'

# A call on the file PATH waits while PATH.CALL exists.
SHIM = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(name) *)dlsym(RTLD_NEXT, #name))

static void hang(const char *path, const char *call)
{
    char mark[PATH_MAX + 8];
    snprintf(mark, sizeof mark, "%s.%s", path, call);
    while (access(mark, F_OK) == 0)
        usleep(10000);
}

#define STAT(name) int name(const char *path, void *into) { hang(path, "stat"); return NEXT(name)(path, into); }
#define OPEN(name) int name(const char *path, int flags, int mode) { hang(path, "open"); return NEXT(name)(path, flags, mode); }
STAT(stat) STAT(stat64) OPEN(open) OPEN(open64)

static void hang_in_read(int descriptor)
{
    char link[32], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof path - 1) > 0 && path[0] == '/')
        hang(path, "read");
}

ssize_t read(int from, void *into, size_t length) { hang_in_read(from); return NEXT(read)(from, into, length); }
ssize_t pread(int from, void *into, size_t length, off_t at) { hang_in_read(from); return NEXT(pread)(from, into, length, at); }
"""


@pytest.fixture(scope='module')
def shim(module_path):
    return preloading(module_path, SHIM)


@pytest.fixture(scope='module')
def address():
    return loopback_address()


@pytest.fixture(scope='module')
def issued(module_path, address):
    """Two certificates of the nodes' authority, and an authority for clients."""
    for name in 'nodes', 'people':
        make_authority(module_path / name)
    for name in 'old', 'new':
        make_certificate(module_path / 'nodes', address, name)
    return module_path


class Node(Daemon):
    """A node that has a separate file for each option, named like the option."""

    def __init__(self, directory, issued, address, shim):
        self.files, self.issued = directory.resolve(), issued
        self.install('root-token-file', OLD)
        self.install('peer-secret', 'a secret of all nodes')
        self.install('peer-authority', (issued / 'nodes/authority.pem').read_text())
        self.install('tls-authority', (issued / 'people/authority.pem').read_text())
        for side in 'tls', 'peer':
            self.install_certificate(side, 'old')
        self.names = [path.name for path in self.files.iterdir()]
        options = [word for name in self.names for word in (f'--{name}', self.files / name)]
        super().__init__(directory / 'data', '--access', 'closed', '--id', 1, '--peers', f'1={address}:{PEER_PORT}', *options,
                         environ=shim)
        self.peer_address = address

    def install(self, name, text):
        fresh = self.files / 'fresh'
        fresh.touch(0o600)
        fresh.write_text(text)
        fresh.replace(self.files / name)

    def install_certificate(self, side, age):
        for part, suffix in ('certificate', 'pem'), ('key', 'key'):
            self.install(f'{side}-{part}', (self.issued / f'nodes/{age}.{suffix}').read_text())

    def hang(self, name, call):
        """Lets the call wait until the returned file is removed. A file is opened and read only after a change."""
        mark = self.files / f'{name}.{call}'
        mark.touch()
        os.utime(self.files / name)
        return mark

    def logs(self, line, name):
        return self.wait_line(line.format(self.files / name))

    def age_of_certificate(self, side):
        """Returns which certificate a new connection gets."""
        context = ssl.create_default_context(cafile=self.issued / 'nodes/authority.pem')
        if side == 'peer':
            context.load_cert_chain(self.issued / 'nodes/old.pem', self.issued / 'nodes/old.key')
            context.set_alpn_protocols(['h2'])
        where = (self.peer_address, PEER_PORT) if side == 'peer' else (self.host, self.port)
        with socket.create_connection(where, patience(20)) as plain, context.wrap_socket(plain, server_hostname=self.peer_address) as tls:
            shown = tls.getpeercert(binary_form=True)
        age, = (age for age in ('old', 'new') if ssl.PEM_cert_to_DER_cert((self.issued / f'nodes/{age}.pem').read_text()) == shown)
        return age

    def accepts(self, token):
        return Asker(self.port, token).get('/').status == 200

    def in_use(self):
        return self.age_of_certificate('tls'), self.age_of_certificate('peer'), self.accepts(OLD), self.accepts(NEW)

    def renew_all(self):
        self.install('root-token-file', NEW)
        for side in 'tls', 'peer':
            self.install_certificate(side, 'new')


@pytest.fixture
def node(tmp_path, issued, address, shim):
    made = Node(tmp_path, issued, address, shim)
    yield made
    made.stop()


@pytest.mark.deep
def test_a_node_serves_and_stops_while_all_its_files_hang(node):
    node.start()
    names = sorted(set(node.names) - {'peer-secret'})  # which is read only at the start
    for number, name in enumerate(names):
        node.hang(name, CALLS[number % len(CALLS)])
    for name in names:
        assert node.logs(SILENT + '.*its last content stays in use', name)
    assert node.in_use() == ('old', 'old', True, False)
    expect(Client(node.port).request('GET', '/readyz'), 200)
    root = Asker(node.port, OLD)
    wait_until(lambda: f'\ncurlew_reloads_failing {len(names)}\n'.encode() in root.request('GET', '/metrics').body, what='each counts as a failed reload')
    expect(root.put('/a', 'blue'), 201)
    assert root.request('GET', '/v1/snapshot', check=False).status == 200  # needs the maintenance thread
    assert node.terminate() == 0
    assert node.log().count('a file does not answer') == len(names)


@pytest.mark.deep
def test_only_the_hanging_files_are_not_renewed_until_they_answer(node):
    """The certificate for clients is checked against both authorities, and still does not wait for them."""
    node.start()
    names = 'tls-authority', 'peer-authority', 'root-token-file'
    marks = [node.hang(name, call) for name, call in zip(names, CALLS[::-1])]
    assert all(node.logs(SILENT, name) for name in names)
    node.renew_all()
    wait_until(lambda: node.in_use() == ('new', 'new', True, False), what='the new certificates')
    assert 'answers again' not in node.log()
    for mark in marks:
        mark.unlink()
    assert all(node.logs(BACK, name) for name in names)
    wait_until(lambda: node.in_use() == ('new', 'new', False, True), what='the new token')


@pytest.mark.deep
def test_a_start_names_the_file_that_it_waits_for(node):
    mark = node.hang('peer-secret', 'open')
    node.spawn()
    assert node.logs(SILENT + '.*the start waits for it', 'peer-secret')
    mark.unlink()
    node.await_ready()


@pytest.mark.deep
def test_a_pipe_in_place_of_a_file_is_refused(node):
    node.expected_errors = True
    node.start()
    for name in 'tls-key', 'peer-certificate', 'root-token-file':
        os.mkfifo(node.files / 'pipe', 0o600)
        (node.files / 'pipe').replace(node.files / name)
    for name in 'tls-key', 'peer-certificate', 'root-token-file':
        assert node.wait_line(f'level=error .*/{name} cannot be .*not a regular file')
    assert node.in_use() == ('old', 'old', True, False)
    node.renew_all()
    wait_until(lambda: node.in_use() == ('new', 'new', False, True), what='the new files')
    assert node.log().count('level=error') == 3


def test_a_node_judges_new_nodes_while_its_identity_file_hangs(tmp_path, shim):
    """The update of the file and the judgement both use the peers' start numbers, on different threads."""
    address = loopback_address()
    peers = '--peers', f'1={address}:2281,2={address}:2282'
    first, second = (Daemon(tmp_path / str(n), '--id', n, *peers, environ=shim) for n in (1, 2))
    stranger = Daemon(tmp_path / '3', '--peer-address', f'{address}:2283', *peers)
    try:
        first.spawn()
        second.start()
        first.await_ready()
        assert second.terminate() == 0
        mark = first.directory / 'identity.read'
        mark.touch()
        assert second.spawn().wait_line(LISTENING)
        stranger.spawn()
        assert stranger.wait_line('node=1 .*is not invited')
        mark.unlink()
        second.await_ready()
        assert first.terminate() == 0
    finally:
        for node in first, second, stranger:
            node.kill()
