# SPDX-License-Identifier: Apache-2.0
"""Changes by ZooKeeper clients, and their refused requests, appear in the audit log like those of HTTP clients."""
import json

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.raw import AUTH, GET, Raw, create, integer, text, watch


@pytest.fixture(scope='module')
def audit(module_path):
    return module_path / 'audit.log'


@pytest.fixture(scope='module')
def daemon(module_path, audit):
    server = Daemon(module_path / 'data', '--access', 'closed', '--audit', audit).start()
    yield server
    server.stop()


def test_changes_and_refusals_are_logged(daemon, audit):
    closed = Closed(daemon)
    expect(closed.root.put('/web', 'x'), 201)
    web = closed.user('web', {'/web': 'write'})
    client = Raw(daemon.port)
    client.hello()
    assert client.ask(AUTH, integer(0) + text('digest') + text(f'web:{web.token}')).error == 0
    made = client.ask(1, create('/web/a', b'a value'))
    assert made.error == 0
    assert client.ask(1, create('/other')).error == client.ask(GET, watch('/other')).error == -102

    def lines():
        found = [json.loads(line) for line in audit.read_text().splitlines(keepends=True) if line.endswith('\n')]
        return [line for line in found if line.get('user') == 'web' and line['operation'].startswith('zookeeper_')]

    wait_until(lambda: len(lines()) == 3, what='three lines')
    session = f'0x{client.session:x}'
    assert [(line['operation'], line['paths'], line['code'], line['session'], line['address']) for line in lines()] == [
        ('zookeeper_create', ['/web/a'], 'OK', session, '127.0.0.1'),
        ('zookeeper_create', ['/other'], 'NOAUTH', session, '127.0.0.1'),
        ('zookeeper_read', ['/other'], 'NOAUTH', session, '127.0.0.1')]
    assert lines()[0]['zxid'] == made.zxid
    assert web.token not in audit.read_text() and 'a value' not in audit.read_text()


def test_huge_paths_of_unauthenticated_clients_are_truncated(daemon, audit):
    """A line longer than the whole log buffer would be lost, together with the lines after it."""
    stranger = Raw(daemon.port)
    stranger.hello()
    for byte in 'x', '\1':  # the second is escaped as six bytes
        assert stranger.ask(GET, watch('/stranger' + 900000 * byte)).error == -102
    stranger.close()

    def lines():
        found = [json.loads(line) for line in audit.read_text().splitlines(keepends=True) if line.endswith('\n')]
        return [line['paths'][0] for line in found if line.get('paths', [''])[0].startswith('/stranger')]

    wait_until(lambda: len(lines()) == 2, what='both lines')
    assert [len(path) for path in lines()] == [1000, 1000]
