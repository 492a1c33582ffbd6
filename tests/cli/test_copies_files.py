# SPDX-License-Identifier: Apache-2.0
"""Export to and import from directories: bytes and names survive unchanged, or a message names the file with the
problem."""
import contextlib
import os
import pathlib
import re
import resource
import signal
import unicodedata

import pytest

from harness.command import warnings
from harness.needs import needs
from harness.pace import patience
from harness.trees import plant, read, write_files
from harness.wait import wait_until
from .terminal import at_terminal

LEFT_OUT = ['.git', '.gitignore', '.svn', '.hg', '.DS_Store', 'app.yml~', '#app.yml#', '.#app.yml', '.app.yml.swp', '..data']


def files_of(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob('*') if path.is_file()}


def test_files_come_back_as_they_were_saved(curlew, top, tmp_path):
    text = 'name;größe\n"a b";1,5\n'
    files = {f'{folder}/{encoding} {len(end)}{ord(end[0])}.csv': text.replace('\n', end).encode(encoding)
             for folder in ('設定', 'إعدادات/настройки') for encoding in ('utf-8', 'utf-8-sig', 'utf-16', 'cp1252') for end in ('\n', '\r\n', '\r')}
    curlew('import', write_files(tmp_path / 'in', files), top)
    curlew('export', top, tmp_path / 'out')
    assert files_of(tmp_path / 'out') == {**files, '.curlew': b'{"complete":true}\n'}
    assert curlew('diff', top, f'file://{tmp_path}/in') == ''


@pytest.mark.deep
def test_every_znode_name_survives_export_and_import(curlew, api, top, tmp_path):
    names = [*LEFT_OUT, '.value', '.acl', '.curlew', '.git~', '%2Egit', 'a%20b', 'a b', 'x%2Fy', '%', '%2', '%00', '...', ' ', '-x', 'ü' * 200, '%41' * 80]
    tree = {'': b'', **{f'/{name}': name.encode() for name in names}, **{f'/{name}/{name}': b'below' for name in names[::2]}}
    tree |= {'/d' + f'/{"deep" * 50}' * depth: b'' for depth in range(25)} | {'/only': b'long children', '/only/' + 'x' * 300: b'\xff'}
    plant(api, top, tree)
    curlew('export', top, tmp_path / 'out')
    ended = curlew.run('import', tmp_path / 'out', f'{top}-copy')
    assert (ended.returncode, warnings(ended)) == (0, '') and read(api, f'{top}-copy') == tree
    assert curlew('diff', f'{top}-copy', os.path.relpath(tmp_path / 'out')) == ''
    api.put(f'{top}/only/' + 'x' * 300, 'other')
    assert curlew.run('diff', top, f'{top}-copy').returncode == 1


def test_import_decodes_and_reports_escaped_names_outside_an_export(curlew, api, top, tmp_path):
    directory = write_files(tmp_path / 'in', {'100%25.txt': b'1', 'a%20b/plain': b'2'})
    ended = curlew.run('import', directory, top)
    assert warnings(ended).splitlines() == [f'curlew: {directory}/100%25.txt is read as the znode "100%.txt"',
                                            f'curlew: {directory}/a%20b is read as the znode "a b"']
    assert api.children(top) == ['100%.txt', 'a b']


def test_files_that_are_added_to_an_export_keep_their_names(curlew, api, top, tmp_path):
    plant(api, top, {'': b''})
    curlew('export', top, tmp_path / 'out')
    curlew('import', write_files(tmp_path / 'out', dict.fromkeys(['100%25.txt', 'a%20b', 'a b', 'x%2Fy'], b'')), top)
    assert api.children(top) == ['100%25.txt', 'a b', 'a%20b', 'x%2Fy']
    ended = curlew.run('import', write_files(tmp_path / 'out', {'a%2520b': b''}), top)
    assert ended.returncode == 64 and re.search('out/a%20b and .*out/a%2520b are the same znode', ended.stderr)


def test_names_that_no_znode_can_have_stop_the_import_before_it_begins(curlew, api, top, tmp_path):
    bad = {os.fsdecode(b'menu\xe9.txt'): 'menu\\xe9.txt', 'z 📄.txt': 'z 📄.txt', 'tab\t': 'tab\\x09', 'a%00': 'a%00', '%2E%2E': '%2E%2E'}
    ended = curlew.run('import', write_files(tmp_path / 'in', dict.fromkeys([*map(str, range(1100)), *bad], b'x')), top)
    assert ended.returncode == 64 and api.stat(top) is None
    assert [shown for shown in bad.values() if f'in/{shown} cannot be a znode' not in ended.stderr] == []


@pytest.mark.parametrize('ours, theirs', [('NFC', 'NFD'), ('NFD', 'NFC')])
def test_import_reports_names_that_differ_only_in_unicode_normalization(curlew, api, top, tmp_path, ours, theirs):
    ours, theirs = (unicodedata.normalize(form, 'grün') for form in (ours, theirs))
    plant(api, top, {f'/{theirs}': b'1'})
    ended = curlew.run('import', write_files(tmp_path / 'in', {ours: b'2'}), top)
    assert ours in ended.stderr and theirs in ended.stderr and read(api, top) == {'': b'', f'/{theirs}': b'1', f'/{ours}': b'2'}


