# SPDX-License-Identifier: Apache-2.0
"""A full disk: the node refuses writes before anything breaks, still serves reads and deletes, and notices free
space without a restart."""
import contextlib
import http.client
import itertools
import os
import pathlib
import re
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from kazoo.client import KazooClient

from harness.client import Client, Wire, expect
from harness.faults.cramped import IN_FILE, MIB, fill, free_bytes, tmpfs
from harness.needs import find, need
from harness.node import binary, environment
from harness.sessions import Session
from harness.processes import database_of
from harness.wait import wait_until

WRITES = 'pwrite64,pwritev'


@pytest.fixture
def disk(tmp_path):
    """A file system of 192 MiB."""
    with tmpfs(tmp_path / 'disk', '192m') as mount:
        yield mount


@pytest.fixture
def node(make, disk, tmp_path):
    """A daemon on the small disk. Its live directory is on another file system."""
    daemon = make('--live-dir', tmp_path / 'live', '--disk-reserve-bytes', 16 * MIB,
                  directory=disk / 'data')
    daemon.expected_errors = True
    return daemon.start()


def is_full(api):
    return api.put('/probe', 'x').status == 507


def is_writable(api):
    return api.put('/probe', 'x').status in (200, 201)


def test_a_full_disk_refuses_writes_and_clears_by_itself(node, disk):
    api = Client(node.port)
    for number in range(20):
        expect(api.put(f'/n{number}', f'value {number}'), 201)
    fill(disk, 4 * MIB)
    wait_until(lambda: is_full(api), what='507')
    before = api.get('/n3').json
    problem = expect(api.put('/n3', 'other'), 507, 'disk-full').json
    assert (problem['outcome'], problem['retryable']) == ('not_applied', True)
    expect(api.post('/new', 'x'), 507)
    expect(api.multi({'op': 'set', 'path': '/n4', 'data': 'x'}), 507)
    assert api.get('/n3').json == before and api.stat('/new') is None
    assert len(api.children('/')) >= 21
    expect(api.delete('/n1'), 204)
    expect(api.multi({'op': 'delete', 'path': '/n2'}), 200)
    assert api.stat('/n1') is None
    (disk / 'ballast').unlink()
    wait_until(lambda: is_writable(api), what='room')
    node.stop()
    assert re.search('the disk is nearly full.*action="free space on the file system of --data-dir', node.log())
    assert node.log().count('is nearly full') == node.log().count('has room again')


def test_holders_keep_their_locks_and_sessions_on_a_full_disk(node, disk):
    api = Client(node.port)
    token = int(expect(api.request('POST', '/v1/locks/job?ttl=1m', b'label'), 200).body)
    session = Session(api, 30000)
    fill(disk, 4 * MIB)
    wait_until(lambda: is_full(api), what='507')
    assert api.request('PUT', f'/v1/locks/job?token={token}', b'').status in (200, 204)
    expect(api.request('PUT', f'/v1/locks/job?token={token}', b'a longer label'), 507)
    head = f'GET {session.url}/stream HTTP/1.1\r\nHost: localhost\r\nCurlew-Session: {session.credential}\r\n\r\n'
    with socket.create_connection(('127.0.0.1', node.port), timeout=30) as stream:
        stream.sendall(head.encode())
        assert stream.recv(12) == b'HTTP/1.1 200'


def test_a_zookeeper_transaction_of_deletes_works_on_a_full_disk(node, disk):
    api = Client(node.port)
    for name in 'ab':
        expect(api.put(f'/{name}', 'x'), 201)
    zk = KazooClient(f'127.0.0.1:{node.port}')
    zk.start()
    fill(disk, 4 * MIB)
    wait_until(lambda: is_full(api), what='507')
    transaction = zk.transaction()
    transaction.check('/a', 0)
    transaction.delete('/a')
    transaction.delete('/b')
    assert transaction.commit() == [True, True, True]
    zk.stop()
    zk.close()


