# SPDX-License-Identifier: Apache-2.0
"""Backups of a running node, and the behaviour of a cluster that is restored from one."""
import concurrent.futures
import itertools
import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time

import pytest

from harness.client import Client, Wire, expect
from harness.closed import Asker, Closed
from harness.needs import find, needs
from harness.node import binary, environment
from harness.pace import patience
from harness.streams import Stream
from .helpers import pages


def curlewd(*arguments, data=None):
    """Runs a subcommand of curlewd and waits for it to exit."""
    return subprocess.run([binary(), *map(str, arguments)], input=data, capture_output=True, timeout=patience(60),
                          env=environment(), check=False)


def backup(api, **headers):
    return api.request('GET', '/v1/snapshot', headers=headers)


@pytest.fixture
def restore(tmp_path, start):
    """Returns a function that restores a backup, starts a daemon on it and returns a client."""
    numbers = itertools.count(1)

    def run(data, **options):
        directory = tmp_path / f'restored{next(numbers)}'
        done = curlewd('restore', '-', '--data-dir', directory, data=data)
        assert done.returncode == 0, done.stderr
        return Client(start(directory=directory, **options).port)

    return run


# ---- The backup ----------------------------------------------------------------------------------


def test_a_backup_has_every_write_that_was_acknowledged_before(start, restore):
    server = start('--checkpoint-journal-bytes', '1MiB')
    api, written, stop = Client(server.port), [], threading.Event()
    expect(api.put('/log'), 201)

    def write():
        client = Client(server.port)
        for number in itertools.count():
            if stop.is_set():
                return
            expect(client.put(f'/log/{number}', f'value {number}'), 201)
            written.append(number)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(4):
            before = len(written)
            data = expect(backup(api), 200).body
            copy = restore(data)
            names = {name for page in pages(copy, '/log', view='children', limit=10000) for name in page['children']}
            assert names >= {str(number) for number in written[:before]}
    finally:
        stop.set()
        writer.join()
    assert len(written) > 10


def test_damaged_checkpoint_is_not_served_as_a_backup(start, restore):
    """The checkpoint is damaged on disk after it was written, and no write has made it outdated."""
    server = start()
    server.expected_errors = True
    api = Client(server.port)
    expect(api.put('/a', b'x' * 100000), 201)
    expect(backup(api), 200)

    def damage_is_noticed():  # false if the node has added a log entry in between: it then needs a new checkpoint anyway
        with open(max((server.directory / 'checkpoint').iterdir()), 'r+b') as file:
            file.seek(50000)
            file.write(b'y')
        for _ in range(2):
            assert restore(expect(backup(api), 200).body).data('/a') == b'x' * 100000
        return 'the newest checkpoint is damaged' in server.log()

    assert any(damage_is_noticed() for _ in range(5))
    assert 'check the disk' in expect(api.request('GET', '/v1/cluster'), 200).json['warnings'][0]


@pytest.mark.parametrize('lose', [os.unlink, lambda path: os.truncate(path, 0)], ids=['removed', 'emptied'])
def test_lost_checkpoint_is_replaced_for_a_backup(start, restore, lose):
    server = start()
    server.expected_errors = True
    api = Client(server.port)
    expect(api.put('/a', 'x'), 201)
    expect(backup(api), 200)
    expect(api.put('/a', 'y'), 200)
    lose(max((server.directory / 'checkpoint').iterdir()))
    assert restore(expect(backup(api), 200).body).data('/a') == b'y'
    assert 'check the disk' in expect(api.request('GET', '/v1/cluster'), 200).json['warnings'][0]


def test_check_accepts_only_an_intact_backup(api, top):
    expect(api.put(top + '/big', b'x' * 200000), 201)
    data = expect(backup(api), 200).body
    assert b'whole: cluster ' in curlewd('check', '-', data=data).stdout
    for broken in (data[:-1], data[:100], b'', data[:5000] + b'y' + data[5001:], data + b'x', b'{}' * 500):
        done = curlewd('check', '-', data=broken)
        assert (done.returncode, done.stdout) == (65, b''), done
        assert done.stderr.startswith(b'curlewd: standard input: '), done.stderr
    assert curlewd('check', '/does/not/exist').returncode == 66
    assert curlewd('check').returncode == 64


def test_export_of_a_subtree_equals_the_reply_of_the_node(api, top):
    expect(api.put(top + '/app', 'é'), 201)
    expect(api.put(top + '/app/bytes', b'\xff\x00'), 201)
    expect(api.put(top + '/other', 'x'), 201)
    data = expect(backup(api), 200).body
    told = expect(api.request('GET', f'/v1/znodes{top}/app?view=tree&detail=data',
                              headers={'Accept': 'application/x-ndjson'}, check=False), 200).body
    expect(api.delete(top + '/app', recursive=True), 204)
    assert curlewd('export', '-', top + '/app', data=data).stdout == told
    everything = curlewd('export', '-', data=data).stdout
    assert told in everything and b'"/zookeeper' not in everything
    missing = curlewd('export', '-', top + '/app/missing', data=data)
    assert missing.returncode == 66 and b'does not exist' in missing.stderr
    assert curlewd('export', '-', data=data[:-1]).returncode == 65


