# SPDX-License-Identifier: Apache-2.0
"""The database is in the node's own memory while there is plenty, and otherwise in its file (storage/db/front.h)."""
import contextlib
import os
import subprocess
import sys

import pytest

from harness import exposition
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.faults.cramped import IN_FILE, MIB, ext4, fill, memory_limit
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
    return (node.directory / 'live' / 'curlew.mdb').stat().st_blocks * 512


def file_has(node, text):
    with open(node.directory / 'live' / 'curlew.mdb', 'rb') as file:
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
        check(small.port, 20, version=1)
        wait_until(lambda: 0 < in_memory(small) < 50 * MIB, what='a small share in memory')
