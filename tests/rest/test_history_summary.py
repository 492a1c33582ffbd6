# SPDX-License-Identifier: Apache-2.0
"""GET /v1/history/PATH?summary: the changes of a period that matter to a person, from all histories."""
import collections
import itertools
import json
import random
import time

import pytest

from harness.client import PATIENT, Client, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from harness.sessions import Session
from harness.wait import wait_until


@pytest.fixture(params=[18, 20])
def state_format(request):
    """Only the history of watches has the changes from format 18."""
    return request.param


@pytest.fixture
def launch(start, state_format):
    def run(*options):
        return Client(start('--container-retention', '50ms', *options, state_format=state_format).port, timeout_s=60)
    return run


@pytest.fixture
def api(launch):
    return launch()


@pytest.fixture
def closed(start, state_format):
    return Closed(start('--access', 'closed', state_format=state_format))


def summary(api, path='', **query):
    url = f'/v1/history{path}?summary' + ''.join(f'&{k}={v}' for k, v in query.items())
    return expect(api.request('GET', url, headers=PATIENT), 200).json


def value(change, name):
    return change[name]['data'] if name in change else ...


def brief(reply):
    """Returns (event, path, before, after) for each change. An omitted value is `...`."""
    return [(change['event'], change['path'], value(change, 'before'), value(change, 'after')) for change in reply['changes']]


def size(change):
    return sum(change['batch'][name] for name in ('created', 'changed', 'deleted')) if 'batch' in change else 1


def total(reply):
    return reply['left_out'] + sum(size(change) + change.get('earlier', 0) + change.get('others', 0) for change in reply['changes'])


def write(api, path, *values):
    for data in values:
        assert api.put(path, data, parents=True).status in (200, 201)


