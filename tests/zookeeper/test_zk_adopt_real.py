# SPDX-License-Identifier: Apache-2.0
"""`curlewd adopt` on the files of real ZooKeepers: Curlew then serves the same tree and sessions. CURLEW_SEED
selects other random writes."""
import ast
import concurrent.futures
import contextlib
import os
import pathlib
import subprocess

import pytest

from harness.needs import need
from harness.wait import wait_until
from harness.zookeeper import ensemble, raw
from .adopt_checks import LONG_TIMEOUT_MS, adopt, assert_shows, shown_tree, snapshots
from .adopt_load import Load

SEED = int(os.environ.get('CURLEW_SEED', 1))
SETTINGS = {'snapCount': 200, 'maxSessionTimeout': LONG_TIMEOUT_MS}
LONG = pytest.mark.long


@pytest.fixture
def servers(tmp_path):
    """Starts one server, or an ensemble."""
    made = []

    def start(count=1, version=None, encoding='UTF-8', **settings):
        need(f'zookeeper {version}' if version else 'zookeeper')
        ports = ensemble.free_ports(3 * count)
        if count > 1:
            settings |= {f'server.{n + 1}': f'127.0.0.1:{ports[count + n]}:{ports[2 * count + n]}' for n in range(count)}
        for number in range(count):
            server = ensemble.quick(tmp_path / f'zookeeper{number}', version, port=ports[number], number=number + 1, **SETTINGS | settings)
            server.options += (f'-Dfile.encoding={encoding}', '-Dznode.container.checkIntervalMs=20')
            server.spawn()
            made.append(server)
        for server in made:
            server.wait()
        return made

    yield start
    for server in made:
        server.stop()


def last_zxid(server):
    return int(raw.ask(server.port, b'srvr').partition('Zxid: ')[2].split()[0], 16)


def stop(servers, load):
    """Kills the servers once they all have the same state. Returns the tree and the sessions."""
    sessions = load.settle()
    leader = next(server for server in servers if ensemble.state(server.port) != 'follower')
    tree = shown_tree(leader.port)
    wait_until(lambda: len({last_zxid(server) for server in servers}) == 1)
    for server in servers:  # a server may answer a sync before it has logged what it applied
        wait_until(lambda: adopt(server.directory / 'data', '--dry-run', '--stopped-last').summary[0] >= last_zxid(server))
    for server in servers:
        server.stop()
    return tree, sessions


def assert_each_snapshot_serves(directory, keep=0):
    """Removes the snapshots one by one, newest first, until only the oldest and `keep` more are left. Each dry run
    must give the same summary, and checks the tree against ZooKeeper's digest."""
    wanted = adopt(directory, '--dry-run', '--stopped-last').summary
    for file in snapshots(directory)[:-1 - keep]:
        file.rename(directory / file.name)
        assert adopt(directory, '--dry-run', '--stopped-last').summary == wanted, f'without {file.name}'


@pytest.mark.parametrize('version, encoding, settings', [
    ('3.8', 'UTF-8', {'snapshot.compression.method': 'snappy'}),
    ('3.9', 'US-ASCII', {'snapshot.compression.method': 'gz', 'serializeLastProcessedZxid.enabled': 'true'}),
    ('3.8', 'ISO-8859-1', {}),
    pytest.param('3.8', 'UTF-8', {'closeSessionTxn.enabled': 'false'}, marks=LONG),
    pytest.param('3.9', 'UTF-8', {}, marks=LONG),
    pytest.param('3.9', 'UTF-8', {'snapshot.compression.method': 'snappy', 'closeSessionTxn.enabled': 'false'}, marks=LONG),
    pytest.param('3.8', 'UTF-8', {'snapshot.compression.method': 'gz', 'digest.enabled': 'false'}, marks=LONG),
], ids=lambda value: '+'.join(value.values()) if isinstance(value, dict) else value)
def test_standalone_server_is_adopted_exactly(servers, tmp_path, version, encoding, settings):
    server, = servers(1, version, encoding, **settings)
    load = Load([server.port], SEED, names='aé中')
    load.ballast(500)
    load.run(25)
    tree, sessions = stop([server], load)
    data = server.directory / 'data'
    assert len(snapshots(data)) > 2
    assert_shows(tmp_path / 'newest', tree, sessions, data)
    assert_each_snapshot_serves(data, keep=1)
    assert_shows(tmp_path / 'oldest', tree, sessions, data)


