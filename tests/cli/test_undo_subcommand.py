# SPDX-License-Identifier: Apache-2.0
"""curlew undo, and the zxids and times that curlew log shows for it."""
import json
import time

import pytest

from harness.client import Client, expect
from harness.command import Curlew
from harness.wait import wait_until
from .terminal import Shell, at_terminal


def log(curlew, path):
    return [line.split('\t') for line in curlew('log', path).splitlines()]


def test_undo_reverts_the_last_change_and_a_second_undo_reverts_the_undo(curlew, top):
    for value in ('first', 'good', 'bad'):
        curlew('put', f'{top}/a', value)
    assert curlew('undo', '--dry-run', top) == f'~ {top}/a\n'
    assert curlew('get', f'{top}/a') == 'bad'
    for value in ('good', 'bad'):
        assert curlew('undo', top) == f'~ {top}/a\n'
        assert curlew('get', f'{top}/a') == value


def test_the_log_at_a_terminal_does_not_show_replaced_values_as_new_ones(start, tmp_path):
    port = start().port
    curlew = Curlew(f'127.0.0.1:{port}', home=tmp_path)
    curlew('put', '/db', 'one')
    expect(Client(port).request('PUT', '/v1/history/db'), 201)
    curlew('put', '/db', 'two')
    status, shown = at_terminal(curlew.environ, 'log', '/db')
    assert status == 0 and 'version 1' in shown and 'one' not in shown


def test_undo_brings_a_deleted_subtree_back(curlew, top):
    curlew('put', f'{top}/a/b', 'precious')
    curlew('rm', '-r', top)
    orphan = curlew.run('undo', f'{top}/a')
    assert orphan.returncode == 1 and 'parent first' in orphan.stderr
    assert json.loads(curlew('undo', '-j', top))['paths'] == [top, f'{top}/a', f'{top}/a/b']
    assert curlew('get', f'{top}/a/b') == 'precious'


def test_undo_keeps_what_changed_elsewhere_during_a_deletion(curlew, api, top):
    paths = [f'{top}/svc', f'{top}/svc/a', f'{top}/svc/b']
    for path in paths:
        api.put(path, parents=True)
    for path in reversed(paths):
        api.put(f'{top}/other', path)
        api.delete(path)
    status, shown = at_terminal(curlew.environ, 'undo', top, answers=[('[y/N]', 'y\n')])
    assert status == 0 and shown.startswith(''.join(f'+ {path}\n' for path in paths)) and shown.endswith(f' {top}/svc\n')
    assert (api.children(paths[0]), curlew('get', f'{top}/other')) == (['a', 'b'], paths[0])


def test_undo_to_accepts_the_zxid_that_log_shows(curlew, api, top):
    zxids = [api.put(top, value).zxid for value in ('good', 'bad', 'worse')]
    assert [int(line[6]) for line in log(curlew, top)] == zxids[::-1]
    assert f'zxid {zxids[0]}\n' in at_terminal(curlew.environ, 'log', top)[1]
    curlew('undo', top, '--to', zxids[0])
    assert curlew('get', top) == 'good'
    again = curlew.run('undo', top, '--to', zxids[0])
    assert (again.returncode, again.stdout) == (0, b'') and 'nothing to undo' in again.stderr


def test_until_keeps_later_changes_and_says_what_stays(curlew, api, top):
    api.put(f'{top}/a', 'good', parents=True)
    good = api.put(f'{top}/b', 'good').zxid
    bad = expect(api.multi(*[{'op': 'set', 'path': f'{top}/{name}', 'data': 'bad'} for name in 'ab']), 200).zxid
    api.put(f'{top}/b', 'later')
    api.put(f'{top}/c', 'later')
    for words in ['--until', bad], ['--to', bad, '--until', good], ['--to', good, '--until', '10m'], ['--to', good, '--until=']:
        assert curlew.run('undo', top, *words).returncode == 64
    ended = curlew.run('undo', top, '--to', good, '--until', bad)
    assert (ended.returncode, ended.stdout.decode()) == (0, f'~ {top}/a\n') and f'{top}/b stays as it is' in ended.stderr
    assert [curlew('get', f'{top}/{name}') for name in 'abc'] == ['good', 'later', 'later']


