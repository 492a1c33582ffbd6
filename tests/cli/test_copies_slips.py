# SPDX-License-Identifier: Apache-2.0
"""curlew import and export: a slip in a path or a directory deletes nothing unnoticed."""
import base64
import json

import pytest

from harness.client import Client
from harness.command import Curlew, warnings
from harness.trees import plant, read, write_files
from .terminal import at_terminal

APPS = {'': b'', '/shop': b'', '/shop/port': b'80'}


def test_keys_that_begin_with_the_target_need_yes_in_a_script(curlew, api, top):
    text = json.dumps({'kvs': [{'key': base64.b64encode(f'{top}/db'.encode()).decode(), 'value': 'Mg=='}]}).encode()
    plant(api, top, {'': b'', '/db': b'1'})
    ended = curlew.run('import', '--delete', '-', top, stdin=text)
    assert ended.returncode == 1 and f'`--strip-prefix {top}`' in ended.stderr and read(api, top) == {'': b'', '/db': b'1'}
    ended = curlew.run('import', '--delete', '--strip-prefix', top, '-', top, stdin=text)
    assert (ended.returncode, warnings(ended)) == (0, '') and read(api, top) == {'': b'', '/db': b'2'}
    ended = curlew.run('import', '-', top, stdin=text)
    assert ended.returncode == 1 and f'land in {top}{top}' in ended.stderr and api.stat(f'{top}{top}') is None
    curlew('import', '--delete', '--yes', '-', top, stdin=text)
    api.put(f'{top}{top}/old')
    curlew('import', '--delete', '--yes', '-', top, stdin=text)
    assert read(api, top) == {'': b'', top: b'', f'{top}/db': b'2'}


@pytest.mark.parametrize('options, status, replaced', [([], 1, False), (['--dry-run'], 0, False), (['--yes'], 0, True)])
def test_a_script_needs_yes_for_a_target_with_nothing_in_common(curlew, api, top, tmp_path, options, status, replaced):
    plant(api, top, APPS)
    ended = curlew.run('import', '--delete', *options, write_files(tmp_path / 'conf', {'port': b'81'}), top)
    assert ended.returncode == status and f'{top} has nothing in common with' in ended.stderr
    assert read(api, top) == ({'': b'', '/port': b'81'} if replaced else APPS)


def test_a_script_needs_yes_to_delete_below_the_root(start, tmp_path):
    api = Client(start().port)
    plant(api, '', {'/db': b'1', '/shop': b'2'})
    curlew, files = Curlew(f'127.0.0.1:{api.port}', home=tmp_path), write_files(tmp_path / 'conf', {'db': b'3'})
    ended = curlew.run('import', '--delete', files, '/')
    assert ended.returncode == 1 and 'PATH is the root' in ended.stderr and api.data('/shop') == b'2'
    curlew('import', '--delete', '--yes', files, '/')
    assert api.stat('/shop') is None


def test_a_line_for_a_child_does_not_become_the_value_of_its_parent(curlew, api, top):
    ended = curlew.run('import', '-', top, stdin=json.dumps({'path': f'{top}/port', 'data': '80'}).encode())
    assert ended.returncode == 1 and 'the first line is the top' in ended.stderr and api.stat(top) is None


def test_a_person_is_asked_about_a_target_with_nothing_in_common(curlew, api, top, tmp_path):
    plant(api, top, APPS)
    words = 'import', '--delete', write_files(tmp_path / 'conf', {'port': b'81'}), top
    for answer, status, children in (('n\n', 1, ['shop']), ('y\n', 0, ['port'])):
        ended, shown = at_terminal(curlew.environ, *words, answers=[('[y/N]', answer)])
        assert ended == status and 'nothing in common' in shown and api.children(top) == children
    api.put(f'{top}/surplus')
    assert 'in common' not in curlew.run(*words).stderr and api.children(top) == ['port']


@pytest.mark.parametrize('mine', [['thesis.tex'], ['a', *(f'src/{i}.c' for i in range(9))], [f'd/{i}.c' for i in range(9)]])
def test_a_plain_export_does_not_make_delete_trust_a_directory(curlew, api, top, tmp_path, mine):
    plant(api, top, {'/a': b'1', '/b': b'2', '/d': b'3', '/d/e': b'4', '/gone': b'5', '/gone/f': b'6'})
    home = write_files(tmp_path / 'home', dict.fromkeys(mine, b'precious'))
    others = [home / name for name in mine if name != 'a']
    for _ in range(2):
        assert curlew.run('export', '--delete', top, home).returncode == 1
        curlew('export', top, home)
    api.delete(f'{top}/gone', recursive=True)
    curlew('export', top, home)
    ended = curlew.run('export', '--delete', '--yes', top, home)
    assert ended.returncode == 1 and 'files that no export wrote' in ended.stderr and all(file.exists() for file in others)
    for file in others:
        file.unlink()
    if (home / 'src').exists():
        (home / 'src').rmdir()
    curlew('export', '--delete', top, home)
    assert not (home / 'gone').exists() and (home / '.curlew').read_text() == '{"complete":true}\n'


def test_an_export_beside_a_directory_does_not_change_its_meaning(curlew, api, top, tmp_path):
    api.multi({'op': 'create', 'path': f'{top}/u/part/a', 'parents': True, 'ttl_ms': 3600000})
    plant(api, f'{top}/conf', {'': b'stays', '/port': b'80'})
    home = write_files(tmp_path / 'home', {'conf/port': b'81'})
    curlew('export', f'{top}/u', home)
    assert curlew('import', '--dry-run', home / 'conf', f'{top}/conf') == f'~ {top}/conf/port\n'
    for source, part in ((home / 'part', ''), (home, '/part')):
        curlew('import', source, f'{top}/copy{len(part)}')
        assert '"ttl_ms":3600000' in curlew('export', f'{top}/copy{len(part)}{part}/a', '-')


@pytest.mark.parametrize('record, port, says', [(b'url = a.example\n', b'81', ''), (b'{"complete":true}\n', b'80', 'loses its value, because')])
def test_a_stray_record_above_a_directory_empties_no_value(curlew, api, top, tmp_path, record, port, says):
    plant(api, top, {'': b'stays', '/port': b'80'})
    ended = curlew.run('import', write_files(tmp_path / 'home', {'.curlew': record, 'conf/port': b'81'}) / 'conf', top)
    assert ended.returncode == bool(says) and says in ended.stderr and read(api, top) == {'': b'stays', '/port': port}
