# SPDX-License-Identifier: Apache-2.0
"""`import` and `diff` with a file that has one JSON object. CURLEW_SEED selects other random objects."""
import json
import os
import random
import subprocess

import pytest

from harness.client import expect
from harness.trees import api_lines, plant, read

NAMES = ['a', 'a-b', 'ü', ' ', '...', '.git', '.value', '%41', '"', '\\', 'path', 'data', 'kvs', '#', '{', '0']
VALUES = ['', ' ', 'one', 'two\r\n', '1.10', 'null', '{}', '"', '\\u0041', '\0\x1b', 'ü😀', '\ufeff', '// no comment']
FIRST = int(os.environ.get('CURLEW_SEED') or 1)
each_seed = pytest.mark.parametrize('seed', range(FIRST, FIRST + 2))


@pytest.fixture
def saved(tmp_path):
    def save(text):
        (tmp_path / 'settings.json').write_bytes(text if isinstance(text, bytes) else text.encode())
        return tmp_path / 'settings.json'
    return save


def settings(curlew, top):
    return json.loads(curlew('get', '--object', top))


def nested(levels):
    return '{"a":' * levels + '"deep"' + '}' * levels


def random_object(chance, levels=3):
    made = {'': chance.choice(VALUES[1:])} if chance.random() < 0.4 else {}
    for name in chance.sample(NAMES, chance.randint(1, 6)):
        made[name] = random_object(chance, levels - 1) if levels > 1 and chance.random() < 0.4 else chance.choice(VALUES)
    return made


def random_tree(chance):
    tree = {'': chance.choice(VALUES).encode()}
    while len(tree) < 30:
        tree[f'{chance.choice(list(tree))}/{chance.choice(NAMES)}'] = chance.choice(VALUES).encode()
    return tree


@each_seed
def test_get_prints_what_was_imported(curlew, top, saved, seed):
    chance = random.Random(seed)
    for _ in range(5):
        wanted = random_object(chance)
        file = saved(json.dumps(wanted, ensure_ascii=chance.random() < 0.5, indent=chance.choice([None, 2])))
        curlew('import', '--delete', '--yes', file, top)
        assert settings(curlew, top) == wanted
    assert curlew('diff', f'file://{file}', top) == ''


@each_seed
def test_import_makes_what_get_has_printed(curlew, api, top, saved, seed):
    chance = random.Random(seed)
    for number in range(3):
        tree, source = random_tree(chance), f'{top}/{number}'
        plant(api, source, tree)
        file = saved(curlew('get', '--object', source))
        curlew('import', '--delete', '--yes', file, f'{top}/copy')
        assert read(api, f'{top}/copy') == tree and curlew('import', '--delete', '--dry-run', file, source) == ''


def test_escaped_characters_that_json_c_misreads_stay(curlew, top, saved):
    wanted = {'a': '\U0002d800\\ud876😀\U0010dfffü"'}
    curlew('import', saved(json.dumps(wanted)), top)
    assert settings(curlew, top) == wanted


def test_thirty_levels_go_both_ways(curlew, top, saved):
    curlew('import', saved(nested(30)), top)
    assert curlew('get', '--object', top).strip() == nested(30)


SAVED = '''{
  "big": 123456789012345678901234567890, "price": 1.10, "far": 1e400, "zero": -0, "on": true, "none": {},
  "list": [
    1.10, "a b\\/\\u00fc\\n", null,
    { "x": [ ], "y": 18446744073709551616 }
  ]
}'''


@pytest.mark.parametrize('text', [SAVED, '\ufeff' + SAVED.replace('\n', '\r\n') + '\r\n \r\n\r\n',
                                  SAVED.replace('\n', '').replace('  ', '\t').replace('\\/\\u00fc', '/ü')], ids=['clean', 'windows', 'one line'])
def test_other_values_than_strings_are_their_json_text(curlew, top, saved, text):
    curlew('import', saved(text), top)
    assert settings(curlew, top) == {'big': '123456789012345678901234567890', 'price': '1.10', 'far': '1e400', 'zero': '-0', 'on': 'true',
                                     'none': '', 'list': '[1.10,"a b/ü\\n",null,{"x":[],"y":18446744073709551616}]'}


