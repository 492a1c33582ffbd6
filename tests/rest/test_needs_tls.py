# SPDX-License-Identifier: Apache-2.0
"""A node that has run with a cluster key does not start without TLS, until the operator deletes its file needs-tls."""
import os
import shutil
import socket
import subprocess

import pytest

from harness import certificates
from harness.cluster_keys import Key
from harness.faults.cramped import mounted
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import LISTENING, Daemon, binary, environment

REFUSED = 'has run with a cluster key'


@pytest.fixture(scope='module')
def key(tmp_path_factory):
    return Key(tmp_path_factory.mktemp('key'), 'prod')


@pytest.fixture
def used(tmp_path, key):
    """The data directory of a node that has run with the key."""
    Daemon(tmp_path / 'used', '--cluster-key', key.file).start().stop()
    return tmp_path / 'used'


def restore(source, directory, *options):
    subprocess.run([binary(), 'restore', source, '--data-dir', directory, *options], env=environment(), check=True)
    return directory


def files(directory):
    return {path: path.stat().st_mtime_ns for path in [directory, *directory.rglob('*')]}


def refusal(directory, *options, **more):
    """Returns the log of a node that does not start."""
    node = Daemon(directory, *options, **more).spawn()
    try:
        assert node.wait_line('the client port is open') is None, node.log()
        assert node.finish() == 78
    finally:
        node.kill()
    return node.log()


def test_a_node_that_has_lost_its_key_changes_nothing_and_starts_when_the_file_is_deleted(start, key):
    node = start('--cluster-key', key.file)
    node.kill()
    mark, before = node.directory / 'needs-tls', files(node.directory)
    said = refusal(node.directory, '--audit', node.directory / 'audit')
    assert REFUSED in said and 'the .env of the former folder' in said and f'delete {mark};' in said
    assert files(node.directory) == before
    assert mark.read_text().count('\n') == 1
    mark.unlink()
    node.options = []
    node.start()
    assert not mark.exists()


def test_a_directory_with_only_the_file_is_empty_and_still_needs_the_key(used, key):
    for path in used.iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        elif path.name != 'needs-tls':
            path.unlink()
    assert REFUSED in refusal(used)
    Daemon(used, '--cluster-key', key.file).start().stop()


@pytest.mark.parametrize('options_before, stays', [(None, False), ('plain', False), ('key', True)])
def test_a_failed_start_with_a_key_leaves_the_file_as_it_was(tmp_path, key, options_before, stays):
    directory = tmp_path / 'data'
    if options_before is not None:
        Daemon(directory, *(['--cluster-key', key.file] if options_before == 'key' else [])).start().stop()
    with socket.create_server(('127.0.0.1', 0)) as taken:
        assert 'another process has this port' in refusal(directory, '--cluster-key', key.file, listen=f'127.0.0.1:{taken.getsockname()[1]}')
    assert (directory / 'needs-tls').exists() == stays
    assert directory.exists() == (options_before is not None)


@needs('certtool')
def test_certificates_replace_the_key_only_on_both_ports(start, tmp_path, used):
    own = tmp_path / 'own'
    for_clients = certificates.make_node_options(own)
    for_nodes = ['--peer-certificate', own / 'node.pem', '--peer-key', own / 'node.key', '--peer-authority', own / 'authority.pem']
    assert REFUSED in refusal(used, *for_clients)
    assert REFUSED in refusal(used, *for_nodes)
    start(*for_clients, *for_nodes, directory=used).stop()
    assert REFUSED in refusal(used)


def test_a_node_that_has_only_waited_with_a_key_creates_no_open_cluster(tmp_path, key):
    node = Daemon(tmp_path / 'data', '--cluster-key', key.file, '--create-cluster', 'never', '--peer-address', loopback_address()).spawn()
    try:
        assert node.wait_line('the client port is open'), node.log()
    finally:
        node.kill()
    assert REFUSED in refusal(node.directory)


def test_a_restore_takes_the_file_from_a_directory_and_keeps_it_for_a_backup(start, tmp_path, used):
    recovered = restore(used, tmp_path / 'recovered', '--lost', 'none')
    assert REFUSED in refusal(recovered)
    backup, = (recovered / 'checkpoint').iterdir()
    start(directory=restore(backup, tmp_path / 'trial'))
    emptied = tmp_path / 'emptied'  # as docker/restore-volumes.sh leaves it
    (emptied / 'checkpoint-archive').mkdir(parents=True)
    (emptied / 'needs-tls').touch()
    assert REFUSED in refusal(restore(backup, emptied))


@pytest.mark.parametrize('lacks', ['blocks', 'inodes'])
def test_a_node_starts_with_a_full_disk(tmp_path, key, lacks):
    with mounted(tmp_path / 'disk', '-t', 'tmpfs', '-o', 'size=64m,nr_inodes=100', 'curlew-test') as disk:
        node = Daemon(disk / 'data', '--live-dir', tmp_path / 'live').start()
        node.expected_errors = True  # the disk is small
        node.stop()
        free = os.statvfs(disk)
        if lacks == 'blocks':
            (disk / 'filler').write_bytes(bytes(free.f_bfree * free.f_frsize))
        else:
            for number in range(free.f_ffree):
                (disk / str(number)).touch()
        node.options += ['--cluster-key', str(key.file)]
        try:
            assert node.spawn().wait_line(LISTENING), node.log()
        finally:
            node.kill()
        assert ('cannot be created" file=needs-tls' in node.log()) == (lacks == 'inodes')
        assert (node.directory / 'needs-tls').exists() == (lacks == 'blocks')
