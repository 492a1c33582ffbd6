# SPDX-License-Identifier: Apache-2.0
"""Tests the editor's JSON and YAML checks against other parsers, and tests its line diff."""
import json
import random

import pytest
import yaml

from .hands import shows

SEED = 37
WRITTEN = '''\
%YAML 1.1
--- !config
# it's a comment: with "quotes [
defaults: &defaults
  url: http://example.org:80/a#b   # a remark
  note: it's 5 o'clock, "really" [so] {far}
  time: 12:30:45
  empty:
  "quoted: key": 'it''s'
  folded: a long text
    that goes on - and on

    "after a gap
prod:
  <<: *defaults
  <<: {a: 1}
  script: |+ # kept
    if a: b: c; then "
    \ttab [

      # no comment
  indented: >2-
       first
    second: a: b
  hosts: &hosts
  - a
  -   name: b
      port: -1
  - - 1
    - !!str 2
  -
    name: c
  - &last name: d
  - |
   text
  flow: {a: [1, 2,
    3], "b":c, d, ? e : f,   # remark
    g: [h: i, 'j
      k'], url: http://x/y,
  }
  ? [complex, key]
  : - value
    - more
  ? other
  : a: b
  [a, b]: c
  typed: !!map
    a: "line \\
      next \\u00e4"
  below:
    "text"
  french: Note\u00a0:\u00a0oui
...
---
- &x a
- *x
--- >
 text
---
name: again
'''
WORDS = ['a', 'name', 'b c', 'a: b', '- x', '#', ' # y', "it's", '"', '[', '}', ',', '\n', '\n\n', '  ', '\t', '---', '*', '&a', '!', '|', 'ü',
         '?', ':', '\\', '%', 'some more words that make a line long']


def value(dice, depth, shared):
    kind = dice.randrange(6 if depth else 3)
    if kind == 0:
        return dice.choice([0, -1, 2.5, 1e30, True, None, 'word', 'two words'])
    if kind < 3:
        return ''.join(dice.choices(WORDS, k=dice.randrange(6)))
    if shared and dice.random() < 0.15:
        return dice.choice(shared)
    items = [value(dice, depth - 1, shared) for _ in range(dice.randrange(5))]
    shared.append(items if kind == 3 else {f'{dice.choice(WORDS[:3] * 9 + WORDS)}{i}': item for i, item in enumerate(items)})
    return shared[-1]


def mutated(dice, text, signs):
    at = dice.randrange(len(text) + 1)
    return text[:at] + dice.choice(['', dice.choice(signs)]) + text[at + dice.randrange(2):]


def mistaken(dice, text):
    """Returns the text with one typical human mistake. The result may still be valid."""
    lines = text.split('\n')
    at = dice.randrange(len(lines))
    line = lines[at]
    lines[at] = dice.choice([' ' + line, line[1:], '\t' + line.lstrip(), line.replace(':', '', 1), line.replace(': ', ':', 1), line + ': c', line[:-1],
                             line.replace(': ', ': "', 1), line.replace(': ', ': [', 1), line + '\n' + line])
    return '\n'.join(lines)


def is_yaml(text):
    """Returns whether the text is valid YAML. Also checks for duplicate keys, which YAML forbids but PyYAML accepts."""
    def unique(node, seen):
        if id(node) in seen or isinstance(node, yaml.ScalarNode):
            return True
        seen.add(id(node))
        if isinstance(node, yaml.SequenceNode):
            return all(unique(each, seen) for each in node.value)
        keys = [(key.tag, str(key.value)) for key, _ in node.value if key.value != '<<']
        return len(set(keys)) == len(keys) and all(unique(each, seen) for pair in node.value for each in pair)

    try:
        return all(unique(node, set()) for node in yaml.compose_all(text))
    except yaml.YAMLError:
        return False


@pytest.fixture
def apply(look):
    """Returns a function that maps a JavaScript function over a list, in the page. The JavaScript can use the
    exports of check.js and text.js."""
    tab = look('cluster')
    tab.wait(shows('nodes agree'))
    tab.run('Promise.all([import("./check.js"), import("./text.js")]).then((all) => { Object.assign(self, ...all); })')
    return lambda function, items: tab.run(f'{json.dumps(items)}.map({function})')