LINES = '`curlew import - PATH <FILE`'
REFUSED = {
    'null': ('{"db":{\n"host":null}}', 'line 2 has null for "db/host"'),
    'repeated name': ('{"a":1,\n"b":{"a":1},\n"\\u0061":2}', 'line 3 repeats the name "a" of line 1'),
    'repeated own value': ('{"":1,"":2}', 'line 1 repeats the name ""'),
    'repeated name in a list': ('{"a":[{"b":1},\n{"b":1,"b":2}]}', 'line 2 repeats the name "b" of line 2'),
    'object as own value': ('{"a":{"":{"b":1}}}', 'line 1 has an object under the name ""'),
    'slash': ('{\n"a/b":1}', 'line 2 has the name "a/b", but a name cannot contain /'),
    'dots': ('{"..":1}', 'line 1 has the name "..", which cannot be a znode'),
    'control character': ('{"\\u001b":1}', 'line 1 has the name "\\x1b", which cannot be a znode'),
    'NUL in a name': ('{"a\\u0000b":1}', "line 1 of the JSON text: a member's name has a NUL"),
    'text after the object': ('{"a":1}\nEOF', 'line 2 of the JSON text: more text follows'),
    'comment': ('{"a":1,\n// why\n"b":2}', 'line 2 of the JSON text: JSON has no comments'),
    'first comment': ('/* why */ {}', 'line 1 of the JSON text: JSON has no comments'),
    'last comma': ('{"a":1,\n}', 'line 2 of the JSON text: an object or array ends with a comma'),
    'no comma': ('{"a":1\n"b":2}', 'malformed at line 2'),
    'no quote': ('{"a":"1,\n"b":2}', 'line 1 of the JSON text: a string has a control character'),
    'cut off': ('{"a":{"b":1}', 'an object or array is not closed'),
    'empty': ('', 'is empty'),
    'blank': ('\ufeff\r\n', 'is empty'),
    'UTF-16': ('{"a":1}'.encode('utf-16'), 'is UTF-16'),
    'Latin-1': ('{\n"a":"grün"}'.encode('latin-1'), 'not UTF-8 at line 2'),
    'YAML': ('\ndb:\n  port: 1\n', 'line 2 does not begin a JSON object, such as {"port":80}. Convert YAML'),
    'YAML with a comment': ('# prod\ndb: 1\n', 'convert YAML'),
    '31 levels': (nested(31), 'more than 30 levels'),
    'deep list': ('{"a":' + '[' * 100000, 'nested too deeply'),
    'many lists': ('{"a":[' + '[],' * 200000 + '1]}', '200,000 objects and lists'),
    'export of a leaf': ('{"path":"/a","data":"1","encoding":"utf8","stat":{"numChildren":0}}\n', LINES),
    'export of Consul': ('[{"key":"a","value":"MQ=="}]', LINES),
    'export of etcd': ('{"header":{"cluster_id":1,"revision":2},"kvs":[{"key":"YQ==","value":"MQ=="}],"count":1}', LINES),
}


@pytest.mark.parametrize('form', REFUSED)
def test_a_wrong_file_is_refused_with_its_cause(curlew, api, top, saved, form):
    text, cause = REFUSED[form]
    ended = curlew.run('import', saved(text), top)
    assert ended.returncode == 74 and 'settings.json' in ended.stderr and cause in ended.stderr, ended.stderr
    assert api.stat(top) is None


@pytest.mark.deep
def test_a_long_name_cannot_fill_the_memory(curlew, top, saved):
    ended = curlew.run('import', saved(json.dumps({'x' * 8000: dict.fromkeys(range(20000), 1)})), top)
    assert ended.returncode == 74 and '128 MiB for all paths' in ended.stderr


def test_only_delete_removes_what_the_file_lacks(curlew, api, top, saved):
    plant(api, top, {'': b'top', '/db': b'own', '/db/host': b'db1', '/leaf/child': b'1'})
    file = saved('{"db":{"port":1},"leaf":"2"}')
    curlew('import', file, top)
    assert settings(curlew, top) == {'': 'top', 'db': {'': 'own', 'host': 'db1', 'port': '1'}, 'leaf': {'': '2', 'child': '1'}}
    curlew('import', '--delete', file, top)
    assert settings(curlew, top) == {'db': {'port': '1'}, 'leaf': '2'}
    assert curlew.run('import', '--delete', '--yes', saved('{}'), top).returncode == 1 and len(read(api, top)) == 4


