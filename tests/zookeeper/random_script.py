# SPDX-License-Identifier: Apache-2.0
"""Generates random scripts. They use few paths, so that requests interact, and occasionally contain invalid
requests.

ZooKeeper 3.8 keeps one kind of watch per path and client, so in its scripts each path has a fixed kind. 3.9 and
Curlew keep several, and scripts for 3.9 mix them. In a transaction, the type of a create always matches its mode."""
import base64
import hashlib
import random

from .script import Step

PATHS = ['/', '/a', '/b', '/a/a', '/a/b', '/b/a', '/a/a/a']
ODD_PATHS = [
    '', None, 'a', '//', '/a/', '/a//b', '/.', '/..', '/a/.', '/a/..', '/...', '/a/.b', '/ ', '/a b', '/a\0', '/a\n', '/\x7f', '/\x85', '/\xa0',
    '/\u00e9', '/e\u0301', '/\ud7ff', '/\ue000', '/\uf8ff', '/\uf900', '/\uffef', '/\ufff0', '/\uffff', '/\U0001f600', '/\udcff', '/a/\udcc3',
    '/' + 'x' * 400, '/none/a\x1e', '/none/']
DATA = [None, '', 'x', 'y', 'value', '\udcff\0', 2000]
VERSIONS = [-1, -1, -1, -1, 0, 0, 1, 2, -2, 2**31 - 1]
CREATES = [('create', 6), ('create2', 3), ('createContainer', 1), ('createTTL', 1)]
MODES = {'createContainer': [4, 4, 4, 0], 'createTTL': [5, 6, 5, 6, 0]}
TTLS = [3600000, 2**40 - 1, 2**40, 0, -1]  # none expires while a script runs
HEX = ['', '00', 'ffffffff', '00000001', '000000022f61', '7fffffff2f61', '000000022f6100000000', '000000022f6101', '000000022f61010203']
ME = 'me:' + base64.b64encode(hashlib.sha1(b'me:secret').digest()).decode()
READ = [1, 'world', 'anyone']  # most lists let all clients read, because 3.8 leaks details of unreadable znodes
ACLS = ['open'] * 20 + [
    None, [], [READ], [READ, [31, 'auth', '']], [READ, [30, 'digest', ME]], [READ, [30, 'digest', 'other:x']], [READ, [12, 'ip', '127.0.0.1']],
    [READ, [18, 'ip', '127.0.0.0/8']], [[5, 'world', 'anyone'], [10, 'auth', None]], [READ, [24, 'digest', ME], [24, 'digest', ME], [4, 'digest', ME]],
    [READ, [31, 'ip', '10.0.0.0/8']], [[7, 'world', 'anyone']], [[15, 'world', 'anyone']]]
UNREADABLE_ACLS = [[[30, 'world', 'anyone']], [[31, 'digest', ME]], [[30, 'world', 'anyone'], [1, 'digest', ME]]]  # only for 3.9
ODD_ACLS = [[[31, 'world', 'me']], [[31, 'none', 'x']], [[31, 'digest', 'me']], [[31, 'ip', '300.1.1.1']], [[31, 'ip', '10.0.0.0/33']], [[31, 'auth', '']],
            [[0, 'world', 'anyone'], READ], [[-1, 'world', 'anyone']], [[64, 'world', 'anyone'], READ], [[31, '', '']], [[31, None, None]],
            [[31, 'super', 'x']]]

COMMON = [
    ('create', 30), ('delete', 12), ('setData', 12), ('exists', 9), ('getData', 9), ('getChildren', 5), ('getChildren2', 5), ('getACL', 3), ('setACL', 4),
    ('multi', 10), ('multiRead', 3), ('sync', 1), ('ping', 1), ('getEphemerals', 2), ('getAllChildrenNumber', 2), ('whoAmI', 1),
    ('addWatch', 4), ('checkWatches', 2), ('removeWatches', 2), ('setWatches', 2), ('setWatches2', 2), ('again', 2), ('take', 1), ('mark', 2),
    ('closeSession', 1),
    ('auth', 2), ('reconfig', 1), ('raw', 1)]
ALONE = ('again', 'take', 'mark', 'auth', 'closeSession', 'raw')
IN_MULTI = [('create', 10), ('delete', 5), ('setData', 5), ('check', 4)]


