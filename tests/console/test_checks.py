# SPDX-License-Identifier: Apache-2.0
"""Tests which mistakes the console finds before a write, and tests its line diff."""
import json
import random

import pytest

from .hands import shows
from .without_browser import call_each, run_script  # noqa: F401

SEED = 37
WORDS = ['a', 'b c', ': ', '//', '/*', '*/', '"', '[', '}', ',', '\n', '\t', 'ü', '\\']


def value(dice, depth):
    kind = dice.randrange(6 if depth else 3)
    if kind == 0:
        return dice.choice([0, -1, 2.5, 1e30, True, None])
    if kind < 3:
        return ''.join(dice.choices(WORDS, k=dice.randrange(6)))
    items = [value(dice, depth - 1) for _ in range(dice.randrange(5))]
    return items if kind == 3 else {f'{dice.choice(WORDS)}{i}': item for i, item in enumerate(items)}


def mutated(dice, text, signs):
    at = dice.randrange(len(text) + 1)
    return text[:at] + dice.choice(['', dice.choice(signs)]) + text[at + dice.randrange(2):]


def is_json(text):
    def unique(pairs):
        if len(dict(pairs)) < len(pairs):
            raise ValueError('a member appears twice')

    try:
        json.loads(text, object_pairs_hook=unique)
    except ValueError:
        return False
    return True


@pytest.fixture
def mistakes(call_each):  # noqa: F811
    """Returns a function that gives the result of `newMistake`, or of another export, for each (path, before, after)."""
    return lambda writes, name='newMistake': call_each('check', name, writes)


@pytest.fixture
def apply(look):
    """Returns a function that maps a JavaScript function over a list, in the page. It can use the exports of text.js."""
    tab = look('cluster')
    tab.wait(shows('nodes agree'))
    tab.run('import("./text.js").then((all) => { Object.assign(self, all); })')
    return lambda function, items: tab.run(f'{json.dumps(items)}.map({function})')


def test_json_is_checked_exactly_as_a_strict_parser_reads_it(mistakes):
    dice = random.Random(SEED)
    texts = ['', ' ', ' \ufeff1', '"\u2028"', '1 2', '[,]', '{,}', '[}', ']', '{"a"}', '{"a":}', '[1,]', '-', '01', '1.', '"\\u12"', '1/', '/*']
    for _ in range(4000):
        text = json.dumps(value(dice, 3), indent=dice.choice([None, 1]), ensure_ascii=dice.random() < 0.5)
        texts.append(mutated(dice, text, '{}[],:"\\/ \n\t\r0-+.eEux\0\u00a0\x0b'))
    found = mistakes(('/a.json', '{}', text) for text in texts)
    assert [text for text, mistake in zip(texts, found) if is_json(text) == bool(mistake)] == []


def test_a_mistake_in_json_is_named_with_its_line(mistakes):
    cases = [('{\n"a": ,\n"b": 1}', 2, 'a value is missing'), ('{\n"a": 1,\n"b":\n}', 3, 'a value is missing'), ('{\n"a": 1\n"b": 1}', 2, 'a comma'),
             ('[\n1,\n]', 2, 'remove the comma'), ('[\n"a,\n1]', 2, 'a quote'), ('{"a": {"a": 1},\n"\\u0061": 2}', 2, '"a" appears twice'),
             ('[\n1 // one\n]', 2, 'no comments')]
    for (text, line, words), found in zip(cases, mistakes(('/a.json', '', text) for text, _, _ in cases), strict=True):
        assert found and (found['kind'], found['line']) == ('JSON', line) and words in found['why'], (text, found)


def test_large_json_is_checked_to_its_end(mistakes):
    texts = ['[' * 500000 + ']' * 500000, '"' + '\\n' * 500000 + '"', '"' + 'a' * 1000000 + '"', '/**/' * 250000 + '1',
             json.dumps(dict.fromkeys(range(100000), 0))]
    assert [found['at'] for found in mistakes(('/a.json', '{} //', text + ' x') for text in texts)] == [len(text) + 1 for text in texts]


