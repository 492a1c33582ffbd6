# SPDX-License-Identifier: Apache-2.0
"""`curlewd adopt` builds exactly the tree that ZooKeeper's files describe. The files come from a model, so no Java
is needed."""
import contextlib
import shutil
import subprocess
import time

import pytest

from harness.client import Client, expect
from harness.node import Daemon, binary, environment
from harness.wait import wait_until
from harness.zookeeper import zk_files
from harness.zookeeper.zk_files import CONTAINER, Server
from .adopt_checks import (LONG_TIMEOUT_MS, History, access_list, adopt, assert_adopts, assert_holds, assert_same_tree, catch_up_by_snapshot,
                           contents, curlewd, model_tree, running, shown_tree)

RELEASES = ['3.3', '3.4', '3.5', '3.6', '3.9']
ENDINGS = ['', '.gz', '.snappy']
AGAIN = 'reading everything again'


@pytest.fixture
def server(tmp_path):
    return Server(tmp_path / 'zookeeper')


@pytest.fixture
def target(tmp_path):
    return tmp_path / 'curlew'


def during_snapshot(server, calls, change):
    """Writes a snapshot during which `change` runs once: before the sessions (0), the lists (1), the root (2) or a later znode."""
    steps = iter([lambda: None] * calls + [change])
    return server.snapshot('', lambda: next(steps, lambda: None)())


# ---- Histories -----------------------------------------------------------------------------------