@LONG
@pytest.mark.parametrize('version', ensemble.VERSIONS)
@pytest.mark.parametrize('writes_root', [False, True])
def test_preparations_succeed_while_the_server_writes(servers, tmp_path, version, writes_root):
    """The preparations see half-written records and snapshots. ZooKeeper also logs wrong digests while a write to
    the root waits in its queue."""
    server, = servers(1, version)
    data, load = server.directory / 'data', Load([server.port], SEED, writes_root=writes_root)
    load.ballast(500)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing = pool.submit(load.run, 100)
        while not writing.done():
            for arguments in (['--dry-run'], ['--prepare', '--data-dir', tmp_path / 'adopted']):
                done = adopt(data, *arguments)
                assert done.status == 0 and 'everything again' not in done.text, done.text
        writing.result()
    assert_shows(tmp_path / 'adopted', *stop([server], load), data)


@LONG
@pytest.mark.parametrize('version', ensemble.VERSIONS)
@pytest.mark.parametrize('catches_up_by', ['diff', 'snap'])
def test_each_directory_of_an_ensemble_gives_the_same_tree(servers, tmp_path, version, catches_up_by):
    """One follower misses writes and catches up. Then the leader is killed and restarted, so the logs have two
    epochs."""
    settings = {'snapshotSizeFactor': -1, 'commitLogCount': 500} if catches_up_by == 'snap' else {'commitLogCount': 100000}
    three = servers(3, version, tickTime=500, initLimit=120, syncLimit=60, **settings)
    away, other, leader = sorted(three, key=lambda server: ensemble.state(server.port))
    load = Load([other.port, leader.port], SEED, writes_root=False)
    load.ballast(500)
    load.run(5)
    away.stop()
    load.run(10)
    away.spawn()
    load.run(5)
    away.wait()
    assert f'zk_{catches_up_by}_count\t0' not in raw.ask(leader.port, b'mntr')
    load.run(1, batch=5)
    earlier = load.settle()
    assert adopt(away.directory / 'data', '--dry-run', '--stopped-last').status == 0
    leader.stop()
    wait_until(lambda: {ensemble.state(away.port), ensemble.state(other.port)} == {'leader', 'follower'}, ensemble.START_DEADLINE_S)
    leader.start()
    load = Load([server.port for server in three], SEED + 1)
    load.run(1, batch=10)
    tree, sessions = stop(three, load)
    directories = [server.directory / 'data' for server in three]
    for arguments in (directories, *([directory, '--stopped-last'] for directory in directories)):
        assert_shows(tmp_path / 'adopted', tree, earlier | sessions, *arguments)
    assert_each_snapshot_serves(other.directory / 'data')


@LONG
@pytest.mark.parametrize('version', ensemble.VERSIONS)
def test_local_sessions_are_kept_once_they_own_a_znode(servers, tmp_path, version):
    three = servers(3, version, localSessionsEnabled='true', localSessionsUpgradingEnabled='true')
    load = Load([server.port for server in three], SEED)
    load.run(15)
    for client in load.clients:
        assert client.ask(raw.CREATE, raw.create('/owned-', mode=3)).error == 0
    with contextlib.closing(load.connect()) as local:
        assert local.ask(raw.CREATE, raw.create('/by-a-local-session')).error == 0
    tree, sessions = stop(three, load)
    for server in three:
        assert_shows(tmp_path / 'adopted', tree, sessions, server.directory / 'data', '--stopped-last')
        assert_each_snapshot_serves(server.directory / 'data')


@LONG
@pytest.mark.parametrize('release', ['3.4.14', '3.5.10', '3.6.4'])
def test_upgraded_server_is_adopted(servers, tmp_path, release):
    subprocess.run(['tar', '-xf', pathlib.Path(__file__).parent / f'old_files/{release}.tar.xz', '-C', tmp_path], check=True)
    (tmp_path / 'alone/1').rename(tmp_path / 'zookeeper0')
    _, earlier = ast.literal_eval((tmp_path / 'alone/shown').read_text())
    server, = servers()
    load = Load([server.port], SEED)
    load.run(3)
    tree, sessions = stop([server], load)
    assert_each_snapshot_serves(server.directory / 'data')
    assert_shows(tmp_path / 'adopted', tree, earlier | sessions, server.directory / 'data')
