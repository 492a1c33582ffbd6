# SPDX-License-Identifier: Apache-2.0
"""After `curlewd adopt`, ZooKeeper may run again. No node then serves the older data by accident."""
import os
import resource
import shutil
import socket
import subprocess

import pytest

from harness.node import binary, environment
from harness.pace import patience
from harness.zookeeper.zk_files import Server
from .adopt_checks import adopt, assert_adopts, assert_holds, assert_refuses, running, shown_tree

REFUSED, CANNOT_START = 1, 78


@pytest.fixture
def target(tmp_path):
    return tmp_path / 'curlew'


@pytest.fixture
def server(tmp_path, target, monkeypatch):
    """A server that was adopted at zxid 0x1, by relative names."""
    server = Server(tmp_path / 'zoo keeper', tmp_path / 'logs')
    server.create('/a')
    with monkeypatch.context() as patch:
        patch.chdir(tmp_path)
        assert adopt('zoo keeper', '--log-dir', 'logs', '--data-dir', target).status == 0
    return server


def named(server):
    return server.directory, '--log-dir', server.log_directory


def refused_start(target, port=0):
    done = subprocess.run([binary(), '--data-dir', target, '--listen', f'127.0.0.1:{port}'], capture_output=True, text=True, env=environment(),
                          timeout=patience(20), check=False)
    assert done.returncode == CANNOT_START, done
    return done.stderr


def test_files_that_were_only_touched_are_the_same(server, target):
    os.utime(server.log, (1, 1))
    assert_refuses(REFUSED, 'belongs to a node already: adopt has made it from these files.*0x1. Start that node', target, *named(server))
    with open(server.log, 'ab'):
        assert_refuses(REFUSED, 'Stop ZooKeeper, and start that node', target, *named(server), '--prepare')
    assert_holds(target, server)


def test_stale_directory_does_not_start_and_is_adopted_again(server, target):
    server.create('/later')
    assert 'ends at zxid 0x2, and this node has the data of 0x1' in refused_start(target)
    said = assert_adopts(server, target, *named(server)).text
    assert said.startswith('adopted from') and 'since the earlier adopt at zxid 0x1' in said


@pytest.mark.parametrize('more', [['--prepare'], []], ids=['prepared', 'refused'])
def test_stale_data_does_not_return_after_an_unfinished_run(server, target, more):
    server.create('/zookeeper/odd')
    done = adopt(*named(server), '--data-dir', target, *more, *['--leave-out'] * len(more))
    assert done.status == (0 if more else REFUSED) and 'its result was removed' in done.text, done
    assert 'On a host that is to join, empty the directory' in refused_start(target)
    assert_adopts(server, target, *named(server), '--leave-out')


def test_node_that_has_run_keeps_its_data(server, target):
    with running(target):
        pass
    server.create('/later')
    assert_refuses(REFUSED, 'a history of their own.*zxid 0x1.*up to 0x2', target, *named(server))
    with running(target) as node:
        assert 'ZooKeeper' not in node.log()


def test_failed_start_does_not_use_up_the_check(server, target):
    with socket.create_server(('127.0.0.1', 0)) as taken:
        refused_start(target, taken.getsockname()[1])
    server.create('/later')
    assert 'ZooKeeper has written since' in refused_start(target)


def test_other_files_replace_nothing(server, target, tmp_path):
    other = Server(tmp_path / 'other')
    other.create('/b')
    other.create('/c')
    assert_refuses(REFUSED, f'made it from {server.directory} at zxid 0x1. These are other files', target, other.directory)


def test_record_of_another_node_is_ignored(server, target):
    record = (target / 'adopted-from').read_bytes()
    shutil.rmtree(target)
    with running(target):
        pass
    server.create('/later')
    for content in (record, record[:-9], b'\0' * 10000):
        (target / 'adopted-from').write_bytes(content)
        assert_refuses(REFUSED, 'does not say where its data came from', target, *named(server))


@pytest.mark.parametrize('cause', ['on purpose', 'unreadable', 'rehearsal'])
def test_node_starts_with_the_older_data(server, target, cause):
    server.create('/later')
    with open(server.log, 'ab' if cause == 'rehearsal' else 'rb'):
        if cause == 'on purpose':
            (target / 'adopted-from').unlink()
        elif cause == 'unreadable':
            shutil.rmtree(server.directory)
        with running(target) as node:
            assert set(shown_tree(node.port)) == {'/', '/a'}
            assert ('ZooKeeper still runs' in node.log()) == (cause == 'rehearsal')


def test_only_accepted_writes_of_any_named_server_count(tmp_path, target):
    servers = [Server(tmp_path / f'zookeeper{number}', voters=3, myid=number, now=1_700_000_000_000) for number in (1, 2)]
    for server in servers:
        server.create('/common')
    former_leader, follower = servers
    former_leader.create('/never-acknowledged')
    follower.new_epoch(2)
    assert adopt(former_leader.directory, follower.directory, '--data-dir', target).status == 0
    os.utime(former_leader.log, (1, 1))
    assert_holds(shutil.copytree(target, tmp_path / 'copy'), follower)
    former_leader.new_epoch(3)
    former_leader.create('/later')
    assert f'{former_leader.directory} ends at zxid 0x300000001' in refused_start(target)


@pytest.mark.optimised
def test_preparation_that_has_left_the_page_cache_is_not_read_page_by_page(tmp_path, target):
    server = Server(tmp_path / 'zookeeper')
    server.create('/a')
    server.fill('/a', 100_000)
    server.create('/b')
    assert adopt(server.directory, '--prepare', '--data-dir', target).status == 0
    with open(target / 'live/prepared.mdb', 'rb') as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        pages = os.fstat(file.fileno()).st_size // resource.getpagesize()
    before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_majflt
    assert adopt(server.directory, '--data-dir', target).status == 0
    assert resource.getrusage(resource.RUSAGE_CHILDREN).ru_majflt - before < pages / 4
