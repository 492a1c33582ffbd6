# SPDX-License-Identifier: Apache-2.0
"""curlew export, import and diff: copying znodes to files and back."""
import json
import os

import pytest

from harness.command import Curlew, root_token
from .relay import Relay
from .terminal import at_terminal

# Maps relative paths to values. Some names need escaping as file names, or have a special meaning in an exported
# directory.
TREE = {'': b'top', '/a': b'one', '/a-b': b'\xff\x00', '/a/b': b'x' * 300000, '/a/c': b'', '/d/.value': b'odd', '/d/50%25': b'percent',
        '/d/ü': 'ü'.encode(), '/text': b'\x01' * 90000}


def fill(curlew, top, tree):
    for path, value in tree.items():
        curlew('put', top + path, '-', stdin=value)


def content(curlew, top):
    """Returns the values of the znode `top` and its descendants, by relative path."""
    paths = [json.loads(line)['path'] for line in curlew('tree', '-j', top).splitlines()]
    return {path[len(top):]: curlew.run('get', path).stdout for path in paths}


@pytest.fixture
def other(start, tmp_path):
    """A second cluster, configured under the name `other`."""
    node = start()
    port = node.port
    (tmp_path / 'token').write_text(root_token(node), encoding='utf-8')
    config = tmp_path / '.config/curlew/config'
    config.parent.mkdir(parents=True)
    config.write_text(f'# clusters\n[none]\nurl = http://127.0.0.1:1\n\n[other]\nurl = 127.0.0.1:{port}\n', encoding='utf-8')
    return Curlew(f'127.0.0.1:{port}', home=tmp_path)


def test_a_subtree_goes_through_files_to_another_cluster(curlew, other, top, tmp_path):
    fill(curlew, top, TREE)
    curlew('export', top, tmp_path / 'out')
    assert (tmp_path / 'out/a/b').read_bytes() == TREE['/a/b'] and (tmp_path / 'out/a/.value').read_bytes() == b'one'
    assert sorted(os.listdir(tmp_path / 'out/d')) == ['%2Evalue', '50%2525', 'ü']
    curlew('@other', 'import', tmp_path / 'out', '/copy/deep')
    assert content(other, '/copy/deep') == {'/d': b'', **TREE}
    assert curlew('@other', 'import', '--dry-run', tmp_path / 'out', '/copy/deep') == ''
    assert curlew('diff', top, '@other:/copy/deep') == ''


@pytest.mark.deep
def test_a_subtree_goes_through_a_pipe(curlew, other, top):
    fill(curlew, top, TREE)
    lines = curlew('export', top, '-')
    assert [json.loads(line)['path'] for line in lines.splitlines()] == \
        [top + path for path in ('', '/a', '/a/b', '/a/c', '/a-b', '/d', '/d/.value', '/d/50%25', '/d/ü', '/text')]
    other('import', '-', '/', stdin=lines.encode())
    assert content(other, '/')['a/b'] == TREE['/a/b']
    assert other.run('import', '-', '/', stdin=b'{"path":"/a/b"}\n{"path":"/c"}\n').returncode == 74


def exported(api, top):
    """Returns everything that is needed to recreate the subtree: its JSON lines without `stat`, with relative paths."""
    lines = api.request('GET', f'/v1/znodes{top}?view=tree&detail=data').json['nodes']
    return [{**{name: value for name, value in line.items() if name != 'stat'}, 'path': line['path'][len(top):]} for line in lines]


def test_json_lines_keep_ttls_containers_acls_and_sequence_counters(curlew, api, top):
    for _ in range(3):
        api.post(f'{top}/queue/job-', 'x', sequential=True, parents=True)
    curlew('rm', f'{top}/queue/job-0000000001')
    api.post(f'{top}/ends', 'soon', ttl='1h')
    api.post(f'{top}/room', 'r', container=True)
    api.post(f'{top}/room/a', 'x')
    api.multi({'op': 'create', 'path': f'{top}/nothing', 'data': None},
              {'op': 'create', 'path': f'{top}/guarded', 'acl': ['world:anyone:r', 'ip:127.0.0.1:cdrwa']})
    curlew('import', '-', f'{top}-copy', stdin=curlew('export', top, '-').encode())
    wanted, got = exported(api, top), exported(api, f'{top}-copy')
    assert got == wanted and {'ttl_ms', 'container', 'next_sequence', 'acl'} <= {name for line in got for name in line}
    assert api.post(f'{top}-copy/queue/job-', 'x', sequential=True).json['path'].endswith('job-0000000003')


