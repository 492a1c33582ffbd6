# SPDX-License-Identifier: Apache-2.0
"""`curlewd adopt` takes directories as people name them, and small files as editors save them."""
import subprocess
import sys

import pytest

from harness.zookeeper.zk_files import Server
from .adopt_checks import adopt, assert_refuses


def server_in(directory, *logs, **more):
    server = Server(directory, *logs, now=1_700_000_000_000, **more)
    server.create('/a')
    return server


def test_version_2_stands_for_its_parent(tmp_path):
    server_in(tmp_path / 'data', tmp_path / 'logs')
    done = adopt(f'{tmp_path}/data/version-2/', '--log-dir', tmp_path / 'logs/version-2', '--data-dir', tmp_path / 'curlew')
    assert done.status == 0 and f'adopted from {tmp_path}/data,' in done.text, done


def test_a_renamed_version_2_is_recognised(tmp_path):
    copy = (server_in(tmp_path / 'data').directory / 'version-2').rename(tmp_path / 'copy')
    assert_refuses(1, 'has the files of a version-2', tmp_path / 'curlew', copy)


@pytest.mark.parametrize('text, works', [('\ufeff2\r\n', True), ('\n 2 \n', True), ('two', False)])
def test_myid_is_read_as_editors_save_it(tmp_path, text, works):
    servers = [server_in(tmp_path / f'data{number}', voters=3, myid=number) for number in (1, 2)]
    (servers[1].directory / 'myid').write_bytes(text.encode())
    done = adopt(*(server.directory for server in servers), '--dry-run')
    assert done.status == 0 if works else 'myid cannot be read or has no number' in done.text, done


@pytest.mark.parametrize('line, encoding', [('dataDir={} \r\n', 'latin-1'), ('dataDir: {}\n', 'latin-1'), ('\tdataDir {}', 'utf-8')])
def test_a_running_server_is_found_by_each_form_of_its_configuration(tmp_path, line, encoding):
    server = server_in(tmp_path / 'my données')
    (tmp_path / 'zoo.cfg').write_bytes(line.format(server.directory).encode(encoding))
    command = [sys.executable, '-c', 'input()', 'org.apache.zookeeper.server.quorum.QuorumPeerMain', tmp_path / 'zoo.cfg']
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL):
        assert_refuses(1, 'stop ZooKeeper first', tmp_path / 'curlew', server.directory)