def next_millisecond():
    now = time.time_ns() // 10**6
    wait_until(lambda: time.time_ns() // 10**6 > now + 1)


def push_out_the_history_of_watches(api):
    """Fills the watch history with changes of an ephemeral znode, whose values no other history stores."""
    session = Session(api, 60000)
    expect(session.ephemeral('/filler'), 201)
    for _ in range(36):
        expect(api.multi(*[{'op': 'set', 'path': '/filler', 'data': 'x' * 65000}] * 15), 200)
    session.close()


def test_a_change_of_configuration_stands_out_from_the_noise(api):
    write(api, '/config/limits', 'backoff_ms 200', 'backoff_ms 250', 'backoff_ms 250')
    for number in range(30):
        token = expect(api.request('POST', '/v1/locks/jobs/night/report?ttl=1h', b'me'), 200).body.decode().strip()
        expect(api.request('DELETE', f'/v1/locks/jobs/night/report?token={token}'), 204)
        write(api, '/beat', str(number))
        expect(api.delete(expect(api.post('/queue/', 'job', sequential=True, parents=True), 201).json['path']), 204)
    expect(api.multi({'op': 'create', 'path': '/devices'}, *[{'op': 'create', 'path': f'/devices/{n}'} for n in range(500)]), 200)
    expect(Session(api, 60000).ephemeral('/config/online'), 201)
    expect(api.multi({'op': 'create', 'path': '/config/lease', 'data': 'mine', 'ttl_ms': 3600000}), 200)
    wait_until(lambda: api.stat('/jobs/night/report') is None)
    with LockEntry(api.port, '/v1/groups/services/web') as member:
        member.token()
        reply = summary(api, since='24h')
    assert collections.Counter(change['path'].split('/')[1] for change in reply['changes']) == {
        'devices': 1, 'queue': 22, 'beat': 3, 'config': 3}
    assert brief(reply)[-3:] == [('changed', '/config/limits', 'backoff_ms 200', 'backoff_ms 250'),
                                 ('created', '/config/limits', ..., 'backoff_ms 200'), ('created', '/config', ..., '')]
    assert [(change['path'], change.get('earlier'), change.get('others')) for change in reply['changes']
            if 'earlier' in change or 'others' in change] == [
        ('/beat', 27, None), ('/queue/0000000020', None, 39)]
    assert reply['complete'] and reply['left_out'] == 0


def test_a_znode_with_a_value_is_listed_even_if_it_is_created_with_a_container(api):
    expect(api.multi({'op': 'create', 'path': '/app', 'data': 'v'}, {'op': 'create', 'path': '/app/box', 'container': True}), 200)
    assert brief(summary(api)) == [('created', '/app', ..., 'v')]


def test_values_are_binary_null_or_too_long(api):
    write(api, '/a', b'\xff', 'x' * 20000, 'y' * 20001, 'y' * 20001, 'z' * 70000, 'small')
    expect(api.multi({'op': 'set', 'path': '/a', 'data': None}, {'op': 'set', 'path': '/a', 'data': ''}, {'op': 'delete', 'path': '/a'}), 200)
    reply = summary(api, '/a')
    assert [change[2:] for change in brief(reply)] == [
        ('', ...), (None, ''), ('small', None), (..., 'small'), (..., ...), ('x' * 20000, ...), ('/w==', 'x' * 20000), (..., '/w==')]
    assert reply['changes'][-1]['after']['encoding'] == 'base64'
    assert [change['version'] for change in reply['changes']] == [7, 7, 6, 5, 4, 2, 1, 0]


def test_the_period_ends_at_time_and_has_values_from_outside_it(api):
    times = []
    for data in 'abcd':
        next_millisecond()
        write(api, '/a', data)
        times.append(api.stat('/a')['mtime'])
    reply = summary(api, '/a', time=times[2], since=f'{times[2] - times[1]}ms')
    assert brief(reply) == [('changed', '/a', 'b', 'c'), ('changed', '/a', 'a', 'b')]
    assert (reply['complete'], reply['from_time']) == (True, times[1])
    assert brief(summary(api, '/a', time=times[0])) == [('created', '/a', ..., 'a')]
    assert summary(api, '/a', time=5, since='24h') == {'path': '/a', 'complete': True, 'from_time': 0, 'changes': [], 'left_out': 0}


def test_from_time_says_how_far_the_histories_of_a_path_go_back(api, state_format):
    expect(api.request('PUT', '/v1/history/config'), 201)
    write(api, '/config/a', 'old')
    write(api, '/plain', 'old')
    lost = api.stat('/plain')['mtime']
    next_millisecond()
    push_out_the_history_of_watches(api)
    write(api, '/plain', 'new')
    reply = summary(api, since='1h')
    assert brief(reply)[0] == ('changed', '/plain', 'old' if state_format == 20 else ..., 'new')
    assert ('created', '/config/a', ..., 'old') in brief(reply)
    assert not reply['complete'] and (reply['from_time'] <= lost + 1) == (state_format == 20)
    assert summary(api, '/config/a')['from_time'] <= lost + 1


def test_erased_values_are_left_out(start):
    server = start(state_format=18)
    api = Client(server.port)
    write(api, '/a', 'secret 1', 'secret 2')
    server.switch_format()
    write(api, '/a', 'secret 3', 'public')
    expect(api.request('DELETE', '/v1/old-values/a'), 200)
    assert [change[2:] for change in brief(summary(api))] == [(..., 'public'), (..., ...), (..., ...)]
    expect(api.request('DELETE', '/v1/old-changes'), 200)
    reply = summary(api, since='1h')
    assert reply['changes'] == [] and not reply['complete']


def test_a_container_from_before_the_switch_is_known_by_its_later_changes(start):
    server = start(state_format=18)
    api = Client(server.port)
    expect(api.multi({'op': 'create', 'path': '/box', 'data': 'v', 'container': True}), 200)
    server.switch_format()
    expect(api.delete('/box'), 204)
    assert summary(api)['changes'] == []


def test_the_reply_stays_within_the_byte_limit(launch):
    api = launch('--max-page-bytes', '4096')
    for parent in range(8):
        for n in range(12):
            write(api, f'/{parent}/{n}', 'x' * 1500)
    response = expect(api.request('GET', '/v1/history?summary'), 200)
    reply = response.json
    assert len(response.body) <= 4096 and reply['left_out'] > 0 and total(reply) == 8 * 13
    assert ['after' in change for change in reply['changes'][:4]] == [True, True, False, False]


def test_the_summary_stops_at_its_work_limit_for_deep_paths(api):
    write(api, '/old', 'v')
    before = api.stat('/old')['mtime']
    wait_until(lambda: time.time() * 1000 > before + 2)
    write(api, '/d' * 3000, 'v')
    created = api.stat('/d')['mtime']
    write(api, '/new', *'abcdefgh')
    reply = summary(api, since='1h')
    assert {change['path'] for change in reply['changes']} == {'/new'}
    assert not reply['complete'] and reply['from_time'] > created
    assert summary(api, '/old', since='1h')['complete']
    while 'next_at' in reply:
        reply = summary(api, since='1h', at=reply['next_at'])
    assert brief(reply) == [('created', '/old', ..., 'v')]
    earlier = summary(api, since='1h', time=before)
    assert earlier['complete'] and brief(earlier) == [('created', '/old', ..., 'v')]


@pytest.mark.parametrize('query, word', [
    ('summary&cursor=MQ', 'cursor'), ('summary&since=5', 'duration'), ('summary&since=0', 'duration'),
    ('time=5', 'summary'), ('summary=false&time=5', 'summary'), ('summary&limit=10001', 'limit')])
def test_parameters_that_do_not_fit_are_refused(daemon, query, word):
    assert word in expect(Client(daemon.port).request('GET', f'/v1/history/a?{query}'), 400, 'bad-query').json['detail']


# ---- Access ----

def set_acl(api, path, *entries):
    expect(api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': entries}).encode()), 200)


def test_hidden_znodes_are_neither_listed_nor_counted(closed):
    ann = closed.user('ann', {'/app': 'write', '/app/none': 'none', '/app/none/deep': 'read'})
    for path in '/app/none/deep', '/app/listed', '/other':
        write(closed.root, path, *'12345')
    set_acl(closed.root, '/app/listed', 'sasl:bob:cdrwa')
    write(ann, '/app/open', 'v')
    reply = summary(ann, '/app')
    assert brief(reply) == [('created', '/app/open', ..., 'v'), ('created', '/app', ..., '')] and total(reply) == 2
    assert [change['user'] for change in reply['changes']] == ['ann', 'root']
    assert summary(ann, '/app', limit=1)['left_out'] == 1
    expect(ann.request('GET', '/v1/history?summary'), 403)


def test_values_of_a_time_with_a_strict_access_list_stay_hidden(closed, state_format):
    ann = closed.user('ann', {'/a': 'read'})
    write(closed.root, '/a', 'first')
    set_acl(closed.root, '/a', 'sasl:bob:cdrwa')
    write(closed.root, '/a', 'secret', 'replaced')
    set_acl(closed.root, '/a', 'world:anyone:cdrwa')
    write(closed.root, '/a', 'last')
    assert brief(summary(ann, '/a')) == [('changed', '/a', {18: ..., 20: 'replaced'}[state_format], 'last')]


def test_the_summary_begins_with_the_grants(closed):
    write(closed.root, '/a', 'secret', 'see the vault')
    hidden = closed.root.stat('/a')['mtime']
    ann = closed.user('ann', {'/a': 'read'})
    next_millisecond()
    write(closed.root, '/a', 'public')
    reply = summary(ann, '/a', since='1h')
    assert brief(reply) == [('changed', '/a', 'see the vault', 'public')] and total(reply) == 1
    assert not reply['complete'] and hidden < reply['from_time'] < reply['changes'][0]['time']


# ---- A model ----

def within(path, top):
    return path == top or path.startswith(top.rstrip('/') + '/')


class Model:
    """Makes random changes, and tracks which of them the histories still contain."""
    PARENTS = ['/a', '/a/r', '/b']

    def __init__(self, server, seed):
        self.server, self.api, self.random = server, Client(server.port, check=False, timeout_s=60), random.Random(seed)
        self.znodes, self.changes = {}, []
        self.kept = []  # the subtrees whose old values are kept
        self.send([self.operation(path) for path in self.PARENTS])

    def operation(self, path):
        old, data = self.znodes.get(path), self.random.choice('xyz')
        change = {'path': path, 'kept': {top for top in self.kept if within(path, top)}, 'watched': True, 'previous': old}
        if old is None:
            change.update(event='created', version=0, after=data)
        elif path not in self.PARENTS and self.random.random() < 0.2:
            change.update(event='deleted', version=old['version'])
        else:
            change.update(event='changed', version=old['version'] + 1, after=data)
        self.znodes[path] = change if 'after' in change else None
        return change

    def send(self, changes):
        names = {'created': 'create', 'changed': 'set', 'deleted': 'delete'}
        zxid = expect(self.api.multi(*[{'op': names[change['event']], 'path': change['path'],
                                        **({'data': change['after']} if 'after' in change else {})} for change in changes]), 200).zxid
        self.changes += changes
        for change in changes:
            change['zxid'] = zxid

    def run(self, count):
        for _ in range(count):
            parent = self.random.choice(self.PARENTS)
            names = self.random.choices(['', '/0', *[f'/{n}' for n in range(14)]], [5, 5] + [1] * 14, k=self.random.choice([1, 1, 4]))
            self.send([self.operation(parent + name) for name in names])

    def switch(self):
        self.server.switch_format()
        self.kept.append('/')

    def record(self):
        expect(self.api.request('PUT', '/v1/history/a/r'), 201)
        self.kept.append('/a/r')

    def forget_watches(self):
        push_out_the_history_of_watches(self.api)
        for change in self.changes:
            change['watched'] = False

    def forget_default(self):
        """Fills only the default history: the watch history does not store values of this size."""
        expect(self.api.multi({'op': 'create', 'path': '/large', 'ttl_ms': 3600000}), 200)
        write(self.api, '/large', *['x' * 10**6] * 36)
        for change in self.changes:
            change['kept'].discard('/')

    def known(self, top):
        for change in reversed(self.changes):
            item = {name: change[name] for name in ('zxid', 'event', 'path', 'version', 'after') if name in change}
            if change['previous'] and (change['kept'] or change['previous']['watched']):
                item['before'] = change['previous']['after']
            if within(change['path'], top) and (change['kept'] or change['watched']) and item.get('before', 0) != item.get('after'):
                yield item

    def summary(self, top, limit):
        listed, left_out, is_cut = [], 0, False

        def counter(item):
            """Returns the name of the count that the item would go into, the items that can carry it, and whether they are enough."""
            own = [other for other in listed if other['path'] == item['path']]
            if own:
                return 'earlier', own, len(own) >= (20 if item['path'] == top else 3)
            siblings = [other for other in listed if other['path'].rpartition('/')[0] == item['path'].rpartition('/')[0]]
            return 'others', siblings, len({other['path'] for other in siblings}) >= 10

        for _, items in itertools.groupby(self.known(top), lambda item: item['zxid']):
            items = list(items)
            if not all(counter(item)[2] for item in items):
                is_cut |= bool(listed) and len(listed) + len(items) > limit
                if not is_cut:
                    listed += items
                    continue
            for name, carriers, enough in map(counter, items):
                if enough or name == 'earlier':
                    carrier = next((other for other in carriers if name in other), carriers[-1])
                    carrier[name] = carrier.get(name, 0) + 1
                else:
                    left_out += 1
        return listed, left_out

    def compare(self):
        for top in '/', '/a', '/a/r', '/a/r/0', '/b':
            for limit in 7, 100:
                reply = summary(self.api, top.rstrip('/'), limit=limit)
                items = [{name: member['data'] if name in ('before', 'after') else member for name, member in change.items()
                          if name != 'time'} for change in reply['changes']]
                assert (items, reply['left_out']) == self.summary(top, limit), (top, limit)


@pytest.mark.deep
@pytest.mark.parametrize('seed, steps', enumerate(['record forget_watches switch', 'record switch forget_watches',
                                                   'switch record forget_default forget_watches']))
def test_random_changes_give_the_summary_of_a_model(start, seed, steps):
    model = Model(start(state_format=18), seed)
    model.run(40)
    for step in steps.split():
        getattr(model, step)()
        model.run(10)
        model.compare()
        model.run(50)
        model.compare()
