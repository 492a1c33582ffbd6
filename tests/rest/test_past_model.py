# SPDX-License-Identifier: Apache-2.0
"""Several users write, delete, change access lists, hold leases and undo at random, while the histories overflow. The
node must agree with past_model.py: no reply shows what is hidden, each stream's copy is right, and each undo is exact or
refused."""
import collections
import itertools
import json
import os
import random

import pytest

from harness.client import PATIENT, expect
from harness.closed import Closed
from harness.streams import Stream
from .past_model import TOP, UNGRANTED, Model, Znode, chain, is_within, parent_of, values_for, words_in

USERS = ('alice', 'bob', 'carol')
PATHS = [TOP + ''.join(f'/{name}' for name in names) for depth in (1, 2, 3) for names in itertools.product('abc', repeat=depth)]
LINES = {'Accept': 'application/x-ndjson'}
NOISE_BYTES = 60_000  # small enough for the history of watches


def entries(users):
    return ['world:anyone:cdrwa'] if users is None else [f'sasl:{user}:cdrwa' for user in sorted(users)]


def admitted(znode):
    return frozenset(USERS) if znode.users is None else znode.users


def znode_of(line):
    users = frozenset(entry.split(':')[1] for entry in line['acl']) if 'acl' in line else None
    return Znode(line['data'], users, 'ttl_ms' in line)


class Follower:
    """Keeps a user's copy of the subtree from a stream, which it can close and resume."""

    def __init__(self, world, user):
        self.world, self.user = world, user
        self.copy, self.denied, self.stream, self.last_id = {}, [], None, None

    def close(self):
        if self.stream:
            self.stream.close()
        self.stream = None

    def catch_up(self, mark):
        """Reads until the copy has the value `mark` in /mark. Compares it with the model at each event with an id.
        A copy may differ in a denied subtree only if a reset follows."""
        world, resumed, needs_reset = self.world, self.stream is None, False
        if resumed:
            self.stream = Stream(world.server.port, TOP, '/mark', recursive=True, data=True, **({'since': self.last_id} if self.last_id else {'initial': True}),
                                 headers={'Authorization': world.clients[self.user].authorization})
        while True:
            event = self.stream.next()
            self.take(event)
            needs_reset &= event.kind != 'reset'
            if event.path and is_within(event.path, TOP):
                if resumed:
                    world.check_words(self.user, json.dumps(event.data))
                states = [world.model.at(event.zxid - (event.kind == 'deleted'))]
                assert any(event.path in values_for(self.user, state) for state in states), (self.user, event)
            if event.id:
                self.last_id = event.id
                own = {path: value for path, value in self.copy.items() if path != '/mark'}
                for path, _ in own.items() ^ values_for(self.user, world.model.at(event.zxid)).items():
                    assert any(is_within(path, top) for top in self.denied), (self.user, path, event)
                    needs_reset = True
                if self.copy.get('/mark') == mark:
                    assert not needs_reset, (self.user, event)
                    return own

    def take(self, event):
        if event.kind == 'reset':
            self.world.seen[f'reset for {event.data["reason"]}'] += 1
            self.copy.clear()
        elif event.kind == 'deleted':
            del self.copy[event.path]
        elif event.kind == 'bookmark':
            self.denied = event.data.get('denied', [])
        else:
            self.copy[event.path] = event.data['data']


