# SPDX-License-Identifier: Apache-2.0
"""A node builds an object once for all readers that may see the same. No reader gets an old one, or one with hidden znodes."""
import concurrent.futures
import contextlib
import json
import random

import pytest

from harness.client import PATIENT, Client, Wire, expect
from harness.closed import Closed
from harness.exposition import families, value
from harness.wait import wait_until
from .helpers import protect

WORKERS = 2
BUILDS_PER_CHANGE = WORKERS + 1  # each worker may begin one before the thread for long reads does


def metric(api, name, **labels):
    text = expect(api.request('GET', '/metrics', check=False), 200).body.decode()
    return value(families(''.join(line for line in text.splitlines(True) if f'curlew_{name}' in line)), f'curlew_{name}', **labels)


def builds(api):
    return metric(api, 'object_builds_total')


def fill(api, top, count, data='value'):
    expect(api.put(top, parents=True), 201)
    ops = [{'op': 'create', 'path': f'{top}/{number}', 'data': data} for number in range(count)]
    for at in range(0, count, 1000):
        expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops[at:at + 1000]}).encode(), check=False), 200)


def read(api, path, headers=None, **query):
    return api.get(path, headers={**PATIENT, **(headers or {})}, view='object', **query)


def open_session(api):
    return expect(api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000}'), 201).json


def wake_together(api, polls, change):
    """Sends a long poll for each (client, path and query), and makes the change when all wait. Returns the replies."""
    with contextlib.ExitStack() as stack:
        wires = [stack.enter_context(Wire(api.port, f'GET /v1/znodes{target}&wait=5m HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=60\r\n'
                                                    f'Authorization: {client.authorization}\r\n\r\n'.encode())) for client, target in polls]
        wait_until(lambda: metric(api, 'watchers', kind='long_poll') == len(polls))
        change()
        return [wire.response() for wire in wires]


@pytest.fixture
def closed(start):
    return Closed(start('--access', 'closed', '--http-workers', str(WORKERS), '--max-bodies-bytes', '4MiB',
                        '--max-connections-per-address', '1000', '--max-list-items', '5500'))


def test_600_polls_get_a_change_from_a_few_builds(closed):
    """Copies of the replies would not fit into the memory, nor the reads into the queue."""
    root, users = closed.root, [closed.user(name, {'/': 'read'}) for name in ('alice', 'bob')]
    for top in '/a', '/b':
        fill(root, top, 5000)
    protect(root, '/b/7', 'sasl:alice:r', 'sasl:bob:r')
    targets = [f'{top}?view=object{flag}' for top in ('/a', '/b') for flag in ('', '&persistent')]
    replies = wake_together(root, [(user, target) for user in users for target in targets] * 75, lambda: expect(
        root.multi(*({'op': 'set', 'path': f'{top}/0', 'data': 'new'} for top in ('/a', '/b'))), 200))
    assert {reply.status for reply in replies} == {200}
    [body] = {reply.body for reply in replies}
    assert json.loads(body) == {str(number): 'value' if number else 'new' for number in range(5000)}
    assert builds(root) <= len(targets) * BUILDS_PER_CHANGE


def test_readers_that_wait_together_get_only_what_each_may_see(closed):
    root = closed.root
    alice, bob = (closed.user(name, {'/': 'read'}) for name in ('alice', 'bob'))
    carol = closed.user('carol', {'/': 'read', '/a/998': 'none'})
    fill(root, '/a', 5000)
    protect(root, '/a/999', 'sasl:alice:r', 'sasl:carol:r')  # the last znode of the walk
    readers = [bob, carol, *[alice] * 100] * 3
    replies = wake_together(root, [(reader, '/a?view=object') for reader in readers], lambda: root.put('/a/0', 'new'))
    hidden = {alice: None, bob: '/a/999', carol: '/a/998'}
    assert [(reply.status, reply.json.get('path')) for reply in replies] == [(403 if hidden[each] else 200, hidden[each]) for each in readers]


def test_a_refusal_after_a_whole_walk_is_shared(closed):
    root = closed.root
    fill(root, '/a', 5499)
    replies = wake_together(root, [(root, '/a?view=object')] * 300, lambda: root.put('/a/more'))
    assert {(reply.status, reply.slug, reply.json['path']) for reply in replies} == {(422, 'too-many-nodes', '/a')}
    assert builds(root) <= BUILDS_PER_CHANGE
    expect(root.delete('/a/more'), 204)
    expect(read(root, '/a'), 200)


def test_writers_read_their_own_writes_from_shared_builds(start):
    port = start().port
    fill(Client(port), '/a', 5000)

    def write_and_read(name):
        api = Client(port, check=False)
        for number in range(15):
            zxid = expect(api.put(f'/a/{name}', str(number)), 200).zxid
            reply = expect(read(api, '/a', **({'consistency': 'local', 'min_zxid': zxid} if name % 2 else {})), 200)
            assert reply.json[str(name)] == str(number) and reply.zxid >= zxid

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(write_and_read, range(8)))


