# SPDX-License-Identifier: Apache-2.0
"""The console's merge: changes of different members never clash, and no other byte changes. Node runs it."""
import copy
import json
import random

import pytest

from .without_browser import run_script  # noqa: F401

SEED = 136
ROUNDS = 1500
RUNNER = '''
import {merge} from './merge.js';
const output = input.map(([base, wanted, now]) => {
    const {edits, apply} = merge(base, wanted, now);
    return {clashes: edits.filter(({clash}) => clash).map(({place}) => place), count: edits.length,
        none: apply([]), safe: apply(edits.filter(({clash}) => !clash)), half: apply(edits.filter((_, i) => i % 2)), all: apply(edits)};
});
'''
SCALARS = ['1', '1.50', '-0e0', '12345678901234567890', 'true', 'null', '"},"', '"a\\"b\\\\"', '"\\u00e4"', '"ä: 1"', '""']


@pytest.fixture(scope='module')
def merge(run_script):  # noqa: F811
    """Returns a function that merges a list of (base, wanted, now)."""
    return lambda cases: run_script(RUNNER, cases)


def as_json(indent, end, colon, comma, inline_from):
    """Returns a function that writes a tree. Objects from the depth `inline_from` on stand in one line."""
    def write(tree, depth=0):
        if isinstance(tree, str):
            return tree
        members = [f'"{name}"{colon}{write(value, depth + 1)}' for name, value in tree.items()]
        if depth >= inline_from or not members:
            return '{' + comma.join(members) + '}'
        return '{' + ','.join(end + indent * (depth + 1) + each for each in members) + end + indent * depth + '}'
    return write


def as_yaml(indent, end):
    def lines(tree, depth):
        for name, value in tree.items():
            yield f'{indent * depth}{name}:' + (f' {value}' if isinstance(value, str) else '')
            if not isinstance(value, str):
                yield from lines(value, depth + 1)
    return lambda tree: end.join(['# settings', *lines(tree, 0)])


def some_layout(dice):
    end = dice.choice(['\n', '\r\n'])
    colon, comma = dice.choice([(': ', ', '), (':', ',')])
    write = dice.choice([as_json(dice.choice(['  ', '\t']), end, colon, comma, dice.randrange(5)), as_yaml(dice.choice(['  ', '    ']), end)])
    before, after = dice.choice(['', '', '\ufeff']), dice.choice(['', end])
    return lambda tree: before + write(tree) + after


def some_tree(dice, depth=3):
    return {name: some_tree(dice, depth - 1) if depth and dice.random() < 0.3 else dice.choice(SCALARS) for name in dice.sample('abcdef', dice.randrange(2, 6))}


def paths_in(tree, above=()):
    for name, value in tree.items():
        yield (*above, name)
        if not isinstance(value, str):
            yield from paths_in(value, (*above, name))


def some_changes(dice, tree):
    """Returns changes as (path, new value or None), of which none is at or below another."""
    changes = []
    paths = list(paths_in(tree))
    for number, path in enumerate(dice.sample(paths, min(len(paths), 6))):
        path, value = dice.choice([(path, f'"new {number}"'), (path, None), ((*path[:-1], f'new{number}'), dice.choice(['0', {'x': '1', 'y': '2'}]))])
        if all(path[:len(other)] != other[:len(path)] for other, _ in changes):
            changes.append((path, value))
    return changes


def changed(tree, changes):
    tree = copy.deepcopy(tree)
    for (*above, name), value in changes:
        parent = tree
        for each in above:
            parent = parent[each]
        if value is None:
            del parent[name]
        else:
            parent[name] = value
    return tree


def test_changes_of_different_members_never_clash_and_change_no_other_byte(merge):
    dice = random.Random(SEED)
    cases, expected = [], []
    for _ in range(ROUNDS):
        tree, write = some_tree(dice), some_layout(dice)
        changes = some_changes(dice, tree)
        mine, theirs = changes[::2], changes[1::2]
        cases.append([write(changed(tree, each)) for each in ([], mine, theirs)])
        expected.append(write(changed(tree, mine + theirs)))
    for case, both, result in zip(cases, expected, merge(cases)):
        assert (result['clashes'], result['all']) == ([], both), case
    again = [[base, wanted, both] for (base, wanted, _), both in zip(cases, expected)]
    assert not [case for case, result in zip(again, merge(again)) if result['count']]


def test_a_clash_concerns_only_its_own_member(merge):
    dice = random.Random(SEED)
    cases, expected = [], []
    for _ in range(ROUNDS):
        tree, write = some_tree(dice), some_layout(dice)
        (path, _), *others = some_changes(dice, tree)
        tree = changed(tree, [(path, '"old"')])
        mine, theirs = [(path, '"mine"')], [(path, '"theirs"')]
        cases.append([write(changed(tree, each)) for each in ([], mine + others[::2], theirs + others[1::2])])
        expected.append(['.'.join(path), *(write(changed(tree, each + others[::2] + others[1::2])) for each in (theirs, mine))])
    for case, wanted, result in zip(cases, expected, merge(cases)):
        assert [*(place.split(',')[0] for place in result['clashes']), result['safe'], result['all']] == wanted, case


def test_any_lines_are_carried_over_whole(merge):
    dice = random.Random(SEED)
    lines = ['', '# c', 'a: 1', 'a: 2', 'b:', '  c: 1', '  - d', '- e', '    f', '[g]', 'h=1', '}', 'words']
    texts = [['\n'.join(dice.choices(lines, k=dice.randrange(9))) for _ in range(3)] for _ in range(ROUNDS)]
    assert [result['none'] for result in merge(texts)] == [now for _, _, now in texts]
    alone = merge([[base, wanted, base] for base, wanted, _ in texts])
    assert [(result['clashes'], result['all']) for result in alone] == [([], wanted) for _, wanted, _ in texts]


