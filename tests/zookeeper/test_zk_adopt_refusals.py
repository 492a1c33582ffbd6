# SPDX-License-Identifier: Apache-2.0
"""`curlewd adopt` gives either the right tree or an error message, never a wrong tree. A refusal changes no file."""
import contextlib
import os
import re
import shutil
import subprocess
import sys
import threading

import pytest

from harness.client import Client, expect
from harness.needs import need, needs
from harness.node import binary, environment
from harness.zookeeper import raw, zk_files
from harness.zookeeper.zk_files import Server
from .adopt_checks import (LONG_TIMEOUT_MS, History, access_list, adopt, assert_adopts, assert_holds, assert_refuses, catch_up_by_snapshot, contents,
                           running, shown_kinds, shown_tree)

REFUSED, USAGE, DAMAGED = 1, 64, 65
NOW_MS = 1_700_000_000_000  # for servers that must write the same bytes
NO_AUTH = -102
HEADER = 16  # bytes of a log before its first record


@pytest.fixture
def server(tmp_path):
    return Server(tmp_path / 'zookeeper')


@pytest.fixture
def target(tmp_path):
    return tmp_path / 'curlew'


def flipped(content, at, bit=0):
    return content[:at] + bytes([content[at] ^ 1 << bit]) + content[at + 1:]


def dry_run(server):
    return adopt(server.directory, '--dry-run')


# ---- The end of the log, and damage --------------------------------------------------------------


def last_records(server):
    """Writes three records. Returns the dry run's summary before them and after each one, keyed by the offset of the
    log's end."""
    server.create('/first', b'value')
    summaries = {server.log_end: dry_run(server).summary}
    for write in (server.open_session, lambda: server.create('/a', b'B\0B\0', owner=server.next_session), lambda: server.delete('/first')):
        write()
        summaries[server.log_end] = dry_run(server).summary
    assert len(set(summaries.values())) == 4
    return summaries


@pytest.mark.parametrize('zeros', [0, 1000])
@pytest.mark.long
def test_log_truncated_at_any_byte_keeps_its_complete_records(server, zeros):
    summaries = last_records(server)
    whole = server.log.read_bytes()
    for length in range(min(summaries), server.log_end + 1):
        server.log.write_bytes(whole[:length] + bytes(zeros))
        assert dry_run(server).summary == summaries[max(end for end in summaries if end <= length)], length


@pytest.mark.parametrize('length, zeros', [(0, 0), (0, 1000), (7, 0), (HEADER, 0), (HEADER, 1000), (HEADER + 20, 0), (HEADER + 20, 1000)])
def test_last_log_without_a_complete_record_is_ignored(server, target, length, zeros):
    History(server, 1).run(20)
    server.log.with_name(f'log.{server.zxid + 1:x}').write_bytes(server.log.read_bytes()[:length] + bytes(zeros))
    assert_adopts(server, target)


@pytest.mark.parametrize('release', ['3.5', '3.6'])
def test_a_flipped_bit_in_the_log_loses_no_record(tmp_path, release):
    """Flips a bit in the bytes of the header and of the last two records, and then each bit of their lengths. A
    record with a larger length would end in the zero padding, like a torn one."""
    server = Server(tmp_path / 'zookeeper', release=release)
    ends = sorted(last_records(server))
    whole, wanted = server.log.read_bytes(), dry_run(server).summary
    places = [(at, at % 8) for at in [*range(HEADER), *range(ends[1], ends[3], 1 if release == '3.6' else 7)]]
    wrong = []
    for at, bit in places + [(start + at, bit) for start in ends[1:3] for at in range(8, 12) for bit in range(8)]:
        server.log.write_bytes(flipped(whole, at, bit))
        done = dry_run(server)
        if not (done.summary == wanted if done.status == 0 else done.status == DAMAGED and 'log.1' in done.text):
            wrong.append((at, bit, done))
    assert wrong == []


