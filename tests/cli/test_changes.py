# SPDX-License-Identifier: Apache-2.0
"""curlew watch, log and find: live changes, past changes, and commands that run on a change."""
import json
import select
import signal

import pytest

from harness.command import Curlew
from harness.wait import wait_until
from .relay import Relay
from .terminal import Shell


@pytest.fixture
def watch(curlew):
    """Starts `curlew watch` in the background."""
    started = []

    def run(*words, by=curlew):
        started.append(by.start('watch', *words))
        return started[-1]

    yield run
    for process in started:
        if process.poll() is None:
            process.send_signal(signal.SIGTERM)
        process.communicate()


def has_input(process):
    return bool(select.select([process.stdout], [], [], 0)[0])


def lines_of(path):
    return path.read_text(encoding='utf-8').splitlines() if path.exists() else []


def test_watch_prints_one_line_per_change(curlew, api, top, watch):
    curlew('put', top)
    process = watch('-r', top)
    # The stream does not report changes from before its start, so repeat the change until a line appears.
    reader = iter(process.stdout.readline, b'')
    wait_until(lambda: curlew('put', f'{top}/a', 'xy') == '' and process.poll() is None and has_input(process), what='a line')
    first = next(reader).decode().rstrip('\n').split('\t')
    assert first[0].endswith('Z') and first[1] in '+~' and first[2] == f'{top}/a' and first[4] == '2'
    curlew('rm', f'{top}/a')
    assert any(line.decode().split('\t')[1:3] == ['-', f'{top}/a'] for line in reader)


def test_watch_at_a_terminal_says_that_it_leaves_out_the_subtree(curlew, top):
    hint = f'changes below {top} are not shown; add -r to see them'
    shell = Shell(curlew.environ)
    try:
        for words, hinted in (('', True), ('-r', False), ('--group', False), ('2>&1 | cat', False)):
            shell.type(f'curlew watch --curl {top} {words}\n')
            assert (hint in shell.expect('/v1/watch')) == hinted
            shell.type('\x03')
            shell.expect('\n> ')
    finally:
        shell.close()


def test_log_lists_past_changes_newest_first(curlew, top):
    for name in 'ab':
        curlew('put', f'{top}/{name}', name)
    curlew('rm', f'{top}/a')
    told = [line.split('\t')[1:3] for line in curlew('log', '--since', '1h', top).splitlines()]
    assert told == [['-', f'{top}/a'], ['+', f'{top}/b'], ['+', f'{top}/a'], ['+', top]]
    assert [json.loads(line)['event'] for line in curlew('log', '-j', top).splitlines()][0] == 'deleted'
    assert curlew('log', '--since', '300d', top) == curlew('log', top)


@pytest.mark.deep
def test_log_warns_if_older_changes_are_gone(start, tmp_path):
    node = start()
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    curlew('put', '/a')
    assert curlew.run('log').stderr == ''
    lines = ''.join(json.dumps({'path': path, 'data': 'x' * 60000}) + '\n' for path in ['/big', *(f'/big/{i}' for i in range(600))])
    curlew('import', '-', '/', stdin=lines.encode())
    assert curlew.run('log', '/a').stderr == 'curlew: the history does not go back further\n'


def test_log_erases_values_or_everything(start, tmp_path):
    node = start()
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    curlew('put', '/oops', 'hunter2')
    curlew('rm', '/oops')
    for wrong in (['--erase'], ['--erase', ''], ['--erase-all', '/oops'], ['--erase', '--erase-all'], ['--erase', '/oops', '--since', '1h']):
        assert curlew.run('log', *wrong).returncode == 64
    assert curlew('log', '--erase', '--dry-run', '/oops') == 'would erase the old values at and below /oops\n'
    assert b'hunter2' in curlew.run('backup', '-').stdout
    assert 'history: 0.' in curlew('log', '--erase', '/ooops') and 'history: 2.' in curlew('log', '--erase', '/oops')
    assert b'hunter2' not in curlew.run('backup', '-').stdout and '/oops' in curlew('log')
    curlew('log', '--erase-all')
    assert curlew('log') == ''