@pytest.mark.parametrize('path', ['/a.json', '/a'])
def test_only_what_the_old_value_did_not_do_is_a_new_mistake(mistakes, path):
    cases = [  # before, after, the new mistake, the editor's hint
        ('{"a": 1}', '{"a": 1} // one', 'JSON has no comments', 'JSON has no comments'),
        ('// top\n{"a": 1}', '// top\n{"a": /* two */ 2}', None, None),
        ('// top\n{"a": 1}', '// top\n{"a": 1 "b": 2}', 'a comma or } is missing', 'a comma or } is missing'),
        ('[1, /* one */\n2]', '[1, /* one */\n2', 'a comma or ] is missing', 'a comma or ] is missing'),
        ('{"a": 1, "a": 2}', '{"a": 1, "a": 3}', None, 'the member "a" appears twice'),
        ('{"a": 1, "a": 2}', '{"a": 1, "a": 2, "b": 1, "b": 2}', 'the member "b" appears twice', 'the member "a" appears twice'),
        ('{"a": 1,}', '{"a": [2,}', 'a value is missing', 'a value is missing'),
        ('{"a": }', '{"b": }', None, 'a value is missing'),
        ('{"a": 1}', '', 'a value is missing', 'a value is missing'),
        ('', '{"a": }', 'a value is missing', 'a value is missing'),
        ('', '', None, None),
    ]
    for name, column in ('newMistake', 2), ('mistakeIn', 3):
        assert [found and found['why'] for found in mistakes(((path, *case[:2]) for case in cases), name)] == [case[column] for case in cases]


def test_the_look_of_a_value_selects_its_check(mistakes):
    kinds = {'Dear team:\n- milk\n- tea': None, 'a=1\nb=2: 3': None, 'INFO: up\nWARN: slow': None, 'error: a\nwarning: b': None,
             'app: up\napp: down': None, '[main]\na = 1': None, '[12:00] up': None, '{"a":1}\n{"a":2}\n': None, 'note: one line': None, '12': None,
             '{{ name }}': None, '/var/lib': None, 'db1:5432\ndb2:5432': None,
             'host: a\nport: 1': 'YAML', '# top\n---\nlist:\n  - a\n': 'YAML', 'server.port: 80\nserver.host: a': 'YAML', 'a: 1\r\nb: 2\r\n': 'YAML',
             'Resources:\n  Bucket: !Ref a\n': 'YAML', 'error:\n  page: a': 'YAML', '[1]': 'JSON', '{"broken": }': 'JSON'}
    for mark in '', '\ufeff':
        found = mistakes((('/value', mark + text, 'a: b: c') for text in kinds), 'mistakeIn')
        assert dict(zip(kinds, (each and each['kind'] for each in found))) == kinds
    assert mistakes([('/a.log', 'host: a\nport: 1', 'a: b: c')]) == [None]


def test_applying_a_diff_gives_the_new_text(apply):
    dice = random.Random(SEED)
    pairs = [[dice.choices('abc', k=dice.randrange(9)) for _ in 'ab'] for _ in range(2000)]
    pairs.append([[f'{side}{i}' for i in range(3000)] for side in 'ab'])  # too different to compare
    assert all(apply('''([a, b]) => {
        const pieces = differences(a, b);
        const patched = pieces.reduceRight((all, {from, to, lines}) => [...all.slice(0, from), ...lines, ...all.slice(to)], a);
        return patched.join("\\n") === b.join("\\n") && pieces.every(({from, to, at, lines}, i) =>
            to <= a.length && (to > from || lines.length) && !(from <= pieces[i - 1]?.to) && lines.every((line, k) => b[at + k] === line));
    }''', pairs))


def test_a_diff_folds_long_parts_and_is_copied_without_labels(apply):
    draw = '''([before, after]) => {
        const drawn = document.querySelector("article").appendChild(drawDifference(before, after, ["then", "now"]));
        getSelection().selectAllChildren(drawn);
        const result = {shown: drawn.textContent, copied: getSelection().toString(), high: drawn.lastChild.offsetHeight};
        drawn.querySelector("button")?.click();
        return {...result, unfolded: drawn.textContent};
    }'''
    lines = '\n'.join(map(str, range(100000)))
    many, wide, other, space = apply(draw, [[lines, f'first\n{lines}\nlast'], [f'{"a" * 500000}{word}{"b" * 500000}' for word in ('old', 'new')],
                                            [lines, lines.replace('\n', '.\n')], ['{"a":1}', '{"a": 1}']])
    assert '99,994 unchanged lines' in many['shown'] and '250' in many['unfolded']
    assert many['high'] == 20  # a long line number does not wrap
    assert many['copied'].split() == ['first', '0', '1', '2', '99997', '99998', '99999', 'last']
    assert 'aoldb' in wide['shown'] and 'anewb' in wide['shown'] and len(wide['shown']) < 1000
    assert 'more lines' in other['shown'] and len(other['shown']) < 5000
    assert 'Only white space differs' in space['shown'] and space['copied'].strip() == '{"a":1}\n{"a": 1}'