def test_damage_is_reported_with_its_offset(server, target):
    ends = sorted(last_records(server))
    server.log.write_bytes(flipped(server.log.read_bytes(), ends[1] + 30))
    assert_refuses(DAMAGED, f'log.1 is damaged at byte {ends[1]}: name the directory of another server', target, server.directory)


def test_zeroed_record_is_not_taken_for_the_end_of_the_log(server, target):
    ends = sorted(last_records(server))
    whole = server.log.read_bytes()
    server.log.write_bytes(whole[:ends[1]].ljust(ends[2], b'\0') + whole[ends[2]:])
    assert_refuses(DAMAGED, 'log.1 is damaged', target, server.directory)


def test_torn_record_is_ignored_if_the_next_log_repeats_its_zxid(server, target):
    """The server was killed during a write, and restarted."""
    server.create('/a')
    with open(server.log, 'r+b') as log:
        log.seek(server.log_end)
        log.write(zk_files.framed(b'torn' * 20)[:50])
    server.log = None
    server.create('/b')
    assert_adopts(server, target)


@pytest.mark.parametrize('kind, body', [
    (99, b''), (zk_files.DELETE, zk_files.int32(1000)), (zk_files.DELETE, zk_files.int32(-1)), (zk_files.MULTI, zk_files.int32(2**31 - 1)),
    (zk_files.CREATE, zk_files.string('no-slash') + zk_files.buffer(b'') + zk_files.acl_bytes(zk_files.OPEN) + bytes(5))],
    ids=['type', 'long path', 'null path', 'parts', 'relative path'])
def test_malformed_record_with_a_valid_checksum_is_refused(tmp_path, target, kind, body):
    server = Server(tmp_path / 'zookeeper', release='3.5')
    server.record(kind, body)
    assert_refuses(DAMAGED, 'log.1', target, server.directory)


@pytest.mark.parametrize('ending', ['', '.gz', '.snappy'])
def test_damaged_snapshot_is_never_trusted(tmp_path, ending):
    """The log has only one later record, without a digest. So the snapshot is the only source of the tree, and
    nothing else checks it."""
    server = Server(tmp_path / 'zookeeper', release='3.9')
    server.create('/a', b'value', access_list(1), server.open_session())
    server.log.unlink()
    (server.directory / 'version-2/snapshot.0').unlink()
    file = server.snapshot(ending)
    server.release = '3.5'
    server.fail()
    whole, wanted = file.read_bytes(), dry_run(server).summary
    refused = 0
    for damaged in [flipped(whole, at, at % 8) for at in range(0, len(whole), 7)] + [whole[:length] for length in range(0, len(whole), 37)]:
        file.write_bytes(damaged)
        done = dry_run(server)
        assert done.summary == wanted if done.status == 0 else done.status == DAMAGED and 'snapshot' in done.text, done
        refused += done.status != 0
    assert refused > len(whole) // 10  # damage to the digest or to compression headers may be harmless


