# SPDX-License-Identifier: Apache-2.0
"""`curlew run`: a command gets all its variables from one moment, or does not start."""
import itertools
import signal
import time

import pytest

from harness.client import Client, expect
from harness.command import Curlew
from harness.loopback import loopback_address
from harness.node import Daemon
from .closed_site import Site
from .fake_node import node_that_replies
from .meddler import meddler
from .terminal import at_terminal

FAILED = 125
ENTRY_MAX = 128 << 10


def plant(api, top, values):
    for path, value in values.items():
        assert api.put(f'{top}/{path}'.rstrip('/'), value, parents=True).status in (200, 201)


def added(curlew, *words):
    """Returns the variables that the command has and `curlew` had not. Fails if a name occurs twice."""
    entries = [entry.split('=', 1) for entry in curlew('run', *words, '--', 'env', '-0').split('\0')[:-1]]
    assert len(entries) == len(dict(entries))
    return {name: value for name, value in entries if curlew.environ.get(name) != value}


def test_znodes_become_variables_with_their_exact_text(curlew, api, top):
    odd = 'a "b" \'c\' $(id) é\n\nd\n'
    plant(api, top, {'': 'unused', 'db': 'own', 'db/max-size.v2': '025', 'empty': '', 'Odd_1': odd, 'a/' * 29 + 'a': 'deep'})
    expect(api.post(f'{top}/box', container=True), 201)
    wanted = {'DB': 'own', 'DB_MAX_SIZE_V2': '025', 'EMPTY': '', 'ODD_1': odd, 'A_' * 29 + 'A': 'deep'}
    assert added(curlew, top) == added(curlew, top[1:]) == wanted
    assert added(curlew, top, '--prefix', 'app_') == {f'app_{name}': value for name, value in wanted.items()}


def test_the_root_can_be_the_path(start, tmp_path):
    node = start()
    plant(Client(node.port), '', {'a/b': '1', 'c': '2'})
    assert added(Curlew(f'127.0.0.1:{node.port}', home=tmp_path), '/') == {'A_B': '1', 'C': '2'}


def test_a_later_path_wins(curlew, api, top):
    plant(api, top, {'common/a': '1', 'common/b': '1', 'common/c': '1', 'app/b': '2', 'app/c': '2'})
    curlew.environ.update(C='2')
    assert added(curlew, f'{top}/common', f'{top}/app') == {'A': '1', 'B': '2'}
    assert curlew('run', '--dry-run', f'{top}/common', f'{top}/app', '--', 'echo', 'started') == 'A\nB\nC\n'


@pytest.mark.parametrize('dry', [[], ['--dry-run']], ids=repr)
def test_a_variable_with_another_value_starts_nothing(curlew, api, top, dry):
    plant(api, top, {'other': 'secret', 'empty': 'secret', 'emptied': '', 'equal': 'same\n', 'kept': 'secret'})
    curlew.environ.update(OTHER='private', EMPTY='', EMPTIED='private', EQUAL='same', KEPT='private')
    ended = curlew.run('run', *dry, '--keep', 'KEPT', top, '--', 'echo', 'started')
    *named, advice = ended.stderr.splitlines()
    assert (ended.returncode, ended.stdout) == (FAILED, b'')
    assert [line.split()[1] for line in named] == ['EMPTIED', 'EMPTY', 'OTHER']
    assert '--keep NAME' in advice and '--override' in advice
    assert 'secret' not in ended.stderr and 'private' not in ended.stderr


@pytest.mark.parametrize('options, changed', [('--keep A --keep B', 'C'), ('--override', 'ABC'), ('--override --keep B', 'AC'),
                                              ('--keep A --keep B --keep C --keep GONE', 'C'), ('--override --keep C --keep AB', 'ABC')])