def test_any_choice_of_edits_gives_valid_json(merge):
    dice = random.Random(SEED)

    def some(depth):
        items = [some(depth - 1) if depth and dice.random() < 0.5 else dice.randrange(3) for _ in range(dice.randrange(5))]
        return items if dice.random() < 0.5 else dict(zip(dice.sample('abcde', 5), items))

    texts = [[json.dumps(some(2), indent=dice.choice([None, 1])) for _ in range(3)] for _ in range(ROUNDS)]
    for case, result in zip(texts, merge(texts)):
        assert result['none'] == case[2]
        assert all(isinstance(json.loads(result[choice]), (list, dict)) for choice in ('safe', 'half', 'all')), case
    alone = merge([[base, wanted, base] for base, wanted, _ in texts])
    assert [json.loads(result['all']) for result in alone] == [json.loads(wanted) for _, wanted, _ in texts]


EXAMPLES = [  # base, wanted, now, the clashes, the result without them
    ('[{"n":"a","p":1}]', '[{"n":"a","p":2}]', '[{"n":"z"},{"n":"a","p":1,"q":0}]', [], '[{"n":"z"},{"n":"a","p":2,"q":0}]'),
    ('[{"n":"a","p":1},{"n":"b","p":1}]', '[{"n":"a","p":2},{"n":"b","p":1}]', '[{"n":"b","p":1,"q":0}]', ['[0]'], '[{"n":"b","p":1,"q":0}]'),
    ('[1, 2]', '[1, 2, 3]', '[1, 2, 4]', ['[2]'], '[1, 2, 4]'),
    ('[1, 2]', '[1, 2, 3, 4]', '[1, 2, 3]', ['[3]'], '[1, 2, 3]'),
    ('{"a":1}', '{"a":1,"b":2}', '{"b":3,"a":1}', ['b'], '{"b":3,"a":1}'),
    ('{"\\u0061":1,"b":1}', '{"a":2,"b":1}', '{"b":2,"\\u0061":1}', [], '{"b":2,"\\u0061":2}'),
    ('l:\n- n: a\n  p: 1\nz: 1', 'l:\n- n: a\n  p: 2\nz: 1', 'z: 1\nl:\n- n: a\n  p: 1\n- n: b', [], 'z: 1\nl:\n- n: a\n  p: 2\n- n: b'),
    ('[a]\nx=1\n[b]\nx=1', '[a]\nx=1\n[b]\nx=2', '[b]\nx=1\n[a]\nx=1', [], '[b]\nx=2\n[a]\nx=1'),
    ('a=1\nb=1\nc=1', 'b=1\na=1\nc=1', 'a=2\nb=1\nc=1', [], 'b=1\na=2\nc=1'),
    ('a\nb', 'a\nx\nb', 'a\nx\nB', ['line 2'], 'a\nx\nB'),
    ('a=1\r\nb=1\nc=1\r', 'a=2\r\nb=1\nc=1\r', 'a=1\nb=2\r\nc=1\r', [], 'a=2\nb=2\r\nc=1\r'),
    ('- n: a\n  p: 1\n- n: b\n  p: 1', '- n: b\n  p: 1\n- n: a\n  p: 1', '- n: a\n  p: 2\n- n: b\n  p: 1', [], '- n: b\n  p: 1\n- n: a\n  p: 2'),
    ('[{"n":1,"p":2},{"n":2}]', '[{"n":1,"p":1},{"n":2}]', '[{"n":2},{"n":1,"p":2}]', [], '[{"n":2},{"n":1,"p":1}]'),
    ('["a","b","c"]', '["b","a","c"]', '["x","b","c"]', [], '["b","x","c"]'),
    ('[{"n":1,"p":1},2,3]', '[2,3,{"n":1,"p":2}]', '[{"n":1,"p":3},2,3]', ['[0]', '[2]'], '[{"n":1,"p":3},2,3]'),
    ('[{"on":1,"n":1},{"on":0,"n":2}]', '[{"on":0,"n":1},{"on":1,"n":2}]', '[{"on":1,"n":1},{"on":0,"n":2,"p":1}]', [],
     '[{"on":0,"n":1},{"on":1,"n":2,"p":1}]'),
    ('[{"n":1,"p":1}]', '[{"n":1,"p":1,"q":1}]', '[{"n":2,"p":2}]', ['[0]'], '[{"n":2,"p":2}]'),
    ('- n: b\n  p: 1', '- n: a\n- n: b\n  p: 1', '- n: b\n  p: 2', [], '- n: a\n- n: b\n  p: 2'),
    ('a=1', 'b=1', 'c=1', ['line 1'], 'c=1'),
    ('# key\nYQ==', '# key\nYg==', '# key\nYw==', ['line 2'], '# key\nYw=='),
    ('a' + '\n' * 200000, 'b' + '\n' * 200000, 'a' + '\n' * 200001, [''], 'a' + '\n' * 200001),
    ('[' * 5000 + ']' * 5000, '[]', '[1]', ['line 1'], '[1]'),
]


def test_lists_sections_and_moved_lines(merge):
    for case, result in zip(EXAMPLES, merge([case[:3] for case in EXAMPLES])):
        assert (result['clashes'], result['safe']) == case[3:], case[:3]


def test_lines_of_any_depth_are_merged(merge):
    def stairs(first, last):
        return f'a: {first}\n' + ''.join(' ' * depth + 'k:\n' for depth in range(1500)) + ' ' * 1500 + f'z: {last}\n'

    result, = merge([[stairs(1, 1), stairs(1, 2), stairs(2, 1)]])
    assert (result['clashes'], result['safe'] == stairs(2, 2)) == ([], True)