def test_json_is_checked_exactly_as_the_browser_parses_it(apply):
    dice = random.Random(SEED)
    texts = ['', ' ', '[' * 20000 + ']' * 20000, ' \ufeff1', '"\u2028"', '1 2', '[,]', '{,}', '[}', '{"a"}', '{"a":}', '[1,]', '-', '01', '1.', '"\\u12"']
    for _ in range(4000):
        text = json.dumps(value(dice, 3, []), indent=dice.choice([None, 1]), ensure_ascii=dice.random() < 0.5)
        texts.append(mutated(dice, text, '{}[],:"\\ \n\t\r0-+.eEux\0\u00a0\x0b'))
    wrong = apply('(text) => { try { JSON.parse(text); return !!check("JSON", text); } catch { return !check("JSON", text); } }', texts)
    assert not [text for text, bad in zip(texts, wrong) if bad]


def test_valid_yaml_gets_no_complaint_and_most_mistakes_do(apply):
    dice = random.Random(SEED)
    texts = [WRITTEN, WRITTEN.replace('\n', '\r\n')]
    for _ in range(400):
        texts.append(yaml.safe_dump_all([{'top': value(dice, 3, []), 'next': value(dice, 2, [])} for _ in range(dice.choice([1, 1, 2]))],
                                        default_flow_style=dice.choice([False, False, None, True]), default_style=dice.choice([None] * 5 + list('|>"\'')),
                                        indent=dice.choice([2, 4]), width=dice.choice([20, 80]), canonical=dice.random() < 0.05, allow_unicode=True))
    assert all(map(is_yaml, texts))
    texts += [mistaken(dice, text) for text in texts * 2 + [WRITTEN] * 200]
    verdicts = list(zip(texts, map(is_yaml, texts), apply('(text) => check("YAML", text) ?? null', texts)))
    assert not [(text, found) for text, valid, found in verdicts if valid and found]
    broken = [bool(found) for _, valid, found in verdicts if not valid]
    print(f'{sum(broken)} of {len(broken)} broken texts found; {len(texts) - len(broken)} valid ones')
    assert sum(broken) > 0.85 * len(broken)  # PyYAML also refuses some texts that YAML 1.2 allows


def test_a_mistake_is_named_with_its_line(apply):
    cases = [('JSON', '{\n"a": ,\n"b": 1}', 2, 'a value is missing'), ('JSON', '{\n"a": 1,\n"b":\n}', 3, 'a value is missing'),
             ('JSON', '{\n"a": 1\n"b": 1}', 2, 'a comma'), ('JSON', '[\n1,\n]', 2, 'remove the comma'), ('JSON', '[\n"a,\n1]', 2, 'a quote'),
             ('YAML', 'a:\n\tb: 1', 2, 'tabs'), ('YAML', 'a:\n    b: 1\n  c: 2', 3, 'indentation'), ('YAML', 'a: 1\n  b: 2', 2, 'indentation'),
             ('YAML', 'a: 1\nb: "x\nc: "y"', 2, 'a quote'), ('YAML', 'a: 1\nb: [1, 2\nc: 3', 2, '] is missing'),
             ('YAML', 'a: 1\nb 2\nc: 3', 2, 'a colon'), ('YAML', 'a\n  b: 2', 1, 'a colon'), ('YAML', 'a: 1\nb: 2\na: 3', 3, 'twice'),
             ('YAML', 'x: 1\na: b: c', 2, 'needs quotes'), ('YAML', 'a: *.example.org', 1, 'needs quotes')]
    for (_, text, line, words), found in zip(cases, apply('([kind, text]) => check(kind, text)', cases)):
        assert found and found['line'] == line and words in found['why'], (text, found)


def test_plain_text_properties_and_logs_are_not_checked(apply):
    kinds = {'Dear team:\n- milk\n- tea': '', 'a=1\nb=2: 3': '', 'db.host: a\ndb.port: 1': '', 'INFO: up\nWARN: slow': '', 'error: a\nwarning: b': '',
             '[main]\na = 1': '', '[12:00] up': '', '{"a":1}\n{"a":2}\n': '', 'note: one line': '', '12': '', '{{ name }}': '',
             'host: a\nport: 1': 'YAML', '# top\n---\nlist:\n  - a\n': 'YAML', '[1]': 'JSON', '{"broken": }': 'JSON'}
    assert dict(zip(kinds, apply('(text) => kindByLook("value", text)', list(kinds)))) == kinds


def test_applying_a_diff_gives_the_new_text(apply):
    dice = random.Random(SEED)
    pairs = [[dice.choices('abc', k=dice.randrange(9)) for _ in 'ab'] for _ in range(2000)]
    pairs.append([[f'{side}{i}' for i in range(3000)] for side in 'ab'])  # too different to compare
    assert all(apply('''([a, b]) => {
        const pieces = differences(a, b);
        return self.apply({base: a, pieces}) === b.join("\\n") && pieces.every(({from, to, at, lines}, i) =>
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