def test_import_skips_ephemeral_znodes(curlew, top):
    """The API and `curlewd export` list them in this form. An imported lock entry would hold its lock for ever."""
    curlew('import', '-', top, stdin=b'{"path":"/a","data":"x"}\n{"path":"/a/lock","data":"","encoding":"utf8","ephemeral":true}\n')
    assert curlew('tree', '-d', top) == f'{top} = x\n'


def test_lines_without_data_do_not_change_values(curlew, api, top):
    curlew('put', f'{top}/a', 'precious')
    curlew('import', '-', top, stdin=curlew('tree', '-j', top).encode())
    assert curlew('get', f'{top}/a') == 'precious' and api.stat(f'{top}/a')['version'] == 0
    for mark in ('data_omitted', 'denied'):
        ended = curlew.run('import', '-', f'{top}-copy', stdin=f'{{"path":"/a","{mark}":true}}\n'.encode())
        assert ended.returncode == 74 and 'line 1 has a value that cannot be read' in ended.stderr


@pytest.mark.deep
def test_import_reads_more_input_than_the_limit_for_one_value(curlew, top):
    lines = b'{"path":"/a"}\n' + b''.join(b'{"path":"/a/%d","data":"%s"}\n' % (i, b'x' * 1000000) for i in range(70))
    assert len(curlew('import', '--dry-run', '-', top, stdin=lines).splitlines()) == 71


def test_files_keep_access_lists(curlew, api, top, tmp_path):
    readers, owner = 'world:anyone:r', 'ip:127.0.0.1:cdrwa'
    api.multi({'op': 'create', 'path': f'{top}/guarded', 'parents': True, 'acl': [readers, owner]}, {'op': 'create', 'path': f'{top}/.acl', 'data': 'x'})
    curlew('export', top, tmp_path / 'out')
    assert (tmp_path / 'out/.acl').read_text(encoding='utf-8') == f'{{"path":"/guarded","acl":["{readers}","{owner}"]}}\n'
    curlew('import', tmp_path / 'out', f'{top}-copy')
    assert exported(api, f'{top}-copy') == exported(api, top)
    api.request('PUT', f'/v1/acl{top}/guarded', json.dumps({'acl': [owner, readers]}).encode())
    told = curlew.run('diff', os.path.relpath(tmp_path / 'out'), top)
    assert told.returncode == 1 and f'+{{"path":"/guarded","acl":["{owner}","{readers}"]}}'.encode() in told.stdout
    assert curlew('import', '--dry-run', '--drop-acl', tmp_path / 'out', top) == ''
    assert curlew('import', '--dry-run', tmp_path / 'out', top) == f'@ {top}/guarded\n'
    curlew('import', tmp_path / 'out', top)
    assert exported(api, f'{top}-copy') == exported(api, top)
    (tmp_path / 'out/.acl').unlink()
    assert curlew('diff', os.path.relpath(tmp_path / 'out'), top) == ''


def test_access_lists_stay_with_their_exported_files(curlew, api, top, tmp_path):
    """This holds even if a parent directory is imported, and if a later export into the same directory lacks the
    znode."""
    api.multi({'op': 'create', 'path': f'{top}/part/secret', 'parents': True, 'data': 'precious', 'acl': ['ip:127.0.0.1:cdrwa']},
              {'op': 'create', 'path': f'{top}/part/a/.acl', 'parents': True, 'data': 'x'})
    (tmp_path / 'all').mkdir()
    curlew('export', f'{top}/part', tmp_path / 'all/part')
    wanted = exported(api, f'{top}/part')
    curlew('rm', f'{top}/part/secret')
    curlew('export', f'{top}/part', tmp_path / 'all/part')
    curlew('import', tmp_path / 'all', f'{top}-copy')
    assert exported(api, f'{top}-copy/part') == wanted