def test_interrupted_export_leaves_no_temporary_files(api, top, tmp_path):
    for number in range(4):
        expect(api.put(f'{top}/{number}', b'x' * 200000), 201)
    file, temporary = tmp_path / 'backup', tmp_path / 'temporary'
    temporary.mkdir()
    file.write_bytes(expect(backup(api), 200).body)
    export = subprocess.Popen([binary(), 'export', file], env=environment(TMPDIR=str(temporary)),
                              stdout=subprocess.PIPE)
    assert export.stdout.readline().startswith(b'{"path":"/",')
    export.stdout.close()
    assert export.wait() != 0
    assert list(temporary.iterdir()) == []


def test_download_resumes_only_with_a_matching_if_range(api, top):
    expect(api.put(top, b'x' * 100000), 200)
    first = expect(backup(api), 200)
    expect(api.put(top, b'y' * 100000), 200)
    part = expect(backup(api, **{'Range': 'bytes=5000-', 'If-Range': first.etag}), 206)
    assert part.body == first.body[5000:] and part.zxid == first.zxid
    assert part.headers['Content-Range'] == f'bytes 5000-{len(first.body) - 1}/{len(first.body)}'
    few = expect(backup(api, **{'Range': 'bytes=7-9', 'If-Range': first.etag}), 206)
    assert few.body == first.body[7:10]
    new = expect(backup(api, **{'If-Range': first.etag}), 200)
    assert new.etag != first.etag and new.zxid > first.zxid
    for headers in ({'Range': 'bytes=5000-'}, {'Range': 'bytes=5000-', 'If-Range': '"1"'},
                    {'Range': 'bytes=9-5', 'If-Range': first.etag}):
        whole = expect(backup(api, **headers), 200)
        assert whole.body.startswith(b'CURLEWCK')


def test_new_backup_waits_for_the_download_of_an_older_one(start):
    server = start()
    api = Client(server.port)
    for number in range(40):
        expect(api.put(f'/n{number}', b'x' * 500000), 201)
    reader = Wire(server.port, b'GET /v1/snapshot HTTP/1.1\r\nHost: localhost\r\n\r\n')
    reader.socket.settimeout(patience(60))
    assert reader.socket.recv(12) == b'HTTP/1.1 200'
    expect(api.put('/n0', 'newer'), 200)
    expect(backup(api, Prefer='wait=0'), 503, 'overloaded')
    waiting = concurrent.futures.ThreadPoolExecutor(1).submit(
        lambda: backup(Client(server.port, timeout_s=60), Prefer='wait=60'))
    reader.socket.close()
    assert b'newer' in expect(waiting.result(), 200).body


def test_requests_after_a_backup_have_the_usual_idle_timeout(start):
    """With the timeout of the backup, the connection would stay open longer, and end with a 408."""
    server = start('--idle-timeout', '1s')
    request = 'GET {} HTTP/1.1\r\nHost: localhost\r\n\r\n'
    with Wire(server.port, (request.format('/v1/snapshot') + request.format('/livez')).encode()) as wire:
        expect(wire.response(), 200)
        expect(wire.response(), 200)
        assert wire.closed()


def test_the_last_backup_is_in_the_metrics(start):
    api = Client(start().port)

    def last():
        text = expect(api.request('GET', '/metrics'), 200).body.decode()
        return float(re.search(r'^curlew_backup_last_success_seconds (\S+)$', text, re.M).group(1))

    assert last() == 0
    expect(backup(api), 200)
    assert abs(last() - time.time()) < 600


def test_backup_is_reused_when_nothing_has_changed(api, top):
    expect(api.put(top, 'x'), 200)
    assert expect(backup(api), 200).etag == expect(backup(api), 200).etag


# ---- The restore ---------------------------------------------------------------------------------