def test_a_full_database_names_the_option_that_limits_it(make):
    node = make('--map-size', 16 * MIB)
    node.expected_errors = True
    api = Client(node.start().port)
    names = itertools.count()
    wait_until(lambda: api.put(f'/n{next(names)}', bytes(200_000)).status == 507, what='507')
    assert node.wait_line('the database is nearly full.*action="delete znodes, or restart with a larger --map-size"')


def test_backups_are_complete_on_a_full_disk(node, disk):
    api = Client(node.port)
    expect(api.put('/kept', os.urandom(900000)), 201)
    fill(disk, 12 * MIB)
    wait_until(lambda: is_full(api), what='507')
    for _ in range(3):
        reply = expect(api.request('GET', '/v1/snapshot'), 200)
        assert len(reply.body) == int(reply.headers['Content-Length']) > 900000
    node.stop()


def test_restore_reports_a_full_disk_and_can_be_repeated(node, disk, tmp_path):
    api = Client(node.port)
    for number in range(8):
        expect(api.put(f'/n{number}', os.urandom(900000)), 201)
    backup = tmp_path / 'backup'
    backup.write_bytes(expect(api.request('GET', '/v1/snapshot'), 200).body)
    command = [binary(), 'restore', backup, '--data-dir', disk / 'restored']
    fill(disk, 3 * MIB)
    done = subprocess.run(command, env=environment(), capture_output=True, text=True)
    assert done.returncode == 71 and 'is full' in done.stderr, done
    (disk / 'ballast').unlink()
    assert subprocess.run(command, env=environment()).returncode == 0
    node.stop()


@pytest.mark.parametrize('end', ['kill', 'terminate'])
def test_a_node_restarts_on_a_full_disk(node, disk, end):
    api = Client(node.port)
    for number in range(20):
        expect(api.put(f'/n{number}', f'value {number}'), 201)
    fill(disk, 2 * MIB)
    wait_until(lambda: is_full(api), what='507')
    tree = api.get('/', view='tree').json
    getattr(node, end)()
    node.start()
    api = Client(node.port)
    assert api.get('/', view='tree').json == tree
    wait_until(lambda: is_full(api), what='507')
    expect(api.delete('/n1'), 204)
    node.kill()
    (disk / 'ballast').unlink()
    node.start()
    api = Client(node.port)
    assert api.stat('/n1') is None and api.data('/n2') == b'value 2'
    wait_until(lambda: is_writable(api), what='room')
    node.stop()