def test_the_options_say_which_value_wins(curlew, api, top, options, changed):
    plant(api, top, dict.fromkeys('abc', 'znode'))
    curlew.environ.update(A='mine', B='', AB='mine')
    assert added(curlew, *options.split(), top) == dict.fromkeys(changed, 'znode')
    assert curlew('run', *options.split(), top, '--', 'sh', '-c', 'echo "${A+a}${B+b}$AB"') == 'abmine\n'
    assert curlew('run', '--dry-run', *options.split(), top) == 'A\nB\nC\n'


def test_a_misspelled_name_does_not_let_the_znode_win(curlew, api, top):
    plant(api, top, {'db/host': 'production'})
    curlew.environ.update(DB_HOST='staging')
    ended = curlew.run('run', '--override', '--keep', 'DB_HOTS', top, '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (FAILED, b'') and '--keep DB_HOTS names neither' in ended.stderr


def test_names_can_keep_their_case(curlew, api, top):
    plant(api, top, {'TF_VAR/my-region': 'eu', 'ftp_proxy': 'p', 'path': 'a', 'Path': 'b'})
    assert added(curlew, '--keep-case', top) == {'TF_VAR_my_region': 'eu', 'ftp_proxy': 'p', 'path': 'a', 'Path': 'b'}
    reserved = ['PATH', 'LD/PRELOAD', 'CURLEW_URL']
    plant(api, top, dict.fromkeys(reserved, 'x'))
    ended = curlew.run('run', '--keep-case', '--override', top, '--', 'true')
    assert ended.returncode == FAILED and all(f'{top}/{name} cannot' in ended.stderr for name in reserved)


def test_the_command_replaces_the_process_and_inherits_nothing_else(curlew, api, top):
    plant(api, top, {'a': '1'})
    process = curlew.start('run', top, '--', 'sh', '-c', 'echo $$; cat; ls /proc/$$/fd; grep SigIgn /proc/$$/status; exit 7')
    pid, given, *descriptors, _, ignored = process.communicate(b'input\n')[0].decode().split()
    assert (process.returncode, int(pid), given, descriptors) == (7, process.pid, 'input', ['0', '1', '2'])
    assert not int(ignored, 16) & 1 << signal.SIGPIPE - 1


@pytest.mark.parametrize('command, status', [('no-such-program', 127), ('/etc/passwd', 126)])
def test_a_command_that_cannot_start_has_the_status_of_a_shell(curlew, api, top, command, status):
    plant(api, top, {'a': '1'})
    assert curlew.run('run', top, '--', command).returncode == status


BAD = {'same name': ({'db-x': '1', 'db/x': '2'}, 'db-x'), 'space': ({'a b': '1'}, 'a b'), 'equals': ({'a=b': '1'}, 'a=b'),
       'not ASCII': ({'é': '1'}, 'é'), 'digit': ({'1a': '1'}, '1a'), 'NUL': ({'a': 'x\0y'}, 'a'), 'binary': ({'a': b'\xff'}, 'a'),
       'too long': ({'a': 'x' * (ENTRY_MAX - 2)}, 'a'), 'PATH': ({'path': '/tmp'}, 'path'),
       'LD': ({'ld/preload': 'x'}, 'ld/preload'), 'CURLEW': ({'curlew.url': 'x'}, 'curlew.url')}


@pytest.mark.parametrize('case', BAD)
def test_a_znode_that_cannot_be_a_variable_is_named(curlew, api, top, case):
    values, culprit = BAD[case]
    plant(api, top, {'good': '1', **values})
    ended = curlew.run('run', top, '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (FAILED, b'') and f'{top}/{culprit} ' in ended.stderr


def test_the_rules_for_names_include_the_prefix(curlew, api, top):
    plant(api, top, {'path': 'p', '1a': 'x' * (ENTRY_MAX - 6), 'd/preload': 'x'})
    assert set(added(curlew, top, '--prefix', 'A_')) == {'A_PATH', 'A_1A', 'A_D_PRELOAD'}
    assert curlew.run('run', top, '--prefix', 'L', '--', 'true').returncode == FAILED


@pytest.mark.parametrize('path', ['missing', 'leaf', 'empty', 'emptied', 'blank'])
def test_every_path_needs_values(curlew, api, top, path):
    plant(api, top, {'good/a': '1', 'leaf': 'x', 'empty': '', 'emptied/db': '', 'blank/db': '\n'})
    ended = curlew.run('run', f'{top}/good', f'{top}/{path}', '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (FAILED, b'') and f'{top}/{path} ' in ended.stderr


@pytest.mark.parametrize('around', [['lock'], ['lock', '--shared'], ['lock', '-N', '2'], ['join']], ids=' '.join)
def test_holders_and_members_are_no_settings(curlew, api, top, around):
    words = [*around, f'{top}/jobs', *['me'] * (around == ['join']), '--', curlew.program, 'run', top, '--', 'env']
    assert curlew.run(*words).returncode == FAILED
    plant(api, top, {'member-7': 'a', 'id-0000000007': 'b'})
    assert [line for line in curlew(*words).split() if line.startswith(('JOBS_', 'MEMBER_', 'ID_'))] == ['ID_0000000007=b', 'MEMBER_7=a']


def test_no_ephemeral_znode_or_entry_with_a_ttl_is_a_setting(curlew, api, top):
    session = {'Curlew-Session': api.request('POST', '/v1/sessions', b'{"timeout_ms": 40000}').json['credential']}
    for path in 'jobs/_c_0b5e1c7a-lock-0000000000', 'leader':  # the first is an entry of Curator's lock
        expect(api.post(f'{top}/{path}', '10.0.0.7', session, ephemeral=True, parents=True), 201)
    expect(api.request('POST', f'/v1/groups{top}/web?ttl=1h', b'10.0.0.7', {'Accept': 'application/json'}), 200)
    ended = curlew.run('run', top, '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (FAILED, b'') and 'has no values' in ended.stderr
    plant(api, top, {'a': '1'})
    assert added(curlew, top) == {'A': '1', 'JOBS': ''}


def test_a_value_of_one_line_loses_what_an_editor_adds(curlew, api, top):
    saved = [start + ' db 1 ' + end for start in ('', '\ufeff') for end in ('', '\n', '\r\n', '\r', '\n\n', '\r\n \t\r\n')]
    exact = ['a\nb\n', '\ufeffa\r\nb\r\n\r\n', '\na\n', 'a\ufeff']
    values = {f'V{number}': value for number, value in enumerate(saved + exact)}
    plant(api, top, values)
    assert added(curlew, top) == {name: value if value in exact else ' db 1 ' for name, value in values.items()}
    assert curlew.run('run', top, '--', 'true').stderr == ''


@pytest.mark.parametrize('words', [['/a', 'true'], ['/a', 'node', 'app.js', '--help'], ['/a', '--'], ['--', '/a', 'true'], ['/a', '', '--', 'true'],
                                   ['/a/', '--', 'true'], ['--prefix', '', '/a', '--', 'true'], ['--prefix', '--', 'true'],
                                   *(['--keep', name, '/a', '--', 'true'] for name in ('', 'A,B', 'A=1'))], ids=repr)
def test_an_unset_variable_starts_nothing(curlew, words):
    assert curlew.run('run', *words).returncode == 64


@pytest.mark.deep
def test_a_refusal_is_not_waited_out(start, tmp_path):
    site = Site(start('--access', 'closed'), tmp_path)
    site.root('put', '/app/secret', 's')
    site.root('user', 'web', '/app=read', '/app/secret=none')
    ended = site.curlew.run('run', '/app', '--', 'true')
    assert ended.returncode == FAILED and '/app/secret is hidden' in ended.stderr
    site.replace_token(write=False)
    assert site.curlew.run('run', '/app', '--', 'true').returncode == FAILED


@pytest.mark.deep
def test_the_command_waits_for_the_cluster(tmp_path):
    host = loopback_address()
    node = Daemon(tmp_path / 'data', host=host, listen=f'{host}:2181').start()
    plant(Client(node.port, host), '/app', {'a': '1'})
    node.stop()
    curlew = Curlew(f'{host}:2181', home=tmp_path)
    ended = curlew.run('run', '--wait', '200ms', '/app', '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (FAILED, b'')
    process = curlew.start('run', '/app', '--', 'printenv', 'A')
    try:
        assert b'trying again' in process.stderr.readline()
        node.start()
        assert process.communicate()[0] == b'1\n'
    finally:
        process.kill()
        node.stop()


def run_while(change, daemon, tmp_path, top, *options):
    """Runs a command with two paths, and calls `change` with the number of each request before the command gets the reply."""
    plant(Client(daemon.port), top, {'one/a': '0', 'two/b': '0'})
    numbers = itertools.count(1)

    def change_after(request):
        reply = request.ask()
        change(next(numbers))
        request.forward(reply)

    with meddler(daemon, change_after) as url:
        return Curlew(url, home=tmp_path).run('run', *options, f'{top}/one', f'{top}/two', '--', 'printenv', 'A', 'B')


def set_both(api, top, value):
    api.multi(*({'op': 'set', 'path': f'{top}/{path}', 'data': str(value)} for path in ('one/a', 'two/b')))


@pytest.mark.parametrize('changes, wanted', [(1, b'1\n1\n'), (4, b'4\n4\n'), (1000, b'')])
def test_several_paths_show_one_moment(daemon, api, tmp_path, top, changes, wanted):
    ended = run_while(lambda number: number <= changes and set_both(api, top, number), daemon, tmp_path, top)
    assert (ended.stdout, ended.returncode) == (wanted, 0 if wanted else FAILED)


def test_a_change_that_is_undone_between_the_requests_is_not_mixed_in(daemon, api, tmp_path, top):
    ended = run_while(lambda number: number <= 2 and set_both(api, top, number % 2), daemon, tmp_path, top)
    assert (ended.stdout, ended.returncode) == (b'0\n0\n', 0)


def test_members_that_come_are_no_changes(daemon, api, tmp_path, top):
    def join_both(number):
        for path in 'one', 'two':
            expect(api.request('POST', f'/v1/groups{top}/{path}/web{number}?ttl=1h', b'me', {'Accept': 'application/json'}), 200)

    ended = run_while(join_both, daemon, tmp_path, top)
    assert (ended.stdout, ended.returncode) == (b'0\n0\n', 0)


def test_the_wait_ends_while_the_subtrees_keep_changing(daemon, api, tmp_path, top):
    """The changes would end after 20 requests, which take longer than the wait."""
    def change(number):
        if number <= 20:
            set_both(api, top, number)
            time.sleep(0.05)

    ended = run_while(change, daemon, tmp_path, top, '--wait', '500ms')
    assert (ended.stdout, ended.returncode) == (b'', FAILED) and 'change too often' in ended.stderr


UNFINISHED = 422, {'type': '/problems/unfinished-change', 'path': '/app', 'detail': 'an import of /app is unfinished; repeat it'}


@pytest.mark.deep
def test_the_command_waits_for_an_unfinished_change(tmp_path):
    replies = iter([UNFINISHED, UNFINISHED, (200, {'a': '1'})])
    with node_that_replies(lambda _: next(replies)) as url:
        ended = Curlew(url, home=tmp_path).run('run', '/app', '--', 'printenv', 'A')
    assert (ended.stdout, ended.returncode) == (b'1\n', 0)
    assert ended.stderr == 'curlew: an import of /app is unfinished; repeat it; waiting until the change has ended\n'


def test_an_unfinished_change_is_named_if_the_command_may_not_wait(tmp_path):
    message = 'curlew: an import of /app is unfinished; repeat it\n'
    with node_that_replies(lambda _: UNFINISHED) as url:
        curlew = Curlew(url, home=tmp_path)
        assert at_terminal(curlew.environ, 'run', '/app', '--', 'echo', 'started') == (FAILED, message)
        for option in '--wait=300ms', '--dry-run':
            ended = curlew.run('run', option, '/app', '--', 'echo', 'started')
            assert (ended.stdout, ended.returncode) == (b'', FAILED) and ended.stderr.endswith(message)