def test_find_selects_by_name_and_age(curlew, top):
    for name in ('x/job-1', 'job-2', 'other'):
        curlew('put', f'{top}/{name}')
    assert curlew('find', top, '-name', 'job-?').splitlines() == [f'{top}/job-2', f'{top}/x/job-1']
    assert len(curlew('find', top, '--newer', '1h').splitlines()) == 5
    assert curlew('find', '-newer', '0s', top) == ''


def test_a_command_runs_for_each_value(curlew, top, watch, tmp_path):
    seen = tmp_path / 'seen'
    curlew('put', top, 'one')
    watch(top, '--', 'sh', '-c', f'cat >>{seen}; echo >>{seen}')
    wait_until(lambda: lines_of(seen) == ['one'])
    curlew('put', top, 'one')  # the same value does not run the command again
    curlew('rm', top)
    curlew('put', top, 'two')
    wait_until(lambda: lines_of(seen) == ['one', 'two'])


@pytest.mark.deep
def test_a_file_follows_a_value(curlew, top, watch, tmp_path):
    file, runs = tmp_path / 'app.conf', tmp_path / 'runs'
    curlew('put', top, 'a=1')
    process = watch(top, '--into', file, '--filter', 'tr a-z A-Z', '--', 'sh', '-c', f'cat {file} >>{runs}; echo >>{runs}; ! grep -q BAD {file}')
    wait_until(lambda: lines_of(file) == ['A=1'] and lines_of(runs) == ['A=1'])
    curlew('put', top, 'bad')
    wait_until(lambda: lines_of(runs) == ['A=1', 'BAD'])
    wait_until(lambda: lines_of(file) == ['A=1'], what='the old text')
    curlew('rm', top)
    curlew('put', top, 'a=2')
    wait_until(lambda: lines_of(file) == ['A=2'])
    process.terminate()
    assert b'restored the previous contents' in process.communicate()[1]


def test_terminated_agent_restores_the_old_text_if_its_command_fails(curlew, top, watch, tmp_path):
    """SIGTERM takes effect only after the update, so the file does not keep a text that the service has refused."""
    file, begun, over = (tmp_path / name for name in ('app.conf', 'begun', 'over'))
    file.write_text('old', encoding='utf-8')
    curlew('put', top, 'new')
    process = watch(top, '--into', file, '--', 'sh', '-c', f'touch {begun}; while [ ! -e {over} ]; do sleep 0.1; done; exit 1')
    wait_until(begun.exists)
    assert lines_of(file) == ['new']
    process.terminate()
    over.touch()
    assert b'restored the previous contents' in process.communicate()[1]
    assert process.returncode == -signal.SIGTERM and lines_of(file) == ['old']


@pytest.mark.deep
def test_a_file_that_cannot_be_written_is_tried_again(curlew, top, watch, tmp_path):
    curlew('put', top, 'text')
    process = watch(top, '--into', tmp_path / 'later/file')
    assert b'cannot be replaced: No such file' in process.stderr.readline()
    (tmp_path / 'later').mkdir()
    wait_until(lambda: lines_of(tmp_path / 'later/file') == ['text'])


def test_symbolic_link_and_mode_of_a_file_are_preserved(curlew, top, watch, tmp_path):
    (tmp_path / 'real').write_text('old', encoding='utf-8')
    (tmp_path / 'real').chmod(0o640)
    (tmp_path / 'link').symlink_to('real')
    curlew('put', top, 'new')
    watch(top, '--into', tmp_path / 'link')
    wait_until(lambda: lines_of(tmp_path / 'real') == ['new'])
    assert (tmp_path / 'link').is_symlink() and (tmp_path / 'real').stat().st_mode & 0o777 == 0o640


@pytest.mark.deep
def test_a_file_has_the_members_of_a_group(curlew, top, watch, tmp_path):
    file = tmp_path / 'backends'
    member = curlew.start('api', 'POST', f'/v1/groups{top}', '10.0.0.7:8080')
    watch('--group', top, '--into', file)
    wait_until(lambda: lines_of(file) == ['10.0.0.7:8080'])
    other = curlew.start('api', 'POST', f'/v1/groups{top}', '10.0.0.8:8080')
    wait_until(lambda: lines_of(file) == ['10.0.0.7:8080', '10.0.0.8:8080'])
    for process, left in ((member, ['10.0.0.8:8080']), (other, [])):
        process.kill()
        process.communicate()
        wait_until(lambda: lines_of(file) == left)