def test_a_node_that_fills_the_disk_by_itself_stays_alive(node, disk):
    """Only a checkpoint frees the space of deleted znodes: without one, the node replies 507 for
    ever."""
    api = Client(node.port)
    expect(api.put('/big'), 201)
    value = os.urandom(MIB // 2)
    stored = 0
    for number in range(600):
        reply = api.put(f'/big/{number}', value)
        if reply.status != 201:
            break
        stored += 1
    expect(reply, 507, 'disk-full')
    assert stored > 10
    for number in range(stored):
        assert api.stat(f'/big/{number}')['dataLength'] == MIB // 2
    for number in range(stored):
        expect(api.delete(f'/big/{number}'), 204)
    expect(api.delete('/big'), 204)
    try:
        wait_until(lambda: is_writable(api), deadline_s=10, what='room')
    except AssertionError:
        files = sorted((str(path.relative_to(disk)), path.stat().st_size)
                       for path in disk.rglob('*') if path.is_file())
        pytest.fail(f'no room: {free_bytes(disk)} bytes are free\n{files}\n{node.log()}')
    node.stop()


@contextlib.contextmanager
def hanging_checkpoint(node):
    """A backup begins a checkpoint, and the next write of that thread takes two seconds."""
    need('strace')
    threads = pathlib.Path(f'/proc/{node.process.pid}/task')
    thread, = (each for each in threads.iterdir() if (each / 'comm').read_text() == 'maintenance\n')
    delay = f'inject={WRITES}:delay_exit=2000000:when=1'
    command = [find('strace'), '-qq', '-p', thread.name, '-e', f'trace={WRITES}', '-e', delay]
    with subprocess.Popen(command, stderr=subprocess.PIPE) as strace, ThreadPoolExecutor(1) as pool:
        try:
            wait_until(lambda: f'TracerPid:\t{strace.pid}\n' in (thread / 'status').read_text(), what='strace')
            expect(Client(node.port).delete('/n0'), 204)  # so the backup needs a new checkpoint
            with Wire(node.port, b'GET /v1/snapshot HTTP/1.1\r\nHost: localhost\r\n\r\n'):
                assert b'DELAYED' in strace.stderr.readline()
                pool.submit(strace.stderr.read)  # a full pipe would stop strace, and the thread with it
                yield
        finally:
            strace.kill()


@pytest.mark.parametrize('checkpoint_hangs', [False, True])
def test_a_live_directory_that_fills_up_refuses_writes(make, disk, tmp_path, checkpoint_hangs):
    """The database is on its own small disk. Without a check of that disk, every restart would fail again. While the view of
    a checkpoint is open, deletes make the database grow. They must not take its last page."""
    node = make('--live-dir', disk / 'live', '--disk-reserve-bytes', 16 * MIB,
                directory=tmp_path / 'data')
    node.expected_errors = True
    api = Client(node.start().port)
    value = os.urandom(MIB // 2)
    stored = 0
    for number in range(600):
        reply = api.put(f'/n{number}', value)
        if reply.status != 201:
            break
        stored += 1
    expect(reply, 507, 'disk-full')
    node.kill()
    api = Client(node.start().port)
    assert api.data('/n0') == value and api.data(f'/n{stored - 1}') == value
    with hanging_checkpoint(node) if checkpoint_hangs else contextlib.nullcontext():
        for number in range(1, stored):
            expect(api.delete(f'/n{number}'), 204)
    wait_until(lambda: is_writable(api), what='room')
    node.stop()


def logged(node):
    """Returns the log lines, except those about slow requests, which a busy machine causes."""
    return [line for line in node.log().splitlines() if 'msg="slow request"' not in line]


def test_a_node_logs_a_full_disk_once(make, disk, tmp_path):
    """The new node has space for its first segment, but not for a spare one."""
    fill(disk, 20 * MIB)
    node = make('--live-dir', tmp_path / 'live', '--disk-reserve-bytes', 16 * MIB,
                directory=disk / 'data')
    node.expected_errors = True
    api = Client(node.start().port)
    wait_until(lambda: is_full(api), what='507')
    lines = len(logged(node))
    for _ in range(20):  # 2 s, ten checks of the space
        expect(api.put('/a', 'y'), 507)
        time.sleep(0.1)
    assert len(logged(node)) - lines <= 2, node.log()
    (disk / 'ballast').unlink()
    wait_until(lambda: is_writable(api), what='room')
    node.stop()


def test_truncated_database_ends_the_node_with_a_message(make, tmp_path):
    """Truncation has the same effect as a file system that has no space for a page, or cannot read one."""
    node = make(prefix=IN_FILE)
    node.expected_errors = True
    api = Client(node.start().port)
    expect(api.put('/a', 'kept'), 201)
    os.truncate(database_of(node), 0)
    with pytest.raises(OSError):
        api.get('/a')
    assert node.finish() == 71
    assert 'the live directory is full or cannot be read' in node.log()
    assert Client(node.start().port).data('/a') == b'kept'
    node.stop()


def test_journal_works_on_its_own_small_disk(make, tmp_path):
    """A new node accepts a file system fresh from mkfs. When it is full, writes get 507 until the next checkpoint,
    and the node keeps running."""
    node = make(directory=tmp_path / 'data')
    node.expected_errors = True
    with tmpfs(tmp_path / 'data' / 'journal', '100m') as disk:
        (disk / 'lost+found').mkdir()
        api = Client(node.start().port)
        value = os.urandom(MIB // 2)
        refused = 0
        for number in range(400):
            while (status := api.put(f'/n{number % 20}', value).status) == 507:
                refused += 1
                wait_until(lambda: is_writable(api), what='room')
            assert status in (200, 201)
        assert refused > 0, 'the disk was never full: the test proved nothing'
        node.stop()


def create_until_refused(port, number):
    api = Client(port)
    value = os.urandom(1000000)
    turn = 0
    while (reply := api.put(f'/n{number}-{turn}', value)).status == 201:
        turn += 1
    api.close()
    return reply


def test_burst_of_writes_does_not_fill_the_live_directory_completely(make, disk, tmp_path):
    """The writes that are pending when the reserve is reached are larger than the reserve."""
    node = make('--live-dir', disk / 'live', directory=tmp_path / 'data')
    node.expected_errors = True
    node.start()
    with ThreadPoolExecutor(60) as pool:
        for reply in pool.map(lambda number: create_until_refused(node.port, number), range(60)):
            expect(reply, 507, 'disk-full')
    assert free_bytes(disk) > 0
    node.kill()
    node.start()  # still full, unless a checkpoint was taken before the kill
    assert free_bytes(disk) > 0
    node.stop()


def test_exports_do_not_use_the_space_that_writes_need(node, disk):
    api = Client(node.port)
    for number in range(12):
        expect(api.put(f'/large/{number}', os.urandom(900000), parents=True), 201)

    def export(path):
        reply = api.request('GET', f'/v1/znodes{path}?view=tree&detail=data', headers={'Accept': 'application/x-ndjson'}, check=False)
        api.stat('/')  # the node frees the export's space after the last byte, but before the connection's next request
        return reply
    assert len(export('/large').body.splitlines()) == 13
    with pytest.raises(http.client.IncompleteRead):  # raised as soon as only part of the export fits
        for leave in range(free_bytes(disk) - 4 * MIB, 0, -4 * MIB):
            fill(disk, leave)
            expect(export('/large'), 200)
    api.close()
    assert is_writable(api) and 'nearly full' not in node.log() and node.wait_line('an export was cut off')
    fill(disk, 4 * MIB)
    expect(export('/large'), 507, 'disk-full')
    expect(export('/large/0'), 200)


@pytest.fixture
def btrfs(tmp_path):
    """A btrfs of 500 MiB."""
    need('root', 'mkfs.btrfs')
    image, mount = tmp_path / 'image', tmp_path / 'btrfs'
    mount.mkdir()
    subprocess.run(['truncate', '--size', '500M', image], check=True)
    subprocess.run([find('mkfs.btrfs'), '--quiet', image], check=True)
    if subprocess.run(['mount', '-o', 'loop', image, mount], check=False).returncode != 0:
        pytest.skip('CANNOT MOUNT A BTRFS: a full one was not tested')
    yield mount
    subprocess.run(['umount', '-l', mount], check=True)
    image.unlink()


def test_on_btrfs_recent_growth_of_the_database_counts_as_used(btrfs, make):
    def deducted():
        return free_bytes(btrfs) - api.request('GET', '/v1/cluster').json['members'][0]['disk_free_bytes']

    node = make(directory=btrfs / 'data').start()
    api, value = Client(node.port, timeout_s=60), os.urandom(900_000)
    for number in range(30):
        expect(api.put(f'/{number}', value), 201)
    wait_until(lambda: deducted() > 20 * MIB, what='less free space than btrfs reports')
    assert node.terminate() == 0
    api = Client(node.start().port, timeout_s=60)
    wait_until(lambda: abs(deducted()) < 8 * MIB, what='a start with all the space that btrfs reports')
    assert api.get('/0', raw=True).body == value and node.terminate() == 0