def test_restored_cluster_has_higher_zxids_and_no_old_sessions(start, restore):
    api = Client(start().port)
    expect(api.put('/config', 'old'), 201)
    session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json['credential']
    owner = {'Curlew-Session': session}
    expect(api.post('/lock', headers=owner, ephemeral=True), 201)
    expect(api.post('/once', 'x', headers={'Idempotency-Key': 'k'}), 201)
    etag = api.get('/config').etag
    data = expect(backup(api), 200).body
    after = expect(api.put('/config', 'new'), 200)

    copy = restore(data)
    kept = expect(copy.get('/config'), 200)
    assert (kept.json['data'], kept.etag) == ('old', etag)
    assert copy.get('/config').zxid > after.zxid + 2**32
    # A client that knows the later value learns immediately that the value has changed.
    told = expect(copy.get('/config', wait='10s', since=after.zxid), 200)
    assert told.json['data'] == 'old'
    stream = Stream(copy.port, '/config', since=after.zxid, data=True)
    assert stream.next().kind == 'reset'
    stream.close()
    # A former holder has lost its lock, and the next token is higher than its token.
    assert copy.get('/lock').status == 404
    expect(copy.put('/config', 'x', headers=owner), 410)
    fresh = expect(copy.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json['credential']
    lock = expect(copy.post('/lock', headers={'Curlew-Session': fresh}, ephemeral=True), 201)
    assert lock.json['stat']['czxid'] > after.zxid
    assert 'Idempotency-Replayed' in expect(copy.post('/once', 'x', headers={'Idempotency-Key': 'k'}), 201).headers
    assert copy.request('GET', '/v1/cluster').json['cluster_id'] != \
        api.request('GET', '/v1/cluster').json['cluster_id']


@pytest.mark.parametrize('word', ['check', 'export'])
def test_check_and_export_refuse_a_directory(tmp_path, word):
    done = curlewd(word, tmp_path)
    assert done.returncode == 66 and done.stderr.startswith(f'curlewd: {tmp_path} is a directory'.encode())


def test_restore_takes_the_node_number_from_peers_or_id(tmp_path, api):
    data = expect(backup(api), 200).body
    for number, given in ((1, ()), (3, ('--peers', f'1=a.example,3={socket.gethostname()}')), (2, ('--id', 2))):
        done = curlewd('restore', '-', '--data-dir', tmp_path / str(number), *given, data=data)
        assert f'a new cluster of one, node {number}, in ' in done.stdout.decode(), done.stderr


def test_restore_refuses_a_used_directory_and_a_truncated_backup(tmp_path, start, api, top):
    expect(api.put(top, 'x'), 200)
    data = expect(backup(api), 200).body
    target = tmp_path / 'target'
    assert curlewd('restore', '-', '--data-dir', target, data=data[:-9]).returncode == 65
    assert not target.exists()
    server = start(directory=target)
    done = curlewd('restore', '-', '--data-dir', target, data=data)
    assert done.returncode == 1 and b'in use' in done.stderr
    server.stop()
    done = curlewd('restore', '-', '--data-dir', target, data=data)
    assert done.returncode == 1 and b'use an empty directory' in done.stderr
    start(directory=target)


def test_a_restore_can_leave_out_the_tokens(tmp_path, start):
    """By default, a restore brings back a token that was deleted after the backup."""
    closed = Closed(start('--access', 'closed'))
    expect(closed.root.put('/a'), 201)
    stolen = closed.user('al', {'/a': 'read'})
    data = expect(backup(closed.root), 200).body
    expect(closed.root.request('DELETE', '/v1/users/al'), 204)
    for options, status in (([], 200), (['--without-tokens'], 401)):
        directory = tmp_path / f'restored{status}'
        done = curlewd('restore', '-', *options, '--data-dir', directory, data=data)
        assert done.returncode == 0 and (b'--without-tokens' in done.stdout) == (status == 200), done
        copy = start('--access', 'closed', directory=directory)
        expect(Asker(copy.port, stolen.token).get('/a'), status)


def test_interrupted_restore_is_detected_and_can_be_repeated(tmp_path, start, api, top):
    expect(api.put(top, 'x'), 200)
    data = expect(backup(api), 200).body
    target = tmp_path / 'target'
    assert curlewd('restore', '-', '--data-dir', target, data=data).returncode == 0
    (target / 'restoring').touch()  # as if the restore had died just before its end
    (target / 'journal' / 'lost+found').mkdir()  # as if the journal had its own disk
    (target / 'survivor0' / 'journal').mkdir(parents=True)  # left by an earlier restore from a directory
    (target / 'survivor0' / 'journal' / '0000000000000001').touch()
    refused = curlewd('--data-dir', target, '--listen', '127.0.0.1:0')
    assert refused.returncode == 78 and b'was interrupted: run it again' in refused.stderr
    assert curlewd('restore', '-', '--data-dir', target, data=data).returncode == 0
    assert not (target / 'survivor0').exists()
    copy = Client(start(directory=target).port)
    assert expect(copy.get(top), 200).json['data'] == 'x'


AHEAD = r"""
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *time)
{
    long failed = syscall(SYS_clock_gettime, id, time);
    time->tv_sec += id == CLOCK_REALTIME ? 2 : 0;
    return (int)failed;
}
"""


@pytest.mark.deep
@needs('cc')
def test_clocks_of_two_machines_may_differ_a_little(tmp_path, start, restore):
    library = tmp_path / 'ahead.so'
    subprocess.run([find('cc'), '-x', 'c', '-shared', '-fPIC', '-o', library, '-'], input=AHEAD.encode(), check=True)
    api = Client(start(environ={
        'LD_PRELOAD': str(library),
        'ASAN_OPTIONS': 'verify_asan_link_order=0:' + os.environ.get('ASAN_OPTIONS', '')}).port)
    expect(api.put('/a', 'x'), 201)
    assert restore(expect(backup(api), 200).body).data('/a') == b'x'


# ---- Restoring from data directories -------------------------------------------------------------


def durable(directory):
    """Returns the contents of all durable files, by path."""
    return {path: path.read_bytes() for path in directory.rglob('*')
            if path.is_file() and path.parent.name != 'live'}


def fill(server):
    """Creates znodes, some in a checkpoint and some only in the journal. Returns their paths."""
    api = Client(server.port)
    names = [f'/n{number}' for number in range(20)]
    for number, name in enumerate(names):
        expect(api.put(name, name), 201)
        if number == 10:
            expect(backup(api), 200)
    return names


@pytest.mark.parametrize('damage', ['none', 'lost', 'cut', 'zeros'])
def test_directory_of_a_single_node_is_restored_even_without_its_identity(tmp_path, start, damage):
    server = start()
    names = fill(server)
    target = tmp_path / 'target'
    busy = curlewd('restore', server.directory, '--data-dir', target)
    assert busy.returncode == 1 and b'stop it first' in busy.stderr
    server.stop()
    for name in ('identity', 'identity.copy'):
        # Either of the two identity files is enough.
        assert curlewd('restore', server.directory, '--data-dir', tmp_path / f'before-{name}').returncode == 0
        identity = server.directory / name
        if damage == 'lost':
            identity.unlink()
        elif damage == 'cut':
            identity.write_bytes(identity.read_bytes()[:4096])
        elif damage == 'zeros':
            identity.write_bytes(bytes(8192))
    before = durable(server.directory)
    if damage != 'none':
        unknown = curlewd('restore', server.directory, '--data-dir', target)
        assert unknown.returncode == 65 and b'use --lost none' in unknown.stderr
    lost = [] if damage == 'none' else ['--lost', 'none']
    done = curlewd('restore', server.directory, '--data-dir', target, *lost)
    assert done.returncode == 0, done.stderr
    assert before == durable(server.directory)
    assert not (target / 'survivor0').exists()
    copy = Client(start(directory=target).port)
    assert [expect(copy.get(name), 200).json['data'] for name in names] == names


@pytest.mark.on_disk
def test_directory_on_another_file_system_can_be_restored(tmp_path, start):
    if not os.access('/dev/shm', os.W_OK) or os.stat('/dev/shm').st_dev == os.stat(tmp_path).st_dev:
        pytest.skip('there is only one file system here')
    server = start()
    names = fill(server)
    server.stop()
    shutil.rmtree(server.directory / 'live')  # Docker gives a container only 64 MB in /dev/shm
    with tempfile.TemporaryDirectory(dir='/dev/shm') as other:
        done = curlewd('restore', shutil.copytree(server.directory, f'{other}/data'), '--data-dir', tmp_path / 'target')
    assert done.returncode == 0, done.stderr
    copy = Client(start(directory=tmp_path / 'target').port)
    assert [expect(copy.get(name), 200).json['data'] for name in names] == names


def test_malformed_lost_option_and_missing_directory_are_refused(tmp_path):
    target = tmp_path / 'target'
    for lost in ('n2', '2,b', '2,', '2 3', ''):
        refused = curlewd('restore', tmp_path, '--data-dir', target, '--lost', lost)
        assert refused.returncode == 64 and b'as in --lost 2,3' in refused.stderr
    refused = curlewd('restore', tmp_path, tmp_path / 'nothing', '--data-dir', target)
    assert refused.returncode == 1 and b'/nothing is not a directory' in refused.stderr
    assert not target.exists()


@pytest.mark.parametrize('exists', [False, True])
def test_a_refused_restore_leaves_its_directory_as_it_was(tmp_path, start, exists):
    server, target = start(), tmp_path / 'target'
    fill(server)
    if exists:
        target.mkdir()
    assert b'stop it first' in curlewd('restore', server.directory, '--data-dir', target).stderr
    server.stop()
    for name in ('identity', 'identity.copy'):
        (server.directory / name).unlink()
    assert b'use --lost none' in curlewd('restore', server.directory, '--data-dir', target).stderr
    assert target.exists() == exists and not list(target.glob('*'))
    start(directory=target)
