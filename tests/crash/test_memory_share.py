# SPDX-License-Identifier: Apache-2.0
"""The database is in the node's own memory while there is plenty, and otherwise in its file (storage/db/front.h)."""
import contextlib
import os
import pathlib
import re
import resource
import shutil
import signal
import subprocess
import sys

import pytest

from harness import exposition
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.faults.cramped import IN_FILE, IS_VERSION_1, MIB, ext4, fill, hidden_memory_limit, memory_limit, with_mounts
from harness.node import LISTENING
from harness.pace import longest
from harness.processes import database_of
from harness.wait import wait_until

MB = 1_000_000
PATIENT = '--wait-default', '1m'
# Takes 8 MiB for each line of its input, and replies with a line.
NEIGHBOUR = 'import sys\nkept = []\nfor _ in sys.stdin:\n    kept.append(b"x" * (8 << 20))\n    print(flush=True)'


@pytest.fixture
def disk(tmp_path):
    with ext4(tmp_path / 'disk', 2000) as place:
        yield place


def value(number, version):
    return f'{number}.{version}'.encode().ljust(MB, bytes([number % 256]))


def store(port, count, version=0):
    api = Client(port, check=False, timeout_s=90)
    for number in range(count):
        assert api.put(f'/{number}', value(number, version)).status in (200, 201)


def check(port, count, version=0):
    api = Client(port, check=False, timeout_s=90)
    for number in range(count):
        assert expect(api.get(f'/{number}', raw=True), 200).body == value(number, version)
    expect(api.request('GET', '/v1/snapshot'), 200)  # checks the digest of all rows


def in_file(node):
    return exposition.gauge(node.port, 'curlew_store_file_bytes')


def in_memory(node):
    metrics = exposition.families(Client(node.port).request('GET', '/metrics').body.decode())
    return exposition.value(metrics, 'curlew_store_bytes') - exposition.value(metrics, 'curlew_store_file_bytes')


def on_disk(node):
    return database_of(node).stat().st_blocks * 512


def file_has(node, text):
    with open(database_of(node), 'rb') as file:
        return text in file.read(100 * MB)


@pytest.mark.parametrize('prefix', [(), IN_FILE], ids=['plenty', 'limited'])
def test_writes_reach_the_file_only_if_memory_is_short(make, disk, prefix):
    node = make(directory=disk / 'data', prefix=prefix).start()
    store(node.port, 20)
    for _ in range(2):
        assert file_has(node, value(19, 0)[:100]) == (in_file(node) > 0) == bool(prefix)
        node.kill()
        check(node.start().port, 20)


def test_pages_in_memory_keep_their_disk_space(make, disk):
    node = make(directory=disk / 'data').start()
    store(node.port, 20)
    wait_until(lambda: on_disk(node) >= 20 * MB, what='the reservation')
    assert in_file(node) == 0


def test_a_data_directory_is_as_large_as_it_looks(make, disk):
    """Tools such as tar and `docker system df` count the length of each file."""
    def lengths():
        return sum(path.stat().st_size for path in node.directory.rglob('*') if path.is_file() and path.suffix != '.new')

    node = make(directory=disk / 'data').start()
    assert lengths() < 100 * MB
    node.kill()
    assert lengths() < 100 * MB


def test_a_full_disk_gets_the_free_pages_and_the_database_stays_in_its_file(make, tmp_path):
    """Otherwise, pages in memory would have no disk space to move to. The reserve is more than the node can free."""
    with ext4(tmp_path / 'disk', 800) as small:
        node = make('--disk-reserve-bytes', '300MiB', directory=small / 'data').start()
        node.expected_errors = True
        store(node.port, 60)
        api = Client(node.port)
        expect(api.multi(*({'op': 'delete', 'path': f'/{number}'} for number in range(10, 60))), 200)
        store(node.port, 1)  # the pages of the last transaction are not free yet
        wait_until(lambda: on_disk(node) >= 60 * MB, what='the reservation')
        fill(small, 20 * MIB)
        wait_until(lambda: on_disk(node) < 40 * MB, what='the release of free pages')
        assert in_memory(node) == 0
        (small / 'ballast').unlink()
        wait_until(lambda: in_file(node) == 0 and on_disk(node) >= 60 * MB, what='the return to the memory')
        check(node.port, 10)
        node.stop()