def test_a_kept_object_outlasts_changes_that_it_does_not_show(start):
    api = Client(start().port)
    fill(api, '/a', 100)
    session = {'Curlew-Session': open_session(api)['credential']}
    first, before = read(api, '/a', persistent=True), builds(api)
    expect(api.put('/ab'), 201)
    protect(api, '/ab', 'world:anyone:r')
    expect(api.post('/a/client', headers=session, ephemeral=True), 201)
    expect(read(api, '/a', {'If-None-Match': first.etag}, persistent=True), 304)
    head = expect(api.head('/a', view='object', persistent=True), 200)
    assert (head.etag, int(head.headers['content-length'])) == (first.etag, len(first.body)) and head.zxid > first.zxid
    assert builds(api) == before

    fill(api, '/beside', 300)  # to check these would cost more than a build
    assert read(api, '/a', persistent=True).body == first.body and builds(api) > before


@pytest.mark.deep
def test_kept_objects_take_a_quarter_of_the_memory_and_end(start):
    api = Client(start('--max-bodies-bytes', '4MiB').port)
    for top in 'abcde':
        fill(api, f'/{top}', 3, 'x' * 100000)
    for top in 'abcde':
        expect(read(api, f'/{top}'), 200)
    assert 300000 < metric(api, 'bodies_bytes') <= 1 << 20
    assert len(expect(read(api, '/'), 200).body) > 1 << 20  # too large to be kept
    wait_until(lambda: metric(api, 'bodies_bytes') == 0, 30)


def test_a_new_ephemeral_znode_with_a_list_ends_the_sharing(closed):
    root, alice = closed.root, closed.user('alice', {'/a': 'read'})
    fill(root, '/a', 100)
    expect(read(root, '/a', persistent=True), 200)
    create = {'op': 'create', 'path': '/a/client', 'ephemeral': True, 'acl': ['sasl:bob:r']}
    expect(root.request('POST', '/v1/multi', json.dumps({'ops': [create]}).encode(), {'Curlew-Session': open_session(root)['credential']}), 200)
    expect(read(root, '/a', persistent=True), 200)
    expect(read(alice, '/a', persistent=True), 403)


def test_an_ended_token_gets_no_kept_object(closed):
    fill(closed.root, '/a', 100)
    alice = closed.user('alice', {'/a': 'read'})
    expect(read(alice, '/a'), 200)
    expect(closed.root.request('DELETE', '/v1/users/alice'), 204)
    expect(read(alice, '/a'), 401)


class World:
    """Random changes around /a/b. Each user has a twin with the same rights, except for a grant that hides a znode
    which never exists. The node builds each object anew for such a user."""
    PATHS = ['/', '/a', '/a/b', '/a/b/x', '/a/b/x/y', '/a/b/z', '/a/bb', '/c']
    USERS = ['alice', 'bob']

    def __init__(self, closed, dice):
        self.closed, self.root, self.dice = closed, closed.root, dice
        self.pairs = [self.set_grants(name, {'/': 'read'}) for name in self.USERS]
        self.session = open_session(self.root)
        fill(self.root, '/a/b', 100)

    def set_grants(self, name, grants):
        return self.closed.user(name, grants), self.closed.user(f'{name}-twin', {**grants, '/a/b/never': 'none'})

    def some_list(self):
        names = self.dice.choice([None, None, ['alice'], ['bob'], self.USERS])
        return [f'sasl:{name}{twin}:r' for name in names for twin in ('', '-twin')] if names else ['world:anyone:cdrwa']

    def change(self):
        root, dice = self.root, self.dice
        path, below, data = dice.choice(self.PATHS), dice.choice(self.PATHS[3:]), dice.choice(['', 'one', 'two', 'three'])
        session = {'Curlew-Session': self.session['credential']}
        dice.choice([
            lambda: root.put(path, data if dice.random() < 0.9 else b'\xff', parents=True),
            lambda: root.put(below, data, parents=True),
            lambda: root.delete(below, recursive=True),
            lambda: root.post(below, container=True),
            lambda: root.post(below, data, headers=session, ephemeral=True),
            lambda: root.request('POST', '/v1/multi', json.dumps({'ops': [
                {'op': 'create', 'path': below, 'ephemeral': True, 'acl': self.some_list()}]}).encode(), session),
            lambda: root.request('POST', f'/v1/groups{below}?ttl=1h', data.encode()),
            lambda: protect(root, path, *self.some_list()),
            lambda: protect(root, path, 'world:anyone:cdrwa'),
            lambda: self.set_grants(dice.choice(self.USERS), {'/': 'read', path: dice.choice(['none', 'read', 'read', 'admin'])}),
            lambda: expect(root.request('DELETE', '/v1/old-changes'), 200),
        ])()


@pytest.mark.parametrize('seed', [137, *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(3))])
def test_each_reply_equals_a_fresh_build(closed, seed):
    world, shared = World(closed, random.Random(seed)), 0
    for client in (client for pair in world.pairs for client in pair):
        client.check = False

    def outcome(reply):
        return reply.status, reply.headers.get('etag'), reply.body if reply.status == 200 else (reply.slug, reply.json.get('path'))

    for step in range(200):
        for _ in range(world.dice.randrange(1, 4)):
            world.change()
        questions = [(pair, top, query) for pair in world.pairs for top in ('/a', '/a/b') for query in ({}, {'persistent': True})]
        world.dice.shuffle(questions)
        before = builds(world.root)
        replies = [outcome(read(user, top, **query)) for (user, _), top, query in questions]
        shared += sum(status in (200, 422) for status, *_ in replies) > builds(world.root) - before
        assert replies == [outcome(read(twin, top, **query)) for (_, twin), top, query in questions], step
    assert shared > 20
