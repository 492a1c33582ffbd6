# SPDX-License-Identifier: Apache-2.0
"""The snapshots of the Python client, made from events without a node."""
import os
import pickle
import random
import subprocess
import sys

import pytest

import curlew
from curlew import _copy

from harness.node import SOURCE, environment


def put(path, zxid, czxid=0, owner=0):
    return {'event': 'changed', 'path': path, 'data': f'{path} {zxid}', 'stat': {'czxid': czxid, 'mzxid': zxid, 'mtime': 1, 'ephemeralOwner': owner}}


def loaded(events):
    copy = _copy.Copy('/top')
    for event in events:
        copy.apply(event)
    return copy


def assert_shows(znodes, members, events, paths):
    plain = {path: curlew.Znode(path, event['data'].encode(), event['stat']['mzxid'], 1) for path, event in sorted(events.items())}
    assert [znodes.get(path) for path in paths] == [plain.get(path) for path in paths]
    assert [path for path in paths if path in znodes] == [path for path in paths if path in plain]
    assert (len(znodes), list(znodes), list(znodes.items())) == (len(plain), list(plain), list(plain.items()))
    assert znodes == plain == znodes and repr(znodes) == repr(plain)
    owned = [event for path, event in events.items() if event['stat']['ephemeralOwner'] and path.count('/') == 2]
    assert members == tuple(event['data'] for event in sorted(owned, key=lambda event: (event['stat']['czxid'], event['path'])))


def test_each_snapshot_is_like_a_plain_dict_and_never_changes(monkeypatch):
    monkeypatch.setattr(_copy, 'PART_MAX', 3)
    choice = random.Random(os.environ.get('CURLEW_SEED', '1'))
    paths = ['/top', *(f'/top/{name}{end}' for name in 'aZé\uffef' for end in ('', '-', '/a', '/a/b', '0'))]
    copy, events, taken = loaded([]), {}, []
    for step in range(400):
        if choice.random() < 0.1:  # it is loaded again, and may have missed a change
            shown = copy.znodes()
            events.pop(choice.choice(paths), None)
            copy = loaded(choice.sample(list(events.values()), len(events)))
            copy.continue_from(shown)
        for path in choice.choices(paths, k=choice.choice([0, 1, 1, 2, 30])):
            if choice.random() < (0.9 if step % 100 > 70 else 0.3):
                events.pop(path, None)
                copy.apply({'event': 'deleted', 'path': path})
            else:
                zxid = choice.randrange(4)
                events[path] = put(path, zxid, zxid // 2, zxid % 3)
                copy.apply(events[path])
        znodes = copy.znodes()
        assert not taken or (znodes is taken[-1][0]) == (events == taken[-1][2])
        taken.append((znodes, copy.members.texts(), dict(events)))
    for each in taken:
        assert_shows(*each, paths)


@pytest.mark.parametrize('parent, owner', [('/top', 0), ('/top', 1), ('/top' + '/deep' * 200, 0)], ids=['wide', 'group', 'deep'])
def test_a_change_copies_one_part_and_decodes_one_member(monkeypatch, parent, owner):
    copy = loaded(put(f'{parent}/{number}', 1, number, owner) for number in range(2000))
    old, decoded = copy.znodes(), []
    monkeypatch.setattr(curlew.Znode, 'text', property(decoded.append))
    copy.apply(put(parent + '/7', 2, 7, owner))
    new = copy.znodes()
    assert (new[parent + '/7'].mzxid, len(new), len(copy.members.texts()), len(decoded)) == (2, 2000, 2000 * owner, owner)
    shared = set(map(id, old._parts))
    assert 0 < sum(len(part) for part in new._parts if id(part) not in shared) <= _copy.PART_MAX and new._joined is None


def test_znodes_that_come_and_go_between_two_snapshots_take_no_memory():
    copy = loaded(event for number in range(100) for event in (put(f'/top/{number}', 1), {'event': 'deleted', 'path': f'/top/{number}'}))
    assert copy._changes == {}


def test_znodes_are_read_only_and_have_only_paths():
    znodes = loaded([put('/top/a', 1)]).znodes()
    assert None not in znodes and znodes.get(7, 'absent') == 'absent'
    with pytest.raises(KeyError):
        znodes['/top/b']
    with pytest.raises(TypeError):
        znodes['/top/b'] = znodes['/top/a']


@pytest.mark.deep
def test_a_process_with_another_hash_seed_finds_the_same_znodes_in_the_same_order():
    paths = [f'/top/{number}' for number in range(600)]
    snapshot = curlew.Snapshot('live', loaded(put(path, 1) for path in paths).znodes(), (), None)
    source = 'import pickle, sys; znodes = pickle.load(sys.stdin.buffer).znodes; print(*(znodes[path].path for path in znodes))'
    listed = subprocess.check_output([sys.executable, '-B', '-c', source], input=pickle.dumps(snapshot),
                                     env=environment(PYTHONPATH=str(SOURCE / 'clients/python'), PYTHONHASHSEED='7'))
    assert listed.decode().split() == sorted(paths)
