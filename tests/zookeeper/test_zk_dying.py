# SPDX-License-Identifier: Apache-2.0
"""Runs kazoo's recipes while nodes are killed, and checks their znodes over HTTP on another node. Two cases are left
out because kazoo 2.8 hangs in them with ZooKeeper too: a barrier that has lost its node, and a reader and a writer
of one lock that wait for each other."""
import concurrent.futures
import threading

import pytest
from kazoo.retry import KazooRetry

from harness.client import expect
from harness.wait import wait_until

TIMES = 20
RETRY = {'max_tries': -1, 'delay': 0.05, 'max_delay': 0.5}


class Room:
    """A critical section that fails if two threads are in it at the same time."""

    def __init__(self):
        self.place, self.visits = threading.Lock(), 0

    def visit(self):
        assert self.place.acquire(blocking=False), 'two at a time'
        self.visits += 1
        self.place.release()


@pytest.fixture
def clients(cluster, connect):
    return [connect(hosts=cluster.hosts(first), randomize_hosts=False, timeout=30, connection_retry=KazooRetry(**RETRY),
                    command_retry=KazooRetry(**RETRY)) for first in (1, 3)]


def take_turns(client, rooms):
    """Uses each mutual exclusion recipe repeatedly."""
    counter = client.Counter('/counter')
    for _ in range(TIMES):
        for recipe in ('Lock', 'WriteLock', 'Semaphore'):
            with getattr(client, recipe)(f'/{recipe}'):
                rooms[recipe].visit()
        client.Election('/Election').run(rooms['Election'].visit)
        counter += 1


@pytest.mark.long
def test_kazoo_recipes_work_while_nodes_are_killed(cluster, clients):
    rooms = {recipe: Room() for recipe in ('Lock', 'WriteLock', 'Semaphore', 'Election')}
    api, told = cluster.client(2), {}
    parties = [client.Party('/party', str(number)) for number, client in enumerate(clients)]
    for party in parties:
        party.join()
    clients[0].create('/watched', b'')
    clients[0].DataWatch('/watched', lambda data, _: told.update(data=data))
    clients[0].ChildrenWatch('/watched', lambda names: told.update(names=sorted(names)))
    with cluster.killing(1, 3), concurrent.futures.ThreadPoolExecutor() as pool:
        working = [pool.submit(take_turns, client, rooms) for client in clients]
        for i in range(TIMES):
            expect(api.put('/watched', str(i)), 200)
            expect(api.put(f'/watched/{i:02}'), 201)
        for work in working:
            work.result()
    assert [room.visits for room in rooms.values()] == [2 * TIMES] * 4
    assert int(api.data('/counter')) >= 2 * TIMES
    wait_until(lambda: told == {'data': b'%d' % (TIMES - 1), 'names': api.children('/watched')}, what='watchers that know the last state')
    assert sorted(parties[1]) == ['0', '1'] and len(api.children('/party')) == 2
    api.close()
