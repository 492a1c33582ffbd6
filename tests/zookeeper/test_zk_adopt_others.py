# SPDX-License-Identifier: Apache-2.0
"""`curlewd adopt --stopped-last` checks that the other voters have stopped. Loopback sockets are their election ports."""
import contextlib
import socket

import pytest

from harness.zookeeper import zk_files
from .adopt_checks import adopt, assert_refuses


@pytest.fixture
def ports():
    """Four sockets, which refuse connections until they listen. The last one is an observer's."""
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(4)]
        for each in sockets:
            each.bind(('127.0.0.1', 0))
        yield sockets


def directory_of(number, tmp_path, ports, hosts=('127.0.1.1', '127.0.0.1', '127.0.0.1')):
    server = zk_files.Server(tmp_path / f'zookeeper{number}', voters=3, myid=number, now=1_700_000_000_000)
    roles = zip([*hosts, '127.0.0.1'], ports, ['participant'] * 3 + ['observer'])
    lines = [f'server.{at}={host}:2888:{port.getsockname()[1]}:{role};0.0.0.0:2181\n' for at, (host, port, role) in enumerate(roles, 1)]
    server.set('/zookeeper/config', ''.join(lines).encode(), zk_files.RECONFIG)
    return server.directory


def test_running_voter_refutes_stopped_last(tmp_path, ports):
    arguments = directory_of(1, tmp_path, ports), '--stopped-last'
    for port in ports[2:]:
        port.listen()
    assert_refuses(1, f'server 3 accepts connections at 127.0.0.1:{ports[2].getsockname()[1]}: stop it', tmp_path / 'curlew', *arguments)
    assert adopt(*arguments, '--prepare', '--data-dir', tmp_path / 'curlew').status == 0
    ports[2].shutdown(socket.SHUT_RDWR)
    done = adopt(*arguments, '--data-dir', tmp_path / 'curlew')
    assert done.status == 0 and 'server 2 is stopped' in done.text and 'server 3 is stopped' in done.text, done


@pytest.mark.parametrize('own, third, sentence', [
    ('192.0.2.1', '127.0.0.1', 'not checked: 192.0.2.1 is not known to be this machine'),
    ('[2001:db8::1]', '127.0.0.1', 'not checked: 2001:db8::1 is not known to be this machine'),
    ('0.0.0.0', '127.0.0.1', "not checked: the files do not name this server's host"),
    ('localhost', '0.0.0.0', 'server 3 was not checked')])
def test_report_names_what_cannot_be_checked(tmp_path, ports, own, third, sentence):
    """The server's own address is never contacted."""
    ports[2].listen()
    done = adopt(directory_of(1, tmp_path, ports, (own, '127.0.0.1', third)), '--stopped-last', '--data-dir', tmp_path / 'curlew')
    assert done.status == 0 and sentence in done.text, done


def test_minority_may_run_if_a_majority_is_named(tmp_path, ports):
    ports[2].listen()
    directories = [directory_of(number, tmp_path, ports) for number in (1, 2)]
    assert adopt(*directories, '--stopped-last', '--data-dir', tmp_path / 'curlew').status == 0
