# SPDX-License-Identifier: Apache-2.0
"""`curlew run`: a command gets all its variables from one moment, or does not start."""
import signal

import pytest

from harness.client import Client, expect
from harness.command import Curlew
from harness.loopback import loopback_address
from harness.node import Daemon
from .closed_site import Site
from .meddler import meddler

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


def test_a_later_path_wins_and_a_set_variable_stays(curlew, api, top):
    plant(api, top, {'common/a': '1', 'common/b': '1', 'common/c': '1', 'app/b': '2', 'app/c': '2', 'app/d': '2'})
    curlew.environ.update(C='mine', D='')
    assert added(curlew, f'{top}/common', f'{top}/app') == {'A': '1', 'B': '2'}
    warning, = curlew.run('run', f'{top}/app', '--', 'true').stderr.splitlines()
    assert 'D is already set, and stays empty' in warning
    ended = curlew.run('run', '--dry-run', f'{top}/common', f'{top}/app', '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (0, b'A\nB\nC\nD\n') and 'C is already set' in ended.stderr
    assert curlew('run', '--dry-run', f'{top}/common') == 'A\nB\nC\n'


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


@pytest.mark.parametrize('path', ['missing', 'leaf', 'empty', 'emptied'])
def test_every_path_needs_values(curlew, api, top, path):
    plant(api, top, {'good/a': '1', 'leaf': 'x', 'empty': '', 'emptied/db': ''})
    ended = curlew.run('run', f'{top}/good', f'{top}/{path}', '--', 'echo', 'started')
    assert (ended.returncode, ended.stdout) == (FAILED, b'') and f'{top}/{path} ' in ended.stderr


@pytest.mark.parametrize('around', [['lock'], ['lock', '--shared'], ['lock', '-N', '2'], ['join']], ids=' '.join)
def test_holders_and_members_are_no_settings(curlew, api, top, around):
    words = [*around, f'{top}/jobs', *['me'] * (around == ['join']), '--', curlew.program, 'run', top, '--', 'env']
    assert curlew.run(*words).returncode == FAILED
    plant(api, top, {'member-7': 'a', 'id-0000000007': 'b'})
    assert [line for line in curlew(*words).split() if line.startswith(('JOBS_', 'MEMBER_', 'ID_'))] == ['ID_0000000007=b', 'MEMBER_7=a']


def test_a_line_end_of_an_editor_is_reported(curlew, api, top):
    plant(api, top, {'host': 'db1\n', 'pem': 'a\nb\n'})
    ended = curlew.run('run', top, '--', 'printenv', 'HOST')
    assert ended.stdout == b'db1\n\n' and f'{top}/host ends with a line end' in ended.stderr and '/pem' not in ended.stderr


@pytest.mark.parametrize('words', [['/a', 'true'], ['/a', 'node', 'app.js', '--help'], ['/a', '--'], ['--', '/a', 'true'], ['/a', '', '--', 'true'],
                                   ['/a/', '--', 'true'], ['--prefix', '', '/a', '--', 'true'], ['--prefix', '--', 'true']], ids=repr)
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


@pytest.mark.parametrize('changes, wanted', [(1, b'1\n1\n'), (4, b'4\n4\n'), (1000, b'')])
def test_several_paths_show_one_moment(daemon, tmp_path, top, changes, wanted):
    """A transaction changes both subtrees after each of the first requests."""
    api, numbers = Client(daemon.port), iter(range(1, changes + 1))
    plant(api, top, {'one/a': '0', 'two/b': '0'})

    def change_after(request):
        reply = request.ask()
        if number := next(numbers, None):
            api.multi(*({'op': 'set', 'path': f'{top}/{path}', 'data': str(number)} for path in ('one/a', 'two/b')))
        request.forward(reply)

    with meddler(daemon, change_after) as url:
        ended = Curlew(url, home=tmp_path).run('run', f'{top}/one', f'{top}/two', '--', 'printenv', 'A', 'B')
    assert (ended.stdout, ended.returncode) == (wanted, 0 if wanted else FAILED)
