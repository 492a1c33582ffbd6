# SPDX-License-Identifier: Apache-2.0
"""Armed nodes replace three real ZooKeepers, while clients write and hold a lock. The operator does the steps in a
random order, repeats them, starts ZooKeeper again and kills nodes."""
import os
import random
import time

import pytest

from harness.needs import needs
from harness.zookeeper import ensemble
from harness.zookeeper.switch_clients import Clients
from harness.zookeeper.takeover import Takeover

pytestmark = [pytest.mark.optimised, pytest.mark.filterwarnings('ignore::DeprecationWarning:kazoo'), needs('zookeeper')]

WRITERS = ('kazoo-1', 'kazoo-2')
STEPS = 14


@pytest.fixture
def seed():
    value = int(os.environ.get('CURLEW_SEED') or 1)
    print(f'repeat with CURLEW_SEED={value}')
    return value


def restart(site, number):
    if site.nodes[number].alive():
        site.nodes[number].kill()
        site.nodes[number].spawn()


def muddle(site, rng):
    """One host stays forgotten, so ZooKeeper must be able to return at the end."""
    forgotten = rng.choice(list(site.nodes))
    for _ in range(STEPS):
        number = rng.choice(list(site.nodes))
        step = rng.choice([site.arm, site.arm, site.stop_zookeeper, site.start_zookeeper, lambda number: restart(site, number)])
        if (step, number) != (site.arm, forgotten):
            step(number)
    for number in site.nodes:
        site.start_zookeeper(number)
    for server in site.zookeepers.values():
        server.wait()


def finish(site, rng):
    """Does the remaining steps, and kills nodes at the moment of the switch."""
    steps = [(step, number) for step in (site.arm, site.stop_zookeeper) for number in site.nodes]
    for step, number in rng.sample(steps, len(steps)):
        step(number)
    for _ in range(4):
        time.sleep(rng.random() * 0.1)
        number = rng.choice(list(site.nodes))
        site.nodes[number].kill()
        if any(map(site.is_fenced, site.nodes)) and rng.random() < 0.5:
            site.start_zookeeper(number)
        site.nodes[number].spawn()
    site.stop_zookeeper()


def test_takeover_in_any_order_keeps_every_write_session_and_lock(tmp_path, seed):
    rng = random.Random(seed)
    zookeepers = ensemble.ensemble(tmp_path, 3, options=ensemble.QUICK, tickTime=500, maxSessionTimeout=40000, preAllocSize=1024)
    with Takeover(tmp_path, zookeepers) as site, Clients() as clients:
        holder = clients.kazoo('holder', site.hosts)
        holder.create('/writes')
        lock = holder.Lock('/lock')
        assert lock.acquire()
        for name in WRITERS:
            clients.kazoo_writer(name, site.hosts)
        clients.wait_for_work(WRITERS, 10)
        muddle(site, rng)
        clients.wait_for_work(WRITERS, 10, deadline_s=60)
        assert not any(map(site.is_fenced, site.nodes))

        finish(site, rng)
        site.wait_until_all_vote()
        clients.wait_for_work(WRITERS, 10, deadline_s=60)
        assert len({site.get('/v1/cluster', number)['cluster_id'] for number in site.nodes}) == 1
        writes = [write for name in WRITERS for write in list(clients.records[name].writes)]
        holder.retry(holder.sync, '/')
        for write in writes:
            data, stat = holder.retry(holder.get, write.path)
            assert (data, stat.czxid) == (write.data, write.stat['czxid'])
        assert holder.retry(holder.get_children, '/lock') == [lock.node]
        assert {name: len(set(record.sessions)) for name, record in clients.records.items()} == dict.fromkeys(('holder', *WRITERS), 1)