def check_history(tmp_path, number):
    server = Server(tmp_path / 'zookeeper', release=(RELEASES[1:] + ['3.6'])[number % 5])
    server.paths_at_close = number % 4 != 0
    history = History(server, number)
    history.run(150)
    history.snapshot(ENDINGS[number % 3] if server.release >= '3.6' else '', fuzz=[3, 10, 40][number // 3 % 3])
    history.run(number % 2 * 20)
    done = assert_adopts(server, tmp_path / 'curlew')
    assert ("the tree has ZooKeeper's own digest" in done.text) == (server.release >= '3.6')


@pytest.mark.parametrize('number', range(20))
def test_random_history_with_a_fuzzy_snapshot(tmp_path, number):
    check_history(tmp_path, number)


@pytest.mark.long
def test_many_random_histories(tmp_path):
    for number in range(20, 220):
        print('history', number)
        check_history(tmp_path / 'one', number)
        shutil.rmtree(tmp_path / 'one')


def test_log_written_by_several_releases_is_adopted_without_a_snapshot(tmp_path, target):
    history = History(Server(tmp_path / 'zookeeper', release='3.3'), 1)
    for history.server.release in RELEASES:
        history.run(60).log = None
    assert_adopts(history.server, target)


@pytest.mark.parametrize('ending', ENDINGS)
def test_snapshot_without_later_records_is_adopted(server, target, ending):
    History(server, 2).run(200)
    server.create('/large', bytes(range(256)) * 400)
    server.snapshot(ending)
    assert_adopts(server, target)


def test_the_log_creates_below_what_the_snapshot_has_as_an_ephemeral(server, target):
    def change():
        server.create('/a')
        server.create('/a/b', acl=access_list(1))
        server.delete('/a/b')
        server.delete('/a')
        server.create('/a', acl=access_list(2), owner=server.open_session(LONG_TIMEOUT_MS))
    during_snapshot(server, 2, change)
    assert_adopts(server, target)


def test_the_log_ends_a_session_whose_path_the_snapshot_has_with_children(server, target):
    session = server.open_session(LONG_TIMEOUT_MS)
    server.create('/a', owner=session)

    def change():
        server.close_session(session)
        server.create('/a')
        server.create('/a/b', owner=CONTAINER)
        server.create('/a/b/c', owner=server.open_session(LONG_TIMEOUT_MS))
    during_snapshot(server, 0, change)
    assert_adopts(server, target)


def lose_an_ephemeral(server):
    """Ends a session after the snapshot has written the root, but before it writes the session's ephemeral. The
    closeSession record lists no paths."""
    server.paths_at_close = False
    session = server.open_session()
    server.create('/ephemeral', owner=session)
    during_snapshot(server, 3, lambda: server.close_session(session))


def test_ephemeral_that_left_no_trace_affects_only_a_pzxid(tmp_path, target):
    """ZooKeeper itself has the older pzxid after a restart."""
    server = Server(tmp_path / 'zookeeper', release='3.5')
    lose_an_ephemeral(server)
    server.znodes['/'].pzxid -= 1
    assert_adopts(server, target)


def test_an_ephemeral_that_left_no_trace_is_found_by_the_digest_and_an_older_snapshot(server, target):
    lose_an_ephemeral(server)
    assert_adopts(server, target)


@pytest.mark.parametrize('myid', [0, 127, 128, 200, 255])
def test_sessions_of_any_server_number_are_adopted(tmp_path, target, myid):
    """The session ids of server 255 look like the owner field of a TTL znode."""
    server = Server(tmp_path / 'zookeeper', myid=myid)
    server.create('/in-snapshot', owner=server.open_session(LONG_TIMEOUT_MS))
    server.create('/ttl', owner=zk_files.ttl(10**9))
    during_snapshot(server, 2, lambda: server.create('/in-both', owner=server.open_session(LONG_TIMEOUT_MS)))
    server.create('/in-log', owner=server.open_session(LONG_TIMEOUT_MS))
    assert_adopts(server, target)


def test_changes_of_zookeepers_own_znodes_count_in_the_digest_and_are_not_kept(server, target):
    session = server.open_session(LONG_TIMEOUT_MS)
    server.create('/zookeeper/early', owner=session)
    server.create('/zookeeper-not')
    during_snapshot(server, 2, lambda: server.create('/zookeeper/both'))
    server.set('/zookeeper', b'value')
    server.set_acl('/zookeeper', access_list(1))
    server.create('/zookeeper/late')
    server.paths_at_close = False
    server.close_session(session)
    assert_adopts(server, target, server.directory, '--leave-out')


def test_timeouts_are_clamped_to_curlews_range(server, target):
    session = server.open_session(2**31 - 1)
    server.sessions[session] = 24 * 3600_000
    assert_adopts(server, target)


def test_ephemeral_without_a_session_is_dropped(server, target):
    session = server.open_session()
    server.create('/orphan', owner=session)
    server.create('/other')
    del server.sessions[session]
    server.snapshot()
    server.set('/other', b'later')
    assert adopt(server.directory, '--data-dir', target).summary[2] == 0
    with running(target) as node:
        assert set(shown_tree(node.port)) == {'/', '/other'}


def test_separate_log_directory_with_several_epochs_is_adopted(tmp_path, target):
    history = History(Server(tmp_path / 'zookeeper', tmp_path / 'logs', voters=3), 3)
    server = history.run(50)
    history.snapshot()
    for epoch in (2, 5, 6):
        server.new_epoch(epoch)
        history.run(30).log = None if epoch == 5 else server.log
    server.set('/zookeeper/config', zk_files.configuration(3, 1), zk_files.RECONFIG)
    assert_adopts(server, target, server.directory, '--log-dir', server.log_directory, '--stopped-last')


@pytest.mark.parametrize('epoch', [1, 500_000])
def test_new_zxids_are_above_the_old_ones(tmp_path, target, epoch):
    server = Server(tmp_path / 'zookeeper', voters=3)
    server.new_epoch(epoch)
    server.snapshot()
    server.create('/a')
    assert_adopts(server, target, server.directory, '--stopped-last')
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        assert expect(api.put('/b'), 201).zxid > server.zxid


def test_new_zxids_do_not_collide_with_a_session_of_server_0(server, target):
    """A new session's id is its zxid, and zxids start at the time in seconds times 2^20."""
    session = server.open_session(LONG_TIMEOUT_MS, int(time.time()) + 86400 << 20)
    assert_adopts(server, target)
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        assert expect(api.put('/b'), 201).zxid > session


# ---- The adopted cluster -------------------------------------------------------------------------


@pytest.mark.parametrize('length', [500, 600, 8192])
def test_long_names_are_adopted_in_the_newest_format(server, target, length):
    for name in 'ab':
        server.create('/' + name * length, owner=0 if name == 'a' else server.open_session(LONG_TIMEOUT_MS))
        server.create(f'/{"a" * length}/{name}')
        if name == 'a':
            server.snapshot()
    assert_adopts(server, target)
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        assert expect(api.request('GET', '/v1/cluster/format'), 200).json['format'] == 20


def test_adopted_containers_and_ttl_znodes_still_expire(server, target):
    for place in ('/snapshot', '/log'):
        server.create(place)
        for name in ('emptied', 'unused', 'full'):
            server.create(f'{place}/{name}', owner=CONTAINER)
        server.create(f'{place}/full/child')
        server.create(f'{place}/emptied/child')
        server.delete(f'{place}/emptied/child')
        server.set(f'{place}/full', b'value')
        server.create(f'{place}/over', owner=zk_files.ttl(60_000))  # the model's clock is an hour behind
        server.create(f'{place}/young', owner=zk_files.ttl(10**9))
        if place == '/snapshot':
            server.snapshot()
    # An odd retention must not mark them as the containers of locks, which stay once they have a value.
    assert adopt(server.directory, '--data-dir', target, '--container-retention', '101ms').status == 0
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        for place in ('/snapshot', '/log'):
            wait_until(lambda: set(api.children(place)) - {'unused'} == {'full', 'young'})
            expect(api.delete(f'{place}/full/child'), 204)
        wait_until(lambda: 'full' not in api.children('/snapshot') + api.children('/log'))


def test_session_that_is_not_resumed_expires_with_its_ephemerals(server, target):
    gone, kept = server.open_session(1), server.open_session(LONG_TIMEOUT_MS)
    server.create('/in-snapshot', owner=gone)
    server.snapshot()
    server.create('/in-log', owner=gone)
    server.create('/kept', owner=kept)
    assert adopt(server.directory, '--data-dir', target).status == 0
    with running(target) as node:
        with contextlib.closing(Client(node.port)) as api:
            wait_until(lambda: set(api.children('/')) - {'zookeeper'} == {'kept'})


def test_quotas_are_printed_and_not_set(server, target):
    for name, limits in (('early', b'count=7,bytes=-1'), ('late', b'count=-1,bytes=4096'), ('removed', b'count=9,bytes=-1')):
        server.create(f'/{name}')
        server.create(f'/zookeeper/quota/{name}')
        server.create(f'/zookeeper/quota/{name}/zookeeper_limits', limits)
        server.create(f'/zookeeper/quota/{name}/zookeeper_stats', b'count=1,bytes=0')
        if name == 'early':
            server.snapshot()
    server.delete('/zookeeper/quota/removed/zookeeper_limits')
    lines = [line for line in assert_adopts(server, target).text.splitlines() if 'curlew ' in line and 'quota' in line]
    assert len(lines) == 2 and '/early' in lines[0] and '7' in lines[0] and '/late' in lines[1] and '4096' in lines[1], lines
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        assert expect(api.request('GET', '/v1/quotas'), 200).json['quotas'] == []


def test_a_restart_and_a_backup_keep_the_tree(server, target, tmp_path):
    history = History(server, 4)
    history.run(200)
    history.snapshot()
    assert_adopts(server, target)
    assert_holds(target, server)
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        for session in server.sessions:
            assert f'{session:#x}' in expect(api.request('GET', '/v1/sessions'), 200).body.decode()
        backup = expect(api.request('GET', '/v1/snapshot'), 200).body
    assert curlewd('restore', '-', '--data-dir', tmp_path / 'restored', data=backup).status == 0
    with running(tmp_path / 'restored') as node:  # a restore ends all sessions
        wanted = {path: shown.data for path, shown in model_tree(server).items() if not shown.owner}
        assert_same_tree({path: shown.data for path, shown in shown_tree(node.port).items()}, wanted)


def test_first_start_skips_the_checkpoint_and_writes_a_new_one(server, target):
    """The checkpoint is truncated, so a start that loaded it would fail. The new one replaces it under the same name if
    the node has executed no entry yet."""
    History(server, 1).run(100)
    assert adopt(server.directory, '--data-dir', target).status == 0
    checkpoint, = (target / 'checkpoint').iterdir()
    checkpoint.write_bytes(checkpoint.read_bytes()[:-100])
    with running(target) as node:
        assert_same_tree(shown_tree(node.port), model_tree(server))
        assert node.wait_line('msg="checkpoint written"')
    assert not (target / 'live' / 'first.mdb').exists()
    assert_holds(target, server)


def test_first_start_has_no_warnings(server, target):
    server.create('/a')
    assert adopt(server.directory, '--data-dir', target).status == 0
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        assert expect(api.request('GET', '/v1/cluster'), 200).json['warnings'] == []


def test_another_directory_ignores_the_database_for_the_first_start(server, target, tmp_path):
    server.create('/old')
    assert adopt(server.directory, '--data-dir', tmp_path / 'other').status == 0
    server.create('/new')
    assert adopt(server.directory, '--data-dir', target).status == 0
    (tmp_path / 'blank' / 'live').mkdir(parents=True)
    for directory in (target, tmp_path / 'blank'):
        shutil.copy(tmp_path / 'other' / 'live' / 'first.mdb', directory / 'live')
    assert_holds(target, server)
    with running(tmp_path / 'blank') as node:
        assert list(shown_tree(node.port)) == ['/']


@pytest.mark.parametrize('keep', [0, 100, 0.5])
def test_damaged_database_only_slows_the_first_start(server, target, keep):
    """The file is truncated, as after an interrupted copy."""
    History(server, 2).run(300)
    assert adopt(server.directory, '--data-dir', target).status == 0
    first = target / 'live' / 'first.mdb'
    first.write_bytes(first.read_bytes()[:int(keep * first.stat().st_size) if keep < 1 else keep])
    assert_holds(target, server)


# ---- --dry-run and --prepare ---------------------------------------------------------------------


def test_a_dry_run_reports_the_same_and_writes_nothing(server, target, tmp_path):
    History(server, 5).run(100)
    before = contents(tmp_path)
    with open(server.log, 'ab'):  # open, as by a running server
        summaries = [adopt(server.directory, '--dry-run', *more).summary for more in ([], ['--data-dir', target])]
    assert contents(tmp_path) == before
    assert summaries == [assert_adopts(server, target).summary] * 2


def prepare(server, target, *more):
    done = adopt(server.directory, '--prepare', '--data-dir', target, *more)
    assert done.status == 0, done.text
    return done


def assert_no_node_starts(directory):
    node = Daemon(directory)
    node.spawn()
    try:
        assert node.wait_line('msg="listening"') is None
    finally:
        node.kill()
    assert node.process.returncode > 0 and 'adopt' in node.log()


@pytest.mark.parametrize('number', range(6))
def test_preparations_read_only_new_records(server, target, number):
    """The snapshot and the first logs are overwritten before the later runs."""
    history = History(server, number)
    history.run(100)
    history.snapshot(ENDINGS[number % 3])
    history.run(20).log = None
    server.fail()
    with open(server.log, 'ab'):
        prepare(server, target)
    for file in set(server.directory.glob('version-2/*')) - {server.log}:
        file.write_bytes(b'not read again')
    for steps in (0, 40, 40):
        history.run(steps)
        prepare(server, target)
        server.log = None if number % 2 else server.log
    history.run(number // 2 * 20)
    assert_adopts(server, target)


def test_preparation_continues_after_a_new_snapshot_and_a_torn_record(server, target):
    history = History(server, 6)
    history.run(100)
    whole = server.log.read_bytes()
    server.log.write_bytes(whole[:server.log_end - 5].ljust(len(whole), b'\0'))
    prepare(server, target)
    assert_no_node_starts(target)
    server.log.write_bytes(whole)
    history.snapshot()
    history.run(50)
    assert AGAIN not in assert_adopts(server, target).text


def test_a_preparation_starts_again_after_the_logs_were_purged(server, target):
    history = History(server, 7)
    history.run(50)
    prepare(server, target)
    history.run(50)
    old = list(server.directory.glob('version-2/*'))
    history.snapshot()
    history.run(20)
    for file in old:
        file.unlink()
    assert AGAIN in assert_adopts(server, target).text


@pytest.mark.parametrize('later', [0, 5])
def test_a_preparation_starts_again_after_a_truncated_log(tmp_path, target, later):
    """A new leader has made the server drop its last record."""
    for lost in (True, False):
        shutil.rmtree(tmp_path / 'zookeeper', ignore_errors=True)
        history = History(Server(tmp_path / 'zookeeper', voters=3, now=int(time.time()) // 86400 * 86400_000), 8)
        server = history.run(50)
        if lost:
            server.create('/never-acknowledged')
            prepare(server, target)
    if later:
        server.new_epoch(2)
        history.run(later)
    assert AGAIN in assert_adopts(server, target, server.directory, '--stopped-last').text


@pytest.mark.parametrize('release', ['3.5', '3.6'])
@pytest.mark.parametrize('election', [False, True])
def test_a_preparation_starts_again_after_the_server_caught_up_by_a_snapshot(tmp_path, target, release, election):
    server = Server(tmp_path / 'zookeeper', release=release, voters=3)
    server.create('/prepared')
    prepare(server, target)
    catch_up_by_snapshot(server)
    if election:
        server.new_epoch(2)
    server.create('/later')
    assert AGAIN in assert_adopts(server, target, server.directory, '--stopped-last').text


def test_a_preparation_misses_no_session_that_only_a_snapshot_has(tmp_path, target):
    """The digest does not cover sessions."""
    server = Server(tmp_path / 'zookeeper', voters=3)
    server.create('/prepared')
    prepare(server, target)
    server.log = None
    server.open_session(LONG_TIMEOUT_MS)
    server.log.unlink()
    server.new_epoch(2)
    server.snapshot()
    server.create('/later')
    assert AGAIN in assert_adopts(server, target, server.directory, '--stopped-last').text


@pytest.mark.parametrize('release', ['3.5', '3.6'])
def test_a_preparation_of_another_zookeeper_is_not_used(tmp_path, target, release):
    """Both servers have the same zxids at the same offsets in their logs."""
    servers = [Server(tmp_path / name, release=release, now=10**12 + ord(name)) for name in 'ab']
    for server in servers:
        server.create(f'/{server.directory.name}')
        server.create('/same')
    prepare(servers[0], target)
    servers[1].create('/later')
    assert AGAIN in assert_adopts(servers[1], target).text


def test_preparation_is_not_fooled_by_another_zookeepers_snapshot_of_the_same_name(tmp_path, target):
    servers = [Server(tmp_path / name, release='3.5') for name in 'ab']
    for server in servers:
        server.create(f'/{server.directory.name}')
        server.snapshot()
    prepare(servers[0], target)
    assert_adopts(servers[1], target)


@pytest.mark.parametrize('prepared_before', [False, True])
def test_a_killed_preparation_does_no_harm(server, target, prepared_before):
    """The preparation is killed at an arbitrary moment after it has changed the directory. The result must not
    depend on that moment."""
    def sizes():
        with contextlib.suppress(FileNotFoundError):
            return {file: file.stat().st_mtime_ns for file in target.rglob('*.mdb')}

    history = History(server, 9)
    history.run(50)
    if prepared_before:
        prepare(server, target)
    before = sizes()
    server.create('/large')
    for number in range(40):
        server.set('/large', bytes([number]) * 500_000)
    server.delete('/large')
    history.run(50)
    with subprocess.Popen([binary(), 'adopt', server.directory, '--prepare', '--data-dir', target], env=environment(),
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        while process.poll() is None and sizes() == before:
            time.sleep(0.001)
        process.kill()
    assert_no_node_starts(target)
    assert_adopts(server, target)
