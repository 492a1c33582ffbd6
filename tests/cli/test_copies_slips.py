# SPDX-License-Identifier: Apache-2.0
"""curlew import and export: a slip in a path or a directory deletes nothing unnoticed."""
import base64
import json

import pytest

from harness.trees import plant, read, write_files
from .terminal import at_terminal

APPS = {'': b'', '/shop': b'', '/shop/port': b'80'}


def test_keys_that_begin_with_the_target_delete_nothing_in_a_script(curlew, api, top):
    text = json.dumps({'kvs': [{'key': base64.b64encode(f'{top}/db'.encode()).decode(), 'value': 'Mg=='}]}).encode()
    plant(api, top, {'': b'', '/db': b'1'})
    ended = curlew.run('import', '--delete', '-', top, stdin=text)
    assert ended.returncode == 1 and f'`--strip-prefix {top}`' in ended.stderr and read(api, top) == {'': b'', '/db': b'1'}
    ended = curlew.run('import', '--delete', '--strip-prefix', top, '-', top, stdin=text)
    assert (ended.returncode, ended.stderr) == (0, '') and read(api, top) == {'': b'', '/db': b'2'}
    ended = curlew.run('import', '-', top, stdin=text)
    assert ended.returncode == 0 and f'land in {top}{top}' in ended.stderr and api.data(f'{top}{top}/db') == b'2'
    curlew('import', '--delete', '--yes', '-', top, stdin=text)
    api.put(f'{top}{top}/old')
    curlew('import', '--delete', '-', top, stdin=text)
    assert read(api, top) == {'': b'', top: b'', f'{top}/db': b'2'}


@pytest.mark.parametrize('end, options, replaced', [('/', [], True), ('/', ['--dry-run'], False), ('', [], True)])
def test_a_script_is_warned_of_a_target_with_nothing_in_common(curlew, api, top, tmp_path, end, options, replaced):
    plant(api, top, APPS)
    ended = curlew.run('import', '--delete', *options, write_files(tmp_path / 'conf', {'port': b'81'}), top + end)
    assert ended.returncode == 0 and f'{top} has nothing in common with' in ended.stderr
    assert read(api, top) == ({'': b'', '/port': b'81'} if replaced else APPS)


def test_a_person_is_asked_about_a_target_with_nothing_in_common(curlew, api, top, tmp_path):
    plant(api, top, APPS)
    words = 'import', '--delete', write_files(tmp_path / 'conf', {'port': b'81'}), f'{top}/'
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


@pytest.mark.parametrize('record, value, says', [(b'url = a.example\n', b'stays', ''), (b'{"complete":true}\n', b'', 'loses its value, because')])
def test_a_stray_record_above_a_directory_changes_nothing_silently(curlew, api, top, tmp_path, record, value, says):
    plant(api, top, {'': b'stays', '/port': b'80'})
    ended = curlew.run('import', write_files(tmp_path / 'home', {'.curlew': record, 'conf/port': b'81'}) / 'conf', top)
    assert ended.returncode == 0 and says in ended.stderr and read(api, top) == {'': value, '/port': b'81'}