def test_files_of_git_and_editors_are_skipped_and_their_znodes_kept(curlew, api, top, tmp_path):
    directory = write_files(tmp_path / 'in', {'app.yml': b'1', '.git/HEAD': b'', **dict.fromkeys(LEFT_OUT[1:], b'')})
    plant(api, top, {'/.git/config': b'old', '/surplus': b''})
    ended = curlew.run('import', '--delete', directory, top)
    assert [name for name in LEFT_OUT if f'left out {directory}/{name}:' not in ended.stderr] == []
    assert read(api, top) == {'': b'', '/.git': b'', '/.git/config': b'old', '/app.yml': b'1'}
    curlew('import', '--all', directory, f'{top}-all')
    assert api.children(f'{top}-all') == sorted(['app.yml', *LEFT_OUT])
    (directory / 'app.yml').unlink()
    assert 'is empty' in curlew.run('import', '--delete', directory, top).stderr and api.data(f'{top}/app.yml') == b'1'


def test_links_are_followed_unless_they_lead_nowhere_or_upwards(curlew, api, top, tmp_path):
    write_files(tmp_path, {'in/a/file': b'1', 'beside/other': b'2'})
    links = {'in/same': 'a/file', 'in/far': '../beside', 'in/gone': 'nowhere', 'in/self': 'self', 'in/a/up': '..', 'in/out': '..', 'in/root': '/',
             'beside/back': '../in'}
    for name, target in links.items():
        (tmp_path / name).symlink_to(target)
    plant(api, top, {'/gone': b'precious'})
    ended = curlew.run('import', '--delete', tmp_path / 'in', top)
    assert ended.returncode == 0 and re.findall(r'left out \S*/in/(\S+):', ended.stderr) == ['a/up', 'far/back', 'gone', 'out', 'root', 'self']
    assert read(api, top) == {'': b'', '/a': b'', '/a/file': b'1', '/far': b'', '/far/other': b'2', '/gone': b'precious', '/same': b'1'}
    (tmp_path / 'in/a/.value').symlink_to('nowhere')
    assert curlew.run('import', tmp_path / 'in', top).returncode == 74


def test_a_mounted_config_map_is_imported_as_its_keys(curlew, api, top, tmp_path):
    directory = write_files(tmp_path / 'in', {'..2026_12_25.1/app.yml': b'1', '..2026_12_25.1/sub/db.yml': b'2'})
    for name, target in {'..data': '..2026_12_25.1', 'app.yml': '..data/app.yml', 'sub': '..data/sub'}.items():
        (directory / name).symlink_to(target)
    curlew('import', directory, top)
    assert read(api, top) == {'': b'', '/app.yml': b'1', '/sub': b'', '/sub/db.yml': b'2'}


def test_an_export_that_was_not_finished_is_not_imported(curlew, api, top, tmp_path):
    tree = {'': b'', '/a': b'1', '/large': b'x' * 100000, '/z': b'2'}
    plant(api, top, tree)
    curlew('export', top, tmp_path / 'out')

    def small_disk():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (1000, 1000))
    with curlew.start('export', top, tmp_path / 'out', preexec_fn=small_disk) as process:
        assert b'out/large' in process.communicate()[1] and process.returncode == 74
    for record in ((tmp_path / 'out/.curlew').read_bytes(), b'', b'{"path":"/a","ttl_ms":1}\n{"compl'):
        ended = curlew.run('import', write_files(tmp_path / 'out', {'.curlew': record}), top)
        assert ended.returncode == 74 and 'out is an unfinished export' in ended.stderr and read(api, top) == tree
    ended = curlew.run('import', '--delete', write_files(tmp_path / 'out/part', {'a': b'1'}), top)
    assert ended.returncode == 74 and 'out is an unfinished export' in ended.stderr and read(api, top) == tree
    curlew('export', '--delete', top, tmp_path / 'out')
    curlew('import', tmp_path / 'out', top)


def test_metadata_files_of_an_export_may_have_crlf_and_a_bom(curlew, api, top, tmp_path):
    api.multi({'op': 'create', 'path': f'{top}/a', 'parents': True, 'ttl_ms': 3600000, 'acl': ['world:anyone:rd']})
    curlew('export', top, tmp_path / 'out')
    for file in (tmp_path / 'out/.curlew', tmp_path / 'out/.acl'):
        file.write_text(file.read_text(), encoding='utf-8-sig', newline='\r\n')
    curlew('import', tmp_path / 'out', f'{top}-copy')
    assert curlew('export', f'{top}-copy', '-') == curlew('export', top, '-').replace(top, f'{top}-copy')