@pytest.mark.parametrize('ending', ['', '.gz', '.snappy'])
def test_older_snapshot_replaces_damaged_ones(server, target, ending):
    history, files = History(server, 2), []
    for _ in range(4):
        history.run(60)
        files.append(history.snapshot(ending, fuzz=3))
    files[3].write_bytes(b'')
    files[2].write_bytes(files[2].read_bytes()[:files[2].stat().st_size // 2])
    files[1].write_bytes(flipped(files[1].read_bytes(), files[1].stat().st_size // 2))
    said = assert_adopts(server, target).text
    assert [f'{file} is incomplete or damaged' in said for file in files] == [False, True, True, True]


@pytest.mark.parametrize('release', ['3.5', '3.6'])
@pytest.mark.parametrize('then', ['nothing', 'a write', 'an election and a write'])
def test_damaged_snapshot_whose_records_are_in_no_log_is_refused(tmp_path, target, release, then):
    server = Server(tmp_path / 'zookeeper', release=release, voters=3)
    server.create('/old')
    file = catch_up_by_snapshot(server)
    file.write_bytes(flipped(file.read_bytes(), 200))
    if 'election' in then:
        server.new_epoch(2)
    if 'write' in then:
        server.create('/later')
    assert_refuses(DAMAGED, 'directory of another server', target, server.directory, '--stopped-last')


def three_logs(server):
    logs = []
    for name in 'abc':
        server.log = None
        server.create(f'/{name}')
        server.set(f'/{name}', b'value')
        logs.append(server.log)
    return logs


@pytest.mark.parametrize('release', ['3.4', '3.6'])
@pytest.mark.parametrize('lost, sentence', [
    (0, 'missing|no complete snapshot'),
    (1, 'log.1 ends at 0x2 and .*/log.5 begins at 0x5: 2 transactions are missing; name the directory of another server')])
def test_gap_in_the_logs_is_refused(tmp_path, target, release, lost, sentence):
    server = Server(tmp_path / 'zookeeper', release=release)
    three_logs(server)[lost].unlink()
    assert_refuses(DAMAGED, sentence, target, server.directory)


def test_gap_at_the_beginning_of_an_epoch_is_refused(tmp_path, target):
    server = Server(tmp_path / 'zookeeper', release='3.5', voters=3)
    server.create('/old')
    server.new_epoch(2)
    three_logs(server)[0].unlink()
    assert_refuses(DAMAGED, 'missing', target, server.directory, '--stopped-last')


def test_digest_mismatch_is_refused(server, target):
    server.create('/a')
    server.digest += 1
    server.create('/b')
    assert_refuses(DAMAGED, "the tree at 0x2 has another digest than ZooKeeper's: please report this; nothing was written", target, server.directory)


@pytest.mark.parametrize('write', [lambda server: server.set('/', b'new'), lambda server: server.set_acl('/', access_list(0))])
def test_earlier_digest_suffices_after_a_write_to_the_root(server, target, write):
    """After such a write, ZooKeeper logs wrong digests for a while."""
    server.create('/a')
    write(server)
    server.digest += 1
    server.create('/b')
    assert "the tree had ZooKeeper's own digest at 0x2;" in assert_adopts(server, target).text


def test_a_write_to_the_root_does_not_excuse_a_lost_log(tmp_path, target):
    server = Server(tmp_path / 'zookeeper', voters=3)
    server.set('/', b'new')
    three_logs(server)[-1].unlink()
    server.new_epoch(2)
    server.log = None
    server.create('/later')
    assert_refuses(DAMAGED, 'another digest', target, server.directory, '--stopped-last')


def test_old_write_to_the_root_does_not_excuse_a_digest_mismatch(server, target):
    server.set('/', b'new')
    for _ in range(10000):
        server.fail()
    server.digest += 1
    server.create('/a')
    assert_refuses(DAMAGED, 'another digest', target, server.directory)


def test_a_write_to_the_root_does_not_excuse_all_digests(server, target):
    server.digest += 1
    server.set('/', b'new')
    assert_refuses(DAMAGED, 'another digest', target, server.directory)


@pytest.mark.parametrize('release', ['3.5', '3.6'])
def test_snapshot_that_is_ahead_of_its_log_is_refused(tmp_path, target, release):
    """The snapshot contains half of a multi that is missing from the log."""
    server = Server(tmp_path / 'zookeeper', release=release)
    server.create('/a')
    server.create('/b')
    calls = iter(range(100))

    def meanwhile():
        if next(calls) == 7:  # between /a and /b
            with server.multi():
                server.set('/a', b'new')
                server.set('/b', b'new')
    server.snapshot('', meanwhile)
    server.log.unlink()
    assert_refuses(DAMAGED, 'ends at 0x2, but a snapshot has changes up to 0x3', target, server.directory)


def test_access_list_that_is_in_no_file_is_refused(server, target):
    server.create('/a', acl=access_list(1))
    server.znodes['/a'].acl = zk_files.OPEN
    calls = iter(range(100))
    server.snapshot('', lambda: next(calls) == 2 and setattr(server.znodes['/a'], 'acl', access_list(1)))
    server.create('/b')
    assert_refuses(REFUSED, r'/a \(the access list: the snapshot does not have it', target, server.directory)


# ---- Directories ---------------------------------------------------------------------------------


def test_directory_without_zookeeper_data_is_refused(tmp_path, target):
    (tmp_path / 'empty').mkdir()
    assert_refuses(REFUSED, f'{tmp_path}/empty has no version-2: name the dataDir of zoo.cfg', target, tmp_path / 'empty')
    assert_refuses(REFUSED, f'{tmp_path}/none', target, tmp_path / 'none')
    (tmp_path / 'empty/version-2').mkdir()
    assert_refuses(REFUSED, f'{tmp_path}/empty', target, tmp_path / 'empty')


def test_wrong_arguments_are_usage_errors(server, target):
    assert_refuses(USAGE, 'adopt', target)
    assert_refuses(USAGE, '--log-dir', target, server.directory, '--log-dir', server.directory, '--log-dir', server.directory)
    assert_refuses(USAGE, '--nonsense', target, server.directory, '--nonsense')


@pytest.mark.parametrize('snapshot', [False, True])
def test_forgotten_log_dir_is_refused(tmp_path, target, snapshot):
    server = Server(tmp_path / 'zookeeper', tmp_path / 'logs')
    server.create('/a')
    if snapshot:
        server.snapshot()
    server.create('/b')
    assert_refuses(REFUSED, '--log-dir', target, server.directory)
    assert_adopts(server, target, server.directory, '--log-dir', server.log_directory)


def test_data_dir_that_was_already_adopted_into_is_refused(server, target):
    server.create('/a')
    assert_adopts(server, target)
    for more in ([], ['--prepare']):
        assert_refuses(REFUSED, 'belongs to a node already', target, server.directory, *more)


def test_zookeepers_own_directory_is_refused_as_data_dir(server):
    server.create('/a')
    assert_refuses(REFUSED, str(server.directory), server.directory, server.directory)


def test_a_refusal_leaves_an_empty_data_dir_empty(server, target):
    target.mkdir()
    three_logs(server)[1].unlink()
    assert_refuses(DAMAGED, 'missing', target, server.directory)


@contextlib.contextmanager
def other_process(*arguments, **more):
    with subprocess.Popen([sys.executable, '-c', 'import sys; sys.stdin.read()', *arguments], stdin=subprocess.PIPE, **more) as process:
        yield process


def test_running_server_is_detected_by_its_open_log(server, target):
    server.create('/a')
    with open(server.log, 'ab') as log, other_process(stdout=log) as process:
        log.close()
        assert_refuses(REFUSED, f'process {process.pid} has {server.log} open: stop ZooKeeper first', target, server.directory)


def test_process_that_only_reads_the_log_is_not_taken_for_a_server(server, target):
    server.create('/a')
    with open(server.log, 'rb'):
        assert_adopts(server, target)


@pytest.mark.parametrize('hidden', [False, True])
def test_running_server_is_detected_by_its_configuration(server, target, tmp_path, hidden):
    """In a container, root usually may not inspect the open files of another user's process."""
    if hidden:
        need('root')
    server.create('/a')
    (tmp_path / 'zoo.cfg').write_text(f'# dataDir=/tmp\r\ntickTime=2000\r\n dataDir = {server.directory} \r\n')
    prefix = ['setpriv', '--bounding-set', '-sys_ptrace'] * hidden
    with other_process('org.apache.zookeeper.server.quorum.QuorumPeerMain', tmp_path / 'zoo.cfg', user=65534 if hidden else None) as process:
        done = subprocess.run([*prefix, binary(), 'adopt', server.directory, '--data-dir', target], capture_output=True, text=True, check=False,
                              env=environment(ASAN_OPTIONS='detect_leaks=0'))
        assert done.returncode == REFUSED and f'process {process.pid} is the server of {server.directory}: stop' in done.stderr
        (tmp_path / 'zoo.cfg').write_text(f'dataDir={tmp_path}\n')
        assert_adopts(server, target)


def test_running_server_is_detected_by_its_pid_file(server, target):
    server.create('/a')
    with other_process('org.apache.zookeeper.server.quorum.QuorumPeerMain') as process:
        (server.directory / 'zookeeper_server.pid').write_text(str(process.pid))
        assert_refuses(REFUSED, f'{process.pid}.*stop ZooKeeper first', target, server.directory)
    assert_adopts(server, target)


def test_a_refusal_keeps_a_preparation(server, target):
    server.create('/a')
    assert adopt(server.directory, '--prepare', '--data-dir', target).status == 0
    server.create('/b')
    with open(server.log, 'ab'):
        assert_refuses(REFUSED, 'stop ZooKeeper first', target, server.directory)
    assert 'everything again' not in assert_adopts(server, target).text


def test_files_that_change_during_the_run_are_refused(server, target):
    """The writer cannot be detected, as if it ran on another host. A run that overlaps no write may succeed, and is
    repeated."""
    server.create('/a')
    server.fill('/a', 20000)
    server.create('/b')
    done = threading.Event()

    def touch():
        while not done.wait(0.001):
            os.truncate(server.log, server.log.stat().st_size + 1)
    writer = threading.Thread(target=touch)
    writer.start()
    try:
        for _ in range(20):
            result = adopt(server.directory, '--data-dir', target)
            if result.status != 0:
                break
            shutil.rmtree(target)
    finally:
        done.set()
        writer.join()
    assert result.status == REFUSED and f'{server.directory} changes while it is read: stop ZooKeeper first' in result.text
    assert contents(target) == {}


def members(tmp_path, voters, observers=0, release='3.6'):
    """Returns servers that have the same records in their logs."""
    servers = [Server(tmp_path / f'zookeeper{number}', release=release, voters=voters, observers=observers, myid=number, now=NOW_MS)
               for number in range(1, voters + observers + 1)]
    for server in servers:
        server.next_session = 1 << 56
        server.create('/common', owner=server.open_session(LONG_TIMEOUT_MS))
    return servers


def directories(*servers):
    return [server.directory for server in servers]


def test_one_directory_of_three_needs_stopped_last(tmp_path, target):
    server = members(tmp_path, 3)[1]
    assert_refuses(REFUSED, 'the ensemble has 3 servers that vote, and you have named the directory of 1: name 2 or more, '
                   'or give --stopped-last if this server was the leader and was stopped last', target, server.directory)
    assert f'adopted from {server.directory}, server 2, at zxid' in assert_adopts(server, target, server.directory, '--stopped-last').text


@pytest.mark.parametrize('mode', ['--dry-run', '--prepare'])
def test_an_early_run_says_what_the_final_one_needs(tmp_path, target, mode):
    arguments = members(tmp_path, 3)[1].directory, mode, '--data-dir', target
    done = adopt(*arguments)
    assert done.status == 0 and 'for the final run, the ensemble has 3 servers' in done.text
    assert 'final run' not in adopt(*arguments, '--stopped-last').text


@pytest.mark.parametrize('more, sentence', [
    (['--prepare', '--dry-run'], 'not both'), (['--log-dir'], '--log-dir takes'), (['--log-dir', 'a', '--log-dir', 'b'], 'one --log-dir for each')])
def test_conflicting_or_incomplete_options_are_refused(server, target, more, sentence):
    server.create('/a')
    assert_refuses(USAGE, sentence, target, server.directory, *more)


def test_tree_larger_than_the_map_size_is_refused(server, target):
    for number in range(20):
        server.create(f'/{number}', bytes(1 << 20))
    done = subprocess.run([binary(), 'adopt', server.directory, '--map-size', '16MiB', '--data-dir', target], capture_output=True, text=True, check=False)
    assert done.returncode == REFUSED and done.stderr.endswith('or raise --map-size\n') and not target.exists(), done


def test_lack_of_space_keeps_a_preparation(server, target):
    for number in range(20):
        server.create(f'/{number}', bytes(1 << 20))
    assert adopt(server.directory, '--prepare', '--data-dir', target).status == 0
    server.create('/late', bytes(1 << 20))
    done = subprocess.run([binary(), 'adopt', server.directory, '--map-size', '16MiB', '--data-dir', target], capture_output=True, text=True, check=False)
    assert done.returncode == REFUSED and 'the tree does not fit' in done.stderr, done
    assert list(target.rglob('prepared.mdb'))
    assert 'everything again' not in assert_adopts(server, target).text


def test_directory_that_belongs_to_a_node_is_refused(server, target):
    server.create('/a')
    with running(target):
        pass
    assert_refuses(REFUSED, 'belongs to a node already.*would serve an empty tree', target, server.directory)


def test_target_that_the_node_would_not_use_is_refused(server, target, monkeypatch):
    server.create('/a')
    monkeypatch.chdir(server.directory)
    assert adopt(server.directory) == (USAGE, 'curlewd: name the data directory of the new node with --data-dir\n')
    peers = '--peers', '1=127.0.0.1:2281,2=127.0.0.1:2282'
    for more in ((), ('--prepare',), ('--id', 3)):
        assert_refuses(USAGE, '--peers .*--id', target, server.directory, *peers, *more)
    assert 'a new cluster of one, node 2,' in adopt(server.directory, *peers, '--id', 2, '--data-dir', target).text


def test_ensemble_of_unknown_size_needs_two_directories_or_stopped_last(tmp_path, target):
    servers = members(tmp_path, 3, release='3.4')
    assert_refuses(REFUSED, '--stopped-last', target, servers[0].directory)
    assert_adopts(servers[0], target, *directories(*servers[:2]))


@pytest.mark.parametrize('order', [(0, 1, 2), (2, 1, 0), (1, 0), (2, 1)])
def test_directory_with_the_highest_zxid_is_chosen(tmp_path, target, order):
    servers = members(tmp_path, 3)
    servers[1].create('/newest')
    assert_adopts(servers[1], target, *directories(*(servers[at] for at in order)))


@pytest.mark.parametrize('step', [1, -1])
def test_a_higher_epoch_beats_a_higher_zxid(tmp_path, target, step):
    old_leader, follower, _ = members(tmp_path, 3)
    old_leader.create('/never-acknowledged')
    zxid = follower.zxid
    follower.new_epoch(2)
    follower.zxid = zxid
    assert_adopts(follower, target, *directories(old_leader, follower)[::step])


def test_each_directory_has_its_log_dir(tmp_path, target):
    servers = [Server(tmp_path / f'data{number}', tmp_path / f'logs{number}', voters=3, myid=number, now=NOW_MS) for number in (1, 2)]
    for server in servers:
        server.create('/common')
    servers[1].create('/newest')
    assert_adopts(servers[1], target, *directories(*servers), '--log-dir', tmp_path / 'logs1', '--log-dir', tmp_path / 'logs2')


def test_two_directories_of_the_same_server_are_refused(tmp_path, target):
    server = members(tmp_path, 3)[0]
    shutil.copytree(server.directory, tmp_path / 'copy')
    for second in (server.directory, tmp_path / 'copy'):
        assert_refuses(USAGE, 'both belong to server 1', target, server.directory, second)


def test_five_servers_need_three_directories(tmp_path, target):
    servers = members(tmp_path, 5)
    assert_refuses(REFUSED, 'the ensemble has 5 servers', target, *directories(*servers[:2]))
    assert_adopts(servers[0], target, *directories(*servers[:3]))


def test_observers_do_not_count(tmp_path, target):
    servers = members(tmp_path, 3, observers=2)
    assert_refuses(REFUSED, 'the ensemble has 3 servers', target, *directories(servers[0], *servers[3:]))
    assert_adopts(servers[0], target, *directories(*servers[:2]))


def test_observer_is_refused_with_stopped_last(tmp_path, target):
    assert_refuses(REFUSED, 'directory of an observer', target, members(tmp_path, 3, observers=1)[3].directory, '--stopped-last')


def test_assumed_ensemble_size_is_printed(tmp_path):
    """A change of zoo.cfg reaches the files only with the next snapshot."""
    servers = members(tmp_path, 3)
    assert 'the ensemble had 3 voters at its last snapshot' in adopt(*directories(*servers[:2]), '--dry-run').text
    (servers[1].directory / 'myid').write_text('5')
    assert 'the number of voters is not known' in adopt(*directories(*servers[:2]), '--dry-run').text
    done = adopt(servers[1].directory, '--stopped-last', '--data-dir', tmp_path / 'curlew')
    assert done.status == 0 and 'do not adopt on the other hosts' in done.text
    assert int(re.search(r'its last transaction is (\d+) s old', done.text)[1]) > 10**6


def test_log_dir_is_not_taken_for_a_standalone_server(tmp_path, target):
    server = Server(tmp_path / 'data', tmp_path / 'logs', voters=3)
    server.create('/a')
    assert_refuses(DAMAGED, 'has no complete snapshot.*name the dataDir', target, tmp_path / 'logs')


def test_a_server_that_only_got_a_snapshot_in_the_new_epoch_is_not_chosen(tmp_path, target):
    leader, other, late = members(tmp_path, 3)
    for server in (leader, other):
        server.create('/missed')
    late.log = None
    late.create('/missed')
    late.log.unlink()
    for server in (leader, other, late):
        server.new_epoch(2)
    late.snapshot()
    assert 'server 2, at zxid 0x100000003' in adopt(*directories(late, other), '--data-dir', target).text
    assert_holds(target, other)


def test_the_size_of_the_ensemble_is_that_of_the_last_reconfig(tmp_path, target):
    servers = members(tmp_path, 3)
    for server in servers:
        server.set('/zookeeper/config', zk_files.configuration(5), zk_files.RECONFIG)
    assert_refuses(REFUSED, 'the ensemble has 5 servers', target, *directories(*servers[:2]))


def test_damage_in_the_newest_directory_does_not_choose_an_older_one(tmp_path, target):
    behind, newest, _ = members(tmp_path, 3)
    start = newest.log_end
    newest.create('/acknowledged')
    newest.create('/also')
    newest.log.write_bytes(flipped(newest.log.read_bytes(), start + 30))
    assert_refuses(DAMAGED, 'is damaged', target, *directories(behind, newest))


# ---- Znodes that cannot be kept ------------------------------------------------------------------

LONG_NAME = '/' + 'n' * 8193
LARGE = bytes(2 * 2**20 + 1)
LONG_LIST = tuple((31, 'digest', f'user{number}:{"x" * 28}') for number in range(40))
STRANGE_LIST = ((31, 'plugin', 'x'),)
CAUSES = {'name': (LONG_NAME, b'', zk_files.OPEN), 'value': ('/odd', LARGE, zk_files.OPEN),
          'long list': ('/odd', b'secret', LONG_LIST), 'scheme': ('/odd', b'secret', STRANGE_LIST)}


@pytest.mark.parametrize('place', ['snapshot', 'log'])
@pytest.mark.parametrize('cause', CAUSES)
def test_znode_that_cannot_be_kept_needs_leave_out(server, target, cause, place):
    path, data, acl = CAUSES[cause]
    session = server.open_session(LONG_TIMEOUT_MS)
    server.create(path, data, acl)
    server.create(f'{path}/below', owner=session)
    if place == 'snapshot':
        server.snapshot()
    server.set(f'{path}/below', b'changed')
    server.create('/kept', b'value', owner=session)
    assert_refuses(REFUSED, f'(?s)cannot be kept.*{path[:20]}.*--leave-out', target, server.directory)
    done = adopt(server.directory, '--leave-out', '--data-dir', target)
    assert done.status == 0 and path[:20] in done.text, done
    with running(target) as node, contextlib.closing(Client(node.port)) as api:
        assert api.data('/kept') == b'value'
        assert set(api.children('/')) - {'zookeeper'} == ({'kept'} if acl == zk_files.OPEN else {'kept', 'odd'})
        owned = expect(api.request('GET', f'/v1/sessions/{session:#x}'), 200).json['paths']
        assert set(owned) == ({'/kept'} if acl == zk_files.OPEN else {'/kept', '/odd/below'})
        if acl != zk_files.OPEN:
            with contextlib.closing(raw.Raw(node.port)) as client:
                assert client.hello() and client.ask(raw.GET, raw.watch(path, False)).error == NO_AUTH


@pytest.mark.parametrize('place', ['snapshot', 'log'])
@pytest.mark.parametrize('cause, cure', [(cause, cure) for cause in CAUSES for cure in ('delete', 'change') if (cause, cure) != ('name', 'change')])
def test_problem_that_a_later_record_removes_causes_no_refusal(server, target, cause, cure, place):
    path, data, acl = CAUSES[cause]
    server.create(path, data, acl)
    server.create(f'{path}/below')
    if place == 'snapshot':
        server.snapshot()
    if cure == 'delete':
        server.delete(f'{path}/below')
        server.delete(path)
    elif cause == 'value':
        server.set(path, b'small')
    else:
        server.set_acl(path, access_list(1))
    assert_adopts(server, target)


def test_problem_that_a_later_record_adds_causes_a_refusal(server, target):
    server.create('/value')
    server.create('/list')
    server.snapshot()
    server.set('/value', LARGE)
    server.set_acl('/list', STRANGE_LIST)
    done = assert_refuses(REFUSED, '2 znodes cannot be kept', target, server.directory)
    assert '/value' in done.text and '/list' in done.text


def test_the_largest_value_is_kept(server, target):
    server.create('/large', LARGE[1:])
    assert_adopts(server, target)


def test_wrapped_counter_needs_leave_out(tmp_path, target):
    server = Server(tmp_path / 'zookeeper')
    server.create('/queue')
    server.create('/queue/child')
    with server.changing('/queue') as znode:
        znode.cversion = -2**31 + 5
    server.snapshot()
    server.create('/other')
    assert_refuses(REFUSED, '(?s)/queue.*--leave-out', target, server.directory)
    assert adopt(server.directory, '--leave-out', '--data-dir', target).status == 0
    with running(target) as node:
        assert shown_kinds(node.port)['/queue'][2] == 2**31 - 1
        assert '/queue/child' in shown_tree(node.port)


def test_client_znodes_below_zookeeper_need_leave_out(server, target):
    server.create('/zookeeper/app')
    server.create('/zookeeper/quota/app')
    assert_refuses(REFUSED, r'1 znode cannot be kept:\s+/zookeeper/app \(it is below /zookeeper\)', target, server.directory)
    assert_adopts(server, target, server.directory, '--leave-out')


@needs('mount namespace')
def test_preparation_detects_that_the_final_run_will_lack_disk_space(server, target):
    server.create('/a')
    target.mkdir()
    script = 'mount -t tmpfs -o size=20m none "$2" && exec "$0" adopt "$1" --prepare --data-dir "$2"'
    done = subprocess.run(['unshare', '--mount', 'sh', '-c', script, binary(), server.directory, target], capture_output=True, text=True, check=False)
    assert done.returncode == REFUSED and f'{target} needs 49 MiB for the checkpoint and the journal' in done.stderr