def test_undo_to_accepts_the_time_that_log_shows(curlew, api, top):
    hours = 12 - time.gmtime().tm_hour  # a time zone near noon, so that the date does not change during the test
    curlew.environ['TZ'] = f'AAA{-hours}'
    second = api.put(top, 'good').json['stat']['mtime'] // 1000
    shown = log(curlew, top)[0][0]
    wait_until(lambda: time.time() > second + 1.01, what='the next second')
    local = time.gmtime(second + hours * 3600)
    for text in (shown, *(time.strftime(form, local) for form in ('%T', '%F %T', '%FT%T'))):
        api.put(top, 'bad')
        curlew('undo', top, '--to', text)
        assert curlew('get', top) == 'good', text
    assert curlew('undo', top, '--to', '1h') == f'- {top}\n'


@pytest.mark.parametrize('to', ['', 'yesterday', '-5', '25:00', '2026-02-30 10:00', '2999-01-01T00:00:00Z', '99999999', '9' * 30, '999999d'])
def test_an_invalid_time_or_zxid_changes_nothing(curlew, top, to):
    curlew('put', top, 'stays')
    assert curlew.run('undo', top, f'--to={to}').returncode == 64
    assert curlew('get', top) == 'stays'


def test_a_missing_or_unknown_path_changes_nothing(curlew, top):
    curlew('put', top, 'stays')
    assert [curlew.run('undo', *words).returncode for words in ([], [''], [top + '/never'])] == [64, 64, 1]
    assert curlew('get', top) == 'stays'


def test_undo_asks_at_a_terminal_and_keeps_a_change_made_during_the_question(curlew, top):
    for value in ('good', 'bad'):
        curlew('put', top, value)
    status, shown = at_terminal(curlew.environ, 'undo', top, answers=[('[y/N]', 'n\n')])
    assert (status, curlew('get', top)) == (1, 'bad') and shown.startswith(f'~ {top}\n')
    shell = Shell(curlew.environ)
    try:
        shell.type(f'curlew undo {top}; echo "status $?."\n')
        shell.expect('[y/N]')
        curlew('put', top, 'newer')
        shell.type('y\n')
        shell.expect('status 2.')
    finally:
        shell.close()
    assert curlew('get', top) == 'newer'


@pytest.mark.deep
def test_a_deletion_in_several_transactions_prints_its_undo_command(start, tmp_path):
    curlew = Curlew(f'127.0.0.1:{start("--max-transaction-nodes", 1000).port}', home=tmp_path)
    lines = ''.join(json.dumps({'path': path, 'data': path}) + '\n' for path in ['/big', *(f'/big/{i}' for i in range(2500))])
    curlew('import', '-', '/big', stdin=lines.encode())
    was = curlew('export', '/big', '-').splitlines()[1:]
    shown = at_terminal(curlew.environ, 'rm', '-r', '--yes', '/big')[1]
    words = shown.split('to undo all: curlew ')[1].splitlines()[0].split()
    assert len(curlew(*words).splitlines()) == 2501
    assert curlew('export', '/big', '-').splitlines()[1:] == was


def test_an_import_in_several_transactions_prints_its_undo_command(curlew, top, tmp_path):
    (tmp_path / 'in').mkdir()
    for i in range(1500):
        (tmp_path / f'in/{i}').write_text('x')
    curlew('put', top, 'before')
    shown = at_terminal(curlew.environ, 'import', tmp_path / 'in', top)[1]
    refused = curlew.run('undo', '--dry-run', top)
    assert refused.returncode == 1 and 'half of an import' in refused.stderr
    curlew(*shown.split('to undo all: curlew ')[1].splitlines()[0].split())
    assert (curlew('ls', top), curlew('get', top)) == ('', 'before')


def test_log_includes_changes_from_before_the_history_was_kept(curlew, top):
    curlew('put', top, 'early')
    curlew('api', 'PUT', f'/v1/history{top}')
    curlew('put', top, 'late')
    ended = curlew.run('log', top)
    assert [line.split('\t')[1] for line in ended.stdout.decode().splitlines()] == ['~', '+'] and ended.stderr == ''


@pytest.mark.parametrize('most, pages', [(10000, 2), (100, 7)])
def test_log_asks_for_large_pages_if_the_node_allows_them(start, tmp_path, most, pages):
    node = start('--max-list-items', most)
    paths = [f'/{number}' for number in range(550)]
    expect(Client(node.port).multi(*[{'op': 'create', 'path': path} for path in paths]), 200)
    ended = Curlew(f'127.0.0.1:{node.port}', home=tmp_path).run('log', '--json', '--curl')
    assert [json.loads(line)['path'] for line in ended.stdout.splitlines()] == paths[::-1]
    assert ended.stderr.count('/v1/history') == pages