def test_a_later_export_deletes_files_only_on_demand(curlew, api, top, tmp_path):
    plant(api, top, {'/a': b'1', '/b': b'2', '/c/d': b'3', '/e': b'4', '/e/f': b'5'})
    out = write_files(tmp_path / 'out', {'.git/HEAD': b'main'})
    (out / 'link').symlink_to(write_files(tmp_path / 'beside', {'mine': b'precious'}))
    curlew('export', top, out)
    before = files_of(out)
    for path in ('/b', '/c/d', '/e/f', '/e'):
        api.delete(top + path)
    assert 'not part of this copy: 4.' in curlew.run('export', top, out).stderr
    assert 'deleting 6 files' in curlew('export', '--delete', '--dry-run', top, out)
    assert at_terminal(curlew.environ, 'export', '--delete', top, out, answers=[('[y/N]', 'n\n')])[0] == 1 and files_of(out) == before
    curlew('export', '--delete', top, out)
    assert files_of(out) == {'.curlew': before['.curlew'], '.git/HEAD': b'main', 'a': b'1', 'c': b''}
    assert files_of(tmp_path / 'beside') == {'mine': b'precious'}


def test_an_export_fails_if_two_znodes_map_to_one_file(curlew, api, top, tmp_path):
    out = write_files(tmp_path / 'out', {'b': b'same'})
    (out / 'a').symlink_to('b')
    curlew('import', out, top)
    curlew('export', top, out)
    api.put(f'{top}/a', 'other')
    ended = curlew.run('export', top, out)
    assert ended.returncode == 74 and 'out/a is also the file of another znode' in ended.stderr
    assert curlew.run('import', out, top).returncode == 74 and api.data(f'{top}/a') == b'other'


@pytest.mark.parametrize('files', [{'thesis.tex': b'precious'}, {'a': b'mine', 'thesis.tex': b'precious', 'src/main.c': b''}])
def test_export_deletes_nothing_in_an_unrelated_directory(curlew, api, top, tmp_path, files):
    plant(api, top, {'/a': b'1'})
    ended = curlew.run('export', '--delete', top, write_files(tmp_path / 'home', files))
    assert ended.returncode == 1 and 'is it the right directory?' in ended.stderr and files_of(tmp_path / 'home') == files


@needs('root')
def test_a_file_of_another_user_above_the_directory_changes_nothing(curlew, api, top, tmp_path):
    write_files(tmp_path, {'in/a': b'mine', '.curlew': b'{"path":"/in/a","data":" and theirs"}\n{"complete":true}\n'})
    os.chown(tmp_path / '.curlew', 65534, -1)
    curlew('import', tmp_path / 'in', top)
    assert api.data(f'{top}/a') == b'mine'


def test_a_directory_with_only_lost_and_found_counts_as_empty(curlew, api, top, tmp_path):
    (tmp_path / 'disk/lost+found').mkdir(parents=True)
    plant(api, top, {'/a': b'1'})
    assert curlew.run('import', '--delete', tmp_path / 'disk', top).returncode == 1 and api.children(top) == ['a']


def test_the_file_of_a_lock_never_becomes_a_znode(curlew, api, top, tmp_path):
    api.request('POST', f'/v1/locks{top}/50%2525/job?ttl=1h', b'me')
    for options in (['-a'], [], []):
        curlew('export', *options, top, tmp_path / 'out')
    assert len(list((tmp_path / 'out/50%2525/job').iterdir())) == 1
    curlew('import', tmp_path / 'out', f'{top}-all')
    curlew('import', tmp_path / 'out/50%2525', f'{top}-part')
    assert api.children(f'{top}-all/50%25/job') == api.children(f'{top}-part/job') == []


def test_diff_reports_missing_znodes(curlew, api, top, tmp_path):
    ended = curlew.run('diff', f'{top}/none', f'{top}/neither')
    assert ended.returncode == 1 and ended.stderr.count('there is no znode') == 2
    api.put(top)
    ended = curlew.run('diff', top, tmp_path)
    assert ended.returncode == 1 and f'{tmp_path} is read as a znode; for the directory write file://{tmp_path}' in ended.stderr


@pytest.mark.parametrize('number', [signal.SIGINT, signal.SIGKILL])
def test_diff_leaves_no_temporary_files_when_it_is_killed(curlew, api, top, tmp_path, number):
    plant(api, top, {'/a': b'secret'})
    (write_files(tmp_path, {'bin/diff': f'#!/bin/sh\npwd >{tmp_path}/where\nexec sleep 60\n'.encode()}) / 'bin/diff').chmod(0o755)
    curlew.environ['PATH'] = f'{tmp_path}/bin:{os.environ["PATH"]}'
    with curlew.start('diff', top, top, start_new_session=True) as process:
        directory = pathlib.Path(wait_until(lambda: (tmp_path / 'where').exists() and (tmp_path / 'where').read_text().strip()))
        assert (directory / 'a/a').read_bytes() == b'secret'
        (os.killpg if number == signal.SIGINT else os.kill)(process.pid, number)
        wait_until(lambda: not directory.exists())
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait(patience(20))
