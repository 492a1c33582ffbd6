# SPDX-License-Identifier: Apache-2.0
"""Three nodes with 64 MiB of memory and small disks get the largest legal requests. The test fills them, deletes and
restarts them at random. No node ends, each start succeeds, and writes work again after the deletes.
CURLEW_ROUNDS=N repeats all that N times."""
import concurrent.futures
import contextlib
import json
import os
import random
import time

import pytest

from harness.faults.cramped import MIB, ext4, memory_limit

pytestmark = pytest.mark.xdist_group('much disk')

ROUNDS = int(os.environ.get('CURLEW_ROUNDS') or 1)
CLIENTS = 3
WAIT_S = 300  # with so little page cache, one large transaction can take many seconds
LONGEST_VALUE, LONGEST_NAME, MOST_OPS = 1_000_000, 8192, 1000
LONGEST_LIST = [f'digest:user{number}:{"d" * 400}:r' for number in range(2)] + ['world:anyone:cdrwa']
REFUSALS = {503, 504, 507}


class Tenant:
    """A client that works in a subtree of its own."""

    def __init__(self, cluster, top, seed):
        self.cluster, self.top, self.random = cluster, top, random.Random(f'{seed}{top}')
        self.large, self.folders, self.count = [], [], 0
        self.refused = 0

    def ask(self, method, target, body=None, also=()):
        """Returns whether the request has succeeded. `also` has the failures that its content can cause."""
        reply = self.random.choice(list(self.cluster)).ask(method, target, body, timeout_s=30)
        status = reply.status if reply is not None else 503
        assert status < 300 or status in REFUSALS or status in also, f'{method} {target[:80]}: {reply}'
        self.refused += status == 507
        return status < 300

    def multi(self, ops, also=()):
        return self.ask('POST', '/v1/multi', json.dumps({'ops': ops}).encode(), also)

    def new_path(self):
        self.count += 1
        return f'{self.top}/{self.count}'

    def write_large(self):
        for _ in range(6):
            path = self.random.choice(self.large) if self.large and self.random.random() < 0.3 else self.new_path()
            size = self.random.choice([LONGEST_VALUE, LONGEST_VALUE, self.random.randrange(LONGEST_VALUE), 65536])
            if self.ask('PUT', f'/v1/znodes{path}?parents', self.random.randbytes(size)) and path not in self.large:
                self.large.append(path)

    def create_many(self):
        """With the longest access lists, which the histories store for each change."""
        folder, data = self.new_path(), 'v' * self.random.choice([0, 400])
        if not self.multi([{'op': 'create', 'path': folder, 'parents': True, 'acl': LONGEST_LIST}]):
            return
        for part in range(self.random.choice([1, 9])):
            if self.multi([{'op': 'create', 'path': f'{folder}/{part}-{number}', 'data': data, 'acl': LONGEST_LIST}
                           for number in range(MOST_OPS)]) and part == 0:
                self.folders.append(folder)

    def create_long_names(self):
        path = self.new_path()
        self.multi([{'op': 'create', 'path': f'{path}/{number:04}{"n" * (LONGEST_NAME - 4)}', 'parents': True} for number in range(120)])

    def create_deep(self):
        self.multi([{'op': 'create', 'path': self.new_path() + self.random.choice(['/deep' * 2000, '/d' * 32000]), 'parents': True}])

    def empty_large(self):
        """A short multi that replaces many large values. Half of them fail at the end."""
        ops = [{'op': 'set', 'path': path, 'data': ''} for path in self.large[-150:]]
        if self.random.random() < 0.5:
            self.multi([*ops, {'op': 'check', 'path': '/missing'}], also=[404])
        elif ops and self.random.random() < 0.2:
            self.multi(ops)

    def delete_folder(self):
        if self.folders:
            folder = self.folders.pop(self.random.randrange(len(self.folders)))
            self.ask('DELETE', f'/v1/znodes{folder}?recursive', also=[404])

    def work(self, goes_on):
        jobs = [self.write_large] * 8 + [self.create_many, self.create_long_names, self.create_deep, self.empty_large, self.delete_folder]
        while goes_on():
            self.random.choice(jobs)()

    def delete_all(self):
        """In transactions that are as large as allowed."""
        def is_gone():
            reply = self.random.choice(list(self.cluster)).ask('DELETE', f'/v1/znodes{self.top}?recursive&limit=10000', timeout_s=30)
            assert reply is None or reply.status in (200, 404, 503, 504), reply
            return reply is not None and reply.status == 404

        self.cluster.wait(is_gone, f'{self.top} is deleted', WAIT_S)
        self.large, self.folders, self.refused = [], [], 0


@pytest.fixture
def cluster(make_cluster, tmp_path):
    with contextlib.ExitStack() as stack:
        disks = {number: stack.enter_context(ext4(tmp_path / f'disk{number}', 400 + 20 * number)) for number in (1, 2, 3)}
        cluster = make_cluster(3, '--disk-reserve-bytes', '16MiB', '--heartbeat', '300ms', place=lambda number: disks[number] / 'data')
        for node in cluster:
            node.prefix = stack.enter_context(memory_limit(64 * MIB, f'-{node.number}'))
            node.expected_faults = 'is nearly full|waits for space|file="checkpoint/.*No space left'  # a delete may take a checkpoint's room
        stack.callback(lambda: [node.kill() for node in cluster if node.alive()])
        yield cluster.start()


def restart(cluster, chance):
    """Kills one node or all, and waits until they serve again."""
    nodes = chance.choice([list(cluster), *([node] for node in cluster)])
    cluster.check_logs()
    for node in nodes:
        node.kill()
    for node in nodes:
        node.spawn()
    for node in nodes:
        cluster.wait(lambda: not node.alive() or (node.status() or {}).get('leader'), f'{node} has started', WAIT_S)
    cluster.check_logs()


def is_writable(cluster):
    replies = [node.ask('PUT', '/v1/znodes/probe', bytes(LONGEST_VALUE)) for node in cluster]
    cluster.check_logs()
    if any(reply is not None and reply.status == 507 and 'old-changes' in reply.json['detail'] for reply in replies):
        cluster[1].ask('DELETE', '/v1/old-changes')
    return all(reply is not None and reply.status < 300 for reply in replies)


def fill(cluster, tenants, chance, pool):
    def goes_on():
        return all(node.alive() or restarting for node in cluster) and sum(tenant.refused for tenant in tenants) < 30

    restarting = True
    working = [pool.submit(tenant.work, goes_on) for tenant in tenants]
    try:
        time.sleep(chance.uniform(0, 2))
        restart(cluster, chance)
    finally:
        restarting = False
    for each in working:
        each.result()


@pytest.mark.long
def test_no_request_ends_a_node_and_each_start_succeeds(cluster, seed):
    chance = random.Random(seed)
    tenants = [Tenant(cluster, f'/t{number}', seed) for number in range(CLIENTS)]
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        for _ in range(ROUNDS):
            for tenant in tenants:
                tenant.ask(chance.choice(['PUT', 'DELETE']), f'/v1/history{tenant.top}', also=[410])
            fill(cluster, tenants, chance, pool)
            restart(cluster, chance)
            deleting = [pool.submit(tenant.delete_all) for tenant in tenants]
            restart(cluster, chance)
            for each in deleting:
                each.result()
            cluster.wait(lambda: is_writable(cluster), 'writes work again', WAIT_S)
            cluster.wait_ready(deadline_s=WAIT_S)
    cluster.wait(lambda: cluster.same_state(cluster[1].ask('GET', '/v1/znodes').zxid), 'all nodes have the same state')
    cluster.check_logs()
