# SPDX-License-Identifier: Apache-2.0
"""GET /v1/locks lists the holders that ZooKeeper's libraries create, with their sessions."""
import json
import random

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from harness.node import Daemon
from harness.sessions import Session
from harness.trees import plant
from harness.wait import wait_until

# The names of kazoo's Lock and ReadLock, and of Curator's mutex, read lock, write lock and latch.
NAMES = ['4f1c__lock__', '4f1c__rlock__', '_c_9d2e-lock-', '_c_9d2e-__READ__', '_c_9d2e-__WRIT__', '_c_9d2e-latch-']
DUBBO = 'dubbo%3A%2F%2F10.0.0.7%3A20880%2Forg.example.Service{0}%3Fside%3Dprovider%26timestamp%3D17638{0:08}'


@pytest.fixture
def start(tmp_path):
    started = []

    def start_node(*options):
        started.append(Daemon(tmp_path / f'node{len(started)}', *options).start())
        return started[-1]

    yield start_node
    for node in started:
        node.stop()


def pages_of(api, limit=1000):
    pages = [expect(api.request('GET', f'/v1/locks?limit={limit}'), 200).json]
    while 'next' in pages[-1]:
        pages.append(expect(api.request('GET', f'/v1/locks?limit={limit}&cursor={pages[-1]["next"]}'), 200).json)
    return pages


def listed(api, top='/', limit=1000):
    return [lock for page in pages_of(api, limit) for lock in page['locks'] if lock['path'].startswith(top)]


def session_of(client):
    return hex(client.client_id[0])


def enter(client, lock, name='x__lock__', value=b'', **more):
    return client.create(f'{lock}/{name}', value, ephemeral=True, sequence=True, makepath=True, **more)


def register(api, paths):
    """Creates ephemeral znodes, 1,000 in each session."""
    for at in range(0, len(paths), 1000):
        ops = [{'op': 'create', 'path': path, 'parents': True, 'ephemeral': True} for path in paths[at:at + 1000]]
        expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops}).encode(), Session(api, 3600000).headers, check=False), 200)


def test_kazoo_holders_are_listed_with_their_sessions(daemon, connect, top):
    api, one, other = Client(daemon.port), connect(), connect()
    assert one.Lock(f'{top}/job', 'etl-7').acquire()
    enter(other, f'{top}/job')
    assert one.ReadLock(f'{top}/shared').acquire() and other.ReadLock(f'{top}/shared', 'reader').acquire()
    assert [(lock['path'], lock['value'], lock['token'], lock['session'], lock['waiting']) for lock in listed(api, top)] == [
        (f'{top}/job', 'etl-7', 0, session_of(one), 1), (f'{top}/shared', '', 0, session_of(one), 0),
        (f'{top}/shared', 'reader', 0, session_of(other), 0)]
    lock = api.request('GET', f'/v1/locks{top}/job').json
    assert [(entry['session'], 'token' in entry) for entry in lock['held'] + lock['waiting']] == [(session_of(one), False), (session_of(other), False)]


def test_no_request_accepts_the_token_of_a_zookeeper_client(daemon, zk, top):
    api, entry = Client(daemon.port), enter(zk, top)
    (lock,) = listed(api, top)
    for method in ('GET', 'PUT', 'DELETE'):
        expect(api.request(method, f'/v1/locks{top}?token={lock["token"]}', check=False), 400)
    expect(api.request('PUT', f'/v1/znodes{top}', b'fenced', {'Curlew-Lock': str(lock['token'])}, check=False), 412, 'lock-lost')
    assert zk.exists(entry)


@pytest.mark.parametrize('seed', range(3))
def test_the_list_agrees_with_each_lock_in_mixed_queues(daemon, connect, top, seed):
    api, clients, draw = Client(daemon.port), [connect(), connect()], random.Random(seed)
    locks, streams = [f'{top}/{number}' for number in range(12)], []
    for number in range(60):
        lock, name = draw.choice(locks), draw.choice([*NAMES, '', 'shared', 'shared'])
        if name in NAMES:
            enter(draw.choice(clients), lock, name, str(number).encode())
        else:
            streams.append(LockEntry(daemon.port, f'/v1/locks{lock}', str(number), f'timeout=1h&{name}'.rstrip('&'), {'Accept': 'application/x-ndjson'}))
            wait_until(lambda: f'"value":"{number}"' in api.request('GET', f'/v1/locks{lock}').body.decode())
    expected = []
    for lock in locks:
        queue = api.request('GET', f'/v1/locks{lock}').json
        expected += [{'token': 0, **entry, 'path': lock, 'waiting': len(queue['waiting'])} for entry in queue['held']]
    for limit in (1, 2, 1000):
        assert sorted(listed(api, f'{top}/', limit), key=lambda lock: lock['value']) == sorted(expected, key=lambda lock: lock['value'])
    for stream in streams:
        stream.close()


def test_a_waiter_between_the_holders_of_a_semaphore_is_not_listed(daemon, zk, top):
    api = Client(daemon.port)
    for name in ('slots-3-', 'x__lock__', 'slots-3-'):
        enter(zk, top, name, name.encode())
    assert [(lock['value'], lock['waiting']) for lock in listed(api, top)] == [('slots-3-', 1)] * 2


def test_a_large_value_is_listed_as_empty(daemon, zk, top):
    enter(zk, top, value=b'v' * 100000)
    assert [lock['value'] for lock in listed(Client(daemon.port), top)] == ['']


def test_other_ephemerals_are_not_listed(daemon, zk, top):
    for name in ('1001', DUBBO.format(0), '0b7e41aa-52c1-4d0e-9f3a-ab4417290365'):
        zk.create(f'{top}/{len(name)}/{name}', ephemeral=True, makepath=True)
    enter(zk, f'{top}/group', 'member-')
    at_root = enter(zk, '')
    assert not [lock for lock in listed(Client(daemon.port), '') if lock.get('session') == session_of(zk)], at_root


def test_grants_and_access_lists_hide_the_holders(start):
    closed = Closed(start('--access', 'closed'))
    session = Session(closed.root, 3600000)
    entries = {}
    for lock in ('/app/open', '/app/entry', '/app/queue', '/app/above/job', '/app/none', '/other'):
        entries[lock] = expect(session.ephemeral(f'{lock}/x__lock__', b'me', sequential=True, parents=True), 201).json['path']
    for path in (entries['/app/entry'], '/app/queue', '/app/above'):
        acl = json.dumps({'acl': ['world:anyone:cdwa']})
        expect(closed.root.request('PUT', f'/v1/acl{path}', acl.encode()), 200)
    assert [lock['path'] for lock in listed(closed.who_may({'/app': 'read', '/app/none': 'none'}))] == ['/app/open']
    assert [lock['path'] for lock in listed(closed.root)] == list(entries)


def test_the_pages_needed_do_not_grow_with_the_tree(start, connect):
    node = start()
    api = Client(node.port)
    enter(connect(node.port), '/jobs/report')
    (before,) = pages_of(api)
    plant(api, '/jobs', {f'/{number // 1000}/item-{number:010}': b'' for number in range(60000)})
    assert pages_of(api) == [before] and len(before['locks']) == 1


def test_a_page_looks_at_a_bounded_number_of_ephemerals(start, connect):
    node = start()
    api = Client(node.port)
    enter(connect(node.port), '/first')
    register(api, [f'/dubbo/{number % 100}/{DUBBO.format(number)}' for number in range(51000)])
    enter(connect(node.port), '/last')
    assert [[lock['path'] for lock in page['locks']] for page in pages_of(api)] == [['/first'], ['/last']]
