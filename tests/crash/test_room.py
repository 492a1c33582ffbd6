# SPDX-License-Identifier: Apache-2.0
"""One node: each transaction has room, a node that runs can start again, and a full node has a way out."""
import itertools
import json
import os
import random
import threading
import time
import uuid

import pytest

from harness.client import Client, expect
from harness.faults.cramped import MIB, exfat, ext4, fill, memory_limit, tmpfs
from harness.processes import database_of
from harness.wait import wait_until

MB = 1_000_000
ROOT = 'the-root-token-of-this-test-0123456789'


def started(make, *options, **more):
    node = make(*options, **more)
    node.expected_errors = True
    return node.start(), Client(node.port, check=False, timeout_s=90)


def restarted(node):
    node.kill()
    return Client(node.start().port, check=False, timeout_s=90)


def metric(api, name):
    lines = api.request('GET', '/metrics').body.decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f'{name} '))


def is_writable(api):
    return api.put('/probe', 'x').status in (200, 201)


def write_until_refused(api, top):
    for number in itertools.count():
        reply = api.put(f'{top}/{number}', bytes(MB), parents=True)
        if reply.status != 201:
            return expect(reply, 507, 'disk-full')


def refusal(api):
    """Fills what room is left, and returns how the node explains that it is full."""
    return write_until_refused(api, f'/{uuid.uuid4()}').json['detail']


@pytest.fixture
def live(tmp_path):
    """Options for a database in memory, which is faster."""
    with tmpfs(tmp_path / 'memory', '600m') as place:
        yield ['--live-dir', place / 'live'], place / 'data'


def test_large_values_take_about_their_size(make, live):
    """Also in a recorded history."""
    _, api = started(make, *live[0], directory=live[1])
    expect(api.request('PUT', '/v1/history/big'), 201)
    for copies in (1, 3):
        for number in range(20):
            assert api.put(f'/big/{number}', bytes(MB), parents=True).status in (200, 201)
        assert metric(api, 'curlew_store_bytes') < copies * 20 * MB * 1.15


def test_large_transactions_fit_into_a_small_container(make, tmp_path):
    """Each pushes 64 MiB out of the histories, or adds 20 MB to the one that watchers read."""
    acl = [f'digest:user{number}:{"d" * 400}:r' for number in range(2)] + ['world:anyone:cdrwa']
    with ext4(tmp_path / 'disk', 1000) as disk, memory_limit(64 * MIB) as prefix:
        node, api = started(make, '--checkpoint-journal-bytes', '1GiB', '--wait-default', '1m', directory=disk / 'data', prefix=prefix)
        try:
            expect(api.request('PUT', '/v1/history/big'), 201)
            for number in [*range(34), *range(34)]:
                assert api.put(f'/big/{number}', bytes(MB), parents=True).status in (200, 201)
            deletes = [{'op': 'delete', 'path': f'/big/{number}'} for number in range(34)]
            expect(api.multi(*deletes, {'op': 'check', 'path': '/missing'}), 404)
            expect(api.multi(*deletes), 200)
            expect(api.multi({'op': 'create', 'path': '/many', 'acl': acl}), 200)
            for first in range(0, 9000, 1000):
                expect(api.multi(*({'op': 'create', 'path': f'/many/{number}', 'acl': acl} for number in range(first, first + 1000))), 200)
            zxid = expect(api.delete('/many', recursive=True), 204).zxid
            assert str(zxid).encode() in expect(api.request('GET', '/v1/history/many/0'), 200).body
            assert restarted(node).children('/big') == []
        finally:
            node.kill()


def test_a_disk_without_sparse_files_needs_no_room_for_the_map(make, tmp_path):
    with exfat(tmp_path / 'disk', 300) as disk:
        node, api = started(make, directory=disk / 'data')
        expect(api.put('/kept', 'x'), 201)
        assert (disk / 'data/live/curlew.mdb').stat().st_size < 2 * MB
        write_until_refused(api, '/big')
        api = restarted(node)
        assert (api.data('/kept'), api.data('/big/10')) == (b'x', bytes(MB))
        expect(api.delete('/big', recursive=True), 204)
        wait_until(lambda: is_writable(api), what='room')
        node.stop()


def test_a_database_in_memory_leaves_room_for_a_start(make, live):
    with memory_limit(80 * MIB) as prefix:
        node, api = started(make, *live[0], prefix=prefix)
        try:
            write_until_refused(api, '/big')
            expect(api.delete('/big', recursive=True), 204)
            assert restarted(node).stat('/big') is None
        finally:
            node.kill()


def test_a_start_needs_no_more_room_than_the_running_node(make, live):
    node, api = started(make, *live[0], directory=live[1])
    for first in range(0, 20000, 1000):
        expect(api.multi(*({'op': 'create', 'path': f'/{number}', 'data': 'v' * 700} for number in range(first, first + 1000))), 200)
    expect(api.request('GET', '/v1/snapshot'), 200)
    chance = random.Random(1)
    for _ in range(50):
        expect(api.multi(*({'op': 'set', 'path': f'/{chance.randrange(20000)}', 'data': 'w' * 700} for _ in range(200))), 200)
    running = metric(api, 'curlew_store_bytes')
    assert metric(restarted(node), 'curlew_store_bytes') <= running


