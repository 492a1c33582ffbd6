# SPDX-License-Identifier: Apache-2.0
"""curlew get, put, rm, ls, tree and api against one node: their output and exit statuses."""
import contextlib
import json
import os
import subprocess

import pytest

from harness.client import Client
from harness.command import Curlew, command
from harness.pace import patience
from .relay import Relay
from .terminal import Shell, at_terminal

BYTES = bytes(range(256)) * 3


def test_a_value_comes_back_byte_for_byte(curlew, top, tmp_path):
    (tmp_path / 'file').write_bytes(BYTES)
    curlew('put', top, '-', stdin=BYTES)
    assert curlew.run('get', top).stdout == BYTES
    curlew('put', f'{top}/deep/er', f'@{tmp_path}/file')
    assert curlew.run('get', f'{top}/deep/er').stdout == BYTES
    curlew('put', top, 'ünï')
    assert curlew('get', top) == 'ünï'
    curlew('put', top, '')
    assert curlew('get', top) == ''


@pytest.mark.parametrize('options', [[], ['--if-version', 0], ['-j', '--yes']])
def test_a_missing_value_empties_nothing(curlew, api, top, options):
    curlew('put', top, 'precious')
    ended = curlew.run('put', *options, top)
    assert ended.returncode == 64 and "''" in ended.stderr and api.data(top) == b'precious'


def test_a_missing_value_makes_or_touches_an_empty_znode(curlew, api, top):
    curlew('put', f'{top}/a')
    curlew('put', f'{top}/a')
    assert api.data(f'{top}/a') == b'' and api.stat(f'{top}/a')['version'] == 1
    assert [curlew.run('put', f'{top}/a', *words).returncode for words in (['--new'], ['--if-version', 0], ['--if-version=0'])] == [2, 2, 2]
    assert curlew('put', f'{top}/b', '--dry-run') == f'would set {top}/b to 0 bytes\n' and api.children(top) == ['a']


@pytest.mark.parametrize('exists', [False, True])
def test_put_without_a_value_does_not_empty_a_value_written_concurrently(daemon, api, top, tmp_path, exists):
    if exists:
        api.put(top)
    with contextlib.closing(Relay(daemon.port)) as relay:
        relay.before = {b'PUT ': lambda: api.put(top, 'precious')}
        assert Curlew(relay.url, home=tmp_path).run('put', top).returncode == 64
    assert api.data(top) == b'precious'