class World:
    def __init__(self, server, seed):
        self.server, self.random = server, random.Random(seed)
        self.numbers, self.seen = itertools.count(), collections.Counter()
        closed = Closed(server)
        self.clients = {user: closed.user(user, {'/': 'write', **({UNGRANTED[1]: 'none'} if user == UNGRANTED[0] else {})}) for user in USERS}
        self.root = closed.root
        self.model = Model(expect(self.root.multi(*({'op': 'create', 'path': path, 'data': ''} for path in (TOP, '/mark', '/noise'))), 200).zxid)
        self.eager, self.lazy = ([Follower(self, user) for user in USERS] for _ in range(2))

    def close(self):
        for follower in self.eager + self.lazy:
            follower.close()

    def read(self, client):
        reply = expect(client.request('GET', f'/v1/znodes{TOP}?view=tree&detail=data', headers=LINES, check=False), 200)
        return {line['path']: znode_of(line) for line in map(json.loads, reply.body.splitlines()) if 'denied' not in line}

    def check_words(self, user, text, top=TOP):
        assert words_in(text) <= self.model.visible_words(user, top), (user, top, text)

    def ask(self, user, method, url, top=TOP):
        reply = self.clients[user].request(method, url, headers=PATIENT)
        assert reply.status < 500, reply
        self.check_words(user, reply.body.decode(), top)
        return reply

    # ---- Changes ----

    def value(self):
        return f'value{next(self.numbers)}'

    def users(self, user):
        return self.random.choice([None, None, frozenset([user]), frozenset([user, self.random.choice(USERS)])])

    def existing(self, lease=None):
        paths = [path for path, znode in self.model.now.items() if path != TOP and lease in (None, znode.lease)]
        return self.random.choice(paths) if paths else None

    def commit(self, reply, changes):
        """Applies the changes to the model, unless a grant or an access list has refused them. None deletes."""
        assert reply.status < 300 or reply.status == 403, reply
        if reply.status < 300:
            self.model.store(reply.zxid, {path: znode for path, znode in {**self.model.now, **changes}.items() if znode})

    def create(self, user, lease=False):
        now = self.model.now
        free = [path for path in PATHS if path not in now and parent_of(path) in now and not now[parent_of(path)].lease]
        if free:
            path, znode = self.random.choice(free), Znode(self.value(), self.users(user), lease)
            op = {'op': 'create', 'path': path, 'data': znode.value, 'acl': entries(znode.users), **({'ttl_ms': 3_600_000} if lease else {})}
            self.commit(self.clients[user].multi(op), {path: znode})

    def take_lease(self, user):
        self.create(user, lease=True)

    def write(self, user):
        if path := self.existing():
            znode = self.model.now[path]._replace(value=self.value())
            self.commit(self.clients[user].put(path, znode.value), {path: znode})

    def delete(self, user):
        if path := self.existing():
            self.commit(self.clients[user].delete(path, recursive=True), {each: None for each in self.model.now if is_within(each, path)})

    def set_list(self, user):
        if path := self.existing():
            znode = self.model.now[path]._replace(users=self.users(user))
            self.commit(self.clients[user].multi({'op': 'set_acl', 'path': path, 'acl': entries(znode.users)}), {path: znode})

    def overflow(self):
        """Pushes all older changes out of the histories, except out of a recorded one."""
        for _ in range((32 << 20) // (12 * NOISE_BYTES) + 1):
            expect(self.root.multi(*[{'op': 'set', 'path': '/noise', 'data': 'x' * NOISE_BYTES}] * 12), 200)

    def restart(self):
        expect(self.root.request('GET', '/v1/snapshot', check=False), 200)
        self.close()
        self.server.stop()
        closed = Closed(self.server.start())
        self.root, self.clients = closed.root, {user: closed.asker(client.token) for user, client in self.clients.items()}

    # ---- Undo ----

    def undo(self, user):
        user = self.random.choice([user, 'root'])
        moment = self.random.choice(['last', f'at={self.random.choice(sorted(self.model.states)[-self.random.choice([3, 8, 40]):])}'])
        top, before = self.random.choice([TOP, TOP, *PATHS[:3]]), self.model.now
        client, url = self.clients.get(user, self.root), f'/v1/history{top}'
        dry = client.request('POST', f'{url}?{moment}&dry') if user == 'root' else self.ask(user, 'POST', f'{url}?{moment}&dry', top)
        self.seen[f'undo {dry.status}'] += 1
        if dry.status != 200:
            assert client.request('POST', f'{url}?{moment}{"" if moment == "last" else "&limit=1"}').status == dry.status
            assert self.read(self.root) == before
            return
        if dry.json['at'] < min(self.model.states):  # this would delete TOP
            return
        was = self.model.at(dry.json['at'])
        lasts = {path: self.model.last_with(path, znode.value) for path, znode in was.items()}
        self.random.choice([self.undo_whole, self.undo_in_parts, self.undo_by_operations])(client, f'{url}?at={dry.json["at"]}&seen={dry.json["zxid"]}')
        self.check_undo(top, dry.json, was, lasts, before)

    def write_part(self, reply):
        expect(reply, 200)
        self.model.store(reply.zxid, self.read(self.root))
        return reply.json

    def undo_whole(self, client, url):
        self.write_part(client.request('POST', url))

    def undo_in_parts(self, client, url):
        while any(map(self.write_part(client.request('POST', f'{url}&limit=1')).get, ('created', 'changed', 'deleted'))):
            pass

    def undo_by_operations(self, client, url):
        parts = [expect(client.request('POST', f'{url}&dry&ops&limit=2'), 200).json]
        while 'next' in parts[-1]:
            parts.append(expect(client.request('POST', f'{url}&dry&ops&limit=2&cursor={parts[-1]["next"]}'), 200).json)
        for part in parts:
            if part['ops']:
                self.write_part(client.multi(*part['ops']))

    def check_undo(self, top, plan, was, lasts, before):
        now, first = self.model.now, self.model.at(plan['at'] + 1)
        changed = {path for path in now.keys() | before.keys() if now.get(path) != before.get(path)}
        assert changed == set(plan['paths']) and all(is_within(path, top) for path in changed)
        leases = {path for path, znode in now.items() if znode.lease}
        for path in (path for path in was.keys() | before.keys() if is_within(path, top)):
            old, new = was.get(path), now.get(path)
            if path in before and before[path].lease and path != top and not (old and not old.lease):
                # A living lease stays, unless the undone transaction has made it what it is. A later list is no renewal.
                assert path not in changed or (path in first and before[path]._replace(users=first[path].users) == first[path] != old)
            elif old and not old.lease and path not in leases:
                assert new and new.value == old.value
            elif not old and new:
                assert any(path in chain(lease) for lease in leases)
            if path in changed and new:
                # The value's last list counts only if it admits nobody whom the old list kept out.
                limit = lasts[path] if admitted(lasts[path]) <= admitted(old) else old
                assert new.value == old.value and admitted(new) <= admitted(limit)
        self.seen['undone znodes'] += len(changed)
        self.seen['spared leases'] += plan.get('spared', 0)
        self.seen['restored lists'] += len(plan.get('lists', []))

    # ---- Reads ----

    def check_reads(self, user):
        top, zxid = self.random.choice([TOP, TOP, *self.model.now]), self.random.choice(list(self.model.states))
        newest = self.root.get('/').zxid
        for url in (f'/v1/znodes{top}?view=tree&detail=data', f'/v1/znodes{top}?view=tree&contains=value', f'/v1/znodes{top}?view=children&detail=data',
                    f'/v1/znodes{top}?at={zxid}', f'/v1/history{top}?limit=1000', f'/v1/history{top}?at={zxid}', f'/v1/history{top}?summary&limit=1000'):
            self.ask(user, 'GET', url, top)
        for query in (f'at={zxid}&dry&inexact', f'at={zxid}&seen={newest}&dry&ops&leases', 'last&dry&inexact'):
            self.ask(user, 'POST', f'/v1/history{top}?{query}', top)
        with Stream(self.server.port, top, recursive=True, data=True, since='1h', headers={'Authorization': self.clients[user].authorization}) as stream:
            if stream.status == 200:
                self.check_words(user, repr(stream.until_bookmark() + stream.until_bookmark()), top)

    def check_copies(self, followers):
        mark = str(next(self.numbers))
        expect(self.root.put('/mark', mark), 200)
        assert self.read(self.root) == self.model.now
        for follower in followers:
            assert follower.catch_up(mark) == {path: znode.value for path, znode in self.read(self.clients[follower.user]).items()}

    def step(self):
        user = self.random.choice(USERS)
        self.random.choices([self.create, self.take_lease, self.write, self.delete, self.set_list, self.undo], [5, 2, 4, 2, 3, 4])[0](user)
        if self.random.random() < 0.3:
            self.check_copies(self.eager)
        if self.random.random() < 0.2:
            self.check_reads(self.random.choice(USERS))
        if self.random.random() < 0.2:
            follower = self.random.choice(self.lazy)
            self.check_copies([follower])
            follower.close()


def play(server, seed, steps):
    print(f'seed {seed}')
    world = World(server, seed)
    try:
        for step in range(1, steps + 1):
            world.step()
            if step % 120 == 0:
                world.overflow()
            if step == 150:
                expect(world.root.request('PUT', f'/v1/history{PATHS[0]}'), 201)
            if step % 100 == 0:
                world.restart()
    finally:
        world.close()
    print(world.seen)
    return world.seen


@pytest.mark.deep
def test_users_and_the_model_agree(start):
    seen = play(start('--access', 'closed'), 20, 230)
    assert all(seen[what] for what in ('undo 200', 'undo 403', 'undo 410', 'undone znodes', 'spared leases', 'reset for access', 'reset for history'))


@pytest.mark.long
def test_users_and_the_model_agree_with_other_seeds(start):
    seed = int(os.environ.get('CURLEW_SEED', 1))
    for offset in range(4):
        play(start('--access', 'closed'), 100 * seed + offset, 500)