def test_lists_kinds_and_counters_stay(curlew, api, top, saved):
    def facts():
        lines = map(json.loads, api_lines(api, top).splitlines())
        return {line['path']: [line.get(name) for name in ('acl', 'container', 'ttl_ms', 'next_sequence')] for line in lines}

    api.multi({'op': 'create', 'path': f'{top}/listed', 'parents': True, 'data': 'old', 'acl': ['world:anyone:rw']},
              {'op': 'create', 'path': f'{top}/box', 'container': True},
              {'op': 'create', 'path': f'{top}/short', 'data': 'old', 'ttl_ms': 3600000},
              {'op': 'create', 'path': f'{top}/jobs', 'data': 'old', 'next_sequence': 7},
              {'op': 'create', 'path': f'{top}/null', 'data': None})
    before, text = facts(), curlew('get', '--object', top)
    assert curlew('import', '--delete', '--dry-run', saved(text), top) == ''
    curlew('import', '--delete', saved(text.replace('old', 'new')), top)
    assert facts() == before and settings(curlew, top) == {'listed': 'new', 'box': {}, 'short': 'new', 'jobs': 'new', 'null': ''}


def test_members_of_a_group_are_neither_deleted_nor_set(curlew, api, top, saved):
    expect(api.request('POST', f'/v1/groups{top}/web?ttl=1h', b'me'), 200)
    curlew('import', '--delete', '--yes', saved('{"a":1}'), top)
    both = settings(curlew, top)
    assert both['a'] == '1' and list(both['web'].values()) == ['me']
    ended = curlew.run('import', saved(json.dumps(both | {'a': '2'})), top)
    assert ended.returncode == 74 and 'an entry of a lock or group' in ended.stderr and settings(curlew, top) == both


def test_only_an_object_can_be_persistent(curlew):
    ended = curlew.run('get', '--persistent', '/')
    assert ended.returncode == 64 and 'needs --object' in ended.stderr


def test_a_pipe_is_a_file(curlew, top):
    curlew('import', '/dev/stdin', top, stdin=b'{"port":1}')
    assert curlew('diff', top, '/dev/stdin', stdin=b'{"port":"1"}') == ''
    script = '"$0" diff "$1" <(echo "$2"); echo "status $?"; "$0" import <(echo "$2") "$1"'
    ended = subprocess.run(['bash', '-c', script, curlew.program, top, '{"port":2}'], env=curlew.environ, capture_output=True, text=True, check=True)
    assert '\n-1\n' in ended.stdout and '\n+2\n' in ended.stdout and ended.stdout.endswith('status 1\n')
    assert settings(curlew, top) == {'port': '2'}


@pytest.mark.parametrize('text', ['{"port":1}', '{"path":"/metrics","port":1}', json.dumps(dict.fromkeys(range(20000), 1))], ids=['plain', 'path', 'large'])
def test_a_dash_refuses_an_object_and_says_what_to_write(curlew, top, text):
    ended = curlew.run('import', '-', top, stdin=text.encode())
    assert ended.returncode == 74 and 'For one object of settings, ' in ended.stderr


@pytest.mark.parametrize('route', ['locks{}?ttl=1h', 'locks{}?ttl=1h&shared', 'locks{}?ttl=1h&slots=2', 'groups{}?ttl=1h'])
def test_an_entry_never_becomes_a_setting(curlew, api, top, tmp_path, route):
    curlew('put', f'{top}/id-0000000001', 'v')
    assert api.request('POST', '/v1/' + route.format(f'{top}/queue'), b'me').status == 200
    (tmp_path / 'all.json').write_text(curlew('get', '--object', top))
    ended = curlew.run('import', tmp_path / 'all.json', f'{top}-copy')
    assert ended.returncode == 74 and '--persistent' in ended.stderr
    (tmp_path / 'settings.json').write_text(curlew('get', '--object', '--persistent', top))
    curlew('import', tmp_path / 'settings.json', f'{top}-copy')
    assert curlew('get', '--object', f'{top}-copy') == '{"id-0000000001":"v"}\n'