@pytest.mark.parametrize('line', ['"$0" put $1 <file', 'cat file | "$0" put $1'])
def test_put_without_a_value_refuses_if_standard_input_has_data(curlew, api, top, tmp_path, line):
    (tmp_path / 'file').write_text('text')
    os.mkfifo(tmp_path / 'written')  # makes sure that the pipe has its data before curlew starts
    line = line.replace('cat file | ', '{ cat file; : >written; } | { : <written; ') + ('; }' if '|' in line else '')
    ended = subprocess.run(['sh', '-c', line, command(), top], env=curlew.environ, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ended.returncode == 64 and 'give - ' in ended.stderr and api.stat(top) is None


def test_a_pipe_that_stays_silent_is_not_waited_for(curlew, api, top):
    with curlew.start('put', top) as process:
        assert process.wait(patience(20)) == 0 and api.data(top) == b''


@pytest.mark.parametrize('value', ['-v', '-y', '-5', '-Xmx512m', '--verbose', '--wait'])
def test_the_last_argument_is_the_value_even_if_it_looks_like_an_option(curlew, api, top, value):
    curlew('put', top, value)
    assert api.data(top) == value.encode()
    curlew('api', '--wait', '5s', 'PUT', f'/v1/znodes{top}/api', value)
    assert api.data(f'{top}/api') == value.encode()


def test_options_may_come_before_or_after_the_value(curlew, api, top):
    for words in ([top, '-j', 'x'], [top, 'x', '-j'], ['-j', '--', top, 'x'], ['-j', top, '--', 'x']):
        assert json.loads(curlew('put', *words))['path'] == top and api.data(top) == b'x'
    assert curlew('--wait', '5s', 'get', top) == 'x'
    assert 'curl ' in curlew.run('api', 'DELETE', f'/v1/znodes{top}', '--curl').stderr and api.stat(top) is None


def test_a_dash_is_never_a_file(curlew, top):
    curlew('put', top, '@-', stdin=b'@daily')
    assert curlew('get', top) == '@daily' and 'pipe a value that begins with @' in curlew.run('put', top, '@daily').stderr
    assert curlew.run('watch', top, '--into', '-').returncode == 64


def test_special_characters_in_names_are_taken_literally(curlew, api, top):
    name = f'{top}/a b?c#d%25&+ü'
    curlew('put', name, 'x')
    assert api.data(name) == b'x'
    assert curlew('get', name) == 'x'
    assert curlew('ls', top[1:] + '/') == 'a b?c#d%25&+ü\n'


@pytest.mark.parametrize('words, status, says', [
    (['get', '/nowhere'], 1, '/nowhere does not exist'),
    (['put', '/zookeeper/x', '1'], 77, ''),
    (['put', '/a/../b', '1'], 64, ''),
    (['get'], 64, 'usage: curlew get'),
    (['get', '--frobnicate', '/a'], 64, 'frobnicate'),
    (['put', '/a', '--if-version', 'x'], 64, 'must be a number'),
    (['put', '/a', '@/no/such/file'], 74, 'No such file'),
    (['frobnicate'], 64, 'unknown subcommand "frobnicate"'),
    (['help', 'frobnicate'], 64, 'unknown subcommand "frobnicate"'),
    (['get', '/a', '--wait', 'soon'], 64, 'a time such as'),
    (['@nowhere', 'get', '/a'], 64, 'cannot look up @nowhere in'),
    (['api', 'GET', 'v1'], 64, 'must begin with a slash'),
])
def test_each_error_has_a_message_and_its_exit_status(curlew, words, status, says):
    ended = curlew.run(*words)
    assert (ended.returncode, ended.stdout) == (status, b'')
    assert ended.stderr.startswith('curlew: ') and says in ended.stderr


def test_a_url_must_be_http_or_https(tmp_path):
    ended = Curlew('ftp://n1', home=tmp_path).run('get', '/a')
    assert ended.returncode == 64 and 'must begin with http:// or https://' in ended.stderr


def test_new_and_if_version_are_enforced(curlew, top):
    curlew('put', '--new', top, 'one')
    assert curlew.run('put', '--new', top, 'two').returncode == 2
    assert curlew.run('put', '--if-version', 1, top, 'two').returncode == 2
    curlew('put', '--if-version', 0, top, 'two')
    assert curlew.run('rm', '--if-version', 0, top).returncode == 2
    assert curlew('get', top) == 'two'
    curlew('rm', '--if-version', 1, top)
    assert curlew.run('get', top).returncode == 1


def test_a_subtree_is_deleted_on_demand_only(curlew, api, top):
    for name in 'abc':
        curlew('put', f'{top}/{name}')
    refused = curlew.run('rm', top)
    assert refused.returncode == 2
    assert refused.stderr == f'curlew: {top} has 3 children, nothing was deleted; `rm -r` deletes them too\n'
    assert curlew('rm', '-r', '--dry-run', top) == f'would delete {top} and 3 below it\n'
    assert len(api.children(top)) == 3
    curlew('rm', '-r', top)
    assert api.stat(top) is None


def test_a_large_subtree_is_deleted_in_pieces(start, tmp_path):
    curlew = Curlew(f'127.0.0.1:{start("--max-transaction-nodes", 1000).port}', home=tmp_path)
    ops = [{'op': 'create', 'path': f'/large/n{i}', 'parents': True} for i in range(600)]
    for part in (ops, [{**op, 'path': op['path'] + 'x'} for op in ops]):
        curlew('api', 'POST', '/v1/multi', json.dumps({'ops': part}))
    curlew('rm', '-r', '/large')
    assert curlew('ls') == 'zookeeper\n'


def test_each_piece_of_a_delete_checks_the_version(start, tmp_path):
    node = start('--max-transaction-nodes', 1000)
    api = Client(node.port)
    for part in range(3):
        api.multi(*({'op': 'create', 'path': f'/large/{part}-{i}', 'parents': True} for i in range(600)))
    with contextlib.closing(Relay(node.port)) as relay:
        relay.before = {b'DELETE /v1/znodes/large?recursive&limit': lambda: api.put('/large', 'precious')}
        assert Curlew(relay.url, home=tmp_path).run('rm', '-r', '--if-version', 0, '/large').returncode == 2
    assert api.data('/large') == b'precious'


def test_lists_are_lines_with_tabs(curlew, api, top):
    curlew('put', f'{top}/b/c', 'value')
    curlew('put', f'{top}/a', 'xyz')
    curlew('put', f'{top}/a', 'wxyz')
    assert curlew('ls', top) == 'a\nb\n'
    first, second = (line.split('\t') for line in curlew('ls', '-l', top).splitlines())
    assert first[:3] == ['a', '4', '1'] and first[3].endswith('Z') and first[4:] == ['0', '-']
    assert second[0] == 'b' and second[4] == '1'
    assert curlew('tree', top) == f'{top}\n  a\n  b\n    c\n'
    assert curlew('tree', '-L', 1, '-d', top) == f'{top}\n  a = wxyz\n  b\n'
    assert [json.loads(line)['path'] for line in curlew('tree', '-j', top).splitlines()] == \
        [top, f'{top}/a', f'{top}/b', f'{top}/b/c']


def test_long_lists_are_complete(curlew, api, top):
    names = [f'n{i:04}' for i in range(2500)]
    curlew('put', top)
    for at in range(0, len(names), 500):
        api.multi(*({'op': 'create', 'path': f'{top}/{name}'} for name in names[at:at + 500]))
    assert curlew('ls', top).split() == names
    assert len(curlew('ls', '-l', top).splitlines()) == len(names)


def test_json_is_that_of_the_api(curlew, api, top):
    written = json.loads(curlew('put', '-j', top, 'x'))
    assert written['path'] == top and written['stat'] == api.stat(top)
    assert curlew('get', '-j', top).encode() == api.get(top).body
    assert json.loads(curlew('-j', 'ls').splitlines()[0])['path'].count('/') == 1
    problem = json.loads(curlew.run('get', '-j', '/nowhere').stderr)
    assert problem['code'] == 'NONODE'


def test_any_request_can_be_sent(curlew, top):
    assert json.loads(curlew('api', '/v1/cluster'))['voters'] == 1
    created = json.loads(curlew('api', 'POST', f'/v1/znodes{top}', 'x'))
    assert created['path'] == top
    assert 'X-Zxid' not in curlew('api', 'GET', f'/v1/znodes{top}?raw')
    assert curlew('api', '--dry-run', 'DELETE', f'/v1/znodes{top}') == f'would send DELETE /v1/znodes{top}\n'
    assert curlew('get', top) == 'x'


def test_the_printed_curl_command_sends_the_same_request(curlew, api, top):
    ended = curlew.run('put', '--curl', '--if-version', '-1', top, "it's $HOME `id`")
    line, = ended.stderr.splitlines()
    assert api.stat(top)['version'] == 0
    shown = subprocess.run(['bash', '-c', line], capture_output=True, check=True, text=True)
    assert json.loads(shown.stdout)['stat']['version'] == 1
    assert curlew('get', top) == "it's $HOME `id`"


def test_a_failed_write_of_the_output_is_an_error(curlew, top):
    curlew('put', top, 'x' * 100000)
    with open('/dev/full', 'wb') as full:
        ended = subprocess.run([*curlew.start('--version').args[:1], 'get', top], env=curlew.environ, stdout=full,
                               stderr=subprocess.PIPE, timeout=20)
    assert ended.returncode not in (0, 1)
    assert b'No space left on device' in ended.stderr


@pytest.mark.parametrize('words', [
    ['put', '', 'x'], ['get', ''], ['import', '--delete', '.', ''], ['lock', '', 'true'], ['lock', '/', 'true'], ['lock', '-N', 0, '/a', 'true'],
    ['lock', '-N', -1, '/a', 'true'], ['lock', '-E', 300, '/a', 'true']])
def test_empty_paths_and_invalid_lock_arguments_are_refused(curlew, words):
    """An empty path usually comes from an unset variable, and would otherwise mean the root."""
    assert curlew.run(*words).returncode == 64


def test_a_closed_output_is_an_error(curlew, top):
    curlew('put', top, 'x')
    ended = subprocess.run(['sh', '-c', '"$0" get $1 >&-', curlew.program, top], env=curlew.environ, capture_output=True, timeout=patience(40), check=False)
    assert ended.returncode == 74 and b'the output cannot be written' in ended.stderr


# ---- At a terminal

def test_a_terminal_gets_columns_and_a_final_newline(curlew, top):
    curlew('put', f'{top}/name', 'dark')
    assert at_terminal(curlew.environ, 'get', f'{top}/name') == (0, 'dark\n')
    status, shown = at_terminal(curlew.environ, 'ls', '-l', top)
    head, row = shown.splitlines()
    assert status == 0 and '\t' not in shown and '\033' not in shown
    assert head.index('version') == row.index('0 ') and '4 bytes' in row
    assert '\033[1;34m' in at_terminal(curlew.environ, 'ls', colours=True)[1]


def test_values_cannot_send_escape_sequences_to_a_terminal(curlew, top):
    curlew('put', top, 'a\033[2Jb\u009bc\nd')
    assert at_terminal(curlew.environ, 'tree', '-d', top) == (0, f'{top} = a?[2Jb?c...\n')


@pytest.mark.parametrize('answer, status', [('n\n', 1), ('y\n', 0)])
def test_rm_asks_at_a_terminal_before_it_deletes_a_subtree(curlew, api, top, answer, status):
    curlew('put', f'{top}/a/b')
    ended, shown = at_terminal(curlew.environ, 'rm', '-r', top, answers=[('[y/N]', answer)])
    assert f'delete {top} and 2 below it? [y/N]' in shown
    assert ended == status and (api.stat(top) is None) == (status == 0)


@pytest.mark.parametrize('line', ['echo new | curlew @prod put {0}/a -', 'curlew export {0}/a - | curlew import --delete - {0}',
                                  'curlew @prod rm {0}/a >/dev/null 2>&1', 'echo {0}/a | while read path; do curlew @prod rm $path; done'])
def test_a_person_is_asked_even_if_standard_input_is_a_pipe(curlew, api, top, tmp_path, line):
    (tmp_path / '.config/curlew').mkdir(parents=True)
    (tmp_path / '.config/curlew/config').write_text(f'[prod]\nurl = 127.0.0.1:{api.port}\nconfirm = yes\n')
    curlew('put', f'{top}/a', 'old')
    with contextlib.closing(Shell(curlew.environ)) as shell:
        for answer, status in (('n', 1), ('y', 0)):
            assert api.data(f'{top}/a') == b'old'
            shell.type(line.format(top) + '; echo status $?\n')
            shell.expect('[y/N]')
            shell.type(f'{answer}\n')
            shell.expect(f'status {status}')
    assert api.data(f'{top}/a') != b'old'


def test_put_at_a_terminal_says_whether_it_created_or_changed(curlew, top):
    assert at_terminal(curlew.environ, 'put', top, '1') == (0, f'created {top}\n')
    assert at_terminal(curlew.environ, 'put', top, '2') == (0, f'changed {top}, now at version 1\n')