class Maker:
    def __init__(self, seed, version):
        self.random = random.Random(seed)
        self.is_new = version != '3.8'
        self.stay = {path: self.random.choice([0, 1]) for path in self.random.sample(PATHS, self.random.choice([0, 0, 1, 2, 4]))}
        self.odd = self.random.choice([0, 0, 0, 0.05, 0.3])

    def weighted(self, choices):
        return self.random.choices([name for name, _ in choices], [weight for _, weight in choices])[0]

    def one(self, values):
        return self.random.choice(values)

    def path(self):
        return self.one(ODD_PATHS if self.random.random() < self.odd else PATHS)

    def acl(self):
        return self.one(ODD_ACLS if self.random.random() < self.odd else ACLS + UNREADABLE_ACLS if self.is_new else ACLS)

    def watch(self, path):
        return (self.is_new or path not in self.stay) and self.random.random() < 0.6

    def some(self, kind):
        return [path for path in PATHS if (self.is_new or self.stay.get(path) == kind) and self.random.random() < 0.4]

    def create(self, fits=False):
        name = self.weighted(CREATES)
        path, mode = self.path(), self.one(MODES.get(name, [0, 0, 0, 0, 1, 1, 2, 3]))
        if fits:
            mode = mode or {'createContainer': 4, 'createTTL': 5}.get(name, 0)
        elif self.random.random() < self.odd / 2:
            mode = self.one([-1, 4, 5, 6, 7])
        if mode in (2, 3, 6) and path is not None:
            path += '-' if path in ('', '/') else self.one(['', '-', '/'])
        request = (name, path, self.one(DATA), self.acl(), mode)
        return (*request, self.ttl(mode)) if name == 'createTTL' else request

    def ttl(self, mode):
        """Never returns a negative TTL for a mode without a TTL, because that crashes ZooKeeper 3.8."""
        ttl = self.one(TTLS if self.random.random() < self.odd else TTLS[:1])
        return ttl if mode in (5, 6) else max(ttl, 0)

    def operations(self, name):
        if name == 'multiRead':
            return [(self.one(['getData', 'getChildren']), self.path(), False) for _ in range(self.random.randint(0, 4))]
        operations = [self.create(fits=True) if name == 'create' else self.request(name)
                      for name in (self.weighted(IN_MULTI) for _ in range(self.random.choice([0, 1, 2, 2, 3, 3, 4, 6])))]
        if self.random.random() < self.odd / 3:
            operations.append(self.request(self.one(['getData', 'setACL', 'exists'])))
        return operations

    def request(self, name):
        path = self.path()
        if name == 'create':
            return self.create()
        if name in ('delete', 'check'):
            return name, path, self.one(VERSIONS)
        if name == 'setData':
            return name, path, self.one(DATA), self.one(VERSIONS)
        if name == 'setACL':
            return name, path, self.acl(), self.one(VERSIONS)
        if name in ('exists', 'getData', 'getChildren', 'getChildren2'):
            return name, path, self.watch(path)
        if name == 'sync':
            return name, self.one(PATHS)  # Java does not echo invalid UTF-8 unchanged
        if name in ('getACL', 'getEphemerals', 'getAllChildrenNumber'):
            return name, path
        if name in ('multi', 'multiRead'):
            return name, self.operations(name)
        if name == 'addWatch':
            path = self.one(sorted(self.stay) or ['/c'])
            return name, path, 2 if self.random.random() < self.odd else self.one([0, 1]) if self.is_new else self.stay.get(path, 0)
        if name in ('checkWatches', 'removeWatches') and self.is_new:
            return name, path, self.one([1, 2, 3, 4, 5])
        if name in ('checkWatches', 'removeWatches'):
            return name, path, 3 if path in self.stay else self.one([1, 2, 3])
        if name in ('setWatches', 'setWatches2'):
            once = [self.some(None) for _ in range(3)]
            more = [self.some(0), self.some(1)] if name == 'setWatches2' else []
            return name, self.one(['start', 'mark', 'now']), *once, *more
        if name == 'auth':
            return name, 0, self.one(['digest', 'digest', 'digest', 'world', 'none']), 'me:secret'
        if name == 'take':
            return name, self.one('ab')
        if name == 'reconfig':
            return name, None, None, 'x', -1
        if name == 'raw':
            return name, self.one([1, 2, 3, 4, 5, 8, 14, 15, 18, 21, 22, 101, 103, 106]), self.one(HEX)
        return (name,)

    def step(self):
        who = self.one('aaab')
        requests = [self.request(self.weighted(COMMON))]
        while requests[0][0] not in ALONE and self.random.random() < 0.25:
            more = self.request(self.weighted(COMMON))
            if more[0] not in ALONE:
                requests.append(more)
        return Step(who, tuple(requests))


def make(seed, version, length=30):
    maker = Maker(seed, version)
    return [maker.step() for _ in range(length)]