def test_a_tree_larger_than_the_memory_works(make, disk):
    with memory_limit(224 * MIB) as prefix:
        node = make(*PATIENT, directory=disk / 'data', prefix=prefix).start()
        try:
            store(node.port, 250)
            wait_until(lambda: 0 < in_memory(node) < 50 * MIB, what='a small share in memory')
            node.kill()
            check(node.start().port, 250)
        finally:
            node.kill()


@contextlib.contextmanager
def neighbour(prefix):
    """Yields a function that makes another program take more memory."""
    with subprocess.Popen([*prefix, sys.executable, '-c', NEIGHBOUR], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def take(mib):
            for _ in range(mib // 8):
                os.write(process.stdin.fileno(), b'\n')
                assert process.stdout.readline(), 'the other program was killed'
        yield take


def test_another_program_gets_the_memory_of_the_database(make, disk):
    """The two would not fit together."""
    with memory_limit(700 * MIB) as prefix:
        node = make(*PATIENT, directory=disk / 'data', prefix=prefix).start()
        try:
            store(node.port, 90)
            assert in_memory(node) > 80 * MB
            with neighbour(prefix) as take:
                take(448)
                wait_until(lambda: in_memory(node) < 60 * MB, what='the move to the file')
                take(112)
                wait_until(lambda: in_memory(node) == 0, what='the move of the rest')
                take(48)
                store(node.port, 10, version=1)
                check(node.port, 10, version=1)
                store(node.port, 10)
            wait_until(lambda: in_memory(node) > 80 * MB, what='the return to the memory')
            check(node.port, 90)
        finally:
            node.kill()


def test_a_small_container_has_room_for_two_databases(tmp_path, disk):
    """A node that installs a checkpoint still has its old database. Together they are larger than the container."""
    cluster = Cluster(3, tmp_path, [*PATIENT, '--checkpoint-journal-bytes', '16MiB'], listen='127.0.0.1:0',
                      place=lambda number: (disk if number == 3 else tmp_path) / f'node{number}')
    with memory_limit(220 * MIB) as prefix, contextlib.closing(cluster):
        small = cluster[3]
        small.prefix = prefix
        cluster.start()
        store(small.port, 160)
        small.kill()
        for _ in range(2):  # the journal reaches back to the older checkpoint
            store(cluster[1].port, 20, version=1)
            for node in cluster.others(small):
                check(node.port, 1, version=1)
        small.spawn()
        cluster.wait_ready(deadline_s=120)
        assert 'a checkpoint of another node was installed' in small.log()
        assert list(small.directory.rglob('curlew.mdb')) == []
        check(small.port, 20, version=1)
        wait_until(lambda: 0 < in_memory(small) < 50 * MIB, what='a small share in memory')


def test_nodes_that_start_together_leave_room_for_each_other(make, disk):
    """Five shares of a third would not fit, even without the other program."""
    first = make(directory=disk / 'data0').start()
    store(first.port, 100)
    check(first.port, 1)  # writes a checkpoint
    first.stop()
    for number in range(1, 5):
        shutil.copytree(first.directory, disk / f'data{number}')
    with memory_limit(560 * MIB) as prefix, contextlib.ExitStack() as stack:
        nodes = [make(*PATIENT, directory=disk / f'data{number}', prefix=prefix) for number in range(5)]
        with neighbour(prefix) as take:
            for node in nodes:
                stack.callback(node.spawn().kill)
            take(128)
            for node in nodes:
                assert node.wait_line(LISTENING, longest(120)), 'the node was killed'
            for node in nodes:
                assert Client(node.await_ready().port, timeout_s=90).data('/99') == value(99, 0)
            take(8)


def rewrite(node):
    """Rewrites a few values, which fills the histories. Returns whether the node has survived."""
    api = Client(node.port, check=False, timeout_s=90)
    with contextlib.suppress(OSError):
        for number in range(1000):
            assert api.put(f'/{number % 20}', bytes(50_000)).status in (200, 201)
        return True
    return False


def test_a_limit_on_the_parent_of_the_container_counts(make, disk):
    if not IS_VERSION_1:
        pytest.skip('NO CGROUPS of version 1: only they name the limit of a parent that is not mounted')
    with hidden_memory_limit(64 * MIB, shows_own_group=True) as prefix, contextlib.ExitStack() as stack:
        node = make(*PATIENT, directory=disk / 'data', prefix=prefix)
        stack.callback(node.kill)
        assert f'limit={64 * MIB} ' in node.start().log()
        assert rewrite(node)


@pytest.mark.parametrize('limit, work', [(64 * MIB, rewrite), (128 * MIB, lambda node: store(node.port, 150))],
                         ids=['small data', 'large data'])
def test_a_node_learns_from_a_limit_that_it_cannot_read(make, disk, limit, work):
    def serves():
        with contextlib.suppress(OSError):
            return node.spawn().wait_line(LISTENING, longest(120)) is not None and work(node.await_ready()) is not False
        return False

    with hidden_memory_limit(limit, shows_own_group=False) as prefix, contextlib.ExitStack() as stack:
        node = make(*PATIENT, directory=disk / 'data', prefix=prefix)
        stack.callback(node.kill)
        for _ in range(2):
            assert not serves() and node.finish() == -signal.SIGKILL
        assert serves(), node.log()
        assert re.search('level=warning msg="the database stays in its file.*own container or service a memory limit', node.log())
        for end in (node.kill, node.stop):
            end()
            assert in_memory(node.start()) == 0
        node.stop()
    with memory_limit(1000 * MIB) as node.prefix, contextlib.ExitStack() as stack:
        stack.callback(node.kill)
        assert in_file(node.start()) == 0 and 'level=warning' not in node.log()


def test_ordinary_crashes_cost_no_speed(make, disk, tmp_path):
    """The kernel's count of kills is a copy, because other tests raise the real one."""
    shutil.copyfile('/proc/vmstat', tmp_path / 'vmstat')
    node = make(directory=disk / 'data', prefix=with_mounts(f'mount --bind {tmp_path}/vmstat /proc/vmstat')).start()
    store(node.port, 20)
    for _ in range(3):
        node.kill()
        node.spawn().wait_line('the client port is open')  # the load comes next
    node.kill()
    assert in_file(node.start()) == 0 and 'memory' not in ''.join(re.findall('level=warning.*', node.log()))


def resident(node):
    return int(re.search(r'VmRSS:\s+(\d+)', pathlib.Path(f'/proc/{node.process.pid}/status').read_text())[1]) * 1024


@pytest.mark.real_time
def test_a_quiet_node_gives_memory_back(make, disk):
    """That takes a minute. The memory is that of deleted znodes, and of clients that have left."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    node = make(directory=disk / 'data').start()
    at_first, api = resident(node), Client(node.port, check=False, timeout_s=90)
    store(node.port, 150)
    clients = [Client(node.port, check=False, timeout_s=90) for _ in range(1500)]
    for client in clients:
        expect(client.request('GET', '/livez'), 200)
    for number in range(5, 150):
        expect(api.delete(f'/{number}'), 204)
    expect(api.request('DELETE', '/v1/old-changes'), 200)
    store(node.port, 1)
    for client in clients[:-1]:
        client.close()
    assert resident(node) > at_first + 150 * MB
    wait_until(lambda: resident(node) < at_first + 25 * MB, 150, 'less memory', lambda: f'{at_first} and {resident(node)}', every_s=0.5)
    assert on_disk(node) > 150 * MB  # the pages can still move to the file
    check(node.port, 5)
    store(node.port, 50, version=1)
    check(node.port, 50, version=1)