def test_a_second_export_removes_a_value_that_became_empty(curlew, top, tmp_path):
    fill(curlew, top, {'': b'old', '/a': b'x'})
    curlew('export', top, tmp_path / 'out')
    curlew('put', top, '')
    curlew('export', top, tmp_path / 'out')
    curlew('import', tmp_path / 'out', f'{top}-copy')
    assert content(curlew, f'{top}-copy') == {'': b'', '/a': b'x'}


def test_a_second_export_converts_between_files_and_directories(curlew, top, tmp_path):
    fill(curlew, top, {'/a': b'one', '/b': b'', '/b/c': b'two'})
    curlew('export', top, tmp_path / 'out')
    curlew('rm', f'{top}/b/c')
    fill(curlew, top, {'/a/c': b'three', '/b': b'four'})
    curlew('export', top, tmp_path / 'out')
    curlew('import', tmp_path / 'out', f'{top}-copy')
    assert content(curlew, f'{top}-copy') == {'': b'', '/a': b'one', '/a/c': b'three', '/b': b'four', '/b/c': b'two'}


def test_import_sets_the_access_list_before_the_value(daemon, curlew, api, top, tmp_path):
    fill(curlew, top, {'': b'', '/password': b'none yet'})

    def lines(acl):
        return f'{{"path":"/a"}}\n{{"path":"/a/password","data":"precious","acl":["{acl}"]}}\n'.encode()
    ended = curlew.run('import', '-', top, stdin=lines('ip:127.0.0.1:r'))
    assert ended.returncode == 77 and 'would lock you out' in ended.stderr and curlew('get', f'{top}/password') == 'none yet'
    relay = Relay(daemon.port)
    try:
        Curlew(relay.url, home=tmp_path)('import', '-', top, stdin=lines('ip:127.0.0.1:cdrwa'))
        sent = b''.join(relay.requests)
    finally:
        relay.close()
    assert 0 <= sent.find(b'PUT /v1/acl') < sent.find(b'precious')
    assert api.request('GET', f'/v1/acl{top}/password').json['acl'] == ['ip:127.0.0.1:cdrwa'] and curlew('get', f'{top}/password') == 'precious'


@pytest.mark.parametrize('line', ['{"path":"/a/b","data":"%%%","encoding":"base64"}', '{"path":"/a/b","data":7}', '{"path":"/a/b","da', 'x'])
def test_a_broken_line_changes_nothing(curlew, top, line):
    for _ in range(2):
        ended = curlew.run('import', '-', top, stdin=f'{{"path":"/a","data":"x"}}\n{line}\n'.encode())
        assert ended.returncode == 74 and 'line 2 ' in ended.stderr
    assert curlew.run('get', top).returncode == 1


def test_import_sends_only_the_differences(curlew, api, top, tmp_path):
    (tmp_path / 'in/sub').mkdir(parents=True)
    for name, text in {'same': '1', 'new': '2', 'sub/changed': '3'}.items():
        (tmp_path / 'in' / name).write_text(text, encoding='utf-8')
    fill(curlew, top, {'/same': b'1', '/sub': b'stays', '/sub/changed': b'old', '/surplus/x': b''})
    plan = ['import', '--delete', tmp_path / 'in', top]
    assert curlew(*plan[:1], '--dry-run', *plan[1:]).splitlines() == \
        [f'+ {top}/new', f'~ {top}/sub/changed', f'- {top}/surplus/x', f'- {top}/surplus']
    difference = curlew.run('diff', top, os.path.relpath(tmp_path / 'in'))
    assert difference.returncode == 1 and b'Only in b: new' in difference.stdout and b'-old' in difference.stdout
    curlew(*plan)
    assert content(curlew, top) == {'': b'', '/new': b'2', '/same': b'1', '/sub': b'stays', '/sub/changed': b'3'}
    assert api.stat(f'{top}/same')['version'] == 0


def test_an_empty_directory_deletes_nothing(curlew, top, tmp_path):
    """An empty directory may be the mount point of a disk that is not mounted."""
    (tmp_path / 'in').mkdir()
    curlew('put', f'{top}/a', 'precious')
    ended = curlew.run('import', '--delete', tmp_path / 'in', top)
    assert ended.returncode == 1 and 'is empty, so nothing was deleted' in ended.stderr
    assert curlew('get', f'{top}/a') == 'precious'
    curlew('import', '--delete', tmp_path / 'in', f'{top}/a')