def test_watch_of_a_group_begins_with_its_current_members(curlew, top, watch):
    curlew('api', 'POST', f'/v1/groups{top}?ttl=1m', '10.0.0.7:8080')
    process, as_json = watch('--group', top), watch('--group', '-j', top)
    wait_until(lambda: has_input(process) and has_input(as_json), what='a line')
    first = process.stdout.readline().decode().split('\t')
    assert first[0] > '2020' and first[1:5] == ['+', f'{top}/member-0000000000', '0', '13']
    member = json.loads(as_json.stdout.readline())
    assert len(first) == 6 and (member['path'], member['data']) == (first[2], '10.0.0.7:8080')
    curlew('api', 'POST', f'/v1/groups{top}?ttl=1m', '10.0.0.8:8080')
    assert process.stdout.readline().decode().split('\t')[1:3] == ['+', f'{top}/member-0000000001']


def test_a_terminal_shows_the_values_of_members(curlew, top):
    shell = Shell(curlew.environ)
    try:
        shell.type(f'curlew watch --group {top}\n')
        shell.expect(f'{top} has no members yet')
        curlew('api', 'POST', f'/v1/groups{top}?ttl=1m', '10.0.0.7:8080')
        label = f'{top}/member-0000000000 = 10.0.0.7:8080'
        shell.expect(f'+  {label}')
        shell.type('\x03')
        shell.expect('> ')
        shell.type(f'curlew watch --group {top}\n')
        shown = shell.expect(f'+  {label}')
        curlew('rm', f'{top}/member-0000000000')
        assert 'no members' not in shown + shell.expect(f'-  {top}/member-0000000000\n')
    finally:
        shell.close()


def test_watch_ends_when_its_reader_closes_the_pipe(curlew, top, watch):
    curlew('put', top)
    process = watch(top)
    wait_until(lambda: curlew('put', top, 'x') == '' and has_input(process), what='a line')
    process.stdout.close()
    wait_until(lambda: curlew('put', top, 'x') == '' and process.poll() is not None)
    assert process.returncode == -signal.SIGPIPE
    process.stdout = None


@pytest.mark.deep
def test_watch_survives_restarts_of_nodes(cluster, tmp_path, watch):
    seen = tmp_path / 'seen'
    curlew = Curlew(*(f'{node.host}:{node.port}' for node in cluster), home=tmp_path)
    curlew('put', '/followed', '1')
    streaming = watch('/followed', by=curlew)
    watch('/followed', '--', 'sh', '-c', f'cat >>{seen}; echo >>{seen}', by=curlew)
    wait_until(lambda: lines_of(seen) == ['1'])
    wait_until(lambda: curlew('put', '/followed', '1') == '' and has_input(streaming), what='a line')
    for number, node in enumerate(cluster[:2], 2):
        assert node.terminate() == 0
        curlew('put', '/followed', number)
        node.start()
    wait_until(lambda: lines_of(seen)[-1:] == ['3'])
    assert lines_of(seen) == sorted(set(lines_of(seen)))
    version = json.loads(curlew('get', '-j', '/followed'))['stat']['version']
    for line in iter(streaming.stdout.readline, b''):
        if int(line.split(b'\t')[3]) == version:
            break


def test_watch_continues_after_a_429(curlew, daemon, top, watch, tmp_path):
    """A node may reply 429 when many clients reconnect at the same time."""
    file, relay = tmp_path / 'file', Relay(daemon.port)
    through = Curlew(relay.url, home=tmp_path)
    try:
        curlew('put', top, '1')
        watch(top, '--into', file, by=through)
        streaming = watch(top, by=through)
        wait_until(lambda: lines_of(file) == ['1'])
        wait_until(lambda: curlew('put', top, '1') == '' and has_input(streaming), what='a line')
        for begin in (b'GET /v1/watch', b'GET /v1/znodes'):
            relay.refuses = begin
            relay.cut()
            wait_until(lambda: relay.refuses is None, what='a refusal')
        curlew('put', top, '2')
        wait_until(lambda: lines_of(file) == ['2'])
        version = json.loads(curlew('get', '-j', top))['stat']['version']
        assert any(int(line.split(b'\t')[3]) == version for line in iter(streaming.stdout.readline, b''))
    finally:
        relay.close()
