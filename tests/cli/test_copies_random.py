# SPDX-License-Identifier: Apache-2.0
"""Imports of random trees. An import must not delete znodes because its input is incomplete, or overwrite newer
changes of other clients.
CURLEW_SEED selects other trees."""
import contextlib
import itertools
import json
import os
import random
from urllib.parse import quote

import pytest

from harness.client import expect
from harness.command import Curlew
from harness.lock_entries import LockEntry
from harness.sessions import Session
from harness.trees import api_lines, plant, read
from .relay import Relay

NAMES = ['a', 'a-b', 'b', 'ü', '.git', '%41']  # "a-b" sorts before "a/x" as text, but after it in tree order
VALUES = [b'', b'one', b'two', b'\xff\x00']
FIRST = int(os.environ.get('CURLEW_SEED') or 1)
each_seed = pytest.mark.parametrize('chance', range(FIRST, FIRST + 3), indirect=True)


@pytest.fixture
def chance(request):
    return random.Random(request.param)


def random_tree(chance):
    tree = {'': b'top'}
    while len(tree) < 10:
        tree[f'{chance.choice(list(tree))}/{chance.choice(NAMES)}'] = chance.choice(VALUES)
    return tree


def order(path):
    return [name.encode() for name in path.split('/')]


def with_parents(paths):
    return {'/'.join(path.split('/')[:depth + 1]) for path in paths for depth in range(path.count('/') + 1)}


@contextlib.contextmanager
def inhabited(api, top, tree, chance):
    """Creates the tree, and adds an ephemeral znode, a lock entry and a group member. Yields the relative paths of
    these and their ancestors."""
    plant(api, top, tree)
    session, (one, two, three) = Session(api, 600000), chance.choices(sorted(tree), k=3)
    expect(session.ephemeral(f'{top}{one}/mine'), 201)
    expect(api.request('POST', f'/v1/locks{quote(top + two)}/lock?ttl=1h', b'me'), 200)
    with LockEntry(api.port, f'/v1/groups{quote(top + three)}/group', query='timeout=10m') as member:
        member.token()
        yield with_parents(read(api, top).keys() - tree.keys())
    session.close()


def without_counts(lines):
    return [json.dumps({name: value for name, value in json.loads(line).items() if name != 'stat'}).encode() + b'\n' for line in lines]


def merged(there, wanted, spared):
    return {**{path: value for path, value in there.items() if spared(path)}, **wanted}


@pytest.mark.deep
@each_seed
@pytest.mark.parametrize('exporter', ['api', 'curlew'])
def test_a_copy_that_lacks_any_line_deletes_nothing(curlew, api, top, chance, exporter):
    wanted = random_tree(chance)
    with inhabited(api, f'{top}/from', wanted, chance):
        wanted = {path: value for path, value in read(api, f'{top}/from').items() if path in wanted or path.endswith(('/lock', '/group'))}
        text = api_lines(api, f'{top}/from') if exporter == 'api' else curlew('export', f'{top}/from', '-').encode()
    lines = text.splitlines(keepends=True)
    with inhabited(api, f'{top}/to', random_tree(chance), chance) as living:
        there = read(api, f'{top}/to')
        for at in range(1, len(lines)):
            for damaged in (lines[:at], lines[:at] + lines[at + 1:], [*lines[:at], lines[at][:chance.randrange(1, len(lines[at]) - 2)]]):
                assert curlew.run('import', '--delete', '--yes', '-', f'{top}/to', stdin=b''.join(damaged)).returncode == 74
        assert read(api, f'{top}/to') == there
        curlew('import', '--delete', '--yes', '-', f'{top}/to', stdin=text)
        assert read(api, f'{top}/to') == merged(there, wanted, lambda path: path in living)


@each_seed
def test_lines_without_counts_delete_nothing_after_their_end(curlew, api, top, chance):
    wanted = random_tree(chance)
    plant(api, f'{top}/from', wanted)
    lines, paths = without_counts(api_lines(api, f'{top}/from').splitlines()), sorted(wanted, key=order)
    for count in range(1, len(lines) + 1):
        with inhabited(api, f'{top}/{count}', random_tree(chance), chance) as living:
            there, came = read(api, f'{top}/{count}'), {path: wanted[path] for path in paths[:count]}
            ended = curlew.run('import', '--delete', '-', f'{top}/{count}', stdin=b''.join(lines[:count]))
            if 'nothing in common' in ended.stderr:
                assert ended.returncode == 1 and read(api, f'{top}/{count}') == there and set(came) & set(there) == {''}
                continue
            assert ended.returncode == 0, ended
            spared = living | {path for path in there if order(path) > order(paths[count - 1])}
            assert read(api, f'{top}/{count}') == merged(there, came, spared.__contains__)


def interfere(api, top, tree, chance):
    """Makes one random change, as another client would. Returns (path, new value). The value is None if the znode
    was deleted."""
    path = chance.choice(sorted(tree))
    leaf = path and not any(other.startswith(path + '/') for other in tree)
    deed = chance.choice(['set', 'add'] + ['delete', 'again', 'again'] * bool(leaf))
    if deed in ('delete', 'again'):
        expect(api.delete(top + path), 204)
    if deed == 'delete':
        return path, None
    path += f'/{chance.choice(NAMES)}' if deed == 'add' else ''
    assert api.put(top + path, b'newer').status in (200, 201)
    return path, b'newer'


@pytest.mark.deep
@each_seed
def test_changes_between_comparing_and_sending_are_not_overwritten(daemon, curlew, api, top, chance, tmp_path):
    wanted, statuses = random_tree(chance), set()
    plant(api, f'{top}/from', wanted)
    curlew('export', f'{top}/from', tmp_path / 'copy')
    with contextlib.closing(Relay(daemon.port)) as relay:
        for number in itertools.takewhile(lambda number: number < 15 or statuses != {0, 2}, range(500)):
            to, tree, work = f'{top}/{number}', random_tree(chance), []
            with inhabited(api, to, tree, chance) as living:
                free = {''} | tree.keys() - living
                relay.before = {b'POST /v1/multi': lambda: work.extend([interfere(api, to, free, chance), read(api, to)])}
                ended = Curlew(relay.url, home=tmp_path).run('import', '--delete', '--yes', tmp_path / 'copy', to)
                (path, value), there = work
                after = read(api, to)
            statuses.add(ended.returncode)
            assert after.get(path) == value and living <= after.keys()
            if ended.returncode == 0:
                assert {**after, path: value} == {**merged(there, wanted, living.__contains__), path: value}
            else:
                assert after == there and 'has changed since it was compared. Nothing was changed' in ended.stderr
    assert statuses == {0, 2}