@pytest.mark.parametrize('limit', ['map', 'disk'])
def test_a_full_database_can_be_emptied_in_one_delete(make, live, tmp_path, limit):
    """The delete is too large for the two histories, and leaves a gap in them."""
    with tmpfs(tmp_path / 'small', '128m') as small:
        options = [*live[0], '--map-size', '64MiB'] if limit == 'map' else ['--live-dir', small / 'live']
        node, api = started(make, *options, directory=live[1])
        expect(api.request('PUT', '/v1/history/big'), 201)
        write_until_refused(api, '/big')
        expect(api.delete('/big', recursive=True), 204)
        api = restarted(node)
        assert api.stat('/big') is None
        wait_until(lambda: is_writable(api), what='room')
        node.stop()


def test_old_values_give_way_to_writes(make, tmp_path, seed):
    chance = random.Random(seed)
    with tmpfs(tmp_path / 'disk', 240 * MB) as disk:
        node, api = started(make, '--checkpoint-journal-bytes', '2MiB', '--disk-reserve-bytes', '16MiB', directory=disk / 'data')
        values = {}
        for _ in range(2):
            while True:
                path, value = f'/{chance.randrange(120)}', os.urandom(chance.randrange(chance.choice([60_000, 300_000])))
                if api.put(path, value).status == 507:
                    break
                values[path] = value
            api = restarted(node)
            wait_until(lambda: is_writable(api), what='room')
        while 'the oldest changes of the histories are dropped' not in node.log():
            api.put('/churn', os.urandom(60_000))
        wait_until(lambda: is_writable(api), what='room')
        assert {path: api.data(path) for path in values} == values
        node.stop()


def test_old_values_stay_if_dropping_them_would_not_help(make, tmp_path):
    """Another program has filled the disk. Its free pages go back to the file system all the same."""
    with tmpfs(tmp_path / 'disk', '400m') as disk:
        node, api = started(make, '--disk-reserve-bytes', '256MiB', directory=disk / 'data')
        for number in range(10):
            expect(api.put(f'/{number}', bytes(MB)), 201)
        for number in range(10):
            expect(api.delete(f'/{number}'), 204)
        zxid = expect(api.put('/probe', 'x'), 201).zxid
        database = database_of(node)
        for number in range(7):
            expect(api.request('DELETE', f'/v1/old-values/{number}'), 200)
        expect(api.put('/probe', 'y'), 200)
        fill(disk, 20 * MIB)
        wait_until(lambda: database.stat().st_blocks * 512 < 6 * MB, what='the release of free pages')
        for _ in range(30):  # for longer than a node waits before it drops old values
            expect(api.put('/probe', 'z'), 507)
            time.sleep(0.05)
        assert api.get('/9', at=zxid - 2, raw=True).body == bytes(MB)
        (disk / 'ballast').unlink()
        wait_until(lambda: is_writable(api), what='room')
        for number in range(10):
            expect(api.put(f'/{number}', bytes([number]) * MB), 201)
        expect(api.request('GET', '/v1/snapshot'), 200)  # checks the digest of all rows
        node.stop()


def test_a_node_without_a_free_page_waits(make, live, tmp_path):
    with tmpfs(tmp_path / 'small', '64m') as small:
        node, api = started(make, '--live-dir', small / 'live', directory=live[1])
        for number in range(4):
            expect(api.put(f'/big/{number}', bytes(MB), parents=True), 201)
        fill(small, 0)
        replies = []
        deleting = threading.Thread(target=lambda: replies.append(api.delete('/big', recursive=True, headers={'Prefer': 'wait=60'})))
        deleting.start()
        assert node.wait_line('the disk is completely full: the node waits for space')
        assert Client(node.port).get('/big/0', raw=True, consistency='local').body == bytes(MB)
        (small / 'ballast').unlink()
        deleting.join()
        expect(replies[0], 204)
        node.stop()


def test_a_full_node_accepts_quotas_narrower_grants_and_rate_limits(make, live, tmp_path):
    """Otherwise the program that has filled it could take all room again, as soon as there is some."""
    (tmp_path / 'root').touch(0o600)
    (tmp_path / 'root').write_text(ROOT)
    node = make(*live[0], '--map-size', '32MiB', '--access', 'closed', '--root-token-file', tmp_path / 'root', directory=live[1])
    node.expected_errors = True
    root = Client(node.start().port, token=ROOT, timeout_s=90)
    made = expect(root.request('PUT', '/v1/users/app', json.dumps({'grants': {'/': 'write'}}).encode()), 201)
    app = Client(node.port, token=made.json['token'], check=False, timeout_s=90)
    write_until_refused(app, '/big')
    expect(root.request('PUT', '/v1/quotas/big', json.dumps({'max_nodes': 3}).encode()), 201)
    expect(root.request('PUT', '/v1/users/app', json.dumps({'grants': {'/big': 'write'}, 'requests_per_s': 50}).encode()), 200)
    expect(root.put('/probe', 'x'), 507)
    for number in range(5, len(root.children('/big'))):
        expect(root.delete(f'/big/{number}'), 204)
    expect(root.request('DELETE', '/v1/old-changes'), 200)
    wait_until(lambda: is_writable(root), what='room')
    expect(app.put('/other', 'x'), 403, 'no-auth')
    wait_until(lambda: app.put(f'/big/more-{time.monotonic_ns()}', 'x').status == 403, what='the quota', every_s=0.1)
    node.stop()