def test_a_dry_run_writes_no_files(curlew, top, tmp_path):
    (tmp_path / 'out').mkdir()
    (tmp_path / 'out/a').write_text('edited', encoding='utf-8')
    fill(curlew, top, {'/a': b'x'})
    assert curlew('export', '--dry-run', top, tmp_path / 'out') == f'would write 2 znodes to {tmp_path}/out\n'
    assert curlew('backup', '--dry-run', tmp_path / 'backup') == f'would write a backup to {tmp_path}/backup\n'
    assert curlew('watch', '--dry-run', f'{top}/a', '--into', tmp_path / 'out/a') == f'would follow {top}/a\n'
    assert (tmp_path / 'out/a').read_text(encoding='utf-8') == 'edited' and not (tmp_path / 'backup').exists()


def test_import_refuses_a_fifo_instead_of_blocking(curlew, top, tmp_path):
    (tmp_path / 'in').mkdir()
    os.mkfifo(tmp_path / 'in/pipe')
    ended = curlew.run('import', tmp_path / 'in', top)
    assert ended.returncode == 74 and 'in/pipe is neither' in ended.stderr
    assert curlew.run('ls', top).returncode == 1


def test_many_znodes_go_in_several_transactions(curlew, top, tmp_path):
    (tmp_path / 'in').mkdir()
    for i in range(1500):
        (tmp_path / 'in' / f'n{i}').write_text('x' * 1000, encoding='utf-8')
    curlew('import', tmp_path / 'in', top)
    assert len(curlew('ls', top).split()) == 1500


@pytest.mark.parametrize('words, status', [
    (['export', '/nowhere', 'out'], 1), (['import', '/no/such', '/a'], 74), (['diff', '/a', 'no-such'], 74), (['diff', '/a', '@x'], 64)])
def test_a_missing_source_is_an_error(curlew, words, status):
    assert curlew.run(*words).returncode == status


def test_import_of_a_file_of_lines_names_the_command_that_reads_it(curlew, top, tmp_path):
    (tmp_path / 'lines').write_bytes(b'{"path":"/a"}\n{"path":"/a/b"}\n')
    ended = curlew.run('import', tmp_path / 'lines', top)
    assert ended.returncode == 74 and '`curlew import - PATH <FILE`' in ended.stderr


def test_export_with_swapped_arguments_shows_their_order(curlew, top, tmp_path):
    for directory in ('conf', '-', tmp_path):
        ended = curlew.run('export', directory, top)
        assert ended.returncode == 1 and 'the znode comes first' in ended.stderr
    assert curlew.run('export', top, tmp_path).stderr == f'curlew: {top} does not exist\n'


def test_import_asks_before_it_removes_access_lists(curlew, api, other, top):
    """The source has no access lists, and the target has one."""
    curlew('put', f'{top}/closed', 'x')
    api.request('PUT', f'/v1/acl{top}/closed', b'{"acl":["ip:127.0.0.1:cdrwa"]}')
    other('put', '/open/closed', 'x')
    source = f'zookeeper://{other.environ["CURLEW_URL"]}/open'
    ended, shown = at_terminal(curlew.environ, 'import', source, top, answers=[('[y/N]', 'n\n')])
    assert ended == 1 and 'opening 1 to all clients?' in shown
    assert api.request('GET', f'/v1/acl{top}/closed').json['acl'] == ['ip:127.0.0.1:cdrwa']
    assert at_terminal(curlew.environ, 'import', '--drop-acl', source, top)[0] == 0


def test_a_cluster_with_confirm_asks_before_a_write(curlew, other, tmp_path):

    config = tmp_path / '.config/curlew/config'
    token = tmp_path / 'token'
    config.write_text(config.read_text() + f'token-command = cat {token}\nconfirm = yes\n', encoding='utf-8')
    for answer, status in (('n\n', 1), ('y\n', 0)):
        ended, shown = at_terminal(curlew.environ, '@other', 'put', '/asked', '1', answers=[('[y/N]', answer)])
        assert ended == status and 'set /asked to 1 byte?' in shown
    assert other('get', '/asked') == '1'
    shown = curlew.run('@other', 'get', '--curl', '/asked').stderr
    assert 'clw_' not in shown and '$CURLEW_TOKEN' in shown
    token.unlink()
    assert curlew.run('@other', 'get', '/asked').returncode == 64
